from _files import list as _list
from fnmatch import fnmatchcase as _matches
from os.path import _text_of, exists as _exists, isdir as _isdir, join as _join


def has_magic(s): return "*" in s or "?" in s or "[" in s
def escape(pathname): return "".join([f"[{letter}]" if letter in "*?[" else letter for letter in pathname])


def glob(pathname, *, root_dir=None, recursive=False, include_hidden=False):
    return list(iglob(pathname, root_dir=root_dir, recursive=recursive, include_hidden=include_hidden))


def iglob(pathname, *, root_dir=None, recursive=False, include_hidden=False):
    pattern = _text_of(pathname)
    rest = pattern.lstrip("/")
    names = [name for name in rest.split("/") if name] + [""] * pattern.endswith("/")
    return filter(None, _find(_text_of(root_dir or "."), pattern[:len(pattern) - len(rest)], names, recursive, include_hidden))


def _find(root, start, names, recursive, include_hidden, ignores_case=False):
    """Yields the paths below `start` that match a pattern for each name. An empty pattern matches a directory itself."""
    pending, seen = [(start, 0)], set()
    while pending:
        path, index = step = pending.pop()
        if step in seen:
            continue
        seen.add(step)
        if index == len(names):
            yield path
            continue
        if not _isdir(folder := _join(root, path)):
            continue
        pattern = names[index]
        if not has_magic(pattern) and (not ignores_case or pattern in ("", "..")):
            pending += [(_join(path, pattern), index + 1)] * _exists(_join(folder, pattern))
            continue
        visible = [name for name in reversed(_list(folder)) if include_hidden or name[0] != "." or pattern[0] == "."]
        if pattern == "**" and recursive:
            is_last = index + 1 == len(names)
            for name in visible:
                pending.append((_join(path, name), index))
                pending += [(_join(path, name), index + 1)] * is_last
            if not is_last:
                pending.append((path, index + 1))
            elif (path, index + 1) not in seen:
                yield _join(path, "")
        else:
            fold = str.lower if ignores_case else str
            pending += [(_join(path, name), index + 1) for name in visible if _matches(fold(name), fold(pattern))]
