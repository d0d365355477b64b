# Paths in the program's own file system, which has no symbolic links.
import _files
from _fspath import fspath, text_of as _text_of

sep = "/"
altsep = None
extsep = curdir = "."
pardir = ".."
pathsep = ":"
devnull = "/dev/null"
defpath = "/bin:/usr/bin"
supports_unicode_filenames = True


def _kind_of(path):
    """The type bits of the mode, or 0 if there is no such file."""
    path = _text_of(path)
    return 0 if "\0" in path else _files.mode_of(path) >> 12


def exists(path): return _kind_of(path) != 0
def isfile(path): return _kind_of(path) == 8
def isdir(s): return _kind_of(s) == 4
def islink(path): return _kind_of(path) == 10
def ismount(path): return abspath(path) == "/"
def getsize(filename): return _files.status(_text_of(filename))[2]
def getmtime(filename): return _files.status(_text_of(filename))[3]
def samefile(f1, f2): return _files.status(_text_of(f1))[1] == _files.status(_text_of(f2))[1]
def samestat(s1, s2): return s1.st_ino == s2.st_ino


lexists, isjunction, isdevdrive = exists, islink, islink
getatime = getctime = getmtime


def isabs(s): return fspath(s).startswith("/")
def normcase(s): return fspath(s)
def basename(p): return fspath(p).rpartition("/")[2]


def dirname(p):
    folder, slash, _ = fspath(p).rpartition("/")
    return folder.rstrip("/") or folder + slash


def split(p): return dirname(p), basename(p)


def join(a, *p):
    path = fspath(a)
    for part in p:
        part = fspath(part)
        if part.startswith("/"):
            path = part
        else:
            path += part if not path or path.endswith("/") else f"/{part}"
    return path


def splitext(p):
    """Splits at the last dot of the name, unless only dots precede it."""
    p = fspath(p)
    name = basename(p)
    head, dot, _ = name.rpartition(".")
    if not dot or not head.strip("."):
        return p, ""
    size = len(p) - len(name) + len(head)
    return p[:size], p[size:]


def splitdrive(p): return "", fspath(p)


def normpath(path):
    path = fspath(path)
    if not path:
        return "."
    start = "//" if path.startswith("//") and not path.startswith("///") else "/" * path.startswith("/")
    parts = []
    for part in path.split("/"):
        if part == ".." and parts and parts[-1] != "..":
            parts.pop()
        elif part not in ("", ".") and not (part == ".." and start):
            parts.append(part)
    return start + "/".join(parts) or "."


def abspath(path): return normpath(join(_files.working_directory(), path))


def splitroot(p):
    rest = fspath(p).lstrip("/")
    root = "//" if len(fspath(p)) - len(rest) == 2 else "/" * isabs(p)
    return "", root, fspath(p)[len(root):]


def realpath(filename, *, strict=False):
    if strict:
        _files.status(abspath(filename))
    return abspath(filename)


def expanduser(path):
    path = fspath(path)
    return "/app" + path[1:] if path == "~" or path.startswith("~/") else path


def expandvars(path):
    from os import environ
    from _re import sub
    return sub(r"(?a)\$(\w+|\{[^}]*\})", lambda found: environ.get(found[1].strip("{}"), found[0]), fspath(path))


def commonprefix(m):
    if not m:
        return ""
    least, most = min(m), max(m)
    for place, part in enumerate(least):
        if part != most[place]:
            return least[:place]
    return least


def commonpath(paths):
    paths = [fspath(path) for path in paths]
    if not paths:
        raise ValueError("commonpath() arg is an empty sequence")
    if len({isabs(path) for path in paths}) > 1:
        raise ValueError("Can't mix absolute and relative paths")
    parts = [[part for part in path.split("/") if part not in ("", ".")] for path in paths]
    return "/" * isabs(paths[0]) + "/".join(commonprefix(parts))


def relpath(path, start="."):
    if not path:
        raise ValueError("no path specified")
    there = [part for part in abspath(path).split("/") if part]
    here = [part for part in abspath(start).split("/") if part]
    shared = len(commonprefix([here, there]))
    return "/".join([".."] * (len(here) - shared) + there[shared:]) or "."
