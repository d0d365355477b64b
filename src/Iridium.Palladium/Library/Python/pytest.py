# The commonly used part of pytest. `_testing` reads the marks and fixtures.
import re
from _recording import LogCaptureFixture, WarningsRecorder
from _testing import CaptureFixture, Failed, Fixture, FixtureRequest, MonkeyPatch, Parameters as param, Skipped, listed


def fail(reason="", pytrace=True): raise Failed(reason)
def skip(reason="", *, allow_module_level=False): raise Skipped(reason)
def xfail(reason=""): raise Skipped(f"expected failure: {reason}")
def main(args=None): raise SystemExit("pytest.main() is not available: run `iridium test`")


fail.Exception = Failed
skip.Exception = Skipped


def warns(expected_warning=Warning, *args, match=None, **kwargs):
    recorder = WarningsRecorder(lambda text: fail(f"DID NOT WARN: {text}"), expected_warning, match)
    return recorder.around(*args, **kwargs) if args else recorder


def deprecated_call(*args, **kwargs):
    return warns((DeprecationWarning, PendingDeprecationWarning, FutureWarning), *args, **kwargs)


def fixture(function=None, *, scope="function", params=None, autouse=False, ids=None, name=None):
    """Each test creates its own instance regardless of scope, because tests do not share a machine."""
    def decorate(function):
        return Fixture(function, name, autouse, None if params is None else list(params), ids, scope)
    return decorate if function is None else decorate(function)


class _Mark:
    def __init__(self, name, read, args=()):
        self.name, self._read, self.args = name, read, args

    def __call__(self, *args, **kwargs):
        if len(args) == 1 and not kwargs and callable(args[0]):
            args[0].pytestmark = [*listed(vars(args[0]).get("pytestmark", ())), self]
            return args[0]
        found = self._read(*args, **kwargs)
        return _Mark("" if found is None else self.name, self._read, found)


def _skip_if(condition=True, *, reason=""):
    if isinstance(condition, str):
        raise TypeError("a condition cannot be a string: remove the quotes")
    return (reason,) if condition else None


def _fail_if(condition=True, *, reason="", raises=(Exception, Failed), strict=False, run=True):
    return _skip_if(condition) and (reason, raises, strict, run)


class _Marks:
    skip = _Mark("skip", lambda reason="unconditional skip": (reason,), ("unconditional skip",))
    skipif = _Mark("skip", _skip_if, _skip_if())
    xfail = _Mark("xfail", _fail_if, _fail_if())

    def parametrize(self, argnames, argvalues, indirect=False, ids=None, scope=None):
        if isinstance(argnames, str):
            argnames = argnames.replace(",", " ").split()
            if len(argnames) == 1:
                argvalues = [value if isinstance(value, param) else (value,) for value in argvalues]
        ids = ids if ids is None or callable(ids) else list(ids)
        return _Mark("parametrize", None, (argnames, list(argvalues), ids, argnames if indirect is True else indirect or ()))

    def __getattr__(self, name):
        # Other unknown marks are only labels, but these would affect whether a test passes.
        if name in ("timeout", "parameterize", "parametrise") or name.startswith("_"):
            raise AttributeError(f"pytest.mark.{name} is not available; the supported marks are parametrize, skip, skipif, xfail, usefixtures")
        return _Mark(name, lambda *args, **kwargs: args)


mark = _Marks()


class ExceptionInfo:
    def __init__(self, expected, pattern):
        self._expected, self._pattern = expected, pattern

    def __enter__(self):
        return self

    def __exit__(self, kind, value, traceback):
        if kind is None:
            raise Failed(f"DID NOT RAISE {self._expected}")
        self.type, self.value, self.tb, self.typename = kind, value, traceback, kind.__name__
        return issubclass(kind, self._expected) and (self._pattern is None or self.match(self._pattern))

    def __repr__(self):
        return f"<ExceptionInfo {self.value!r}>" if hasattr(self, "value") else "<ExceptionInfo for raises contextmanager>"

    def exconly(self, tryshort=False):
        from traceback import format_exception_only
        return "".join(format_exception_only(self.value)).rstrip()

    def errisinstance(self, exc):
        return isinstance(self.value, exc)

    def match(self, regexp):
        text = "\n".join([str(self.value), *getattr(self.value, "__notes__", ())])
        if not re.search(regexp, text):
            raise AssertionError(f"Regex pattern did not match.\n Regex: {regexp!r}\n Input: {text!r}")
        return True


def raises(expected_exception, *args, **kwargs):
    if args:
        if not callable(args[0]):
            raise TypeError(f"{args[0]!r} object (type: {type(args[0])}) must be callable")
        with ExceptionInfo(expected_exception, None) as raised:
            args[0](*args[1:], **kwargs)
        return raised
    pattern = kwargs.pop("match", None)
    if kwargs:
        raise TypeError(f"Unexpected keyword arguments passed to pytest.raises: {', '.join(kwargs)}")
    return ExceptionInfo(expected_exception, pattern)


class approx:
    def __init__(self, expected, rel=None, abs=None, nan_ok=False):
        if isinstance(expected, (set, frozenset)):
            raise TypeError(f"pytest.approx() only supports ordered sequences, but got: {expected!r}")
        if min(rel or 0, abs or 0) < 0:
            raise ValueError("tolerance can't be negative")
        parts = expected.values() if isinstance(expected, dict) else expected if isinstance(expected, (list, tuple)) else ()
        if any(isinstance(part, type(expected)) for part in parts):
            raise TypeError(f"pytest.approx() does not support nested data structures: {expected!r}")
        if isinstance(expected, dict):
            expected = {key: approx(item, rel, abs, nan_ok) for key, item in expected.items()}
        elif isinstance(expected, (list, tuple)):
            expected = [approx(item, rel, abs, nan_ok) for item in expected]
        self.expected, self.rel, self.abs, self.nan_ok = expected, rel, abs, nan_ok

    def __eq__(self, actual):
        expected = self.expected
        if isinstance(expected, list):
            return hasattr(actual, "__len__") and expected == list(actual)
        if isinstance(expected, bool):
            return expected is actual
        if not _is_number(expected) or not _is_number(actual) or abs(expected) == float("inf"):
            return expected == actual
        if expected != expected:
            return self.nan_ok and actual != actual
        return expected == actual or abs(expected - actual) <= self._tolerance()

    def __bool__(self):
        raise AssertionError("approx() is not supported in a boolean context.\nDid you mean: `assert a == approx(b)`?")

    def __repr__(self):
        return f"{self.expected} ± {self._tolerance():.1e}" if _is_number(self.expected) else repr(self.expected)

    def _tolerance(self):
        if self.rel is None and self.abs is not None:
            return self.abs
        relative = float(1e-6 if self.rel is None else self.rel) * float(abs(self.expected))
        return max(relative, 1e-12 if self.abs is None else self.abs)


def _is_number(value):
    return isinstance(value, complex) or hasattr(value, "__float__") and not isinstance(value, bool)
