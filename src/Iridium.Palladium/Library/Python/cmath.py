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
        raise NotImplementedError("cmath takes finite numbers only here")
    return z
