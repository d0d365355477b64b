import sys
from _types import GenericAlias
from abc import ABC, abstractmethod
from functools import wraps


def _has(cls, *names):
    return all([getattr(cls, name, None) is not None for name in names]) or NotImplemented


class AbstractContextManager(ABC):
    __slots__ = ()
    __class_getitem__ = classmethod(GenericAlias)

    def __enter__(self):
        return self

    @abstractmethod
    def __exit__(self, exc_type, exc_value, traceback):
        return None

    @classmethod
    def __subclasshook__(cls, other):
        return _has(other, "__enter__", "__exit__") if cls is AbstractContextManager else NotImplemented


class AbstractAsyncContextManager(ABC):
    __slots__ = ()
    __class_getitem__ = classmethod(GenericAlias)

    async def __aenter__(self):
        return self

    @abstractmethod
    async def __aexit__(self, exc_type, exc_value, traceback):
        return None

    @classmethod
    def __subclasshook__(cls, other):
        return _has(other, "__aenter__", "__aexit__") if cls is AbstractAsyncContextManager else NotImplemented


class AsyncContextDecorator:
    def _recreate_cm(self):
        return self

    def __call__(self, func):
        @wraps(func)
        async def inner(*args, **kwds):
            async with self._recreate_cm():
                return await func(*args, **kwds)
        return inner


class ContextDecorator:
    def _recreate_cm(self):
        return self

    def __call__(self, func):
        @wraps(func)
        def inner(*args, **kwds):
            with self._recreate_cm():
                return func(*args, **kwds)
        return inner


def _is_passed_on(raised, error):
    """Whether a generator re-raised the error thrown into it. StopIteration comes out wrapped."""
    return raised is error or isinstance(error, (StopIteration, StopAsyncIteration)) and raised.__cause__ is error


class _FromGenerator:
    def __init__(self, func, args, kwds):
        self.gen = func(*args, **kwds)
        self._call = func, args, kwds

    def _recreate_cm(self):
        return type(self)(*self._call)


class _GeneratorContextManager(_FromGenerator, ContextDecorator):
    def __enter__(self):
        for value in self.gen:
            return value
        raise RuntimeError("generator didn't yield")

    def __exit__(self, typ, value, traceback):
        if typ is None:
            for _ in self.gen:
                self.gen.close()
                raise RuntimeError("generator didn't stop")
            return False
        error = typ() if value is None else value
        try:
            self.gen.throw(error)
        except StopIteration as stop:
            return stop is not error
        except BaseException as raised:
            if _is_passed_on(raised, error):
                return False
            raise
        self.gen.close()
        raise RuntimeError("generator didn't stop after throw()")


def contextmanager(func):
    @wraps(func)
    def helper(*args, **kwds):
        return _GeneratorContextManager(func, args, kwds)
    return helper


class _AsyncGeneratorContextManager(_FromGenerator, AsyncContextDecorator):
    async def __aenter__(self):
        async for value in self.gen:
            return value
        raise RuntimeError("generator didn't yield")

    async def __aexit__(self, typ, value, traceback):
        if typ is None:
            async for _ in self.gen:
                await self.gen.aclose()
                raise RuntimeError("generator didn't stop")
            return False
        error = typ() if value is None else value
        try:
            await self.gen.athrow(error)
        except StopAsyncIteration as stop:
            return stop is not error
        except BaseException as raised:
            if _is_passed_on(raised, error):
                return False
            raise
        await self.gen.aclose()
        raise RuntimeError("generator didn't stop after athrow()")


def asynccontextmanager(func):
    @wraps(func)
    def helper(*args, **kwds):
        return _AsyncGeneratorContextManager(func, args, kwds)
    return helper


class closing(AbstractContextManager):
    def __init__(self, thing):
        self.thing = thing

    def __enter__(self):
        return self.thing

    def __exit__(self, *exc_info):
        self.thing.close()


class aclosing(AbstractAsyncContextManager):
    def __init__(self, thing):
        self.thing = thing

    async def __aenter__(self):
        return self.thing

    async def __aexit__(self, *exc_info):
        await self.thing.aclose()


class suppress(AbstractContextManager):
    def __init__(self, *exceptions):
        self._exceptions = exceptions

    def __enter__(self):
        pass

    def __exit__(self, exctype, excinst, exctb):
        if exctype is None or issubclass(exctype, self._exceptions):
            return exctype and True
        if not hasattr(excinst, "subgroup"):   # detects an exception group without pulling its class into the program
            return False
        if (rest := excinst.split(self._exceptions)[1]) is not None:
            raise rest
        return True


class nullcontext(AbstractContextManager):
    def __init__(self, enter_result=None):
        self.enter_result = enter_result

    def __enter__(self):
        return self.enter_result

    def __exit__(self, *excinfo):
        pass

    async def __aenter__(self):
        return self.enter_result

    async def __aexit__(self, *excinfo):
        pass


class redirect_stdout(AbstractContextManager):
    _stream = "stdout"

    def __init__(self, new_target):
        self._new_target = new_target
        self._old_targets = []

    def __enter__(self):
        self._old_targets.append(getattr(sys, self._stream))
        setattr(sys, self._stream, self._new_target)
        return self._new_target

    def __exit__(self, exctype, excinst, exctb):
        setattr(sys, self._stream, self._old_targets.pop())


class redirect_stderr(redirect_stdout):
    _stream = "stderr"


def _method(manager, name):
    kind = type(manager)
    if not hasattr(kind, name):
        asynchronous = "asynchronous " if name.startswith("__a") else ""
        raise TypeError(f"'{kind.__module__}.{kind.__qualname__}' object does not support the "
                        f"{asynchronous}context manager protocol")
    return getattr(kind, name)


class _Exits:
    """The exit callbacks, run in reverse order. Each receives the current exception."""

    __class_getitem__ = classmethod(GenericAlias)

    def __init__(self):
        self._callbacks = []

    def pop_all(self):
        other = type(self)()
        other._callbacks, self._callbacks = self._callbacks, []
        return other

    def push(self, exit):
        leave = getattr(type(exit), "__exit__", None)
        self._callbacks.append(exit if leave is None else lambda *details: leave(exit, *details))
        return exit

    def enter_context(self, cm):
        enter, leave = _method(cm, "__enter__"), _method(cm, "__exit__")
        result = enter(cm)
        self._callbacks.append(lambda *details: leave(cm, *details))
        return result

    def callback(self, callback, /, *args, **kwds):
        def leave(*details):
            callback(*args, **kwds)
        self._callbacks.append(leave)
        return callback


def _details(error):
    return (None, None, None) if error is None else (type(error), error, error.__traceback__)


def _chain(new, old, outer):
    """Repairs the context of a new exception, which points to the outer exception instead of the one it replaced."""
    while new is not None and new is not old:
        if outer is not None and new.__context__ is outer:
            new.__context__ = old
        new = new.__context__


def _raise_as_it_is(error):
    context = error.__context__
    try:
        raise error
    finally:
        error.__context__ = context


class ExitStack(_Exits):
    def __enter__(self):
        return self

    def __exit__(self, exc_type, exc, exc_tb):
        error, outer = exc, sys.exception()
        while self._callbacks:
            try:
                if self._callbacks.pop()(*_details(error)):
                    error = None
            except BaseException as raised:
                _chain(raised, error, outer)
                error = raised
        if error is not None and error is not exc:
            _raise_as_it_is(error)
        return exc is not None and error is None

    def close(self):
        self.__exit__(None, None, None)


class AsyncExitStack(_Exits):
    async def enter_async_context(self, cm):
        enter, leave = _method(cm, "__aenter__"), _method(cm, "__aexit__")
        result = await enter(cm)
        self._callbacks.append(lambda *details: leave(cm, *details))
        return result

    def push_async_exit(self, exit):
        self._callbacks.append(exit.__aexit__ if hasattr(type(exit), "__aexit__") else exit)
        return exit

    def push_async_callback(self, callback, /, *args, **kwds):
        async def leave(*details):
            await callback(*args, **kwds)
        self._callbacks.append(leave)
        return callback

    async def __aenter__(self):
        return self

    async def __aexit__(self, exc_type, exc, exc_tb):
        error, outer = exc, sys.exception()
        while self._callbacks:
            try:
                outcome = self._callbacks.pop()(*_details(error))
                if hasattr(outcome, "__await__"):
                    outcome = await outcome
                if outcome:
                    error = None
            except BaseException as raised:
                _chain(raised, error, outer)
                error = raised
        if error is not None and error is not exc:
            _raise_as_it_is(error)
        return exc is not None and error is None

    async def aclose(self):
        await self.__aexit__(None, None, None)


class chdir(AbstractContextManager):
    def __init__(self, path):
        self.path, self._before = path, []

    def __enter__(self):
        import os
        self._before.append(os.getcwd())
        os.chdir(self.path)

    def __exit__(self, *details):
        import os
        os.chdir(self._before.pop())
