# In-memory text and binary streams.
from operator import index as _index

SEEK_SET, SEEK_CUR, SEEK_END = 0, 1, 2
DEFAULT_BUFFER_SIZE = 8192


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
    def readline(self, size=-1, /): raise UnsupportedOperation("readline")
    def write(self, s, /): raise UnsupportedOperation("write")
    def __exit__(self, *details): self.close()

    def close(self):
        if not self.closed:
            self.flush()
            self.closed = True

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
    encoding = errors = None


class BufferedIOBase(IOBase):
    pass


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

    def __new__(cls, *args, **kwargs):
        stream = super().__new__(cls)
        stream._open(cls._empty)
        return stream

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

    def __init__(self, initial_value="", newline="\n"):
        if initial_value is not None and not isinstance(initial_value, str):
            raise TypeError(f"initial_value must be str or None, not {type(initial_value).__name__}")
        if newline is not None and not isinstance(newline, str):
            raise TypeError(f"newline must be str or None, not {type(newline).__name__}")
        if newline not in (None, "", "\n", "\r", "\r\n"):
            raise ValueError(f"illegal newline value: {newline!r}")
        self._newline = newline or "\n"
        self._universal = newline is None
        self._splits_at_return = newline == ""
        self._open(self._checked(initial_value or ""))

    def write(self, s, /):
        if type(s) is not str or self._place != self._size or self._newline != "\n" or self._universal:
            return _InMemory.write(self, s)
        self._parts.append(s)
        self._place = self._size = self._size + len(s)
        return len(s)

    def __next__(self):
        if type(self) is not StringIO or self._parts or self._place >= self._size:
            return IOBase.__next__(self)
        start, content = self._place, self._content
        if self._newline == "\n" and not self._splits_at_return:
            end = content.find("\n", start, self._size) + 1 or self._size
        else:
            end = self._line_end(content, start, self._size)
        self._place = end
        return content[start:end]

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

    def readinto(self, buffer, /):
        with _buffer(buffer) as items, items.cast("B") as view:
            part = self.read(len(view))
            view[:len(part)] = part
        return len(part)

    read1 = _InMemory.read
    readinto1 = readinto


class TextIOWrapper(TextIOBase):
    """Writes through to its buffer. Reading decodes all the remaining bytes at once."""

    def __init__(self, buffer, encoding=None, errors=None, newline=None, line_buffering=False, write_through=False):
        self.buffer = buffer
        self.encoding = encoding or "utf-8"
        self.errors = errors or "strict"
        self.line_buffering, self.write_through = line_buffering, write_through
        self._newline = newline
        self._decoded = None
        self._mark_size = 0                    # the size of the byte order mark, once it is written

    closed = property(lambda self: self.buffer.closed)

    def readable(self): return self.buffer.readable()
    def writable(self): return self.buffer.writable()
    def close(self): self.buffer.close()
    def flush(self): self.buffer.flush()
    def detach(self): return self.buffer
    def read(self, size=-1, /): return self._text().read(size)
    def readline(self, size=-1, /): return self._text().readline(size)

    def _text(self):
        self._check_open()
        if self._decoded is None:
            self._decoded = StringIO(self.buffer.read().decode(self.encoding, self.errors), self._newline and "\n")
            self._decoded._newline = self._newline or "\n"
        return self._decoded

    def seek(self, cookie, whence=0, /):
        if self._decoded is not None and whence == SEEK_CUR:
            raise UnsupportedOperation("the position is not known in Iridium once reading has begun")
        self._decoded = None
        return self.buffer.seek(cookie, whence)

    def write(self, s, /):
        if not isinstance(s, str):
            raise TypeError(f"write() argument must be str, not {type(s).__name__}")
        self.buffer.write(s.replace("\n", self._newline or "\n").encode(self.encoding, self.errors)[self._mark_size:])
        self._mark_size = len("".encode(self.encoding))
        return len(s)
