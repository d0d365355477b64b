from copy import deepcopy
from _operator import attrgetter

from _records import assign, bind, initializer, record_fields, replace_fields
from _sys import caller
from _types import GenericAlias, MappingProxyType
from keyword import iskeyword


class _MISSING_TYPE:
    pass


class _KW_ONLY_TYPE:
    pass


class _FACTORY_TYPE:
    def __repr__(self):
        return "<factory>"


MISSING = _MISSING_TYPE()
KW_ONLY = _KW_ONLY_TYPE()
_FACTORY = _FACTORY_TYPE()


class FrozenInstanceError(AttributeError):
    pass


class _DataclassParams:
    def __init__(self, **options):
        self.__dict__ = options

    def __repr__(self):
        return f"_DataclassParams({','.join([f'{name}={value}' for name, value in self.__dict__.items()])})"


class InitVar:
    def __init__(self, type):
        self.type = type

    def __class_getitem__(cls, type):
        return InitVar(type)

    def __repr__(self):
        return f"dataclasses.InitVar[{self.type.__name__ if isinstance(self.type, type) else repr(self.type)}]"


class Field:
    __class_getitem__ = classmethod(GenericAlias)

    def __init__(self, default, default_factory, init, repr, hash, compare, metadata, kw_only):
        self.name = None
        self.type = None
        self.default = default
        self.default_factory = default_factory
        self.init = init
        self.repr = repr
        self.hash = hash
        self.compare = compare
        self.metadata = MappingProxyType({} if metadata is None else metadata)
        self.kw_only = kw_only
        self._field_type = None

    def __set_name__(self, owner, name):
        if hasattr(type(self.default), "__set_name__"):
            self.default.__set_name__(owner, name)

    def __repr__(self):
        shown = [f"{name}={value if name == '_field_type' else repr(value)}" for name, value in self.__dict__.items()]
        return f"Field({','.join(shown)})"


def field(*, default=MISSING, default_factory=MISSING, init=True, repr=True, hash=None, compare=True, metadata=None,
          kw_only=MISSING):
    if default is not MISSING and default_factory is not MISSING:
        raise ValueError("cannot specify both default and default_factory")
    return Field(default, default_factory, init, repr, hash, compare, metadata, kw_only)


def dataclass(cls=None, /, *, init=True, repr=True, eq=True, order=False, unsafe_hash=False, frozen=False,
              match_args=True, kw_only=False, slots=False, weakref_slot=False):
    if order and not eq:
        raise ValueError("eq must be true if order is true")
    if weakref_slot and not slots:
        raise TypeError("weakref_slot is True but slots is False")

    def wrap(cls):
        fields = _collect(cls, frozen, kw_only)
        own = cls.__dict__
        made = {name: value for name, value in fields.items() if value._field_type == "_FIELD"}.values()
        taken = [item for item in fields.values() if item.init and item._field_type != "_FIELD_CLASSVAR"]
        cls.__dataclass_fields__ = fields
        cls.__dataclass_params__ = _DataclassParams(
            init=init, repr=repr, eq=eq, order=order, unsafe_hash=unsafe_hash, frozen=frozen, match_args=match_args,
            kw_only=kw_only, slots=slots, weakref_slot=weakref_slot)
        if init:
            _set_init(cls, taken, fields, frozen, slots)
        if repr and "__repr__" not in own:
            _set(cls, _make_repr([item.name for item in made if item.repr]), "__repr__")
        compared = tuple([item.name for item in made if item.compare])
        has_hash = own.get("__hash__", MISSING) is not MISSING and not (own["__hash__"] is None and "__eq__" in own)
        if eq and "__eq__" not in own:
            _set(cls, _make_eq(compared), "__eq__")
        if order:
            _set_order(cls, compared)
        if frozen:
            _set_frozen(cls, fields)
        if unsafe_hash and has_hash:
            raise TypeError(f"Cannot overwrite attribute __hash__ in class {cls.__name__}")
        if unsafe_hash or eq and frozen and not has_hash:
            hashed = [item.name for item in made if (item.compare if item.hash is None else item.hash)]
            _set(cls, _make_hash(hashed), "__hash__")
        elif eq and not has_hash:
            cls.__hash__ = None
        if match_args and "__match_args__" not in own:
            cls.__match_args__ = tuple([item.name for item in taken if not item.kw_only])
        if "__replace__" not in own:
            cls.__replace__ = _replaced
        if own.get("__doc__") is None:
            cls.__doc__ = f"{cls.__name__}({', '.join(map(_shown, taken))})"
        if abstract := getattr(cls, "__abstractmethods__", None):
            cls.__abstractmethods__ = frozenset(
                [name for name in abstract if getattr(getattr(cls, name, None), "__isabstractmethod__", False)])
        return _with_slots(cls, [item.name for item in made]) if slots else cls

    return wrap if cls is None else wrap(cls)


def _collect(cls, frozen, kw_only):
    """Returns all fields by name, inherited ones first. Annotations alone determine the fields and their order."""
    fields = {}
    for base in cls.__mro__[:0:-1]:
        inherited = base.__dict__.get("__dataclass_fields__")
        if inherited is not None:
            fields.update(inherited)
            if base.__dataclass_params__.frozen != frozen:
                raise TypeError("cannot inherit frozen dataclass from a non-frozen one" if frozen else
                                "cannot inherit non-frozen dataclass from a frozen one")
    annotations = cls.__dict__.get("__annotations__", {})
    is_marked = False
    for name, hint in annotations.items():
        kind = _kind(hint)
        if kind == "_KW_ONLY":
            if is_marked:
                raise TypeError(f"{name!r} is KW_ONLY, but KW_ONLY has already been specified")
            kw_only = is_marked = True
            continue
        default = getattr(cls, name, MISSING)
        if type(default).__name__ == "member_descriptor":
            default = MISSING
        item = default if isinstance(default, Field) else field(default=default)
        item.name = name
        item.type = hint
        item._field_type = kind
        if kind != "_FIELD" and item.default_factory is not MISSING:
            raise TypeError(f"field {name} cannot have a default factory")
        if kind == "_FIELD_CLASSVAR" and item.kw_only is not MISSING:
            raise TypeError(f"field {name} is a ClassVar but specifies kw_only")
        if item.kw_only is MISSING:
            item.kw_only = kw_only
        if kind == "_FIELD" and type(item.default).__hash__ is None:
            raise ValueError(
                f"mutable default {type(item.default)} for field {name} is not allowed: use default_factory")
        if isinstance(default, Field):
            if item.default is MISSING:
                delattr(cls, name)
            else:
                setattr(cls, name, item.default)
        fields[name] = item
    for name, value in cls.__dict__.items():
        if isinstance(value, Field) and name not in annotations:
            raise TypeError(f"{name!r} is a field but has no type annotation")
    return fields


def _kind(hint):
    """Classifies a field by its annotation, which can be a string."""
    if isinstance(hint, type) and hint is not InitVar:
        return "_FIELD"
    if isinstance(hint, (_KW_ONLY_TYPE, InitVar)) or hint is InitVar:
        return "_KW_ONLY" if hint is KW_ONLY else "_FIELD_INITVAR"
    name = (hint if isinstance(hint, str) else repr(hint)).partition("[")[0].rpartition(".")[2]
    return {"ClassVar": "_FIELD_CLASSVAR", "InitVar": "_FIELD_INITVAR", "KW_ONLY": "_KW_ONLY"}.get(name, "_FIELD")


def _set(cls, function, name):
    function.__name__ = name
    function.__qualname__ = f"{cls.__qualname__}.{name}"
    setattr(cls, name, function)


def _set_init(cls, taken, by_field_name, frozen, slots):
    fields = by_field_name.values()
    positional = [item for item in taken if not item.kw_only]
    last = None
    for item in positional:
        if item.default is not MISSING or item.default_factory is not MISSING:
            last = item.name
        elif last is not None:
            raise TypeError(f"non-default argument {item.name!r} follows default argument {last!r}")
    names = tuple([item.name for item in positional])
    by_name = tuple([item.name for item in taken if item.kw_only])
    defaults = {item.name: _FACTORY if item.default is MISSING else item.default for item in taken
                if item.default is not MISSING or item.default_factory is not MISSING}
    factories = {item.name: item.default_factory for item in fields if item.default_factory is not MISSING}
    variables = [item.name for item in fields if item._field_type == "_FIELD_INITVAR"]
    if slots:
        # These fields have no class variable to supply the default.
        factories |= {item.name: lambda value=item.default: value for item in fields
                      if not item.init and item.default is not MISSING}
    made = [name for name in factories if name not in names and name not in by_name]
    prepares = hasattr(cls, "__post_init__")
    function = f"{cls.__qualname__}.__init__"
    store = object.__setattr__ if frozen else setattr
    order = names + by_name
    count = len(names) if not by_name else -1
    assigned = {*order, *made}.difference(variables)
    stored = tuple([item.name for item in fields if item.name in assigned])
    is_plain = stored == order                 # every parameter becomes an attribute, and nothing else does
    finish = _post_init if prepares else None
    shortcut = initializer(order, len(names), defaults, factories, frozen, finish, by_field_name) if is_plain else None

    def __init__(self, /, *args, **kwargs):
        shortcut                               # the VM tries this native code first; see CallShortcut
        if kwargs or len(args) != count:
            args = bind(function, names, defaults, args, kwargs, by_name)
        if factories:
            args = tuple([factories[name]() if value is _FACTORY else value for name, value in zip(order, args)])
        if is_plain and assign(self, order, args, frozen):
            if prepares:
                self.__post_init__()
            return
        given = dict(zip(order, args))
        for name in stored:
            store(self, name, given[name] if name in given else factories[name]())
        if prepares:
            self.__post_init__(*[given[name] for name in variables])

    # For `inspect`, in the format of a function's __parameters__.
    __init__._parameters = [(name, 3 if name in by_name else 1, name in defaults, defaults.get(name))
                            for name in ("self", *order)]
    __init__.__annotations__ = {item.name: item.type for item in taken} | {"return": None}
    if "__init__" not in cls.__dict__:
        _set(cls, __init__, "__init__")


def _post_init(self):
    self.__post_init__()


def _make_repr(names):
    native = record_fields(tuple(names))
    shown = set()

    def __repr__(self):
        if text := native.repr(self):
            return text
        if id(self) in shown:
            return "..."
        shown.add(id(self))
        try:
            values = ", ".join([f"{name}={getattr(self, name)!r}" for name in names])
        finally:
            shown.discard(id(self))
        return f"{type(self).__qualname__}({values})"
    return __repr__


def _values(names):
    """Returns a function that reads these attributes into a tuple."""
    return attrgetter(*names)._tuple if names else lambda self: ()


# The following methods capture `native` first, so that the VM can use it in their place; see ComparedFields.

def _make_hash(names):
    native = record_fields(tuple(names))
    values = _values(names)

    def __hash__(self):
        return native.hash(self) or hash(values(self))
    return __hash__


def _make_eq(names):
    native = record_fields(names)

    def __eq__(self, other):
        if self is other:
            return True
        if (equal := native.equal(self, other)) is not None:
            return equal
        if type(other) is not type(self):
            return NotImplemented
        # Field by field: comparing tuples would treat a NaN as equal to itself.
        equal = True
        for name in names:
            if not equal:
                break
            equal = getattr(self, name) == getattr(other, name)
        return equal
    return __eq__


def _set_order(cls, names):
    for name in ("__lt__", "__le__", "__gt__", "__ge__"):
        if name in cls.__dict__:
            raise TypeError(
                f"Cannot overwrite attribute {name} in class {cls.__name__}. Consider using functools.total_ordering")

    native = record_fields(names)
    values = _values(names)

    def __lt__(self, other):
        if (holds := native.order(self, other, True)) is not None:
            return holds
        return values(self) < values(other) if type(other) is type(self) else NotImplemented

    def __le__(self, other):
        return values(self) <= values(other) if type(other) is type(self) else NotImplemented

    def __gt__(self, other):
        if (holds := native.order(self, other, False)) is not None:
            return holds
        return values(self) > values(other) if type(other) is type(self) else NotImplemented

    def __ge__(self, other):
        return values(self) >= values(other) if type(other) is type(self) else NotImplemented

    for method in (__lt__, __le__, __gt__, __ge__):
        _set(cls, method, method.__name__)


def _set_frozen(cls, fields):
    def __setattr__(self, name, value):
        if type(self) is cls or name in fields:
            raise FrozenInstanceError(f"cannot assign to field {name!r}")
        super(cls, self).__setattr__(name, value)

    def __delattr__(self, name):
        if type(self) is cls or name in fields:
            raise FrozenInstanceError(f"cannot delete field {name!r}")
        super(cls, self).__delattr__(name)

    for method in (__setattr__, __delattr__):
        if method.__name__ in cls.__dict__:
            raise TypeError(f"Cannot overwrite attribute {method.__name__} in class {cls.__name__}")
        _set(cls, method, method.__name__)


def _with_slots(cls, names):
    """Recreates the class, because slots must exist from its creation."""
    if "__slots__" in cls.__dict__:
        raise TypeError(f"{cls.__name__} already specifies __slots__")
    slots = [base.__dict__.get("__slots__", ()) for base in cls.__mro__[1:-1]]
    inherited = [name for some in slots for name in ([some] if isinstance(some, str) else some)]
    members = {name: value for name, value in cls.__dict__.items()
               if name not in names and name not in ("__dict__", "__weakref__")}
    members["__slots__"] = tuple([name for name in names if name not in inherited])
    result = type(cls)(cls.__name__, cls.__bases__, members)
    result.__qualname__ = cls.__qualname__
    return result


def _shown(item):
    hint = item.type.__qualname__ if isinstance(item.type, type) else repr(item.type).replace("typing.", "")
    if item.default_factory is not MISSING:
        return f"{item.name}: {hint} = <factory>"
    return f"{item.name}: {hint}" if item.default is MISSING else f"{item.name}: {hint} = {item.default!r}"


def fields(class_or_instance):
    found = getattr(class_or_instance, "__dataclass_fields__", None)
    if found is None:
        raise TypeError("must be called with a dataclass type or instance")
    return tuple([item for item in found.values() if item._field_type == "_FIELD"])


def is_dataclass(obj):
    return hasattr(obj if isinstance(obj, type) else type(obj), "__dataclass_fields__")


def _is_instance(obj):
    return hasattr(type(obj), "__dataclass_fields__")


def asdict(obj, *, dict_factory=dict):
    if not _is_instance(obj):
        raise TypeError("asdict() should be called on dataclass instances")
    return _plain(obj, dict_factory, True)


def astuple(obj, *, tuple_factory=tuple):
    if not _is_instance(obj):
        raise TypeError("astuple() should be called on dataclass instances")
    return _plain(obj, tuple_factory, False)


def _plain(value, factory, has_names):
    """Returns a copy in which `factory` has replaced every dataclass."""
    kind = type(value)
    if kind is str or kind is int or kind is float or kind is bool or value is None:
        return value
    if kind is list:
        return [_plain(item, factory, has_names) for item in value]
    if (found := getattr(kind, "__dataclass_fields__", None)) is not None:
        items = {item.name: _plain(getattr(value, item.name), factory, has_names)
                 for item in found.values() if item._field_type == "_FIELD"}
        return items if has_names and factory is dict else factory(list(items.items() if has_names else items.values()))
    if isinstance(value, tuple) and hasattr(value, "_fields"):
        return kind(*[_plain(item, factory, has_names) for item in value])
    if isinstance(value, (list, tuple)):
        return kind([_plain(item, factory, has_names) for item in value])
    if isinstance(value, dict):
        pairs = [(_plain(key, factory, has_names), _plain(item, factory, has_names)) for key, item in value.items()]
        return kind(value.default_factory, pairs) if hasattr(value, "default_factory") else kind(pairs)
    return deepcopy(value)


def _replaced(self, /, **changes):
    for item in self.__dataclass_fields__.values():
        if item._field_type == "_FIELD_CLASSVAR":
            continue
        if not item.init:
            if item.name in changes:
                raise TypeError(f"field {item.name} is declared with init=False, it cannot be specified with replace()")
        elif item.name not in changes:
            if item._field_type == "_FIELD_INITVAR" and item.default is MISSING:
                raise TypeError(f"InitVar {item.name!r} must be specified with replace()")
            changes[item.name] = getattr(self, item.name)
    return type(self)(**changes)


def replace(obj, /, **changes):
    if (replaced := replace_fields(obj, changes)) is not None:
        return replaced
    if not _is_instance(obj):
        raise TypeError("replace() should be called on dataclass instances")
    return _replaced(obj, **changes)


def make_dataclass(cls_name, fields, *, bases=(), namespace=None, module=None, **options):
    members = dict(namespace or {})
    annotations = {}
    for item in fields:
        if not isinstance(item, str) and len(item) not in (2, 3):
            raise TypeError(f"Invalid field: {item!r}")
        name, hint, *default = (item, "typing.Any") if isinstance(item, str) else item
        if not isinstance(name, str) or not name.isidentifier():
            raise TypeError(f"Field names must be valid identifiers: {name!r}")
        if iskeyword(name):
            raise TypeError(f"Field names must not be keywords: {name!r}")
        if name in annotations:
            raise TypeError(f"Field name duplicated: {name!r}")
        annotations[name] = hint
        if default:
            members[name] = default[0]
    members["__annotations__"] = annotations
    members["__module__"] = module or caller()
    from types import new_class
    return dataclass(new_class(cls_name, bases, {}, lambda body: body.update(members)), **options)
