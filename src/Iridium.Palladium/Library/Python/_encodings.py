# The registry of codecs, and the encodings that are too rare for native code. An image has this module if its program may name one.
import re
import unicodedata
from base64 import b64decode, b64encode

search_functions = []
_found = {}


class CodecInfo(tuple):
    __module__ = "codecs"

    def __new__(cls, encode, decode, streamreader=None, streamwriter=None, incrementalencoder=None, incrementaldecoder=None,
                name=None, *, _is_text_encoding=True):
        info = tuple.__new__(cls, (encode, decode, streamreader, streamwriter))
        info.encode, info.decode, info.streamreader, info.streamwriter = info
        info.incrementalencoder, info.incrementaldecoder, info.name = incrementalencoder, incrementaldecoder, name
        return info

    def __repr__(self):
        return f"<codecs.CodecInfo object for encoding {self.name} at {id(self):#x}>"


def find_registered(name):
    name = name.lower().replace(" ", "_").replace("-", "_")
    if name not in _found:
        if not (info := next(filter(None, (search(name) for search in search_functions)), None)):
            return None
        _found[name] = info if isinstance(info, CodecInfo) else CodecInfo(*info)
    return _found[name]


def convert(direction, data, encoding, errors):
    """str.encode and bytes.decode call this for a name that native code does not know."""
    if functions := _BUILT_IN.get(re.sub("[-_ ]", "", encoding.lower())):
        return functions[direction == "decode"](data, errors)
    if not (info := find_registered(encoding)):
        raise LookupError(f"unknown encoding: {encoding}")
    result = getattr(info, direction)(data, errors)[0]
    if not isinstance(result, bytes if direction == "encode" else str):
        raise TypeError(f"{encoding!r} {direction}r returned {type(result).__name__!r}; use codecs.{direction}() for arbitrary types")
    return result


# Punycode: RFC 3492

_DIGITS = "abcdefghijklmnopqrstuvwxyz0123456789"


def _threshold(place, bias):
    return min(26, max(1, 36 * place - bias))


def _adapted_bias(delta, count, is_first):
    delta //= 700 if is_first else 2
    delta += delta // count
    bias = 0
    while delta > 455:
        delta, bias = delta // 35, bias + 36
    return bias + 36 * delta // (delta + 38)


def _encode_punycode(text, errors):
    output = [character for character in text if character < "\x80"]
    basic = done = len(output)
    output += "-" * (basic > 0)
    previous, delta, bias = 0x80, 0, 72
    for wanted in sorted({character for character in text if character >= "\x80"}):
        delta += (ord(wanted) - previous) * (done + 1)
        for character in text:
            delta += character < wanted
            if character == wanted:
                rest, place = delta, 1
                while rest >= (threshold := _threshold(place, bias)):
                    rest, digit = divmod(rest - threshold, 36 - threshold)
                    output.append(_DIGITS[threshold + digit])
                    place += 1
                output.append(_DIGITS[rest])
                bias, delta, done = _adapted_bias(delta, done + 1, done == basic), 0, done + 1
        previous, delta = ord(wanted) + 1, delta + 1
    return "".join(output).encode()


def _decode_punycode(data, errors):
    split = data.rfind(b"-")
    output, position = list(data[:max(split, 0)].decode("ascii", errors)), split + 1
    code, index, bias = 0x80, 0, 72
    while position < len(data):
        is_first, delta, weight, place = position == split + 1, 0, 1, 1
        while True:
            digit = _DIGITS.find(chr(data[position]).lower()) if position < len(data) else -1
            if digit < 0:
                if errors != "strict":
                    return "".join(output)
                reason = f"Invalid extended code point '{data.upper()[position]}'" if position < len(data) else "incomplete punycode string"
                raise UnicodeDecodeError("punycode", data, position, position + 1, reason)
            delta, position = delta + digit * weight, position + 1
            if digit < (threshold := _threshold(place, bias)):
                break
            weight, place = weight * (36 - threshold), place + 1
        step, index = divmod(index + delta, len(output) + 1)
        code += step
        if code > 0x10FFFF and errors == "strict":
            raise UnicodeDecodeError("punycode", data, position - 1, position, f"Invalid character U+{code:x}")
        output.insert(index, chr(code) if code <= 0x10FFFF else "?")
        bias, index = _adapted_bias(delta, len(output), is_first), index + 1
    return "".join(output)


# IDNA: RFC 3490 and 3491, with the current Unicode data in place of version 3.2

_IGNORED = re.compile("[\xad\u034f\u1806\u180b-\u180d\u200b-\u200d\u2060\ufe00-\ufe0f\ufeff]")


def _label_to_ascii(label):
    if not label.isascii():
        label = unicodedata.normalize("NFKC", unicodedata.normalize("NFKC", _IGNORED.sub("", label)).casefold())
        for character in label:
            if character >= "\x80" and unicodedata.category(character) in ("Cc", "Cf", "Co", "Cs", "Zs", "Zl", "Zp") or character == "\ufffd":
                raise ValueError(f"Invalid character {character!r}")
        directions = [unicodedata.bidirectional(character) for character in label]
        if {"R", "AL"} & {*directions} and ("L" in directions or {directions[0], directions[-1]} - {"R", "AL"}):
            raise ValueError(f"Violation of BIDI requirement {2 if 'L' in directions else 3}")
    if not label.isascii() and label.startswith("xn--"):
        raise ValueError("Label starts with ACE prefix")
    encoded = label.encode() if label.isascii() or len(label) > 63 else b"xn--" + _encode_punycode(label, "strict")
    if not 0 < len(encoded) < 64:
        raise ValueError("label too long" if label else "label empty")
    return encoded


def _require_strict(errors):
    if errors != "strict":
        raise UnicodeError(f"Unsupported error handling: {errors}")


def _encode_idna(text, errors):
    _require_strict(errors)
    labels, start = re.split("[.\u3002\uff0e\uff61]", text), 0
    for index, label in enumerate(labels):
        try:
            labels[index] = _label_to_ascii(label) if label or index < len(labels) - 1 else b""
        except ValueError as error:
            raise UnicodeEncodeError("idna", text, start, start + max(len(label), 1), str(error)) from None
        start += len(label) + 1
    return b".".join(labels)


def _decode_idna(data, errors):
    _require_strict(errors)
    labels = data.decode("ascii").split(".")
    for index, label in enumerate(labels):
        if label.lower().startswith("xn--"):
            labels[index] = _decode_punycode(label[4:].encode(), errors)
            if _encode_idna(labels[index], errors) != label.lower().encode():
                raise UnicodeDecodeError("idna", data, 0, len(data), "IDNA does not round-trip")
    return ".".join(labels)


# UTF-7: RFC 2152

def _encode_utf7(text, errors):
    def shifted(match):
        if match[0] == "+":
            return "+-"
        following = text[match.end():match.end() + 1]
        end = "-" if following in "/-" or following.isalnum() else ""
        return f"+{b64encode(match[0].encode('utf-16-be', 'surrogatepass')).decode().rstrip('=')}{end}"
    return re.sub(r"\+|[^\t\n\r -\[\]-}](?:[^\t\n\r -\[\]-}]|\+)*", shifted, text).encode()


def _decode_utf7(data, errors):
    def unshifted(match):
        if match[1] is not None and match[0] in ("+-", "+") and (match[0] == "+-" or match.end() == len(data)):
            return match[0][:-1]
        spare_bits = len(match[1] or "") * 6 % 16
        if match[1] and spare_bits < 6:
            units = b64decode(match[1] + "A" * (-len(match[1]) % 8))
            size = len(match[1]) * 6 // 16 * 2
            if not any(units[size:]):
                return units[:size].decode("utf-16-be", "surrogatepass")
        if errors in ("ignore", "replace"):
            return "\ufffd" * (errors == "replace")
        raise UnicodeDecodeError("utf7", data, *match.span(), "unexpected special character" if match[1] is None else "ill-formed sequence")
    return re.sub(r"\+([A-Za-z0-9+/]*)-?|[\x80-\xff]", unshifted, data.decode("latin-1"))


_BUILT_IN = {"punycode": (_encode_punycode, _decode_punycode), "idna": (_encode_idna, _decode_idna),
             **dict.fromkeys(("utf7", "u7", "unicode11utf7"), (_encode_utf7, _decode_utf7))}
