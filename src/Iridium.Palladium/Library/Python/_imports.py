# Imports by name. Once this module has run, the machine sends the program's import statements to load().
import _files
import _sys

meta_path = []
_absent = object()


class _Modules(dict):
    """The modules that the machine has imported, overlaid with the program's changes. Its own entries stay empty,
    because an upgrade replaces the machine's modules."""

    def __init__(self):
        self._changes = {}

    def copy(self):
        merged = _sys.modules()
        for name, module in self._changes.items():
            if module is _absent:
                merged.pop(name, None)
            else:
                merged[name] = module
        return merged

    def __getitem__(self, name): return self.copy()[name]
    def __setitem__(self, name, module): self._changes[name] = module
    def __delitem__(self, name): self.pop(name)
    def __contains__(self, name): return name in self.copy()
    def __iter__(self): return iter(self.copy())
    def __reversed__(self): return reversed(self.copy())
    def __len__(self): return len(self.copy())
    def __repr__(self): return repr(self.copy())
    def __eq__(self, other): return self is other or self.copy() == other
    def __ne__(self, other): return not self == other
    def __or__(self, other): return self.copy() | other
    def __ror__(self, other): return other | self.copy()
    def get(self, name, default=None): return self.copy().get(name, default)
    def keys(self): return self.copy().keys()
    def values(self): return self.copy().values()
    def items(self): return self.copy().items()
    def update(self, /, *args, **kwargs): self._changes.update(*args, **kwargs)
    def clear(self): self.update(dict.fromkeys(self, _absent))

    def __ior__(self, other):
        self.update(other)
        return self

    def popitem(self):
        name, _ = self.copy().popitem()
        return name, self.pop(name)

    def setdefault(self, name, default=None):
        if name not in self:
            self[name] = default
        return self[name]

    def pop(self, name, *default):
        module = self.copy().pop(name, *default)
        self._changes[name] = _absent
        return module


modules = _Modules()


def load(name):
    module = modules._changes.get(name, _absent)
    if module is None:
        raise ModuleNotFoundError(f"import of {name} halted; None in sys.modules", name=name)
    if module is not _absent:
        return module
    package, _, child = name.rpartition(".")
    parent = load(package) if package else None
    was_removed = modules._changes.pop(name, None) is _absent
    if not _run(name, again=was_removed):
        if not (spec := find_with_hooks(name, parent) or _find_in_path(name, parent)):
            detail = f"; {package!r} is not a package" if package and not _sys.is_package(package) and not hasattr(parent, "__path__") else ""
            raise ModuleNotFoundError(f"No module named {name!r}{detail or _sys.note_on_module(name)}", name=name)
        _load_with_hook(spec)
        if package:
            setattr(parent, child, modules[name])
    return modules._changes.get(name) or _sys.module(name)


def _run(name, again):
    """Runs the top-level code of a module in the image, if it has not run yet. False if the image has no such module."""
    if body := _sys.begin_import(name, again):
        try:
            body()
        except BaseException:
            _sys.cancel_import(name)
            raise
    return _sys.module(name) is not None


def find_with_hooks(name, parent):
    for finder in meta_path:
        if hasattr(finder, "find_spec") and (spec := finder.find_spec(name, getattr(parent, "__path__", None), None)):
            return spec


def _find_in_path(name, parent):
    """Finds a source that the program has written, or that is in a folder which it has added to a search path."""
    child = name.rpartition(".")[2]
    folders = getattr(parent, "__path__", ()) if parent else [*getattr(_sys.module("sys"), "path", ()), "/app"]
    for folder in folders if child.isidentifier() else ():
        for path in f"{folder or '.'}/{child}/__init__.py", f"{folder or '.'}/{child}.py":
            if _files.mode_of(path) and _sys.can_import("importlib.util"):
                return load("importlib.util").spec_from_file_location(name, path)


def module_from_spec(spec):
    module = spec.loader.create_module(spec) if hasattr(spec.loader, "create_module") else None
    if module is None:
        module = type(_sys)(spec.name)
    module.__spec__, module.__loader__ = spec, spec.loader
    if getattr(spec, "has_location", False):
        module.__file__ = spec.origin
    if spec.submodule_search_locations is not None:
        module.__path__ = spec.submodule_search_locations
    return module


def _load_with_hook(spec):
    modules[spec.name] = module = module_from_spec(spec)
    try:
        spec.loader.exec_module(module)
    except BaseException:
        del modules[spec.name]
        raise


def resolve_name(name, package):
    rest = name.lstrip(".")
    level = len(name) - len(rest)
    if not level:
        return name
    parts = package.split(".") if package else []
    if level > len(parts):
        raise ImportError("attempted relative import beyond top-level package" if package
                          else "attempted relative import with no known parent package")
    return ".".join(parts[:len(parts) - level + 1] + ([rest] if rest else []))


def import_module(name, package=None):
    if name.startswith(".") and not package:
        raise TypeError(f"the 'package' argument is required to perform a relative import for {name!r}")
    if not name:
        raise ValueError("Empty module name")
    name = resolve_name(name, package)
    if not _sys.can_import(name) and _sys.can_import(name, True):
        raise ModuleNotFoundError(f"No module named {name!r}", name=name)
    return load(name)


def __import__(name, globals=None, locals=None, fromlist=(), level=0):
    if not isinstance(name, str):
        raise TypeError("module name must be a string")
    if level < 0:
        raise ValueError("level must be >= 0")
    package = (globals or {}).get("__package__") if level else None
    if level and package is None and (importer := (globals or {}).get("__name__")):
        package = importer if _sys.is_package(importer) else importer.rpartition(".")[0]
    whole = resolve_name("." * level + name, package)
    module = import_module(whole)
    for child in fromlist or ():
        if not hasattr(module, child) and _sys.can_import(f"{whole}.{child}"):
            load(f"{whole}.{child}")
    return module if fromlist else import_module("." * level + name.partition(".")[0], package)
