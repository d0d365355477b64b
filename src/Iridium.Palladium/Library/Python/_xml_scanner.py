# Checks that XML is well formed and reports it to a target. External entities are never loaded.
import re

_NAME = r"[^\W\d][\w.:\xb7\u0300-\u036f-]*+"
_S = r"[ \t\n]"
_QUOTED = r"""(?:"[^"]*+"|'[^']*+')"""
_TAG = re.compile(rf"<(/?)({_NAME})?")
_ATTRIBUTE = re.compile(rf"""{_S}++({_NAME}){_S}*+={_S}*+("[^<"]*+"|'[^<']*+')""")
_VALID_START_OF_REST = re.compile(rf"""{_S}++{_NAME}{_S}*+(?:={_S}*+(?:"[^<"]*+|'[^<']*+)?)?|{_S}*+/?""")
_TAG_END = re.compile(rf"{_S}*+(/?)>")
_TEXT = re.compile(r"[^<&]+")
_INVALID_CHARACTER = re.compile("[\x00-\x08\x0b\x0c\x0e-\x1f\ud800-\udfff\ufffe\uffff]")
_REFERENCE = re.compile(rf"&(#x[0-9a-fA-F]*+|#[0-9]*+|{_NAME}|)(;?)")
_INSTRUCTION = re.compile(rf"({_NAME})(?:{_S}++(.*))?", re.DOTALL)
_DOCTYPE = re.compile(rf"<!DOCTYPE{_S}++({_NAME})(?:{_S}++(?:SYSTEM|PUBLIC{_S}++({_QUOTED})){_S}++({_QUOTED}))?{_S}*+([\[>])")
_DECLARATION = re.compile(rf"""<!(ENTITY|ATTLIST|ELEMENT|NOTATION){_S}++(%{_S}++)?({_NAME}){_S}++((?:[^"'>]++|{_QUOTED})*+)>""")
_DEFAULT = re.compile(rf"({_NAME}){_S}++(?:\w+|\([^)]*\)){_S}++(?:#REQUIRED|#IMPLIED|(?:#FIXED{_S}++)?({_QUOTED}))")
_SUBSET_PART = re.compile(rf"{_S}++|%{_NAME};|\]{_S}*+>")
_ENCODING = re.compile(rb"""<\?xml[^>]*?encoding\s*=\s*["']([\w.-]+)""")
_XML_DECLARATION = re.compile(r"""xml\s+version\s*=\s*(["'])[\w.-]*\1(\s+(encoding|standalone)\s*=\s*(["'])[\w.-]+\4)*\s*""")
_PREDEFINED = {"lt": "<", "gt": ">", "amp": "&", "quot": '"', "apos": "'"}
_XML_NAMESPACE = "http://www.w3.org/XML/1998/namespace"

# Entities may expand a document to 100 times its size, or to 8 MiB. These are the limits of Expat, and so are the codes below.
_MAX_AMPLIFICATION, _ALWAYS_ALLOWED = 100, 8 << 20
_SYNTAX, _NO_ELEMENT, _INVALID, _UNCLOSED, _MISMATCH, _DUPLICATE, _JUNK = 2, 3, 4, 5, 7, 8, 9
_UNDEFINED, _RECURSIVE, _ASYNCHRONOUS, _BAD_CHARACTER, _MISPLACED, _UNCLOSED_CDATA = 11, 12, 13, 14, 17, 20
_UNBOUND, _BAD_DECLARATION, _AMPLIFIED = 27, 30, 43
_MESSAGES = {
    _SYNTAX: "syntax error", _NO_ELEMENT: "no element found", _INVALID: "not well-formed (invalid token)",
    _UNCLOSED: "unclosed token", _MISMATCH: "mismatched tag", _DUPLICATE: "duplicate attribute",
    _JUNK: "junk after document element", _UNDEFINED: "undefined entity", _RECURSIVE: "recursive entity reference",
    _ASYNCHRONOUS: "asynchronous entity", _BAD_CHARACTER: "reference to invalid character number",
    _MISPLACED: "XML or text declaration not at start of entity", _UNCLOSED_CDATA: "unclosed CDATA section",
    _UNBOUND: "unbound prefix", _BAD_DECLARATION: "XML declaration not well-formed",
    _AMPLIFIED: "limit on input amplification factor (from DTD and entities) breached"}


class ParseError(SyntaxError):
    __module__ = "xml.etree.ElementTree"


def _ignore(*arguments):
    pass


class _Decoder:
    """Decodes bytes that arrive in pieces, in the encoding that the document declares."""

    def __init__(self, encoding):
        self.encoding, self.rest = encoding, b""

    def decode(self, data, is_final):
        data, self.rest = self.rest + data, b""
        if not self.encoding:
            if b">" not in data and not is_final:
                self.rest = data
                return ""
            declared = _ENCODING.match(data)
            self.encoding = ("utf-16-le" if data[:2] in (b"\xff\xfe", b"<\0") else "utf-16-be" if data[:2] in (b"\xfe\xff", b"\0<")
                             else declared[1].decode() if declared else "utf-8")
        try:
            return data.decode(self.encoding)
        except UnicodeDecodeError as error:
            is_cut = error.end == len(data) and not is_final
            self.rest = data[error.start:] if is_cut else b""
            return data[:error.start].decode(self.encoding) + ("" if is_cut else "\0")


class Scanner:
    def __init__(self, target, encoding, foreign_entities):
        for event in "start", "end", "data", "comment", "pi", "start_ns", "end_ns", "doctype":
            setattr(self, f"on_{event}", getattr(target, event, _ignore))
        self.on_entity = _ignore
        self.decoder = _Decoder(encoding)
        self.foreign_entities = foreign_entities
        self.text, self.position = "", 0       # the input that is not consumed yet
        self.line, self.column = 1, 0          # where that text starts
        self.ends_with_return = self.has_root = self.is_in_subset = self.has_external_dtd = False
        self.open = []                         # raw name, expanded name, and the namespaces that the element shadows
        self.namespaces = {"xml": _XML_NAMESPACE}
        self.entities, self.sizes, self.defaults = {}, {}, {}
        self.bytes_read = self.bytes_expanded = self.entity_depth = self.floor = 0

    def feed(self, data, is_final=False):
        if not isinstance(data, str):
            data = self.decoder.decode(bytes(memoryview(data)), is_final)
        if not self.bytes_read:
            data = data.removeprefix("\ufeff")
        self.bytes_read += len(data)
        if data:
            data, self.ends_with_return = data[self.ends_with_return and data[0] == "\n":], data[-1] == "\r"
        self.line, self.column = self.locate(self.position)
        data = data.replace("\r\n", "\n").replace("\r", "\n")
        invalid = _INVALID_CHARACTER.search(data)
        self.text = self.text[self.position:] + (data[:invalid.start()] if invalid else data)
        self.position = 0
        while self.position < len(self.text) and (stop := self.token(self.text, self.position)):
            self.position = stop
        if invalid:
            self.fail(_INVALID, len(self.text))
        if is_final and self.text.startswith("<![CDATA[", self.position):
            self.fail(_UNCLOSED_CDATA, len(self.text))
        if is_final and (self.position < len(self.text) or self.open or not self.has_root):
            self.fail(_UNCLOSED if self.position < len(self.text) else _NO_ELEMENT)

    def locate(self, position):
        lines = self.text.count("\n", 0, position)
        return self.line + lines, position - self.text.rfind("\n", 0, position) - 1 + (0 if lines else self.column)

    def fail(self, code, position=None, detail=""):
        line, column = self.locate(self.position if position is None or self.entity_depth else position)
        error = ParseError(f"{_MESSAGES[code]}{detail}: line {line}, column {column}")
        error.code, error.position = code, (line, column)
        raise error

    def token(self, text, start):
        """Returns where the token ends, or None if it needs more input."""
        if text[start] == "<":
            return self.markup(text, start)
        if self.is_in_subset:
            if not (match := _SUBSET_PART.match(text, start)):
                return None if text.find(">", start) < 0 else self.fail(_SYNTAX)
            self.is_in_subset = text[start] != "]"
            return match.end()
        if text[start] == "&":
            return self.reference(text, start) if self.open else self.fail(_INVALID)
        data = _TEXT.match(text, start)[0]
        if self.open:
            self.on_data(data) if "]]>" not in data else self.fail(_INVALID, start + data.index("]]>") + 2)
        elif junk := data.lstrip(" \t\n"):
            start += len(data) - len(junk)
            word_end = re.compile(r"[\w.:-]*").match(text, start).end()
            if text[word_end:word_end + 1] not in ("", " ", "\t", "\n", ">", ",", ")", "["):
                self.fail(_INVALID, word_end)
            self.fail(_JUNK if self.has_root else _SYNTAX, start)
        return start + len(data)

    def markup(self, text, start):
        tag = _TAG.match(text, start)
        if tag[1] and not self.open:
            self.fail(_INVALID, start + 1)
        if tag[2]:
            return self.end_tag(text, tag) if tag[1] else self.start_tag(text, tag)
        for opener, closer, handle in ("<!--", "-->", self.comment), ("<?", "?>", self.instruction), ("<![CDATA[", "]]>", self.cdata):
            if text.startswith(opener, start):
                stop = text.find(closer, start + len(opener))
                return None if stop < 0 else handle(text[start + len(opener):stop], start) or stop + len(closer)
            if opener.startswith(text[start:start + len(opener)]):
                return None
        if text.startswith("<!", start) and not self.has_root:
            return self.declaration(text, start)
        return None if tag.end() == len(text) else self.fail(_INVALID, tag.end() + text.startswith("<!", start))

    def comment(self, body, start):
        if "--" in body + "-":
            self.fail(_INVALID, start + (body + "-").index("--") + 6)
        self.on_comment(body)

    def cdata(self, body, start):
        self.on_data(body) if self.open else self.fail(_JUNK if self.has_root else _SYNTAX)

    def instruction(self, body, start):
        match = _INSTRUCTION.fullmatch(body) or self.fail(_INVALID, start + 2)
        if match[1].lower() != "xml":
            self.on_pi(match[1], match[2] or "")
        elif self.locate(start) != (1, 0):
            self.fail(_JUNK if self.has_root and not self.open else _MISPLACED)
        elif not _XML_DECLARATION.fullmatch(body):
            self.fail(_BAD_DECLARATION)

    def declaration(self, text, start):
        match = (_DECLARATION if self.is_in_subset else _DOCTYPE).match(text, start)
        if not match:
            return None
        if not self.is_in_subset:
            self.is_in_subset, self.has_external_dtd = match[4] == "[", match[3] is not None
            if self.has_external_dtd:
                self.on_doctype(match[1], match[2] and match[2][1:-1], match[3][1:-1])
        elif match[1] == "ENTITY":
            value = match[4].rstrip()
            value = _REFERENCE.sub(
                lambda one: self.character(one[1]) if one[1][:1] == "#" else one[0], value[1:-1]) if value[:1] in ("'", '"') else None
            self.on_entity(match[3], int(bool(match[2])), value)
            if not match[2]:
                self.entities.setdefault(match[3], value)
        elif match[1] == "ATTLIST":
            for name, value in _DEFAULT.findall(match[4]):
                if value:
                    self.defaults.setdefault(match[3], {}).setdefault(name, self.attribute_value(value[1:-1], start))
        return match.end()

    def start_tag(self, text, tag):
        if self.has_root and not self.open or self.is_in_subset:
            self.fail(_JUNK if self.has_root else _SYNTAX)
        found, position = [], tag.end()
        while match := _ATTRIBUTE.match(text, position):
            found.append(match)
            position = match.end()
        if not (end := _TAG_END.match(text, position)):
            position = _VALID_START_OF_REST.match(text, position).end()
            return None if position == len(text) else self.fail(_INVALID, position)
        attributes = {}
        for match in found:
            if match[1] in attributes:
                self.fail(_DUPLICATE, match.start(1))
            attributes[match[1]] = self.attribute_value(match[2][1:-1], match.start(2) + 1)
        for name, value in self.defaults.get(tag[2], {}).items():
            attributes.setdefault(name, value)
        self.open_element(tag[2], attributes)
        if end[1]:
            self.close_element()
        return end.end()

    def open_element(self, name, attributes):
        shadowed = []
        for key in [key for key in attributes if key == "xmlns" or key.startswith("xmlns:")]:
            shadowed.append((key[6:], self.namespaces.get(key[6:])))
            self.namespaces[key[6:]] = uri = attributes.pop(key)
            self.on_start_ns(key[6:], uri)
        expanded = {self.expand_name(key) if ":" in key else key: value for key, value in attributes.items()}
        if len(expanded) < len(attributes):
            self.fail(_DUPLICATE)
        self.has_root = True
        self.open.append((name, self.expand_name(name), shadowed))
        self.on_start(self.open[-1][1], expanded)

    def expand_name(self, name):
        prefix, _, local = name.rpartition(":")
        uri = self.namespaces.get(prefix)
        return f"{{{uri}}}{local}" if uri else self.fail(_UNBOUND) if prefix else name

    def end_tag(self, text, tag):
        end = _TAG_END.match(text, tag.end())
        if not end or end[1]:
            rest = text[tag.end():].lstrip(" \t\n")
            return self.fail(_INVALID, len(text) - len(rest)) if rest else None
        if len(self.open) == self.floor or self.open[-1][0] != tag[2]:
            self.fail(_ASYNCHRONOUS if len(self.open) == self.floor else _MISMATCH, tag.start(2))
        self.close_element()
        return end.end()

    def close_element(self):
        _, name, shadowed = self.open.pop()
        self.on_end(name)
        for prefix, uri in reversed(shadowed):
            self.namespaces[prefix] = uri
            self.on_end_ns(prefix)

    def character(self, name):
        digits, base = (name[2:], 16) if name[1:2] == "x" else (name[1:], 10)
        code = int(digits.lstrip("0")[:8] or "0", base)
        return self.fail(_BAD_CHARACTER) if code > 0x10FFFF or _INVALID_CHARACTER.match(chr(code)) else chr(code)

    def reference(self, text, start):
        match = _REFERENCE.match(text, start)
        name = match[1]
        if not match[2] or name in ("", "#", "#x"):
            return None if match.end(1) == len(text) else self.fail(_INVALID, match.end(1))
        if name[0] == "#" or name in _PREDEFINED:
            self.on_data(_PREDEFINED.get(name) or self.character(name))
        elif self.entities.get(name) is not None:
            self.expand_content(self.enter_entity(name))
        elif self.has_external_dtd or name in self.entities:
            self.on_data(self.foreign_entities[name]) if name in self.foreign_entities else self.fail(_UNDEFINED, detail=f" &{name};")
        else:
            self.fail(_UNDEFINED)
        return match.end()

    def expand_content(self, value):
        outer, self.floor, position = self.floor, len(self.open), 0
        while position < len(value):
            position = self.token(value, position) or self.fail(_UNCLOSED)
        if len(self.open) != self.floor:
            self.fail(_ASYNCHRONOUS)
        self.floor = outer
        self.entity_depth -= 1

    def attribute_value(self, value, start):
        def replace(match):
            name = match[1]
            if not match[2] or name in ("", "#", "#x"):
                self.fail(_INVALID, start + match.end(1))
            if name[0] == "#" or name in _PREDEFINED:
                return _PREDEFINED.get(name) or self.character(name)
            if self.entities.get(name) is None:
                self.fail(_UNDEFINED)
            expanded = self.attribute_value(self.enter_entity(name), start)
            self.entity_depth -= 1
            return expanded

        value = value.replace("\n", " ").replace("\t", " ")
        return _REFERENCE.sub(replace, value) if "&" in value else value

    def enter_entity(self, name):
        """Measures the whole expansion first, so that a hostile document fails before any of it is built."""
        if not self.entity_depth:
            self.bytes_expanded += self.size_of(name)
            if self.bytes_expanded > max(_ALWAYS_ALLOWED, _MAX_AMPLIFICATION * self.bytes_read):
                self.fail(_AMPLIFIED)
        self.entity_depth += 1
        return self.entities[name]

    def size_of(self, name):
        if name not in self.sizes:
            self.sizes[name] = None
            value = self.entities.get(name) or ""
            self.sizes[name] = len(value) + sum([self.size_of(inner) for inner, _ in _REFERENCE.findall(value)])
        return self.fail(_RECURSIVE) if self.sizes[name] is None else self.sizes[name]
