# Queues as plain containers. A program has no threads, so nothing changes while it waits, and blocking forever is an
# error.
from _collections import deque
from _heapq import heappop, heappush
from _types import GenericAlias
from contextlib import nullcontext
from time import sleep


class Empty(Exception):
    __module__ = "_queue"


class Full(Exception):
    pass


class ShutDown(Exception):
    pass


def _wait(timeout):
    if timeout is None:
        raise RuntimeError("this would block forever: a program has no other thread that could change the queue")
    if timeout < 0:
        raise ValueError("'timeout' must be a non-negative number")
    sleep(timeout)


class Queue:
    __class_getitem__ = classmethod(GenericAlias)
    mutex = nullcontext()
    is_shutdown = False

    def __init__(self, maxsize=0):
        self.maxsize = maxsize
        self.unfinished_tasks = 0
        self._init(maxsize)

    def _init(self, maxsize): self.queue = deque()
    def _put(self, item): self.queue.append(item)
    def _get(self): return self.queue.popleft()
    def _qsize(self): return len(self.queue)
    def qsize(self): return self._qsize()
    def empty(self): return not self._qsize()
    def full(self): return 0 < self.maxsize <= self._qsize()
    def put_nowait(self, item): self.put(item, block=False)
    def get_nowait(self): return self.get(block=False)

    def put(self, item, block=True, timeout=None):
        if self.is_shutdown:
            raise ShutDown
        if self.full():
            _wait(timeout if block else 0)
            raise Full
        self._put(item)
        self.unfinished_tasks += 1

    def get(self, block=True, timeout=None):
        if self.empty():
            if self.is_shutdown:
                raise ShutDown
            _wait(timeout if block else 0)
            raise Empty
        return self._get()

    def task_done(self):
        if not self.unfinished_tasks:
            raise ValueError("task_done() called too many times")
        self.unfinished_tasks -= 1

    def shutdown(self, immediate=False):
        self.is_shutdown = True
        while immediate and not self.empty():
            self._get()
            self.unfinished_tasks = max(0, self.unfinished_tasks - 1)

    def join(self):
        if self.unfinished_tasks:
            _wait(None)


class SimpleQueue(Queue):
    def __init__(self): super().__init__()


class LifoQueue(Queue):
    def _init(self, maxsize): self.queue = []
    def _get(self): return self.queue.pop()


class PriorityQueue(Queue):
    def _init(self, maxsize): self.queue = []
    def _put(self, item): heappush(self.queue, item)
    def _get(self): return heappop(self.queue)
