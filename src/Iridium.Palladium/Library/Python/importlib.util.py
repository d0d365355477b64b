import _sys
from _imports import find_with_hooks as _find_with_hooks, import_module as _import_module, module_from_spec, resolve_name
from importlib.machinery import ModuleSpec as _ModuleSpec


def spec_from_loader(name, loader, *, origin=None, is_package=None):
    if is_package is None and hasattr(loader, "is_package"):
        try:
            is_package = loader.is_package(name)
        except ImportError:
            pass
    return _ModuleSpec(name, loader, origin=origin, is_package=is_package)


def find_spec(name, package=None):
    name = resolve_name(name, package)
    parent = _import_module(name.rpartition(".")[0]) if "." in name else None
    return _ModuleSpec(name, None, is_package=_sys.is_package(name)) if _sys.can_import(name) else _find_with_hooks(name, parent)
