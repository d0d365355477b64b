# Expat's interface to the library's own XML scanner. External entities are never loaded.
from _xml_scanner import _MESSAGES, ParseError as _ParseError, Scanner as _Scanner


class ExpatError(Exception):
    pass


error = ExpatError


def ErrorString(code, /):
    return _MESSAGES.get(code)


class _Events(_Scanner):
    """Reports to a parser's handlers, which can change at any time."""

    def __init__(self, parser, encoding, separator):
        super().__init__(None, encoding, {})
        self.parser, self.separator, self.waiting = parser, separator, []
        self.on_start, self.on_data = self.report_start, self.report_data
        self.on_end = lambda name: self.report("EndElement", name)
        self.on_comment = lambda text: self.report("Comment", text)
        self.on_pi = lambda target, text: self.report("ProcessingInstruction", target, text)
        self.on_start_ns = lambda prefix, uri: self.report("StartNamespaceDecl", prefix or None, uri or None)
        self.on_end_ns = lambda prefix: self.report("EndNamespaceDecl", prefix or None)
        self.on_entity = lambda name, is_parameter, value: self.report("EntityDecl", name, is_parameter, value, None, None, None, None)

    def report(self, event, *arguments):
        if handler := getattr(self.parser, f"{event}Handler"):
            self.flush()
            handler(*arguments)

    def report_start(self, name, attributes):
        self.report("StartElement", name, [part for pair in attributes.items() for part in pair] if self.parser.ordered_attributes
                    else attributes)

    def report_data(self, text):
        self.waiting.append(text)
        if not self.parser.buffer_text:
            self.flush()

    def flush(self):
        text, self.waiting = "".join(self.waiting), []
        if text and self.parser.CharacterDataHandler:
            self.parser.CharacterDataHandler(text)

    def cdata(self, body, start):
        self.report("StartCdataSection")
        super().cdata(body, start)
        self.report("EndCdataSection")

    def open_element(self, name, attributes):
        if self.separator is not None:
            return super().open_element(name, attributes)
        self.has_root = True
        self.open.append((name, name, []))
        self.on_start(name, attributes)

    def expand_name(self, name):
        uri, brace, local = super().expand_name(name).rpartition("}")
        return f"{uri[1:]}{self.separator}{local}" if brace else local


class XMLParserType:
    _handlers = [f"{event}Handler" for event in """StartElement EndElement CharacterData Comment ProcessingInstruction EntityDecl
        StartNamespaceDecl EndNamespaceDecl StartCdataSection EndCdataSection ExternalEntityRef""".split()]
    __slots__ = "_events", "buffer_text", "buffer_size", "ordered_attributes", *_handlers

    def __init__(self, encoding, separator):
        for name in self._handlers:
            setattr(self, name, None)
        self.buffer_text = self.ordered_attributes = False
        self.buffer_size = 8192
        self._events = _Events(self, encoding, separator)

    CurrentLineNumber = property(lambda self: self._events.locate(self._events.position)[0])
    CurrentColumnNumber = property(lambda self: self._events.locate(self._events.position)[1])

    def Parse(self, data, isfinal=False, /):
        try:
            self._events.feed(data, isfinal)
        except _ParseError as cause:
            failure = ExpatError(cause.msg)
            failure.code, (failure.lineno, failure.offset) = cause.code, cause.position
            raise failure from None
        self._events.flush()
        return 1

    def ParseFile(self, file, /):
        while data := file.read(65536):
            if isinstance(data, str):
                raise TypeError("read() did not return a bytes object (type=str)")
            self.Parse(data)
        return self.Parse(b"", True)


def ParserCreate(encoding=None, namespace_separator=None, intern=None):
    if len(namespace_separator or "") > 1:
        raise ValueError("namespace_separator must be at most one character, omitted, or None")
    return XMLParserType(encoding, namespace_separator)
