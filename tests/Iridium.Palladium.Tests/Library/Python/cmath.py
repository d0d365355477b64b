import cmath
from math import inf, nan


def shown(function, *arguments):
    try:
        result = function(*arguments)
    except (ValueError, OverflowError, TypeError) as error:
        return type(error).__name__
    return f"{result:.12g}"


class Half:
    def __float__(self): return 0.5


for name in "sqrt exp log log10 sin cos tan sinh cosh tanh asin acos atan asinh acosh atanh".split():
    print(name, *[shown(getattr(cmath, name), z) for z in (
        0, 1, 1j, Half(), -2, complex(-2, -0.0), 3 - 4j, 800 + 1j, complex(inf, 1), complex(-inf, 0), complex(1, inf), complex(nan, 0), "1")])
print(shown(cmath.log, 8, 2), shown(cmath.rect, 2, 1), shown(cmath.rect, 1, inf), cmath.polar(-1), cmath.isclose(1j, 1j + 1e-12))
