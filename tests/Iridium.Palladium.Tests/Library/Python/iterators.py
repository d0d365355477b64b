# An iterator gives each item once, also where code of the program compares them; a loop closes its own generator.
from collections import OrderedDict, defaultdict
from collections.abc import Iterator, Mapping
from itertools import product


class Key:
    def __init__(self, n): self.n = n
    def __eq__(self, other): return self.n == getattr(other, "n", other)
    def __lt__(self, other): return self.n < other.n
    def __hash__(self): return hash(self.n)
    def __repr__(self): return f"Key({self.n})"


keys = [Key(2), Key(1)]
print(sorted(zip(keys, "ab")), min(iter(keys)), len(set(iter(keys))), len({*iter(keys)}), dict.fromkeys(iter(keys)))
print(dict(zip(keys, "ab"), c=1), defaultdict(list)[keys[0]], {("a", 1): 2}[Key("a"), 1], sum(([n] for n in "ab"), []))
print(isinstance({}, Mapping), list(product("ab", repeat=0)), OrderedDict(a=1).keys(), iter(keys).__length_hint__())
for made in filter(None, "a"), map(str, filter(None, "a")), zip("a"), enumerate(filter(None, "a"), True):
    print(type(made).__name__, isinstance(made, Iterator), made.__next__())


def numbers(name):
    try:
        yield from range(9)
    finally:
        print("closed", name)


class Numbers:
    def __iter__(self): yield from numbers("within")


def first(items):
    for item in items:
        return item


kept = numbers("kept")
for number in numbers("by break"):
    break
for number in (lambda: kept)():
    break
print(first(Numbers()), first(kept))
try:
    a, b = kept
except ValueError:
    print(list(kept))
table = {1: 1}
try:
    for key in table:
        table[key + 1] = 0
        del table[key]
except RuntimeError as error:
    print(error)

# The library writes these iterators as generators, which `yield from` must not reveal.
import itertools


class Indexed:
    def __getitem__(self, index): return [1, 2][index]


def numbers():
    yield 1
    yield 2


def delegating(iterator):
    yield from iterator


for wrap in (lambda items: map(str, items), lambda items: filter(None, items), zip, enumerate, itertools.chain, itertools.accumulate,
             lambda items: itertools.islice(items, 5), lambda items: iter(Indexed()), lambda items: iter(items.__next__, 0)):
    for action in lambda outer: outer.send(1), lambda outer: outer.throw(KeyError), lambda outer: outer.close():
        inner = wrap(numbers())
        outer = delegating(inner)
        next(outer)
        try:
            action(outer)
        except Exception as error:
            print(type(error).__name__, end=" ")
        print(list(inner), end=" ")
    print(hasattr(inner, "send"))
