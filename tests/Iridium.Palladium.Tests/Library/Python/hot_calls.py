"""Calls and lookups that have fast paths, each repeated until it runs in compiled code."""
import types


def show(function):
    results = set()
    for _ in range(60):
        try:
            results.add(repr(function()))
        except (TypeError, AttributeError, NameError) as error:
            results.add(f"{type(error).__name__}: {error}")
    print(*sorted(results))


class Options:
    def __init__(self, first=0, *rest, flag=False, **others):
        self.all = first, rest, flag, others

    def method(self, first=0, **others):
        return first, others

    def only(self, /, **others):
        return others


def collect(*args, **kwargs):
    return args, kwargs


method, only = Options().method, Options().only
show(lambda: Options(1, 2, 3, flag=True, x=4).all)
show(lambda: Options(1, first=2).all)
show(lambda: Options(self=1).all)
show(lambda: method(x=1, first=2))
show(lambda: method(self=1))
show(lambda: method(1, 2))
show(lambda: only(self=1))
show(lambda: collect(a=1, b=2, c=3, d=4, e=5, f=6, g=7, h=8, i=9, j=10)[1]["j"])
show(lambda: collect(1, 2, 3, 4, 5, *"ab", 6, a=1, b=2, c=3, d=4, e=5, **{"f": 6}, g=7))
show(lambda: len(collect(**{f"k{i}": i for i in range(400)})[1]))
show(lambda: collect(a=1, **{"a": 2}))


class Text(str):
    def __new__(cls, value):
        return super().__new__(cls, value)


class Chooser:
    def __new__(cls, value):
        return super().__new__(Chosen)


class Chosen(Chooser):
    def __init__(self, value):
        self.value = value


show(lambda: Text("a") + Text(value="b"))
show(lambda: Chooser(5).value)


class Lazy:
    __slots__ = "unset", "__dict__"
    shadowed = property(lambda self: "property")

    def __getattr__(self, name):
        return "fallback"


lazy = Lazy()
lazy.__dict__["shadowed"] = "own"
show(lambda: (getattr(lazy, "shadowed"), getattr(lazy, "unset", 0), getattr(lazy, "absent", 0)))
show(lambda: [hasattr(value, name) for value in ("", 1, {}, Options()) for name in ("absent", "__class__", "__eq__")])
show(lambda: (getattr(method, "absent", 0), getattr(method, "__name__"), Options().__class__))
show(lambda: method.absent)


class Equal(type):
    def __eq__(cls, other):
        return True

    __hash__ = type.__hash__


show(lambda: (int == int, int == str, int in (str, int), Equal("A", (), {}) == int, show == collect))

rule = compile("len(name), limit", "rule", "eval")
show(lambda: eval(rule, {"limit": 1, "name": "a"}, {"name": "abc"}))
show(lambda: eval(rule, {"limit": 1, "__builtins__": {"len": str}}, {"name": "abc"}))
show(lambda: eval(rule, {"limit": 1, "__builtins__": {}}, {"name": "abc"}))
show(lambda: eval(rule, {"limit": 1}, types.MappingProxyType({"name": "ab"})))


class Key:
    def __init__(self, value):
        self.value = value

    def __hash__(self):
        return self.value

    def __eq__(self, other):
        return self.value == other.value


show(lambda: sorted(key.value for key in set([Key(value) for value in (-1, -2, 3, -1, 3, 2**70, 2**70)])))
