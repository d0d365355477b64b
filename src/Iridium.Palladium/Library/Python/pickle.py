# Reads CPython's pickles of every protocol, and writes protocols 2 to 5. A request for an older one gets protocol 2.
import struct
from _imports import import_module as _import_module
from copyreg import dispatch_table
from io import BytesIO

HIGHEST_PROTOCOL, DEFAULT_PROTOCOL = 5, 4
format_version = "4.0"

_OLD_MODULES = {"__builtin__": "builtins", "copy_reg": "copyreg", "exceptions": "builtins"}
_OLD_NAMES = {"xrange": "range", "unicode": "str", "long": "int"}
_BATCH = 1000
_FUNCTIONS = type(len), type(_import_module)
_SINGLETON_TYPES = {type(None): None, type(...): ..., type(NotImplemented): NotImplemented}


class PickleError(Exception):
    pass


class PicklingError(PickleError):
    __module__ = "_pickle"


class UnpicklingError(PickleError):
    __module__ = "_pickle"


def _member(owner, path):
    for name in path.split("."):
        owner = getattr(owner, name)
    return owner


class Pickler:
    def __init__(self, file, protocol=None, fix_imports=True, buffer_callback=None):
        protocol = DEFAULT_PROTOCOL if protocol is None else HIGHEST_PROTOCOL if protocol < 0 else protocol
        if protocol > HIGHEST_PROTOCOL:
            raise ValueError(f"pickle protocol must be <= {HIGHEST_PROTOCOL}")
        if not hasattr(file, "write"):
            raise TypeError("file must have a 'write' attribute")
        self.proto = max(protocol, 2)
        self.memo = {}
        self._file = file

    def clear_memo(self): self.memo.clear()
    def persistent_id(self, obj): return None

    def dump(self, obj):
        self._out = bytearray()
        self.save(obj)
        self._out += b"."
        frame = b"\x95" + len(self._out).to_bytes(8, "little") if self.proto >= 4 and len(self._out) >= 4 else b""
        self._file.write(bytes([0x80, self.proto]) + frame + self._out)

    def save(self, obj, save_persistent_id=True):
        if save_persistent_id and (key := self.persistent_id(obj)) is not None:
            self.save(key, False)
            self._out += b"Q"
        elif obj is None or obj is True or obj is False:
            self._out += b"N" if obj is None else b"\x88" if obj else b"\x89"
        elif (kind := type(obj)) is int:
            self._save_integer(obj)
        elif kind is float:
            self._out += b"G" + struct.pack(">d", obj)
        elif self._recall(obj):
            pass
        elif kind is str:
            self._sized(b"\x8c" if self.proto >= 4 else None, b"X", obj.encode("utf-8", "surrogatepass"))
            self._remember(obj)
        elif kind is bytes and self.proto >= 3:
            self._sized(b"C", b"B", obj)
            self._remember(obj)
        elif kind is tuple or kind is frozenset and self.proto >= 4:
            self._save_immutable(obj)
        elif kind is list or kind is dict or kind is set and self.proto >= 4:
            self._out += b"]" if kind is list else b"}" if kind is dict else b"\x8f"
            self._remember(obj)
            if kind is dict:
                self._fill(obj.items(), b"s", b"u")
            else:
                self._fill(zip(obj), *((b"a", b"e") if kind is list else (None, b"\x90")))
        else:
            self._save_object(obj, kind)

    def _key(self, obj):
        return obj if type(obj) is str else id(obj)

    def _remember(self, obj):
        index = len(self.memo)
        self.memo[self._key(obj)] = index, obj
        self._out += b"\x94" if self.proto >= 4 else self._numbered(b"q", b"r", index)

    def _recall(self, obj):
        if known := self.memo.get(self._key(obj)):
            self._out += self._numbered(b"h", b"j", known[0])
        return known

    def _numbered(self, short, long, number):
        return short + bytes([number]) if short and number < 256 else long + number.to_bytes(4, "little")

    def _sized(self, short, long, data):
        self._out += self._numbered(short, long, len(data)) + data

    def _save_integer(self, number):
        if 0 <= number < 65536:
            self._out += b"K" + bytes([number]) if number < 256 else b"M" + number.to_bytes(2, "little")
        elif -2 ** 31 <= number < 2 ** 31:
            self._out += b"J" + number.to_bytes(4, "little", signed=True)
        else:
            self._sized(b"\x8a", b"\x8b", number.to_bytes((number + (number < 0)).bit_length() // 8 + 1, "little", signed=True))

    def _save_immutable(self, items):
        is_short = type(items) is tuple and len(items) <= 3
        if is_short and not items:
            self._out += b")"
            return
        self._out += b"" if is_short else b"("
        for item in items:
            self.save(item)
        if id(items) in self.memo:             # one of the items refers to it
            self._out += b"0" * len(items) if is_short else b"1"
            self._recall(items)
        else:
            self._out += bytes([0x84 + len(items)]) if is_short else b"t" if type(items) is tuple else b"\x91"
            self._remember(items)

    def _fill(self, entries, one, many):
        entries = list(entries)
        for start in range(0, len(entries), _BATCH):
            batch = entries[start:start + _BATCH]
            is_single = one and len(batch) == 1
            self._out += b"" if is_single else b"("
            for entry in batch:
                for part in entry:
                    self.save(part)
            self._out += one if is_single else many

    def _save_object(self, obj, kind):
        recipe = self.reducer_override(obj) if hasattr(self, "reducer_override") else NotImplemented
        if recipe is not NotImplemented:
            pass
        elif registered := getattr(self, "dispatch_table", dispatch_table).get(kind):
            recipe = registered(obj)
        elif kind is bytes:
            recipe = bytes, (list(obj),)
        elif kind is type and obj in _SINGLETON_TYPES:
            recipe = type, (_SINGLETON_TYPES[obj],)
        elif isinstance(obj, type) or kind in _FUNCTIONS and getattr(obj, "__self__", None) is None:
            recipe = obj.__qualname__
        else:
            recipe = obj.__reduce_ex__(self.proto)
        if isinstance(recipe, str):
            self.save_global(obj, recipe)
        elif isinstance(recipe, tuple) and 2 <= len(recipe) <= 6:
            self.save_reduce(*recipe, obj=obj)
        else:
            raise PicklingError("__reduce__ must return a string or tuple")

    def save_global(self, obj, name=None):
        name = name or obj.__qualname__
        module = getattr(obj, "__module__", None) or "builtins"
        if "<locals>" in name:
            raise AttributeError(f"Can't get local object {name!r}")
        try:
            found = _member(_import_module(module), name)
        except (ImportError, AttributeError):
            raise PicklingError(f"Can't pickle {obj!r}: attribute lookup {name} on {module} failed") from None
        if found is not obj and not (type(obj) is type(len) and found == obj):
            raise PicklingError(f"Can't pickle {obj!r}: it's not the same object as {module}.{name}")
        if self.proto >= 4:
            self.save(module)
            self.save(name)
            self._out += b"\x93"
        elif "." in name:
            self.save_reduce(getattr, (_member(_import_module(module), name.rpartition(".")[0]), name.rpartition(".")[2]))
        else:
            self._out += f"c{module}\n{name}\n".encode()
        self._remember(obj)

    def save_reduce(self, func, args, state=None, listitems=None, dictitems=None, state_setter=None, *, obj=None):
        if not callable(func) or not isinstance(args, tuple):
            raise PicklingError("the tuple returned by __reduce__ must begin with a callable and a tuple")
        name = getattr(func, "__name__", "")
        parts, code = (((args[0], args[1:]), b"\x81") if name == "__newobj__" else
                       (args, b"\x92") if name == "__newobj_ex__" and self.proto >= 4 else ((func, args), b"R"))
        for part in parts:
            self.save(part)
        self._out += code
        if obj is not None and self._key(obj) in self.memo:
            self._out += b"0"
            self._recall(obj)
        elif obj is not None:
            self._remember(obj)
        self._fill(zip(listitems or ()), b"a", b"e")
        self._fill(dictitems or (), b"s", b"u")
        if state is not None and state_setter is not None:
            self.save_reduce(state_setter, (obj, state))
            self._out += b"0"
        elif state is not None:
            self.save(state)
            self._out += b"b"


class Unpickler:
    def __init__(self, file, *, fix_imports=True, encoding="ASCII", errors="strict", buffers=None):
        self._file, self.encoding, self.errors, self.fix_imports = file, encoding, errors, fix_imports
        self.memo = {}
        self.proto = 0

    def persistent_load(self, pid):
        raise UnpicklingError("A load persistent id instruction was encountered, but no persistent_load function was specified.")

    def find_class(self, module, name):
        if self.proto < 3 and self.fix_imports and module in _OLD_MODULES:
            module, name = _OLD_MODULES[module], _OLD_NAMES.get(name, name)
        # CPython names its accelerator modules, whose functions are in the public ones here.
        owner = _import_module(module[1:] if module in ("_codecs", "_functools", "_operator") else module)
        try:
            return _member(owner, name)
        except AttributeError:
            raise AttributeError(f"Can't get attribute {name!r} on {owner!r}") from None

    def _read(self, count):
        if len(data := self._file.read(count)) < count:
            raise UnpicklingError("pickle data was truncated")
        return data

    def _number(self, size): return int.from_bytes(self._read(size), "little")

    def _line(self):
        if not (line := self._file.readline()).endswith(b"\n"):
            raise UnpicklingError("pickle data was truncated")
        return line[:-1]

    def _old_text(self, data):
        return data if self.encoding == "bytes" else data.decode(self.encoding, self.errors)

    def load(self):
        read, memo, stack, marked = self._file.read, self.memo, [], []
        try:
            while (code := read(1)) != b".":
                # The most frequent instructions come first.
                if code == b"\x94": memo[len(memo)] = stack[-1]
                elif code == b"q" or code == b"r": memo[self._number(1 if code == b"q" else 4)] = stack[-1]
                elif code == b"h" or code == b"j": stack.append(memo[self._number(1 if code == b"h" else 4)])
                elif code in _VALUES: stack.append(_VALUES[code](self))
                elif code == b"(":
                    marked.append(stack)
                    stack = []
                elif code in _AFTER_MARK:
                    items, stack = stack, marked.pop()
                    _AFTER_MARK[code](self, stack, items)
                elif code in _OPERATIONS:
                    count, operation = _OPERATIONS[code]
                    operands = [stack.pop() for _ in range(count)]
                    operation(self, stack, *reversed(operands))
                elif code:
                    raise UnpicklingError(f"invalid load key, {repr(code)[1:]}.")
                else:
                    raise EOFError("Ran out of input")
            return stack.pop()
        except IndexError:
            raise UnpicklingError("unpickling stack underflow") from None


def _set_items(self, stack, items):
    for index in range(0, len(items), 2):
        stack[-1][items[index]] = items[index + 1]


def _append(self, stack, items):
    if hasattr(stack[-1], "extend"):
        return stack[-1].extend(items)
    for item in items:
        stack[-1].append(item)


def _build(self, stack, state):
    if hasattr(target := stack[-1], "__setstate__"):
        return target.__setstate__(state)
    state, slots = state if isinstance(state, tuple) and len(state) == 2 else (state, None)
    if state:
        target.__dict__.update(state)
    for name, value in (slots or {}).items():
        setattr(target, name, value)


def _set_protocol(self, stack):
    self.proto = self._number(1)
    if self.proto > HIGHEST_PROTOCOL:
        raise ValueError(f"unsupported pickle protocol: {self.proto}")


def _text(size): return lambda self: self._read(self._number(size)).decode("utf-8", "surrogatepass")
def _data(size): return lambda self: self._read(self._number(size))
def _long(size): return lambda self: int.from_bytes(self._read(self._number(size)), "little", signed=True)
def _pushing(count, make): return count, lambda self, stack, *operands: stack.append(make(self, *operands))


_VALUES = {
    b"N": lambda self: None, b"\x88": lambda self: True, b"\x89": lambda self: False,
    b")": lambda self: (), b"]": lambda self: [], b"}": lambda self: {}, b"\x8f": lambda self: set(),
    b"K": lambda self: self._number(1), b"M": lambda self: self._number(2),
    b"J": lambda self: int.from_bytes(self._read(4), "little", signed=True), b"\x8a": _long(1), b"\x8b": _long(4),
    b"I": lambda self: line == b"01" if (line := self._line()) in (b"00", b"01") else int(line),
    b"L": lambda self: int(self._line().rstrip(b"L")),
    b"G": lambda self: struct.unpack(">d", self._read(8))[0], b"F": lambda self: float(self._line()),
    b"\x8c": _text(1), b"X": _text(4), b"\x8d": _text(8), b"V": lambda self: self._line().decode("raw_unicode_escape"),
    b"C": _data(1), b"B": _data(4), b"\x8e": _data(8), b"\x96": lambda self: bytearray(self._read(self._number(8))),
    b"U": lambda self: self._old_text(self._read(self._number(1))), b"T": lambda self: self._old_text(self._read(self._number(4))),
    b"S": lambda self: self._old_text(self._line()[1:-1].decode("unicode_escape").encode("latin-1")),
    b"c": lambda self: self.find_class(self._line().decode(), self._line().decode()),
    b"g": lambda self: self.memo[int(self._line())], b"P": lambda self: self.persistent_load(self._line().decode()),
}
_AFTER_MARK = {
    b"t": lambda self, stack, items: stack.append(tuple(items)), b"l": lambda self, stack, items: stack.append(items),
    b"d": lambda self, stack, items: stack.append(dict(zip(items[::2], items[1::2]))),
    b"\x91": lambda self, stack, items: stack.append(frozenset(items)), b"\x90": lambda self, stack, items: stack[-1].update(items),
    b"e": _append, b"u": _set_items, b"1": lambda self, stack, items: None,
}
_OPERATIONS = {
    b"\x80": (0, _set_protocol), b"\x95": (0, lambda self, stack: self._read(8)),
    b"0": (1, lambda self, stack, top: None), b"2": (0, lambda self, stack: stack.append(stack[-1])),
    b"p": (0, lambda self, stack: self.memo.update({int(self._line()): stack[-1]})),
    b"a": (1, lambda self, stack, item: stack[-1].append(item)), b"s": (2, lambda self, stack, *pair: _set_items(self, stack, pair)),
    b"b": (1, _build), b"Q": _pushing(1, lambda self, key: self.persistent_load(key)),
    **{bytes([0x84 + count]): _pushing(count, lambda self, *items: items) for count in (1, 2, 3)},
    b"\x93": _pushing(2, lambda self, module, name: self.find_class(module, name)),
    b"R": _pushing(2, lambda self, make, args: make(*args)), b"\x81": _pushing(2, lambda self, cls, args: cls.__new__(cls, *args)),
    b"\x92": _pushing(3, lambda self, cls, args, kwargs: cls.__new__(cls, *args, **kwargs)),
}


def dump(obj, file, protocol=None, *, fix_imports=True, buffer_callback=None):
    Pickler(file, protocol).dump(obj)


def dumps(obj, protocol=None, *, fix_imports=True, buffer_callback=None):
    Pickler(file := BytesIO(), protocol).dump(obj)
    return file.getvalue()


def load(file, *, fix_imports=True, encoding="ASCII", errors="strict", buffers=None):
    return Unpickler(file, fix_imports=fix_imports, encoding=encoding, errors=errors).load()


def loads(data, /, *, fix_imports=True, encoding="ASCII", errors="strict", buffers=None):
    if isinstance(data, str):
        raise TypeError("a bytes-like object is required, not 'str'")
    return load(BytesIO(data), fix_imports=fix_imports, encoding=encoding, errors=errors)
