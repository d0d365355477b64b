# Lines of source files. Code generators enter their own sources in `cache`, as (size, time, lines, name).
cache = {}


def clearcache():
    cache.clear()


def getline(filename, lineno, module_globals=None):
    lines = getlines(filename, module_globals)
    return lines[lineno - 1] if 1 <= lineno <= len(lines) else ""


def getlines(filename, module_globals=None):
    entry = cache.get(filename, ())
    return entry[2] if len(entry) == 4 else updatecache(filename, module_globals)


def updatecache(filename, module_globals=None):
    cache.pop(filename, None)
    if not filename or filename.startswith("<") and filename.endswith(">"):
        return []
    try:
        with open(filename, encoding="utf-8") as file:
            lines = file.readlines()
    except (OSError, ValueError):
        return []
    if lines and not lines[-1].endswith("\n"):
        lines[-1] += "\n"
    cache[filename] = sum(map(len, lines)), 0, lines, filename
    return lines


def checkcache(filename=None):
    """Forgets the lines that came from files, so that they are read again."""
    for name in list(cache) if filename is None else [filename]:
        if len(entry := cache.get(name, ())) == 4 and entry[1] is not None:
            del cache[name]


def lazycache(filename, module_globals):
    return False
