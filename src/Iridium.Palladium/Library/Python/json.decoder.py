from json import JSONDecodeError, JSONDecoder
from _json import read_at as _read_at


def scanstring(s, end, strict=True):
    if end > 0 and s.startswith('"', end - 1):
        return _read_at(s, end - 1, strict)
    value, size = _read_at('"' + s[end:], 0, strict)
    return value, end + size - 1
