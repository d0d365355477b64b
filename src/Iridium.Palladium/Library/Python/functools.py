from _annotations import evaluate
from _caching import cache_lookup
from _partial import partial_call
from _sys import module
from _types import GenericAlias, MappingProxyType, UnionType

WRAPPER_ASSIGNMENTS = ("__module__", "__name__", "__qualname__", "__doc__", "__annotate__", "__type_params__")
WRAPPER_UPDATES = ("__dict__",)

_nothing = object()


def update_wrapper(wrapper, wrapped, assigned=WRAPPER_ASSIGNMENTS, updated=WRAPPER_UPDATES):
    for name in assigned:
        value = getattr(wrapped, name, _nothing)
        if value is not _nothing:
            setattr(wrapper, name, value)
        elif name == "__annotate__" and hasattr(wrapped, "__annotations__"):
            wrapper.__annotations__ = wrapped.__annotations__
    for name in updated:
        getattr(wrapper, name).update(getattr(wrapped, name, {}))
    wrapper.__wrapped__ = wrapped
    return wrapper


def wraps(wrapped, assigned=WRAPPER_ASSIGNMENTS, updated=WRAPPER_UPDATES):
    def decorate(wrapper):
        return update_wrapper(wrapper, wrapped, assigned, updated)
    return decorate


def reduce(function, iterable, initial=_nothing, /):
    try:
        items = iter(iterable)
    except TypeError:
        raise TypeError("reduce() arg 2 must support iteration") from None
    result = initial
    if result is _nothing:
        result = next(items, _nothing)
        if result is _nothing:
            raise TypeError("reduce() of empty iterable with no initial value")
    for item in items:
        result = function(result, item)
    return result


def _call_of_partial():
    shortcut = partial_call()

    def __call__(self, /, *args, **keywords):
        shortcut                               # the VM tries this native code first; see CallShortcut
        return self.func(*self.args, *args, **(self.keywords | keywords if self.keywords else keywords))
    return __call__


class partial:
    __class_getitem__ = classmethod(GenericAlias)

    def __init__(self, /, *args, **keywords):
        if not args:
            raise TypeError("type 'partial' takes at least one argument")
        function, args = args[0], args[1:]
        if not callable(function):
            raise TypeError("the first argument must be callable")
        if type(function) is partial:
            args = (*function.args, *args)
            keywords = {**function.keywords, **keywords}
            function = function.func
        self.func = function
        self.args = args
        self.keywords = keywords

    __call__ = _call_of_partial()

    def __repr__(self):
        parts = [repr(self.func), *map(repr, self.args)]
        parts += [f"{name}={value!r}" for name, value in self.keywords.items()]
        return f"{type(self).__module__}.{type(self).__qualname__}({', '.join(parts)})"


class partialmethod:
    __class_getitem__ = classmethod(GenericAlias)

    def __init__(self, func, /, *args, **keywords):
        if not callable(func) and not hasattr(func, "__get__"):
            raise TypeError(f"{func!r} is not callable or a descriptor")
        if isinstance(func, partialmethod):
            func, args, keywords = func.func, func.args + args, func.keywords | keywords
        self.func = func
        self.args = args
        self.keywords = keywords
        self.__isabstractmethod__ = getattr(func, "__isabstractmethod__", False)

    __repr__ = partial.__repr__

    def __get__(self, instance, owner=None):
        method = self.func.__get__(instance, owner) if hasattr(self.func, "__get__") else self.func
        if method is not self.func:
            return partial(method, *self.args, **self.keywords)

        def unbound(instance, /, *args, **keywords):
            return method(instance, *self.args, *args, **self.keywords | keywords)
        return unbound if instance is None else unbound.__get__(instance, owner)


class _CacheInfo(tuple):
    """Behaves like a named tuple."""

    __slots__ = ()
    _fields = ("hits", "misses", "maxsize", "currsize")

    @property
    def hits(self): return self[0]

    @property
    def misses(self): return self[1]

    @property
    def maxsize(self): return self[2]

    @property
    def currsize(self): return self[3]

    def _asdict(self): return dict(zip(self._fields, self))

    def __repr__(self):
        return "CacheInfo(hits=%r, misses=%r, maxsize=%r, currsize=%r)" % self


def lru_cache(maxsize=128, typed=False):
    if callable(maxsize) and isinstance(typed, bool):
        return _cached(maxsize, 128, typed)
    if maxsize is not None and not isinstance(maxsize, int):
        raise TypeError("Expected first argument to be an integer, a callable, or None")
    return lambda function: _cached(function, maxsize, typed)


def cache(user_function, /):
    return _cached(user_function, None, False)


def _cached(function, maxsize, typed):
    """The least recently used result comes first in `results`."""
    results = {}
    counts = [0, 0]                            # hits and misses
    limited = maxsize is not None

    def store(key, result):
        if limited:
            if maxsize < 1:
                return result
            if len(results) >= maxsize and key not in results:
                del results[next(iter(results))]
        results[key] = result
        return result

    # The shortcut calls one of these after a miss. A recursive function spends much of its time in them.

    def compute(key, args):
        return store(key, function(*args))

    def compute_one(key, first):
        if limited:
            return store(key, function(first))
        results[key] = result = function(first)
        return result

    def compute_two(key, first, second):
        if limited:
            return store(key, function(first, second))
        results[key] = result = function(first, second)
        return result

    def compute_three(key, first, second, third):
        return store(key, function(first, second, third))

    shortcut = None if typed else cache_lookup(results, counts, limited, (compute, compute_one, compute_two, compute_three))

    def wrapper(*args, **kwargs):
        shortcut                               # the VM tries this native code first; see CallShortcut
        key = args
        if kwargs or typed:
            key = (_nothing, args, *kwargs.items())
            if typed:
                key += tuple([type(value) for value in (*args, *kwargs.values())])
        elif len(args) == 1 and type(args[0]) in (int, str):
            key = args[0]                      # so that f(1) is cached separately from f(1.0) and f(True)
        result = results.get(key, _nothing)
        if result is _nothing:
            counts[1] += 1
            return store(key, function(*args, **kwargs))
        counts[0] += 1
        if limited:
            results[key] = results.pop(key)
        return result

    def cache_info():
        return _CacheInfo((*counts, maxsize if maxsize is None else max(maxsize, 0), len(results)))

    def cache_clear():
        results.clear()
        counts[:] = 0, 0

    update_wrapper(wrapper, function)
    wrapper.cache_info = cache_info
    wrapper.cache_clear = cache_clear
    wrapper.cache_parameters = lambda: {"maxsize": maxsize, "typed": typed}
    return wrapper


class cached_property:
    __class_getitem__ = classmethod(GenericAlias)

    def __init__(self, func):
        self.func = func
        self.attrname = None
        self.__doc__ = func.__doc__
        self.__module__ = getattr(func, "__module__", None)

    def __set_name__(self, owner, name):
        if self.attrname is not None and name != self.attrname:
            raise TypeError("Cannot assign the same cached_property to two different names "
                            f"({self.attrname!r} and {name!r}).")
        self.attrname = name

    def __get__(self, instance, owner=None):
        if instance is None:
            return self
        if self.attrname is None:
            raise TypeError("Cannot use cached_property instance without calling __set_name__ on it.")
        # Asking for __dict__ makes an instance keep its attributes in a dict, which is slower.
        if hasattr(type(instance), "__slots__") and not hasattr(instance, "__dict__"):
            raise TypeError(
                f"No '__dict__' attribute on {type(instance).__name__!r} instance to cache {self.attrname!r} property.")
        if hasattr(self, "__set__"):
            known = vars(instance)
            return known[self.attrname] if self.attrname in known else known.setdefault(self.attrname, self.func(instance))
        # From now on the instance attribute hides this descriptor, regardless of the class's __setattr__.
        value = self.func(instance)
        object.__setattr__(instance, self.attrname, value)
        return value


class _Key:
    __slots__ = ("obj", "_compare")

    def __init__(self, obj, compare):
        self.obj = obj
        self._compare = compare

    def __lt__(self, other): return self._compare(self.obj, other.obj) < 0
    def __gt__(self, other): return self._compare(self.obj, other.obj) > 0
    def __eq__(self, other): return self._compare(self.obj, other.obj) == 0
    def __le__(self, other): return self._compare(self.obj, other.obj) <= 0
    def __ge__(self, other): return self._compare(self.obj, other.obj) >= 0
    __hash__ = None


def cmp_to_key(mycmp):
    return staticmethod(lambda obj: _Key(obj, mycmp))


def _ordering(root, negated, with_equal):
    """Derives a comparison from another by optionally negating it and including equality."""
    def compare(self, other):
        outcome = getattr(type(self), root)(self, other)
        if outcome is NotImplemented:
            return outcome
        if negated:
            outcome = not outcome
        if with_equal is None:
            return outcome
        return outcome or self == other if with_equal else outcome and self != other
    return compare


def total_ordering(cls):
    roots = [name for name in ("__lt__", "__le__", "__gt__", "__ge__")
             if getattr(cls, name, None) is not getattr(object, name, None)]
    if not roots:
        raise ValueError("must define at least one ordering operation: < > <= >=")
    root = roots[0]
    strict = root in ("__lt__", "__gt__")
    less = root in ("__lt__", "__le__")
    derived = {
        "__lt__": (not less, None if not strict and not less else False),
        "__le__": (not less, None if strict and not less else True),
        "__gt__": (less, None if not strict and less else False),
        "__ge__": (less, None if strict and less else True),
    }
    for name, (negated, with_equal) in derived.items():
        if name not in roots:
            compare = _ordering(root, negated, with_equal)
            compare.__name__ = name
            setattr(cls, name, compare)
    return cls


def singledispatch(func):
    registry = {object: func}
    has_abstract, registrations = False, 0
    found = {}

    def dispatch(cls):
        nonlocal registrations
        if has_abstract and registrations != module("abc").ABCMeta._registrations:
            registrations = module("abc").ABCMeta._registrations
            found.clear()
        if cls not in found:
            best = [base for base in cls.__mro__ if base in registry][0]
            # An abstract class applies if it is more specific than the nearest base.
            others = [kind for kind in registry if kind not in cls.__mro__ and issubclass(cls, kind) and not issubclass(best, kind)]
            others = [kind for kind in others if not any([kind in other.__mro__[1:] for other in others])]
            if hasattr(best, "_abc_impl"):
                others = [kind for kind in others if best in kind.__mro__]
            if len(others) > 1:
                depths = {kind: sum([issubclass(base, kind) for base in cls.__mro__]) for kind in others}
                others.sort(key=depths.get)
                if depths[others[0]] == depths[others[1]]:
                    raise RuntimeError(f"Ambiguous dispatch: {others[0]} or {others[1]}")
            if others:
                best = others[0]
            found[cls] = registry[best]
        return found[cls]

    def register(cls, func=None):
        nonlocal has_abstract
        if func is None:
            if isinstance(cls, type) or hasattr(cls, "__args__"):
                return lambda function: register(cls, function)
            func = cls
            annotations = getattr(getattr(func, "__func__", func), "__annotations__", {})
            hints = [hint for name, hint in annotations.items() if name != "return"]
            if not hints:
                raise TypeError(
                    f"Invalid first argument to `register()`: {func!r}. Use either `@register(some_class)` "
                    "or plain `@register` on an annotated function.")
            cls = evaluate(hints[0], getattr(func, "__func__", func).__module__) if isinstance(hints[0], str) else hints[0]
        is_union = isinstance(cls, UnionType) or repr(getattr(cls, "__origin__", None)) == "typing.Union"
        for kind in cls.__args__ if is_union else [type(None) if cls is None else cls]:
            if not isinstance(kind, type):
                raise TypeError(f"Invalid first argument to `register()`. {cls!r} is not a class or union type.")
            registry[kind] = func
            has_abstract |= hasattr(kind, "_abc_impl")
        found.clear()
        return func

    def wrapper(*args, **kw):
        if not args:
            raise TypeError(f"{func.__name__} requires at least 1 positional argument")
        return dispatch(type(args[0]))(*args, **kw)

    wrapper.register = register
    wrapper.dispatch = dispatch
    wrapper.registry = MappingProxyType(registry)
    return update_wrapper(wrapper, func)


class singledispatchmethod:
    def __init__(self, func):
        self.dispatcher = singledispatch(func)
        self.__isabstractmethod__ = getattr(func, "__isabstractmethod__", False)
        self.func = func

    def register(self, cls, method=None):
        return self.dispatcher.register(cls, method)

    def __get__(self, instance, owner=None):
        def method(*args, **kwargs):
            if not args:
                raise TypeError(f"{self.func.__name__} requires at least 1 positional argument")
            return self.dispatcher.dispatch(type(args[0])).__get__(instance, owner)(*args, **kwargs)
        method.register = self.register
        return update_wrapper(method, self.func)
