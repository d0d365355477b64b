from _collections import deque


class Error(Exception):
    pass


error = Error

_nothing = object()
_constants = (type(None), type(...), type(NotImplemented), int, float, bool, complex, str, bytes, type, range, slice,
              property, type(lambda: 0), type(len))
_moving = ("generator", "coroutine", "async_generator", "module", "frame")


def copy(x):
    kind = type(x)
    if kind in _constants or kind in (tuple, frozenset) or isinstance(x, type):
        return x
    if kind in (list, dict, set, bytearray, deque):
        return x.copy()
    if own := getattr(kind, "__copy__", None):
        return own(x)
    return _rebuilt(x, lambda value: value, {})


def deepcopy(x, memo=None, _nil=[]):
    """`memo` holds what was copied already, by id, and keeps the originals, so that no id comes twice."""
    kind = type(x)
    if kind in _constants:
        return x
    if memo is None:
        memo = {}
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
        # A tuple that holds itself was copied meanwhile; one of constants stays what it is.
        result = memo.get(id(x), _nothing)
        if result is _nothing:
            result = x if all([new is old for new, old in zip(items, x)]) else tuple(items)
    elif isinstance(x, type):
        result = x
    elif own := getattr(kind, "__deepcopy__", None):
        result = own(x, memo)
    else:
        result = _rebuilt(x, lambda value: deepcopy(value, memo), memo)
    memo[id(x)] = result
    memo.setdefault(id(memo), []).append(x)
    return result


def replace(obj, /, **changes):
    change = getattr(type(obj), "__replace__", None)
    if change is None:
        raise TypeError(f"replace() does not support {type(obj).__name__} objects")
    return change(obj, **changes)


def _rebuilt(x, copied, memo):
    """A new object of the same class, filled without __init__: built-in content, then attributes."""
    kind = type(x)
    if kind.__name__ in _moving:
        raise TypeError(f"cannot pickle '{kind.__name__}' object")
    if hasattr(kind, "__reduce_ex__") or hasattr(kind, "__reduce__"):
        recipe = x.__reduce_ex__(4) if hasattr(kind, "__reduce_ex__") else x.__reduce__()
        return x if isinstance(recipe, str) else _by_recipe(x, copied, memo, *recipe)
    if hasattr(kind, "__getnewargs__"):
        result = kind.__new__(kind, *[copied(value) for value in x.__getnewargs__()])
    elif kind is type(Error().add_note):
        return kind(x.__func__, copied(x.__self__))
    elif isinstance(x, BaseException):
        result = kind(*[copied(value) for value in x.args])
    elif base := [base for base in (str, int, float, complex, bytes) if isinstance(x, base)]:
        result = kind.__new__(kind, base[0].__add__(x, base[0]()))
    elif isinstance(x, tuple):
        result = tuple.__new__(kind, [copied(value) for value in x])
    elif isinstance(x, frozenset):
        result = kind.__new__(kind, [copied(value) for value in x])
    elif kind in (set, bytearray, deque, object) or hasattr(x, "__dict__") or hasattr(kind, "__slots__"):
        result = kind.__new__(kind)
    elif hasattr(kind, "__next__"):
        raise TypeError(f"cannot copy '{kind.__name__}' object here: use itertools.tee, or a list")
    else:
        return x                               # the library's own, such as a date: it never changes
    memo[id(x)] = result
    if hasattr(kind, "__getstate__"):
        state = x.__getstate__()
    else:
        state = {name: getattr(x, name) for name in _slots(x, kind)} | getattr(x, "__dict__", {}) or None
    _with_state(result, copied(state))
    if isinstance(x, dict):
        for key, value in x.items():
            result[copied(key)] = copied(value)
    elif isinstance(x, set):
        result.update([copied(value) for value in x])
    elif isinstance(x, (list, bytearray, deque)):
        if isinstance(x, deque):
            deque.__init__(result, (), x.maxlen)
        for value in x:
            result.append(copied(value))
    return result


def _by_recipe(x, copied, memo, make, arguments, state=None, items=None, pairs=None):
    result = memo[id(x)] = make(*[copied(value) for value in arguments])
    _with_state(result, copied(state))
    for value in items or ():
        result.append(copied(value))
    for key, value in pairs or ():
        result[copied(key)] = copied(value)
    return result


def _with_state(result, state):
    if state is not None and hasattr(type(result), "__setstate__"):
        result.__setstate__(state)
    elif state:
        slots = _slots(type(result), type(result))
        for name, value in state.items():
            if name in slots or not hasattr(type(result), name):
                object.__setattr__(result, name, value)
            else:
                result.__dict__[name] = value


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
