import copy, inspect, io, json, sys, traceback, types


def attempt(function):
    try:
        print(function())
    except BaseException as error:
        print(repr(error))


class Shelf:
    """Holds
        things.

    Of any kind.
    """
    class Item: pass

    def put(self, item: Item, *, on=1): pass
    def texts(self): return [super().__eq__(self) for _ in "a"], ["{letter}".format(**locals()) for letter in "ab"]


def bounded[T: Later, U: (str, bytes) = str](): pass
class Later: pass


print(repr(Shelf.__doc__), Shelf.put.__annotations__, Shelf().texts(), inspect.getfullargspec(Shelf.put))
print([(one.__bound__, one.__constraints__) for one in bounded.__type_params__], bounded.__code__.co_firstlineno)
print([name for name, _ in inspect.getmembers(Shelf(), inspect.ismethod)], json.decoder.JSONDecodeError.__name__)

variables = globals()
vars()["first"] = second = 1
sys.modules[__name__].__dict__["third"] = 3
print(first, variables["second"], third, variables is globals(), types.ModuleType("made").__name__)


class Slotted: __slots__ = ("keys",)


class Open(Slotted):
    def __getstate__(self): return super().__getstate__()


both = Open()
both.keys = [1]
vars(both).update(other=2)
Slotted.keys.__set__(both, [3])
print(both.other, vars(both).keys(), both.__reduce_ex__(4)[1:3], copy.deepcopy(both).keys, [*copy.copy(iter("ab"))])


class Proxy:
    __class__ = property(lambda self: int)
    __getitem__ = staticmethod(abs)
    __iter__ = [1].__iter__
    __repr__ = classmethod(lambda cls: cls.__name__)


class Buffer(bytearray): pass


class Own(LookupError):
    def __init__(self): super().__init__("own")


print(isinstance(Proxy(), int), Proxy()[-2], [*Proxy()], Proxy(), Buffer(b"a"), b"a" + memoryview(b"b"), id(1) == id(True))
print(Own in LookupError.__subclasses__(), {1: []}.items() < {1: [], 2: []}.items(), b"\\101".decode("unicode_escape"))


def fail():
    print(inspect.currentframe().f_code.co_name, inspect.stack()[1].function, sys._getframe(1).f_lineno)
    raise KeyError from Own


try:
    fail()
except KeyError as error:
    print([(frame.f_code.co_name, line) for frame, line in traceback.walk_tb(error.__traceback__)])
    print(traceback.TracebackException.from_exception(error).__cause__)


def guarded():
    count = 1
    count += (count := 5)
    try:
        yield count
    finally:
        print("closed")


print(next(guarded()), any(guarded()))
one = other = guarded()
next(one)
del one
print(other.gi_frame.f_lineno)
del other


async def answer(): return 42
def waiting(): return (yield from answer().__await__())


sys.stdin = io.StringIO("typed\n")
print(input("> "), type(iter("a")), type(reversed(())))
attempt(lambda: next(waiting()))
attempt(lambda: type("Both", (Slotted, type("Other", (), {"__slots__": "more"})), {}))
attempt(lambda: exit(3))
attempt(lambda: int("1\0"))
attempt(lambda: print(*1))
attempt(lambda: str.upper())
attempt(lambda: "".split(maxsplt=1))
attempt(lambda: zip(type("Broken", (), {"__iter__": lambda self: 1 / 0})()))
