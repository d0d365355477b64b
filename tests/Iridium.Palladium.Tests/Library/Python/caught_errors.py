"""Errors that programs catch routinely, which the library raises without a .NET exception."""
import bisect
import collections
import decimal
import heapq
import json
from dataclasses import dataclass
from decimal import Decimal


def show(*actions):
    for action in actions:
        try:
            print(repr(action()))
        except Exception as error:
            print(type(error).__name__, error)


class Text(str):
    pass


class Data(bytes):
    pass


class Unhashable:
    def __eq__(self, other):
        return True


@dataclass(order=True)
class Ranked:
    rank: object


class Backward:
    def __init__(self, number):
        self.number = number

    def __lt__(self, other):
        return self.number > other.number


def store(target, key):
    target[key] = 1


def delete(target, key):
    del target[key]


for key in [1], {}, {1}, bytearray(), Unhashable(), {}.keys(), (1, [2]):
    table, members = {1: 2}, {1}
    show(lambda: table[key], lambda: table.get(key), lambda: key in table, lambda: store(table, key), lambda: delete(table, key),
         lambda: table.pop(key, 0), lambda: table.setdefault(key), lambda: members.add(key), lambda: key in members,
         lambda: members.discard(key), lambda: {key}, lambda: {key: 1}, lambda: set([key]), lambda: dict([(key, 1)]),
         lambda: dict(zip([key], [1])), lambda: dict.fromkeys([key]), lambda: hash(key), lambda: collections.Counter([key]),
         lambda: collections.defaultdict(list)[key], lambda: collections.OrderedDict(a=1).move_to_end(key),
         lambda: members.union([key]), lambda: frozenset(one for one in [key]), lambda: key in table.keys(), lambda: key in {1, "a"})
show(lambda: hash(list[[1]]), lambda: hash(slice([], 1)))

for left, right in (1, None), ("a", 1), ((1, "a"), (1, 2)), ([1], (1,)), ({1}, [1]), (1j, 2j), ({}, {}), (Ranked(1), Ranked("a")):
    show(lambda: left < right, lambda: left >= right, lambda: sorted([left, right]), lambda: max(left, right), lambda: min([left, right]),
         lambda: bisect.bisect([left], right), lambda: heapq.heappush([left], right), lambda: [left].__lt__([right]),
         lambda: collections.deque([left]) < collections.deque([right]))
show(lambda: sorted([3, 1, 2] * 30 + [None]), lambda: json.dumps({1: 2, "a": 3}, sort_keys=True),
     lambda: collections.deque([Backward(2)]) < collections.deque([Backward(1)]),
     lambda: [item.number for _, item in sorted((0, Backward(number)) for number in range(40))])

Point = collections.namedtuple("Point", "x y")
for index in "x", None, 1.0, 2, -3, -2, True, 1 << 70:
    show(lambda: [1, 2][index], lambda: (1, 2)[index], lambda: Point(1, 2)[index], lambda: store([1, 2], index), lambda: delete([1, 2], index))

for errors in "strict", "surrogateescape", "surrogatepass", "replace":
    show(lambda: b"a\xffb".decode("utf-8", errors), lambda: Text(b"\xc3", "utf-8", errors), lambda: "aéü".encode("ascii", errors),
         lambda: Data("é", "ascii", errors), lambda: bytearray("é", "ascii", errors), lambda: "\udc80\ud800".encode("utf-8", errors))
show(lambda: json.loads(b'"\xff"'))

for left in Decimal(1), Decimal(0), Decimal("inf"), Decimal("nan"), 1:
    with decimal.localcontext() as context:
        context.clear_flags()
        show(lambda: left / Decimal(0), lambda: left // Decimal(0), lambda: left % Decimal(0))
        print(sorted(signal.__name__ for signal, is_set in context.flags.items() if is_set))
        context.clear_traps()
        show(lambda: left / Decimal(0), lambda: left // Decimal(0), lambda: left % Decimal(0))

show(lambda: "{a} {b}".format(b=1), lambda: "{} {} {".format(1), lambda: "{:{w}}".format(1), lambda: "{:{}} {x}".format(1),
     lambda: "{a.b}".format_map({}), lambda: "{:d} {x}".format("a"), lambda: "{:d}".format(1.5), lambda: "{:>5}".format(None),
     lambda: f"{'a':.2f}", lambda: f"{None:>3}", lambda: format([], "d"), lambda: "{0.real} {1}".format(1), lambda: "a".__format__("d"))
