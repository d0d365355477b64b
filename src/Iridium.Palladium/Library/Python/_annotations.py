# Evaluates string annotations. They name what the program has imported, so unlike eval() this needs no more of the library.
# AbilityReader must know each public name that leads here, because a hint can be any text.
from _sys import module


def module_named(name):
    """Returns what `sys.modules` has under a name, or None. It does not add the import system to the program."""
    modules = getattr(module("_imports"), "modules", None)
    replaced = None if modules is None else modules._changes.get(name)
    return replaced if hasattr(replaced, "__dict__") else module(name)


def evaluate(text, owner, names=None):
    """Evaluates a string annotation in a dict, or in the module of that name. `names` take precedence."""
    space = owner
    if isinstance(owner, str):
        home = module_named(owner)
        space = home or {} if home is module(owner) else home.__dict__
    text = text.strip()
    _release_code()
    code = _compile(f"({text},)[0]" if text.startswith("*") else text, "<string>", "eval")
    return _top_level_function(code)(space, space if names is None else names)
