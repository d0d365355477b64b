import _sys
from _imports import find_with_hooks as _find_with_hooks, import_module as _import_module, module_from_spec, resolve_name
from importlib.machinery import ModuleSpec as _ModuleSpec, SourceFileLoader as _SourceFileLoader


def spec_from_loader(name, loader, *, origin=None, is_package=None):
    if is_package is None and hasattr(loader, "is_package"):
        try:
            is_package = loader.is_package(name)
        except ImportError:
            pass
    return _ModuleSpec(name, loader, origin=origin, is_package=is_package)


def spec_from_file_location(name, location=None, *, loader=None, submodule_search_locations=None):
    path = str(location or loader.get_filename(name))
    if loader is None and not path.endswith(".py"):
        return None
    spec = _ModuleSpec(name, loader or _SourceFileLoader(name, path), origin=path)
    spec.has_location = True
    is_package = path.endswith("/__init__.py")
    spec.submodule_search_locations = submodule_search_locations or ([path.rpartition("/")[0]] if is_package else None)
    return spec


def find_spec(name, package=None):
    name = resolve_name(name, package)
    parent = _import_module(name.rpartition(".")[0]) if "." in name else None
    if not _sys.can_import(name):
        return _find_with_hooks(name, parent)
    if _sys.is_library(name):
        return _ModuleSpec(name, _SourceFileLoader(name, f"<{name}>"), is_package=_sys.is_package(name))
    return spec_from_file_location(name, f"/app/{name.replace('.', '/')}{'/__init__' * _sys.is_package(name)}.py")
