import copy
import hashlib
import io
import struct
from array import array, typecodes

def attempt(function, *arguments, **keywords):
    try:
        print(repr(function(*arguments, **keywords)))
    except Exception as error:
        print(type(error).__name__, error)


print(typecodes, [array(code).itemsize for code in "bBwhHiIlLqQfd"])
items = array("h", [1, -2, 3])
items.append(4)
items.extend(range(5, 8))
items.insert(-1, 0)
print(items, len(items), items[-1], items[1:6:2], items[::-1], 3 in items, items.index(3), items.count(1), items.pop(), items.pop(0))
items[0] = True
items[1:3] = array("h", [9])
items[::2] = array("h", [7, 7, 7])
del items[0]
del items[::3]
items.remove(7)
items += items
items *= 2
items.reverse()
print(items, items.tolist(), items.tobytes(), list(reversed(items)), items + items == 2 * items, items < array("d", [100]))
items.byteswap()
print(items, copy.copy(items) == items, copy.deepcopy(items) is items, array("f", [0.1]), array("w", "é😀"), array("Q", [2**64 - 1]))
print(bytes(array("H", [1])), b"a" + array("B", [98]), array("i", b"\1\0\0\0"), struct.unpack("<2h", array("h", [1, 2])))
print(hashlib.md5(array("B", b"a")).hexdigest(), io.BytesIO().write(array("i", [1])), array("d", [float("nan")]) == array("d", [float("nan")]))
for code, number in ("b", 128), ("B", -1), ("h", -40000), ("H", 65536), ("i", 2**31), ("I", -1), ("l", 2**63), ("i", 1.5), ("d", "1"):
    attempt(array, code, [number])
attempt(array, "i", "abc")
attempt(array, "i", b"abc")
attempt(array("i").pop)
attempt(array("i").extend, array("d"))
attempt(lambda: array("i")[0])
print(array.__hash__)


class Index:
    def __index__(self): return 1


class Samples(array):
    def __new__(cls, rate): return super().__new__(cls, "i", [rate, Index()])
    def mean(self): return sum(self) / len(self)


print(Samples(3), Samples(3).mean(), Samples(3)[Index()], type(Samples(3)[:]).__name__)

# Views
data = bytearray(b"abcdefgh")
view = memoryview(data)
print(view[::2].tobytes(), view[::-1].tolist(), bytes(view[6:0:-3]), view[1::2][::-1].hex(":"), view[::2].strides, view[::2].contiguous)
view[::2] = b"1234"
view[::-1] = view
print(data, view[::4] == b"hd", view[::2] == view[::2], list(view[5:2]), view.cast("I").tolist(), view.cast("H").nbytes, view.cast("c")[0])
numbers = array("d", [1, 2, 3])
with memoryview(numbers) as doubles:
    doubles[0] = 0.5
    print(doubles.format, doubles.itemsize, doubles[1:] == array("b", [2, 3]), doubles.obj is numbers, len(doubles.cast("B")))
    attempt(numbers.append, 4)
numbers.append(4)
struct.pack_into("d", numbers, 8, Index())
print(numbers, struct.pack(">H?d", Index(), Index(), Index()), io.BytesIO(bytes(32)).readinto(numbers), numbers)
attempt(len, doubles)
attempt(view.__setitem__, 0, 256)
attempt(view.__setitem__, slice(None, None, 2), b"1")
attempt(view.toreadonly().__setitem__, 0, 1)
attempt(view[:3].cast, "H")
attempt(view[::2].cast, "B")
attempt(hashlib.md5, view[::2])
