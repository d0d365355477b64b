from _imports import __import__, _run, import_module, modules as _modules


def invalidate_caches():
    pass


def reload(module):
    if _modules.get(name := getattr(module, "__name__", None)) is not module:
        raise ImportError(f"module {name} not in sys.modules", name=name) if name else TypeError("reload() argument must be a module")
    _run(name, again=True)
    return module
