from _collections import copy_plain, deque
from copyreg import __newobj__, __newobj_ex__, dispatch_table
from _records import assign, plain_state
from _sys import copy_iterator, special


class Error(Exception):
    pass


error = Error

_nothing = object()
_constants = {str, int, float, bool, type(None), type(...), type(NotImplemented), complex, bytes, type, range,
              property, type(lambda: 0), type(len)}
_moving = ("generator", "coroutine", "async_generator", "module", "frame", "traceback", "memoryview", "mappingproxy",
           "property", "dict_keys", "dict_values", "dict_items")


def copy(x):
    kind = type(x)
    if kind is dict or kind is list or kind is set:
        return x.copy()
    if kind in _constants or kind is tuple or kind is frozenset or kind is slice or isinstance(x, type):
        return x
    if kind is bytearray or kind is deque:
        return x.copy()
    if own := getattr(kind, "__copy__", None):
        return own(x)
    return _rebuilt(x, lambda value: value, {})


def deepcopy(x, memo=None, _nil=[]):
    """`memo` maps ids to copies and keeps the originals alive, so that no id is reused."""
    if memo is None:
        if (result := copy_plain(x, _nothing)) is not _nothing:
            return result
        memo = {}
    kind = type(x)
    if kind in _constants:
        return x
    result = memo.get(id(x), _nothing)
    if result is not _nothing:
        return result
    if kind is list:
        result = memo[id(x)] = []
        for item in x:
            result.append(deepcopy(item, memo))
    elif kind is dict:
        result = memo[id(x)] = {}
        for key, value in x.items():
            result[deepcopy(key, memo)] = deepcopy(value, memo)
    elif kind is tuple:
        items = [deepcopy(item, memo) for item in x]
        # A self-referential tuple has been copied by now. A tuple of constants is reused.
        result = memo.get(id(x), _nothing)
        if result is _nothing:
            result = x if all([new is old for new, old in zip(items, x)]) else tuple(items)
    elif isinstance(x, type):
        result = x
    elif own := getattr(kind, "__deepcopy__", None):
        result = own(x, memo)
    else:
        result = _rebuilt(x, lambda value: deepcopy(value, memo), memo)
    if result is not x:
        memo[id(x)] = result
        memo.setdefault(id(memo), []).append(x)
    return result


def replace(obj, /, **changes):
    change = getattr(type(obj), "__replace__", None)
    if change is None:
        raise TypeError(f"replace() does not support {type(obj).__name__} objects")
    return change(obj, **changes)


def _rebuilt(x, copied, memo):
    if iterator := copy_iterator(x):
        return iterator
    if type(x).__module__ in ("datetime", "zoneinfo") and not hasattr(x, "__dict__") and type(x) not in dispatch_table:
        return x                               # immutable, and not of a subclass
    if (state := plain_state(x)) is not None and type(x) not in dispatch_table:
        result = memo[id(x)] = object.__new__(type(x))
        names, values = state
        if not assign(result, names, values := tuple([copied(value) for value in values]), True):
            _set_state(result, dict(zip(names, values)))
        return result
    own = special(x, "__reduce_ex__")
    registered = dispatch_table.get(type(x))
    recipe = own(x, 4) if own and not registered else (registered or special(x, "__reduce__") or _recipe)(x)
    return x if isinstance(recipe, str) else _by_recipe(x, copied, memo, *recipe)


def _by_recipe(x, copied, memo, make, arguments, state=None, items=None, pairs=None):
    result = memo[id(x)] = make(*[copied(value) for value in arguments])
    if state is not None:
        (special(result, "__setstate__") or _set_state)(result, copied(state))
    for value in items or ():
        result.append(copied(value))
    for key, value in pairs or ():
        result[copied(key)] = copied(value)
    return result


def _recipe(x):
    """The default `__reduce__` result: a constructor call, the state, the items and the pairs."""
    kind = type(x)
    for base in kind.__mro__:
        module, recipe = _library_recipes.get(base.__name__, (None, None))
        if recipe and base.__module__ == module:
            return recipe(x, base)
        if base.__name__ in _moving and base.__module__ in ("builtins", "types"):
            raise TypeError(f"cannot pickle '{kind.__name__}' object")
    has_attributes = hasattr(x, "__dict__") or hasattr(kind, "__slots__")
    if kind is type(_recipe.__get__(kind)):
        return kind, (x.__func__, x.__self__)
    if kind is slice:
        return kind, (x.start, x.stop, x.step)
    if isinstance(x, BaseException):
        args, state = x.args, dict(x.__dict__)
        if isinstance(x, OSError) and len(args) == 2 and x.filename is not None:
            args += (x.filename,) if x.filename2 is None else (x.filename, None, x.filename2)
        if isinstance(x, (ImportError, AttributeError)):
            state |= {name: getattr(x, name) for name in ("name", "path") if getattr(x, name, None) is not None}
        return (kind, args, state) if state else (kind, args)
    state = _own_state(x)
    if isinstance(x, (set, frozenset, bytearray)):
        return kind, ([*x],), state
    if isinstance(x, deque):
        return kind, () if x.maxlen is None else ((), x.maxlen), state, iter(x)
    if hasattr(kind, "__getnewargs_ex__"):
        call = __newobj_ex__, (kind, *x.__getnewargs_ex__())
    elif hasattr(kind, "__getnewargs__"):
        call = __newobj__, (kind, *x.__getnewargs__())
    elif isinstance(x, complex):
        call = __newobj__, (kind, x.real, x.imag)
    elif kind is type(None):
        call = __newobj__, (kind,)
    elif base := [base for base in (str, int, float, bytes) if isinstance(x, base)]:
        call = __newobj__, (kind, base[0].__add__(x, base[0]()))
    elif isinstance(x, tuple):
        call = tuple.__new__, (kind, [*x])
    elif has_attributes or kind is object or isinstance(x, (list, dict)):
        call = __newobj__, (kind,)
    elif hasattr(kind, "__next__"):
        raise TypeError(f"cannot copy '{kind.__name__}' object in Iridium: use itertools.tee, or a list")
    else:
        return kind.__name__                   # an immutable library object
    return *call, state, iter(x) if isinstance(x, list) else None, iter(x.items()) if isinstance(x, dict) else None


def _fields(x, base, names):
    """Reads through the base class, because a subclass can redefine a field, as in `days` without the weeks."""
    return tuple([getattr(base, name).__get__(x) for name in names.split()])


def _moment(x, base):
    day = _fields(x, base, "year month day") if base.__name__ == "datetime" else ()
    fields = day + _fields(x, base, "hour minute second microsecond tzinfo")
    return (_second_occurrence, (type(x), *fields)) if x.fold else (type(x), fields)


def _second_occurrence(kind, *fields):
    return kind(*fields, fold=1)


def _timezone(x, base):
    offset, name = x.utcoffset(None), base.__str__(x)
    return type(x), (offset,) if name == str(base(offset)) else (offset, name), None


def _context(x, base):
    signals = [[signal for signal, is_set in signals.items() if is_set] for signals in (x.flags, x.traps)]
    return type(x), (x.prec, x.rounding, x.Emin, x.Emax, x.capitals, x.clamp, *signals)


# The library's types whose value is not in their attributes, or that CPython rebuilds with their constructor.
_library_recipes = {
    "Context": ("decimal", _context),
    "Counter": ("collections", lambda x, base: (type(x), (dict(x),))),
    "Decimal": ("decimal", lambda x, base: (type(x), (base.__str__(x),))),
    "GenericAlias": ("types", lambda x, base: (type(x), (x.__origin__, x.__args__))),
    "JSONDecodeError": ("json.decoder", lambda x, base: (type(x), (x.msg, x.doc, x.pos))),
    "OrderedDict": ("collections", lambda x, base: (type(x), (), _own_state(x), None, iter(x.items()))),
    "ZoneInfo": ("zoneinfo", lambda x, base: (type(x), (x.key,))),
    "date": ("datetime", lambda x, base: (type(x), _fields(x, base, "year month day"))),
    "datetime": ("datetime", _moment),
    "defaultdict": ("collections", lambda x, base: (
        type(x), () if x.default_factory is None else (x.default_factory,), None, None, iter(x.items()))),
    "time": ("datetime", _moment),
    "timedelta": ("datetime", lambda x, base: (type(x), _fields(x, base, "days seconds microseconds"))),
    "timezone": ("datetime", _timezone),
}


def _own_state(x):
    return (special(x, "__getstate__") or _state)(x)


def _state(x):
    attributes = getattr(x, "__dict__", None) or None
    slots = {name: getattr(x, name) for name in _slots(x, type(x))}
    return (attributes, slots) if slots else attributes


def _set_state(result, state):
    attributes, slots = state if isinstance(state, tuple) and len(state) == 2 else (state, None)
    for name, value in dict(attributes or ()).items():
        # An object is faster if its __dict__ has never been accessed.
        if isinstance(name, str) and not hasattr(type(result), name):
            object.__setattr__(result, name, value)
        else:
            result.__dict__[name] = value
    for name, value in dict(slots or ()).items():
        object.__setattr__(result, name, value)


def _slots(x, kind):
    names = []
    for base in kind.__mro__:
        slots = base.__dict__.get("__slots__", ())
        for name in (slots,) if isinstance(slots, str) else slots:
            if name.startswith("__") and not name.endswith("__"):
                name = f"_{base.__name__.lstrip('_')}{name}"
            if name != "__dict__" and hasattr(x, name):
                names.append(name)
    return names
