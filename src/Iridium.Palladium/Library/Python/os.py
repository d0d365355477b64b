# The host's environment and string-only paths. A program has no files and cannot start processes.
import _sys
from abc import ABC as _ABC, abstractmethod as _abstractmethod
from _mapping import MutableMappingMethods

import os.path as path
from os.path import altsep, curdir, extsep, fspath, pardir, pathsep, sep

name = "posix"
linesep = "\n"
devnull = "/dev/null"
error = OSError
SEEK_SET, SEEK_CUR, SEEK_END = 0, 1, 2


class PathLike(_ABC):
    __class_getitem__ = classmethod(type(list[int]))

    @_abstractmethod
    def __fspath__(self):
        raise NotImplementedError

    @classmethod
    def __subclasshook__(cls, subclass):
        return cls is PathLike and hasattr(subclass, "__fspath__") or NotImplemented


def fsencode(filename): return path if isinstance(path := fspath(filename), bytes) else path.encode("utf-8", "surrogateescape")
def fsdecode(filename): return path if isinstance(path := fspath(filename), str) else path.decode("utf-8", "surrogateescape")


class _Environ(MutableMappingMethods):
    """Environment values are strings. Changes are visible only to this program."""

    def __init__(self, data):
        self._data = data

    def __getitem__(self, key):
        self._check(key)
        if key not in self._data:
            raise KeyError(key)
        return self._data[key]

    def __setitem__(self, key, value):
        self._check(key)
        self._check(value)
        self._data[key] = value

    def __delitem__(self, key):
        if key not in self._data:
            raise KeyError(key)
        del self._data[key]

    def _check(self, text):
        if not isinstance(text, str):
            raise TypeError(f"str expected, not {type(text).__name__}")

    def __iter__(self):
        return iter(list(self._data))

    def __len__(self):
        return len(self._data)

    def __repr__(self):
        return f"environ({self._data!r})"

    def copy(self):
        return dict(self._data)

    def __or__(self, other):
        return {**self._data, **other}

    def __ror__(self, other):
        return {**other, **self._data}

    def __ior__(self, other):
        self.update(other)
        return self


def _read_settings():
    settings = []
    while (text := _sys.argument(-1 - len(settings))) is not None:
        settings.append(text.split("=", 1))
    return dict(settings)


environ = _Environ(_read_settings())


def getenv(key, default=None): return environ.get(key, default)
def putenv(key, value, /): environ[key] = value
def unsetenv(key, /): environ.pop(key, None)
def getcwd(): return "/"
def getpid(): return 1
def cpu_count(): return 1


def urandom(size, /):
    from secrets import token_bytes
    return token_bytes(size)
