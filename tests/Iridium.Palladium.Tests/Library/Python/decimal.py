import math
from decimal import ROUND_HALF_UP, Context, Decimal, DecimalException, DivisionByZero, FloatOperation, Inexact, localcontext
from fractions import Fraction


def attempt(action):
    try:
        return action()
    except Exception as error:
        return f"{type(error).__name__}: {error}"


with localcontext(rounding=ROUND_HALF_UP, traps=[FloatOperation]):
    print(round(Decimal("2.25"), 1), attempt(lambda: Decimal(0.1)))
print(attempt(lambda: Decimal("3.214").quantize(Decimal("0.01"), context=Context(traps=[Inexact]))))
short = Context(prec=3)
print(short.divide(2, 3), short.flags[Inexact], short.create_decimal_from_float(math.pi), attempt(lambda: short.add("1", 1)))
print(issubclass(DivisionByZero, DecimalException), attempt(lambda: 100 ** Decimal("1e40")), Decimal("1200.00").normalize())
print(math.fsum([Decimal("0.1"), Fraction(1, 3)]), math.sumprod([Decimal("1.1")], [2]), Decimal(1) < Fraction(3, 2))
