# Each helper is one instruction with one cache. It is warmed before every change, so a stale cache would print the old result.
import math
from collections import namedtuple


def read(target):
    return target.member


def call(target):
    return target.member()


def write(target, value):
    target.member = value


def show(label, action, *targets):
    for _ in range(3):
        try:
            found = [action(target) for target in targets]
        except (AttributeError, TypeError, KeyError) as error:
            found = type(error).__name__
    print(label, found)


class Base:
    member = 1


class Derived(Base):
    pass


item = Derived()
show("inherited", read, item, Derived, Base)
Base.member = 2
show("plain value replaced", read, item, Derived, Base)
Derived.member = [3]
show("hidden by the subclass", read, item, Derived, Base)
write(item, 4)
show("hidden by the instance", read, item, Derived(), Derived)
Derived.member = property(lambda self: "property")
show("a property wins over the instance", read, item)
show("and refuses assignment", lambda target: write(target, 5), item)
del Derived.member
show("property removed", read, item, Derived())
del item.member
show("attribute removed", read, item)
item.__dict__["member"] = 6
show("set through __dict__", read, item)
del Base.member
show("member removed", read, Derived())

Base.member = lambda self: "first"
item = Derived()
show("method", call, item, Base())
Base.member = lambda self: "second"
show("method replaced", call, item, Base())
Derived.member = classmethod(lambda cls: cls.__name__)
Third = type("Third", (Derived,), {})
show("class method", call, item, Derived, Third, Third(), Base())
Derived.member = staticmethod(lambda: "static")
show("static method", call, item, Derived, Third)
item.member = lambda: "own"
show("method hidden by the instance", call, item, Derived())
item = Derived()
item.__class__ = Base
show("class changed", call, item)
Base.__getattribute__ = lambda self, name: lambda: "intercepted"
show("__getattribute__ added", call, item)
del Base.__getattribute__, Derived.member


class Plain:
    def __repr__(self):
        return "plain"


class Descriptor:
    def __get__(self, instance, owner):
        return "described"


Base.member = Plain()
show("object in a class", read, item, Base)
Base.member.__class__ = Descriptor
show("object became a descriptor", read, item, Base)
Base.member = Plain()
show("object in a class again", read, item, Base)
Plain.__get__ = lambda self, instance, owner: "late"
show("its class became a descriptor", read, item, Base)

many = [type(f"C{n}", (), {"member": n})() for n in range(12)]
show("more shapes than a cache holds", read, *many)
for n, one in enumerate(many):
    for other in "abc"[:n % 4]:
        setattr(one, other, 0)
    write(one, -n)
show("slots at different places", read, *many)


class Table(dict):
    def member(self):
        return "method"


table = Table(key=1)
show("method of a dict", call, table)
table.other = 0
show("with attributes", call, table)
table.member = lambda: "own"
show("hidden", call, table, Table())


def use(target):
    target["new"] = 2
    return target["key"], "key" in target, len(target), bool(target), target["new"]


show("items", use, table)
Table.__getitem__ = lambda self, key: "got"
Table.__contains__ = lambda self, key: False
Table.__len__ = lambda self: 0
Table.__setitem__ = lambda self, key, value: dict.__setitem__(self, key, "set")
show("items overridden", use, table)
print(dict.get(table, "new"))


class False_:
    def __bool__(self):
        return False


print(bool(type("Mixed", (list, False_), {})([1])))

Pair = namedtuple("Pair", "member other")
show("field", read, Pair(1, 2))
Pair.member = Pair.other
show("field replaced", read, Pair(1, 2))

show("module", lambda module: module.pi, math)
math.pi = 3
show("module member replaced", lambda module: module.pi, math)


class Made:
    def __init__(self):
        self.member = "initialized"


class Child(Made):
    def __init__(self):
        super().__init__()


show("constructed", lambda cls: read(cls()), Made, Child)
Made.__init__ = lambda self: write(self, "replaced")
show("__init__ replaced", lambda cls: read(cls()), Made, Child)
Made.__new__ = lambda cls: Pair(0, "other class")
show("__new__ added", lambda cls: read(cls()), Made, Child)

left, right = Derived(), Derived()
keys = {left: 1}
show("identity", lambda one: (one == left, one in (left,), one in keys), left, right)
Base.__eq__ = lambda self, other: True
Base.__hash__ = lambda self: 7
show("__eq__ added", lambda one: (one == left, one in (left,)), left, right)

records = [{"a": 1, "b": 2}, {"b": 3, "a": 4}, {"c": 0, "d": 0, "b": 5}]
show("keys at different places", lambda record: record["b"], *records)
del records[2]["b"]
show("key removed", lambda record: record["b"], *records)
