# HTTP requests, which the node sends. Modules/Programs/HttpLibrary.cs has the stub, with the documentation.
# requests, httpx, urllib3 and urllib.request are built on it. Whatever sends is a generator that yields each request and
# receives its reply, so that the same code serves a blocking call and a task. _Sender runs such a generator.
from builtins import ConnectionError as _ConnectionError
from json import dumps as _dumps, loads as _loads

from _host import HostError as _HostError, ask as _ask, ask_async as _ask_async

_SEND = "_http.send"
_NO_TIMEOUT = 1e9                              # the node shortens it to its limit
_MAX_RETRIES = 100                             # as in HttpRetries.cs
_IDEMPOTENT = ("GET", "HEAD", "PUT", "DELETE", "OPTIONS", "TRACE")
_REDIRECTS = (301, 302, 303, 307, 308)
_FORM = "application/x-www-form-urlencoded"
_UNRESERVED = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~"
_COMPACT = {"separators": (",", ":"), "ensure_ascii": False}
_handler = None

# A caller receives the public attributes of an exception and of its response. A request can have a key in its headers.
_private_request = property(lambda self: getattr(self, "_request", None), lambda self, one: setattr(self, "_request", one))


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
    def copy(self): return type(self)(self)

    def update(self, headers=(), /, **more):
        for name, value in dict(headers, **more).items():
            if not isinstance(name, (str, bytes)):
                raise TypeError(f"the name of a header must be a str, not {type(name).__name__}")
            self[_text(name)] = value


class _Message:
    _json_format = {"allow_nan": False}
    _encoding = None
    _decoded = None                            # the text, if the node has decoded a charset that programs lack

    def _charset(self):
        """A comma ends it too, because a server that sends the header twice has its values joined."""
        for part in self.headers.get("Content-Type", "").replace(",", ";").split(";")[1:]:
            name, _, value = part.partition("=")
            if name.strip().lower() == "charset":
                return value.strip(" \t\"'")

    def _default_encoding(self):
        is_text = self.headers.get("Content-Type", "").startswith("text/")
        return "ISO-8859-1" if is_text and self.content.decode(errors="ignore").encode() != self.content else "utf-8"

    @property
    def encoding(self): return self._encoding or self._charset() or self._default_encoding()

    @encoding.setter
    def encoding(self, name): self._encoding = name

    @property
    def text(self):
        encoding = self.encoding or _unicode_encoding(self.content)
        if self._decoded is not None and encoding.lower() == self._charset().lower():
            return self._decoded
        try:
            return self.content.decode(encoding, "replace")
        except (LookupError, UnicodeError):
            if self._encoding:                 # the program has chosen it, and UTF-8 would be silently wrong
                raise
            return self.content.decode("utf-8", "replace")     # a server's name for it, such as utf8mb4

    def json(self, **options):
        is_declared = self._encoding or self._charset()
        text = self.text if is_declared else self.content.decode(_unicode_encoding(self.content), "replace")
        return _loads(text.removeprefix("\ufeff"), **options)

    def _set_body(self, content, json):
        if content is None and json is not None:
            content = _dumps(json, **self._json_format)
            self.headers.setdefault("Content-Type", "application/json")
        self.content = _bytes(content)


class Request(_Message):
    """The requests of the other modules derive from it, and override how they fail and are redirected."""
    secret = timeout = retries = _connect_timeout = _jar = None
    idempotent = False

    def __init__(self, method, url, *, params=None, data=None, json=None, content=None, headers=None, auth=None,
                 secret=None, timeout=None, allow_redirects=True, follow_redirects=True, retries=None, idempotent=False):
        if not isinstance(method, str) or not isinstance(url, str):
            raise TypeError("the method and the URL of a request must each be a str")
        self.method = method.upper()
        _, _, _, path, rest = _split_url(url := _with_query(_text(url), params))
        self.url = url.removesuffix(path + rest) + _requote(path + rest)
        self.secret, self.retries, self.idempotent = secret, retries, idempotent
        self.timeout = _seconds(timeout)
        self.follow_redirects = bool(allow_redirects and follow_redirects)
        given = Headers(headers or ())
        self.headers = Headers({name: _header(name, value) for name, value in given.items() if value is not None})
        if auth is not None:
            user, password = auth
            self.headers["Authorization"] = _basic(user, password, "latin-1")
        if [data, json, content].count(None) < 2:
            raise ValueError("a request has one body: pass only one of data=, json= and content=")
        if _is_form(data):
            data = _form(_fields(data))
            self.headers.setdefault("Content-Type", _FORM)
        self._set_body(content if data is None else data, json)

    def __repr__(self):
        return f"<Request [{self.method} {self.url}]>"

    def _arguments(self):
        """The parameters of HttpModule.SendAsync. Stored programs pass them by position, so only add at the end."""
        headers = {_text(name): _header(name, value) for name, value in self.headers.items()}
        secrets = [] if self.secret is None else self.secret if isinstance(self.secret, (list, tuple)) else [self.secret]
        if not all([isinstance(name, str) for name in secrets]):
            raise TypeError("secret= takes the name of a secret, or a list of names")
        names = [_text(name) for name in secrets]
        return (self.method, _text(self.url), headers, self.content, names, self.timeout, self._connect_timeout,
                self._retry_rules())

    def _retry_rules(self):
        if self.retries is None:
            return None
        if hasattr(self.retries, "_rules_for"):
            return self.retries._rules_for(self)
        if self.idempotent or self.method in _IDEMPOTENT:
            return _retry_rules(self.retries, self.retries, self.retries, statuses=[429, 5])
        return _retry_rules(self.retries, 0, self.retries, statuses=[429])

    def _failure(self, error):
        if isinstance(error, RequestException):
            return error
        if isinstance(error, (TimeoutError, BlockingIOError)):
            return Timeout(str(error))
        return (ConnectionError if isinstance(error, _ConnectionError) else RequestException)(str(error))

    def _too_many_redirects(self, limit, response):
        return RequestException(f"the request was redirected more than {limit} times")

    def _copy(self):
        copy = object.__new__(type(self))
        copy.__dict__.update(self.__dict__)
        copy.headers = self.headers.copy()
        return copy

    def _redirect(self, response):
        """Turns this request into the one that a response asks for. The node has decided what it may carry."""
        from _http_cookies import Jar
        target = response._redirect
        if target["method"] != self.method:
            self._drop_body()
        fragment = "" if "#" in target["url"] else "".join(str(self.url).partition("#")[1:])
        self.method, self.url, self.secret = target["method"], target["url"] + fragment, target["secrets"]
        if not target["keeps_credentials"]:
            self.headers.pop("Authorization", None)
        if self._jar or not target["keeps_credentials"]:
            self.headers.pop("Cookie", None)
        self._jar = Jar(self._jar)
        self._jar._receive(response)
        self._jar._add_to(self)

    def _drop_body(self):
        self.content = b""
        self.headers.pop("Content-Type", None)


class Response(_Message):
    _lines = None                              # the headers as they arrived, if a name occurs more than once
    _redirect = _step = None                   # as in HttpReply.cs
    _elapsed = 0
    request = _private_request

    def __init__(self, status_code=200, *, headers=None, content=None, text=None, json=None, url="", reason=""):
        self.status_code, self.reason, self.url, self.history = status_code, reason, url, []
        self.headers = Headers(headers or ())
        self._set_body(text if content is None else content, json)

    @property
    def ok(self): return not 400 <= self.status_code < 600

    @property
    def is_success(self): return 200 <= self.status_code < 300

    @property
    def elapsed(self):
        from datetime import timedelta
        return timedelta(seconds=self._elapsed)

    @property
    def links(self):
        from _http_formats import links
        return {link.get("rel") or link["url"]: link for link in links(self.headers.get("Link", ""))}

    def raise_for_status(self):
        if self.ok:
            return self
        raise self._blame(HTTPError(self._complaint(), response=self))

    def _complaint(self):
        kind = "Client" if self.status_code < 500 else "Server"
        return f"{self.status_code} {kind} Error: {self.reason} for url: {self.url}"

    def _blame(self, error):
        """If the error ends the call, a retry sends this request again. FailureParts.cs reads the mark."""
        error._failed_step = self._step
        return error

    def _all(self, header):
        return [value for name, value in self._lines or self.headers.items() if name.lower() == header]

    def __bool__(self): return self.ok
    def __enter__(self): return self
    def __exit__(self, *details): pass
    def __repr__(self): return f"<Response [{self.status_code}]>"


def _text(value):
    """str() would give the name of a member of `class Kind(str, Enum)`, and the repr of bytes."""
    if isinstance(value, str):
        return value if type(value) is str else value.encode().decode()
    return value.decode("latin-1") if isinstance(value, bytes) else str(value)


def _header(name, value):
    if not isinstance(value, (str, bytes)):
        raise TypeError(f"the value of the header {name} must be a str, not {type(value).__name__}")
    return _text(value)


def _bytes(body):
    if hasattr(body, "read"):
        body = body.read()
    if isinstance(body, str):
        return body.encode()
    if body is None or isinstance(body, (bytes, bytearray, memoryview)):
        return bytes(body or b"")
    if hasattr(body, "items") or not hasattr(body, "__iter__"):
        raise TypeError(f"a body must be bytes or a str, not {type(body).__name__}; pass other values as json=")
    return b"".join([_bytes(chunk) for chunk in body])


def _unicode_encoding(content):
    if content.startswith((b"\xff\xfe\0\0", b"\0\0\xfe\xff")):
        return "utf-32"
    return "utf-16" if content.startswith((b"\xff\xfe", b"\xfe\xff")) else "utf-8-sig"


def _basic(user, password, encoding):
    from binascii import b2a_base64
    parts = [part if isinstance(part, bytes) else _text(part).encode(encoding) for part in (user, password)]
    return "Basic " + b2a_base64(b":".join(parts), newline=False).decode()


def _quote(value, safe):
    """Importing urllib.parse would cost a new instance more than the rest of its request."""
    data = value if isinstance(value, bytes) else _text(value).encode()
    kept = (_UNRESERVED + safe).encode()
    if not data.strip(kept):
        return data.decode()
    return "".join([chr(byte) if byte in kept else f"%{byte:02X}" for byte in data])


def _requote(uri, safe="[]"):
    """Escapes what a URL cannot have. The node sends the result as it is."""
    if "%" in uri:
        from _http_formats import escape_stray_percents
        uri = escape_stray_percents(uri)
    return _quote(uri, "%!#$&'()*+,/:;=?@" + safe)


def _split_url(url):
    """Returns the scheme, the user information, the host with its port, the path, and the rest from ? or # on."""
    start = url.partition("#")[0].partition("?")[0]
    rest = url[len(start):]
    scheme, mark, location = start.partition("://")
    if not mark or "/" in scheme:
        return "", "", "", start, rest
    authority, slash, path = location.partition("/")
    user, _, host = authority.rpartition("@")
    return scheme.lower(), user, host.lower(), slash + path, rest


def _split_host(host):
    name, colon, port = host.rpartition(":")
    return (name, port) if colon and not host.endswith("]") else (host, "")


def _take_credentials(url):
    """Returns the URL without its user and password, which the node rejects there, and those or None."""
    scheme, user, host, path, rest = _split_url(url)
    if not user:
        return url, None
    from urllib.parse import unquote
    name, _, password = user.partition(":")
    return f"{scheme}://{host}{path}{rest}", (unquote(name), unquote(password))


def _is_form(data): return hasattr(data, "items") or isinstance(data, (list, tuple))
def _pairs(fields): return fields.items() if hasattr(fields, "items") else fields or ()
def _each(value): return value if hasattr(type(value), "__iter__") and not isinstance(value, (str, bytes)) else [value]
def _fields(fields): return [(name, one) for name, values in _pairs(fields) for one in _each(values) if one is not None]


def _form(pairs):
    parts = [f"{_quote(name, ' ')}={_quote(one, ' ')}" for name, value in pairs for one in _each(value)]
    return "&".join(parts).replace(" ", "+")


def _with_query(url, params):
    query = _text(params) if isinstance(params, (str, bytes)) else params and _form(_fields(params))
    if not query:
        return url
    url, mark, fragment = url.partition("#")
    start, _, earlier = url.partition("?")
    return f"{start}?{earlier}{'&' if earlier else ''}{query}{mark}{fragment}"


def _seconds(timeout):
    if timeout is None:
        return None
    if isinstance(timeout, tuple):             # to connect, and to read
        return None if None in timeout else _seconds(sum(timeout))
    seconds = timeout.total_seconds() if hasattr(timeout, "total_seconds") else timeout
    if not isinstance(seconds, (int, float)) or not seconds > 0:
        raise ValueError(f"timeout= takes a number of seconds above 0, not {timeout!r}")
    return float(min(seconds, _NO_TIMEOUT))


def _retry_rules(unsent, unanswered, answered, statuses=(), with_delay=(), delay=1, max_delay=3600, obeys=True):
    """HttpRetries.cs describes the fields."""
    for count in unsent, unanswered, answered:
        if not isinstance(count, int) or not 0 <= count <= _MAX_RETRIES:
            raise ValueError(f"the number of retries must be from 0 to {_MAX_RETRIES}, not {count!r}")
    return {"unsent": int(unsent), "unanswered": int(unanswered), "answered": int(answered),
            "statuses": sorted(map(int, statuses)), "statuses_with_delay": sorted(with_delay),
            "delay": float(delay), "max_delay": float(max_delay), "obeys_retry_after": bool(obeys)}


def _reject_connection_options(verify, **others):
    if verify is not None and verify is not True:
        raise NotImplementedError("verify= is not available in Iridium: the node always verifies certificates. "
                                  "Omit it; an operator can add an authority with SSL_CERT_FILE")
    for name, value in others.items():
        if any(value.values()) if isinstance(value, dict) else value:
            raise NotImplementedError(f"{name}= is not available in Iridium: the node makes the connections. Omit it")


def _send(request, response):
    """Sends one request, and fills an empty response of the caller's class."""
    try:
        reply = yield request
    except (_HostError, _ConnectionError, TimeoutError, BlockingIOError) as error:    # HttpFailure of HttpRetries.cs
        raise request._failure(error) from None
    if isinstance(reply, Response):            # from the handler of fake()
        response.status_code, response.reason, response.content = reply.status_code, reply.reason, reply.content
        response.url, response._encoding = reply.url or request.url, reply._encoding
        response.headers.update(reply.headers)
        return response
    response.status_code, response.reason, response.content = reply["status"], reply["reason"], reply["content"]
    response.url, response._decoded, response._elapsed = reply["url"], reply["text"], reply["elapsed"]
    response._redirect, response._step = reply["redirect"], reply["step"]
    joined = {}
    for name, value in reply["headers"]:
        joined[name] = f"{joined[name]}, {value}" if name in joined else value
    dict.update(response.headers, joined)
    if len(joined) < len(reply["headers"]):
        response._lines = reply["headers"]
    return response


def _follow(request, send, limit):
    """Sends a request and its redirects. Each is a step of its own, so repeating one never repeats an earlier POST."""
    history = []
    while True:
        response = yield from send(request)
        response.history = history[:]
        if not request.follow_redirects or response._redirect is None:
            return response
        if len(history) >= limit:
            raise request._too_many_redirects(limit, response)
        history.append(response)
        request = request._copy()
        request._redirect(response)


def _require_followed(request, response):
    if request.follow_redirects and response._step and response.status_code in _REDIRECTS and "Location" in response.headers:
        raise request._failure(_HostError(f"the redirect to {response.headers['Location']} is not followed, because it "
                                          "leaves HTTPS or is not an HTTP URL; turn redirects off to get the response"))


def _exchange(request):
    return _follow(request, lambda one: _send(one, Response()), 10)


def _run(function, /, *args, **kwargs):
    """Calls a _Sender from another one. A program may have overridden it with a plain or an async function."""
    if isinstance(function, _Sender):
        return (yield from function.__wrapped__(*args, **kwargs))
    result = function(*args, **kwargs)
    return (yield result) if _is_coroutine(result) else result


def _is_coroutine(value): return type(value).__name__ == "coroutine"


def _faked(reply):
    if not isinstance(reply, Response):
        raise TypeError(f"the handler of http.fake() must return an http.Response, not {type(reply).__name__}")
    return reply


class _Sender:
    """A function or method that sends what its generator yields. A call blocks, and `await call(...)` does not."""

    def __init__(self, steps):
        self.__wrapped__, self.__name__ = steps, steps.__name__

    def __repr__(self):
        return f"<function {self.__name__}>"

    def __get__(self, instance, owner=None):
        if instance is None:
            return self
        bound = _Sender(self.__wrapped__.__get__(instance))
        return bound._call_in_task if getattr(instance, "_sends_in_task", False) else bound

    def __call__(self, /, *args, **kwargs):
        steps = self.__wrapped__(*args, **kwargs)
        resume, outcome = steps.send, None
        while True:
            try:
                request = resume(outcome)
            except StopIteration as end:
                return end.value
            if _is_coroutine(request):
                raise TypeError("a blocking request cannot call an async function; use httpx.AsyncClient")
            arguments = request._arguments()
            try:
                outcome = _ask(_SEND, *arguments) if _handler is None else _faked(_handler(request))
                if outcome is None:            # a backtest has not sent it, and knows that nothing reads the response
                    return None
                resume = steps.send
            except Exception as error:
                resume, outcome = steps.throw, error

    async def _call_in_task(self, /, *args, **kwargs):
        """to_thread() of _iridium_steps.py looks for this method."""
        steps = self.__wrapped__(*args, **kwargs)
        resume, outcome = steps.send, None
        while True:
            try:
                step = resume(outcome)
            except StopIteration as end:
                return end.value
            try:
                outcome = await (step if _is_coroutine(step) else _reply_in_task(step))
                if outcome is None and not _is_coroutine(step):    # as in __call__
                    return None
                resume = steps.send
            except Exception as error:
                resume, outcome = steps.throw, error


async def _reply_in_task(request):
    arguments = request._arguments()
    if _handler is None:
        return await _ask_async(_SEND, *arguments)
    reply = _handler(request)
    return _faked(await reply if _is_coroutine(reply) else reply)


@_Sender
def request(method, url, **options): return _exchange(Request(method, url, **options))


@_Sender
def get(url, params=None, **options): return _exchange(Request("GET", url, params=params, **options))


@_Sender
def head(url, **options):
    options.setdefault("allow_redirects", options.get("follow_redirects", False))
    return _exchange(Request("HEAD", url, **options))


@_Sender
def options(url, **options): return _exchange(Request("OPTIONS", url, **options))


@_Sender
def post(url, data=None, json=None, **options): return _exchange(Request("POST", url, data=data, json=json, **options))


@_Sender
def put(url, data=None, **options): return _exchange(Request("PUT", url, data=data, **options))


@_Sender
def patch(url, data=None, **options): return _exchange(Request("PATCH", url, data=data, **options))


@_Sender
def delete(url, **options): return _exchange(Request("DELETE", url, **options))


def fake(handler, /):
    global _handler
    if handler is not None and not callable(handler):
        raise TypeError(f"fake() takes a function from a request to a response, not {type(handler).__name__}")
    _handler = handler
