from _records import field, maker, replace_items
from _sys import caller
from keyword import iskeyword


def _renamed(names):
    seen = set()
    for position, name in enumerate(names):
        if not name.isidentifier() or iskeyword(name) or name.startswith("_") or name in seen:
            names[position] = f"_{position}"
        seen.add(name)
    return names


def _check(typename, names, renamed):
    for name in (typename, *names):
        if not name.isidentifier():
            raise ValueError(f"Type names and field names must be valid identifiers: {name!r}")
        if iskeyword(name):
            raise ValueError(f"Type names and field names cannot be a keyword: {name!r}")
    seen = set()
    for name in names:
        if name.startswith("_") and not renamed:
            raise ValueError(f"Field names cannot start with an underscore: {name!r}")
        if name in seen:
            raise ValueError(f"Encountered duplicate field name: {name!r}")
        seen.add(name)


def namedtuple(typename, field_names, *, rename=False, defaults=None, module=None):
    if isinstance(field_names, str):
        field_names = field_names.replace(",", " ").split()
    names = [str(name) for name in field_names]
    typename = str(typename)
    if rename:
        names = _renamed(names)
    _check(typename, names, rename)
    last = () if defaults is None else tuple(defaults)
    if len(last) > len(names):
        raise TypeError("Got more default values than field names")
    fields = tuple(names)
    count = len(fields)
    defaults = dict(zip(fields[count - len(last):], last))
    new = tuple.__new__

    def _make(cls, iterable):
        result = new(cls, iterable)
        if len(result) != count:
            raise TypeError(f"Expected {count} arguments, got {len(result)}")
        return result

    def _replace(self, /, **kwds):
        if (result := replace_items(self, fields, kwds)) is not None:
            return result
        result = self._make([kwds.pop(name, value) for name, value in zip(fields, self)])
        if kwds:
            raise TypeError(f"Got unexpected field names: {list(kwds)!r}")
        return result

    def _asdict(self):
        return dict(zip(self._fields, self))

    def __repr__(self):
        shown = ", ".join([f"{name}={value!r}" for name, value in zip(fields, self)])
        return f"{type(self).__name__}({shown})"

    def __getnewargs__(self):
        return tuple(self)

    members = {
        "__doc__": f"{typename}({', '.join(fields)}{',' * (count == 1)})",
        "__slots__": (),
        "_fields": fields,
        "_field_defaults": defaults,
        "__new__": maker(f"{typename}.__new__", fields, dict(defaults)),
        "_make": classmethod(_make),
        "__replace__": _replace,
        "_replace": _replace,
        "__repr__": __repr__,
        "_asdict": _asdict,
        "__getnewargs__": __getnewargs__,
        "__match_args__": fields,
    }
    for position, name in enumerate(fields):
        members[name] = field(position, f"Alias for field number {position}")
    members["__module__"] = module or caller()
    return type(typename, (tuple,), members)
