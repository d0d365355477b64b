"""Exceptions in flight, with finally, with and chains."""


class Door:
    def __init__(self, name):
        self.name = name

    def __enter__(self):
        print("open", self.name)
        return self

    def __exit__(self, kind, error, trace):
        print("close", self.name, kind and kind.__name__)
        return kind is KeyError


def attempt(step):
    try:
        with Door("outer"), Door("inner"):
            if step == 0:
                return "early"
            if step == 1:
                {}["missing"]
            if step == 2:
                raise ValueError("bad", step) from ZeroDivisionError("cause")
        return "late"
    except ValueError as error:
        try:
            error.missing
        except AttributeError as second:
            return [repr(error), repr(error.__cause__), repr(second.__context__)]
    finally:
        print("finally", step)


for step in range(4):
    print(attempt(step))


def deep(levels):
    return deep(levels - 1) if levels else 1 // levels


try:
    deep(5)
except ZeroDivisionError as error:
    print(error)
