"""Everyday operations. Each function that is marked `@operation` repeats one of them `count` times."""
import bisect
import collections
import contextlib
import copy
import csv
import dataclasses
import datetime
import decimal
import enum
import fractions
import functools
import hashlib
import heapq
import io
import itertools
import json
import math
import operator
import random
import re
import statistics

NAMES = ["ada", "brian", "carmen", "dmitri", "esther", "farid", "grace", "hiro", "ines", "jonas"]
AMOUNTS = [number * 53 % 97 for number in range(20)]
USER = {"id": 7, "name": "ada", "roles": ["admin", "billing"], "address": {"city": "Oslo", "zip": "0150"}, "active": True}
Row = collections.namedtuple("Row", "name city age")


class Level(enum.Enum):
    LOW = 0
    NORMAL = 1
    HIGH = 2


@dataclasses.dataclass(frozen=True, order=True)
class Money:
    amount: int
    currency: str


@dataclasses.dataclass
class Basket:
    owner: str
    items: list = dataclasses.field(default_factory=list)


class Shape:
    def area(self):
        return 0


class Square(Shape):
    def __init__(self, side):
        self.side = side

    @classmethod
    def unit(cls):
        return cls(1)

    @functools.cached_property
    def diagonal(self):
        return self.side * math.sqrt(2)

    def area(self):
        return self.side * self.side


class Circle(Shape):
    __slots__ = ("radius",)

    def __init__(self, radius):
        self.radius = radius

    def area(self):
        return math.pi * self.radius ** 2


def fee(amount, express=False):
    return amount // 50 + (5 if express else 0)


@functools.wraps(fee)
def logged_fee(*args, **kwargs):
    return fee(*args, **kwargs)


@functools.lru_cache
def cached_fee(amount, currency):
    return fee(amount), currency


@contextlib.contextmanager
def section():
    yield


def operation(function):
    return function


@operation
def add_and_compare_integers(count):
    total = 0
    for i in range(count):
        total = total + i if total < 10 ** 9 else 0


@operation
def compound_interest(count):
    for i in range(count):
        1000.0 * (1 + i % 7 / 100) ** 10


@operation
def call_with_keywords(count):
    for i in range(count):
        fee(i, express=True)


@operation
def call_decorated(count):
    for i in range(count):
        logged_fee(i)


@operation
def call_partial(count):
    express_fee = functools.partial(fee, express=True)
    for i in range(count):
        express_fee(i)


@operation
def call_overridden_method(count):
    shapes = [Shape(), Square(2), Circle(3)]
    for i in range(count):
        shapes[i % 3].area()


@operation
def call_class_method(count):
    for i in range(count):
        Square.unit()


@operation
def new_object_with_slots(count):
    for i in range(count):
        Circle(i)


@operation
def read_cached_property(count):
    square = Square(3)
    for i in range(count):
        square.diagonal


@operation
def get_attribute_by_name(count):
    square = Square(3)
    for i in range(count):
        getattr(square, "side") if hasattr(square, "side") else None


@operation
def cached_function(count):
    for i in range(count):
        cached_fee(i % 40, "EUR")


@operation
def dataclass_with_factory(count):
    for i in range(count):
        Basket("ada")


@operation
def frozen_dataclass_as_key(count):
    seen = {}
    for i in range(count):
        seen[Money(i % 50, "EUR")] = i


@operation
def dataclass_sort_10(count):
    prices = [Money(amount, "EUR") for amount in AMOUNTS[:10]]
    for i in range(count):
        sorted(prices)


@operation
def dataclass_asdict(count):
    basket = Basket("ada", [1, 2])
    for i in range(count):
        dataclasses.asdict(basket)


@operation
def dataclass_repr(count):
    price = Money(5, "EUR")
    for i in range(count):
        repr(price)


@operation
def namedtuple_by_keyword(count):
    for i in range(count):
        Row(name="ada", city="Oslo", age=i)


@operation
def namedtuple_replace(count):
    row = Row("ada", "Oslo", 36)
    for i in range(count):
        row._replace(age=i)._asdict()


@operation
def enum_by_value(count):
    for i in range(count):
        Level(i % 3).name


@operation
def enum_as_key(count):
    weights = {level: level.value for level in Level}
    for i in range(count):
        weights[Level.HIGH]


@operation
def dict_get_nested(count):
    for i in range(count):
        USER.get("address", {}).get("city")


@operation
def dict_merge(count):
    for i in range(count):
        USER | {"visits": i}


@operation
def dict_from_zip_10(count):
    for i in range(count):
        dict(zip(NAMES, AMOUNTS))


@operation
def dict_sorted_items_10(count):
    ages = dict(zip(NAMES, AMOUNTS))
    for i in range(count):
        sorted(ages.items(), key=operator.itemgetter(1))


@operation
def counter_increment(count):
    counts = collections.Counter()
    for i in range(count):
        counts[NAMES[i % 10]] += 1


@operation
def counter_update_10(count):
    counts = collections.Counter()
    for i in range(count):
        counts.update(NAMES)


@operation
def defaultdict_of_sets(count):
    for i in range(count):
        collections.defaultdict(set)[i].add(i)


@operation
def ordered_dict_as_cache(count):
    cache = collections.OrderedDict.fromkeys(NAMES)
    for i in range(count):
        cache.move_to_end(NAMES[i * 3 % 10])


@operation
def bounded_deque(count):
    window = collections.deque(maxlen=5)
    for i in range(count):
        window.append(i)
        sum(window)


@operation
def set_intersection_10(count):
    wanted = set(NAMES[::2])
    for i in range(count):
        wanted & set(NAMES)


@operation
def list_copy_and_reverse_20(count):
    for i in range(count):
        AMOUNTS.copy().reverse()


@operation
def star_unpacking_10(count):
    for i in range(count):
        first, *rest = NAMES


@operation
def map_filter_20(count):
    for i in range(count):
        list(map(str, filter(None, AMOUNTS)))


@operation
def reduce_20(count):
    for i in range(count):
        functools.reduce(operator.add, AMOUNTS)


@operation
def largest_3_of_20(count):
    for i in range(count):
        heapq.nlargest(3, AMOUNTS)


@operation
def insert_sorted_20(count):
    ordered = sorted(AMOUNTS)
    for i in range(count):
        bisect.insort(ordered, i % 90)
        ordered.pop()


@operation
def group_by_20(count):
    for i in range(count):
        [(key, len(list(group))) for key, group in itertools.groupby(AMOUNTS, lambda amount: amount > 40)]


@operation
def running_total_20(count):
    for i in range(count):
        list(itertools.accumulate(AMOUNTS))


@operation
def pairs_20(count):
    for i in range(count):
        [b - a for a, b in itertools.pairwise(AMOUNTS)]


@operation
def flatten_20(count):
    rows = [AMOUNTS[:8], AMOUNTS[8:]]
    for i in range(count):
        list(itertools.chain.from_iterable(rows))


@operation
def first_match_20(count):
    for i in range(count):
        next(amount for amount in AMOUNTS if amount > 80)


@operation
def mean_and_median_20(count):
    for i in range(count):
        statistics.mean(AMOUNTS), statistics.median(AMOUNTS)


@operation
def shallow_copy(count):
    square = Square(3)
    for i in range(count):
        copy.copy(USER), copy.copy(square)


@operation
def suppress_error(count):
    for i in range(count):
        with contextlib.suppress(KeyError):
            USER["phone"]


@operation
def generator_as_context(count):
    for i in range(count):
        with section():
            pass


@operation
def match_class(count):
    price = Money(5, "EUR")
    for i in range(count):
        match price:
            case Money(amount=0):
                pass
            case Money(amount, "EUR"):
                pass


@operation
def percent_format(count):
    for i in range(count):
        "%s owes %.2f" % (NAMES[2], i / 3)


@operation
def format_method(count):
    for i in range(count):
        "{name} has {0:,} points".format(i, name=NAMES[2])


@operation
def round_money(count):
    for i in range(count):
        round(i * 1.19, 2)


@operation
def pad_and_title(count):
    for i in range(count):
        NAMES[i % 10].title().ljust(12, ".")


@operation
def classify_characters_10(count):
    for i in range(count):
        [char for char in "Order #42!" if char.isalnum()]


@operation
def json_round_trip(count):
    for i in range(count):
        json.loads(json.dumps(USER, sort_keys=True))


@operation
def csv_line(count):
    for i in range(count):
        next(csv.reader(['17,"Lovelace, Ada",Oslo,36']))


@operation
def regex_search_groups(count):
    for i in range(count):
        re.search(r"(?P<year>\d{4})-(?P<month>\d\d)", "due on 2025-03-01").groupdict()


@operation
def date_parse_and_subtract(count):
    today = datetime.date(2025, 6, 1)
    for i in range(count):
        (today - datetime.date.fromisoformat("2025-03-01")).days


@operation
def date_format(count):
    moment = datetime.datetime(2025, 3, 1, 12)
    for i in range(count):
        moment.strftime("%d.%m.%Y %H:%M")


@operation
def decimal_from_text(count):
    limit = decimal.Decimal(100)
    for i in range(count):
        decimal.Decimal("19.99") + 5 > limit


@operation
def decimal_divide_and_format(count):
    total = decimal.Decimal("1234.50")
    for i in range(count):
        f"{total / 7:,.2f}"


@operation
def random_choice(count):
    rng = random.Random(1)
    for i in range(count):
        rng.choice(NAMES), rng.randint(1, 6)


@operation
def filter_by_truth_20(count):
    values = [number % 3 for number in range(20)]
    for i in range(count):
        list(filter(None, values))


@operation
def chain_of_lists_40(count):
    parts = [[1, 2, 3, 4]] * 5
    for i in range(count):
        list(itertools.chain(*parts)), list(itertools.chain.from_iterable(parts))


@operation
def text_stream_10(count):
    for i in range(count):
        stream = io.StringIO()
        for number in range(10):
            print("line", number, file=stream)
        stream.seek(0)
        while stream.readline():
            pass


@operation
def add_fractions(count):
    third = fractions.Fraction(1, 3)
    for i in range(count):
        third + fractions.Fraction(i, 7)


@operation
def catch_type_errors(count):
    table, items = {1: 2}, [1]
    for i in range(count):
        for action in lambda: table[items], lambda: i < None, lambda: items[str(i)]:
            try:
                action()
            except TypeError:
                pass


@operation
def catch_data_errors(count):
    zero = decimal.Decimal(0)
    for i in range(count):
        for action in b"\xff".decode, "{name}".format, lambda: 1 / zero:
            try:
                action()
            except (ValueError, KeyError, ArithmeticError):
                pass


@operation
def hash_text(count):
    for i in range(count):
        hashlib.sha256(NAMES[2].encode()).hexdigest()
