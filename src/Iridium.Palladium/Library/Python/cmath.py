# The functions whose last digit follows from `math` alone.
import math
from math import e, inf, nan, pi, tau

infj = complex(0, inf)
nanj = complex(0, nan)


def isnan(z, /): return math.isnan(z.real) or math.isnan(z.imag)
def isinf(z, /): return math.isinf(z.real) or math.isinf(z.imag)
def isfinite(z, /): return not isnan(z) and not isinf(z)
def phase(z, /): return math.atan2(z.imag, z.real)
def polar(z, /): return abs(complex(z)), phase(z)
def rect(r, phi, /): return complex(_finite(r) * math.cos(phi), r * math.sin(phi))
def exp(z, /): return rect(math.exp(_finite(z).real), z.imag)
def sin(z, /): return complex(math.sin(_finite(z).real) * math.cosh(z.imag), math.cos(z.real) * math.sinh(z.imag))
def cos(z, /): return complex(math.cos(_finite(z).real) * math.cosh(z.imag), -math.sin(z.real) * math.sinh(z.imag))
def sinh(z, /): return complex(math.sinh(_finite(z).real) * math.cos(z.imag), math.cosh(z.real) * math.sin(z.imag))
def cosh(z, /): return complex(math.cosh(_finite(z).real) * math.cos(z.imag), math.sinh(z.real) * math.sin(z.imag))
def log10(z, /): return complex(log(z).real / math.log(10), phase(z) / math.log(10))


def log(z, base=None, /):
    if base is not None:
        return log(z) / log(base)
    small, large = sorted([abs(_finite(z).real), abs(z.imag)])
    # Near the unit circle the distance from it has more digits than the length.
    is_near = 0.71 <= abs(z) <= 1.73
    return complex(math.log1p((large - 1) * (large + 1) + small * small) / 2 if is_near else math.log(abs(z)), phase(z))


def isclose(a, b, *, rel_tol=1e-09, abs_tol=0.0):
    if rel_tol < 0 or abs_tol < 0:
        raise ValueError("tolerances must be non-negative")
    return a == b or isfinite(a) and isfinite(b) and abs(a - b) <= max(rel_tol * max(abs(a), abs(b)), abs_tol)


def sqrt(z, /):
    z = complex(_finite(z))
    larger = math.sqrt(abs(z.real) / 2 + abs(z) / 2)
    smaller = larger and abs(z.imag) / (2 * larger)
    real, imag = (larger, smaller) if z.real >= 0 else (smaller, larger)
    return complex(real, math.copysign(imag, z.imag))


def _finite(z):
    if not isfinite(z):
        raise NotImplementedError("cmath takes finite numbers only in Iridium")
    return z
