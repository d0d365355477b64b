# Functions that remember, combine and choose.
import functools
from functools import cache, cached_property, cmp_to_key, lru_cache, partial, reduce, singledispatch, total_ordering, wraps

calls = []


@lru_cache(maxsize=2)
def square(number, *, bias=0):
    """Squares."""
    calls.append(number)
    return number * number + bias


print([square(number) for number in (1, 2, 1, 3, 2, 1)], calls, square(1, bias=5), square.cache_info())
square.cache_clear()
print(square.cache_info(), square.__name__, square.__doc__, square.__wrapped__(4))


@cache
def steps(height):
    return 1 if height < 2 else steps(height - 1) + steps(height - 2)


print(steps(90), reduce(lambda a, b: a * b, [2, 3, 4], 10), reduce(max, [3, 9, 2]))
power = partial(pow, 2)
print(power(5), power, partial(int, base=2)("101"), partial(partial(max, 3), 4)(1), power.args)


def logged(function):
    @wraps(function)
    def call(*args):
        print("call", function.__name__, args)
        return function(*args)
    return call


@logged
def add(left: int, right: int):
    """Adds."""
    return left + right


print(add(1, 2), add.__name__, add.__doc__, add.__annotations__, add.__wrapped__(3, 4))
print(sorted(["b", "aa", "a"], key=cmp_to_key(lambda left, right: len(right) - len(left) or (left > right) - (left < right))))


@total_ordering
class Version:
    def __init__(self, number):
        self.number = number

    def __eq__(self, other):
        return self.number == other.number

    def __lt__(self, other):
        return self.number < other.number

    @cached_property
    def text(self):
        print("made")
        return f"v{self.number}"


old, new = Version(1), Version(2)
print(old <= new, old > new, old >= old, max(old, new).text, new.text)


@singledispatch
def show(value):
    return f"something {value!r}"


@show.register
def _(value: int):
    return f"int {value}"


@show.register(list)
@show.register(tuple)
def _(value):
    return [show(item) for item in value]


print(show("a"), show(True), show([1, (2, 2.5)]), show.dispatch(bool) is show.dispatch(int))
for wrong in (lambda: reduce(max, []), lambda: square([1]), lambda: partial(5), lambda: reduce(max, 5),
              lambda: functools.total_ordering(object)):
    try:
        wrong()
    except (TypeError, ValueError) as error:
        print(type(error).__name__, error)


class Annotated:
    def __init__(self): self.__annotations__ = {"x": int}


import functools
print(functools.wraps(Annotated(), updated=())(lambda: 0).__annotations__)
