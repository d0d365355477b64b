# Native support comes from `_sys`. The program's arguments are requested from the host on first access.
import _sys
from _imports import meta_path, modules
from _sys import exception, recursion_limit as getrecursionlimit, set_recursion_limit as setrecursionlimit

maxsize = 9223372036854775807
maxunicode = 1114111
byteorder = "little"
platform = "iridium"
executable = ""
version = "3.13.0 (Palladium)"
hexversion = 0x030D00F0
path = []
warnoptions = []
tracebacklimit = None
dont_write_bytecode = True
float_repr_style = "short"
prefix = base_prefix = exec_prefix = base_exec_prefix = abiflags = ""
builtin_module_names = "builtins", "itertools", "math", "sys", "time"


def _record(title, /, **items):
    """A tuple with named fields."""
    def __repr__(self):
        return f"{title}({', '.join([f'{name}={value!r}' for name, value in zip(items, self)])})"

    fields = {name: property(lambda self, index=index: self[index]) for index, name in enumerate(items)}
    members = {**fields, "__repr__": __repr__, "__module__": "sys", "__slots__": (), "__match_args__": tuple(items)}
    return type(title.removeprefix("sys."), (tuple,), members)(items.values())


version_info = _record("sys.version_info", major=3, minor=13, micro=0, releaselevel="final", serial=0)
float_info = _record(
    "sys.float_info", max=1.7976931348623157e+308, max_exp=1024, max_10_exp=308, min=2.2250738585072014e-308,
    min_exp=-1021, min_10_exp=-307, dig=15, mant_dig=53, epsilon=2.220446049250313e-16, radix=2, rounds=1)
int_info = _record("sys.int_info", bits_per_digit=30, sizeof_digit=4, default_max_str_digits=4300,
                   str_digits_check_threshold=640)
hash_info = _record("sys.hash_info", width=64, modulus=2305843009213693951, inf=314159, nan=0, imag=1000003)
flags = _record("sys.flags", debug=0, inspect=0, interactive=0, optimize=0, verbose=0, quiet=0, dev_mode=False, utf8_mode=1)
implementation = _record("namespace", name="palladium", version=version_info)


class _Bytes:
    """A stream's `buffer`. The host exchanges strings, so written bytes must be whole characters."""

    def __init__(self, stream):
        self._stream = stream

    def write(self, data):
        self._stream.write(bytes(data).decode())
        return len(data)

    def flush(self): pass
    def read(self): return self._stream.read().encode()
    def readline(self): return self._stream.readline().encode()
    def readlines(self): return list(self)
    def __iter__(self): return map(str.encode, self._stream)


class _Stream:
    encoding = "utf-8"
    errors = "strict"
    closed = line_buffering = False
    buffer = property(_Bytes)

    def flush(self): pass
    def isatty(self): return False
    def seekable(self): return False
    def readable(self): return self.mode == "r"
    def writable(self): return self.mode == "w"
    def fileno(self): return ["<stdin>", "<stdout>", "<stderr>"].index(self.name)
    def close(self): self.closed = True
    def __enter__(self): return self
    def __exit__(self, *details): self.close()

    def reconfigure(self, *, encoding=None, errors=None, newline=None, line_buffering=None, write_through=None):
        if encoding and "é".encode(encoding, "ignore") != "é".encode() or newline not in (None, "", "\n"):
            raise NotImplementedError("other encodings and line ends are not available in Iridium: the host receives strings")

    def __repr__(self):
        return f"<_io.TextIOWrapper name={self.name!r} mode={self.mode!r} encoding='utf-8'>"


class _Output(_Stream):
    __module__ = "_io"
    mode = "w"

    def __init__(self, name, write):
        self.name = name
        self._write = write

    def write(self, text):
        if not isinstance(text, str):
            raise TypeError(f"write() argument must be str, not {type(text).__name__}")
        self._write(text)
        return len(text)

    def writelines(self, lines):
        for line in lines:
            self.write(line)


class _Input(_Stream):
    __module__ = "_io"
    name = "<stdin>"
    mode = "r"
    _line = ""
    _place = 0                                 # how much of that line has been read

    def readline(self, size=-1, /):
        if not self._line:
            line = _sys.read_line(True) or ""
            if size < 0:
                return line
            self._line = line
        end = len(self._line) if size < 0 else self._place + size
        part, self._place = self._line[self._place:end], end
        if end >= len(self._line):
            self._line, self._place = "", 0
        return part

    def read(self, size=-1, /):
        if size is None or size < 0:
            return "".join(self)
        parts = []
        while size and (part := self.readline(size)):
            parts.append(part)
            size -= len(part)
        return "".join(parts)

    def readlines(self):
        return list(self)

    def __next__(self):
        return next(iter(self))

    def __iter__(self):
        while line := self.readline():
            yield line


_Output.__name__ = _Output.__qualname__ = "TextIOWrapper"
_Input.__name__ = _Input.__qualname__ = "TextIOWrapper"
stdout = __stdout__ = _Output("<stdout>", _sys.write)
stderr = __stderr__ = _Output("<stderr>", _sys.write_error)
stdin = __stdin__ = _Input()


def __getattr__(name):
    global argv
    if name != "argv":
        raise AttributeError(f"module 'sys' has no attribute {name!r}")
    argv = []
    while (text := _sys.argument(len(argv))) is not None:
        argv.append(text)
    argv = argv or [""]                        # as in an embedded CPython, argv[0] always exists
    return argv


def exit(status=None, /):
    raise SystemExit(*() if status is None else (status,))


def exc_info():
    error = exception()
    return (None, None, None) if error is None else (type(error), error, error.__traceback__)


def getsizeof(object, default=0):
    """Approximates CPython's shallow size of an object."""
    if isinstance(object, str):
        widest = "" if object.isascii() else max(object)
        return 41 + len(object) if widest < "\x80" else 56 + (len(object) + 1) * (1 + (widest > "\xff") + 2 * (widest > "\uffff"))
    if isinstance(object, int):
        return 24 + 4 * max(1, (object.bit_length() + 29) // 30)
    for kind, empty, each in (list, 56, 8), (tuple, 40, 8), (bytes, 33, 1), (bytearray, 56, 1), (dict, 64, 40), (set, 216, 32):
        if isinstance(object, kind):
            return empty + each * len(object)
    return {"NoneType": 16, "object": 16, "float": 24, "complex": 32, "generator": 200}.get(type(object).__name__, 48)


def _getframe(depth=0, /):
    from _attributes import frame
    if places := _sys.calls()[max(depth, 0):]:
        return frame(places)
    raise ValueError("call stack is not deep enough")


def intern(string, /):
    if type(string) is not str:
        raise TypeError(f"intern() argument must be str, not {type(string).__name__}")
    return string


def audit(event, /, *args): pass
def gettrace(): return None
def getprofile(): return None
def getfilesystemencodeerrors(): return "surrogateescape"
def getdefaultencoding(): return "utf-8"
def getfilesystemencoding(): return "utf-8"
def get_int_max_str_digits(): return 4300
def is_finalizing(): return False


def displayhook(value, /):
    if value is not None:
        print(repr(value))


def excepthook(kind, value, traceback, /):
    from traceback import print_exception
    print_exception(value)


__excepthook__ = excepthook
