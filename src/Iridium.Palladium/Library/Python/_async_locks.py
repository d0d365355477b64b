from _collections import deque

from _loop import CancelledError, Future


async def wait_in(waiting, pass_on=None, future=None):
    """Waits in a queue until its future is set. A waiter that is cancelled after that passes its turn on."""
    future = future or Future()
    future._is_queued = True
    waiting.append(future)
    try:
        await future
    except CancelledError:
        if pass_on is not None and not future.cancelled():
            pass_on()
        raise
    finally:
        if future._is_queued:
            waiting.remove(future)


def wake_next(waiting):
    """Takes waiters out of the queue at once, so that waking many does not pass the same ones again and again."""
    while waiting:
        future = waiting.popleft()
        future._is_queued = False
        if not future.done():
            future.set_result(None)
            return True
    return False


def _described(waited, state):
    count = len(waited._waiters) + getattr(waited, "_woken", 0)
    waiters = f", waiters:{count}" if count else ""
    return f"{object.__repr__(waited)[:-1].replace(__name__, 'asyncio.locks')} [{state}{waiters}]>"


class _Guard:
    def __repr__(self):
        has_value = isinstance(self, Semaphore) and not isinstance(self, Lock)
        return _described(self, "locked" if self.locked() else f"unlocked, value:{self._value}" if has_value else "unlocked")

    async def __aenter__(self):
        await self.acquire()

    async def __aexit__(self, exc_type, exc, tb):
        self.release()


class Semaphore(_Guard):
    def __init__(self, value=1):
        if value < 0:
            raise ValueError("Semaphore initial value must be >= 0")
        self._value = value
        self._waiters = deque()
        self._woken = 0                        # waiters that have a slot and have not resumed yet

    def locked(self):
        return self._is_taken()

    def _is_taken(self):
        return self._value == 0 or self._woken > 0

    async def acquire(self):
        if self._is_taken():
            future = Future()
            try:
                await wait_in(self._waiters, self._give_back, future)
            finally:
                self._woken -= future._state == "finished"
                self._hand_out()
        else:
            self._value -= 1
        return True

    def _hand_out(self):
        """Reserves a slot for each waiter that is woken."""
        while self._value and wake_next(self._waiters):
            self._value -= 1
            self._woken += 1

    def _give_back(self):
        self._value += 1
        self._hand_out()

    release = _give_back


class BoundedSemaphore(Semaphore):
    def __init__(self, value=1):
        super().__init__(value)
        self._bound = value

    def release(self):
        if self._value >= self._bound:
            raise ValueError("BoundedSemaphore released too many times")
        super().release()


class Lock(Semaphore):
    def __init__(self):
        super().__init__(1)
        self._is_held = False

    def locked(self):
        return self._is_held

    async def acquire(self):
        self._is_held = await super().acquire()
        return True

    def release(self):
        if not self._is_held:
            raise RuntimeError("Lock is not acquired.")
        self._is_held = False
        super().release()


class Event:
    def __init__(self):
        self._waiters = deque()
        self._value = False

    def __repr__(self): return _described(self, "set" if self._value else "unset")
    def is_set(self): return self._value
    def clear(self): self._value = False

    def set(self):
        if not self._value:
            self._value = True
            for future in self._waiters:
                if not future.done():
                    future.set_result(True)

    async def wait(self):
        if not self._value:
            await wait_in(self._waiters)
        return True


class Condition(_Guard):
    def __init__(self, lock=None):
        self._lock = lock or Lock()
        self._waiters = deque()

    def locked(self): return self._lock.locked()
    async def acquire(self): return await self._lock.acquire()
    def release(self): self._lock.release()

    async def wait(self):
        if not self.locked():
            raise RuntimeError("cannot wait on un-acquired lock")
        self.release()
        try:
            try:
                await wait_in(self._waiters)
            finally:
                await self._acquire_in_any_case()
        except BaseException:
            wake_next(self._waiters)           # as in CPython, whether or not this waiter had been notified
            raise
        return True

    async def _acquire_in_any_case(self):
        try:
            await self.acquire()
        except CancelledError:
            await self._acquire_in_any_case()
            raise

    async def wait_for(self, predicate):
        while not (result := predicate()):
            await self.wait()
        return result

    def notify(self, n=1):
        if not self.locked():
            raise RuntimeError("cannot notify on un-acquired lock")
        while n > 0 and wake_next(self._waiters):
            n -= 1

    def notify_all(self):
        self.notify(len(self._waiters))
