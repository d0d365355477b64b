# How exceptions are reported, with what caused them.
import traceback


def convert(text):
    return int(text)


def load(settings):
    try:
        return convert(settings["size"])
    except ValueError as error:
        raise RuntimeError("bad settings") from error


try:
    load({"size": "big"})
except RuntimeError as error:
    lines = traceback.format_exc().splitlines()
    print(lines[0], lines[-1], len(traceback.format_exception(error)) > 5, traceback.format_exception_only(error))
    print([line for line in lines if line and not line.startswith(" ")])
    print([line.split(", ", 1)[1] for line in lines if line.startswith("  File")])
    print([(entry.name, entry.lineno, entry.line) for entry in traceback.extract_tb(error.__traceback__)])
print(traceback.format_exc(), end="")


class Refused(Exception):
    pass


print(traceback.format_exception_only(Refused()), traceback.format_exception_only(KeyError("a")))
