# The gzip format.
import io
import time
import zlib
from _fspath import fspath as _fspath

FTEXT, FHCRC, FEXTRA, FNAME, FCOMMENT = 1, 2, 4, 8, 16
READ, WRITE = "rb", "wb"
_PIECE = 1 << 16


class BadGzipFile(OSError):
    pass


class _Reader:
    """Decompresses no more than it is asked for, so a caller can limit what untrusted data expands to."""

    def __init__(self, stream):
        self.stream, self.input, self.member, self.mtime = stream, b"", None, None

    def fill(self, size):
        while len(self.input) < size and (more := self.stream.read(_PIECE)):
            self.input += more
        return len(self.input) >= size

    def require(self, size):
        if not self.fill(size):
            raise EOFError("Compressed file ended before the end-of-stream marker was reached")

    def take(self, size):
        self.require(size)
        taken, self.input = self.input[:size], self.input[size:]
        return taken

    def begin_member(self):
        while self.mtime is not None and self.fill(1) and not self.input[0]:
            self.input = self.input.lstrip(b"\0")
        self.fill(2)
        if not self.input:
            return False
        if self.input[:2] != b"\x1f\x8b":
            raise BadGzipFile(f"Not a gzipped file ({self.input[:2]!r})")
        while not (size := zlib._gzip_header_size(self.input)):
            self.require(len(self.input) + 1)
        header = self.take(size)
        if header[2] != zlib.DEFLATED:
            raise BadGzipFile("Unknown compression method")
        self.mtime = int.from_bytes(header[4:8], "little")
        self.member, self.checksum, self.size = zlib.decompressobj(-zlib.MAX_WBITS), 0, 0
        return True

    def end_member(self):
        self.input, self.member = self.member.unused_data, None
        checksum, size = [int.from_bytes(self.take(4), "little") for _ in range(2)]
        if checksum != self.checksum:
            raise BadGzipFile("CRC check failed")
        if size != self.size & 0xFFFFFFFF:
            raise BadGzipFile("Incorrect length of data produced")

    def piece(self):
        """The next part of the data; empty at its end."""
        while self.member or self.begin_member():
            if self.member.eof:
                self.end_member()
                continue
            output = self.member.decompress(self.input, _PIECE)
            self.input = self.member.unconsumed_tail
            if output:
                self.checksum, self.size = zlib.crc32(output, self.checksum), self.size + len(output)
                return output
            if not self.member.eof:
                self.require(1)
        return b""


def _header(level, mtime, name=b""):
    stamp = int(time.time() if mtime is None else mtime).to_bytes(4, "little")
    return bytes([0x1F, 0x8B, 8, FNAME if name else 0, *stamp, 2 if level == 9 else 4 if level == 1 else 0, 255]) + (name and name + b"\0")


def compress(data, compresslevel=9, *, mtime=None):
    return _header(compresslevel or 1, mtime) + zlib.compress(data, compresslevel, 31)[10:]


def decompress(data):
    return b"".join(iter(_Reader(io.BytesIO(data)).piece, b""))


class GzipFile(io.BufferedIOBase):
    def __init__(self, filename=None, mode=None, compresslevel=9, fileobj=None, mtime=None):
        mode = mode or getattr(fileobj, "mode", "rb")
        if "t" in mode or mode[0] not in "rwax":
            raise ValueError(f"Invalid mode: {mode!r}")
        self._own_file = io.open(filename, mode[0] + "b") if fileobj is None else None
        self.fileobj = fileobj = self._own_file or fileobj
        self.name, self.mode = _fspath(filename or ""), READ if mode[0] == "r" else WRITE
        self._position = 0
        if self.mode == READ:
            self._reader, self._piece = _Reader(fileobj), io.BytesIO()
        else:
            self._writer = zlib.compressobj(compresslevel, wbits=31)
            self._writer._header = b""
            fileobj.write(_header(compresslevel, mtime, self.name.rpartition("/")[2].removesuffix(".gz").encode("latin-1", "ignore")))

    mtime = property(lambda self: self._reader.mtime)

    def readable(self): return self.mode == READ
    def writable(self): return self.mode == WRITE
    def seekable(self): return True
    def tell(self): return self._position
    def read(self, size=-1): return self._collect("read", size)
    def read1(self, size=-1): return self._collect("read", _PIECE if size < 0 else size)
    def readline(self, size=-1): return self._collect("readline", size)
    def rewind(self): self.seek(0)

    def _require_mode(self, mode, method):
        self._check_open()
        if self.mode != mode:
            raise OSError(9, f"{method}() on {'write' if mode == READ else 'read'}-only GzipFile object")

    def _collect(self, method, size):
        self._require_mode(READ, "read")
        parts, size = [], -1 if size is None else size
        while size:
            if part := getattr(self._piece, method)(size):
                parts.append(part)
                size -= len(part)
                self._position += len(part)
                if method == "readline" and part.endswith(b"\n"):
                    break
            elif piece := self._reader.piece():
                self._piece = io.BytesIO(piece)
            else:
                break
        return b"".join(parts)

    def peek(self, n):
        if data := self.read1():
            self._piece, self._position = io.BytesIO(data + self._piece.read()), self._position - len(data)
        return data

    def readinto(self, buffer, /):
        return io.BytesIO(self.read(memoryview(buffer).nbytes)).readinto(buffer)

    def seek(self, offset, whence=io.SEEK_SET):
        if whence == io.SEEK_END:
            while self.read1():
                pass
        offset += self._position if whence else 0
        if self.mode == WRITE:
            self.write(bytes(offset - self._position))
        elif offset < self._position:
            self.fileobj.seek(0)
            self._reader, self._piece, self._position = _Reader(self.fileobj), io.BytesIO(), 0
        while self._position < offset and self.read(min(offset - self._position, _PIECE)):
            pass
        return self._position

    def write(self, data):
        self._require_mode(WRITE, "write")
        data = zlib._bytes(data)
        self.fileobj.write(self._writer.compress(data))
        self._position += len(data)
        return len(data)

    def flush(self, zlib_mode=zlib.Z_SYNC_FLUSH):
        self._check_open()
        if self.mode == WRITE:
            self.fileobj.write(self._writer.flush(zlib_mode))

    def close(self):
        if not self.closed:
            self.flush(zlib.Z_FINISH)
            self.closed, self.fileobj = True, None
            if self._own_file:
                self._own_file.close()


def open(filename, mode="rb", compresslevel=9, encoding=None, errors=None, newline=None):
    is_stream = hasattr(filename, "read") or hasattr(filename, "write")
    file = GzipFile(None if is_stream else filename, mode.replace("t", ""), compresslevel, filename if is_stream else None)
    return io.TextIOWrapper(file, encoding, errors, newline) if "t" in mode else file
