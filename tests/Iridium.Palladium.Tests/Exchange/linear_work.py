"""Idioms for LinearWorkTests. Each takes CPython a time that is linear in n, or n log n, except `drain_a_set` and `oldest_value`."""
import array, bisect, collections, contextlib, contextvars, csv, functools, hashlib, heapq, html.parser, io, itertools, json, queue, random, re, struct
import asyncio, codecs, dataclasses, difflib, enum, fractions, inspect, json.decoder, logging, reprlib, statistics, sys, typing, unittest, warnings
import weakref, zlib
from xml.etree import ElementTree


class Key:
    def __init__(self, number): self.number = number
    def __hash__(self): return self.number

    @staticmethod
    def guarded():
        try:
            yield
        finally:
            pass


class EqualKey(Key):
    __hash__ = Key.__hash__
    def __eq__(self, other): return self.number == other.number


def overwrite_text(n):
    f = io.StringIO("a" * 200 * n)
    for i in range(n):
        f.seek(7 * i)
        f.write("é")
        f.read(1)


def overwrite_bytes(n):
    f = io.BytesIO(b"a" * 200 * n)
    for i in range(n):
        f.seek(7 * i)
        f.write(b"b")
        f.read(1)


def patch_length_prefixes(n):
    f = io.BytesIO()
    for i in range(n):
        start = f.tell()
        f.write(bytes(200))
        f.seek(start)
        f.write(b"\1")
        f.seek(0, 2)


def read_behind_a_writer(n):
    f, place = io.StringIO(), 0
    for i in range(n):
        f.seek(0, 2)
        f.write("a" * 99 + "\n")
        f.seek(place)
        place += len(f.readline())


def truncate_in_steps(n):
    f = io.BytesIO(b"a" * 200 * n)
    for i in range(n):
        f.truncate(200 * (n - i))


def size_of_a_stream(n):
    f = io.BytesIO()
    for i in range(n):
        f.write(bytes(200))
        f.getbuffer().nbytes


def lines_that_end_in_returns(n):
    f = io.StringIO(("a" * 200 + "\r") * n, newline="")
    for i in range(n):
        f.readline()


def parts_of_a_long_line(n):
    f = io.BytesIO(b"a" * 400 * n)
    for i in range(n):
        f.readline(400)


def move_to_front(n):
    d = collections.OrderedDict.fromkeys(range(n))
    for i in range(n):
        d.move_to_end(i * 7 % n, last=False)


def move_to_both_ends(n):
    d = collections.OrderedDict.fromkeys(map(str, range(n)))
    for i in range(n):
        d.move_to_end(str(i), last=i % 2)
        next(iter(d))
        next(reversed(d))


def insert_in_front(n):
    d = collections.OrderedDict()
    for i in range(n):
        d[i] = i
        d.move_to_end(i, last=False)


def long_string_as_key(n):
    key = "a" * 100 * n
    d = {key: 1}
    for i in range(n):
        d[key], hash(key), key in d, (key, i) in d


def long_bytes_as_key(n):
    key = b"a" * 100 * n
    d = {key: 1}
    for i in range(n):
        d[key]


def frozenset_as_key(n):
    key = frozenset(range(n))
    d = {key: 1}
    for i in range(n):
        d[key]


def frozenset_of_objects_as_key(n):
    key = frozenset(map(Key, range(n)))
    d = {key: 1}
    for i in range(n):
        d[key]


def nested_frozensets(n):
    number = frozenset()
    for i in range(n):
        number = frozenset([number, i])


def test_a_long_string(n):
    s = "aA" * 100 * n
    for i in range(n):
        s.isascii(), s.islower(), s.isupper(), s.istitle(), s.isdigit()


def test_long_bytes(n):
    b = b"\xffaA" * 100 * n
    for i in range(n):
        b.isascii(), b.islower(), b.isupper(), b.istitle(), b.isalnum(), b.isspace()


def strip_long_bytes(n):
    b = b"a" * 100 * n
    for i in range(n):
        b.strip(), b.lstrip(b"x"), b.rstrip(), b.removeprefix(b"x"), b.removesuffix(b"x"), b.ljust(9), b.zfill(9), b[:], b"" + b


def strip_a_long_string(n):
    s = "a" * 100 * n
    for i in range(n):
        s.strip(), s.lstrip("x"), s.removeprefix("x"), s.ljust(9), str(s), s[:], s + "", s * 1, s is s


def low_bits_of_a_huge_integer(n):
    x = (1 << 800 * n) - 1
    for i in range(n):
        x & i, i & x


def inspect_a_huge_integer(n):
    x = (1 << 800 * n) - 1
    for i in range(n):
        bool(x), x > 0, x == i, int(x), abs(x), +x, x.numerator


def resize_after_a_view(n):
    kept, b = [[] for _ in range(50 * n)], bytearray(1)
    for i in range(n):
        memoryview(b)[0]
        b.append(1)


def delete_suspended_generators(n):
    kept = [[] for _ in range(100 * n)]
    for i in range(n):
        if i % 10 == 0:
            g = Key.guarded()
            next(g)
            del g


def queue_in_a_deque(n):
    q = collections.deque(range(10 * n))
    for i in range(n):
        q.append(q.popleft())
        q.rotate(1)
        q.appendleft(q.pop())
        q[0], q[-1]


def bounded_deque(n):
    q = collections.deque(range(10 * n), 10 * n)
    for i in range(n):
        q.append(i)
        q.extendleft([i])
        next(iter(q))
        next(reversed(q))


def queue_module(n):
    q = queue.Queue()
    for i in range(n):
        q.put(i)
        q.put(i)
        q.get()
        q.qsize()


def stack_in_a_list(n):
    a = [0] * 50 * n
    for i in range(n):
        a.append(i)
        a.pop()
        a[-1:] = [1, 2]
        del a[-1:]
        a += [1]
        a.insert(-1, 1)
        a[i:i + 1] = [1]


def lru_in_a_dict(n):
    d = dict.fromkeys(range(n))
    for i in range(n):
        del d[next(iter(d))]
        d[n + i] = d.pop(n + i - 1, None)
        d[-i - 1] = i


def lru_in_an_ordered_dict(n):
    d = collections.OrderedDict.fromkeys(range(n))
    for i in range(n):
        d[n + i] = i
        d.move_to_end(n + i // 2)
        d.popitem(last=False)


def lru_cache(n):
    f = functools.lru_cache(n // 2)(abs)
    for i in range(n):
        f(i)
        f(i // 2)
        f.cache_info()


def newest_entry(n):
    d = dict.fromkeys(range(20 * n))
    for i in range(n):
        next(reversed(d.items()))
        d.popitem()
        d[-i] = i
        d.popitem()


def oldest_value(n):
    d = dict.fromkeys(range(20 * n))
    for i in range(n):
        for _ in range(20):
            next(iter(d.values()))
            del d[next(iter(d.keys()))]


def drain_a_set(n):
    s = set(range(n))
    for i in range(n):
        s.add(n + s.pop())
        s.discard(next(iter(s)))
        s.add(-i - 1)


def small_and_large_sets(n):
    s = set(range(n))
    for i in range(n):
        s -= {i}
        s |= {-i}
        {1} & s, {1} - s, s.isdisjoint([1]), s.issuperset([1]), {1} <= s, s.intersection([1])


def small_and_large_views(n):
    d = dict.fromkeys(range(n))
    for i in range(n):
        d.keys() & {1}, (1, None) in d.items(), d.items() & {(1, None)}, len(d.values())
        {1: None}.items() <= d.items(), d.keys() == {1}, d.keys() <= {1}, d.keys() > {1}, d.keys() & [1], d.keys().isdisjoint([1])
        d |= {i: 1}


def counter(n):
    c = collections.Counter(range(n))
    for i in range(n):
        c.update([i])
        c.subtract([i])
        c[-i] += 1


def chain_map(n):
    m = collections.ChainMap({}, dict.fromkeys(range(n)))
    for i in range(n):
        m[i], i in m, m.get(-1), bool(m)
        m.new_child()[i] = 1


def heap(n):
    h = list(range(n))
    for i in range(n):
        heapq.heappush(h, heapq.heappop(h) + n)
        heapq.heapreplace(h, i)
        heapq.heappushpop(h, i)


def bisect_and_append(n):
    a = list(range(50 * n))
    for i in range(n):
        bisect.bisect(a, i)
        bisect.bisect_left(a, i, key=abs)
        bisect.insort(a, 50 * n + i)


def build_a_string(n):
    s = ""
    for i in range(n):
        s += f"{i:100}"
        len(s)


def build_a_bytearray(n):
    b = bytearray()
    for i in range(n):
        b += b"a" * 200
        b.extend(b"b")
        b.append(1)
        b.endswith(b"a")
        b[-2:]


def consume_a_bytearray(n):
    b = bytearray(b"a" * 199 + b"\n") * n
    for i in range(n):
        end = b.find(b"\n")
        bytes(b[:end])
        del b[:end + 1]


def consume_a_view(n):
    m = memoryview(bytes(200 * n))
    for i in range(n):
        bytes(m[:4])
        m = m[200:]


def scan_a_string(n):
    s = "😀a," * 50 * n
    for i in range(n):
        s[i], s[i:i + 2], s.find(",", i), s.startswith("a", i), s.count("a", i, i + 9), s.rfind(","), "," in s


def scan_bytes(n):
    b = b"ab," * 100 * n
    for i in range(n):
        b[i], b[i:i + 2], b.find(b",", i), b.startswith(b"a", i), b.count(b"a", i, i + 9), b.rindex(b","), 97 in b


def match_at_a_position(n):
    p, s = re.compile(r"(\w)"), "aé😀 " * 50 * n
    for i in range(n):
        p.match(s, 4 * i).group(1), p.search(s, i).span(), p.fullmatch(s, i, i + 1)


def match_in_bytes(n):
    p, b = re.compile(rb"\w"), bytearray(b"a" * 200 * n)
    for i in range(n):
        p.match(b, i).group(), p.search(b, i).end()


def first_match_only(n):
    s = "ab " * 50 * n
    for i in range(n):
        re.match("a", s), re.search("b", s), re.search("^b", s), next(re.finditer("b", s))


def concatenated_json(n):
    decoder, s = json.JSONDecoder(), ("[1]" + " " * 197) * n
    for i in range(n):
        decoder.raw_decode(s, 200 * i)


def records_in_a_buffer(n):
    b = bytearray(200 * n)
    for i in range(n):
        struct.unpack_from("i", b, i)
        struct.pack_into("i", b, i, 1)
        b[i:i + 2] = b"ab"


def typed_array(n):
    a = array.array("i", range(50 * n))
    for i in range(n):
        a.append(1)
        a[i] = a[i + 1]
        a.extend([1])
        a.pop()
        a[i:i + 2]


def compare_long_sequences(n):
    a, b, c, d = [0] * 50 * n, [1] * 50 * n, b"a" * 200 * n, b"b" * 200 * n
    for i in range(n):
        a == b, a < b, 0 in a, a.index(0, i), a == [], c == d, c < d


def first_items(n):
    a, t = [0] * 50 * n, (0,) * 50 * n
    for i in range(n):
        next(reversed(a)), next(iter(t)), tuple(t), t[:], list(itertools.islice(a, 2)), next(zip(a, t)), all(a)


def first_true_item(n):
    a = [1] * 50 * n
    for i in range(n):
        any(a), next(filter(None, a)), next(enumerate(a)), next(map(abs, a)), next(itertools.chain(a, a))


def lagging_tee(n):
    a, b = itertools.tee(range(10 * n))
    for i in range(n):
        next(a), next(a), next(b)


def random_items(n):
    a = [0] * 50 * n
    for i in range(n):
        random.choice(a), random.sample(a, 2), random.choices(a, k=2)


def long_range(n):
    r = range(50 * n)
    for i in range(n):
        i in r, r.index(i), r[i:], len(r), r.count(i), next(reversed(r))


def linked_tuples(n):
    chain = None
    for i in range(n):
        chain = (i, chain)
        len(chain)


def many_attributes(n):
    item = Key(0)
    for i in range(n):
        setattr(item, f"a{i}", i)
        getattr(item, f"a{i // 2}")
        vars(item)["a0"]


def raise_one_exception_again(n):
    error = ValueError()
    for i in range(n):
        with contextlib.suppress(ValueError):
            raise error


def incremental_digest(n):
    h, z = hashlib.sha256(), zlib.compressobj()
    for i in range(n):
        h.update(b"a" * 64)
        h.copy().digest()
        z.compress(b"a" * 20)


def write_csv(n):
    f = io.StringIO()
    writer = csv.writer(f)
    for i in range(n):
        writer.writerow([i, "a" * 100])
        f.tell()


def feed_html(n):
    parser = html.parser.HTMLParser()
    for i in range(n):
        parser.feed("<a>x")


def build_xml(n):
    root = ElementTree.Element("a")
    for i in range(n):
        ElementTree.SubElement(root, "b")
        root[-1], root.find("b"), len(root)


def context_variable(n):
    variable = contextvars.ContextVar("a")
    for i in range(n):
        variable.reset(variable.set(i))
        variable.set(i)


def weak_dictionary(n):
    kept, d = list(map(Key, range(n))), weakref.WeakValueDictionary()
    for i in range(n):
        d[i] = kept[i]
        d[i // 2], len(d)


def subtract_a_large_set(n):
    big, table, derived = set(range(n)), dict.fromkeys(range(n)), type("Derived", (set,), {})(range(n))
    for i in range(n):
        small = {i, -1}
        small -= big
        small.difference_update(big, derived)
        small.difference(table), small.difference(big, big), small.issubset(derived), small - table.keys()


def intersect_several_sets(n):
    big = set(range(n))
    for i in range(n):
        big.intersection({i}, [i])


def toggle_in_a_large_set(n):
    big = set(range(n))
    for i in range(n):
        big.symmetric_difference_update([i])
        big.symmetric_difference_update(key for key in [i])


def sets_of_objects_that_compare_themselves(n):
    big = set(map(EqualKey, range(n)))
    for i in range(n):
        small = {EqualKey(i)}
        small & big, big & small, small - big, small.issubset(big), small.isdisjoint(big), big.intersection(small, iter(small))
        big ^= small
        big ^= small
        {EqualKey(i)}.difference_update(big)


def first_key_decides(n):
    items, d, e = list(range(n)), dict.fromkeys(range(n)), dict.fromkeys(range(-1, n - 1))
    for i in range(n):
        {0}.isdisjoint(items), {1}.issuperset(range(n)), d.keys().isdisjoint(e.keys()), e.keys().__le__(d.keys())


def large_view_and_any_iterable(n):
    d = dict.fromkeys(range(n))
    for i in range(n):
        d.keys() & iter([i]), d.keys() & {i: 1}, d.items() & "a", d.keys().isdisjoint(range(2))


def hash_of_a_derived_frozenset(n):
    key = type("Derived", (frozenset,), {"__hash__": lambda self: frozenset.__hash__(self)})(range(n))
    for i in range(n):
        hash(key)


def match_after_a_longer_string(n):
    re.search("x", "word 😀 " * 10 * n)
    for match in re.finditer(r"\w+", "word 😀 " * n):
        pass


def match_several_strings_in_turn(n):
    p, a, b, c = re.compile(r"\w+"), "word 😀 " * n, "name 😀 " * n, "text 😀 " * n
    for first, second in zip(p.finditer(a), p.finditer(b)):
        p.match(c, first.start())


def match_pieces_of_a_string(n):
    for line in re.finditer(".+", ("😀" * 130 + "\n") * n):
        for _ in range(10):
            re.match("a", line[0])


def first_xml_element(n):
    root = ElementTree.Element("a")
    for i in range(n):
        ElementTree.SubElement(ElementTree.SubElement(root, "{n}b-c", id="1"), "d")
    for i in range(n // 10):
        root.find("{n}b-c"), root.findtext("*/d"), root.find(".//d"), root.find("*[@id='1']"), root.find(".[{n}b-c]"), next(root.iterfind("*"))


def wake_the_getters_of_a_queue(n):
    async def main():
        q = asyncio.Queue()
        tasks = [asyncio.create_task(q.get()) for _ in range(n)]
        await asyncio.sleep(0)
        for i in range(n):
            q.put_nowait(i)
        await asyncio.gather(*tasks)
    asyncio.run(main())


def release_a_semaphore_in_a_burst(n):
    async def main():
        semaphore = asyncio.Semaphore(0)
        tasks = [asyncio.create_task(semaphore.acquire()) for _ in range(2 * n)]
        await asyncio.sleep(0)
        for i in range(n):
            tasks[i].cancel()
        for i in range(n):
            semaphore.release()
        await asyncio.wait(tasks)
    asyncio.run(main())


def notify_one_at_a_time(n):
    async def wait(condition):
        async with condition:
            await condition.wait()

    async def main():
        condition = asyncio.Condition()
        tasks = [asyncio.create_task(wait(condition)) for _ in range(n)]
        await asyncio.sleep(0)
        async with condition:
            for i in range(n):
                condition.notify(1)
        await asyncio.gather(*tasks)
    asyncio.run(main())


def clean_up_tasks_in_turn(n):
    async def work(lock):
        try:
            await asyncio.Event().wait()
        finally:
            async with lock:
                await asyncio.sleep(0)

    async def main():
        lock = asyncio.Lock()
        for i in range(n):
            asyncio.create_task(work(lock))
        await asyncio.sleep(0)
    asyncio.run(main())


def ranked_correlation(n):
    statistics.correlation(range(n), [i * 7 % 100 for i in range(n)], method="ranked")


def write_many_columns(n):
    row = dict.fromkeys(map(str, range(n)), 1)
    csv.DictWriter(io.StringIO(), list(row)).writerow(row)


def read_many_quoted_columns(n):
    next(csv.reader([f'"{"a" * 100}",' * n], escapechar="\\"))


def sniff_without_a_delimiter(n):
    with contextlib.suppress(csv.Error):
        csv.Sniffer().sniff("a\nb\nc\n" * (n // 3))


def scan_json_strings(n):
    s = f'"{"a" * 98}"' * n
    for i in range(n):
        json.decoder.scanstring(s, 100 * i + 1)


def random_items_of_other_sequences(n):
    a = collections.deque(range(n))
    for i in range(n):
        random.sample(a, 2), random.choices(a, k=2)


def sample_with_counts(n):
    random.sample(range(n), n, counts=[2] * n)


def views_of_a_user_dict(n):
    d = collections.UserDict.fromkeys(range(n))
    for i in range(n):
        d.keys() & {i}, {i} - d.keys(), d.keys() <= {i}, None in d.values(), d.keys().isdisjoint(d)


def abstract_sets(n):
    kept = list(map(Key, range(n)))
    big, small = weakref.WeakSet(kept), weakref.WeakSet(kept[:1])
    big - big
    for i in range(n):
        small - big, big <= small, small >= big, big.isdisjoint(kept)


def small_and_large_counters(n):
    big, small = collections.Counter(range(n)), collections.Counter([1])
    for i in range(n):
        big <= small, big == small, small & big
        small &= big


def nearest_of_many_scopes(n):
    scopes = collections.ChainMap(*[{i: i} for i in range(n)])
    for i in range(n):
        0 in scopes


def large_enum(n):
    enum.Enum("Code", {f"A{i}": i for i in range(n)})


def large_literal(n):
    typing.Literal[tuple(range(n))]


def large_dataclass(n):
    dataclasses.make_dataclass("Row", [f"a{i}" for i in range(n)])


def many_loggers(n):
    for i in range(n):
        logging.getLogger(f"{n}.{i}.child"), logging.getLogger(f"{n}.{i}")


def repeat_a_warning_filter(n):
    for i in range(n):
        warnings.filterwarnings("ignore", "other")
        warnings.simplefilter("ignore", append=True)
        warnings.warn("this")


def compare_counts(n):
    unittest.TestCase().assertCountEqual(range(n), reversed(range(n)))


def long_docstring(n):
    inspect.cleandoc("  line\n" * n)


def read_a_long_line_in_parts(n):
    reader = codecs.getreader("utf-8")(io.BytesIO(b"a" * 200 * n))
    for i in range(n):
        reader.read(200)


def summarize_long_values(n):
    s, a = "a" * 100 * n, array.array("b", bytes(n))
    b = a[1:]
    for i in range(n):
        reprlib.repr(s), sys.getsizeof(s), a == b, difflib.get_close_matches("a", [s])


def small_steps_from_a_huge_fraction(n):
    x = fractions.Fraction(3, 5) ** (10 * n)
    for i in range(10):
        x + fractions.Fraction(1, 10), x * 2, x / 3, -x
