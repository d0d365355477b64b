import glob, io, os, shutil, tempfile, zipfile
from pathlib import Path

os.chdir(tempfile.mkdtemp())


def show(action):
    try:
        print(repr(action()))
    except Exception as error:
        print(type(error).__name__, error)


for name in "src/a.py", "src/B.txt", "src/.hidden.py", "src/sub/c.py", "src/sub/deep/d.py", "src/[x].py":
    Path(name).parent.mkdir(parents=True, exist_ok=True)
    Path(name).write_text(name)
for pattern in "src/*.py", "src/**/*.py", "src/**", "**/", "src/*/", "src/.*", "*/sub/c.py", "src/a.py/", "no/*", "src/[aB].*", "**/**/d.py":
    print(pattern, sorted(set(glob.glob(pattern, recursive=True))), sorted(set(map(str, Path().glob(pattern)))))
print(glob.glob("src/**/*.py"), glob.glob(glob.escape("src/[x].py")), glob.glob("*.txt", root_dir="src"), len(glob.glob(os.getcwd() + "/*")))
source = Path("src")
print(sorted(source.rglob("?.py")), list(source.glob("b.*", case_sensitive=False)), sorted(source.iterdir())[0], next(source.walk())[:2])
note = source / "note"
note.touch()
print(note.stat().st_size, note.write_bytes(b"ab"), note.read_text(), note.rename("note2"), note.exists(), Path("src/../note2").resolve().name)
print(Path("note2").absolute() == Path.cwd() / "note2", Path.from_uri("file:///a%20b"), note.unlink(missing_ok=True))
for action in [note.read_text, note.unlink, source.mkdir, source.rmdir, source.read_bytes, lambda: Path("a/b").mkdir(),
               lambda: Path("note2").touch(exist_ok=False), lambda: note.write_text(b""), lambda: source.glob("/a"), note.iterdir,
               lambda: shutil.copy("note2", "note2"), lambda: shutil.copytree("src", "src"), lambda: shutil.rmtree("nothing"),
               lambda: shutil.move("src", "src/sub"), lambda: shutil.copyfile("note2", "src"), lambda: shutil.rmtree("note2")]:
    show(action)
print(shutil.copytree("src", "copy", ignore=shutil.ignore_patterns("*.txt", "deep")), shutil.copy2("note2", "copy"), shutil.move("copy/sub", "sub"))
print(sorted(os.listdir("copy")), shutil.rmtree("copy"), shutil.rmtree("copy", ignore_errors=True), os.path.exists("copy"))

with zipfile.ZipFile("a.zip", "w", zipfile.ZIP_DEFLATED) as archive:
    archive.writestr("é.txt", "line\n" * 30000)
    archive.writestr(zipfile.ZipInfo("../../escape", (2020, 2, 3, 4, 5, 6)), b"stored")
    archive.write("src/a.py", "code/a.py")
    archive.mkdir("empty")
    with archive.open("streamed", "w") as member:
        member.write(b"a"), member.write(b"b")
    archive.comment = b"note"
with zipfile.ZipFile("a.zip", "a") as archive:
    archive.writestr("later", "")
with zipfile.ZipFile(Path("a.zip")) as archive:
    print(archive.namelist(), archive.comment, archive.testzip(), archive.getinfo("../../escape"), archive.infolist()[1].date_time)
    with archive.open("é.txt") as member:
        print(member.readline(), member.seek(100002), member.read(5), member.seek(1), member.read(2), member.name)
    print(sum(1 for _ in io.TextIOWrapper(archive.open("é.txt"))), archive.read("streamed"), archive.read("later"))
    archive.extractall("out")
    show(lambda: archive.read("nothing"))
    show(lambda: archive.writestr("a", "b"))
print(sorted(map(str, Path("out").rglob("*"))), zipfile.is_zipfile("a.zip"), zipfile.is_zipfile("note2"))
data = Path("a.zip").read_bytes()
show(lambda: zipfile.ZipFile("note2"))
show(lambda: zipfile.ZipFile(io.BytesIO(data.replace(b"stored", b"sTored"))).read("../../escape"))
print(zipfile.ZipFile(io.BytesIO(b"prefix" + data)).read("code/a.py"))
shutil.unpack_archive(shutil.make_archive("packed", "zip", "src", "sub"), "unpacked")
print(sorted(zipfile.ZipFile("packed.zip").namelist()), Path("unpacked/sub/deep/d.py").read_text())
