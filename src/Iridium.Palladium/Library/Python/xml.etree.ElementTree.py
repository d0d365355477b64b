# XML as a tree of elements. Sources and targets are strings, bytes or in-memory streams.
import re
from _collections import deque
from _xml_path import select as _select
from _xml_scanner import ParseError, Scanner as _Scanner

VERSION = "1.3.0"
HTML_EMPTY = set("area base basefont br col embed frame hr img input isindex link meta param source track wbr".split())
_prefixes = {
    "http://www.w3.org/XML/1998/namespace": "xml", "http://www.w3.org/1999/xhtml": "html",
    "http://www.w3.org/1999/02/22-rdf-syntax-ns#": "rdf", "http://schemas.xmlsoap.org/wsdl/": "wsdl",
    "http://www.w3.org/2001/XMLSchema": "xs", "http://www.w3.org/2001/XMLSchema-instance": "xsi",
    "http://purl.org/dc/elements/1.1/": "dc"}


class Element:
    tag = text = tail = None

    def __init__(self, tag, /, attrib={}, **extra):
        if not isinstance(attrib, dict):
            raise TypeError(f"Element() argument 2 must be dict, not {type(attrib).__name__}")
        self.tag, self.attrib, self._children = tag, {**attrib, **extra}, []

    def __repr__(self): return f"<Element {self.tag!r} at {id(self):#x}>"
    def __len__(self): return len(self._children)
    def __iter__(self): return iter(self._children)
    def __delitem__(self, index): del self._children[index]

    def __getitem__(self, index):
        if isinstance(index, int) and not -len(self) <= index < len(self):
            raise IndexError("child index out of range")
        return self._children[index]

    def __setitem__(self, index, element):
        self._children[index] = list(map(_checked, element)) if isinstance(index, slice) else _checked(element)

    def __copy__(self):
        copy = self.makeelement(self.tag, self.attrib)
        copy.text, copy.tail, copy._children = self.text, self.tail, self._children.copy()
        return copy

    def makeelement(self, tag, attrib, /): return Element(tag, attrib)
    def append(self, subelement, /): self._children.append(_checked(subelement, "append() argument 1 must be xml.etree.ElementTree.Element"))
    def extend(self, elements, /): self._children += list(map(_checked, elements))
    def insert(self, index, subelement, /): self._children.insert(index, _checked(subelement))
    def remove(self, subelement, /): self._children.remove(subelement)
    def get(self, key, default=None): return self.attrib.get(key, default)
    def set(self, key, value, /): self.attrib[key] = value
    def keys(self): return list(self.attrib)
    def items(self): return list(self.attrib.items())
    def clear(self): self.attrib, self._children, self.text, self.tail = {}, [], None, None
    def findall(self, path, namespaces=None): return list(_select(self, str(path), namespaces))
    def iterfind(self, path, namespaces=None): return _select(self, str(path), namespaces)

    def find(self, path, namespaces=None):
        if not namespaces and isinstance(path, str) and path.isidentifier():
            return next((child for child in self._children if child.tag == path), None)
        return next(self.iterfind(path, namespaces), None)

    def findtext(self, path, default=None, namespaces=None):
        found = self.find(path, namespaces)
        return default if found is None else "" if found.text is None else found.text

    def iter(self, tag=None):
        for is_start, element in _walk(self):
            if is_start and (tag is None or tag == "*" or element.tag == tag):
                yield element

    def itertext(self):
        for is_start, element in _walk(self):
            if is_start and element.text and not callable(element.tag):
                yield element.text
            elif not is_start and element.tail and element is not self:
                yield element.tail


def _checked(element, message="expected an Element"):
    if not isinstance(element, Element):
        raise TypeError(f"{message}, not {type(element).__name__}")
    return element


def _walk(root):
    """Yields each element when it starts and when it ends, without recursion."""
    yield True, root
    stack = [(root, iter(root._children))]
    while stack:
        child = next(stack[-1][1], None)
        if child is None:
            yield False, stack.pop()[0]
        else:
            yield True, child
            stack.append((child, iter(child._children)))


def iselement(element): return hasattr(element, "tag")


def SubElement(parent, tag, /, attrib={}, **extra):
    element = Element(tag, {**attrib, **extra})
    parent.append(element)
    return element


def Comment(text=None):
    element = Element(Comment)
    element.text = text
    return element


def ProcessingInstruction(target, text=None):
    element = Element(ProcessingInstruction)
    element.text = f"{target} {text}" if text else target
    return element


PI = ProcessingInstruction


class QName:
    def __init__(self, text_or_uri, tag=None):
        self.text = f"{{{text_or_uri}}}{tag}" if tag else text_or_uri

    def __str__(self): return self.text
    def __repr__(self): return f"<{type(self).__name__} {self.text!r}>"
    def __hash__(self): return hash(self.text)
    def __eq__(self, other): return self.text == getattr(other, "text", other)
    def __lt__(self, other): return self.text < getattr(other, "text", other)
    def __le__(self, other): return self.text <= getattr(other, "text", other)
    def __gt__(self, other): return self.text > getattr(other, "text", other)
    def __ge__(self, other): return self.text >= getattr(other, "text", other)


class TreeBuilder:
    def __init__(self, element_factory=None, *, comment_factory=None, pi_factory=None, insert_comments=False, insert_pis=False):
        self._factory = element_factory or Element
        self._comment_factory, self._pi_factory = comment_factory or Comment, pi_factory or ProcessingInstruction
        self._inserts_comments, self._inserts_pis = insert_comments, insert_pis
        self._root = self._last = None
        self._open, self._data, self._is_tail = [], [], False

    def _flush(self):
        if self._data and self._last is not None:
            setattr(self._last, "tail" if self._is_tail else "text", "".join(self._data))
        self._data.clear()

    def _add(self, element, is_complete):
        self._flush()
        if self._open:
            self._open[-1].append(element)
        self._last, self._is_tail = element, is_complete
        return element

    def data(self, data, /): self._data.append(data)
    def close(self): return self._root

    def start(self, tag, attrs, /):
        self._open.append(self._add(self._factory(tag, attrs), False))
        self._root = self._open[0]
        return self._last

    def end(self, tag, /):
        self._flush()
        self._last, self._is_tail = self._open.pop(), True
        return self._last

    def comment(self, text, /):
        element = self._comment_factory(text)
        return self._add(element, True) if self._inserts_comments else element

    def pi(self, target, text=None, /):
        element = self._pi_factory(target, text)
        return self._add(element, True) if self._inserts_pis else element


class XMLParser:
    def __init__(self, *, target=None, encoding=None):
        self.target = TreeBuilder() if target is None else target
        self.entity = {}
        self._scanner = _Scanner(self.target, encoding, self.entity)

    def feed(self, data, /): self._scanner.feed(data)
    def flush(self): pass

    def close(self):
        self._scanner.feed(b"", is_final=True)
        return self.target.close() if hasattr(self.target, "close") else None


class XMLPullParser:
    def __init__(self, events=None, *, _parser=None):
        self._parser = _parser or XMLParser()
        self._events = deque()
        for event in ("end",) if events is None else events:
            if event not in ("start", "end", "comment", "pi", "start-ns", "end-ns"):
                raise ValueError(f"unknown event {event!r}")
            self._subscribe(event, f"on_{event.replace('-', '_')}")

    def _subscribe(self, event, name):
        handle = getattr(self._parser._scanner, name)

        def record(*arguments):
            result = handle(*arguments)
            self._events.append((event, arguments if event == "start-ns" else result))
        setattr(self._parser._scanner, name, record)

    def feed(self, data):
        try:
            self._parser.feed(data)
        except ParseError as error:
            self._events.append(error)         # raised after the events that precede it

    def flush(self): pass
    def close(self): self._parser.close()

    def read_events(self):
        while self._events:
            if isinstance(event := self._events.popleft(), Exception):
                raise event
            yield event


class iterparse:
    def __init__(self, source, events=None, parser=None):
        self.root = None
        self._events = self._read(_stream(source, "read"), XMLPullParser(events, _parser=parser))

    def _read(self, source, parser):
        while data := source.read(16 * 1024):
            parser.feed(data)
            yield from parser.read_events()
        self.root = parser._parser.close()
        yield from parser.read_events()

    def __iter__(self): return self
    def __next__(self): return next(self._events)
    def close(self): self._events.close()


def _stream(file, method):
    return file if hasattr(file, method) else open(file, "rb")


def fromstringlist(sequence, parser=None):
    parser = parser or XMLParser()
    for text in sequence:
        parser.feed(text)
    return parser.close()


def XML(text, parser=None): return fromstringlist([text], parser)


fromstring = XML


def XMLID(text, parser=None):
    root = XML(text, parser)
    return root, {element.get("id"): element for element in root.iter() if element.get("id")}


def parse(source, parser=None):
    return ElementTree(XML(_stream(source, "read").read(), parser))


class ElementTree:
    def __init__(self, element=None, file=None):
        self._root = element
        if file:
            self.parse(file)

    def getroot(self): return self._root
    def _setroot(self, element): self._root = element
    def iter(self, tag=None): return self._root.iter(tag)
    def find(self, path, namespaces=None): return self._root.find(_relative(path), namespaces)
    def findall(self, path, namespaces=None): return self._root.findall(_relative(path), namespaces)
    def iterfind(self, path, namespaces=None): return self._root.iterfind(_relative(path), namespaces)
    def findtext(self, path, default=None, namespaces=None): return self._root.findtext(_relative(path), default, namespaces)

    def parse(self, source, parser=None):
        self._root = XML(_stream(source, "read").read(), parser)
        return self._root

    def write(self, file_or_filename, encoding=None, xml_declaration=None, default_namespace=None, method=None, *,
              short_empty_elements=True):
        text = tostring(self._root, encoding, method, xml_declaration=xml_declaration, default_namespace=default_namespace,
                        short_empty_elements=short_empty_elements)
        if hasattr(file_or_filename, "write"):
            file_or_filename.write(text)
            return
        with open(file_or_filename, "w" if isinstance(text, str) else "wb") as file:
            file.write(text)


def _relative(path):
    return f".{path}" if path[:1] == "/" else path


def register_namespace(prefix, uri):
    if re.fullmatch(r"ns\d+", prefix):
        raise ValueError("Prefix format reserved for internal use")
    for known in [known for known, other in _prefixes.items() if other == prefix]:
        del _prefixes[known]
    _prefixes[uri] = prefix


def _escaped(text, table):
    if not isinstance(text, str):
        raise TypeError(f"cannot serialize {text!r} (type {type(text).__name__})")
    for character, reference in table:
        text = text.replace(character, reference)
    return text


_IN_TEXT = ("&", "&amp;"), ("<", "&lt;"), (">", "&gt;")
_IN_ATTRIBUTE = *_IN_TEXT, ('"', "&quot;"), ("\r", "&#13;"), ("\n", "&#10;"), ("\t", "&#09;")
_IN_HTML_ATTRIBUTE = ("&", "&amp;"), (">", "&gt;"), ('"', "&quot;")


class _Writer:
    def __init__(self, is_html, default_namespace, shortens):
        self.is_html, self.default_namespace, self.shortens = is_html, default_namespace, shortens
        self.declared = {default_namespace: ""} if default_namespace else {}
        self.parts = []

    def name(self, name):
        name = _escaped(name.text if isinstance(name, QName) else name, ())
        if not name.startswith("{"):
            if self.default_namespace:
                raise ValueError("cannot use non-qualified names with default_namespace option")
            return name
        uri, _, local = name[1:].rpartition("}")
        prefix = self.declared.get(uri, _prefixes.get(uri, f"ns{len(self.declared)}"))
        if prefix != "xml":
            self.declared[uri] = prefix
        return f"{prefix}:{local}" if prefix else local

    def attribute(self, key, value):
        key = self.name(key)
        value = self.name(value) if isinstance(value, QName) else _escaped(value, _IN_HTML_ATTRIBUTE if self.is_html else _IN_ATTRIBUTE)
        return f' {key}="{value}"'

    def is_short(self, element):
        return self.shortens and not self.is_html and not element.text and not len(element)

    def start(self, element):
        tag, text = element.tag, element.text
        if tag is Comment or tag is ProcessingInstruction:
            return self.parts.append(f"<!--{text}-->" if tag is Comment else f"<?{text}?>")
        if tag is not None:
            tag = self.name(tag)
            self.parts += [f"<{tag}", *[self.attribute(*pair) for pair in element.items()], " />" if self.is_short(element) else ">"]
        if text:
            self.parts.append(_escaped(text, () if self.is_html and tag and tag.lower() in ("script", "style") else _IN_TEXT))

    def end(self, element):
        if element.tag is not None and not callable(element.tag) and not self.is_short(element):
            tag = self.name(element.tag)
            if not (self.is_html and tag.lower() in HTML_EMPTY):
                self.parts.append(f"</{tag}>")
        if element.tail:
            self.parts.append(_escaped(element.tail, _IN_TEXT))

    def write(self, root):
        for is_start, element in _walk(root):
            self.start(element) if is_start else self.end(element)
        # Namespaces are declared on the root, but are known only now.
        self.parts[1:1] = [f' xmlns{":" * bool(prefix)}{prefix}="{_escaped(uri, _IN_ATTRIBUTE)}"'
                           for uri, prefix in sorted(self.declared.items(), key=lambda pair: pair[1])]
        return "".join(self.parts)


def tostring(element, encoding=None, method=None, *, xml_declaration=None, default_namespace=None, short_empty_elements=True):
    encoding, method = encoding or "us-ascii", method or "xml"
    if method not in ("xml", "html", "text"):
        raise ValueError(f"unknown method {method!r}")
    if method == "text":
        text = "".join(element.itertext()) + (element.tail or "")
    else:
        text = _Writer(method == "html", default_namespace, short_empty_elements).write(element)
    is_text = encoding.lower() == "unicode"
    if method == "xml" and (xml_declaration or xml_declaration is None and encoding.lower() not in ("unicode", "utf-8", "us-ascii")):
        text = f"<?xml version='1.0' encoding='{'utf-8' if is_text else encoding}'?>\n{text}"
    return text if is_text else text.encode(encoding, "xmlcharrefreplace")


def tostringlist(element, encoding=None, method=None, **options):
    return [tostring(element, encoding, method, **options)]


def dump(elem):
    print(tostring(elem.getroot() if isinstance(elem, ElementTree) else elem, "unicode").removesuffix("\n"))


def indent(tree, space="  ", level=0):
    if level < 0:
        raise ValueError(f"Initial indentation level must be >= 0, got {level}")
    for is_start, element in _walk(tree.getroot() if isinstance(tree, ElementTree) else tree):
        level += 1 if is_start else -1
        if is_start and len(element):
            if not (element.text or "").strip():
                element.text = "\n" + space * level
            for child in element:
                if not (child.tail or "").strip():
                    child.tail = "\n" + space * (level - (child is element[-1]))
