# An event-based HTML tokenizer that tolerates malformed markup.
import re
from html import unescape

_TAG_NAME = re.compile(r"[a-zA-Z][^\t\n\r\f />\x00]*")
_ATTRIBUTE = re.compile(r"""(?:\s|/(?!>))*+(?:([^\s/>][^\s/=>]*+)(?:\s*+=++\s*+('[^']*+'?|"[^"]*+"?|[^>\s]*+))?)?""")
_REFERENCE = re.compile(r"&(?:#([0-9]+|[xX][0-9a-fA-F]+)(?![0-9a-fA-F])|([a-zA-Z][-.a-zA-Z0-9]*+))(;?)")
_MARKUP_OR_REFERENCE = re.compile("[<&]")
_UNFINISHED_REFERENCE = re.compile(r"&[^\s;&]{0,33}\Z")
_COMMENT_END = re.compile(r"--\s*>")
_SECTION_END = re.compile(r"]\s*(?:]\s*)?>")
_CDATA_END = re.compile(r"]\s*]\s*>")


class HTMLParser:
    CDATA_CONTENT_ELEMENTS = ("script", "style")

    def __init__(self, *, convert_charrefs=True):
        self.convert_charrefs = convert_charrefs
        self.reset()

    def reset(self):
        self.rawdata = ""
        self.lasttag = "???"
        self.cdata_elem = None
        self.lineno, self.offset = 1, 0
        self.__start_tag = None

    def feed(self, data):
        self.rawdata += data
        self.goahead(False)

    def close(self): self.goahead(True)
    def getpos(self): return self.lineno, self.offset
    def get_starttag_text(self): return self.__start_tag
    def set_cdata_mode(self, elem): self.cdata_elem = elem.lower()
    def clear_cdata_mode(self): self.cdata_elem = None

    def goahead(self, end):
        """Each step returns where its token ends, or None if it needs more input."""
        text, position = self.rawdata, 0
        while position < len(text):
            if self.cdata_elem:
                stop = self.__raw_text(text, position)
            elif text[position] == "<":
                stop = self.__markup(text, position) or end and self.__unfinished_markup(text, position)
            elif text[position] == "&" and not self.convert_charrefs:
                stop = self.__reference(text, position, end)
            else:
                stop = self.__text(text, position, end)
            if not stop:
                break
            if lines := text.count("\n", position, stop):
                self.lineno += lines
                self.offset = stop - text.rindex("\n", position, stop) - 1
            else:
                self.offset += stop - position
            position = stop
        self.rawdata = text[position:]

    def __emit_text(self, data):
        self.handle_data(unescape(data) if self.convert_charrefs and "&" in data else data)

    def __text(self, text, start, is_final):
        if self.convert_charrefs:
            stop = text.find("<", start)
            if stop < 0 and not is_final and _UNFINISHED_REFERENCE.search(text, max(start, len(text) - 34)):
                return None
        else:
            stop = match.start() if (match := _MARKUP_OR_REFERENCE.search(text, start)) else -1
        stop = len(text) if stop < 0 else stop
        self.__emit_text(text[start:stop])
        return stop

    def __raw_text(self, text, start):
        match = re.compile(rf"</\s*{re.escape(self.cdata_elem)}\s*>", re.IGNORECASE).search(text, start)
        if not match:
            return None
        if match.start() > start:
            self.handle_data(text[start:match.start()])
            return match.start()
        self.handle_endtag(self.cdata_elem)
        self.clear_cdata_mode()
        return match.end()

    def __reference(self, text, start, is_final):
        match = _REFERENCE.match(text, start)
        if match and (match[3] or match.end() < len(text)):
            self.handle_charref(match[1]) if match[1] else self.handle_entityref(match[2])
            return match.end()
        if not is_final and (match or text[start:start + 4].lower() in ("&", "&#", "&#x")):
            return None
        stop = match.end() if match else start + 1 + text.startswith("&#", start)
        self.handle_data(text[start:stop])
        return stop

    def __markup(self, text, start):
        if name := _TAG_NAME.match(text, start + 1):
            return self.__open_tag(text, start, name)
        kind = text[start + 1:start + 2]
        if kind not in ("/", "!", "?", ""):
            self.handle_data("<")
            return start + 1
        if text.startswith("<!--", start):
            return self.__until(_COMMENT_END, text, start + 4, self.handle_comment)
        if text.startswith("<![", start):
            is_cdata = text[start + 3:start + 8].lower() == "cdata"
            return self.__until(_CDATA_END if is_cdata else _SECTION_END, text, start + 3, self.unknown_decl)
        stop = text.find(">", start)
        if stop < 0:
            return None
        body = text[start + 2:stop]
        if kind == "?":
            self.handle_pi(body)
        elif kind == "/" and (name := _TAG_NAME.match(body) or _TAG_NAME.fullmatch(body.strip())):
            self.handle_endtag(name[0].lower())
        elif kind == "!" and body[:7].lower() == "doctype":
            self.handle_decl(body)
        elif body or kind == "!":
            self.handle_comment(body)
        return stop + 1

    def __until(self, pattern, text, start, handle):
        if match := pattern.search(text, start):
            handle(text[start:match.start()])
            return match.end()

    def __unfinished_markup(self, text, start):
        stop = text.find(">", start + 1) + 1 or max(text.find("<", start + 1), start + 1)
        self.__emit_text(text[start:stop])
        return stop

    def __open_tag(self, text, start, name):
        attributes, self.__start_tag = [], None
        match = _ATTRIBUTE.match(text, name.end())
        while match[1]:
            value = match[2]
            if value and value[0] in "'\"":
                value = value[1:-1]
            attributes.append((match[1].lower(), value and unescape(value)))
            match = _ATTRIBUTE.match(text, match.end())
        if match.end() == len(text):
            return None
        is_empty = text[match.end()] == "/"
        stop = match.end() + 1 + is_empty
        self.__start_tag = text[start:stop]
        self.lasttag = tag = name[0].lower()
        if is_empty:
            self.handle_startendtag(tag, attributes)
        else:
            self.handle_starttag(tag, attributes)
            if tag in self.CDATA_CONTENT_ELEMENTS:
                self.set_cdata_mode(tag)
        return stop

    def handle_startendtag(self, tag, attrs):
        self.handle_starttag(tag, attrs)
        self.handle_endtag(tag)

    def handle_starttag(self, tag, attrs): pass
    def handle_endtag(self, tag): pass
    def handle_data(self, data): pass
    def handle_charref(self, name): pass
    def handle_entityref(self, name): pass
    def handle_comment(self, data): pass
    def handle_decl(self, decl): pass
    def handle_pi(self, data): pass
    def unknown_decl(self, data): pass
