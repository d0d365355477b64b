import sys
import time

import _current
from _sys import log as _log_to_host, stack
from _types import GenericAlias

CRITICAL = FATAL = 50
ERROR = 40
WARNING = WARN = 30
INFO = 20
DEBUG = 10
NOTSET = 0

_levelToName = {CRITICAL: "CRITICAL", ERROR: "ERROR", WARNING: "WARNING", INFO: "INFO", DEBUG: "DEBUG", NOTSET: "NOTSET"}
_nameToLevel = {"CRITICAL": 50, "FATAL": 50, "ERROR": 40, "WARN": 30, "WARNING": 30, "INFO": 20, "DEBUG": 10, "NOTSET": 0}
_start = None                                  # of the first record, so that the import does not read the clock
raiseExceptions = True


def getLevelName(level):
    return _levelToName.get(level, _nameToLevel.get(level, f"Level {level}"))


def getLevelNamesMapping():
    return _nameToLevel.copy()


def addLevelName(level, levelName):
    _levelToName[level] = levelName
    _nameToLevel[levelName] = level


def _level(level):
    if isinstance(level, int):
        return level
    if not isinstance(level, str):
        raise TypeError(f"Level not an integer or a valid string: {level!r}")
    if level not in _nameToLevel:
        raise ValueError(f"Unknown level: {level!r}")
    return _nameToLevel[level]


class LogRecord:
    def __init__(self, name, level, pathname, lineno, msg, args, exc_info, func=None, sinfo=None, **kwargs):
        self.name = name
        self.msg = msg
        # A single dict supplies named placeholders.
        self.args = args[0] if args and len(args) == 1 and isinstance(args[0], dict) and args[0] else args
        self.levelname = getLevelName(level)
        self.levelno = level
        self.pathname = pathname
        self.filename = str(pathname).rpartition("/")[2]
        self.module = self.filename.rpartition(".")[0] or self.filename
        self.exc_info = exc_info
        self.exc_text = None
        self.stack_info = sinfo
        self.lineno = lineno
        self.funcName = func
        self.created = time.time()
        self.msecs = int((self.created - int(self.created)) * 1000) + 0.0
        global _start
        if _start is None:
            _start = self.created
        self.relativeCreated = (self.created - _start) * 1000
        self.thread = 1
        self.threadName = "MainThread"
        self.processName = "MainProcess"
        self.process = 1
        self.taskName = _current.task and _current.task.get_name()

    def __repr__(self):
        return f'<LogRecord: {self.name}, {self.levelno}, {self.pathname}, {self.lineno}, "{self.msg}">'

    def getMessage(self):
        text = str(self.msg)
        return text % self.args if self.args else text


_record_factory = LogRecord


def getLogRecordFactory():
    return _record_factory


def setLogRecordFactory(factory):
    global _record_factory
    _record_factory = factory


def makeLogRecord(dict):
    record = _record_factory(None, None, "", 0, "", (), None, None)
    record.__dict__.update(dict)
    return record


BASIC_FORMAT = "%(levelname)s:%(name)s:%(message)s"


class _Style:
    """Programs set `formatter._style._fmt` to use a different format for each level."""

    def __init__(self, mark, fmt):
        self.mark = mark
        self._fmt = fmt


class Formatter:
    default_time_format = "%Y-%m-%d %H:%M:%S"
    default_msec_format = "%s,%03d"
    converter = staticmethod(time.localtime)

    def __init__(self, fmt=None, datefmt=None, style="%", validate=True, *, defaults=None):
        if style not in ("%", "{", "$"):
            raise ValueError("Style must be one of: %,{,$")
        if not fmt:
            fmt = {"%": "%(message)s", "{": "{message}", "$": "${message}"}[style]
        elif validate and {"%": "%(", "{": "{", "$": "$"}[style] not in fmt:
            raise ValueError(f"Invalid format {fmt!r} for '%' style" if style == "%" else "invalid format: no fields")
        self._fmt = fmt
        self._style = _Style(style, fmt)
        self._defaults = defaults or {}
        self.datefmt = datefmt

    def usesTime(self):
        return "asctime" in self._style._fmt

    def formatTime(self, record, datefmt=None):
        when = self.converter(record.created)
        if datefmt:
            return time.strftime(datefmt, when)
        text = time.strftime(self.default_time_format, when)
        return self.default_msec_format % (text, record.msecs) if self.default_msec_format else text

    def formatException(self, ei):
        import traceback
        return "".join(traceback.format_exception(*ei)).removesuffix("\n")

    def formatMessage(self, record):
        text, values = self._style._fmt, {**self._defaults, **record.__dict__}
        try:
            if self._style.mark == "$":
                from string import Template
                return Template(text).substitute(values)
            return text % values if self._style.mark == "%" else text.format(**values)
        except KeyError as error:
            raise ValueError(f"Formatting field not found in record: {error}")

    def formatStack(self, stack_info):
        return stack_info

    def format(self, record):
        record.message = record.getMessage()
        if self.usesTime():
            record.asctime = self.formatTime(record, self.datefmt)
        text = self.formatMessage(record)
        if record.exc_info and not record.exc_text:
            record.exc_text = self.formatException(record.exc_info)
        for more in (record.exc_text, record.stack_info and self.formatStack(record.stack_info)):
            if more:
                text = f"{text.removesuffix(chr(10))}\n{more}"
        return text


class Filter:
    def __init__(self, name=""):
        self.name = name

    def filter(self, record):
        return not self.name or f"{record.name}.".startswith(f"{self.name}.")


class Filterer:
    def __init__(self):
        self.filters = []

    def addFilter(self, filter):
        if filter not in self.filters:
            self.filters.append(filter)

    def removeFilter(self, filter):
        if filter in self.filters:
            self.filters.remove(filter)

    def filter(self, record):
        """Returns the record, a replacement from a filter, or a false value."""
        for item in self.filters:
            outcome = item.filter(record) if hasattr(item, "filter") else item(record)
            if not outcome:
                return False
            if isinstance(outcome, LogRecord):
                record = outcome
        return record


_plain = Formatter()


class _NoLock:
    """A lock that does nothing, because there is only one thread."""

    def __enter__(self, *args, **kwargs): return True
    def __exit__(self, *details): pass

    acquire, release = __enter__, __exit__


class Handler(Filterer):
    lock = _NoLock()

    def __init__(self, level=NOTSET):
        super().__init__()
        self.level = _level(level)
        self.formatter = None
        self.name = None

    def get_name(self): return self.name
    def set_name(self, name): self.name = name
    def createLock(self): pass
    def setLevel(self, level): self.level = _level(level)
    def setFormatter(self, fmt): self.formatter = fmt
    def format(self, record): return (self.formatter or _plain).format(record)
    def flush(self): pass
    def close(self): pass
    def acquire(self): pass
    def release(self): pass

    def emit(self, record):
        raise NotImplementedError("emit must be implemented by Handler subclasses")

    def handle(self, record):
        record = self.filter(record)
        if record:
            self.emit(record)
        return record

    def handleError(self, record):
        if raiseExceptions:
            import traceback
            sys.stderr.write(f"--- Logging error ---\n{traceback.format_exc()}"
                             f"Message: {record.msg!r}\nArguments: {record.args}\n")

    def __repr__(self):
        return f"<{type(self).__name__} ({getLevelName(self.level)})>"


class StreamHandler(Handler):
    __class_getitem__ = classmethod(GenericAlias)
    terminator = "\n"

    def __init__(self, stream=None):
        super().__init__()
        self.stream = sys.stderr if stream is None else stream

    def setStream(self, stream):
        old, self.stream = self.stream, stream
        return None if old is stream else old

    def flush(self):
        if hasattr(self.stream, "flush"):
            self.stream.flush()

    def emit(self, record):
        try:
            text = self.format(record)
            self.stream.write(text + self.terminator)
            self.flush()
            # What reaches a standard stream also reaches the host's log, which has its own format.
            if (self.stream is sys.__stderr__ or self.stream is sys.__stdout__) and isinstance(record.levelno, int):
                message = getattr(record, "message", text)
                _log_to_host(record.levelno, str(record.name), f"{message}\n{record.exc_text}" if record.exc_text else str(message))
        except RecursionError:
            raise
        except Exception:
            self.handleError(record)

    def __repr__(self):
        name = str(getattr(self.stream, "name", ""))
        return f"<{type(self).__name__} {name + ' ' if name else ''}({getLevelName(self.level)})>"


class FileHandler(StreamHandler):
    def __init__(self, filename, mode="a", encoding=None, delay=False, errors=None):
        from os.path import abspath
        Handler.__init__(self)
        self.baseFilename, self.mode, self.encoding, self.errors, self.delay = abspath(filename), mode, encoding, errors, delay
        self._was_closed = False
        self.stream = None if delay else self._open()

    def _open(self): return open(self.baseFilename, self.mode, encoding=self.encoding, errors=self.errors)
    def __repr__(self): return f"<{type(self).__name__} {self.baseFilename} ({getLevelName(self.level)})>"

    def emit(self, record):
        # Opening a closed handler's file again must not empty it.
        if self.stream is None and not (self._was_closed and self.mode == "w"):
            self.stream = self._open()
        if self.stream is not None:
            StreamHandler.emit(self, record)

    def close(self):
        stream, self.stream, self._was_closed = self.stream, None, True
        if stream is not None:
            stream.close()


class NullHandler(Handler):
    def handle(self, record): pass
    def emit(self, record): pass


class _StderrHandler(StreamHandler):
    stream = property(lambda self: sys.stderr)
    __init__ = Handler.__init__


lastResort = _StderrHandler(WARNING)
_loggers = {}
_descendants = {}                              # by the name of a logger that does not exist yet


class Manager:
    loggerDict = _loggers
    disable = NOTSET


class Logger(Filterer):
    manager = Manager()

    def __init__(self, name, level=NOTSET):
        super().__init__()
        self.name = name
        self.level = _level(level)
        self.parent = None
        self.propagate = True
        self.handlers = []
        self.disabled = False

    def setLevel(self, level):
        self.level = _level(level)

    def getEffectiveLevel(self):
        logger = self
        while logger is not None:
            if logger.level:
                return logger.level
            logger = logger.parent
        return NOTSET

    def isEnabledFor(self, level):
        return not self.disabled and level > self.manager.disable and level >= self.getEffectiveLevel()

    def getChild(self, suffix):
        return getLogger(suffix if self is root else f"{self.name}.{suffix}")

    def getChildren(self):
        return {logger for logger in _loggers.values() if logger.parent is self
                and logger.name.rpartition(".")[0] == ("" if self is root else self.name)}

    def addHandler(self, hdlr):
        if hdlr not in self.handlers:
            self.handlers.append(hdlr)

    def removeHandler(self, hdlr):
        if hdlr in self.handlers:
            self.handlers.remove(hdlr)

    def _all_handlers(self):
        logger = self
        while logger is not None:
            yield from logger.handlers
            logger = logger.parent if logger.propagate else None

    def hasHandlers(self):
        return any([True for _ in self._all_handlers()])

    def handle(self, record):
        record = not self.disabled and self.filter(record)
        if record:
            self.callHandlers(record)

    def callHandlers(self, record):
        for handler in list(self._all_handlers()) or [lastResort]:
            if handler is not None and record.levelno >= handler.level:
                handler.handle(record)

    def _log(self, level, msg, args, exc_info=None, extra=None, stack_info=False, stacklevel=1):
        if isinstance(exc_info, BaseException):
            exc_info = type(exc_info), exc_info, exc_info.__traceback__
        elif exc_info and not isinstance(exc_info, tuple):
            exc_info = sys.exc_info()
        file, line, function, calls = self.findCaller(stack_info, stacklevel)
        self.handle(self.makeRecord(self.name, level, file, line, msg, args, exc_info, function, extra, calls))

    def findCaller(self, stack_info=False, stacklevel=1):
        calls = stack()
        place = calls[-min(stacklevel, len(calls))][:3] if calls else ("", 0, None)
        if not stack_info:
            return *place, None
        import traceback
        return *place, "Stack (most recent call last):\n" + "".join(traceback.format_stack()).rstrip("\n")

    def makeRecord(self, name, level, fn, lno, msg, args, exc_info, func=None, extra=None, sinfo=None):
        record = _record_factory(name, level, fn, lno, msg, args, exc_info, func, sinfo)
        for key, value in (extra or {}).items():
            if key in ("message", "asctime") or key in record.__dict__:
                raise KeyError(f"Attempt to overwrite {key!r} in LogRecord")
            setattr(record, key, value)
        return record

    def log(self, level, msg, *args, **kwargs):
        if not isinstance(level, int):
            raise TypeError("level must be an integer")
        if self.isEnabledFor(level):
            self._log(level, msg, args, **kwargs)

    _log_if_enabled = log                      # a subclass can override log() and call info() from it

    # These two are usually disabled, and called the most.

    def debug(self, msg, *args, **kwargs):
        if type(self) is not Logger or self.isEnabledFor(DEBUG):
            self._log_if_enabled(DEBUG, msg, *args, **kwargs)

    def info(self, msg, *args, **kwargs):
        if type(self) is not Logger or self.isEnabledFor(INFO):
            self._log_if_enabled(INFO, msg, *args, **kwargs)

    def warning(self, msg, *args, **kwargs): self._log_if_enabled(WARNING, msg, *args, **kwargs)
    def error(self, msg, *args, **kwargs): self._log_if_enabled(ERROR, msg, *args, **kwargs)
    def critical(self, msg, *args, **kwargs): self._log_if_enabled(CRITICAL, msg, *args, **kwargs)
    def exception(self, msg, *args, exc_info=True, **kwargs): self.error(msg, *args, exc_info=exc_info, **kwargs)
    warn = warning
    fatal = critical

    def __repr__(self):
        return f"<{type(self).__name__} {self.name} ({getLevelName(self.getEffectiveLevel())})>"


class RootLogger(Logger):
    def __init__(self, level):
        super().__init__("root", level)


root = Logger.root = RootLogger(WARNING)
_logger_class = Logger


def getLoggerClass():
    return _logger_class


def setLoggerClass(klass):
    global _logger_class
    if not issubclass(klass, Logger):
        raise TypeError(f"logger not derived from logging.Logger: {klass.__name__}")
    _logger_class = klass


def getLogger(name=None):
    if not name or name == "root":
        return root
    if not isinstance(name, str):
        raise TypeError("A logger name must be a string")
    if name not in _loggers:
        logger = _loggers[name] = _logger_class(name)
        logger.parent = _parent(name)
        for other in _descendants.pop(name, ()):
            other.parent = _parent(other.name)
        above = name
        while (above := above.rpartition(".")[0]) and above not in _loggers:
            _descendants.setdefault(above, []).append(logger)
    return _loggers[name]


def _parent(name):
    while "." in name:
        name = name.rpartition(".")[0]
        if name in _loggers:
            return _loggers[name]
    return root


class LoggerAdapter:
    __class_getitem__ = classmethod(GenericAlias)

    def __init__(self, logger, extra=None, merge_extra=False):
        self.logger = logger
        self.extra = extra
        self.merge_extra = merge_extra

    def process(self, msg, kwargs):
        kwargs["extra"] = {**(self.extra or {}), **kwargs.get("extra", {})} if self.merge_extra else self.extra
        return msg, kwargs

    def log(self, level, msg, *args, **kwargs):
        if self.logger.isEnabledFor(level):
            msg, kwargs = self.process(msg, kwargs)
            self.logger.log(level, msg, *args, **kwargs)

    def _log_if_enabled(self, *args, **kwargs):
        self.log(*args, **kwargs)

    debug = Logger.debug
    info = Logger.info
    warning = warn = Logger.warning
    error = Logger.error
    critical = Logger.critical
    exception = Logger.exception
    __repr__ = Logger.__repr__

    def __getattr__(self, name):
        return getattr(self.logger, name)


def basicConfig(*, stream=None, level=None, format=None, datefmt=None, style="%", handlers=None, force=False,
                filename=None, filemode="a", encoding=None, errors=None, **unknown):
    if force:
        root.handlers.clear()
    if root.handlers:
        return
    if (stream is not None or filename) and handlers is not None:
        raise ValueError("'stream' or 'filename' should not be specified together with 'handlers'")
    if filename:
        if stream is not None:
            raise ValueError("'stream' and 'filename' should not be specified together")
        stream = open(filename, filemode, encoding=encoding, errors=errors or "backslashreplace")
    if format is None:
        format = {"%": BASIC_FORMAT, "{": "{levelname}:{name}:{message}", "$": "${levelname}:${name}:${message}"}[style]
    for handler in [StreamHandler(stream)] if handlers is None else handlers:
        if handler.formatter is None:
            handler.setFormatter(Formatter(format, datefmt, style))
        root.addHandler(handler)
    if level is not None:
        root.setLevel(level)
    if unknown:
        raise ValueError(f"Unrecognised argument(s): {', '.join(unknown)}")


def disable(level=CRITICAL):
    Logger.manager.disable = _level(level)


def log(level, msg, *args, **kwargs):
    basicConfig()
    root.log(level, msg, *args, **kwargs)


def debug(msg, *args, **kwargs): log(DEBUG, msg, *args, **kwargs)
def info(msg, *args, **kwargs): log(INFO, msg, *args, **kwargs)
def warning(msg, *args, **kwargs): log(WARNING, msg, *args, **kwargs)
def error(msg, *args, **kwargs): log(ERROR, msg, *args, **kwargs)
def critical(msg, *args, **kwargs): log(CRITICAL, msg, *args, **kwargs)
def exception(msg, *args, exc_info=True, **kwargs): log(ERROR, msg, *args, exc_info=exc_info, **kwargs)
def shutdown(): pass


_show_warning = None


def captureWarnings(capture):
    global _show_warning
    import warnings

    def show(message, category, filename, lineno, file=None, line=None):
        if file is not None:
            return _show_warning(message, category, filename, lineno, file, line)
        logger = getLogger("py.warnings")
        logger.handlers = logger.handlers or [NullHandler()]
        logger.warning(warnings.formatwarning(message, category, filename, lineno, line))

    _show_warning = _show_warning or warnings.showwarning
    warnings.showwarning = show if capture else _show_warning


fatal = critical
warn = warning
