import sys
from functools import wraps

from _types import GenericAlias, MappingProxyType, UnionType


def _generator():
    yield


async def _coroutine():
    pass


async def _async_generator():
    yield


class SimpleNamespace:
    def __init__(self, mapping_or_iterable=(), /, **kwargs):
        self.__dict__.update(mapping_or_iterable, **kwargs)

    def __getattr__(self, name):
        raise AttributeError(f"'types.SimpleNamespace' object has no attribute {name!r}")

    def __repr__(self):
        name = "namespace" if type(self) is SimpleNamespace else type(self).__name__
        return f"{name}({', '.join([f'{key}={value!r}' for key, value in self.__dict__.items()])})"

    def __eq__(self, other):
        return self.__dict__ == other.__dict__ if isinstance(other, SimpleNamespace) else NotImplemented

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
ModuleType = type(sys)
NoneType = type(None)
EllipsisType = type(...)
NotImplementedType = type(NotImplemented)
CodeType = type(_generator.__code__)
DynamicClassAttribute = property
try:
    raise ValueError
except ValueError as _error:
    TracebackType = type(_error.__traceback__)


class _Awaitable:
    def __init__(self, generator):
        self._generator = generator

    def __getattr__(self, name): return getattr(self._generator, name)
    def __next__(self): return next(self._generator)
    def __await__(self): return self._generator

    __iter__ = __await__


def coroutine(func):
    @wraps(func)
    def wrapper(*args, **kwargs):
        made = func(*args, **kwargs)
        return _Awaitable(made) if isinstance(made, GeneratorType) else made
    return wrapper


def new_class(name, bases=(), kwds=None, exec_body=None):
    kwds = dict(kwds or {})
    metaclass = kwds.pop("metaclass", type(bases[0]) if bases else type)
    namespace = metaclass.__prepare__(name, bases, **kwds)
    if exec_body is not None:
        exec_body(namespace)
    return metaclass(name, bases, namespace, **kwds)
