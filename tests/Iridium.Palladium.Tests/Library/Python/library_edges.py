# What scripts meet at the edges of modules, a line or two of each.
import asyncio, base64, calendar, collections, contextlib, csv, enum, fnmatch, functools, hashlib, html, io, itertools, json
import logging, random, string, sys
from urllib.parse import parse_qs, urljoin, urlparse


def attempt(action):
    try:
        return action()
    except Exception as error:
        return f"{type(error).__name__}: {error}"


numbers = (number for number in range(3))
for number in itertools.chain(numbers):
    break
print(list(numbers), collections.ChainMap({}, collections.Counter())["missing"], calendar.weekday(2024, 1, 1).name)
shown = functools.cache(repr)
print(shown(1), shown(1.0), html.unescape("&lpar;&check;&AMP"), fnmatch.translate("*a?[!0-9]*.py"),
      base64.urlsafe_b64decode("ab+/"))
print(attempt(lambda: json.loads("1", encoding="utf-8")), json.JSONDecodeError("odd", "", 5), attempt(lambda: hashlib.md5(None)))
print(urlparse(None).hostname, parse_qs(b"a=%FF"), urljoin("a", "b"), attempt(lambda: urlparse("http://[host]/")))
print(attempt(lambda: enum.verify(enum.CONTINUOUS)(enum.Enum("Gaps", {"A": 1, "B": 3}))), attempt(lambda: enum.Enum("E", "_a_")))
dialect = csv.Sniffer().sniff("1; 'a;b'; 2\n")
print(dialect.delimiter, dialect.quotechar, dialect.skipinitialspace, io.StringIO("a\nb", newline="\r\n").readlines(1))
print(string.Template("$a $b").safe_substitute(collections.defaultdict(int), a=1))
Point = collections.namedtuple("Point", "x y")
Point.__new__.__defaults__ = (0,)


class Loaded(random.Random):
    def randint(self, a, b): return b


class Loud(logging.Logger):
    def makeRecord(self, name, *rest): return super().makeRecord(name.upper(), *rest)


logging.setLoggerClass(Loud)
logging.basicConfig(stream=sys.stdout)
logging.getLogger("dice").error("%s %s", Loaded().randint(1, 6), Point(1))
with contextlib.suppress(KeyError):
    raise ExceptionGroup("all expected", [KeyError()])


async def cancelled_as_it_is_woken():
    lock = asyncio.Lock()
    await lock.acquire()
    first, second = [asyncio.create_task(lock.acquire()) for _ in range(2)]
    await asyncio.sleep(0)
    lock.release()
    first.cancel()
    return await second, asyncio.Queue[int]().qsize()


print(asyncio.run(cancelled_as_it_is_woken()))

import re
print(re.match("a+", "a" * 60))

import re
print([bool(re.match(f"(?i){pair[0]}", pair[1])) for pair in ("\xdf\u1e9e", "\u1e9e\xdf", "\u0390\u1fd3", "\u03b0\u1fe3", "\ufb06\ufb05")])
