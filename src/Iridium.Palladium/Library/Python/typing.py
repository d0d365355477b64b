from abc import ABCMeta

from _annotations import evaluate
from _namedtuple import namedtuple
from _sys import caller, module
from _types import GenericAlias
from _typing import Alias, ForwardRef, Generic, ParamSpec, TypeAliasType, TypeVar, TypeVarTuple, Union, UnionAlias
from _typing import NoDefault, ParamSpecArgs, ParamSpecKwargs, Unpacked, _Typing, _plain, _union, is_parameter_list, mro_entries
from _typing import _BaseGenericAlias, _Final, _SpecialForm, _shown, _starred, _variables, checked, rebuilt, united

__all__ = [
    "AbstractSet", "Annotated", "Any", "AnyStr", "AsyncContextManager", "AsyncGenerator", "AsyncIterable", "AsyncIterator",
    "Awaitable", "BinaryIO", "Callable", "ChainMap", "ClassVar", "Collection", "Concatenate", "Container", "ContextManager",
    "Coroutine", "Counter", "DefaultDict", "Deque", "Dict", "Final", "ForwardRef", "FrozenSet", "Generator", "Generic",
    "Hashable", "IO", "ItemsView", "Iterable", "Iterator", "KeysView", "List", "Literal", "LiteralString", "Mapping", "Match",
    "MutableMapping", "MutableSequence", "MutableSet", "NamedTuple", "Never", "NewType", "NoDefault", "NoReturn",
    "NotRequired", "Optional", "OrderedDict", "ParamSpec", "ParamSpecArgs", "ParamSpecKwargs", "Pattern", "Protocol",
    "ReadOnly", "Required", "Reversible", "Self", "Sequence", "Set", "Sized", "SupportsAbs", "SupportsBytes",
    "SupportsComplex", "SupportsFloat", "SupportsIndex", "SupportsInt", "SupportsRound", "TYPE_CHECKING", "Text", "TextIO",
    "Tuple", "Type", "TypeAlias", "TypeAliasType", "TypeGuard", "TypeIs", "TypeVar", "TypeVarTuple", "TypedDict", "Union",
    "Unpack", "ValuesView", "assert_never", "assert_type", "cast", "dataclass_transform", "final", "get_args", "get_origin",
    "get_protocol_members", "get_type_hints", "is_protocol", "is_typeddict", "no_type_check", "overload", "override",
    "reveal_type", "runtime_checkable",
]

TYPE_CHECKING = False
Text = str

AnyStr = TypeVar("AnyStr", bytes, str)
T = TypeVar("T")
KT = TypeVar("KT")
VT = TypeVar("VT")


class _AnyMeta(type):
    def __instancecheck__(self, instance):
        if self is not Any:
            return self in type(instance).__mro__
        raise TypeError("typing.Any cannot be used with isinstance()")

    def __repr__(self):
        return "typing.Any" if self is Any else super().__repr__()


class Any(metaclass=_AnyMeta):
    def __new__(cls, *args, **kwargs):
        if cls is Any:
            raise TypeError("Any cannot be instantiated")
        return super().__new__(cls)


class _Form(_SpecialForm):
    """A special form for readers and type checkers, used alone or subscripted."""

    def __init__(self, name):
        self.__name__ = self.__qualname__ = self._name = name

    @property
    def _needs_brackets(self):
        return self not in (Self, Never, NoReturn, LiteralString, TypeAlias)

    def __getitem__(self, args):
        if self is Annotated:
            if not isinstance(args, tuple) or len(args) < 2:
                raise TypeError("Annotated[...] should be used with at least two arguments (a type and an annotation).")
            if isinstance(_starred(args[0]), TypeVarTuple):
                raise TypeError("Annotated[...] should not be used with an unpacked TypeVarTuple")
            return _Annotated(args[0], args[1:])
        if not self._needs_brackets:
            raise TypeError(f"{self} is not subscriptable")
        if self is Concatenate:
            args = args if isinstance(args, tuple) else (args,)
            if not args or not is_parameter_list(args[-1]):
                raise TypeError("The last parameter to Concatenate should be a ParamSpec variable or ellipsis.")
            return _ConcatenateGenericAlias(self, args, repr(self))
        if self not in (ClassVar, Final) or getattr(args, "__origin__", args) not in (ClassVar, Final):
            checked(args, f"{self} accepts only single type.")
        return Unpacked(args) if self is Unpack else Alias(self, (args,), repr(self))


class _ConcatenateGenericAlias(Alias):
    pass


class _Values(Alias):
    def _key(self):
        return frozenset([(value, type(value)) for value in self.__args__])


class _Literal(_Form):
    def __getitem__(self, args):
        known = {}
        for arg in args if isinstance(args, tuple) else (args,):
            for value in arg.__args__ if isinstance(arg, _Values) else (arg,):
                try:
                    known.setdefault((value, type(value)), value)
                except TypeError:              # unhashable values are all kept
                    known[len(known)] = value
        result = _Values(self, (), repr(self))
        result.__args__ = tuple(known.values())
        return result


class _Optional(_Form):
    def __getitem__(self, arg):
        if isinstance(arg, tuple):
            raise TypeError(f"typing.Optional requires a single type. Got {arg!r}.")
        return Union[arg, None]


class _Annotated(Alias):
    __iter__ = None

    def __init__(self, kind, notes):
        if isinstance(kind, _Annotated):
            kind, notes = kind.__origin__, kind.__metadata__ + notes
        Alias.__init__(self, _plain(kind), (kind,), "typing.Annotated")
        self.__metadata__ = notes

    def _key(self): return self.__origin__, self.__metadata__
    def __mro_entries__(self, bases): return (self.__origin__,)
    def copy_with(self, args): return _Annotated(args[0], self.__metadata__)

    def __repr__(self):
        kind = Alias.__repr__(self)[:-1]
        return f"{kind}, {', '.join(map(repr, self.__metadata__))}]"


ClassVar, Final, Self, Never, NoReturn, LiteralString, TypeAlias, Required, NotRequired, ReadOnly, Unpack, Concatenate, \
    TypeGuard, TypeIs, Annotated = [_Form(name) for name in (
        "ClassVar", "Final", "Self", "Never", "NoReturn", "LiteralString", "TypeAlias", "Required", "NotRequired",
        "ReadOnly", "Unpack", "Concatenate", "TypeGuard", "TypeIs", "Annotated")]
Literal = _Literal("Literal")
Optional = _Optional("Optional")


class _Signature(Alias):
    __iter__ = None


class _Container(_BaseGenericAlias):
    """`typing.List` and similar aliases. `count` is the number of type arguments, if that is fixed."""

    def __init__(self, name, origin, count):
        self.__name__ = self.__qualname__ = self._name = name
        self.__origin__ = origin
        self._count = count

    def __getitem__(self, args):
        args = args if isinstance(args, tuple) else (args,)
        if self._name in ("Hashable", "Sized"):
            raise TypeError(f"{self} is not a generic class")
        if self._name.endswith("Generator"):
            args += (None,) * (self._count - len(args))
        if self._name.endswith("ContextManager") and len(args) == 1:
            args += (bool | None,)
        if self._count and len(args) != self._count:
            raise TypeError(f"Too {'many' if len(args) > self._count else 'few'} arguments for {self}; "
                            f"actual {len(args)}, expected {self._count}")
        if self._name == "Callable":
            taken = args[0] if isinstance(args[0], (list, tuple)) else args[:1]
            return _Signature(self.__origin__, (*taken, checked(args[1])), repr(self))
        return Alias(self.__origin__, map(checked, args), repr(self))

    def __call__(self, *args, **kwargs): return Alias(self.__origin__, (), repr(self))(*args, **kwargs)
    def __repr__(self): return f"typing.{self._name}"
    def copy_with(self, args): return Alias(self.__origin__, args, repr(self))
    def __mro_entries__(self, bases): return mro_entries(self, bases)
    def __instancecheck__(self, instance): return self.__subclasscheck__(type(instance))
    def __subclasscheck__(self, cls): return issubclass(cls.__origin__ if isinstance(cls, _Container) else cls, self.__origin__)


List, Dict, Set, FrozenSet, Tuple, Type = [_Container(*parts) for parts in (
    ("List", list, 1), ("Dict", dict, 2), ("Set", set, 1), ("FrozenSet", frozenset, 1), ("Tuple", tuple, 0), ("Type", type, 1))]


def _class_of(name):
    import _re
    from collections import abc, ChainMap, Counter, OrderedDict, defaultdict, deque
    from contextlib import AbstractAsyncContextManager, AbstractContextManager
    others = dict(AbstractSet=abc.Set, ChainMap=ChainMap, Counter=Counter, OrderedDict=OrderedDict, DefaultDict=defaultdict,
                  Deque=deque, ContextManager=AbstractContextManager, AsyncContextManager=AbstractAsyncContextManager,
                  Pattern=_re.Pattern, Match=_re.Match)
    return others.get(name) or getattr(abc, name)


class _Abstract(_Container):
    """An alias for a class in another module. If the compiler omitted `_class_of`, it is recognized by its methods."""

    def __init__(self, name, count, *methods):
        find = getattr(module("typing"), "_class_of", None)
        _Container.__init__(self, name, find(name) if find else self, count)
        self._methods = methods

    def __call__(self, *args, **kwargs):
        if self.__origin__ is self:
            raise TypeError(f"{self} is only a type hint in Iridium: import the class from collections")
        return self.__origin__(*args, **kwargs)

    def __subclasscheck__(self, cls):
        if self.__origin__ is not self:
            return super().__subclasscheck__(cls)
        return all([getattr(cls, name, None) is not None for name in self._methods])

    def __instancecheck__(self, instance):
        return callable(instance) if self._name == "Callable" else super().__instancecheck__(instance)


Deque = _Abstract("Deque", 1, "appendleft")
DefaultDict = _Abstract("DefaultDict", 2, "default_factory")
OrderedDict = _Abstract("OrderedDict", 2, "move_to_end")
Counter = _Abstract("Counter", 1, "most_common")
ChainMap = _Abstract("ChainMap", 2, "new_child")
Hashable = _Abstract("Hashable", 1, "__hash__")
Sized = _Abstract("Sized", 1, "__len__")
Callable = _Abstract("Callable", 2, "__call__")
Container = _Abstract("Container", 1, "__contains__")
Iterable = _Abstract("Iterable", 1, "__iter__")
Iterator = _Abstract("Iterator", 1, "__iter__", "__next__")
Reversible = _Abstract("Reversible", 1, "__reversed__")
Collection = _Abstract("Collection", 1, "__len__", "__iter__", "__contains__")
Generator = _Abstract("Generator", 3, "__next__", "send", "throw", "close")
Sequence = _Abstract("Sequence", 1, "__getitem__", "__len__", "index", "count")
MutableSequence = _Abstract("MutableSequence", 1, "__setitem__", "insert", "index")
Mapping = _Abstract("Mapping", 2, "__getitem__", "keys", "get")
MutableMapping = _Abstract("MutableMapping", 2, "__setitem__", "keys", "setdefault")
AbstractSet = _Abstract("AbstractSet", 1, "isdisjoint")
MutableSet = _Abstract("MutableSet", 1, "isdisjoint", "discard")
Awaitable = _Abstract("Awaitable", 1, "__await__")
Coroutine = _Abstract("Coroutine", 3, "__await__", "send")
AsyncIterable = _Abstract("AsyncIterable", 1, "__aiter__")
AsyncIterator = _Abstract("AsyncIterator", 1, "__aiter__", "__anext__")
AsyncGenerator = _Abstract("AsyncGenerator", 2, "__aiter__", "asend")
ContextManager = _Abstract("ContextManager", 2, "__enter__", "__exit__")
AsyncContextManager = _Abstract("AsyncContextManager", 2, "__aenter__", "__aexit__")
Pattern = _Abstract("Pattern", 1, "fullmatch")
Match = _Abstract("Match", 1, "groupdict")
MappingView = _Abstract("MappingView", 1, "mapping")
ByteString = _Abstract("ByteString", 0, "hex", "decode")
KeysView = _Abstract("KeysView", 1, "mapping", "isdisjoint")
ItemsView = _Abstract("ItemsView", 2, "mapping", "isdisjoint")
ValuesView = _Abstract("ValuesView", 1, "mapping")


class IO(Generic[AnyStr]):
    pass


class TextIO(IO[str]):
    pass


class BinaryIO(IO[bytes]):
    pass


def _init_unless_protocol(self, /, *args, **kwargs):
    if type(self)._is_protocol:
        raise TypeError("Protocols cannot be instantiated")
    for base in type(self).__mro__:
        if (init := base.__dict__.get("__init__", _init_unless_protocol)) is not _init_unless_protocol:
            return init(self, *args, **kwargs)


_NOT_MEMBERS = ("__module__", "__qualname__", "__doc__", "__dict__", "__weakref__", "__slots__", "__parameters__",
                "__annotations__", "__orig_bases__", "__abstractmethods__", "__init__", "__firstlineno__",
                "__static_attributes__", "__type_params__", "_is_protocol", "_is_runtime_protocol", "_abc_impl", "__match_args__",
                "__class_getitem__", "__final__", "__new__", "__subclasshook__", "__orig_class__",
                "__protocol_attrs__", "__non_callable_proto_members__")


class _AskedNames:
    """Unlike a property, this lets a derived metaclass store its own names in a class."""

    def __get__(self, cls, metaclass=None):
        return self if cls is None else set(cls._asked_names())


class _ProtocolMeta(ABCMeta):
    def __instancecheck__(cls, instance):
        if not is_protocol(cls) or cls in type(instance).__mro__:
            return super().__instancecheck__(instance)
        cls._check_checkable()
        if cls.__subclasshook__(type(instance)) is True:
            return True
        return cls._fits([getattr(instance, "__dict__", {})], instance.__mro__ if isinstance(instance, type) else (),
                         type(instance))

    def __subclasscheck__(cls, other):
        if cls is Protocol:
            return cls in other.__mro__
        if not cls._is_protocol or cls in getattr(other, "__mro__", (cls,)):
            return super().__subclasscheck__(other)
        if any([base.__module__ in ("collections.abc", "contextlib") for base in cls.__mro__]):
            # These check all their subclasses on every check, which is not the program's mistake.
            return cls._is_runtime_protocol and cls._fits([], (), other)
        cls._check_checkable()
        if (outcome := cls.__subclasshook__(other)) is not NotImplemented:
            return bool(outcome)
        if fields := sorted([name for name in cls._asked_names() if not callable(getattr(cls, name, None))]):
            raise TypeError(
                f"Protocols with non-method members don't support issubclass(). Non-method members: {str(fields)[1:-1]}.")
        return cls._fits([dict.fromkeys(other._asked_names(), True)] if is_protocol(other) else [], (), other)

    __protocol_attrs__ = _AskedNames()

    def _check_checkable(cls):
        if not cls._is_runtime_protocol:
            raise TypeError("Instance and class checks can only be used with @runtime_checkable protocols")

    def _fits(cls, places, classes, kind):
        """Searches the dicts directly, so that no property runs. A method set to None counts as missing."""
        places += [base.__dict__ for base in (*classes, *kind.__mro__)]
        for name in cls._asked_names():
            found = [place[name] for place in places if name in place]
            if not found or found[0] is None and callable(getattr(cls, name, None)):
                return issubclass(kind, tuple(cls._abc_impl[0]))
        return True

    def _asked_names(cls):
        names = {}
        for base in cls.__mro__:
            if base.__module__ == "collections.abc":
                names.update(dict.fromkeys(base.__abstractmethods__))
            elif is_protocol(base):
                names.update(dict.fromkeys(base.__dict__))
                names.update(dict.fromkeys(base.__dict__.get("__annotations__", ())))
        return [name for name in names if name not in _NOT_MEMBERS]


class Protocol(Generic, metaclass=_ProtocolMeta):
    __slots__ = ()
    _is_protocol = True
    _is_runtime_protocol = False

    def __init_subclass__(cls, **kwargs):
        super().__init_subclass__(**kwargs)
        if not cls.__dict__.get("_is_protocol"):
            cls._is_protocol = Protocol in cls.__bases__
        for base in cls.__bases__ if cls._is_protocol else ():
            if not is_protocol(base) and base.__module__ not in ("typing", "collections.abc", "contextlib"):
                raise TypeError(f"Protocols can only inherit from other protocols, got {base!r}")
        if cls._is_protocol and cls.__init__ is object.__init__:
            cls.__init__ = _init_unless_protocol


def is_protocol(tp, /):
    return isinstance(tp, _ProtocolMeta) and tp._is_protocol and tp is not Protocol


def get_protocol_members(tp, /):
    if not is_protocol(tp):
        raise TypeError(f"{tp!r} is not a Protocol")
    return frozenset(tp._asked_names())


def runtime_checkable(cls):
    if not is_protocol(cls):
        raise TypeError(f"@runtime_checkable can be only applied to protocol classes, got {cls!r}")
    cls._is_runtime_protocol = True
    return cls


def _supports(name):
    members = {f"__{name.lower()}__": lambda self: None, "__module__": "typing", "__class_getitem__": classmethod(GenericAlias)}
    return runtime_checkable(_ProtocolMeta(f"Supports{name}", (Protocol,), members))


SupportsAbs = _supports("Abs")
SupportsBytes = _supports("Bytes")
SupportsComplex = _supports("Complex")
SupportsFloat = _supports("Float")
SupportsIndex = _supports("Index")
SupportsInt = _supports("Int")
SupportsRound = _supports("Round")


class _NamedTupleMeta(type):
    def __new__(mcls, name, bases, namespace):
        if not bases:
            return super().__new__(mcls, name, bases, namespace)
        if any([base not in (NamedTuple, Generic) for base in bases]):
            raise TypeError("can only inherit from a NamedTuple type and Generic")
        hints = {field: checked(hint) for field, hint in namespace.get("__annotations__", {}).items()}
        last = None
        for field in hints:
            if field in namespace:
                last = field
            elif last is not None:
                raise TypeError(f"Non-default namedtuple field {field} cannot follow default field {last}")
        result = namedtuple(name, hints, defaults=[namespace[field] for field in hints if field in namespace],
                            module=namespace.get("__module__"))
        if Generic in bases:
            order = (Generic, tuple) if bases[0] is Generic else (tuple, Generic)
            result = type(name, order, {**vars(result), "__orig_bases__": namespace.get("__orig_bases__", bases)})
        result.__annotations__ = hints
        result.__orig_bases__ = bases
        for member, value in namespace.items():
            if member in ("__new__", "__init__", "__slots__", "__getnewargs__", "_fields", "_field_defaults", "_make",
                          "_replace", "_asdict", "_source"):
                raise AttributeError(f"Cannot overwrite NamedTuple attribute {member}")
            if member not in hints and member not in ("__annotations__", "__module__", "__classcell__"):
                setattr(result, member, value)
                if hasattr(type(value), "__set_name__"):
                    value.__set_name__(result, member)
        return result

    def __call__(cls, typename, fields=(), /, **named):
        if named and fields != ():
            raise TypeError("Either list of fields or keywords can be provided to NamedTuple, not both")
        fields = list(fields or named.items())
        result = namedtuple(typename, [name for name, _ in fields], module=caller())
        result.__orig_bases__ = (NamedTuple,)
        result.__annotations__ = dict(fields)
        return result


class NamedTuple(metaclass=_NamedTupleMeta):
    pass


def _is_marked(hint):
    return isinstance(hint, _Annotated) or isinstance(hint, Alias) and hint.__origin__ in (Required, NotRequired, ReadOnly)


def _marks(hint):
    return [hint.__origin__, *_marks(hint.__args__[0])] if _is_marked(hint) else []


class _TypedDictMeta(type):
    def __new__(mcls, name, bases, namespace, total=True):
        if any([not isinstance(base, mcls) and base is not Generic for base in bases]):
            raise TypeError("cannot inherit from both a TypedDict type and a non-TypedDict base class")
        is_generic = any([Generic in base.__mro__ for base in bases])
        cls = super().__new__(mcls, name, (Generic, dict) if is_generic else (dict,), namespace)
        own = {key: checked(hint) for key, hint in cls.__dict__.get("__annotations__", {}).items()}
        hints = {}
        required = set()
        for base in bases:
            hints |= base.__dict__.get("__annotations__", {})
            required |= base.__dict__.get("__required_keys__", frozenset())
        for key, hint in own.items():
            if ReadOnly in _marks(hint) and key in hints and ReadOnly not in _marks(hints[key]):
                raise TypeError(f"Cannot override mutable key {key!r} with read-only key")
            if Required in _marks(hint) or total and NotRequired not in _marks(hint):
                required.add(key)
            else:
                required.discard(key)
        cls.__annotations__ = hints | own
        cls.__orig_bases__ = namespace.get("__orig_bases__", bases)
        cls.__total__ = total
        cls.__required_keys__ = frozenset(required)
        cls.__optional_keys__ = frozenset(cls.__annotations__) - required
        cls.__readonly_keys__ = frozenset([key for key, hint in cls.__annotations__.items() if ReadOnly in _marks(hint)])
        cls.__mutable_keys__ = frozenset(cls.__annotations__) - cls.__readonly_keys__
        return cls

    def __init__(cls, name, bases, namespace, total=True):
        super().__init__(name, bases, namespace)

    def __call__(cls, *args, **kwargs):
        if cls is not TypedDict:
            return dict(*args, **kwargs) if args else kwargs
        return cls._define(*args, **kwargs)

    def _define(cls, typename, fields=None, /, *, total=True):
        return _TypedDictMeta(typename, (cls,), {"__annotations__": dict(fields or {}), "__module__": caller()}, total)

    def __instancecheck__(cls, instance):
        raise TypeError("TypedDict does not support instance and class checks")

    __subclasscheck__ = __instancecheck__


class TypedDict(metaclass=_TypedDictMeta):
    pass


class NewType(_Typing):
    def __init__(self, name, tp):
        self.__name__ = self.__qualname__ = name
        self.__module__ = caller()
        self.__supertype__ = tp

    def __call__(self, value, /):
        return value

    def __repr__(self):
        return f"{self.__module__}.{self.__qualname__}"


def cast(typ, val): return val
def assert_type(val, typ, /): return val
def override(method, /): return _noted(method, "__override__")
def final(f): return _noted(f, "__final__")


def no_type_check(arg):
    for member in vars(arg).values() if isinstance(arg, type) else ():
        member = getattr(member, "__func__", member)
        if getattr(member, "__qualname__", "").rpartition(".")[0] == arg.__qualname__:
            no_type_check(member)
    return _noted(arg, "__no_type_check__")


def dataclass_transform(*, eq_default=True, order_default=False, kw_only_default=False, frozen_default=False,
                        field_specifiers=(), **kwargs):
    options = {"eq_default": eq_default, "order_default": order_default, "kw_only_default": kw_only_default,
               "frozen_default": frozen_default, "field_specifiers": field_specifiers, "kwargs": kwargs}
    return lambda target: _noted(target, "__dataclass_transform__", options)


_overloads = {}


def _overload_dummy(*args, **kwds):
    raise NotImplementedError(
        "You should not call an overloaded function. A series of @overload-decorated functions outside a stub module "
        "should always be followed by an implementation that is not @overload-ed.")


def _overload_key(func):
    func = getattr(func, "__func__", func)
    return getattr(func, "__module__", None), getattr(func, "__qualname__", None)


def overload(func):
    _overloads.setdefault(_overload_key(func), {})[getattr(getattr(func, "__func__", func), "__code__", None)] = func
    return _overload_dummy


def get_overloads(func): return list(_overloads.get(_overload_key(func), {}).values())
def clear_overloads(): _overloads.clear()


def no_type_check_decorator(decorator):
    return lambda *args, **kwargs: no_type_check(decorator(*args, **kwargs))


def _noted(target, name, note=True):
    try:
        setattr(target, name, note)
    except (AttributeError, TypeError):
        pass
    return target


def reveal_type(obj, /):
    import sys
    print(f"Runtime type is {type(obj).__name__!r}", file=sys.stderr)
    return obj


def assert_never(arg, /):
    raise AssertionError(f"Expected code to be unreachable, but got: {arg!r}")


def is_typeddict(tp):
    return isinstance(tp, _TypedDictMeta) and tp is not TypedDict


def get_origin(tp):
    if isinstance(tp, _Annotated):
        return Annotated
    if isinstance(tp, _Abstract):
        return _class_of(tp._name)
    if isinstance(tp, (Alias, GenericAlias, _Container, ParamSpecArgs, ParamSpecKwargs)):
        return tp.__origin__
    return Generic if tp is Generic else _union if isinstance(tp, _union) else None


def get_args(tp):
    if isinstance(tp, _Annotated):
        return (tp.__args__[0], *tp.__metadata__)
    args = tp.__args__ if isinstance(tp, (Alias, GenericAlias, _union)) else ()
    if args and getattr(tp, "__name__", "") == "Callable" and not is_parameter_list(args[0]):
        return list(args[:-1]), args[-1]
    return args


def get_type_hints(obj, globalns=None, localns=None, include_extras=False):
    """Evaluates string annotations and removes what only type checkers need."""
    if getattr(obj, "__no_type_check__", False):
        return {}
    if not callable(obj) and not hasattr(obj, "__annotations__") and type(obj).__name__ != "module":
        raise TypeError(f"{obj!r} is not a module, class, method, or function.")
    hints = {}
    for owner in reversed(obj.__mro__) if isinstance(obj, type) else [obj]:
        own = owner.__dict__ if isinstance(owner, type) else {"__annotations__": getattr(owner, "__annotations__", {})}
        if isinstance(own.get("__annotations__"), dict):
            names = {name: value for name, value in own.items() if isinstance(value, (type, _Typing, GenericAlias))}
            names |= {variable.__name__: variable for variable in getattr(owner, "__type_params__", ())}
            names |= localns or {}
            while not isinstance(owner, type) and hasattr(owner, "__wrapped__"):
                owner = owner.__wrapped__
            home = getattr(owner, "__module__", None) or getattr(owner, "__name__", "")
            place = globalns or (home if module(home) else getattr(owner, "__globals__", {})), names
            for name, hint in own["__annotations__"].items():
                hints[name] = _resolved(_plain(hint), place, include_extras, ())
    return hints


def _resolved(hint, place, extras, in_progress):
    if isinstance(hint, (str, ForwardRef)):
        text = _plain(hint).__forward_arg__
        place = _plain(hint).__forward_module__ or place[0], place[1]
        return _plain(hint) if text in in_progress else _resolved(_plain(evaluate(text, *place)), place, extras, (*in_progress, text))
    if not isinstance(hint, (Alias, GenericAlias, _union)) or isinstance(hint, _Values):
        return hint
    if isinstance(hint, GenericAlias) and hint.__unpacked__:
        hint = Unpacked(_starred(hint))
    args = tuple([_resolved(arg, place, extras, in_progress) for arg in hint.__args__])
    if _is_marked(hint) and not extras:
        return args[0]
    if args == hint.__args__:
        return hint
    return united(args) if isinstance(hint, _union) else rebuilt(hint, args)


# CPython's private names. Packages that extend or inspect type hints have come to depend on them.
_GenericAlias, _UnionGenericAlias, _AnnotatedAlias, _LiteralGenericAlias = Alias, UnionAlias, _Annotated, _Values
_SpecialGenericAlias, _CallableGenericAlias, _UnpackGenericAlias = _Container, _Signature, Unpacked
_type_repr, _type_convert, _is_param_expr, _collect_type_parameters = _shown, _plain, is_parameter_list, _variables
_ASSERT_NEVER_REPR_MAX_LENGTH = 100
_cleanups = []
T_co = TypeVar("T_co", covariant=True)
T_contra = TypeVar("T_contra", contravariant=True)
V_co = TypeVar("V_co", covariant=True)
VT_co = TypeVar("VT_co", covariant=True)


def _type_check(arg, msg, is_argument=True, module=None, *, allow_special_forms=False):
    if isinstance(arg, str):
        return ForwardRef(arg, module=module, is_class=allow_special_forms)
    return arg if allow_special_forms and getattr(arg, "__origin__", arg) in (ClassVar, Final) else checked(arg, msg)


def _tp_cache(func=None, /, *, typed=False):
    """Hints are not cached, because a cache would be part of every snapshot."""
    return _tp_cache if func is None else func


def _eval_type(t, globalns, localns, type_params=(), *, recursive_guard=frozenset()):
    names = {variable.__name__: variable for variable in type_params or ()} | dict(localns or {})
    return t if isinstance(t, str) else _resolved(t, (globalns or {}, names), True, tuple(recursive_guard))


def _strip_annotations(t):
    if not isinstance(t, (Alias, GenericAlias, _union)) or isinstance(t, _Values):
        return t
    args = tuple([_strip_annotations(arg) for arg in t.__args__])
    return args[0] if _is_marked(t) else t if args == t.__args__ else united(args) if isinstance(t, _union) else rebuilt(t, args)


def _get_protocol_attrs(cls):
    return cls.__protocol_attrs__


EXCLUDED_ATTRIBUTES = frozenset(_NOT_MEMBERS)
