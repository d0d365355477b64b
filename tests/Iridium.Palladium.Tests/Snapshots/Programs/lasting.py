import decimal, hashlib
from zoneinfo import ZoneInfo

zone, salted, error = ZoneInfo("UTC"), hashlib.blake2b(salt=b"s", digest_size=4), NameError(name="x")
decimal.BasicContext.prec = 3
items = enumerate(filter(lambda number: 1 / number, [0, 1, 0, 2]))
for _ in range(5):
    try:
        print(next(items, None))
    except ZeroDivisionError:
        print("continues")
print(zone is ZoneInfo("UTC"), salted.hexdigest(), error.name, decimal.BasicContext.prec)
