# Evaluates string annotations. They name what the program has imported, so unlike eval() this needs no more of the library.
from _sys import module


def evaluate(text, owner, names=None):
    """Evaluates a string annotation in a dict, or in the module of that name. `names` take precedence."""
    space = module(owner) or {} if isinstance(owner, str) else owner
    text = text.strip()
    _release_code()
    code = _compile(f"({text},)[0]" if text.startswith("*") else text, "<string>", "eval")
    return _top_level_function(code)(space, space if names is None else names)
