# A parser for TOML 1.0.
import re
from datetime import date, datetime, time, timedelta, timezone

_SPACE = re.compile(r"[ \t]*")
_COMMENT = re.compile(r"#[^\x00-\x08\x0a-\x1f\x7f]*")
_BARE_KEY = re.compile(r"[A-Za-z0-9_-]+")
_CLOCK = r"([01][0-9]|2[0-3]):([0-5][0-9]):([0-5][0-9])(?:\.([0-9]+))?"
_TIME = re.compile(_CLOCK)
_DATE = re.compile(rf"([0-9]{{4}})-(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])(?:[Tt ]{_CLOCK}([Zz]|[+-](?:[01][0-9]|2[0-3]):[0-5][0-9])?)?")
_NUMBER = re.compile(r"0x[0-9A-Fa-f](?:_?[0-9A-Fa-f])*|0o[0-7](?:_?[0-7])*|0b[01](?:_?[01])*"
                     r"|[+-]?(?:(inf|nan)|(?:0|[1-9](?:_?[0-9])*)((?:\.[0-9](?:_?[0-9])*)?(?:[eE][+-]?[0-9](?:_?[0-9])*)?))")
_PLAIN = {'"': re.compile(r'[^"\\\x00-\x08\x0a-\x1f\x7f]*'), "'": re.compile(r"[^'\x00-\x08\x0a-\x1f\x7f]*")}
_CONTINUATION = re.compile(r"\\[ \t]*\n[ \t\n]*")
_ESCAPES = dict(zip('btnfr"\\', '\b\t\n\f\r"\\'))

# How a table or array came to exist decides what may add to it later.
_IMPLIED, _DECLARED, _DOTTED, _TABLE_ARRAY = range(4)


class TOMLDecodeError(ValueError):
    pass


def load(fp, /, *, parse_float=float):
    data = fp.read()
    if isinstance(data, str):
        raise TypeError("File must be opened in binary mode, e.g. use `open('foo.toml', 'rb')`")
    return loads(data.decode(), parse_float=parse_float)


def loads(s, /, *, parse_float=float):
    return _Parser(s.replace("\r\n", "\n"), parse_float).document()


class _Parser:
    def __init__(self, text, parse_float):
        self.text, self.parse_float = text, parse_float
        self.position = 0
        self.origins = {}                      # by id; inline tables and arrays are absent, and immutable

    def fail(self, message):
        line = self.text.count("\n", 0, self.position) + 1
        column = self.position - self.text.rfind("\n", 0, self.position)
        where = "end of document" if self.position >= len(self.text) else f"line {line}, column {column}"
        raise TOMLDecodeError(f"{message} (at {where})")

    def peek(self):
        return self.text[self.position:self.position + 1]

    def accept(self, token):
        found = self.text.startswith(token, self.position)
        self.position += len(token) * found
        return found

    def match(self, pattern):
        if match := pattern.match(self.text, self.position):
            self.position = match.end()
        return match

    def skip_comment(self):
        self.match(_SPACE)
        if self.match(_COMMENT) and self.peek() not in ("", "\n"):
            self.fail(f"Found invalid character {self.peek()!r}")

    def skip_lines(self):
        self.skip_comment()
        while self.accept("\n"):
            self.skip_comment()

    def add(self, parent, key, value, origin):
        parent[key] = value
        self.origins[id(value)] = origin
        return value

    def document(self):
        root = table = {}
        path = ()
        self.skip_lines()
        while character := self.peek():
            if character == "[":
                path, table = self.header(root)
            elif character in "\"'" or _BARE_KEY.match(character):
                self.assignment(table, path)
            else:
                self.fail("Invalid statement")
            self.skip_comment()
            if self.peek() not in ("", "\n"):
                self.fail("Expected newline or end of document after a statement")
            self.skip_lines()
        return root

    def header(self, table):
        is_array = self.accept("[[") or not self.accept("[")
        path = self.key()
        immutable = f"Cannot mutate immutable namespace {path}" if is_array else f"Cannot declare {path} twice"
        for depth, name in enumerate(path, 1):
            is_last = depth == len(path)
            if name not in table:
                self.add(table, name, *(([], _TABLE_ARRAY) if is_last and is_array else ({}, _IMPLIED)))
            table = table[name]
            origin = self.origins.get(id(table)) if isinstance(table, (dict, list)) else self.fail("Cannot overwrite a value")
            if origin is None or is_last and not is_array and origin != _IMPLIED:
                self.fail(immutable)
            if is_last and is_array:
                table.append({}) if origin == _TABLE_ARRAY else self.fail("Cannot overwrite a value")
            if origin == _TABLE_ARRAY:
                table = table[-1]
        self.origins[id(table)] = _DECLARED
        if not self.accept("]]" if is_array else "]"):
            self.fail("Expected ']]' at the end of an array declaration" if is_array
                      else "Expected ']' at the end of a table declaration")
        return path, table

    def assignment(self, table, section=None):
        path = self.key()
        if not self.accept("="):
            self.fail("Expected '=' after a key in a key/value pair")
        self.match(_SPACE)
        value = self.value()
        for depth, name in enumerate(path[:-1], 1):
            table = table[name] if name in table else self.add(table, name, {}, _DOTTED)
            origin = self.origins.get(id(table)) if isinstance(table, (dict, list)) else self.fail("Cannot overwrite a value")
            if origin is None:
                self.fail(f"Cannot mutate immutable namespace {path if section is None else section + path[:-1]}")
            if origin in (_DECLARED, _TABLE_ARRAY):
                self.fail(f"Cannot redefine namespace {section + path[:depth]}")
            self.origins[id(table)] = _DOTTED
        if path[-1] in table:
            self.fail(f"Duplicate inline table key {path[-1]!r}" if section is None else "Cannot overwrite a value")
        table[path[-1]] = value

    def key(self):
        parts = []
        while not parts or self.accept("."):
            self.match(_SPACE)
            if self.peek() in _PLAIN:
                parts.append(self.string(self.peek()))
            else:
                parts.append((self.match(_BARE_KEY) or self.fail("Invalid initial character for a key part"))[0])
            self.match(_SPACE)
        return tuple(parts)

    def value(self):
        character = self.peek()
        if character in _PLAIN:
            return self.string(character * 3 if self.text.startswith(character * 3, self.position) else character)
        if self.accept("["):
            return self.array()
        if self.accept("{"):
            return self.inline_table()
        if self.accept("true") or self.accept("false"):
            return character == "t"
        if match := self.match(_DATE):
            return self.date(match)
        if match := self.match(_TIME):
            return time(*_clock(*match.groups()))
        match = self.match(_NUMBER) or self.fail("Invalid value")
        if not match[1] and not match[2]:
            return int(match[0], 0)
        number = self.parse_float(match[0])
        if isinstance(number, (dict, list)):
            raise ValueError("parse_float must not return dicts or lists")
        return number

    def date(self, match):
        day, offset = map(int, match.groups()[:3]), match[8]
        zone = offset and (timezone.utc if offset in "Zz" else timezone(
            timedelta(hours=int(offset[:3]), minutes=int(offset[0] + offset[4:]))))
        try:
            return datetime(*day, *_clock(*match.groups()[3:7]), zone) if match[4] else date(*day)
        except ValueError:
            self.position = match.start()
        self.fail("Invalid date or datetime")

    def array(self):
        items = []
        self.skip_lines()
        while not self.accept("]"):
            items.append(self.value())
            self.skip_lines()
            if self.peek() != "]" and not self.accept(","):
                self.fail("Unclosed array")
            self.skip_lines()
        return items

    def inline_table(self):
        table = {}
        self.match(_SPACE)
        while not self.accept("}"):
            if table and not self.accept(","):
                self.fail("Unclosed inline table")
            self.assignment(table)
            self.match(_SPACE)
        return table

    def string(self, delimiter):
        quote, is_multiline, parts = delimiter[0], len(delimiter) == 3, []
        self.accept(delimiter)
        if is_multiline:
            self.accept("\n")
        while True:
            parts.append(self.match(_PLAIN[quote])[0])
            character = self.peek()
            if self.accept(delimiter):
                # Up to two quotes may precede the closing delimiter.
                return "".join(parts) + quote * (is_multiline and self.accept(quote) + self.accept(quote))
            if character == "\\":
                parts.append("" if is_multiline and self.match(_CONTINUATION) else self.escape())
            elif is_multiline and character in (quote, "\n"):
                parts.append(character)
                self.position += 1
            elif quote == '"':
                self.fail(f"Illegal character {character!r}" if character else "Unterminated string")
            elif self.text.find(delimiter, self.position) >= 0:
                self.fail(f"Found invalid character {character!r}")
            else:
                self.position = len(self.text)
                self.fail(f"Expected {delimiter!r}")

    def escape(self):
        letter = self.text[self.position + 1:self.position + 2]
        self.position += 2
        if letter in _ESCAPES:
            return _ESCAPES[letter]
        size = {"u": 4, "U": 8}.get(letter) or self.fail("Unescaped '\\' in a string")
        digits = self.text[self.position:self.position + size]
        if len(digits) < size or digits.strip("0123456789abcdefABCDEF"):
            self.fail("Invalid hex value")
        self.position += size
        code = int(digits, 16)
        return chr(code) if code < 0xD800 or 0xE000 <= code <= 0x10FFFF else self.fail("Escaped character is not a Unicode scalar value")


def _clock(hour, minute, second, fraction):
    return int(hour), int(minute), int(second), int((fraction or "")[:6].ljust(6, "0"))
