# An event-based HTML tokenizer that tolerates malformed markup. Subclasses of CPython's parser override its parse_…
# steps and replace its patterns, so these have the same names and contracts: a step returns where its token ends, or -1
# if it needs more input.
import re
from html import unescape

interesting_normal = re.compile("[<&]")
starttagopen = re.compile("<[a-zA-Z]")
endtagopen = re.compile("</")
endendtag = piclose = re.compile(">")
commentclose = re.compile(r"--\s*>")
charref = re.compile("&#(?:[0-9]+|[xX][0-9a-fA-F]+)[^0-9a-fA-F]")
entityref = re.compile("&([a-zA-Z][-.a-zA-Z0-9]*+)[^a-zA-Z0-9]")
incomplete = re.compile("&[a-zA-Z#]")
tagfind_tolerant = re.compile(r"([a-zA-Z][^\t\n\r\f />\x00]*+)(?:\s|/(?!>))*+")
attrfind_tolerant = re.compile(r"""([^\s/>][^\s/=>]*+)(\s*+=++\s*+('[^']*+'?|"[^"]*+"?|[^>\s]*+))?(?:\s|/(?!>))*+""")
locatestarttagend_tolerant = re.compile(f"<{tagfind_tolerant.pattern}(?:{attrfind_tolerant.pattern})*+")

_UNFINISHED_REFERENCE = re.compile(r"&[^\s;&]{0,33}\Z")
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
        self.interesting, self.cdata_elem = interesting_normal, None
        self.lineno, self.offset = 1, 0
        self.__start_tag = None

    def feed(self, data):
        self.rawdata += data
        self.goahead(False)

    def close(self): self.goahead(True)
    def getpos(self): return self.lineno, self.offset
    def get_starttag_text(self): return self.__start_tag

    def set_cdata_mode(self, elem):
        self.cdata_elem = elem.lower()
        self.interesting = re.compile(rf"</\s*{re.escape(self.cdata_elem)}\s*>", re.IGNORECASE)

    def clear_cdata_mode(self):
        self.interesting, self.cdata_elem = interesting_normal, None

    def updatepos(self, i, j):
        if lines := self.rawdata.count("\n", i, j):
            self.lineno += lines
            self.offset = j - self.rawdata.rindex("\n", i, j) - 1
        else:
            self.offset += j - i
        return j

    def goahead(self, end):
        text, position = self.rawdata, 0
        while position < len(text):
            if self.cdata_elem:
                stop = self.__raw_text(text, position)
            elif text[position] == "<":
                stop = self.__markup(text, position)
                if stop < 0 and end:
                    stop = self.__emit_text(text, position, text.find(">", position + 1) + 1 or max(text.find("<", position + 1), position + 1))
            elif text[position] == "&" and not self.convert_charrefs:
                stop = self.__reference(text, position, end)
            else:
                stop = self.__text(text, position, end)
            if stop < 0:
                break
            position = self.updatepos(position, stop)
        self.rawdata = text[position:]

    def __emit_text(self, text, start, stop):
        data = text[start:stop]
        self.handle_data(unescape(data) if self.convert_charrefs and not self.cdata_elem and "&" in data else data)
        return stop

    def __text(self, text, start, is_final):
        if self.convert_charrefs:
            stop = text.find("<", start)
            if stop < 0 and not is_final and _UNFINISHED_REFERENCE.search(text, max(start, len(text) - 34)):
                return -1
        else:
            stop = match.start() if (match := self.interesting.search(text, start)) else -1
        return self.__emit_text(text, start, len(text) if stop < 0 else stop)

    def __raw_text(self, text, start):
        if not (match := self.interesting.search(text, start)):
            return -1
        return self.__emit_text(text, start, match.start()) if match.start() > start else self.parse_endtag(start)

    def __reference(self, text, start, is_final):
        if match := charref.match(text, start):
            self.handle_charref(match[0][2:-1])
        elif match := entityref.match(text, start):
            self.handle_entityref(match[1])
        elif not is_final and _UNFINISHED_REFERENCE.match(text, start):
            return -1
        else:
            return self.__emit_text(text, start, start + 1 + text.startswith("&#", start))
        return match.end() - (not match[0].endswith(";"))

    def __markup(self, text, start):
        for opening, parse in ("</", self.parse_endtag), ("<!--", self.parse_comment), ("<?", self.parse_pi), ("<!", self.parse_html_declaration):
            if text.startswith(opening, start) and not starttagopen.match(text, start):
                return parse(start)
        if starttagopen.match(text, start):
            return self.parse_starttag(start)
        return self.__emit_text(text, start, start + 1) if start + 1 < len(text) else -1

    def __until(self, pattern, start, handle):
        if not (match := pattern.search(self.rawdata, start)):
            return -1
        if handle:
            handle(self.rawdata[start:match.start()])
        return match.end()

    def parse_comment(self, i, report=1): return self.__until(commentclose, i + 4, report and self.handle_comment)
    def parse_bogus_comment(self, i, report=1): return self.__until(endendtag, i + 2, report and self.handle_comment)
    def parse_pi(self, i): return self.__until(piclose, i + 2, self.handle_pi)

    def parse_marked_section(self, i, report=1):
        is_cdata = self.rawdata[i + 3:i + 8].lower() == "cdata"
        return self.__until(_CDATA_END if is_cdata else _SECTION_END, i + 3, report and self.unknown_decl)

    def parse_html_declaration(self, i):
        if self.rawdata.startswith("<!--", i):
            return self.parse_comment(i)
        if self.rawdata.startswith("<![", i):
            return self.parse_marked_section(i)
        if self.rawdata[i:i + 9].lower() == "<!doctype":
            return self.__until(endendtag, i + 2, self.handle_decl)
        return self.parse_bogus_comment(i)

    def parse_endtag(self, i):
        if not (close := endendtag.search(self.rawdata, i)):
            return -1
        body = self.rawdata[i + 2:close.start()]
        if name := tagfind_tolerant.match(body) or tagfind_tolerant.fullmatch(body.strip()):
            self.handle_endtag(name[1].lower())
            self.clear_cdata_mode()
        elif body:
            return self.parse_bogus_comment(i)
        return close.end()

    def check_for_whole_start_tag(self, i):
        stop = locatestarttagend_tolerant.match(self.rawdata, i).end()
        for close in ">", "/>":
            if self.rawdata.startswith(close, stop):
                return stop + len(close)
        after = self.rawdata[stop:stop + 1]
        return -1 if after in "=/" or after.isascii() and after.isalpha() else stop

    def parse_starttag(self, i):
        text, attributes, self.__start_tag = self.rawdata, [], None
        if (stop := self.check_for_whole_start_tag(i)) < 0:
            return stop
        self.__start_tag = text[i:stop]
        name = last = tagfind_tolerant.match(text, i + 1)
        while last.end() < stop and (match := attrfind_tolerant.match(text, last.end())):
            value = match[3][1:-1] if match[3] and match[3][0] in "'\"" else match[3]
            attributes.append((match[1].lower(), value and unescape(value)))
            last = match
        self.lasttag = tag = name[1].lower()
        close = text[last.end():stop].strip()
        if close == "/>":
            self.handle_startendtag(tag, attributes)
        elif close == ">":
            self.handle_starttag(tag, attributes)
            if tag in self.CDATA_CONTENT_ELEMENTS:
                self.set_cdata_mode(tag)
        else:
            self.handle_data(text[i:stop])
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
