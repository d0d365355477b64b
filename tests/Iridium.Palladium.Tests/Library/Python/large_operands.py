# Operations that take a shortcut when one operand is much larger than the work.
import random


def lengths():
    text, seen = "x" * 300, []
    text += ""
    for part in ["a", "😀", "", "é😀b"]:
        text += part
        seen.append(len(text))
        text += part
        seen.append((len(text), len(text[1:]), len(text)))
    return seen


def shadowed():
    text, len = "x" * 300, lambda value: type(value).__name__
    text += "a"
    return len(text)


print(lengths(), shadowed())

buffer = bytearray(range(40))
for step in range(12):
    del buffer[:step]
    buffer += bytes([step] * 5)
    buffer[1:2] = buffer[:3]
    buffer.pop(0)
    print(buffer.hex(), bytes(memoryview(buffer)[:2]))

numbers = set(range(100))
numbers ^= {True, 200, 5.0}
numbers.symmetric_difference_update({200, 5, -1})
print(sorted(numbers ^ set(range(100))))

keys = dict.fromkeys(range(100)).keys()
for few in {5, 200}, frozenset([7]), {300: 0}.keys(), set():
    print(keys & few, sorted(few & keys), few <= keys, keys >= few, keys > few, keys.isdisjoint(few))

first, second = "a" * 100, "a" * 63 + "b" * 37
print(first == second, first < second, first.isalpha(), (first + "1").isalpha(), (first[:63] + "😀1").isprintable())

random.seed(1)
sums = [index * index for index in range(1000)]
print(random.choices(range(1000), cum_weights=sums, k=5), random.choices(range(1000), cum_weights=sums, k=20))
