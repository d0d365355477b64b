from enum import IntEnum

from http import _PHRASES, HTTPStatus

# httpx has the phrases from before RFC 9110.
_FORMER = {413: "Request Entity Too Large", 414: "Request-URI Too Long", 416: "Requested Range Not Satisfiable",
           418: "I'm a teapot", 422: "Unprocessable Entity"}


def reason_of(code): return _FORMER.get(code) or _PHRASES.get(code, "")


class _Code(IntEnum):
    phrase = property(reason_of)
    get_reason_phrase = staticmethod(reason_of)
    is_informational = staticmethod(lambda value: value // 100 == 1)
    is_success = staticmethod(lambda value: value // 100 == 2)
    is_redirect = staticmethod(lambda value: value // 100 == 3)
    is_client_error = staticmethod(lambda value: value // 100 == 4)
    is_server_error = staticmethod(lambda value: value // 100 == 5)
    is_error = staticmethod(lambda value: value // 100 in (4, 5))


codes = _Code("codes", [(name, int(code)) for name, code in HTTPStatus.__members__.items()], module="httpx")
