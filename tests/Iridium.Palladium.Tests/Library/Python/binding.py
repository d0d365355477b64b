# Every kind of callable binds its arguments alike, and words its errors as CPython does.
from collections import namedtuple
from dataclasses import dataclass, field


def plain(a, b, /, c, d=4, *, e, f=6): return a, b, c, d, e, f
def starred(a, /, b=2, *rest, e=5, **others): return a, b, rest, e, others
def forward(*args, **kwargs): return starred(*args, **kwargs)
def numbers(a, b=2, *, e=5): yield a, b, e


@dataclass
class Record:
    a: int
    b: int = 2
    e: int = field(default=5, kw_only=True)


Pair = namedtuple("Pair", "a b", defaults=[2])
calls = [((), {}), ((1,), {}), ((1, 2, 3), {"e": 0}), ((1, 2, 3), {"b": 0}), ((1,), {"a": 0, "e": 1}), ((1, 2, 3), {}),
         ((1, 2, 3, 4, 5), {"e": 0, "f": 1}), ((1, 2), {"e": 1, "c": 0}), ((1,), {"rest": 1, "others": 2, "b": 3})]
for function in plain, starred, forward, lambda *a, **k: list(numbers(*a, **k)), Record, Pair:
    for args, kwargs in calls:
        try:
            print(function(*args, **kwargs))
        except TypeError as error:
            print(error)


class Proxy:
    def __getattr__(self, name): return f"no {name}"


def read(item): return item.x


proxy = Proxy()
seen = [read(proxy), read(proxy)]
proxy.x = "own"
seen.append(read(proxy))
del proxy.x
vars(proxy)
seen.append(read(proxy))
proxy.x = "own again"
seen.append(read(proxy))
Proxy.__getattr__ = lambda self, name: "replaced"
seen.append(read(Proxy()))
Proxy.x = "of the class"
seen.append(read(Proxy()))
print(seen)
