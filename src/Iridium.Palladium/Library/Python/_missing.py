class Missing:
    """What an imported module gets for a part of the standard library that is not available. Any use of it is an error."""

    def __init__(self, name):
        object.__setattr__(self, "name", name)

    def __getattribute__(self, attribute):
        if attribute == "__class__":
            return Missing
        if attribute.startswith("__") and attribute != "__mro_entries__":
            raise AttributeError(attribute)    # libraries probe for these
        _fail(self)

    def __repr__(self):
        return f"<unavailable {object.__getattribute__(self, 'name')}>"

    def __call__(self, /, *args, **kwargs):
        _fail(self)

    __setattr__ = __bool__ = __eq__ = __hash__ = __str__ = __format__ = __iter__ = __getitem__ = __instancecheck__ = __call__


def _fail(missing):
    name = object.__getattribute__(missing, "name")
    raise ModuleNotFoundError(f"{name} is not available in Iridium", name=name)
