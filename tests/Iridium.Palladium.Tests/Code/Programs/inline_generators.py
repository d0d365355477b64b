# Generator expressions that built-ins consume at once are compiled as loops.
from decimal import Decimal


def attempt(function):
    try:
        print(function())
    except Exception as error:
        print(type(error).__name__, error, repr(error.__cause__), error.__context__ is error.__cause__)


def noted(value):
    print("evaluated", value)
    return value


def reductions(items, limit):
    x = "kept"
    print(sum(x * x for x in items), sum(1 for x in items if x > limit), sum(x > limit for x in items))
    print(sum((0.1 for _ in range(10)), 0), sum((Decimal(x) / 4 for x in items), start=Decimal(0)), sum(([x] for x in items), []))
    print(sum(2 ** 62 for _ in items), sum(Decimal(x) for x in items), sum(x + y for x in items for y in items if y < x))
    print(any(x > limit for x in items), all(x > limit for x in items), any(all(x >= y for y in items) for x in items))
    print(next((x for x in items if x > limit), "none"), min((x for x in items), default=None), max((-x for x in items), default=0))
    print(max(((x % 2, x) for x in items), key=lambda pair: pair[0], default=()), min((x for x in items), default=1, key=lambda x: -x))
    print(list(x for x in items), tuple(x for x in items), sorted(set(x % 2 for x in items)), dict((x, -x) for x in items))
    print(sorted((x for x in items), key=lambda x: x % 3, reverse=True), "-".join(str(x) for x in items), x)
    print([function() for function in list(lambda: x for x in items)])
    limit = sum(limit for _ in items)
    return limit


print(reductions([3, 1, 4, 1, 5], 2), reductions([], 0))
attempt(lambda: sum((noted(x) for x in noted([1, 2])), noted(10)))
attempt(lambda: next((noted(x) for x in noted([1, 2])), noted(10)))
attempt(lambda: any(noted(x) for x in [0, 1, 2]))
attempt(lambda: next(x for x in ()))
attempt(lambda: max(x for x in ()))
attempt(lambda: min(x for x in (1, "a")))
attempt(lambda: sum((x for x in "ab"), ""))
attempt(lambda: sum(x for x in "ab"))
attempt(lambda: sum(x for x in 1))
attempt(lambda: list(next(iter(())) for _ in "a"))
attempt(lambda: next((next(x for x in ()) for _ in "a"), None))
attempt(lambda: sum(1 // x for x in (1, 0)))
attempt(lambda: (any((last := x) > 1 for x in (1, 2, 3)), last))


def source():
    try:
        yield from (1, 2)
    finally:
        print("closed")


print(any(x for x in source()))


class Table:
    scale = 2
    total = sum(x for x in range(scale))

    def sum(self):
        return sum(self.scale for _ in range(3))


print(Table.total, Table().sum())

# Constant sets, lists and arithmetic

for value in ("a", "c", 1, 1.0, True, None, (), {1}, []):
    attempt(lambda: (value in {"a", "b", 1}, value not in {"a", 2}, value in ["a", value]))
print(2 ** 32 - 1, -2 ** 2, (1 << 64) * -3, 2 ** -1, 0 ** 0, 60 * 60 | 1, [-x for x in [1, *range(2)]])
attempt(lambda: 1 << -1)

# Forwarded parameters


def receive(*args, **named):
    named["seen"] = True
    return args, named


def forward(*args, **named):
    return receive(*args, **named), receive(0, *args, **named), receive(**named), (lambda: receive(*args))(), named


def rebind(*args, **named):
    def change():
        nonlocal args
        args = iter("ab")
    change()
    named = type("Keys", (), {"keys": lambda self: "k", "__getitem__": lambda self, key: 1})()
    return receive(*args, **named)


print(forward(), forward(1, a=2), rebind(1, a=2))


class Exhausted:
    def stop(self, *_):
        raise StopIteration("from the consumer")
    __bool__ = __radd__ = __gt__ = __hash__ = stop


def while_handling():
    try:
        raise KeyError
    except KeyError:
        return sum(next(iter(())) for _ in "a")


pair = [Exhausted(), Exhausted()]
attempt(lambda: any(x for x in pair))
attempt(lambda: sum(x for x in pair))
attempt(lambda: max(x for x in pair))
attempt(lambda: set(x for x in pair))
attempt(lambda: dict((x, 1) for x in pair))
attempt(lambda: min((x for x in pair), key=lambda x: next(iter(()))))
attempt(while_handling)


async def numbers():
    yield 1


# An asynchronous comprehension makes the generator expression around it asynchronous.
try:
    list([item async for item in numbers()] for _ in (1,))
except TypeError as error:
    print(error)
