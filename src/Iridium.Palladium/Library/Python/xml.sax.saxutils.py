def _replaced(data, replacements):
    for old, new in replacements.items():
        data = data.replace(old, new)
    return data


def escape(data, entities={}):
    return _replaced(_replaced(data, {"&": "&amp;", ">": "&gt;", "<": "&lt;"}), entities)


def unescape(data, entities={}):
    return _replaced(_replaced(data, {"&lt;": "<", "&gt;": ">"}), entities).replace("&amp;", "&")


def quoteattr(data, entities={}):
    data = escape(data, {**entities, "\n": "&#10;", "\r": "&#13;", "\t": "&#9;"})
    return f"'{data}'" if '"' in data and "'" not in data else '"' + data.replace('"', "&quot;") + '"'


class XMLGenerator:
    def __init__(self, out=None, encoding="iso-8859-1", short_empty_elements=False):
        import io, sys
        self._out, self._encoding, self._short_empty_elements = sys.stdout if out is None else out, encoding, short_empty_elements
        self._takes_text = out is None or isinstance(out, io.TextIOBase)
        self._is_tag_open = False
        self._prefixes, self._undeclared = [("xml", "http://www.w3.org/XML/1998/namespace")], []

    def _write(self, text):
        if self._is_tag_open:
            self._is_tag_open, text = False, ">" + text
        self._out.write(text if self._takes_text else text.encode(self._encoding, "xmlcharrefreplace"))

    def _text(self, content):
        return content if isinstance(content, str) else str(content, self._encoding)

    def _qname(self, name):
        prefix = name[0] and {uri: prefix for prefix, uri in self._prefixes}[name[0]]
        return f"{prefix}:{name[1]}" if prefix else name[1]

    def startDocument(self):
        self._write(f'<?xml version="1.0" encoding="{self._encoding}"?>\n')

    def endDocument(self):
        if hasattr(self._out, "flush"):
            self._out.flush()

    def startPrefixMapping(self, prefix, uri):
        self._prefixes.append((prefix, uri))
        self._undeclared.append((f"xmlns:{prefix}" if prefix else "xmlns", uri))

    def endPrefixMapping(self, prefix):
        self._prefixes.pop()

    def startElement(self, name, attrs):
        attributes = "".join([f" {key}={quoteattr(value)}" for key, value in attrs.items()])
        self._write(f"<{name}{attributes}{'' if self._short_empty_elements else '>'}")
        self._is_tag_open = self._short_empty_elements

    def endElement(self, name):
        is_empty, self._is_tag_open = self._is_tag_open, False
        self._write("/>" if is_empty else f"</{name}>")

    def startElementNS(self, name, qname, attrs):
        declared, self._undeclared = dict(self._undeclared), []
        XMLGenerator.startElement(self, self._qname(name), declared | {self._qname(key): value for key, value in attrs.items()})

    def endElementNS(self, name, qname):
        XMLGenerator.endElement(self, self._qname(name))

    def characters(self, content):
        if content:
            self._write(escape(self._text(content)))

    def ignorableWhitespace(self, content):
        if content:
            self._write(self._text(content))

    def processingInstruction(self, target, data):
        self._write(f"<?{target} {data}?>")
