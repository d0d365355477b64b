# What the patterns of `match` ask of a value: None if it does not fit, else its parts.


def is_made_of(value, names):
    for cls in type(value).__mro__:
        if cls.__name__ in names and cls.__module__ in (
                "collections", "collections.abc", "_mapping", "_sequence", "types"):
            return True
    known = _module("collections.abc")
    return isinstance(value, getattr(known, names[0], ()))


def match_sequence(value, count, more):
    if isinstance(value, (str, bytes, bytearray)):
        return None
    if not isinstance(value, (list, tuple, range, memoryview)) and not is_made_of(value, ("Sequence", "deque", "UserList")):
        return None
    length = len(value)
    if length < count or length > count and not more:
        return None
    return value


def match_mapping(value, keys, rest):
    if not isinstance(value, dict) and not is_made_of(value, ("Mapping", "mappingproxy", "UserDict", "ChainMap")):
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
