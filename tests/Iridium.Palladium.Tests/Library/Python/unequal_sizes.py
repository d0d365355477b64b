"""Operations that choose their method by the sizes or the types of their operands."""
import asyncio, codecs, collections, csv, io, itertools, json.decoder, logging, operator, random, re, reprlib, statistics, typing, warnings, zlib
from fractions import Fraction


class Key:
    def __init__(self, number): self.number = number
    def __hash__(self): return self.number % 7
    def __eq__(self, other): return isinstance(other, Key) and self.number == other.number
    def __index__(self): return self.number


class Derived(set):
    pass


def shown(result):
    return (type(result).__name__, sorted(map(operator.index, result))) if isinstance(result, (set, frozenset)) else result


def keys(items):
    return dict.fromkeys(items).keys()


METHODS = ("difference", "intersection", "symmetric_difference", "issubset", "issuperset", "isdisjoint")
OPERATORS = (operator.and_, operator.sub, operator.xor, operator.le, operator.lt, operator.eq, operator.ne, operator.ge, operator.gt)
for make in int, Key:
    samples = [[*map(make, numbers)] for numbers in ([], [3, 3], [3, 200], [200], range(70))]
    for kind in set, frozenset, Derived, list, iter, dict.fromkeys, keys, collections.deque:
        results = []
        for left, right in itertools.product(samples, repeat=2):
            results += [shown(getattr(own(left), name)(kind(right))) for name in METHODS for own in (set, frozenset)]
            results += [shown(getattr(Derived(left), name)(kind(right), kind(right))) for name in METHODS[:2]]
            for name in METHODS[:3]:
                changed = set(left)
                results += getattr(changed, f"{name}_update")(kind(right)), shown(changed)
            results += keys(left).isdisjoint(kind(right)), shown(keys(left) & kind(right))[1]
            if kind in (set, Derived, keys):
                results += [shown(apply(keys(left), kind(right))) for apply in OPERATORS]
        print(make.__name__, kind.__name__, zlib.crc32(repr(results).encode()))
    for name in METHODS[:3]:
        changed = set(samples[-1])
        getattr(changed, f"{name}_update")(changed)
        print(name, len(changed))
print({1}.isdisjoint([1, []]), {1}.issuperset([2, []]))

numbers = [Fraction(top, bottom) for top in (-6, 0, 1, 10) for bottom in (1, 4, 15)] + [True, -4]
print(zlib.crc32(repr([(a + b, a - b, a * b, b and a / b) for a in numbers for b in numbers]).encode()), Fraction(True), Fraction(-0.5) ** 3)
print(statistics.correlation([3, 1, 3, 2, 3], [5, 4, 4, 1, 9], method="ranked"), statistics.mean([Fraction(1, 4), Fraction(1, 6)]))

random.seed(5)
print(random.sample(collections.deque(range(99)), 3), random.choices(b"abc", [1, 2, 3], k=3), random.sample("abc", 5, counts=[3, 0, 4]))
print(json.decoder.scanstring('😀 "a\\n" b', 3), json.decoder.scanstring('ab" c', 0), json.decoder.scanstring("'ab\"", 1))
print(typing.Literal[1, True, 1, "a"], reprlib.repr("abcdefghij" * 20))

reader = codecs.getreader("utf-8")(io.BytesIO(b"abcde\nfg\nh"))
print([reader.read(2), reader.readline(), reader.read(3), reader.read()])
print(next(csv.reader(['"a\\"b","c""d",e\\,f'], escapechar="\\")), csv.Sniffer().sniff("a\n" + "b;c\n" * 40).delimiter)

deep, middle, top = [logging.getLogger(name) for name in ("a.b.c.d", "a.b", "a")]
print(deep.parent.name, middle.parent.name, logging.getLogger("a.b.c").parent.name, deep.parent.name)
warnings.resetwarnings()
for action in "ignore", "error", "ignore":
    warnings.filterwarnings(action, "text")
print([one[0] for one in warnings.filters])

texts = [f"{number} 😀 " * 100 * (number + 1) for number in range(12)]
print(sum(len(match[0]) for matches in zip(*[re.finditer(r"\d+", text) for text in texts]) for match in matches))


async def main():
    semaphore, order = asyncio.Semaphore(0), []

    async def take(number):
        await semaphore.acquire()
        order.append(number)

    tasks = [asyncio.create_task(take(number)) for number in range(5)]
    await asyncio.sleep(0)
    tasks[0].cancel()
    semaphore.release(), semaphore.release()
    tasks[1].cancel()
    for _ in range(5):
        await asyncio.sleep(0)
    print(order, semaphore.locked())
    semaphore.release(), semaphore.release()
    print(semaphore.locked())
    await asyncio.wait(tasks)
    print(order, semaphore.locked())


asyncio.run(main())
