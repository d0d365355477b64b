# Paths are only strings here. Functions that need a file system are omitted.
sep = "/"
altsep = None
extsep = curdir = "."
pardir = ".."
pathsep = ":"
supports_unicode_filenames = True


def fspath(path):
    if isinstance(path, (str, bytes)):
        return path
    if not hasattr(type(path), "__fspath__"):
        raise TypeError(f"expected str, bytes or os.PathLike object, not {type(path).__name__}")
    return path.__fspath__()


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


def abspath(path): return normpath(join("/", path))
def expanduser(path): return fspath(path)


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
