# The cookies of requests and httpx (RFC 6265). A jar is ordinary state of its program, so it survives a crash.
from iridium.http import _pairs, _split_host, _split_url, _text


def _now():
    from time import time
    return int(time())


class Cookie:
    """A domain with a leading dot includes its subdomains, and an empty one matches every host."""

    def __init__(self, name, value, domain="", path="/", secure=False, expires=None):
        self.name, self.value, self.domain, self.path, self.secure, self.expires = name, value, domain, path, secure, expires

    def is_expired(self): return self.expires is not None and self.expires <= _now()
    def __repr__(self): return f"<Cookie {self.name}={self.value} for {self.domain}{self.path}>"

    def _is_for(self, scheme, host, path):
        is_of_host = self.domain in ("", host) or self.domain.startswith(".") and f".{host}".endswith(self.domain)
        is_of_path = path == self.path or path.startswith(self.path.removesuffix("/") + "/")
        return is_of_host and is_of_path and (scheme == "https" or not self.secure) and not self.is_expired()


def _place(url):
    scheme, _, host, path, _ = _split_url(str(url))
    return scheme, _split_host(host)[0], path or "/"


def _parse(line, host, path):
    """Returns None for a Set-Cookie header that is malformed, or is for another host."""
    (name, equals, value), *rest = [part.partition("=") for part in line.split(";")]
    # A cookie that no request can carry would fail all later ones, and the server could never clear it.
    if not equals or not name.strip() or len(line) > 4096 or max(name + value) > "\xff":
        return None
    attributes = {key.strip().lower(): text.strip() for key, _, text in rest}
    cookie = Cookie(name.strip(), value.strip(), host, path.rpartition("/")[0] or "/", "secure" in attributes)
    if attributes.get("path", "").startswith("/"):
        cookie.path = attributes["path"]
    if domain := attributes.get("domain", "").lstrip(".").lower():
        is_parent = "." in domain and host.endswith(f".{domain}") and not host[-1].isdigit()
        if domain != host and not is_parent:
            return None
        cookie.domain = f".{domain}"
    if attributes.get("max-age", "").removeprefix("-").isdecimal():
        cookie.expires = _now() + int(attributes["max-age"])
    elif "expires" in attributes:
        from _http_formats import cookie_date
        cookie.expires = cookie_date(attributes["expires"])
    return cookie


class Jar:
    def __init__(self, cookies=None):
        self._cookies = {}
        self.update(cookies)

    def set_cookie(self, cookie): self._cookies[cookie.domain, cookie.path, cookie.name] = cookie

    def set(self, name, value, domain="", path="/", **attributes):
        if value is None:
            return self.clear(domain or None, None, name)
        cookie = Cookie(name, value, domain, path, **attributes)
        self.set_cookie(cookie)
        return cookie

    def update(self, cookies=None):
        if isinstance(cookies, Jar):
            self._cookies.update(cookies._cookies)
            return
        for name, value in _pairs(cookies):
            self.set(name, value)

    def get(self, name, default=None, domain=None, path=None):
        found = self._find(domain, path, name)
        if len(found) > 1:
            raise self._conflict(f"several cookies have the name {name!r}; pass domain= or path= to get()")
        return found[0].value if found else default

    def clear(self, domain=None, path=None, name=None):
        for cookie in self._find(domain, path, name):
            del self._cookies[cookie.domain, cookie.path, cookie.name]

    def pop(self, name, *default):
        value = self.get(name, *default) if default else self[name]
        del self[name]
        return value

    def __getitem__(self, name):
        if name not in self:
            raise KeyError(name)
        return self.get(name)

    def keys(self): return [cookie.name for cookie in self._find()]
    def values(self): return [cookie.value for cookie in self._find()]
    def items(self): return [(cookie.name, cookie.value) for cookie in self._find()]
    def copy(self): return type(self)(self)
    def __setitem__(self, name, value): self.set(name, value)
    def __delitem__(self, name): self.clear(name=name)
    def __contains__(self, name): return name in self.keys()
    def __iter__(self): return iter(self._find())
    def __len__(self): return len(self._cookies)
    def __eq__(self, other): return hasattr(other, "items") and dict(self.items()) == dict(other.items())
    def __repr__(self): return f"<{type(self).__name__}{self._find()}>"

    def _find(self, domain=None, path=None, name=None):
        return [one for one in self._cookies.values()
                if domain in (None, one.domain) and path in (None, one.path) and name in (None, one.name)]

    def _receive(self, response):
        for line in response._all("set-cookie"):
            _, host, path = _place(response.url)
            cookie = _parse(line, host, path)
            if cookie and cookie.is_expired():
                self.clear(cookie.domain, cookie.path, cookie.name)
            elif cookie:
                self.set_cookie(cookie)
                while sum([len(one.name) + len(_text(one.value)) + 3 for one in self._find()]) > 32768:
                    del self._cookies[next(iter(self._cookies))]

    def _add_to(self, request):
        if not self._cookies:
            return
        place = _place(request.url)
        sent = sorted([one for one in self._find() if one._is_for(*place)], key=lambda one: -len(one.path))
        if sent:
            request.headers.setdefault("Cookie", "; ".join([f"{one.name}={_text(one.value)}" for one in sent]))
