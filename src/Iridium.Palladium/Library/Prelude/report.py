# Formats REPL values and uncaught exceptions for display.


def show_value(value):
    if value is not None:
        print(repr(value))
        _keep_result(value)


def report_uncaught(exception):
    """Returns the last traceback line for the exception and for each one in its chain.

    A list follows them, which has each exception that was described and then its text.
    """
    hook = getattr(_module("sys"), "excepthook", None)
    if getattr(hook, "__module__", "sys") != "sys":
        hook(type(exception), exception, exception.__traceback__)
    told, texts = [], []
    while exception is not None and len(told) < 20:
        told.append(describe_exception(exception, texts))
        exception = exception.__cause__ or (None if exception.__suppress_context__ else exception.__context__)
    return [*told, texts]


def describe_part(exception, texts):
    line, place = 0, exception.__traceback__
    while place:
        line, place = place.tb_lineno or line, place.tb_next       # the library's frames have no line
    return (f"line {line}  " if line else "") + describe_exception(exception, texts)


def describe_exception(exception, texts):
    kind = type(exception)
    name = kind.__qualname__ if kind.__module__ in ("builtins", "__main__") else f"{kind.__module__}.{kind.__qualname__}"
    try:
        text = str(exception)
        texts += exception, text
        notes = "".join([f"\n{note}" for note in getattr(exception, "__notes__", ())])
    except BaseException:
        text, notes = "<exception str() failed>", ""
    if "BaseExceptionGroup" in [base.__name__ for base in kind.__mro__] and hasattr(exception, "exceptions"):
        notes += "".join(["\n  | " + describe_part(part, texts).replace("\n", "\n  | ") for part in exception.exceptions])
    return f"{name}: {text}{notes}" if text else f"{name}{notes}"
