"""Arguments for the sweep of native functions, and objects for the sweep of heap types.

The sweep finds a valid call of each native function by itself, from SMALL, and then puts each of LARGE in each position.
If it reports that something is not covered:

- a new type needs an entry in SMALL, and one in LARGE if its objects can be large;
- a function that needs particular arguments needs an entry in CALLS.

What is slow only for one combination of arguments, or for code of an unusual shape, belongs in loops.txt.

The test supplies hidden(name), a function of the library that scripts cannot name; pending(function, *arguments), the object
with which a native function asks to be continued; construct(class_name, *arguments), which calls a C# constructor; and
received(value), the copy that another program would get.
"""
import array, collections, dataclasses, datetime, decimal, functools, hashlib, hmac, itertools, json, operator, random, re, struct, time, types, typing, zlib, zoneinfo

D = decimal.Decimal
inspected = None


class Plain:
    def method(self, a=1, *, b=2):
        "Documentation."


class Slotted:
    __slots__ = ("a",)


class OwnZone(datetime.tzinfo):
    def utcoffset(self, moment):
        return datetime.timedelta(0)

    dst = utcoffset


class Text(str):
    pass


Point = collections.namedtuple("Point", "x y")


@dataclasses.dataclass
class Record:
    a: object
    b: list = dataclasses.field(default_factory=list)


def generator():
    while True:
        yield 1


async def coroutine():
    pass


async def async_generator():
    yield 1


class Crowded:
    "Its instances have had as many different attributes as a class shares shapes for."


for code in range(256):
    setattr(Crowded(), chr(code), 1)


def crowded():
    instance = Crowded()
    setattr(instance, "other", 1)
    return instance


def deep(base):
    for _ in range(120):
        base = type("Deep", (base,), {"a": 1})
    return base


def emptied(container):
    while container:
        container.pop()
    return container


class SlotsAndDict:
    __slots__ = ("a" * 255, "__dict__")


def slots_and_dict():
    instance = SlotsAndDict()
    vars(instance)
    setattr(instance, "a" * 255, 1)
    return instance


class Hashed(str):
    def __hash__(self):
        return 1


def started(iterator):
    next(iterator)
    return iterator


def stubborn():
    while True:
        try:
            yield
        except ValueError:
            pass


class Awaitable:
    def __await__(self):
        return stubborn()


def waiting():
    async def wait():
        await Awaitable()
    running = wait()
    running.send(None)
    return running


def raised(depth, error=ValueError):
    failure = error("a")
    for _ in range(depth):
        try:
            raise failure
        except error:
            pass
    return failure


def filled(names):
    made = Plain()
    for name in names:
        setattr(made, name, 1)
    return made


def assigned(names):
    made = Plain()
    hidden("_records.assign")(made, tuple(names), (1,) * len(names), True)
    return made


def slotted():
    made = Slotted()
    made.a = 1
    return made


def with_holes(table, n):
    "A table that has one entry at each end, and deleted ones in between."
    for key in range(1, n - 1):
        table.pop(key) if isinstance(table, dict) else table.remove(key)
    return table


def nested(depth, wrap):
    value = wrap(0)
    for _ in range(depth):
        value = wrap(value)
    return value


def closure():
    a = 1
    return lambda: a


# The search for a valid call tries these in order, so the most useful come first.
SMALL = {
    "1": lambda: 1,
    "'a'": lambda: "a",
    "b'a'": lambda: b"a",
    "[1, 2]": lambda: [1, 2],
    "0": lambda: 0,
    "0.5": lambda: 0.5,
    "None": lambda: None,
    "function": lambda: lambda *a, **k: 1,
    "class": lambda: type("A", (), {"a": 1}),
    "('a',)": lambda: ("a",),
    "{'a': 1}": lambda: {"a": 1, 1: 1},
    "{1, 2}": lambda: {1, 2},
    "instance": lambda: filled("a"),
    "1e300": lambda: 1e300,
    "1e-300": lambda: 1e-300,
    "True": lambda: True,
    "2**62": lambda: 2**62,
    "2**63 - 9": lambda: 2**63 - 9,
    "2**64": lambda: 2**64,
    "3**150": lambda: 3**150,
    "-1": lambda: -1,
    "2**1000 + 1": lambda: 2**1000 + 1,
    "longest decomposition": lambda: "\ufdfa",
    "63 unprintables": lambda: "\ud7a4" * 63,
    "63 other bytes": lambda: b"\xff" * 63,
    "254 digits": lambda: "1" * 254,
    **{f"deep {base.__name__}": lambda kind=deep(base): kind() for base in (object, int, float, str, bytes, list, dict)},
    "1j": lambda: 1 + 1j,
    "bytearray": lambda: bytearray(b"a\x01"),
    "memoryview": lambda: memoryview(bytearray(b"ab")),
    "array": lambda: array.array("i", [1, 2]),
    "frozenset": lambda: frozenset((1, 2)),
    "range": lambda: range(3),
    "long range": lambda: range(2**70, 2**70 + 2),
    "range from 0": lambda: range(0, 2**70, 2**69),
    "slice": lambda: slice(1, None),
    "stride": lambda: slice(None, None, -2),
    "keys": lambda: {1: 1}.keys(),
    "values": lambda: {1: 1}.values(),
    "items": lambda: {1: 1}.items(),
    "mappingproxy": lambda: types.MappingProxyType({1: 1}),
    "iterator": lambda: iter([1, 2]),
    "enumerate": lambda: enumerate([1, 2]),
    "zip": lambda: zip([1], [2]),
    "map": lambda: map(abs, [1]),
    "filter": lambda: filter(None, [1]),
    "reversed": lambda: reversed("ab"),
    "first items": lambda: hidden("_first_items")(iter([1]), 1),
    "running total": lambda: hidden("_new_total")(0),
    "generator": lambda: started(generator()),
    "coroutine": coroutine,
    "async generator": async_generator,
    "async step": lambda: async_generator().__anext__(),
    "method": lambda: Plain().method,
    "native": lambda: len,
    "native method": lambda: str.upper,
    "cell": lambda: closure().__closure__[0],
    "code": lambda: generator.__code__,
    "property": lambda: property(closure(), lambda *a: 1, lambda *a: 1),
    "staticmethod": lambda: staticmethod(closure()),
    "classmethod": lambda: classmethod(closure()),
    "super": lambda: super(Plain, Plain()),
    "member": lambda: Slotted.a,
    "slotted": slotted,
    "slots and dict": slots_and_dict,
    "key with its own hash": lambda: {Hashed("b"): 1, Hashed("a"): 2},
    "module": lambda: types.ModuleType("a"),
    "Ellipsis": lambda: ...,
    "exception": lambda: raised(1),
    "exception class": lambda: ValueError,
    "traceback": lambda: raised(2).__traceback__,
    "alias": lambda: list[int],
    "union": lambda: int | str,
    "tuple field": lambda: Point.x,
    "tuple factory": lambda: hidden("_records.maker")("P", ("x",), {}),
    "record": lambda: Record(1),
    "record fields": lambda: hidden("_records.record_fields")(("a",)),
    "record initializer": lambda: hidden("_records.initializer")(("a",), 1, {}, {}, False, None, {}),
    "cache lookup": lambda: hidden("_caching.cache_lookup")({}, [0, 0], True, (len,) * 4),
    "cached function": lambda: functools.lru_cache(lambda key: 1),
    "partial call": lambda: hidden("_partial.partial_call")(),
    "count": itertools.count,
    "repeat": lambda: itertools.repeat(1, 2),
    "chain": lambda: itertools.chain([1], [2]),
    "flattened": lambda: itertools.chain.from_iterable([[1], [2]]),
    "islice": lambda: itertools.islice([1, 2], 1, 2),
    "pairwise": lambda: itertools.pairwise([1, 2, 3]),
    "accumulate": lambda: itertools.accumulate([1, 2]),
    "deque": lambda: collections.deque([1, 2]),
    "deque iterator": lambda: iter(collections.deque([1])),
    "product": lambda: itertools.product([1], [2]),
    "attrgetter": lambda: operator.attrgetter("real"),
    "itemgetter": lambda: operator.itemgetter(0),
    "pattern": lambda: re.compile("(?P<a>a)"),
    "match": lambda: re.match("(?P<a>a)", "a"),
    "finditer": lambda: re.finditer("a", "aa"),
    "decoded subject": lambda: construct("DecodedSubject", "a"),
    "json reader": lambda: pending(json.loads, "[" + "1," * 30_000 + "1]"),
    "json writer": lambda: pending(json.dumps, [1] * 30_000),
    "hash": hashlib.sha256,
    "hmac": lambda: hmac.new(b"a", b"a", "sha512"),
    "key derivation": lambda: pending(hashlib.pbkdf2_hmac, "sha1", b"a", b"a", 501),
    "random": lambda: seeded(hidden("_random.Random")()),
    "decimal": lambda: D("1.5"),
    "tiny decimal": lambda: D("1e-90000"),
    "huge decimal": lambda: D("1e90000"),
    "largest decimal": lambda: D((0, (1, 1), 999_999_999_999)),
    "smallest decimal": lambda: D((0, (1,), -999_999_999_999)),
    "lowest exponent": lambda: "1e-9223372036854775808",
    "'c'": lambda: "c",
    "decimal tuple": lambda: D(1).as_tuple(),
    "context": decimal.Context,
    "wide context": lambda: decimal.Context(prec=90_000, traps=[decimal.Inexact]),
    "precise context": lambda: decimal.Context(prec=200),
    "local context": decimal.localcontext,
    "date": lambda: datetime.date(2024, 1, 2),
    "time": lambda: datetime.time(1, 2),
    "datetime": lambda: datetime.datetime(2024, 1, 2),
    "local datetime": lambda: datetime.datetime(9000, 7, 2, tzinfo=zoneinfo.ZoneInfo("Europe/Berlin")),
    "timedelta": lambda: datetime.timedelta(hours=1),
    "datetime in another region": lambda: datetime.datetime(9000, 7, 2, tzinfo=zoneinfo.ZoneInfo("America/New_York")),
    "timezone": lambda: datetime.timezone(datetime.timedelta(hours=1)),
    "zone": lambda: zoneinfo.ZoneInfo("Europe/Berlin"),
    "tzinfo": lambda: type("Zone", (datetime.tzinfo,), {})(),
    "datetime in own zone": lambda: datetime.datetime(2024, 1, 2, tzinfo=OwnZone()),
    "own zone": lambda: construct("ProgramZone", OwnZone()),
    "struct_time": lambda: time.gmtime(0),
    "week": lambda: datetime.date(2024, 1, 2).isocalendar(),
    "program": lambda: construct("ProgramObject", "a"),
    "timer": lambda: construct("TimerObject", "a", 1),
    "pending timer": lambda: construct("PendingTimer", construct("TimerObject", "a", 1), {"function": "f"}),
    "webhook request": lambda: construct("WebhookRequest", {"method": "POST", "headers": {}, "query": "", "body": b"1"}),
    "growing string": lambda: construct("GrowingString", "a"),
    "program function": lambda: construct("ProgramFunction", "a", "a"),
    "host object": lambda: construct("HostObject", "a", " a ", {"a": 1}),
    "host method": lambda: construct("HostMethod", SMALL["host object"](), "a"),
    "open file": lambda: opened(b"a\nb"),
    "zone file": lambda: hidden("_files.open")("/usr/share/zoneinfo/Europe/Berlin", 0, 0, 0),
    "file": lambda: construct("FileNode"),
    "file system": lambda: construct("FileSystem"),
}


def opened(content):
    "A file that has no name any more, so that its memory is that of the sample."
    file = hidden("_files.open")("/tmp/sample", 0o1102, 0, 0)
    hidden("_files.remove")("/tmp/sample", False)
    file.write(content)
    file.seek(0, 0)
    return file


def existing(path):
    hidden("_files.open")(path, 0o101, 0, 0)
    return path


def absent(path):
    if mode := hidden("_files.mode_of")(path):
        hidden("_files.remove")(path, mode >> 12 == 4)
    return path


def seeded(source):
    source.seed(1)
    return source


# Each takes about n bytes to 2n bytes, unless it shares its parts.
LARGE = {
    "n": lambda n: n,
    "letters": lambda n: "a" * n,
    "almost letters": lambda n: "a" * (n // 2) + "b",
    "digits": lambda n: "1" * n,
    "spaces": lambda n: " " * n,
    "words": lambda n: "ab cd\n" * (n // 6),
    "titles": lambda n: "Ab " * (n // 3),
    "emoji": lambda n: "😀é" * (n // 3),
    "surrogates": lambda n: "\ud800" * n,
    "escapes": lambda n: "\\1\x80" * (n // 3),
    "fields": lambda n: "{0}%c" * (n // 5),
    "str subclass": lambda n: Text("a" * n),
    "bytes": lambda n: b"a" * n,
    "other bytes": lambda n: b"\xff" * n,
    "bytearray": lambda n: bytearray(b"a" * n),
    "memoryview": lambda n: memoryview(bytearray(n)),
    "array": lambda n: array.array("h", bytes(n)),
    "compressed": lambda n: zlib.compress(bytes(n)),
    "integer": lambda n: (1 << 4 * n) - 1,
    "negative integer": lambda n: -1 << 4 * n,
    "printable integer": lambda n: 10 ** min(n // 8, 4000),
    "list": lambda n: list(range(n // 8)),
    "floats": lambda n: [0.1] * (n // 8),
    "tuple": lambda n: (1,) * (n // 8),
    "pairs": lambda n: [(1, 1)] * (n // 8),
    "empty strings": lambda n: ("",) * (n // 8),
    "empty bytes": lambda n: (b"",) * (n // 8),
    "short strings": lambda n: ("b",) * (n // 8),
    "short bytes": lambda n: (b"b",) * (n // 8),
    "shared strings": lambda n: ("a" * (n // 2) + "b",) * (n // 256),
    "shared bytes": lambda n: (b"a" * (n // 2) + b"b",) * (n // 256),
    "shared lists": lambda n: [[0] * (n // 8)] * (n // 256),
    "shared integers": lambda n: [1 << n] * (n // 256),
    "integers as large as floats": lambda n: [2**1000 + 1] * (n // 8),
    "deep lists": lambda n, kind=deep(list): [kind()] * (n // 8),
    "method of a string": lambda n: ("a" * n + "b").upper,
    "references to the library": lambda n: [decimal.Context.create_decimal_from_float] * (n // 8),
    "record with computed fields": lambda n: assigned([f"{i:048}" for i in random.sample(range(1 << 30), 30)]),
    "classes": lambda n: (int,) * (n // 8),
    "deep list": lambda n: nested(min(n // 64, 2000), lambda inner: [inner]),
    "deep tuple": lambda n: nested(min(n // 64, 2000), lambda inner: (inner,)),
    "dict": lambda n: dict.fromkeys(range(n // 32)),
    "names": lambda n: {f"a{i}": 1 for i in range(n // 64)},
    "long key": lambda n: {"a" * n: "a" * n},
    "dict with holes": lambda n: with_holes(dict.fromkeys(range(n // 16)), n // 16),
    "set": lambda n: set(range(n // 32)),
    "frozenset": lambda n: frozenset(range(n // 32)),
    "set with holes": lambda n: with_holes(set(range(n // 16)), n // 16),
    "keys": lambda n: dict.fromkeys(range(n // 32)).keys(),
    "items": lambda n: dict.fromkeys(range(n // 32)).items(),
    "values": lambda n: dict.fromkeys(range(n // 32)).values(),
    "mappingproxy": lambda n: types.MappingProxyType(dict.fromkeys(range(n // 32))),
    "range": lambda n: range(n),
    "long range": lambda n: range(1 << n, 1 << n + 1, 3),
    "iterator": lambda n: iter(range(n // 8)),
    "zip": lambda n: zip(*[range(9)] * (n // 256)),
    "map": lambda n: map(max, *[range(9)] * (n // 256 + 2)),
    "deque": lambda n: collections.deque(range(n // 8)),
    "permutations": lambda n: itertools.permutations(range(n // 32), 2),
    "product": lambda n: itertools.product([1, 2], repeat=n // 64),
    "attrgetter": lambda n: operator.attrgetter(*["a"] * (n // 16)),
    "itemgetter": lambda n: operator.itemgetter(*[0] * (n // 16)),
    "instance": lambda n: filled(f"a{i}" for i in range(n // 64)),
    "instance with its own shape": lambda n: filled(random.sample("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ", 52)),
    "small instance with its own shape": lambda n: crowded(),
    "instance with new names": lambda n: filled(map(chr, random.sample(range(0x400, 0x4000), 52))),
    "received instance": lambda n: received(filled(f"{i:048}" for i in random.sample(range(1 << 30), 52))),
    "class": lambda n: type("A", (), {f"a{i}": 1 for i in range(n // 64)}),
    "exception": lambda n: ValueError("a" * n, *[1] * (n // 16)),
    "system error": lambda n: OSError("a" * n, "b" * n),
    "syntax error": lambda n: SyntaxError("a" * n, ("b" * n, 1, 1, "")),
    "unicode error": lambda n: UnicodeEncodeError("a" * n, "a", 0, 1, "b" * n),
    "raised often": lambda n: raised(min(n // 16, 8000)),
    "traceback": lambda n: raised(min(n // 16, 8000)).__traceback__,
    "cleared traceback": lambda n: raised(min(n // 16, 8000)).with_traceback(None),
    **{f"emptied {kind.__name__}": lambda n, kind=kind: emptied(kind(bytes(n // 16) if kind is bytearray else range(n // 16)))
       for kind in (list, set, bytearray, collections.deque)},
    "alias": lambda n: types.GenericAlias(list, (int,) * (n // 16)),
    "pattern": lambda n: re.compile("(?i)" + "(?=a)[ab]\\w" * (n // 256)),
    "match": lambda n: re.match("()" * (n // 256) + ".*", "a" * n),
    "pattern of different letters": lambda n: re.compile("".join(map(chr, random.sample(range(0x400, 0x530), min(n // 64, 300)))), re.I),
    "unprintable pattern": lambda n: re.compile("\u2028" * min(n // 16, 1000)),
    "unprintable match": lambda n: re.match(".*", "\u2028" * n),
    "finditer": lambda n: started(re.finditer("x|" + "(?=a)" * (n // 256), "xx")),
    "decimal": lambda n: D("7" * (n // 64)),
    "timezone": lambda n: datetime.timezone(datetime.timedelta(0), "a" * n),
    "program": lambda n: construct("ProgramObject", "a" * n),
    "open file": lambda n: opened(b"a" * n),
    "path": lambda n: "/tmp/.." * min(n // 8, 580),
}

# Valid arguments by position, for functions for which the search finds none, or none that does the real work.
CALLS = {
    "setattr": lambda: (Plain(), "a", 1),
    "_find_key": lambda: ({1: 1}, 1, 1, -1),
    "_set_item_at": lambda: ({1: 1}, 0, 1),
    "_add_hashed": lambda: ({}, 1, 1, 1),
    "_special": lambda: (1, "__abs__"),
    "_sort": lambda: ([2, 1], None, False),
    "_collect_first": lambda: (map(abs, [1, 2]), 3),
    "_add": lambda: (hidden("_new_total")(0), 1),
    "open": lambda: (open("/tmp/a", "w").name,),
    "_files.open": lambda: ("/tmp/a", 0o101, 0, 0),
    "_files.status": lambda: ("/tmp",),
    "_files.list": lambda: ("/usr/share/zoneinfo",),
    "_files.make_directory": lambda: (absent("/tmp/new"), 0, 0),
    "_files.remove": lambda: (existing("/tmp/a"), False),
    "_files.rename": lambda: (existing("/tmp/a"), "/tmp/b"),
    "_files.change": lambda: ("/tmp", 0, 0),
    "_files.change_directory": lambda: ("/tmp",),
    "_host_files.read": lambda: (existing("/tmp/a").encode(),),
    "_host_files.write": lambda: (b"/tmp/a", b"a", 0),
    "_host_files.delete": lambda: (existing("/tmp/a").encode(),),
    "_heapq.heappushpop": lambda: ([1], 2),
    "_heapq.heapify": lambda: ([1],),
    "_iridium_tasks.start": lambda: ("host.charge", (), {}, True),
    "_iridium_tasks.failed": lambda: (0, "task", ValueError(), [], False),
    "PendingTimer.__getattr__": lambda: (SMALL["pending timer"](), "function"),
    "iridium.start": lambda: (hidden("_module")("__main__"),),
    "iridium.watch": lambda: (SMALL["program"](), closure),
    "iridium.schedule": lambda: (closure, 1, "* * * * *"),
    "zlib.decompress": lambda: (zlib.compress(b"a"),),
    "hashlib.new": lambda: ("sha3_256",),
    "hashlib.pbkdf2_hmac": lambda: ("sha256", b"a", b"a", 20),
    "hashlib._continue_hash": lambda: (hashlib.md5(), b"a", 0, None),
    "_struct.calcsize": lambda: ("b",),
    "_struct.pack": lambda: ("9s", b"a"),
    "_struct.pack_into": lambda: ("b", bytearray(1), 0, 1),
    "_struct.unpack": lambda: ("b", b"a"),
    "_struct.unpack_from": lambda: ("b", b"a"),
    "_struct.iter_unpack": lambda: ("c", b"a"),
    "_records.bind": lambda: ("f", ("a",), {}, (1,), {}),
    "initializer.__new__": lambda: (hidden("_records.initializer"), ("a",), 1, {}, {}, False, None, {}),
    "cache_lookup.__new__": lambda: (hidden("_caching.cache_lookup"), {}, [0, 0], True, (len,) * 4),
    "_records.replace_fields": lambda: (Record(1), {"a": 2}),
    "record_fields.equal": lambda: (SMALL["record fields"](), Record(1), Record(1)),
    "record_fields.order": lambda: (SMALL["record fields"](), Record(1), Record(1), True),
    **dict.fromkeys(["record_fields.hash", "record_fields.repr"], lambda: (SMALL["record fields"](), Record(1))),
    "_records.replace_items": lambda: (Point(1, 2), Point._fields, {"x": 1}),
    "_keys_of": lambda: (operator.itemgetter(0), [[1]]),
    "_match_sequence": lambda: ([1], 1, True),
    "_match_mapping": lambda: ({"a": 1}, ("a",), False),
    "_match_class": lambda: (Record(1), Record, 1, ("b",)),
    "_csv_rows.split_row": lambda: ('a,"b"', ",", '"'),
    "_csv_rows.join_row": lambda: (["a", 1], ",", '"', "\n"),
    "_itertools.chain_containers": lambda: (([1], [2]),),
    "_itertools.flatten_containers": lambda: ([[1], [2]], len),
    "_lines.line_at": lambda: ("a\nb", 0, True),
    "_itertools.slice_container": lambda: ([1, 2], 1, None),
    "_itertools.pair_container": lambda: ([1, 2],),
    **{f"_bisect.{name}_{side}": lambda: ([1, 2], 1) for name in ("bisect", "insort") for side in ("left", "right")},
    "_json.loads": lambda: ("[1]",),
    "_json.read_at": lambda: ("1", 0),
    "unicodedata.lookup": lambda: ("SPACE",),
    "method.__getattr__": lambda: (Plain().method, "__name__"),
    "staticmethod.__getattr__": lambda: (staticmethod(closure), "__name__"),
    "classmethod.__getattr__": lambda: (classmethod(closure), "__name__"),
    "super.__new__": lambda: (super, int, 1),
    "generator.throw": lambda: (started(stubborn()), ValueError),
    "coroutine.throw": lambda: (waiting(), ValueError),
    "coroutine.__await__": lambda: (waiting(),),
    "async_generator.athrow": lambda: (async_generator(), StopAsyncIteration),
    "async_generator_asend.throw": lambda: (async_generator().__anext__(), StopAsyncIteration),
    "UnionType.__getitem__": lambda: (list[typing.TypeVar("T")] | int, int),
    "GenericAlias.__getitem__": lambda: (list[typing.TypeVar("T")], int),
    "GenericAlias.__getattr__": lambda: (list[int], "__name__"),
    "float.fromhex": lambda: (float, "0x1p3"),
    "bytes.fromhex": lambda: (bytes, "aa"),
    "bytearray.fromhex": lambda: (bytearray, "aa"),
    "memoryview.cast": lambda: (memoryview(b"ab"), "h"),
    "Array.__new__": lambda: (array.array, "i"),
    "_sort_part": lambda: ([2, 1], bytearray(8), bytearray(8), 0, 0, False),
    "_permute": lambda: ([1], bytearray(4)),
    "map.__new__": lambda: (map, abs, [1]),
    "date.fromisoformat": lambda: (datetime.date, "2024-01-02"),
    "datetime.fromisoformat": lambda: (datetime.datetime, "2024-01-02T03:04+01:00"),
    "time.fromisoformat": lambda: (datetime.time, "03:04"),
    "datetime.combine": lambda: (datetime.datetime, datetime.date.min, datetime.time.min),
    "ZoneInfo.__new__": lambda: (zoneinfo.ZoneInfo, "Europe/Berlin"),
    "tuple_factory.__new__": lambda: (hidden("_records.maker"), "P", ("x",), {}),
    "tuple_factory.__call__": lambda: (SMALL["tuple factory"](), Point, 1),
    "Decimal.__format__": lambda: (D(1), ".2f"),
    "Context.rounding=": lambda: (decimal.Context(), decimal.ROUND_UP),
    "JSONDecodeError.__new__": lambda: (json.JSONDecodeError, "a", "a", 0),
    "Random.setstate": lambda: (SMALL["random"](), SMALL["random"]().getstate()),
    "_get_name": lambda: ("len", False),
    "_set_name": lambda: ("swept", False, 1),
    "_parse": lambda: ("a = 1", "a"),
    "function.__code__=": lambda: (lambda: 0, (lambda: 1).__code__),
    "function.__new__": lambda: (type(unpack), unpack.__code__, globals()),
    "_compile": lambda: ("a = 1", "a", "exec"),
    "compile": lambda: ("a = 1", "a", "exec"),
    **dict.fromkeys(["eval", "exec"], lambda: ("1", {})),
    "double star": lambda: ({},),
    "except": lambda: (KeyError,),
    **dict.fromkeys(["unicodedata.normalize", "unicodedata.is_normalized"], lambda: ("NFKC", "a")),
    **dict.fromkeys(["hmac.new", "hmac.HMAC", "hmac.digest"], lambda: (b"a", b"a", "sha256")),
    **dict.fromkeys(
        ["binascii.a2b_base64"] + [f"_base64.{name}decode" for name in ("b64", "standard_b64", "urlsafe_b64", "b32", "b32hex", "b16")],
        lambda: (b"AAAAAAAA",)),
}

# Functions that raise an exception whatever they are given.
ALWAYS_RAISE = {
    "exit", "quit", "__import__", "_delete_name", "help", "breakpoint",
    "GenericAlias.__instancecheck__", "GenericAlias.__subclasscheck__", "memoryview.__delitem__",
    # Outside `iridium test`, where it only calls Python code.
    "iridium.testing.advance", "iridium.testing.ask", "iridium.testing.click", "iridium.testing.deliver", "iridium.testing.failures",
    "iridium.testing.report_nearly_full", "iridium.testing.set_settings", "iridium.testing.set_state",
    # The compiler replaces the calls that work.
    "iridium.setting",
    # They only call Python code, which a program without webhooks lacks.
    "WebhookRequest.headers", "WebhookRequest.query", "WebhookRequest.json", "WebhookRequest.form",
}


def unpack(a):
    first, *rest = a


def store(a, b, c):
    a[b] = c


def catch(a):
    try:
        raise KeyError
    except a:
        pass


# Instructions that do more than a few steps without calling a native function.
INSTRUCTIONS = {
    "+": lambda a, b: a + b,
    "==": lambda a, b: a == b,
    "<": lambda a, b: a < b,
    "is": lambda a, b: a is b,
    "in": lambda a, b: a in b,
    "index": lambda a, b: a[b],
    "store": store,
    "f-string": lambda a: f"{a}{a!r:9}",
    "list display": lambda a: [*a],
    "set display": lambda a: {*a},
    "dict display": lambda a: {**a},
    "key": lambda a: {a: 1},
    "star": lambda a: (lambda *rest: 1)(*a),
    "double star": lambda a: (lambda **rest: 1)(**a),
    "unpack": unpack,
    "dataclass": lambda a, b: Record(a, b=b),
    "named tuple": lambda a, b: Point(a, y=b),
    "cached call": lambda a: functools.lru_cache(lambda key: 1)(a),
    "except": catch,
}


def repeat(function, arguments, keywords, repetitions):
    for _ in range(repetitions):
        try:
            function(*arguments, **keywords)
        except BaseException:
            pass
    return False, None


def call(function, arguments, keywords, repetitions):
    "Calls, and uses what comes back, since an iterator does its work later. Returns the result, or the exception."
    if repetitions:
        return repeat(function, arguments, keywords, repetitions)
    try:
        result = function(*arguments, **keywords)
        if hasattr(type(result), "__next__"):
            next(result, None)
            next(result, None)
        return True, result
    except (StopIteration, StopAsyncIteration) as end:
        return True, end
    except BaseException as error:
        return False, error
