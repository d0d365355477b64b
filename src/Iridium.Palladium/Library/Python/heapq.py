from _heapq import heapify, heappop, heappush, heappushpop, heapreplace


def nlargest(n, iterable, key=None):
    items = list(iterable)
    return [max(items, key=key)] if n == 1 and items else sorted(items, key=key, reverse=True)[:max(n, 0)]


def nsmallest(n, iterable, key=None):
    items = list(iterable)
    return [min(items, key=key)] if n == 1 and items else sorted(items, key=key)[:max(n, 0)]


def merge(*iterables, key=None, reverse=False):
    """Ties go to the earlier input."""
    return _merge_descending(iterables, key) if reverse else _merge_ascending(iterables, key)


def _merge_ascending(iterables, key):
    heads = []
    for order, iterable in enumerate(iterables):
        source = iter(iterable)
        for item in source:
            heads.append((item if key is None else key(item), order, item, source))
            break
    heapify(heads)
    while heads:
        _, order, item, source = heads[0]
        yield item
        for item in source:
            heapreplace(heads, (item if key is None else key(item), order, item, source))
            break
        else:
            heappop(heads)


def _merge_descending(iterables, key):
    """Keeps the head of each input in a list whose last entry comes next."""
    heads = []
    for order, iterable in enumerate(iterables):
        _advance(heads, iter(iterable), order, key)
    while heads:
        _, order, item, source = heads.pop()
        yield item
        _advance(heads, source, order, key)


def _advance(heads, source, order, key):
    for item in source:
        rank = item if key is None else key(item)
        low, high = 0, len(heads)
        while low < high:
            middle = (low + high) // 2
            other = heads[middle]
            if order < other[1] if rank == other[0] else other[0] < rank:
                low = middle + 1
            else:
                high = middle
        heads.insert(low, (rank, order, item, source))
        return
