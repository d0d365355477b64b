# Tracebacks and failure groups name each class as the original does: httpx.ReadTimeout.
from iridium.http import _private_request


class HTTPError(Exception):
    __module__ = "httpx"
    request = _private_request


class HTTPStatusError(HTTPError):
    __module__ = "httpx"

    def __init__(self, message, *, request, response):
        super().__init__(message)
        self.request, self.response = request, response


class RequestError(HTTPError):
    __module__ = "httpx"

    def __init__(self, message, *, request=None):
        super().__init__(message)
        self.request = request


class TransportError(RequestError): __module__ = "httpx"
class TimeoutException(TransportError): __module__ = "httpx"
class ConnectTimeout(TimeoutException): __module__ = "httpx"
class ReadTimeout(TimeoutException): __module__ = "httpx"
class WriteTimeout(TimeoutException): __module__ = "httpx"
class PoolTimeout(TimeoutException): __module__ = "httpx"
class NetworkError(TransportError): __module__ = "httpx"
class ConnectError(NetworkError): __module__ = "httpx"
class ReadError(NetworkError): __module__ = "httpx"
class WriteError(NetworkError): __module__ = "httpx"
class CloseError(NetworkError): __module__ = "httpx"
class ProtocolError(TransportError): __module__ = "httpx"
class LocalProtocolError(ProtocolError): __module__ = "httpx"
class RemoteProtocolError(ProtocolError): __module__ = "httpx"
class ProxyError(TransportError): __module__ = "httpx"
class UnsupportedProtocol(TransportError): __module__ = "httpx"
class DecodingError(RequestError): __module__ = "httpx"
class TooManyRedirects(RequestError): __module__ = "httpx"
class InvalidURL(Exception): __module__ = "httpx"
class CookieConflict(Exception): __module__ = "httpx"
class StreamError(RuntimeError): __module__ = "httpx"
class StreamClosed(StreamError): __module__ = "httpx"
class StreamConsumed(StreamError): __module__ = "httpx"
class RequestNotRead(StreamError): __module__ = "httpx"
class ResponseNotRead(StreamError): __module__ = "httpx"
