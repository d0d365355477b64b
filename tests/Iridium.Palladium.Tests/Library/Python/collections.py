# Dicts that fill gaps, count or keep order; a queue with two ends; tuples with names.
from collections import ChainMap, Counter, OrderedDict, UserDict, UserList, defaultdict, deque, namedtuple


def attempt(call):
    try:
        return repr(call())
    except Exception as error:
        return f"{type(error).__name__}: {error}"


groups = defaultdict(list, z=[0])
for word in "ant bee ape".split():
    groups[word[0]].append(word)
print(groups, groups.get("q"), groups.copy() | {"k": 1}, {"k": 1} | groups)
print(attempt(lambda: defaultdict(5)), attempt(lambda: defaultdict(None)["a"]))

count = Counter("mississippi")
count.update(m=2)
count.subtract("ss")
count["new"] += 1
print(count, count.most_common(2), count["none"], count.total(), sorted(count.elements()))
print(Counter("aab") + Counter("abc"), Counter("aab") - Counter("abc"), Counter("aab") & Counter("ac"), -Counter(a=-1))
print(Counter(a=1) == Counter(a=1, b=0), Counter("a") <= Counter("ab"), Counter(), attempt(lambda: Counter("a") + {}))

order = OrderedDict(a=1, b=2, c=3)
order.move_to_end("a")
order.move_to_end("c", last=False)
print(order, order.popitem(last=False), order == {"a": 1, "b": 2}, order == OrderedDict(a=1, b=2))
print(attempt(lambda: order.move_to_end("x")), attempt(lambda: OrderedDict().popitem()), list(reversed(order)))

line = deque(range(5), maxlen=4)
line.appendleft(9)
line.rotate(1)
line.extend("ab")
print(line, line.popleft(), line.pop(), line[0], len(line), 1 in line, line.count(9), list(reversed(line)))
line.insert(1, "new")
line.insert(0, "first")
line.remove("new")
line[-1] = "end"
del line[0]
print(line, line.maxlen, line.copy() == line, deque([1, 2]) < deque([1, 3]), deque("ab") + deque("c"), deque("ab") * 2)
print(attempt(lambda: deque().pop()), attempt(lambda: line[9]), attempt(lambda: line.index("gone")))
print(attempt(lambda: line.remove("gone")), attempt(lambda: hash(line)), attempt(lambda: deque("ab", 2).insert(0, "c")))
queue = deque(range(1000))
while len(queue) > 1:
    queue.append(queue.popleft())
    queue.popleft()
print(queue)


class Node:
    def __init__(self, name):
        self.name = name

    def __eq__(self, other):
        return self.name == other

    def __repr__(self):
        return f"Node({self.name})"


nodes = deque([Node("a"), Node("b")])
print(nodes, "b" in nodes, nodes.index("b"), nodes == deque(["a", "b"]))
nodes.append(nodes)
print(nodes)
try:
    for node in line:
        line.append(node)
except RuntimeError as error:
    print(error)

Point = namedtuple("Point", "x y z", defaults=[0])
point = Point(1, y=2)
print(point, point.y, point[-1], point._replace(x=5), point._asdict(), Point._fields, Point._make("abc"), max(point))
for wrong in (lambda: Point(1), lambda: Point(1, 2, 3, 4), lambda: Point(1, 2, q=3), lambda: setattr(point, "x", 1),
              lambda: point._replace(q=1), lambda: namedtuple("P", "a a"), lambda: namedtuple("P", "def")):
    print(attempt(wrong))

layers = ChainMap({"size": 5}, {"size": 1, "colour": "red"})
layers["new"] = 1
print(layers, layers["colour"], dict(layers), layers.new_child({"size": 0})["size"], layers.parents, len(layers))
print(attempt(lambda: layers["gone"]), attempt(lambda: layers.pop("colour")))


class Lower(UserDict):
    def __setitem__(self, key, value):
        super().__setitem__(key.lower(), value)


print(Lower(ABC=1) | {"D": 2}, "abc" in Lower(ABC=1), UserList([1, 2]) + [3], UserList([3, 1])[:1])
for wrong in (lambda: "%d" % deque(), lambda: f"{deque():5}", lambda: 5 + deque()):
    try:
        wrong()
    except TypeError as error:
        print(error)
print(Lower().setdefault("ABC", 5))
