from _sys import caller
from _types import MappingProxyType

_nothing = object()


class auto:
    __module__ = "enum"

    def __init__(self, value=_nothing):
        self.value = value

    def __repr__(self):
        return "auto()"


class member:
    """Forces a value, such as a function, to become a member."""

    def __init__(self, value):
        self.value = value


class nonmember:
    def __init__(self, value):
        self.value = value


class MemberProperty(property):
    """`enum.property`: a member attribute that can share its name with a member."""

    member = None

    def __get__(self, instance, owner=None):
        return self.member if instance is None and self.member is not None else super().__get__(instance, owner)


_SETTINGS = ("_order_", "_generate_next_value_", "_numeric_repr_", "_missing_", "_ignore_", "_iter_member_",
             "_iter_member_by_value_", "_iter_member_by_def_", "_add_alias_", "_add_value_alias_")


def _is_descriptor(value):
    return hasattr(value, "__get__") or hasattr(value, "__set__") or hasattr(value, "__delete__")


def _is_special(name):
    return name.startswith("_") and name.strip("_") and name in (f"_{name.strip('_')}_", f"__{name.strip('_')}__")


class EnumDict(dict):
    """The namespace of an enum body. It separates members from other names and resolves auto()."""

    def __init__(self, name="", base=None):
        self._member_names = []
        self.ignored = ()
        self._private = f"_{name}__"
        self._next_value = getattr(base, "_generate_next_value_", None)
        self._values = []
        self._has_counted = False

    def update(self, members=(), **more):
        for name, value in dict(members, **more).items():
            self[name] = value

    member_names = property(lambda self: self._member_names[:])

    def __setitem__(self, name, value):
        if name in self and name in self._member_names:
            raise TypeError(f"{name!r} already defined as {self[name]!r}")
        if name in self.ignored:
            pass
        elif _is_special(name) or name.startswith(self._private):
            if name not in _SETTINGS and not name.startswith(("__", "_repr_", self._private)):
                raise ValueError(f"_sunder_ names, such as {name!r}, are reserved for future Enum use")
            if name == "_generate_next_value_":
                if self._has_counted:
                    raise TypeError("_generate_next_value_ must be defined before members")
                self._next_value = value.__func__ if isinstance(value, staticmethod) else value
                value = staticmethod(self._next_value)
            elif name == "_ignore_":
                self.ignored = value.replace(",", " ").split() if isinstance(value, str) else list(value)
        elif isinstance(value, nonmember):
            value = value.value
        elif isinstance(value, type) and f".{value.__qualname__}".endswith(f".{self._private[1:-2]}.{name}"):
            pass                               # a class nested in the enum
        elif isinstance(value, member) or not _is_descriptor(value):
            if name in self:
                raise TypeError(f"{name!r} already defined as {self[name]!r}")
            if name in ("mro", ""):
                raise ValueError(f"invalid enum member name(s) {name!r}")
            value = self._resolved(name, value.value if isinstance(value, member) else value)
            self._member_names.append(name)
        dict.__setitem__(self, name, value)

    def _resolved(self, name, value):
        if isinstance(value, auto):
            if value.value is _nothing:
                value.value = self._next_value(name, 1, len(self._member_names), self._values[:])
                self._has_counted = True
            value = value.value
        elif isinstance(value, tuple) and any([isinstance(item, auto) for item in value]):
            items = [self._resolved(name, item) if isinstance(item, auto) else item for item in value]
            return tuple.__new__(type(value), items)
        self._values.append(value)
        return value


def _find_data_type(bases):
    """Returns the mixed-in data type: `int`, `str` or a class with its own __new__."""
    for base in bases:
        for kind in base.__mro__:
            if kind is object:
                continue
            if isinstance(kind, EnumType):
                if kind._member_type_ is not object:
                    return kind._member_type_
            elif kind.__new__ is not object.__new__ or "__dataclass_fields__" in kind.__dict__:
                return kind
    return object


class EnumType(type):
    __module__ = "enum"

    @classmethod
    def __prepare__(metacls, cls, bases, **kwds):
        for base in bases:
            if isinstance(base, EnumType) and base._member_names_:
                raise TypeError(f"<enum {cls!r}> cannot extend {base!r}")
        if bases and not isinstance(bases[-1], EnumType):
            raise TypeError("new enumerations should be created as `EnumName([mixin_type, ...] [data_type,] enum_type)`")
        return EnumDict(cls, bases[-1] if bases else None)

    def __new__(metacls, cls, bases, classdict, *, boundary=None, **kwds):
        namespace = dict(classdict)
        values = [(name, namespace.pop(name)) for name in classdict._member_names]
        for name in ("_ignore_", *classdict.ignored):
            namespace.pop(name, None)
        order = namespace.pop("_order_", None)
        data_type = _find_data_type(bases)
        if "__new__" in namespace:
            namespace["__new_member__"] = namespace.pop("__new__")
        namespace["_member_names_"] = []
        namespace["_member_map_"] = {}
        namespace["_value2member_map_"] = {}
        namespace["_member_type_"] = data_type
        if boundary is not None:
            namespace["_boundary_"] = boundary
        result = super().__new__(metacls, cls, bases, namespace, **kwds)
        if data_type is not object:
            _prefer_enum(result, data_type, bases[-1], namespace)
        new = getattr(result, "__new_member__", None)
        for name, value in values:
            result._add(name, value, new, data_type)
        if order is not None:
            _check_order(result, order.replace(",", " ").split() if isinstance(order, str) else order)
        return result

    def __init__(cls, name, bases, namespace, **kwds):
        pass

    def _add(cls, name, value, new, data_type):
        arguments = value if isinstance(value, tuple) and data_type is not tuple else (value,)
        if new is not None:
            item = new(cls, *arguments)
        elif data_type.__new__ is object.__new__:
            item = object.__new__(cls)
        else:
            item = data_type.__new__(cls, *arguments)
        if not hasattr(item, "_value_"):
            try:
                item._value_ = value if data_type is object else data_type(*arguments)
            except Exception as error:
                raise TypeError("_value_ not set in __new__, unable to create it") from error
        item._name_ = name
        item.__objclass__ = cls
        item.__init__(*arguments)
        known = cls._find(item._value_)
        if known is None:
            item._sort_order_ = len(cls._member_names_)
            if cls._is_canonical(item._value_):
                cls._member_names_.append(name)
            try:
                cls._value2member_map_[item._value_] = item
            except TypeError:
                pass                           # _find searches all members
        else:
            item = known
        cls._add_name(name, item)

    def _add_name(cls, name, item):
        if cls._member_map_.setdefault(name, item) is not item:
            raise NameError(f"{name!r} is already bound: {cls._member_map_[name]!r}")
        hidden = _inherited(cls, name)
        if isinstance(hidden, property):
            both = MemberProperty(hidden.fget, hidden.fset)
            both.member, item = item, both
        type.__setattr__(cls, name, item)

    def _find(cls, value):
        try:
            return cls._value2member_map_.get(value)
        except TypeError:
            for item in cls._member_map_.values():
                if item._value_ == value:
                    return item

    def _is_canonical(cls, value):
        """For flags, only single-bit members are iterated."""
        return not hasattr(cls, "_boundary_") or value.bit_count() == 1

    def __call__(cls, value=_nothing, names=_nothing, *values, module=None, qualname=None, type=None, start=1,
                 boundary=None):
        kind = value.__class__
        if (kind is int or kind is str) and names is _nothing and (item := cls._value2member_map_.get(value)) is not None:
            return item
        if value is _nothing:
            raise TypeError("EnumType.__call__() missing 1 required positional argument: 'value'")
        if names is not _nothing:
            if not cls._member_map_:
                names = () if names is None else names
                return _from_names(cls, value, names, module, qualname, type, start, boundary)
            value = (value, names, *values)
        item = value if isinstance(value, cls) else cls._find(value)
        if item is not None:
            return item
        if not cls._member_map_:
            raise TypeError(f"{cls!r} has no members; specify `names=()` if you meant to create a new, empty, enum")
        item = cls._missing_(value)
        if isinstance(item, cls) or item is not None and getattr(cls, "_boundary_", None) == "eject":
            return item
        invalid = ValueError(f"{value!r} is not a valid {cls.__qualname__}")
        if item is None:
            raise invalid
        error = TypeError(f"error in {cls.__name__}._missing_: returned {item!r} instead of None or a valid member")
        error.__context__ = invalid
        raise error

    def __contains__(cls, value):
        return isinstance(value, cls) or cls._find(value) is not None

    def __dir__(cls):
        special = ("class", "contains", "doc", "getitem", "init_subclass", "iter", "len", "members", "module", "name", "qualname")
        inherited = () if cls._member_type_ is object else dir(cls._member_type_)
        return sorted({*[f"__{name}__" for name in special], *inherited, *cls._member_names_})

    def __getitem__(cls, name):
        return cls._member_map_[name]

    def __iter__(cls):
        return iter([cls._member_map_[name] for name in cls._member_names_])

    def __reversed__(cls):
        return iter([cls._member_map_[name] for name in reversed(cls._member_names_)])

    def __len__(cls):
        return len(cls._member_names_)

    def __bool__(cls):
        return True

    @property
    def __members__(cls):
        return MappingProxyType(cls._member_map_)

    def __repr__(cls):
        return f"<{'flag' if hasattr(cls, '_boundary_') else 'enum'} {cls.__name__!r}>"

    def __setattr__(cls, name, value):
        if name in cls.__dict__.get("_member_map_", ()):
            raise AttributeError(f"cannot reassign member {name!r}")
        type.__setattr__(cls, name, value)

    def __delattr__(cls, name):
        if name in cls._member_map_:
            raise AttributeError(f"{cls.__name__!r} cannot delete member {name!r}.")
        type.__delattr__(cls, name)


EnumMeta = EnumType


def _inherited(cls, name):
    """Also finds descriptors that hide on class access, such as `DynamicClassAttribute`."""
    for base in cls.__mro__[:-1]:
        if name in base.__dict__:
            return base.__dict__[name]


def _prefer_enum(cls, data_type, base, namespace):
    """Formats members of `class Colour(str, Enum)` as members, although `str` comes first in the MRO."""
    for name in ("__repr__", "__str__", "__format__"):
        if name not in namespace and getattr(cls, name) in (getattr(data_type, name), getattr(object, name)):
            type.__setattr__(cls, name, getattr(base, name))
    if hasattr(cls, "_boundary_"):
        for name in ("__or__", "__and__", "__xor__", "__ror__", "__rand__", "__rxor__", "__invert__"):
            if name not in namespace:
                type.__setattr__(cls, name, getattr(base, name))


def _check_order(cls, names):
    names = [name for name in names if name in cls._member_names_ or name not in cls._member_map_]
    if names != cls._member_names_:
        raise TypeError(f"member order does not match _order_:\n  {cls._member_names_!r}\n  {names!r}")


def _from_names(cls, name, names, module, qualname, data_type, start, boundary):
    if isinstance(names, str):
        names = names.replace(",", " ").split()
    if isinstance(names, dict):
        names = names.items()
    bases = (cls,) if data_type is None else (data_type, cls)
    body = EnumType.__prepare__(name, bases)
    values = []
    for item in names:
        if isinstance(item, str):
            item = item, cls._generate_next_value_(item, start, len(values), values[:])
        body[item[0]] = item[1]
        values.append(item[1])
    body["__module__"] = module or caller()
    body["__qualname__"] = qualname or name
    return type(cls)(name, bases, body, boundary=boundary)


def _read_only(name):
    def reject(self, value):
        raise AttributeError(f"<enum 'Enum'> cannot set attribute {name!r}")
    return reject


class Enum(metaclass=EnumType):
    __module__ = "enum"
    name = property(lambda self: self._name_, _read_only("name"))
    value = property(lambda self: self._value_, _read_only("value"))

    @staticmethod
    def _generate_next_value_(name, start, count, last_values):
        if not last_values:
            return start
        try:
            last = max(last_values)
        except TypeError:
            raise TypeError("unable to sort non-numeric values") from None
        try:
            return last + 1
        except TypeError:
            raise TypeError(f"unable to increment {last!r}") from None

    @classmethod
    def _missing_(cls, value):
        return None

    def __init__(self, *args, **kwds):
        pass

    def _add_alias_(self, name):
        type(self)._add_name(name, self)

    def _add_value_alias_(self, value):
        if self._value2member_map_.setdefault(value, self) is not self:
            raise ValueError(f"{value!r} is already bound: {self._value2member_map_[value]!r}")

    def __repr__(self):
        shown = repr(self._value_)
        if hasattr(self, "__dataclass_fields__") and shown.startswith(f"{type(self._value_).__qualname__}("):
            shown = shown.partition("(")[2][:-1]
        return f"<{type(self).__name__}.{self._name_}: {shown}>"

    def __str__(self):
        return f"{type(self).__name__}.{self._name_}"

    def __format__(self, format_spec):
        return format(str(self), format_spec)

    def __hash__(self):                        # the VM knows this method; see Hashing.ByName
        return hash(self._name_)

    def __dir__(self):
        own = [name for kind in type(self).__mro__[:-1] for name in kind.__dict__ if not name.startswith("_")]
        members = type(self)._member_map_
        return sorted({"__class__", "__doc__", "__eq__", "__hash__", "__module__", "name", "value",
                       *[name for name in own if name not in members]})

    def __copy__(self):
        return self

    def __deepcopy__(self, memo):
        return self


class ReprEnum(Enum):
    """An enum whose str() is that of its value. Only repr() shows the member."""

    __module__ = "enum"

    def __str__(self):
        return str(self._value_)

    def __format__(self, format_spec):
        return format(self._value_, format_spec) if format_spec else str(self)


class IntEnum(int, ReprEnum):
    __module__ = "enum"


class StrEnum(str, ReprEnum):
    __module__ = "enum"

    def __new__(cls, *values):
        if len(values) == 1 and not isinstance(values[0], str):
            raise TypeError(f"{values[0]!r} is not a string")
        item = str.__new__(cls, *values)
        item._value_ = str(*values)
        return item

    @staticmethod
    def _generate_next_value_(name, start, count, last_values):
        return name.lower()


def unique(enumeration):
    aliases = [f"{alias} -> {item.name}" for alias, item in enumeration.__members__.items() if alias != item.name]
    if aliases:
        raise ValueError(f"duplicate values found in {enumeration!r}: {', '.join(aliases)}")
    return enumeration
