# Classes: what their bodies see, and how attributes are found.
name = "module"


class Outer:
    name = "class"
    seen = [name for _ in range(1)], name
    size = len(name)
    squares = {n: n * n for n in range(size)}

    class Inner:
        seen = name

    def method(self):
        return name, self.name, __class__.__name__

    if size > 3:
        def long(self): return "long"
    else:
        def short(self): return "short"
    for _index in range(3): pass
    del size


print(Outer.seen, Outer.Inner.seen, Outer().method(), Outer().long(), Outer._index, hasattr(Outer, "size"))
print(Outer.squares, Outer.Inner.__qualname__, Outer.method.__qualname__, Outer.__module__)


class Base:
    """A base."""
    count = 0

    def __init__(self, value):
        self.value = value
        type(self).count += 1
        self.__hidden = value * 2

    def describe(self, prefix=""): return f"{prefix}{self.value}:{self.__hidden}"
    def __repr__(self): return f"{type(self).__name__}({self.value!r})"
    def __eq__(self, other): return isinstance(other, Base) and self.value == other.value
    def __hash__(self): return hash(self.value)
    def __add__(self, other): return type(self)(self.value + getattr(other, "value", other))
    __radd__ = __add__
    def __len__(self): return self.value
    def __getitem__(self, index): return index
    def __contains__(self, item): return item == self.value
    def __call__(self, *arguments, **named): return arguments, named


class Child(Base):
    def __init__(self, value, extra):
        super().__init__(value)
        self.extra = extra
        self.__hidden = "own"

    def describe(self, prefix=">"):
        parts = [super().describe(prefix) for _ in range(1)] if False else [super().describe(prefix)]
        return parts[0] + f" {self.extra} {self.__hidden}"

    def __add__(self, other): return super().__add__(other) if other is None else NotImplemented

    @property
    def double(self): return self.value * 2

    @double.setter
    def double(self, value): self.value = value // 2

    @staticmethod
    def make(): return Child(1, "made")

    @classmethod
    def named(cls, *values): return cls(*values)


child = Child(3, "x")
child.double += 10
print(child.describe(), child, child.double, Child.make(), Child.named(1, 2).extra, Base.count, Child.count)
print(Base(1) + 2, 5 + Base(1), Base(2) == Base(2), {Base(2): 1}[Base(2)], Base(3) != Base(4), 7 in Base(7))
print(Base(4)[1:2], Base(4)[1, ...], Base(4)(1, k=2), bool(Base(0)), len(Base(5)), sorted(vars(child)), Base.__doc__)
try:
    child + 1
except TypeError as error:
    print(error)


class Left(Base):
    def who(self): return ["left"] + super().who()


class Right(Base):
    def who(self): return ["right"]


class Both(Left, Right): pass


print(Both(1).who(), [c.__name__ for c in Both.__mro__], issubclass(Both, Right), isinstance(1, (str, int)))


class Registry:
    known = {}

    def __init_subclass__(cls, /, tag=None, **options):
        super().__init_subclass__(**options)
        Registry.known[tag] = cls.__name__


class First(Registry, tag="first"): pass


options = {"tag": "second"}


class Second(*[Registry], **options): pass


print(Registry.known)


class Lazy:
    def __getattr__(self, wanted):
        if wanted.startswith("_"): raise AttributeError(wanted)
        return wanted.upper()


print(Lazy().anything, getattr(Lazy(), "_no", "default"))


class Box[T]:
    items: list[T] = []
    count: int

    def first(self) -> T: return self.items[0]


print(Box.__annotations__["count"], Box[int]().items)


# Types of variables are kept by classes, and by modules that ask for them
threshold: int = 3
title: str


class Typed:
    count: int = 1
    name: "str"


print(__annotations__, Typed.__annotations__)


# A truth test rejects the same lengths as len()
class Sized:
    def __init__(self, size):
        self.size = size

    def __len__(self):
        return self.size


for size in (0, 3, -1, 2**70, -2**70, 1.5):
    for test in (bool, len):
        try:
            print(test(Sized(size)))
        except (OverflowError, TypeError, ValueError) as error:
            print(repr(error))


# Asynchronous objects are not iterators
async def produce():
    yield 1


class Source:
    def __iter__(self):
        return produce()


try:
    print([item for item in Source()])
except TypeError as error:
    print(error)


class WithoutCell:
    try:
        found = [__class__ for _ in (1,)]
    except NameError:
        print("a comprehension in a class body has no __class__")


class Failing:
    def __init__(self, owner):
        raise ValueError


class Owner:
    part = property(Failing)


def keeps_its_variable():
    found, owner = 1, Owner()
    try:
        found = owner.part
    except ValueError:
        return found


print(keeps_its_variable())


# A class keeps the types of variables in every kind of block
class InWhile:
    while True:
        first: int = 1
        break


class InMatch:
    match 1:
        case 1:
            second: int = 2


class InElse:
    for _ in ():
        pass
    else:
        third: int = 3


print(InWhile.__annotations__, InMatch.__annotations__, InElse.__annotations__)
