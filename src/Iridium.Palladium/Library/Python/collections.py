from _collections import count_items, deque, most_common, move_last_to_front, move_to_end

from _mapping import ChainMap, UserDict, _nothing
from _namedtuple import namedtuple
from _sequence import UserList, UserString

_no_items = ()


class defaultdict(dict):
    def __init__(self, default_factory=None, /, *args, **kwargs):
        if default_factory is not None and not callable(default_factory):
            raise TypeError("first argument must be callable or None")
        self.default_factory = default_factory
        if args or kwargs:
            dict.update(self, *args, **kwargs)

    default_factory = None

    def __missing__(self, key):
        if self.default_factory is None:
            raise KeyError(key)
        self[key] = value = self.default_factory()
        return value

    def __repr__(self):
        return f"{type(self).__name__}({self.default_factory!r}, {dict.__repr__(self)})"

    def __or__(self, other):
        if not isinstance(other, dict):
            return NotImplemented
        result = self.copy()
        result.update(other)
        return result

    def __ror__(self, other):
        if not isinstance(other, dict):
            return NotImplemented
        result = type(self)(self.default_factory, other)
        result.update(self)
        return result

    def copy(self):
        return type(self)(self.default_factory, self)

    __copy__ = copy


class OrderedDict(dict):
    def update(self, other=_no_items, /, **named):
        """Unlike dict.update, this calls a subclass's __setitem__."""
        if type(self) is OrderedDict:
            if named:
                dict.update(self, other, **named)
            elif other is not _no_items:
                dict.update(self, other)
            return
        for key, value in [*(dict(other).items() if hasattr(other, "keys") else other), *named.items()]:
            self[key] = value

    __init__ = update

    def setdefault(self, key, default=None):
        if key in self:
            return self[key]
        self[key] = default
        return default

    def pop(self, key, default=_nothing):
        return dict.pop(self, key) if default is _nothing else dict.pop(self, key, default)

    def __repr__(self):
        shown = dict.__repr__(self) if self else ""
        return "..." if shown == "{...}" else f"{type(self).__name__}({shown})"

    def __eq__(self, other):
        if isinstance(other, OrderedDict):
            return dict.__eq__(self, other) and list(self) == list(other)
        return dict.__eq__(self, other)

    def __ne__(self, other):
        return not self == other

    __hash__ = None

    def __or__(self, other):
        if not isinstance(other, dict):
            return NotImplemented
        result = type(self)(self)
        result.update(other)
        return result

    def __ror__(self, other):
        if not isinstance(other, dict):
            return NotImplemented
        result = type(self)(other)
        result.update(self)
        return result

    def popitem(self, last=True):
        if not self:
            raise KeyError("dictionary is empty")
        if last:
            return dict.popitem(self)
        key = next(iter(self))
        return key, dict.pop(self, key)

    def move_to_end(self, key, last=True):
        if not move_to_end(self, key):
            dict.__setitem__(self, key, dict.pop(self, key))
        if not last:
            move_last_to_front(self)

    def copy(self):
        return type(self)(self)

    @classmethod
    def fromkeys(cls, iterable, value=None):
        result = cls()
        for key in iterable:
            result[key] = value
        return result


class Counter(dict):
    def __init__(self, iterable=None, /, **kwds):
        if kwds:
            self.update(iterable, **kwds)
        elif iterable is not None or type(self) is not Counter:
            self.update(iterable)

    def __missing__(self, key):
        return 0

    def __delitem__(self, key):
        if key in self:
            dict.__delitem__(self, key)

    def __repr__(self):
        if not self:
            return f"{type(self).__name__}()"
        try:
            shown = dict(self.most_common())
        except TypeError:
            shown = dict(self)
        return f"{type(self).__name__}({shown!r})"

    def update(self, iterable=None, /, **kwds):
        if iterable is None:
            pass
        elif type(iterable) is list or not hasattr(iterable, "items"):
            kind = type(self)
            is_plain = kind is Counter or kind.__setitem__ is dict.__setitem__ and kind.get is dict.get
            for item in count_items(self, iterable) if is_plain else iterable:
                self[item] = self.get(item, 0) + 1
        elif self:
            for key, count in iterable.items():
                self[key] = count + self.get(key, 0)
        else:
            dict.update(self, iterable)
        if kwds:
            self.update(kwds)

    def subtract(self, iterable=None, /, **kwds):
        if iterable is not None:
            pairs = iterable.items() if hasattr(iterable, "items") else [(item, 1) for item in iterable]
            for key, count in pairs:
                self[key] = self[key] - count
        if kwds:
            self.subtract(kwds)

    def most_common(self, n=None):
        if type(self) is Counter and (pairs := most_common(self, n)) is not None:
            return pairs
        pairs = sorted(self.items(), key=lambda pair: pair[1], reverse=True)
        return pairs if n is None else pairs[:len(range(n))]

    def elements(self):
        for key, count in self.items():
            for _ in range(count):
                yield key

    def total(self):
        return sum(self.values())

    def copy(self):
        return type(self)(self)

    __copy__ = copy

    @classmethod
    def fromkeys(cls, iterable, v=None):
        raise NotImplementedError("Counter.fromkeys() is undefined.  Use Counter(iterable) instead.")

    # Missing counts are zero on both sides of every comparison.

    def __eq__(self, other):
        if not isinstance(other, Counter):
            return NotImplemented
        return all(self[key] == other[key] for counts in (self, other) for key in counts)

    def __ne__(self, other):
        if not isinstance(other, Counter):
            return NotImplemented
        return not self == other

    __hash__ = None

    def __le__(self, other):
        if not isinstance(other, Counter):
            return NotImplemented
        return all(self[key] <= other[key] for counts in (self, other) for key in counts)

    def __lt__(self, other):
        if not isinstance(other, Counter):
            return NotImplemented
        return self <= other and self != other

    def __ge__(self, other):
        if not isinstance(other, Counter):
            return NotImplemented
        return all(self[key] >= other[key] for counts in (self, other) for key in counts)

    def __gt__(self, other):
        if not isinstance(other, Counter):
            return NotImplemented
        return self >= other and self != other

    # Sums, differences, unions and intersections keep positive counts only.

    def _combined(self, other, combine, adds_keys=True):
        if not isinstance(other, Counter):
            return NotImplemented
        result = Counter()
        for key, count in self.items():
            if (count := combine(count, other[key])) > 0:
                result[key] = count
        for key, count in other.items() if adds_keys else ():
            if key not in self and (count := combine(0, count)) > 0:
                result[key] = count
        return result

    def __add__(self, other):
        return self._combined(other, lambda left, right: left + right)

    def __sub__(self, other):
        return self._combined(other, lambda left, right: left - right)

    def __or__(self, other):
        return self._combined(other, lambda left, right: right if left < right else left)

    def __and__(self, other):
        return self._combined(other, lambda left, right: left if left < right else right, adds_keys=False)

    def __pos__(self):
        return self + Counter()

    def __neg__(self):
        return Counter() - self

    def _drop_exhausted(self):
        for key in [key for key, count in self.items() if not count > 0]:
            del self[key]
        return self

    def __iadd__(self, other):
        for key, count in other.items():
            self[key] = self[key] + count
        return self._drop_exhausted()

    def __isub__(self, other):
        for key, count in other.items():
            self[key] = self[key] - count
        return self._drop_exhausted()

    def __ior__(self, other):
        for key, count in other.items():
            if count > self[key]:
                self[key] = count
        return self._drop_exhausted()

    def __iand__(self, other):
        for key, count in self.items():
            if other[key] < count:
                self[key] = other[key]
        return self._drop_exhausted()
