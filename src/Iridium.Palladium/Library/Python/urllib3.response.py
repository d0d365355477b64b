from io import BytesIO as _BytesIO

from iridium.http import _REDIRECTS, Headers as _Headers, _bytes, _loads, _pairs, _text


class HTTPHeaderDict(_Headers):
    """The values of a repeated name are joined."""

    def __init__(self, headers=None, **more):
        super().__init__()
        self._added = {}
        self.extend(headers, **more)

    def add(self, key, val):
        values = self._added[key.lower()] = [*self.getlist(key), _text(val)]
        self[key] = ", ".join(values)

    def extend(self, headers=None, /, **more):
        for name, value in [*_pairs(headers), *more.items()]:
            self.add(_text(name), value)

    def getlist(self, key, default=None):
        if key not in self:
            return [] if default is None else default
        values = self._added.get(key.lower(), [])
        return values[:] if values and ", ".join(values) == self[key] else [self[key]]

    get_all = getlist


class HTTPResponse(_BytesIO):
    version = 11

    def __init__(self, body=b"", headers=None, status=0, *, reason=None, preload_content=True, request_url=None):
        self.data, self.headers = _bytes(body), HTTPHeaderDict(headers)
        self.status, self.reason, self.url = status, reason, request_url
        super().__init__(self.data)

    def json(self): return _loads(self.data.decode())
    def read(self, amt=None, decode_content=None, cache_content=False): return super().read(amt)
    def stream(self, amt=2 ** 16, decode_content=None): return iter(lambda: self.read(amt), b"")
    def get_redirect_location(self): return self.status in _REDIRECTS and self.headers.get("Location")
    def getheader(self, name, default=None): return self.headers.get(name, default)
    def getheaders(self): return self.headers
    def info(self): return self.headers
    def geturl(self): return self.url
    def release_conn(self): pass
    def drain_conn(self): pass


BaseHTTPResponse = HTTPResponse
