import _current
from _mapping import MappingMethods
from _types import GenericAlias

_unset = object()


class _Missing:
    def __repr__(self): return "<Token.MISSING>"


class Context(MappingMethods):
    __module__ = "_contextvars"

    def __init__(self):
        self._is_entered = False
        self._holder = _current.Variables({})

    def __len__(self): return len(self._holder.values)
    def __iter__(self): return iter(self._holder.values)

    def __getitem__(self, key):
        if not isinstance(key, ContextVar):
            raise TypeError(f"a ContextVar key was expected, got {key!r}")
        return self._holder.values[key]

    def copy(self): return _context_of(self._holder)

    def run(self, callable, /, *args, **kwargs):
        if self._is_entered:
            raise RuntimeError(f"cannot enter context: {self!r} is already entered")
        outer, self._is_entered = _current.switch(self._holder), True
        try:
            return callable(*args, **kwargs)
        finally:
            _current.switch(outer)
            self._is_entered = False


def _context_of(holder):
    context = Context()
    context._holder = holder.copy()
    return context


def copy_context():
    return _context_of(_current.variables)


class Token:
    __module__ = "_contextvars"
    __class_getitem__ = classmethod(GenericAlias)
    __hash__ = None
    MISSING = _Missing()
    var = property(lambda self: self._var)
    old_value = property(lambda self: self._old_value)

    def __init__(self, *args, **kwargs):
        raise RuntimeError("Tokens can only be created by ContextVars")

    def __repr__(self):
        return f"<Token{' used' * self._is_used} var={self._var!r} at {id(self):#x}>"


class ContextVar:
    __module__ = "_contextvars"
    __class_getitem__ = classmethod(GenericAlias)
    __slots__ = "_name", "_default"
    name = property(lambda self: self._name)

    def __init__(self, name, /, *, default=_unset):
        if not isinstance(name, str):
            raise TypeError("context variable name must be a str")
        self._name, self._default = name, default

    def get(self, default=_unset, /):
        value = _current.variables.values.get(self, self._default if default is _unset else default)
        if value is _unset:
            raise LookupError(self)
        return value

    def set(self, value, /):
        holder = _current.own()
        token = object.__new__(Token)
        token._var, token._holder, token._is_used = self, holder, False
        token._old_value = holder.values.get(self, Token.MISSING)
        holder.values = {**holder.values, self: value}
        return token

    def reset(self, token, /):
        if not isinstance(token, Token):
            raise TypeError(f"expected an instance of Token, got {token!r}")
        if token._is_used:
            raise RuntimeError(f"{token!r} has already been used once")
        if token._var is not self:
            raise ValueError(f"{token!r} was created by a different ContextVar")
        if token._holder is not _current.variables:
            raise ValueError(f"{token!r} was created in a different Context")
        values = {**token._holder.values, self: token._old_value}
        if token._old_value is Token.MISSING:
            del values[self]
        token._holder.values, token._is_used = values, True

    def __repr__(self):
        default = "" if self._default is _unset else f" default={self._default!r}"
        return f"<ContextVar name={self._name!r}{default} at {id(self):#x}>"
