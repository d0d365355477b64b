# Exceptions are imported where they are raised, so that a new instance does not create their classes.
from iridium.http import (_COMPACT, _FORM, Request as _Request, Response as _Response, _follow, _pairs,
                          _reject_connection_options, _require_followed, _requote, _run, _send, _Sender, _split_host,
                          _split_url)
from urllib3.response import HTTPHeaderDict, HTTPResponse
from urllib3.util.retry import Retry
from urllib3.util.timeout import Timeout

_VERSION = "2.7.0"                             # the release whose behavior these modules have


class PoolManager:
    """It has no pools, because the node has the connections."""

    def __init__(self, num_pools=10, headers=None, *, timeout=None, retries=None, secret=None, maxsize=1, block=False,
                 cert_reqs=None, **tls):
        _reject_connection_options(None, cert_reqs=cert_reqs not in (None, "CERT_REQUIRED", "REQUIRED"), **tls)
        self.headers = headers or {}
        self._default_timeout, self._default_retries, self._default_secret = timeout, retries, secret

    def clear(self): pass
    def __enter__(self): return self
    def __exit__(self, *details): pass

    @_Sender
    def request(self, method, url, body=None, fields=None, headers=None, json=None, *, encode_multipart=True,
                multipart_boundary=None, **options):
        headers = HTTPHeaderDict(self.headers if headers is None else headers)
        if fields and method.upper() in ("GET", "HEAD", "DELETE", "OPTIONS"):
            url, fields = f"{url}?{_urlencode(fields)}", None
        if [body, json, fields or None].count(None) < 2:
            raise TypeError("a request has one body: pass only one of body=, json= and fields=")
        if json is not None:
            from json import dumps
            body, kind = dumps(json, **_COMPACT), "application/json"
        elif fields:
            body, kind = _multipart(fields, multipart_boundary) if encode_multipart else (_urlencode(fields), _FORM)
        if json is not None or fields:
            headers.setdefault("Content-Type", kind)
        return _run(self.urlopen, method, url, body=body, headers=headers, **options)

    @_Sender
    def urlopen(self, method, url, redirect=True, *, body=None, headers=None, retries=None, timeout=..., secret=None,
                idempotent=False, preload_content=True, decode_content=True, release_conn=None, chunked=False):
        rules = Retry.from_int([one for one in (retries, self._default_retries, 3) if one is not None][0])
        request = _Outgoing(method, _complete(url), content=body, retries=rules, idempotent=idempotent,
                            headers=HTTPHeaderDict(self.headers if headers is None else headers),
                            secret=self._default_secret if secret is None else secret)
        request.headers.setdefault("User-Agent", f"python-urllib3/{_VERSION}")
        timeout = self._default_timeout if timeout is ... else timeout
        (timeout if isinstance(timeout, Timeout) else Timeout.from_float(timeout))._apply_to(request)
        limit = rules._limit(rules.redirect)
        request.follow_redirects = redirect and (limit > 0 or rules.raise_on_redirect)
        try:
            response = yield from _follow(request, _send_one, limit)
            _require_followed(request, response)
        except _LastRedirect as last:
            response = last.args[0]
        return HTTPResponse(response.content, response._lines or response.headers, response.status_code,
                            reason=response.reason, request_url=response.url)


class _LastRedirect(Exception):
    """Has the response at which a Retry without raise_on_redirect ends."""


class _Outgoing(_Request):
    def _exhausted(self, reason):
        from urllib3.exceptions import MaxRetryError, ResponseError
        return MaxRetryError(None, self.url, ResponseError(reason) if isinstance(reason, str) else reason)

    def _failure(self, error):
        from urllib3.exceptions import (ConnectTimeoutError, HTTPError, NewConnectionError, ProtocolError,
                                        ReadTimeoutError, SSLError)
        rules = self.retries
        read = rules.read if rules._allows(self) else False
        for cause, kind, count in ((BlockingIOError, ConnectTimeoutError, rules.connect),
                                   (ConnectionRefusedError, NewConnectionError, rules.connect),
                                   (ConnectionAbortedError, SSLError, None), (ConnectionError, ProtocolError, read),
                                   (TimeoutError, lambda text: ReadTimeoutError(None, self.url, text), read)):
            if isinstance(error, cause):
                return kind(str(error)) if count is False or rules.total is False else self._exhausted(kind(str(error)))
        return HTTPError(str(error))

    def _too_many_redirects(self, limit, response):
        return self._exhausted("too many redirects") if self.retries.raise_on_redirect else _LastRedirect(response)

    def _redirect(self, response):
        """Only 303 changes the method, and there are no cookies."""
        self.url, self.secret = _complete(response._redirect["url"]), response._redirect["secrets"]
        if response.status_code == 303:
            self.method = "GET"
            self._drop_body()
        for name in () if response._redirect["keeps_credentials"] else ("Authorization", "Cookie", "Proxy-Authorization"):
            self.headers.pop(name, None)


def _send_one(request):
    response = yield from _send(request, _Response())
    if request.retries.raise_on_status and request.retries._rejects(request, response):
        raise response._blame(request._exhausted(f"too many {response.status_code} error responses"))
    return response


def _complete(url):
    scheme, _, host, path, rest = _split_url(url if "://" in url.partition("?")[0] else f"http://{url}")
    name, port = _split_host(host)
    if scheme not in ("http", "https") or not name or port and not port.isdecimal():
        from urllib3.exceptions import LocationParseError, LocationValueError, URLSchemeUnknown
        kind = LocationValueError if not name else LocationParseError if scheme in ("http", "https") else URLSchemeUnknown
        raise kind(f"{url!r} is not a URL with http:// or https://, a host, and perhaps a port")
    from _http_formats import normalize_escapes
    return f"{scheme}://{host}" + normalize_escapes(_requote(path, "") + _requote(rest.partition("#")[0], ""), "")


def _urlencode(fields):
    from urllib.parse import urlencode
    return urlencode(fields)


def _multipart(fields, boundary):
    from mimetypes import guess_type
    from _http_formats import file_part, multipart
    parts = []
    for name, value in _pairs(fields):
        filename, content, kind, _ = file_part(value if isinstance(value, tuple) else (None, value, None), None)
        if isinstance(value, tuple) and len(value) == 2:
            kind = guess_type(filename or "")[0] or "application/octet-stream"
        parts.append((name, filename, content, kind, None))
    return multipart([], parts, boundary)
