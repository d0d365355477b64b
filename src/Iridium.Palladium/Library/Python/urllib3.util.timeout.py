from iridium.http import _NO_TIMEOUT, _seconds


class Timeout:
    DEFAULT_TIMEOUT = None

    def __init__(self, total=None, connect=None, read=None):
        self.total = _seconds(total)
        self.connect_timeout, self.read_timeout = [min(filter(None, [self.total, _seconds(part)]), default=None)
                                                   for part in (connect, read)]

    @classmethod
    def from_float(cls, timeout): return cls(connect=timeout, read=timeout)

    def _apply_to(self, request):
        """Without a time to connect, the node's one timeout bounds the whole request."""
        request.timeout = self.read_timeout or _NO_TIMEOUT
        if not self.total or self.connect_timeout < self.total:
            request._connect_timeout = self.connect_timeout
