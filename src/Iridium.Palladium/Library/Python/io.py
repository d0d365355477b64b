# Text and binary streams, in memory and on the program's own files. Nothing that is written waits in a buffer, because no
# finalizer would flush a stream that the program forgets to close.
import _files
import _sys
from _fspath import fspath as _fspath, text_of as _text_of
from _lines import line_at as _line_at
from operator import index as _index
from time import time as _time

SEEK_SET, SEEK_CUR, SEEK_END = 0, 1, 2
DEFAULT_BUFFER_SIZE = 8192
BlockingIOError = BlockingIOError


class UnsupportedOperation(OSError, ValueError):
    pass


class IOBase:
    """The base class of user-defined streams."""

    closed = False
    _closed_text = "I/O operation on closed file."

    def _check_open(self):
        if self.closed:
            raise ValueError(self._closed_text)

    def readable(self): return False
    def writable(self): return False
    def seekable(self): return False
    def isatty(self): return self._check_open() or False
    def flush(self): self._check_open()
    def tell(self): return self.seek(0, SEEK_CUR)
    def fileno(self): raise UnsupportedOperation("fileno")
    def detach(self): raise UnsupportedOperation("detach")
    def seek(self, offset, whence=0, /): raise UnsupportedOperation("seek")
    def truncate(self, size=None, /): raise UnsupportedOperation("truncate")
    def read(self, size=-1, /): raise UnsupportedOperation("read")
    def write(self, s, /): raise UnsupportedOperation("write")
    def __exit__(self, *details): self.close()

    def close(self):
        if not self.closed:
            self.flush()
            self.closed = True

    def readline(self, size=-1, /):
        line, size = bytearray(), -1 if size is None else size
        while len(line) != size and not line.endswith(b"\n") and (byte := self.read(1)):
            line += byte
        return bytes(line)

    def writelines(self, lines, /):
        self._check_open()
        for line in lines:
            self.write(line)

    def readlines(self, hint=-1, /):
        lines, size, hint = [], 0, 0 if hint is None else _index(hint)
        for line in self:
            lines.append(line)
            size += len(line)
            if 0 < hint < size + isinstance(line, bytes):
                break
        return lines

    def __enter__(self):
        self._check_open()
        return self

    __iter__ = __enter__

    def __next__(self):
        line = self.readline()
        if not line:
            raise StopIteration
        return line


class TextIOBase(IOBase):
    encoding = errors = newlines = None

    def readline(self, size=-1, /): raise UnsupportedOperation("readline")


class BufferedIOBase(IOBase):
    def read1(self, size=-1, /): raise UnsupportedOperation("read1")
    def readinto(self, buffer, /): return _read_into(self.read, buffer)
    def readinto1(self, buffer, /): return _read_into(self.read1, buffer)


class RawIOBase(IOBase):
    def readall(self): return b"".join(iter(lambda: self.read(DEFAULT_BUFFER_SIZE) or b"", b""))

    def read(self, size=-1, /):
        if size is None or size < 0:
            return self.readall()
        buffer = bytearray(size)
        count = self.readinto(buffer)
        return None if count is None else bytes(buffer[:count])


def _read_into(read, buffer):
    with _buffer(buffer) as items, items.cast("B") as view:
        part = read(len(view))
        view[:len(part)] = part
    return len(part)


class _Editable:
    """Content that changes in place. It is sliced and searched like the str or bytes that it was made from."""

    def __init__(self, content):
        self._width = 4 if isinstance(content, str) else 1
        self.data = bytearray(self._encode(content))
        self.is_exported = False

    def _encode(self, part):
        return part if self._width == 1 else str.encode(part, "utf-32-le", "surrogatepass")

    def __getitem__(self, span):
        part = self.data[span.start * self._width:span.stop * self._width]
        return bytes(part) if self._width == 1 else part.decode("utf-32-le", "surrogatepass")

    def find(self, part, start, end):
        part, found = self._encode(part), start * self._width - 1
        while (found := self.data.find(part, found + 1, end * self._width)) >= 0:
            if found % self._width == 0:
                return found // self._width
        return -1

    def write(self, place, part):
        start, part = place * self._width, self._encode(part)
        if start > len(self.data):
            self.data += bytes(start - len(self.data))
        self.data[start:start + len(part)] = part

    def truncate(self, size):
        del self.data[size * self._width:]


class _InMemory(IOBase):
    """Most streams are only appended to or only read. Their `_content` is a str or bytes, and `_parts` holds what was appended since it
    was last joined. Where that would copy the content again and again, it becomes an `_Editable`."""

    def _open(self, content):
        self._content = content
        self._parts = []
        self._place = 0
        self._size = len(content)

    def _current(self, edits=False):
        """Returns the content, including all that was appended."""
        self._check_open()
        content = self._content
        if not self._parts and not edits:
            return content
        tail = self._empty.join(self._parts)
        start = self._size - len(tail)
        if type(content) is not _Editable and (edits or start > 8 * len(tail) + 1024):
            content = _Editable(content)
        if type(content) is _Editable:
            content.write(start, tail)
        else:
            content += tail
        self._content = content
        self._parts.clear()
        return content

    def getvalue(self):
        if self.closed:
            self._check_open()
        if type(self._content) is _Editable:
            whole = self._current()[0:self._size]
            if self._content.is_exported:
                return whole
            self._content = whole
        elif self._parts:
            self._content += self._empty.join(self._parts)
            self._parts.clear()
        return self._content

    def write(self, s, /):
        given, s = s, self._checked(s)
        if self._place == self._size and type(self._content) is not _Editable:
            self._parts.append(s)
        elif s or self.closed:
            self._current(edits=True).write(self._place, s)
        self._place += len(s)
        if self._place > self._size and s:
            self._size = self._place
        return len(given if self._empty == "" else s)

    def _limit(self, size):
        return self._size if size is None or (size := _index(size)) < 0 else min(self._place + size, self._size)

    def read(self, size=-1, /):
        content = self._current()
        start, end = self._place, self._limit(size)
        self._place = max(start, end)
        return content[start:end]

    def readline(self, size=-1, /):
        content = self._current()
        start = self._place
        end = self._line_end(content, start, self._limit(size))
        self._place = max(start, end)
        return content[start:end]

    def _line_end(self, content, start, limit):
        found = content.find(self._newline, start, limit)
        return limit if found < 0 else found + len(self._newline)

    def tell(self):
        self._check_open()
        return self._place

    def truncate(self, size=None, /):
        self._check_open()
        size = self._place if size is None else _index(size)
        if size < 0:
            raise ValueError(f"Negative size value {size}")
        if size < self._size:
            if type(self._content) is _Editable or size > self._size // 2:
                self._current(edits=True).truncate(size)
            else:
                self._content = self.getvalue()[:size]
            self._size = size
        return size

    def close(self):
        self.closed = True
        self._place, self._size = 0, -1        # so that write() checks whether the stream is closed

    def readable(self):
        self._check_open()
        return True

    writable = seekable = readable


class StringIO(_InMemory, TextIOBase):
    __module__ = "_io"
    line_buffering = False
    _closed_text = "I/O operation on closed file"
    _empty = ""
    _newline = "\n"
    _universal = _splits_at_return = _translates = False

    def __init__(self, initial_value="", newline="\n"):
        if type(initial_value) is str and newline == "\n" and not self._translates:
            self._translates = self._splits_at_return = False
            self._open(initial_value)
            return
        if initial_value is not None and not isinstance(initial_value, str):
            raise TypeError(f"initial_value must be str or None, not {type(initial_value).__name__}")
        if newline is not None and not isinstance(newline, str):
            raise TypeError(f"newline must be str or None, not {type(newline).__name__}")
        if newline not in (None, "", "\n", "\r", "\r\n"):
            raise ValueError(f"illegal newline value: {newline!r}")
        self._newline = newline or "\n"
        self._universal = newline is None
        self._translates = self._universal or self._newline != "\n"
        self._splits_at_return = newline == ""
        self._open(self._checked(initial_value or ""))

    # These methods do the usual thing themselves. A closed stream has a size of -1, so it always takes the general path.

    def write(self, s, /):
        size = self._size
        if type(s) is not str or self._place != size or self._translates:
            return _InMemory.write(self, s)
        self._parts.append(s)
        length = len(s)
        self._place = self._size = size + length
        return length

    def read(self, size=-1, /):
        start = self._place
        if type(size) is not int or size < 0 or start + size > self._size or self._parts:
            return _InMemory.read(self, size)
        self._place = start + size
        return self._content[start:start + size]

    def readline(self, size=-1, /):
        start, content = self._place, self._content
        if type(size) is not int or size >= 0 or start > self._size or self._translates or self._parts or type(content) is not str:
            return _InMemory.readline(self, size)
        line = _line_at(content, start, self._splits_at_return)
        self._place = start + len(line)
        return line

    def __next__(self):
        start, content = self._place, self._content
        if type(self) is not StringIO or start >= self._size or self._translates or self._parts or type(content) is not str:
            return IOBase.__next__(self)
        line = _line_at(content, start, self._splits_at_return)
        self._place = start + len(line)
        return line

    def _checked(self, s):
        if not isinstance(s, str):
            raise TypeError(f"string argument expected, got '{type(s).__name__}'")
        if self._newline != "\n":
            return s.replace("\n", self._newline)
        return s.replace("\r\n", "\n").replace("\r", "\n") if self._universal else s

    def _line_end(self, content, start, limit):
        if not self._splits_at_return:
            return _InMemory._line_end(self, content, start, limit)
        # In blocks, because a string can lack either character.
        for start in range(start, limit, 1024):
            end = min(start + 1024, limit)
            feed = content.find("\n", start, end)
            if (found := content.find("\r", start, end if feed < 0 else feed)) >= 0:
                return min(found + 1 + (content[found + 1:found + 2] == "\n"), limit)
            if feed >= 0:
                return feed + 1
        return limit

    def seek(self, pos, whence=0, /):
        self._check_open()
        pos = _index(pos)
        if whence not in (0, 1, 2):
            raise ValueError(f"Invalid whence ({whence}, should be 0, 1 or 2)")
        if whence == 0 and pos < 0:
            raise ValueError(f"Negative seek position {pos}")
        if whence and pos:
            raise OSError("Can't do nonzero cur-relative seeks")
        self._place = pos if whence == 0 else self._place if whence == 1 else self._size
        return self._place


def _buffer(value):
    try:
        return memoryview(value)
    except TypeError:
        raise TypeError(f"a bytes-like object is required, not {type(value).__name__!r}") from None


class BytesIO(_InMemory, BufferedIOBase):
    __module__ = "_io"
    _empty = b""
    _newline = b"\n"

    def __new__(cls, *args, **kwargs):
        stream = super().__new__(cls)
        stream._open(b"")
        return stream

    def __init__(self, initial_bytes=b""):
        self._open(self._checked(b"" if initial_bytes is None else initial_bytes))

    def _checked(self, s):
        return bytes(s if isinstance(s, (bytes, bytearray)) else _buffer(s))

    def seek(self, pos, whence=0, /):
        self._check_open()
        pos = _index(pos)
        if whence == 0 and pos < 0:
            raise ValueError(f"negative seek value {pos}")
        if whence not in (0, 1, 2):
            raise ValueError(f"invalid whence ({whence}, should be 0, 1 or 2)")
        self._place = max(0, pos + (0, self._place, self._size)[whence])
        return self._place

    def getbuffer(self):
        content = self._current(edits=True)
        content.is_exported = True
        return memoryview(content.data)

    read1 = _InMemory.read


class _StandardFile:
    """What the descriptors 0 to 2 refer to. The host exchanges strings, so written bytes must be whole characters."""

    def __init__(self, write):
        self._write, self._line = write, BytesIO()

    def readline(self, size):
        if not (part := self._line.readline(size)) and size:
            self._line = BytesIO((_sys.read_line(True) or "").encode())
            return self._line.readline(size)
        return part

    def read(self, size): return self.readline(size) if size >= 0 else b"".join(iter(lambda: self.readline(-1), b""))
    def seek(self, offset, whence): raise OSError(29, "Illegal seek")
    def truncate(self, size): raise OSError(22, "Invalid argument")
    def touch(self, now): pass
    def status(self): return 0o10600, 0, 0, 0.0

    def write(self, data):
        if not self._write:
            raise OSError(9, "Bad file descriptor")
        self._write(str(data, "utf-8"))
        return memoryview(data).nbytes


# A file gets a descriptor only when the program asks for one, so that one that is never closed can still be collected.
_descriptors = {}


def _file_at(descriptor):
    if descriptor in (0, 1, 2) and descriptor not in _descriptors:
        _descriptors[descriptor] = _StandardFile((None, _sys.write, _sys.write_error)[descriptor])
    if _index(descriptor) not in _descriptors:
        raise OSError(9, "Bad file descriptor")
    return _descriptors[descriptor]


def _new_descriptor(file):
    descriptor = 3 + len(_descriptors)
    while descriptor in _descriptors:
        descriptor += 1
    _descriptors[descriptor] = file
    return descriptor


def _open_path(path, flags, permissions=0o644):
    path = _text_of(path)
    if path in ("/dev/stdin", "/dev/stdout", "/dev/stderr"):
        return _file_at(("/dev/stdin", "/dev/stdout", "/dev/stderr").index(path))
    return _files.open(path, flags, permissions, _time() if flags & 0o1100 else 0)


class FileIO(RawIOBase):
    __module__ = "_io"
    _closed_text = "I/O operation on closed file"
    _descriptor = None
    _has_changed = False
    closefd = True

    def __init__(self, file, mode="r", closefd=True, opener=None):
        if set(mode) - set("rwxab+"):
            raise ValueError(f"invalid mode: {mode}")
        kind, updates = mode.replace("b", "").replace("+", "", 1), "+" in mode
        if kind not in ("r", "w", "x", "a"):
            raise ValueError("Must have exactly one of create/read/write/append mode and at most one plus")
        self._reads, self._writes = kind == "r" or updates, kind != "r" or updates
        self.mode = ("r" if kind == "w" and updates else kind) + "b" + "+" * updates
        flags = {"r": 0, "w": 0o1100, "x": 0o300, "a": 0o2100}[kind] | (2 if updates else int(self._writes))
        if isinstance(file, int):
            self.name, self._descriptor, self.closefd = file, file, closefd
        elif not closefd:
            raise ValueError("Cannot use closefd=False with file name")
        else:
            self.name = _fspath(file)
            self._descriptor = opener and opener(self.name, flags)
        self._file = _open_path(self.name, flags) if self._descriptor is None else _file_at(self._descriptor)
        if kind == "a" and self.seekable():
            self._file.seek(0, SEEK_END)

    def readable(self): return self._check_open() or self._reads
    def writable(self): return self._check_open() or self._writes
    def seekable(self): return self._check_open() or type(self._file) is not _StandardFile
    def seek(self, pos, whence=0, /): return self._check_open() or self._file.seek(pos, whence)
    def read(self, size=-1, /): return self._for_reading().read(-1 if size is None else size)
    def readline(self, size=-1, /): return self._for_reading().readline(-1 if size is None else size)
    def readall(self): return self._for_reading().read(-1)
    def readinto(self, buffer, /): return _read_into(self._for_reading().read, buffer)
    def write(self, b, /): return self._for_writing().write(b)

    def _for_reading(self):
        if self.closed or not self._reads:
            self._check_open()
            raise UnsupportedOperation("File not open for reading")
        return self._file

    def _for_writing(self):
        if self.closed or not self._writes:
            self._check_open()
            raise UnsupportedOperation("File not open for writing")
        self._has_changed = True
        return self._file

    def truncate(self, size=None, /):
        size = self.tell() if size is None else size
        self._for_writing().truncate(size)
        return size

    def fileno(self):
        self._check_open()
        if self._descriptor is None:
            self._descriptor = _new_descriptor(self._file)
        return self._descriptor

    def close(self):
        if self.closed:
            return
        file, self._file, self.closed = self._file, None, True
        if self.closefd and _descriptors.get(self._descriptor) is file:
            del _descriptors[self._descriptor]
        if self._has_changed:
            file.touch(_time())

    def __repr__(self):
        return "<_io.FileIO [closed]>" if self.closed else f"<_io.FileIO name={self.name!r} mode={self.mode!r} closefd={self.closefd}>"


class _Buffered(BufferedIOBase):
    """Reads ahead only in a raw stream of the program's own class. A file is in memory already."""

    _reads = _writes = False
    _ahead = b""
    _used = 0                                  # how much of what was read ahead has been returned

    def __init__(self, raw, buffer_size=DEFAULT_BUFFER_SIZE):
        if self._reads and not raw.readable():
            raise UnsupportedOperation("File or stream is not readable.")
        if self._writes and not raw.writable():
            raise UnsupportedOperation("File or stream is not writable.")
        if buffer_size <= 0:
            raise ValueError("buffer size must be strictly positive")
        self.raw, self._buffer_size = raw, buffer_size
        self._is_direct = type(raw) is FileIO and raw.seekable()

    closed = property(lambda self: self.raw.closed)
    name = property(lambda self: self.raw.name)
    mode = property(lambda self: self.raw.mode)

    def readable(self): return self._reads and self.raw.readable()
    def writable(self): return self._writes and self.raw.writable()
    def seekable(self): return self.raw.seekable()
    def fileno(self): return self.raw.fileno()
    def isatty(self): return self.raw.isatty()
    def close(self): self.raw.close()
    def tell(self): return self.raw.tell() - (len(self._ahead) - self._used)
    def read(self, size=-1, /): return self._collect("read", size)
    def readline(self, size=-1, /): return self._collect("readline", size)

    def flush(self):
        if self.raw.closed:
            raise ValueError("flush of closed file")

    def detach(self):
        raw, self.raw = self.raw, None
        return raw

    def _check(self, action, is_allowed=True):
        if not is_allowed:
            raise UnsupportedOperation(action)
        if self.raw.closed:
            raise ValueError(f"{action} {'to' if action == 'write' else 'of'} closed file")

    def _fill(self):
        if self._used == len(self._ahead):
            buffer = bytearray(self._buffer_size)
            self._ahead, self._used = bytes(buffer[:self.raw.readinto(memoryview(buffer)) or 0]), 0
        return len(self._ahead) - self._used

    def _collect(self, action, size):
        self._check(action, self._reads)
        size, parts = -1 if size is None else _index(size), []
        if size < -1 and action == "read":
            raise ValueError("read length must be non-negative or -1")
        if self._is_direct:
            return self.raw._file.read(size) if action == "read" else self.raw._file.readline(size)
        while size and (count := self._fill()):
            end = self._used + (count if size < 0 else min(size, count))
            line_end = self._ahead.find(b"\n", self._used, end) + 1 if action == "readline" else 0
            parts.append(self._ahead[self._used:line_end or end])
            self._used += len(parts[-1])
            size = 0 if line_end else size - len(parts[-1])
        return b"".join(parts)

    def read1(self, size=-1, /):
        self._check("read", self._reads)
        count = self._buffer_size if self._is_direct else self._fill()
        return self._collect("read", count if size < 0 else size if self._is_direct else min(size, count))

    def peek(self, size=0, /):
        part = self.read1()
        if self._is_direct:
            self.raw.seek(-len(part), SEEK_CUR)
        else:
            self._used -= len(part)
        return part

    def seek(self, target, whence=0, /):
        if whence not in (0, 1, 2):
            raise ValueError(f"whence value {whence} unsupported")
        self._check("seek")
        if not self.raw.seekable():
            raise UnsupportedOperation("File or stream is not seekable.")
        place = self.raw.seek(target - (len(self._ahead) - self._used) if whence == SEEK_CUR else target, whence)
        self._ahead, self._used = b"", 0
        return place

    def truncate(self, pos=None, /):
        self._check("truncate", self._writes)
        return self.raw.truncate(self.tell() if pos is None else pos)

    def write(self, buffer, /):
        self._check("write", self._writes)
        if self._is_direct:
            return self.raw.write(buffer)
        if self._ahead:
            self.seek(0, SEEK_CUR)
        data, done = memoryview(bytes(_buffer(buffer))), 0
        while done < len(data):
            if (count := self.raw.write(data[done:])) is None:
                raise BlockingIOError(11, "write could not complete without blocking")
            done += count
        return done

    def __repr__(self):
        name = f" name={self.name!r}" if hasattr(self.raw, "name") else ""
        return f"<_io.{type(self).__name__}{name}>"


class BufferedReader(_Buffered):
    __module__ = "_io"
    _reads = True


class BufferedWriter(_Buffered):
    __module__ = "_io"
    _writes = True


class BufferedRandom(_Buffered):
    __module__ = "_io"
    _reads = _writes = True


class TextIOWrapper(TextIOBase):
    """Reads a chunk at a time. `_text` is the chunk as decoded from `_data`, with its line ends as they are, and `_rest` has the
    bytes after it that are not a whole character or line end yet. A position is therefore a plain offset in the buffer."""

    __module__ = "_io"
    _text = ""
    _data = _rest = b""
    _place = 0
    _is_simple = True                          # whether the lines of the chunk are found by looking for "\n" alone
    _translates = False

    def __init__(self, buffer, encoding=None, errors=None, newline=None, line_buffering=False, write_through=False):
        self.buffer, self.line_buffering, self.write_through = buffer, line_buffering, write_through
        self._reads, self._writes = buffer.readable(), buffer.writable()
        self._configure(encoding, errors or "strict", newline)

    def _configure(self, encoding, errors, newline):
        if newline is not None and not isinstance(newline, str):
            raise TypeError(f"TextIOWrapper() argument 'newline' must be str or None, not {type(newline).__name__}")
        if newline not in (None, "", "\n", "\r", "\r\n"):
            raise ValueError(f"illegal newline value: {newline}")
        encoding = "UTF-8" if encoding in (None, "locale") else encoding
        mark = "".encode(encoding)
        self._width = len("\n".encode(encoding)) - len(mark)
        self._is_utf8 = "\u20ac".encode(encoding, "ignore").endswith(b"\xe2\x82\xac")
        self.encoding, self.errors, self._newline, self._mark = encoding, errors, newline, mark
        self._codec = "utf-8" if self._is_utf8 else f"utf-{8 * self._width}-le" if mark else encoding
        self._is_at_start = bool(mark) and not (self.buffer.seekable() and self.buffer.tell())

    def reconfigure(self, *, encoding=None, errors=None, newline=..., line_buffering=None, write_through=None):
        if encoding or errors or newline is not ...:
            if self._data:
                raise UnsupportedOperation("It is not possible to set the encoding or newline of stream after the first read")
            self._configure(encoding or self.encoding, errors or ("strict" if encoding else self.errors),
                            self._newline if newline is ... else newline)
        self.line_buffering = self.line_buffering if line_buffering is None else line_buffering
        self.write_through = self.write_through if write_through is None else write_through

    closed = property(lambda self: self._attached().closed)
    name = property(lambda self: self._attached().name)

    def readable(self): return self._attached().readable()
    def writable(self): return self._attached().writable()
    def seekable(self): return self._attached().seekable()
    def fileno(self): return self._attached().fileno()
    def isatty(self): return self._attached().isatty()
    def flush(self): self._check_open() or self.buffer.flush()
    def truncate(self, pos=None, /): return self._check_open() or self.buffer.truncate(pos)

    def _attached(self):
        if self.buffer is None:
            raise ValueError("underlying buffer has been detached")
        return self.buffer

    def _drop_chunk(self):
        self._text, self._data, self._rest, self._place = "", b"", b"", 0

    def close(self):
        self._drop_chunk()
        if not self.closed:
            self.buffer.close()

    def detach(self):
        self.flush()
        self._drop_chunk()
        buffer, self.buffer = self.buffer, None
        return buffer

    def _whole_size(self, data):
        """The length without an incomplete character at the end."""
        size = len(data) - len(data) % self._width
        if self._is_utf8:
            for back, first in enumerate(data[:-4:-1], 1):
                if first & 0xC0 != 0x80:
                    return size - back if first >= (0xC0, 0xE0, 0xF0)[back - 1] else size
        elif self._width == 2 and size and data[size - 1 - ("\n".encode(self._codec)[0] == 0)] & 0xFC == 0xD8:
            return size - 2
        return size

    def _without_mark(self, data):
        self._is_at_start = False
        if self._width > 1 and data.startswith(self._mark[::-1]):
            self._codec = f"utf-{8 * self._width}-be"
        elif not data.startswith(self._mark):
            return data
        return data[len(self._mark):]

    def _read_chunk(self, reads_all=False):
        """Replaces the chunk, which must be used up. False at the end of the stream."""
        read = self.buffer.read if reads_all or not hasattr(self.buffer, "read1") else self.buffer.read1
        while True:
            more = read() if reads_all else read(DEFAULT_BUFFER_SIZE)
            data, is_last = self._rest + more, reads_all or not more
            if self._is_at_start and data:
                if len(data) < len(self._mark) and not is_last:
                    self._rest = data
                    continue
                data = self._without_mark(data)
            size = len(data) if is_last else self._whole_size(data)
            text = data[:size].decode(self._codec, self.errors)
            if not is_last and text.endswith("\r") and data.endswith("\r".encode(self._codec), 0, size):
                text, size = text[:-1], size - self._width
            self._text, self._data, self._rest, self._place = text, data[:size], data[size:], 0
            if text or is_last:
                break
        returns = text.count("\r")
        self._is_simple = self._newline == "\n" or not self._newline and (not returns or returns == text.count("\r\n"))
        self._translates = self._newline is None and returns > 0
        return bool(text)

    def _check_readable(self):
        self._check_open()
        if not self._reads:
            raise UnsupportedOperation("not readable")

    def _take(self, end):
        """Returns the chunk up to an index. A line end that is translated is not split."""
        if self._translates and self._text.startswith("\r\n", end - 1):
            end += 1
        part, self._place = self._text[self._place:end], end
        return part.replace("\r\n", "\n").replace("\r", "\n") if self._translates else part

    def read(self, size=-1, /):
        self._check_readable()
        size, parts = -1 if size is None else _index(size), []
        while size and (self._place < len(self._text) or self._read_chunk(reads_all=size < 0)):
            parts.append(self._take(len(self._text) if size < 0 else min(len(self._text), self._place + size)))
            size -= len(parts[-1])
        if size < 0:
            self._drop_chunk()
        return "".join(parts)

    def _line_end(self):
        """The index after the next line end in the chunk, or 0."""
        text, start = self._text, self._place
        wanted = self._newline or "\n"
        found = text.find(wanted, start)
        if not self._newline and not self._is_simple:
            early = text.find("\r", start, len(text) if found < 0 else found)
            if early >= 0 and early + 1 != found:
                return early + 1
        return 0 if found < 0 else found + len(wanted)

    def readline(self, size=-1, /):
        self._check_readable()
        size, parts = _index(size), []
        while size and (self._place < len(self._text) or self._read_chunk()):
            line_end = self._line_end()
            end = line_end or len(self._text)
            parts.append(self._take(end if size < 0 else min(end, self._place + size)))
            size = 0 if self._place == line_end else size - len(parts[-1])
        return "".join(parts)

    def __next__(self):
        start = self._place
        if self._is_simple and type(self) is TextIOWrapper and (end := self._text.find("\n", start) + 1):
            self._place = end
            return self._text[start:end].replace("\r\n", "\n") if self._translates else self._text[start:end]
        return IOBase.__next__(self)

    def write(self, text, /):
        if not isinstance(text, str):
            raise TypeError(f"write() argument must be str, not {type(text).__name__}")
        if self.buffer is None or self.buffer.closed or not self._writes:
            self._check_open()
            raise UnsupportedOperation("not writable")
        data = (text.replace("\n", self._newline) if self._newline else text).encode(self._codec, self.errors)
        if self._is_at_start:
            data, self._is_at_start = self._mark + data, False
        if self._data or self._rest:
            self._drop_chunk()
        self.buffer.write(data)
        if self.line_buffering and "\n" in text:
            self.buffer.flush()
        return len(text)

    def _used_size(self):
        """How many bytes of the chunk have been read."""
        if self._place == len(self._text):
            return len(self._data)
        if self.errors == "strict":
            return len(self._text[:self._place].encode(self._codec))
        # What replaces invalid bytes does not show how many they were.
        low, high = 0, len(self._data)
        while low < high:
            part = self._data[:(low + high) // 2]
            if len(part[:self._whole_size(part)].decode(self._codec, self.errors)) < self._place:
                low = len(part) + 1
            else:
                high = len(part)
        return low

    def _check_seekable(self):
        self._check_open()
        if not self.buffer.seekable():
            raise UnsupportedOperation("underlying stream is not seekable")

    def tell(self):
        self._check_seekable()
        return self.buffer.tell() - len(self._rest) - len(self._data) + self._used_size()

    def seek(self, cookie, whence=0, /):
        self._check_seekable()
        if whence not in (0, 1, 2):
            raise ValueError(f"invalid whence ({whence}, should be 0, 1 or 2)")
        if whence and cookie:
            raise UnsupportedOperation(f"can't do nonzero {'cur' if whence == SEEK_CUR else 'end'}-relative seeks")
        if cookie < 0:
            raise ValueError(f"negative seek position {cookie!r}")
        place = self.buffer.seek(self.tell()) if whence == SEEK_CUR else self.buffer.seek(cookie, whence)
        self._drop_chunk()
        self._is_at_start = bool(self._mark) and place == 0
        return place

    def __repr__(self):
        details = [f"{name}={getattr(self, name)!r} " for name in ("name", "mode") if self.buffer is not None and hasattr(self, name)]
        return f"<_io.TextIOWrapper {''.join(details)}encoding={self.encoding!r}>"


def text_encoding(encoding, stacklevel=2, /): return "utf-8" if encoding is None else encoding
def open_code(path): return open(path, "rb")


def open(file, mode="r", buffering=-1, encoding=None, errors=None, newline=None, closefd=True, opener=None):
    if not isinstance(mode, str):
        raise TypeError(f"open() argument 'mode' must be str, not {type(mode).__name__}")
    if set(mode) - set("rwxabt+") or len(set(mode)) < len(mode):
        raise ValueError(f"invalid mode: {mode!r}")
    if "t" in mode and "b" in mode:
        raise ValueError("can't have text and binary mode at once")
    if len(set(mode) & set("rwxa")) > 1:
        raise ValueError("must have exactly one of create/read/write/append mode")
    for value, what in (encoding, "an encoding"), (errors, "an errors"), (newline, "a newline"):
        if "b" in mode and value is not None:
            raise ValueError(f"binary mode doesn't take {what} argument")
    raw = FileIO(file, mode.replace("t", ""), closefd, opener)
    if buffering == 0:
        if "b" not in mode:
            raise ValueError("can't have unbuffered text I/O")
        return raw
    buffer = (BufferedRandom if "+" in mode else BufferedReader if "r" in mode else BufferedWriter)(raw)
    if "b" in mode:
        return buffer
    text = TextIOWrapper(buffer, encoding, errors, newline, buffering == 1)
    text.mode = mode
    return text
