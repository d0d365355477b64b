# Carries a call from a program that a test has started to a fake in the test's own machine; see TestFakes.cs.
from _host import ask, imported

_HTTP = "iridium.http"


def call(module, name, arguments, named):
    """Runs in the program."""
    if module == _HTTP:
        arguments = _pack_request(*arguments)
    is_awaited, kind, outcome = ask("_fakes.call", module, name, arguments, named)
    return _unpack_later(kind, outcome) if is_awaited else _unpack(kind, outcome)


def serve():
    """Runs in the test, in place of the reply that the test waits for, and returns that reply."""
    while True:
        module, name, arguments, named = ask("iridium.testing.fake_call")
        is_awaited = False
        try:
            if module == _HTTP:
                arguments = [_unpack_request(*arguments)]
            result = getattr(imported(module), name)(*arguments, **named)
            is_awaited = type(result).__name__ == "coroutine"
            outcome = _pack(_finish(result, name) if is_awaited else result)
        except BaseException as error:
            outcome = _pack_error(error)
        reply = ask("_fakes.served", is_awaited, *outcome)
        if reply is not serve:
            return reply


def _finish(coroutine, name):
    try:
        while coroutine.send(None) is None:
            pass
    except StopIteration as end:
        return end.value
    coroutine.close()
    raise RuntimeError(f"the fake of {name}() cannot wait for a task or a timer when another program calls it")


def _pack(result):
    if isinstance(result, getattr(imported(_HTTP), "Response", ())):
        fields = {"headers": dict(result.headers), "content": result.content, "url": str(result.url), "reason": result.reason}
        return "response", (int(result.status_code), fields, result._encoding)
    # A Mock without a return_value returns another Mock, which cannot be copied.
    is_mock = any([module == "unittest.mock" for module, _ in _classes_of(result)])
    return "value", None if is_mock else result


def _pack_error(error):
    # An exception must arrive even if it refers to something that cannot be copied.
    fields = {name: _pack(value) for name, value in vars(error).items() if _is_plain(value) or _pack(value)[0] == "response"}
    return "error", (_classes_of(error), error.args if _is_plain(error.args) else (str(error),), fields)


def _is_plain(value, depth=10):
    if type(value) in (list, tuple, dict) and depth:
        return all([_is_plain(item, depth - 1) for item in (value.items() if type(value) is dict else value)])
    return value is None or type(value) in (bool, int, float, str, bytes)


def _unpack(kind, outcome):
    if kind == "response":
        status, fields, encoding = outcome
        response = imported(_HTTP).Response(status, **fields)
        response._encoding = encoding
        return response
    if kind == "error":
        classes, arguments, fields = outcome
        known = _nearest(classes)
        error = known.__new__(known, *arguments)
        error.args = arguments
        for name, packed in fields.items():
            setattr(error, name, _unpack(*packed))
        raise error
    return outcome


async def _unpack_later(kind, outcome):
    return _unpack(kind, outcome)


def _pack_request(request):
    """Each library has its own classes, and a fake may use what they add, such as `url.path` of httpx."""
    _, url, headers, content, *_ = request._arguments()
    fields = {name: value for name, value in vars(request).items() if _is_plain(value)}
    if hasattr(request, "body"):
        fields.setdefault("body", content)
    return _classes_of(request), fields, {"url": (_classes_of(request.url), url), "headers": (_classes_of(request.headers), headers)}


def _unpack_request(classes, fields, parts):
    request = object.__new__(_nearest(classes))
    request.__dict__.update(fields)
    for name, (kinds, value) in parts.items():
        setattr(request, name, _nearest(kinds)(value))
    return request


def _classes_of(value):
    return [(kind.__module__, kind.__name__) for kind in type(value).__mro__]


def _nearest(classes):
    """A class that the test defines does not exist in the program, but one of its bases does."""
    for module, name in classes:
        if isinstance(kind := getattr(imported(module), name, None), type):
            return kind
