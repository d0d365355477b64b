# Mock objects and patch(). Each mock has a class of its own, which holds its special methods and properties.
from functools import wraps as _wraps
from importlib import import_module as _import_module
from inspect import isawaitable as _isawaitable, iscoroutinefunction as _is_async, signature as _signature

__all__ = ["ANY", "AsyncMock", "DEFAULT", "MagicMock", "Mock", "NonCallableMagicMock", "NonCallableMock", "PropertyMock",
           "call", "create_autospec", "mock_open", "patch", "seal", "sentinel"]


class _Named:
    def __init__(self, name): self.name = name
    def __repr__(self): return f"sentinel.{self.name}"
    def __reduce__(self): return f"sentinel.{self.name}"


class _Sentinels:
    def __getattr__(self, name):
        if name.startswith("__"):
            raise AttributeError(name)
        setattr(self, name, made := _Named(name))
        return made


class _Any:
    def __eq__(self, other): return True
    def __ne__(self, other): return False
    def __repr__(self): return "<ANY>"


sentinel, ANY = _Sentinels(), _Any()
DEFAULT = sentinel.DEFAULT
_DELETED = sentinel.DELETED


def _join(name, rest):
    return f"{name}.{rest}" if name and rest and rest[0] != "(" else name + rest


def _describe(name, args, kwargs):
    return f"{name}({', '.join([*map(repr, args), *[f'{key}={value!r}' for key, value in kwargs.items()]])})"


def _parts(record):
    """Returns the name, or None, and the arguments of a call or of a tuple that stands for one."""
    name, args, kwargs = None, (), {}
    for part in record:
        if isinstance(part, str):
            name = part
        elif isinstance(part, tuple):
            args = part
        else:
            kwargs = part
    return name, args, kwargs


class _Call(tuple):
    """(args, kwargs) or (name, args, kwargs)."""

    args = property(lambda self: self[-2])
    kwargs = property(lambda self: self[-1])
    _before = ()

    def __eq__(self, other):
        if not isinstance(other, (tuple, list)):
            return NotImplemented
        name, other_name = _parts(self)[0], _parts(other)[0]
        return (name is None or other_name is None or name == other_name) and _parts(other)[1:] == _parts(self)[1:]

    def __ne__(self, other): return not self == other
    def __repr__(self): return _describe(_join("call", _parts(self)[0] or ""), self.args, self.kwargs)
    def __call__(self, /, *args, **kwargs): return self._result()(*args, **kwargs)
    def _result(self): return _Path(f"{_parts(self)[0] or ''}()", self.call_list())
    def call_list(self): return _Calls([*self._before, self])

    def __getattr__(self, name):
        if name.startswith("_"):
            raise AttributeError(name)
        return getattr(self._result(), name)


class _Path:
    """The part of an expression such as call.a().b that comes before its last arguments."""

    def __init__(self, path, before=()):
        self._path, self._before = path, before

    def __getattr__(self, name): return _Path(_join(self._path, name), self._before)
    def __repr__(self): return _join("call", self._path)

    def __call__(self, /, *args, **kwargs):
        made = _Call((self._path, args, kwargs))
        made._before = self._before
        return made


call = _Path("")


class _Calls(list):
    def __contains__(self, wanted):
        if not isinstance(wanted, list):
            return any(one == wanted for one in self)
        return any(self[start:start + len(wanted)] == wanted for start in range(len(self) - len(wanted) + 1))


def _is_special(name):
    return name.startswith("__") and name.endswith("__")


def _is_exception(value):
    return isinstance(value, BaseException) or isinstance(value, type) and issubclass(value, BaseException)


class NonCallableMock:
    def __new__(cls, /, *args, **kwargs):
        return object.__new__(type(cls.__name__, (cls,), {"__doc__": cls.__doc__}))

    def __init__(self, /, spec=None, wraps=None, name=None, spec_set=None, *, unsafe=False, **kwargs):
        vars(self).update(_mock_name=name, _mock_parent=None, _mock_step="", _mock_children={}, _mock_wraps=wraps,
                          _mock_unsafe=unsafe, _mock_sealed=False, _mock_result=DEFAULT, _mock_effect=None,
                          _mock_is_auto=False, _mock_signature=None)
        self._mock_forget()
        self.mock_add_spec(spec if spec_set is None else spec_set, spec_set is not None)
        self.configure_mock(**kwargs)

    def _mock_forget(self):
        vars(self).update(called=False, call_count=0, call_args=None, call_args_list=_Calls(), mock_calls=_Calls(),
                          method_calls=_Calls())

    def mock_add_spec(self, spec, spec_set=False):
        is_names = spec is None or type(spec) in (list, tuple)
        kind = None if is_names else spec if isinstance(spec, type) else type(spec)
        vars(self).update(_mock_spec=None if is_names else spec, _mock_class=kind, _mock_is_closed=spec_set,
                          _mock_names=spec if is_names else dir(spec))

    def configure_mock(self, /, **kwargs):
        for path, value in sorted(kwargs.items(), key=lambda item: item[0].count(".")):
            *owners, name = path.split(".")
            owner = self
            for part in owners:
                owner = getattr(owner, part)
            setattr(owner, name, value)

    def attach_mock(self, mock, attribute):
        mock._mock_name = mock._mock_parent = None
        setattr(self, attribute, mock)

    def reset_mock(self, visited=None, *, return_value=False, side_effect=False):
        visited = [] if visited is None else visited
        if id(self) in visited:
            return
        visited.append(id(self))
        self._mock_forget()
        if return_value:
            self._mock_result = DEFAULT
        if side_effect:
            self._mock_effect = None
        for child in [*self._mock_children.values(), self._mock_result]:
            if isinstance(child, NonCallableMock):
                child.reset_mock(visited, return_value=return_value, side_effect=side_effect)

    @property
    def __class__(self):
        return self._mock_class or type(self)

    @property
    def return_value(self):
        if self._mock_result is DEFAULT and self._mock_wraps is None:
            self._mock_result = self._mock_make("()")
        return self._mock_result

    @return_value.setter
    def return_value(self, value):
        self._mock_adopt(value, "()")
        self._mock_result = value

    @property
    def side_effect(self):
        return self._mock_effect

    @side_effect.setter
    def side_effect(self, effect):
        self._mock_effect = effect if effect is None or callable(effect) or _is_exception(effect) else iter(effect)

    def _get_child_mock(self, /, **kwargs):
        kind = type(self).__base__
        if not issubclass(kind, Mock):
            kind = MagicMock if issubclass(kind, NonCallableMagicMock) else Mock
        return kind(**kwargs)

    def _mock_make(self, step):
        if self._mock_sealed:
            raise AttributeError(_join(self._mock_path(), step))
        model = None if step == "()" else getattr(self._mock_spec, step, None)
        if self._mock_is_auto and model is not None:
            is_method = isinstance(self._mock_spec, type) and type(model).__name__ == "function" and not any(
                isinstance(vars(base).get(step), staticmethod) for base in self._mock_spec.__mro__)
            child = create_autospec(model.__get__(self) if is_method else model, self._mock_is_closed)
        elif _is_async(model) or step in ("__aenter__", "__aexit__", "__anext__"):
            child = AsyncMock()
        elif isinstance(self, AsyncMock) and (_is_special(step) or model is not None):
            child = MagicMock()
        else:
            is_wrapped = self._mock_wraps is not None and step != "()" and not _is_special(step)
            child = self._get_child_mock(wraps=getattr(self._mock_wraps, step) if is_wrapped else None)
        self._mock_adopt(child, step)
        return child

    def _mock_adopt(self, child, step):
        """A mock without a name or a parent reports its calls to this one, unless that would make a cycle."""
        if not isinstance(child, NonCallableMock) or child._mock_name or child._mock_parent is not None:
            return False
        ancestor = self
        while ancestor is not None and ancestor is not child:
            ancestor = ancestor._mock_parent
        if ancestor is None:
            child._mock_parent, child._mock_step = self, step
        return ancestor is None

    def _mock_path(self):
        if self._mock_parent is None:
            return self._mock_name or "mock"
        return _join(self._mock_parent._mock_path(), self._mock_step)

    def __getattr__(self, name):
        if name.startswith("_mock_") or self._mock_children.get(name) is _DELETED:
            raise AttributeError(name)
        if name not in self._mock_children:
            if self._mock_names is not None and name not in self._mock_names:
                raise AttributeError(f"Mock object has no attribute {name!r}")
            if _is_special(name):
                raise AttributeError(name)
            is_typo = name.startswith(("assert", "assret", "asert", "aseert", "assrt")) or hasattr(Mock, f"assert_{name}")
            if is_typo and not self._mock_unsafe and self._mock_names is None:
                raise AttributeError(f"{name!r} is not a valid assertion. Use a spec for the mock if {name!r} is meant to be an attribute.")
            self._mock_children[name] = self._mock_make(name)
        return self._mock_children[name]

    def __setattr__(self, name, value):
        if name.startswith("_mock_") or name in ("return_value", "side_effect"):
            return object.__setattr__(self, name, value)
        is_known = self._mock_names is None or name in self._mock_names or name in vars(self)
        if not is_known and (self._mock_is_closed or name in _SPECIAL):
            raise AttributeError(f"Mock object has no attribute {name!r}")
        if self._mock_sealed and not hasattr(self, name):
            raise AttributeError(f"Cannot set {self._mock_path()}.{name}")
        if name == "__class__":
            self._mock_class = value
            return
        if self._mock_adopt(value, name):
            self._mock_children[name] = value
        if name in _SPECIAL:
            setattr(type(self), name, value)
        else:
            object.__setattr__(self, name, value)

    def __delattr__(self, name):
        if name in _SPECIAL and name in vars(type(self)):
            delattr(type(self), name)
        elif name in vars(self):
            object.__delattr__(self, name)
        elif self._mock_children.get(name) is _DELETED:
            raise AttributeError(name)
        self._mock_children[name] = _DELETED

    def __repr__(self):
        name = "" if self._mock_path() == "mock" else f" name={self._mock_path()!r}"
        spec = f" spec{'_set' * bool(self._mock_is_closed)}={self._mock_class.__name__!r}" if self._mock_class else ""
        return f"<{type(self).__name__}{name}{spec} id='{id(self)}'>"

    def _mock_title(self):
        return self._mock_name or self._mock_step.strip("()") or "mock"

    def _mock_bound(self, record):
        """With a signature, it does not matter whether an argument was passed by name."""
        name, args, kwargs = _parts(record)
        if self._mock_signature is None or name or record is ANY:
            return record
        bound = self._mock_signature.bind(*args, **kwargs)
        return _Call(("", bound.args, bound.kwargs))

    def _mock_expect_count(self, holds, wanted, records, verb="Called"):
        if not holds:
            calls = f"\nCalls: {self.mock_calls!r}." if self.mock_calls and verb == "Called" else ""
            count = f" {verb} {len(records)} times." if wanted != "to have been called" else ""
            raise AssertionError(f"Expected {self._mock_title()!r} {wanted}.{count}{calls}")

    def _mock_expect_last(self, records, args, kwargs, noun="call"):
        if not records or self._mock_bound(records[-1]) != self._mock_bound(_Call((args, kwargs))):
            actual = _describe(self._mock_title(), *records[-1]) if records else "not called."
            raise AssertionError(f"expected {noun} not found.\nExpected: {_describe(self._mock_title(), args, kwargs)}\n  Actual: {actual}")

    def _mock_expect_any(self, records, args, kwargs, noun="call"):
        if self._mock_bound(_Call((args, kwargs))) not in _Calls(map(self._mock_bound, records)):
            raise AssertionError(f"{_describe(self._mock_title(), args, kwargs)} {noun} not found")

    def _mock_expect_all(self, records, calls, any_order, noun="Calls"):
        wanted = [one if one is ANY else self._mock_bound(one) for one in calls]
        left = _Calls(map(self._mock_bound, records))
        missing = [] if any_order or wanted in left else wanted
        for one in wanted if any_order else ():
            if one in left:
                del left[[other == one for other in left].index(True)]
            else:
                missing.append(one)
        if missing:
            raise AssertionError(f"{noun} not found.\nExpected: {list(calls)!r}\n  Actual: {records!r}")

    def assert_called(self): self._mock_expect_count(self.call_count, "to have been called", self.call_args_list)
    def assert_called_once(self): self._mock_expect_count(self.call_count == 1, "to have been called once", self.call_args_list)
    def assert_not_called(self): self._mock_expect_count(not self.call_count, "to not have been called", self.call_args_list)
    def assert_called_with(self, /, *args, **kwargs): self._mock_expect_last(self.call_args_list, args, kwargs)
    def assert_any_call(self, /, *args, **kwargs): self._mock_expect_any(self.call_args_list, args, kwargs)
    def assert_has_calls(self, calls, any_order=False): self._mock_expect_all(self.mock_calls, calls, any_order)

    def assert_called_once_with(self, /, *args, **kwargs):
        self._mock_expect_count(self.call_count == 1, "to be called once", self.call_args_list)
        self.assert_called_with(*args, **kwargs)


class Mock(NonCallableMock):
    def __init__(self, /, spec=None, side_effect=None, return_value=DEFAULT, wraps=None, name=None, spec_set=None, **kwargs):
        super().__init__(spec, wraps, name, spec_set, side_effect=side_effect, return_value=return_value, **kwargs)

    def __call__(self, /, *args, **kwargs):
        self._mock_record(args, kwargs)
        result = self._mock_affect(args, kwargs)
        return self._mock_answer(args, kwargs) if result is DEFAULT else result

    def _mock_record(self, args, kwargs):
        record = _Call((args, kwargs))
        self._mock_bound(record)
        vars(self).update(called=True, call_count=self.call_count + 1, call_args=record)
        self.call_args_list.append(record)
        owner, path = self, ""
        while owner is not None:
            owner.mock_calls.append(_Call((path, args, kwargs)))
            if path and "()" not in path and not any(map(_is_special, path.split("."))):
                owner.method_calls.append(_Call((path, args, kwargs)))
            owner, path = owner._mock_parent, _join(owner._mock_step, path)

    def _mock_affect(self, args, kwargs):
        effect = self._mock_effect
        if callable(effect) and not _is_exception(effect):
            return effect(*args, **kwargs)
        result = DEFAULT if effect is None else effect if _is_exception(effect) else next(effect)
        if _is_exception(result):
            raise result
        return result

    def _mock_answer(self, args, kwargs):
        return self._mock_wraps(*args, **kwargs) if self.return_value is DEFAULT else self.return_value


_OPERATORS = "add sub mul matmul truediv floordiv mod lshift rshift and xor or pow".split()
_RESULTS = {
    "__lt__": NotImplemented, "__gt__": NotImplemented, "__le__": NotImplemented, "__ge__": NotImplemented, "__int__": 1,
    "__contains__": False, "__len__": 0, "__exit__": False, "__aexit__": False, "__complex__": 1j, "__float__": 1.0,
    "__bool__": True, "__index__": 1,
}
_PREPARED = {*_RESULTS, *[f"__{side}{name}__" for name in _OPERATORS for side in ("", "r", "i")], *[f"__{name}__" for name in (
    "getitem setitem delitem iter next enter aenter aiter anext str hash eq ne neg pos abs invert round trunc floor ceil "
    "divmod rdivmod fspath").split()]}
_SPECIAL = _PREPARED | {"__repr__", "__format__", "__dir__", "__reversed__", "__missing__", "__get__", "__set__", "__delete__"}


async def _iterate(items):
    for item in items:
        yield item


class _Special:
    """A special method of a MagicMock. Its mock is made when it is first used."""

    def __init__(self, name):
        self.name = name

    def __get__(self, owner, kind=None):
        if owner is None:
            return self
        method = owner._mock_children[self.name] = owner._mock_make(self.name)
        setattr(type(owner), self.name, method)
        if self.name in _RESULTS:
            method.return_value = _RESULTS[self.name]
        elif self.name in ("__iter__", "__aiter__"):
            method.return_value = ()
            method.side_effect = lambda: (iter if self.name == "__iter__" else _iterate)(method.return_value)
        elif self.name in ("__eq__", "__ne__"):
            method._mock_wraps = lambda other: self.name == "__eq__" if other is owner else NotImplemented
        elif self.name in ("__str__", "__hash__", "__fspath__"):
            method.return_value = id(owner) if self.name == "__hash__" else repr(owner)
        return method


class _Magic:
    def mock_add_spec(self, spec, spec_set=False):
        super().mock_add_spec(spec, spec_set)
        for name in _PREPARED:
            is_wanted = self._mock_names is None or name in self._mock_names
            if is_wanted and name not in vars(type(self)):
                setattr(type(self), name, _Special(name))
            elif not is_wanted and name in vars(type(self)):
                delattr(type(self), name)


class NonCallableMagicMock(_Magic, NonCallableMock):
    pass


class MagicMock(_Magic, Mock):
    pass


class PropertyMock(Mock):
    def _get_child_mock(self, /, **kwargs): return MagicMock(**kwargs)
    def __get__(self, owner, kind=None): return self()
    def __set__(self, owner, value): self(value)


class AsyncMock(_Magic, Mock):
    def _mock_forget(self):
        super()._mock_forget()
        vars(self).update(await_count=0, await_args=None, await_args_list=_Calls())

    def __call__(self, /, *args, **kwargs):
        self._mock_record(args, kwargs)
        return self._mock_await(args, kwargs)

    async def _mock_await(self, args, kwargs):
        vars(self).update(await_count=self.await_count + 1, await_args=_Call((args, kwargs)))
        self.await_args_list.append(self.await_args)
        try:
            result = self._mock_affect(args, kwargs)
        except StopIteration:
            raise StopAsyncIteration from None
        if callable(self._mock_effect) and _isawaitable(result):
            result = await result
        if result is not DEFAULT:
            return result
        result = self._mock_answer(args, kwargs)
        return await result if self.return_value is DEFAULT and _isawaitable(result) else result

    def _mock_expect_awaits(self, holds, wanted): self._mock_expect_count(holds, wanted, self.await_args_list, "Awaited")
    def assert_awaited(self): self._mock_expect_awaits(self.await_count, "to have been awaited")
    def assert_awaited_once(self): self._mock_expect_awaits(self.await_count == 1, "to have been awaited once")
    def assert_not_awaited(self): self._mock_expect_awaits(not self.await_count, "to not have been awaited")
    def assert_awaited_with(self, /, *args, **kwargs): self._mock_expect_last(self.await_args_list, args, kwargs, "await")
    def assert_any_await(self, /, *args, **kwargs): self._mock_expect_any(self.await_args_list, args, kwargs, "await")
    def assert_has_awaits(self, calls, any_order=False): self._mock_expect_all(self.await_args_list, calls, any_order, "Awaits")

    def assert_awaited_once_with(self, /, *args, **kwargs):
        self.assert_awaited_once()
        self.assert_awaited_with(*args, **kwargs)


def create_autospec(spec, spec_set=False, instance=False, **kwargs):
    is_class = isinstance(spec, type)
    is_callable = any("__call__" in vars(base) for base in spec.__mro__) if is_class and instance else callable(spec)
    kind = AsyncMock if _is_async(spec) else MagicMock if is_callable else NonCallableMagicMock
    mock = kind(**{"spec_set" if spec_set else "spec": spec}, name=kwargs.pop("name", None))
    mock._mock_is_auto = True
    if is_callable and not (is_class and instance):
        try:
            mock._mock_signature = _signature(spec)
        except ValueError:                     # some built-in functions have no signature
            pass
    if is_class and not instance:
        mock.return_value = create_autospec(spec, spec_set, instance=True)
    elif type(spec).__name__ == "function":
        mock.__name__ = spec.__name__
        type(mock).__get__ = lambda self, owner, kind=None: self if owner is None else (
            lambda *args, **kwargs: self(owner, *args, **kwargs))
    mock.configure_mock(**kwargs)
    return mock


def seal(mock):
    mock._mock_sealed = True
    for child in [*mock._mock_children.values(), mock._mock_result]:
        if isinstance(child, NonCallableMock) and child._mock_parent is mock:
            seal(child)


def mock_open(mock=None, read_data=""):
    from io import BytesIO, StringIO
    handle = MagicMock()
    handle.__enter__.return_value = handle
    handle.__exit__.side_effect = lambda *details: handle.close() and False
    handle.write.return_value = None

    def rewind(*args, **kwargs):
        data = BytesIO(read_data) if isinstance(read_data, bytes) else StringIO(read_data)
        for name in "read", "readline", "readlines", "__next__":
            getattr(handle, name)._mock_wraps = getattr(data, name)
        handle.__iter__.return_value = data
        return DEFAULT

    rewind()
    mock = MagicMock(name="open") if mock is None else mock
    mock.configure_mock(side_effect=rewind, return_value=handle)
    return mock


def _resolve(target):
    if not isinstance(target, str):
        return target
    path, *names = target.split(".")
    found = _import_module(path)
    for name in names:
        path += f".{name}"
        found = getattr(found, name) if hasattr(found, name) else _import_module(path)
    return found


_started = []


class _Patch:
    """A subclass has _apply(), which returns the value of `with` and the function that undoes the change."""

    _adds_argument = False
    _added_keywords = ()

    def __init__(self):
        self._undoings = []

    def __enter__(self):
        value, undo = self._apply()
        self._undoings.append(undo)
        return value

    def __exit__(self, *details):
        if self._undoings:
            self._undoings.pop()()

    def start(self):
        value = self.__enter__()
        _started.append(self)
        return value

    def stop(self):
        if self in _started:
            _started.remove(self)
            self.__exit__()

    def __call__(self, target):
        if isinstance(target, type):
            for name in dir(target):
                if name.startswith(patch.TEST_PREFIX) and callable(getattr(target, name)):
                    setattr(target, name, self(getattr(target, name)))
            return target
        # The innermost decorator supplies the first argument, so stacked decorators share one wrapper.
        wrapper, function, patches = getattr(target, "_patching", (None, None, ()))
        if wrapper is not target:
            function, patches = target, ()
        return _decorate(function, [*patches, self], target)


def _decorate(function, patches, model):
    from contextlib import ExitStack

    def call_with(stack, args, kwargs):
        for one in patches:
            value = stack.enter_context(one)
            args += (value,) * one._adds_argument
            kwargs.update({name: value[name] for name in one._added_keywords})
        return function(*args, **kwargs)

    def patched(*args, **kwargs):
        with ExitStack() as stack:
            return call_with(stack, args, kwargs)

    async def patched_async(*args, **kwargs):
        with ExitStack() as stack:
            return await call_with(stack, args, kwargs)

    wrapper = _wraps(model)(patched_async if _is_async(function) else patched)
    wrapper._patching = wrapper, function, patches
    wrapper._mock_count = sum(one._adds_argument for one in patches)
    return wrapper


class _AttributePatch(_Patch):
    def __init__(self, target, attribute, new=DEFAULT, spec=None, create=False, spec_set=None, autospec=None,
                 new_callable=None, **kwargs):
        super().__init__()
        if new is not DEFAULT and (new_callable or autospec or kwargs):
            raise TypeError("'new' cannot be combined with options for a mock")
        self._target, self.attribute, self.new, self.create, self.kwargs = target, attribute, new, create, kwargs
        self.spec, self.spec_set, self.autospec, self.new_callable = spec, spec_set, autospec, new_callable
        self._adds_argument = new is DEFAULT

    def _apply(self):
        import builtins
        owner, name = _resolve(self._target), self.attribute
        is_module = isinstance(owner, type(builtins))
        is_own = name in getattr(owner, "__dict__", ())
        before = vars(owner)[name] if is_own else getattr(owner, name, _DELETED)
        if before is _DELETED and not self.create and not (is_module and hasattr(builtins, name)):
            raise AttributeError(f"{owner!r} does not have the attribute {name!r}")
        new = self._make(getattr(owner, name, None)) if self.new is DEFAULT else self.new
        is_unbound = self.autospec and isinstance(before, (staticmethod, classmethod))
        setattr(owner, name, staticmethod(new) if is_unbound else new)

        def undo():
            if not is_own:
                delattr(owner, name)
            if is_own or before is not _DELETED and not hasattr(owner, name):
                setattr(owner, name, before)
        return new, undo

    def _make(self, before):
        if self.autospec:
            spec = before if self.autospec is True else self.autospec
            return create_autospec(spec, bool(self.spec_set), **{"name": self.attribute, **self.kwargs})
        given = {"spec": self.spec, "spec_set": self.spec_set}
        specs = {key: before if spec is True else spec for key, spec in given.items() if spec not in (None, False)}
        kind = self.new_callable or (AsyncMock if _is_async(before) else MagicMock)
        is_mock = isinstance(kind, type) and issubclass(kind, NonCallableMock)
        mock = kind(**({"name": self.attribute} if is_mock else {}) | specs | self.kwargs)
        if is_mock and specs and isinstance(before, type) and "return_value" not in self.kwargs:
            mock.return_value = NonCallableMagicMock(**specs)
        return mock


class _MultiplePatch(_Patch):
    def __init__(self, target, spec=None, create=False, spec_set=None, autospec=None, new_callable=None, **kwargs):
        super().__init__()
        self._parts = [_AttributePatch(target, name, new, spec, create, spec_set, autospec, new_callable)
                       for name, new in kwargs.items()]
        self._added_keywords = [name for name, new in kwargs.items() if new is DEFAULT]

    def _apply(self):
        from contextlib import ExitStack
        with ExitStack() as stack:
            values = {part.attribute: stack.enter_context(part) for part in self._parts}
            return {name: values[name] for name in self._added_keywords}, stack.pop_all().close


class _DictPatch(_Patch):
    def __init__(self, in_dict, values=(), clear=False, **kwargs):
        super().__init__()
        self._target, self.values, self.clear = in_dict, dict(values, **kwargs), clear

    def _apply(self):
        items = _resolve(self._target)
        before = {key: items[key] for key in items}

        def replace(wanted):
            for key in [key for key in items if key not in wanted]:
                del items[key]
            for key, value in wanted.items():
                items[key] = value

        replace(self.values if self.clear else before | self.values)
        return items, lambda: replace(before)


def patch(target, new=DEFAULT, spec=None, create=False, spec_set=None, autospec=None, new_callable=None, **kwargs):
    if not isinstance(target, str) or "." not in target:
        raise TypeError(f"Need a valid target to patch. You supplied: {target!r}")
    return _AttributePatch(*target.rsplit(".", 1), new, spec, create, spec_set, autospec, new_callable, **kwargs)


def _stop_all():
    while _started:
        _started[-1].stop()


patch.object, patch.multiple, patch.dict, patch.stopall = _AttributePatch, _MultiplePatch, _DictPatch, _stop_all
patch.TEST_PREFIX = "test"
