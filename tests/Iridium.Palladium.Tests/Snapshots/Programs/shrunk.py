# What has shrunk keeps its room, and a class may derive from one of the library.
from _collections import deque


class Queue(deque):
    pass


items, members, queue = [0] * 200, set(range(200)), Queue([1])
del items[1:]
members -= members.copy()
print(items, members, queue, [item for item in deque("ab")])
