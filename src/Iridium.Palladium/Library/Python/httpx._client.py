from httpx._models import Cookies, Headers, Request, Response
from httpx._urls import URL, QueryParams
from iridium.http import (_NO_TIMEOUT, _basic, _follow, _reject_connection_options, _require_followed, _retry_rules,
                          _run, _seconds, _send, _Sender, _take_credentials)

_VERSION = "0.28.1"                            # the release whose behavior these modules have
USE_CLIENT_DEFAULT = ...


def _given(value, default): return default if value is ... else value


class Timeout:
    """The node uses only `connect` and `read`."""

    def __init__(self, timeout=..., *, connect=..., read=..., write=..., pool=...):
        if isinstance(timeout, Timeout):
            timeout = timeout.connect, timeout.read, timeout.write, timeout.pool
        defaults = (*timeout, None, None) if isinstance(timeout, tuple) else [timeout] * 4
        parts = list(map(_given, (connect, read, write, pool), defaults))
        if ... in parts:
            raise ValueError("httpx.Timeout needs a default, or all of connect, read, write and pool")
        self.connect, self.read, self.write, self.pool = parts

    def __eq__(self, other): return isinstance(other, Timeout) and vars(self) == vars(other)

    def _apply_to(self, request):
        request.timeout = _seconds(self.read) or _NO_TIMEOUT
        request._connect_timeout = _seconds(self.connect)


class Limits:
    """It has no effect, because the node has the connections."""

    def __init__(self, *, max_connections=None, max_keepalive_connections=None, keepalive_expiry=5.0):
        self.max_connections, self.max_keepalive_connections = max_connections, max_keepalive_connections
        self.keepalive_expiry = keepalive_expiry


# Scripts name these in annotations. A client rejects every transport but HTTPTransport.
class BaseTransport: pass
class AsyncBaseTransport: pass


class HTTPTransport(BaseTransport, AsyncBaseTransport):
    def __init__(self, *, retries=0, verify=True, cert=None, proxy=None, uds=None, local_address=None, http2=False,
                 limits=None, trust_env=True):
        _reject_connection_options(verify, cert=cert, proxy=proxy, uds=uds, local_address=local_address)
        self._retries = retries

    def _rules_for(self, request): return _retry_rules(self._retries, 0, 0, delay=0.5)


AsyncHTTPTransport = HTTPTransport


class Auth:
    def auth_flow(self, request): yield request
    def sync_auth_flow(self, request): return self.auth_flow(request)


class BasicAuth(Auth):
    def __init__(self, username, password):
        self._header = _basic(username, password, "utf-8")

    def auth_flow(self, request):
        request.headers["Authorization"] = self._header
        yield request


def _with_defaults(headers):
    merged = Headers({"Accept": "*/*", "User-Agent": f"python-httpx/{_VERSION}"})
    merged.update(headers)
    return merged


def _as_base(url): return URL(str(url).removesuffix("/") + "/" if str(url) else "")


def _converted(name, convert):
    return property(lambda self: getattr(self, name), lambda self, value: setattr(self, name, convert(value)))


class _BaseClient:
    is_closed = _sends_in_task = False
    base_url = _converted("_base_url", _as_base)
    headers = _converted("_headers", _with_defaults)
    params = _converted("_params", QueryParams)
    cookies = _converted("_cookies", Cookies)
    timeout = _converted("_timeout", Timeout)

    def __init__(self, *, base_url="", auth=None, params=None, headers=None, cookies=None, timeout=5.0,
                 follow_redirects=False, max_redirects=20, event_hooks=None, transport=None, default_encoding="utf-8",
                 verify=True, cert=None, proxy=None, mounts=None, limits=None, http1=True, http2=False,
                 trust_env=True, secret=None, retries=None):
        is_custom = transport is not None and type(transport) is not HTTPTransport
        _reject_connection_options(verify, cert=cert, proxy=proxy, mounts=mounts, transport=is_custom)
        self.base_url, self.auth, self.params, self.headers, self.cookies = base_url, auth, params, headers, cookies
        self.timeout, self.follow_redirects, self.max_redirects = timeout, follow_redirects, max_redirects
        self.event_hooks = {"request": [], "response": []} | (event_hooks or {})
        self._default_encoding, self._default_secret = default_encoding, secret
        self._default_retries = transport if retries is None else retries

    def build_request(self, method, url, *, content=None, data=None, files=None, json=None, params=None, headers=None,
                      cookies=None, timeout=..., secret=None, retries=None, idempotent=False):
        url = URL(url)
        if url.is_relative_url and str(self.base_url):
            url = str(self.base_url) + url.raw_path.decode().lstrip("/")
        all_headers, all_cookies = self.headers.copy(), self.cookies.copy()
        all_headers.update(headers)
        all_cookies.update(cookies)
        request = Request(method, url, params=self.params.merge(params) if self.params else params, headers=all_headers,
                          cookies=all_cookies, content=content, data=data, files=files, json=json)
        Timeout(_given(timeout, self.timeout))._apply_to(request)
        request.secret, request.retries, request.idempotent = secret, retries, idempotent
        return request

    @_Sender
    def request(self, method, url, *, auth=..., follow_redirects=..., **kwargs):
        return _run(self.send, self.build_request(method, url, **kwargs), auth=auth, follow_redirects=follow_redirects)

    @_Sender
    def send(self, request, *, stream=False, auth=..., follow_redirects=...):
        if self.is_closed:
            raise RuntimeError("the client has been closed; create another")
        if request.secret is None:
            request.secret = self._default_secret
        if request.retries is None:
            request.retries = self._default_retries
        flow = self._authenticate(request, _given(auth, self.auth))
        response = None
        while True:
            try:
                request = flow.send(response)
            except StopIteration:
                return response
            request.follow_redirects, request._jar = _given(follow_redirects, self.follow_redirects), self.cookies
            if request.timeout is None:
                self.timeout._apply_to(request)
            response = yield from _follow(request, self._send_one, self.max_redirects)
            _require_followed(request, response)

    def _authenticate(self, request, auth):
        url, of_url = _take_credentials(str(request.url))
        if of_url:
            request.url = URL(url)
        auth = auth or of_url or Auth()
        if isinstance(auth, tuple):
            auth = BasicAuth(*auth)
        if self._sends_in_task and hasattr(auth, "async_auth_flow"):
            raise NotImplementedError("async_auth_flow() is not available in Iridium; define auth_flow() instead")
        return auth.sync_auth_flow(request) if isinstance(auth, Auth) else Auth().auth_flow(auth(request))

    def _send_one(self, request):
        if request.url.scheme not in ("http", "https") or not request.url.host:
            from httpx._exceptions import UnsupportedProtocol
            raise UnsupportedProtocol(f"'{request.url}' does not start with http:// or https:// and a host", request=request)
        for hook in self.event_hooks.get("request", ()):
            yield from _run(hook, request)
        response = yield from _send(request, Response(0, request=request, default_encoding=self._default_encoding))
        response.url, response.headers = request.url, Headers(response._lines or response.headers)
        self.cookies._receive(response)
        for hook in self.event_hooks.get("response", ()):
            yield from _run(hook, response)
        return response

    @_Sender
    def get(self, url, **kwargs):
        return _run(self.request, "GET", url, **kwargs)

    @_Sender
    def options(self, url, **kwargs):
        return _run(self.request, "OPTIONS", url, **kwargs)

    @_Sender
    def head(self, url, **kwargs):
        return _run(self.request, "HEAD", url, **kwargs)

    @_Sender
    def post(self, url, **kwargs):
        return _run(self.request, "POST", url, **kwargs)

    @_Sender
    def put(self, url, **kwargs):
        return _run(self.request, "PUT", url, **kwargs)

    @_Sender
    def patch(self, url, **kwargs):
        return _run(self.request, "PATCH", url, **kwargs)

    @_Sender
    def delete(self, url, **kwargs):
        return _run(self.request, "DELETE", url, **kwargs)


class Client(_BaseClient):
    def stream(self, method, url, **kwargs): return self.request(method, url, **kwargs)
    def close(self): self.is_closed = True
    def __enter__(self): return self
    def __exit__(self, *details): self.close()


class AsyncClient(_BaseClient):
    _sends_in_task = True

    def stream(self, method, url, **kwargs): return _Stream(self.request(method, url, **kwargs))
    async def aclose(self): self.is_closed = True
    async def __aenter__(self): return self
    async def __aexit__(self, *details): await self.aclose()


class _Stream:
    def __init__(self, response): self._response = response
    async def __aenter__(self): return await self._response
    async def __aexit__(self, *details): pass
