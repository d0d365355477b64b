from _operator import attrgetter, itemgetter

abs = abs


def add(a, b): return a + b
def sub(a, b): return a - b
def mul(a, b): return a * b
def truediv(a, b): return a / b
def floordiv(a, b): return a // b
def mod(a, b): return a % b
def pow(a, b): return a ** b
def matmul(a, b): return a @ b
def lshift(a, b): return a << b
def rshift(a, b): return a >> b
def and_(a, b): return a & b
def or_(a, b): return a | b
def xor(a, b): return a ^ b
def neg(a): return -a
def pos(a): return +a
def invert(a): return ~a
def inv(a): return ~a


def lt(a, b): return a < b
def le(a, b): return a <= b
def eq(a, b): return a == b
def ne(a, b): return a != b
def ge(a, b): return a >= b
def gt(a, b): return a > b
def is_(a, b): return a is b
def is_not(a, b): return a is not b
def not_(a): return not a
def truth(a): return bool(a)


def contains(a, b): return b in a
def getitem(a, b): return a[b]
def call(function, /, *args, **kwargs): return function(*args, **kwargs)


def setitem(a, b, c):
    a[b] = c


def delitem(a, b):
    del a[b]


def iadd(a, b):
    a += b
    return a

def isub(a, b):
    a -= b
    return a

def imul(a, b):
    a *= b
    return a

def itruediv(a, b):
    a /= b
    return a

def ifloordiv(a, b):
    a //= b
    return a

def imod(a, b):
    a %= b
    return a

def ipow(a, b):
    a **= b
    return a

def imatmul(a, b):
    a @= b
    return a

def ilshift(a, b):
    a <<= b
    return a

def irshift(a, b):
    a >>= b
    return a

def iand(a, b):
    a &= b
    return a

def ior(a, b):
    a |= b
    return a

def ixor(a, b):
    a ^= b
    return a


def concat(a, b):
    if not hasattr(a, "__getitem__"):
        raise TypeError(f"'{type(a).__name__}' object can't be concatenated")
    return a + b


def iconcat(a, b):
    if not hasattr(a, "__getitem__"):
        raise TypeError(f"'{type(a).__name__}' object can't be concatenated")
    a += b
    return a


def index(a):
    return range(a).stop


def countOf(items, value):
    return sum([item is value or item == value for item in items])


def indexOf(items, value):
    for position, item in enumerate(items):
        if item is value or item == value:
            return position
    raise ValueError("sequence.index(x): x not in sequence")


def length_hint(items, default=0):
    if hasattr(type(items), "__len__"):
        return len(items)
    try:
        hint = items.__length_hint__() if hasattr(items, "__length_hint__") else default
    except TypeError:
        return default
    return default if hint is NotImplemented else hint


class methodcaller:
    def __init__(self, /, *args, **kwargs):
        if not args:
            raise TypeError("methodcaller needs at least one argument, the method name")
        if not isinstance(args[0], str):
            raise TypeError("method name must be a string")
        self._name, *self._args = args
        self._kwargs = kwargs

    def __call__(self, value, /):
        method = getattr(value, self._name)
        return method(*self._args, **self._kwargs) if self._args or self._kwargs else method()

    def __repr__(self):
        parts = [repr(value) for value in (self._name, *self._args)]
        parts += [f"{name}={value!r}" for name, value in self._kwargs.items()]
        return f"operator.methodcaller({', '.join(parts)})"


__lt__, __le__, __eq__, __ne__, __ge__, __gt__ = lt, le, eq, ne, ge, gt
__add__, __sub__, __mul__, __truediv__, __floordiv__, __mod__, __pow__ = add, sub, mul, truediv, floordiv, mod, pow
__lshift__, __rshift__, __matmul__, __pos__, __abs__, __invert__, __inv__, __index__ = lshift, rshift, matmul, pos, abs, invert, inv, index
__setitem__, __delitem__, __concat__, __iconcat__, __call__ = setitem, delitem, concat, iconcat, call
__iadd__, __isub__, __imul__, __itruediv__, __ifloordiv__, __imod__, __ipow__ = iadd, isub, imul, itruediv, ifloordiv, imod, ipow
__iand__, __ior__, __ixor__, __ilshift__, __irshift__, __imatmul__ = iand, ior, ixor, ilshift, irshift, imatmul
__and__, __or__, __xor__, __not__, __neg__, __getitem__, __contains__ = and_, or_, xor, not_, neg, getitem, contains
