# Codecs as objects, and the registration of encodings and error handlers.
import base64
import binascii
from _encodings import CodecInfo, _found, find_registered as _find_registered, search_functions as _search_functions

BOM_UTF8 = b"\xef\xbb\xbf"
BOM = BOM_LE = BOM_UTF16 = BOM_UTF16_LE = b"\xff\xfe"
BOM_BE = BOM_UTF16_BE = b"\xfe\xff"
BOM_UTF32 = BOM_UTF32_LE = b"\xff\xfe\0\0"
BOM_UTF32_BE = b"\0\0\xfe\xff"


def _rotated(text):
    return str.translate(text, {first + step: first + (step + 13) % 26 for first in b"Aa" for step in range(26)})


_TRANSFORMS = {"rot13": (_rotated, _rotated), "hex": (binascii.hexlify, binascii.unhexlify),
               "base64": (base64.encodebytes, base64.decodebytes)}
_CANONICAL_NAMES = {
    "utf": "utf-8", "u8": "utf-8", "usascii": "ascii", "latin": "iso8859-1", "latin1": "iso8859-1", "l1": "iso8859-1", "rot13": "rot-13",
    **{name.replace("-", ""): name for name in "utf-7 utf-8 utf-8-sig utf-16 utf-16-le utf-16-be utf-32 utf-32-le utf-32-be".split()},
    **{f"iso8859{number}": f"iso8859-{number}" for number in range(1, 17)},
    **{f"windows{number}": f"cp{number}" for number in range(1250, 1259)}}


def _plain(encoding):
    return str.lower(encoding).replace("-", "").replace("_", "").replace(" ", "").removesuffix("codec")


def _transform(encoding, direction):
    if functions := _TRANSFORMS.get(_plain(encoding)):
        return lambda data, errors: functions[direction](data)
    if info := _find_registered(encoding):
        return lambda data, errors: info[direction](data, errors)[0]


def encode(obj, encoding="utf-8", errors="strict"):
    change = _transform(encoding, 0)
    return change(obj, errors) if change else str.encode(obj, encoding, errors)


def decode(obj, encoding="utf-8", errors="strict"):
    if isinstance(obj, str) and _plain(encoding).endswith(("unicodeescape", "punycode")):
        obj = obj.encode()
    change = _transform(encoding, 1)
    return change(obj, errors) if change else str(obj, encoding, errors)


def _encoder(encoding):
    return lambda input, errors=None: (encode(input, encoding, errors or "strict"), len(input))


def _decoder(encoding):
    def decode_prefix(input, errors=None, final=False):
        size = len(input) if final else _complete_size(input, encoding)
        return decode(input[:size], encoding, errors or "strict"), size
    return decode_prefix


def _complete_size(data, encoding):
    """The length without an incomplete character at the end."""
    start = 0
    while True:
        try:
            decode(data[start:], encoding)
            return len(data)
        except UnicodeDecodeError as error:
            start = len(data) - len(error.object)
            if error.end == len(error.object) and error.reason in ("unexpected end of data", "truncated data"):
                return start + error.start
            start = max(start + error.end, len(data) - 4 & ~3)


utf_8_encode, utf_8_decode = _encoder("utf-8"), _decoder("utf-8")
utf_16_encode, utf_16_decode = _encoder("utf-16"), _decoder("utf-16")
utf_16_le_encode, utf_16_le_decode = _encoder("utf-16-le"), _decoder("utf-16-le")
utf_16_be_encode, utf_16_be_decode = _encoder("utf-16-be"), _decoder("utf-16-be")
utf_32_encode, utf_32_decode = _encoder("utf-32"), _decoder("utf-32")
utf_32_le_encode, utf_32_le_decode = _encoder("utf-32-le"), _decoder("utf-32-le")
utf_32_be_encode, utf_32_be_decode = _encoder("utf-32-be"), _decoder("utf-32-be")
ascii_encode, ascii_decode = _encoder("ascii"), _decoder("ascii")
latin_1_encode, latin_1_decode = _encoder("latin-1"), _decoder("latin-1")


class Codec:
    def encode(self, input, errors="strict"): raise NotImplementedError
    def decode(self, input, errors="strict"): raise NotImplementedError


class IncrementalEncoder:
    def __init__(self, errors="strict"): self.errors = errors
    def encode(self, input, final=False): raise NotImplementedError
    def reset(self): pass
    def getstate(self): return 0
    def setstate(self, state): pass


class IncrementalDecoder:
    def __init__(self, errors="strict"): self.errors = errors
    def decode(self, input, final=False): raise NotImplementedError
    def reset(self): pass
    def getstate(self): return b"", 0
    def setstate(self, state): pass


class BufferedIncrementalEncoder(IncrementalEncoder):
    buffer = ""

    def reset(self): self.buffer = ""

    def encode(self, input, final=False):
        pending = self.buffer + input
        output, size = self._buffer_encode(pending, self.errors, final)
        self.buffer = pending[size:]
        return output


class BufferedIncrementalDecoder(IncrementalDecoder):
    buffer = b""

    def reset(self): self.buffer = b""
    def getstate(self): return self.buffer, 0
    def setstate(self, state): self.buffer = state[0]

    def decode(self, input, final=False):
        pending = self.buffer + input
        output, size = self._buffer_decode(pending, self.errors, final)
        self.buffer = pending[size:]
        return output


class StreamWriter(Codec):
    def __init__(self, stream, errors="strict"): self.stream, self.errors = stream, errors
    def __getattr__(self, name): return getattr(self.stream, name)
    def __enter__(self): return self
    def __exit__(self, *details): self.stream.close()
    def write(self, object): self.stream.write(self.encode(object, self.errors)[0])
    def writelines(self, list): self.write("".join(list))


class StreamReader(Codec):
    """Decodes all that is left in its stream at once."""

    _place = 0                                 # how much of the next line has been read

    def __init__(self, stream, errors="strict"): self.stream, self.errors, self._lines = stream, errors, []
    def __getattr__(self, name): return getattr(self.stream, name)
    def __enter__(self): return self
    def __exit__(self, *details): self.stream.close()
    def __iter__(self): return self
    def __next__(self): return self.readline() or next(iter(()))
    def readlines(self, sizehint=None, keepends=True): return self.read().splitlines(keepends)

    def _take(self, size):
        """Returns at most so many characters of the next line, or all of them if the size is negative."""
        self._lines = self._lines or self.decode(self.stream.read(), self.errors)[0].splitlines(True)[::-1]
        if not self._lines:
            return ""
        line, start = self._lines[-1], self._place
        if 0 <= size < len(line) - start:
            self._place += size
            return line[start:self._place]
        self._place = 0
        return self._lines.pop()[start:]

    def readline(self, size=None, keepends=True):
        line = self._take(-1)
        return line if keepends else "".join(line.splitlines())

    def read(self, size=-1, chars=-1, firstline=False):
        size, parts = size if chars < 0 else chars, []
        while size and (part := self._take(size)):
            parts.append(part)
            size -= len(part)
        return "".join(parts)


def _describe(name):
    marks = {"utf-8-sig": [BOM_UTF8], "utf-16": [BOM_UTF16_LE, BOM_UTF16_BE], "utf-32": [BOM_UTF32_LE, BOM_UTF32_BE]}.get(name, [b""])
    needs_all_input = name in ("utf-7", "idna", "punycode", "hex", "base64")

    class Encoder(IncrementalEncoder):
        _skipped = 0                           # the byte order mark is written once

        def reset(self): self._skipped = 0

        def encode(self, input, final=False):
            output, self._skipped = encode(input, name, self.errors)[self._skipped:], len(marks[0])
            return output

    class Decoder(BufferedIncrementalDecoder):
        _mark = b""                            # the byte order mark, which every later piece needs too

        def reset(self): self.buffer = self._mark = b""

        def _buffer_decode(self, input, errors, final):
            if not final and (needs_all_input or len(self._mark + input) < len(marks[0])):
                return decode(b"", name), 0
            text, size = _decoder(name)(self._mark + input, errors, final)
            size -= len(self._mark)
            self._mark = self._mark or next(filter(input.startswith, marks), marks[0])
            return text, size

    class Writer(StreamWriter):
        _encoder = None

        def encode(self, input, errors="strict"):
            self._encoder = self._encoder or Encoder(errors)
            return self._encoder.encode(input), len(input)

    class Reader(StreamReader):
        def decode(self, input, errors="strict"): return decode(input, name, errors), len(input)

    return CodecInfo(_encoder(name), lambda input, errors=None: _decoder(name)(input, errors, True), Reader, Writer, Encoder, Decoder, name)


_handlers = {}


class _Handler:
    """An error handler of the program. Native code converts the parts between the errors."""

    def __init__(self, handle):
        self.handle = handle

    def convert(self, data, encoding):
        is_text = isinstance(data, str)
        mark = "".encode(encoding) if is_text else ""
        strictly = (lambda part: part.encode(encoding)[len(mark):]) if is_text else lambda part: part.decode(encoding)
        parts, start = [mark], 0
        while True:
            try:
                return mark[:0].join([*parts, strictly(data[start:])])
            except (UnicodeEncodeError, UnicodeDecodeError) as error:
                whole = type(error)(error.encoding, data, start + error.start, start + error.end, error.reason)
            parts.append(strictly(data[start:whole.start]))
            replacement, start = self.handle(whole)
            parts.append(strictly(replacement) if is_text and isinstance(replacement, str) else replacement)
            start += len(data) if start < 0 else 0


def register_error(errors, handler, /):
    if not callable(handler):
        raise TypeError("handler must be callable")
    _handlers[errors] = _Handler(handler)


def lookup_error(name, /):
    """A built-in handler is applied to the part that an exception describes."""
    if name in _handlers:
        return _handlers[name].handle
    if name not in ("strict", "ignore", "replace", "backslashreplace", "xmlcharrefreplace", "namereplace", "surrogateescape",
                    "surrogatepass"):
        raise LookupError(f"unknown error handler name {name!r}")

    def handle(error):
        if name == "strict":
            raise error
        part = error.object[error.start:error.end]
        if isinstance(error, UnicodeDecodeError):
            return part.decode(error.encoding, name), error.end
        replacement = part.encode(error.encoding, name)
        return replacement if name.startswith("surrogate") else replacement.decode(error.encoding), error.end
    return handle


def lookup(encoding, /):
    if not isinstance(encoding, str):
        raise TypeError(f"lookup() argument must be str, not {'None' if encoding is None else type(encoding).__name__}")
    if info := _find_registered(encoding):
        return info
    encode(b"" if _plain(encoding) in ("hex", "base64") else "", encoding)     # raises LookupError
    name = _CANONICAL_NAMES.get(_plain(encoding), encoding.lower().replace("_", "-").removesuffix("-codec"))
    return _described.get(name) or _described.setdefault(name, _describe(name))


_described = {}


def register(search_function, /):
    if not callable(search_function):
        raise TypeError("argument must be callable")
    _search_functions.append(search_function)


def unregister(search_function, /):
    _search_functions[:] = [other for other in _search_functions if other is not search_function]
    _found.clear()


def getencoder(encoding): return lookup(encoding).encode
def getdecoder(encoding): return lookup(encoding).decode
def getincrementalencoder(encoding): return lookup(encoding).incrementalencoder
def getincrementaldecoder(encoding): return lookup(encoding).incrementaldecoder
def getreader(encoding): return lookup(encoding).streamreader
def getwriter(encoding): return lookup(encoding).streamwriter
def iterencode(iterator, encoding, errors="strict"): return _converted(getincrementalencoder(encoding)(errors).encode, iterator, "")
def iterdecode(iterator, encoding, errors="strict"): return _converted(getincrementaldecoder(encoding)(errors).decode, iterator, b"")


def _converted(convert, pieces, empty):
    yield from filter(None, map(convert, pieces))
    if last := convert(empty, True):
        yield last


def open(filename, mode="r", encoding=None, errors="strict", buffering=-1):
    """With an encoding, line ends are not translated."""
    from io import open
    if encoding is None:
        return open(filename, mode, buffering)
    return open(filename, mode.replace("b", ""), buffering, encoding, errors, newline="")
