# Collects the tests of a file and runs one of them, for PythonTests.cs. One machine collects. Each test then gets a new
# machine, which finds it by its path and case number. `pytest` and `unittest` only leave marks for this module.
import sys

# The conftest.py modules, outermost first, then the test module. Empty when the program runs on its own.
modules = []
is_in_charge = False
_has_programs = False
_runner = None
_occurrences = {}                              # the latest task of each schedule

# Fixtures with wider scopes are created first.
_SCOPES = ["session", "package", "module", "class", "function"]


class Skipped(BaseException):
    __module__ = "builtins"


class Failed(BaseException):
    __module__ = "builtins"


class SkipTest(Exception):
    __module__ = "unittest.case"


class Case:
    """The marker base of unittest.TestCase, so that not every image needs that module."""


class Parameters:
    def __init__(self, *values, marks=(), id=None):
        self.values, self.marks, self.id = values, listed(marks), id


class Fixture:
    def __init__(self, function, name=None, autouse=False, params=None, ids=None, scope="function"):
        self.rank = _SCOPES.index(scope)
        self.function, self.name, self.autouse, self.params, self.ids = function, name, autouse, params, ids

    def __call__(self, *args, **kwargs):
        raise Failed(f'Fixture "{self.function.__name__}" called directly: name it as a parameter of the test')


class _Setup:
    """A pair such as setup_method and teardown_method, ordered among the fixtures."""

    params = None

    def __init__(self, owner, before, after, scope):
        self.owner, self.before, self.after, self.rank = owner, before, after, _SCOPES.index(scope)


def listed(marks):
    return list(marks) if isinstance(marks, (list, tuple)) else [marks]


def load(import_all):
    """Returns the reason if the whole file is skipped."""
    global is_in_charge
    is_in_charge = True
    reason = _reason_to_skip(lambda: modules.extend(import_all()))
    # The imports are the top-level code of a test, so the context variables that they have set must outlast this call.
    import _current
    _current.top_level = _current.variables
    return reason


def run(path, number, has_programs):
    """Returns the reason if the test is skipped, and raises the exception if it fails."""
    global _has_programs
    _has_programs = has_programs
    return _reason_to_skip(lambda: _Test(path).run(number))


def forward(target, /, *arguments, **named):
    """The proxy of a fake. It runs in a program that has not imported this module, and so can use none of its variables."""
    from _fakes import call
    return call(target[0], target[1], arguments, named)


def failures(dismiss=False):
    """iridium.testing.failures."""
    from _host import ask
    return ask("iridium.testing.dismiss" if dismiss else "iridium.testing.failures") if _has_programs else []


def set_state(deployment, state):
    """iridium.testing.set_state."""
    from _host import ask
    if state not in ("active", "paused", "disabled"):
        raise ValueError(f"the state must be 'active', 'paused' or 'disabled', not {state!r}")
    ask("iridium.testing." + state, deployment)


def ask(hook, request):
    """iridium.testing.ask."""
    import _host
    return _host.ask("iridium.testing.ask", hook, request, None)


def set_settings(deployment, values):
    """iridium.testing.set_settings."""
    from _host import ask, imported
    from _json import dumps
    if None in values.values():
        raise ValueError("a setting cannot be None; leave it out to use its default")
    texts = {name: dumps(value, default=str) for name, value in values.items()}
    ask("iridium.testing.settings", deployment, texts, None)
    # The test's own copy of the module has run already.
    for name, value in values.items():
        setattr(imported(deployment), name, value)


def report_nearly_full():
    """iridium.testing.report_nearly_full."""
    from _host import ask
    ask("iridium.testing.nearly_full")


def _require_no_failures():
    if unexpected := failures():
        first = unexpected[0]
        more = f" ({len(unexpected)} failures in all)" if unexpected[1:] else ""
        raise Failed(f"{first.function or 'the top-level code'} failed in {first.program!r}{more}. "
                     f"If the test expects that, check it with iridium.testing.failures().\n"
                     f"{(first.traceback or first.message).rstrip()}")


def advance(seconds):
    """iridium.testing.advance. Runs the timers and tasks of the modules that the test imports; sleeping runs the other programs."""
    import time
    from _host import ask, imported
    end = time.monotonic() + seconds
    while True:
        due = ask("iridium.testing.due")
        if isinstance(due, str):
            module, _, name = due.partition(":")
            _fire(getattr(imported(module), name), *ask("iridium.testing.arguments"), *ask("iridium.testing.schedule"))
            continue
        left = max(end - time.monotonic(), 0)
        # The clock is a float, so a timer at the very end can seem to be just after it.
        is_last = due > left + 0.0001
        if asyncio := imported("asyncio"):
            asyncio.run(asyncio.sleep(left if is_last else due))
            if is_last:
                _finish_ready_work(asyncio, imported("_loop"))
        else:
            time.sleep(left if is_last else due)
        if is_last and ask("iridium.testing.next") > 0:
            return


def click(url, posted):
    """iridium.testing.click."""
    from _host import ask, imported
    from inspect import signature
    program, function = ask("iridium.testing.find_link", url)
    arguments, named = ask("iridium.testing.arguments")
    for name in posted:
        if name in named:
            raise ValueError(f"the link has fixed the argument {name!r}")
    module, _, name = function.rpartition(":")
    target = getattr(imported(module or program.partition("/")[0]), name, None)
    # As on a node, a decorator may supply arguments, and so its function is not checked.
    if callable(target) and not hasattr(target, "__wrapped__"):
        try:
            signature(target).bind(*arguments, **named, **posted)
        except TypeError as mismatch:
            raise ValueError(f"the arguments do not fit {name}(): {mismatch}") from None
    ask("iridium.testing.use_link", url)
    if program:
        ask("iridium.send", None, program, function, (arguments, named | posted), None, None)
    else:
        _fire(target, arguments, named | posted, 0, "Allow")


def _fire(function, arguments, named, schedule, overlap):
    """Calls the function of a timer. `schedule` is the number of its schedule, or 0."""
    import _current
    from _host import imported
    previous = _occurrences.get(schedule)
    is_running = previous is not None and not previous.done()
    if is_running and overlap == "Skip":
        return
    outer = _current.switch(_current.top_level.copy())
    try:
        result = function(*arguments, **named)
        if type(result).__name__ != "coroutine":
            return
        task = imported("asyncio").ensure_future(_after(previous, result) if is_running and overlap == "Queue" else result)
    finally:
        _current.switch(outer)
    if schedule:
        _occurrences[schedule] = task


async def _after(previous, coroutine):
    ended = previous.get_loop().create_future()
    previous.add_done_callback(ended.set_result)
    await ended
    await coroutine


def _finish_ready_work(asyncio, loop):
    """Runs what needs no more time, such as the steps that follow a timer at the very end. The bound is for tasks that poll."""
    for _ in range(10_000):
        in_flight = list(loop.operations)
        asyncio.run(asyncio.sleep(0))
        if not (loop.program and loop.program._ready) and in_flight == list(loop.operations):
            return


def _reason_to_skip(action):
    try:
        action()
    except (Skipped, SkipTest) as reason:
        return str(reason)
    except SystemExit as end:
        # The machine would treat this as a successful exit.
        raise Failed(f"SystemExit({end.code!r}) was raised before the test completed").with_traceback(end.__traceback__) from None


def collect(written):
    """Returns rows of name, path, case number, and the reason it cannot run. `written` lists the tests in the source."""
    rows = []
    lost = [[name] for name in written if not callable(getattr(modules[-1], name, None))]
    for path in [*_paths(modules[-1], []), *lost]:
        name = "::".join(path)
        try:
            test = _Test(path)
            labels = _distinct([test.case(number)[0] for number in range(max(test.count, 1))])
            rows += [(name + label, path, number, None) for number, label in enumerate(labels)]
        except (Failed, Exception) as problem:
            rows.append((name, path, 0, f"{modules[-1].__file__}::{name}: {problem}"))
    return rows


def _distinct(labels):
    places = {}
    for place, label in enumerate(labels):
        places.setdefault(label, []).append(place)
    for label, same in places.items():
        for number, place in enumerate(same if same[1:] else ()):
            labels[place] = f"{label[:-1]}{'_' * label[-2].isdigit()}{number}]"
    return labels


def _members(owner):
    if not isinstance(owner, type):
        return dict(vars(owner).items())
    return {name: value for base in owner.__mro__[-2::-1] for name, value in vars(base).items()}


def _paths(owner, path):
    members = _members(owner)
    for name, value in members.items():
        if isinstance(value, type):
            if getattr(value, "__test__", True) and (_is_suite(name, value) or _is_uncollected(value, members)):
                yield from _paths(value, [*path, name])
        elif name.startswith("test") or name == "runTest":
            value = getattr(owner, name)
            if callable(value) and not isinstance(value, Fixture) and getattr(value, "__test__", True):
                yield [*path, name]


def _is_suite(name, kind):
    return name.startswith("Test") or issubclass(kind, Case) or getattr(kind, "__test__", False)


def _is_uncollected(kind, neighbours):
    return (kind.__module__ == modules[-1].__name__ and any(name.startswith("test_") for name in _members(kind))
            and not any(isinstance(other, type) and kind in other.__mro__[1:] for other in neighbours.values()))


def _wanted_by(function, is_method=False):
    from inspect import signature
    supplied = is_method + getattr(function, "_mock_count", 0)        # by unittest.mock.patch
    return [one.name for one in list(signature(function).parameters.values())[supplied:]
            if one.default is one.empty and one.kind not in (one.VAR_POSITIONAL, one.VAR_KEYWORD)]


def awaited(result):
    """A test and its fixtures share one event loop."""
    global _runner
    if type(result).__name__ != "coroutine":
        return result
    from asyncio import Runner
    _runner = _runner or Runner()
    return _runner.run(result)


def finish(result):
    if type(awaited(result)).__name__ in ("generator", "async_generator"):
        raise Failed("'yield' is allowed in fixtures, but not in tests; use pytest.mark.parametrize")


def _undefined():
    raise Skipped("it is not defined when the file has been imported")


def _label(value, name, index):
    value = value.decode("latin-1") if isinstance(value, bytes) else value
    if value is None or isinstance(value, (str, int, float, complex)) or hasattr(type(value), "__members__"):
        return str(value).encode("unicode_escape").decode()
    return getattr(value, "__name__", f"{name}{index}")


class _Test:
    def __init__(self, path):
        self.owners = [modules[-1]]
        self.name = path[-1]
        for name in path[:-1]:
            self._enter_class(name, getattr(self.owners[-1], name))
        owner = self.owners[-1]
        function = getattr(owner, self.name, _undefined)
        if not callable(function):
            raise Failed(f"it would never run: a decorator or an assignment replaced it with {function!r}")
        marked = [function, *[base for kind in self.owners[:0:-1] for base in kind.__mro__[:-1]]]
        self.marks = [mark for one in marked for mark in listed(getattr(one, "__dict__", {}).get("pytestmark", ()))]
        self.marks += listed(getattr(modules[-1], "pytestmark", ()))
        is_method = len(path) > 1 and not isinstance(_members(owner)[self.name], (staticmethod, classmethod))
        self.parameters = _wanted_by(function, is_method)
        # Each table has names, rows of values, their ids, and the receiving fixture, if any. The cases are their
        # product.
        self.tables = [(*mark.args[:3], None) for mark in self.marks if mark.name == "parametrize"]
        self.indirect = [name for mark in self.marks if mark.name == "parametrize" for name in mark.args[3]]
        self._plan_fixtures()
        self.count = 1
        for table in self.tables:
            self.count *= len(table[1])

    def _enter_class(self, name, kind):
        if not _is_suite(name, kind):
            raise Failed(f"it would never run: name its class Test{name}, or set `__test__ = False` in it")
        if "__init__" in _members(kind) and not issubclass(kind, Case):
            raise Failed("a test class cannot have __init__; use setup_method")
        self.owners.append(kind)

    def _plan_fixtures(self):
        built_in = {"capfd": _capture, "caplog": _logs, "capsys": _capture, "monkeypatch": _patch, "recwarn": _warnings,
                    "tmp_path": _temporary_path}
        self.fixtures = {name: [(Fixture(function), None)] for name, function in built_in.items()}
        automatic = []
        for owner in modules[:-1] + self.owners:
            automatic += self._setups_of(owner)
            for name, value in sorted(_members(owner).items()):
                if isinstance(value, Fixture):
                    self.fixtures.setdefault(value.name or name, []).append((value, owner if isinstance(owner, type) else None))
                    if value.autouse:
                        automatic.append(value.name or name)
        self.given = [name for table in self.tables for name in table[0] if name not in self.indirect]
        self.plan, self.asked = {}, set()
        if not any(mark.name == "skip" for mark in self.marks):
            used = [name for mark in self.marks if mark.name == "usefixtures" for name in mark.args]
            for wanted in automatic + used + self.parameters:
                if isinstance(wanted, _Setup):
                    self.plan[wanted] = None, None, ()
                else:
                    self._plan(wanted, [])
            for name in {*self.given, *self.indirect} - self.asked:
                raise Failed(f"function uses no argument {name!r}")
        self.plan = dict(sorted(self.plan.items(), key=lambda step: step[0].rank))
        self.tables[:0] = [([name], one.params, one.ids, one) for one, (name, *_) in self.plan.items()
                           if one.params is not None and name not in self.indirect]

    def _setups_of(self, owner):
        if owner in self.owners:
            scope, level = ("class", "method") if isinstance(owner, type) else ("module", "function")
            yield _Setup(owner, f"setUp{scope.title()}", f"tearDown{scope.title()}", scope)
            yield _Setup(owner, f"setup_{scope}", f"teardown_{scope}", scope)
            if owner is self.owners[-1]:
                yield _Setup(None, f"setup_{level}", f"teardown_{level}", "function")

    def _plan(self, name, waiting):
        self.asked.add(name)
        if name in self.given or name == "request":
            return
        if name not in self.fixtures:
            raise Failed(f"fixture {name!r} not found; there are {', '.join(sorted([*self.fixtures, 'request']))}")
        # A fixture that requests its own name gets the one that it overrides.
        choices = [choice for choice in self.fixtures[name] if choice[0] not in waiting]
        if not choices:
            raise Failed(f"recursive dependency involving fixture {name!r} detected")
        fixture, kind = choices[-1]
        if waiting and waiting[-1].rank < fixture.rank:
            raise Failed(f"ScopeMismatch: a {_SCOPES[waiting[-1].rank]} scoped fixture requests the narrower {name!r}")
        if fixture not in self.plan:
            wanted = _wanted_by(fixture.function, kind is not None)
            for other in wanted:
                self._plan(other, [*waiting, fixture])
            self.plan[fixture] = name, kind, wanted

    def case(self, number):
        """Returns the suffix of the test's name, the values, and the marks."""
        labels, values, marks = [], {}, self.marks[:]
        for names, rows, ids, fixture in reversed(self.tables) if self.count else ():
            number, index = divmod(number, len(rows))
            row = rows[index]
            if not isinstance(row, Parameters):
                row = Parameters(row) if fixture or not hasattr(row, "__iter__") else Parameters(*row)
            if len(row.values) != len(names):
                raise Failed(f"parametrize has the names {names}, but the values {row.values}")
            values.update(zip([fixture] if fixture else names, row.values))
            marks += row.marks
            label = row.id or (ids[index] if ids and not callable(ids) else None)
            shown = [ids(value) or value for value in row.values] if callable(ids) else row.values
            labels.insert(0, str(label or "-".join([_label(value, name, index) for name, value in zip(names, shown)])))
        return f"[{'-'.join(labels)}]" if labels else "", values, marks

    def run(self, number):
        self.label, values, marks = self.case(number)
        for text in [text for mark in marks if mark.name == "filterwarnings" for text in mark.args]:
            from _recording import add_filter
            add_filter(text)
        marks = {mark.name: mark.args for mark in reversed(marks)}
        if "skip" in marks or not self.count:
            raise Skipped(*marks.get("skip", ["got empty parameter set"]))
        reason, expected, is_strict, is_run = marks.get("xfail", ("", (), False, True))
        if not is_run:
            raise Skipped(f"expected failure: [NOTRUN] {reason}")
        self.endings = []
        try:
            self._call(values)
            _require_no_failures()
        except expected:
            raise Skipped(f"expected failure: {reason}" if reason else "expected failure")
        finally:
            self._end()
        _require_no_failures()
        if is_strict:
            raise Failed(f"[XPASS(strict)] {reason}")

    def _call(self, values):
        module, owner = self.owners[0], self.owners[-1]
        self.instance = module if owner is module else owner(self.name) if issubclass(owner, Case) else owner()
        self.function, self.values, self.made = getattr(self.instance, self.name, _undefined), values, set()
        values.update({self.fixtures[name][-1][0]: values.pop(name) for name in self.indirect})
        self._make(self.plan)
        if isinstance(self.instance, Case):
            self.instance._run_or_raise()
        else:
            finish(self.function(**self._arguments(self.parameters)))

    def value_named(self, name):
        self.plan, whole = {}, self.plan
        self._plan(name, [])
        self.plan, part = whole, self.plan
        self._make(part)
        return self.values[name]

    def _make(self, plan):
        for step, (name, kind, wanted) in plan.items():
            if isinstance(step, _Setup):
                self._surround(step.owner or self.instance, step.before, step.after, step.owner or self.function)
            elif step not in self.made:
                self.made.add(step)
                first = [] if kind is None else [self.instance if isinstance(self.instance, kind) else kind()]
                self.values[name] = self._value_of(step.function, first, self._arguments(wanted, step))

    def _surround(self, owner, before, after, argument):
        def call(name):
            function = getattr(owner, name, None)
            if function is not None and not isinstance(function, Fixture):
                awaited(function(argument) if _wanted_by(function) else function())

        if hasattr(owner, "_skip_reason"):
            raise Skipped(owner._skip_reason)
        call(before)
        self.endings.append(lambda: call(after))

    def _arguments(self, names, fixture=None):
        return {name: self.values.get(name, FixtureRequest(self, fixture)) for name in names}

    def _value_of(self, function, first, arguments):
        from inspect import isasyncgenfunction, isgeneratorfunction
        result = function(*first, **arguments)
        if not isgeneratorfunction(function) and not isasyncgenfunction(function):
            return awaited(result)

        async def next_of():
            return await anext(result, result)

        def step(is_last=True):
            value = next(result, result) if isgeneratorfunction(function) else awaited(next_of())
            if (value is result) != is_last:
                raise Failed(f"fixture {function.__name__!r} must yield exactly once")
            return value

        value = step(is_last=False)
        self.endings.append(step)
        return value

    def _end(self):
        if self.endings:
            try:
                self.endings.pop()()
            finally:
                self._end()


class FixtureRequest:
    """A request that is also its own `node`."""

    def __init__(self, test, fixture):
        self.addfinalizer, self.getfixturevalue = test.endings.append, test.value_named
        self.node, self.name, self.function, self.module = self, test.name + test.label, test.function, test.owners[0]
        self.cls, self.instance = (test.owners[-1], test.instance) if test.owners[1:] else (None, None)
        if fixture in test.values:
            self.param = test.values[fixture]

    def __getattr__(self, name):
        raise AttributeError("the request has no param" if name == "param" else f"request.{name} is not available in Iridium")


def _logs():
    from _recording import all_logs
    return all_logs()


def _warnings():
    from _recording import WarningsRecorder
    with WarningsRecorder() as recorder:
        yield recorder


class CaptureResult(tuple):
    out = property(lambda self: self[0])
    err = property(lambda self: self[1])


class CaptureFixture:
    def __init__(self):
        from io import StringIO
        self._streams = StringIO(), StringIO()

    def disabled(self):
        patch, streams = MonkeyPatch(), sys.modules["sys"]        # using `sys` as a value would pull all of it into the image
        patch.setattr(streams, "stdout", sys.__stdout__)
        patch.setattr(streams, "stderr", sys.__stderr__)
        return patch

    def readouterr(self):
        result = CaptureResult([stream.getvalue() for stream in self._streams])
        for stream in self._streams:
            stream.seek(0)
            stream.truncate()
        return result


def _capture():
    capture, before = CaptureFixture(), (sys.stdout, sys.stderr)
    sys.stdout, sys.stderr = capture._streams
    yield capture
    sys.stdout, sys.stderr = before
    print(*capture.readouterr(), sep="", end="")


class MonkeyPatch:
    def __init__(self):
        self._undoings = []

    @classmethod
    def context(cls): return cls()

    def __enter__(self): return self
    def __exit__(self, *details): self.undo()

    def setattr(self, target, name, value=..., raising=True):
        if value is ...:
            from _sys import module
            value, (first, *parts, name) = name, target.split(".")
            if (target := module(first)) is None:
                raise ImportError(f"import {first} before it is patched")
            for part in parts:
                target = getattr(target, part)
        before = getattr(target, name) if raising else getattr(target, name, ...)
        if isinstance(target, type):
            before = vars(target).get(name, ...)
        setattr(target, name, value)
        self._undoings.append(lambda: delattr(target, name) if before is ... else setattr(target, name, before))

    def delattr(self, target, name, raising=True):
        if raising or hasattr(target, name):
            self.setattr(target, name, None)
            delattr(target, name)

    def setitem(self, dic, name, value):
        self._remember(dic, name)
        dic[name] = value

    def delitem(self, dic, name, raising=True):
        if raising or name in dic:
            self._remember(dic, name)
            del dic[name]

    def setenv(self, name, value):
        from os import environ
        self.setitem(environ, name, str(value))

    def delenv(self, name, raising=True):
        from os import environ
        self.delitem(environ, name, raising)

    def syspath_prepend(self, path):
        sys.path.insert(0, str(path))
        self._undoings.append(lambda: sys.path.remove(str(path)))

    def undo(self):
        while self._undoings:
            self._undoings.pop()()

    def _remember(self, items, name):
        before = items.get(name, ...)
        self._undoings.append(lambda: items.pop(name, None) if before is ... else items.update({name: before}))


def _patch():
    patch = MonkeyPatch()
    yield patch
    patch.undo()


def _temporary_path():
    """Each test has a file system of its own, so the name need not be unique."""
    from pathlib import Path
    path = Path("/tmp/pytest")
    path.mkdir()
    return path
