# References here are strong and callbacks never run: otherwise a replay would depend on the garbage collector.
import operator
from _types import GenericAlias
from collections.abc import MutableMapping, MutableSet

_UNREFERENCEABLE = (int, float, complex, str, bytes, bytearray, tuple, list, dict, range, slice, object, property,
                    type(None), type(...), type(NotImplemented))


def _checked(target):
    kind = type(target)
    is_rejected = kind in _UNREFERENCEABLE or issubclass(kind, (int, bytes, tuple))
    if not is_rejected and "__slots__" in vars(kind):
        is_rejected = all("__weakref__" not in vars(base).get("__slots__", "__weakref__") for base in kind.__mro__[:-1])
    if is_rejected or kind.__module__ == "builtins" and issubclass(kind, BaseException):
        raise TypeError(f"cannot create weak reference to {kind.__name__!r} object")
    return target


class ReferenceType:
    __class_getitem__ = classmethod(GenericAlias)
    __callback__ = property(lambda self: self._callback)

    def __new__(cls, target, callback=None, /, *args, **kwargs):
        reference = object.__new__(cls)
        reference._target, reference._callback = _checked(target), callback
        return reference

    def __init__(self, target, callback=None, /): pass
    def __call__(self): return self._target
    def __hash__(self): return hash(self._target)
    def __copy__(self): return self
    def __deepcopy__(self, memo): return self

    def __eq__(self, other):
        return self._target == other._target if isinstance(other, ReferenceType) else NotImplemented

    def __repr__(self):
        kind = type(self._target)
        name = kind.__qualname__ if kind.__module__ in ("builtins", "__main__") else f"{kind.__module__}.{kind.__qualname__}"
        return f"<weakref at {id(self):#x}; to {name!r} at {id(self._target):#x}>"


ref = ReferenceType


class WeakMethod(ref):
    def __new__(cls, meth, callback=None):
        if not hasattr(meth, "__self__") or not hasattr(meth, "__func__"):
            raise TypeError(f"argument should be a bound method, not {type(meth)}")
        _checked(meth.__self__)
        return super().__new__(cls, meth, callback)

    def __init__(self, meth, callback=None): pass


def _target_of(value):
    return object.__getattribute__(value, "_target") if type(value) in ProxyTypes else value


def _forwarded(function):
    return lambda *operands: function(*map(_target_of, operands))


def _reflected(function):
    return lambda self, other: function(other, _target_of(self))


class ProxyType:
    __hash__ = None

    def __getattribute__(self, name): return getattr(_target_of(self), name)
    def __setattr__(self, name, value): setattr(_target_of(self), name, value)
    def __delattr__(self, name): delattr(_target_of(self), name)
    def __setitem__(self, key, value): _target_of(self)[key] = value
    def __repr__(self): return f"<weakproxy at {id(self):#x}; to {type(_target_of(self)).__name__!r} at {id(_target_of(self)):#x}>"

    __str__, __bytes__, __bool__, __int__, __float__ = map(_forwarded, (str, bytes, bool, int, float))
    __len__, __iter__, __next__, __reversed__, __abs__ = map(_forwarded, (len, iter, next, reversed, abs))

    for _name in "eq ne lt le gt ge getitem delitem contains neg pos invert index".split():
        vars()[f"__{_name}__"] = _forwarded(getattr(operator, f"__{_name}__"))
    for _name in "add sub mul matmul truediv floordiv mod pow lshift rshift and or xor".split():
        vars()[f"__{_name}__"] = _forwarded(getattr(operator, f"__{_name}__"))
        vars()[f"__i{_name}__"] = _forwarded(getattr(operator, f"__i{_name}__"))
        vars()[f"__r{_name}__"] = _reflected(getattr(operator, f"__{_name}__"))


class CallableProxyType(ProxyType):
    def __call__(self, /, *args, **kwargs): return _target_of(self)(*args, **kwargs)


ProxyTypes = ProxyType, CallableProxyType


def proxy(target, callback=None, /):
    made = object.__new__(CallableProxyType if callable(target) else ProxyType)
    object.__setattr__(made, "_target", _checked(target))
    return made


class _Dictionary(MutableMapping):
    def __getitem__(self, key): return self.data[key]
    def __delitem__(self, key): del self.data[key]
    def __len__(self): return len(self.data)
    def __iter__(self): return iter(self.data)
    def __contains__(self, key): return key in self.data
    def __repr__(self): return f"<{type(self).__name__} at {id(self):#x}>"
    def keys(self): return iter(self.data)
    def values(self): return iter(self.data.values())
    def items(self): return iter(self.data.items())
    def popitem(self): return self.data.popitem()
    def clear(self): self.data.clear()
    def copy(self): return type(self)(self.data)
    def __or__(self, other): return type(self)({**self.data, **other})
    def __ror__(self, other): return type(self)({**other, **self.data})

    def __ior__(self, other):
        self.update(other)
        return self

    __copy__ = copy


class WeakValueDictionary(_Dictionary):
    def __init__(self, other=(), /, **kw):
        self.data = {}
        self.update(other, **kw)

    def __setitem__(self, key, value): self.data[key] = _checked(value)
    def itervaluerefs(self): return map(ref, self.data.values())
    def valuerefs(self): return list(self.itervaluerefs())


class WeakKeyDictionary(_Dictionary):
    def __init__(self, dict=None):
        self.data = {}
        self.update(dict or ())

    def __getitem__(self, key): return self.data[_checked(key)]
    def __setitem__(self, key, value): self.data[_checked(key)] = value
    def keyrefs(self): return list(map(ref, self.data))


class WeakSet(MutableSet):
    __module__ = "_weakrefset"

    def __init__(self, data=None):
        self.data = set(map(_checked, () if data is None else data))

    def __contains__(self, item): return item in self.data
    def __iter__(self): return iter(self.data)
    def __len__(self): return len(self.data)
    def __repr__(self): return repr(set(map(ref, self.data)))
    def add(self, item): self.data.add(_checked(item))
    def discard(self, item): self.data.discard(item)
    def copy(self): return type(self)(self.data)
    def update(self, other): self.data.update(map(_checked, other))
    def union(self, other): return type(self)(self.data.union(other))
    def intersection(self, other): return type(self)(self.data.intersection(other))
    def difference(self, other): return type(self)(self.data.difference(other))
    def symmetric_difference(self, other): return type(self)(self.data.symmetric_difference(other))
    def intersection_update(self, other): self.data.intersection_update(other)
    def difference_update(self, other): self.data.difference_update(other)
    def symmetric_difference_update(self, other): self.data.symmetric_difference_update(map(_checked, other))
    def issubset(self, other): return self.data.issubset(other)
    def issuperset(self, other): return self.data.issuperset(other)


class finalize:
    """Runs only when the program calls it."""

    def __init__(self, obj, func, /, *args, **kwargs):
        self._pending = _checked(obj), func, args, kwargs

    atexit = True
    alive = property(lambda self: self._pending is not None)

    def peek(self): return self._pending

    def detach(self):
        pending, self._pending, self.atexit = self._pending, None, False
        return pending

    def __call__(self, _=None):
        if pending := self.detach():
            return pending[1](*pending[2], **pending[3])

    def __repr__(self):
        state = f"for {type(self._pending[0]).__name__!r} at {id(self._pending[0]):#x}" if self._pending else "dead"
        return f"<{type(self).__name__} object at {id(self):#x}; {state}>"
