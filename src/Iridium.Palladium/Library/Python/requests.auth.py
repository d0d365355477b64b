from iridium.http import _basic


def _basic_auth_str(username, password): return _basic(username, password, "latin-1")


class AuthBase:
    def __call__(self, request):
        raise NotImplementedError(f"{type(self).__name__} must define __call__(self, request)")


class HTTPBasicAuth(AuthBase):
    def __init__(self, username, password):
        self.username, self.password = username, password

    def __eq__(self, other): return isinstance(other, HTTPBasicAuth) and vars(self) == vars(other)

    def __call__(self, request):
        request.headers["Authorization"] = _basic_auth_str(self.username, self.password)
        return request
