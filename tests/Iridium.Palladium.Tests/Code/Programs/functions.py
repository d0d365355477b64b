# Parameters, closures, and what is evaluated when.
def show(*values):
    print(*values)
    return values[-1]


def full(a, b=2, /, c=3, *rest, d, e=5, **more):
    return a, b, c, rest, d, e, more


print(full(1, d=4), full(1, 20, 30, 40, 50, d=4, e=6, z=7), full(*[1, 2], **{"d": 3, "c": 4}))
print(full(*"ab", *"cd", d=1, **{"x": 2}, **{"y": 3}))
for call in (lambda: full(), lambda: full(1), lambda: full(1, d=1, a=2), lambda: full(1, 2, c=3, d=4, **{"c": 5})):
    try:
        print(call())
    except TypeError as error:
        print(error)


def counter(start=0):
    def more(step=1):
        nonlocal start
        start += step
        return start

    def reset():
        nonlocal start
        del start

    return more, reset


more, reset = counter(5)
print(more(), more(10), counter()[0]())
reset()
try:
    more()
except NameError as error:
    print(error)

items = []


def remember(item, items=items):
    items.append(item)
    return items


print(remember(1), remember(2), items)
print([f() for f in [lambda: i for i in range(3)]], [f() for f in [lambda i=i: i for i in range(3)]])

values = {show("key"): show("value")}
values[show("index")] = show("assigned")
a = b = show("once")
x, (y, *z), values["new"] = 1, "pqr", 3
x, y = y, x
print(x, y, z, values, a, b)
print(show(1) < show(2) < show(2) < show("never"))
print(show(0) and show("no") or show("yes"), not show(""), show(1) if show([]) else show(2))
table = [[0, 1], [2, 3]]
table[show(1)][show(0)] += show(10)
table[0][1], table[0][0] = table[0]
print(table, (n := 3) + n, [last := m for m in range(4)], last)


def early():
    print("before")
    try:
        print(late)
    except UnboundLocalError as error:
        print(error)
    late = 1
    del late
    try:
        late
    except NameError as error:
        print(error)


early()
total = 10


def globals_and_locals():
    global total, made
    total += 1
    made = [total for total in range(2)]
    return total, made


print(globals_and_locals(), total, made)
print((lambda *a, k=1, **o: (a, k, o))(1, 2, k=3, o=4), (lambda: (yield))().__next__())
compose = lambda *functions: lambda value: [value := f(value) for f in functions][-1]
print(compose(str, len, lambda length: length * 2)(12345))


def twice(function):
    return lambda *arguments: (function(*arguments), function(*arguments))


def tagged(name):
    print("tag", name)
    return lambda function: lambda *arguments: f"<{name}>{function(*arguments)}</{name}>"


@tagged("b")
@twice
@tagged("i")
def text(value):
    return value


print(text("x"))
print(f"{1 + 1}{'a' 'b'!r:>6}{3.14159:.{2}f} {total = } {text.__name__!s} {{}} {[1, 2][0]:03}")

# A lone starred argument is iterated after the keywords are evaluated; one among others, before.
items = [1, 2, 3]
collect = lambda *a, **k: (a, k)
print(collect(*items, k=items.pop()), collect(0, *items, k=items.pop()), collect(k=items.append(4), *items))


def chained():
    a = (1, 2)
    a, b = c = a
    return a, b, c


print(chained())
