"""Runs each case often enough to be compiled, with operands that change kind, and with calls that end in every way. CPython printed the .out file."""
from collections import deque, namedtuple
from dataclasses import dataclass
from enum import Enum, IntEnum, StrEnum

NAN = float("nan")


def outcome(function, *arguments):
    try:
        return repr(function(*arguments))
    except Exception as error:
        return type(error).__name__


def check(function, *cases):
    """Warms the function up on each case in turn, and prints a digest of all results."""
    digest = 0
    for case in cases * 2:
        for _ in range(12):
            text = outcome(function, *case)
        digest = (digest * 31 + int.from_bytes(text.encode())) % 1_000_000_007
    print(function.__name__, digest)


class Money:
    def __init__(self, amount, unit="EUR", *, note=None):
        self.amount, self.unit = amount, unit
        if amount == 13:
            return amount

    def __repr__(self): return f"{self.amount} {self.unit}"
    def __add__(self, other): return Money(self.amount + other.amount) if isinstance(other, Money) else NotImplemented
    def __lt__(self, other): return self.amount < other.amount if isinstance(other, Money) else NotImplemented
    def __eq__(self, other): return isinstance(other, Money) and self.amount == other.amount
    def __getitem__(self, index): return [self.amount, self.unit][index]
    def __contains__(self, item): return item if item != 2 else item == self.amount

    @property
    def inverse(self): return 1 / self.amount

    def scale(self, factor=2, *more):
        return self.amount * factor + len(more)


class Debt(Money):
    def __radd__(self, other): return "reflected"
    def __gt__(self, other): return "greater"
    def __iadd__(self, other): return "in place"


class Level(IntEnum):
    LOW, HIGH = 1, 2


class Word(StrEnum):
    A, B = "a", "b"


Color = Enum("Color", "RED GREEN")
Point = namedtuple("Point", "x y")


@dataclass
class Order:
    count: int
    price: float = 1.0

    def __post_init__(self):
        self.total = self.price / self.count


def add(a, b): return a + b
def add_to(a, b): a += b; return a
def subtract(a, b): return a - b, a - 1, -a
def multiply(a, b): return a * b, a * 3, a ** 2
def divide(a, b): return a / b, a / 2
def floor(a, b): return a // b, a % b, a // 7, a % 7
def bits(a, b): return a << b % 70, a >> b % 70, a & b, a | b, a ^ b
def equal(a, b): return a == b, a != b, a == 1, 1 if a == b else 2
def less(a, b): return a < b, 1 if a < b else 2
def order(a, b): return a <= b, a > b, a >= 1, min(a, b), max(a, b)
def truth(a): return not a, 1 if a else 2, a is None, a or 5
def item(a, b): return a[b], a[0], a[-1]
def member(a, b): return a in b, a not in b
def unpack(a): return [y for x, y in a]
def parts(a): return [(a[i:j], a[i:j:-1]) for i in (None, -9, -2, 0, 1, 3) for j in (None, -9, -1, 0, 2, 9)]
def loops(a): return [[(x, y, len([z for z in a])) for y in a] for x in a], [next(rest, None) for rest in [iter(a)] for _ in rest]
def attribute(a): return a.inverse, a.amount
def call(f, a): return f(a), f(a, 3)
def named(f, a): return f(a, unit="USD"), f(note=1, amount=a)


def store(a, key):
    a = a.copy()
    a[key] = 1
    return a, a.get(key) if isinstance(a, dict) else len(a)


NUMBERS = [(3, 2), (-7, 2), (2**62, 2**62), (-2**63, -1), (2**31, 2**33), (1.5, 2.5), (1, 0.5), (2**53 + 1, 2.0**53), (5, 0), (-0.0, 0), (True, True), (NAN, NAN)]
OBJECTS = [(Money(1), Money(2)), (Money(1), 1), (Money(1), Debt(2)), (Debt(1), Money(12)), (Money(1), Money(12)), ("a", "b"), (None, None)]
VALUES = [((1, "a"), (1, "b")), ((1, 2), (1, 2, 3)), ((NAN,), (NAN,)), ((1, None), (1, None)), ((1.0, 2), (1, 2)), (Level.LOW, 1), (Level.HIGH, Level.LOW),
          (Word.A, "a"), (Color.RED, Color.RED), (True, 1.0), (Point(1, 2), (1, 2))]
for function in subtract, multiply, divide, floor, bits:
    check(function, *NUMBERS)
for function in add, add_to:
    check(function, *NUMBERS, *OBJECTS)
for function in equal, less, order:
    check(function, *NUMBERS, *OBJECTS, *VALUES)
check(truth, (True,), (0,), ([],), ([0],), (None,), ("",), (0.0,), ({},), (Money(0),), (Level.LOW,))
check(item, ([1, 2], 1), ([1, 2], -3), ((1, 2), -2), ("ab", 1), ({0: 1, -1: 2, (1, "a"): 3}, (1, "a")), ({0: 1, -1: 2, (1, 2): 3}, (1.0, 2)), (Money(1), 1), (Money(1), 5), ([], 0))
check(member, (1, [0, 1]), (NAN, [NAN]), (Point(1, 2), {(1, 2)}), (Color.RED, {Color.GREEN: 1, Color.RED: 2}), (2, Money(2)), (0, Money(2)), ("x", Money(2)), (1, 1))
check(store, ([1, 2], -1), ([1], 1), ({}, "a"), (dict.fromkeys(range(16)), 16), ({1: 0}, 1.0), ({}, []), ({(1, 2): 0}, (True, 2)))
check(unpack, ([(1, 2), [3, 4], "ab"],), ({(1, 2): 0},), ({1: 2}.items(),), (deque([(1, 2)]),), ([(1, 2, 3)],), (range(2),))
check(parts, ("abc",), ([1, 2.5, "c"],), ((1, 2, 3, 4),), ((),), ("a\U0001F600",))
check(loops, ([1, 2],), ((1, 2),), ("ab",), (range(2),), ({1: 2, 3: 4}.items(),), ({1},), ([],))
check(attribute, (Money(2),), (Money(0),), (Debt(4),), (Order(1),))
check(call, (Money, 1), (Money, 13), (Money(2).scale, 1), (Order, 2), (Order, 0), (lambda *all, **more: (all, more), 1), (round, 1.5), (range, 1), (Point, 1), (None, 1))
check(named, (Money, 1), (Debt, 13), (lambda amount, unit=0, note=0: (amount, unit, note), 2), (Order, 1), (dict, ()))


def source(count, failure=None):
    try:
        for number in range(count):
            sent = yield [number] * 200
            if sent:
                yield sent
        if failure:
            raise failure
    except KeyError:
        yield "handling"
        yield "still handling"
    return "done"


def relay(inner):
    yield (yield from inner)


def drain(*arguments): return [len(part) for part in relay(relay(source(*arguments))) if part]
def step(count): generator = source(count); return [len(next(generator)) for _ in range(3)], generator.send("sent")
def throw(error): generator = relay(source(3)); next(generator); return generator.throw(error), next(generator)


def reenter():
    def itself():
        yield next(generator)
    generator = itself()
    return list(generator)


def variables(a):
    def inner(b):
        c = [a] * 300
        return sorted(locals())
    return inner(1), sorted(locals())


def descend(depth, failure):
    garbage = "x" * 300 + str(depth)
    try:
        return descend(depth - 1, failure) + len(garbage) if depth else failure()
    finally:
        garbage = None


check(drain, (3,), (0,), (2, KeyError), (2, ValueError), (1, StopIteration))
check(step, (5,), (2,))
check(throw, (KeyError(),), (ValueError(),))
check(reenter, ())
check(variables, (1,))
# A native function reports the fourth failure by a .NET exception, which unwinds the compiled frames.
check(descend, (3, int), (220, int), (40, lambda: 1 / 0), (40, lambda: hash([])))
