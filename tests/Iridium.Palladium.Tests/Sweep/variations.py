# Precedes each program of the mutation sweep. The test supplies vary(site, value), which returns the value or calls vary_value;
# vary_pick(count), a random number; vary_recent(), the values at the latest sites; and vary_note(value), which records a value for reports.
import re as vary_re

vary_kept = []


def vary_one(*choices):
    return choices[vary_pick(len(choices))]


def vary_integer(n):
    sign = vary_one(1, 1, -1)
    if vary_pick(3) == 0:
        return sign * vary_one(n, n // 16, n // 256, n * 16, 1000, 1, 0)
    if vary_pick(3) == 0:
        return sign * ((1 << vary_one(1000, 14_000, n // 16, n, 8 * n)) - vary_pick(2))
    return sign * ((1 << vary_one(31, 31, 32, 62, 63, 63, 64)) + vary_one(-2, -1, 0, 1))


def vary_piece(text, start):
    "A short part of the text, which keeps a repetition of it close to valid syntax."
    start += vary_pick(len(text) - start)
    return start, min(len(text), start + vary_one(1, 1, 2, 3, 4, 6, 9, 14))


def vary_text(text, n):
    kind = vary_pick(10) if text else 0
    if kind < 2:
        unit = vary_one("a", "a", "1", "0", " ", "\n", "é", "\xdf", "\u0301", "\ufdfa", "😀", "\ud800", "\x00", "a.", "a,", "\\", "(", "{}", "%s")
        at = vary_pick(len(text) + 1)
        return unit * n if kind == 0 else text[:at] + unit * n + text[at:]
    if kind < 4 and (numbers := [found.span() for found in vary_re.finditer("[0-9]+", text[:200])]):
        start, end = vary_one(*numbers)
        number = vary_integer(n)
        return text[:start] + (str(number) if abs(number) < 1 << 70 else "9" * n) + text[end:]
    if kind == 4:
        return text * (n // len(text) + 1)
    start, end = vary_piece(text, 0)
    count = n // (end - start) // vary_one(1, 1, 16)
    if kind < 8 or end == len(text):
        return text[:start] + text[start:end] * count + text[end:]
    # Two pieces that are repeated equally often make deep nesting.
    second, last = vary_piece(text, end)
    return text[:start] + text[start:end] * count + text[end:second] + text[second:last] * count + text[last:]


def vary_items(items, n):
    items = items or [vary_one(1, "a", None)]
    kind, at, count = vary_pick(5), vary_pick(len(items)), n // 16 // vary_one(1, 16)
    if kind == 0:
        return items * (count // len(items) + 1)
    if kind == 1:
        return items + list(map(str, range(count)) if type(items[0]) is str else range(count))
    items[at] = vary_like(items[at], n)
    # Many references to one large object.
    return items if kind == 2 else items[:at] + [items[at]] * count + items[at + 1:]


def vary_nested(value):
    wrap = vary_one(lambda a: [a], lambda a: (a,), lambda a: {"a": a}, lambda a: (a, a), lambda a: [a, a], lambda a: ValueError(a, a), lambda a: slice(a, a))
    for _ in range(vary_one(22, 60, 450, 1200)):
        value = wrap(value)
    return value


def vary_hook(base, value):
    "An instance of a subclass whose special methods keep their arguments, and resize the containers that the operation may be using."
    victims, effect = vary_recent(), vary_pick(3)

    def disturb(self, *arguments):
        vary_kept.append(arguments)
        for victim in victims:
            if type(victim) in (list, bytearray, dict, set) and effect == 0:
                victim.clear()
            elif type(victim) in (list, bytearray) and effect == 1 and len(victim) < 500:
                victim.extend(range(40))
            elif type(victim) in (dict, set) and effect == 1 and len(victim) < 500:
                victim.update(dict.fromkeys(range(len(victim), len(victim) + 40)))

    results = {
        "__hash__": 1, "__index__": 1, "__len__": 1, "__float__": 0.5, "__eq__": vary_pick(2) == 0, "__lt__": True, "__gt__": False, "__bool__": True,
        "__repr__": "a", "__str__": "a", "__format__": "a", "__getitem__": value, "__call__": value, "__missing__": value}
    members = {name: lambda self, *rest, result=result, **named: disturb(self, *rest) or result for name, result in results.items() if vary_pick(2)}
    kind = type("Hook", (base,), members)
    return kind() if base is object else kind(value)


def vary_fields(value, n):
    "Assigns to some attributes."
    names = dir(value) + ["__name__", "__qualname__", "__module__", "__doc__", "__notes__", "args", "name"]
    names = [name for name in names if not callable(getattr(type(value), name, None))]
    for _ in range(vary_one(1, 3, 12)):
        name = vary_one(*names)
        try:
            setattr(value, name, vary_like(getattr(value, name, "a"), n, depth=1) if vary_pick(2) else "a" * n)
        except Exception:
            pass
    vary_use(value)
    return value


def vary_like(value, n, depth=0):
    "A value of the same type, so that it passes the checks that the original passes."
    kind = type(value)
    if kind is str:
        return vary_text(value, n)
    if kind in (bytes, bytearray):
        return kind(vary_text(value.decode("latin-1"), n).encode("latin-1", "replace"))
    if kind is int:
        return vary_integer(n)
    if kind is float:
        return vary_one(1e308, -1e308, 5e-324, 1e18, 2.0**63, -2.0**63, float("inf"), float("nan"), float(n), vary_integer(n))
    if kind in (list, tuple, set, frozenset):
        return kind(vary_items(list(value), n))
    if kind is dict:
        keys, items = list(value) or ["a"], list(value.values()) or [1]
        return {**dict.fromkeys(vary_items(keys, n), vary_like(items[0], n) if vary_pick(2) else items[0]), **(value if vary_pick(2) else {})}
    if kind is range:
        return range(vary_one(0, vary_integer(n)), vary_integer(n), vary_one(1, -1, vary_integer(n)))
    return vary_like(vary_one("a", 1, [1]), n) if value is None or kind is bool or depth else vary_fields(value, n)


def vary_value(value, n):
    kind, base = vary_pick(20), type(value)
    if base not in (str, bytes, bytearray, int, float, list, tuple, dict, set, frozenset):
        base = object
    if kind == 0:
        value = vary_nested(value)
    elif kind < 3:
        value = vary_hook(vary_one(base, object), value)
    elif kind == 3 and base is not object:
        value = type("Subclass", (base,), {})(vary_like(value, n))
    elif kind == 4 and base in (list, tuple):
        value = base([*value, vary_hook(object, 1), *value])
    elif kind == 5:
        value = vary_like(vary_one("a", b"a", 1, 0.5, [value], (value,), {"a": value}, {1}, range(1)), n)
    else:
        value = vary_like(value, n)
    return vary_note(value)


def vary_use(value):
    "Much of an object's work is only done when it is used."
    vary_kept.append(value)
    for use in (repr, str, hash, next, len, int, lambda a: a == a, lambda a: a < a, lambda a: a * a, lambda a: format(a, "9"), lambda a: a.missing, lambda a: a(1, 2, x=3)):
        try:
            vary_kept.append(use(value))
        except Exception as error:
            vary_kept.append(error)


def vary_evaluate(expression):
    try:
        result = expression()
    except Exception as error:
        result = error
    vary_use(result)


