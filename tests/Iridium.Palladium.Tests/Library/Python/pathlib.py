import os
from pathlib import Path, PurePath, PurePosixPath, PureWindowsPath

def attempt(function, *arguments, **keywords):
    try:
        print(repr(function(*arguments, **keywords)))
    except Exception as error:
        print(type(error).__name__, error)


for kind in PurePosixPath, PureWindowsPath:
    for text in "", "/", "//a//b/./c.tar.gz", "../.profile", "a/b.", "C:/Users\\Ada.TXT", "c:x", r"\\host\share\f":
        path = kind(text)
        print(repr(path), path, path.parts, path.anchor, path.name, path.stem, path.suffixes, list(map(str, path.parents)), path.is_absolute())
path = PurePath("/srv", "invoices", PurePath("2026/march.pdf"))
print(path / "/etc", "a" / PurePath("b"), path.joinpath("..", "x"), path.parents[-1], path.parents[:2], os.fspath(path), bytes(path))
print(path.with_name("a"), path.with_stem("april"), path.with_suffix(""), path.as_uri(), isinstance(path, os.PathLike), repr(Path("a") / "b"))
print(path.relative_to("/srv"), path.relative_to("/srv/x/y", walk_up=True), path.is_relative_to("/sr"), os.path.basename(path))
print([path.match(one) for one in ("*.pdf", "2026/*", "/*.pdf", "*.PDF", "/srv/*/*/*")], path.match("*.PDF", case_sensitive=False))
print([path.full_match(one) for one in ("/**/*.pdf", "**/2026/*", "*.pdf", "/srv/**", "**", "/srv/invoices/2026/march.pdf/**")])
print(sorted(map(PurePath, ["b", "a/b", "a-b"])), {PureWindowsPath("A")} == {PureWindowsPath("a")}, PurePosixPath("a") == PureWindowsPath("a"))
print(PureWindowsPath("c:/a", "/b"), PureWindowsPath("c:/a", "d:b"), PureWindowsPath("c:/a", "C:b"), PureWindowsPath("c:/a b").as_uri())
attempt(path.relative_to, "/etc")
attempt(path.with_suffix, "pdf")
attempt(path.with_name, "a/b")
attempt(PurePath("/").with_name, "a")
attempt(PurePath, 1)
attempt(lambda: path.parents[9])
