# What a host does with the program's event loop between calls, and host calls that can be awaited.
# Exchange/ProgramLoop.cs calls the functions of the first part. Each is one step, which has its own fuel and can be undone.
import _current
import _loop
from _iridium_tasks import CancelledError, abandon, start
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
        task.cancel()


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
        task.cancel()
    if root is not None and root is not task:
        root.cancel()


# Host calls that can be awaited

async def call(function, args, kwargs):
    result = await to_thread(function, *args, **kwargs)
    return await result if type(result).__name__ == "coroutine" else result


async def call_host(name, args, kwargs):
    """The body of an async host function. Its stub passes an ellipsis for a default that only the host knows."""
    return await result_of(start(name, args, {key: value for key, value in kwargs.items() if value is not ...}, True))


async def to_thread(func, /, *args, **kwargs):
    while type(func).__name__ == "partial" and type(func).__module__ == "functools":
        func, args, kwargs = func.func, func.args + args, func.keywords | kwargs
    if func is blocking_sleep:
        return await _loop.sleep(*args)
    number = start(func, args, kwargs, False)
    # There are no threads, so the program's own functions run here.
    return func(*args, **kwargs) if number is None else await result_of(number)


async def result_of(number):
    future = _loop.operations[number] = _loop.Future()
    try:
        return await future
    finally:
        if _loop.operations.pop(number, None) is not None:
            abandon(number)
