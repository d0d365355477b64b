# Groups of exceptions, and except* that takes them apart.
try:
    raise ExceptionGroup("several", [ValueError("a"), TypeError("b"), ExceptionGroup("inner", [KeyError("k")])])
except ExceptionGroup as g:
    print(g, repr(g), g.message, g.exceptions)
    print(g.subgroup(ValueError), g.split(KeyError))
    print(g.subgroup(lambda e: isinstance(e, TypeError)).exceptions)
    print(isinstance(g, Exception), BaseExceptionGroup("x", [ValueError()]).__class__)
try:
    ExceptionGroup("bad", [])
except ValueError as e:
    print(e)
try:
    ExceptionGroup("bad", [KeyboardInterrupt()])
except TypeError as e:
    print(e)
e = ValueError("v")
e.add_note("first")
e.add_note("second")
print(e.__notes__)
try:
    e.add_note(3)
except TypeError as x:
    print(x)
def f():
    try:
        raise ExceptionGroup("many", [ValueError(1), TypeError(2), OSError(3)])
    except* ValueError as g:
        print("value", g.exceptions)
    except* TypeError as g:
        print("type", g.exceptions)
    except* Exception as g:
        print("rest", g.exceptions)
    finally:
        print("finally")
f()
try:
    try:
        raise ExceptionGroup("many", [ValueError(1), KeyError(2)])
    except* ValueError:
        pass
except ExceptionGroup as e:
    print(repr(e))
try:
    raise ValueError("naked")
except* ValueError as g:
    print(repr(g))
