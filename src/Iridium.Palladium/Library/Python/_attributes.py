# Attributes of built-in objects that are included only if the program mentions them. See OptionalAttributes.cs.
from _sys import calls, globals_at, locals_at, special, variables
from copy import _recipe, _state
from copyreg import __newobj__
from sys import getsizeof


def reduce(target): return _method(target, _reduce)
def reduce_ex(target): return _method(target, _reduce_ex)
def getstate(target): return _method(target, _state)
def sizeof(target): return _method(target, getsizeof)
def tb_frame(target): return _frame_of(target, "traceback", "tb_frame")
def gi_frame(target): return _frame_of(target, "generator", "gi_frame")
def cr_frame(target): return _frame_of(target, "coroutine", "cr_frame")
def ag_frame(target): return _frame_of(target, "async_generator", "ag_frame")


def _method(target, function):
    if isinstance(target, super):
        target = target.__self__
    if target is None:                         # __get__ would not bind it
        return lambda *arguments: function(None, *arguments)
    return function if isinstance(target, type) else function.__get__(target)


def _reduce_ex(self, protocol, /):
    return (special(self, "__reduce__") or _reduce)(self)


def _reduce(self):
    """Serializers need more recipes than `copy` does. Other programs are spared them."""
    if hasattr(type(self), "_member_map_"):    # an enum, whichever type it mixes in
        return type(self), (self._value_,)
    for base in type(self).__mro__:
        if recipe := _recipes.get(f"{base.__module__}.{base.__name__}"):
            return recipe(self)
    if isinstance(recipe := _recipe(self), str):
        raise TypeError(f"cannot pickle {type(self).__name__!r} object")
    return recipe


def _from_fields(names):
    return lambda self: (type(self), tuple([getattr(self, name) for name in names.split()]))


def _from_text(self):
    return type(self), (str(self),)


def _callable(self):
    owner = getattr(self, "__self__", None)
    return self.__name__ if owner is None or type(owner).__name__ == "module" else (getattr, (owner, self.__name__))


_recipes = {
    "builtins.NotImplementedType": repr,
    "builtins.builtin_function_or_method": _callable,
    "builtins.bytearray": lambda self: (type(self), (self.decode("latin-1"), "latin-1"), _state(self)),
    "builtins.ellipsis": repr,
    "builtins.method": _callable,
    "builtins.range": _from_fields("start stop step"),
    "datetime.IsoCalendarDate": lambda self: (tuple, (tuple(self),)),
    "decimal.DecimalTuple": lambda self: (__newobj__, (type(self), *self), None, None, None),
    "fractions.Fraction": _from_fields("numerator denominator"),
    "ipaddress.IPv4Address": _from_fields("_ip"),
    "ipaddress.IPv4Interface": _from_text,
    "ipaddress.IPv4Network": _from_text,
    "ipaddress.IPv6Address": _from_text,
    "ipaddress.IPv6Network": _from_text,
    "random.Random": lambda self: (type(self), (), self.getstate()),
    "re.RegexFlag": _from_fields("value"),
    "time.struct_time": lambda self: (type(self), (tuple(self),)),
    "types.SimpleNamespace": lambda self: (type(self), (), self.__dict__),
}


class frame:
    """A snapshot of a frame's position. Its variables can be read while it is active."""
    __module__ = "builtins"

    def __init__(self, places):
        (self.f_code, self.f_lineno, self._source), *self._callers = places

    @property
    def f_globals(self): return self._namespace(globals_at)
    @property
    def f_locals(self): return self._namespace(locals_at)

    def _namespace(self, find):
        active = calls()
        index = len(active) - len(self._callers) - 1
        if index < 0 or active[index][0] != self.f_code:
            return {}
        found = find(index)
        return module_variables(found) if type(found).__name__ == "module" else found

    @property
    def f_back(self):
        return frame(self._callers) if self._callers else None


def _frame_of(target, kind, attribute):
    if type(target).__name__ != kind:
        raise AttributeError(f"{type(target).__name__!r} object has no attribute {attribute!r}")
    places = calls(target)[-1:]
    return frame(places) if places else None


_views = {}


def module_variables(module):
    if module not in _views:
        _views[module] = _Variables()
        _views[module]._viewed_module = module
    return _views[module]._refreshed()


class _Variables(dict):
    """A view of a module's variable slots. It refreshes when read and forwards writes."""

    def _refreshed(self):
        current = variables(self._viewed_module)
        for name in dict.keys(self) - current.keys():
            dict.__delitem__(self, name)
        dict.update(self, current)
        return self

    def __getitem__(self, name): return variables(self._viewed_module)[name]
    def __contains__(self, name): return name in variables(self._viewed_module)
    def __iter__(self): return iter(variables(self._viewed_module))
    def __len__(self): return len(variables(self._viewed_module))
    def get(self, name, default=None): return variables(self._viewed_module).get(name, default)
    def keys(self): return variables(self._viewed_module).keys()
    def values(self): return variables(self._viewed_module).values()
    def items(self): return variables(self._viewed_module).items()
    def copy(self): return variables(self._viewed_module)

    def __setitem__(self, name, value):
        setattr(self._viewed_module, name, value)
        dict.__setitem__(self, name, value)

    def __delitem__(self, name):
        self.pop(name)

    def pop(self, name, *default):
        if name in self._refreshed():
            delattr(self._viewed_module, name)
        return dict.pop(self, name, *default)

    def setdefault(self, name, default=None):
        self[name] = self.get(name, default)
        return self[name]

    def update(self, /, *more, **named):
        for name, value in dict(*more, **named).items():
            self[name] = value


_Variables.__name__ = _Variables.__qualname__ = "dict"
_Variables.__module__ = "builtins"
