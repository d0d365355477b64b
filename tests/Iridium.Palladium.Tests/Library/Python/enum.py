# Members are unique objects with a name and a value; flags combine.
from enum import Enum, Flag, IntEnum, IntFlag, StrEnum, auto, unique


def attempt(call):
    try:
        return repr(call())
    except Exception as error:
        return f"{type(error).__name__}: {error}"


class Colour(Enum):
    RED = 1
    GREEN = "g"
    CRIMSON = 1

    @classmethod
    def _missing_(cls, value):
        return cls.RED if value == "rouge" else None

    def shout(self):
        return f"{self.name}!"


class Planet(Enum):
    EARTH = (5.97, 6.37)
    MARS = (0.64, 3.39)

    def __init__(self, mass, radius):
        self.mass = mass


class Size(IntEnum):
    SMALL = auto()
    LARGE = auto()


class Mode(StrEnum):
    FAST = auto()
    SLOW = "sloow"


class Suit(str, Enum):
    HEARTS = "h"


class Access(Flag):
    READ = auto()
    WRITE = auto()
    RUN = auto()
    ALL = READ | WRITE | RUN


class Bits(IntFlag):
    LOW = 1
    HIGH = 8


print(Colour.RED, [Colour.GREEN], Colour("g"), Colour["CRIMSON"] is Colour.RED, Colour("rouge"), Colour.RED.shout())
print(list(Colour), len(Colour), Colour.RED in Colour, "g" in Colour, Colour.RED == 1, {Colour.RED: 1}[Colour(1)])
print(Colour.__members__, Planet.EARTH.mass, Planet((0.64, 3.39)), f"{Colour.RED:>12}|")
print(Size.LARGE > Size.SMALL, Size.SMALL + 5, f"{Size.LARGE} {Mode.FAST}", Mode("sloow"), Mode.SLOW.upper(), [Size(2)])
print(Suit.HEARTS == "h", {Suit.HEARTS: 1}["h"], Suit.HEARTS, f"{Suit.HEARTS}", Suit.HEARTS.value, [Suit("h")])
both = Access.READ | Access.WRITE
print(both, [both], Access.READ in both, ~Access.READ, list(Access.ALL), bool(both & Access.RUN), Access(0), both ^ Access.ALL)
print(Bits.LOW | Bits.HIGH, [Bits(9)], Bits.LOW + 1, [Bits(11)], Bits(9) == 9)
Animal = Enum("Animal", "CAT DOG")
print(list(Animal), Animal.DOG.value, type(Animal.CAT) is Animal)
for wrong in (lambda: Colour(99), lambda: Colour["PINK"], lambda: Colour.PINK, lambda: setattr(Colour, "RED", 2),
              lambda: Colour.RED < Colour.GREEN, lambda: unique(Colour), lambda: Access(8), lambda: Access.READ | 1,
              lambda: Mode("none"), lambda: setattr(Colour.RED, "value", 5)):
    print(attempt(wrong))


def twice():
    class Wrong(Enum):
        A = 1
        A = 2


def extended():
    class Wrong(Colour):
        BLUE = 3


print(attempt(twice), attempt(extended))

import enum, re


class Column(enum.Enum):
    name = 1
    town = 2

    class Options:
        pass


print([column.name for column in Column], Column(Column.town), re.I | re.M, re.S.name, re.Pattern[str])
