# The versions and entry points of the packages among the program's files, from their .dist-info and .egg-info folders.
import os
import re
from importlib import import_module

_ROOT = "/app"


class PackageNotFoundError(ModuleNotFoundError):
    def __str__(self):
        return f"No package metadata was found for {self.name}"

    @property
    def name(self):
        return self.args[0]


def _normalized(name):
    return re.sub(r"[-_.]+", "_", name).lower()


def _sections(text):
    """Yields the section and the content of each line of an INI file."""
    section = ""
    for line in map(str.strip, text.splitlines()):
        if line.startswith("["):
            section = line.strip("[]")
        elif line and not line.startswith("#"):
            yield section, line


class PackageMetadata:
    """The fields of a package's description. Their names are not case-sensitive, and can repeat."""

    def __init__(self, text):
        head, _, body = text.partition("\n\n")
        self._fields = [(name, value.strip()) for name, value in re.findall(r"(?m)^([^\s:]+):(.*(?:\n[ \t].*)*)", head)]
        self._fields += [("Description", body)] if body else []

    def get_all(self, name, failobj=None):
        return [value for field, value in self._fields if field.lower() == name.lower()] or failobj

    def get(self, name, failobj=None): return self.get_all(name, [failobj])[0]
    def keys(self): return [name for name, _ in self._fields]
    def items(self): return list(self._fields)
    def __getitem__(self, name): return self.get(name)
    def __contains__(self, name): return self.get_all(name) is not None
    def __iter__(self): return iter(self.keys())
    def __len__(self): return len(self._fields)


class EntryPoint:
    def __init__(self, name, value, group):
        self.name, self.value, self.group, self.dist = name, value, group, None
        self.module, self.attr, extras = re.match(r"([\w.]+)\s*(?::\s*([\w.]+)\s*)?(\[.*\])?", value).groups()
        self.extras = re.findall(r"\w+", extras or "")

    def load(self):
        found = import_module(self.module)
        for name in self.attr.split(".") if self.attr else ():
            found = getattr(found, name)
        return found

    def matches(self, **params): return all([getattr(self, name) == value for name, value in params.items()])
    def __eq__(self, other): return isinstance(other, EntryPoint) and repr(self) == repr(other)
    def __hash__(self): return hash(repr(self))
    def __repr__(self): return f"EntryPoint(name={self.name!r}, value={self.value!r}, group={self.group!r})"


class EntryPoints(tuple):
    __slots__ = ()

    def __getitem__(self, name):
        for point in self.select(name=name):
            return point
        raise KeyError(name)

    def select(self, **params): return EntryPoints([point for point in self if point.matches(**params)])
    names = property(lambda self: {point.name for point in self})
    groups = property(lambda self: {point.group for point in self})


class Distribution:
    def __init__(self, path):
        self._path = str(path)

    @classmethod
    def from_name(cls, name):
        if not name:
            raise ValueError("A distribution name is required.")
        for found in cls.discover(name=name):
            return found
        raise PackageNotFoundError(name)

    @classmethod
    def discover(cls, *, name=None):
        for entry in sorted(os.listdir(_ROOT)):
            stem, _, suffix = entry.rpartition(".")
            if suffix in ("dist-info", "egg-info") and (name is None or _normalized(stem.partition("-")[0]) == _normalized(name)):
                yield PathDistribution(f"{_ROOT}/{entry}")

    @staticmethod
    def at(path): return PathDistribution(path)

    def read_text(self, filename):
        try:
            with open(f"{self._path}/{filename}".rstrip("/"), encoding="utf-8") as file:
                return file.read()
        except OSError:
            return None

    def locate_file(self, path):
        from pathlib import Path
        return Path(self._path).parent / path

    @property
    def metadata(self): return PackageMetadata(self.read_text("METADATA") or self.read_text("PKG-INFO") or self.read_text("") or "")
    @property
    def name(self): return self.metadata["Name"]
    @property
    def version(self): return self.metadata["Version"]
    @property
    def requires(self): return self.metadata.get_all("Requires-Dist")

    @property
    def entry_points(self):
        points = EntryPoints([EntryPoint(*map(str.strip, line.split("=", 1)), group)
                              for group, line in _sections(self.read_text("entry_points.txt") or "")])
        for point in points:
            point.dist = self
        return points


class PathDistribution(Distribution):
    pass


def distribution(distribution_name): return Distribution.from_name(distribution_name)
def distributions(**kwargs): return Distribution.discover(**kwargs)
def metadata(distribution_name): return distribution(distribution_name).metadata
def version(distribution_name): return distribution(distribution_name).version
def requires(distribution_name): return distribution(distribution_name).requires


def entry_points(**params):
    return EntryPoints([point for found in distributions() for point in found.entry_points]).select(**params)
