# Attributes that a class makes up, and those that __slots__ names.
class Asked:
    def __getattribute__(self, name):
        if name == "own":
            return "own"
        return object.__getattribute__(self, name)

    def __getattr__(self, name):
        return name * 2

    def __dir__(self):
        return ["b", "a"]


print(Asked().own, Asked().xy, dir(Asked()))


class Point:
    __slots__ = ("x",)


class Named(Point):
    pass


point = Named()
point.x, point.name = 1, "n"
print(vars(point), point.x)


class Three:
    def __index__(self):
        return 3


print("ab" * Three(), Three() * [0], range(Three()), chr(Three()) == "\x03")


class Kind(type):
    pass


# A class that is made by a call belongs to the module that calls.
print(type("Made", (), {}), Kind("Other", (), {}), type("Third", (), {"__module__": "elsewhere"}))
print(__doc__, __package__, __spec__)


def count(a, *rest, b, **more):
    c = 1


print(count.__code__.co_varnames)
try:
    import nothing_like_this
except ImportError as error:
    print(error.name)


class Unequal:
    def __ne__(self, other):
        return "unequal"


print(Unequal() != 1, 1 != Unequal(), Unequal() == 1)
print(SyntaxError("s").msg, OSError("o").errno, OSError(99, "text").errno, OSError(99, "text").strerror)
