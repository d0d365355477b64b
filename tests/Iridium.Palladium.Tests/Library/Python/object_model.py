import builtins, math, sys, types, unicodedata


def attempt(*functions):
    for function in functions:
        try:
            print(ascii(function()))
        except BaseException as error:
            print(ascii(error), ascii(error.__context__))


class Point:
    def __init__(self, x=1): self.x = x
    def __hash__(self): return hash((self.x, None))
    def __eq__(self, other): return other == (self.x, None)


print([hash(one) for one in ((), (1, (2.5, -1)), (Point(), 1), frozenset([1, 2]), range(3), range(2**70), slice(1, 2))])
print({(1, None): "found"}[Point()], {1: Point()}.items() <= {1: Point()}.items(), slice(1, 2) < slice(1, 3))
print(dir(Point()), all(hasattr(Point(), name) for name in dir(Point())), Point.__firstlineno__, Point.__static_attributes__)
print(type([].append), isinstance([].append, types.MethodType), type(range(2**70)) is range, type(int | str), None.__bool__())
print("_sys" in sys.modules, hasattr(builtins, "_as_hash"))
try:
    import _records
except ImportError as error:
    print(error)


class Returns:
    """A descriptor in the place of a special method."""
    def __init__(self, value): self.value = value
    def __get__(self, instance, owner): return lambda *arguments: self.value if instance is not None else 1 / 0


def returning(name, value, *bases): return type("Own", bases, {f"__{name}__": Returns(value)})()


two = returning("index", 2)
print(format(returning("format", "a")), math.floor(returning("floor", 1)), dir(returning("dir", "ba")), complex(1, two))
print(returning("getattribute", 3).any, int(returning("int", 4, str)), len(returning("len", two)), bytes(two), bytes([two]))
print(range(2**70)[5::2**68], range(2**70).index(5), slice(None, None, 2**70).indices(two), round(1.5, 2**70),
      str(errors="strict"))
print(repr("\U00014000"), ascii("\u1c89".lower()), unicodedata.category("\u1c89"), "\U00010d40".isdigit())


class Stack(list): pass
class Queue(list): pass
class Weight(float):
    unit: str
    def __init__(self, number, unit): self.unit = unit


stack, point = Stack([1]), Point()
stack.__class__ = Queue
del point.__dict__, Weight.__annotations__, Point.__init__.__defaults__
print(type(stack), vars(point), Weight.__annotations__, Weight(2, unit="kg"))
attempt(lambda: object.__new__(Stack), lambda: setattr(point, "__class__", Stack), lambda: type("View", (memoryview,), {}), Point,
        lambda: type("Slotted", (), {"__slots__": "a b"}), lambda: range(1.5, 2**70), lambda: range(5)[2**70], lambda: chr(2**70),
        lambda: UnicodeDecodeError("a"), lambda: UnicodeError().reason, lambda: str(UnicodeTranslateError("ab", 0, 1, "why")),
        lambda: str(SyntaxError("bad", (None, 1, 2, "x"))), lambda: list(zip((letter for letter in "ab"), "a", strict=True)))


class Words(dict):
    def __missing__(self, name): return name.upper()
class Spelling(type):
    def __prepare__(name, bases): return Words()
class Colour(metaclass=Spelling):
    name = red


match range(10**12):
    case [first, *_, last]: print(first, last, Colour.name)


def handle(error, how, kind=ValueError):
    try:
        raise error
    except* kind as group:
        if how == "again": raise
        if how == "named": raise group
        if how == "other": raise KeyError


for how in "again", "named", "other", "not":
    for error in ValueError(), ExceptionGroup("one", [ValueError()]), ExceptionGroup("two", [ValueError(), OSError()]):
        attempt(lambda: handle(error, how))
attempt(lambda: handle(ValueError(), "not", 42))


async def ready(): return 7
@types.coroutine
def pause(): yield (yield from ready())
async def ticks(): yield await pause()


clock = ticks()
attempt(*[lambda: anext(clock).send(None)] * 2, lambda: clock.ag_running)
