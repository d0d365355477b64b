# Exception groups. A module that names one of these classes, or uses except*, imports this one implicitly.
from _sys import calls
from _types import GenericAlias


class BaseExceptionGroup(BaseException):
    """A group of exceptions that were raised together."""

    __module__ = "builtins"
    __class_getitem__ = classmethod(GenericAlias)
    message = property(lambda self: self._parts[0])
    exceptions = property(lambda self: self._parts[1])

    def __new__(cls, message, exceptions, /):
        if not isinstance(message, str):
            raise TypeError(f"argument 1 must be str, not {type(message).__name__}")
        if not hasattr(exceptions, "__getitem__"):
            raise TypeError("second argument (exceptions) must be a sequence")
        if not exceptions:
            raise ValueError("second argument (exceptions) must be a non-empty sequence")
        are_plain = True
        for index, error in enumerate(exceptions):
            if not isinstance(error, BaseException):
                raise ValueError(f"Item {index} of second argument (exceptions) is not an exception")
            are_plain = are_plain and isinstance(error, Exception)
        if cls is BaseExceptionGroup and are_plain:
            cls = ExceptionGroup
        elif not are_plain and issubclass(cls, Exception):
            owner = "an ExceptionGroup" if cls is ExceptionGroup else repr(cls.__name__)
            raise TypeError(f"Cannot nest BaseExceptions in {owner}")
        group = super().__new__(cls, message, exceptions)
        group._parts = message, tuple(exceptions)
        return group

    def __str__(self):
        count = len(self.exceptions)
        return f"{self.message} ({count} sub-exception{'s' * (count > 1)})"

    def derive(self, exceptions, /):
        return BaseExceptionGroup(self.message, exceptions)

    def subgroup(self, condition, /):
        return self.split(condition)[0]

    def split(self, condition, /):
        """Returns the matching and non-matching subgroups, each None if it is empty."""
        matches = condition
        if _are_kinds(condition, BaseException, all):
            matches = lambda error: isinstance(error, condition)
        elif not callable(condition) or isinstance(condition, type):
            raise TypeError("expected an exception type, a tuple of exception types, or a callable (other than a class)")
        if matches(self):
            return self, None
        parts = [], []
        for error in self.exceptions:
            if isinstance(error, BaseExceptionGroup):
                for part, found in zip(parts, error.split(matches)):
                    if found is not None:
                        part.append(found)
            else:
                parts[not matches(error)].append(error)
        return tuple([self._like(part) if part else None for part in parts])

    def _like(self, exceptions):
        group = self.derive(exceptions)
        if not isinstance(group, BaseExceptionGroup):
            raise TypeError("derive must return an instance of BaseExceptionGroup")
        group.__traceback__ = self.__traceback__
        group.__cause__ = self.__cause__
        group.__context__ = self.__context__
        group.__suppress_context__ = self.__suppress_context__
        if hasattr(getattr(self, "__notes__", None), "__getitem__"):
            group.__notes__ = list(self.__notes__)
        return group


class ExceptionGroup(BaseExceptionGroup, Exception):
    __module__ = "builtins"


class Handling:
    """The state of a try statement with except* clauses while its handlers run."""

    def __init__(self, error):
        self._is_group = isinstance(error, BaseExceptionGroup)
        self._all = self._rest = error if self._is_group else BaseExceptionGroup("", (error,))
        self._error = error
        self._picked = None
        self._again = []                 # the exceptions that a handler re-raised unchanged
        self._new = []

    def choose(self, types):
        if not _are_kinds(types, BaseException, all):
            raise TypeError("catching classes that do not inherit from BaseException is not allowed")
        if _are_kinds(types, BaseExceptionGroup, any):
            raise TypeError("catching ExceptionGroups with except* is not allowed. Use except instead.")
        self._picked, rest = (None, None) if self._rest is None else self._rest.split(types)
        if self._picked is not None:
            self._picked, self._rest = self._picked if self._is_group else self._all, rest

    def pick(self):
        if self._picked is not None:
            self._depth = _depth(self._picked) + 1
            _pass_on(self._picked)

    def add(self, error):
        # A bare `raise` adds nothing to the traceback. `raise group` does, and counts as a new exception.
        is_again = self._is_group and error is self._picked and _depth(error) == self._depth
        (self._again if is_again else self._new).append(error)

    def finish(self):
        errors = self._new
        if kept := {id(error) for error in _leaves([*self._again, self._rest])}:
            is_whole = all([id(error) in kept for error in _leaves([self._all])])
            errors.append(self._error if is_whole else self._all.subgroup(lambda error: id(error) in kept))
        if errors:
            _pass_on(errors[0] if len(errors) == 1 else BaseExceptionGroup("", errors))


def _are_kinds(types, base, how_many):
    return how_many([isinstance(one, type) and issubclass(one, base) for one in (types if type(types) is tuple else [types])])


def _depth(error):
    return len(calls(error.__traceback__)) if error.__traceback__ else 0


def _pass_on(error):
    """Raises the error without making the group being handled its context."""
    context = error.__context__
    try:
        raise error
    finally:
        error.__context__ = context


def _leaves(errors):
    found = []
    for error in errors:
        if isinstance(error, BaseExceptionGroup):
            found.extend(_leaves(error.exceptions))
        elif error is not None:
            found.append(error)
    return found
