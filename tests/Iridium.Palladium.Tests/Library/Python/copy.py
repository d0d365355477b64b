# Shallow copies share what they hold; deep ones keep the shape, loops included.
import copy
from collections import OrderedDict, defaultdict, deque


class Node:
    def __init__(self, name, *links):
        self.name = name
        self.links = list(links)


class Slotted:
    __slots__ = ("a", "__b")

    def __init__(self):
        self.a = [1]
        self.__b = 2

    def b(self):
        return self.__b


class Own:
    def __copy__(self): return "shallow"
    def __deepcopy__(self, memo): return "deep"


shared = [1]
data = {"a": shared, "b": (shared, 2), "c": {3}, "d": deque([shared], maxlen=3), "e": defaultdict(list, x=[1])}
shallow, deep = copy.copy(data), copy.deepcopy(data)
shared.append(2)
print(shallow["a"], deep["a"], deep["a"] is deep["b"][0], deep["d"], deep["e"], deep["e"]["new"])
root = Node("root")
root.links.append(Node("leaf", root))
twin = copy.deepcopy(root)
print(twin.links[0].links[0] is twin, copy.copy(root).links is root.links)
slotted = copy.deepcopy(Slotted())
print(slotted.a, slotted.b(), copy.copy(Own()), copy.deepcopy([Own()]))
loop = []
loop.append((loop,))
again = copy.deepcopy(loop)
print(again[0][0] is again, copy.copy(Node) is Node, copy.deepcopy((1, "a")), copy.copy(OrderedDict(a=1)))
try:
    copy.deepcopy(number for number in range(2))
except TypeError as error:
    print(error)


class Cached:
    def __getstate__(self): return [1]
    def __setstate__(self, state): self.state = state


class Reduced:
    def __reduce__(self): return Node, ("made",)


print(copy.deepcopy(Cached()).state, copy.copy(Reduced()).name)
