# A package's data files are mounted beside its modules, so a resource is an ordinary path.
import _sys
from contextlib import nullcontext as _nullcontext
from importlib import import_module as _import_module
from pathlib import Path as _Path
from types import ModuleType as _ModuleType

Anchor = Package = _ModuleType | str


def files(anchor=None):
    module = _import_module(anchor or _sys.caller()) if anchor is None or isinstance(anchor, str) else anchor
    folders = list(getattr(module, "__path__", ()))
    return _Path(folders[0]) if folders else _Path(module.__file__).parent


def as_file(path): return _nullcontext(path)
def path(anchor, *path_names): return as_file(files(anchor).joinpath(*path_names))
def open_binary(anchor, *path_names): return files(anchor).joinpath(*path_names).open("rb")
def read_binary(anchor, *path_names): return files(anchor).joinpath(*path_names).read_bytes()
def is_resource(anchor, *path_names): return files(anchor).joinpath(*path_names).is_file()
def contents(anchor, *path_names): return (entry.name for entry in files(anchor).joinpath(*path_names).iterdir())


def open_text(anchor, *path_names, encoding="utf-8", errors="strict"):
    return files(anchor).joinpath(*path_names).open(encoding=encoding, errors=errors)


def read_text(anchor, *path_names, encoding="utf-8", errors="strict"):
    return files(anchor).joinpath(*path_names).read_text(encoding, errors)
