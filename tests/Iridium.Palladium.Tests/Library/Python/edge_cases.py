import dataclasses
import decimal
import errno
import gettext
import html.entities
import itertools
import math
import sys
import time
import traceback

def attempt(function, *arguments, **keywords):
    try:
        print(repr(function(*arguments, **keywords)))
    except Exception as error:
        print(type(error).__name__, error)


def noted(value):
    print(value, end=" ")
    return value


(lambda *args, **kwargs: print(args, kwargs))(noted(1), a=noted(2), *noted([3]), **noted({"b": 4}))
print(b"a\vb\fc\x1cd\x85e\r\nf\rg".splitlines(), bytearray(b"a\vb\n").splitlines(True), "a\vb\fc".splitlines(), b"a\vb\fc".split())
for record in time.gmtime(0), decimal.Decimal(1).as_tuple(), sys.version_info:
    print({type(made).__name__ for made in (record[:], record[:2], record + (), () + record, record * 1, tuple(record))})
empty = ()
print(tuple() is empty, (1,)[1:] is empty, tuple([]) is empty, id(empty * 2) == id(empty), time.gmtime(0)[:0] is empty)


@dataclasses.dataclass
class Reading:
    value: float


reading, not_a_number = Reading(math.nan), complex(math.nan, 0)
print(reading == reading, reading == Reading(math.nan), not_a_number == not_a_number, 0.0 ** -math.inf, math.log(2, math.nan))
for arguments in ("x", None), ("x", 2.0), ("x", 2**70):
    attempt(itertools.repeat, *arguments)
attempt(itertools.combinations, "ab", None)
attempt(itertools.combinations_with_replacement, "ab", None)
attempt(itertools.batched, "ab", 1.0)
attempt(itertools.tee, "ab", 2.0)
attempt(math.lgamma, 1e308)
attempt(hash, {}.keys())
attempt(type, 1, x=1)
attempt(type, "A", [], {})
attempt(lambda a: 0, 1, 2, b=3)
attempt(str, 1, object=1)
attempt("a".splitlines, True, keepends=True)
attempt(lambda: "a"[2**70])
attempt(delattr, "a", "b")


class Two:
    def __index__(self): return 2


two, data = Two(), bytearray(4)
data[two] = two
data.append(two)
del data[:two]
print(data, data.pop(two), b"a\2".find(two), [1, 2, 1].index(1, two), "abca".find("a", two), math.comb(4, two), math.gcd(two, 4), b"" is bytes())
broken = itertools.chain([1], 5, [2])
for _ in range(3):
    attempt(next, broken)
attempt(__import__, "math.inner")
print(len(html.entities.html5), html.entities.codepoint2name[233], sum(html.entities.name2codepoint.values()), html.entities.html5["amp"])
print(gettext.translation("shop", fallback=True).ngettext("item", "items", 2), gettext.gettext("tea"))
print(errno.ENOENT, errno.errorcode[errno.EWOULDBLOCK], type(sys.stdout))
sys.tracebacklimit = 0
try:
    1 / 0
except ZeroDivisionError:
    print(traceback.format_exc(), end="")
