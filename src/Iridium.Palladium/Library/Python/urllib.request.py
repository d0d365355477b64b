# urlopen() on top of iridium.http. That follows redirects, and the node chooses the proxy, so there are no handlers.
from io import BytesIO as _BytesIO
from iridium.http import Request as _Request, _Sender, _exchange
from urllib.error import HTTPError, URLError
from urllib.parse import quote, unquote, urljoin, urlparse, urlsplit


class Request:
    def __init__(self, url, data=None, headers={}, origin_req_host=None, unverifiable=False, method=None):
        self.full_url, self.data, self.headers, self.unredirected_hdrs = url, data, {}, {}
        self.origin_req_host, self.unverifiable = origin_req_host or urlsplit(url).hostname or "", unverifiable
        if not self.type:
            raise ValueError(f"unknown url type: {url!r}")
        for name, value in headers.items():
            self.add_header(name, value)
        if method:
            self.method = method

    type = property(lambda self: urlsplit(self.full_url).scheme)
    host = property(lambda self: unquote(urlsplit(self.full_url).netloc))
    fragment = property(lambda self: self.full_url.partition("#")[2] if "#" in self.full_url else None)
    selector = property(lambda self: urlsplit(self.full_url)._replace(scheme="", netloc="", fragment="").geturl())

    def get_method(self): return getattr(self, "method", "GET" if self.data is None else "POST")
    def get_full_url(self): return self.full_url
    def add_header(self, key, val): self.headers[key.capitalize()] = val
    def add_unredirected_header(self, key, val): self.unredirected_hdrs[key.capitalize()] = val
    def header_items(self): return list((self.unredirected_hdrs | self.headers).items())
    def has_header(self, header_name): return header_name in self.headers or header_name in self.unredirected_hdrs
    def get_header(self, header_name, default=None): return dict(self.header_items()).get(header_name, default)

    def remove_header(self, header_name):
        self.headers.pop(header_name, None)
        self.unredirected_hdrs.pop(header_name, None)


class HTTPMessage:
    """The headers of a response, as in email.message: a name can occur twice, and a missing one is None."""

    def __init__(self, response):
        self._lines = [(name, value) for name, value in response._lines or response.headers.items()]

    def get_all(self, name, failobj=None):
        return [value for key, value in self._lines if key.lower() == name.lower()] or failobj

    def get_param(self, param, failobj=None, header="content-type"):
        for part in self.get(header, "").split(";")[1:]:
            name, _, value = part.partition("=")
            if name.strip().lower() == param.lower():
                return value.strip(' "')
        return failobj

    def get_content_type(self):
        kind = self.get("content-type", "").partition(";")[0].strip().lower()
        return kind if kind.count("/") == 1 else "text/plain"

    def get_content_charset(self, failobj=None): return self.get_param("charset", "").lower() or failobj
    def get_content_maintype(self): return self.get_content_type().partition("/")[0]
    def get_content_subtype(self): return self.get_content_type().partition("/")[2]
    def get(self, name, failobj=None): return self.get_all(name, [failobj])[0]
    def items(self): return self._lines[:]
    def keys(self): return [name for name, _ in self._lines]
    def values(self): return [value for _, value in self._lines]
    def __getitem__(self, name): return self.get(name)
    def __contains__(self, name): return self.get(name) is not None
    def __iter__(self): return iter(self.keys())
    def __len__(self): return len(self._lines)
    def __str__(self): return "".join([f"{name}: {value}\n" for name, value in self._lines]) + "\n"


class HTTPResponse(_BytesIO):
    def __init__(self, response):
        super().__init__(response.content)
        self.status = self.code = response.status_code
        self.reason = self.msg = response.reason
        self.url, self.headers = response.url, HTTPMessage(response)

    def getcode(self): return self.status
    def geturl(self): return self.url
    def info(self): return self.headers
    def getheaders(self): return self.headers.items()

    def getheader(self, name, default=None):
        return ", ".join(values) if (values := self.headers.get_all(name)) else default


class _Outgoing(_Request):
    def _failure(self, error):
        error = super()._failure(error)
        return error if isinstance(error, TimeoutError) else URLError(error)


@_Sender
def urlopen(url, data=None, timeout=None):
    request = Request(url) if isinstance(url, str) else url
    if request.type not in ("http", "https"):
        raise URLError(f"unknown url type: {request.type}")
    if data is not None:
        request.data = data
    body, headers = request.data, dict(request.header_items())
    if isinstance(body, (str, dict)):
        raise TypeError(f"POST data should be bytes, an iterable of bytes, or a file object. It cannot be of type {type(body).__name__}.")
    if body is not None:
        headers.setdefault("Content-type", "application/x-www-form-urlencoded")
        if not isinstance(body, (bytes, bytearray, memoryview)) and not hasattr(body, "read"):
            body = b"".join(body)
    headers = {name: str(value) if isinstance(value, int) else value for name, value in headers.items()}
    outgoing = _Outgoing(request.get_method(), request.full_url, content=body, headers=headers, timeout=timeout)
    response = yield from _exchange(outgoing)
    opened = HTTPResponse(response)
    if not response.is_success:
        raise response._blame(HTTPError(opened.url, opened.status, opened.reason, opened.headers, opened))
    return opened


def getproxies(): return {}
def pathname2url(pathname): return quote(pathname)
def url2pathname(pathname): return unquote(pathname)
