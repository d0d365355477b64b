# Strings and bytes as in-memory files.
import io

out = io.StringIO()
print("one", 2, sep="-", file=out)
out.write("two\nthree")
print(repr(out.getvalue()), out.tell(), out.seek(0), repr(out.readline()), repr(out.read(2)), list(out), out.read() == "")
out.seek(3)
out.write("++")
print(repr(out.getvalue()), out.truncate(5), repr(out.getvalue()))
with io.StringIO("a\nb\n") as text:
    for line in text:
        print(repr(line), end=" ")
print(text.closed)
data = io.BytesIO(b"abc")
data.seek(0, io.SEEK_END)
data.write(b"de")
print(data.getvalue(), data.seek(-2, 2), data.read(), data.tell())
for wrong in (lambda: text.read(), lambda: out.write(b"x"), lambda: data.write("x"), lambda: io.StringIO(5), lambda: out.seek(-1)):
    try:
        wrong()
    except (ValueError, TypeError) as error:
        print(type(error).__name__, error)
