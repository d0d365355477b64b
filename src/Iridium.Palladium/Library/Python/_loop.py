# The event loop. Coroutines take turns, each running until it waits for a future or a timer.
import _current
from _collections import deque
from _types import GenericAlias

from heapq import heappop, heappush
import sys
from time import monotonic, sleep as _sleep

_MAX_UNRETRIEVED = 100                         # a long-running loop must not keep every failure


class CancelledError(BaseException):
    __module__ = "asyncio.exceptions"


class InvalidStateError(Exception):
    __module__ = "asyncio.exceptions"


class Future:
    """An eventual result. Awaiters are woken when it is set."""

    __module__ = "asyncio"
    __class_getitem__ = classmethod(GenericAlias)

    def __init__(self, *, loop=None):
        self._loop = loop or get_event_loop()
        self._state = "pending"
        self._result = None
        self._error = None
        self._callbacks = []

    def done(self): return self._state != "pending"
    def cancelled(self): return self._state == "cancelled"
    def get_loop(self): return self._loop

    def result(self):
        if self._state == "pending":
            raise InvalidStateError("Result is not set.")
        if self._error is not None:
            raise self._taken_error()
        return self._result

    def exception(self):
        if self._state == "pending":
            raise InvalidStateError("Exception is not set.")
        if self._state == "cancelled":
            raise self._error
        return self._taken_error()

    def _taken_error(self):
        self._loop._unretrieved.pop(self, None)
        return self._error

    def _end(self, state, result, error):
        if self._state != "pending":
            raise InvalidStateError("invalid state")
        self._state, self._result, self._error = state, result, error
        for callback in self._callbacks:
            self._loop.call_soon(callback, self)
        self._callbacks.clear()

    def set_result(self, result):
        self._end("finished", result, None)

    def set_exception(self, exception):
        self._end("finished", None, exception() if isinstance(exception, type) else exception)
        if len(self._loop._unretrieved) < _MAX_UNRETRIEVED:
            self._loop._unretrieved[self] = None

    def cancel(self, msg=None):
        if self._state != "pending":
            return False
        self._end("cancelled", None, CancelledError() if msg is None else CancelledError(msg))
        return True

    def add_done_callback(self, fn, *, context=None):
        if self._state == "pending":
            self._callbacks.append(fn)
        else:
            self._loop.call_soon(fn, self)

    def remove_done_callback(self, fn):
        before = len(self._callbacks)
        self._callbacks = [callback for callback in self._callbacks if callback != fn]
        return before - len(self._callbacks)

    def __await__(self):
        if self._state == "pending":
            yield self
        return self.result()

    __iter__ = __await__

    def _ending(self):
        if self._state != "finished":
            return ""
        if self._result is self:
            return " result=..."
        return f" result={self._result!r}" if self._error is None else f" exception={self._error!r}"

    def __repr__(self):
        return f"<{type(self).__name__} {self._state}{self._ending()}>"


class Task(Future):
    """Drives a coroutine from one await to the next."""

    _count = 0

    def __init__(self, coro, *, loop=None, name=None, context=None):
        super().__init__(loop=loop)
        if not hasattr(coro, "send"):
            raise TypeError(f"a coroutine was expected, got {coro!r}")
        Task._count += name is None
        self._coro = coro
        self._variables = _current.capture(context)
        self._name = f"Task-{Task._count}" if name is None else str(name)
        self._waits_for = None
        self._cancel = None                    # the CancelledError to throw into the coroutine next
        self._cancelling = 0
        self._loop._tasks[self] = None
        self._loop.call_soon(self._step)

    def get_name(self): return self._name
    def set_name(self, value): self._name = str(value)
    def get_coro(self): return self._coro
    def cancelling(self): return self._cancelling

    def __repr__(self):
        state = "cancelling" if self._cancelling and not self.done() else self._state
        if code := getattr(self._coro, "cr_code", None):
            progress = "done" if self.done() else "running"
            coro = f"<{code.co_qualname}() {progress}, defined at {code.co_filename}:{code.co_firstlineno}>"
        else:
            coro = repr(self._coro)
        return f"<{type(self).__name__} {state} name={self._name!r} coro={coro}{self._ending()}>"

    def uncancel(self):
        self._cancelling = max(0, self._cancelling - 1)
        if not self._cancelling:
            self._cancel = None
        return self._cancelling

    def cancel(self, msg=None):
        if self.done():
            return False
        self._cancelling += 1
        if self._waits_for is None or not self._waits_for.cancel(msg):
            self._cancel = CancelledError() if msg is None else CancelledError(msg)
        return True

    def _step(self, awaited=None):
        if self.done():
            return
        self._waits_for = None
        self._loop._current = _current.task = self
        _current.variables = self._variables   # the loop restores them
        error, self._cancel = self._cancel, None
        try:
            waits = self._coro.send(None) if error is None else self._coro.throw(error)
        except StopIteration as stop:
            super().cancel() if self._cancel else self.set_result(stop.value)
        except CancelledError as cancelled:
            self._end("cancelled", None, cancelled)
        except (KeyboardInterrupt, SystemExit) as end:
            self.set_exception(end)
            raise
        except BaseException as failure:
            self.set_exception(failure)
        else:
            if waits is None:
                self._loop.call_soon(self._step)
            elif isinstance(waits, Future):
                self._waits_for = waits
                waits.add_done_callback(self._step)
                if self._cancel and waits.cancel(*self._cancel.args):
                    self._cancel = None
            else:
                self._cancel = RuntimeError(f"Task got bad yield: {waits!r}")
                self._loop.call_soon(self._step)
        finally:
            self._loop._current = _current.task = None
            if self.done():
                self._loop._tasks.pop(self, None)


class Handle:
    def __init__(self, callback, args, when=0, context=None):
        self._variables = _current.capture(context)
        self._callback = callback
        self._args = args
        self._when = when
        self._cancelled = False

    def cancel(self): self._cancelled = True
    def cancelled(self): return self._cancelled
    def when(self): return self._when


class EventLoop:
    def __init__(self):
        self._ready = deque()
        self._timers = []
        self._count = 0                        # orders timers that have the same deadline
        self._tasks = {}
        self._unretrieved = {}                 # failed futures whose exceptions were never retrieved
        self._current = None
        self._stopped = self._closed = self._debug = False
        self._skipped = 0                      # time that the host did not wait for

    def time(self): return monotonic() + self._skipped
    def is_closed(self): return self._closed
    def is_running(self): return _running is self
    def stop(self): self._stopped = True
    def create_future(self): return Future(loop=self)
    def create_task(self, coro, *, name=None, context=None): return Task(coro, loop=self, name=name, context=context)
    def set_debug(self, enabled): self._debug = enabled
    def get_debug(self): return self._debug

    def close(self):
        self._closed = True
        for future in list(self._unretrieved):
            if isinstance(error := future._taken_error(), Exception):
                print(f"{type(future).__name__} exception was never retrieved", f"future: {future!r}",
                      f"{type(error).__name__}: {error}", sep="\n", file=sys.stderr)

    def call_soon(self, callback, *args, context=None):
        handle = Handle(callback, args, 0, context)
        self._ready.append(handle)
        return handle

    call_soon_threadsafe = call_soon

    def call_later(self, delay, callback, *args, context=None):
        return self.call_at(self.time() + delay, callback, *args, context=context)

    def call_at(self, when, callback, *args, context=None):
        handle = Handle(callback, args, when, context)
        self._count += 1
        heappush(self._timers, (when, self._count, handle))
        return handle

    async def shutdown_asyncgens(self):
        pass

    async def shutdown_default_executor(self, timeout=None):
        pass

    def run_in_executor(self, executor, func, *args):
        async def call():
            return func(*args)
        return self.create_task(call())

    def _turn(self):
        """Runs the ready callbacks, or waits for the next timer if there are none."""
        while self._timers and self._timers[0][2]._cancelled:
            heappop(self._timers)
        if not self._ready:
            if not self._timers:
                raise RuntimeError("deadlock: every task is waiting, and nothing can wake one")
            when = self._timers[0][0]
            _sleep(max(0, when - self.time()))
            self._skipped += max(0, when - self.time())
        now = self.time()
        while self._timers and self._timers[0][0] <= now:
            self._ready.append(heappop(self._timers)[2])
        for _ in range(len(self._ready)):
            handle = self._ready.popleft()
            if not handle._cancelled:
                _current.variables = handle._variables
                try:
                    handle._callback(*handle._args)
                except (Exception, CancelledError) as error:
                    print(f"Exception in callback {handle._callback!r}: {error!r}", file=sys.stderr)

    def _run(self, is_over):
        global _running
        before, _running, variables = _running, self, _current.variables
        self._stopped = False
        try:
            while not is_over() and not self._stopped:
                self._turn()
        finally:
            _running, _current.variables = before, variables

    def run_until_complete(self, future):
        if _running is not None:
            raise RuntimeError("This event loop is already running")
        if self._closed:
            raise RuntimeError("Event loop is closed")
        future = ensure_future(future, loop=self)
        ended = []                             # use a callback, so that everything ready by then runs first
        future.add_done_callback(ended.append)
        self._run(lambda: ended)
        if not future.done():
            raise RuntimeError("Event loop stopped before Future completed.")
        return future.result()

    def run_forever(self):
        self._run(lambda: False)


_running = None
_default = None


def get_running_loop():
    if _running is None:
        raise RuntimeError("no running event loop")
    return _running


def set_event_loop(loop):
    global _default
    _default = loop


def get_event_loop():
    global _default
    if _running is None and _default is None:
        _default = EventLoop()
    return _running or _default


def ensure_future(coro_or_future, *, loop=None):
    if isinstance(coro_or_future, Future):
        return coro_or_future
    loop = loop or get_event_loop()
    if hasattr(coro_or_future, "send"):
        return loop.create_task(coro_or_future)
    if not hasattr(coro_or_future, "__await__"):
        raise TypeError("An asyncio.Future, a coroutine or an awaitable is required")

    async def wait():
        return await coro_or_future
    return loop.create_task(wait())
