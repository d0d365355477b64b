# The API of the package requests, on top of iridium.http. HttpClientsTests compares it with the original.
from iridium.http import _run, _Sender
from requests.exceptions import (ConnectionError, ConnectTimeout, HTTPError, JSONDecodeError, ReadTimeout,
                                 RequestException, Timeout, TooManyRedirects, URLRequired)
from requests.models import PreparedRequest, Request, Response
from requests.sessions import _VERSION as __version__, Session, session
from requests.status_codes import codes
# A module that is compiled at run time finds requests.auth and requests.utils only if they have been imported.
from requests.auth import AuthBase as _AuthBase
from requests.utils import quote as _quote


@_Sender
def request(method, url, **kwargs):
    return _run(Session().request, method, url, **kwargs)


@_Sender
def get(url, params=None, **kwargs):
    return _run(request, "GET", url, params=params, **kwargs)


@_Sender
def options(url, **kwargs):
    return _run(request, "OPTIONS", url, **kwargs)


@_Sender
def head(url, *, allow_redirects=False, **kwargs):
    return _run(request, "HEAD", url, allow_redirects=allow_redirects, **kwargs)


@_Sender
def post(url, data=None, json=None, **kwargs):
    return _run(request, "POST", url, data=data, json=json, **kwargs)


@_Sender
def put(url, data=None, **kwargs):
    return _run(request, "PUT", url, data=data, **kwargs)


@_Sender
def patch(url, data=None, **kwargs):
    return _run(request, "PATCH", url, data=data, **kwargs)


@_Sender
def delete(url, **kwargs):
    return _run(request, "DELETE", url, **kwargs)
