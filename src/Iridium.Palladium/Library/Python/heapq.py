from _heapq import heapify, heappop, heappush, heappushpop, heapreplace


def nlargest(n, iterable, key=None):
    items = list(iterable)
    return [max(items, key=key)] if n == 1 and items else sorted(items, key=key, reverse=True)[:max(n, 0)]


def nsmallest(n, iterable, key=None):
    items = list(iterable)
    return [min(items, key=key)] if n == 1 and items else sorted(items, key=key)[:max(n, 0)]


def merge(*iterables, key=None, reverse=False):
    """Keeps the head of each input in a heap. Ties go to the earlier input."""
    heads = []
    for iterable in iterables:
        source = iter(iterable)
        for item in source:
            heads.append([item if key is None else key(item), item, source])
            break
    while heads:
        best = heads[0]
        for head in heads:
            if best[0] < head[0] if reverse else head[0] < best[0]:
                best = head
        yield best[1]
        for item in best[2]:
            best[0] = item if key is None else key(item)
            best[1] = item
            break
        else:
            heads = [head for head in heads if head is not best]
