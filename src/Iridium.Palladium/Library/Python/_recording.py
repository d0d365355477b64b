# Captures a test's logs and warnings for `pytest` and `unittest`. Most tests never import this module.
import logging
import re
import warnings
from contextlib import contextmanager


class LogCaptureFixture(logging.Handler):
    def __init__(self, form="%(levelname)-8s %(name)s:%(filename)s:%(lineno)d %(message)s"):
        super().__init__()
        self.setFormatter(logging.Formatter(form))
        self.handler, self.records, self.output = self, [], []

    text = property(lambda self: "".join([f"{line}\n" for line in self.output]))
    messages = property(lambda self: [record.getMessage() for record in self.records])
    record_tuples = property(lambda self: [(record.name, record.levelno, record.getMessage()) for record in self.records])

    def emit(self, record):
        self.records.append(record)
        self.output.append(self.format(record))

    def clear(self):
        self.records.clear()
        self.output.clear()

    def set_level(self, level, logger=None):
        logging.getLogger(logger).setLevel(level)
        self.setLevel(level)

    @contextmanager
    def at_level(self, level, logger=None):
        of_logger, own = logging.getLogger(logger).level, self.level
        self.set_level(level, logger)
        try:
            yield
        finally:
            logging.getLogger(logger).setLevel(of_logger)
            self.setLevel(own)


def all_logs():
    logging.root.addHandler(capture := LogCaptureFixture())
    return capture


@contextmanager
def logs_of(logger, level, fail, are_wanted):
    logger = logger if isinstance(logger, logging.Logger) else logging.getLogger(logger)
    capture, before = LogCaptureFixture(logging.BASIC_FORMAT), (logger.handlers, logger.level, logger.propagate)
    capture.setLevel(level or logging.INFO)
    logger.handlers, logger.level, logger.propagate = [capture], capture.level, False
    try:
        yield capture if are_wanted else None
    finally:
        logger.handlers, logger.level, logger.propagate = before
    if are_wanted and not capture.records:
        fail(f"no logs of level {logging.getLevelName(capture.level)} or higher triggered on {logger.name}")
    if capture.records and not are_wanted:
        fail(f"Unexpected logs found: {capture.output!r}")


class WarningsRecorder:
    """Records warnings. With `fail`, one of them must match the expectation."""

    def __init__(self, fail=None, expected=Warning, pattern=None):
        self._fail, self._expected, self._pattern = fail, expected, pattern or ""
        self._catching = warnings.catch_warnings(record=True, action="always")

    def __len__(self): return len(self.list)
    def __getitem__(self, index): return self.list[index]
    def clear(self): self.list.clear()

    def pop(self, cls=Warning):
        for index, one in enumerate(self.list):
            if issubclass(one.category, cls):
                return self.list.pop(index)
        raise AssertionError(f"{cls!r} not found in warning list")

    def __enter__(self):
        self.list = self.warnings = self._catching.__enter__()
        return self

    def __exit__(self, kind, error, traceback):
        self._catching.__exit__()
        for one in self.list:
            if issubclass(one.category, self._expected) and re.search(self._pattern, str(one.message)):
                self.warning, self.filename, self.lineno = one.message, one.filename, one.lineno
                return
        if self._fail and kind is None:
            matching = self._pattern and f" matching {self._pattern!r}"
            self._fail(f"{getattr(self._expected, '__name__', self._expected)}{matching} not triggered")

    def around(self, function, /, *args, **kwargs):
        with self:
            return function(*args, **kwargs)


def add_filter(text):
    """Adds a filter of the form `action:message:category:module`."""
    action, message, category, module = [part.strip() for part in f"{text}:::".split(":")[:4]]
    kinds = [Warning, UserWarning, DeprecationWarning, PendingDeprecationWarning, FutureWarning, RuntimeWarning, ResourceWarning]
    for kind in kinds:
        if kind.__name__ == (category or "Warning"):
            return warnings.filterwarnings(action, message, kind, module)
    raise NotImplementedError(f"a mark for {category} is not available in Iridium: call warnings.filterwarnings in the test")
