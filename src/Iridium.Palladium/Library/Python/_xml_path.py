# The subset of XPath that ElementTree accepts.
import re

_NAME = r"(?:\{[^}]*\})?[^/\[\]()@!=\s]+"
_STEP = re.compile(rf"(/*)(?:\[((?:[^]'\"]|'[^']*'|\"[^\"]*\")*)\]|({_NAME}))")
_PREDICATE = re.compile(rf"\s*(@?)({_NAME})\s*(?:(!?=)\s*('[^']*'|\"[^\"]*\"))?\s*")
_POSITION = re.compile(r"\s*(?:(-?\d+)|last\(\)\s*(?:-\s*(\d+))?)\s*")


def select(root, path, namespaces):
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
            elements = list(filter(_predicate(predicate, namespaces or {}, parent_of), elements))
        elif name == "..":
            elements = [parent for parent in dict.fromkeys(map(parent_of, elements)) if parent is not None]
        elif name != ".":
            matches = _tag_test(_expand(name, namespaces or {}))
            elements = [found for element in elements for found in (element.iter() if len(slashes) > 1 else element)
                        if matches(found.tag) and found is not element]
    return elements if path else []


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

    def test(element):
        if is_attribute:
            values = [element.get(name)] if element.get(name) is not None else []
        else:
            values = ["".join(one.itertext()) for one in ([element] if name == "." else element) if name == "." or matches(one.tag)]
        return any([not operator or (value == literal[1:-1]) == (operator == "=") for value in values])
    return test


def _position_test(index, parent_of):
    siblings = {}

    def test(element):
        key = parent_of(element), element.tag
        if key not in siblings:
            siblings[key] = [] if key[0] is None else [child for child in key[0] if child.tag == element.tag]
        return -len(siblings[key]) <= index < len(siblings[key]) and siblings[key][index] is element
    return test
