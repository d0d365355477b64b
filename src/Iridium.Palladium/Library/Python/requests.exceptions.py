from json import JSONDecodeError as _JSONDecodeError

from iridium.http import _private_request


class RequestException(OSError):
    request = _private_request

    def __init__(self, *args, request=None, response=None):
        OSError.__init__(self, *args)
        self.request, self.response = request or getattr(response, "request", None), response


class HTTPError(RequestException): pass
class ConnectionError(RequestException): pass
class ProxyError(ConnectionError): pass
class SSLError(ConnectionError): pass
class Timeout(RequestException): pass
class ConnectTimeout(ConnectionError, Timeout): pass
class ReadTimeout(Timeout): pass
class TooManyRedirects(RequestException): pass
class RetryError(RequestException): pass
class URLRequired(RequestException): pass
class MissingSchema(RequestException, ValueError): pass
class InvalidSchema(RequestException, ValueError): pass
class InvalidURL(RequestException, ValueError): pass
class InvalidHeader(RequestException, ValueError): pass
class ChunkedEncodingError(RequestException): pass
class ContentDecodingError(RequestException): pass
class StreamConsumedError(RequestException, TypeError): pass
class InvalidJSONError(RequestException): pass


class JSONDecodeError(InvalidJSONError, _JSONDecodeError):
    def __init__(self, msg, doc, pos):
        plain = _JSONDecodeError(msg, doc, pos)
        InvalidJSONError.__init__(self, str(plain))
        self.msg, self.doc, self.pos, self.lineno, self.colno = msg, doc, pos, plain.lineno, plain.colno
