import importlib
import importlib.util
import sys
import types

def attempt(function, *arguments, **keywords):
    try:
        print(repr(function(*arguments, **keywords)))
    except Exception as error:
        print(type(error).__name__, error)


print(importlib.import_module("json").dumps([1]), importlib.import_module(".parse", "urllib").quote("a b"), __import__("os.path").sep)
print([importlib.import_module(name).__name__ for name in ("keyword", "math")], __import__("urllib.parse", fromlist=["quote"]).__name__)
print(importlib.util.find_spec("bisect").name, importlib.util.find_spec("no_such_module"), "keyword" in sys.modules)
attempt(importlib.import_module, "no_such_module")
attempt(importlib.import_module, "_sys")
attempt(importlib.import_module, "keyword.inner")
attempt(importlib.import_module, ".a")


class Lazy(types.ModuleType):
    answer = property(lambda self: 42)

    def __init__(self, name, extra):
        super().__init__(name)
        self.extra = extra

    def __getattr__(self, name):
        if name.startswith("made"):
            return name
        raise AttributeError(name)


sys.modules["settings"] = Lazy("settings", 1)
import settings
from settings import answer, made_up
print(settings.__name__, settings.extra, answer, made_up, isinstance(settings, types.ModuleType), sys.modules.pop("settings") is settings)
sys.modules["keyword"] = None
attempt(importlib.import_module, "keyword")


class Finder:
    def find_spec(self, name, path, target=None):
        return importlib.util.spec_from_loader(name, self, is_package=name == "virtual") if name.startswith("virtual") else None

    def create_module(self, spec): return None
    def exec_module(self, module): module.value = module.__name__.upper()


sys.meta_path.append(Finder())
import virtual.part
print(virtual.value, virtual.part.value)
try:
    from virtual.part import nothing
except ImportError as error:
    print(type(error).__name__, error.name)
try:
    from sys import nothing
except ImportError as error:
    print(error)
