# Exceptions and cookies are imported where they are needed, so that a new instance does not create their classes.
from json import JSONDecodeError as _JSONDecodeError, dumps as _dumps, loads as _loads

from iridium.http import (_FORM, _REDIRECTS, Headers as _Headers, Request as _Request, Response as _Response, _basic,
                          _bytes, _fields, _form, _is_form, _pairs, _requote, _split_host, _split_url, _take_credentials,
                          _text, _unicode_encoding, _with_query)


def _normalized(uri, safe="[]"):
    uri = _requote(uri, safe)
    if "%" not in uri:
        return uri
    from _http_formats import normalize_escapes
    return normalize_escapes(uri)


def _new_jar(cookies=None):
    from requests.cookies import RequestsCookieJar
    return RequestsCookieJar(cookies)


class Request:
    def __init__(self, method=None, url=None, headers=None, files=None, data=None, params=None, auth=None, cookies=None,
                 hooks=None, json=None):
        self.method, self.url, self.headers, self.params = method, url, headers or {}, params or {}
        self.files, self.data, self.json = files, data, json
        self.auth, self.cookies, self.hooks = auth, cookies, hooks

    def __repr__(self): return f"<Request [{self.method}]>"

    def prepare(self):
        prepared = PreparedRequest()
        prepared.prepare(self.method, self.url, self.headers, self.files, self.data, self.params, self.auth, self.cookies,
                         self.hooks, self.json)
        return prepared


class PreparedRequest(_Request):
    def __init__(self):
        self.method = self.url = self.body = None
        self.headers, self.hooks = _Headers(), {"response": []}

    @property
    def content(self): return _bytes(self.body)

    @property
    def path_url(self): return "".join(_split_url(self.url)[3:]).partition("#")[0]

    def copy(self): return self._copy()
    def register_hook(self, event, hook): self.hooks[event] += [hook] if callable(hook) else hook
    def __repr__(self): return f"<PreparedRequest [{self.method}]>"

    def prepare(self, method=None, url=None, headers=None, files=None, data=None, params=None, auth=None, cookies=None,
                hooks=None, json=None):
        self.method = method and _text(method).upper()
        self.prepare_url(url, params)
        self.prepare_headers(headers)
        if cookies:
            self._jar = _new_jar(cookies)
            self._jar._add_to(self)
        self.prepare_body(data, files, json)
        self.prepare_auth(auth)
        for event, hook in _pairs(hooks):
            self.register_hook(event, hook)

    def prepare_url(self, url, params):
        url = (url.decode() if isinstance(url, bytes) else str(url)).lstrip()
        scheme, user, host, path, rest = _split_url(url)
        if not scheme:
            from requests.exceptions import InvalidSchema, MissingSchema
            kind = InvalidSchema if ":" in url else MissingSchema
            raise kind(f"Invalid URL {url!r}: No scheme supplied. Perhaps you meant https://{url}?")
        name, port = _split_host(host)
        if not name or name[0] in "*." or " " in name or port and not (port.isdecimal() and int(port) < 65536):
            from requests.exceptions import InvalidURL
            raise InvalidURL(f"Invalid URL {url!r}: its host or port is missing or malformed")
        target = _with_query(_requote(path or "/", "") + _requote("" if rest == "?" else rest, ""), params)
        self.url = f"{scheme}://{user}{'@' if user else ''}{host}{_normalized(target)}"

    def prepare_headers(self, headers):
        self.headers = _Headers(headers or ())
        for name, value in self.headers.items():
            text = _text(value)
            if not isinstance(value, (str, bytes)) or text[:1].isspace() or "\n" in text or "\r" in text:
                from requests.exceptions import InvalidHeader
                raise InvalidHeader(f"the header {name} must be a str or bytes, without a leading space or a line break")

    def prepare_body(self, data, files, json=None):
        self.body = kind = None
        if not data and json is not None:
            try:
                self.body, kind = _dumps(json, allow_nan=False).encode(), "application/json"
            except ValueError as error:
                from requests.exceptions import InvalidJSONError
                raise InvalidJSONError(error, request=self) from None
        if files:
            self.body, kind = _multipart(data, files)
        elif data and _is_form(data):
            self.body, kind = _form(_fields(data)), _FORM
        elif data:
            self.body = data if isinstance(data, str) else _bytes(data)
        if self.body or self.method not in ("GET", "HEAD"):
            self.headers["Content-Length"] = str(len(self.content))
        if kind:
            self.headers.setdefault("Content-Type", kind)

    def prepare_auth(self, auth):
        self.url, of_url = _take_credentials(self.url)
        auth = auth or of_url
        if isinstance(auth, tuple) and len(auth) == 2:
            self.headers["Authorization"] = _basic(*auth, "latin-1")
        elif auth:
            self.__dict__.update(auth(self).__dict__)

    def _failure(self, error):
        from requests.exceptions import ConnectionError as Broken, ConnectTimeout, ReadTimeout, RequestException, SSLError
        if isinstance(error, BlockingIOError):
            return ConnectTimeout(str(error), request=self)
        for cause, kind in (TimeoutError, ReadTimeout), (ConnectionAbortedError, SSLError), (ConnectionError, Broken):
            if isinstance(error, cause):
                return kind(str(error), request=self)
        return RequestException(str(error), request=self)

    def _too_many_redirects(self, limit, response):
        from requests.exceptions import TooManyRedirects
        return TooManyRedirects(f"Exceeded {limit} redirects.", response=response)

    def _redirect(self, response):
        self.headers.pop("Cookie", None)
        if response.status_code < 307:
            self._drop_body()
        super()._redirect(response)
        path, rest = _split_url(self.url)[3:]
        self.url = self.url.removesuffix(path + rest) + _normalized(path + rest)

    def _drop_body(self):
        self.body = None
        self.headers.pop("Content-Type", None)
        self.headers.pop("Content-Length", None)


def _multipart(data, files):
    from _http_formats import file_part, multipart
    if data and not _is_form(data):
        kind = ValueError if isinstance(data, (str, bytes)) else NotImplementedError
        raise kind("with files=, data= must be a dict or a list of pairs")
    fields = [(name, value if isinstance(value, bytes) else str(value)) for name, value in _fields(data)]
    parts = [(name, *file_part(value, name)) for name, value in _pairs(files)]
    return multipart(fields, [part for part in parts if part[2] is not None])


class Response(_Response):
    _raw = None

    def __init__(self):
        super().__init__(None, url=None, reason=None)

    # Tests set _content to make a response.
    _content = property(lambda self: self.content, lambda self, content: setattr(self, "content", content))

    @property
    def is_redirect(self): return self.status_code in _REDIRECTS and "Location" in self.headers

    @property
    def is_permanent_redirect(self): return self.is_redirect and self.status_code in (301, 308)

    @property
    def apparent_encoding(self):
        """It does not guess, so a body that is neither Unicode nor declared gets replacement characters."""
        if self._decoded is not None:
            return self._charset()
        if self.content.startswith((b"\xef\xbb\xbf", b"\xff\xfe", b"\xfe\xff")):
            return _unicode_encoding(self.content)
        return "ascii" if self.content.isascii() else "utf-8"

    @property
    def cookies(self):
        jar = _new_jar()
        jar._receive(self)
        return jar

    @property
    def raw(self):
        if self._raw is None:
            from io import BytesIO
            self._raw = BytesIO(self.content)
        return self._raw

    def _default_encoding(self):
        kind = self.headers.get("Content-Type", "").partition(";")[0]
        if self._charset() == "":
            return ""
        return "ISO-8859-1" if "text" in kind else "utf-8" if "application/json" in kind else None

    def json(self, **options):
        try:
            return _loads(self.text, **options)
        except _JSONDecodeError as error:
            details = error.msg, error.doc, error.pos
        from requests.exceptions import JSONDecodeError
        raise JSONDecodeError(*details)

    def raise_for_status(self):
        if not self.ok:
            from requests.exceptions import HTTPError
            raise self._blame(HTTPError(self._complaint(), response=self))

    def iter_content(self, chunk_size=1, decode_unicode=False):
        from _http_formats import chunks
        return chunks(self.text if decode_unicode and self.encoding else self.content, chunk_size)

    def iter_lines(self, chunk_size=512, decode_unicode=False, delimiter=None):
        for whole in self.iter_content(None, decode_unicode):
            yield from whole.split(delimiter) if delimiter else whole.splitlines()

    def __iter__(self): return self.iter_content(128)
    def close(self): pass
