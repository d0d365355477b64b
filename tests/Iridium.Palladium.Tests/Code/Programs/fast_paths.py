# The edges of what the engines do by themselves. Each part runs often enough to be compiled.
import zlib
from abc import ABC
from collections import defaultdict

VALUES = [0, -1, 5, 62, 64, 2 ** 53 + 1, -2 ** 63, True, -0.0, 5.0, 2.0 ** 53, float("nan"), None, "", "a", "ab", "\uffff",
          "a\U0001F600", "a" * 70, (), (1, 2), {5: 1, "a": 2}]


def outcome(function, *arguments):
    try:
        return function(*arguments)
    except Exception as error:
        return type(error).__name__


def small(count):
    return count if type(count) is int and count < 100 else 1


for operation in (
    lambda a, b: (a == b, a != b, not a, 1 if b else 0),
    lambda a, b: (a < b, a <= b, 1 if a > b else 0, a >= b, min(a, b), max(a, b)),
    lambda a, b: (a | b, a ^ b, a & b, a >> small(b), a << small(b)),
    lambda a, b: (a in b, a not in b),
    lambda a, b: (a - 0, a + 0, a - 1, abs(a), f"{b}"),
    lambda a, b: a[b],
):
    print(zlib.crc32(ascii([outcome(operation, a, b) for a in VALUES for b in VALUES]).encode()))


def loops():
    gaps = dict.fromkeys(range(40), "x")
    for key in range(1, 38):
        del gaps[key]
    once = iter([1, 2, 3, 4, 5])
    return ([(b, a) for a, b in gaps.items()], [a for a in gaps.values()], [(a, b) for a, b in enumerate("a€\U0001F600", 3)],
            [a + b for a, b in zip(once, once)], [a + b for a, b in zip((1, 2, 3), [4, 5])], [c for (a, b), c in [("ab", 1)]],
            [a for a, b in ("xy", iter("uv"))])


def changed():
    table = {1: 1, 2: 2}
    for key, value in table.items():
        table[key + 2] = value


def many(a, b, c, d, e, f, g, h, i):
    return a + i


def deep(depth):
    return depth and deep(depth - 1) + 1


class Box(ABC):
    def __init__(self, size, result=None):
        self.size = size
        return result

    @property
    def double(self):
        return 2 * self.size

    def grow(self, by=1, times=2):
        return self.size + by * times


def calls(offset=100):
    def named(a, /, b, c=3, d=4):
        if a is None:
            unbound = 1
        return unbound if a == "unbound" else (a, b, c, d + offset)

    counts = defaultdict(list)
    counts[1].append(counts[2])
    return (named(1, 2), named(1, d=5, b=6), named(1, 2, 7, 8), many(1, 2, 3, 4, 5, 6, 7, 8, 9), deep(150), counts[1],
            Box(2).double, Box(2).grow(times=5), Box(2).grow(), [outcome(wrong) for wrong in (
                lambda: named(1), lambda: named(a=1, b=2), lambda: named(1, 2, b=3), lambda: named(1, 2, e=3),
                lambda: named(1, c=2), lambda: named("unbound", 2), lambda: Box(1, 1))])


for part in loops, changed, calls:
    print({ascii(outcome(part)) for _ in range(60)})
Box.double = property(lambda self: "other")
print(calls()[6], 1.05 ** 30, (-1.5) ** 7, 2.5 ** -3, 7 ** 0.3, 0.5 ** 1e308, 10.0 ** 22, outcome(lambda: 10.0 ** 1e308))
