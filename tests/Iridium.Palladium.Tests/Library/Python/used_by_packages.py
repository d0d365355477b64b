# Parts of the library that packages use more often than scripts do.
import _ast, ast, codecs, colorsys, doctest, gc, gettext, inspect, io, linecache, locale, logging, mimetypes, os, pickle, pkgutil
import socket, struct, tempfile, timeit, tokenize, warnings
from builtins import ExceptionGroup as Group
from collections.abc import Buffer
from concurrent.futures import Future

print(Group, _ast.Add is ast.Add, colorsys.rgb_to_hsv(1, 0.5, 0), isinstance(b"", Buffer), isinstance("", Buffer))
gc.disable()
print(gc.isenabled(), locale.atof("1.5"), pkgutil.resolve_name("os.path:join") is os.path.join)
print([mimetypes.guess_type(name) for name in ("a.JSON", "a.tgz", "http://x/a.png?b=1", "data:text/csv,1", "a")])
print(mimetypes.guess_extension("image/jpeg"))
print(socket.inet_aton("10.1"), socket.inet_ntoa(b"\1\2\3\4"), socket.htons(1), socket.timeout)
print(socket.inet_ntop(socket.AF_INET6, socket.inet_pton(socket.AF_INET6, "0:0::1")))
ticks = iter(range(100))
print(timeit.repeat("seen.append(x)", "x = 1", ticks.__next__, 2, 3, {"seen": (seen := [])}), seen)
print([(tokenize.tok_name[token.type], token.string) for token in tokenize.generate_tokens(io.StringIO("if a:\n b += 1.5\n").readline)])
try:
    b"a\xff".decode()
except UnicodeDecodeError as error:
    print(codecs.lookup_error("backslashreplace")(error))

codecs.register_error("numbered", lambda error: (f"<{error.start}>", error.end))
print("aébé".encode("ascii", "numbered"), b"a\xffb\xfe".decode(errors="numbered"), "a".encode(errors="unknown"))

with warnings.catch_warnings(record=True) as caught:
    warnings.simplefilter("always")
    warnings.filterwarnings("ignore", module="quiet")
    warnings.warn_explicit("a", UserWarning, "loud.py", 3)
    warnings.warn_explicit("b", UserWarning, "quiet.py", 3)
print([(str(one.message), one.filename, one.lineno) for one in caught])

future = Future()
future.add_done_callback(lambda done: print("done", done.result()))
future.set_result(2)


def double(number):
    """
    >>> double(2)
    4
    >>> double(None)
    Traceback (most recent call last):
    TypeError: unsupported operand type(s) for *: 'NoneType' and 'int'
    """
    return number * 2


print(doctest.testmod(), inspect.getcallargs(double, 1))


class Key:
    """A special method can be in a slot."""
    __slots__ = "__hash__", "__len__"

    def __init__(self):
        self.__hash__, self.__len__ = lambda: 5, lambda: 2

    def __eq__(self, other):
        return True


class Point:
    def __init__(self, x):
        self.x, self.me = x, self


point = pickle.loads(pickle.dumps(Point({1: (2.5, b"a", {"é"}, 2 ** 70)})))
print(hash(Key()), len(Key()), point.x, point.me is point, pickle.loads(b"(lp0\nI1\naVa\np1\na."))

with tempfile.TemporaryDirectory() as folder:
    with open(path := f"{folder}/made.py", "w") as file:
        file.write("import abc\n\n@abc.abstractmethod\ndef first(a):\n    return a\n\nlast = lambda a: a + 1\n")
    exec(compile("".join(linecache.getlines(path)), path, "exec"), made := {})
    print(inspect.getsourcelines(made["first"]), inspect.getsource(made["last"]), inspect.getsourcefile(made["last"]) == path)

    logging.basicConfig(filename=f"{folder}/log", format="%(message)s", force=True)
    logging.basicConfig(filename="ignored.log")
    logging.warning("logged")
    print(open(f"{folder}/log").read())

    os.makedirs(f"{folder}/old/inner")
    os.chdir(f"{folder}/old/inner")
    os.rename("../../old", f"{folder}/new")
    print(os.getcwd().removeprefix(folder))
    for action in lambda: os.rmdir("."), lambda: os.rename(path, "none/"):
        try:
            action()
        except OSError as error:
            print(error.errno)
    os.chdir("/tmp")

    rule = "n==1 ? 0 : n%10>=2 && n%10<=4 && (n%100<10 || n%100>=20) ? 1 : 2"
    entries = {"": f"Content-Type: text/plain; charset=UTF-8\nPlural-Forms: nplurals=3; plural={rule};\n",
               "file\0files": "plik\0pliki\0plików", "menu\4open": "otwórz"}
    texts = [text.encode() + b"\0" for text in (*entries, *entries.values())]
    table = [struct.pack("<2I", len(text) - 1, 68 + sum(map(len, texts[:index]))) for index, text in enumerate(texts)]
    os.makedirs(f"{folder}/pl/LC_MESSAGES")
    with open(f"{folder}/pl/LC_MESSAGES/shop.mo", "wb") as file:
        file.write(b"".join([struct.pack("<5I", 0x950412DE, 0, 3, 20, 44), *table, *texts]))
    polish = gettext.translation("shop", folder, ["pl_PL.UTF-8"])
    print([polish.ngettext("file", "files", n) for n in (1, 3, 13, 22)], polish.pgettext("menu", "open"), polish.gettext("a"))
