# Splits Python source into tokens. As before Python 3.12, an f-string is one STRING token.
import re
from collections import namedtuple
from token import *

_NUMBER = r"0[xXoObB]\w+|(?:[0-9][0-9_]*\.?[0-9_]*|\.[0-9][0-9_]*)(?:[eE][-+]?[0-9][0-9_]*)?[jJ]?"
_OPERATOR = "|".join([re.escape(sign) for sign in sorted(EXACT_TOKEN_TYPES, key=len, reverse=True)])
_TOKEN = re.compile(rf"""[ \t\f]*(?:(?P<COMMENT>\#[^\r\n]*)|(?P<NEWLINE>\r?\n|\Z)|(?P<joint>\\\r?\n)|(?P<NUMBER>{_NUMBER})"""
                    rf"""|(?P<STRING>(?i:rb|br|rf|fr|[rbfu])?(?P<quote>'''|\"\"\"|'|"))|(?P<NAME>\w+)|(?P<OP>{_OPERATOR}|.))""")
_REST_OF_STRING = {quote: re.compile(rf"(?s)(?:\\.|(?!{quote})[^\\{'' if len(quote) == 3 else chr(10)}])*+({quote})?")
                   for quote in ("'", '"', "'''", '"""')}
_TYPES = {"COMMENT": COMMENT, "NUMBER": NUMBER, "NAME": NAME, "OP": OP}
cookie_re = re.compile(r"^[ \t\f]*#.*?coding[:=][ \t]*([-\w.]+)", re.ASCII)


class TokenError(Exception):
    pass


class TokenInfo(namedtuple("TokenInfo", "type string start end line")):
    def __repr__(self):
        return (f"TokenInfo(type={self.type} ({tok_name[self.type]}), string={self.string!r}, start={self.start}, "
                f"end={self.end}, line={self.line!r})")

    @property
    def exact_type(self):
        return EXACT_TOKEN_TYPES.get(self.string, OP) if self.type == OP else self.type


def generate_tokens(readline):
    def read():
        try:
            return readline()
        except StopIteration:
            return ""

    indents, depth, row, is_inside = [0], 0, 0, False
    while line := read():
        row += 1
        position, code = 0, line.lstrip(" \t\f")
        if not is_inside and code[:1] not in "#\r\n":
            position = len(line) - len(code)
            width = len(line[:position].expandtabs())
            if width > indents[-1]:
                indents.append(width)
                yield TokenInfo(INDENT, line[:position], (row, 0), (row, position), line)
            if width not in indents:
                raise IndentationError("unindent does not match any outer indentation level", ("<string>", row, position, line))
            while width < indents[-1]:
                indents.pop()
                yield TokenInfo(DEDENT, "", (row, position), (row, position), line)
            is_inside = True
        while (match := _TOKEN.match(line, position))["joint"] is None:
            kind = "STRING" if match["STRING"] else match.lastgroup
            text, start, position = match[kind], (row, match.start(kind)), match.end()
            if kind == "NEWLINE":
                ends = is_inside and not depth
                yield TokenInfo(NEWLINE if ends else NL, text, start, (row, position + (ends and not text)), line)
                is_inside = is_inside and not ends
                break
            if kind == "STRING":
                lines = line
                while not (rest := _REST_OF_STRING[match["quote"]].match(line, position))[1]:
                    text += line[position:]
                    if rest.end() < len(line) or not (line := read()):
                        raise TokenError("EOF in multi-line string" if len(match["quote"]) == 3 else
                                         f"unterminated string literal (detected at line {row})", (start[0], start[1] + 1))
                    row, position, lines = row + 1, 0, lines + line
                position = rest.end()
                yield TokenInfo(STRING, text + rest[0], start, (row, position), lines)
            else:
                depth = max(0, depth + (text in ("(", "[", "{")) - (text in (")", "]", "}")))
                yield TokenInfo(_TYPES[kind], text, start, (row, position), line)
    if is_inside:
        raise TokenError("unexpected EOF in multi-line statement", (row, 0))
    for kind in [DEDENT] * (len(indents) - 1) + [ENDMARKER]:
        yield TokenInfo(kind, "", (row + 1, 0), (row + 1, 0), "")


def detect_encoding(readline):
    lines = [readline()]
    if lines[0].startswith(b"\xef\xbb\xbf"):
        return "utf-8-sig", [lines[0][3:]]
    if not cookie_re.match(lines[0].decode("latin-1")) and lines[0].lstrip()[:1] in b"#":
        lines.append(readline())
    declared = cookie_re.match(lines[-1].decode("latin-1"))
    return declared[1] if declared else "utf-8", [line for line in lines if line]


def tokenize(readline):
    encoding, waiting = detect_encoding(readline)
    yield TokenInfo(ENCODING, encoding.removesuffix("-sig"), (0, 0), (0, 0), "")
    yield from generate_tokens(lambda: (waiting.pop(0) if waiting else readline()).decode(encoding))


def untokenize(iterable):
    """Tokens with positions keep them. Others get spaces that make them read back as the same tokens."""
    parts, indents, encoding, row, column, previous = [], [""], None, 1, 0, NEWLINE
    for kind, text, *place in iterable:
        if kind == ENCODING:
            encoding = text
        elif kind in (INDENT, DEDENT):
            indents = indents + [text] if kind == INDENT else indents[:-1]
        elif kind != ENDMARKER:
            if previous in (NEWLINE, NL) and kind not in (NEWLINE, NL) and (not place or place[0][1] >= len(indents[-1])):
                parts.append(indents[-1])
                column = len(indents[-1])
            if place:
                (first_row, first_column), end, _ = place
                parts.append("\\\n" * (first_row - row) + " " * (first_column - (column if first_row == row else 0)) + text)
                row, column = (end[0] + 1, 0) if kind in (NEWLINE, NL) else end
            else:
                parts.append(" " * (kind == previous == STRING) + text + " " * (kind in (NAME, NUMBER)))
            previous = kind
    return "".join(parts).encode(encoding) if encoding else "".join(parts)
