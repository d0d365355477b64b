# A notebook: runs cells of code in one namespace, and gives them the tools of its node. NotebookCode.cs
# has the program around it. A cell can reach and change all of this, so the node trusts none of it.
# Iridium.Runtime/Programs/CellLog.cs records cells and calls of tools.
import builtins
import sys
from _host import ask, ask_async
from _iridium_tasks import CancelledError, checkpoint
from _json import dumps, loads
from _sys import write
from time import time

_MAX_PRINTED = 1_000_000                       # characters after which a cell is aborted
_MAX_KEPT = 100                                # names, outputs of aborted cells, and calls that were not awaited
_MAX_STORED = 4000                             # characters of an error's message, and of such an output
_MAX_PREVIEW = 300                             # characters of a tool call's arguments

_MODULES = "asyncio", "json", "math", "re"
_TOOL_MODULES = "functions", "host", "tools"
_ERRORS = "HostError", "HostFailure", "HostOutcomeUnknown", "HostRejected", "HostTimeout"
_TYPES = {str: "string", int: "integer", float: "number", bool: "boolean", list: "array", dict: "object", type(None): "null"}
_TYPE_NAMES = {name: "None" if name == "null" else kind.__name__ for kind, name in _TYPES.items()}
_UNKNOWN = object()                            # an argument whose value is not known before the cell runs

_ADVICE = {
    "CancelledError": "The cell was cancelled. Do not run it again unless you are asked to.",
    "EOFError": "A cell has no input. Ask the user in your reply instead.",
    "HostFailure": "The tool failed. Check whether it took effect before you try it again.",
    "HostOutcomeUnknown": "Do not repeat the call before you have checked whether it took effect.",
    "HostRejected": "The call was not approved, and did not run. Do not repeat it; tell the user.",
    "HostTimeout": "Do not repeat the call before you have checked whether it took effect.",
    "ModuleNotFoundError": "Packages cannot be installed, and there is no network. Use the tools, and standard modules such as "
                           "csv, statistics, collections and datetime.",
    "OutputLimitExceeded": "Keep large data in variables, and print only a summary.",
    "SyntaxError": "Correct the code, and run it again. A cell is plain Python, without `!` or `%` commands.",
}
_DEFAULT_ADVICE = "Variables keep the values that the cell gave them. Correct the code, and run only what is left to do."
_NOT_RUN = "Nothing has run. Correct the cell, and run it again."


class OutputLimitExceeded(BaseException):
    __module__ = "builtins"


def _cut(text, limit):
    """Leaves out the middle of a long text, and replaces what is not Unicode."""
    if len(text) > limit:
        text = f"{text[:limit // 2]}\n[... {len(text) - limit // 2 * 2:,} characters left out ...]\n{text[-(limit // 2):]}"
    return text if text.isascii() else text.encode("utf-8", "replace").decode()


def _preview(text):
    return _cut(text if len(text) <= _MAX_PREVIEW else text[:_MAX_PREVIEW] + "...", 2 * _MAX_PREVIEW)


def _fold(name):
    return name.replace("_", "").lower()


def _suggest(name, candidates):
    from difflib import get_close_matches
    near = [one for one in candidates if _fold(one) == _fold(name)] or get_close_matches(name, list(candidates), 1)
    return f". Did you mean: {near[0]!r}?" if near else ""


class _Output(sys._Output):
    """Keeps the start and the end of what is printed. The start also goes to the program's output, which clients follow."""

    def __init__(self, limit):
        super().__init__("<stdout>", self._add)
        self._half = limit // 2
        self.clear()

    def clear(self):
        self._start, self._end, self._end_length, self._length, self._counted = [], [], 0, 0, 0

    def _add(self, text):
        # One large value is merely cut. Only printing that goes on aborts the cell.
        self._counted += min(len(text), self._half)
        if self._counted > _MAX_PRINTED:
            raise OutputLimitExceeded(f"the cell was aborted, because it printed more than {_MAX_PRINTED:,} characters")
        before, self._length = self._length, self._length + len(text)
        if before < 2 * self._half:
            self._start.append(text[:2 * self._half - before])
            write(self._start[-1])
            text = text[2 * self._half - before:]
        if text:
            self._end.append(text[-self._half:])
            self._end_length += len(self._end[-1])
            if self._end_length > 2 * self._half:
                self._end, self._end_length = ["".join(self._end)[-self._half:]], self._half

    def text(self):
        text, half = "".join(self._start + self._end), self._half
        if self._end:
            text = f"{text[:half]}\n[... {self._length - 2 * half:,} characters left out ...]\n{text[-half:]}"
        return _cut(text, len(text))


def _to_plain(value):
    """Converts what JSON lacks, for the arguments of a tool."""
    kind = type(value)
    if kind is _DeferredCall:
        return value._force()
    if hasattr(value, "isoformat"):
        return value.isoformat()
    if hasattr(value, "__dataclass_fields__"):
        return {name: getattr(value, name) for name in value.__dataclass_fields__}
    if hasattr(kind, "__members__"):
        return value.value
    if kind.__name__ in ("Decimal", "Fraction"):
        if kind(repr(float(value))) != value:
            raise ValueError(f"a tool takes numbers as floats, which would round {value}; pass float(...) or str(...) of it")
        return float(value)
    if kind.__name__ in ("UUID", "PosixPath", "PurePosixPath"):
        return str(value)
    if hasattr(value, "__iter__") and not isinstance(value, (bytes, bytearray)):
        return list(value)
    raise TypeError(f"a tool takes what JSON can represent, not {kind.__name__}")


def _fits(value, types):
    kind = _TYPES[type(value)]
    is_whole = kind == "integer" or kind == "number" and value == int(value)
    return not types or kind in types or is_whole and ("integer" in types or "number" in types)


class Tool:
    __module__ = "builtins"

    def __init__(self, notebook, description):
        self._notebook = notebook
        self._order = []                       # the key that each position has always meant, or None
        self.__name__ = self.__qualname__ = description["name"]

    def _update(self, description):
        """A function from an earlier cell may pass arguments in an earlier order, so a position that has changed is closed."""
        self._description = description        # see ToolModule.cs
        for index, parameter in enumerate(description["parameters"]):
            key = parameter["key"]
            if index == len(self._order):
                self._order.append(key)
            self._order[index] = key if self._order[index] in (key, *parameter["former_keys"]) else None

    def __repr__(self):
        return f"<tool {self._description['signature']}>"

    def __call__(self, /, *args, **kwargs):
        arguments = self._bind(args, kwargs)
        with _Attempt(self):
            return ask("_tools.call", self._description["id"], arguments)

    def _defer(self, /, *args, **kwargs):
        return _DeferredCall(self, self._bind(args, kwargs))

    def _mistake(self, text, kind=TypeError):
        return kind(f"{self.__name__}() {text}. Its signature is {self._description['signature']}")

    def _bind(self, args, kwargs):
        """Checks the arguments, and returns them as a JSON object."""
        parameters, given = self._description["parameters"], {}
        if len(args) > len(parameters):
            raise self._mistake(f"takes {len(parameters)} argument{'s' * (len(parameters) != 1)} but {len(args)} were given")
        if None in self._order[:len(args)]:
            raise self._mistake("has changed the order of its parameters since this notebook first used it, so pass them by keyword")
        for parameter, value in zip(parameters, args):
            given[parameter["key"]] = value
        for name, value in kwargs.items():
            key = self._key_of(name)
            if key in given:
                raise self._mistake(f"got multiple values for argument {name!r}")
            given[key] = value
        plain = {key: value if value is _UNKNOWN else loads(dumps(value, default=_to_plain, allow_nan=False))
                 for key, value in given.items()}
        for parameter in parameters:
            self._check(parameter, plain)
        return dumps({key: value for key, value in plain.items() if value is not _UNKNOWN})

    def _key_of(self, name):
        """Accepts customer_id for customerId, because models write Python's names."""
        parameters = self._description["parameters"]
        found = [one for one in parameters if name in (one["name"], one["key"])] or [
            one for one in parameters if _fold(name) in map(_fold, [one["name"], *one["former_keys"]])]
        if found:
            return found[0]["key"]
        if self._description["takes_others"]:
            return name
        raise self._mistake(f"got an unexpected keyword argument {name!r}")

    def _check(self, parameter, arguments):
        name, key, types, choices = parameter["name"], parameter["key"], parameter["types"], parameter["choices"]
        if key not in arguments:
            if parameter["is_required"]:
                raise self._mistake(f"missing required argument {name!r}")
            return
        value = arguments[key]
        if value is _UNKNOWN:
            return
        if value is None and not parameter["is_required"] and "null" not in types:
            del arguments[key]
        elif not _fits(value, types):
            expected = " or ".join([_TYPE_NAMES.get(kind, kind) for kind in types])
            raise self._mistake(f"argument {name!r} must be {expected}, not {_TYPE_NAMES[_TYPES[type(value)]]}")
        elif choices and value is not None and value not in choices:
            same = [one for one in choices if isinstance(one, str) and _fold(one) == _fold(str(value))]
            if len(same) != 1:
                raise self._mistake(f"argument {name!r} cannot be {_preview(repr(value))}", ValueError)
            arguments[key] = same[0]
        elif type(value) is float and types and "number" not in types:
            arguments[key] = int(value)


class _Attempt:
    """Surrounds one call of a tool."""

    def __init__(self, tool):
        self._name = tool.__name__

    def __enter__(self):
        checkpoint()                           # a limit must not undo what the cell has done before a call that has left the program

    def __exit__(self, kind, error, traceback):
        if isinstance(error, Exception) and (message := str(error)).startswith("call()"):
            error.args = (self._name + message.removeprefix("call"),)


class _DeferredCall:
    """A coroutine that calls a tool. If the cell uses it as the result instead, the call runs then."""

    __module__ = "builtins"

    def __init__(self, tool, arguments):
        self._tool, self._arguments, self._results, self._coroutine = tool, arguments, [], None
        tool._notebook._unstarted[self] = None

    def _claim(self):
        self._tool._notebook._unstarted.pop(self, None)

    async def _run(self):
        self._claim()
        if not self._results:
            with _Attempt(self._tool):
                self._results.append(await ask_async("_tools.call", self._tool._description["id"], self._arguments))
        return self._results[0]

    def _force(self):
        if not self._results:
            if self._coroutine is not None:
                raise RuntimeError(f"{self._tool.__name__}() has been started, and has no result; use the value of its `await`")
            self._claim()
            with _Attempt(self._tool):
                self._results.append(ask("_tools.call", self._tool._description["id"], self._arguments))
        return self._results[0]

    def _started(self):
        if self._coroutine is None or self._results and self._coroutine.cr_frame is None:
            self._coroutine = self._run()
        return self._coroutine

    def __await__(self): return self._started().__await__()
    def send(self, value): return self._started().send(value)
    def throw(self, *error): return self._started().throw(*error)
    def close(self): self._claim()
    def __getitem__(self, key): return self._force()[key]
    def __iter__(self): return iter(self._force())
    def __repr__(self): return repr(self._results[0]) if self._results else f"<coroutine {self._tool.__name__}(), not awaited>"

    def __getattr__(self, name):
        if name.startswith(("_", "cr_")):
            raise AttributeError(name)
        return getattr(self._force(), name)


# The compiler calls the next two functions through the prelude; see CellAnalysis.cs.

def deferred(callee):
    return callee._defer if type(callee) is Tool else callee


def awaitable(value):
    if type(value) is _DeferredCall:
        value._claim()
    return value if hasattr(type(value), "__await__") or type(value).__name__ == "generator" else _ready(value)


async def _ready(value):
    return value


def _accepting_results(function):
    def wrapper(*args, **kwargs):
        return function(awaitable(args[0]), *args[1:], **kwargs) if args else function(**kwargs)
    return wrapper


def _import_asyncio():
    """The result of a tool that has run can be passed wherever a coroutine can."""
    import asyncio
    if not hasattr(asyncio, "_accepts_results"):
        asyncio._accepts_results = True
        for name in "create_task", "ensure_future", "run", "wait_for":
            setattr(asyncio, name, _accepting_results(getattr(asyncio, name)))
    return asyncio


def _all_tasks():
    return sys.modules["asyncio"].all_tasks() if "asyncio" in sys.modules else set()


def _search_tools(query=""):
    """Prints the signatures and descriptions of the tools that match some words."""
    print(ask("_tools.search", str(query)))


def _help(subject=None):
    if subject is None or type(subject) in (Tool, str):
        _search_tools(getattr(subject, "__name__", subject or ""))
    else:
        print(getattr(subject, "__doc__", None) or f"{subject!r} has no documentation here; dir() lists its attributes.")


def _without_wrapping(code):
    """Removes a Markdown fence around the code, and an indentation that all of it has. Lines keep their numbers."""
    lines = code.rstrip().split("\n")
    first = next((index for index, line in enumerate(lines) if line.strip()), 0)
    if lines[first].lstrip().startswith("```") and lines[-1].strip() == "```":
        lines[first] = lines[-1] = ""
        code = "\n".join(lines)
    if next((line for line in lines if line.strip() and line.lstrip()[0] != "#"), "x")[0] in " \t":
        from textwrap import dedent
        return dedent(code)
    return code


class _ToolModules:
    """Models import their tools from a module whose name they guess. It is asked only if there is no such module."""

    def __init__(self, notebook):
        self._notebook = notebook

    def find_spec(self, name, path, target):
        if name in _TOOL_MODULES:
            from importlib.machinery import ModuleSpec
            return ModuleSpec(name, self)

    def exec_module(self, module):
        module.__getattr__ = self._find

    def _find(self, name):
        if not name.startswith("__"):
            self._notebook._look_up([name])
        if name not in self._notebook._tools:
            raise AttributeError(f"there is no tool {name!r}; search_tools() lists the tools")
        return self._notebook._tools[name]


class _MainModule:
    """Lets pickle and `import __main__` find what the cells have defined."""

    __slots__ = "_variables",

    def __init__(self, variables):
        self._variables = variables

    @property
    def __dict__(self):
        return self._variables

    def __getattr__(self, name):
        if name not in self._variables:
            raise AttributeError(f"module '__main__' has no attribute {name!r}")
        return self._variables[name]


def _display(*values):
    for value in values:
        print(repr(value))


_FUNCTIONS = {"display": _display, "help": _help, "search_tools": _search_tools}


def _is_built_in(name):
    return name.startswith("__") or name.endswith("ExceptionGroup") or hasattr(builtins, name)


def _describe(error, place=None):
    """Returns the error of a reply. A place is given for a mistake that was found before the cell ran."""
    import traceback
    name = type(error).__name__
    try:
        message = str(error)
    except Exception:
        message = "<exception str() failed>"
    if place is None:
        text = "".join(traceback.format_exception(error))
        advice = _ADVICE.get(name, _DEFAULT_ADVICE)
    else:
        text, advice = place + "".join(traceback.format_exception_only(error)), _NOT_RUN
    return {"type": _preview(name), "message": _cut(message, _MAX_STORED), "traceback": _cut(text, 2 * _MAX_STORED) + advice}


class Notebook:
    def __init__(self, max_output, idle_seconds):
        self.variables = {"__name__": "__main__"}
        self._max_output, self._idle_seconds = max_output, idle_seconds
        self._output = _Output(max_output)
        self._used_at = time()
        self._number = 0                       # of the latest cell
        self._key = None                       # of that cell, until it has returned
        self._aborted = {}                     # what the cells that never returned have printed, by their keys
        self._tools = {}                       # those that cells have used, by name
        self._unresolved = {}                  # names that functions read, and that a later tool may get
        self._outages = ""                     # which servers' tools the latest look-up has lacked, and why
        self._declared = set()                 # variables that functions can create; "*" stands for any
        self._unstarted = {}
        sys.meta_path.append(_ToolModules(self))
        sys.modules["__main__"] = _MainModule(self.variables)

    def idle_seconds_left(self):
        return self._used_at + self._idle_seconds - time()

    def outputs(self):
        """What the cells that have returned no reply have printed, by their keys: one that waits, and those that were aborted."""
        return self._aborted | ({} if self._key is None else {self._key: self._output.text()})

    def run(self, code, key):
        if self._key is not None:
            self._aborted = dict([*self._aborted.items(), (self._key, _cut(self._output.text(), _MAX_STORED))][-_MAX_KEPT:])
        self._number += 1
        self._key, self._unstarted, self._used_at = key, {}, time()
        self._output.clear()
        sys.stdout = sys.stderr = self._output
        checkpoint()
        try:
            value, error = self._evaluate_or_cancel(_without_wrapping(code), f"<cell {self._number}>")
        except MemoryError:
            raise                              # it counts as the limit, so the cell is undone and later ones have room
        except BaseException as failure:
            has_exited = isinstance(failure, SystemExit) and not failure.code
            value, error = None, None if has_exited else _describe(failure)
        return self._finish(value, error)

    def _evaluate_or_cancel(self, code, file):
        """Lets the tasks of a cancelled cell clean up. The node aborts the cell if they wait again."""
        try:
            try:
                result = self._evaluate(code, file)
            except (CancelledError, MemoryError):
                raise
            except BaseException:
                self._check_cancellation()
                raise
            self._check_cancellation()
            return result
        except CancelledError:
            while tasks := self._cancel_tasks():
                _import_asyncio().get_event_loop().run_until_complete(_import_asyncio().wait(tasks))
            raise

    def _check_cancellation(self):
        """A cell that has caught its cancellation, or has not got it yet, must say why its tasks end. Any host call finds that out."""
        if _all_tasks():
            self._look_up([])

    def _cancel_tasks(self):
        tasks = _all_tasks()
        for task in tasks:
            task.cancel()
        return tasks

    def _evaluate(self, code, file):
        """Returns the text of the cell's value, and the error that kept it from running."""
        _release_code()
        # names: pairs of a global name that the cell reads, and the line on which it must exist, or 0.
        # calls: the callee's name, the line, and for each argument its keyword and [its constant value] or None.
        compiled, (names, calls, declared, is_reflective) = _compile_cell(code, file)
        self._declared.update(declared)
        tool_names = self._provide([name for name, _ in names], is_reflective)
        checkpoint()                           # asking for the tools is no effect that keeps a limit from undoing the cell
        line, mistake = self._find_mistake([] if is_reflective else names, calls, tool_names)
        if mistake is not None:
            return None, _describe(mistake, f'  File "{file}", line {line}\n    {(code.split("\n") + [""] * line)[line - 1].strip()}\n')
        if "asyncio" in code or "await" in code:
            _import_asyncio()
        value = _top_level_function(compiled)(self.variables, self.variables)
        # The first coroutine can be the cell itself, and the second its last expression.
        for _ in range(2):
            if type(value).__name__ == "coroutine":
                value = _import_asyncio().get_event_loop().run_until_complete(value)
        if value is None:
            return None, None
        self.variables["_"] = value
        return _cut(repr(value), self._max_output), None

    def _provide(self, names, wants_all):
        """Defines the names that need no import. Returns the names of all tools, if some name is still missing."""
        variables = self.variables
        for name in names:
            if name in variables:
                continue
            if name in _MODULES:
                variables[name] = __import__(name)
            elif name in _ERRORS:
                import iridium
                variables[name] = getattr(iridium, name)
            elif name in _FUNCTIONS:
                variables[name] = _FUNCTIONS[name]
        missing = [name for name in dict.fromkeys([*names, *self._unresolved]) if name not in variables and not _is_built_in(name)]
        if not (missing or wants_all or any([name in self._tools for name in names])):
            return []
        found, tool_names = self._look_up(None if wants_all else [*missing, *self._tools])
        for name in found:
            variables.setdefault(name, self._tools[name])
        self._unresolved = dict.fromkeys([name for name in missing if name not in variables][:_MAX_KEPT])
        return tool_names

    def _look_up(self, names):
        """Asks the node for the current tools of some names, or for all. The journal records its reply."""
        reply = ask("_tools.find", names)
        self._outages = reply.get("outages", "")
        for description in reply["tools"]:
            self._tools.setdefault(description["name"], Tool(self, description))._update(description)
        return [description["name"] for description in reply["tools"]], reply["names"]

    def _find_mistake(self, names, calls, tool_names):
        variables = self.variables
        for name, line in [] if "*" in self._declared else names:
            if line and name not in variables and name not in self._declared and not _is_built_in(name):
                self._unresolved.pop(name, None)
                return line, NameError(f"name {name!r} is not defined{self._hint(name, tool_names)}{self._outages}", name=name)
        for name, line, arguments in calls:
            callee = variables.get(name)
            if name in self._tools and name in variables and not callable(callee):
                return line, TypeError(f"the variable {name!r} hides the tool of that name; run `del {name}` in a cell of its own")
            if type(callee) is Tool:
                values = [(keyword, constant[0] if constant else _UNKNOWN) for keyword, constant in arguments]
                try:
                    callee._bind([value for keyword, value in values if not keyword], dict([pair for pair in values if pair[0]]))
                except (TypeError, ValueError) as mistake:
                    return line, mistake
        return 0, None

    def _hint(self, name, tool_names):
        import _sys
        if name in ("true", "false", "null"):
            return f". Did you mean: {'None' if name == 'null' else name.title()!r}?"
        if _sys.can_import(name):
            return f". Did you forget to import {name!r}?"
        known = [*tool_names, *list(self.variables)[-_MAX_KEPT:], *[one for one in dir(builtins) if one[0] == name[0]]]
        return _suggest(name, known) or ". Define or import it; search_tools() lists the tools."

    def _end_tasks(self):
        """Lets the tasks that are left run their `finally` blocks. After the cell, the node drops those that still wait."""
        if tasks := self._cancel_tasks():
            asyncio = _import_asyncio()
            asyncio.get_event_loop().run_until_complete(asyncio.sleep(0))
        return len(tasks)

    def _finish(self, value, error):
        unstarted = [{"tool": call._tool.__name__, "arguments": _preview(call._arguments)} for call in list(self._unstarted)[:_MAX_KEPT]]
        left = self._end_tasks()
        output = self._output.text()
        if left and error is None:
            output += f"[Cancelled {left} unfinished task{'s' * (left != 1)}. Tasks end with their cell, so await them there.]\n"
        self._output.clear()
        self._key, self._unstarted, self._used_at = None, {}, time()
        return {"output": output, "value": value, "error": error, "notAwaited": unstarted}
