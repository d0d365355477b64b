# Type variables, generic classes and what comes of subscribing them: `class Box[T]` and `type Pair = …` need these too.

from _sys import caller, module
from _types import UnionType as _union


def _shown(part):
    """A type within the text of another one."""
    if isinstance(part, type):
        return part.__qualname__ if part.__module__ in ("builtins", "types") else f"{part.__module__}.{part.__qualname__}"
    if isinstance(part, (list, tuple)):
        return f"[{', '.join(map(_shown, part))}]"
    if type(part) is type(_shown):
        return part.__name__
    return "..." if part is ... else repr(part)


def _plain(part):
    """None stands for its type, a text for a type that comes later."""
    if part is None:
        return type(None)
    return ForwardRef(part) if isinstance(part, str) else part


class _Typing:
    """Everything that `|` makes a union of."""

    def __or__(self, other):
        return Union[self, other]

    def __ror__(self, other):
        return Union[other, self]

    def __mro_entries__(self, bases):
        raise TypeError(f"Cannot subclass {self!r}")

    def __init_subclass__(cls):
        if cls.__module__ not in ("typing", "_typing"):
            raise TypeError("Cannot subclass special typing classes")

    def __deepcopy__(self, memo=None):
        return self

    __copy__ = __deepcopy__
    __iter__ = None                            # else __getitem__ would give items for ever


class _NoDefault:
    def __repr__(self):
        return "typing.NoDefault"


NoDefault = _NoDefault()


class ForwardRef(_Typing):
    def __init__(self, arg):
        if not isinstance(arg, str):
            raise TypeError(f"Forward reference must be a string -- got {arg!r}")
        self.__forward_arg__ = arg

    def __repr__(self):
        return f"ForwardRef({self.__forward_arg__!r})"

    def __eq__(self, other):
        return isinstance(other, ForwardRef) and self.__forward_arg__ == other.__forward_arg__

    def __hash__(self):
        return hash(self.__forward_arg__)


class TypeVar(_Typing):
    __module__ = "typing"

    def __typing_subst__(self, arg):
        return tuple(map(_plain, arg)) if isinstance(arg, (list, tuple)) else _plain(arg)

    def _filled(self, alias, args):
        """For `list[T][int]`, which knows nothing of this module but its variables."""
        return _substituted(alias.__args__, _given(alias, args))

    def _evaluate_later(self, bounds):
        """For `[T: int = bool]`, whose types may name what comes later."""
        plain = {name: vars(self).pop(name) for name in ("__bound__", "__constraints__", "__default__")}
        self._bounds = lambda: plain | bounds()

    def __getattr__(self, name):
        if name in ("__bound__", "__constraints__", "__default__"):
            vars(self).update(self._bounds())
        return object.__getattribute__(self, name)

    def __init__(self, name, *constraints, bound=None, covariant=False, contravariant=False, default=NoDefault,
                 infer_variance=False):
        if len(constraints) == 1:
            raise TypeError("A single constraint is not allowed")
        if constraints and bound is not None:
            raise TypeError("Constraints cannot be combined with bound=...")
        if covariant and contravariant:
            raise ValueError("Bivariant types are not supported.")
        if infer_variance and (covariant or contravariant):
            raise ValueError("Variance cannot be specified with infer_variance.")
        self.__module__ = "typing" if infer_variance else caller()
        self.__name__ = name
        self.__constraints__ = constraints
        self.__bound__ = bound if bound is None else _plain(bound)
        self.__covariant__ = covariant
        self.__contravariant__ = contravariant
        self.__infer_variance__ = infer_variance
        self.__default__ = default

    def has_default(self):
        return self.__default__ is not NoDefault

    def __repr__(self):
        if self.__infer_variance__:
            return self.__name__
        return ("+" if self.__covariant__ else "-" if self.__contravariant__ else "~") + self.__name__


class TypeVarTuple(TypeVar):
    __module__ = "typing"

    def __iter__(self):
        yield Unpacked(self)

    def __repr__(self):
        return self.__name__


class ParamSpecArgs(_Typing):
    def __init__(self, origin): self.__origin__ = origin
    def __repr__(self): return f"{self.__origin__.__name__}.args"


class ParamSpecKwargs(_Typing):
    def __init__(self, origin): self.__origin__ = origin
    def __repr__(self): return f"{self.__origin__.__name__}.kwargs"


class ParamSpec(TypeVar):
    __module__ = "typing"

    def __init__(self, name, **options):
        super().__init__(name, **options)
        self.args, self.kwargs = ParamSpecArgs(self), ParamSpecKwargs(self)


def is_parameter_list(hint):
    return hint is ... or isinstance(hint, ParamSpec) or isinstance(hint, Alias) and hint._name == "Concatenate"


def _given(owner, args):
    """For each variable of something generic the types that stand for it: one, or any number for a TypeVarTuple."""
    variables, args = owner.__parameters__, list(args) if isinstance(args, tuple) else [args]
    if not variables:
        raise TypeError(f"{owner!r} is not a generic class")
    if len(variables) == 1 and isinstance(variables[0], ParamSpec) and not (
            args and (isinstance(args[0], (list, tuple)) or is_parameter_list(args[0]))):
        args = [args]
    given, count = {}, len(args)
    for variable in variables:
        taken = max(0, count + 1 - len(variables)) if isinstance(variable, TypeVarTuple) else 1
        if taken and not args:
            if not variable.has_default():
                raise TypeError(f"Too few arguments for {owner!r}; actual {count}, expected at least {len(variables)}")
            args = [variable.__default__]
        given[variable] = [tuple(arg) if isinstance(arg, list) else arg for arg in args[:taken]]
        if not taken and variable.has_default():
            default = variable.__default__
            given[variable] = getattr(default.__args__[0] if isinstance(default, Unpacked) else default, "__args__", [default])
        del args[:taken]
    if args:
        raise TypeError(f"Too many arguments for {owner!r}; actual {count}, expected {len(variables)}")
    return given


def _variables(hint):
    if isinstance(hint, (list, tuple)):
        return tuple({variable: None for part in hint for variable in _variables(part)})
    return (hint,) if isinstance(hint, TypeVar) else () if isinstance(hint, type) else getattr(hint, "__parameters__", ())


def _substituted(hints, given):
    filled = []
    for hint in hints:
        types = [part for variable in _variables(hint) for part in given[variable]]
        if isinstance(hint, TypeVar) or isinstance(hint, Unpacked) and isinstance(hint.__args__[0], TypeVar):
            filled += types
        elif not _variables(hint):
            filled.append(hint)
        elif isinstance(hint, (list, tuple)):
            filled.append(_substituted(hint, given))
        else:
            filled.append(Union[_substituted(hint.__args__, given)] if isinstance(hint, _union) else hint[tuple(types)])
    return tuple(filled)


def mro_entries(alias, bases):
    """The class behind a hint, and Generic unless a later base brings that."""
    origin = alias.__origin__
    if not isinstance(origin, type):
        raise TypeError(f"Cannot subclass {alias!r}")
    later = bases[[base is alias for base in bases].index(True) + 1:]
    comes_later = any([isinstance(base, _Typing) or Generic in getattr(base, "__mro__", ()) for base in later])
    own = () if origin is Generic or origin in bases else (origin,)
    return own if comes_later or Generic in origin.__mro__[1:] else (*own, Generic)


class TypeAliasType(_Typing):
    __module__ = "typing"

    def __init__(self, name, value, *, type_params=()):
        self.__name__ = name
        self._value = value
        self.__type_params__ = type_params

    @property
    def __value__(self):
        """`type` statements give a function, so that an alias may name what comes later, or itself."""
        return self._value() if type(self._value).__name__ == "function" else self._value

    def __repr__(self):
        return self.__name__

    def __getitem__(self, args):
        return Alias(self, args if isinstance(args, tuple) else (args,), self.__name__)


class Alias(_Typing):
    """A type with its parameters: `List[int]`, `Box[str]`."""

    def __init__(self, origin, args, name):
        self.__origin__ = origin
        self.__args__ = tuple([_plain(arg) for arg in args])
        self._title = name
        self.__name__ = self.__qualname__ = self._name = name.rpartition(".")[2]

    @property
    def __parameters__(self):
        return tuple({variable: None for arg in self.__args__ for variable in _variables(arg)})

    def copy_with(self, args):
        return Alias(self.__origin__, args, self._title)

    def __getitem__(self, args):
        filled = _substituted(self.__args__, _given(self, args))
        if self._name == "Callable" and isinstance(filled[0], tuple):
            filled = filled[0] + filled[1:]
        elif self._name == "Concatenate" and isinstance(filled[-1], tuple):
            return filled[:-1] + filled[-1]
        elif self._name == "Concatenate" == getattr(filled[-1], "_name", None):
            filled = filled[:-1] + filled[-1].__args__
        return self.copy_with(filled)

    def __iter__(self):
        yield Unpacked(self)

    def __repr__(self):
        args = self.__args__
        if self._title == "typing.Optional":
            args = [arg for arg in args if arg is not type(None)]
        elif self._title == "typing.Callable" and not is_parameter_list(args[0]):
            args = [args[:-1], args[-1]]
        return f"{self._title}[{', '.join(map(_shown, args)) or '()'}]"

    def __call__(self, *args, **kwargs):
        if self._name.lower() == getattr(self.__origin__, "__name__", None) and self.__origin__.__module__ == "builtins":
            raise TypeError(f"Type {self._name} cannot be instantiated; use {self._name.lower()}() instead")
        made = self.__origin__(*args, **kwargs)
        try:
            made.__orig_class__ = self
        except Exception:
            pass
        return made

    def __getattr__(self, name):
        if name.startswith("__"):
            raise AttributeError(name)
        return getattr(self.__origin__, name)

    def __setattr__(self, name, value):
        if name[:2] == "__" or name in ("_title", "_name"):
            object.__setattr__(self, name, value)
        else:
            setattr(self.__origin__, name, value)

    def _key(self): return self.__origin__, self.__args__
    def __eq__(self, other): return self._key() == other._key() if type(other) is type(self) else NotImplemented
    def __hash__(self): return hash(self._key())

    __mro_entries__ = mro_entries

    def __instancecheck__(self, instance):
        raise TypeError("Subscripted generics cannot be used with class and instance checks")

    __subclasscheck__ = __instancecheck__


class Unpacked(Alias):
    def __init__(self, hint):
        Alias.__init__(self, getattr(module("typing"), "Unpack", None), (hint,), "typing.Unpack")

    def copy_with(self, args):
        return Unpacked(args[0])


class UnionAlias(Alias):
    def __init__(self, args):
        parts = []
        for arg in args:
            for part in getattr(arg, "__args__", ()) if isinstance(arg, (UnionAlias, _union)) else (_plain(arg),):
                if part not in parts:
                    parts.append(part)
        optional = len(parts) == 2 and type(None) in parts
        Alias.__init__(self, Union, parts, "typing.Optional" if optional else "typing.Union")

    __iter__ = None

    def copy_with(self, args):
        return Union[tuple(args)]

    def __eq__(self, other):
        return isinstance(other, (UnionAlias, _union)) and len(self.__args__) == len(other.__args__) and all(
            [arg in other.__args__ for arg in self.__args__])

    def __hash__(self):
        return hash(frozenset(self.__args__))

    def __instancecheck__(self, instance):
        return isinstance(instance, self.__args__)

    def __subclasscheck__(self, cls):
        return issubclass(cls, self.__args__)


class _Union(_Typing):
    def __init__(self):
        self.__name__ = self._name = "Union"

    def __getitem__(self, args):
        args = args if isinstance(args, tuple) else (args,)
        if not args:
            raise TypeError("Cannot take a Union of no types.")
        union = UnionAlias(args)
        return union if len(union.__args__) > 1 else union.__args__[0]

    def __call__(self, *args):
        raise TypeError("Cannot instantiate typing.Union")

    def __repr__(self):
        return "typing.Union"


Union = _Union()


class Generic:
    __module__ = "typing"
    __slots__ = ()
    __parameters__ = ()

    def __class_getitem__(cls, args):
        args = args if isinstance(args, tuple) else (args,)
        if cls is Generic:
            if not all([isinstance(arg, (TypeVar, Unpacked)) for arg in args]):
                raise TypeError(
                    "Parameters to Generic[...] must all be type variables or parameter specification variables.")
            if len(set(args)) < len(args):
                raise TypeError("Parameters to Generic[...] must all be unique")
            return Alias(cls, args, "typing.Generic")
        args = [arg for types in _given(cls, args).values() for arg in types]
        return Alias(cls, args, f"{cls.__module__}.{cls.__qualname__}")

    def __init_subclass__(cls, **kwargs):
        super().__init_subclass__(**kwargs)
        found = {}
        for base in cls.__dict__.get("__orig_bases__", ()):
            if getattr(base, "__origin__", None) is Generic:
                found = dict.fromkeys(base.__parameters__)
                break
            found.update(dict.fromkeys(_variables(base)))
        cls.__parameters__ = tuple(found)
