import sys

LONG = "x" * 300


class Right:
    def __radd__(self, left):
        return type(left).__name__, len(left)


def local():
    text = LONG + ""
    text += "a"
    alias = text
    text += "😀"
    text = text + "\ud800"
    if text:
        text += text
    seen = locals()["text"]
    text += "b"
    lengths = [len(text) for _ in range(2)]
    text += "c"
    text += Right()
    return len(alias), len(seen), lengths, text


def failing():
    text = f"{LONG}"
    try:
        text += "a"
        text += 1
    except TypeError as error:
        return str(error), text[-2:]


def generator():
    text = "" + LONG
    for _ in range(2):
        text += "a"
        text += yield
    yield text[-5:]


def walrus():
    text = "" + LONG
    text += "a"
    text += (text := "b")
    return text[-3:]


def read():
    return report[-3:]


def extend():
    global report
    report += "f"


print(local(), failing(), walrus())
steps = generator()
print(next(steps), steps.send("1"), steps.send("2"))
report = "" + LONG
report += "a"
print(read())
report += "b"
extend()
report += "c"


class Body:
    end = report[-4:]


report += "d"
print(Body.end, sys.modules[__name__].report[-2:])
report += "e"
print(globals()["report"][-2:])
report += "g"


__name__ += "x" * 300
__name__ += "y"


class Named:
    pass


print(type(Named.__module__), len(Named.__module__))
