# Operations that have a shortcut, at the edges where the shortcut must step aside.
from fractions import Fraction

log = []


def produce(*items):
    for item in items:
        log.append("made")
        sent = yield item
        assert sent is None


print(sum(produce(1, 2, True)), sum(produce(*[0.1] * 10)), sum(produce(2 ** 62, 2 ** 62, 2 ** 62, 0.5)))
print(sum(produce(1, 0.5, Fraction(1, 2), 2)), sum(produce([1], [2]), []), sum(produce()), sum(produce(), 1.5))
log.clear()
print(any(produce(0, "", 3, 4)), all(produce(1, "a", [], 5)), len(log))
print([item for item in produce(*range(40))] == list(range(40)))
try:
    sum(produce(1, "two"))
except TypeError as error:
    print(error)


def add_up(source):
    total = 0
    for item in source:
        total += item
    return total, item


def failing():
    try:
        yield 1
        raise KeyError("inner")
    except KeyError:
        yield 2
        yield 3
        raise


print(add_up(produce(1, 2.5, 2 ** 70)))
try:
    add_up(failing())
except KeyError as error:
    print(repr(error))


def nested(depth):
    if depth:
        result = yield from nested(depth - 1)
        yield result
    return depth


def relay(source):
    yield from source


print(list(nested(4)))
chain = relay(relay(produce(*range(5))))
print(next(chain), [item for item in relay(chain)], list(relay(relay([1, 2]))))
chain = relay(relay(failing()))
for item in chain:
    if item == 3:
        chain.close()
print(item)

for source in ("", "héllo wörld", "a\U0001F600b\U0001F600c", [1, 2, 3, 4], list(range(40))):
    print([len(source[low:high]) for low in (None, -99, -2, 1, 99) for high in (None, -1, 3)], source[1:3], source[-2:])

nan = float("nan")
print(min(1, 1.0), max(1.0, 1), min(nan, 1), min(1, nan), max("a", "b", "B"), min(3, 2.5, 4), max(2 ** 53 + 1, 2.0 ** 53))
print(nan in (nan,), 1 in (1.0,), True in (1,), None in (0, "", None), "a" in (1, "a"))
print(isinstance(True, (str, int)), isinstance(1, ()), isinstance(1, (str, (float, int))), abs(-0.0), int(-2.9), int(True))

print(sorted([0.0, -0.0, -1.5, 2, float("-inf"), True, 2 ** 53 + 1, 2.0 ** 53]))
print(sorted(["prefix-of-b", "prefix-of-a", "é", "\U0001F600", "\uffff", "~", "\x7fa", "", "a\0", "a"], reverse=True))
print(sorted([(1, "b"), (0.5, "z"), (1, "a"), (1,), (1.0, "a")]), sorted([("b", 1), ("a", 2), ("b", 0)], key=lambda pair: pair[0], reverse=True))
try:
    sorted([(1, "a"), (1, 2)])
except TypeError as error:
    print(error)


def bind(a, /, b=2, *, c=3, d):
    return a, b, c, d


for attempt in (lambda: bind(1, d=4), lambda: bind(1, d=4, c=5, b=6), lambda: bind(1), lambda: bind(1, 2, b=3, d=4), lambda: bind(a=1, d=4)):
    try:
        print(attempt())
    except TypeError as error:
        print(error)

original = {n: n for n in range(11)}
copy = {**original}
copy[11] = 11
del copy[0]
print(len(original), list(copy), {1: "a", 1.0: "b", True: "c"})
