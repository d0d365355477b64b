import operator
from _array import Array as _Array
from _types import GenericAlias

typecodes = "bBuwhHiIlLqQfd"


class array(_Array):
    __slots__ = ("__weakref__",)
    __class_getitem__ = classmethod(GenericAlias)
    __hash__ = None

    def __new__(cls, typecode, initializer=(), /, **kwargs):
        if kwargs and cls.__init__ is array.__init__:
            raise TypeError("array.array() takes no keyword arguments")
        if not isinstance(typecode, str) or len(typecode) != 1:
            raise TypeError(f"array() argument 1 must be a unicode character, not {type(typecode).__name__}")
        if typecode not in "uw" and (isinstance(initializer, str) or isinstance(initializer, array) and initializer.typecode in "uw"):
            kind = "str" if isinstance(initializer, str) else "unicode array"
            raise TypeError(f"cannot use a {kind} to initialize an array with typecode {typecode!r}")
        made = _Array.__new__(cls, typecode)
        if isinstance(initializer, (bytes, bytearray)):
            array.frombytes(made, initializer)
        else:
            array.extend(made, iter(initializer))
        return made

    def __init__(self, *args, **kwargs): pass

    def _with_bytes(self, data):
        return array(self.typecode, data)

    def _bytes_of(self, start, count=1):
        return slice(start * self.itemsize, (start + count) * self.itemsize)

    def _get_slice(self, key):
        # Not through a memoryview: after one was made, the next resize searches the heap for it.
        places = range(len(self))[key]
        if places.step == 1:
            return self._with_bytes(self._data[self._bytes_of(places.start, len(places))])
        return self._with_bytes(b"".join([self._data[self._bytes_of(index)] for index in places]))

    def _set_slice(self, key, items):
        if not isinstance(items, array):
            raise TypeError(f'can only assign array (not "{type(items).__name__}") to array slice')
        if items.typecode != self.typecode:
            raise TypeError("bad argument type for built-in operation")
        places = range(len(self))[key]
        if places.step == 1:
            self._data[self._bytes_of(places.start, len(places))] = items.tobytes()
        elif not items:
            del self[key]
        elif len(items) != len(places):
            raise ValueError(f"attempt to assign array of size {len(items)} to extended slice of size {len(places)}")
        else:
            for index, item in zip(places, items.tolist()):
                _Array.__setitem__(self, index, item)

    def __delitem__(self, key):
        if not isinstance(key, slice):
            if not -len(self) <= (index := operator.index(key)) < len(self):
                raise IndexError("array assignment index out of range")
            del self._data[self._bytes_of(index % len(self))]
        elif (places := range(len(self))[key]).step == 1:
            del self._data[self._bytes_of(places.start, len(places))]
        else:
            self._data[:] = b"".join([self._data[self._bytes_of(index)] for index in range(len(self)) if index not in places])

    def __iter__(self):
        index = 0
        while index < _Array.__len__(self):
            yield _Array.__getitem__(self, index)
            index += 1

    def __repr__(self):
        items = f", {self.tounicode() if self.typecode in 'uw' else self.tolist()!r}" if self else ""
        return f"{type(self).__name__}({self.typecode!r}{items})"

    def _compare(self, other, holds):
        if not isinstance(other, array):
            return NotImplemented
        for own, others in zip(self, other):
            if own != others:
                return holds(own, others)
        return holds(len(self), len(other))

    def _differs_in_length(self, other): return isinstance(other, array) and len(self) != len(other)
    def __eq__(self, other): return not self._differs_in_length(other) and self._compare(other, operator.eq)
    def __ne__(self, other): return self._differs_in_length(other) or self._compare(other, operator.ne)
    def __lt__(self, other): return self._compare(other, operator.lt)
    def __le__(self, other): return self._compare(other, operator.le)
    def __gt__(self, other): return self._compare(other, operator.gt)
    def __ge__(self, other): return self._compare(other, operator.ge)
    def __contains__(self, value): return any(item == value for item in self)
    def __mul__(self, count): return self._with_bytes(self._data * count)
    def __copy__(self): return self._with_bytes(self._data)
    def __deepcopy__(self, memo): return self._with_bytes(self._data)
    def __reduce__(self): return type(self), (self.typecode, self.tobytes()), getattr(self, "__dict__", None)

    __rmul__ = __mul__

    def __add__(self, other):
        if not isinstance(other, array):
            raise TypeError(f'can only append array (not "{type(other).__name__}") to array')
        if other.typecode != self.typecode:
            raise TypeError("bad argument type for built-in operation")
        return self._with_bytes(self._data + other._data)

    def __iadd__(self, other):
        if not isinstance(other, array):
            raise TypeError(f'can only extend array with array (not "{type(other).__name__}")')
        self.extend(other)
        return self

    def __imul__(self, count):
        self._data[:] = self._data * count
        return self

    def extend(self, bb, /):
        if not isinstance(bb, array):
            for item in bb:
                _Array.append(self, item)
        elif bb.typecode != self.typecode:
            raise TypeError("can only extend with array of same kind")
        else:
            self._data.extend(bb.tobytes())

    def insert(self, i, v, /):
        self._set_slice(slice(operator.index(i), i), array(self.typecode, [v]))

    def pop(self, i=-1, /):
        if not -len(self) <= operator.index(i) < len(self):
            raise IndexError("pop index out of range" if self else "pop from empty array")
        item = self[i]
        del self[i]
        return item

    def index(self, v, start=0, stop=None, /):
        for index in range(len(self))[start:stop]:
            if self[index] == v:
                return index
        raise ValueError("array.index(x): x not in array")

    def remove(self, v, /):
        if v not in self:
            raise ValueError("array.remove(x): x not in array")
        del self[self.index(v)]

    def count(self, v, /): return sum(1 for item in self if item == v)
    def clear(self): self._data.clear()
    def reverse(self): self._data[:] = memoryview(self.__copy__())[::-1].tobytes()
    def buffer_info(self): return id(self._data) if self else 0, len(self)
    def tobytes(self): return bytes(self._data)
    def tolist(self): return list(array.__iter__(self))
    def tofile(self, f, /): f.write(self.tobytes())

    def byteswap(self):
        self.reverse()
        self._data.reverse()

    def frombytes(self, buffer, /):
        data = b"" + buffer if isinstance(buffer, (bytes, bytearray)) else memoryview(buffer).tobytes()
        if len(data) % self.itemsize:
            raise ValueError("bytes length not a multiple of item size")
        self._data.extend(data)

    def fromlist(self, list, /):
        if not isinstance(list, type([])):
            raise TypeError("arg must be list")
        self.extend(array(self.typecode, list))

    def fromfile(self, f, n, /):
        if n < 0:
            raise ValueError("negative count")
        data = f.read(n * self.itemsize)
        self.frombytes(data)
        if len(data) < n * self.itemsize:
            raise EOFError("read() didn't return enough bytes")

    def _require_characters(self, method):
        if self.typecode not in "uw":
            raise ValueError(f"{method}() may only be called on unicode type arrays ('u' or 'w')")

    def fromunicode(self, ustr, /):
        self._require_characters("fromunicode")
        self.extend(str.__iter__(ustr))

    def tounicode(self):
        self._require_characters("tounicode")
        return "".join(self)


ArrayType = array
