import os
from fnmatch import fnmatchcase as _matches
from os.path import abspath as _abspath, basename as _basename, exists as _exists, isdir as _isdir, join as _join, samefile as _samefile

COPY_BUFSIZE = 1 << 16


class Error(OSError): pass
class SameFileError(Error): pass
class SpecialFileError(OSError): pass
class ReadError(OSError): pass


def copyfileobj(fsrc, fdst, length=0):
    while part := fsrc.read(length or COPY_BUFSIZE):
        fdst.write(part)


def copyfile(src, dst, *, follow_symlinks=True):
    if _exists(src) and _exists(dst) and _samefile(src, dst):
        raise SameFileError(f"{src!r} and {dst!r} are the same file")
    with open(src, "rb") as source, open(dst, "wb") as target:
        copyfileobj(source, target)
    return dst


def copymode(src, dst, *, follow_symlinks=True): os.chmod(dst, os.stat(src).st_mode)


def copystat(src, dst, *, follow_symlinks=True):
    copymode(src, dst)
    os.utime(dst, (os.stat(src).st_mtime,) * 2)


def _inside(src, dst): return _join(dst, _basename(os.fspath(src).rstrip("/"))) if _isdir(dst) else dst


def copy(src, dst, *, follow_symlinks=True):
    copymode(src, dst := copyfile(src, _inside(src, dst)))
    return dst


def copy2(src, dst, *, follow_symlinks=True):
    copystat(src, dst := copyfile(src, _inside(src, dst)))
    return dst


def ignore_patterns(*patterns):
    return lambda path, names: {name for name in names for pattern in patterns if _matches(name, pattern)}


def copytree(src, dst, symlinks=False, ignore=None, copy_function=copy2, ignore_dangling_symlinks=False, dirs_exist_ok=False):
    names, failures = os.listdir(src), []
    ignored = ignore(os.fspath(src), names) if ignore else ()
    os.makedirs(dst, exist_ok=dirs_exist_ok)
    for name in names:
        source, target = _join(src, name), _join(dst, name)
        try:
            if name in ignored:
                continue
            if _isdir(source):
                copytree(source, target, symlinks, ignore, copy_function, dirs_exist_ok=dirs_exist_ok)
            else:
                copy_function(source, target)
        except Error as error:
            failures += error.args[0] if isinstance(error.args[0], list) else [(source, target, str(error))]
        except OSError as error:
            failures.append((source, target, str(error)))
    copystat(src, dst)
    if failures:
        raise Error(failures)
    return dst


def rmtree(path, ignore_errors=False, onerror=None, *, onexc=None):
    def report(function, path, error):
        if ignore_errors:
            return
        if onexc:
            onexc(function, path, error)
        elif onerror:
            onerror(function, path, (type(error), error, error.__traceback__))
        else:
            raise error

    for folder, _, files in os.walk(path, False, lambda error: report(os.scandir, error.filename, error)):
        for function, target in [*[(os.unlink, _join(folder, name)) for name in files], (os.rmdir, folder)]:
            try:
                function(target)
            except OSError as error:
                report(function, target, error)


def move(src, dst, copy_function=copy2):
    target = _inside(src, dst)
    if _isdir(src) and _join(_abspath(target), "").startswith(_join(_abspath(src), "")):
        if _isdir(dst) and _samefile(src, dst):
            return None
        raise Error(f"Cannot move a directory '{src}' into itself '{dst}'.")
    if target is not dst and _exists(target):
        raise Error(f"Destination path '{target}' already exists")
    os.rename(src, target)
    return target


def which(cmd, mode=os.F_OK | os.X_OK, path=None):
    folders = [""] if "/" in os.fspath(cmd) else os.fsdecode(path or "").split(":") if path else []
    return next((file for folder in folders if os.access(file := _join(folder, cmd), mode) and not _isdir(file)), None)


def get_terminal_size(fallback=(80, 24)):
    given = [os.environ.get(name, "") for name in ("COLUMNS", "LINES")]
    return os.terminal_size([text.isdecimal() and int(text) or default for text, default in zip(given, fallback)])


def get_archive_formats(): return [("zip", "ZIP file")]
def get_unpack_formats(): return [("zip", [".zip"], "ZIP file")]


def make_archive(base_name, format, root_dir=None, base_dir=None, verbose=0, dry_run=0, owner=None, group=None, logger=None):
    from os.path import dirname, relpath
    from zipfile import ZIP_DEFLATED, ZipFile
    if format != "zip":
        raise ValueError(f"unknown archive format '{format}'")
    name = os.fspath(base_name) + ".zip"
    if root_dir is not None:
        os.listdir(root_dir)                   # raises the error for a missing directory
        name = _abspath(name)
    if dry_run:
        return name
    os.makedirs(dirname(name) or ".", exist_ok=True)
    root = root_dir or "."
    paths = [_join(root, base_dir or ".")]
    for folder, folders, files in os.walk(paths[0]):
        paths += [_join(folder, entry) for entry in sorted(folders) + files]
    with ZipFile(name, "w", ZIP_DEFLATED) as archive:
        for path in paths:
            if relpath(path, root) != "." and not _samefile(path, name):
                archive.write(path, relpath(path, root))
    return name


def unpack_archive(filename, extract_dir=None, format=None, *, filter=None):
    from zipfile import ZipFile, is_zipfile
    filename = os.fspath(filename)
    if format not in (None, "zip"):
        raise ValueError(f"Unknown unpack format '{format}'")
    if format is None and not filename.endswith(".zip"):
        raise ReadError(f"Unknown archive format '{filename}'")
    if not is_zipfile(filename):
        raise ReadError(f"{filename} is not a zip file")
    with ZipFile(filename) as archive:
        archive.extractall(extract_dir, [name for name in archive.namelist() if name[:1] != "/" and ".." not in name.split("/")])
