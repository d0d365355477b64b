from _sys import caller, module


class _Variables(dict):
    """A module keeps its variables in slots. This is a copy that passes on what is written to it."""

    def __setitem__(self, name, value):
        setattr(self._module, name, value)
        dict.__setitem__(self, name, value)

    def __delitem__(self, name):
        self.pop(name)

    def pop(self, name, *default):
        if name in self:
            delattr(self._module, name)
        return dict.pop(self, name, *default)

    def setdefault(self, name, default=None):
        self[name] = self.get(name, default)
        return self[name]

    def update(self, /, *more, **named):
        for name, value in dict(*more, **named).items():
            self[name] = value


def globals():
    owner = module(caller())
    variables = _Variables({name: value for name, value in vars(owner).items() if value is not globals})
    variables._module = owner
    return variables
