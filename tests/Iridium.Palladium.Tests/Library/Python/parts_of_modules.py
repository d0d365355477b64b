# A program gets only those parts of a module that it names: they must know the rest all the same.
import os
from collections.abc import Sequence, Set
from numbers import Number

print(os.path.join("a", "b.txt"), os.path.splitext("a.tar.gz"))
print(isinstance({1}, Set), isinstance(frozenset(), Set), isinstance([], Sequence), isinstance("", Sequence))
print(isinstance(1, Number), isinstance(1.5, Number), isinstance("1", Number))
