def with_float(function, place, arguments):
    arguments = [*arguments]
    arguments[place] = float(arguments[place])
    return function(*arguments)


def math_product(items, start):
    for item in items:
        start = start * item
    return start


def math_with_floats(function, is_spread, *lists):
    lists = [[*map(real_number, items)] for items in lists]
    return function(*lists[0] if is_spread else lists)


def real_number(value):
    if hasattr(value, "__float__") or hasattr(value, "__index__"):
        return float(value)
    raise TypeError(f"must be real number, not {type(value).__name__}")


def math_sum_of_products(left, right):
    return sum([one * other for one, other in zip(left, right)])
