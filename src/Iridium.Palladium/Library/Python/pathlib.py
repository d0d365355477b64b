# Path imports os and glob when it first needs them, so that a program that only handles paths as values does not hold them.
from fnmatch import fnmatchcase
from os.path import _kind_of, abspath, expanduser, fspath, realpath, samefile


class UnsupportedOperation(NotImplementedError):
    pass


class _Parents(tuple):
    def __getitem__(self, index):
        if isinstance(index, int) and not -len(self) <= index < len(self):
            raise IndexError(index)
        return tuple.__getitem__(self, index)

    def __repr__(self): return f"<{type(self[0]).__name__ if self else 'PurePath'}.parents>"


class PurePath:
    _separator = "/"

    def __new__(cls, *args, **kwargs):
        return object.__new__(PurePosixPath if cls is PurePath else PosixPath if cls is Path else cls)

    def __init__(self, *args):
        drive, root, names = "", "", []
        for segment in args:
            new_drive, new_root, rest = self._split_anchor(self._text_of(segment))
            if new_root or new_drive and new_drive.lower() != drive.lower():
                root, names = new_root, []
            drive = new_drive or drive
            names += [name for name in rest.split(self._separator) if name and name != "."]
        if drive.startswith("\\") and names and not root:
            drive, root, rest = self._split_anchor("\\".join([drive, *names]))     # the first name is the share
            names = rest.split("\\") if rest else []
        self._drive, self._root, self._names = drive, root, names

    @staticmethod
    def _text_of(segment):
        text = segment.as_posix() if isinstance(segment, PurePath) else fspath(segment) if hasattr(segment, "__fspath__") else segment
        if not isinstance(text, str):
            raise TypeError("argument should be a str or an os.PathLike object where __fspath__ returns a str, "
                            f"not {type(text).__name__!r}")
        return text

    @staticmethod
    def _split_anchor(text):
        rest = text.lstrip("/")
        slashes = len(text) - len(rest)
        return "", "//" if slashes == 2 else "/" * (slashes > 0), rest

    def _fold(self, text): return text
    def _key(self): return self._fold(str(self)).split(self._separator)
    def _is_comparable(self, other): return isinstance(other, PurePath) and self._separator == other._separator
    def _with_names(self, names): return self.with_segments(self._format(self.anchor, names))
    def _coerce(self, other): return other if isinstance(other, PurePath) else self.with_segments(other)

    def _format(self, anchor, names):
        if not anchor and names and self._split_anchor(names[0])[0]:
            names = [".", *names]              # so that a name is not read as a drive
        return anchor + self._separator.join(names) or "."

    def __str__(self): return self._format(self.anchor, self._names)
    def __fspath__(self): return str(self)
    def __bytes__(self): return str(self).encode("utf-8", "surrogateescape")
    def __repr__(self): return f"{type(self).__name__}({self.as_posix()!r})"
    def __reduce__(self): return type(self), (str(self),)
    def __hash__(self): return hash(self._fold(str(self)))
    def __eq__(self, other): return self._is_comparable(other) and self._key() == other._key() if isinstance(other, PurePath) else NotImplemented
    def __lt__(self, other): return self._key() < other._key() if self._is_comparable(other) else NotImplemented
    def __le__(self, other): return self._key() <= other._key() if self._is_comparable(other) else NotImplemented
    def __gt__(self, other): return self._key() > other._key() if self._is_comparable(other) else NotImplemented
    def __ge__(self, other): return self._key() >= other._key() if self._is_comparable(other) else NotImplemented
    def __truediv__(self, key): return self.with_segments(self, key) if _is_segment(key) else NotImplemented
    def __rtruediv__(self, key): return self.with_segments(key, self) if _is_segment(key) else NotImplemented

    drive = property(lambda self: self._drive)
    root = property(lambda self: self._root)
    anchor = property(lambda self: self._drive + self._root)
    parts = property(lambda self: (self.anchor, *self._names) if self.anchor else tuple(self._names))
    name = property(lambda self: self._names[-1] if self._names else "")
    stem = property(lambda self: self.name.removesuffix(self.suffix))
    parent = property(lambda self: self._with_names(self._names[:-1]) if self._names else self)
    parents = property(lambda self: _Parents([self._with_names(self._names[:end]) for end in reversed(range(len(self._names)))]))

    @property
    def suffix(self):
        stem, _, extension = self.name.rpartition(".")
        return f".{extension}" if stem and extension else ""

    @property
    def suffixes(self):
        return [] if self.name.endswith(".") else [f".{part}" for part in self.name.lstrip(".").split(".")[1:]]

    def with_segments(self, *pathsegments): return type(self)(*pathsegments)
    def joinpath(self, *pathsegments): return self.with_segments(self, *pathsegments)
    def as_posix(self): return str(self).replace(self._separator, "/")
    def is_absolute(self): return bool(self._root)

    def with_name(self, name):
        if not name or name == "." or "/" in name or self._separator in name:
            raise ValueError(f"Invalid name {name!r}")
        if not self._names:
            raise ValueError(f"{self!r} has an empty name")
        return self._with_names([*self._names[:-1], name])

    def with_stem(self, stem):
        if self.suffix and not stem:
            raise ValueError(f"{self!r} has a non-empty suffix")
        return self.with_name(stem + self.suffix)

    def with_suffix(self, suffix):
        if not self.stem:
            raise ValueError(f"{self!r} has an empty name")
        if suffix and (not suffix.startswith(".") or suffix == "."):
            raise ValueError(f"Invalid suffix {suffix!r}")
        return self.with_name(self.stem + suffix)

    def is_relative_to(self, other, /):
        other = self._coerce(other)
        return other == self or other in self.parents

    def relative_to(self, other, /, *, walk_up=False):
        other = self._coerce(other)
        for steps, base in enumerate([other, *other.parents]):
            if self.is_relative_to(base):
                return self.with_segments(self._format("", [".."] * steps + self._names[len(base._names):]))
            if not walk_up:
                raise ValueError(f"{str(self)!r} is not in the subpath of {str(other)!r}")
            if base.name == "..":
                raise ValueError(f"'..' segment in {str(other)!r} cannot be walked")
        raise ValueError(f"{str(self)!r} and {str(other)!r} have different anchors")

    def as_uri(self):
        from urllib.parse import quote
        if not self.is_absolute():
            raise ValueError("relative path can't be expressed as a file URI")
        path = self.as_posix()
        if self._drive.endswith(":"):
            return f"file:///{self._drive}{quote(path[2:])}"
        return ("file:" if self._drive else "file://") + quote(path)

    def _folded_parts(self, pattern, case_sensitive):
        fold = self._fold if case_sensitive is None else str if case_sensitive else str.lower
        return [*map(fold, self.parts)], [*map(fold, pattern.parts)]

    def match(self, path_pattern, *, case_sensitive=None):
        pattern = self._coerce(path_pattern)
        parts, wanted = self._folded_parts(pattern, case_sensitive)
        if not wanted:
            raise ValueError("empty pattern")
        if len(parts) < len(wanted) or len(parts) > len(wanted) and pattern.anchor:
            return False
        return all(map(self._part_matches, reversed(parts), reversed(wanted)))

    def full_match(self, pattern, *, case_sensitive=None):
        parts, wanted = self._folded_parts(self._coerce(pattern), case_sensitive)
        reached = {0}                          # how many parts the pattern so far can consume
        for index, one in enumerate(wanted, 1):
            if one == "**" and reached:
                reached = set(range(min(reached) + (1 < index == len(wanted) and not wanted[index - 2].endswith(self._separator)), len(parts) + 1))
            else:
                reached = {count + 1 for count in reached if count < len(parts) and self._part_matches(parts[count], one)}
        return len(parts) in reached

    def _part_matches(self, part, pattern):
        return part.count(self._separator) == pattern.count(self._separator) and fnmatchcase(part, pattern)


def _is_segment(value):
    return isinstance(value, str) or hasattr(value, "__fspath__")


class PurePosixPath(PurePath):
    pass


class PureWindowsPath(PurePath):
    _separator = "\\"

    @staticmethod
    def _split_anchor(text):
        text = text.replace("/", "\\")
        if text.startswith("\\\\"):
            count = 6 if text[:8].upper() == "\\\\?\\UNC\\" else 4
            parts = text.split("\\", count)
            has_root = len(parts) > count or len(parts) == count and parts[-1] and parts[count - 2] not in ("?", ".")
            return "\\".join(parts[:count]), "\\" * bool(has_root), "".join(parts[count:])
        drive = text[:2] if text[1:2] == ":" and text[0] != "\\" else ""
        return drive, "\\" * text.startswith("\\", len(drive)), text[len(drive):]

    def _fold(self, text): return text.lower()
    def is_absolute(self): return bool(self._drive and self._root) or self._drive.startswith("\\\\")


class Path(PurePath):
    @classmethod
    def cwd(cls): return cls(abspath(""))

    @classmethod
    def home(cls): return cls(expanduser("~"))

    @classmethod
    def from_uri(cls, uri):
        from urllib.parse import unquote
        if not uri.startswith("file:"):
            raise ValueError(f"URI does not start with 'file:': {uri!r}")
        rest = uri[5:].removeprefix("//localhost" if uri.startswith("file://localhost/") else "//" * uri.startswith("file:///"))
        path = cls(unquote(rest))
        if not path.is_absolute():
            raise ValueError(f"URI is not absolute: {uri!r}")
        return path

    def absolute(self): return self.with_segments(abspath(""), self)
    def resolve(self, strict=False): return self.with_segments(realpath(self, strict=strict))
    def expanduser(self): return self.with_segments(expanduser(self))
    def exists(self, *, follow_symlinks=True): return _kind_of(self) != 0
    def is_dir(self, *, follow_symlinks=True): return _kind_of(self) == 4
    def is_file(self, *, follow_symlinks=True): return _kind_of(self) == 8
    def is_char_device(self): return _kind_of(self) == 2
    def is_mount(self): return abspath(self) == "/"
    def is_symlink(self): return False
    def samefile(self, other_path): return samefile(self, other_path)
    def lstat(self): return self.stat()
    def replace(self, target): return self.rename(target)
    def hardlink_to(self, target): self.symlink_to(target)

    is_junction = is_block_device = is_fifo = is_socket = is_symlink

    def open(self, mode="r", buffering=-1, encoding=None, errors=None, newline=None):
        return open(self, mode, buffering, encoding, errors, newline)

    def read_bytes(self):
        with self.open("rb") as file:
            return file.read()

    def read_text(self, encoding=None, errors=None, newline=None):
        with self.open("r", encoding=encoding, errors=errors, newline=newline) as file:
            return file.read()

    def write_bytes(self, data):
        with memoryview(data) as view, self.open("wb") as file:
            return file.write(view)

    def write_text(self, data, encoding=None, errors=None, newline=None):
        if not isinstance(data, str):
            raise TypeError(f"data must be str, not {type(data).__name__}")
        with self.open("w", encoding=encoding, errors=errors, newline=newline) as file:
            return file.write(data)

    def stat(self, *, follow_symlinks=True):
        from os import stat
        return stat(self)

    def chmod(self, mode, *, follow_symlinks=True):
        from os import chmod
        chmod(self, mode)

    def touch(self, mode=0o666, exist_ok=True):
        from os import chmod, utime
        if exist_ok and self.exists():
            return utime(self)
        self.open("xb").close()
        chmod(self, mode & ~0o022)

    def mkdir(self, mode=0o777, parents=False, exist_ok=False):
        from os import makedirs, mkdir
        if not (exist_ok and self.is_dir()):
            (makedirs if parents else mkdir)(self, mode)

    def unlink(self, missing_ok=False):
        from os import remove
        if not missing_ok or self.exists():
            remove(self)

    def rmdir(self):
        from os import rmdir
        rmdir(self)

    def rename(self, target):
        from os import rename
        rename(self, target)
        return self.with_segments(target)

    def symlink_to(self, target, target_is_directory=False):
        from os import symlink
        symlink(target, self)

    def readlink(self):
        from os import readlink
        return self.with_segments(readlink(self))

    def iterdir(self):
        from os import listdir
        return (self / name for name in listdir(self))

    def walk(self, top_down=True, on_error=None, follow_symlinks=False):
        from os import walk
        return ((self.with_segments(folder), folders, files) for folder, folders, files in walk(self, top_down, on_error))

    def glob(self, pattern, *, case_sensitive=None, recurse_symlinks=False):
        from glob import _find
        parsed = self._coerce(pattern)
        if parsed.anchor:
            raise NotImplementedError("Non-relative patterns are unsupported")
        if not parsed._names:
            raise ValueError(f"Unacceptable pattern: {parsed!r}")
        names = parsed._names + [""] * (isinstance(pattern, str) and pattern.endswith("/"))
        found = _find(str(self), "", names, recursive=True, include_hidden=True, ignores_case=case_sensitive is False)
        return (self / path for path in found)

    def rglob(self, pattern, *, case_sensitive=None, recurse_symlinks=False):
        pattern = fspath(pattern)
        return self.glob(pattern if pattern.startswith("/") else f"**/{pattern}", case_sensitive=case_sensitive)


class PosixPath(Path, PurePosixPath):
    pass


class WindowsPath(Path, PureWindowsPath):
    def __new__(cls, *args, **kwargs):
        raise UnsupportedOperation(f"cannot instantiate {cls.__name__!r} on your system")
