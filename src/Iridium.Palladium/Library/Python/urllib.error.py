class URLError(OSError):
    def __init__(self, reason, filename=None):
        self.args, self.reason = (reason,), reason
        if filename is not None:
            self.filename = filename

    def __str__(self):
        return f"<urlopen error {self.reason}>"


class HTTPError(URLError):
    """An exception that is also the response."""

    def __init__(self, url, code, msg, hdrs, fp):
        from io import BytesIO
        self.url = self.filename = url
        self.code, self.msg, self.hdrs, self.fp = code, msg, hdrs, BytesIO() if fp is None else fp

    reason = property(lambda self: self.msg)
    status = property(lambda self: self.code)
    headers = property(lambda self: self.hdrs, lambda self, headers: setattr(self, "hdrs", headers))

    def getcode(self): return self.code
    def geturl(self): return self.url
    def info(self): return self.hdrs
    def read(self, *size): return self.fp.read(*size)
    def readline(self, *size): return self.fp.readline(*size)
    def readlines(self, *hint): return self.fp.readlines(*hint)
    def close(self): self.fp.close()
    def __iter__(self): return iter(self.fp)
    def __enter__(self): return self
    def __exit__(self, *details): self.close()
    def __str__(self): return f"HTTP Error {self.code}: {self.msg}"
    def __repr__(self): return f"<HTTPError {self.code}: {self.msg!r}>"
