# Evaluates string annotations, which can contain only names, dots, brackets, unions, calls and simple literals.
from _sys import module


def evaluate(text, owner, names={}):
    """Evaluates a string annotation in the module `owner`. `names` take precedence."""
    value, rest = _union(text.strip(), [names, module(owner), module("builtins")])
    if rest:
        raise SyntaxError(f"Forward reference must be an expression -- got {text!r}")
    return value


def _union(text, places):
    value, text = _type(text, places)
    while text.startswith("|"):
        other, text = _type(text[1:].lstrip(), places)
        value = value | other
    return value, text


def _type(text, places):
    value, text = _atom(text, places)
    while text and text[0] in ".[(":
        if text[0] == ".":
            name, text = _word(text[1:])
            value = getattr(value, name)
        elif text[0] == "(":
            items, text = _items(text[1:].lstrip(), ")", places, named := {})
            value = value(*items, **named)
        else:
            items, text = _items(text[1:].lstrip(), "]", places)
            value = value[items[0] if len(items) == 1 else tuple(items)]
    return value, text


def _atom(text, places):
    if text.startswith(("{", "lambda ", "lambda:")):
        raise NotImplementedError(f"{text!r} cannot be evaluated in a string annotation in Iridium: assign the value to a name")
    if text.startswith("..."):
        return ..., text[3:].lstrip()
    if text.startswith("["):
        return _items(text[1:].lstrip(), "]", places)
    if text.startswith("("):
        items, text = _items(text[1:].lstrip(), ")", places)
        return items[0] if len(items) == 1 else tuple(items), text
    if text.startswith(("*", "-")):
        value, rest = _type(text[1:], places)
        return -value if text[0] == "-" else [*value][0], rest
    if text.lstrip("br")[:1] in ("'", '"'):
        return _quoted(text)
    word, text = _word(text)
    if word[0].isdigit():
        if text.startswith("."):
            fraction, text = _word("0" + text[1:])
            return float(f"{word}.{fraction[1:]}"), text
        return int(word, 0), text
    if word in ("None", "True", "False"):
        return {"None": None, "True": True, "False": False}[word], text
    names, *owners = places
    if word in names:
        return names[word], text
    for owner in owners:
        if hasattr(owner, word):
            return getattr(owner, word), text
    raise NameError(f"name {word!r} is not defined")


def _quoted(text):
    start = len(text) - len(text.lstrip("br"))
    end = start + 1
    while text[end:end + 1] not in (text[start], ""):
        end += 2 if text[end] == "\\" else 1
    prefix, value = text[:start], text[start + 1:end]
    if "r" not in prefix:
        value = value.encode("latin-1", "backslashreplace").decode("unicode_escape")
    return value.encode("latin-1") if "b" in prefix else value, text[end + 1:].lstrip()


def _items(text, end, places, named=None):
    items = []
    while not text.startswith(end):
        name, _, rest = text.partition("=")
        if named is not None and name.strip().isidentifier():
            named[name.strip()], text = _union(rest.lstrip(), places)
        else:
            item, text = _union(text, places)
            items.append(item)
        if text.startswith(","):
            text = text[1:].lstrip()
    return items, text[1:].lstrip()


def _word(text):
    size = 0
    while size < len(text) and (text[size].isalnum() or text[size] == "_"):
        size += 1
    if not size:
        raise SyntaxError(f"Forward reference must be an expression -- got {text!r}")
    return text[:size], text[size:].lstrip()
