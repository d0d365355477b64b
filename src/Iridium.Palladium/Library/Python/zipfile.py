# Zip archives with stored and deflated members. A member is decompressed in pieces, and never beyond the size that it declares.
import io
import os
import zlib
from os.path import dirname as _dirname, isdir as _isdir, join as _join, normpath as _normpath
from struct import pack as _pack, unpack_from as _unpack
from time import localtime as _localtime, time as _time

ZIP_STORED, ZIP_DEFLATED, ZIP_BZIP2, ZIP_LZMA = 0, 8, 12, 14
ZIP64_LIMIT = (1 << 31) - 1

_LOCAL, _CENTRAL, _END, _END64 = b"PK\3\4", b"PK\1\2", b"PK\5\6", b"PK\6\6"
_ENCRYPTED, _SIZES_FOLLOW, _UTF8 = 1, 8, 0x800
_PIECE = 1 << 16


class BadZipFile(Exception): pass
class LargeZipFile(Exception): pass


error = BadZipfile = BadZipFile


class ZipInfo:
    def __init__(self, filename="NoName", date_time=(1980, 1, 1, 0, 0, 0)):
        if date_time[0] < 1980:
            raise ValueError("ZIP does not support timestamps before 1980")
        self.orig_filename, self.filename, self.date_time = filename, filename.partition("\0")[0], date_time
        self.compress_type, self.compress_level = ZIP_STORED, None
        self.comment = self.extra = b""
        self.create_system, self.create_version, self.extract_version = 3, 20, 20
        self.reserved = self.flag_bits = self.volume = self.internal_attr = self.external_attr = 0
        self.compress_size = self.file_size = self.CRC = self.header_offset = 0

    @classmethod
    def from_file(cls, filename, arcname=None, *, strict_timestamps=True):
        status, is_folder = os.stat(filename), _isdir(filename)
        moment = tuple(_localtime(status.st_mtime)[:6])
        name = _normpath(os.fspath(filename if arcname is None else arcname)).lstrip("/")
        info = cls(name + "/" * is_folder, moment if strict_timestamps else max(moment, (1980, 1, 1, 0, 0, 0)))
        info.external_attr = status.st_mode << 16 | 0x10 * is_folder
        info.file_size = 0 if is_folder else status.st_size
        return info

    def is_dir(self): return self.filename.endswith("/")

    def __repr__(self):
        from stat import filemode
        text = f"<{type(self).__name__} filename={self.filename!r}"
        if self.compress_type != ZIP_STORED:
            text += f" compress_type={'deflate' if self.compress_type == ZIP_DEFLATED else self.compress_type}"
        if self.external_attr >> 16:
            text += f" filemode={filemode(self.external_attr >> 16)!r}"
        if self.external_attr & 0xFFFF:
            text += f" external_attr={self.external_attr & 0xFFFF:#x}"
        if not self.is_dir() or self.file_size:
            text += f" file_size={self.file_size!r}"
        if (not self.is_dir() or self.compress_size) and (self.compress_type != ZIP_STORED or self.file_size != self.compress_size):
            text += f" compress_size={self.compress_size!r}"
        return text + ">"

    def _shared_fields(self):
        """The name, and the fields that the local and the central header have in common."""
        year, month, day, hour, minute, second = self.date_time
        flags = self.flag_bits | _UTF8 * (not self.filename.isascii())
        name = self.filename.encode()
        return name, _pack("<5H3L2H", self.extract_version, flags, self.compress_type, hour << 11 | minute << 5 | second // 2,
                           year - 1980 << 9 | month << 5 | day, self.CRC, self.compress_size, self.file_size, len(name), len(self.extra))

    def FileHeader(self, zip64=None):
        name, fields = self._shared_fields()
        return _LOCAL + fields + name + self.extra

    def _central_header(self):
        name, fields = self._shared_fields()
        rest = _pack("<3H2L", len(self.comment), 0, self.internal_attr, self.external_attr, self.header_offset)
        return b"".join([_CENTRAL, bytes([self.create_version, self.create_system]), fields, rest, name, self.extra, self.comment])

    def _read_large_sizes(self):
        """Applies the Zip64 field, which has each value that its own field is too small for."""
        place = 0
        while place + 4 <= len(self.extra):
            kind, size = _unpack("<2H", self.extra, place)
            start, place = place + 4, place + 4 + size
            if place > len(self.extra):
                raise BadZipFile(f"Corrupt extra field {kind:04x} (size={size})")
            for field in ("file_size", "compress_size", "header_offset") if kind == 1 else ():
                if getattr(self, field) == 0xFFFFFFFF:
                    if start + 8 > place:
                        raise BadZipFile(f"Corrupt zip64 extra field. {field} not found.")
                    setattr(self, field, _unpack("<Q", self.extra, start)[0])
                    start += 8


def _check_method(method):
    if method not in (ZIP_STORED, ZIP_DEFLATED):
        raise NotImplementedError("That compression method is not supported")


def _find_directory(file):
    """Returns where the central directory is, where it claims to be, its size and the archive's comment; None if there is none."""
    start = file.seek(max(0, file.seek(0, io.SEEK_END) - (1 << 16) - 98))
    tail = file.read()
    place = tail.rfind(_END, 0, max(0, len(tail) - 18))
    if place < 0:
        return None
    size, offset, length = _unpack("<2LH", tail, place + 12)
    comment = tail[place + 22:place + 22 + length]
    if place >= 76 and tail.startswith(_END64, place - 76) and tail.startswith(b"PK\6\7", place - 20):
        place -= 76
        size, offset = _unpack("<2Q", tail, place + 40)
    return start + place - size, offset, size, comment


def is_zipfile(filename):
    try:
        return _find_directory(filename if hasattr(filename, "read") else io.open(filename, "rb")) is not None
    except OSError:
        return False


class _MemberSource(io.RawIOBase):
    def __init__(self, file, info, start):
        self._file, self._info, self._start = file, info, start
        self._rewind()

    def _rewind(self):
        self._consumed = self._produced = self._checksum = 0
        self._inflater = zlib.decompressobj(-zlib.MAX_WBITS) if self._info.compress_type == ZIP_DEFLATED else None

    def readable(self): return True
    def seekable(self): return True
    def tell(self): return self._produced

    def _input(self, size):
        self._file.seek(self._start + self._consumed)
        data = self._file.read(size := min(size, self._info.compress_size - self._consumed))
        if size and not data:
            raise EOFError
        self._consumed += len(data)
        return data

    def _next(self, size):
        if self._inflater is None:
            return self._input(size)
        while not self._inflater.eof:
            data = self._inflater.unconsumed_tail or self._input(4096)
            if (output := self._inflater.decompress(data, size)) or not data:
                return output
        return b""

    def readinto(self, buffer):
        size = min(len(buffer), self._info.file_size - self._produced)
        output = self._next(size) if size else b""
        self._produced += len(output)
        self._checksum = zlib.crc32(output, self._checksum)
        if (not output or self._produced == self._info.file_size) and self._checksum != self._info.CRC:
            raise BadZipFile(f"Bad CRC-32 for file {self._info.filename!r}")
        buffer[:len(output)] = output
        return len(output)

    def seek(self, offset, whence=io.SEEK_SET):
        target = max(0, offset + (0, self._produced, self._info.file_size)[whence])
        if target < self._produced:
            self._rewind()
        while self._produced < target and self.read(min(_PIECE, target - self._produced)):
            pass
        return self._produced


class ZipExtFile(io.BufferedReader):
    name = property(lambda self: self.raw._info.filename)
    mode = "rb"


class _MemberWriter(io.BufferedIOBase):
    """Collects the compressed member, so that its header can be written first and the archive need not be seekable."""

    mode = "wb"

    def __init__(self, archive, info):
        self._archive, self._info, self._parts, self.name = archive, info, [], info.filename
        level = -1 if info.compress_level is None else info.compress_level
        self._deflater = zlib.compressobj(level, wbits=-zlib.MAX_WBITS) if info.compress_type == ZIP_DEFLATED else None
        info.file_size = info.CRC = 0

    def writable(self): return True

    def write(self, data):
        self._check_open()
        data = bytes(memoryview(data))
        self._info.file_size += len(data)
        self._info.CRC = zlib.crc32(data, self._info.CRC)
        self._parts.append(self._deflater.compress(data) if self._deflater else data)
        return len(data)

    def close(self):
        if not self.closed:
            self.closed, self._archive._is_writing = True, False
            parts, self._parts = self._parts + [self._deflater.flush() if self._deflater else b""], None
            self._archive._append(self._info, parts)


class ZipFile:
    def __init__(self, file, mode="r", compression=ZIP_STORED, allowZip64=True, compresslevel=None, *, strict_timestamps=True,
                 metadata_encoding=None):
        if mode not in ("r", "w", "x", "a"):
            raise ValueError("ZipFile requires mode 'r', 'w', 'x', or 'a'")
        _check_method(compression)
        self.mode, self.compression, self.compresslevel, self.metadata_encoding = mode, compression, compresslevel, metadata_encoding
        self.filelist, self.NameToInfo, self.comment, self.pwd, self.debug = [], {}, b"", None, 0
        self._strict_timestamps, self._is_writing = strict_timestamps, False
        self._owns_file = isinstance(file, (str, os.PathLike))
        self.filename = os.fspath(file) if self._owns_file else getattr(file, "name", None)
        if self._owns_file:
            file = io.open(file, "rb" if mode == "r" else "r+b" if mode == "a" and os.access(file, os.F_OK) else mode.replace("a", "w") + "+b")
        self.fp = file
        self._is_seekable = mode in "ra" or hasattr(file, "seekable") and file.seekable()
        if mode in "ra" and (directory := _find_directory(file)):
            self._read_directory(*directory)
        elif mode == "r":
            raise BadZipFile("File is not a zip file")
        else:
            self.start_dir = file.tell() if self._is_seekable else 0

    def _read_directory(self, start, claimed, size, comment):
        if start < 0:
            raise BadZipFile("Bad offset for central directory")
        self.start_dir, self.comment = start, comment
        self.fp.seek(start)
        data, place = self.fp.read(size), 0
        while place < size:
            if place + 46 > len(data):
                raise BadZipFile("Truncated central directory")
            if not data.startswith(_CENTRAL, place):
                raise BadZipFile("Bad magic number for central directory")
            flags, method, time, date, checksum, packed, unpacked, *lengths = _unpack("<4H3L3H", data, place + 8)
            texts, end = [], place + 46
            for length in lengths:
                texts.append(data[end:(end := end + length)])
            info = ZipInfo(self._decode(texts[0], flags), (1980 + (date >> 9), date >> 5 & 15, date & 31, time >> 11, time >> 5 & 63, time % 32 * 2))
            info.create_version, info.create_system, info.extract_version, info.reserved = data[place + 4:place + 8]
            info.volume, info.internal_attr, info.external_attr, info.header_offset = _unpack("<2H2L", data, place + 34)
            info.flag_bits, info.compress_type, info.extra, info.comment = flags, method, texts[1], texts[2]
            info.CRC, info.compress_size, info.file_size = checksum, packed, unpacked
            info._read_large_sizes()
            info.header_offset += start - claimed
            self._list(info)
            place = end
        # A member must end before the next one begins. Some zip bombs let many members share their data.
        for info in sorted(self.filelist, key=lambda info: info.header_offset, reverse=True):
            info._end_offset, start = start, info.header_offset

    def _decode(self, name, flags):
        return name.decode() if flags & _UTF8 or name.isascii() else name.decode(self.metadata_encoding or "cp437")

    def _list(self, info):
        self.filelist.append(info)
        self.NameToInfo[info.filename] = info

    def __enter__(self): return self
    def __exit__(self, *details): self.close()
    def namelist(self): return [info.filename for info in self.filelist]
    def infolist(self): return self.filelist
    def setpassword(self, pwd): self.pwd = pwd

    def __repr__(self):
        source = f"filename={self.filename!r}" if self._owns_file else f"file={self.fp!r}"
        return f"<zipfile.{type(self).__name__} {'[closed]' if self.fp is None else f'{source} mode={self.mode!r}'}>"

    def getinfo(self, name):
        if name not in self.NameToInfo:
            raise KeyError(f"There is no item named {name!r} in the archive")
        return self.NameToInfo[name]

    def printdir(self, file=None):
        print(f"{'File Name':<46} {'Modified    ':>19} {'Size':>12}", file=file)
        for info in self.filelist:
            print(f"{info.filename:<46} {'%d-%02d-%02d %02d:%02d:%02d' % info.date_time} {info.file_size:>12}", file=file)

    def testzip(self):
        for info in self.filelist:
            try:
                member = self.open(info)
                while member.read(_PIECE):
                    pass
            except BadZipFile:
                return info.filename

    def read(self, name, pwd=None):
        with self.open(name) as member:
            return member.read()

    def open(self, name, mode="r", pwd=None, *, force_zip64=False):
        if mode not in ("r", "w"):
            raise ValueError('open() requires mode "r" or "w"')
        if self.fp is None:
            raise ValueError("Attempt to use ZIP archive that was already closed")
        if mode == "w":
            return self._begin(name if isinstance(name, ZipInfo) else self._new_info(name, (1980, 1, 1, 0, 0, 0)))
        info = name if isinstance(name, ZipInfo) else self.getinfo(name)
        self.fp.seek(info.header_offset)
        header = self.fp.read(30)
        if len(header) < 30:
            raise BadZipFile("Truncated file header")
        if not header.startswith(_LOCAL):
            raise BadZipFile("Bad magic number for file header")
        flags, name_length, extra_length = _unpack("<H18x2H", header, 6)
        if self._decode(own_name := self.fp.read(name_length), flags) != info.orig_filename:
            raise BadZipFile(f"File name in directory {info.orig_filename!r} and header {own_name!r} differ.")
        start = info.header_offset + 30 + name_length + extra_length
        if start + info.compress_size > getattr(info, "_end_offset", self.start_dir):
            raise BadZipFile(f"Overlapped entries: {info.orig_filename!r} (possible zip bomb)")
        if info.flag_bits & _ENCRYPTED:
            raise NotImplementedError(f"File {info.filename!r} is encrypted, and decryption is not available in Iridium")
        _check_method(info.compress_type)
        # A member stays readable after the archive is closed.
        file = io.BufferedReader(io.FileIO(self.filename)) if self._owns_file else self.fp
        return ZipExtFile(_MemberSource(file, info, start), max(1, min(_PIECE, info.file_size)))

    def extract(self, member, path=None, pwd=None):
        from shutil import copyfileobj
        info = member if isinstance(member, ZipInfo) else self.getinfo(member)
        names = [name for name in info.filename.split("/") if name not in ("", ".", "..")]
        if not names and not info.is_dir():
            raise ValueError("Empty filename.")
        target = _normpath(_join(os.getcwd() if path is None else path, *names))
        os.makedirs(target if info.is_dir() else _dirname(target) or ".", exist_ok=True)
        if not info.is_dir():
            with self.open(info) as source, io.open(target, "wb") as file:
                copyfileobj(source, file)
        return target

    def extractall(self, path=None, members=None, pwd=None):
        for member in self.namelist() if members is None else members:
            self.extract(member, path)

    def _new_info(self, name, moment):
        info = ZipInfo(name, moment)
        info.compress_type, info.compress_level = self.compression, self.compresslevel
        return info

    def _begin(self, info, method=None, level=None):
        if self.fp is None:
            raise ValueError("Attempt to write to ZIP archive that was already closed")
        if self.mode == "r":
            raise ValueError("write() requires mode 'w', 'x', or 'a'")
        if self._is_writing:
            raise ValueError("Can't write to ZIP archive while an open writing handle exists")
        if info.filename in self.NameToInfo:
            from warnings import warn
            warn(f"Duplicate name: {info.filename!r}", stacklevel=3)
        info.compress_type = info.compress_type if method is None else method
        info.compress_level = info.compress_level if level is None else level
        _check_method(info.compress_type)
        info.flag_bits, info.external_attr = 0, info.external_attr or 0o600 << 16
        self._is_writing = True
        return _MemberWriter(self, info)

    def _write_at_end(self, parts):
        if self._is_seekable:
            self.fp.seek(self.start_dir)
        for part in parts:
            self.fp.write(part)

    def _append(self, info, parts):
        info.header_offset, info.compress_size, info.orig_filename = self.start_dir, sum(map(len, parts)), info.filename
        if max(info.file_size, info.header_offset + info.compress_size) > ZIP64_LIMIT or len(self.filelist) == 0xFFFF:
            raise LargeZipFile("Zipfile size would require ZIP64 extensions")
        header = info.FileHeader()
        self._write_at_end([header, *parts])
        info._end_offset = self.start_dir = self.start_dir + len(header) + info.compress_size
        self._list(info)

    def write(self, filename, arcname=None, compress_type=None, compresslevel=None):
        from shutil import copyfileobj
        info = ZipInfo.from_file(filename, arcname, strict_timestamps=self._strict_timestamps)
        if info.is_dir():
            return self.mkdir(info)
        info.compress_type, info.compress_level = self.compression, self.compresslevel
        with io.open(filename, "rb") as source, self._begin(info, compress_type, compresslevel) as member:
            copyfileobj(source, member)

    def writestr(self, zinfo_or_arcname, data, compress_type=None, compresslevel=None):
        info = zinfo_or_arcname
        if not isinstance(info, ZipInfo):
            info = self._new_info(info, tuple(_localtime(_time())[:6]))
            info.external_attr = 0o40775 << 16 | 0x10 if info.is_dir() else 0
        with self._begin(info, compress_type, compresslevel) as member:
            member.write(data.encode() if isinstance(data, str) else data)

    def mkdir(self, zinfo_or_directory_name, mode=0o777):
        info = zinfo_or_directory_name
        if not isinstance(info, ZipInfo):
            info = ZipInfo(info.removesuffix("/") + "/")
            info.external_attr = (0o40000 | mode) << 16 | 0x10
        self._begin(info, ZIP_STORED).close()

    def close(self):
        if self.fp is None:
            return
        if self._is_writing:
            raise ValueError("Can't close the ZIP file while there is an open writing handle on it. "
                             "Close the writing handle before closing the zip.")
        if self.mode != "r":
            directory, count = b"".join([info._central_header() for info in self.filelist]), len(self.filelist)
            comment = self.comment[:0xFFFF]
            self._write_at_end([directory, _END + _pack("<4H2LH", 0, 0, count, count, len(directory), self.start_dir, len(comment)), comment])
            if self.mode == "a":
                self.fp.truncate()
            self.fp.flush()
        file, self.fp = self.fp, None
        if self._owns_file:
            file.close()
