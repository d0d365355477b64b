import io
import tomllib
from decimal import Decimal

def attempt(function, *arguments, **keywords):
    try:
        print(repr(function(*arguments, **keywords)))
    except Exception as error:
        print(type(error).__name__, error)


attempt(tomllib.loads, """
title = "a \\u00e9\\t\\"b\\""  # comment
'quoted key'.x = 'C:\\dir'
numbers = [1_000, -0, 0xfF, 0o7, 0b1, 1e3, -2.5, +inf,
  # inside
  true, ]
text = \"\"\"
one \\
   two\"\"\"\"
inline = { a.b = 1, c = [{}] }
moments = [1979-05-27T07:32:00Z, 1979-05-27 00:32:00.9999999-07:30, 1979-05-27, 07:32:00.5]
[shop.tax]
vat = 19
[shop]
name = ""
[[items]]
id = 1
[items.size]
w = 2
[[items]]
""")
attempt(tomllib.load, io.BytesIO(b"price = 1.10\r\n"), parse_float=Decimal)
attempt(tomllib.load, io.StringIO(""))
for text in ["a", "a =", "= 1", "a = 1 b", "a = 1\na = 2", "[a]\n[a]", "[a", "[[a]", "a = {b = 1}\na.c = 2", "a = []\n[[a]]", "a.b = 1\n[a]",
             "[a.b]\n[a]\nb.c = 1", "a = 1\n[a.b]", "[[a]]\n[a]", "a = [1 2]", "a = {b = 1,}", "a = {b = 1, b = 2}", 'a = "b', 'a = "b\n"',
             "a = 'b", r'a = "\q"', r'a = "\ud800"', "a = 01", "a = 2026-02-30", "# \0"]:
    attempt(tomllib.loads, text)
