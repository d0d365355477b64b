# Lists and reads the modules among the program's files.
import os
from collections import namedtuple
from importlib import import_module

ModuleInfo = namedtuple("ModuleInfo", "module_finder name ispkg")


def iter_modules(path=None, prefix=""):
    if isinstance(path, str):
        raise ValueError("path must be None or list of paths to look for modules in")
    seen = set()
    for folder in ["/app"] if path is None else map(os.fspath, path):
        for entry in sorted(os.listdir(folder)) if os.path.isdir(folder) else ():
            is_package = os.path.isfile(f"{folder}/{entry}/__init__.py")
            name = entry if is_package else entry[:-3] if entry.endswith(".py") else "__init__"
            if name != "__init__" and "." not in name and name not in seen:
                seen.add(name)
                yield ModuleInfo(None, prefix + name, is_package)


def walk_packages(path=None, prefix="", onerror=None):
    for found in iter_modules(path, prefix):
        yield found
        if not found.ispkg:
            continue
        try:
            package = import_module(found.name)
        except Exception as error:
            if onerror is not None:
                onerror(found.name)
            elif not isinstance(error, ImportError):
                raise
        else:
            yield from walk_packages(package.__path__, found.name + ".", onerror)


def get_data(package, resource):
    with open(os.path.join(os.path.dirname(import_module(package).__file__), resource), "rb") as file:
        return file.read()


def extend_path(path, name):
    """A program's files are one tree, so a package has no other parts."""
    return list(path) if isinstance(path, list) else path


def resolve_name(name):
    module, colon, rest = name.partition(":")
    module, *parts = [module, *filter(None, rest.split("."))] if colon else name.split(".")
    if not all([part.isidentifier() for part in (*module.split("."), *parts)]):
        raise ValueError(f"invalid format: {name!r}")
    found = import_module(module)
    for part in parts:
        is_submodule = not colon and hasattr(found, "__path__") and not hasattr(found, part)
        found = import_module(f"{found.__name__}.{part}") if is_submodule else getattr(found, part)
    return found
