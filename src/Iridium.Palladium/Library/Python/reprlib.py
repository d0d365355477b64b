from functools import wraps


def recursive_repr(fillvalue="..."):
    def decorate(method):
        in_progress = set()

        @wraps(method)
        def guarded(self):
            if id(self) in in_progress:
                return fillvalue
            in_progress.add(id(self))
            try:
                return method(self)
            finally:
                in_progress.remove(id(self))
        return guarded
    return decorate


def _in_order(items):
    try:
        return sorted(items)
    except Exception:
        return list(items)


class Repr:
    """A method named `repr_` plus a type name defines how that type is abbreviated."""

    def __init__(self, **limits):
        defaults = dict(maxlevel=6, maxtuple=6, maxlist=6, maxarray=5, maxdict=4, maxset=6, maxfrozenset=6, maxdeque=6,
                        maxstring=30, maxlong=40, maxother=30, fillvalue="...", indent=None)
        for name, value in (defaults | limits).items():
            if name not in defaults:
                raise TypeError(f"Repr.__init__() got an unexpected keyword argument {name!r}")
            setattr(self, name, value)

    def repr(self, x): return self.repr1(x, self.maxlevel)
    def repr1(self, x, level): return getattr(self, f"repr_{type(x).__name__}", self.repr_instance)(x, level)
    def repr_list(self, x, level): return f"[{self._items(x, level, self.maxlist)}]"
    def repr_deque(self, x, level): return f"deque([{self._items(x, level, self.maxdeque)}])"
    def repr_set(self, x, level): return f"{{{self._items(_in_order(x), level, self.maxset)}}}" if x else "set()"
    def repr_int(self, x, level): return self._shortened(f"{x!r}", self.maxlong)

    def repr_str(self, x, level):
        most = self.maxstring
        return self._shortened(f"{x if len(x) <= 2 * most else x[:most] + x[len(x) - most:]!r}", most)

    def repr_frozenset(self, x, level):
        return f"frozenset({{{self._items(_in_order(x), level, self.maxfrozenset)}}})" if x else "frozenset()"

    def repr_tuple(self, x, level):
        return f"({self._items(x, level, self.maxtuple)}{',' * (len(x) == 1 and level > 0 and self.indent is None)})"

    def repr_dict(self, x, level):
        def pair(key, level):
            return f"{self.repr1(key, level)}: {self.repr1(x[key], level)}"
        return f"{{{self._items(_in_order(x), level, self.maxdict, pair)}}}"

    def repr_instance(self, x, level):
        try:
            return self._shortened(f"{x!r}", self.maxother)
        except Exception:
            return f"<{type(x).__name__} instance at {id(x):#x}>"

    def _shortened(self, text, most):
        kept = max(most - 3, 0)
        return text if len(text) <= most else text[:kept // 2] + self.fillvalue + text[len(text) - (kept + 1) // 2:]

    def _items(self, items, level, most, show=None):
        if not items or level <= 0:
            return self.fillvalue if items else ""
        parts = [(show or self.repr1)(item, level - 1) for _, item in zip(range(most), items)]
        parts += [self.fillvalue] * (len(items) > most)
        if self.indent is None:
            return ", ".join(parts)
        step = self.indent if isinstance(self.indent, str) else " " * self.indent
        margin = "\n" + step * (self.maxlevel - level)
        return "".join([f"{margin}{step}{part}," for part in parts]) + margin


aRepr = Repr()
repr = aRepr.repr
