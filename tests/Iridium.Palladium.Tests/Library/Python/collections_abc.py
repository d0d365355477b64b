# Classes by what they can do, and the methods that they give to those who derive from them.
from collections import abc, deque


class Steps(abc.Sequence):
    def __init__(self, *steps):
        self.steps = steps

    def __getitem__(self, index):
        return self.steps[index]

    def __len__(self):
        return len(self.steps)


class Store(abc.MutableMapping):
    def __init__(self, **items):
        self.items_by_key = items

    def __getitem__(self, key): return self.items_by_key[key]
    def __setitem__(self, key, value): self.items_by_key[key] = value
    def __delitem__(self, key): del self.items_by_key[key]
    def __iter__(self): return iter(self.items_by_key)
    def __len__(self): return len(self.items_by_key)


def numbers():
    yield 1


values = [[], (), "text", {}, {1}, frozenset(), range(2), numbers(), numbers, len, 5, None, deque(), Steps(), Store()]
for name in "Hashable Sized Iterable Iterator Generator Callable Sequence MutableSequence Mapping Set".split():
    print(f"{name:16}", *[int(isinstance(value, getattr(abc, name))) for value in values])
steps = Steps("a", "b", "a")
print(list(steps), list(reversed(steps)), "b" in steps, steps.index("b"), steps.count("a"))
store = Store(a=1)
store.update(b=2)
print(store.get("z", 0), store.setdefault("c", 3), dict(store), store.pop("a"), "b" in store, store == {"b": 2, "c": 3})
print(list(store.items()), abc.Iterable[int], abc.Callable[[int], str])
try:
    abc.Sequence()
except TypeError as error:
    print(error)
