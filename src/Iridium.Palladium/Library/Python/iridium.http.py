# HTTP requests, which the node sends. Modules/Programs/HttpLibrary.cs has the stub, with the documentation.
from builtins import ConnectionError as _ConnectionError
from json import dumps as _dumps, loads as _loads

from _host import HostError as _HostError, ask as _ask, ask_async as _ask_async

_SEND = "_http.send"
_handler = None


class RequestException(_HostError, OSError):
    response = None


class ConnectionError(RequestException, _ConnectionError):
    pass


class Timeout(RequestException, TimeoutError):
    pass


class HTTPError(RequestException):
    def __init__(self, *args, response=None):
        super().__init__(*args)
        self.response = response


class exceptions:
    """Code that was written for `requests` looks for them here."""
    RequestException, ConnectionError, Timeout, HTTPError = RequestException, ConnectionError, Timeout, HTTPError


class Headers(dict):
    """It is a dict, so that a function can return it. The keys keep the case in which they were first set."""

    def __init__(self, headers=()):
        super().__init__()
        self.update(headers)

    def _key(self, name):
        if dict.__contains__(self, name) or not isinstance(name, str):
            return name
        lower = name.lower()
        for key in self:
            if key.lower() == lower:
                return key
        return name

    def __getitem__(self, name): return dict.__getitem__(self, self._key(name))
    def __setitem__(self, name, value): dict.__setitem__(self, self._key(name), value)
    def __delitem__(self, name): dict.__delitem__(self, self._key(name))
    def __contains__(self, name): return dict.__contains__(self, self._key(name))
    def get(self, name, default=None): return dict.get(self, self._key(name), default)
    def pop(self, name, *default): return dict.pop(self, self._key(name), *default)
    def setdefault(self, name, default=None): return dict.setdefault(self, self._key(name), default)
    def copy(self): return Headers(self)

    def update(self, headers=(), /, **more):
        for name, value in dict(headers, **more).items():
            if not isinstance(name, str):
                raise TypeError(f"the name of a header must be a str, not {type(name).__name__}")
            self[name] = value


class _Message:
    _encoding = None

    @property
    def encoding(self):
        if self._encoding:
            return self._encoding
        for part in self.headers.get("Content-Type", "").split(";")[1:]:
            name, _, value = part.partition("=")
            if name.strip().lower() == "charset":
                return value.strip(" \"'")
        return "utf-8"

    @encoding.setter
    def encoding(self, name): self._encoding = name

    @property
    def text(self):
        try:
            return self.content.decode(self.encoding, "replace")
        except LookupError:
            return self.content.decode("utf-8", "replace")

    def json(self, **options):
        return _loads(self.text.removeprefix("\ufeff"), **options)

    def _set_body(self, content, json):
        if content is None and json is not None:
            content = _dumps(json, allow_nan=False)
            self.headers.setdefault("Content-Type", "application/json")
        if isinstance(content, str):
            content = content.encode()
        if not isinstance(content, (bytes, bytearray, memoryview, type(None))):
            raise TypeError(f"a body must be bytes or a str, not {type(content).__name__}; pass other values as json=")
        self.content = bytes(content or b"")


class Request(_Message):
    def __init__(self, method, url, *, params=None, data=None, json=None, content=None, headers=None, auth=None,
                 secret=None, timeout=None, allow_redirects=True, follow_redirects=True):
        if not isinstance(method, str) or not isinstance(url, str):
            raise TypeError("the method and the URL of a request must each be a str")
        if not isinstance(secret, (str, type(None))):
            raise TypeError(f"secret= takes the name of a secret, not {type(secret).__name__}")
        self.method, self.url, self.secret = method.upper(), _with_query(url, params), secret
        self.timeout = _seconds(timeout)
        self.follow_redirects = bool(allow_redirects and follow_redirects)
        self.headers = Headers(headers or ())
        for name, value in list(self.headers.items()):
            if value is None:
                del self.headers[name]
            elif isinstance(value, bytes):
                self.headers[name] = value.decode("latin-1")
            elif not isinstance(value, str):
                raise TypeError(f"the value of the header {name} must be a str, not {type(value).__name__}")
        if auth is not None:
            from binascii import b2a_base64
            user, password = auth
            self.headers["Authorization"] = "Basic " + b2a_base64(f"{user}:{password}".encode(), newline=False).decode()
        if [data, json, content].count(None) < 2:
            raise ValueError("a request has one body: pass only one of data=, json= and content=")
        if hasattr(data, "items") or isinstance(data, (list, tuple)):
            data = _form(data)
            self.headers.setdefault("Content-Type", "application/x-www-form-urlencoded")
        body = content if data is None else data
        self._set_body(body.read() if hasattr(body, "read") else body, json)

    def __repr__(self):
        return f"<Request [{self.method} {self.url}]>"

    def _arguments(self):
        """The parameters of HttpModule.SendAsync. Stored programs pass them by position, so only add at the end."""
        headers = {str(name): str(value) for name, value in self.headers.items()}
        secret = self.secret and str(self.secret)
        return self.method, str(self.url), headers, self.content, secret, self.timeout, self.follow_redirects


class Response(_Message):
    def __init__(self, status_code=200, *, headers=None, content=None, text=None, json=None, url="", reason=""):
        self.status_code, self.reason, self.url = status_code, reason, url
        self.headers = Headers(headers or ())
        self._lines = None                     # the headers as they arrived, if a name occurs more than once
        self._set_body(text if content is None else content, json)

    @property
    def ok(self): return self.status_code < 400

    @property
    def is_success(self): return 200 <= self.status_code < 300

    def raise_for_status(self):
        if self.ok:
            return self
        kind = "Client" if self.status_code < 500 else "Server"
        raise HTTPError(f"{self.status_code} {kind} Error: {self.reason} for url: {self.url}", response=self)

    def __bool__(self): return self.ok
    def __enter__(self): return self
    def __exit__(self, *details): pass
    def __repr__(self): return f"<Response [{self.status_code}]>"


def _form(fields):
    from urllib.parse import urlencode
    pairs = []
    for name, values in fields.items() if hasattr(fields, "items") else fields:
        pairs += [(name, one) for one in (values if isinstance(values, (list, tuple)) else [values]) if one is not None]
    return urlencode(pairs)


def _with_query(url, params):
    query = params if isinstance(params, str) else params and _form(params)
    if not query:
        return url
    url, mark, fragment = url.partition("#")
    return f"{url}{'&' if '?' in url else '?'}{query}{mark}{fragment}"


def _seconds(timeout):
    if timeout is None:
        return None
    if isinstance(timeout, tuple):             # to connect, and to read
        return None if None in timeout else _seconds(sum(timeout))
    seconds = timeout.total_seconds() if hasattr(timeout, "total_seconds") else timeout
    if not isinstance(seconds, (int, float)) or not seconds > 0:
        raise ValueError(f"timeout= takes a number of seconds above 0, not {timeout!r}")
    return float(seconds)


def _response_of(request, reply):
    if _handler is not None:
        if not isinstance(reply, Response):
            raise TypeError(f"the handler of http.fake() must return an http.Response, not {type(reply).__name__}")
        reply.url = reply.url or request.url
        return reply
    response = Response(reply["status"], content=reply["content"], url=reply["url"], reason=reply["reason"])
    joined = {}
    for name, value in reply["headers"]:
        joined[name] = f"{joined[name]}, {value}" if name in joined else value
    dict.update(response.headers, joined)
    if len(joined) < len(reply["headers"]):
        response._lines = reply["headers"]
    return response


class _Sender:
    """A function that sends the request which `prepare` returns. A call blocks, and `await call(...)` does not."""

    def __init__(self, prepare):
        self.__wrapped__, self.__name__ = prepare, prepare.__name__

    def __repr__(self):
        return f"<function {self.__name__}>"

    def __call__(self, /, *args, **kwargs):
        request = self.__wrapped__(*args, **kwargs)
        try:
            reply = _ask(_SEND, *request._arguments()) if _handler is None else _handler(request)
        except (_HostError, _ConnectionError, TimeoutError) as error:
            raise self._failure(error) from None
        return self._result(_response_of(request, reply))

    async def _call_in_task(self, /, *args, **kwargs):
        """to_thread() of _iridium_steps.py looks for this method."""
        request = self.__wrapped__(*args, **kwargs)
        try:
            reply = await _ask_async(_SEND, *request._arguments()) if _handler is None else _handler(request)
            if type(reply).__name__ == "coroutine":
                reply = await reply
        except (_HostError, _ConnectionError, TimeoutError) as error:
            raise self._failure(error) from None
        return self._result(_response_of(request, reply))

    def _failure(self, error):
        if isinstance(error, RequestException):
            return error
        if isinstance(error, TimeoutError):
            return Timeout(str(error))
        return (ConnectionError if isinstance(error, _ConnectionError) else RequestException)(str(error))

    def _result(self, response):
        return response


@_Sender
def request(method, url, **options): return Request(method, url, **options)


@_Sender
def get(url, params=None, **options): return Request("GET", url, params=params, **options)


@_Sender
def head(url, **options):
    options.setdefault("allow_redirects", options.get("follow_redirects", False))
    return Request("HEAD", url, **options)


@_Sender
def options(url, **options): return Request("OPTIONS", url, **options)


@_Sender
def post(url, data=None, json=None, **options): return Request("POST", url, data=data, json=json, **options)


@_Sender
def put(url, data=None, **options): return Request("PUT", url, data=data, **options)


@_Sender
def patch(url, data=None, **options): return Request("PATCH", url, data=data, **options)


@_Sender
def delete(url, **options): return Request("DELETE", url, **options)


def fake(handler, /):
    global _handler
    if handler is not None and not callable(handler):
        raise TypeError(f"fake() takes a function from a request to a response, not {type(handler).__name__}")
    _handler = handler
