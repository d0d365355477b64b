# Type variables, generic classes and what comes of subscribing them: `class Box[T]` and `type Pair = …` need these too.

from _types import UnionType as _union


def _shown(part):
    """A type within the text of another one."""
    if isinstance(part, type):
        return part.__qualname__ if part.__module__ in ("builtins", "types") else f"{part.__module__}.{part.__qualname__}"
    if isinstance(part, list):
        return f"[{', '.join(map(_shown, part))}]"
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


class ForwardRef(_Typing):
    def __init__(self, arg):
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
        return arg

    def _evaluate_later(self, bounds):
        """For `[T: int = bool]`, whose types may name what comes later."""
        plain = {name: vars(self).pop(name) for name in ("__bound__", "__constraints__", "__default__")}
        self._bounds = lambda: plain | bounds()

    def __getattr__(self, name):
        if name in ("__bound__", "__constraints__", "__default__"):
            vars(self).update(self._bounds())
        return object.__getattribute__(self, name)

    def __init__(self, name, *constraints, bound=None, covariant=False, contravariant=False, default=None,
                 infer_variance=False):
        self.__name__ = name
        self.__constraints__ = constraints
        self.__bound__ = bound
        self.__covariant__ = covariant
        self.__contravariant__ = contravariant
        self.__infer_variance__ = infer_variance
        self.__default__ = default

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


class Unpacked(_Typing):
    def __init__(self, variables):
        self.__origin__ = variables

    def __repr__(self):
        return f"typing.Unpack[{self.__origin__!r}]"


class ParamSpec(TypeVar):
    __module__ = "typing"

    @property
    def args(self):
        return self

    kwargs = args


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
        self._name = name

    @property
    def __parameters__(self):
        found = {}
        for arg in self.__args__:
            for variable in (arg,) if isinstance(arg, TypeVar) else getattr(arg, "__parameters__", ()):
                found[variable] = None
        return tuple(found)

    def __getitem__(self, args):
        given = dict(zip(self.__parameters__, args if isinstance(args, tuple) else (args,)))
        return Alias(self.__origin__, [
            given.get(arg, arg) if isinstance(arg, TypeVar) else
            arg[tuple([given.get(variable, variable) for variable in arg.__parameters__])]
            if getattr(arg, "__parameters__", ()) else arg
            for arg in self.__args__], self._name)

    def __repr__(self):
        args = self.__args__
        if self._name == "typing.Optional":
            args = [arg for arg in args if arg is not type(None)]
        elif self._name.endswith("Callable") and args[0] is not ...:
            args = [list(args[:-1]), args[-1]]
        return f"{self._name}[{', '.join(map(_shown, args)) or '()'}]"

    def __call__(self, *args, **kwargs):
        if self._name.startswith("typing."):
            name = self._name[7:]
            raise TypeError(f"Type {name} cannot be instantiated; use {self.__origin__.__name__}() instead")
        made = self.__origin__(*args, **kwargs)
        try:
            made.__orig_class__ = self
        except AttributeError:
            pass
        return made

    def __getattr__(self, name):
        if name.startswith("__"):
            raise AttributeError(name)
        return getattr(self.__origin__, name)

    def __eq__(self, other):
        return isinstance(other, Alias) and (self._name, self.__origin__, self.__args__) == (
            other._name, other.__origin__, other.__args__)

    def __hash__(self):
        return hash((self.__origin__, self.__args__))

    def __mro_entries__(self, bases):
        if self.__origin__ is Generic:
            return (Generic,)
        # `class Box(Base[T], Generic[T])` names Generic itself.
        others = [base for base in bases if base is not self and getattr(base, "__origin__", base) is Generic]
        is_generic = isinstance(self.__origin__, type) and issubclass(self.__origin__, Generic)
        return (self.__origin__,) if others or is_generic else (self.__origin__, Generic)

    def __instancecheck__(self, instance):
        raise TypeError("Subscripted generics cannot be used with class and instance checks")

    __subclasscheck__ = __instancecheck__


class UnionAlias(Alias):
    def __init__(self, args):
        parts = []
        for arg in args:
            for part in getattr(arg, "__args__", ()) if isinstance(arg, (UnionAlias, _union)) else (_plain(arg),):
                if part not in parts:
                    parts.append(part)
        optional = len(parts) == 2 and type(None) in parts
        Alias.__init__(self, Union, parts, "typing.Optional" if optional else "typing.Union")

    def __getitem__(self, args):
        return Union[Alias.__getitem__(self, args).__args__]

    def __eq__(self, other):
        return isinstance(other, (UnionAlias, _union)) and set(self.__args__) == set(other.__args__)

    def __hash__(self):
        return hash(frozenset(self.__args__))

    def __instancecheck__(self, instance):
        return isinstance(instance, self.__args__)

    def __subclasscheck__(self, cls):
        return issubclass(cls, self.__args__)


class _Union:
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
            return Alias(cls, args, "typing.Generic")
        if not cls.__parameters__:
            raise TypeError(f"{cls!r} is not a generic class")
        if len(args) > len(cls.__parameters__) and not isinstance(cls.__parameters__[-1], (TypeVarTuple, Unpacked)):
            raise TypeError(f"Too many arguments for {cls!r}; actual {len(args)}, expected {len(cls.__parameters__)}")
        return Alias(cls, args, f"{cls.__module__}.{cls.__qualname__}")

    def __init_subclass__(cls, **kwargs):
        super().__init_subclass__(**kwargs)
        found = {}
        for base in cls.__dict__.get("__orig_bases__", ()):
            if getattr(base, "__origin__", None) is Generic:
                found = dict.fromkeys(base.__parameters__)
                break
            found.update(dict.fromkeys(getattr(base, "__parameters__", ()) if isinstance(base, Alias) else ()))
        cls.__parameters__ = tuple(found)
