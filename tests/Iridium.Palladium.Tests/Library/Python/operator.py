# Operators as functions; getters for items, attributes and calls.
import operator
from types import SimpleNamespace

print(operator.add(2, 3), operator.truediv(7, 2), operator.mod(-7, 3), operator.not_([]), operator.contains([1, 2], 2))
print(operator.iadd([1], [2]), operator.concat("a", "b"), operator.countOf([1, 2, 1], 1), operator.indexOf("abc", "c"))
people = [{"name": "bob", "age": 30}, {"name": "ann", "age": 30}, {"name": "cy", "age": 25}]
print([person["name"] for person in sorted(people, key=operator.itemgetter("age", "name"))])
car = SimpleNamespace(name="T", engine=SimpleNamespace(power=90))
print(operator.itemgetter(1)("abc"), operator.attrgetter("name", "engine.power")(car))
print(operator.methodcaller("split", ",", maxsplit=1)("a,b,c"), operator.itemgetter(1, 2), operator.methodcaller("x", 1, b=2))
for wrong in (lambda: operator.itemgetter(5)("ab"), lambda: operator.attrgetter("engine.colour")(car),
              lambda: operator.add(1, "a"), lambda: operator.index(1.0), lambda: operator.itemgetter()):
    try:
        wrong()
    except (IndexError, AttributeError, TypeError) as error:
        print(type(error).__name__, error)
