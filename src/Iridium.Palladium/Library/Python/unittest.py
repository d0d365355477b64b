# TestCase, for `iridium test` and for main(), which runs all tests in the program's own machine.
import _testing
import re
import sys
from _testing import Case, Failed, SkipTest, awaited, finish


def skip(reason):
    def decorate(test):
        test._skip_reason = reason
        return test
    return skip("")(reason) if callable(reason) else decorate


def skipIf(condition, reason): return skip(reason) if condition else lambda test: test
def skipUnless(condition, reason): return skipIf(not condition, reason)


def expectedFailure(test_item):
    test_item._is_to_fail = True
    return test_item


class _ExpectedFailure(SkipTest):
    pass


class UnexpectedSuccess(AssertionError):
    pass


class _Part:
    """A part of a test whose exception is recorded so that the rest continues."""

    def __init__(self, problems, label=""):
        self._noted_problems, self._label = problems, label

    def __enter__(self):
        pass

    def __exit__(self, kind, error, traceback):
        if isinstance(error, (Exception, SystemExit, Failed)):
            self._noted_problems.append((self._label, error))
            return True


class _Raises:
    def __init__(self, case, expected, pattern):
        self._case, self._expected, self._pattern = case, expected, pattern
        self._by, self.msg = "", None

    def _use(self, args, kwargs):
        if not args:
            self.msg = kwargs.pop("msg", None)
            if kwargs:
                raise TypeError(f"{next(iter(kwargs))!r} is an invalid keyword argument for this function")
            return self
        self._by = f" by {getattr(args[0], '__name__', args[0])}"
        with self:
            args[0](*args[1:], **kwargs)

    def __enter__(self):
        return self

    def __exit__(self, kind, error, traceback):
        if kind is None:
            self._case._fail_assertion(self.msg, f"{getattr(self._expected, '__name__', self._expected)} not raised{self._by}")
        if not issubclass(kind, self._expected):
            return False
        self.exception = error
        if self._pattern and not self._pattern.search(str(error)):
            self._case._fail_assertion(self.msg, f'"{self._pattern.pattern}" does not match "{error}"')
        return True


class TestCase(Case):
    failureException = AssertionError
    longMessage = True
    maxDiff = 640

    def __init__(self, methodName="runTest"):
        self._testMethodName = methodName
        self._cleanups, self._noted_problems = [], []

    @classmethod
    def setUpClass(cls): pass

    @classmethod
    def tearDownClass(cls): pass

    def setUp(self): pass
    def tearDown(self): pass
    def id(self): return f"{type(self).__module__}.{type(self).__qualname__}.{self._testMethodName}"
    def __str__(self): return f"{self._testMethodName} ({self.id()})"
    def addCleanup(self, function, /, *args, **kwargs): self._cleanups.append(lambda: function(*args, **kwargs))
    def skipTest(self, reason): raise SkipTest(reason)
    def fail(self, msg=None): raise self.failureException(msg)

    def shortDescription(self):
        return (getattr(self, self._testMethodName).__doc__ or "").strip().split("\n")[0].strip() or None

    def enterContext(self, cm):
        result = cm.__enter__()
        self.addCleanup(cm.__exit__, None, None, None)
        return result

    def doCleanups(self):
        while self._cleanups:
            with _Part(self._noted_problems):
                awaited(self._cleanups.pop()())

    def subTest(self, msg=None, **params):
        values = ", ".join([f"{name}={value!r}" for name, value in params.items()])
        return _Part(self._noted_problems, ("" if msg is None else f" [{msg}]") + (values and f" ({values})") or " (<subtest>)")

    def _run_or_raise(self):
        """Runs the test and raises its first failure, with the others as notes."""
        if problems := sorted(self._run_parts(), key=lambda problem: isinstance(problem[1], SkipTest)):
            label, first = problems[0]
            if label:
                first.add_note(f"in subtest{label}")
            for label, other in problems[1:]:
                first.add_note(f"also{label}: {type(other).__name__}: {other}")
            raise first

    def _run_parts(self):
        method, problems = getattr(self, self._testMethodName), self._noted_problems
        with _Part(problems):
            for marked in self, method:
                if hasattr(marked, "_skip_reason"):
                    raise SkipTest(marked._skip_reason)
            self._call_set_up()
            with _Part(problems):
                finish(method())
            if hasattr(method, "_is_to_fail") or hasattr(self, "_is_to_fail"):
                problems[:] = [("", _ExpectedFailure("expected failure") if problems else UnexpectedSuccess())]
            self._call_tear_down()
        self.doCleanups()
        return problems

    def _call_set_up(self): awaited(self.setUp())
    def _call_tear_down(self): awaited(self.tearDown())

    def _fail_assertion(self, msg, text):
        self.fail(text if msg is None else f"{text} : {msg}" if self.longMessage else msg)

    def __expect(self, holds, msg, text, *values):
        if not holds:
            self._fail_assertion(msg, text % values)

    def assertEqual(self, first, second, msg=None): self.__expect(first == second, msg, "%r != %r", first, second)
    def assertNotEqual(self, first, second, msg=None): self.__expect(first != second, msg, "%r == %r", first, second)
    def assertTrue(self, expr, msg=None): self.__expect(expr, msg, "%r is not true", expr)
    def assertFalse(self, expr, msg=None): self.__expect(not expr, msg, "%r is not false", expr)
    def assertIs(self, expr1, expr2, msg=None): self.__expect(expr1 is expr2, msg, "%r is not %r", expr1, expr2)
    def assertIsNot(self, expr1, expr2, msg=None): self.__expect(expr1 is not expr2, msg, "unexpectedly identical: %r", expr1)
    def assertIsNone(self, obj, msg=None): self.__expect(obj is None, msg, "%r is not None", obj)
    def assertIsNotNone(self, obj, msg=None): self.__expect(obj is not None, msg, "unexpectedly None")
    def assertLess(self, a, b, msg=None): self.__expect(a < b, msg, "%r not less than %r", a, b)
    def assertLessEqual(self, a, b, msg=None): self.__expect(a <= b, msg, "%r not less than or equal to %r", a, b)
    def assertGreater(self, a, b, msg=None): self.__expect(a > b, msg, "%r not greater than %r", a, b)
    def assertGreaterEqual(self, a, b, msg=None): self.__expect(a >= b, msg, "%r not greater than or equal to %r", a, b)
    def assertListEqual(self, list1, list2, msg=None): self.__equal_as(list, list1, list2, msg)
    def assertTupleEqual(self, tuple1, tuple2, msg=None): self.__equal_as(tuple, tuple1, tuple2, msg)
    def assertDictEqual(self, d1, d2, msg=None): self.__equal_as(dict, d1, d2, msg)
    def assertSetEqual(self, set1, set2, msg=None): self.__equal_as((set, frozenset), set1, set2, msg)
    def assertMultiLineEqual(self, first, second, msg=None): self.__equal_as(str, first, second, msg)
    def assertSequenceEqual(self, seq1, seq2, msg=None): self.assertEqual(list(seq1), list(seq2), msg)

    def __equal_as(self, kind, first, second, msg):
        self.assertIsInstance(first, kind, msg)
        self.assertIsInstance(second, kind, msg)
        self.assertEqual(first, second, msg)

    def assertIn(self, member, container, msg=None):
        self.__expect(member in container, msg, "%r not found in %r", member, container)

    def assertNotIn(self, member, container, msg=None):
        self.__expect(member not in container, msg, "%r unexpectedly found in %r", member, container)

    def assertIsInstance(self, obj, cls, msg=None):
        self.__expect(isinstance(obj, cls), msg, "%r is not an instance of %r", obj, cls)

    def assertNotIsInstance(self, obj, cls, msg=None):
        self.__expect(not isinstance(obj, cls), msg, "%r is an instance of %r", obj, cls)

    def assertAlmostEqual(self, first, second, places=None, msg=None, delta=None):
        is_near, within = _nearness(first, second, places, delta)
        if not is_near:
            self._fail_assertion(msg, f"{first!r} != {second!r} within {within} ({abs(first - second)!r} difference)")

    def assertNotAlmostEqual(self, first, second, places=None, msg=None, delta=None):
        is_near, within = _nearness(first, second, places, delta)
        self.__expect(not is_near, msg, "%r == %r within %s", first, second, within)

    def assertCountEqual(self, first, second, msg=None):
        first, second = list(first), list(second)
        try:
            counts = {}
            for side, items in enumerate((first, second)):
                for item in items:
                    counts.setdefault(item, [0, 0])[side] += 1
            counts = counts.items()
        except TypeError:                      # unhashable items
            counts = [(item, (first.count(item), second.count(item))) for item in first + second]
        lines = {f"First has {one}, Second has {other}:  {item!r}": None for item, (one, other) in counts if one != other}
        self.__expect(not lines, msg, "Element counts were not equal:\n%s", "\n".join(lines))

    def assertRegex(self, text, expected_regex, msg=None):
        regex = re.compile(expected_regex)
        self.__expect(regex.search(text), msg, "Regex didn't match: %r not found in %r", regex.pattern, text)

    def assertNotRegex(self, text, unexpected_regex, msg=None):
        if found := re.search(unexpected_regex, text):
            self._fail_assertion(msg, f"Regex matched: {found[0]!r} matches {found.re.pattern!r} in {text!r}")

    def assertRaises(self, expected_exception, *args, **kwargs):
        return _Raises(self, expected_exception, None)._use(args, kwargs)

    def assertRaisesRegex(self, expected_exception, expected_regex, *args, **kwargs):
        return _Raises(self, expected_exception, re.compile(expected_regex))._use(args, kwargs)

    def assertWarns(self, expected_warning, *args, **kwargs):
        return self.assertWarnsRegex(expected_warning, None, *args, **kwargs)

    def assertWarnsRegex(self, expected_warning, expected_regex, *args, **kwargs):
        from _recording import WarningsRecorder
        recorder = WarningsRecorder(lambda text: self._fail_assertion(kwargs.get("msg"), text), expected_warning, expected_regex)
        return recorder.around(*args, **kwargs) if args else recorder

    def assertLogs(self, logger=None, level=None):
        from _recording import logs_of
        return logs_of(logger, level, self.fail, are_wanted=True)

    def assertNoLogs(self, logger=None, level=None):
        from _recording import logs_of
        return logs_of(logger, level, self.fail, are_wanted=False)


def _nearness(first, second, places, delta):
    if delta is None:
        places = 7 if places is None else places
        return first == second or round(abs(first - second), places) == 0, f"{places} places"
    if places is not None:
        raise TypeError("specify delta or places not both")
    return first == second or abs(first - second) <= delta, f"{delta!r} delta"


class IsolatedAsyncioTestCase(TestCase):
    addAsyncCleanup = TestCase.addCleanup

    async def asyncSetUp(self): pass
    async def asyncTearDown(self): pass

    def _call_set_up(self):
        self.setUp()
        awaited(self.asyncSetUp())

    def _call_tear_down(self):
        awaited(self.asyncTearDown())
        self.tearDown()


# For the first matching class: the progress letter, the verbose word, and the summary category.
_OUTCOMES = [
    (_ExpectedFailure, "x", "expected failure", "expected failures"), (SkipTest, "s", "skipped", "skipped"),
    (UnexpectedSuccess, "u", "unexpected success", "unexpected successes"), (AssertionError, "F", "FAIL", "failures"),
    (BaseException, "E", "ERROR", "errors"),
]


class _Run:
    def __init__(self, verbosity, failfast, buffer):
        self.testsRun, self._verbosity, self.failfast, self.buffer = 0, verbosity, failfast, buffer
        self._found = {kind: [] for kind in ("failures", "errors", "skipped", "expected failures", "unexpected successes")}
        self.result, self.failures, self.errors = self, self._found["failures"], self._found["errors"]

    shouldStop = property(lambda self: self.failfast and not self.wasSuccessful())

    def wasSuccessful(self):
        return not (self.failures or self.errors or self._found["unexpected successes"])

    def _run_module(self, module):
        if self._call(module, "setUpModule"):
            for _, kind in sorted(vars(module).items()):
                if isinstance(kind, type) and issubclass(kind, TestCase):
                    self._run_class(kind)
            self._call(module, "tearDownModule")

    def _run_class(self, kind):
        names = [name for name in dir(kind) if name.startswith("test") and callable(getattr(kind, name))]
        if not names and hasattr(kind, "runTest"):
            names = ["runTest"]
        if names and not self.shouldStop and self._call(kind, "setUpClass"):
            for case in map(kind, names):
                self.testsRun += 1
                if not self._note(str(case), self._run_case(case)):
                    self._show(case, ".", "ok")
                if self.shouldStop:
                    break
            self._call(kind, "tearDownClass")

    def _run_case(self, case):
        """With `buffer`, only the output of failing tests is shown."""
        if not self.buffer:
            return case._run_parts()
        from io import StringIO
        streams = sys.stdout, sys.stderr
        sys.stdout, sys.stderr = held = StringIO(), StringIO()
        problems = case._run_parts()
        sys.stdout, sys.stderr = streams
        for title, stream, kept in zip(["Stdout", "Stderr"], streams, held):
            if kept.getvalue() and not all(isinstance(error, SkipTest) for _, error in problems):
                print(f"\n{title}:", kept.getvalue().removesuffix("\n"), sep="\n", file=stream)
        return problems

    def _call(self, owner, name):
        problems = []
        if hasattr(owner, name) and not hasattr(owner, "_skip_reason"):
            with _Part(problems):
                getattr(owner, name)()
        return not self._note(f"{name} ({owner.__name__})", problems)

    def _note(self, title, problems):
        from traceback import format_exception
        for label, error in problems:
            _, letter, word, kind = next(outcome for outcome in _OUTCOMES if isinstance(error, outcome[0]))
            self._found[kind].append((title + label, "".join(format_exception(error))))
            self._show(title + label, letter, f"skipped {str(error)!r}" if kind == "skipped" else word)
        return problems

    def _show(self, title, letter, word):
        if self._verbosity:
            sys.stderr.write(letter if self._verbosity == 1 else f"{title} ... {word}\n")

    def _conclude(self, seconds):
        """Returns the exit code."""
        lines = [""] if self._verbosity else []
        for word, found in ("ERROR", self.errors), ("FAIL", self.failures):
            for title, text in found:
                lines += ["=" * 70, f"{word}: {title}", "-" * 70, text]
        counts = ", ".join([f"{kind}={len(found)}" for kind, found in self._found.items() if found])
        word, code = ("FAILED", 1) if not self.wasSuccessful() else ("OK", 0) if self.testsRun or counts else ("NO TESTS RAN", 5)
        lines += ["-" * 70, f"Ran {self.testsRun} test{'' if self.testsRun == 1 else 's'} in {seconds:.3f}s", ""]
        print(*lines, f"{word} ({counts})" if counts else word, sep="\n", file=sys.stderr)
        return code


def main(module="__main__", *, argv=None, exit=True, verbosity=1, failfast=None, buffer=None, warnings=None):
    from _annotations import module_named
    from time import monotonic
    if _testing.is_in_charge:
        return None
    for word in (sys.argv if argv is None else argv)[1:]:
        if word not in ("-v", "--verbose", "-q", "--quiet"):
            sys.exit(f"unittest.main() takes -v and -q, not {word}; choose tests with `iridium test -k`")
        verbosity = 2 if "v" in word else 0
    if warnings:
        from warnings import simplefilter
        simplefilter(warnings)
    run, began = _Run(verbosity, failfast, buffer), monotonic()
    run._run_module(module_named(module) if isinstance(module, str) else module)
    code = run._conclude(monotonic() - began)
    if exit:
        sys.exit(code)
    return run
