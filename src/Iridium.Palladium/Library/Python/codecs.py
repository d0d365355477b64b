# Whole texts at once. There are no streams, and programs add no codecs of their own.
import base64
import binascii

BOM_UTF8 = b"\xef\xbb\xbf"
BOM = BOM_LE = BOM_UTF16 = BOM_UTF16_LE = b"\xff\xfe"
BOM_BE = BOM_UTF16_BE = b"\xfe\xff"
BOM_UTF32 = BOM_UTF32_LE = b"\xff\xfe\0\0"
BOM_UTF32_BE = b"\0\0\xfe\xff"


def _rotated(text):
    return str.translate(text, {first + step: first + (step + 13) % 26 for first in b"Aa" for step in range(26)})


def _plain(encoding):
    return encoding.lower().replace("-", "").replace("_", "").removesuffix("codec")


def encode(obj, encoding="utf-8", errors="strict"):
    change = {"rot13": _rotated, "hex": binascii.hexlify, "base64": base64.encodebytes}.get(_plain(encoding))
    return change(obj) if change else str.encode(obj, encoding, errors)


def decode(obj, encoding="utf-8", errors="strict"):
    if isinstance(obj, str) and _plain(encoding).endswith("unicodeescape"):
        obj = obj.encode()
    change = {"rot13": _rotated, "hex": binascii.unhexlify, "base64": base64.decodebytes}.get(_plain(encoding))
    return change(obj) if change else str(obj, encoding, errors)
