# Streams in the formats of RFC 1950, 1951 and 1952. Native code does bounded steps, each charged for what it produces.
from _zlib import MAX_STEP as _MAX_STEP, adler32, crc32, deflate as _deflate, error, inflate as _inflate

MAX_WBITS, DEFLATED, DEF_BUF_SIZE, DEF_MEM_LEVEL = 15, 8, 16384, 8
Z_DEFAULT_COMPRESSION, Z_NO_COMPRESSION, Z_BEST_SPEED, Z_BEST_COMPRESSION = -1, 0, 1, 9
Z_DEFAULT_STRATEGY, Z_FILTERED, Z_HUFFMAN_ONLY, Z_RLE, Z_FIXED = range(5)
Z_NO_FLUSH, Z_PARTIAL_FLUSH, Z_SYNC_FLUSH, Z_FULL_FLUSH, Z_FINISH, Z_BLOCK, Z_TREES = range(7)

_WINDOW = 1 << MAX_WBITS
_LIMIT_REACHED, _NEEDS_INPUT, _BLOCK_ENDED, _STREAM_ENDED = range(4)           # see Inflater.Outcome
_TRUNCATED = "Error -5 while decompressing data: incomplete or truncated stream"


def _bytes(data):
    try:
        return bytes(data if isinstance(data, (bytes, bytearray)) else memoryview(data))
    except TypeError:
        raise TypeError(f"a bytes-like object is required, not {type(data).__name__!r}") from None


def _corrupt(reason):
    return error(f"Error -3 while decompressing data: {reason}")


class _Stream:
    def _begin(self, container):
        self._container, self._size = container, 0
        self._checksum = int(container == "zlib")

    def _count(self, data):
        self._size += len(data)
        if self._container != "raw":
            self._checksum = (adler32 if self._container == "zlib" else crc32)(data, self._checksum)

    def _trailer(self):
        if self._container == "gzip":
            return self._checksum.to_bytes(4, "little") + (self._size & 0xFFFFFFFF).to_bytes(4, "little")
        return self._checksum.to_bytes(4, "big") if self._container == "zlib" else b""

    def copy(self):
        copy = object.__new__(type(self))
        vars(copy).update(vars(self), _input=self._input.copy())
        return copy

    __copy__ = copy


class Compress(_Stream):
    def __init__(self, level, wbits):
        self._begin("raw" if wbits < 0 else "gzip" if wbits > MAX_WBITS else "zlib")
        self._input, self._is_stored, self._is_finished = bytearray(), level == 0, False
        speed = 2 if level in (-1, 6) else 0 if level < 2 else 1 if level < 6 else 3
        header = 0x7800 + (speed << 6)
        self._header = {"raw": b"", "zlib": (header + 31 - header % 31).to_bytes(2, "big"),
                        "gzip": b"\x1f\x8b\x08\0\0\0\0\0" + bytes([2 if level == 9 else 4 if speed == 0 else 0, 3])}[self._container]

    def _step(self, data, is_last):
        if self._is_finished:
            raise error("Error -2 while compressing data: inconsistent stream state")
        self._count(data)
        output, self._header = self._header + _deflate(data, self._is_stored, is_last), b""
        return output

    def compress(self, data, /):
        data, parts = _bytes(data), []
        for start in range(0, len(data), _MAX_STEP):
            self._input += data[start:start + _MAX_STEP]
            if len(self._input) > _MAX_STEP:
                parts.append(self._step(self._input[:_MAX_STEP], False))
                del self._input[:_MAX_STEP]
        return b"".join(parts)

    def flush(self, mode=Z_FINISH, /):
        if mode == Z_NO_FLUSH:
            return b""
        output = self._step(self._input, mode == Z_FINISH)
        self._input.clear()
        self._is_finished = mode == Z_FINISH
        return output + self._trailer() if self._is_finished else output


def _gzip_header_size(data):
    """None if the header is incomplete."""
    flags, size = data[3] if len(data) > 3 else 0, 10
    if flags & 4:
        size += 2 + int.from_bytes(data[size:size + 2], "little")
    for flag in 8, 16:
        if flags & flag:
            size = data.find(0, size) + 1 or len(data) + 1
    size += flags & 2
    return size if size <= len(data) else None


class Decompress(_Stream):
    def __init__(self, wbits, zdict):
        self.unused_data = self.unconsumed_tail = b""
        self.eof = False
        self._wbits, self._history, self._has_dictionary = wbits, _bytes(zdict)[-_WINDOW:], bool(zdict)
        self._input = bytearray()
        self._block = self._position = 0       # in bits of the input: the current block, and its next symbol
        self._surplus = b""                    # what the last match produced beyond max_length
        self._container = self._outcome = None

    def _read_header(self):
        data, wbits = self._input, self._wbits
        if wbits >= 0 and len(data) < 2:
            return
        if wbits < 0:
            container, size = "raw", 0
        elif wbits > MAX_WBITS and data[:2] == b"\x1f\x8b":
            container, size = "gzip", _gzip_header_size(data)
        elif MAX_WBITS < wbits < 32 or (data[0] << 8 | data[1]) % 31:
            raise _corrupt("incorrect header check")
        elif data[0] & 15 != DEFLATED:
            raise _corrupt("unknown compression method")
        elif data[1] & 32 and not self._has_dictionary:
            raise error("Error 2 while decompressing data")
        else:
            container, size = "zlib", 6 if data[1] & 32 else 2
        if size is not None and size <= len(data):
            self._begin(container)
            self._block = self._position = 8 * size

    def _read_trailer(self):
        start, wanted = (self._position + 7) // 8, self._trailer()
        found = self._input[start:start + len(wanted)]
        if len(found) == len(wanted):
            if found != wanted:
                raise _corrupt("incorrect data check" if found[:4] != wanted[:4] else "incorrect length check")
            self.eof, self.unused_data = True, bytes(self._input[start + len(wanted):])
            self._input.clear()

    def _step(self, limit):
        output, self._position, self._outcome = _inflate(self._input, self._block, self._position, self._history, limit)
        if self._outcome == _BLOCK_ENDED:
            self._block = self._position
        if output:
            self._history = (self._history + output)[-_WINDOW:]
            self._count(output)
        return output

    def decompress(self, data, /, max_length=0):
        if max_length < 0:
            raise ValueError("max_length must be non-negative")
        if self.eof:
            self.unused_data += _bytes(data)
            return b""
        self._input += _bytes(data)
        if not self._container:
            self._read_header()
        parts, size, self._surplus, self.unconsumed_tail = [self._surplus], len(self._surplus), b"", b""
        while self._container and self._outcome != _STREAM_ENDED and not 0 < max_length < size:
            parts.append(self._step(max_length + 1 - size if max_length else _MAX_STEP))
            size += len(parts[-1])
            if self._outcome == _NEEDS_INPUT:
                break
        if 0 < max_length < size:
            kept = len(parts[-1]) - (size - max_length)
            parts[-1], self._surplus = parts[-1][:kept], parts[-1][kept:]
            used = (self._position + 7) // 8
            self.unconsumed_tail = bytes(self._input[used:])
            del self._input[used:]
        elif self._outcome == _STREAM_ENDED:
            self._read_trailer()
        done = self._block // 8
        del self._input[:done]
        self._block, self._position = self._block - 8 * done, self._position - 8 * done
        return b"".join(parts)

    def flush(self, length=DEF_BUF_SIZE, /):
        return self.decompress(self.unconsumed_tail)


def _is_valid(level, wbits):
    return -1 <= level <= 9 and (9 <= abs(wbits) <= MAX_WBITS or 25 <= wbits <= 31)


def compressobj(level=Z_DEFAULT_COMPRESSION, method=DEFLATED, wbits=MAX_WBITS, memLevel=DEF_MEM_LEVEL, strategy=Z_DEFAULT_STRATEGY):
    if method != DEFLATED or not _is_valid(level, wbits):
        raise ValueError("Invalid initialization option")
    return Compress(level, wbits)


def decompressobj(wbits=MAX_WBITS, zdict=b""):
    return Decompress(wbits, zdict)


def compress(data, /, level=Z_DEFAULT_COMPRESSION, wbits=MAX_WBITS):
    if not _is_valid(level, wbits):
        raise error("Bad compression level")
    stream = Compress(level, wbits)
    return stream.compress(data) + stream.flush()


def decompress(data, /, wbits=MAX_WBITS, bufsize=DEF_BUF_SIZE):
    stream = Decompress(wbits, b"")
    output = stream.decompress(data)
    if not stream.eof:
        raise error(_TRUNCATED)
    return output
