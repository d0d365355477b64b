# Built-ins and modules where code of the program takes part: it is asked when, and as often as, CPython asks it.
import asyncio, contextlib, copy, datetime, decimal, hashlib, hmac, io, itertools, json, math, re
from collections import OrderedDict, UserDict, abc
from fractions import Fraction
from functools import singledispatch
from typing import Callable, Concatenate, ParamSpec, TypeVar
from zoneinfo import ZoneInfo


def attempt(action):
    try:
        return action()
    except Exception as error:
        return f"{type(error).__name__}: {error}"


def steps(iterator):
    print([str(attempt(lambda: next(iterator)))[:6] for _ in range(6)])


def numbers(): return (number for number in (0, 1, 0, 2))
def inverse(number): return 2 // number


steps(filter(inverse, numbers()))
steps(enumerate(zip(map(inverse, numbers()), "abc")))
steps(itertools.chain([7], map(inverse, numbers()), [8]))
steps(itertools.starmap(inverse, zip(numbers())))
steps(iter(map(inverse, numbers()).__next__, 1))
print(list(map(next, (iter(text) for text in ("a", "", "b")))))

items = (item for item in (1, 0.5, "2", 3))
print(attempt(lambda: sum(items)), list(items), sum(0.1 for _ in range(10)), sum((item for item in ([1], [2])), []))


class No:
    def __bool__(self): return False


print(sorted([2, 1], reverse=No()), list(zip("a", "bc", strict=No())), json.dumps({"b": 1, "a": 2}, sort_keys=No()))
print(attempt(lambda: sorted([1], None, True)), attempt(lambda: datetime()), "a\n".splitlines(""))
pair, frozen = (1, 2), frozenset("a")
print(pair * 1 is pair, frozen.copy() is frozen, ZoneInfo("Europe/Paris") is ZoneInfo("Europe/Paris"))
error = OSError(2, "gone", "a.txt")
print(vars(error), copy.copy(error), vars(NameError("x", name="x")))


class Public(dict):
    def items(self): return [(key, item) for key, item in super().items() if key != "secret"]


class Both(UserDict, abc.Sequence):
    pass


print(json.dumps([Public(secret=1, inner=Public(secret=2, shown=3))], indent=1))
match Both():
    case []: print("sequence")
    case {}: print("mapping", isinstance(Both().keys(), abc.KeysView))


class Day(datetime.date):
    def __hash__(self): return super().__hash__()
    def is_like(self, other): return super().__eq__(other)


print(len({Day(1, 1, 1), Day(1, 1, 1)}), Day(1, 1, 1).is_like(Day(1, 1, 2)))
view = memoryview(b"12")
print(int(view), float(view), str(view, "ascii"), re.findall(b".", view), view in {b"12"}, hashlib.md5(view).hexdigest())
print(hashlib.blake2b(b"a", digest_size=8, salt=b"s", person=b"p").copy().hexdigest(), hmac.new(b"k", b"a", "blake2b").hexdigest()[:16])
print(f"{Fraction(1, 3):.20g} {Fraction(10) ** 400:.2e} {Fraction(-12345, 7):012,.6g}")
print(decimal.Decimal("35.682").sqrt(), attempt(lambda: math.fsum([1j])), datetime.datetime.strptime("+0\u066300", "%z"))

decimal.setcontext(decimal.ExtendedContext)
print(decimal.Decimal(1) / 7, decimal.Decimal("NaN") < 1, decimal.ExtendedContext, decimal.BasicContext)
decimal.getcontext().traps[decimal.FloatOperation] = True
decimal.DefaultContext.prec = 5
print(attempt(lambda: decimal.Decimal(1) < 1.5), decimal.Context().prec)

T, P = TypeVar("T"), ParamSpec("P")
print(dict[str, list[T]][int], Callable[Concatenate[int, P], T][[str], int])
circle = OrderedDict()
circle[0] = circle
kind = singledispatch(lambda value: "any")
kind.register(abc.Sized, lambda value: "sized")
print(circle, kind(No()), kind(abc.Sized.register(No)()))


async def fail(text):
    raise ValueError(text)


async def main():
    asyncio.create_task(fail("unheard"))
    await asyncio.gather(fail("heard"), return_exceptions=True)


with contextlib.redirect_stderr(io.StringIO()) as complaints:
    asyncio.run(main())
print([line for line in complaints.getvalue().splitlines() if line.startswith(("Task", "ValueError"))])
