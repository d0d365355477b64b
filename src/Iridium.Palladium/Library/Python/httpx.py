# The API of the package httpx, on top of iridium.http. HttpClientsTests compares it with the original.
from httpx._client import (_VERSION as __version__, USE_CLIENT_DEFAULT, AsyncBaseTransport, AsyncClient,
                           AsyncHTTPTransport, Auth, BaseTransport, BasicAuth, Client, HTTPTransport, Limits, Timeout)
from httpx._exceptions import (CloseError, ConnectError, ConnectTimeout, CookieConflict, DecodingError, HTTPError,
                               HTTPStatusError, InvalidURL, LocalProtocolError, NetworkError, PoolTimeout,
                               ProtocolError, ProxyError, ReadError, ReadTimeout, RemoteProtocolError, RequestError,
                               RequestNotRead, ResponseNotRead, StreamClosed, StreamConsumed, StreamError,
                               TimeoutException, TooManyRedirects, TransportError, UnsupportedProtocol, WriteError,
                               WriteTimeout)
from httpx._models import Cookies, Headers, Request, Response
from httpx._status_codes import codes
from httpx._urls import URL, QueryParams
from iridium.http import _run, _Sender


@_Sender
def request(method, url, *, verify=True, cert=None, proxy=None, trust_env=True, **kwargs):
    return _run(Client(verify=verify, cert=cert, proxy=proxy).request, method, url, **kwargs)


stream = request                               # a response is whole, and is a context manager


@_Sender
def get(url, **kwargs):
    return _run(request, "GET", url, **kwargs)


@_Sender
def options(url, **kwargs):
    return _run(request, "OPTIONS", url, **kwargs)


@_Sender
def head(url, **kwargs):
    return _run(request, "HEAD", url, **kwargs)


@_Sender
def post(url, **kwargs):
    return _run(request, "POST", url, **kwargs)


@_Sender
def put(url, **kwargs):
    return _run(request, "PUT", url, **kwargs)


@_Sender
def patch(url, **kwargs):
    return _run(request, "PATCH", url, **kwargs)


@_Sender
def delete(url, **kwargs):
    return _run(request, "DELETE", url, **kwargs)
