# The inverse functions follow Kahan, "Branch Cuts for Complex Elementary Functions"; infinities follow C99, Annex G.
import math
from math import atan2, copysign, e, inf, nan, pi, tau

infj = complex(0, inf)
nanj = complex(0, nan)
_LARGE = 4.4942328371557893e+307               # sums of larger numbers may overflow


def _complex(z):
    return complex(z) if isinstance(z, complex) or hasattr(type(z), "__complex__") else complex(math.ldexp(z, 0))


def _parts(z):
    z = _complex(z)
    return z.real, z.imag


def _times_i(z): return complex(-z.imag, z.real)
def _over_i(z): return complex(z.imag, -z.real)
def _times(factor, other): return copysign(0, factor) * copysign(1, other) if factor == 0 else factor * other


def _in_range(result, argument):
    if isfinite(argument) and not isfinite(result):
        raise OverflowError("math range error")
    return result


def isnan(z, /): return any(map(math.isnan, _parts(z)))
def isinf(z, /): return any(map(math.isinf, _parts(z)))
def isfinite(z, /): return all(map(math.isfinite, _parts(z)))
def phase(z, /): return atan2(*reversed(_parts(z)))
def polar(z, /): return _in_range(math.hypot(*_parts(z)), z), phase(z)
def sin(z, /): return _over_i(sinh(_times_i(_complex(z))))
def cos(z, /): return cosh(_times_i(_complex(z)))
def tan(z, /): return _over_i(tanh(_times_i(_complex(z))))
def asin(z, /): return _over_i(asinh(_times_i(_complex(z))))
def atan(z, /): return _over_i(atanh(_times_i(_complex(z))))
def log10(z, /): return complex(log(z).real / math.log(10), phase(z) / math.log(10))


def rect(r, phi, /):
    r, phi = math.ldexp(r, 0), math.ldexp(phi, 0)
    if math.isnan(phi) and math.isinf(r):
        return complex(inf, nan)
    if not math.isfinite(phi) and (r == 0 or math.isnan(r)):
        return complex(abs(r), abs(r))
    return complex(r * math.cos(phi), _times(math.sin(phi), r))


def exp(z, /):
    x, y = _parts(z)
    if 709 < x < inf:
        half = math.exp(x - 1)
        return _in_range(complex(half * math.cos(y) * e, half * math.sin(y) * e), z)
    return rect(math.exp(x), y) if math.isinf(x) or not math.isinf(y) else complex(math.cos(y if x == x else nan), nan)


def _hyperbolic(x, y, real, imaginary):
    if math.isnan(x) and y != 0:
        return complex(nan, nan)
    if math.isnan(y):
        return complex(inf if math.isinf(x) else _times(real(x), nan) if x else 0.0 if real(x) == 0 else nan, 0.0 if imaginary(x) == 0 else nan)
    step = copysign(1, x) if 709 < abs(x) < inf else 0
    scale = e if step else 1
    return _in_range(complex(math.cos(y) * real(x - step) * scale, _times(math.sin(y), imaginary(x - step)) * scale), complex(x, y))


def sinh(z, /): return _hyperbolic(*_parts(z), math.sinh, math.cosh)
def cosh(z, /): return _hyperbolic(*_parts(z), math.cosh, math.sinh)


def tanh(z, /):
    x, y = _parts(z)
    if math.isnan(x):
        return complex(nan, y if y == 0 else nan)
    if math.isinf(x) and not math.isfinite(y):
        return complex(copysign(1, x), 0)
    if abs(x) > 709:
        return complex(copysign(1, x) if y == y else nan, 4 * math.sin(y) * math.cos(y) * math.exp(-2 * abs(x)))
    tanh_x, tan_y, sech_x = math.tanh(x), math.tan(y), 1 / math.cosh(x)
    denominator = 1 + (tanh_x * tan_y) * (tanh_x * tan_y)
    return complex(tanh_x * (1 + tan_y * tan_y) / denominator, tan_y / denominator * sech_x * sech_x)


def log(z, base=None, /):
    if base is not None:
        numerator, denominator = log(z), log(base)
        return numerator / denominator if denominator else math.log(0)
    small, large = sorted(map(abs, _parts(z)))
    if small > _LARGE or large > _LARGE:
        return complex(math.log(math.hypot(small / 2, large / 2)) + math.log(2), phase(z))
    if 0 < large < 1e-300:
        return complex(math.log(math.hypot(small * 2.0 ** 53, large * 2.0 ** 53)) - 53 * math.log(2), phase(z))
    length = math.hypot(small, large)
    # Near the unit circle, the distance from it is more precise than the magnitude.
    is_near = 0.71 <= length <= 1.73
    return complex(math.log1p((large - 1) * (large + 1) + small * small) / 2 if is_near else math.log(length), phase(z))


def sqrt(z, /):
    x, y = _parts(z)
    if math.isinf(y):
        return complex(inf, y)
    if math.isinf(x):
        larger, smaller = inf, abs(y) * 0
    elif max(abs(x), abs(y)) < 1e-300:
        larger = math.sqrt(abs(x) * 2.0 ** 107 + math.hypot(x * 2.0 ** 107, y * 2.0 ** 107)) / 2.0 ** 54
        smaller = larger and abs(y) / (2 * larger)
    else:
        larger = 2 * math.sqrt(abs(x) / 8 + math.hypot(x / 8, y / 8))
        smaller = abs(y) / (2 * larger)
    real, imaginary = (larger, smaller) if x >= 0 else (smaller, larger)
    return complex(real, copysign(imaginary, y))


def _log_of_double(x, y):
    """log(2|z|), which is what the inverse functions approach for large arguments; None for other arguments."""
    if abs(x) > _LARGE or abs(y) > _LARGE:
        return math.log(math.hypot(x / 2, y / 2)) + 2 * math.log(2)


def acos(z, /):
    x, y = _parts(z)
    if size := _log_of_double(x, y):
        return complex(atan2(abs(y), x), -copysign(size, y))
    if x == 0 and math.isnan(y):
        return complex(pi / 2, nan)
    below, above = sqrt(complex(1 - x, -y)), sqrt(complex(1 + x, y))
    return complex(2 * atan2(below.real, above.real), math.asinh(above.real * below.imag - above.imag * below.real))


def acosh(z, /):
    x, y = _parts(z)
    if size := _log_of_double(x, y):
        return complex(size, atan2(y, x))
    below, above = sqrt(complex(x - 1, y)), sqrt(complex(x + 1, y))
    return complex(math.asinh(below.real * above.real + below.imag * above.imag), 2 * atan2(below.imag, above.real))


def asinh(z, /):
    x, y = _parts(z)
    if size := _log_of_double(x, y):
        return complex(copysign(size, x), atan2(y, abs(x)))
    if math.isnan(x) and y == 0:
        return complex(nan, y)
    above, below = sqrt(complex(1 + y, -x)), sqrt(complex(1 - y, x))
    return complex(math.asinh(above.real * below.imag - below.real * above.imag),
                   atan2(y, above.real * below.real - above.imag * below.imag))


def atanh(z, /):
    x, y = _parts(z)
    if x < 0:
        return -atanh(complex(-x, -y))
    if x > 1e153 or abs(y) > 1e153:
        half = math.hypot(x / 2, y / 2)
        return complex(copysign(0, x) if math.isinf(half) else x / 4 / half / half, copysign(pi / 2, y) if y == y else nan)
    if x == 1 and abs(y) < 1e-153:
        return complex(-math.log(math.sqrt(abs(y)) / math.sqrt(math.hypot(y, 2))), copysign(atan2(2, -abs(y)) / 2, y))
    return complex(x and math.log1p(4 * x / ((1 - x) * (1 - x) + y * y)) / 4, -atan2(-2 * y, (1 - x) * (1 + x) - y * y) / 2)


def isclose(a, b, *, rel_tol=1e-09, abs_tol=0.0):
    a, b = _complex(a), _complex(b)
    if rel_tol < 0 or abs_tol < 0:
        raise ValueError("tolerances must be non-negative")
    return a == b or isfinite(a) and isfinite(b) and abs(a - b) <= max(rel_tol * max(abs(a), abs(b)), abs_tol)
