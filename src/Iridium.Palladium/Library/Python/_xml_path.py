# The subset of XPath that ElementTree accepts.
import re

_NAME = r"(?:\{[^}]*\})?[^/\[\]()@!=\s]+"
_STEP = re.compile(rf"(/*)(?:\[((?:[^]'\"]|'[^']*'|\"[^\"]*\")*)\]|({_NAME}))")
_PREDICATE = re.compile(rf"\s*(@?)({_NAME})\s*(?:(!?=)\s*('[^']*'|\"[^\"]*\"))?\s*")
_POSITION = re.compile(r"\s*(?:(-?\d+)|last\(\)\s*(?:-\s*(\d+))?)\s*")


def select(root, path, namespaces):
    """Returns an iterator, so that finding the first element does not search for the others."""
    if path.startswith("/"):
        raise SyntaxError("cannot use absolute path on element")
    path += "*" * path.endswith("/")
    elements, position, parents = [root], 0, {}

    def parent_of(element):
        if not parents:
            parents.update({child: parent for parent in root.iter() for child in parent})
        return parents.get(element)

    while position < len(path):
        step = _STEP.match(path, position)
        if not step:
            raise SyntaxError("invalid predicate" if "[" in path[position:] else "invalid path")
        slashes, predicate, name = step.groups()
        position = step.end()
        if predicate is not None:
            elements = filter(_predicate(predicate, namespaces or {}, parent_of), elements)
        elif name == "..":
            elements = _distinct(map(parent_of, elements))
        elif name != ".":
            elements = _below(elements, _tag_test(_expand(name, namespaces or {})), is_deep=len(slashes) > 1)
    return iter(elements if path else ())


def _below(elements, matches, is_deep):
    for element in elements:
        for found in element.iter() if is_deep else element:
            if matches(found.tag) and found is not element:
                yield found


def _distinct(elements):
    seen = {None}
    for element in elements:
        if element not in seen:
            seen.add(element)
            yield element


def _expand(name, namespaces, is_attribute=False):
    if name[0] == "{" or name == "*":
        return name
    prefix, colon, local = name.partition(":")
    if not colon:
        return f"{{{namespaces['']}}}{name}" if namespaces.get("") and not is_attribute else name
    if prefix not in namespaces:
        raise SyntaxError(f"prefix {prefix!r} not found in prefix map")
    return f"{{{namespaces[prefix]}}}{local}"


def _tag_test(name):
    if name == "*":
        return lambda tag: True
    if not name.startswith(("{*}", "{}")) and not name.endswith("}*"):
        return lambda tag: tag == name
    uri, _, local = name[1:].rpartition("}")
    return lambda tag: isinstance(tag, str) and uri in ("*", tag.rpartition("}")[0][1:]) and local in ("*", tag.rpartition("}")[2])


def _predicate(text, namespaces, parent_of):
    if match := _POSITION.fullmatch(text):
        if match[1] and int(match[1]) < 1:
            raise SyntaxError("XPath position >= 1 expected")
        return _position_test(int(match[1]) - 1 if match[1] else -1 - int(match[2] or 0), parent_of)
    if not (match := _PREDICATE.fullmatch(text)):
        raise SyntaxError("invalid predicate")
    is_attribute, name, operator, literal = match.groups()
    name = name if name == "." else _expand(name, namespaces, is_attribute)
    matches = _tag_test(name)

    def holds(value):
        return (value == literal[1:-1]) == (operator == "=")

    def test(element):
        if is_attribute:
            return (value := element.get(name)) is not None and (not operator or holds(value))
        for one in [element] if name == "." else element:
            if (name == "." or matches(one.tag)) and (not operator or holds("".join(one.itertext()))):
                return True
        return False

    return test


def _position_test(index, parent_of):
    siblings = {}

    def test(element):
        key = parent_of(element), element.tag
        if key not in siblings:
            siblings[key] = [] if key[0] is None else [child for child in key[0] if child.tag == element.tag]
        return -len(siblings[key]) <= index < len(siblings[key]) and siblings[key][index] is element
    return test
