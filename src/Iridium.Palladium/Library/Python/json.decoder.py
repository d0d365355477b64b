from json import JSONDecodeError, JSONDecoder
from json import JSONDecoder as _Decoder


def scanstring(s, end, strict=True):
    value, size = _Decoder(strict=strict).raw_decode('"' + s[end:])
    return value, end + size - 1
