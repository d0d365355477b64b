# The structural tests of `match` patterns. Each returns the value's parts, or None if it does not match.


def kind_of(value):
    """A value is never both a sequence and a mapping. The nearest base decides."""
    for cls in type(value).__mro__:
        if cls.__module__ in ("builtins", "collections", "collections.abc", "_mapping", "_sequence", "types"):
            if cls.__name__ in ("list", "tuple", "range", "memoryview", "Sequence", "MutableSequence", "deque", "UserList"):
                return "Sequence"
            if cls.__name__ in ("dict", "Mapping", "MutableMapping", "mappingproxy", "UserDict", "ChainMap"):
                return "Mapping"
    for kind in ("Sequence", "Mapping"):
        if isinstance(value, getattr(_module("collections.abc"), kind, ())):
            return kind


def match_sequence(value, count, more):
    cls = type(value)
    if cls is not list and cls is not tuple and (isinstance(value, (str, bytes, bytearray)) or kind_of(value) != "Sequence"):
        return None
    length = len(value) if count or not more else 0
    if length < count or length > count and not more:
        return None
    return value


def match_mapping(value, keys, rest):
    if type(value) is not dict and kind_of(value) != "Mapping":
        return None
    found = []
    for key in keys:
        item = value.get(key, NotImplemented)
        if item is NotImplemented:
            return None
        found.append(item)
    if rest:
        left = dict(value)
        for key in keys:
            del left[key]
        found.append(left)
    return found


def match_class(value, type_, count, names):
    if not isinstance(type_, type):
        raise TypeError("called match pattern must be a class")
    if not isinstance(value, type_):
        return None
    found = []
    if count:
        order = getattr(type_, "__match_args__", None)
        if order is None:
            if count > 1 or not issubclass(type_, (
                    bool, bytearray, bytes, dict, float, frozenset, int, list, set, str, tuple)):
                order = ()
            else:
                found.append(value)
        if order is not None:
            if not isinstance(order, tuple):
                raise TypeError(f"{type_.__name__}.__match_args__ must be a tuple (got {type(order).__name__})")
            if len(order) < count:
                plural = "" if len(order) == 1 else "s"
                raise TypeError(
                    f"{type_.__name__}() accepts {len(order)} positional sub-pattern{plural} ({count} given)")
            names = order[:count] + names
    for name in names:
        if names.count(name) > 1:
            raise TypeError(f"{type_.__name__}() got multiple sub-patterns for attribute {name!r}")
        try:
            found.append(getattr(value, name))
        except AttributeError:
            return None
    return found
