# Temporary files are ordinary files of the program. No finalizer removes them, so close them or use `with`.
import io
import os
from os.path import abspath as _abspath, exists as _exists, join as _join

TMP_MAX = 10000
template = "tmp"
tempdir = None
_count = 0


def gettempdir(): return os.fsdecode(tempdir or "/tmp")
def gettempdirb(): return os.fsencode(gettempdir())
def gettempprefix(): return template
def gettempprefixb(): return os.fsencode(template)


def mktemp(suffix="", prefix=template, dir=None):
    """Nothing else can see the program's files, so a name need not be hard to guess."""
    global _count
    while True:
        _count += 1
        name = f"{template if prefix is None else prefix}{_count * 0x9E3779B1 % 2**32:08x}{suffix or ''}"
        if not _exists(path := _abspath(_join(gettempdir() if dir is None else dir, name))):
            return path


def mkstemp(suffix=None, prefix=None, dir=None, text=False):
    path = mktemp(suffix, prefix, dir)
    return os.open(path, os.O_RDWR | os.O_CREAT | os.O_EXCL, 0o600), path


def mkdtemp(suffix=None, prefix=None, dir=None):
    os.mkdir(path := mktemp(suffix, prefix, dir), 0o700)
    return path


def _create(path, mode, buffering, encoding, errors, newline):
    os.close(os.open(path, os.O_CREAT | os.O_EXCL, 0o600))
    try:
        return io.open(path, mode.replace("x", "w"), buffering, encoding, errors, newline)
    except BaseException:
        os.remove(path)
        raise


class _Wrapper:
    def __getattr__(self, name): return getattr(self.__dict__["_file"], name)
    def __iter__(self): return iter(self._file)
    def __exit__(self, *details): self.close()

    def __enter__(self):
        self._file.__enter__()
        return self


class _TemporaryFileWrapper(_Wrapper):
    def __init__(self, file, name, delete=True, delete_on_close=True):
        self.file = self._file = file
        self.name, self._deletes, self._deletes_on_close = name, delete, delete_on_close

    def _remove(self):
        if self._deletes and _exists(self.name):
            os.remove(self.name)
        self._deletes = False

    def close(self):
        self.file.close()
        if self._deletes_on_close:
            self._remove()

    def __exit__(self, *details):
        self.close()
        self._remove()


def NamedTemporaryFile(mode="w+b", buffering=-1, encoding=None, newline=None, suffix=None, prefix=None, dir=None, delete=True, *,
                       errors=None, delete_on_close=True):
    path = mktemp(suffix, prefix, dir)
    return _TemporaryFileWrapper(_create(path, mode, buffering, encoding, errors, newline), path, delete, delete_on_close)


def TemporaryFile(mode="w+b", buffering=-1, encoding=None, newline=None, suffix=None, prefix=None, dir=None, *, errors=None):
    file = _create(path := mktemp(suffix, prefix, dir), mode, buffering, encoding, errors, newline)
    os.remove(path)
    return file


class SpooledTemporaryFile(_Wrapper):
    """Every file is in memory, so there is nothing to roll over."""

    __class_getitem__ = classmethod(type(list[int]))
    name = None

    def __init__(self, max_size=0, mode="w+b", buffering=-1, encoding=None, newline=None, suffix=None, prefix=None, dir=None, *,
                 errors=None):
        self._file = TemporaryFile(mode, buffering, encoding, newline, suffix, prefix, dir, errors=errors)

    def rollover(self): pass


class TemporaryDirectory:
    __class_getitem__ = classmethod(type(list[int]))

    def __init__(self, suffix=None, prefix=None, dir=None, ignore_cleanup_errors=False, *, delete=True):
        self.name, self._ignores_errors, self._deletes = mkdtemp(suffix, prefix, dir), ignore_cleanup_errors, delete

    def __repr__(self): return f"<{type(self).__name__} {self.name!r}>"
    def __enter__(self): return self.name

    def __exit__(self, *details):
        if self._deletes:
            self.cleanup()

    def cleanup(self):
        from shutil import rmtree
        if _exists(self.name):
            rmtree(self.name, self._ignores_errors)
