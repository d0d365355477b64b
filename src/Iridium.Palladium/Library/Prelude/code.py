# compile(), exec() and eval(). See CodeFunctions.cs and Namespaces.cs.


def compile_code(source, filename, mode, flags):
    if mode not in ("exec", "eval", "single"):
        raise ValueError("compile() mode must be 'exec', 'eval' or 'single'")
    if not isinstance(filename, str):
        if not isinstance(filename, bytes) and not hasattr(filename, "__fspath__"):
            raise TypeError(f"expected str, bytes or os.PathLike object, not {type(filename).__name__}")
        filename = filename.decode() if isinstance(filename, bytes) else filename.__fspath__()
    if isinstance(source, (bytes, bytearray, memoryview)):
        source = decode_source(bytes(source))
    elif not isinstance(source, str) and not hasattr(source, "_fields"):
        raise TypeError("compile() arg 1 must be a string, bytes or AST object")
    if flags & 0x400 or not isinstance(source, str):  # ast.PyCF_ONLY_AST
        import ast
        if flags & 0x400:
            return ast.parse(source, filename, mode)
        source = ast._source_of(source, mode)
    if "\0" in source:
        raise SyntaxError("source code string cannot contain null bytes")
    _release_code()
    return _compile(source, filename, mode)


def decode_source(data):
    """One of the first two lines can declare an encoding (PEP 263)."""
    for line in data[:500].split(b"\n")[:2]:
        words = line.replace(b"coding=", b"coding:").partition(b"coding:")[2].split()
        if words and line.lstrip().startswith(b"#"):
            return data.decode(words[0].rstrip(b";").decode())
    return data.decode()


def run_code(source, mode, globals, locals):
    if globals is None:
        globals = _caller_globals()
        if locals is None:
            locals = _caller_locals()
    elif not isinstance(globals, dict):
        raise TypeError(f"exec() globals must be a dict, not {type(globals).__name__}" if mode == "exec" else
                        "globals must be a real dict; try eval(expr, {}, mapping)" if hasattr(globals, "__getitem__") else
                        "globals must be a dict")
    elif not hasattr(globals, "_viewed_module") and not dict.__contains__(globals, "__builtins__"):
        dict.__setitem__(globals, "__builtins__", _module("builtins"))
    if locals is None:
        locals = globals
    elif not hasattr(locals, "__getitem__") and type(locals).__name__ != "module":
        raise TypeError(f"locals must be a mapping or None, not {type(locals).__name__}" if mode == "exec" else
                        "locals must be a mapping")
    if isinstance(source, (str, bytes, bytearray, memoryview)):
        if mode == "eval":
            source = source.lstrip(" \t") if isinstance(source, str) else bytes(source).lstrip(b" \t")
        source = compile_code(source, "<string>", mode, 0)
    if (function := _top_level_function(source)) is None:
        raise TypeError(f"{mode}() cannot run the code of a function; call the function" if hasattr(source, "co_name") else
                        f"{mode}() arg 1 must be a string, bytes or code object")
    result = function(globals, locals)
    return result if mode == "eval" else None


def run_input(text, file):
    main = _module("__main__")
    _top_level_function(compile_code(text, file, "single", 0))(main, main)


def undefined_name(name):
    if name == "ExceptionGroup" or name == "BaseExceptionGroup":
        import _groups
        return getattr(_groups, name)
    if name == "__builtins__":
        return _module("builtins")
    raise NameError(f"name {name!r} is not defined", name=name)


def store_name(namespace, name, value):
    namespace[name] = value


def delete_name(namespace, name):
    if type(namespace).__name__ == "module" or name not in namespace:
        raise NameError(f"name {name!r} is not defined", name=name)
    del namespace[name]


def custom_import(request):
    """Returns None unless the namespace has built-ins of its own, with another __import__."""
    name, has_alias, *names = request
    globals = _caller_globals()
    builtins = _module("builtins")
    if type(globals) is not dict or (given := globals.get("__builtins__", builtins)) is builtins:
        return None
    if given is None or "__import__" not in given:
        raise ImportError("__import__ not found")
    if given["__import__"] is __import__:
        return None
    module = given["__import__"](name, globals, None, tuple(names) or None, 0)
    for part in name.split(".")[1:] if has_alias else ():
        module = getattr(module, part)
    return module


def import_submodule(package, name):
    """The last resort of `from package import name`."""
    module = getattr(package, "__name__", "<unknown module name>")
    if module == "builtins" and name in ("ExceptionGroup", "BaseExceptionGroup"):
        return undefined_name(name)
    if hasattr(package, "__path__") or module == "iridium":
        import _imports
        try:
            return _imports.load(f"{module}.{name}")
        except ModuleNotFoundError as error:
            if error.name != f"{module}.{name}":
                raise
    elif imports := _module("_imports"):
        if found := imports.modules.get(f"{module}.{name}"):
            return found
    place = getattr(package, "__file__", "<")
    raise ImportError(f"cannot import name {name!r} from {module!r} ({'unknown location' if place[0] == '<' else place})", name=module)
