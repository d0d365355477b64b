# Errors that CPython raises immediately are raised immediately here too: a function validates, and a nested generator
# does the work. None uses `yield from` on its input, because that would close the program's generator when a loop over
# this one exits. Generators whose names begin with "lasting_" survive an exception, as CPython's iterators do.
from _itertools import chain_containers, pair_container, slice_container
from _itertools import combinations, combinations_with_replacement, permutations, product


class count:
    def __init__(self, start=0, step=1):
        for number in (start, step):
            if not isinstance(number, (int, float, complex)) and not hasattr(number, "__float__"):
                raise TypeError("a number is required")
        self._next = int(start) if type(start) is bool else start
        self._step = step

    def __iter__(self):
        return self

    def __next__(self):
        number = self._next
        self._next = number + self._step
        return number

    def __repr__(self):
        if self._step == 1 and isinstance(self._step, int):
            return f"count({self._next!r})"
        return f"count({self._next!r}, {self._step!r})"


_forever = object()


def _count(value):
    if (count := range(value).stop).bit_length() > 63:
        raise OverflowError("Python int too large to convert to C ssize_t")
    return count


class repeat:
    def __init__(self, object, times=_forever):
        self._object = object
        self._left = None if times is _forever else max(_count(times), 0)

    def __iter__(self):
        return self

    def __next__(self):
        if self._left is not None:
            if self._left == 0:
                raise StopIteration
            self._left -= 1
        return self._object

    def __length_hint__(self):
        if self._left is None:
            raise TypeError("len() of unsized object")
        return self._left

    def __repr__(self):
        return f"repeat({self._object!r})" if self._left is None else f"repeat({self._object!r}, {self._left})"


def cycle(iterable, /):
    def items(source):
        seen = []
        for item in source:
            seen.append(item)
            yield item
        while seen:
            yield from seen
    return items(iter(iterable))


def chain(*iterables):
    return chain_containers(iterables) or _chained(iterables)


def _chained(iterable, /):
    part, source = (), iter(iterable)

    def lasting_items():
        nonlocal part, source
        while True:
            current = part
            for item in current:
                yield item
            if current is part:                # otherwise the exception came from the next part, which continues
                for part in source:
                    try:
                        part = iter(part)
                    except BaseException:
                        part = source = iter(())
                        raise
                    break
                else:
                    return
    return lasting_items()


chain.from_iterable = _chained


def accumulate(iterable, func=None, *, initial=None):
    def lasting_totals(items, total):
        if total is None:
            for total in items:
                break
            else:
                return
        yield total
        if func is None:
            for item in items:
                total = total + item
                yield total
        else:
            for item in items:
                total = func(total, item)
                yield total
    return lasting_totals(iter(iterable), initial)


def batched(iterable, n, *, strict=False):
    if (n := _count(n)) < 1:
        raise ValueError("n must be at least one")

    def batches(items):
        while batch := tuple(islice(items, n)):
            if strict and len(batch) != n:
                raise ValueError("batched(): incomplete batch")
            yield batch
    return batches(iter(iterable))


def compress(data, selectors):
    def lasting_items(pairs):
        for item, selected in pairs:
            if selected:
                yield item
    return lasting_items(zip(data, selectors))


def dropwhile(predicate, iterable, /):
    def lasting_rest(items):
        for item in items:
            if not predicate(item):
                yield item
                for item in items:
                    yield item
    return lasting_rest(iter(iterable))


def takewhile(predicate, iterable, /):
    def lasting_first(items):
        for item in items:
            if not predicate(item):
                return
            yield item
    return lasting_first(iter(iterable))


def filterfalse(function, iterable, /):
    def lasting_items(items):
        for item in items:
            if not (item if function is None else function(item)):
                yield item
    return lasting_items(iter(iterable))


def starmap(function, iterable, /):
    def lasting_results(rows):
        for arguments in rows:
            yield function(*arguments)
    return lasting_results(iter(iterable))


def pairwise(iterable, /):
    def pairs(items):
        for left in items:
            for right in items:
                yield left, right
                left = right
    return pair_container(iterable) or pairs(iter(iterable))


def _edge(value, name):
    if value is None:
        return None
    if not hasattr(value, "__index__") or not 0 <= (value := value.__index__()) < 1 << 63:
        raise ValueError(f"{name} for islice() must be None or an integer: 0 <= x <= sys.maxsize.")
    return value


def _first(source, count):
    if count:
        for item in source:
            yield item
            count -= 1
            if not count:
                return


def islice(iterable, *args):
    if len(args) == 1 and type(stop := args[0]) is int and 0 <= stop < 0x7FFF_FFFF_FFFF_FFFF:
        return slice_container(iterable, 0, stop) or _first(iter(iterable), stop)
    if not args or len(args) > 3:
        raise TypeError("islice expected at " + (f"most 4 arguments, got {len(args) + 1}" if args else
                                                 "least 2 arguments, got 1"))
    start, stop, step = (0, args[0], 1) if len(args) == 1 else (*args, 1)[:3]
    if len(args) == 1:
        stop = _edge(stop, "Stop argument")
    else:
        start = _edge(start, "Indices") or 0
        stop = _edge(stop, "Stop argument")
        stop = stop if stop is None else max(start, stop)
    step = 1 if step is None else step
    if not hasattr(step, "__index__") or (step := step.__index__()) < 1:
        raise ValueError("Step for islice() must be a positive integer or None.")

    def items(source, position, next_one):
        if stop is not None and position >= stop:
            return
        for item in source:
            if position == next_one:
                yield item
                next_one += step
            position += 1
            if position == stop:
                return
    return step == 1 and slice_container(iterable, start, stop) or items(iter(iterable), 0, start)


def zip_longest(*iterables, fillvalue=None):
    def rows(sources):
        running = len(sources)
        while True:
            row = []
            for position, source in enumerate(sources):
                item = fillvalue
                if source is not None:
                    for item in source:
                        break
                    else:
                        sources[position] = None
                        running -= 1
                        if not running:
                            return
                row.append(item)
            yield tuple(row)
    sources = [iter(iterable) for iterable in iterables]
    return rows(sources) if sources else iter(())


def groupby(iterable, key=None):
    def groups(items):
        current = object()                     # identifies the group that the outer iterator is at
        value = item = None

        def group(mine):
            nonlocal value, item, current
            while current is mine:
                yield item
                if current is not mine:        # the outer iterator has advanced
                    return
                for item in items:
                    found = item if key is None else key(item)
                    if found is not value and not value == found:
                        value = found
                        current = None
                    break
                else:
                    current = items            # the end

        for item in items:
            value = item if key is None else key(item)
            while current is not items:
                mine = current = object()
                yield value, group(mine)
                if current is mine:
                    for _ in group(mine):
                        pass
            return
    return groups(iter(iterable))


def tee(iterable, n=2, /):
    """Each item stays in a linked list until the slowest iterator has consumed it."""
    if (n := _count(n)) < 0:
        raise ValueError("n must be >= 0")
    source = iter(iterable)

    def lasting_items(link):
        while True:
            if not link:
                for item in source:
                    link += item, []
                    break
                else:
                    return
            item, link = link
            yield item
    link = []
    return tuple([lasting_items(link) for _ in range(n)])
