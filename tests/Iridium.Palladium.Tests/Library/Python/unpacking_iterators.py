import itertools
from operator import attrgetter


class Number:
    def __init__(self, error=None):
        self.error = error

    def __int__(self):
        if self.error:
            raise self.error
        return 7

    @property
    def itself(self):
        return self


def unpack(source):
    """An assignment takes one item more than it has targets, and leaves the rest."""
    try:
        first, second = source
        print(first, second)
    except (ValueError, KeyError) as error:
        print(repr(error), list(itertools.islice(source, 2)))


for items in ["", "1", "12", "12345", "1x3"]:
    unpack(map(int, items))
# Native code takes the items until one of them needs the program's own code.
for place in range(3):
    for error in [None, StopIteration(), KeyError("k")]:
        for length in [2, 5]:
            unpack(map(int, [Number(error) if index == place else index for index in range(length)]))
unpack(map(abs, range(10 ** 15)))
unpack(filter(None, [0, 1, "", 2, None]))
unpack(filter(None, [0] * 5000 + [1, 2, 3, 4]))
unpack(itertools.chain.from_iterable([[1], (item for item in range(2, 6))]))
unpack(map(next, [(item for item in "a"), iter("b")]))
unpack(map(attrgetter("error", "itself.error"), [Number(1), Number(2)]))
