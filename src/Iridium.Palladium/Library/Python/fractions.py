from decimal import Context, Decimal
from math import gcd
from numbers import Rational


_new = object.__new__


def _made(numerator, denominator):
    """Creates a fraction in lowest terms with a positive denominator."""
    if denominator == 0:
        raise ZeroDivisionError(f"Fraction({numerator}, 0)")
    shared = gcd(numerator, denominator)
    if denominator < 0:
        shared = -shared
    result = _new(Fraction)
    result._numerator = numerator // shared
    result._denominator = denominator // shared
    return result


def _reduced(numerator, denominator):
    """Creates a fraction from terms that are known to be lowest, with a positive denominator."""
    result = _new(Fraction)
    result._numerator = numerator
    result._denominator = denominator
    return result


# These cancel factors between the operands (Knuth, section 4.5.1). That takes linear time if one is small, and reducing the result does not.
def _sum(a, b, c, d):
    shared = gcd(b, d)
    if shared == 1:
        return _reduced(a * d + c * b, b * d)
    b //= shared
    top = a * (d // shared) + c * b
    shared = gcd(top, shared)
    return _reduced(top // shared, b * (d // shared))


def _product(a, b, c, d):
    first, second = gcd(a, d), gcd(c, b)
    return _reduced(a // first * (c // second), b // second * (d // first))


def _quotient(a, b, c, d):
    return _product(a, b, d, c) if c > 0 else _product(a, b, -d, -c) if c else _made(1, 0)


def _digits(text):
    return text.replace("_", "").isdecimal() and not (text.startswith("_") or text.endswith("_") or "__" in text)


def _parse(text):
    """Parses `3/4`, `-1.5` or `2e-3`, with optional surrounding spaces."""
    stripped = text.strip()
    number = stripped[1:] if stripped[:1] in ("+", "-") else stripped
    sign = -1 if stripped.startswith("-") else 1
    top, slash, bottom = number.partition("/")
    if slash:
        if _digits(top.rstrip()) and _digits(bottom.lstrip()):
            return sign * int(top), int(bottom)
    else:
        number, e, exponent = number.replace("E", "e").partition("e")
        whole, _, decimals = number.partition(".")
        power = exponent[1:] if exponent[:1] in ("+", "-") else exponent
        if (whole or decimals) and all([not part or _digits(part) for part in (whole, decimals)]) and (
                _digits(power) if e else True):
            decimals = decimals.replace("_", "")
            scale = int(exponent or 0) - len(decimals)
            number = sign * int((whole or "0") + decimals)
            return (number * 10 ** scale, 1) if scale >= 0 else (number, 10 ** -scale)
    raise ValueError(f"Invalid literal for Fraction: {text!r}")


def _exactly(name, exact, rough, others=(float,)):
    """Creates an operator and its reflection: exact for fractions and integers, approximate for other types."""
    def forward(a, b):
        if type(b) is Fraction:
            return exact(a._numerator, a._denominator, b._numerator, b._denominator)
        if type(b) is int:
            return exact(a._numerator, a._denominator, b, 1)
        if isinstance(b, (int, Fraction)):
            return exact(a.numerator, a.denominator, b.numerator, b.denominator)
        return rough(float(a), b) if isinstance(b, others) else NotImplemented

    def reverse(b, a):
        if isinstance(a, int):
            return exact(a, 1, b.numerator, b.denominator)
        return rough(a, float(b)) if isinstance(a, others) else NotImplemented

    forward.__name__ = f"__{name}__"
    reverse.__name__ = f"__r{name}__"
    return forward, reverse


def _compare(compare):
    def method(a, b):
        if type(b) is Fraction:
            return compare(a._numerator * b._denominator, b._numerator * a._denominator)
        if type(b) is int:
            return compare(a._numerator, b * a._denominator)
        if isinstance(b, (int, Fraction)):
            return compare(a._numerator * b.denominator, b.numerator * a._denominator)
        if isinstance(b, Decimal):
            return compare(a, Fraction(b)) if b.is_finite() else compare(0, b)
        if not isinstance(b, float):
            return NotImplemented
        if b != b or b in (float("inf"), float("-inf")):
            return compare(0.0, b)
        return compare(a, Fraction(b))
    return method


class Fraction(Rational):
    __slots__ = ("_numerator", "_denominator")

    def __new__(cls, numerator=0, denominator=None):
        if type(numerator) is int and (denominator is None or type(denominator) is int):
            made = _made(numerator, 1 if denominator is None else denominator)
        elif denominator is not None:
            if not isinstance(numerator, (int, Fraction)) or not isinstance(denominator, (int, Fraction)):
                raise TypeError("both arguments should be Rational instances")
            top = numerator.numerator * denominator.denominator
            made = _made(top, numerator.denominator * denominator.numerator)
        elif isinstance(numerator, str):
            made = _made(*_parse(numerator))
        elif isinstance(numerator, (int, float, Decimal, Fraction)):
            made = _reduced(*numerator.as_integer_ratio())
        else:
            raise TypeError("argument should be a string or a Rational instance")
        if cls is Fraction:
            return made
        result = object.__new__(cls)
        result._numerator, result._denominator = made._numerator, made._denominator
        return result

    numerator = property(lambda self: self._numerator)
    denominator = property(lambda self: self._denominator)

    @classmethod
    def from_float(cls, f):
        if not isinstance(f, (int, float)):
            raise TypeError(f"{cls.__name__}.from_float() only takes floats, not {f!r} ({type(f).__name__})")
        return cls(f)

    @classmethod
    def from_decimal(cls, dec):
        return cls(dec)

    def as_integer_ratio(self):
        return self._numerator, self._denominator

    def is_integer(self):
        return self._denominator == 1

    def limit_denominator(self, max_denominator=1000000):
        """Expands the continued fraction. The last step can be a semiconvergent."""
        if max_denominator < 1:
            raise ValueError("max_denominator should be at least 1")
        if self._denominator <= max_denominator:
            return Fraction(self)
        before, now = (0, 1), (1, 0)
        top, bottom = self._numerator, self._denominator
        while True:
            whole = top // bottom
            size = before[1] + whole * now[1]
            if size > max_denominator:
                break
            before, now = now, (before[0] + whole * now[0], size)
            top, bottom = bottom, top - whole * bottom
        steps = (max_denominator - before[1]) // now[1]
        part = before[0] + steps * now[0], before[1] + steps * now[1]
        return _made(*now) if 2 * bottom * part[1] <= self._denominator else _made(*part)

    def __repr__(self):
        return f"{type(self).__name__}({self._numerator}, {self._denominator})"

    def __str__(self):
        return str(self._numerator) if self._denominator == 1 else f"{self._numerator}/{self._denominator}"

    def __format__(self, spec):
        kind = spec[-1:]
        if kind in ("f", "F", "%"):
            digits = spec[:-1].rpartition(".")[2] if "." in spec else "6"
            scaled = round(self * 10 ** (int(digits) + 2 * (kind == "%")))
            return format(Decimal(f"{'-' * (self < 0)}{abs(scaled)}E-{int(digits) + 2 * (kind == '%')}"), spec)
        if kind in ("e", "E", "g", "G"):
            return self._format_digits(spec[:-1], kind)
        return self._format_plain(spec)

    def _format_digits(self, spec, kind):
        """Formats like a float, but exactly. The integer part is formatted as an int."""
        layout, _, places = spec.rpartition(".") if spec.rstrip("0123456789").endswith(".") else (spec, "", "6")
        count = int(places) + 1 if kind in "eE" else int(places) or 1
        rounded = Context(count, "ROUND_HALF_EVEN", traps=[]).divide(abs(self._numerator), self._denominator)
        digits, power = "".join(map(str, rounded.as_tuple().digits)).ljust(count, "0"), rounded.adjusted()
        if kind in "eE" or not -4 <= power < count:
            point, ending = 1, f"{'e' if kind in 'eg' else 'E'}{power:+03}"
        else:
            digits, point, ending = "0" * -power + digits, max(power, 0) + 1, ""
        start = 2 if layout[1:2] in tuple("<>=^") else 1 if layout[:1] in tuple("<>=^") else 0
        align, flags, grouping = layout[:start], layout[start:].rstrip(",_"), layout[-1:] * layout.endswith((",", "_"))
        width = flags.lstrip("+- z#")
        rest = digits[point:] if kind in "eE" or "#" in flags else digits[point:].rstrip("0")
        ending = "." * bool(rest or "#" in flags) + rest + ending
        sign = "-" if self < 0 else flags[:1] * flags.startswith(("+", " "))
        room = max(1, int(width or 0) - len(sign + ending))
        if align.endswith("="):
            return sign + format(int(digits[:point]), f"{align[:-1]}>{room}{grouping}") + ending
        whole = format(int(digits[:point]), f"0{room}{grouping}" if width.startswith("0") else grouping)
        return format(sign + whole + ending, f"{align or '>'}{int(width or 1)}")

    def _format_plain(self, spec):
        """Supports fill, alignment, sign, `#` to show a denominator of 1, width and grouping."""
        rest = spec
        fill, align = " ", ">"
        if spec[1:2] in ("<", ">", "^", "="):
            fill, align, rest = spec[0], spec[1], spec[2:]
        elif spec[:1] in ("<", ">", "^", "="):
            align, rest = spec[0], spec[1:]
        sign, rest = (rest[0], rest[1:]) if rest[:1] in ("+", "-", " ") and rest else ("-", rest)
        both, rest = rest.startswith("#"), rest.removeprefix("#")
        grouping, width = (rest[-1], rest[:-1]) if rest[-1:] in (",", "_") and rest else ("", rest)
        if width and (not width.isdecimal() or width[0] == "0" != width):
            raise ValueError(f"Invalid format specifier {spec!r} for object of type {type(self).__name__!r}")
        text = format(self._numerator, f"{sign}{grouping}")
        if both or self._denominator != 1:
            text += f"/{format(self._denominator, grouping)}"
        if align == "=":
            digits = text.lstrip("+- ")
            return text.removesuffix(digits) + fill * (int(width or 0) - len(text)) + digits
        return format(text, f"{fill}{align}{width}")

    __add__, __radd__ = _exactly(
        "add", _sum, lambda a, b: a + b, (float, complex))
    __sub__, __rsub__ = _exactly(
        "sub", lambda a, b, c, d: _sum(a, b, -c, d), lambda a, b: a - b, (float, complex))
    __mul__, __rmul__ = _exactly(
        "mul", _product, lambda a, b: a * b, (float, complex))
    __truediv__, __rtruediv__ = _exactly(
        "truediv", _quotient, lambda a, b: a / b, (float, complex))
    __floordiv__, __rfloordiv__ = _exactly(
        "floordiv", lambda a, b, c, d: a * d // (b * c), lambda a, b: a // b)
    __mod__, __rmod__ = _exactly(
        "mod", lambda a, b, c, d: _made(a * d % (b * c), b * d), lambda a, b: a % b)
    __divmod__, __rdivmod__ = _exactly(
        "divmod", lambda a, b, c, d: (a * d // (b * c), _made(a * d % (b * c), b * d)), lambda a, b: divmod(a, b))

    def __pow__(self, power, modulo=None):
        if isinstance(power, (int, Fraction)) and power.denominator == 1:
            power = power.numerator
            if power >= 0:
                return _reduced(self._numerator ** power, self._denominator ** power)
            return _made(self._denominator ** -power, self._numerator ** -power)
        if isinstance(power, Fraction):
            power = float(power)
        return float(self) ** power if isinstance(power, (float, complex)) else NotImplemented

    def __rpow__(self, base, modulo=None):
        if self._denominator == 1 and self._numerator >= 0:
            return base ** self._numerator
        return Fraction(base) ** self if isinstance(base, int) else base ** float(self)

    def __neg__(self): return _reduced(-self._numerator, self._denominator)
    def __pos__(self): return _reduced(self._numerator, self._denominator)
    def __abs__(self): return _reduced(abs(self._numerator), self._denominator)
    def __bool__(self): return self._numerator != 0
    def __float__(self): return self._numerator / self._denominator
    def __int__(self): return self.__trunc__()
    def __complex__(self): return complex(float(self))
    def __floor__(self): return self._numerator // self._denominator
    def __ceil__(self): return -(-self._numerator // self._denominator)
    def __trunc__(self): return self.__floor__() if self._numerator >= 0 else self.__ceil__()

    def __round__(self, ndigits=None):
        if ndigits is not None:
            shift = 10 ** abs(ndigits)
            return Fraction(round(self * shift), shift) if ndigits > 0 else Fraction(round(self / shift) * shift)
        whole, rest = divmod(self._numerator, self._denominator)
        twice = 2 * rest - self._denominator
        return whole + (twice > 0 or twice == 0 and whole % 2)

    def __hash__(self):
        """Matches the hash of an equal int or float. Numbers are hashed modulo this prime."""
        if self._denominator == 1:
            return hash(self._numerator)
        prime = (1 << 61) - 1
        if self._denominator % prime == 0:
            result = 314159
        else:
            result = abs(self._numerator) * pow(self._denominator, -1, prime) % prime
        result = result if self._numerator >= 0 else -result
        return -2 if result == -1 else result

    def __eq__(self, other):
        if type(other) is Fraction:
            return self._numerator == other._numerator and self._denominator == other._denominator
        if isinstance(other, (int, Fraction)):
            return self._numerator == other.numerator and self._denominator == other.denominator
        if isinstance(other, float):
            return other - other == 0 and self == Fraction(other)
        if isinstance(other, Decimal):
            return other.is_finite() and self == Fraction(other)
        return not other.imag and self == other.real if isinstance(other, complex) else NotImplemented

    __lt__ = _compare(lambda a, b: a < b)
    __le__ = _compare(lambda a, b: a <= b)
    __gt__ = _compare(lambda a, b: a > b)
    __ge__ = _compare(lambda a, b: a >= b)

    def __copy__(self):
        return self if type(self) is Fraction else type(self)(self._numerator, self._denominator)

    def __deepcopy__(self, memo):
        return Fraction.__copy__(self)
