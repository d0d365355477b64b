# Library functions that have native code for plain data must behave the same on both sides of that boundary.
import bisect, copy, csv, enum, functools, heapq, io, itertools, math
from collections import Counter, OrderedDict, defaultdict, namedtuple
from dataclasses import asdict, astuple, dataclass, field, replace
from decimal import Decimal
from operator import attrgetter, itemgetter


def show(*actions):
    for action in actions:
        try:
            print(repr(action()))
        except Exception as error:
            print(type(error).__name__, error)


class Color(enum.Enum):
    RED = 1
    BLUE = 2


class Default:
    def __repr__(self):
        return "Default()"


@dataclass(order=True)
class Item:
    name: str
    size: float = 1
    tags: list = field(default_factory=list)
    kind: object = Default()


@dataclass(frozen=True, slots=True)
class Key:
    left: int
    color: Color = Color.RED
    note: str = field(default="", kw_only=True)


@dataclass
class Checked:
    value: int
    made: tuple = field(default_factory=lambda: ("made",))

    def __post_init__(self):
        self.double = 2 * self.value
        return "ignored"


class Loud(Item):
    def __setattr__(self, name, value):
        print("set", name)
        super().__setattr__(name, value)


class Chosen(Item):
    def __new__(cls, *args, **kwargs):
        print(args, list(kwargs))
        return super().__new__(cls)


show(lambda: Item("a"), lambda: Item(size=2, name="b"), lambda: Item(), lambda: Item("a", name="b"), lambda: Item("a", sise=1),
     lambda: Item(1, 2, 3, 4, 5), lambda: Key(1, Color.BLUE, "x"), lambda: Key(1, note="x"), lambda: Item("a").tags is Item("a").tags,
     lambda: Checked(2).double, lambda: Checked(2, ()).double, lambda: Loud("a"), lambda: replace(Chosen("a"), size=3),
     lambda: replace(Item("a"), size=3), lambda: replace(Item("a"), other=3), lambda: replace(Checked(1), value=4).double,
     lambda: replace(Key(1, note="n"), left=2), lambda: Item("a", math.nan) == Item("a", math.nan), lambda: Item("a", 1) == Item("a", 1.0),
     lambda: Item("a") == ("a",), lambda: Item("a", 1) < Item("a", 2), lambda: Item("a") < Item("a"), lambda: Item("a") < Item(1),
     lambda: {Key(1): 1, Key(1): 2, Key(2): 3}, lambda: asdict(Item("a", tags=[Key(1), (Decimal(1),)])), lambda: astuple(Item("a", tags=[Key(1)])))
item = Item("old")
item.tags.append(item)
print(item)
Default.__set__ = lambda self, instance, value: print("descriptor")
show(lambda: Item("a").name)
del Default.__set__
Item.size = property(lambda self: 7, lambda self, value: print("property"))
show(lambda: Item("a"), lambda: Item("a", 1) == Item("a", 2))

Point = namedtuple("Point", "x y", defaults=[0])
show(lambda: Point(1), lambda: Point(y=1, x=2), lambda: Point(1, x=2), lambda: Point(), lambda: Point(1, 2, 3), lambda: Point(1, z=2))
print({Color.RED: 1}[Color(1)], hash(Color.RED) == hash("RED"), Color.BLUE in {Color.RED}, "RED" in {Color.RED})


@functools.lru_cache(maxsize=2)
def cached(*args, **kwargs):
    print("computing", args, kwargs)
    return len(args)


show(*[functools.partial(cached, *args) for args in [(1,), (2,), (1,), (3,), (1,), (2,), (1.0,), (Key(1),), (Key(1),), ([],), (), ()]],
     lambda: cached(a=1), lambda: cached(a=1), cached.cache_info, cached.cache_clear, cached.cache_info, cached)


def describe(value):
    match value:
        case {"kind": "a", "size": size}:
            return "a", size
        case {"kind": kind, **rest}:
            return kind, rest
        case Point(0, y=y):
            return "axis", y
        case [first, *others]:
            return first, others
        case Key(left, color=Color.RED):
            return "red", left
        case Checked(missing=_):
            return "never"
        case Checked(1, value=1):
            return "twice"
        case int(number) | str(number):
            return number


show(*[functools.partial(describe, value) for value in [
    {"kind": "a", "size": 1}, {"kind": "a"}, OrderedDict(kind="b"), {}, Point(0, 5), Point(1, 5), (1,), [], range(2), "ab", b"a", None, True,
    Key(3), Key(3, Color.BLUE), Checked(1)]])

numbers = [1, 2, 2, 3.5]
show(lambda: bisect.bisect_left(numbers, 2), lambda: bisect.bisect(tuple(numbers), 2), lambda: bisect.bisect(numbers, 9, 0, 9),
     lambda: bisect.bisect(numbers, 2, -1), lambda: bisect.bisect(numbers, "a"), lambda: bisect.bisect(numbers, 0, 7),
     lambda: bisect.insort_left(numbers, 2.0), lambda: bisect.insort(numbers, -3, key=abs), lambda: numbers, lambda: bisect.bisect(range(9), 4))

shared = [1]
nested = {"a": shared, "b": [shared, (1, "x")], "c": Decimal(1)}
nested["self"] = nested
for source in (nested, [nested, (shared,), Color.RED]):
    made = copy.deepcopy(source)
    made = made if isinstance(made, dict) else made[0]
    print(made["a"] is made["b"][0], made["a"] is shared, made["self"] is made, made["b"][1] is nested["b"][1])
checked = Checked(1, shared)
checked.me = checked
made = copy.deepcopy(checked)
print(copy.copy(checked).made is shared, made.made is shared, made.me is made, made.double, copy.copy(Key(1)))

lines = ['a,"b,""c""",', '"a\n', 'b",c\r\n', '"a"b,c"d', "\r\n", '""', ",", '"""']
show(lambda: list(csv.reader(lines)), lambda: list(csv.reader(["a\rb"])), lambda: list(csv.reader(["a;'b;c'"], delimiter=";", quotechar="'")))
output = io.StringIO()
csv.writer(output).writerows([["a,b", 'q"', None, 1.5, True], [""], [None], [], ["", ""], ("x\n", Decimal("1.0"), [1, 2]), [Color.RED]])
csv.writer(output, delimiter=".", lineterminator="\n").writerow([1.5, "a"])
print(repr(output.getvalue()))

growing, table, source = [1], {1: 1}, iter(range(9))
chains = itertools.chain("ab", growing), itertools.chain(growing, table)
growing.append(2)
table[2] = 2
print(*map(list, chains), list(itertools.islice(source, 2, 4)), list(itertools.islice(source, 0)), next(source), list(itertools.islice("ab", 5, 9)))
print(list(itertools.pairwise("abc")), list(itertools.pairwise([1])), list(itertools.pairwise(())), list(itertools.islice(source, 2, 1)), next(source))
print(list(heapq.merge([1, 3], [1.0, 2], [True])), list(heapq.merge(["bb", "a"], ["cc", "d"], key=len, reverse=True)))
counts = Counter("abracadabra")
print(counts.most_common(), counts.most_common(2), counts.most_common(-1), Counter(a=0.5, b=2 ** 40, c=-1).most_common(), Counter(a=-2, b=-1).most_common())
ordered = OrderedDict.fromkeys("abc")
show(lambda: ordered.move_to_end("a"), lambda: ordered.move_to_end("a"), lambda: ordered.move_to_end("z"), lambda: list(ordered))


@dataclass(order=True, frozen=True)
class Link:
    rank: object
    rest: object = None


class Reversed(Link):
    def __gt__(self, other):
        return self.rank < other.rank


def chain(length):
    return functools.reduce(lambda rest, rank: Link(rank, rest), range(length), None)


links = [Link(2), Link(1, Link(3)), Link(1, Link(2)), Link(1.5)]
show(lambda: sorted(links), lambda: max(links), lambda: max([Reversed(1), Reversed(2)]), lambda: sorted([Link(1), Link("a")]), lambda: heapq.nsmallest(2, links),
     lambda: {Link([])}, lambda: hash(Link(1, "a")) == hash((1, "a")), lambda: Link(math.nan) in [Link(math.nan)], lambda: Link(1) in [Reversed(1)],
     lambda: len({chain(150), chain(150), chain(149)}), lambda: Point(1, 2)._replace(y=3), lambda: Point(1, 2)._replace(z=3),
     lambda: sorted([Point(2, 1), Point(1, 2)], key=attrgetter("y", "x")), lambda: sorted([{"a": 2}, {"a": 1}, {}], key=itemgetter("a")),
     lambda: list(map(int, ["1", 2.5, "x"])), lambda: list(map(str.upper, ["a", 1])), lambda: list(map(str, [1, None, 0.5, [1]])),
     lambda: list(filter(None, (n for n in range(3)))), lambda: list(zip((n for n in "ab"), (n for n in "c"))), lambda: dict((n, n) for n in "ab"),
     lambda: [3 ** 39, 3 ** 40, (-2) ** 63, (-7) ** 21, 0 ** 0, 2 ** 62], lambda: [0.01, 0.1 + 0.2, 999999999999.99, 1.005, 100.0, 0.07])


class Logged(defaultdict):
    def __setitem__(self, key, value):
        print("storing", key)
        super().__setitem__(key, value)


groups = defaultdict(list)
groups[1].append(2)
groups.default_factory = float
show(lambda: groups[2], lambda: groups, lambda: Logged(int)[1], lambda: defaultdict()[1], lambda: int(Decimal("-2.9")), lambda: float(Decimal("0.5")),
     lambda: int(Decimal("NaN")), lambda: list(io.StringIO("a\r\nb\nc", newline="")))
amounts = [Decimal(text) for text in ("0", "-0.00", "1.005", "-2.5", "999999999999999999", "0.000000000000000001", "3E+17", "8", "4294967296")]
for left in amounts:
    print(*[f"{left + right} {left - right} {left * right} {left / right if right else ''} {left < right}" for right in amounts])
    print(*[left.quantize(Decimal("0.01"), rounding) for rounding in ("ROUND_HALF_EVEN", "ROUND_HALF_UP", "ROUND_FLOOR", "ROUND_05UP")])
