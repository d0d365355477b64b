from _async_queues import LifoQueue, PriorityQueue, Queue, QueueEmpty, QueueFull, QueueShutDown
from _async_locks import BoundedSemaphore, Condition, Event, Lock, Semaphore
from _loop import CancelledError, EventLoop, Future, Handle, InvalidStateError, Task
from _loop import ensure_future, get_event_loop, get_running_loop, new_event_loop, set_event_loop, sleep
from _loop import is_executing as _is_executing, wake as _wake
from _iridium_steps import to_thread
from _iridium_tasks import LimitExceeded as _LimitExceeded

TimeoutError = TimeoutError
AbstractEventLoop = EventLoop

FIRST_COMPLETED = "FIRST_COMPLETED"
FIRST_EXCEPTION = "FIRST_EXCEPTION"
ALL_COMPLETED = "ALL_COMPLETED"


def iscoroutine(obj):
    return hasattr(obj, "send") and hasattr(obj, "__await__")


def iscoroutinefunction(func):
    from inspect import iscoroutinefunction as ask
    return ask(func)


def isfuture(obj): return isinstance(obj, Future)
def create_task(coro, *, name=None, context=None): return get_running_loop().create_task(coro, name=name, context=context)
def current_task(loop=None): return (loop or get_running_loop())._current
def all_tasks(loop=None): return {task for task in (loop or get_running_loop())._tasks if not task.done()}


def run(main, *, debug=None, loop_factory=None):
    with Runner(loop_factory=loop_factory) as runner:
        return runner.run(main)


class Runner:
    def __init__(self, *, debug=None, loop_factory=None):
        self._loop = (loop_factory or new_event_loop)()

    def __enter__(self): return self
    def __exit__(self, *details): self.close()
    def get_loop(self): return self._loop

    def run(self, coro, *, context=None):
        if _is_executing():
            raise RuntimeError("asyncio.run() cannot be called from a running event loop")
        if not iscoroutine(coro):
            raise ValueError(f"a coroutine was expected, got {coro!r}")
        return self._loop.run_until_complete(self._loop.create_task(coro, context=context))

    def close(self):
        if self._loop.is_running():            # the program's loop, whose tasks outlive the call
            return
        left = list(self._loop._tasks)
        for task in left:
            task.cancel()

        def have_ended():
            while left and left[-1].done():
                left.pop()
            return not left

        self._loop._run(have_ended)
        Task._count += 2                       # CPython's cleanup creates two tasks, which shows in the names of later ones
        self._loop.close()


class _Gathering(Future):
    _is_work = True

    def __init__(self, children):
        super().__init__()
        self._call = children[0]._call if children else 0
        self._children = children
        self._asked = False

    def cancel(self, msg=None):
        if self.done():
            return False
        self._asked = any([child.cancel(msg) for child in self._children]) or self._asked
        return self._asked


def gather(*coros_or_futures, return_exceptions=False):
    known = {}                                 # the same awaitable can occur twice
    children = []
    for item in coros_or_futures:
        if id(item) not in known:
            try:
                known[id(item)] = ensure_future(item)
            except _LimitExceeded:
                # Nobody could await or cancel the tasks that were created, and they would keep the program at its limit.
                for given, child in zip(coros_or_futures, children):
                    if child is not given:
                        child.cancel()
                raise
        children.append(known[id(item)])
    outer = _Gathering(children)
    left = len(known)

    def on_done(child):
        nonlocal left
        left -= 1
        child._taken_error()
        child._waiter = None
        if outer.done():
            return
        if not return_exceptions and child._error is not None:
            outer.set_exception(child._error)
        elif not left:
            if outer._asked and not any([child.cancelled() for child in children]):
                outer._late = next((child._late for child in children if child._late), None)
            if outer._asked and not outer._late:
                outer.set_exception(child._error if child.cancelled() else CancelledError())
            else:
                outer.set_result([CancelledError(child._message) if child.cancelled() else child._result if child._error is None else child._error
                                  for child in children])

    if not children:
        outer.set_result([])
    for child in known.values():
        child._waiter = outer
        child.add_done_callback(on_done)
    return outer


def shield(arg):
    inner = ensure_future(arg)
    outer = inner._waiter = Future()

    def on_done(inner):
        error = inner._taken_error()
        if not outer.done():
            outer._end(inner._state, inner._result, error)
    inner.add_done_callback(on_done)
    return outer


class Timeout:
    """Cancels the enclosed task at the deadline and converts the cancellation to TimeoutError."""

    def __init__(self, when):
        self._when = when
        self._timer = None
        self._state = "created"

    def when(self): return self._when
    def expired(self): return self._state in ("expiring", "expired")

    def reschedule(self, when):
        if self._state != "active":
            raise RuntimeError("Timeout has not been entered" if self._state == "created" else
                               f"Cannot change state of {self._state} Timeout")
        self._when = when
        if self._timer is not None:
            self._timer.cancel()
        if when is not None:
            loop = get_running_loop()
            self._timer = loop.call_at(when, self._expire) if when > loop.time() else loop.call_soon(self._expire)

    def _expire(self):
        self._state = "expiring"
        self._task.cancel()

    async def __aenter__(self):
        if self._state != "created":
            raise RuntimeError("Timeout has already been entered")
        self._state = "active"
        self._task = current_task()
        self._cancelled_before = self._task.cancelling()
        self.reschedule(self._when)
        return self

    async def __aexit__(self, exc_type, exc, tb):
        if self._timer is not None:
            self._timer.cancel()
        self._state = "expired" if self.expired() else "finished"
        if self.expired() and self._task.uncancel() <= self._cancelled_before:
            if isinstance(exc, CancelledError):
                raise TimeoutError from exc
            for error in (exc, *getattr(exc, "exceptions", ())):
                _blame_timeout(error)

    def __repr__(self):
        when = f" when={self._when and round(self._when, 3)}" if self._state == "active" else ""
        return f"<Timeout [{self._state}]{when}>"


def _blame_timeout(error):
    """Records the timeout in the context of an error raised during cancellation."""
    while error is not None and not isinstance(error.__context__, CancelledError):
        error = error.__context__
    if error is not None:
        cancelled, error.__context__ = error.__context__, TimeoutError()
        error.__context__.__context__ = error.__context__.__cause__ = cancelled


def timeout(delay):
    return Timeout(None if delay is None else get_running_loop()._after(delay))


def timeout_at(when):
    return Timeout(when)


async def wait_for(fut, timeout):
    if timeout is not None and timeout <= 0:
        fut = ensure_future(fut)
        if fut.cancel():
            await wait([fut])
            try:
                return fut.result()
            except CancelledError as error:
                raise TimeoutError from error
    deadline = Timeout(None if timeout is None else get_running_loop()._after(timeout))
    async with deadline:
        return await fut


async def wait(fs, *, timeout=None, return_when=ALL_COMPLETED):
    fs = set(fs)
    if not fs:
        raise ValueError("Set of Tasks/Futures is empty.")
    if any([iscoroutine(item) for item in fs]):
        raise TypeError("Passing coroutines is forbidden, use tasks explicitly.")
    over = Future()
    left = len(fs)

    def on_done(item):
        nonlocal left
        left -= 1
        if return_when == FIRST_COMPLETED or not left or (
                return_when == FIRST_EXCEPTION and item._taken_error() is not None and not item.cancelled()):
            _wake(over, None)

    for item in fs:
        item._waiter = over
        item.add_done_callback(on_done)
    timer = None if timeout is None else get_running_loop().call_later(timeout, _wake, over, None)
    try:
        await over
    finally:
        if timer is not None:
            timer.cancel()
        for item in fs:
            item.remove_done_callback(on_done)
    done = {item for item in fs if item.done()}
    return done, fs - done


class as_completed:
    """Yields coroutines for the next result to `for`, and the futures themselves to `async for`."""

    def __init__(self, fs, *, timeout=None):
        self._ended = Queue()
        self._left = [ensure_future(item) for item in dict.fromkeys(fs)]
        self._deadline = None if timeout is None else get_event_loop()._after(timeout)
        for item in self._left:
            item._waiter = item._loop._current
            item.add_done_callback(self._ended.put_nowait)

    def __iter__(self): return self
    def __aiter__(self): return self
    async def _next_result(self): return (await self._next_future()).result()

    async def _next_future(self):
        async with Timeout(self._deadline):
            return await self._ended.get()

    def __next__(self):
        if not self._left:
            raise StopIteration
        self._left.pop()
        return self._next_result()

    async def __anext__(self):
        if not self._left:
            raise StopAsyncIteration
        self._left.pop()
        return await self._next_future()


class TaskGroup:
    def __init__(self):
        self._tasks = set()
        self._errors = []
        self._parent = self._emptied = None
        self._rejection = "has not been entered"     # the reason that it rejects new tasks, if it does
        self._has_cancelled_parent = False

    async def __aenter__(self):
        if self._parent is not None:
            raise RuntimeError(f"TaskGroup {self!r} has already been entered")
        self._parent, self._rejection = current_task(), None
        return self

    def create_task(self, coro, *, name=None, context=None):
        if self._rejection:
            coro.close()
            raise RuntimeError(f"TaskGroup {self!r} {self._rejection}")
        task = create_task(coro, name=name, context=context)
        self._tasks.add(task)
        task._waiter = self._parent
        task.add_done_callback(self._on_done)
        return task

    def _on_done(self, task):
        self._tasks.remove(task)
        if self._emptied is not None and not self._tasks:
            _wake(self._emptied, None)
        if task._error is not None and not task.cancelled():
            self._errors.append(task._taken_error())
            if not self._rejection:
                self._cancel_all()
                self._has_cancelled_parent = self._parent.cancel()

    def _cancel_all(self):
        if not self._rejection:
            self._rejection = "is shutting down"
            for task in self._tasks:
                task.cancel()

    async def __aexit__(self, exc_type, exc, tb):
        if exc is not None:
            self._cancel_all()
        cancelled = None
        while self._tasks:
            self._emptied = Future()
            try:
                await self._emptied
            except CancelledError as error:
                cancelled = error
                self._cancel_all()
        self._rejection = "is finished"
        if self._has_cancelled_parent:
            self._parent.uncancel()
        if isinstance(exc, (SystemExit, KeyboardInterrupt)):
            return
        if exc is not None and not isinstance(exc, CancelledError):
            self._errors.append(exc)
        if self._errors:
            if self._parent.cancelling():      # an outside cancellation must not be lost among the errors
                self._parent.uncancel()
                self._parent.cancel()
            raise BaseExceptionGroup("unhandled errors in a TaskGroup", self._errors) from None
        if cancelled is not None:
            raise cancelled
