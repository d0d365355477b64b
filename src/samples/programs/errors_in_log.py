"""Counts the most frequent errors in a log on standard input, or in a built-in example."""
import re
import sys
from collections import Counter

LINE = re.compile(r"(?P<time>\S+) (?P<level>[A-Z]+) (?P<where>[\w.]+): (?P<text>.*)")

EXAMPLE = """\
12:00:01 INFO shop.orders: order 17 accepted
12:00:02 ERROR shop.mail: no answer from 10.0.0.7
12:00:09 ERROR shop.mail: no answer from 10.0.0.8
12:01:30 ERROR shop.stock: lamp is sold out
not a line of this log
"""


def count_errors(lines):
    found = Counter()
    for line in lines:
        match LINE.match(line):
            case None:
                continue
            case entry if entry["level"] == "ERROR":
                found[entry["where"], re.sub(r"\d+(\.\d+)*", "N", entry["text"])] += 1
    return found


if __name__ == "__main__":
    lines = sys.stdin if "-" in sys.argv else EXAMPLE.splitlines()
    for (where, text), count in count_errors(lines).most_common():
        print(f"{count} x {where}: {text}")

# prints:
# 2 x shop.mail: no answer from N
# 1 x shop.stock: lamp is sold out
