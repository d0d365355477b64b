# Short numbers, plain keys and small collections take their own paths in native code. Checksums stand for long outputs.
import abc, collections, datetime, decimal, enum, functools, heapq, itertools, json, math, operator, random, statistics, typing, zlib
from decimal import Decimal

ROUNDS = 60
rng = random.Random(26)


def attempt(function, *arguments):
    try:
        return function(*arguments)
    except Exception as error:
        return f"{type(error).__name__}: {error}"


def check(name, produce):
    print(name, zlib.crc32(repr([attempt(produce) for _ in range(ROUNDS)]).encode()))


def amount():
    return Decimal(f"{rng.choice('+-')}{rng.randrange(10 ** rng.randint(0, rng.choice((3, 20, 40))))}e{rng.randint(-12, 2)}")


def calculate():
    context = decimal.Context(rng.choice((1, 5, 28, 28, 36, 38)), rng.choice(("ROUND_HALF_EVEN", "ROUND_HALF_UP", "ROUND_05UP", "ROUND_FLOOR")), traps=[])
    with decimal.localcontext(context) as active:
        left, right = amount(), amount()
        results = []
        for operation in (operator.add, operator.sub, operator.mul, operator.truediv, operator.lt, Decimal.quantize):
            active.clear_flags()
            results += operation(left, right), active.flags[decimal.Inexact], active.flags[decimal.Rounded]
        return results, hash(left), float(left), str(left), f"{left:>12,.2f}", f"{left:+08.0f}"


def round_float():
    number = rng.randint(-10 ** 6, 10 ** 6) / rng.choice((1, 8, 200, 1000, 7e5, 1e-9))
    places = rng.randint(0, 6)
    return round(number), round(number, places), f"{number:010,.{places}f}", "%.*f" % (places, number), float(f"{number:.{places}f}"), math.floor(number)


def integers():
    left, right = rng.randint(-2 ** 62, 2 ** 62) >> rng.randrange(63), rng.randrange(-3, 10 ** rng.randint(0, 6))
    return math.gcd(left, right), math.isqrt(abs(left)), left.bit_length(), left.bit_count(), int(str(left)), "%05d" % right, divmod(left, right)


def numbers():
    return [rng.choice((rng.randint(-9, 9), rng.gauss(0, 100), True, 0.1, 2 ** 62)) if mixed else rng.randint(-9, 9)
            for mixed in [rng.random() < 0.7] for _ in range(rng.randint(2, 40))]


class Level(enum.IntEnum):
    LOW = 1
    HIGH = 2


def order():
    key = rng.choice((lambda n: n % 5, lambda n: Decimal(n) / 4, lambda n: datetime.date(2024, 1, 1 + n % 9), lambda n: (Level(1 + n % 2), -n),
                      lambda n: datetime.datetime(2024, 1, 1, n % 24), lambda n: f"same prefix {n % 7}", str, abs, {n: n % 3 for n in range(-50, 50)}.get))
    items = [rng.randrange(-50, 50) for _ in range(rng.choice((3, 24, 25, 70)))]
    return sorted(items, key=key), sorted(items, key=key, reverse=True), max(items, key=key), min(items, key=key), items.sort(key=key), items


check("decimals", calculate)
check("powers", lambda: (1 + Decimal(rng.randint(-30000, 9999)) / 10000) ** rng.randint(1, 30))
check("floats", round_float)
check("integers", integers)
check("sums", lambda: (sum(numbers()), sum(tuple(numbers()), 0.5), sum(dict(enumerate(numbers())).values())))
check("statistics", lambda: (statistics.mean(numbers()), statistics.variance(numbers()), statistics.pstdev(numbers())))
check("orders", order)
check("functions", lambda: [f"{function(rng.random()):.13e}" for function in (math.exp, math.log, math.log10, math.sin, math.cos, math.asin, math.atan, math.tanh)])
print(math.log10(1000), math.log2(8), math.log(1), math.exp(0), 4 ** 1.5, 10.0 ** 22, 10.0 ** -3, math.cos(0), math.sin(math.pi), math.atan2(1, 1))
print([attempt(operation, left, 0) for left in (1, 1.5, 2 ** 70) for operation in (operator.truediv, operator.floordiv, operator.mod, divmod)])
print(attempt(Decimal, "x"), "it's 2nd-rate".title(), "aB cD".capitalize(), "abc"[::-1], [attempt(sorted, ["a", 1]), attempt(lambda: max(["1", "x"], key=int))])
print(list(map(abs, (-1, -2.5, True))), list(map(len, ("ab", [1], {}))), list(map(str.upper, "ab")), list(map({1: 2}.get, (1, 3))))


class Colour(enum.Enum):
    RED = 1


class Size(enum.StrEnum):
    SMALL = enum.auto()


class Shouted(enum.Enum):
    WORD = 1

    def __str__(self):
        return "WORD!"


for member in (Colour.RED, Size.SMALL, Level.HIGH, Shouted.WORD):
    print(member, f"{member} {member:>12} {member!r}", "%s" % member, isinstance(member, Colour), isinstance(member, int | str))


class Shape(abc.ABC):
    pass


class Square(Shape):
    __match_args__ = ("side",)
    side = 2


for _ in range(2):
    print([isinstance(value, Shape) for value in (Square(), 1, Square(), 1)])
    for value in (Square(), 1):
        match value:
            case Shape():
                print("shape")
    Shape.register(int)


class Runs(typing.Protocol):
    def run(self): ...


class Base:
    def __init__(self, speed):
        self.speed = speed


class Runner(Runs, Base):
    pass


print(attempt(Runs), Runner(3).speed)
show = functools.partial(lambda *args, **named: (args, named), 1, a=2)
print(show(), show(3), show(a=4), len(show(*range(40))[0]), attempt(functools.partial(len, 1)))
print(sorted("bca", key=functools.cmp_to_key(lambda left, right: ord(right) - ord(left))))
for counter in (itertools.count(2 ** 63 - 2), itertools.count(0.5, 2), itertools.count(Decimal(1), Decimal("0.1")), itertools.repeat([], 5)):
    print(list(itertools.islice(counter, 3)), counter)
counts = collections.Counter(a=1, b=2)
counts += {"a": -1, "c": 1}
counts -= collections.Counter("b")
print(counts, counts["none"], list(itertools.zip_longest("abc", "d")), list(itertools.zip_longest("a", "def", fillvalue=0)))


class Key(str):
    def __hash__(self):
        return 1


table = dict(zip("abc", (1, 2, 3)))
pairs = zip(["a", Key("b"), "a"], [1, 2, 3])
print(dict(pairs), list(pairs), dict(zip(("a", "b"), [1])), sorted(set(table) | {"d"}), sorted(table.keys() - {"a"}), len({Key("a")} | {Key("a"), "a"}))
members = {"z", Key("a")}
members.update(table, table.keys(), members)
print(sorted(members), members.isdisjoint({Key("a")}), members >= {"z"})


for size in (None, 2):
    cached = functools.lru_cache(size)(lambda *args: args)
    print([cached(*args) for args in ((), (1,), ("a",), (("a",),), (1, 2), (1, 2, 3), (1, 2, 3, 4), (1, 2, 3), ("a",))], cached.cache_info())
heap = [(1, "a"), (2.5, "b"), (1.0, 0), (3, "c")][1:]
heapq.heapify(heap)
print(attempt(heapq.heappush, heap, (1, "d")), sorted(heap, key=repr), list(heapq.merge("ac", "Ab", "", key=str.lower)))



def mutated_document():
    text = '[{"a": 1, "a longer key": [{"b": -0.50}, {"b": -0}], "c": null}, {"a": true, "a longer key": [{"b": 10}], "a": false, "": {}}, [ ], "x"]'
    place = rng.randrange(len(text))
    return json.loads(text[:place] + rng.choice(("", "", "0", ".", "-", "e1", '"', ",", "\n", "\0", "}", "9" * 17)) + text[place + rng.randrange(2):])


for _ in range(5):
    check("json", mutated_document)


def durations():
    first, second = [datetime.timedelta(*[rng.randint(-10 ** digits, 10 ** digits) for _ in range(7)]) for digits in (rng.randrange(9), rng.randrange(5))]
    moment = datetime.datetime(2024, 2, 29, 12)
    return (first + second, first - second, -first, first < second, first.total_seconds(), first / second, bool(first), moment - (moment + second),
            attempt(operator.mul, first, rng.randint(-10 ** 8, 10 ** 8) >> rng.randrange(27)), attempt(operator.sub, moment, first))


check("durations", durations)
print(sum([2 ** 63, -2 ** 63] + [0.1] * 10), sum([0.1] * 10 + [2 ** 64, 2000.0, 2000.0]), sum([0.1] * 10, 2 ** 64), sum(x for x in [2 ** 62] * 2 + [1000.0] * 9))
