from _collections import deque

from heapq import heappop, heappush

from _async_locks import Event, wait_in, wake_next
from _types import GenericAlias


class QueueEmpty(Exception):
    __module__ = "asyncio.queues"


class QueueFull(Exception):
    __module__ = "asyncio.queues"


class QueueShutDown(Exception):
    __module__ = "asyncio.queues"


class Queue:
    __module__ = "asyncio"
    __class_getitem__ = classmethod(GenericAlias)
    _is_shut = False

    def __init__(self, maxsize=0):
        self.maxsize = maxsize
        self._getters = deque()
        self._putters = deque()
        self._unfinished = 0
        self._finished = Event()
        self._finished.set()
        self._init(maxsize)

    def __repr__(self): return f"<{type(self).__name__} at {id(self):#x} {self._format()}>"
    def __str__(self): return f"<{type(self).__name__} {self._format()}>"

    def _format(self):
        parts = [f"maxsize={self.maxsize!r}", self._queue and f"_queue={list(self._queue)}",
                 self._getters and f"_getters[{len(self._getters)}]", self._putters and f"_putters[{len(self._putters)}]",
                 self._unfinished and f"tasks={self._unfinished}", self._is_shut and "shutdown"]
        return " ".join(filter(None, parts))

    def _init(self, maxsize): self._queue = deque()
    def _put(self, item): self._queue.append(item)
    def _get(self): return self._queue.popleft()
    def qsize(self): return len(self._queue)
    def empty(self): return not self._queue
    def full(self): return 0 < self.maxsize <= len(self._queue)

    def put_nowait(self, item):
        if self._is_shut or self.full():
            raise QueueShutDown if self._is_shut else QueueFull
        self._put(item)
        self._unfinished += 1
        self._finished.clear()
        wake_next(self._getters)

    def get_nowait(self):
        if not self._queue:
            raise QueueShutDown if self._is_shut else QueueEmpty
        item = self._get()
        wake_next(self._putters)
        return item

    async def put(self, item):
        while self.full() and not self._is_shut:
            await wait_in(self._putters, lambda: wake_next(self._putters))
        self.put_nowait(item)

    async def get(self):
        while not self._queue and not self._is_shut:
            await wait_in(self._getters, lambda: wake_next(self._getters))
        return self.get_nowait()

    def task_done(self):
        if self._unfinished <= 0:
            raise ValueError("task_done() called too many times")
        self._unfinished -= 1
        if not self._unfinished:
            self._finished.set()

    def shutdown(self, immediate=False):
        self._is_shut = True
        while immediate and self._queue:
            self._get()
            if self._unfinished:
                self.task_done()
        while wake_next(self._getters) or wake_next(self._putters):
            pass

    async def join(self):
        await self._finished.wait()


class PriorityQueue(Queue):
    def _init(self, maxsize): self._queue = []
    def _put(self, item): heappush(self._queue, item)
    def _get(self): return heappop(self._queue)


class LifoQueue(Queue):
    def _init(self, maxsize): self._queue = []
    def _get(self): return self._queue.pop()
