import _sys
from functools import wraps

from _attributes import frame as FrameType
from _types import GenericAlias, MappingProxyType, UnionType


def _generator():
    yield


async def _coroutine():
    pass


async def _async_generator():
    yield


_being_written = set()


class SimpleNamespace:
    def __init__(self, mapping_or_iterable=(), /, **kwargs):
        self.__dict__.update(mapping_or_iterable, **kwargs)
        if mapping_or_iterable and not all([isinstance(name, str) for name in self.__dict__]):
            raise TypeError("keywords must be strings")

    def __getattr__(self, name):
        kind = "types.SimpleNamespace" if type(self) is SimpleNamespace else type(self).__name__
        raise AttributeError(f"{kind!r} object has no attribute {name!r}", name=name, obj=self)

    def __repr__(self):
        name = "namespace" if type(self) is SimpleNamespace else type(self).__name__
        if id(self) in _being_written:
            return f"{name}(...)"
        _being_written.add(id(self))
        try:
            return f"{name}({', '.join([f'{key}={value!r}' for key, value in self.__dict__.items()])})"
        finally:
            _being_written.remove(id(self))

    def __eq__(self, other):
        return self.__dict__ == other.__dict__ if issubclass(type(other), SimpleNamespace) else NotImplemented

    __hash__ = None

    def __replace__(self, /, **kwargs):
        return type(self)(**{**self.__dict__, **kwargs})


FunctionType = LambdaType = type(_generator)
GeneratorType = type(_generator())
_made = _coroutine()
CoroutineType = type(_made)
_made.close()
AsyncGeneratorType = type(_async_generator())
BuiltinFunctionType = BuiltinMethodType = type(len)
MethodType = type(SimpleNamespace().__repr__)
ModuleType = type(_sys)
NoneType = type(None)
EllipsisType = type(...)
NotImplementedType = type(NotImplemented)
CodeType = type(_generator.__code__)
CellType = type((lambda value: lambda: value)(0).__closure__[0])
MemberDescriptorType = type(type("", (), {"__slots__": "slot"}).slot)
# Every built-in callable is a BuiltinFunctionType here, so nothing is an instance of these.
GetSetDescriptorType = type("getset_descriptor", (), {"__module__": "builtins"})
MethodDescriptorType = type("method_descriptor", (), {"__module__": "builtins"})
ClassMethodDescriptorType = type("classmethod_descriptor", (), {"__module__": "builtins"})
WrapperDescriptorType = type("wrapper_descriptor", (), {"__module__": "builtins"})
MethodWrapperType = type("method-wrapper", (), {"__module__": "builtins"})
try:
    raise ValueError
except ValueError as _error:
    TracebackType = type(_error.__traceback__)


class DynamicClassAttribute(property):
    __isabstractmethod__ = False

    def __init__(self, fget=None, fset=None, fdel=None, doc=None):
        super().__init__(fget, fset, fdel, doc)
        self.__doc__ = doc or fget.__doc__
        self.__isabstractmethod__ = bool(getattr(fget, "__isabstractmethod__", False))

    def __get__(self, instance, ownerclass=None):
        if instance is None and not self.__isabstractmethod__:
            raise AttributeError               # falls back to the metaclass's __getattr__
        return super().__get__(instance, ownerclass)


class _Awaitable:
    def __init__(self, generator):
        self._generator = generator

    def __getattr__(self, name): return getattr(self._generator, name)
    def __next__(self): return next(self._generator)
    def __await__(self): return self._generator

    __iter__ = __await__


def coroutine(func):
    if not callable(func):
        raise TypeError("types.coroutine() expects a callable")
    if isinstance(func, FunctionType) and func.__code__.co_flags & 0x80:      # an `async def`
        return func

    @wraps(func)
    def wrapper(*args, **kwargs):
        made = func(*args, **kwargs)
        return _Awaitable(made) if isinstance(made, GeneratorType) else made
    return wrapper


def new_class(name, bases=(), kwds=None, exec_body=None):
    resolved = resolve_bases(bases)
    metaclass, namespace, kwds = prepare_class(name, resolved, kwds)
    if exec_body is not None:
        exec_body(namespace)
    if resolved is not bases:
        namespace["__orig_bases__"] = bases
    return metaclass(name, resolved, namespace, **kwds)


def resolve_bases(bases):
    stands_in = [not isinstance(base, type) and hasattr(base, "__mro_entries__") for base in bases]
    if not any(stands_in):
        return bases
    return sum([base.__mro_entries__(bases) if is_other else (base,) for base, is_other in zip(bases, stands_in)], ())


def prepare_class(name, bases=(), kwds=None):
    kwds = dict(kwds or {})
    metaclass = kwds.pop("metaclass", type(bases[0]) if bases else type)
    for base in bases:
        if isinstance(metaclass, type) and issubclass(type(base), metaclass):
            metaclass = type(base)
    return metaclass, metaclass.__prepare__(name, bases, **kwds) if hasattr(metaclass, "__prepare__") else {}, kwds


def get_original_bases(cls, /):
    if not isinstance(cls, type):
        raise TypeError(f"Expected an instance of type, not {type(cls).__name__!r}")
    return vars(cls).get("__orig_bases__", cls.__bases__)
