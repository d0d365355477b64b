# Generators as contexts, several contexts at once, and those that swallow, close or redirect.
import io
from contextlib import ExitStack, closing, contextmanager, nullcontext, redirect_stdout, suppress


@contextmanager
def section(name, forgives=()):
    print("<", name)
    try:
        yield name.upper()
    except forgives as error:
        print("forgiven", repr(error))
    finally:
        print(">", name)


with section("one") as title, suppress(IndexError):
    print(title, [][1])
with section("two", forgives=ValueError):
    int("x")
try:
    with section("three"):
        raise LookupError("passes through")
except LookupError as error:
    print(error)


@section("decorated")
def double(number):
    return number * 2


print(double(2), double(3), double.__name__)
with ExitStack() as stack:
    stack.callback(print, "last", sep="-")
    names = [stack.enter_context(section(name)) for name in "ab"]
    kept = stack.pop_all()
print("nothing closed yet", names)
kept.close()
try:
    with ExitStack() as stack:
        stack.callback(lambda: 1 / 0)
        raise KeyError("first")
except ZeroDivisionError as error:
    print(repr(error), repr(error.__context__))
with redirect_stdout(io.StringIO()) as captured, nullcontext(5) as five:
    print("hidden", five)
print(repr(captured.getvalue()))
numbers = (number for number in range(3))
with closing(numbers):
    print(next(numbers))
print(list(numbers))


@contextmanager
def twice():
    yield 1
    yield 2


for wrong in (lambda: twice().__enter__() and None, lambda: ExitStack().enter_context(5)):
    try:
        wrong()
        with twice():
            pass
    except (RuntimeError, TypeError) as error:
        print(type(error).__name__, error)
