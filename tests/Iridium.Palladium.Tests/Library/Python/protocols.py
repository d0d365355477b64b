# What classes may do with attributes, comparisons and the built-in types that they derive from.
import builtins
from datetime import date, datetime


def show(*calls):
    for call in calls:
        try:
            print(call())
        except Exception as error:
            print(type(error).__name__, error)


class Dotted(dict):
    __getattr__, __setattr__, __delattr__ = dict.get, dict.__setitem__, dict.__delitem__


class Shared:
    state, size = {}, len
    def __init__(self): self.__dict__ = self.state


class of_class(property):
    def __get__(self, instance, owner): return self.fget(owner)


class traced:
    def __init__(self, function): self.function = function
    def __get__(self, instance, owner): return lambda *parts: self.function(instance, *parts)


class Shop:
    @traced
    def __init__(self, town): self.town = town
    @of_class
    def kind(cls): return cls.__name__


class Lazy:
    __slots__ = ("a",)
    def __getattr__(self, name): return "made"
    def __index__(self): return 1
    def __float__(self): return 0.5
    def __eq__(self, other): return NotImplemented


class Day(date):
    def is_first(self): return self.day == 1


class Loud(list):
    def append(self, item): print("never")


class Name(str):
    pass


dotted, lazy, loud = Dotted(self=1, cls=2), Lazy(), Loud()
dotted.x = Shared().y = 3
loud.extend(number for number in (1, 2))
globals()["late"] = builtins.later = 4
print(dotted, Shared().y, Shared().size("ab"), Shop.kind, Shop("Ulm").town, lazy.a, lazy.__doc__, late, later)
print(lazy != lazy, lazy != Lazy(), loud.pop(lazy), round(0.26, ndigits=lazy), "%d" % lazy, lazy in range(3))
print(Day.fromisoformat("2024-02-01").is_first(), getattr(dotted, Name("x")), dict(**{Name("a"): 1}), type[int])
print(9007199254740993 / 3, hash(""), {1, 2} & {True}, "abbbc".rsplit("bb"), range(10 ** 12)[-2:], type(None)())
show(lambda: setattr(object(), "a", 1), lambda: str.upper(1), lambda: [] * -10 ** 30, lambda: "%c" % 10 ** 30,
     lambda: sorted(["b", "a", None, 1], reverse=True), lambda: {}.keys() | 1, lambda: dict(x for x in [1]),
     lambda: type("C", (type("M", (type,), {})("A", (), {}), type("N", (type,), {})("B", (), {})), {}))

show(lambda: 1 in [1] == [1], lambda: datetime.strptime("05 17", "%I %H"), lambda: complex(1e300, 2) ** 3)

show(lambda: 1 | {1: []}.items())

buffer = same = bytearray(b"ab")
memoryview(buffer).tobytes()
buffer *= 2
with memoryview(buffer):
    show(buffer.clear, lambda: same)
show(buffer.clear, lambda: date(33, 4, 3).strftime("%Y"), lambda: abs(complex(1 / 3, 2)))

for error in OSError(2, "gone", "a.txt"), OSError(99, "odd"), SyntaxError("bad", ("a.py", 3, 1, "x")):
    print(repr(error), error, error.filename)
error = ImportError("no", name="shop")
error.path = "here"
show(lambda: (error.name, error.path), lambda: ValueError(text=1))
try:
    (lambda: "é".encode("ascii"))()
except UnicodeError as error:
    print(error.start, error.reason, KeyError().with_traceback(error.__traceback__).__traceback__.tb_next.tb_next)
