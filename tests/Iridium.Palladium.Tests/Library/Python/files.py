import codecs, csv, gzip, io, json, logging, os, stat, tempfile
import xml.etree.ElementTree as ET

os.chdir(tempfile.mkdtemp())


def show(action):
    try:
        print(repr(action()))
    except Exception as error:
        print(type(error).__name__, error)


def put(path, data):
    with open(path, "wb") as file:
        file.write(data)
    return path


with open("a.txt", "w", encoding="utf-8") as file:
    print(file, file.buffer, file.buffer.raw, file.write("é\nline\n"), file.tell(), file.readable())
    print("printed", 1, file=file)
    file.writelines(["x\n", "y"])
print(file.closed, open("a.txt").readlines(), open("a.txt", "rb").read(4), [line for line in open("a.txt", "rb")])
open("b.txt", "w").write("never closed")
print(open("b.txt").read(), isinstance(open("b.txt"), io.TextIOBase), isinstance(open("b.txt", "rb"), io.BufferedReader))

os.mkdir("folder")
for arguments in [("missing",), ("folder",), ("folder", "w"), ("a.txt", "x"), ("a.txt/b",), ("no/b", "w"), ("",), ("a\0",), ("n" * 300,),
                  ("a.txt", "rw"), ("a.txt", "q"), ("a.txt", "rbt"), ("a.txt", "rb", -1, "utf-8"), ("a.txt", "r", 0), (None,),
                  ("a.txt", "r", -1, "nonsense"), ("a.txt", "r", -1, None, None, "x"), ("a.txt", "+"), (99,), ("new/", "w")]:
    show(lambda: open(*arguments))
for action in [lambda: open("a.txt").write("x"), lambda: open("b.txt", "a").read(), lambda: open("b.txt", "ab").write("x"),
               lambda: open("b.txt", "a").write(b"x"), lambda: file.write("x"), lambda: open("a.txt", "rb").write(b"x"),
               lambda: open("a.txt").seek(1, 1), lambda: open("a.txt", "rb").seek(-1), lambda: open(put("bad", b"a\xff")).read(),
               lambda: open("bad", errors="replace").read(), lambda: open("bad", encoding="latin-1").read()]:
    show(action)

with open("c.bin", "w+b") as file:
    file.write(b"0123456789")
    print(file.seek(-3, 2), file.read(), file.seek(12), file.write(b"x"), file.seek(0), file.read(), file.truncate(4), file.tell())
    file.truncate(6)
    file.seek(1)
    buffer = bytearray(3)
    print(file.peek(1)[:1], file.readinto(buffer), buffer, file.read1(), file.mode)
with open("c.bin", "a+b") as file:
    print(file.tell(), file.seek(0), file.write(b"!"), file.seek(0), file.read())

put("ends", b"a\nb\r\nc\rd")
for newline in None, "", "\n", "\r", "\r\n":
    print(list(open("ends", newline=newline)), open("ends", newline=newline).read(4), open("ends", newline=newline).readline(1))
with open("ends", "w", newline="\r\n") as file:
    file.write("a\nb")
print(open("ends", "rb").read())

# Characters and line ends that straddle the chunks.
for encoding in "utf-8", "utf-8-sig", "utf-16", "utf-16-be", "utf-32":
    for pad in range(8186, 8193):
        text = "x" * pad + "😀é\r\n" * 3000 + "\r" * 9000 + "end"
        put("long", text.encode(encoding))
        with open("long", encoding=encoding, newline="") as file:
            assert list(file) == text.splitlines(True), (encoding, pad)
            file.seek(0)
            first, place, rest = file.readline(), file.tell(), file.read()
            file.seek(place)
            assert first + rest == text and file.read(5) == rest[:5], (encoding, pad)
        with open("long", encoding=encoding) as file:
            assert "".join(iter(lambda: file.read(1000), "")) == text.replace("\r\n", "\n").replace("\r", "\n")
for mode in "w", "a":
    with open("marked", mode, encoding="utf-16") as file:
        file.write("a"), file.write("b")
print(open("marked", "rb").read())
with open(put("bad", b"a\xff\xffb\nc\n"), errors="replace") as file:
    print(file.readline(), file.tell())

with open("orders.csv", "w", newline="") as file:
    csv.writer(file).writerows([["id", "note"], ["A", "two\nlines"]])
json.dump({"a": [1]}, open("a.json", "w"))
with gzip.open("a.gz", "wt") as file:
    file.write("zipped\n")
ET.ElementTree(ET.Element("a", b="é")).write("a.xml", encoding="utf-8")
with codecs.open("a.latin", "w", "latin-1") as file:
    file.write("é\n")
logging.getLogger("a").addHandler(logging.FileHandler("a.log"))
logging.getLogger("a").warning("logged")
print(list(csv.DictReader(open("orders.csv", newline=""))), json.load(open("a.json")), list(gzip.open("a.gz", "rt")),
      ET.parse("a.xml").getroot().attrib, open("a.latin", "rb").read(), open("a.log").read())

os.makedirs("tree/a/b")
put("tree/a/f", b"12345")
for action in [lambda: os.makedirs("tree/a"), lambda: os.makedirs("tree/a/f", exist_ok=True), lambda: os.makedirs("tree/a/f/g/h"),
               lambda: os.rmdir("tree"), lambda: os.rmdir("tree/a/f"), lambda: os.remove("tree"), lambda: os.remove("nothing"),
               lambda: os.listdir("tree/a/f"), lambda: os.rename("tree", "tree/a/c"), lambda: os.rename("nothing", "other"),
               lambda: os.rename("tree/a/f", "folder"), lambda: os.rename("folder", "tree"), lambda: os.rename("folder", "a.txt"),
               lambda: os.chdir("a.txt"), lambda: os.stat("a.txt/"), lambda: os.path.getsize("nothing"), lambda: os.close(99),
               lambda: os.listdir("no/../tree"), lambda: os.readlink("a.txt")]:
    show(action)
print([(folder, sorted(folders), files) for folder, folders, files in os.walk("tree")], [entry[0] for entry in os.walk("tree", False)])
print(sorted((entry.name, entry.path, entry.is_dir()) for entry in os.scandir("tree/a")), os.listdir("tree/./a/../a/b"))
os.utime("tree/a/f", (5, 1.5e9))
os.chmod("tree/a/f", 0o750)
status = os.stat("tree/a/f")
print(status.st_size, status.st_mtime, stat.filemode(status.st_mode), stat.S_ISDIR(os.stat("tree").st_mode), os.path.samefile("tree/a/..", "tree"))
reader = open("tree/a/f")
os.replace("b.txt", "tree/a/f")
os.rename("tree", "moved")
print(reader.read(), open("moved/a/f").read(), os.path.exists("tree"), os.path.isfile("moved/a/f"), os.path.isdir("moved/a/f"))

descriptor, path = tempfile.mkstemp(".txt", dir=".")
os.write(descriptor, b"ab")
with os.fdopen(descriptor, "w") as file:
    file.write("cd")
    file.flush()
    os.fsync(file.fileno())
    print(os.fstat(file.fileno()).st_size)
show(lambda: os.write(descriptor, b"x"))
with tempfile.NamedTemporaryFile("w+", suffix=".csv") as file, tempfile.TemporaryDirectory() as folder, tempfile.TemporaryFile() as other:
    print(file.write("a"), file.seek(0), list(file), os.path.exists(file.name), put(folder + "/a", b"")[-2:], other.write(b"a"))
print(os.path.exists(file.name), os.path.exists(folder), open(os.devnull, "w").write("gone"), repr(open(os.devnull).read()))


class Counting(io.RawIOBase):
    left = 3

    def readable(self): return True

    def readinto(self, buffer):
        self.left -= 1
        buffer[:2] = b"\xa9\n" if self.left == 1 else b"a\xc3" if self.left == 2 else b"b\n"
        return 2 * (self.left >= 0)


print(list(io.TextIOWrapper(io.BufferedReader(Counting()), "utf-8")), Counting().read(), io.BufferedReader(Counting()).readline())
