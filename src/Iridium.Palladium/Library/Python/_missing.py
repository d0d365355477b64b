# What an imported module gets for a part of the standard library that is not available. It is a class without instances,
# so the module can name it in tables, hints, handlers and lists of bases. Calling it, or using it as a value, is an error.
_known = {}


class _Missing(type):
    def __getattr__(cls, attribute):
        if attribute.startswith("__") or cls.__base__ is not Exception:
            raise AttributeError(attribute)
        return placeholder(f"{cls._missing_name}.{attribute}")

    def __repr__(cls):
        return f"<unavailable {cls._missing_name}>"

    def __call__(cls, /, *args, **kwargs):
        raise ModuleNotFoundError(f"{cls._missing_name} is not available in Iridium", name=cls._missing_name)

    __bool__ = __str__ = __format__ = __iter__ = __index__ = __add__ = __call__

    def __getitem__(cls, arguments):
        return cls


def placeholder(name):
    if name not in _known:
        _known[name] = _Missing(name.rpartition(".")[2], (Exception,), {"_missing_name": name})
    return _known[name]
