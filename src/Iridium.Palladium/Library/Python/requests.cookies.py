from _http_cookies import Cookie as create_cookie, Jar as _Jar


class CookieConflictError(RuntimeError): pass


class RequestsCookieJar(_Jar):
    _conflict = CookieConflictError

    def get_dict(self, domain=None, path=None): return {one.name: one.value for one in self._find(domain, path)}


def cookiejar_from_dict(cookie_dict, cookiejar=None, overwrite=True):
    jar = RequestsCookieJar() if cookiejar is None else cookiejar
    jar.update({name: value for name, value in (cookie_dict or {}).items() if overwrite or name not in jar})
    return jar
