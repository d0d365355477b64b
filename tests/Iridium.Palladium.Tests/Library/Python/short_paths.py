# Common calls that take a shorter path than the general one, at the points where they leave it.
import hashlib
import uuid

data = bytes(range(256)) * 4
first = hashlib.sha256(data)
copy = first.copy()
print(first.hexdigest(), first.hexdigest() == copy.hexdigest())
first.update(b"more")
copy.update(data)
later = hashlib.sha256()
later.update(data)
later.update(bytearray(data))
print(first.hexdigest(), copy.hexdigest(), later.digest() == copy.digest())

made = uuid.uuid4()
print(made.version, made.variant, made.is_safe, uuid.UUID(str(made)) == made, made != uuid.uuid4())

rule, space = compile("(total := total + len(name))", "rule", "eval"), {"total": 1, "name": "ab"}
print([eval(rule, space) for _ in range(3)], eval(rule, space, {"name": "abcd"}), space["total"])


class Key:
    def __init__(self, value): self.value = value
    def __hash__(self): return self.value % 3
    def __eq__(self, other): return isinstance(other, Key) and self.value == other.value


keys = set([Key(value % 5) for value in range(20)] + [1, 1, "a"])
keys.add(Key(4))
keys.add(Key(8))
print(len(keys), Key(3) in keys, Key(6) in keys)
