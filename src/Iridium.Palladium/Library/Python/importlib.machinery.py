SOURCE_SUFFIXES, EXTENSION_SUFFIXES = [".py"], []


class ModuleSpec:
    __module__ = "_frozen_importlib"
    has_location = False
    cached = None

    def __init__(self, name, loader, *, origin=None, loader_state=None, is_package=None):
        self.name, self.loader, self.origin, self.loader_state = name, loader, origin, loader_state
        self.submodule_search_locations = [] if is_package else None

    @property
    def parent(self):
        return self.name.rpartition(".")[0] if self.submodule_search_locations is None else self.name

    def __repr__(self):
        return f"{type(self).__name__}(name={self.name!r}, loader={self.loader!r})"
