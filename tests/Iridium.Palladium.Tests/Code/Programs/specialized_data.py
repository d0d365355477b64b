# Cases next to the fast paths for displays, comprehensions, comparisons, operators and heaps.
import bisect, heapq, itertools, json, re
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from functools import cached_property
from operator import attrgetter, itemgetter


def attempt(function, *arguments):
    try:
        return function(*arguments)
    except Exception as error:
        return type(error).__name__


# A display remembers the keys of its first execution.
def display(a, b):
    return {a: 1, b: 2, "c": 3, "d": 4, "e": 5, "f": 6, "g": 7, "h": 8, "i": 9, "j": 10}


for keys in [("a", "b"), ("a", "b"), ("b", "a"), ("a", "a"), ("a", 1), ("a", "b")]:
    made = display(*keys)
    made[2] = made.pop("j")
    print(list(made.items())[:3], len(made), made["i"], "j" in made, made[2])

# A comprehension without a condition allocates its list once, however its source changes.
items = [1, 2, 3]
print([items.pop() for _ in items], [len(items) < 6 and items.append(n) for n in items])
rest = iter(range(10))
print([n + next(rest) for n in rest], [c for c in "a😀b"], attempt(lambda: [1 // (2 - n) for n in range(10**12)]))
print([n for n in reversed((1, 2))], [p for p in enumerate({"a": 1}.items())], list(zip(range(9), "ab", [1, 2, 3])))
print(len([list(zip(range(4096), [1], range(4096))) for _ in range(2000)]))
firsts, seconds = [1, 2, 3], [4, 5]
print([seconds.pop() + a + b for a, b in zip(firsts, seconds)])

noon = datetime(2024, 5, 1, 12)
east = timezone(timedelta(hours=2))
pairs = [(noon, noon + timedelta(1)), (noon.replace(tzinfo=east), noon.replace(hour=10, tzinfo=timezone.utc)), (noon, noon.replace(tzinfo=east)),
         (date(2024, 5, 1), noon), (timedelta(-1, 5), timedelta(0, 1)), (Decimal("1.50"), Decimal("1.5")), (Decimal("-0"), Decimal(0)),
         (Decimal("1e40"), Decimal("0.001")), (Decimal("nan"), Decimal(1)), ("x" * 70, "x" * 71), ("x" * 70, "x" * 69 + "y")]
for a, b in pairs:
    print(a == b, a != b, attempt(lambda: a < b), attempt(lambda: (a, 1) >= (b, 0)), a in [b], attempt(lambda: max(a, b) is b))

a = b = {1, 2}
a |= {3}
c = d = frozenset(a)
c -= frozenset({1})
print(sorted(b), sorted(c), sorted(d), sorted(a | set(range(20)))[-2:], attempt(lambda: noon + noon), attempt(lambda: {} - {}), [1] + [2])
print("{}{}{}".format(1, "a", None), min("b", "a", "c"), re.match("(a)(b)", "ab").group(2, 1), attempt(max), attempt(max, 1, "a"))

heap = [(1, "a"), (2, None), (2, "b"), (3, "c"), (4, "d")]
print(attempt(heapq.heappop, heap), sorted(key for key, _ in heap), attempt(heapq.heappush, heap, (2, 1.5)), len(heap))
numbers = [5, 1.5, 3, 3.0, -2, 8, 0.5]
heapq.heapify(numbers)
print([heapq.heappop(numbers) for _ in range(7)])

rows = [(1, "a"), (3, "b"), (3, "c")]
bisect.insort_left(rows, (3, "d"), key=itemgetter(0))
print(rows, bisect.bisect(rows, 3, key=itemgetter(0)), bisect.bisect(["a", "ccc"], 2, key=len))
print(attempt(lambda: bisect.bisect(rows, 3, key=attrgetter("x"))), attempt(lambda: bisect.bisect(["1", "x", "3"], 2, key=int)))

for template in [r"<\2|\1>", r"\1\1", r"\3", r"\10", r"\1x\n", "\\", r"\0", r"\\1"]:
    print(repr(attempt(re.sub, "(a)(b)?", template, "ab a")).replace("PatternError", "error"))


matches = re.finditer("ab", "a")
print(next(matches, None), next(matches, None), 1j == 1 << 2000, complex(2**53) == 2**53 + 1, float(2**1000 + 2**947 + 1) > 2.0**1000)


class Hashed(str):
    def __hash__(self):
        return 1


class Data(bytes):
    pass


print(json.dumps({Hashed("b"): 1, Hashed("a"): 2}, sort_keys=True), attempt(next, itertools.starmap(object.__new__, [(Data,)])))


class Cached:
    @cached_property
    def value(self):
        print("computed")
        return 1


class Slotted:
    __slots__ = ()
    value = cached_property(lambda self: 1)


cached = Cached()
print(cached.value, cached.value, vars(cached), attempt(lambda: Slotted().value))
