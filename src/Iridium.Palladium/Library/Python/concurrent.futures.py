# Futures and executors. A program has one thread, so an executor makes each call at once, when it is submitted.
from _thread import _wait
from _types import GenericAlias
from collections import namedtuple

FIRST_COMPLETED, FIRST_EXCEPTION, ALL_COMPLETED = "FIRST_COMPLETED", "FIRST_EXCEPTION", "ALL_COMPLETED"
TimeoutError = TimeoutError
DoneAndNotDoneFutures = namedtuple("DoneAndNotDoneFutures", "done not_done")


class Error(Exception):
    pass


class CancelledError(Error):
    pass


class InvalidStateError(Error):
    pass


class BrokenExecutor(RuntimeError):
    pass


class Future:
    __class_getitem__ = classmethod(GenericAlias)

    def __init__(self):
        self._state = "PENDING"
        self._result = self._exception = None
        self._done_callbacks = []

    def __repr__(self):
        outcome = ("" if self._state != "FINISHED" else f" returned {type(self._result).__name__}" if self._exception is None
                   else f" raised {type(self._exception).__name__}")
        return f"<{type(self).__name__} at {id(self):#x} state={self._state.lower()}{outcome}>"

    def cancelled(self): return self._state == "CANCELLED"
    def running(self): return self._state == "RUNNING"
    def done(self): return self._state in ("CANCELLED", "FINISHED")

    def cancel(self):
        if self._state == "PENDING":
            self._end("CANCELLED")
        return self.cancelled()

    def exception(self, timeout=None):
        if self.cancelled():
            raise CancelledError
        if not self.done() and not _wait(timeout):
            raise TimeoutError
        return self._exception

    def result(self, timeout=None):
        if self.exception(timeout) is not None:
            raise self._exception
        return self._result

    def add_done_callback(self, fn):
        if not self.done():
            self._done_callbacks.append(fn)
            return
        try:
            fn(self)
        except Exception:
            import logging
            logging.getLogger("concurrent.futures").exception("exception calling callback for %r", self)

    def set_running_or_notify_cancel(self):
        if self._state not in ("PENDING", "CANCELLED"):
            raise RuntimeError("Future in unexpected state")
        if self._state == "PENDING":
            self._state = "RUNNING"
        return self.running()

    def set_result(self, result): self._finish(result, None)
    def set_exception(self, exception): self._finish(None, exception)

    def _finish(self, result, exception):
        if self.done():
            raise InvalidStateError(f"{self._state}: {self!r}")
        self._result, self._exception = result, exception
        self._end("FINISHED")

    def _end(self, state):
        self._state = state
        for callback in self._done_callbacks:
            Future.add_done_callback(self, callback)


def wait(fs, timeout=None, return_when=ALL_COMPLETED):
    futures = set(fs)
    done = {future for future in futures if future.done()}
    has_failed = any([not future.cancelled() and future.exception() is not None for future in done])
    if done != futures and not (done and return_when == FIRST_COMPLETED or has_failed and return_when == FIRST_EXCEPTION):
        _wait(timeout)
    return DoneAndNotDoneFutures(done, futures - done)


def as_completed(fs, timeout=None):
    pending = list(dict.fromkeys(fs))
    total = len(pending)
    while pending:
        done = [future for future in pending if future.done()]
        if not done and not _wait(timeout):
            raise TimeoutError(f"{len(pending)} (of {total}) futures unfinished")
        pending = [future for future in pending if not future.done()]
        yield from done


class Executor:
    def submit(self, fn, /, *args, **kwargs):
        raise NotImplementedError

    def map(self, fn, *iterables, timeout=None, chunksize=1):
        futures = [self.submit(fn, *arguments) for arguments in zip(*iterables)]
        return (future.result(timeout) for future in futures)

    def shutdown(self, wait=True, *, cancel_futures=False): pass
    def __enter__(self): return self

    def __exit__(self, exc_type, exc_val, exc_tb):
        self.shutdown(wait=True)
        return False


class ThreadPoolExecutor(Executor):
    def __init__(self, max_workers=None, thread_name_prefix="", initializer=None, initargs=()):
        if max_workers is not None and max_workers <= 0:
            raise ValueError("max_workers must be greater than 0")
        if initializer is not None and not callable(initializer):
            raise TypeError("initializer must be a callable")
        self._max_workers = max_workers or 1
        self._initializer, self._initargs = initializer, initargs
        self._shutdown = False

    def submit(self, fn, /, *args, **kwargs):
        if self._shutdown:
            raise RuntimeError("cannot schedule new futures after shutdown")
        if initializer := self._initializer:
            self._initializer = None
            initializer(*self._initargs)
        future = Future()
        future.set_running_or_notify_cancel()
        try:
            result = fn(*args, **kwargs)
        except BaseException as error:
            future.set_exception(error)
        else:
            future.set_result(result)
        return future

    def shutdown(self, wait=True, *, cancel_futures=False):
        self._shutdown = True


class ProcessPoolExecutor(ThreadPoolExecutor):
    def __init__(self, max_workers=None, mp_context=None, initializer=None, initargs=(), *, max_tasks_per_child=None):
        super().__init__(max_workers, "", initializer, initargs)
