# Exceptions are imported where they are raised, so that a new instance does not create their classes.
from _http_cookies import Jar
from httpx._urls import URL, _listed, _primitive
from iridium.http import (_COMPACT, _FORM, _REDIRECTS, Headers as _Headers, Request as _Request, Response as _Response,
                          _form, _header, _loads, _pairs, _text)


class Headers(_Headers):
    """Its keys are in lower case. The values of a repeated name are joined."""

    def __init__(self, headers=None):
        self._repeated = {}
        super().__init__(headers)

    def _key(self, name): return name.lower()

    def __setitem__(self, name, value):
        self._repeated.pop(name.lower(), None)
        super().__setitem__(name, _header(name, value))

    def update(self, headers=None):
        lists = {}
        for name, value in _pairs(headers):
            lists.setdefault(_text(name).lower(), []).append(_header(name, value))
        for name, values in lists.items():
            self[name] = ", ".join(values)
            if len(values) > 1:
                self._repeated[name] = values

    def get_list(self, key, split_commas=False):
        if key not in self:
            return []
        if split_commas:
            return [part.strip() for part in self[key].split(",")]
        return list(self._repeated.get(key.lower(), [self[key]]))

    def multi_items(self): return [(name, value) for name in self for value in self.get_list(name)]
    raw = property(lambda self: [(name.encode(), value.encode("latin-1")) for name, value in self.multi_items()])

    def __repr__(self):
        shown = [(name, "[secure]" if name in ("authorization", "proxy-authorization") else value)
                 for name, value in self.multi_items()]
        return f"Headers({dict(shown) if len(shown) == len(self) else shown!r})"


class Cookies(Jar):
    jar = property(Jar._find)

    def delete(self, name, domain=None, path=None): self.clear(domain, path, name)
    def __iter__(self): return iter(self.keys())

    def _conflict(self, message):
        from httpx._exceptions import CookieConflict
        return CookieConflict(message)


class Request(_Request):
    _json_format = _COMPACT | {"allow_nan": False}

    def __init__(self, method, url, *, params=None, headers=None, cookies=None, content=None, data=None, files=None,
                 json=None):
        self.method, self.headers = _text(method).upper(), Headers(headers)
        self.url = URL(url) if params is None else URL(url, params=params)
        Cookies(cookies)._add_to(self)
        if data is not None and not hasattr(data, "items"):
            content = data
        if content is None and (files or data):
            fields = [(name, one) for name, value in _pairs(data) for one in _listed(value)]
            if files:
                content, kind = self._multipart(fields, files)
            else:
                content, kind = _form([(name, _primitive(value)) for name, value in fields]), _FORM
            self.headers.setdefault("Content-Type", kind)
        self._set_body(content, json)

    def read(self): return self.content
    def __repr__(self): return f"<Request({self.method!r}, {str(self.url)!r})>"

    def _multipart(self, fields, files):
        from mimetypes import guess_type
        from _http_formats import file_part, multipart
        for name, value in fields:
            if not isinstance(value, (str, bytes, int, float, type(None))):
                raise TypeError(f"the field {name} must be text, bytes or a number, not {type(value).__name__}")
        parts = []
        for name, value in _pairs(files):
            filename, content, kind, headers = file_part(value, "upload")
            if filename and not kind:
                kind = guess_type(filename)[0] or "application/octet-stream"
            parts.append((name, filename or None, content, kind, headers))
        texts = [(name, value if isinstance(value, bytes) else _primitive(value)) for name, value in fields]
        boundary = self.headers.get("Content-Type", "").partition("boundary=")[2].partition(";")[0].strip('"')
        return multipart(texts, parts, boundary)

    def _failure(self, error):
        from httpx._exceptions import ConnectError, ConnectTimeout, ReadTimeout, RemoteProtocolError, RequestError
        if isinstance(error, BlockingIOError):
            return ConnectTimeout(str(error), request=self)
        unsent = ConnectionRefusedError, ConnectionAbortedError
        for cause, kind in (TimeoutError, ReadTimeout), (unsent, ConnectError), (ConnectionError, RemoteProtocolError):
            if isinstance(error, cause):
                return kind(str(error), request=self)
        return RequestError(str(error), request=self)

    def _too_many_redirects(self, limit, response):
        from httpx._exceptions import TooManyRedirects
        return TooManyRedirects("Exceeded maximum allowed redirects.", request=self)

    def _redirect(self, response):
        self.headers.pop("Cookie", None)
        super()._redirect(response)
        self.url = URL(self.url)

    def _drop_body(self): self.content = b""


def _is_encoding(name):
    try:
        return bool(name and "a".encode(name))
    except (LookupError, ValueError):
        return False


async def _in_turn(items):
    for item in items:
        yield item


class Response(_Response):
    http_version = "HTTP/1.1"
    is_closed = True
    _json_format = Request._json_format

    def __init__(self, status_code, *, headers=None, content=None, text=None, json=None, request=None,
                 default_encoding="utf-8"):
        super().__init__(status_code, headers=headers, content=content, text=text, json=json, url=request and request.url)
        self.headers, self.request, self.default_encoding = Headers(self.headers), request, default_encoding

    @property
    def reason_phrase(self):
        if self.reason or self._step:
            return self.reason
        from httpx._status_codes import reason_of
        return reason_of(self.status_code)

    charset_encoding = property(lambda self: self._charset())
    is_informational = property(lambda self: self.status_code // 100 == 1)
    is_redirect = property(lambda self: self.status_code // 100 == 3)
    is_client_error = property(lambda self: self.status_code // 100 == 4)
    is_server_error = property(lambda self: self.status_code // 100 == 5)
    is_error = property(lambda self: not self.ok)
    has_redirect_location = property(lambda self: self.status_code in _REDIRECTS and "Location" in self.headers)

    @property
    def cookies(self):
        jar = Cookies()
        jar._receive(self)
        return jar

    @property
    def next_request(self):
        if self._redirect is None:
            return None
        request = self.request._copy()
        request._redirect(self)
        return request

    def _charset(self): return (super()._charset() or "").lower() or None

    @property
    def encoding(self):
        is_known = self._decoded is not None or _is_encoding(self._charset())
        return self._encoding or (self._charset() if is_known else self._default_encoding())

    @encoding.setter
    def encoding(self, name): self._encoding = name

    def json(self, **options):
        """JSON is Unicode, whatever the header says. The charset counts only for a body that is not."""
        try:
            return _loads(self.content, **options)
        except UnicodeDecodeError:
            if self.encoding == "utf-8":
                raise
        return _loads(self.text, **options)

    def _default_encoding(self):
        return self.default_encoding(self.content) if callable(self.default_encoding) else self.default_encoding

    def raise_for_status(self):
        if self.is_success:
            return self
        from httpx._exceptions import HTTPStatusError
        kinds = {1: "Informational response", 3: "Redirect response", 4: "Client error", 5: "Server error"}
        kind = kinds.get(self.status_code // 100, "Invalid status code")
        message = f"{kind} '{self.status_code} {self.reason_phrase}' for url '{self.url}'"
        raise self._blame(HTTPStatusError(message, request=self.request, response=self))

    def iter_bytes(self, chunk_size=None):
        from _http_formats import chunks
        return chunks(self.content, chunk_size)

    def iter_text(self, chunk_size=None):
        from _http_formats import chunks
        return chunks(self.text, chunk_size)

    def iter_lines(self): return iter(self.text.splitlines())
    def aiter_bytes(self, chunk_size=None): return _in_turn(self.iter_bytes(chunk_size))
    def aiter_text(self, chunk_size=None): return _in_turn(self.iter_text(chunk_size))
    def aiter_lines(self): return _in_turn(self.iter_lines())
    def read(self): return self.content
    def close(self): pass
    async def aread(self): return self.content
    async def aclose(self): pass
    def __bool__(self): return True
    def __repr__(self): return f"<Response [{self.status_code} {self.reason_phrase}]>"
