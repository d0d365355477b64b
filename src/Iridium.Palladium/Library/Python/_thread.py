# Locks for a program's only thread. Waiting without a timeout could never end, so it raises an error.
from time import sleep

TIMEOUT_MAX = 9223372036.0
error = RuntimeError


def get_ident(): return 1
def get_native_id(): return 1


def _wait(timeout):
    if timeout is None:
        raise RuntimeError("deadlock: a program has one thread, so nothing can end this wait")
    if timeout > 0:
        sleep(timeout)
    return False


def _check_timeout(blocking, timeout):
    if not blocking and timeout != -1:
        raise ValueError("can't specify a timeout for a non-blocking call")
    if timeout < 0 and timeout != -1:
        raise ValueError("timeout value must be a non-negative number")


class lock:
    _is_locked = False

    def acquire(self, blocking=True, timeout=-1):
        _check_timeout(blocking, timeout)
        if self._is_locked:
            return _wait(0 if not blocking else None if timeout == -1 else timeout)
        self._is_locked = True
        return True

    def release(self):
        if not self._is_locked:
            raise RuntimeError("release unlocked lock")
        self._is_locked = False

    def locked(self): return self._is_locked
    def _is_owned(self): return self._is_locked
    def __exit__(self, *details): self.release()
    def __reduce__(self): raise TypeError("cannot pickle '_thread.lock' object")
    def __repr__(self): return f"<{'locked' if self._is_locked else 'unlocked'} _thread.lock object at {id(self):#x}>"

    __enter__ = acquire


LockType = allocate_lock = lock


class RLock:
    _count = 0

    def acquire(self, blocking=True, timeout=-1):
        _check_timeout(blocking, timeout)
        self._count += 1
        return True

    def release(self):
        if not self._count:
            raise RuntimeError("cannot release un-acquired lock")
        self._count -= 1

    def _is_owned(self): return self._count > 0
    def __exit__(self, *details): self.release()
    def __reduce__(self): raise TypeError("cannot pickle '_thread.RLock' object")

    def __repr__(self):
        state = "locked" if self._count else "unlocked"
        return f"<{state} _thread.RLock object owner={int(self._count > 0)} count={self._count} at {id(self):#x}>"

    __enter__ = acquire


class _local:
    def __new__(cls, /, *args, **kwargs):
        if (args or kwargs) and cls.__init__ is object.__init__:
            raise TypeError("Initialization arguments are not supported")
        return object.__new__(cls)
