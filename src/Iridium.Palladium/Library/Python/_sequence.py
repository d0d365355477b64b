# UserList and UserString, which keep their content in `data`.
from _types import GenericAlias


def _plain(value):
    return value.data if isinstance(value, (UserList, UserString)) else value


def _items(sequence):
    """Iterates through __getitem__, which a subclass can override."""
    index = 0
    while index < len(sequence.data):
        yield sequence[index]
        index += 1


class UserList:
    __module__ = "collections"
    __class_getitem__ = classmethod(GenericAlias)

    def __init__(self, initlist=None):
        self.data = [] if initlist is None else list(_plain(initlist))

    def __repr__(self):
        return repr(self.data)

    def __lt__(self, other): return self.data < _plain(other)
    def __le__(self, other): return self.data <= _plain(other)
    def __eq__(self, other): return self.data == _plain(other)
    def __gt__(self, other): return self.data > _plain(other)
    def __ge__(self, other): return self.data >= _plain(other)
    __hash__ = None

    def __len__(self): return len(self.data)
    def __iter__(self): return _items(self)
    def __contains__(self, item): return item in self.data

    def __getitem__(self, index):
        return type(self)(self.data[index]) if isinstance(index, slice) else self.data[index]

    def __setitem__(self, index, item):
        self.data[index] = item

    def __delitem__(self, index):
        del self.data[index]

    def __add__(self, other): return type(self)(self.data + list(_plain(other)))
    def __radd__(self, other): return type(self)(list(_plain(other)) + self.data)
    def __mul__(self, count): return type(self)(self.data * count)
    __rmul__ = __mul__

    def __iadd__(self, other):
        self.data += _plain(other)
        return self

    def __imul__(self, count):
        self.data *= count
        return self

    def __copy__(self):
        result = type(self).__new__(type(self))
        result.__dict__.update(self.__dict__)
        result.data = self.data[:]
        return result

    def append(self, item): self.data.append(item)
    def insert(self, i, item): self.data.insert(i, item)
    def pop(self, i=-1): return self.data.pop(i)
    def remove(self, item): self.data.remove(item)
    def clear(self): self.data.clear()
    def copy(self): return type(self)(self)
    def count(self, item): return self.data.count(item)
    def index(self, item, *args): return self.data.index(item, *args)
    def reverse(self): self.data.reverse()
    def sort(self, /, *args, **kwds): self.data.sort(*args, **kwds)
    def extend(self, other): self.data.extend(_plain(other))


class UserString:
    """Forwards every `str` method that it does not define to its string."""

    __module__ = "collections"

    def __init__(self, seq):
        self.data = str(_plain(seq))

    def __str__(self): return self.data
    def __repr__(self): return repr(self.data)
    def __int__(self): return int(self.data)
    def __float__(self): return float(self.data)
    def __getnewargs__(self): return (self.data,)
    def __hash__(self): return hash(self.data)
    def __len__(self): return len(self.data)
    def __iter__(self): return _items(self)
    def __contains__(self, text): return _plain(text) in self.data
    def __getitem__(self, index): return type(self)(self.data[index])
    def __eq__(self, other): return self.data == _plain(other)
    def __lt__(self, other): return self.data < _plain(other)
    def __le__(self, other): return self.data <= _plain(other)
    def __gt__(self, other): return self.data > _plain(other)
    def __ge__(self, other): return self.data >= _plain(other)
    def __add__(self, other): return type(self)(self.data + str(_plain(other)))
    def __radd__(self, other): return type(self)(str(_plain(other)) + self.data)
    def __mul__(self, count): return type(self)(self.data * count)
    __rmul__ = __mul__
    def __mod__(self, values): return type(self)(self.data % values)

    @classmethod
    def _borrow(cls, names):
        def borrowed(name):
            def method(self, /, *args, **kwargs):
                result = getattr(self.data, name)(*map(_plain, args), **kwargs)
                return type(self)(result) if isinstance(result, str) and name not in ("join", "format", "format_map") else result
            return method

        for name in names:
            setattr(cls, name, borrowed(name))


UserString._borrow([name for name in dir(str) if not name.startswith("_")])
