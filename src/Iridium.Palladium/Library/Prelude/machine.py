# The parts of the interpreter that call user code. Iridium.Vm calls them by name.


# Calling classes

def construct(*args, **kwargs):
    # The class stays among the arguments, so that they are passed on without a copy.
    cls = args[0]
    new = cls.__new__
    made = new(*args, **kwargs)
    if _needs_no_initializer(made):
        return made
    if type(made) is cls or cls in type(made).__mro__:
        result = _special(made, "__init__")(*args[1:], **kwargs)
        if result is not None and type(cls.__init__) is not type(len):
            raise TypeError(f"__init__() should return None, not '{type(result).__name__}'")
    elif type(new) is type(len) and not issubclass(cls, type):
        raise NotImplementedError(f"classes cannot derive from '{type(made).__name__}' in Iridium: store an instance in an attribute")
    return made


def __build_class__(body, name, /, *bases, **keywords):
    metaclass = keywords.pop("metaclass", None)
    given = bases
    if any(not isinstance(base, type) for base in bases):
        bases = resolve_bases(bases)
    if metaclass is None:
        metaclass = type(bases[0]) if bases else type
    if isinstance(metaclass, type):
        for base in bases:
            if issubclass(type(base), metaclass):
                metaclass = type(base)
    namespace = {}
    if metaclass is not type and hasattr(metaclass, "__prepare__"):
        namespace = metaclass.__prepare__(name, bases, **keywords)
    body(namespace)
    if given is not bases:
        namespace["__orig_bases__"] = given
    return metaclass(name, bases, namespace, **keywords)


def name_in_class(namespace, name, *outside):
    try:
        return namespace[name]
    except KeyError:
        if not outside:
            raise NameError(f"name {name!r} is not defined", name=name) from None
    return outside[0]


def resolve_bases(bases):
    resolved = []
    for base in bases:
        if not isinstance(base, type) and hasattr(base, "__mro_entries__"):
            entries = base.__mro_entries__(bases)
            if not isinstance(entries, tuple):
                raise TypeError("__mro_entries__ must return a tuple")
            resolved += entries
        else:
            resolved.append(base)
    return tuple(resolved)


def announce_class(cls, keywords):
    for name, member in list(cls.__dict__.items()):
        if hasattr(type(member), "__set_name__"):
            try:
                _special(member, "__set_name__")(cls, name)
            except BaseException as error:
                error.add_note(f"Error calling __set_name__ on {type(member).__name__!r} instance {name!r} in {cls.__name__!r}")
                raise
    super(cls, cls).__init_subclass__(**keywords)
    return cls


def is_instance_of_any(value, classes):
    for one in classes:
        if isinstance(value, one):
            return True
    return False


def is_or_feigns(value, cls):
    if issubclass(type(value), cls):
        return True
    feigned = getattr(value, "__class__", None)
    return issubclass(type(feigned), type) and issubclass(feigned, cls)


def is_subclass_of_any(cls, classes):
    for one in classes:
        if issubclass(cls, one):
            return True
    return False


# Attributes

def call_special(name, value, /, *args, **kwargs):
    return _special(value, name)(*args, **kwargs)


def optional_attribute(getter, target):
    import _attributes
    return getattr(_attributes, getter)(target)


def reject_import(name):
    raise ModuleNotFoundError(f"No module named {name!r}", name=name)


def import_by_name(*arguments):
    import _imports
    return _imports.__import__(*arguments)


def open_file(*arguments):
    from io import open
    return open(*arguments)


def missing_import(name):
    import _missing
    return _missing.placeholder(name)


def missing_submodule(name):
    """`import urllib.request` binds urllib, which is available. The submodule becomes its attribute."""
    package, _, child = name.rpartition(".")
    if (parent := _module(package)) is not None and not hasattr(parent, child):
        setattr(parent, child, missing_import(name))


def import_from(call, arguments, source, name):
    try:
        return call(*arguments)
    except AttributeError:
        pass
    return import_submodule(source, name)


def encode_by_lookup(*arguments):
    import _encodings
    return _encodings.convert("encode", *arguments)


def decode_by_lookup(*arguments):
    import _encodings
    return _encodings.convert("decode", *arguments)


def convert_with_handler(data, encoding, errors):
    if handler := getattr(_module("codecs"), "_handlers", {}).get(errors):
        return handler.convert(data, encoding)
    try:
        return data.encode(encoding) if isinstance(data, str) else data.decode(encoding)
    except (UnicodeEncodeError, UnicodeDecodeError):
        pass
    raise LookupError(f"unknown error handler name {errors!r}")


def import_all(source, target):
    if not hasattr(source, "__all__") and not hasattr(source, "__dict__"):
        raise ImportError("from-import-* object has no __dict__ and no __all__")
    namespace = _caller_locals() if target is None else _module(target)
    store = setattr if type(namespace).__name__ == "module" or target is not None else store_name
    for name in source.__all__ if hasattr(source, "__all__") else [name for name in vars(source) if name[:1] != "_"]:
        store(namespace, name, getattr(source, name) if hasattr(source, name) else import_submodule(source, name))


def attribute_or(call, arguments, default):
    try:
        return call(*arguments)
    except AttributeError:
        return default


def attribute_or_ask(call, arguments, fallback, target, name):
    try:
        return call(*arguments)
    except AttributeError:
        pass
    return fallback(target, name)


def throw_new(generator, kind, arguments):
    if not isinstance(error := kind(*arguments), BaseException):
        error = TypeError(f"calling {kind!r} should have returned an instance of BaseException, not {type(error).__name__}")
    return generator.throw(error)


def raise_from_new(exception, kind):
    raise exception from kind()


def attribute_exists(call, arguments):
    try:
        call(*arguments)
    except AttributeError:
        return False
    return True


def function_annotations(function):
    function.__annotations__ = types = function.__annotate__()
    return types


# Iterating

def in_loop(name, *arguments):
    import _iridium_steps
    return getattr(_iridium_steps, name)(*arguments)


def read_setting(index, default, type_name):
    """What a call of iridium.setting is compiled to. The default and the host's value are JSON."""
    import _json, _sys
    value = _json.loads(_sys.argument(index) or default)
    if type_name == "Decimal":
        from decimal import Decimal as convert
    elif type_name == "float":
        convert = float
    elif type_name == "ZoneInfo":
        from zoneinfo import ZoneInfo as convert
    elif type_name == "time":
        from datetime import time
        convert = time.fromisoformat
    else:
        return value
    return [convert(item) for item in value] if isinstance(value, list) else convert(value)


def in_webhooks(name, *arguments):
    try:
        import _webhooks
    except ImportError:
        raise RuntimeError("this program handles no webhook; to read a request, add `from iridium import WebhookRequest`") from None
    return getattr(_webhooks, name)(*arguments)


def run_in_query(coroutine):
    try:
        coroutine.send(None)
    except StopIteration as end:
        return end.value
    raise RuntimeError("a query cannot wait; use a call instead")


def iterable_of_coroutine(source):
    return source.__await__() if type(source).__name__ == "coroutine" else source


def iterator_by_method(call, arguments):
    iterator = call(*arguments)
    if not hasattr(type(iterator), "__next__"):
        raise TypeError(f"iter() returned non-iterator of type '{type(iterator).__name__}'")
    return iterator


def call_converted(function, named, positional, name, kind):
    named[name] = (as_index if kind is int else kind)(named[name])
    return function(*[named.pop(first) for first in [*named][:positional]], **named)


def call_with_indexes(function, values):
    return function(*[as_index(value) for value in values])


def truth_of_call(call, /, *arguments):
    return True if call(*arguments) else False


def leave_generator(error):
    if isinstance(error, StopIteration):
        # Handling the exception makes it the context, even if the caller is handling another one.
        try:
            raise error
        except StopIteration:
            raise RuntimeError("generator raised StopIteration") from error
    return error


def collect(source):
    return [item for item in source]


def collect_after(call, arguments, items, source):
    try:
        items.append(call(*arguments))
    except StopIteration:
        return items
    for item in source:
        items.append(item)
    return items


def collect_first(source, count):
    return [item for item in _first_items(iter(source), count)]


def collect_pairs(source):
    return {key: source[key] for key in source.keys()}


def lasting_iterate_items(source):
    index = 0
    while True:
        try:
            item = source[index]
        except (IndexError, StopIteration):
            return
        yield item
        index += 1


def lasting_iterate_calls(call, sentinel):
    while True:
        try:
            item = call()
        except StopIteration:
            return
        if item is sentinel or item == sentinel:
            return
        yield item


def next_or(iterator, default):
    try:
        return next(iterator)
    except StopIteration:
        return default


def item_or(call, arguments, default):
    try:
        return call(*arguments)
    except StopIteration:
        return default


def close_quietly(generator):
    try:
        generator.close()
    except Exception:
        pass                                   # CPython also ignores an error from a generator that it discards


def next_and_close(generator):
    item = generator.send(None)
    close_quietly(generator)
    return item


def close_and_raise(iterator, exception):
    if hasattr(iterator, "close"):
        iterator.close()
    raise exception


async def close_async_generator(generator):
    try:
        await generator.athrow(GeneratorExit())
    except (GeneratorExit, StopAsyncIteration):
        return
    raise RuntimeError("async generator ignored GeneratorExit")


def async_iter(iterable):
    try:
        method = type(iterable).__aiter__
    except AttributeError:
        raise TypeError(f"'{type(iterable).__name__}' object is not an async iterable") from None
    return method(iterable)


def async_next(iterator):
    try:
        method = type(iterator).__anext__
    except AttributeError:
        raise TypeError(f"'{type(iterator).__name__}' object is not an async iterator") from None
    return method(iterator)


async def async_next_or(iterator, default):
    try:
        return await async_next(iterator)
    except StopAsyncIteration:
        return default


def sorted_keys(names):
    return sorted(names)


def names_by_method(method, value):
    return sorted(method(value))


# Keys with user-defined hashing or equality

def hash_by_program(method, value):
    return _as_hash(method(value))


def hash_items(items):
    return _cache_hash(items, _combine_hashes([hash(item) for item in items], isinstance(items, tuple)))


def find_hashed(table, key, hashed):
    index = _find_key(table, key, hashed, -1)
    while index < -1:
        # Only user code can decide whether the key at that index is equal.
        index = -2 - index
        if _key_at(table, index) == key:
            return index
        index = _find_key(table, key, hashed, index)
    return index


def table_contains(table, key):
    return find_hashed(table, key, _hasher(key)(key)) >= 0


def dict_item(table, key):
    index = find_hashed(table, key, _hasher(key)(key))
    if index >= 0:
        return _item_at(table, index)
    if hasattr(type(table), "__missing__"):
        return _special(table, "__missing__")(key)
    raise KeyError(key)


def dict_set_item(table, key, item):
    hashed = _hasher(key)(key)
    index = find_hashed(table, key, hashed)
    if index < 0:
        _add_hashed(table, key, hashed, item)
    else:
        _set_item_at(table, index, item)


def dict_update(table, more):
    for key, item in more.items():
        dict_set_item(table, key, item)


def set_add(table, key):
    hashed = _hasher(key)(key)
    if _find_key(table, key, hashed, -1, True) < -1 and find_hashed(table, key, hashed) < 0:
        _add_hashed(table, key, hashed, None)


def set_update(table, items):
    for key in items:
        hashed = _hasher(key)(key)
        if _find_key(table, key, hashed, -1, True) < -1 and find_hashed(table, key, hashed) < 0:
            _add_hashed(table, key, hashed, None)


def set_contains(members, key):
    return key in {*members}


def make_set(*items):
    table = set()
    for item in items:
        set_add(table, item)
    return table


def make_dict(*pairs):
    table = {}
    for index in range(0, len(pairs), 2):
        dict_set_item(table, pairs[index], pairs[index + 1])
    return table


# Comparing containers whose items have user-defined comparisons

def items_contain(container, wanted):
    for item in container:
        if item is wanted or item == wanted:
            return True
    return False


def equal_items(left, right):
    if isinstance(left, slice):
        return (left.start, left.stop, left.step) == (right.start, right.stop, right.step)
    if not hasattr(left, "__len__") and hasattr(left, "__args__"):     # list[T] or a union whose arguments are implemented in Python
        return left.__args__ == right.__args__ if hasattr(left, "__origin__") else {*left.__args__} == {*right.__args__}
    if len(left) != len(right):
        return False
    if isinstance(left, dict):
        for key, item in left.items():
            index = find_hashed(right, key, _hasher(key)(key))
            if index < 0:
                return False
            other = _item_at(right, index)
            if item is not other and not item == other:
                return False
        return True
    if hasattr(left, "isdisjoint"):
        for item in left:
            if item not in right:
                return False
        return True
    for item, other in zip(left, right):
        if item is not other and not item == other:
            return False
    return True


def compare_items(left, right, symbol):
    if isinstance(left, slice):
        left, right = [(one.start, one.stop, one.step) for one in (left, right)]
    if hasattr(left, "isdisjoint"):
        part, whole = (left, right) if symbol[0] == "<" else (right, left)
        if len(part) > len(whole) or len(part) == len(whole) and len(symbol) == 1:
            return False
        return all(table_contains(whole, item) if isinstance(whole, (set, frozenset)) else item in whole for item in part)
    for item, other in zip(left, right):
        if item is not other and not item == other:
            return compare(item, other, symbol)
    return compare(len(left), len(right), symbol)


def unequal_by_method(left, right):
    equal = _special(left, "__eq__")(right)
    return equal if equal is NotImplemented else not equal


def unequal_by_function(function, left, right):
    equal = function(left, right)
    return equal if equal is NotImplemented else not equal


def compare(left, right, symbol):
    if symbol == "<":
        return left < right
    if symbol == "<=":
        return left <= right
    if symbol == ">":
        return left > right
    return left >= right


# Strings

def format_converted(convert, value, specification):
    return format(convert(value), specification)


def represent_method(name, value):
    return f"<bound method {name} of {value!r}>"


# Arguments that were converted from JSON: see Converted in Signatures/HintConverter.cs.

def call_with_plan(function, plan):
    positional, named = build_argument(plan)
    return function(*positional, **named)


def build_argument(plan):
    if len(plan) == 1:
        return plan[0]
    owner, name, keys, *parts = plan
    items = [build_argument(part) for part in parts]
    if owner is None:
        if name == "dict":
            return dict(zip(items[::2], items[1::2]))
        return {"list": list, "tuple": tuple, "set": set, "frozenset": frozenset}[name](items)
    from _sys import module
    cls = getattr(module(owner), name)
    return cls(*items) if keys is None else cls(**dict(zip(keys, items)))


def method_getter(function):
    """The __get__ of a built-in method."""
    method = type((lambda: None).__get__(function))
    return lambda instance, owner=None, /: function if instance is None else method(function, instance)
