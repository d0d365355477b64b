# What a host does with the program's event loop between calls, and host calls that can be awaited.
# Exchange/ProgramLoop.cs calls the functions of the first part. Each is one step, which has its own fuel and can be undone.
import _current
import _loop
from _iridium_tasks import CancelledError, abandon, cancel_call, start
from time import sleep as blocking_sleep

# Timers this close together fire in one step, as they would in one iteration of CPython's loop.
_SAME_TIME = 0.001


def adopt(number, coro):
    """Makes the coroutine of an async call a task, and runs it to its first suspension."""
    loop = _loop.program = _loop.program or _loop.EventLoop()
    task = loop._calls[number] = _loop.Task(coro, loop=loop)
    task._call = number
    _run(loop, loop._ready.pop())


def step():
    _run(_loop.program, _loop.program._ready.popleft())


def _run(loop, handle):
    _loop._running, variables = loop, _current.variables
    try:
        loop._run_handle(handle)
    except (KeyboardInterrupt, SystemExit):
        pass                                   # it has failed its task, and must not end the others
    finally:
        _loop._running = None
        _current.switch(variables)


def fire(now):
    """Fires only the earliest timers, so that after an outage their tasks continue before the later ones fire."""
    loop = _loop.program
    first = loop._timers[0][0]
    loop._fire_until(max(first, min(now + loop._skipped, first + _SAME_TIME)))


def deliver(number):
    _loop.deliver(number)


def cancel(number):
    if task := _loop.program._calls.get(number):
        task._was_asked = task.cancel()


def cancel_all():
    """The program ends. A task gets the result of a host function that it has requested, and is cancelled after that."""
    for future in _loop.operations.values():
        future._is_kept = True
    for task in list(_loop.program._tasks):
        task.cancel()


def drop(number):
    """Closing the coroutines releases their locks and timers. The host refuses whatever else they request."""
    loop = _loop.program
    loop._calls.pop(number, None)
    for task in [task for task in loop._tasks if task._call == number]:
        try:
            task._coro.close()
        except BaseException:
            pass
        if not task.done():
            task._end("cancelled", None, CancelledError())
        loop._retire(task)


def check(wakes_all):
    _loop.program._check_conditions(wakes_all)


def abort():
    """The next step has exceeded a limit and was undone, and the host has failed its call."""
    loop = _loop.program
    task = getattr(loop._ready[0]._callback, "__self__", None)
    if not isinstance(task, _loop.Task):
        loop._ready.popleft()
        return
    root = loop._calls.pop(task._call, None)
    if task._was_aborted:
        loop._ready.popleft()
        task._end("cancelled", None, CancelledError())
        task._coro = None
        loop._retire(task)
    else:
        task._was_aborted = True
        task._waits_for = None                 # or the result of another program would defer the cancellation
        task.cancel()
    if root is not None and root is not task:
        root.cancel()


async def until(predicate):
    if not callable(predicate):
        raise TypeError(f"until() takes a function, as in until(lambda: approved), not a {type(predicate).__name__}")
    has_waited = False
    while not (result := predicate()):
        loop = _loop.get_running_loop()
        future = loop.create_future()
        loop._conditions = loop._conditions or {}
        loop._conditions[future] = predicate, _current.variables
        # A task that was woken in vain has changed nothing. Another check would wake it again if that exceeds a limit.
        loop._is_checked = has_waited
        has_waited = True
        try:
            await future
        finally:
            loop._conditions.pop(future, None)
    if type(result).__name__ == "coroutine":
        result.close()
        raise TypeError("until() takes a plain function, as in until(lambda: approved), and cannot await a condition")
    return result


# Host calls that can be awaited

class _Result(_loop.Future):
    """The outcome of a host function. Cancelling it abandons the function, unless the program's end waits for that."""

    _is_kept = False

    def cancel(self, msg=None):
        if not self._is_kept or self.done():
            return super().cancel(msg)
        self._late = CancelledError() if msg is None else CancelledError(msg)
        return True


class _Reply(_loop.Future):
    """The outcome of a call to another program. Cancelling it cancels that call, and it is done when that has ended."""

    def __init__(self, number):
        super().__init__()
        self._number = number

    def cancel(self, msg=None):
        if self.cancelled():
            return False
        self._late = CancelledError() if msg is None else CancelledError(msg)
        # The request is a step of its own, because the code that cancels may be undone, or be a migration.
        if not self.done():
            self._loop.call_soon(self._ask)
        return True

    def _ask(self):
        if not self.done():
            cancel_call(self._number)


async def call(function, args, kwargs):
    if not callable(function):
        raise TypeError(f"call() takes a function and its arguments, as in call(f, 1), not a {type(function).__name__}")
    result = await to_thread(function, *args, **kwargs)
    return await result if type(result).__name__ == "coroutine" else result


async def call_host(name, args, kwargs):
    """The body of an async host function. Its stub passes an ellipsis for a default that only the host knows."""
    _raise_if_cancelled()
    return await result_of(start(name, args, {key: value for key, value in kwargs.items() if value is not ...}, True))


async def to_thread(func, /, *args, **kwargs):
    while type(func).__name__ == "partial" and type(func).__module__ == "functools":
        func, args, kwargs = func.func, func.args + args, func.keywords | kwargs
    if func is blocking_sleep:
        return await _loop.sleep(*args)
    _raise_if_cancelled()
    number = start(func, args, kwargs, False)
    if number is None and hasattr(type(func), "_call_in_task"):
        return await func._call_in_task(*args, **kwargs)
    if number is None:
        return func(*args, **kwargs)           # there are no threads, so the program's own functions run here
    return await result_of(number, _Reply(number) if type(func).__name__ == "ProgramFunction" else None)


async def result_of(number, future=None):
    future = _loop.operations[number] = future or _Result()
    try:
        return await future
    finally:
        if _loop.operations.pop(number, None) is not None:
            abandon(number)


def _raise_if_cancelled():
    """A task whose cancellation is pending must not start anything outside the program."""
    task = _current.task
    if task is not None and task._cancel is not None:
        error, task._cancel, task._deferred = task._cancel, None, 0
        raise error
