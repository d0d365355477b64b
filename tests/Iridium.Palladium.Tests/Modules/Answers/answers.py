"""Writes CPython's results below the expressions of the tables beside this file: python3.13 answers.py [FILE...]

The first line of a table says what is imported. An expression is on a line of its own."""
import pathlib
import sys


def answer(expression, names):
    try:
        return repr(eval(expression, names))
    except Exception as error:
        return f"{type(error).__name__}: {error}"


here = pathlib.Path(__file__).parent
for path in [here / name for name in sys.argv[1:]] or sorted(here.glob("*.txt")):
    lines = path.read_text("utf-8").splitlines()
    names = {}
    exec(lines[0].lstrip("# "), names)
    result = []
    for line in lines:
        if line.startswith("    "):
            continue
        result.append(line)
        if line and not line.startswith("#"):
            result.append("    " + answer(line, names).replace("\n", "\\n"))
    path.write_text("\n".join(result) + "\n", "utf-8")
