# The event loop. Coroutines take turns, each running until it waits for a future or a timer.
# Exchange/ProgramLoop.cs and Exchange/WaitingTasks.cs read the attributes of the loop, its tasks and its handles by name.
import _current
from _collections import deque
from _heapq import heapify, heappop, heappush
from _iridium_tasks import CancelledError, LimitExceeded, checkpoint, describe, failed, is_hosted, limit, returned, take, wait, was_absorbed
from _types import GenericAlias

from time import monotonic, sleep as _sleep

_MAX_UNRETRIEVED = 100                         # a long-running loop must not keep every failure
_LONG_WAIT = 3599                              # an hour, less what the clock can gain while a timer is set
_MAX_SILENCE = 60                              # seconds for which a call that is still running may yet retrieve a failure
_MAX_WAIT = 1e9                                # seconds; time.sleep rejects much more
_MAX_JUMPS = 100                               # times that until() may overtake the ready tasks, before it queues behind them
_LOWEST_LIMIT = 100                            # of tasks and of timers, so a small program never has to ask its host

# The futures of the host calls in flight, by the host's numbers.
operations = {}


class InvalidStateError(Exception):
    __module__ = "asyncio.exceptions"


class Future:
    """An eventual result. Awaiters are woken when it is set."""

    __module__ = "asyncio"
    __class_getitem__ = classmethod(GenericAlias)
    _is_work = False                           # whether it runs by itself, so that its failure may go unnoticed
    _call = 0                                  # the number of the async call that it belongs to
    _message = ""                              # the argument of cancel(), which gather reports
    _late = None                               # the CancelledError that came too late, because another program had finished the work
    _waiter = None                             # the future or task that waits for it through gather, shield, wait or a task group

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
        if reminder := self._loop._unretrieved.pop(self, None):
            reminder.cancel()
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
        self._loop._watch(self)

    def cancel(self, msg=None):
        if self._state != "pending":
            return False
        if msg is not None:
            self._message = msg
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
    _is_work = True
    _was_aborted = False                       # whether one of its steps has exceeded a limit
    _was_asked = False                         # whether its caller has cancelled its call
    _stopped_by = ""                           # the code outside its call that has cancelled one of that call's tasks

    _has_slept = False                         # whether a long wait has ended, so that its events continue no loop of handlers

    # Each is 0, or the value of _cancelling that a cancellation has, so that uncancel() can tell which one it withdraws.
    _passed_on = 0                             # to the future that the task waits for
    _deferred = 0                              # it came too late, and now waits in _cancel for the next await, if there is one

    def __init__(self, coro, *, loop=None, name=None, context=None):
        super().__init__(loop=loop)
        if not hasattr(coro, "send"):
            raise TypeError(f"a coroutine was expected, got {coro!r}")
        if len(self._loop._tasks) >= _LOWEST_LIMIT and self._loop._is_full("tasks", len(self._loop._tasks)):
            coro.close()
            raise self._loop._exceeded("tasks")
        Task._count += name is None
        self._call = _current.task._call if _current.task else 0
        if self._call and _current.task._has_slept:
            self._has_slept = True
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
        if not self._cancelling or self._cancelling < self._deferred:
            self._cancel, self._deferred = None, 0
        return self._cancelling

    def cancel(self, msg=None):
        if self.done():
            return False
        self._cancelling += 1
        if self._call and (root := self._loop._calls.get(self._call)):
            # A callback, such as that of a timeout, belongs to the call that it cancels.
            if (other := _current.task) and other._call != self._call:
                root._stopped_by = str(getattr(other._coro, "__name__", "task"))
            elif _running is None:
                root._stopped_by = "<call>"
        if self._waits_for is not None and self._waits_for.cancel(msg):
            self._passed_on = self._passed_on or self._cancelling
        else:
            self._cancel, self._deferred = CancelledError() if msg is None else CancelledError(msg), 0
        return True

    def _defer(self, awaited):
        """Keeps a cancellation for the next await, if the awaited future has an outcome in spite of it."""
        is_late = awaited is not None and awaited._late is not None
        self._deferred = self._passed_on if is_late else 0
        self._passed_on = 0
        if self._deferred:
            self._cancel = awaited._late

    def _step(self, awaited=None):
        if self.done():
            self._loop._retire(self)
            return
        self._waits_for = None
        self._loop._current = _current.task = self
        _current.switch(self._variables)       # the loop restores them
        error, self._cancel = self._cancel, None
        if self._cancelling or self._passed_on:
            self._defer(awaited if error is None else None)
        try:
            waits = self._coro.send(None) if error is None else self._coro.throw(error)
        except StopIteration as stop:
            super().cancel(*self._cancel.args) if self._cancel and not self._deferred else self.set_result(stop.value)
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
                    self._passed_on = self._deferred or self._cancelling
                    self._cancel, self._deferred = None, 0
            else:
                self._cancel = RuntimeError(f"Task got bad yield: {waits!r}")
                self._loop.call_soon(self._step)
        finally:
            self._loop._current = _current.task = None
            if self.done():
                if self._deferred:
                    self._late = self._cancel
                self._loop._retire(self)


class Handle:
    _timer_of = None                           # the loop, while the handle is among its timers
    _sleeper = None                            # the task that has set it, if that was for a long wait

    def __init__(self, callback, args, when=0, context=None):
        self._variables = _current.capture(context)
        self._callback = callback
        self._args = args
        self._when = when
        self._cancelled = False

    def cancelled(self): return self._cancelled
    def when(self): return self._when

    def cancel(self):
        self._cancelled, self._callback, self._args = True, None, ()
        if loop := self._timer_of:
            self._timer_of = None
            loop._dead_timers += 1
            loop._drop_dead_timers()


class EventLoop:
    _conditions = ()                           # the predicates of until() with their contexts, by the futures that wait for them
    _is_checked = True                         # whether no other code has run since they were checked
    _jumps = 0

    def __init__(self):
        self._ready = deque()
        self._timers = []
        self._count = 0                        # orders timers that have the same deadline
        self._dead_timers = 0                  # cancelled, but still in the heap; never the first
        self._tasks = {}
        self._calls = {}                       # the tasks of the async calls that have no result yet, by number
        self._limits = {}
        self._main = None                      # what run_until_complete waits for
        self._unretrieved = {}                 # failed futures whose exceptions were never retrieved, and the timers that will report them
        self._current = None
        self._stopped = self._closed = self._debug = False
        self._skipped = 0                      # time that the host did not wait for

    def time(self): return monotonic() + self._skipped
    def is_closed(self): return self._closed
    def is_running(self): return _running is self or program is self
    def stop(self): self._stopped = True
    def create_future(self): return Future(loop=self)
    def create_task(self, coro, *, name=None, context=None): return Task(coro, loop=self, name=name, context=context)
    def set_debug(self, enabled): self._debug = enabled
    def get_debug(self): return self._debug

    def close(self):
        if self is program:
            return
        self._closed = True
        for future in list(self._unretrieved):
            if isinstance(error := future._taken_error(), Exception):
                _warn(f"{type(future).__name__} exception was never retrieved\nfuture: {future!r}\n{type(error).__name__}: {error}")

    def call_soon(self, callback, *args, context=None):
        handle = Handle(callback, args, 0, context)
        self._ready.append(handle)
        return handle

    call_soon_threadsafe = call_soon

    def call_later(self, delay, callback, *args, context=None):
        return self.call_at(self._after(delay), callback, *args, context=context)

    def _after(self, delay):
        # The sum can exceed the microsecond that it means, and the timer would wait for the next one. A tiny delay stays as it is,
        # or a loop that sleeps until a deadline would spin.
        now = self.time()
        rounded = ((now + delay) * 1e6 + 0.5) // 1 / 1000 / 1000
        return rounded if self is program and rounded > now else now + delay

    def call_at(self, when, callback, *args, context=None):
        count = len(self._timers) - self._dead_timers
        if count >= _LOWEST_LIMIT and self._is_full("timers", count):
            raise self._exceeded("timers")
        if when != when:
            raise ValueError("Invalid delay: NaN (not a number)")
        handle = self._add_timer(when, callback, args, context)
        if self is program and self._current and when - self.time() > _LONG_WAIT:
            handle._sleeper = self._current
        return handle

    def _add_timer(self, when, callback, args, context):
        handle = Handle(callback, args, when, context)
        handle._timer_of = self
        self._count += 1
        heappush(self._timers, (when, self._count, handle))
        return handle

    async def shutdown_asyncgens(self):
        pass

    async def shutdown_default_executor(self, timeout=None):
        pass

    def run_in_executor(self, executor, func, *args):
        from _iridium_steps import to_thread
        return self.create_task(to_thread(func, *args))

    def _is_full(self, what, count):
        if self is not program:
            return False
        # The limit may have changed since it was last read.
        if count >= self._limits.get(what, 0) or count % _LOWEST_LIMIT == 0:
            self._limits[what] = limit(what)
        return count >= self._limits[what]

    def _exceeded(self, what):
        return LimitExceeded(f"the program has {self._limits[what]:,} {what}, which is its limit (iridium.limits.max-{what})")

    def _drop_dead_timers(self):
        timers = self._timers
        if self._dead_timers > 16 and 2 * self._dead_timers > len(timers):
            timers[:] = [timer for timer in timers if not timer[2]._cancelled]
            heapify(timers)
            self._dead_timers = 0
        while timers and timers[0][2]._cancelled:
            heappop(timers)
            self._dead_timers -= 1

    def _fire_until(self, time):
        while self._timers and self._timers[0][0] <= time:
            handle = heappop(self._timers)[2]
            handle._timer_of = None
            if task := handle._sleeper:
                task._has_slept = self._calls.get(task._call, task)._has_slept = True
            self._ready.append(handle)
            self._drop_dead_timers()

    def _retire(self, task):
        self._tasks.pop(task, None)
        if self._calls.get(task._call) is not task:
            return
        del self._calls[task._call]
        error = task._taken_error()
        self._report_unretrieved()
        has_absorbed = task._was_asked and task._late is None
        if error is None:
            returned(task._call, task._result, has_absorbed)
        else:
            failed(task._call, task._stopped_by, error, _describe(error), has_absorbed)

    def _break(self, task, error):
        """Ends a task, and its call, after the code that drives it has failed."""
        if not task.done():
            task._end("finished", None, error)
        self._tasks.pop(task, None)
        if task._call and self._calls.get(task._call, task) is task:
            self._calls.pop(task._call, None)
            failed(task._call, "", error, _describe(error), False)

    def _check_conditions(self, wakes_all=False):
        """Wakes the tasks whose conditions hold. They run next, so that they still find what has woken them."""
        self._is_checked = True
        others, variables = len(self._ready), _current.variables
        for future, (predicate, own) in list(self._conditions.items()):
            _current.switch(own)
            try:
                is_due = not future.done() and bool(wakes_all or predicate())
            except BaseException:
                is_due = True                  # the task calls the predicate again, and so gets the exception itself
            if is_due:
                wake(future, None)
        _current.switch(variables)
        if others and len(self._ready) > others:
            self._jumps = (self._jumps + 1) % _MAX_JUMPS
            if self._jumps:
                self._ready.rotate(len(self._ready) - others)

    def _watch(self, future):
        """Notes a failure, so that it is reported if nobody retrieves it."""
        if self is not program:
            if len(self._unretrieved) < _MAX_UNRETRIEVED:
                self._unretrieved[future] = None
        elif future._is_work:
            self._unretrieved[future] = None
            if self._calls.get(future._call) is not future:
                self.call_soon(self._check, future, 2)

    def _check(self, future, turns):
        """The program's loop never closes, so a failure is reported as soon as nothing is about to retrieve it."""
        if future not in self._unretrieved:
            return
        if turns and self._ready:
            self.call_soon(self._check, future, turns - 1)
        elif self._main is None and future._call not in self._calls or len(self._unretrieved) > _MAX_UNRETRIEVED:
            self._report_future(future)
        else:
            self._unretrieved[future] = self._add_timer(self.time() + _MAX_SILENCE, self._report_future, (future,), None)

    def _report_future(self, future):
        self._report(getattr(future, "_coro", None), future._taken_error())

    def _report_unretrieved(self):
        for future, is_deferred in list(self._unretrieved.items()):
            if is_deferred and self._main is None and future._call not in self._calls:
                self._report_future(future)

    def _report(self, source, error):
        if not isinstance(error, CancelledError):
            failed(0, str(getattr(source, "__name__", "task")), error, _describe(error), False)

    def _run_handle(self, handle):
        if handle._cancelled:
            return
        _current.switch(handle._variables)
        callback = handle._callback
        try:
            callback(*handle._args)
        except (Exception, CancelledError) as error:
            if self is program:
                if getattr(callback, "__func__", None) is Task._step:
                    self._break(callback.__self__, error)
                self._report(callback, error)
            else:
                _warn(f"Exception in callback {callback!r}: {error!r}")

    def _wait(self):
        """Blocks until the next timer or the result of a host call."""
        if not self._timers and not operations:
            raise RuntimeError("deadlock: every task is waiting, and nothing can wake one")
        now = self.time() if self._timers else 0
        when = min(self._timers[0][0], now + _MAX_WAIT) if self._timers else None
        if not operations:
            _sleep(max(0, when - now))
        elif (number := wait(None if when is None else max(0, when - now))) is not None:
            return deliver(number)
        self._skipped += max(0, when - self.time())

    def _turn(self, is_shared):
        """Runs the ready callbacks, after waiting if there are none."""
        if not self._ready:
            self._wait()
        elif operations and (number := wait(0)) is not None:
            deliver(number)
        if self._timers:
            self._fire_until(self.time())
        for _ in range(len(self._ready)):
            self._run_handle(self._ready.popleft())
            if is_shared:
                checkpoint()
            if self._conditions:
                self._check_conditions()

    def _run(self, is_done, main=None):
        global _running
        before, _running, variables = _running, self, _current.variables
        self._stopped, self._main = False, main
        is_shared = self is program and len(self._tasks) > (main in self._tasks)
        try:
            while not is_done() and not self._stopped:
                try:
                    self._turn(is_shared)
                except CancelledError:
                    # The plain call that runs the loop was cancelled while it waited.
                    if main is None or not main.cancel():
                        raise
        finally:
            _running, self._main = before, None
            if self._conditions:
                self._is_checked = False
            _current.switch(variables)

    def run_until_complete(self, future):
        if _running is not None:
            raise RuntimeError("This event loop is already running")
        if self._closed:
            raise RuntimeError("Event loop is closed")
        future = ensure_future(future, loop=self)
        ended = []                             # use a callback, so that everything ready by then runs first
        future.add_done_callback(ended.append)
        try:
            self._run(lambda: ended, future)
        except RuntimeError:
            # After a deadlock the program's loop continues, and a later call must not resume the work of the one that failed.
            if self is program:
                future.cancel()
            raise
        if not future.done():
            raise RuntimeError("Event loop stopped before Future completed.")
        future._taken_error()
        if self is program:
            self._report_unretrieved()
        return future.result()

    def run_forever(self):
        self._run(lambda: False)


# The one loop of a program whose functions are called. Its host runs it between calls. A script has none, as in CPython.
program = EventLoop() if is_hosted() else None

# The loop that is executing a callback, or is blocked in run_until_complete.
_running = None
_default = None


def _warn(message):
    from sys import stderr                     # not at the top, where every workflow would create the stream classes
    print(message, file=stderr)


def _describe(error):
    """A failure must be reported even if the program's own code for showing it fails."""
    try:
        return describe(error)
    except BaseException:
        return None


def is_executing():
    return _running is not None


def deliver(number):
    """Takes the result of a host call, and wakes the task that awaits it."""
    future, result, error = operations.pop(number, None), None, None
    is_cancelling = future is not None and future._late is not None
    is_absorbed = is_cancelling and was_absorbed(number)
    try:
        result = take(number)
    except BaseException as failure:
        error = failure
    if future is None or future.done():
        return
    if is_cancelling and isinstance(error, CancelledError):
        error, future._late = future._late, None
    elif is_absorbed:
        future._late = None
    future._end("finished", result, error)


def get_running_loop():
    if _running is None and program is None:
        raise RuntimeError("no running event loop")
    return _running or program


def new_event_loop():
    return program or EventLoop()


def set_event_loop(loop):
    global _default
    _default = loop


def get_event_loop():
    global _default
    if _running is None and program is None and _default is None:
        _default = EventLoop()
    return _running or program or _default


class _Turn:
    """Yields to all other tasks."""

    def __await__(self):
        yield


async def sleep(delay, result=None):
    if delay <= 0:
        await _Turn()
        return result
    loop = get_running_loop()
    future = loop.create_future()
    timer = loop.call_later(delay, wake, future, result)
    try:
        return await future
    finally:
        timer.cancel()


def wake(future, result):
    if not future.done():
        future.set_result(result)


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
