def abstractmethod(funcobj):
    funcobj.__isabstractmethod__ = True
    return funcobj


class ABCMeta(type):
    """`_abc_impl` holds the registered classes and the cached subclass checks."""

    _registrations = 0                         # lets other code invalidate its caches

    def __new__(mcls, name, bases, namespace, /, **kwargs):
        cls = super().__new__(mcls, name, bases, namespace, **kwargs)
        cls._abc_impl = ([], {})
        update_abstractmethods(cls)
        return cls

    def register(cls, subclass):
        if not isinstance(subclass, type):
            raise TypeError("Can only register classes")
        if cls is subclass:
            return subclass
        if issubclass(cls, subclass):
            raise RuntimeError("Refusing to create an inheritance cycle")
        cls._abc_impl[0].append(subclass)
        ABCMeta._registrations += 1
        _invalidate(cls)
        return subclass

    def __instancecheck__(cls, instance):
        kind = type(instance)
        return cls.__subclasscheck__(kind) or instance.__class__ is not kind and cls.__subclasscheck__(instance.__class__)

    def __subclasscheck__(cls, subclass):
        registered, known = cls._abc_impl
        if subclass not in known:
            known[subclass] = _is_subclass(cls, subclass, registered)
        return known[subclass]


def _is_subclass(cls, subclass, registered):
    outcome = cls.__subclasshook__(subclass)
    if outcome is not NotImplemented:
        return bool(outcome)
    if cls in subclass.__mro__ or any([issubclass(subclass, other) for other in registered]):
        return True
    return any([issubclass(subclass, child) for child in type.__subclasses__(cls)])


def _invalidate(cls):
    """A class registered with an ABC also counts for all its bases."""
    for base in cls.__mro__:
        if isinstance(base, ABCMeta):
            base._abc_impl[1].clear()


def update_abstractmethods(cls):
    if not isinstance(cls, ABCMeta):
        return cls
    names = {name for name, value in vars(cls).items() if getattr(value, "__isabstractmethod__", False)}
    for base in cls.__bases__:
        for name in getattr(base, "__abstractmethods__", ()):
            if getattr(getattr(cls, name, None), "__isabstractmethod__", False):
                names.add(name)
    cls.__abstractmethods__ = frozenset(names)
    return cls


class ABC(metaclass=ABCMeta):
    __slots__ = ()


class abstractclassmethod(classmethod):
    __isabstractmethod__ = True


class abstractstaticmethod(staticmethod):
    __isabstractmethod__ = True


class abstractproperty(property):
    __isabstractmethod__ = True
