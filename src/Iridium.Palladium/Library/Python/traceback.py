import sys

from _iridium_tasks import remote_traceback
from _sys import exception, suggestion, trace

_cause = "\nThe above exception was the direct cause of the following exception:\n\n"
_context = "\nDuring handling of the above exception, another exception occurred:\n\n"


class FrameSummary:
    def __init__(self, filename, lineno, name, line="", *, lookup_line=True, colno=None, end_colno=None):
        line = line or ""
        self.filename = filename
        self.lineno = lineno
        self.name = name
        self.line = line.strip()
        self.colno = colno
        self.end_colno = end_colno
        self._source = line

    def __iter__(self):
        return iter((self.filename, self.lineno, self.name, self.line))

    def __getitem__(self, index):
        return (self.filename, self.lineno, self.name, self.line)[index]

    def __len__(self):
        return 4

    def __eq__(self, other):
        return tuple(self) == tuple(other)

    def __repr__(self):
        return f"<FrameSummary file {self.filename}, line {self.lineno} in {self.name}>"

    def _text(self):
        text = f'  File "{self.filename}", line {self.lineno}, in {self.name}\n'
        if not self.line:
            return text
        text += f"    {self.line}\n"
        if self.colno is None or self.end_colno <= self.colno:
            return text
        marks = _marks(self._source[self.colno:self.end_colno])
        indent = len(self._source) - len(self._source.lstrip())
        alone = marks.strip("^") == "" and len(marks) == len(self.line)
        if alone or self.line == f"return {self._source[self.colno:self.end_colno]}" and marks.endswith("^"):
            return text
        return f"{text}    {' ' * (self.colno - indent)}{marks}\n"


_strengths = {"|": 0, "^": 1, "&": 2, "<<": 3, ">>": 3, "+": 4, "-": 4, "*": 5, "/": 5, "//": 5, "%": 5, "@": 5, "**": 6}


def _marks(code):
    """Puts `^` under the failing operator or brackets, and `~` under the operands."""
    depth = 0
    strength = 8
    start, end = 0, len(code)
    if code.startswith(("raise ", "assert ", "import ", "from ", "del ")):
        return "^" * len(code)
    place = len(code)
    while place > 1:                           # search backwards, because the last of equal operators is evaluated last
        place -= 1
        letter = code[place]
        depth += (letter in ")]}") - (letter in "([{")
        if depth:
            continue
        if letter in "([" and strength == 8 and code[-1] in ")]":
            start, strength = place, 7
        size = 2 if code[place - 1:place + 1] in _strengths else 1
        operator = code[place + 1 - size:place + 1]
        place += 1 - size
        if operator in _strengths and _strengths[operator] < strength and code[:place].rstrip()[-1:] not in (
                *_strengths, "", "(", ",", "="):
            start, end, strength = place, place + size, _strengths[operator]
    return "~" * start + "^" * (end - start) + "~" * (len(code) - end)


class StackSummary(list):
    @classmethod
    def extract(cls, frame_gen, *, limit=None, lookup_lines=True):
        entries = [FrameSummary(frame.f_code.co_filename, line, frame.f_code.co_name, frame._source) for frame, line in frame_gen]
        return cls(_limited(entries, limit))

    @classmethod
    def from_list(cls, a_list):
        return cls([entry if isinstance(entry, FrameSummary) else FrameSummary(*entry) for entry in a_list])

    def format(self):
        return format_list(self)


def _limited(entries, limit):
    if limit is None and sys.tracebacklimit is not None:
        limit = max(sys.tracebacklimit, 0)
    return entries if limit is None else entries[:limit] if limit >= 0 else entries[limit:]


def walk_tb(tb):
    while tb is not None:
        yield tb.tb_frame, tb.tb_lineno
        tb = tb.tb_next


def walk_stack(f):
    f = f or sys._getframe()
    while f is not None:
        yield f, f.f_lineno
        f = f.f_back


def clear_frames(tb):
    pass                                       # they hold no variables


def extract_tb(tb, limit=None):
    entries = [FrameSummary(*entry[:4], colno=entry[4], end_colno=entry[5]) for entry in trace(tb)] if tb else []
    return StackSummary(_limited(entries, limit))


def extract_stack(f=None, limit=None):
    return StackSummary(reversed(StackSummary.extract(walk_stack(f), limit=limit)))


def format_list(extracted_list):
    """Collapses the fourth and later calls from the same line into a count."""
    lines = []
    last, times = None, 0
    for entry in [*StackSummary.from_list(extracted_list), None]:
        place = entry and (entry.filename, entry.lineno, entry.name)
        if place != last:
            if times > 3:
                lines.append(f"  [Previous line repeated {times - 3} more time{'s' * (times > 4)}]\n")
            last, times = place, 0
        times += 1
        if entry is not None and times <= 3:
            lines.append(entry._text())
    return lines


def format_tb(tb, limit=None):
    return format_list(extract_tb(tb, limit))


def format_stack(f=None, limit=None):
    return format_list(extract_stack(f, limit))


def format_exception_only(exc, /, value=None, *, show_group=False):
    error = exc if isinstance(exc, BaseException) or value is None else value
    kind = type(error)
    name = kind.__qualname__ if kind.__module__ in ("builtins", "__main__") else f"{kind.__module__}.{kind.__qualname__}"
    place = _syntax_place(error) if isinstance(error, SyntaxError) and error.lineno is not None else []
    try:
        text = str(error.msg if place else error)
    except Exception:
        text = "<exception str() failed>"
    if isinstance(error, AttributeError) and error.name and (near := suggestion(error.name, error.obj)):
        text += f". Did you mean: {near!r}?" if near[0] != "_" or error.name[0] == "_" else ""
    notes = [f"{line}\n" for note in getattr(error, "__notes__", ()) for line in str(note).split("\n")]
    parts = error.exceptions if show_group and isinstance(error, BaseExceptionGroup) else ()
    within = [f"   {line}" for part in parts for line in format_exception_only(part, show_group=True)]
    return [*place, f"{name}: {text}\n" if text else f"{name}\n", *notes, *within]


def _syntax_place(error):
    lines = [f'  File "{error.filename or "<string>"}", line {error.lineno}\n']
    if error.text is not None:
        lines.append(f"    {error.text.strip()}\n")
        indent = len(error.text) - len(error.text.lstrip())
        if error.offset and error.offset > indent:
            end = error.end_offset or error.offset if error.end_lineno == error.lineno else len(error.text.rstrip()) + 1
            lines.append(f"    {' ' * (error.offset - 1 - indent)}{'^' * max(1, end - error.offset)}\n")
    return lines


def format_exception(exc, /, value=None, tb=..., limit=None, chain=True):
    error = exc if isinstance(exc, BaseException) or value is None else value
    if error is None:
        return ["NoneType: None\n"]
    lines = []
    seen = []
    while error is not None and error not in seen:
        seen.append(error)
        entries = format_tb(error.__traceback__ if lines or tb is ... else tb, limit)
        entries += [f"  {line}\n" for line in remote_traceback(error).splitlines()]
        own = ["Traceback (most recent call last):\n"] * bool(entries) + entries + format_exception_only(error)
        if isinstance(error, BaseExceptionGroup):
            own = _grouped(error, own, limit)
        lines = own + lines
        if not chain:
            break
        if error.__cause__ is not None:
            lines.insert(0, _cause)
            error = error.__cause__
        elif error.__context__ is not None and not error.__suppress_context__:
            lines.insert(0, _context)
            error = error.__context__
        else:
            break
    return lines


def _grouped(error, own, limit):
    own = ["  + Exception Group Traceback (most recent call last):\n"] * (len(own) > 1) + [
        f"  | {line}\n" for entry in own[len(own) > 1:] for line in entry.splitlines()]
    for number, part in enumerate(error.exceptions, 1):
        own.append(f"  {'+-' if number == 1 else '  '}+---------------- {number} ----------------\n")
        text = "".join(format_exception(part, limit=limit))
        own.extend([f"    {'' if line.startswith('  +') else '| '}{line}\n" for line in text.splitlines()])
    return [*own, "    +------------------------------------\n"]


def format_exc(limit=None, chain=True):
    return "".join(format_exception(exception(), limit=limit, chain=chain))


def _print(lines, file):
    (file or sys.stderr).write("".join(lines))


def print_exc(limit=None, file=None, chain=True):
    _print(format_exception(exception(), limit=limit, chain=chain), file)


def print_exception(exc, /, value=None, tb=..., limit=None, file=None, chain=True):
    _print(format_exception(exc, value, tb, limit, chain), file)


def print_list(extracted_list, file=None):
    _print(format_list(extracted_list), file)


def print_tb(tb, limit=None, file=None):
    _print(format_tb(tb, limit), file)


def print_stack(f=None, limit=None, file=None):
    _print(format_stack(f, limit), file)


class TracebackException:
    """The formatted details of an exception."""

    def __init__(self, exc_type, exc_value, exc_traceback, *, limit=None, lookup_lines=True, compact=False):
        self.exc_type = exc_type
        self.exc_type_str = exc_type.__qualname__
        self.stack = extract_tb(exc_traceback, limit)
        self.__suppress_context__ = exc_value.__suppress_context__
        self.__notes__ = getattr(exc_value, "__notes__", None)
        self._error, self._traceback, self._limit = exc_value, exc_traceback, limit

    @property
    def __cause__(self): return self._of(self._error.__cause__)

    @property
    def __context__(self): return self._of(self._error.__context__)

    @property
    def exceptions(self):
        return [*map(self._of, self._error.exceptions)] if isinstance(self._error, BaseExceptionGroup) else None

    def _of(self, error):
        return None if error is None else self.from_exception(error, limit=self._limit)

    @classmethod
    def from_exception(cls, exc, **options):
        return cls(type(exc), exc, exc.__traceback__, **options)

    def __str__(self):
        return str(self._error)

    def format(self, *, chain=True):
        return iter(format_exception(self._error, None, self._traceback, self._limit, chain))

    def format_exception_only(self, *, show_group=False):
        return iter(format_exception_only(self._error, show_group=show_group))

    def print(self, *, file=None, chain=True):
        _print(self.format(chain=chain), file)
