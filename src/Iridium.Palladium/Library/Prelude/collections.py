# The parts of deques, heaps and binary searches that call user-defined comparisons.


def deque_missing(value):
    raise ValueError(f"{value!r} is not in deque")


def deque_index(line, value, start, end):
    for place in range(start, min(end, len(line))):
        if line[place] is value or line[place] == value:
            return place
    raise ValueError(f"{value!r} is not in deque")


def deque_remove(line, value):
    for place in range(len(line)):
        if line[place] is value or line[place] == value:
            del line[place]
            return
    raise ValueError(f"{value!r} is not in deque")


def heap_rise(heap, top, place, result):
    item = heap[place]
    while place > top:
        parent = (place - 1) // 2
        if not item < heap[parent]:
            break
        heap[place] = heap[parent]
        heap[parent] = item
        place = parent
    return result


def heap_sink(heap, top, place, result):
    item = heap[place]
    size = len(heap)
    child = 2 * place + 1
    while child < size:
        if child + 1 < size and not heap[child] < heap[child + 1]:
            child += 1
        heap[place] = heap[child]
        heap[child] = item
        place = child
        child = 2 * place + 1
    return heap_rise(heap, top, place, result)


def heap_make(heap, top, place):
    heap_sink(heap, top, place, None)
    for top in range(top - 1, -1, -1):
        heap_sink(heap, top, top, None)


def heap_push_pop(heap, item):
    if heap[0] < item:
        first = heap[0]
        heap[0] = item
        return heap_sink(heap, 0, 0, first)
    return item


def bisect_items(items, item, low, high, key, is_right, inserts):
    wanted = key(item) if inserts and key is not None else item
    if high is None:
        high = len(items)
    while low < high:
        middle = (low + high) // 2
        found = items[middle] if key is None else key(items[middle])
        if wanted < found if is_right else not found < wanted:
            high = middle
        else:
            low = middle + 1
    if not inserts:
        return low
    items.insert(low, item)


def item_of(value, key):
    return value[key]


def items_of(value, keys):
    return tuple([value[key] for key in keys])


def advance_count(counter, number, step):
    return counter._replace_next(number + step)


def product_of_lists(product, iterables, repeat):
    return product(*[[item for item in iterable] for iterable in iterables], repeat=repeat)


def attributes_of(value, names, always_tuple):
    found = []
    for path in names:
        if "." not in path:
            found.append(getattr(value, path))
            continue
        item = value
        for name in path.split("."):
            item = getattr(item, name)
        found.append(item)
    return tuple(found) if always_tuple or len(found) > 1 else found[0]
