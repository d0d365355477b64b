# The host's environment and the program's own files. A program cannot start processes.
import _files
import _sys
from abc import ABC as _ABC, abstractmethod as _abstractmethod
from _mapping import MutableMappingMethods

import os.path as path
from io import _descriptors, _file_at, _new_descriptor, _open_path, open as _open
from os.path import _kind_of, _text_of, altsep, curdir, defpath, devnull, extsep, fspath, join as _join, pardir, pathsep, sep, split as _split
from time import time as _time

name = "posix"
linesep = "\n"
error = OSError
SEEK_SET, SEEK_CUR, SEEK_END = 0, 1, 2
F_OK, X_OK, W_OK, R_OK = 0, 1, 2, 4
O_RDONLY, O_WRONLY, O_RDWR, O_CREAT, O_EXCL, O_TRUNC, O_APPEND = 0, 1, 2, 0o100, 0o200, 0o1000, 0o2000
O_NONBLOCK, O_NOFOLLOW, O_CLOEXEC, O_SYNC = 0o4000, 0o400000, 0o2000000, 0o4010000
EX_OK = 0
supports_dir_fd = supports_fd = supports_follow_symlinks = supports_effective_ids = frozenset()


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
def getpid(): return 1
def cpu_count(): return 1


def urandom(size, /):
    from secrets import token_bytes
    return token_bytes(size)


class stat_result(tuple):
    st_mode = property(lambda self: self[0])
    st_ino = property(lambda self: self[1])
    st_dev = property(lambda self: self[2])
    st_nlink = property(lambda self: self[3])
    st_uid = property(lambda self: self[4])
    st_gid = property(lambda self: self[5])
    st_size = property(lambda self: self[6])
    st_atime = st_mtime = st_ctime = property(lambda self: getattr(self, "_seconds", self[8]))
    st_atime_ns = st_mtime_ns = st_ctime_ns = property(lambda self: round(self.st_mtime * 1e6) * 1000)
    st_blocks = property(lambda self: (self[6] + 511) // 512)
    st_blksize = 4096

    def __repr__(self):
        names = "mode ino dev nlink uid gid size atime mtime ctime".split()
        return f"os.stat_result({', '.join([f'st_{name}={value}' for name, value in zip(names, self)])})"


class terminal_size(tuple):
    columns = property(lambda self: self[0])
    lines = property(lambda self: self[1])

    def __repr__(self): return f"os.terminal_size(columns={self[0]}, lines={self[1]})"


def stat(path, *, follow_symlinks=True):
    mode, number, size, seconds = _file_at(path).status() if isinstance(path, int) else _files.status(_text_of(path))
    result = stat_result((mode, number, 1, 1, 0, 0, size, *[int(seconds)] * 3))
    result._seconds = seconds
    return result


def lstat(path): return stat(path)
def fstat(fd): return stat(fd)
def getcwd(): return _files.working_directory()
def getcwdb(): return fsencode(getcwd())
def chdir(path): _files.change_directory(_text_of(path))
def mkdir(path, mode=0o777): _files.make_directory(_text_of(path), mode & ~0o022, _time())
def rmdir(path): _files.remove(_text_of(path), True)
def remove(path): _files.remove(_text_of(path), False)
def unlink(path): remove(path)
def rename(src, dst): _files.rename(_text_of(src), _text_of(dst))
def replace(src, dst): rename(src, dst)
def chmod(path, mode, *, follow_symlinks=True): _files.change(_text_of(path), mode, None)
def truncate(path, length): (_file_at(path) if isinstance(path, int) else _open_path(path, O_WRONLY)).truncate(length)
def symlink(src, dst, target_is_directory=False): raise OSError(1, "Operation not permitted", fspath(src), None, fspath(dst))
def link(src, dst, *, follow_symlinks=True): symlink(src, dst)
def get_terminal_size(fd=1, /): raise OSError(25, "Inappropriate ioctl for device")


def readlink(path):
    stat(path)
    raise OSError(22, "Invalid argument", fspath(path))


def utime(path, times=None, *, ns=None, follow_symlinks=True):
    if times is not None and ns is not None:
        raise ValueError("utime: you may specify either 'times' or 'ns' but not both")
    if times is not None and (not isinstance(times, tuple) or len(times) != 2):
        raise TypeError("utime: 'times' must be either a tuple of two ints or None")
    _files.change(_text_of(path), None, times[1] if times else ns[1] / 1e9 if ns else _time())


def access(path, mode, *, effective_ids=False, follow_symlinks=True):
    if not _kind_of(path) or mode & W_OK and _files.is_read_only(_text_of(path)):
        return False
    return not mode & X_OK or bool(_files.mode_of(_text_of(path)) & 0o111)


def listdir(path=None):
    path = "." if path is None else fspath(path)
    names = _files.list(_text_of(path))
    return names if isinstance(path, str) else [fsencode(name) for name in names]


def makedirs(name, mode=0o777, exist_ok=False):
    missing, head = [], _split(_text_of(name).rstrip("/"))[0]
    while head and not _kind_of(head) and len(head) < 4096:
        missing.append(head)
        head = _split(head)[0]
    for head in reversed(missing):
        if not _kind_of(head):
            mkdir(head)
    if not (exist_ok and _kind_of(name) == 4):
        mkdir(name, mode)


def removedirs(name):
    rmdir(name)
    head = _text_of(name).rstrip("/")
    try:
        while head := _split(head)[0]:
            rmdir(head)
    except OSError:
        pass


def renames(old, new):
    if head := _split(_text_of(new))[0]:
        makedirs(head, exist_ok=True)
    rename(old, new)
    if (head := _split(_text_of(old))[0]) and not listdir(head):
        removedirs(head)


class DirEntry:
    __module__ = "posix"
    __class_getitem__ = classmethod(type(list[int]))

    def __init__(self, folder, name):
        self.name, self.path = name, _join(folder, name)
        self._kind = _kind_of(self.path)

    def is_dir(self, *, follow_symlinks=True): return self._kind == 4
    def is_file(self, *, follow_symlinks=True): return self._kind == 8
    def is_symlink(self): return False
    def is_junction(self): return False
    def stat(self, *, follow_symlinks=True): return stat(self.path)
    def inode(self): return stat(self.path).st_ino
    def __fspath__(self): return self.path
    def __repr__(self): return f"<DirEntry {self.name!r}>"


class _Scan:
    def __init__(self, folder):
        self._folder, self._names = folder, iter(listdir(folder))

    def __iter__(self): return self
    def __next__(self): return DirEntry(self._folder, next(self._names))
    def __enter__(self): return self
    def __exit__(self, *details): self.close()
    def close(self): self._names = iter(())


def scandir(path=None): return _Scan("." if path is None else _text_of(path))


def walk(top, topdown=True, onerror=None, followlinks=False):
    pending = [_text_of(top)]
    while pending:
        folder = pending.pop()
        if isinstance(folder, tuple):
            yield folder
            continue
        try:
            names = listdir(folder)
        except OSError as error:
            if onerror is not None:
                onerror(error)
            continue
        folders, files = [], []
        for name in names:
            (folders if _kind_of(_join(folder, name)) == 4 else files).append(name)
        if topdown:
            yield folder, folders, files
        else:
            pending.append((folder, folders, files))
        pending += [_join(folder, name) for name in reversed(folders)]


def open(path, flags, mode=0o777): return _new_descriptor(_open_path(path, flags, mode & ~0o022))
def fdopen(fd, mode="r", buffering=-1, encoding=None, *args, **kwargs): return _open(fd, mode, buffering, encoding, *args, **kwargs)
def dup(fd, /): return _new_descriptor(_file_at(fd))
def read(fd, length, /): return _file_at(fd).read(length)
def write(fd, data, /): return _file_at(fd).write(data)
def lseek(fd, position, whence, /): return _file_at(fd).seek(position, whence)
def ftruncate(fd, length, /): _file_at(fd).truncate(length)
def isatty(fd, /): return False
def fsync(fd): _file_at(fd if isinstance(fd, int) else fd.fileno())
def fdatasync(fd): fsync(fd)


def close(fd):
    _file_at(fd)
    del _descriptors[fd]


def strerror(code, /):
    return {
        1: "Operation not permitted", 2: "No such file or directory", 4: "Interrupted system call", 5: "Input/output error",
        9: "Bad file descriptor", 11: "Resource temporarily unavailable", 12: "Cannot allocate memory", 13: "Permission denied",
        16: "Device or resource busy", 17: "File exists", 18: "Invalid cross-device link", 20: "Not a directory",
        21: "Is a directory", 22: "Invalid argument", 24: "Too many open files", 25: "Inappropriate ioctl for device",
        27: "File too large", 28: "No space left on device", 29: "Illegal seek", 30: "Read-only file system", 32: "Broken pipe",
        36: "File name too long", 39: "Directory not empty", 40: "Too many levels of symbolic links",
        104: "Connection reset by peer", 110: "Connection timed out", 111: "Connection refused", 116: "Stale file handle",
    }.get(code, f"Unknown error {code}")
