# The recipes from which serializers such as PyYAML rebuild the library's objects.
import collections, copy, datetime, decimal, enum, fractions, ipaddress, json, random, re, time, types, uuid, zoneinfo


class Color(enum.IntFlag):
    RED = 1
    BLUE = 2


class Ordered(collections.OrderedDict):
    pass


class Day(datetime.date):
    pass


def rebuilt(value):
    make, arguments, state, items, pairs = (*value.__reduce_ex__(2), None, None, None)[:5]
    result = make(*arguments)
    if state is not None:
        result.__setstate__(state) if hasattr(result, "__setstate__") else result.__dict__.update(state)
    for item in items or ():
        result.append(item)
    for key, item in pairs or ():
        result[key] = item
    return result


marked = Ordered(a=1)
marked.mark = 2
for value in [
    collections.Counter("aab"), collections.defaultdict(int, a=1), collections.defaultdict(), collections.OrderedDict(a=1), marked,
    collections.deque([1], 2), fractions.Fraction(1, 3), decimal.Decimal("1.5"), decimal.Decimal(1).as_tuple(), datetime.timedelta(1, 2),
    datetime.UTC, datetime.timezone(datetime.timedelta(hours=1), "X"), datetime.date(2020, 1, 2).isocalendar(), Color.RED | Color.BLUE, re.I,
    {1}, bytearray(b"\xff"), range(3), 1j, None, uuid.UUID(int=1), types.SimpleNamespace(a=1), list[int],
    ipaddress.ip_address("1.2.3.4"), ipaddress.ip_interface("1.2.3.4/24"), ipaddress.ip_network("::/64"), ipaddress.ip_interface("::1/64"),
]:
    make, *rest = value.__reduce_ex__(2)
    print(make.__name__, [list(part) if hasattr(part, "__next__") else part for part in rest], rebuilt(value) == value)

for value in [Day(2020, 1, 2), datetime.time(1, 2, tzinfo=datetime.UTC), zoneinfo.ZoneInfo("Europe/Berlin"), time.gmtime(0),
              decimal.Context(prec=3, traps=[decimal.Inexact]), json.JSONDecodeError("wrong", "text", 1)]:
    print(type(rebuilt(value)) is type(value), str(rebuilt(value)) == str(value))
print(rebuilt(random.Random(1)).random(), rebuilt([1].copy)(), copy.deepcopy(uuid.UUID(int=1)), ....__reduce__(), len.__reduce__())
try:
    (int | str).__reduce_ex__(2)
except TypeError as error:
    print(str(error).startswith("cannot pickle"))
