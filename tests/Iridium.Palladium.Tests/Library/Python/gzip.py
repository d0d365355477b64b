import gzip
import io
import zlib

def attempt(function, *arguments, **keywords):
    try:
        print(repr(function(*arguments, **keywords)))
    except Exception as error:
        print(type(error).__name__, error)


data = b"".join([b"line %d\n" % (number * number % 97) for number in range(60)])
# Written by CPython: a block with its own codes, and a member with a file name.
dynamic = bytes.fromhex(
    "789c5d8fbb0d80300c447ba66004f2b39d81289010fb9780fcae80eae4cbfd721ed7be6ecbf94249e80913d212eb486cdc9d77431eb81b72e8ee895e"
    "e151a136eea974ecae49bc0ff8a9768dd466bdc30ffc410df19535013f90576a429fd267f015eea0de34839c86bfa88f35ac0a629c78d7dd7ef8d3c9"
    "a71cfbb6a8552bb4ea5979037c7a8426")
named = bytes.fromhex("1f8b08080000000002ff7465612e747874002b494d0400b2d7868e03000000")
print(zlib.decompress(dynamic) == data, gzip.decompress(named + bytes(3) + named), zlib.decompress(named, 47), gzip.decompress(b""))
for level in 0, 1, 9:
    packed = gzip.compress(data, level, mtime=5)
    print(packed[:10], packed[-8:], gzip.decompress(packed) == data, zlib.decompress(zlib.compress(data, level, -15), -15) == data)
for damaged in named[:-3], named[:18], named[:-8] + bytes(8), named[:-4] + bytes(4), b"plain", named + b"xy":
    attempt(gzip.decompress, damaged)
for damaged in dynamic[:-1], dynamic[:20], dynamic[:-1] + b"\0", b"plain", b"x\x9c\x07", b"", "text":
    attempt(zlib.decompress, damaged)

stream = zlib.decompressobj()
print(b"".join([stream.decompress(dynamic[start:start + 40]) for start in range(0, len(dynamic), 40)]) == data, stream.eof)
stream = zlib.decompressobj()
first = stream.decompress(dynamic + b"rest", 10)
print(first, stream.eof, first + stream.decompress(stream.unconsumed_tail) == data, stream.unused_data, stream.flush())
packer, stream = zlib.compressobj(), zlib.decompressobj()
print(stream.decompress(packer.compress(b"one") + packer.flush(zlib.Z_SYNC_FLUSH)), stream.decompress(packer.compress(b"two") + packer.flush()))

file = io.BytesIO()
with gzip.open(file, "wt", encoding="utf-8") as text:
    text.write("één\ntwee\n")
with gzip.GzipFile(fileobj=io.BytesIO(file.getvalue())) as packed:
    print(packed.read(2), packed.tell(), list(packed), packed.seek(1), packed.peek(1)[:1], packed.readline(3), packed.read())
    attempt(packed.write, b"")
print(list(gzip.open(io.BytesIO(file.getvalue()), "rt", encoding="utf-8")), gzip.GzipFile(fileobj=io.BytesIO(named)).read())
