"""Idioms for LinearWorkTests. Each takes CPython a time that is linear in n, or n log n, except `drain_a_set` and `oldest_value`."""
import array, bisect, collections, contextlib, contextvars, csv, functools, hashlib, heapq, html.parser, io, itertools, json, queue, random, re, struct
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
        x & i, i & x, x & (1 << 200)


def high_bits_of_a_huge_integer(n):
    x = (1 << 800 * n) - 1
    for i in range(n):
        x >> x.bit_length() - 8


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
