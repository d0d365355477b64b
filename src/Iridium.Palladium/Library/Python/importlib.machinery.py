SOURCE_SUFFIXES, BYTECODE_SUFFIXES, EXTENSION_SUFFIXES = [".py"], [], []


def all_suffixes():
    return SOURCE_SUFFIXES + BYTECODE_SUFFIXES + EXTENSION_SUFFIXES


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


class SourceFileLoader:
    """Runs a source in a module that the program has created. `import` does not need it."""

    def __init__(self, fullname, path):
        self.name, self.path = fullname, path

    def create_module(self, spec): return None
    def get_filename(self, name=None): return self.path
    def is_package(self, fullname): return self.path.endswith("/__init__.py")
    def get_code(self, fullname): return compile(self.get_source(fullname), self.path, "exec")
    def exec_module(self, module): exec(self.get_code(module.__name__), module.__dict__)

    def get_source(self, fullname):
        return _library_source(self.name) if self.path.startswith("<") else self.get_data(self.path).decode()

    def get_data(self, path):
        with open(path, "rb") as file:
            return file.read()
