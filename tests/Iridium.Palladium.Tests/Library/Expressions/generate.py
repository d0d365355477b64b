"""Writes CPython's result below each expression of the tables in this folder: python3.13 generate.py [FILE...]

Each expression is on a line of its own. If the first line of a table starts with "# import", it runs before the expressions."""
import pathlib
import sys


def evaluate(expression, names):
    try:
        return repr(eval(expression, names))
    except Exception as error:
        return f"{type(error).__name__}: {error}"


here = pathlib.Path(__file__).parent
for path in [here / name for name in sys.argv[1:]] or sorted(here.glob("*.txt")):
    lines = path.read_text("utf-8").splitlines()
    names = {}
    if lines[0].startswith("# import "):
        exec(lines[0][2:], names)
    output = []
    for line in lines:
        if line.startswith("    "):
            continue
        output.append(line)
        if line and not line.startswith("#"):
            output.append("    " + evaluate(line, names).replace("\n", "\\n"))
    path.write_text("\n".join(output) + "\n", "utf-8")
