import re
import sys

from _sys import modules, stack

filters = []
_shown = set()


class WarningMessage:
    def __init__(self, message, category, filename, lineno, file=None, line=None, source=None):
        self.message = message
        self.category = category
        self.filename = filename
        self.lineno = lineno
        self.file = file
        self.line = line
        self.source = source

    def __str__(self):
        return (f"{{message : {self.message!r}, category : {self.category.__name__!r}, filename : {self.filename!r}, "
                f"lineno : {self.lineno}, line : {self.line!r}}}")


def formatwarning(message, category, filename, lineno, line=None):
    text = f"{filename}:{lineno}: {category.__name__}: {message}\n"
    return f"{text}  {line.strip()}\n" if line else text


def showwarning(message, category, filename, lineno, file=None, line=None):
    (file or sys.stderr).write(formatwarning(message, category, filename, lineno, line))


_show = showwarning


def warn(message, category=None, stacklevel=1, source=None, *, skip_file_prefixes=()):
    calls = stack()
    if skip_file_prefixes:
        calls = [call for call in calls[:-1] if not f"/app/{call[0]}".startswith(skip_file_prefixes)] + calls[-1:]
        stacklevel = max(stacklevel, 2)
    filename, lineno, _, line = calls[-min(max(stacklevel, 1), len(calls))][:4]
    _issue(message, category, filename, lineno, None, line, source)


def warn_explicit(message, category, filename, lineno, module=None, registry=None, module_globals=None, source=None):
    _issue(message, category, filename, lineno, module or filename.removesuffix(".py"), None, source)


def _issue(message, category, filename, lineno, module_name, line, source):
    if isinstance(message, Warning):
        category = type(message)
    else:
        category = category or UserWarning
        if not (isinstance(category, type) and issubclass(category, Warning)):
            raise TypeError(f"category must be a Warning subclass, not '{type(category).__name__}'")
        message = category(message)
    action = "default"
    for action_here, pattern, kind, module, line_here in filters:
        if (issubclass(category, kind) and (pattern is None or pattern.match(str(message))) and line_here in (0, lineno)
                and (module is None or module.match(module_name or _module_in(filename)))):
            action = action_here
            break
    if action == "error":
        raise message
    if action == "ignore":
        return
    place = (str(message), category, None if action == "once" else filename, lineno if action == "default" else 0)
    if action != "always" and action != "all":
        if place in _shown:
            return
        _shown.add(place)
    if _records:
        _records[-1].append(WarningMessage(message, category, filename, lineno, source=source))
    else:
        showwarning(message, category, filename, lineno, None, line)


def _module_in(filename):
    return next((one.__name__ for one in modules() if getattr(one, "__file__", None) in (filename, f"/app/{filename}")), "__main__")


def filterwarnings(action, message="", category=Warning, module="", lineno=0, append=False):
    if action not in ("error", "ignore", "always", "all", "default", "module", "once"):
        raise ValueError(f"invalid action: {action!r}")
    pattern = re.compile(message, re.IGNORECASE) if message else None
    item = action, pattern, category, re.compile(module) if module else None, lineno
    if not append:
        filters[:] = [item, *[other for other in filters if other != item]]
    elif item not in filters:
        filters.append(item)
    _shown.clear()


def simplefilter(action, category=Warning, lineno=0, append=False):
    filterwarnings(action, "", category, "", lineno, append)


def resetwarnings():
    filters.clear()


_records = []


class catch_warnings:
    def __init__(self, *, record=False, module=None, action=None, category=Warning, lineno=0, append=False):
        self._record = record
        self._filter = action, category, lineno, append

    def __enter__(self):
        self._saved = filters[:], _records[:]
        _shown.clear()
        if self._filter[0] is not None:
            simplefilter(*self._filter)
        if self._record:
            _records.append([])
            return _records[-1]
        _records.clear()

    def __exit__(self, *details):
        filters[:], _records[:] = self._saved


class deprecated:
    def __init__(self, message, /, *, category=DeprecationWarning, stacklevel=1):
        if not isinstance(message, str):
            raise TypeError(f"Expected an object of type str for 'message', not {type(message).__name__!r}")
        self.message, self.category, self.stacklevel = message, category, stacklevel

    def __call__(self, old, /):
        from functools import wraps
        old.__deprecated__ = self.message
        if self.category is None:
            return old
        if isinstance(old, type):
            return self._mark_class(old)

        @wraps(old)
        def call(*args, **kwargs):
            self._warn()
            return old(*args, **kwargs)
        return call

    def _warn(self):
        warn(self.message, self.category, self.stacklevel)        # calls within the library do not count

    def _mark_class(self, old):
        make, own_hook = old.__new__, vars(old).get("__init_subclass__")

        def new(cls, /, *args, **kwargs):
            if cls is old:
                self._warn()
            return make(cls) if make is object.__new__ else make(cls, *args, **kwargs)

        def derive(cls, **kwargs):
            self._warn()
            (own_hook.__get__(None, cls) if own_hook else super(old, cls).__init_subclass__)(**kwargs)

        old.__new__, old.__init_subclass__ = staticmethod(new), classmethod(derive)
        return old
