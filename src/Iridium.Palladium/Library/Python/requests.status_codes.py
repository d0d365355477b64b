from http import HTTPStatus as _HTTPStatus

_ALIASES = {"OKAY": 200, "ALL_OK": 200, "ALL_GOOD": 200, "PARTIAL": 206, "MOVED": 301, "BAD": 400, "NOT_ALLOWED": 405,
            "TIMEOUT": 408, "TEAPOT": 418, "UNPROCESSABLE": 422, "TOO_MANY": 429, "SERVER_ERROR": 500, "UNAVAILABLE": 503}


class _Codes:
    def get(self, name, default=None):
        code = _ALIASES.get(name.upper()) or _HTTPStatus.__members__.get(name.upper())
        return int(code) if code else default

    def __getitem__(self, name): return self.get(name)

    def __getattr__(self, name):
        if self[name] is None:
            raise AttributeError(f"requests.codes has no status '{name}'; use its name in http.HTTPStatus")
        return self[name]


codes = _Codes()
