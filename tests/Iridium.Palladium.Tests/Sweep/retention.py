# The retention sweep's drivers and operands, and what the cases of instructions.txt use. This file continues samples.py.
#
# A driver's name begins with keep_. It stores what it gets in the list `results`, and must itself allocate nothing: any charge of its own
# would hide as many bytes that an operation does not pay for.


def keep_calls(results, callees, rows, keywords):
    i = 0
    while i < len(results):
        f, row, count = callees[i], rows[i], len(rows[i])
        try:
            if keywords[i]: results[i] = f(*row, **keywords[i])
            elif count == 0: results[i] = f()
            elif count == 1: results[i] = f(row[0])
            elif count == 2: results[i] = f(row[0], row[1])
            elif count == 3: results[i] = f(row[0], row[1], row[2])
            elif count == 4: results[i] = f(row[0], row[1], row[2], row[3])
            else: results[i] = f(*row)
        except BaseException as error:
            results[i] = error
        i += 1


def keep_steps(results, iterators):
    i = 0
    while i < len(results):
        try:
            for results[i] in iterators[i]:
                break
        except BaseException as error:
            results[i] = error
        i += 1


def keep_keys(results, key, items):
    "A sort holds this list while it compares."
    results[0] = hidden_keys_of(key, items)


hidden_keys_of = hidden("_keys_of")
serial = itertools.count(10**17)

# Strings of one Latin-1 character and constants are shared, so these operands make results that are not. The serial ones are new keys.
OPERANDS = {
    "serial integer": lambda: next(serial),
    "serial string": lambda: f"{next(serial)}",
    "1000": lambda: 1000,
    "2**100": lambda: 2**100,
    "1e300": lambda: 1e300,
    "'Āb cd'": lambda: "Āb cd",
    "b'ab cd'": lambda: b"ab cd",
    "full list": lambda: ["ab", "cd", "ef", "gh"],
    "pairs": lambda: (("ab", 1), ("cd", 2)),
    "dict": lambda: {"ab": 1, "cd": 2},
    "set": lambda: {"ab", "cd"},
    "object": lambda: Operand(1),
    "ended iterator": lambda: Stopping(),
}

# Arguments that make a function call back into the program, and large ones that it might copy before it does.
HOOKED = {
    "hook": lambda n: Hook(),
    "list with a hook": lambda n: [Hook(), *range(n // 8)],
    "tuple with a hook": lambda n: (*range(n // 8), Hook()),
    "pairs with a hook": lambda n: [(Hook(), 1)] * (n // 8),
    "set with a hook": lambda n: {Hook(), *range(n // 8)},
    "frozenset with a hook": lambda n: frozenset([Hook(), *range(n // 8)]),
    "dict with a hook": lambda n: dict.fromkeys([Hook(), *range(n // 8)], Hook()),
    "deque with a hook": lambda n: collections.deque([Hook(), *range(n // 8)]),
    "letters": LARGE["letters"],
    "bytearray": LARGE["bytearray"],
}


def hook(result):
    "A special method in which the test measures. The test supplies checkpoint()."
    return lambda self, other=None, third=None: checkpoint() or result


class Hook:
    __hash__ = __index__ = __len__ = __call__ = __add__ = __radd__ = __mul__ = __rmul__ = hook(1)
    __eq__ = __lt__ = __gt__ = __bool__ = __contains__ = hook(False)
    __repr__ = __format__ = hook("a")
    __float__ = hook(0.5)

    def __iter__(self):
        yield checkpoint()


class Operand:
    def __init__(self, first, second=None):
        self.first = first

    def method(self, *rest):
        return rest

    @property
    def pair(self):
        return self, self

    def __matmul__(self, other):
        return self, other

    def __enter__(self):
        return self

    def __exit__(self, *error):
        pass


class Derived(Operand):
    def parent(self):
        return super()


class Failure(Exception):
    pass


class Table(dict):
    pass


def collect(*rest, **named):
    return rest or named


def collect_rest(*rest):
    return rest


def collect_named(**named):
    return named


def with_defaults(first, second=1, *, third=2):
    return first


def fail(error, depth):
    if depth: fail(error, depth - 1)
    raise error


def stop_in_generator():
    yield fail(StopIteration, 60)


class Stopping:
    "Its exception is never handled, and its traceback grows with each loop."

    def __init__(self):
        self.end = StopIteration()

    def __iter__(self):
        return self

    def __next__(self):
        raise self.end


def delegate(items):
    yield from items


operand, derived, variable = Operand(1), Derived(1), None
bound_method, endless = operand.method, generator()
partial = functools.partial(collect_rest, 1)
