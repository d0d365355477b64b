"""The native paths of filter, chain and StringIO, and where they hand over to Python code."""
import io
import operator
from decimal import Decimal
from itertools import chain


class Flag:
    def __init__(self, value):
        self.value = value

    def __bool__(self):
        return 1 // self.value > 0


def drain(items):
    found = []
    while True:
        try:
            found.append(next(items))
        except StopIteration:
            return found
        except Exception as error:
            found.append(type(error).__name__)


print(list(filter(None, [0, 1, "", "a", [], [0], None])), type(filter(None, [])) is filter)
print(list(filter(None, [0] * 2500 + [1] + [0] * 1500)), next(filter(None, [0] * 1500), "none"))
print([getattr(one, "value", one) for one in drain(filter(None, [Flag(1), Flag(0), Flag(2), 3, Flag(2)]))])
print(drain(filter(str.isdigit, ["1", "a", 2, "3"])), list(filter(operator.itemgetter(0), [(0,), (1,), (Flag(2),)])))
print(list(filter(callable, [1, len])) == [len], list(filter(len, ["", "a", [], [1]])), list(zip(filter(None, "ab"), range(5))))

print(list(map(int, ["1", 2.5, Flag(1).value, Decimal(3), "4"])), sum(list(map(abs, range(-5000, 0)))))
print(list(map(next, [iter([1]), iter([]), iter([2])])), len(list(filter(None, [1, Flag(1), 0, Flag(2)]))))

parts = [[1, 2], (), "ab", {3: 4}, range(2)]
print(list(chain.from_iterable(parts)), list(chain.from_iterable([])), list(chain([1], (2, 3), "a")), list(enumerate(chain([1], [2]))))
print(drain(chain.from_iterable([[1], (n for n in (2, 3)), [4], 5, [6]])))
growing = [[1]]
for number in chain.from_iterable(growing):
    if number < 6:
        growing.append([number + 1] if number != 3 else iter([4]))
print(number, len(growing))
shared = iter([1, 2, 3])
print(list(chain(shared, shared)))

for newline in "\n", "", None, "\r", "\r\n":
    stream = io.StringIO("a\r\nb\r😀c\n\nd", newline=newline)
    print(list(stream), stream.readline(), stream.read(0), stream.tell())
    stream.seek(1)
    print([stream.readline(), stream.read(2), stream.readline(1), stream.readline(None), stream.read(99)])
    print("e\r", "\nf", 1, file=stream, sep="")
    stream.seek(3)
    stream.write("X")
    print([stream.readline(), stream.read(2), stream.getvalue()])
    stream.seek(50)
    print([stream.readline(), stream.read(0), stream.read(1), stream.tell()])
    stream.close()
    for action in stream.readline, stream.__next__, lambda: stream.read(0), lambda: print(1, file=stream):
        try:
            action()
        except ValueError as error:
            print(error)

stream = io.StringIO()
print(1, int, [2.5, None], file=stream, end="!")
stream.write = lambda text: print(repr(text))
print(1, 2, file=stream)
print(stream.getvalue())
