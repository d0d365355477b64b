import argparse, asyncio, io, logging, os, queue, random, re, secrets, statistics, unittest, warnings
from datetime import datetime
from decimal import Decimal
from fractions import Fraction

print(ascii([b"\x80\xa1\xae".decode(name, "replace") for name in ("ISO-8859-7", "koi8-u", "cp1257", "macintosh", "latin9")]))
print(b"\xfe\xff\0a".decode("utf-16"), "é".encode("ascii", "namereplace"), ascii(b"\xed\xa0\x80".decode("utf8", "surrogatepass")))
print("é€\n".encode("raw-unicode-escape"), rb"\\u0041\u0041".decode("raw_unicode_escape"),
      b"\\N{COMMA}\\\n".decode("unicode_escape"))

data = bytearray(b"abcdef")
found = re.search(b"b.*", data)
data[:] = b"xyz"
print(found[0], re.error("wrong", "a\nb", 2), re.error("wrong").pos)

parser = argparse.ArgumentParser("shop", conflict_handler="resolve")
parser.add_argument("-h", "--host")
print(parser.parse_known_args(["-h", "a", "--"]), parser.format_usage())

# Secrets neither follow a seed nor disturb what does.
random.seed(1)
print(len(os.urandom(3)), random.random(), secrets.choice("a"), secrets.randbits(3) < 8)
print(random.SystemRandom(1).random() == random.SystemRandom(1).random())


@warnings.deprecated("too old")
class Old:
    def __init__(self, size): self.size = size


with warnings.catch_warnings(record=True, action="always") as seen:
    warnings.filterwarnings("ignore", module="elsewhere")
    print(isinstance(Old(1), Old), [(str(one.message), one.lineno) for one in seen])
with unittest.TestCase().assertLogs("shop") as logs:
    logging.getLogger("shop.cart").info("empty")
print(logs.output, logging.StreamHandler[io.StringIO].__origin__.__name__)

orders = queue.Queue()
orders.put(1)
orders.shutdown(immediate=True)
print(orders.qsize(), asyncio.Queue(2), repr(asyncio.Semaphore(2)).partition("[")[2])
print(round(statistics.NormalDist(2.4, 1.6).overlap(statistics.NormalDist(3.2, 2)), 12))
print(Decimal("１.٥"), f"{Fraction(-2, 3):*=6}", datetime.fromisoformat("2024-01-31🐍23:59"))
