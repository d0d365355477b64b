# The parts of built-in functions and methods that call user code. Library/*.cs calls them by name.


def with_items(function, place, arguments):
    arguments = [*arguments]
    arguments[place] = [item for item in arguments[place]]
    return function(*arguments)


def with_second_items(function, first, source):
    return function(first, [item for item in source])


def with_index(function, place, arguments):
    arguments = [*arguments]
    key = arguments[place]
    if isinstance(key, slice):
        key = slice(*[part if part is None else int_by_method(part, "__index__") for part in (key.start, key.stop, key.step)])
    else:
        key = int_by_method(key, "__index__")
    arguments[place] = key
    return function(*arguments)


def has_all_of(view, items):
    return all(item in view for item in items)


def has_none_of(view, items):
    return not any(item in view for item in items)


def items_among(view, items):
    return {item for item in items if item in view}


def with_sets(name, left, right):
    return getattr({key for key in left}, name)({key for key in right})


# Instances of subclasses of immutable types, and numbers converted by special methods

def make_instance(call, arguments, cls):
    return _make_instance(cls, call(*arguments))


def int_by_method(value, method):
    found = _special(value, method)()
    if isinstance(found, int):
        return int(found)
    raise TypeError(f"{method} returned non-int (type {type(found).__name__})")


def as_index(value):
    return range(value).stop


def float_by_method(value, method):
    found = _special(value, method)()
    if isinstance(found, float) or method == "__index__":
        return float(found)
    raise TypeError(f"{type(value).__name__}.{method} returned non-float (type {type(found).__name__})")


def complex_by_method(value, method, imaginary):
    found = _special(value, method)()
    kind = {"__complex__": complex, "__float__": float, "__index__": int}[method]
    if not isinstance(found, kind):
        raise TypeError(f"{method} returned non-{kind.__name__} (type {type(found).__name__})")
    return complex(found) if imaginary is None else complex(found, imaginary)


def truth_of(value):
    return True if value else False


def length_by_method(method, value):
    found = method(value)
    if type(found) is int and 0 <= found <= 0x7FFF_FFFF:
        return found
    if not isinstance(found, int):
        found = as_index(found)
    if found < 0:
        raise ValueError("__len__() should return >= 0")
    if found >> 63:
        raise OverflowError("cannot fit 'int' into an index-sized integer")
    return int(found)


def divide_with_rest(left, right):
    for value, other, method in ((left, right, "__divmod__"), (right, left, "__rdivmod__")):
        if hasattr(type(value), method):
            found = _special(value, method)(other)
            if found is not NotImplemented:
                return found
    raise TypeError(f"unsupported operand type(s) for divmod(): '{type(left).__name__}' and '{type(right).__name__}'")


def power(base, exponent):
    return base ** exponent


def power_modulo(base, exponent, modulus):
    return _special(base, "__pow__")(exponent, modulus)


def repeat_by_index(left, right):
    if hasattr(left, "__index__"):
        left, right = right, left
    return left * int_by_method(right, "__index__")


def repeat_in_place(target, count):
    target[:] = target * count
    return target


def write_index(function, value):
    return function(int_by_method(value, "__index__"))


# Strings

def repr_by_method(value):
    text = _special(value, "__repr__")()
    if isinstance(text, str):
        return text
    raise TypeError(f"__repr__ returned non-string (type {type(text).__name__})")


def text_by_function(function, value, name):
    text = function(value)
    if type(text) is str or isinstance(text, str):
        return text
    raise TypeError(f"{name} returned non-string (type {type(text).__name__})")


def repr_by_parts(value):
    parts = _parts(value)
    for index in range(1, len(parts), 2):
        parts[index] = repr(parts[index])
    return "".join(parts)


def str_by_method(value):
    text = _special(value, "__str__")()
    if isinstance(text, str):
        return text
    raise TypeError(f"__str__ returned non-string (type {type(text).__name__})")


def format_by_method(value, specification):
    text = _special(value, "__format__")(specification)
    if isinstance(text, str):
        return text
    raise TypeError(f"__format__ must return a str, not {type(text).__name__}")


def ascii_by_program(value):
    text = repr(value)
    return text if str.isascii(text) else _to_ascii(text)


def print_by_program(values, separator, end):
    for place, value in enumerate(values):
        print(end=separator if place else "")
        print(end=str(value))
    print(end=end)


def print_to(file, values, separator, end, flush):
    first = True
    for value in values:
        if not first:
            file.write(separator)
        first = False
        file.write(str(value))
    file.write(end)
    if flush:
        file.flush()


def print_line_to(write, file, line):
    write(file, line)


def input_by_program(prompt):
    return input(str(prompt))


def prompt_and_read(prompt):
    print(end=prompt)
    return read_line()


def read_line():
    stream = getattr(_module("sys"), "stdin", None)
    if stream is None:
        line = _read_line()
    else:
        line = stream.readline()
        line = line.removesuffix("\n") if line else None
    if line is None:
        raise EOFError("EOF when reading a line")
    return line


def convert_text(value, conversion):
    if conversion == "r":
        return repr(value)
    if conversion == "a":
        return ascii(value)
    return str(value)


def fill_template(parts):
    for index in range(1, len(parts), 2):
        value, path, conversion, specification = parts[index]
        for is_attribute, name in path or ():
            value = getattr(value, name) if is_attribute else value[name]
        if conversion:
            value = convert_text(value, conversion)
        if isinstance(specification, list):
            specification = fill_template(specification)
        parts[index] = format(value, specification)
    return "".join(parts)


def fill_percent(parts):
    for index in range(1, len(parts), 2):
        field, kind, value, *keys = parts[index]
        for key in keys:
            value = value[key]
        if kind in "sra":
            value = convert_text(value, kind)
        elif kind in "diu":
            value = int(value)
        elif kind in "oxX":
            value = int_by_method(value, "__index__")
        elif kind in "eEfFgG":
            value = float(value)
        parts[index] = field % (value,)
    return "".join(parts)


def fill_percent_bytes(parts):
    for index in range(1, len(parts), 2):
        parts[index] = fill_percent(["", parts[index], ""])
    return bytes("".join(parts), "latin-1")


def bytearray_of_call(call, arguments, cls):
    return bytearray.__new__(cls, call(*arguments))


def pack_converted(function, head, values, kinds):
    return function(*head, *[value if kind is None else as_index(value) if kind is int else kind(value) for value, kind in zip(values, kinds)])


def bytes_from(cls, source):
    if hasattr(type(source), "__bytes__"):
        found = _special(source, "__bytes__")()
        if isinstance(found, bytes):
            return found if cls is bytes else cls(found)
        raise TypeError(f"__bytes__ returned non-bytes (type {type(found).__name__})")
    return cls(as_index(source) if hasattr(type(source), "__index__") else
               [item if type(item) is int else as_index(item) for item in source])


def translate_by_table(text, table):
    parts = []
    for character in text:
        try:
            found = table[ord(character)]
        except LookupError:
            found = character
        if isinstance(found, int):
            found = chr(found)
        if found is not None:
            parts.append(found)
    return "".join(parts)


# Iteration

def all_items(*sources):
    for source in sources:
        for item in source:
            if not item:
                return False
    return True


def any_item(*sources):
    for source in sources:
        for item in source:
            if item:
                return True
    return False


def choose_item(name, source, key, has_default, default):
    is_first = True
    best = best_key = None
    if name == "max":
        for item in source:
            item_key = item if key is None else key(item)
            if is_first or item_key > best_key:
                is_first, best, best_key = False, item, item_key
    else:
        for item in source:
            item_key = item if key is None else key(item)
            if is_first or item_key < best_key:
                is_first, best, best_key = False, item, item_key
    if not is_first:
        return best
    if has_default:
        return default
    raise ValueError(f"{name}() iterable argument is empty")


def sum_items(total, item, source):
    total = total + item
    for item in source:
        total = total + item
    return total


def sum_portions(source, total):
    total = _new_total(total)
    for item in source:
        total = total + item
    return _total(total)


def generator_of_type(cls, function, arguments):
    # Create the iterators immediately, not when the first item is requested.
    arguments = [*arguments]
    place = -1 if cls is map or cls is filter else 0
    if cls is map or cls is zip:
        arguments[place] = [opened(source) for source in arguments[place]]
    elif cls is not reversed:
        arguments[place] = opened(arguments[place])
    return _with_type(function(*arguments), cls)


def typed_generator(cls, function, first, second):
    return _with_type(function(first, second), cls)


def opened(source):
    iterator = iter(source)
    # A loop would call a user-defined iterator's __iter__ again.
    return iterator if type(getattr(type(iterator), "__next__", len)) is type(len) else _first_items(iterator, 1 << 62)


# Native code omits the "lasting_" prefix, which lets these survive an exception. See Generators.ResumablePrefix.

def lasting_enumerate_items(source, start):
    index = int(start)
    for item in source:
        yield index, item
        index += 1


def lasting_zip_items(sources, strict):
    if len(sources) == 2 and not strict:
        firsts, seconds = sources
        for first in firsts:
            for second in seconds:
                yield first, second
                break
            else:
                return
        return
    iterators = [iter(source) for source in sources]
    while True:
        row = []
        for iterator in iterators:
            try:
                row.append(next(iterator))
            except StopIteration:
                break
        else:
            yield tuple(row)
            continue
        if strict:
            check_ends(iterators, len(row))
        return


def check_ends(iterators, ended):
    if ended:
        others = "argument 1" if ended == 1 else f"arguments 1-{ended}"
        raise ValueError(f"zip() argument {ended + 1} is shorter than {others}")
    for place in range(1, len(iterators)):
        for item in iterators[place]:
            others = "argument 1" if place == 1 else f"arguments 1-{place}"
            raise ValueError(f"zip() argument {place + 1} is longer than {others}")


def lasting_map_items(function, sources):
    if len(sources) == 1:
        for item in sources[0]:
            yield function(item)
    else:
        for items in zip(*sources):
            yield function(*items)


def long_range_items(source):
    number = source.start
    while number < source.stop if source.step > 0 else number > source.stop:
        yield number
        number += source.step


def lasting_filter_items(function, source):
    for item in source:
        if item if function is None else function(item):
            yield item


def next_that_passes(function, item, source):
    while not (item if function is None else function(item)):
        item = next(source)
    return item


def reversed_items(source):
    for index in range(len(source) - 1, -1, -1):
        yield source[index]


# Sorting

def sorted_by_key(source, key, is_reversed):
    return _sort(list(source), key, is_reversed)


def sorted_by_calls(items, key, is_reversed):
    return _sort_by_keys(items, [key(item) for item in items], is_reversed)


def sort_in_steps(items, keys, is_reversed):
    """Sorts a long list in place. Returns False, with no change, if comparing the keys needs user code."""
    part = 4096  # StepwiseSort.PartLength
    count = list.__len__(keys)
    source, target = bytearray(4 * count), bytearray(4 * count)
    width = 0
    while width < count:
        for start in range(0, count, part):
            if not _sort_part(keys, source, target, width, start, is_reversed):
                return False
        source, target = target, source
        width = 2 * width or part
    _permute(items, source)
    return True


def sorted_in_steps(items, keys, is_reversed):
    return items if sort_in_steps(items, keys, is_reversed) else merge_sort(items, keys, is_reversed)


def list_sort_in_steps(target, is_reversed):
    if not sort_in_steps(target, target, is_reversed):
        list_sort(target, None, is_reversed)


def merge_sort(items, keys, is_reversed):
    """Sorts keys that have user-defined comparisons. Short lists are compared in CPython's order."""
    places = [*range(len(keys))]
    if is_reversed:
        places.reverse()
    runs = []
    start = 0
    while start < len(places):
        run = find_run(places, keys, start)
        start += len(run)
        while len(run) < 64 and start < len(places):
            insert_sorted(run, places[start], keys)
            start += 1
        runs.append(run)
    while len(runs) > 1:
        merged = [merge_runs(runs[index - 1], runs[index], keys) for index in range(1, len(runs), 2)]
        if len(runs) % 2:
            merged.append(runs[-1])
        runs = merged
    places = runs[0]
    if is_reversed:
        places.reverse()
    return [items[place] for place in places]


def insert_sorted(run, place, keys):
    key = keys[place]
    low = 0
    high = len(run)
    while low < high:
        middle = (low + high) // 2
        if key < keys[run[middle]]:
            high = middle
        else:
            low = middle + 1
    run.insert(low, place)


def find_run(places, keys, start):
    """Returns the longest ascending or descending run, in ascending order."""
    count = len(places)
    end = start + 1
    while end < count and not keys[places[end]] < keys[places[end - 1]]:
        end += 1
    run = places[start:end]
    if end == count or end - start > 1 and keys[run[0]] < keys[run[-1]]:
        return run
    # All keys were equal. Equal items keep their order while the rest is reversed.
    groups = [run, [places[end]]]
    end += 1
    while end < count:
        if keys[places[end]] < keys[places[end - 1]]:
            groups.append([places[end]])
        elif keys[places[end - 1]] < keys[places[end]]:
            break
        else:
            groups[-1].append(places[end])
        end += 1
    groups.reverse()
    run = [place for group in groups for place in group]
    while end < count and not keys[places[end]] < keys[run[-1]]:
        run.append(places[end])
        end += 1
    return run


def merge_runs(left, right, keys):
    right_key = keys[right[0]]
    if not right_key < keys[left[-1]]:
        return left + right
    left_key = keys[left[0]]
    left_end = len(left)
    right_end = len(right)
    merged = [0] * (left_end + right_end)
    place = first = second = 0
    while True:
        if right_key < left_key:
            merged[place] = right[second]
            place += 1
            second += 1
            if second == right_end:
                merged[place:] = left[first:]
                return merged
            right_key = keys[right[second]]
        else:
            merged[place] = left[first]
            place += 1
            first += 1
            if first == left_end:
                merged[place:] = right[second:]
                return merged
            left_key = keys[left[first]]


def list_sort(target, key, is_reversed):
    items = _swap_items(target, [])
    try:
        items = _sort(items, key, is_reversed)
    finally:
        added = _swap_items(target, items)
    if added:
        raise ValueError("list modified during sort")


# Lists and tuples whose items have user-defined comparisons

def list_extend(target, source, result):
    if type(target) is list:
        for item in source:
            target.append(item)
    else:
        for item in list.copy(source) if source is target else source:
            list.append(target, item)
    return result


def items_count(source, wanted):
    count = 0
    for item in source:
        if item is wanted or item == wanted:
            count += 1
    return count


def find_item(source, wanted, start, stop):
    index = start
    while index < stop and index < len(source):
        item = source[index]
        if item is wanted or item == wanted:
            return index
        index += 1
    return -1


def list_index(source, wanted, start, stop):
    index = find_item(source, wanted, start, stop)
    if index < 0:
        raise ValueError(f"{wanted!r} is not in list")
    return index


def tuple_index(source, wanted, start, stop):
    index = find_item(source, wanted, start, stop)
    if index < 0:
        raise ValueError("tuple.index(x): x not in tuple")
    return index


def list_remove(target, wanted):
    index = find_item(target, wanted, 0, len(target))
    if index < 0:
        raise ValueError("list.remove(x): x not in list")
    list.__delitem__(target, index)


def range_index(source, wanted):
    index = 0
    for number in source:
        if number == wanted:
            return index
        index += 1
    raise ValueError("sequence.index(x): x not in sequence")


def unequal_items(left, right):
    return not equal_items(left, right)


# Dicts and sets whose keys have user-defined hashing or equality

def dict_fill_named(call, arguments, target, named):
    result = call(*arguments)
    dict.update(target, named)
    return result


def dict_fill(target, source, result):
    if hasattr(source, "keys"):
        for key in source.keys():
            dict_set_item(target, key, source[key])
    else:
        index = 0
        is_dict = type(target) is dict
        for pair in source:
            if is_dict and type(pair) is tuple and len(pair) == 2:
                target[pair[0]] = pair[1]
                index += 1
                continue
            if not hasattr(pair, "__iter__") and not hasattr(pair, "__getitem__"):
                raise TypeError(f"cannot convert dictionary update sequence element #{index} to a sequence")
            pair = [item for item in pair]
            if len(pair) != 2:
                raise ValueError(f"dictionary update sequence element #{index} has length {len(pair)}; 2 is required")
            dict_set_item(target, pair[0], pair[1])
            index += 1
    return result


def dict_get(table, key, default):
    index = find_hashed(table, key, _hasher(key)(key))
    return default if index < 0 else _item_at(table, index)


def dict_setdefault(table, key, default):
    hashed = _hasher(key)(key)
    index = find_hashed(table, key, hashed)
    if index >= 0:
        return _item_at(table, index)
    _add_hashed(table, key, hashed, default)
    return default


def dict_pop(table, key, has_default, default):
    index = find_hashed(table, key, _hasher(key)(key))
    if index >= 0:
        item = _item_at(table, index)
        _remove_at(table, index)
        return item
    if has_default:
        return default
    raise KeyError(key)


def dict_from_keys(cls, keys, item):
    table = cls()
    for key in keys:
        table[key] = item
    return table


def view_contains(view, wanted):
    table = _dict_of(view)
    if type(view).__name__ == "dict_keys":
        return table_contains(table, wanted)
    index = find_hashed(table, wanted[0], hash(wanted[0]))
    return index >= 0 and (_item_at(table, index),) == wanted[1:]


def set_remove(table, key, must_exist):
    index = find_hashed(table, key, _hasher(key)(key))
    if index >= 0:
        _remove_at(table, index)
    elif must_exist:
        raise KeyError(key)


def set_add_all(table, source, result):
    for key in source:
        table.add(key)
    return result


def set_change(table, sources, adds, result):
    for source in sources:
        # A list gets here only if it has a key with user code, for which `add` is a detour.
        if adds and type(table) is set and type(source) is not list:
            for key in source:
                table.add(key)
        elif adds:
            set_update(table, source)
        else:
            if isinstance(source, (set, frozenset)) and len(source) >= len(table):
                source = [key for key in table if table_contains(source, key)]
            for key in source:
                set_remove(table, key, False)
    return result


def set_toggle(table, source, result):
    for key in set_like(set(), source):
        hashed = _hasher(key)(key)
        index = find_hashed(table, key, hashed)
        if index < 0:
            _add_hashed(table, key, hashed, None)
        else:
            _remove_at(table, index)
    return result


def set_replace(call, arguments, table, result):
    members = call(*arguments)
    table.clear()
    return set_change(table, (members,), True, result)


def set_like(table, keys):
    members = set()
    for key in keys:
        set_add(members, key)
    return frozenset(members) if isinstance(table, frozenset) else members


def table_of(keys):
    return keys if isinstance(keys, (set, frozenset)) or type(keys) is dict else set_like(set(), keys)


def set_union(left, right):
    return set_like(left, [*left] + [key for key in right])


def set_intersection(left, right):
    others = table_of(right)
    if len(others) < len(left) // 16:
        return set_like(left, [key for key in others if table_contains(left, key)])
    return set_like(left, [key for key in left if table_contains(others, key)])


def set_difference(left, right):
    others = table_of(right)
    return set_like(left, [key for key in left if not table_contains(others, key)])


def set_symmetric_difference(left, right):
    others = set_like(set(), right)
    return set_like(left, [key for key in left if not table_contains(others, key)] +
                    [key for key in others if not table_contains(left, key)])


def set_combine_all(table, others, method):
    combine = getattr(frozenset if isinstance(table, frozenset) else set, method)
    for other in others:
        table = combine(table, other)
    return table


def set_is_disjoint(table, other):
    if isinstance(other, (set, frozenset)) and len(other) > len(table):
        table, other = other, table
    for key in other:
        if table_contains(table, key):
            return False
    return True


def set_is_subset(table, other):
    others = table_of(other)
    for key in table:
        if not table_contains(others, key):
            return False
    return True


def set_is_superset(table, other):
    for key in other:
        if not table_contains(table, key):
            return False
    return True


# Generic types

def type_parameters(arguments):
    found = []
    for argument in arguments:
        if isinstance(argument, type):
            continue
        for parameter in getattr(argument, "__parameters__", (argument,)):
            if hasattr(parameter, "__typing_subst__") and parameter not in found:
                found.append(parameter)
    return tuple(found)


def alias_with(alias, arguments):
    if not alias.__parameters__:
        raise TypeError(f"{alias!r} is not a generic class")
    return alias.__parameters__[0]._filled(alias, arguments)


def with_digest_name(function, key, message, constructor):
    return function(key, message, str(constructor().name))
