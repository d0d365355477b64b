from iridium.http import _form, _quote, _split_host, _split_url, _text


def _primitive(value):
    return "" if value is None else str(value).lower() if isinstance(value, bool) else str(value)


def _listed(value): return value if isinstance(value, (list, tuple)) else [value]


def _escaped(text, safe):
    """As in a browser, an escape stays as it was written, and so does a % that starts none."""
    return _quote(text, "%!$&'()*+,/:;=@[\\]^|" + safe)


def _unescaped(text):
    if "%" not in text:
        return text
    from urllib.parse import unquote
    return unquote(text)


def _invalid(message):
    from httpx._exceptions import InvalidURL
    return InvalidURL(message)


def _without_dots(path):
    kept = []
    for segment in path.split("/"):
        if segment == "..":
            del kept[max(1, len(kept) - 1):]
        elif segment != ".":
            kept.append(segment)
    return "/".join(kept)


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
    def __eq__(self, other): return isinstance(other, QueryParams) and sorted(self.multi_items()) == sorted(other.multi_items())
    def __str__(self): return _form(self.multi_items())
    def __repr__(self): return f"QueryParams({str(self)!r})"


class URL:
    _PARTS = "scheme username password userinfo host port netloc path query raw_path fragment params".split()

    def __init__(self, url="", **parts):
        if not isinstance(url, (str, URL)):
            raise TypeError(f"a URL must be a str or an httpx.URL, not {type(url).__name__}")
        scheme, user, authority, path, rest = _split_url(_text(url))
        host, port = _split_host(authority)
        query, mark, fragment = rest.partition("#")
        own = {"scheme": scheme, "userinfo": user, "host": host, "port": port, "path": path,
               "query": query[1:] if query else None, "fragment": fragment if mark else None}
        self._set(**own | self._expand(parts))

    def _expand(self, parts):
        """Replaces the arguments that stand for others, and makes each a str or None."""
        for name in parts.keys() - self._PARTS if parts else ():
            raise TypeError(f"{name!r} is an invalid keyword argument for URL()")
        if "params" in parts:
            parts["query"] = QueryParams(params) if (params := parts.pop("params")) else None
        parts = {name: value if value is None else _text(value) for name, value in parts.items()}
        if "netloc" in parts:
            parts["host"], parts["port"] = _split_host(parts.pop("netloc") or "")
        if "raw_path" in parts:
            parts["path"], mark, query = (parts.pop("raw_path") or "").partition("?")
            parts["query"] = query if mark else None
        if "username" in parts or "password" in parts:
            user, password = [_quote(parts.pop(name, None) or "", "%!$&'()*+,") for name in ("username", "password")]
            parts["userinfo"] = user + (password and f":{password}")
        return parts

    def _set(self, scheme, userinfo, host, port, path, query, fragment):
        if min(f"{host}{path}{query}{fragment} ") < " ":
            raise _invalid("Invalid non-printable ASCII character in URL")
        if port and not port.isdecimal():
            raise _invalid(f"Invalid port: {port!r}")
        self.scheme, self.host, path = (scheme or "").lower(), (host or "").lower().strip("[]"), path or ""
        if self.host and path[:1] not in ("", "/"):
            raise _invalid("For absolute URLs, path must be empty or begin with '/'")
        self.port = int(port) if port and (self.scheme, port) not in (("http", "80"), ("https", "443")) else None
        self._user = _quote(userinfo or "", "%!$&'()*+,:")
        self._path = _escaped(_without_dots(path) if self.host and "/." in path else path, "")
        self._query = "" if query is None else "?" + _escaped(query, "?`{}")
        self._fragment = "" if fragment is None else "#" + _escaped(fragment, "#?{}")

    _authority = property(lambda self: (f"[{self.host}]" if ":" in self.host else self.host) + f":{self.port}" * bool(self.port))
    username = property(lambda self: _unescaped(self._user.partition(":")[0]))
    password = property(lambda self: _unescaped(self._user.partition(":")[2]))
    userinfo = property(lambda self: self._user.encode())
    netloc = property(lambda self: self._authority.encode())
    path = property(lambda self: _unescaped(self._path or "/"))
    query = property(lambda self: self._query[1:].encode())
    params = property(lambda self: QueryParams(self._query[1:]))
    fragment = property(lambda self: _unescaped(self._fragment[1:]))
    raw_path = property(lambda self: ((self._path or "/") + self._query).encode())
    is_absolute_url = property(lambda self: bool(self.scheme and self.host))
    is_relative_url = property(lambda self: not self.is_absolute_url)

    def join(self, url):
        from urllib.parse import urljoin
        return URL(urljoin(str(self), str(url)))

    def copy_with(self, **parts): return URL(self, **parts)
    def copy_merge_params(self, params): return URL(self, params=self.params.merge(params))
    def copy_set_param(self, key, value=None): return URL(self, params=self.params.set(key, value))
    def copy_add_param(self, key, value=None): return URL(self, params=self.params.add(key, value))
    def copy_remove_param(self, key): return URL(self, params=self.params.remove(key))
    def __eq__(self, other): return isinstance(other, (str, URL)) and str(self) == str(URL(other))
    def __hash__(self): return hash(str(self))
    def __str__(self): return self._with_user(self._user)
    def __repr__(self): return f"URL({self._with_user(self._user.partition(':')[0] + ':[secure]' * (':' in self._user))!r})"

    def _with_user(self, user):
        origin = (self.scheme and f"{self.scheme}://") + (user and f"{user}@") + self._authority
        return origin + self._path + self._query + self._fragment
