# Type variables, generic classes and subscripted types. `class Box[T]` and `type Pair = …` also need these.

from _sys import caller, module
from _types import GenericAlias, UnionType as _union, unite


def _shown(part):
    """Formats a type argument."""
    if isinstance(part, type):
        return part.__qualname__ if part.__module__ in ("builtins", "types") else f"{part.__module__}.{part.__qualname__}"
    if isinstance(part, (list, tuple)):
        return f"[{', '.join(map(_shown, part))}]"
    if type(part) is type(_shown):
        return part.__name__
    return "..." if part is ... else repr(part)


def _plain(part):
    """Converts None to its type and a string to a forward reference."""
    if part is None:
        return type(None)
    return ForwardRef(part) if isinstance(part, str) else part


def checked(part, complaint="Parameters to generic types must be types."):
    """Like _plain, but rejects values that are not types."""
    if type(part) is tuple:
        raise TypeError(f"{complaint} Got {part!r}.")
    if isinstance(part, _Typing):
        if part._needs_brackets:
            raise TypeError(f"Plain {part} is not valid as type argument")
        if isinstance(part, Alias) and part._title in ("typing.ClassVar", "typing.Final", "typing.Generic", "typing.Protocol"):
            raise TypeError(f"{part} is not valid as type argument")
    elif isinstance(part, type) and part.__module__ == "typing" and part.__name__ in ("Generic", "Protocol"):
        raise TypeError(f"Plain {part} is not valid as type argument")
    return _plain(part)


class _Final:
    """Only typing and the packages that extend it may derive from its classes, and they say so."""

    __slots__ = ()

    def __init_subclass__(cls, /, *, _root=False, **kwargs):
        if cls.__module__ not in ("typing", "_typing") and not _root:
            name = cls.__base__.__name__
            raise TypeError("Cannot subclass special typing classes" if name[0] == "_"
                            else f"type 'typing.{name}' is not an acceptable base type")


class _Typing(_Final):
    """The base of everything that `|` can combine into a union."""

    _needs_brackets = False

    def __or__(self, other):
        return Union[self, other]

    def __ror__(self, other):
        return Union[other, self]

    def __mro_entries__(self, bases):
        raise TypeError(f"Cannot subclass {self!r}")

    def __deepcopy__(self, memo=None):
        return self

    __copy__ = __deepcopy__
    __iter__ = None                            # otherwise __getitem__ would yield items forever


class _SpecialForm(_Typing):
    """A name such as `Union`. As a decorator, it turns a function into a form that calls it when it is subscripted."""

    __module__ = "typing"

    def __init__(self, getitem):
        self._getitem = getitem
        self.__name__ = self.__qualname__ = self._name = getitem.__name__

    def __getitem__(self, args): return self._getitem(self, args)
    def __repr__(self): return f"typing.{self._name}"
    def __reduce__(self): return self._name
    def __call__(self, *args, **kwargs): raise TypeError(f"Cannot instantiate {self!r}")


class _BaseGenericAlias(_Typing):
    __module__ = "typing"


class _NoDefault:
    __slots__ = ()

    def __new__(cls):
        return NoDefault

    def __repr__(self):
        return "typing.NoDefault"


NoDefault = object.__new__(_NoDefault)


class ForwardRef(_Typing):
    __module__ = "typing"

    def __init__(self, arg, is_argument=True, module=None, *, is_class=False):
        if not isinstance(arg, str):
            raise TypeError(f"Forward reference must be a string -- got {arg!r}")
        if arg[:1] in "/|,:=)]" or arg.count("[") != arg.count("]") and "'" not in arg and '"' not in arg:
            raise SyntaxError(f"Forward reference must be an expression -- got {arg!r}")
        self.__forward_arg__ = arg
        self.__forward_module__ = module
        self.__forward_is_argument__, self.__forward_is_class__ = is_argument, is_class

    __forward_evaluated__, __forward_value__ = False, None

    def _evaluate(self, globalns, localns, type_params=(), recursive_guard=frozenset()):
        from typing import _eval_type
        return _eval_type(self, globalns, localns, type_params, recursive_guard=recursive_guard)

    def __repr__(self):
        place = "" if self.__forward_module__ is None else f", module={self.__forward_module__!r}"
        return f"ForwardRef({self.__forward_arg__!r}{place})"

    def __eq__(self, other):
        return isinstance(other, ForwardRef) and repr(self) == repr(other)

    def __hash__(self):
        return hash(repr(self))


class _Variable(_Typing):
    def __init__(self, name, *, bound=None, covariant=False, contravariant=False, default=NoDefault, infer_variance=False):
        if not isinstance(name, str):
            raise TypeError(f"{type(self).__name__.lower()}() argument 'name' must be str, not {type(name).__name__}")
        if covariant and contravariant:
            raise ValueError("Bivariant types are not supported.")
        if infer_variance and (covariant or contravariant):
            raise ValueError("Variance cannot be specified with infer_variance.")
        self.__module__ = "typing" if infer_variance else caller()
        self.__name__ = name
        self.__constraints__ = ()
        self.__bound__ = bound if bound is None else checked(bound, "Bound must be a type.")
        self.__covariant__ = covariant
        self.__contravariant__ = contravariant
        self.__infer_variance__ = infer_variance
        self.__default__ = default

    def _filled(self, alias, args):
        """Substitutes variables for `list[T][int]`, which knows only this module's type variables."""
        filled = _substituted(alias.__args__, _given(alias, args))
        return united(filled) if isinstance(alias, _union) else rebuilt(alias, filled)

    def _evaluate_later(self, name, evaluate):
        """Supports `[T: int = bool]`, whose bound and default can refer to later names."""
        delattr(self, name)
        vars(self).setdefault("_pending", {})[name] = evaluate

    def __getattr__(self, name):
        if name in vars(self).get("_pending", ()):
            setattr(self, name, self._pending[name]())
        return object.__getattribute__(self, name)

    def has_default(self):
        return vars(self).get("__default__") is not NoDefault

    def __mro_entries__(self, bases):
        raise TypeError(f"Cannot subclass an instance of {type(self).__name__}")

    def __repr__(self):
        if self.__infer_variance__:
            return self.__name__
        return ("+" if self.__covariant__ else "-" if self.__contravariant__ else "~") + self.__name__


class TypeVar(_Variable):
    __module__ = "typing"

    def __init__(self, name, *constraints, **options):
        super().__init__(name, **options)
        if len(constraints) == 1:
            raise TypeError("A single constraint is not allowed")
        if constraints and self.__bound__ is not None:
            raise TypeError("Constraints cannot be combined with bound=...")
        self.__constraints__ = constraints

    def __typing_subst__(self, arg):
        if _starred(arg) is not None:
            raise TypeError(f"{arg} is not valid as type argument")
        return checked(arg)


class TypeVarTuple(_Variable):
    __module__ = "typing"

    def __typing_subst__(self, arg):
        raise TypeError("Substitution of bare TypeVarTuple is not supported")

    def __iter__(self):
        yield Unpacked(self)

    def __repr__(self):
        return self.__name__


class ParamSpecArgs(_Typing):
    def __init__(self, origin): self.__origin__ = origin
    def __repr__(self): return f"{self.__origin__.__name__}.args"
    __mro_entries__ = _Variable.__mro_entries__


class ParamSpecKwargs(_Typing):
    def __init__(self, origin): self.__origin__ = origin
    def __repr__(self): return f"{self.__origin__.__name__}.kwargs"
    __mro_entries__ = _Variable.__mro_entries__


class ParamSpec(_Variable):
    __module__ = "typing"

    def __init__(self, name, **options):
        super().__init__(name, **options)
        self.args, self.kwargs = ParamSpecArgs(self), ParamSpecKwargs(self)

    def __typing_subst__(self, arg):
        if isinstance(arg, (list, tuple)):
            return tuple(map(checked, arg))
        if not is_parameter_list(arg):
            raise TypeError(f"Expected a list of types, an ellipsis, ParamSpec, or Concatenate. Got {arg}")
        return arg


def _starred(hint):
    """Returns the operand of the star in `*Ts` or `*tuple[int]`, or None."""
    if isinstance(hint, GenericAlias) and hint.__unpacked__:
        return GenericAlias(hint.__origin__, hint.__args__)
    return hint.__args__[0] if isinstance(hint, Unpacked) else None


def _spread(hint):
    """`*tuple[int, str]` counts as two types."""
    inner = _starred(hint)
    if not hasattr(inner, "__args__"):
        return [hint]
    if inner.__origin__ is not tuple:
        raise TypeError("Unpack[...] must be used with a tuple type")
    return [hint] if ... in inner.__args__ else inner.__args__


def united(hints):
    union, *others = hints
    for other in others:
        union |= other
    return union


def rebuilt(alias, args):
    """Returns the alias with other type arguments. A Callable stores its parameter types flat."""
    if getattr(alias.__origin__, "__name__", "") == "Callable" and isinstance(args[0], tuple):
        args = args[0] + args[1:]
    if isinstance(alias, Alias):
        return alias.copy_with(args)
    made = GenericAlias.__new__(type(alias), alias.__origin__, args)
    return next(iter(made)) if alias.__unpacked__ else made


def is_parameter_list(hint):
    return hint is ... or isinstance(hint, ParamSpec) or isinstance(hint, Alias) and hint._name == "Concatenate"


def _given(owner, args):
    """Maps each type variable to its arguments: one, or any number for a TypeVarTuple."""
    variables, args = owner.__parameters__, list(args) if isinstance(args, tuple) else [args]
    if not variables:
        raise TypeError(f"{owner!r} is not a generic class")
    if not isinstance(owner, type):
        args = [part for arg in args for part in _spread(arg)]
    if len(variables) == 1 and isinstance(variables[0], ParamSpec) and not (
            args and (isinstance(args[0], (list, tuple)) or is_parameter_list(args[0]))):
        args = [args]
    if sum([isinstance(variable, TypeVarTuple) for variable in variables]) > 1:
        raise TypeError(f"More than one TypeVarTuple parameter in {owner}")
    given, count = {}, len(args)
    for variable in variables:
        taken = max(0, count + 1 - len(variables)) if isinstance(variable, TypeVarTuple) else 1
        if taken and not args:
            if not variable.has_default():
                raise TypeError(f"Too few arguments for {owner!r}; actual {count}, expected at least {len(given) + 1}")
            args = [variable.__default__]
        given[variable] = [tuple(arg) if isinstance(arg, list) and isinstance(variable, ParamSpec) else arg
                           for arg in args[:taken]]
        if not taken and variable.has_default():
            given[variable] = _spread(variable.__default__)
        del args[:taken]
    if args:
        raise TypeError(f"Too many arguments for {owner!r}; actual {count}, expected {len(variables)}")
    return given


def _variables(hint):
    if isinstance(hint, (list, tuple)):
        return tuple({variable: None for part in hint for variable in _variables(part)})
    if isinstance(hint, _Variable):
        return (hint,)
    return () if isinstance(hint, (type, type(_variables))) else getattr(hint, "__parameters__", ())


def _substituted(hints, given):
    filled = []
    for hint in hints:
        types = [part for variable in _variables(hint) for part in given[variable]]
        if isinstance(hint, _Variable):
            filled += map(hint.__typing_subst__, types)
        elif isinstance(_starred(hint), _Variable):
            filled += types
        elif not _variables(hint):
            filled.append(hint)
        elif isinstance(hint, (list, tuple)):
            filled.append(_substituted(hint, given))
        else:
            filled.append(hint[tuple(types)])
    return tuple(filled)


def mro_entries(alias, bases):
    """Returns the class behind a hint, plus Generic unless a later base provides it."""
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
        if not isinstance(name, str):
            raise TypeError(f"typealias() argument 'name' must be str, not {type(name).__name__}")
        if not isinstance(type_params, tuple):
            raise TypeError("type_params must be a tuple")
        vars(self).update(__name__=name, __value__=value, __type_params__=type_params, __module__=caller(),
                          __parameters__=_with_stars(type_params))

    def __getattr__(self, name):
        if name == "__value__":
            vars(self)[name] = self._evaluate()
        return object.__getattribute__(self, name)

    def __getitem__(self, args):
        if not self.__type_params__:
            raise TypeError("Only generic type aliases are subscriptable")
        return GenericAlias(self, args)

    def __setattr__(self, name, value): raise AttributeError("readonly attribute")
    def __repr__(self): return self.__name__
    def __or__(self, other): return unite(self, other)
    def __ror__(self, other): return unite(other, self)


def lazy_alias(name, evaluate, type_params):
    """A `type` statement passes a function, so that the alias can refer to itself or to later names."""
    alias = TypeAliasType(name, evaluate, type_params=type_params)
    vars(alias)["_evaluate"] = vars(alias).pop("__value__")
    return alias


def generic_base(variables):
    return Generic[_with_stars(variables)]


def _with_stars(variables):
    return tuple([Unpacked(variable) if isinstance(variable, TypeVarTuple) else variable for variable in variables])


class Alias(_BaseGenericAlias):
    """A type with arguments, such as `List[int]` or `Box[str]`."""

    __module__ = "typing"

    def __init__(self, origin, args, title=None, *, inst=True, name=None):
        self.__origin__ = origin
        self.__args__ = tuple([_plain(arg) for arg in (args if isinstance(args, (tuple, list, map)) else (args,))])
        self._title = title or (f"typing.{name}" if name else _shown(origin))
        self.__name__ = self.__qualname__ = self._name = self._title.rpartition(".")[2]

    @property
    def __parameters__(self):
        return tuple({variable: None for arg in self.__args__ for variable in _variables(arg)})

    def copy_with(self, args):
        return type(self)(self.__origin__, args, self._title)

    def __getitem__(self, args):
        if self._title in ("typing.Generic", "typing.Protocol"):
            raise TypeError(f"Cannot subscript already-subscripted {self}")
        filled = _substituted(self.__args__, _given(self, args))
        if self._name == "Concatenate" and isinstance(filled[-1], tuple):
            return filled[:-1] + filled[-1]
        elif self._name == "Concatenate" == getattr(filled[-1], "_name", None):
            filled = filled[:-1] + filled[-1].__args__
        return rebuilt(self, filled)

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

    def __dir__(self): return {*object.__dir__(self), *[name for name in dir(self.__origin__) if name[:2] != "__"]}
    def _key(self): return self.__origin__, self.__args__
    def __eq__(self, other): return self._key() == other._key() if type(other) is type(self) else NotImplemented
    def __hash__(self): return hash(self._key())

    __mro_entries__ = mro_entries

    def __instancecheck__(self, instance):
        raise TypeError("Subscripted generics cannot be used with class and instance checks")

    __subclasscheck__ = __instancecheck__


class Unpacked(Alias):
    __module__ = "typing"

    def __init__(self, hint):
        Alias.__init__(self, getattr(module("typing"), "Unpack", None), (hint,), "typing.Unpack")

    def copy_with(self, args):
        return Unpacked(args[0])


class UnionAlias(Alias):
    __module__ = "typing"

    def __init__(self, args):
        parts = []
        for arg in args:
            for part in getattr(arg, "__args__", ()) if isinstance(arg, (UnionAlias, _union)) else (arg,):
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


class _Union(_SpecialForm):
    __module__ = "typing"
    _needs_brackets = True

    def __init__(self):
        self.__name__ = self._name = "Union"

    def __getitem__(self, args):
        args = args if isinstance(args, tuple) else (args,)
        if not args:
            raise TypeError("Cannot take a Union of no types.")
        union = UnionAlias([checked(arg, "Union[arg, ...]: each arg must be a type.") for arg in args])
        return union if len(union.__args__) > 1 else union.__args__[0]


Union = _Union()


class Generic:
    __module__ = "typing"
    __slots__ = ()
    __parameters__ = ()

    def __class_getitem__(cls, args):
        args = args if isinstance(args, tuple) else (args,)
        # A backport of typing has a Protocol of its own, which is known by its name, as in __init_subclass__.
        if cls is Generic or cls.__name__ == "Protocol" and not cls.__parameters__:
            name = cls.__name__
            if not args:
                raise TypeError(f"Parameter list to {name}[...] cannot be empty")
            if not all([isinstance(_plain(arg), (TypeVar, ParamSpec)) or isinstance(_starred(arg), TypeVarTuple)
                        for arg in args]):
                raise TypeError(f"Parameters to {name}[...] must all be type variables or parameter specification variables.")
            if len(set(args)) < len(args):
                raise TypeError(f"Parameters to {name}[...] must all be unique")
            _check_defaults(_variables(args))
            return Alias(cls, args, f"typing.{name}")
        args = [arg for types in _given(cls, args).values() for arg in types]
        return Alias(cls, args, f"{cls.__module__}.{cls.__qualname__}")

    def __init_subclass__(cls, **kwargs):
        super().__init_subclass__(**kwargs)
        bases = cls.__dict__.get("__orig_bases__", cls.__bases__)
        if Generic in bases and cls.__name__ != "Protocol" and cls.__module__ != "typing" and dict not in bases:
            raise TypeError("Cannot inherit from plain Generic")
        cls.__parameters__ = _variables(bases)
        lists = [base.__parameters__ for base in bases if isinstance(base, Alias) and base.__origin__ is Generic]
        if len(lists) > 1:
            raise TypeError("Cannot inherit from Generic[...] multiple times.")
        for listed in lists:
            if left := [variable for variable in cls.__parameters__ if variable not in listed]:
                raise TypeError(f"Some type variables ({_shown(left)[1:-1]}) are not listed in Generic{_shown(listed)}")
            cls.__parameters__ = listed


def _check_defaults(variables):
    for before, variable in zip(variables, variables[1:]):
        if isinstance(before, TypeVarTuple) and isinstance(variable, TypeVar) and variable.has_default():
            raise TypeError("Type parameter with a default follows TypeVarTuple")
        if before.has_default() and not variable.has_default() and not isinstance(variable, TypeVarTuple):
            raise TypeError(f"Type parameter {variable} without a default follows type parameter with a default")
