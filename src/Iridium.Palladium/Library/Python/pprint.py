import sys


class _Key:
    """Orders incomparable values by type and then by id."""

    def __init__(self, value):
        self.value = value

    def __lt__(self, other):
        try:
            return self.value < other.value
        except TypeError:
            return (str(type(self.value)), id(self.value)) < (str(type(other.value)), id(other.value))


def _shows(kind):
    """Returns the class that provides __repr__, which determines the multi-line layout."""
    for base in kind.__mro__:
        if "__repr__" in base.__dict__ or base.__module__ == "builtins" or base.__name__ in _writers:
            return base


def _pair_key(pair):
    return _Key(pair[0]), _Key(pair[1])


class PrettyPrinter:
    def __init__(self, indent=1, width=80, depth=None, stream=None, *, compact=False, sort_dicts=True,
                 underscore_numbers=False):
        if indent < 0:
            raise ValueError("indent must be >= 0")
        if depth is not None and depth <= 0:
            raise ValueError("depth must be > 0")
        if not width:
            raise ValueError("width must be != 0")
        self._indent = indent
        self._width = width
        self._depth = depth
        self._stream = stream
        self._compact = compact
        self._sort_dicts = sort_dicts
        self._underscores = underscore_numbers
        self._open = set()                     # the ids of the objects being formatted
        self._recursive = False

    def pprint(self, object):
        if (stream := sys.stdout if self._stream is None else self._stream) is not None:
            stream.write(self.pformat(object) + "\n")

    def pformat(self, object):
        return self._written(object, 0, 0, 0)

    def isrecursive(self, object):
        self._recursive = False
        self._flat(object, 0)
        return self._recursive

    def isreadable(self, object):
        return not self.isrecursive(object) and not self._flat(object, 0).startswith("<")

    def format(self, object, context, maxlevels, level):
        text = self._one_line(object, level)
        return text, not text.startswith("<"), self._recursive

    def _flat(self, value, level):
        return self.format(value, {}, self._depth, level)[0]

    def _one_line(self, value, level):
        """Formats on one line, with dict keys sorted."""
        kind = type(value)
        if kind is int and self._underscores:
            return f"{value:_d}"
        plain = _shows(kind)
        if plain not in (dict, list, tuple) or not value:
            return repr(value)
        opening, closing = {dict: "{}", list: "[]", tuple: "()"}[plain]
        if self._depth and level >= self._depth:
            return f"{opening}...{',' * (plain is tuple and len(value) == 1)}{closing}"
        if id(value) in self._open:
            self._recursive = True
            return f"<Recursion on {kind.__name__} with id={id(value)}>"
        self._open.add(id(value))
        level += 1
        if plain is dict:
            parts = [f"{self._flat(key, level)}: {self._flat(item, level)}" for key, item in self._pairs(value)]
        else:
            parts = [self._flat(item, level) for item in value]
        self._open.discard(id(value))
        return f"{opening}{', '.join(parts)}{',' * (plain is tuple and len(parts) == 1)}{closing}"

    def _pairs(self, mapping):
        return sorted(mapping.items(), key=_pair_key) if self._sort_dicts else mapping.items()

    def _written(self, value, column, after, level):
        """Formats starting at a column. `after` is the width that follows on the last line."""
        text = self._flat(value, level)
        if len(text) <= self._width - column - after or id(value) in self._open:
            return text
        owner = _shows(type(value))
        if "__dataclass_fields__" in owner.__dict__ and owner.__repr__.__module__ == "dataclasses":
            write = _write_dataclass
        elif owner.__module__ in ("builtins", "collections", "types") and owner.__name__ in _writers and (
                value or owner in (dict, list, tuple)):
            write = _writers[owner.__name__]
        else:
            return text
        self._open.add(id(value))
        text = write(self, value, column, after, level + 1)
        self._open.discard(id(value))
        return text

    def _items(self, items, column, after, level):
        """Formats one item per line, or as many as fit. `after` counts the closing brackets."""
        column += self._indent
        limit = room = self._width - column + 1
        rows = []
        is_open = False                        # whether the last row can take more items
        for place, item in enumerate(items):
            is_last = place == len(items) - 1
            if self._compact:
                if is_last:
                    limit -= after
                    room -= after
                text = self._flat(item, level)
                if room < len(text) + 2:
                    room = limit
                    is_open = False
                if room >= len(text) + 2:
                    room -= len(text) + 2
                    if is_open:
                        rows[-1] += f", {text}"
                    else:
                        rows.append(text)
                    is_open = True
                    continue
            rows.append(self._written(item, column, after if is_last else 1, level))
            is_open = False
        return " " * (self._indent - 1) + f",\n{' ' * column}".join(rows)

    def _named(self, pairs, column, after, level, between):
        """Formats label and value pairs, one per line."""
        rows = []
        for place, (name, value) in enumerate(pairs):
            name += between
            tail = after if place == len(pairs) - 1 else 1
            is_again = between == "=" and id(value) in self._open
            rows.append(name + ("..." if is_again else self._written(value, column + len(name), tail, level)))
        return f",\n{' ' * column}".join(rows)

    def _mapping(self, pairs, column, after, level):
        shown = [(self._flat(key, level), value) for key, value in pairs]
        return " " * (self._indent - 1) + self._named(shown, column + self._indent, after, level, ": ")


def _write_dict(self, value, column, after, level):
    return f"{{{self._mapping(self._pairs(value), column, after + 1, level)}}}"


def _write_list(self, value, column, after, level):
    return f"[{self._items(value, column, after + 1, level)}]"


def _write_tuple(self, value, column, after, level):
    closing = ",)" if len(value) == 1 else ")"
    return f"({self._items(value, column, after + len(closing), level)}{closing}"


def _write_set(self, value, column, after, level):
    opening, closing = ("{", "}") if type(value) is set else (f"{type(value).__name__}({{", "})")
    items = sorted(value, key=_Key)
    return opening + self._items(items, column + len(opening) - 1, after + len(closing), level) + closing


def _write_text(self, value, column, after, level):
    """Splits a string after spaces into parts that fit. At the top level, they need parentheses."""
    column += level == 1
    after += level == 1
    lines = value.splitlines(True)
    parts = []
    for number, line in enumerate(lines):
        tail = after if number == len(lines) - 1 else 0
        if len(repr(line)) <= self._width - column - tail:
            parts.append(repr(line))
            continue
        words = _words(line)
        current = ""
        for place, word in enumerate(words):
            if len(repr(current + word)) > self._width - column - (tail if place == len(words) - 1 else 0):
                if current:
                    parts.append(repr(current))
                current = word
            else:
                current += word
        parts.append(repr(current))
    if len(parts) == 1:
        return repr(lines[-1])
    text = f"\n{' ' * column}".join(parts)
    return f"({text})" if level == 1 else text


def _words(line):
    """Splits a line into words with their trailing spaces."""
    words = []
    start = 0
    for place in range(1, len(line)):
        if line[place - 1].isspace() and not line[place].isspace():
            words.append(line[start:place])
            start = place
    return words + [line[start:]]


def _write_bytes(self, value, column, after, level):
    if len(value) <= 4:
        return repr(value)
    column += level == 1
    after += level == 1
    parts = []
    current = b""
    last = len(value) // 4 * 4
    for place in range(0, len(value), 4):
        part = value[place:place + 4]
        if len(repr(current + part)) > self._width - column - (after if place == last else 0):
            if current:
                parts.append(repr(current))
            current = part
        else:
            current += part
    parts.append(repr(current))
    text = f"\n{' ' * column}".join(parts)
    return f"({text})" if level == 1 else text


def _write_wrapped(self, value, column, after, level):
    name = type(value).__name__
    inner = bytes(value) if isinstance(value, bytearray) else value.copy()
    return f"{name}({self._written(inner, column + len(name) + 1, after + 1, level)})"


def _write_ordered(self, value, column, after, level):
    name = type(value).__name__
    return f"{name}({self._written(list(value.items()), column + len(name) + 1, after + 1, level)})"


def _write_counter(self, value, column, after, level):
    name = type(value).__name__
    return f"{name}({{{self._mapping(value.most_common(), column + len(name) + 1, after + 2, level)}}})"


def _write_defaults(self, value, column, after, level):
    column += len(type(value).__name__) + 1
    inner = _write_dict(self, value, column, after + 1, level)
    return f"{type(value).__name__}({value.default_factory!r},\n{' ' * column}{inner})"


def _write_deque(self, value, column, after, level):
    column += len(type(value).__name__) + 1
    if value.maxlen is None:
        return f"{type(value).__name__}([{self._items(value, column, after + 2, level)}])"
    return (f"{type(value).__name__}([{self._items(value, column, 2, level)}],\n"
            f"{' ' * column}maxlen={value.maxlen})")


def _write_chain(self, value, column, after, level):
    name = type(value).__name__
    column += len(name) + 1
    maps = [self._written(mapping, column, after + 1 if place == len(value.maps) - 1 else 1, level)
            for place, mapping in enumerate(value.maps)]
    return f"{name}({f',{chr(10)}{chr(32) * column}'.join(maps)})"


def _write_data(self, value, column, after, level):
    return self._written(value.data, column, after, level - 1)


def _write_namespace(self, value, column, after, level):
    name = "namespace" if type(value).__name__ == "SimpleNamespace" else type(value).__name__
    pairs = list(value.__dict__.items())
    return f"{name}({self._named(pairs, column + len(name) + 1, after, level, '=')})"


def _write_dataclass(self, value, column, after, level):
    name = type(value).__name__
    pairs = [(item.name, getattr(value, item.name)) for item in value.__dataclass_fields__.values()
             if item.repr and item._field_type == "_FIELD"]
    return f"{name}({self._named(pairs, column + len(name) + 1, after, level, '=')})"


_writers = {
    "dict": _write_dict, "list": _write_list, "tuple": _write_tuple, "set": _write_set, "frozenset": _write_set,
    "str": _write_text, "bytes": _write_bytes, "OrderedDict": _write_ordered, "Counter": _write_counter,
    "defaultdict": _write_defaults, "deque": _write_deque, "ChainMap": _write_chain, "UserDict": _write_data,
    "UserList": _write_data, "UserString": _write_data, "SimpleNamespace": _write_namespace,
    "bytearray": _write_wrapped, "mappingproxy": _write_wrapped,
}


def pprint(object, stream=None, indent=1, width=80, depth=None, *, compact=False, sort_dicts=True,
           underscore_numbers=False):
    PrettyPrinter(indent, width, depth, stream, compact=compact, sort_dicts=sort_dicts,
                  underscore_numbers=underscore_numbers).pprint(object)


def pp(object, *args, sort_dicts=False, **kwargs):
    pprint(object, *args, sort_dicts=sort_dicts, **kwargs)


def pformat(object, indent=1, width=80, depth=None, *, compact=False, sort_dicts=True, underscore_numbers=False):
    return PrettyPrinter(indent, width, depth, compact=compact, sort_dicts=sort_dicts,
                         underscore_numbers=underscore_numbers).pformat(object)


def saferepr(object):
    return PrettyPrinter()._flat(object, 0)


def isreadable(object):
    return PrettyPrinter().isreadable(object)


def isrecursive(object):
    return PrettyPrinter().isrecursive(object)
