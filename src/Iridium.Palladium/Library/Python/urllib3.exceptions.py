class HTTPError(Exception): pass
class PoolError(HTTPError): pass
class SSLError(HTTPError): pass
class ProxyError(HTTPError): pass
class DecodeError(HTTPError): pass
class ProtocolError(HTTPError): pass
class IncompleteRead(HTTPError): pass
class InvalidHeader(HTTPError): pass
class ResponseError(HTTPError): pass
class TimeoutError(HTTPError): pass
class ConnectTimeoutError(TimeoutError): pass
class NewConnectionError(ConnectTimeoutError): pass
class NameResolutionError(NewConnectionError): pass
class LocationValueError(ValueError, HTTPError): pass
class LocationParseError(LocationValueError): pass
class URLSchemeUnknown(LocationValueError): pass
class HTTPWarning(Warning): pass
class InsecureRequestWarning(HTTPWarning): pass


class RequestError(PoolError):
    def __init__(self, pool, url, message):
        super().__init__(message)
        self.pool, self.url = pool, url


class ReadTimeoutError(TimeoutError, RequestError): pass


class MaxRetryError(RequestError):
    def __init__(self, pool, url, reason=None):
        super().__init__(pool, url, f"Max retries exceeded with url: {url} (Caused by {reason!r})")
        self.reason = reason


ConnectionError = ProtocolError
