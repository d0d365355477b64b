# Formats REPL values and uncaught exceptions for display.


def show_value(value):
    if value is not None:
        print(repr(value))
        _keep_result(value)


def report_uncaught(exception):
    """Returns the last traceback line for the exception and for each one in its chain."""
    hook = getattr(_module("sys"), "excepthook", None)
    if getattr(hook, "__module__", "sys") != "sys":
        hook(type(exception), exception, exception.__traceback__)
    told = []
    while exception is not None and len(told) < 20:
        told.append(describe_exception(exception))
        exception = exception.__cause__ or (None if exception.__suppress_context__ else exception.__context__)
    return told


def describe_part(exception):
    place = exception.__traceback__
    while place and place.tb_next:
        place = place.tb_next
    return (f"line {place.tb_lineno}  " if place else "") + describe_exception(exception)


def describe_exception(exception):
    kind = type(exception)
    name = kind.__qualname__ if kind.__module__ in ("builtins", "__main__") else f"{kind.__module__}.{kind.__qualname__}"
    try:
        text = str(exception)
        notes = "".join([f"\n{note}" for note in getattr(exception, "__notes__", ())])
    except BaseException:
        text, notes = "<exception str() failed>", ""
    if kind.__name__.endswith("ExceptionGroup"):
        notes += "".join(["\n  | " + describe_part(part).replace("\n", "\n  | ") for part in exception.exceptions])
    return f"{name}: {text}{notes}" if text else f"{name}{notes}"
