# Paths are strings, and the host supplies the environment.
import os
import os.path

print(os.path.join("a", "b/", "c"), os.path.join("a", "/b"), os.path.basename("/x/y.tar.gz"), os.path.dirname("/x/y"))
print(os.path.splitext("/x/y.tar.gz"), os.path.splitext(".profile"), os.path.split("/x/y/"), os.path.isabs("/x"))
print(os.path.normpath("a/./b/../c//d"), os.path.relpath("/a/b", "/a/c/d"), os.path.commonpath(["/a/b", "/a/c"]))
print(os.getenv("SURELY_NOT_SET", "default"), os.environ.get("SURELY_NOT_SET"), os.sep, repr(os.linesep))
os.environ["OWN"] = "1"
print(os.environ["OWN"], "OWN" in os.environ, os.environ.pop("OWN"))
for wrong in (lambda: os.environ["SURELY_NOT_SET"], lambda: os.environ.update(a=1)):
    try:
        wrong()
    except (KeyError, TypeError) as error:
        print(type(error).__name__, error)
