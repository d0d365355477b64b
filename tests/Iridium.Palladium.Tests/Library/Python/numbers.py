# The tower of numbers.
from decimal import Decimal
from fractions import Fraction
from numbers import Complex, Integral, Number, Rational, Real

for value in (5, True, 2.5, 1j, Fraction(1, 2), Decimal(1), "5"):
    print(repr(value), [kind.__name__ for kind in (Number, Complex, Real, Rational, Integral) if isinstance(value, kind)])

import cmath, decimal, math
nan = decimal.Decimal("NaN")
print(cmath.sqrt(-4), cmath.sqrt(3 - 4j), cmath.polar(1j), cmath.exp(cmath.pi * 1j), cmath.isclose(1j, 1.1j))
print(nan == nan, math.isnan(nan), math.isclose(decimal.Decimal("0.1"), 0.1))
