# compile, exec, eval and computed imports.

total = 10
print(eval("total + 1"), eval(" (1, 'two', b'3', 10 ** 30, 2j)"), eval("x in {1, 2}", {"x": 2}))
exec("total += 5\nfresh = [total * n for n in range(3)]")
print(total, fresh)


def inside(amount):
    exec("amount = 0")
    return eval("amount * total"), amount


print(inside(2))

# One code object runs in several namespaces, and its functions keep theirs.
code = compile("def bump(by=1):\n    global count\n    count += by\n    return count", "counter.py", "exec")
first, second = {"count": 0}, {"count": 100, "__name__": "second"}
exec(code, first)
exec(code, second)
print(first["bump"](), second["bump"](by=5), first["bump"](), sorted(first), second["bump"].__module__)
print(first["bump"].__globals__ is first, first["bump"].__closure__, code.co_filename)

# Local and global namespaces are separate.
outer, inner = {"a": 1}, {}
exec("b = a + 1\nglobal c\nc = 3\ndef f(): return b\ndel b", outer, inner)
print(sorted(inner), outer["c"])
try:
    inner["f"]()
except NameError as error:
    print(error)


class Defaults(dict):
    def __missing__(self, name):
        return name.upper()


print(eval("left + right", {}, Defaults(left="l")))
for source, names in ("len([])", {"__builtins__": {}}), ("_module('sys')", {}), ("missing", {}):
    try:
        eval(source, names)
    except NameError as error:
        print(error)
print(eval("len('ab')", {"__builtins__": {"len": lambda text: "mine"}}))

# Classes, closures and generators that are suspended in such code.
space = {"__name__": "made", "scale": 3}
exec(
    """
class Box:
    size = scale * 2
    def __init__(self, value):
        self.only_named_here = value
    def parts(self):
        for part in range(self.only_named_here):
            yield (lambda: part * scale)()
class Crate(Box):
    def __init__(self):
        super().__init__(3)
""",
    space,
)
parts = space["Crate"]().parts()
print(next(parts), space["Box"].size, space["Box"].__module__, list(parts), vars(space["Crate"]()))

try:
    exec(compile("def fail():\n    raise ValueError('late')\nfail()", "late.py", "exec"))
except ValueError as error:
    kept = error
print(kept, kept.__traceback__.tb_next.tb_next.tb_lineno)

for source, mode in ("1 +", "eval"), ("a = 1", "eval"), ("if 1:\npass", "exec"), ("return", "exec"):
    try:
        compile(source, "bad.py", mode)
    except SyntaxError as error:
        print(type(error).__name__, error.msg, error.filename, error.lineno)
exec(compile("1 + 1; None; 'text'", "<input>", "single"))
print(eval(compile("a = 1", "", "exec")), exec(compile("1", "", "eval")))
for arguments in (1,), ("1", 1), ("1", {}, 1):
    try:
        eval(*arguments)
    except TypeError as error:
        print(error)

# A module that the program's source never names.
exec("from " + "keyword import *")
print(iskeyword("for"), __import__("key" + "word").iskeyword is iskeyword)

# Built-ins of its own decide what the code can import.
def importer(name, globals, locals, names, level):
    print("asked for", name, names)
    return __import__("math" if name == "mine" else name, fromlist=names)


exec("import mine, os.path as path\nfrom mine import pi", space := {"__builtins__": {"__import__": importer}})
print(space["mine"].__name__, space["path"].basename("a/b"), space["pi"])
try:
    exec("import math", {"__builtins__": {}})
except ImportError as error:
    print(error)
