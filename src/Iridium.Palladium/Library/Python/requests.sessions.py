from iridium.http import Headers as _Headers, _follow, _require_followed, _run, _Sender
from requests.adapters import HTTPAdapter
from requests.models import PreparedRequest, Request, _new_jar

_VERSION = "2.34.2"                            # the release whose behavior these modules have


def default_headers():
    return _Headers({"User-Agent": f"python-requests/{_VERSION}", "Accept": "*/*"})


def _merged(of_session, of_request, kind):
    """A request removes an entry of its session with None."""
    if not hasattr(of_request, "items") or not hasattr(of_session, "items"):
        return of_request
    merged = kind(of_session)
    merged.update(of_request)
    return {name: value for name, value in merged.items() if value is not None}


class Session:
    auth = cert = _jar = None
    verify = trust_env = True
    stream = False
    max_redirects = 30
    # They are private, because subclasses often have a `secret` or `retries` of their own.
    _default_secret = _default_retries = None

    def __init__(self, *, secret=None, retries=None):
        self._default_secret, self._default_retries = secret, retries
        self.headers, self.params, self.proxies, self.hooks = default_headers(), {}, {}, {"response": []}
        self.adapters = {"https://": HTTPAdapter(), "http://": HTTPAdapter()}

    @property
    def cookies(self):
        if self._jar is None:
            self._jar = _new_jar()
        return self._jar

    @cookies.setter
    def cookies(self, jar): self._jar = _new_jar(jar) if isinstance(jar, dict) else jar

    def __enter__(self): return self
    def __exit__(self, *details): self.close()
    def close(self): pass
    def mount(self, prefix, adapter): self.adapters[prefix] = adapter

    def get_adapter(self, url):
        prefixes = [prefix for prefix in self.adapters if url.lower().startswith(prefix.lower())]
        if not prefixes:
            from requests.exceptions import InvalidSchema
            raise InvalidSchema(f"No connection adapters were found for {url!r}")
        return self.adapters[max(prefixes, key=len)]

    def prepare_request(self, request):
        cookies = self._jar
        if request.cookies:
            cookies = _new_jar(cookies)
            cookies.update(request.cookies)
        prepared = PreparedRequest()
        prepared.prepare(request.method, request.url, _merged(self.headers, request.headers, _Headers), request.files,
                         request.data, _merged(self.params, request.params, dict), request.auth or self.auth, cookies,
                         request.hooks or self.hooks, request.json)
        return prepared

    @_Sender
    def request(self, method, url, params=None, data=None, headers=None, cookies=None, files=None, auth=None,
                timeout=None, allow_redirects=True, proxies=None, hooks=None, stream=None, verify=None, cert=None,
                json=None, *, secret=None, retries=None, idempotent=False):
        prepared = self.prepare_request(Request(method, url, headers, files, data, params, auth, cookies, hooks, json))
        prepared.secret, prepared.retries, prepared.idempotent = secret, retries, idempotent
        return _run(self.send, prepared, timeout=timeout, allow_redirects=allow_redirects, proxies=proxies,
                    stream=stream, verify=verify, cert=cert)

    @_Sender
    def send(self, request, *, allow_redirects=True, **options):
        if not isinstance(request, PreparedRequest):
            raise ValueError("send() takes a PreparedRequest; call prepare_request() first")
        for name in "stream", "verify", "cert", "proxies":
            if options.get(name) is None:
                options[name] = getattr(self, name)
        if request.secret is None:
            request.secret = self._default_secret
        if request.retries is None:
            request.retries = self._default_retries
        request.follow_redirects = allow_redirects
        response = yield from _follow(request, lambda one: self._send_one(one, options), self.max_redirects)
        _require_followed(request, response)
        return response

    def _send_one(self, request, options):
        response = yield from _run(self.get_adapter(request.url).send, request, **options)
        for hook in request.hooks["response"]:
            replacement = hook(response, **options)
            if replacement is not None:
                response = replacement
        if "Set-Cookie" in response.headers:
            self.cookies._receive(response)
        return response

    @_Sender
    def get(self, url, **kwargs):
        return _run(self.request, "GET", url, **kwargs)

    @_Sender
    def options(self, url, **kwargs):
        return _run(self.request, "OPTIONS", url, **kwargs)

    @_Sender
    def head(self, url, *, allow_redirects=False, **kwargs):
        return _run(self.request, "HEAD", url, allow_redirects=allow_redirects, **kwargs)

    @_Sender
    def post(self, url, data=None, json=None, **kwargs):
        return _run(self.request, "POST", url, data=data, json=json, **kwargs)

    @_Sender
    def put(self, url, data=None, **kwargs):
        return _run(self.request, "PUT", url, data=data, **kwargs)

    @_Sender
    def patch(self, url, data=None, **kwargs):
        return _run(self.request, "PATCH", url, data=data, **kwargs)

    @_Sender
    def delete(self, url, **kwargs):
        return _run(self.request, "DELETE", url, **kwargs)


def session(): return Session()
