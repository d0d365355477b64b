"""Writes UnicodeData.bin from the tables that CPython 3.13 carries: python3.13 make_data.py

It is compressed text in three parts with an empty line between them. Each begins lines with a code in hexadecimal, which is left
out where it follows on the one before."""
import pathlib
import unicodedata
import zlib

# These names are derived from the code point.
BY_RULE = ("CJK UNIFIED IDEOGRAPH-", "HANGUL SYLLABLE ")


def lines(describe):
    """Yields a line for each character that has data."""
    previous = -2
    for code in range(0x110000):
        text = describe(chr(code))
        if text:
            yield text if code == previous + 1 else f"{code:x} {text}"
            previous = code


def runs(describe):
    """A line for each character that differs from the one before."""
    previous = ""
    for code in range(0x110000):
        text = describe(chr(code))
        if text != previous:
            yield f"{code:x} {text}"
            previous = text


def name(character):
    text = unicodedata.name(character, "")
    return "" if text.startswith(BY_RULE) else ":" + text if text else ""


def decomposition(character):
    text = unicodedata.decomposition(character)
    # Characters that NFC decomposes are excluded from composition.
    excluded = "" if unicodedata.normalize("NFC", character) == character else "!"
    return ":" + excluded + text if text else ""


def properties(character):
    return (f"{unicodedata.combining(character)} {unicodedata.east_asian_width(character)} "
            f"{unicodedata.bidirectional(character) or '-'} {unicodedata.mirrored(character)}")


parts = [lines(name), lines(decomposition), runs(properties)]
text = "\n\n".join("\n".join(part) for part in parts)
pathlib.Path(__file__).with_name("UnicodeData.bin").write_bytes(zlib.compress(text.encode("ascii"), 9))
