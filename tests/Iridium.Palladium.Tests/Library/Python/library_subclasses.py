# Subclasses of the library's types: copies keep their values, and overridden methods take part.
import copy, dataclasses, decimal, enum, json, statistics
from collections import Counter, OrderedDict, defaultdict, deque
from collections.abc import ItemsView, KeysView
from datetime import date, datetime, time, timedelta, timezone
from decimal import Decimal
from fractions import Fraction
from zoneinfo import ZoneInfo


def rebuilt(value):
    make, arguments, *_ = value.__reduce_ex__(4)
    return make(*arguments)


for base, arguments, named in [
    (date, (2020, 1, 2), {}), (timedelta, (1, 2, 3), {}), (time, (1, 2, 3, 4, timezone.utc), {"fold": 1}),
    (datetime, (2020, 10, 25, 2, 30, 0, 1, ZoneInfo("Europe/Berlin")), {"fold": 1}), (Decimal, ("1.005",), {}), (Fraction, (1, 3), {}),
    (Counter, ("aab",), {}), (OrderedDict, ({1: 2},), {}), (defaultdict, (list, {1: 2}), {}), (json.JSONDecodeError, ("bad", "text", 1), {}),
]:
    class Sub(base):
        def __str__(self): return "text"
    value = Sub(*arguments, **named)
    value.extra = [1]
    print([(made, getattr(made, "extra", None)) for made in (copy.copy(value), copy.deepcopy(value), rebuilt(value))])


class Term(timedelta):
    days = property(lambda self: super().days % 7)


class Region(ZoneInfo): pass
class Field(property): pass
class Rate(Decimal, enum.Enum): FULL = "0.19"


Invoice = dataclasses.make_dataclass("Invoice", ["term"])
print(dataclasses.asdict(Invoice(Term(days=30))), copy.copy(Region("Asia/Tokyo")).key, Rate.FULL.__reduce_ex__(2))
context = decimal.Context(prec=5)
print(copy.deepcopy(context) is context, copy.deepcopy(context).prec)
try:
    copy.copy(Field(len))
except TypeError as error:
    print(error)


class Ordered:
    @classmethod
    def _from_iterable(cls, items): return sorted(set(items))


class Keys(Ordered, KeysView): pass


class Items(ItemsView):
    @classmethod
    def _from_iterable(cls, items): return frozenset(items)


keys = Keys({3: 0, 1: 0})
print(keys | {2}, {2} | keys, keys & [3, 1], keys - {0}, [5, 4] - keys, Items({1: 2}) ^ [(1, 2)], sorted(KeysView({1: 0, 2: 0}) ^ {2, 3}))


class Lower(OrderedDict):
    def __setitem__(self, key, value): super().__setitem__(key.lower(), value * 2)


class Capped(Counter):
    def __setitem__(self, key, value): super().__setitem__(key, min(value, 2))


class Line(deque):
    def __init__(self, items=()): super().__init__(items)


class Ring(deque): pass


class Masked(dict):
    def __iter__(self): return iter("z")
    def keys(self): return ["z"]
    def __getitem__(self, key): return 9


class Listed(dict):
    def keys(self): return []


capped = Capped("abbb")
capped |= Counter(a=5)
print(Lower().setdefault("X", 1), capped, Line("a") + Line("b"), 2 * Line("a"), Line("a").copy(), Ring("ab", 3) * 2)
print(Masked(a=1).copy(), Masked(a=1) | {"b": 2}, dict(Listed(a=1)))

for base, arguments in (date, (2020, 1, 2)), (datetime, (2020, 1, 2)), (time, ()):
    class Plain(base): pass
    class Custom(base):
        def isoformat(self, *arguments): return f"iso{arguments}"
    print(Plain(*arguments), str(Custom(*arguments)), f"{Custom(*arguments)}", "%s" % Custom(*arguments))

for base in Fraction, float, int, Decimal:
    class Number(base): pass
    print([type(function([Number(1), 2, Number(3)])).__name__ for function in (statistics.mean, statistics.variance, statistics.pvariance)])
