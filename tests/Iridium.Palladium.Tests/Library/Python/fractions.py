# Exact quotients, with whole numbers, floats and decimals beside them.
import math
from decimal import Decimal
from fractions import Fraction

third = Fraction(1, 3)
print(third, [third], Fraction("-1.25"), Fraction(" 3/4 "), Fraction(0.5), Fraction(Decimal("0.1")), Fraction(6, -4))
print(third + 1, third - third, 2 * third, third / 4, 1 / third, third ** 2, third ** -1, -third, abs(-third))
print(third + 0.5, 7 // Fraction(2), Fraction(7, 2) % 1, divmod(Fraction(7, 2), 1), Fraction(4) ** Fraction(1, 2))
print(third < 0.34, third == Fraction(2, 6), Fraction(1, 2) == 0.5, {Fraction(2): "two"}[2], hash(Fraction(1, 2)) == hash(0.5))
print(round(Fraction(5, 2)), round(third, 2), math.floor(-third), math.ceil(third), int(Fraction(-7, 2)), float(third))
print(Fraction(math.pi).limit_denominator(100), f"{third:.3f} {third:>8} {Fraction(2, 3):.1%}", sum([third] * 3))
for wrong in (lambda: Fraction(1, 0), lambda: Fraction("x"), lambda: third / 0, lambda: third + "a", lambda: Fraction(1.5, 2)):
    try:
        wrong()
    except (ZeroDivisionError, ValueError, TypeError) as error:
        print(type(error).__name__, error)
