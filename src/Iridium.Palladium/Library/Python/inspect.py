# Introspection of functions, classes and frames. Source code is read from the program's files.
from _annotations import evaluate, module_named
from _inspect import generator_state, kind_of
from collections import OrderedDict, namedtuple
from keyword import iskeyword
from sys import _getframe, getrecursionlimit
from types import (AsyncGeneratorType, BuiltinFunctionType, CodeType, CoroutineType, FrameType, FunctionType, GeneratorType,
                   GetSetDescriptorType, MappingProxyType, MemberDescriptorType, MethodType, MethodWrapperType, ModuleType, TracebackType)

CO_VARARGS, CO_VARKEYWORDS, CO_GENERATOR, CO_COROUTINE, CO_ITERABLE_COROUTINE, CO_ASYNC_GENERATOR = 4, 8, 32, 128, 256, 512
GEN_CREATED, GEN_RUNNING, GEN_SUSPENDED, GEN_CLOSED = "GEN_CREATED", "GEN_RUNNING", "GEN_SUSPENDED", "GEN_CLOSED"
CORO_CREATED, CORO_RUNNING, CORO_SUSPENDED, CORO_CLOSED = "CORO_CREATED", "CORO_RUNNING", "CORO_SUSPENDED", "CORO_CLOSED"


_missing = object()


def isclass(object): return isinstance(object, type)
def isfunction(object): return isinstance(object, FunctionType)
def ismethod(object): return isinstance(object, MethodType)
def ismodule(object): return isinstance(object, ModuleType)
def isbuiltin(object): return isinstance(object, BuiltinFunctionType)
def iscode(object): return isinstance(object, CodeType)
def isframe(object): return isinstance(object, FrameType)
def istraceback(object): return isinstance(object, TracebackType)
def isroutine(object): return isinstance(object, (FunctionType, MethodType, BuiltinFunctionType))
def isgenerator(object): return isinstance(object, GeneratorType)
def iscoroutine(object): return isinstance(object, CoroutineType)
def isawaitable(object): return hasattr(type(object), "__await__")
def isasyncgen(object): return isinstance(object, AsyncGeneratorType)
def isabstract(object): return isclass(object) and bool(getattr(object, "__abstractmethods__", ()))
def isgeneratorfunction(obj): return _kind(obj) == "generator"
def iscoroutinefunction(obj): return _kind(obj) == "coroutine" or getattr(obj, "_is_coroutine_marker", None) is _missing
def isasyncgenfunction(obj): return _kind(obj) == "async_generator"
def isdatadescriptor(object): return hasattr(type(object), "__set__") or hasattr(type(object), "__delete__")
def ismemberdescriptor(object): return isinstance(object, MemberDescriptorType)
def isgetsetdescriptor(object): return isinstance(object, GetSetDescriptorType)
def ismethodwrapper(object): return isinstance(object, MethodWrapperType)


def ismethoddescriptor(object):
    is_callable_kind = isclass(object) or ismethod(object) or isfunction(object) or isbuiltin(object)
    return not is_callable_kind and hasattr(type(object), "__get__") and not isdatadescriptor(object)


def markcoroutinefunction(func):
    getattr(func, "__func__", func)._is_coroutine_marker = _missing
    return func


def _kind(function):
    while hasattr(function, "func"):           # a partial function
        function = function.func
    function = getattr(function, "__func__", function)
    return kind_of(function) if isinstance(function, FunctionType) else ""


def getgeneratorstate(generator):
    return f"GEN_{generator_state(generator)}"


def getcoroutinestate(coroutine):
    return f"CORO_{generator_state(coroutine)}"


Traceback = namedtuple("Traceback", "filename lineno function code_context index")
FrameInfo = namedtuple("FrameInfo", ("frame", *Traceback._fields))


def currentframe():
    return _getframe()


def getframeinfo(frame, context=1):
    frame = getattr(frame, "tb_frame", frame)
    return Traceback(frame.f_code.co_filename, frame.f_lineno, frame.f_code.co_name, [frame._source + "\n"], 0)


def getouterframes(frame, context=1):
    found = []
    while frame is not None:
        found.append(FrameInfo(frame, *getframeinfo(frame)))
        frame = frame.f_back
    return found


def getinnerframes(tb, context=1):
    found = []
    while tb is not None:
        found.append(FrameInfo(tb.tb_frame, *getframeinfo(tb)))
        tb = tb.tb_next
    return found


def stack(context=1):
    return getouterframes(_getframe())


def get_annotations(obj, *, globals=None, locals=None, eval_str=False):
    if not callable(obj) and not ismodule(obj):
        raise TypeError(f"{obj!r} is not a module, class, or callable.")
    hints = dict(getattr(obj, "__annotations__", None) or ())
    if not eval_str:
        return hints
    names = {variable.__name__: variable for variable in getattr(obj, "__type_params__", ())}
    names |= {**(globals or {}), **(locals or (vars(obj) if isclass(obj) else {}))}
    owner = obj.__name__ if ismodule(obj) else unwrap(obj).__module__
    return {name: evaluate(hint, owner, names) if isinstance(hint, str) else hint for name, hint in hints.items()}


def getmro(cls):
    return cls.__mro__


def getmembers(object, predicate=None): return _members(object, predicate, getattr)
def getmembers_static(object, predicate=None): return _members(object, predicate, getattr_static)


def _members(owner, predicate, read):
    found = [(name, read(owner, name, _missing)) for name in dict.fromkeys(dir(owner))]
    return [(name, value) for name, value in found if value is not _missing and (predicate is None or predicate(value))]


def _defined(cls, name):
    """Looks up a name along the MRO without running user code."""
    spaces = [vars(type)["__dict__"].__get__(base) for base in vars(type)["__mro__"].__get__(cls)]
    return [space[name] for space in spaces if name in space]


def getattr_static(obj, attr, *default):
    found = _defined(type(obj), attr)
    if issubclass(type(obj), type):
        found = _defined(obj, attr) + found
    elif not _defined(type(obj), "__dict__") and not (found and isdatadescriptor(found[0]) and hasattr(found[0], "__get__")):
        try:
            return dict.__getitem__(object.__getattribute__(obj, "__dict__"), attr)
        except (AttributeError, KeyError):
            pass
    if found:
        return found[0]
    if default:
        return default[0]
    raise AttributeError(attr)


def getmodule(object):
    return object if ismodule(object) else module_named(getattr(object, "__module__", None) or "")


def getfile(object):
    if isclass(object) or ismodule(object):
        if file := getattr(getmodule(object), "__file__", None):
            return file
        raise TypeError(f"{object!r} is a built-in {'class' if isclass(object) else 'module'}")
    name = _code_of(object).co_filename
    return name if name.startswith(("<", "/")) else f"/app/{name}"


def _code_of(object):
    code = object
    for name in "__func__", "__code__", "tb_frame", "f_code":
        code = getattr(code, name, code)
    if not iscode(code):
        raise TypeError(f"module, class, method, function, traceback, frame, or code object was expected, got {type(object).__name__}")
    return code


def getsourcefile(object):
    return None if (file := getfile(object)).startswith("<") else file


def getabsfile(object):
    return getfile(object)


def getmodulename(path):
    name = str(path).rpartition("/")[2]
    return name.partition(".")[0] if name.endswith((".py", ".pyc", ".so")) else None


def getsourcelines(object):
    import ast, linecache
    object = unwrap(object)
    file = getfile(object)
    lines = linecache.getlines(file) or linecache.getlines(file.removeprefix("/app/"))
    if not lines:
        raise OSError("could not get source code")
    if ismodule(object) or not isclass(object) and _code_of(object).co_name == "<module>":
        return lines, 0
    waiting = [(ast.parse("".join(lines)), "")]
    for parent, prefix in waiting:
        for node in ast.iter_child_nodes(parent):
            if not isinstance(node, (ast.ClassDef, ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda)):
                waiting.append((node, prefix))
                continue
            name, is_class = getattr(node, "name", "<lambda>"), isinstance(node, ast.ClassDef)
            first = min([part.lineno for part in (node, *getattr(node, "decorator_list", ()))])
            if (is_class and prefix + name == object.__qualname__ if isclass(object)
                    else name == _code_of(object).co_name and first <= _code_of(object).co_firstlineno <= node.lineno):
                return lines[first - 1:node.end_lineno], first
            waiting.append((node, f"{prefix}{name}.{'' if is_class else '<locals>.'}"))
    raise OSError("could not find class definition" if isclass(object) else "could not get source code")


def getsource(object):
    return "".join(getsourcelines(object)[0])


def getcallargs(func, /, *positional, **named):
    if ismethod(func):
        func, positional = func.__func__, (func.__self__, *positional)
    bound = signature(func, follow_wrapped=False).bind(*positional, **named)
    bound.apply_defaults()
    return bound.arguments


def unwrap(func, *, stop=None):
    inner = func
    for _ in range(getrecursionlimit()):
        if isclass(inner) or not hasattr(inner, "__wrapped__") or stop and stop(inner):
            return inner
        inner = inner.__wrapped__
    raise ValueError(f"wrapper loop when unwrapping {func!r}")


def cleandoc(doc):
    """Removes the common indentation after the first line, and leading and trailing empty lines."""
    first, *lines = doc.expandtabs().split("\n")
    margin = min([len(line) - len(line.lstrip()) for line in lines if line.strip()], default=0)
    lines = [first.lstrip()] + [line[margin:] for line in lines]
    while lines and not lines[-1]:
        lines.pop()
    while lines and not lines[0]:
        del lines[0]
    return "\n".join(lines)


def getdoc(object):
    for one in object, *_overridden(object):
        if isinstance(doc := getattr(one, "__doc__", None), str):
            return cleandoc(doc)


def _overridden(object):
    """Finds the objects that a class or method can inherit a docstring from."""
    if isclass(object):
        return object.__mro__
    if ismethod(object):
        owner = object.__self__ if isclass(object.__self__) else type(object.__self__)
    elif isfunction(object):
        owner = getattr(getmodule(object), object.__qualname__.rpartition(".")[0], None)
    else:
        return ()
    return [getattr(base, object.__name__, None) for base in getattr(owner, "__mro__", ())]


class _empty:
    pass


class _Kind(int):
    def __new__(cls, number, name, description):
        kind = int.__new__(cls, number)
        kind.name = name
        kind.value = number
        kind.description = description
        return kind

    def __str__(self): return self.name
    def __repr__(self): return f"<_ParameterKind.{self.name}: {int(self)}>"


def formatannotation(annotation, base_module=None):
    if isinstance(annotation, type):
        owner = annotation.__module__
        return annotation.__qualname__ if owner in ("builtins", base_module) else f"{owner}.{annotation.__qualname__}"
    return repr(annotation).replace("typing.", "") if getattr(annotation, "__module__", "") == "typing" else repr(annotation)


class _Fixed:
    """An immutable object that is compared by its `_key`."""

    def __setattr__(self, name, value):
        if name in self._fields or type(self).__module__ == "inspect":
            raise AttributeError(f"property {name!r} of {type(self).__name__!r} object has no setter")
        super().__setattr__(name, value)

    def __eq__(self, other): return self._key() == other._key() if isinstance(other, _Fixed) else NotImplemented
    def __hash__(self): return hash(self._key())
    def __replace__(self, **changes): return self.replace(**changes)


class Parameter(_Fixed):
    _fields = "name", "kind", "default", "annotation"
    empty = _empty
    POSITIONAL_ONLY = _Kind(0, "POSITIONAL_ONLY", "positional-only")
    POSITIONAL_OR_KEYWORD = _Kind(1, "POSITIONAL_OR_KEYWORD", "positional or keyword")
    VAR_POSITIONAL = _Kind(2, "VAR_POSITIONAL", "variadic positional")
    KEYWORD_ONLY = _Kind(3, "KEYWORD_ONLY", "keyword-only")
    VAR_KEYWORD = _Kind(4, "VAR_KEYWORD", "variadic keyword")

    def __init__(self, name, kind, *, default=_empty, annotation=_empty):
        if kind not in _kinds:
            raise ValueError(f"value {kind!r} is not a valid Parameter.kind")
        if default is not _empty and kind in (Parameter.VAR_POSITIONAL, Parameter.VAR_KEYWORD):
            raise ValueError(f"{_kinds[kind].description} parameters cannot have default values")
        if name is _empty:
            raise ValueError("name is a required attribute for Parameter")
        if not isinstance(name, str):
            raise TypeError(f"name must be a str, not a {type(name).__name__}")
        if not name.isidentifier() or iskeyword(name) and kind != Parameter.POSITIONAL_ONLY:
            raise ValueError(f"{name!r} is not a valid parameter name")
        vars(self).update(name=name, kind=_kinds[kind], default=default, annotation=annotation)

    def replace(self, **changes):
        return type(self)(**dict(zip(self._fields, self._key())) | changes)

    def __str__(self):
        text = "*" * {2: 1, 4: 2}.get(int(self.kind), 0) + self.name
        if self.annotation is not _empty:
            text += f": {formatannotation(self.annotation)}"
        if self.default is _empty:
            return text
        return f"{text} = {self.default!r}" if self.annotation is not _empty else f"{text}={self.default!r}"

    def __repr__(self):
        return f'<Parameter "{self}">'

    def _key(self):
        return self.name, self.kind, self.default, self.annotation


_kinds = [Parameter.POSITIONAL_ONLY, Parameter.POSITIONAL_OR_KEYWORD, Parameter.VAR_POSITIONAL, Parameter.KEYWORD_ONLY,
          Parameter.VAR_KEYWORD]


class BoundArguments:
    def __init__(self, signature, arguments):
        self.signature = signature
        self.arguments = arguments

    def _split(self):
        """Arguments after an omitted parameter can be passed only by keyword."""
        args, kwargs, by_name = [], {}, False
        for name, item in self.signature.parameters.items():
            if name not in self.arguments:
                by_name = True
            elif by_name or item.kind > 2:
                kwargs.update(self.arguments[name] if item.kind == 4 else {name: self.arguments[name]})
            else:
                args += self.arguments[name] if item.kind == 2 else [self.arguments[name]]
        return tuple(args), kwargs

    @property
    def args(self): return self._split()[0]

    @property
    def kwargs(self): return self._split()[1]

    def __eq__(self, other):
        return isinstance(other, BoundArguments) and (self.signature, self.arguments) == (other.signature, other.arguments)

    def apply_defaults(self):
        empty = {2: (), 4: {}}
        self.arguments = {name: self.arguments.get(name, empty.get(int(item.kind), item.default))
                          for name, item in self.signature.parameters.items()
                          if name in self.arguments or item.default is not _empty or item.kind in empty}

    def __repr__(self):
        return f"<BoundArguments ({', '.join([f'{name}={value!r}' for name, value in self.arguments.items()])})>"


class Signature(_Fixed):
    _fields = "parameters", "return_annotation"
    empty = _empty

    def __init__(self, parameters=None, *, return_annotation=_empty):
        found, last = OrderedDict(), None
        for item in parameters or ():
            if last and item.kind < last.kind:
                raise ValueError(
                    f"wrong parameter order: {last.kind.description} parameter before {item.kind.description} parameter")
            if last and item.kind < Parameter.VAR_POSITIONAL and item.default is _empty and last.default is not _empty:
                raise ValueError("non-default argument follows default argument")
            if item.name in found:
                raise ValueError(f"duplicate parameter name: {item.name!r}")
            found[item.name] = last = item
        vars(self).update(parameters=MappingProxyType(found), return_annotation=return_annotation)

    def replace(self, **changes):
        return type(self)(**{"parameters": self.parameters.values(), "return_annotation": self.return_annotation} | changes)

    def bind_partial(self, /, *args, **kwargs):
        return self._bind(args, kwargs, True)

    def bind(self, /, *args, **kwargs):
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
            elif args:
                break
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
        return self.format()

    def format(self, *, max_width=None):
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
        if max_width is not None and len(text) > max_width:
            text = "(\n    " + ",\n    ".join(parts) + "\n)"
        return text if self.return_annotation is _empty else f"{text} -> {formatannotation(self.return_annotation)}"

    def __repr__(self):
        return f"<Signature {self}>"

    def _key(self):
        """The order of keyword-only parameters is ignored."""
        items = sorted(self.parameters.values(), key=lambda item: item.name * (item.kind == Parameter.KEYWORD_ONLY))
        return tuple(items), self.return_annotation

    @classmethod
    def from_callable(cls, obj, **options):
        found = signature(obj, **options)
        return cls(found.parameters.values(), return_annotation=found.return_annotation)


def signature(obj, *, follow_wrapped=True, globals=None, locals=None, eval_str=False):
    def of(inner):
        return signature(inner, follow_wrapped=follow_wrapped, globals=globals, locals=locals, eval_str=eval_str)

    if not callable(obj):
        raise TypeError(f"{obj!r} is not a callable object")
    if follow_wrapped:
        obj = unwrap(obj, stop=lambda wrapper: hasattr(wrapper, "__signature__") or isinstance(wrapper, MethodType))
    if isinstance(obj, MethodType):
        return _without_self(of(obj.__func__))
    if (own := getattr(obj, "__signature__", None)) is not None:
        own = own() if callable(own) else own
        if not isinstance(own, Signature):
            raise TypeError(f"unexpected object {own!r} in __signature__ attribute")
        return own
    if isclass(obj):
        if getattr(obj, "_member_names_", None):                                # an enum
            return Signature([Parameter("values", Parameter.VAR_POSITIONAL)])
        if hasattr(obj, "_field_defaults") and not isfunction(obj.__new__):     # a named tuple
            types = (*_defined(obj, "__annotations__"), {})[0]
            return Signature([Parameter(name, Parameter.POSITIONAL_OR_KEYWORD, default=obj._field_defaults.get(name, _empty),
                                        annotation=types.get(name, _empty)) for name in obj._fields])
        if maker := _maker_of(obj):
            return _without_self(of(maker))
        if obj.__new__ is not object.__new__:
            raise ValueError(f"no signature found for builtin type {obj!r}")
        return Signature()
    if isinstance(obj, BuiltinFunctionType):
        raise ValueError(f"no signature found for builtin {obj!r}")
    if not isinstance(obj, FunctionType):
        return _of_partial(obj, of(obj.func)) if hasattr(obj, "func") and hasattr(obj, "keywords") else of(obj.__call__)
    types = get_annotations(obj, globals=globals, locals=locals, eval_str=eval_str)
    return Signature(
        [Parameter(name, kind, default=default if has_default else _empty, annotation=types.get(name, _empty))
         for name, kind, has_default, default in getattr(obj, "_parameters", obj.__parameters__)],
        return_annotation=types.get("return", _empty))


def _maker_of(cls):
    """Returns what receives a call's arguments: the metaclass's `__call__`, or the nearest `__new__` or `__init__`."""
    if isfunction(type(cls).__call__) and type(cls).__call__.__module__ != "typing":
        return type(cls).__call__
    for base in cls.__mro__:
        for name in "__new__", "__init__":
            if name in vars(base) and not isbuiltin(getattr(cls, name)):
                return getattr(cls, name)


FullArgSpec = namedtuple("FullArgSpec", "args varargs varkw defaults kwonlyargs kwonlydefaults annotations")


def getfullargspec(func):
    found = signature(func.__init__ if isclass(func) else getattr(func, "__func__", func), follow_wrapped=False)
    items = found.parameters.values()
    only, plain, rest, named, keywords = [[item.name for item in items if item.kind == kind] for kind in _kinds]
    defaults = {item.name: item.default for item in items if item.default is not _empty}
    types = {"return": found.return_annotation} | {item.name: item.annotation for item in items}
    return FullArgSpec(
        only + plain, rest[0] if rest else None, keywords[0] if keywords else None,
        tuple([defaults[name] for name in only + plain if name in defaults]) or None,
        named, {name: defaults[name] for name in named if name in defaults} or None,
        {name: type for name, type in types.items() if type is not _empty})


def _without_self(found):
    items = list(found.parameters.values())
    if not items or items[0].kind > Parameter.VAR_POSITIONAL:
        raise ValueError("invalid method signature")
    return found if items[0].kind == Parameter.VAR_POSITIONAL else found.replace(parameters=items[1:])


def _of_partial(partial, whole):
    try:
        whole.bind_partial(*partial.args, **partial.keywords)
    except TypeError as error:
        raise ValueError(f"partial object {partial!r} has incorrect arguments") from error
    left, by_name = [], False
    for place, one in enumerate(whole.parameters.values()):
        by_name = by_name or one.name in partial.keywords and one.kind < Parameter.VAR_POSITIONAL
        is_given = place < len(partial.args) and one.kind < Parameter.VAR_POSITIONAL
        if not is_given and not (by_name and one.kind == Parameter.VAR_POSITIONAL):
            left.append(Parameter(one.name, max(one.kind, Parameter.KEYWORD_ONLY) if by_name else one.kind,
                                  default=partial.keywords.get(one.name, one.default), annotation=one.annotation))
    return Signature(left, return_annotation=whole.return_annotation)
