# Annotations written as texts: names, dots, brackets and unions are all that they may hold.
from _sys import module


def evaluate(text, owner, names={}):
    """The type that a text names, as the module called `owner` sees it; `names` come first."""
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
    while text and text[0] in ".[":
        if text[0] == ".":
            name, text = _word(text[1:])
            value = getattr(value, name)
        else:
            items, text = _items(text[1:].lstrip(), "]", places)
            value = value[items[0] if len(items) == 1 else tuple(items)]
    return value, text


def _atom(text, places):
    if text.startswith("..."):
        return ..., text[3:].lstrip()
    if text.startswith("["):
        return _items(text[1:].lstrip(), "]", places)
    if text.startswith("("):
        items, text = _items(text[1:].lstrip(), ")", places)
        return items[0] if len(items) == 1 else tuple(items), text
    if text[:1] in ("'", '"'):
        value, _, text = text[1:].partition(text[0])
        return value, text.lstrip()
    word, text = _word(text)
    if word.isdigit():
        return int(word), text
    if word in ("None", "True", "False"):
        return {"None": None, "True": True, "False": False}[word], text
    names, *owners = places
    if word in names:
        return names[word], text
    for owner in owners:
        if hasattr(owner, word):
            return getattr(owner, word), text
    raise NameError(f"name {word!r} is not defined")


def _items(text, end, places):
    items = []
    while not text.startswith(end):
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
