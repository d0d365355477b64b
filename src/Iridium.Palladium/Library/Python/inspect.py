# What functions and classes tell of themselves. There are no frames and no sources to look into.
from _inspect import generator_state, kind_of
from types import BuiltinFunctionType, CoroutineType, FunctionType, GeneratorType, MethodType, ModuleType

GEN_CREATED, GEN_RUNNING, GEN_SUSPENDED, GEN_CLOSED = "GEN_CREATED", "GEN_RUNNING", "GEN_SUSPENDED", "GEN_CLOSED"
CORO_CREATED, CORO_RUNNING, CORO_SUSPENDED, CORO_CLOSED = "CORO_CREATED", "CORO_RUNNING", "CORO_SUSPENDED", "CORO_CLOSED"


def isclass(object): return isinstance(object, type)
def isfunction(object): return isinstance(object, FunctionType)
def ismethod(object): return isinstance(object, MethodType)
def ismodule(object): return isinstance(object, ModuleType)
def isbuiltin(object): return isinstance(object, BuiltinFunctionType)
def isroutine(object): return isinstance(object, (FunctionType, MethodType, BuiltinFunctionType))
def isgenerator(object): return isinstance(object, GeneratorType)
def iscoroutine(object): return isinstance(object, CoroutineType)
def isawaitable(object): return hasattr(object, "__await__")
def isasyncgen(object): return hasattr(object, "asend")
def isabstract(object): return isclass(object) and bool(getattr(object, "__abstractmethods__", ()))
def isgeneratorfunction(obj): return _kind(obj) == "generator"
def iscoroutinefunction(obj): return _kind(obj) == "coroutine"
def isasyncgenfunction(obj): return _kind(obj) == "async_generator"
def isdatadescriptor(object): return not isclass(object) and hasattr(type(object), "__set__")


def _kind(function):
    while hasattr(function, "func"):           # a partial function
        function = function.func
    function = getattr(function, "__func__", function)
    return kind_of(function) if isinstance(function, FunctionType) else ""


def getgeneratorstate(generator):
    return f"GEN_{generator_state(generator)}"


def getcoroutinestate(coroutine):
    return f"CORO_{generator_state(coroutine)}"


def getmro(cls):
    return cls.__mro__


def getmembers(object, predicate=None):
    found = []
    for name in dir(object):
        if hasattr(object, name):
            value = getattr(object, name)
            if predicate is None or predicate(value):
                found.append((name, value))
    return found


def getattr_static(obj, attr, *default):
    for owner in (obj, *(obj if isclass(obj) else type(obj)).__mro__):
        if attr in getattr(owner, "__dict__", ()):
            return owner.__dict__[attr]
    if default:
        return default[0]
    raise AttributeError(attr)


def getmodule(object):
    from _sys import module
    return module(getattr(object, "__module__", None) or "")


def unwrap(func, *, stop=None):
    while hasattr(func, "__wrapped__") and not (stop and stop(func)):
        func = func.__wrapped__
    return func


def cleandoc(doc):
    """Without the indent that all lines but the first have in common, and without empty lines around."""
    first, *lines = doc.expandtabs().split("\n")
    indents = [len(line) - len(line.lstrip()) for line in lines if line.strip()]
    lines = [first.lstrip()] + [line[min(indents, default=0):] for line in lines]
    while lines and not lines[-1]:
        lines.pop()
    while lines and not lines[0]:
        del lines[0]
    return "\n".join(lines)


def getdoc(object):
    doc = getattr(object, "__doc__", None)
    return cleandoc(doc) if isinstance(doc, str) else None


class _empty:
    pass


class _Kind(int):
    def __new__(cls, number, name, description):
        kind = int.__new__(cls, number)
        kind.name = name
        kind.description = description
        return kind

    def __str__(self): return self.name
    def __repr__(self): return f"<_ParameterKind.{self.name}: {int(self)}>"


def formatannotation(annotation, base_module=None):
    if isinstance(annotation, type):
        owner = annotation.__module__
        return annotation.__qualname__ if owner in ("builtins", base_module) else f"{owner}.{annotation.__qualname__}"
    return repr(annotation).replace("typing.", "")


class Parameter:
    empty = _empty
    POSITIONAL_ONLY = _Kind(0, "POSITIONAL_ONLY", "positional-only")
    POSITIONAL_OR_KEYWORD = _Kind(1, "POSITIONAL_OR_KEYWORD", "positional or keyword")
    VAR_POSITIONAL = _Kind(2, "VAR_POSITIONAL", "variadic positional")
    KEYWORD_ONLY = _Kind(3, "KEYWORD_ONLY", "keyword-only")
    VAR_KEYWORD = _Kind(4, "VAR_KEYWORD", "variadic keyword")

    def __init__(self, name, kind, *, default=_empty, annotation=_empty):
        self.name = name
        self.kind = _kinds[kind]
        self.default = default
        self.annotation = annotation

    def replace(self, **changes):
        values = {"name": self.name, "kind": self.kind, "default": self.default, "annotation": self.annotation}
        return Parameter(**{**values, **changes})

    def __str__(self):
        text = "*" * {2: 1, 4: 2}.get(int(self.kind), 0) + self.name
        if self.annotation is not _empty:
            text += f": {formatannotation(self.annotation)}"
        if self.default is _empty:
            return text
        return f"{text} = {self.default!r}" if self.annotation is not _empty else f"{text}={self.default!r}"

    def __repr__(self):
        return f'<Parameter "{self}">'

    def __eq__(self, other):
        return isinstance(other, Parameter) and (self.name, self.kind, self.default, self.annotation) == (
            other.name, other.kind, other.default, other.annotation)

    def __hash__(self):
        return hash((self.name, self.kind))


_kinds = [Parameter.POSITIONAL_ONLY, Parameter.POSITIONAL_OR_KEYWORD, Parameter.VAR_POSITIONAL, Parameter.KEYWORD_ONLY,
          Parameter.VAR_KEYWORD]


class BoundArguments:
    def __init__(self, signature, arguments):
        self.signature = signature
        self.arguments = arguments

    @property
    def args(self):
        values = []
        for name, value in self.arguments.items():
            kind = self.signature.parameters[name].kind
            values += value if kind == 2 else [value] if kind < 2 else []
        return tuple(values)

    @property
    def kwargs(self):
        values = {}
        for name, value in self.arguments.items():
            kind = self.signature.parameters[name].kind
            values.update(value if kind == 4 else {name: value} if kind == 3 else {})
        return values

    def apply_defaults(self):
        empty = {2: (), 4: {}}
        self.arguments = {name: self.arguments.get(name, empty.get(int(item.kind), item.default))
                          for name, item in self.signature.parameters.items()
                          if name in self.arguments or item.default is not _empty or item.kind in empty}

    def __repr__(self):
        return f"<BoundArguments ({', '.join([f'{name}={value!r}' for name, value in self.arguments.items()])})>"


class Signature:
    empty = _empty

    def __init__(self, parameters=None, *, return_annotation=_empty):
        self.parameters = {item.name: item for item in parameters or ()}
        self.return_annotation = return_annotation

    def replace(self, *, parameters=None, return_annotation=_empty):
        return Signature(self.parameters.values() if parameters is None else parameters,
                         return_annotation=self.return_annotation if return_annotation is _empty else return_annotation)

    def bind_partial(self, *args, **kwargs):
        return self._bind(args, kwargs, True)

    def bind(self, *args, **kwargs):
        return self._bind(args, kwargs, False)

    def _bind(self, args, kwargs, partial):
        found = {}
        args = list(args)
        for name, item in self.parameters.items():
            if item.kind == 2:
                if args:
                    found[name] = tuple(args)
                args = []
            elif item.kind == 4:
                if kwargs:
                    found[name] = kwargs
                kwargs = {}
            elif item.kind < 2 and args:
                if name in kwargs and item.kind == 1:
                    raise TypeError(f"multiple values for argument {name!r}")
                found[name] = args.pop(0)
            elif item.kind and name in kwargs:
                found[name] = kwargs.pop(name)
            elif item.default is _empty and not partial:
                raise TypeError(f"missing a required {'keyword-only ' * (item.kind == 3)}argument: {name!r}")
        if args:
            raise TypeError("too many positional arguments")
        for name in kwargs:
            raise TypeError(f"got an unexpected keyword argument {name!r}")
        return BoundArguments(self, found)

    def __str__(self):
        parts = []
        last = None
        for item in self.parameters.values():
            if last == 0 and item.kind > 0:
                parts.append("/")
            if item.kind == 3 and last not in (2, 3):
                parts.append("*")
            parts.append(str(item))
            last = item.kind
        if last == 0:
            parts.append("/")
        text = f"({', '.join(parts)})"
        return text if self.return_annotation is _empty else f"{text} -> {formatannotation(self.return_annotation)}"

    def __repr__(self):
        return f"<Signature {self}>"

    def __eq__(self, other):
        return isinstance(other, Signature) and list(self.parameters.values()) == list(other.parameters.values())


def signature(obj, **options):
    if not callable(obj):
        raise TypeError(f"{obj!r} is not a callable object")
    if isclass(obj):
        own = obj.__init__ if obj.__init__ is not object.__init__ else obj.__new__
        found = signature(own) if isinstance(own, FunctionType) else Signature()
        return Signature(list(found.parameters.values())[1:], return_annotation=found.return_annotation)
    if isinstance(obj, MethodType):
        found = signature(obj.__func__)
        return Signature(list(found.parameters.values())[1:], return_annotation=found.return_annotation)
    obj = unwrap(obj)
    if not isinstance(obj, FunctionType):
        if isinstance(obj, BuiltinFunctionType):
            raise ValueError(f"no signature found for builtin {obj!r}")
        return _of_partial(obj) if hasattr(obj, "func") else signature(obj.__call__)
    types = obj.__annotations__
    return Signature(
        [Parameter(name, kind, default=default if has_default else _empty, annotation=types.get(name, _empty))
         for name, kind, has_default, default in getattr(obj, "_parameters", obj.__parameters__)],
        return_annotation=types.get("return", _empty))


def _of_partial(partial):
    whole = signature(partial.func)
    left, by_name = [], False
    for place, one in enumerate(whole.parameters.values()):
        by_name = by_name or one.name in partial.keywords and one.kind < Parameter.VAR_POSITIONAL
        is_given = place < len(partial.args) and one.kind < Parameter.VAR_POSITIONAL
        if not is_given and not (by_name and one.kind == Parameter.VAR_POSITIONAL):
            left.append(Parameter(one.name, max(one.kind, Parameter.KEYWORD_ONLY) if by_name else one.kind,
                                  default=partial.keywords.get(one.name, one.default), annotation=one.annotation))
    return Signature(left, return_annotation=whole.return_annotation)
