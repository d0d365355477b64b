# Abstract classes cannot be made; registered ones count as subclasses.
from abc import ABC, ABCMeta, abstractmethod


class Shape(ABC):
    @abstractmethod
    def area(self): ...

    @property
    @abstractmethod
    def name(self): ...

    def describe(self):
        return f"{self.name} of {self.area()}"


class Square(Shape):
    def __init__(self, side):
        self.side = side

    def area(self):
        return self.side ** 2


class Named(Square):
    name = "square"


@Shape.register
class Point:
    pass


print(Named(3).describe(), isinstance(Named(1), Shape), isinstance(Point(), Shape), issubclass(int, Shape))
print(sorted(Shape.__abstractmethods__), Named.__abstractmethods__, type(Shape) is ABCMeta)
for cls in (Shape, lambda: Square(1)):
    try:
        cls()
    except TypeError as error:
        print(error)
try:
    Shape.register(5)
except TypeError as error:
    print(error)


try:
    type("Made", (ABC,), {"run": abstractmethod(lambda self: 1)})()
except TypeError as error:
    print(error)
