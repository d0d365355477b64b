# What scripts print about differences, tasks, options and their own mistakes.
import argparse
import asyncio
import codecs
import collections
import datetime
import difflib
import logging
import sys

old, new = ["tea\t2 cups", "milk", "salt", "rye"], ["tea\t3 cup", "milk", "honey"]
print(list(difflib.ndiff(old, new)), list(difflib.restore(difflib.ndiff(old, new), 2)))
print(list(difflib.context_diff(old, new, "old", "new", n=0)))
print(sorted([4.5, float("nan"), 3.5, 2.5, float("nan"), 1.5]))
print(codecs.encode("Why?", "rot_13"), codecs.decode("6869", "hex"), codecs.encode(b"hi", "base64"), codecs.encode("é"))
print(ascii(codecs.decode(r"a\tb", "unicode_escape")), codecs.decode(codecs.BOM_UTF8 + b"a", "utf-8-sig"))
print(argparse.ArgumentParser().add_argument("--all", action="store_true"))

for mistake in (lambda: datetime.datetime.datetime, lambda: collections.defaultdict() + 1,
                lambda: logging.basicConfig(stream=sys.stdout, format="%(taskName)s %(message)s", levels=1)):
    try:
        mistake()
    except Exception as error:
        print(repr(error))
try:
    from . import sibling
except ImportError as error:
    print(error)


class Brief(logging.Logger):
    def log(self, text):
        self.error(text)


async def work():
    logging.getLogger("brief").log("within")


async def rest():
    task = asyncio.create_task(asyncio.sleep(0, 7), name="rest")
    await task
    print(repr(task).split()[:5], repr(task).split()[-1])

logging.setLoggerClass(Brief)
asyncio.run(work())
logging.error("outside")
asyncio.run(rest())
asyncio.run(work())
