# Describes retries, which the node then makes with durable waits.
from iridium.http import _IDEMPOTENT, _MAX_RETRIES, _retry_rules


class Retry:
    DEFAULT_ALLOWED_METHODS = frozenset(_IDEMPOTENT)
    RETRY_AFTER_STATUS_CODES = frozenset([413, 429, 503])

    def __init__(self, total=10, connect=None, read=None, redirect=None, status=None, other=None,
                 allowed_methods=DEFAULT_ALLOWED_METHODS, status_forcelist=None, backoff_factor=0, *, backoff_max=120,
                 raise_on_redirect=True, raise_on_status=True, respect_retry_after_header=True, backoff_jitter=0,
                 method_whitelist=...):
        self.total, self.connect, self.read, self.status = total, connect, read, status
        self.redirect, self.raise_on_redirect = redirect, raise_on_redirect and redirect is not False and total is not False
        self.allowed_methods = allowed_methods if method_whitelist is ... else method_whitelist
        self.status_forcelist, self.raise_on_status = status_forcelist or set(), raise_on_status
        self.backoff_factor, self.backoff_max = backoff_factor, backoff_max
        self.respect_retry_after_header = respect_retry_after_header

    def __init_subclass__(cls):
        for name in "increment", "is_retry", "is_exhausted", "get_backoff_time", "get_retry_after", "sleep":
            if hasattr(cls, name):
                raise NotImplementedError(f"overriding Retry.{name}() is not available in Iridium, where the node "
                                          "repeats requests; use the arguments of Retry, or a loop")

    @classmethod
    def from_int(cls, retries): return retries if isinstance(retries, Retry) else cls(retries)

    def _limit(self, of_kind): return min([one for one in (self.total, of_kind) if one is not None], default=_MAX_RETRIES)
    def _allows(self, request): return request.idempotent or not self.allowed_methods or request.method in self.allowed_methods

    def _rules_for(self, request):
        unanswered, answered = (self._limit(self.read), self._limit(self.status)) if self._allows(request) else (0, 0)
        return _retry_rules(self._limit(self.connect), unanswered, answered, self.status_forcelist,
                            self.RETRY_AFTER_STATUS_CODES, self.backoff_factor, self.backoff_max,
                            self.respect_retry_after_header)

    def _rejects(self, request, response):
        return self._allows(request) and response.status_code in self.status_forcelist
