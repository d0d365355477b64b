# Patterns of file names.
from fnmatch import filter, fnmatch, fnmatchcase

for name, pattern in (("a.txt", "*.txt"), ("ab", "a?"), ("b7", "[a-c][!0-5]"), ("x", "[!x]"), ("a[b", "a[[]b"),
                      ("aXbXc", "a*b*c"), ("aab", "*ab"), ("", "*"), ("axb", "a.b"), ("]", "[]]"), ("ab", "[ab")):
    print(repr(name), pattern, fnmatch(name, pattern), fnmatchcase(name, pattern))
print(filter(["a.py", "b.txt", "c.py"], "*.py"))
