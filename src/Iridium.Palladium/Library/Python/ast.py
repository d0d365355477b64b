# Only literal_eval: programs cannot compile source code, so there are no syntax trees.
import re
import unicodedata
from keyword import iskeyword

_TOKEN = re.compile(r"""(?:[ \t\f]|\\\n|\#[^\n]*)*(?:
    (?P<string>(?i:rb|br|rf|fr|[rbfu])?(?:'''(?:[^'\\]+|\\.|'(?!''))*+'''|\"\"\"(?:[^"\\]+|\\.|"(?!""))*+\"\"\"
        |'(?!'')(?:[^'\\\n]+|\\.)*+'|"(?!"")(?:[^"\\\n]+|\\.)*+"))
    |(?P<number>0[xXoObB]\w*|(?:[0-9][0-9_]*\.?[0-9_]*|\.[0-9][0-9_]*)(?:[eE][-+]?[0-9_]+)?[jJ]?)
    |(?P<name>[^\W\d]\w*)
    |(?P<symbol>\.\.\.|\*\*|//|<<|>>|[<>=!:]=|.|\Z))""", re.VERBOSE | re.DOTALL)
_ESCAPE = re.compile(r"\\([0-7]{1,3}|x[0-9a-fA-F]{2}|u[0-9a-fA-F]{4}|U[0-9a-fA-F]{8}|N\{[^}]*\}|.)", re.DOTALL)
_SIMPLE_ESCAPES = dict(zip("\n\\'\"abfnrtv", ["", *"\\'\"\a\b\f\n\r\t\v"]))
_CONSTANTS = {"True": True, "False": False, "None": None, "...": ...}
_CLOSERS = {"(": ")", "[": "]", "{": "}"}
_OPERATORS = {
    **dict.fromkeys("+ - * / // % @ ** << >> & | ^".split(), "BinOp"), **dict.fromkeys(("and", "or"), "BoolOp"),
    **dict.fromkeys("< > <= >= == != in is not".split(), "Compare"), "if": "IfExp", "else": "IfExp", ":=": "NamedExpr"}
_MAX_NESTING = 200


def literal_eval(node_or_string):
    if not isinstance(node_or_string, str):
        raise ValueError(f"malformed node or string: {node_or_string!r}")
    return _Parser(node_or_string.lstrip(" \t").replace("\r\n", "\n").replace("\r", "\n")).parse()


class _Parser:
    """Reads any expression, because one that is not a literal is a ValueError and anything else is a SyntaxError."""

    def __init__(self, source):
        self.source = source
        self.end = 0
        self.brackets = []
        self.error = None                      # raised at the end, unless a syntax error follows

    def parse(self):
        self.skip_blank_lines()
        if self.kind != "symbol" or self.token:
            if self.source[self.source.rfind("\n", 0, self.start) + 1:self.start].strip("\f"):
                self.fail("unexpected indent", IndentationError)
        value = self.expression()
        if self.token == ",":
            value = tuple(self.items([value], "", "\n"))
        if self.token == "\n":
            self.skip_blank_lines()
        if self.token:
            self.fail()
        if self.error:
            raise self.error
        return value

    def fail(self, message="invalid syntax", kind=SyntaxError, at=None):
        at = self.start if at is None else at
        line = self.source.count("\n", 0, at) + 1
        raise kind(message, ("<unknown>", line, at - self.source.rfind("\n", 0, at), self.source.split("\n")[line - 1]))

    def reject(self, node):
        if not self.error:
            line = self.source.count("\n", 0, self.start) + 1
            self.error = ValueError(f"malformed node or string on line {line}: <ast.{node} object>")

    def skip_blank_lines(self):
        self.advance()
        while self.token == "\n":
            self.advance()

    def advance(self):
        while True:
            match = _TOKEN.match(self.source, self.end)
            self.kind = match.lastgroup
            self.token = token = match[self.kind]
            self.start, self.end = match.span(self.kind)
            if token != "\n" or not self.brackets:
                break
        if self.kind == "symbol":
            self.check_symbol(token)

    def check_symbol(self, token):
        if token in _CLOSERS:
            self.brackets.append(self.start)
            if len(self.brackets) > _MAX_NESTING:
                self.fail("too many nested parentheses")
        elif token in (")", "]", "}"):
            if not self.brackets:
                self.fail(f"unmatched {token!r}")
            if _CLOSERS[opener := self.source[self.brackets.pop()]] != token:
                self.fail(f"closing parenthesis {token!r} does not match opening parenthesis {opener!r}")
        elif token in ("'", '"'):
            kind = "triple-quoted string" if self.source.startswith(token * 3, self.start) else "string"
            line = self.source.count("\n", 0, self.start if kind == "string" else None) + 1
            self.fail(f"unterminated {kind} literal (detected at line {line})")
        elif not token and self.brackets:
            self.fail(f"{self.source[self.brackets[-1]]!r} was never closed", at=self.brackets[-1])

    def accept(self, token):
        found = self.token == token
        if found:
            self.advance()
        return found

    def expect(self, token):
        if not self.accept(token):
            self.fail("invalid syntax. Perhaps you forgot a comma?" if self.brackets and self.kind != "symbol" else "invalid syntax")

    def expression(self):
        value = self.operand()
        while self.token in _OPERATORS:
            operator = self.token
            self.advance()
            if operator == "not":
                self.expect("in")
            is_number = self.kind == "number"
            right = self.operand()
            if operator in ("+", "-") and type(value) in (int, float) and type(right) is complex and is_number:
                value = value + right if operator == "+" else value - right
            else:
                self.reject(_OPERATORS[operator])
        return value

    def operand(self):
        if self.token in ("+", "-", "~", "not", "*", "**", "await"):
            operator = self.token
            self.advance()
            is_signed = self.token in ("+", "-")
            value = self.operand()
            if operator in ("+", "-") and type(value) in (int, float, complex) and not is_signed:
                return value if operator == "+" else -value
            return self.reject("UnaryOp")
        value = self.atom()
        while self.token in ("(", "[", "."):
            if self.accept("."):
                self.reject("Attribute")
                self.advance() if self.kind == "name" else self.fail()
            else:
                self.reject("Call" if self.token == "(" else "Subscript")
                self.skip_to_depth(len(self.brackets) - 1)
                self.advance()
        return value

    def skip_to_depth(self, depth):
        while len(self.brackets) > depth:
            self.advance()

    def atom(self):
        kind, token = self.kind, self.token
        if kind == "string":
            return self.strings()
        if token in _CLOSERS:
            return self.display(token)
        if token == "lambda":
            while self.token != ":":
                self.advance() if self.token else self.fail()
            self.advance()
            self.reject("Lambda")
            return self.expression()
        if token not in _CONSTANTS and (kind == "symbol" or iskeyword(token)):
            self.fail()
        value = self.number(token) if kind == "number" else _CONSTANTS.get(token)
        self.advance()
        if token == "set" and self.token == "(":
            depth = len(self.brackets) - 1
            self.advance()
            if self.token != ")":
                self.reject("Call")
                self.skip_to_depth(depth)
            self.advance()
            return set()
        if kind == "name" and token not in _CONSTANTS:
            self.reject({"(": "Call", ".": "Attribute"}.get(self.token, "Name"))
        return value

    def number(self, token):
        try:
            if token[:2].lower() in ("0x", "0o", "0b") or token.replace("_", "").isdigit():
                return int(token, 0)
            return complex(0, float(token[:-1])) if token[-1] in "jJ" else float(token)
        except ValueError:
            pass
        self.fail("leading zeros in decimal integer literals are not permitted; use an 0o prefix for octal integers"
                  if token[0] == "0" and token.isdigit() else "invalid decimal literal")

    def display(self, opener):
        closer = _CLOSERS[opener]
        self.advance()
        if self.accept(closer):
            return () if opener == "(" else [] if opener == "[" else {}
        first = self.expression()
        if opener == "(" and self.accept(")"):
            return first
        if opener == "{" and self.accept(":"):
            make, items = dict, self.items([(first, self.dict_value())], closer, are_pairs=True)
        else:
            make, items = tuple if opener == "(" else list if opener == "[" else set, self.items([first], closer)
        if self.token in ("for", "async"):
            self.reject("ListComp")
            self.skip_to_depth(len(self.brackets) - 1)
        self.expect(closer)
        return None if self.error else make(items)

    def items(self, items, *ends, are_pairs=False):
        while self.accept(",") and self.token not in ends:
            is_unpacked = self.token == "**"
            item = self.expression()
            if are_pairs and not is_unpacked:
                self.expect(":")
                item = item, self.dict_value()
            items.append(item)
        return items

    def dict_value(self):
        return self.fail("expression expected after dictionary key and ':'") if self.token in ("}", ",") else self.expression()

    def strings(self):
        parts = []
        while self.kind == "string":
            parts.append(self.string(self.token))
            if type(parts[-1]) is not type(parts[0]):
                self.fail("cannot mix bytes and nonbytes literals")
            self.advance()
        return parts[0][:0].join(parts)

    def string(self, token):
        start = token.index(token[-1])
        prefix = token[:start].lower()
        quotes = 3 if token.startswith(token[-1] * 3, start) else 1
        body = token[start + quotes:-quotes]
        if "f" in prefix:
            self.reject("JoinedStr")
        if "b" in prefix and not body.isascii():
            self.fail("bytes can only contain ASCII literal characters")
        if "r" not in prefix and "\\" in body:
            body = _ESCAPE.sub(lambda match: self.unescape(match[1], "b" in prefix), body)
        return body.encode("latin-1") if "b" in prefix else body

    def unescape(self, code, is_bytes):
        if code in _SIMPLE_ESCAPES:
            return _SIMPLE_ESCAPES[code]
        if code[0] in "01234567":
            return chr(int(code, 8) & (0xFF if is_bytes else 0x1FF))
        if code[0] not in ("x" if is_bytes else "xuUN"):
            return "\\" + code
        try:
            return unicodedata.lookup(code[2:-1]) if code[0] == "N" else chr(int(code[1:], 16))
        except (KeyError, ValueError):
            pass
        self.fail(f"(unicode error) invalid \\{code[0]} escape")
