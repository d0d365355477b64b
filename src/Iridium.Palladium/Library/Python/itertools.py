# Errors that CPython raises immediately are raised immediately here too: a function validates, and a nested generator
# does the work. None uses `yield from` on its input, because that would close the program's generator when a loop over
# this one exits. Generators whose names begin with "lasting_" survive an exception, as CPython's iterators do.
from _itertools import chain_containers, flatten_containers, pair_container, slice_container
from _itertools import combinations, combinations_with_replacement, count, permutations, product, repeat


def _size(value):
    if (size := range(value).stop).bit_length() > 63:
        raise OverflowError("Python int too large to convert to C ssize_t")
    return size


def cycle(iterable, /):
    def items(source):
        seen = []
        for item in source:
            seen.append(item)
            yield item
        while seen:
            for item in seen:
                yield item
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


def _next_of_rest(rest):
    """Continues flatten_containers. At first, the list holds a part and the iterator over the further ones."""
    if len(rest) > 1:
        rest[:] = [_chained(chain(rest[:1], rest[1]))]
    return next(rest[0])


def _chained_parts(iterable, /):
    native = chain_containers(iterable) if type(iterable) is tuple else flatten_containers(iterable, _next_of_rest)
    return native or _chained(iterable)


chain.from_iterable = _chained_parts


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
    if (n := _size(n)) < 1:
        raise ValueError("n must be at least one")

    def batches(items):
        batch = []
        for item in items:
            batch.append(item)
            if len(batch) == n:
                yield tuple(batch)
                batch.clear()
        if batch:
            if strict:
                raise ValueError("batched(): incomplete batch")
            yield tuple(batch)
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


def _first(source, left):
    if left:
        for item in source:
            yield item
            left -= 1
            if not left:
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


def _longest_pairs(firsts, seconds, filler):
    for first in firsts:
        for second in seconds:
            yield first, second
            break
        else:
            yield first, filler
            for first in firsts:
                yield first, filler
            return
    for second in seconds:
        yield filler, second


def zip_longest(*iterables, fillvalue=None):
    if len(iterables) == 2:
        return _longest_pairs(iter(iterables[0]), iter(iterables[1]), fillvalue)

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
    return _groups(iter(iterable), key)


def _groups(items, key):
    current = 0                                # the number of the group that `item` belongs to, or -1 at the end
    value = item = None

    def group(number):
        nonlocal value, item, current
        if current == number:
            yield item
        if current != number:                  # the outer iterator has advanced
            return
        for item in items:
            found = item if key is None else key(item)
            if found is not value and not value == found:
                value = found
                current += 1
                return
            yield item
            if current != number:
                return
        current = -1

    for item in items:
        value = item if key is None else key(item)
        while current >= 0:
            number = current
            yield value, group(number)
            if current == number:
                for _ in group(number):
                    pass
        return


def tee(iterable, n=2, /):
    """Each item stays in a linked list until the slowest iterator has consumed it."""
    if (n := _size(n)) < 0:
        raise ValueError("n must be >= 0")
    source = iter(iterable)

    def lasting_items(link):
        while True:
            if link[1] is None:
                for item in source:
                    link[0] = item
                    link[1] = [None, None]
                    break
                else:
                    return
            item = link[0]
            link = link[1]
            yield item
    link = [None, None]
    return tuple([lasting_items(link) for _ in range(n)])
