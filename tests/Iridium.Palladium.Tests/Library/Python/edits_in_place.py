# Operations that change or read a small part of a large object without copying it, in random order.
import io
import random
import zlib
from collections import OrderedDict

random.seed(1)
pick = random.randrange


def digest(log):
    return len(log), zlib.crc32(ascii(log).encode())


def edit(stream, parts):
    log = []
    for _ in range(150):
        step = pick(16)
        if step < 5: log.append(stream.write(random.choice(parts) * random.choice([0, 1, 2, 300])))
        elif step < 7: log.append(stream.seek(pick(stream.seek(0, 2) + 5)))
        elif step < 9: log.append(stream.seek(0, 2))
        elif step < 11: log.append(stream.readline(random.choice([-1, 1, 2, 5])))
        elif step == 11: log.append(stream.read(pick(9)))
        elif step == 12: log.append(next(stream, None))
        elif step == 13: log.append(stream.truncate(max(0, stream.tell() + pick(-3, 4))))
        elif step == 14 and pick(3) == 0: log.append(stream.getvalue())
        log.append(stream.tell())
    return digest(log + [stream.getvalue()])


for newline in "\n", "", "\r\n":
    print(edit(io.StringIO("first\n", newline), ["a", "\n", "b\r", "\r\n", "😀", "\u0a00\0", "\udc80"]))
print(edit(io.BytesIO(b"first\n"), [b"a", b"\n", b"\xff\0"]))

stream = io.BytesIO(b"abc")
with stream.getbuffer() as view:
    view[0] = 65
    print(stream.getvalue())
    view[1] = 66
stream.seek(3)
stream.write(b"d")
print(stream.getvalue())


class Key:
    def __init__(self, number): self.number = number
    def __hash__(self): return self.number % 3
    def __eq__(self, other): return type(other) is Key and self.number == other.number
    def __repr__(self): return f"Key({self.number})"


for size in 2, 7, 40:
    table, log = OrderedDict(), []
    for _ in range(200):
        key = random.choice([int, str, Key])(pick(size))
        table[key] = size
        if pick(4): table.move_to_end(key, last=pick(3) == 0)
        if pick(4) == 0: log.append(table.popitem(last=pick(2)))
        log.append((key in table, next(iter(table), None), next(reversed(table), None)))
    print(digest(log + list(table)), all(key in table for key in list(table)))

log = []
for kind in bytes, bytearray:
    for data in map(kind, [b"", b" \t\x0bab\x1c \n", b"Ab Cd", b"AB1", b"ab\xe9", b"12", b" \x0c", b"aB", b"A\xffA"]):
        log += [getattr(data, name)() for name in "isalnum isalpha isascii isdigit isspace islower isupper istitle strip lstrip rstrip".split()]
        log += [data.strip(b"Ad "), data.removeprefix(b"A"), data.removesuffix(b"2"), data.removesuffix(b""), data.center(4, b"*"), data.zfill(3)]
print(digest(log))

huge = random.getrandbits(600_000)
for number in huge, -huge, -1 << 600_000:
    masks = [0, 1, 2**63 - 1, 2**63, 2**70 - 1, 2**3000 - 1, 2**40_000 - 1, -2, -2**70]
    print(digest([hex(number & mask) + hex(mask & number) for mask in masks] + [hex(number >> shift) for shift in (1, 599_990, 600_000, 700_000)]))

large = {number: [number] if number == 5 else number for number in range(100)}
for view, few in (large.keys(), {1, 2}), (large.keys(), {1, -2}), (large.items(), {1: 1}.items()), (large.items(), {(1, 2), 3}):
    print(view == few, view != few, view < few, view <= few, view > few, view >= few, few < view, view & list(few), few & view, view.isdisjoint(few))

text, keys = "a" * 3000, frozenset(map(Key, range(5)))
table = {text: 1, text.encode(): 2, keys: 3, frozenset([text]): 4}
for _ in range(2):
    print(table[text], table[text[1:] + "a"], table[text.encode()], table[keys], table[frozenset(list(keys))], table[frozenset([text])])
    print(text in {"a", "b"}, text.isascii(), (text + "é").isascii())
