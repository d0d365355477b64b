from _html import entity


def escape(s, quote=True):
    s = s.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")
    return s.replace('"', "&quot;").replace("'", "&#x27;") if quote else s


def unescape(s):
    first, *parts = s.split("&")
    return first + "".join([_unescaped(part) for part in parts])


def _replace_charref(match):
    return _unescaped(match[1])


def _unescaped(text):
    """Decodes the text after a `&`: a number or a name, usually followed by `;`."""
    if text.startswith("#"):
        base = 16 if text[1:2] in ("x", "X") else 10
        start = end = 2 if base == 16 else 1
        while text[end:end + 1] in _digits[base] and end < len(text):
            end += 1
        if start < end:
            return _character(int(text[start:end], base)) + text[end + (text[end:end + 1] == ";"):]
        return "&" + text
    end = 0
    while end < 32 and text[end:end + 1] not in _ends:
        end += 1
    if text[end:end + 1] == ";" and (character := entity(text[:end + 1])):
        return character + text[end + 1:]
    for end in range(end, 1, -1):              # some legacy names can omit the `;`
        if character := entity(text[:end]):
            return character + text[end:]
    return "&" + text


_digits = {10: "0123456789", 16: "0123456789abcdefABCDEF"}
_ends = ("", ";", "&", "<", "#", " ", "\t", "\n", "\f")


def _character(code):
    if 0x80 <= code < 0xA0:
        try:
            return bytes([code]).decode("cp1252")
        except UnicodeDecodeError:
            return chr(code)
    if code == 0 or 0xD800 <= code < 0xE000 or code > 0x10FFFF:
        return "\uFFFD"
    if code < 32 and code not in (9, 10, 12, 13) or code == 127 or code & 0xFFFE == 0xFFFE or 0xFDD0 <= code < 0xFDF0:
        return ""
    return "\r" if code == 13 else chr(code)
