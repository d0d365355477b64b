# Runs the examples in docstrings. A failure is reported as in CPython, but without the traceback's frames.
import linecache
import re
import sys
import traceback
from collections import namedtuple
from io import StringIO

OPTIONFLAGS_BY_NAME = {name: 1 << bit for bit, name in enumerate("""DONT_ACCEPT_TRUE_FOR_1 DONT_ACCEPT_BLANKLINE NORMALIZE_WHITESPACE
    ELLIPSIS SKIP IGNORE_EXCEPTION_DETAIL REPORT_UDIFF REPORT_CDIFF REPORT_NDIFF REPORT_ONLY_FIRST_FAILURE FAIL_FAST""".split())}
(DONT_ACCEPT_TRUE_FOR_1, DONT_ACCEPT_BLANKLINE, NORMALIZE_WHITESPACE, ELLIPSIS, SKIP, IGNORE_EXCEPTION_DETAIL, REPORT_UDIFF,
 REPORT_CDIFF, REPORT_NDIFF, REPORT_ONLY_FIRST_FAILURE, FAIL_FAST) = OPTIONFLAGS_BY_NAME.values()
TestResults = namedtuple("TestResults", "failed attempted")

_EXAMPLE = re.compile(r"(?m)^( *)(>>>.*(?:\n *\.\.\..*)*)\n?((?:(?! *$| *>>>).+\n?)*)")
_EXCEPTION = re.compile(r"(?ms)\ATraceback \((?:most recent call|innermost) last\):.*?^(\w.*)")


def register_optionflag(name):
    return OPTIONFLAGS_BY_NAME.setdefault(name, 1 << len(OPTIONFLAGS_BY_NAME))


def _indent(text):
    return re.sub("(?m)^(?!$)", "    ", text)


class Example:
    def __init__(self, source, want, exc_msg=None, lineno=0, indent=0, options=None):
        self.source, self.want, self.exc_msg = [text and text.removesuffix("\n") + "\n" for text in (source, want, exc_msg)]
        self.lineno, self.indent, self.options = lineno, indent, options or {}


class DocTest:
    def __init__(self, examples, globs, name, filename, lineno, docstring):
        self.examples, self.globs, self.name = examples, dict(globs), name
        self.filename, self.lineno, self.docstring = filename, lineno, docstring


class DocTestParser:
    def get_examples(self, string, name="<string>"):
        examples, string = [], string.expandtabs()
        for match in _EXAMPLE.finditer(string):
            source = "\n".join([line.lstrip(" ")[4:] for line in match[2].split("\n")])
            want = "\n".join([line[len(match[1]):] for line in match[3].split("\n")])
            words = " ".join(re.findall(r"(?m)#\s*doctest:\s*([^\n'\"]*)$", source)).replace(",", " ").split()
            if unknown := [word for word in words if word[0] not in "+-" or word[1:] not in OPTIONFLAGS_BY_NAME]:
                raise ValueError(f"the doctest for {name} has an invalid option: {unknown[0]!r}")
            raised = _EXCEPTION.match(want)
            if not re.fullmatch(r" *(#.*)?", source):
                examples.append(Example(source, want, raised and raised[1], string.count("\n", 0, match.start()), len(match[1]),
                                        {OPTIONFLAGS_BY_NAME[word[1:]]: word[0] == "+" for word in words}))
        return examples

    def get_doctest(self, string, globs, name, filename, lineno):
        return DocTest(self.get_examples(string, name), globs, name, filename, lineno, string)


class DocTestFinder:
    def __init__(self, verbose=False, parser=DocTestParser(), recurse=True, exclude_empty=True):
        self._verbose, self._parser, self._recurse, self._exclude_empty = verbose, parser, recurse, exclude_empty

    def find(self, obj, name=None, module=None, globs=None, extraglobs=None):
        module = module or (obj if isinstance(obj, type(sys)) else sys.modules.get(getattr(obj, "__module__", None)))
        globs = {**((vars(module) if module else {}) if globs is None else globs), **(extraglobs or {})}
        tests, seen, waiting = [], set(), [(name or obj.__name__, obj)]
        for path, one in waiting:
            if id(one) in seen:
                continue
            seen.add(id(one))
            text = one if isinstance(one, str) else getattr(one, "__doc__", None)
            if isinstance(text, str) and text or not self._exclude_empty:
                tests.append(self._parser.get_doctest(text or "", globs, path, getattr(module, "__file__", None), None))
            for member, value in vars(one).items() if self._recurse and (one is module or isinstance(one, type)) else ():
                value = getattr(value, "__func__", value)
                if isinstance(value, property) or callable(value) and getattr(value, "__module__", None) == getattr(module, "__name__", None):
                    waiting.append((f"{path}.{member}", value))
        return sorted(tests, key=lambda test: test.name)


class OutputChecker:
    def check_output(self, want, got, optionflags):
        if got == want or not optionflags & DONT_ACCEPT_TRUE_FOR_1 and (got, want) in (("True\n", "1\n"), ("False\n", "0\n")):
            return True
        if not optionflags & DONT_ACCEPT_BLANKLINE:
            want, got = re.sub(r"(?m)^<BLANKLINE>[ \t]*$", "", want), re.sub(r"(?m)^[^\S\n]+$", "", got)
        if optionflags & NORMALIZE_WHITESPACE:
            want, got = " ".join(want.split()), " ".join(got.split())
        parts = want.split("...") if optionflags & ELLIPSIS else [want]
        return re.fullmatch(".*?".join(map(re.escape, parts)), got, re.DOTALL) is not None

    def output_difference(self, example, got, optionflags):
        got = re.sub("(?m)^[ ]*(?=\n)", "<BLANKLINE>", got)
        return "".join([f"{title}:\n{_indent(text)}" if text else f"{title} nothing\n"
                        for title, text in (("Expected", example.want), ("Got", got))])


class DocTestRunner:
    DIVIDER = "*" * 70

    def __init__(self, checker=None, verbose=None, optionflags=0):
        self._checker, self.optionflags = checker or OutputChecker(), optionflags
        self.tries = self.failures = 0
        self._failed = {}

    def run(self, test, compileflags=None, out=None, clear_globs=True):
        self._test, self._getlines = test, linecache.getlines
        linecache.getlines = self.__patched_linecache_getlines
        try:
            results = self.__run(test, out or sys.stdout.write)
        finally:
            linecache.getlines = self._getlines
        self.__record_outcome(test, results)
        if clear_globs:
            test.globs.clear()
        return results

    def __patched_linecache_getlines(self, filename, module_globals=None):
        """Lets an example find its own source."""
        number = re.fullmatch(rf"<doctest {re.escape(self._test.name)}\[(\d+)\]>", filename)
        return self._test.examples[int(number[1])].source.splitlines(True) if number else self._getlines(filename, module_globals)

    def __run(self, test, out):
        failed = attempted = 0
        for number, example in enumerate(test.examples):
            flags = self.optionflags
            for flag, is_on in example.options.items():
                flags = flags | flag if is_on else flags & ~flag
            attempted += 1
            if flags & SKIP:
                continue
            stdout, error = sys.stdout, None
            sys.stdout = printed = StringIO()
            try:
                exec(compile(example.source, f"<doctest {test.name}[{number}]>", "single"), test.globs)
            except Exception as raised:
                error = raised
            finally:
                sys.stdout = stdout
            want, got = example.want, printed.getvalue() and printed.getvalue().removesuffix("\n") + "\n"
            if error is not None:
                want, got = example.exc_msg, traceback.format_exception_only(error)[-1]
            if error is not None and want and flags & IGNORE_EXCEPTION_DETAIL:
                want, got = [text.partition(":")[0].strip().rpartition(".")[2] for text in (want, got)]
            if want is not None and self._checker.check_output(want, got, flags):
                continue
            failed += 1
            if failed == 1 or not flags & REPORT_ONLY_FIRST_FAILURE:
                self.report_failure(out, test, example, got)
            if flags & FAIL_FAST:
                break
        return TestResults(failed, attempted)

    def __record_outcome(self, test, results):
        self.failures += results.failed
        self.tries += results.attempted
        if results.failed:
            self._failed[test.name] = results

    def report_failure(self, out, test, example, got):
        out(f'{self.DIVIDER}\nFile "{test.filename}", line ?, in {test.name}\nFailed example:\n{_indent(example.source)}'
            + self._checker.output_difference(example, got, self.optionflags))

    def summarize(self, verbose=None):
        if count := len(self._failed):
            print(f"{self.DIVIDER}\n{count} item{'s' * (count > 1)} had failures:")
            for name, (failed, attempted) in sorted(self._failed.items()):
                print(f" {failed:3} of {attempted:3} in {name}")
            print(f"***Test Failed*** {self.failures} failure{'s' * (self.failures > 1)}.")
        return TestResults(self.failures, self.tries)


def testmod(m=None, name=None, globs=None, verbose=None, report=True, optionflags=0, extraglobs=None):
    runner = DocTestRunner(optionflags=optionflags)
    m = m or sys.modules["__main__"]
    for test in DocTestFinder().find(m, name, m, globs=globs, extraglobs=extraglobs):
        runner.run(test)
    return runner.summarize() if report else TestResults(runner.failures, runner.tries)


def run_docstring_examples(f, globs, verbose=False, name="NoName", compileflags=None, optionflags=0):
    for test in DocTestFinder(recurse=False).find(f, name, globs=globs):
        DocTestRunner(optionflags=optionflags).run(test)
