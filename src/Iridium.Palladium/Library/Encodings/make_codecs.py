"""Writes Codecs.txt, with CPython 3.13: a row for each text encoding, with its names. If a byte is a character in it, the
256 code points follow, as hexadecimal numbers and ranges; fffd stands for none."""
import encodings.aliases
import itertools
import pkgutil
import sys

with open("Codecs.txt", "w") as file:
    for _, name, _ in pkgutil.iter_modules(encodings.__path__):
        try:
            "a".encode(name)
        except (LookupError, UnicodeError):
            continue
        ranges = []
        if hasattr(sys.modules.get(f"encodings.{name}"), "decoding_table"):
            codes = map(ord, bytes(range(256)).decode(name, "replace"))
            for _, run in itertools.groupby(enumerate(codes), lambda pair: pair[1] - pair[0]):
                first, *others = [f"{code:x}" for _, code in run]
                ranges.append("-".join([first, *others[-1:]]))
        aliases = [alias for alias, meant in encodings.aliases.aliases.items() if meant == name]
        if encodings.aliases.aliases.get(name, name) == name:
            print(" ".join([name, *aliases]), " ".join(ranges), sep=":", file=file)
