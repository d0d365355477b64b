# Catalogs are read from the program's files. A message that has no translation stays as it is written.
_folders = {}
_domain = "messages"


def textdomain(domain=None):
    global _domain
    _domain = domain or _domain
    return _domain


def bindtextdomain(domain, localedir=None):
    if localedir is not None:
        _folders[domain] = localedir
    return _folders.get(domain, "/usr/share/locale")


def _bound(domain):
    return translation(domain, _folders[domain], fallback=True) if domain in _folders else NullTranslations()


def gettext(message): return dgettext(_domain, message)
def pgettext(context, message): return dpgettext(_domain, context, message)
def ngettext(msgid1, msgid2, n): return dngettext(_domain, msgid1, msgid2, n)
def npgettext(context, msgid1, msgid2, n): return dnpgettext(_domain, context, msgid1, msgid2, n)
def dgettext(domain, message): return _bound(domain).gettext(message)
def dpgettext(domain, context, message): return _bound(domain).pgettext(context, message)
def dngettext(domain, msgid1, msgid2, n): return _bound(domain).ngettext(msgid1, msgid2, n)
def dnpgettext(domain, context, msgid1, msgid2, n): return _bound(domain).npgettext(context, msgid1, msgid2, n)


class NullTranslations:
    def __init__(self, fp=None):
        self._info, self._charset, self._fallback = {}, None, None
        if fp is not None:
            self._parse(fp)

    def _parse(self, fp):
        pass

    def add_fallback(self, fallback):
        if self._fallback:
            self._fallback.add_fallback(fallback)
        else:
            self._fallback = fallback

    def info(self): return self._info
    def charset(self): return self._charset
    def gettext(self, message): return self._fallback.gettext(message) if self._fallback else message
    def pgettext(self, context, message): return self._fallback.pgettext(context, message) if self._fallback else message

    def ngettext(self, msgid1, msgid2, n):
        return self._fallback.ngettext(msgid1, msgid2, n) if self._fallback else msgid1 if n == 1 else msgid2

    def npgettext(self, context, msgid1, msgid2, n):
        return self._fallback.npgettext(context, msgid1, msgid2, n) if self._fallback else msgid1 if n == 1 else msgid2


class GNUTranslations(NullTranslations):
    CONTEXT = "%s\x04%s"

    def _parse(self, fp):
        data = fp.read()
        order = {b"\xde\x12\x04\x95": "little", b"\x95\x04\x12\xde": "big"}.get(data[:4])
        if not order:
            raise OSError(0, "Bad magic number", getattr(fp, "name", ""))

        def number(offset):
            return int.from_bytes(data[offset:offset + 4], order)

        def entry(table, index):
            length, start = number(table + 8 * index), number(table + 8 * index + 4)
            if start + length >= len(data) or table + 8 * index >= len(data):
                raise OSError(0, "File is corrupt", getattr(fp, "name", ""))
            return data[start:start + length]

        self._catalog = {}
        self.plural = lambda n: int(n != 1)
        for index in range(number(8)):
            original, translated = entry(number(12), index), entry(number(16), index)
            if not original:
                self._read_header(translated.decode(errors="replace"))
            original, translated = original.decode(self._charset or "ascii"), translated.decode(self._charset or "ascii")
            singular, is_plural, _ = original.partition("\0")
            for form, text in enumerate(translated.split("\0")):
                self._catalog[(singular, form) if is_plural else singular] = text

    def _read_header(self, text):
        rows = [line.split(":", 1) for line in text.split("\n") if ":" in line]
        self._info = {name.strip().lower(): value.strip() for name, value in rows}
        self._charset = self._info.get("content-type", "").partition("charset=")[2] or None
        if rule := self._info.get("plural-forms", "").partition("plural=")[2].partition(";")[0]:
            self.plural = c2py(rule)

    def _find(self, key):
        return self._catalog.get(key, self._catalog.get((key, self.plural(1))))

    def gettext(self, message):
        return self._find(message) or super().gettext(message)

    def pgettext(self, context, message):
        return self._find(self.CONTEXT % (context, message)) or super().pgettext(context, message)

    def ngettext(self, msgid1, msgid2, n):
        return self._catalog.get((msgid1, self.plural(n))) or super().ngettext(msgid1, msgid2, n)

    def npgettext(self, context, msgid1, msgid2, n):
        return self._catalog.get((self.CONTEXT % (context, msgid1), self.plural(n))) or super().npgettext(context, msgid1, msgid2, n)


# The operators of a rule for plurals, with their precedence in C.
_OPERATORS = {
    "||": (1, lambda a, b: bool(a or b)), "&&": (2, lambda a, b: bool(a and b)), "==": (3, lambda a, b: a == b),
    "!=": (3, lambda a, b: a != b), "<": (4, lambda a, b: a < b), ">": (4, lambda a, b: a > b), "<=": (4, lambda a, b: a <= b),
    ">=": (4, lambda a, b: a >= b), "+": (5, lambda a, b: a + b), "-": (5, lambda a, b: a - b), "*": (6, lambda a, b: a * b),
    "/": (6, lambda a, b: a // b), "%": (6, lambda a, b: a % b)}


def c2py(plural):
    import re
    tokens = ["", *reversed(re.findall(r"\d+|&&|\|\||[=!<>]=|\S", plural))]

    def expect(token):
        if tokens.pop() != token:
            raise ValueError("unexpected token in plural form")

    def operand():
        token = tokens.pop()
        if token == "!":
            negated = operand()
            return lambda n: not negated(n)
        if token == "(":
            inner = conditional()
            expect(")")
            return inner
        if token != "n" and not token.isdigit():
            raise ValueError("unexpected token in plural form")
        return (lambda n: n) if token == "n" else lambda n: int(token)

    def binary(lowest):
        left = operand()
        while tokens[-1] in _OPERATORS and _OPERATORS[tokens[-1]][0] >= lowest:
            precedence, apply = _OPERATORS[tokens.pop()]
            left = lambda n, apply=apply, left=left, right=binary(precedence + 1): apply(left(n), right(n))
        return left

    def conditional():
        test = binary(1)
        if tokens[-1] != "?":
            return test
        expect("?")
        chosen = conditional()
        expect(":")
        other = conditional()
        return lambda n: chosen(n) if test(n) else other(n)

    rule = conditional()
    expect("")
    return lambda n: int(rule(n))


def find(domain, localedir=None, languages=None, all=False):
    import os
    if languages is None:
        languages = next(filter(None, map(os.environ.get, ("LANGUAGE", "LC_ALL", "LC_MESSAGES", "LANG"))), "C").split(":")
    names = [name for full in languages for name in (full, full.partition(".")[0], full.partition(".")[0].partition("_")[0])]
    names = list(dict.fromkeys([*names, "C"]))
    paths = [os.path.join(localedir or "/usr/share/locale", name, "LC_MESSAGES", f"{domain}.mo") for name in names[:names.index("C")]]
    found = [path for path in paths if os.path.exists(path)]
    return found if all else next(iter(found), None)


def translation(domain, localedir=None, languages=None, class_=None, fallback=False):
    catalogs = []
    for path in find(domain, localedir, languages, all=True):
        with open(path, "rb") as file:
            catalogs.append((class_ or GNUTranslations)(file))
    if not catalogs and not fallback:
        raise FileNotFoundError(2, "No translation file found for domain", domain)
    first, *others = catalogs or [NullTranslations()]
    for other in others:
        first.add_fallback(other)
    return first


Catalog = translation
