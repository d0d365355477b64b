# Synchronization for code that was written to be thread-safe. A program has one thread and cannot start another.
from _thread import TIMEOUT_MAX, RLock, _local as local, _wait, error as ThreadError, get_ident, get_native_id, lock as Lock


class _MainThread:
    name = "MainThread"
    daemon = False
    ident = native_id = get_ident()

    def is_alive(self): return True
    def join(self, timeout=None): raise RuntimeError("cannot join current thread")
    def __repr__(self): return f"<_MainThread({self.name}, started {self.ident})>"


_main_thread = _MainThread()


def current_thread(): return _main_thread
def main_thread(): return _main_thread
def active_count(): return 1
def enumerate(): return [_main_thread]


class Event:
    def __init__(self): self._flag = False
    def is_set(self): return self._flag
    def set(self): self._flag = True
    def clear(self): self._flag = False
    def wait(self, timeout=None): return self._flag or _wait(timeout)


class Condition:
    def __init__(self, lock=None):
        self._lock = RLock() if lock is None else lock
        self.acquire, self.release = self._lock.acquire, self._lock.release

    def __enter__(self): return self._lock.__enter__()
    def __exit__(self, *details): return self._lock.__exit__(*details)

    def _require_lock(self, action):
        if not self._lock._is_owned():
            raise RuntimeError(f"cannot {action} on un-acquired lock")

    def wait(self, timeout=None):
        self._require_lock("wait")
        return _wait(timeout)

    def wait_for(self, predicate, timeout=None): return predicate() or self.wait(timeout) or predicate()
    def notify(self, n=1): self._require_lock("notify")
    def notify_all(self): self._require_lock("notify")


class Semaphore:
    def __init__(self, value=1):
        if value < 0:
            raise ValueError("semaphore initial value must be >= 0")
        self._value = value

    def acquire(self, blocking=True, timeout=None):
        if not blocking and timeout is not None:
            raise ValueError("can't specify timeout for non-blocking acquire")
        if not self._value:
            return _wait(timeout if blocking else 0)
        self._value -= 1
        return True

    def release(self, n=1):
        if n < 1:
            raise ValueError("n must be one or more")
        self._value += n

    def __exit__(self, *details): self.release()

    __enter__ = acquire


class BoundedSemaphore(Semaphore):
    def __init__(self, value=1):
        super().__init__(value)
        self._initial_value = value

    def release(self, n=1):
        if self._value + n > self._initial_value:
            raise ValueError("Semaphore released too many times")
        super().release(n)
