from iridium.http import _form, _quote, _split_host, _split_url, _text


def _primitive(value):
    return "" if value is None else str(value).lower() if isinstance(value, bool) else str(value)


def _listed(value): return value if isinstance(value, (list, tuple)) else [value]


def _escaped(text, safe):
    if "%" in text:
        from _http_formats import escape_stray_percents
        text = escape_stray_percents(text)
    return _quote(text, "%!$&'()*+,/:;=@" + safe)


class QueryParams:
    def __init__(self, params=None, **named):
        params = params or named
        if isinstance(params, (str, bytes)):
            from urllib.parse import parse_qsl
            params = parse_qsl(_text(params), keep_blank_values=True)
        elif isinstance(params, QueryParams):
            params = params.multi_items()
        self._lists = {}
        if hasattr(params, "items"):
            self._lists = {str(name): [_primitive(one) for one in _listed(value)] for name, value in params.items()}
            return
        for name, value in params:
            self._lists.setdefault(str(name), []).append(_primitive(value))

    def multi_items(self): return [(name, value) for name, values in self._lists.items() for value in values]
    def keys(self): return self._lists.keys()
    def values(self): return dict(self).values()
    def items(self): return dict(self).items()
    def get(self, key, default=None): return self._lists.get(key, [default])[0]
    def get_list(self, key): return list(self._lists.get(key, ()))
    def merge(self, params=None): return QueryParams(self._lists | QueryParams(params)._lists)
    def set(self, key, value=None): return self.merge({key: value})
    def add(self, key, value=None): return self.set(key, [*self.get_list(key), value])
    def remove(self, key): return QueryParams([pair for pair in self.multi_items() if pair[0] != key])
    def __getitem__(self, key): return self._lists[key][0]
    def __iter__(self): return iter(self._lists)
    def __len__(self): return len(self._lists)
    def __eq__(self, other): return isinstance(other, QueryParams) and self._lists == other._lists
    def __str__(self): return _form(self.multi_items())
    def __repr__(self): return f"QueryParams({str(self)!r})"


class URL:
    def __init__(self, url="", *, params=None):
        if not isinstance(url, (str, URL)):
            raise TypeError(f"a URL must be a str or an httpx.URL, not {type(url).__name__}")
        self.scheme, self._user, self._authority, path, rest = _split_url(_text(url))
        host, port = _split_host(self._authority)
        if port and not port.isdecimal():
            from httpx._exceptions import InvalidURL
            raise InvalidURL(f"Invalid port: {port!r}")
        if (self.scheme, port) in (("http", "80"), ("https", "443")):
            self._authority, port = host, ""
        self.host, self.port = host.strip("[]"), int(port) if port else None
        query, _, self.fragment = rest.partition("#")
        self._path = _escaped(path, "[]")
        self._query = _escaped(query[1:], "?[]") if params is None else str(QueryParams(params))

    @property
    def path(self):
        from urllib.parse import unquote
        return unquote(self._path or "/")

    query = property(lambda self: self._query.encode())
    params = property(lambda self: QueryParams(self._query))
    netloc = property(lambda self: self._authority.encode())
    raw_path = property(lambda self: ((self._path or "/") + (self._query and f"?{self._query}")).encode())
    is_absolute_url = property(lambda self: bool(self.scheme and self.host))
    is_relative_url = property(lambda self: not self.is_absolute_url)

    def join(self, url):
        from urllib.parse import urljoin
        return URL(urljoin(str(self), str(url)))

    def copy_with(self, *, params): return URL(self, params=params or {})
    def copy_merge_params(self, params): return URL(self, params=self.params.merge(params))
    def copy_set_param(self, key, value=None): return URL(self, params=self.params.set(key, value))
    def copy_add_param(self, key, value=None): return URL(self, params=self.params.add(key, value))
    def copy_remove_param(self, key): return URL(self, params=self.params.remove(key))
    def __eq__(self, other): return isinstance(other, (str, URL)) and str(self) == str(URL(other))
    def __hash__(self): return hash(str(self))
    def __repr__(self): return f"URL({str(self)!r})"

    def __str__(self):
        origin = (self.scheme and f"{self.scheme}://") + (self._user and f"{self._user}@") + self._authority
        return origin + self._path + (self._query and f"?{self._query}") + (self.fragment and f"#{self.fragment}")
