from _csv_rows import join_row, split_row
from _re import escape, finditer, search
from _types import GenericAlias

QUOTE_MINIMAL, QUOTE_ALL, QUOTE_NONNUMERIC, QUOTE_NONE, QUOTE_STRINGS, QUOTE_NOTNULL = range(6)


class Error(Exception):
    __module__ = "_csv"


class Dialect:
    delimiter = ","
    quotechar = '"'
    escapechar = None
    doublequote = True
    skipinitialspace = False
    lineterminator = "\r\n"
    quoting = QUOTE_MINIMAL
    strict = False

    def __init__(self):
        try:
            _check(self)
        except TypeError as error:
            raise Error(str(error)) from None


class excel(Dialect):
    pass


class excel_tab(excel):
    delimiter = "\t"


class unix_dialect(Dialect):
    lineterminator = "\n"
    quoting = QUOTE_ALL


_dialects = {"excel": excel, "excel-tab": excel_tab, "unix": unix_dialect}


def register_dialect(name, dialect=excel, **fmtparams):
    if not isinstance(name, str):
        raise TypeError("dialect name must be a string")
    _dialects[name] = _chosen(dialect, fmtparams)


def unregister_dialect(name):
    if _dialects.pop(name, None) is None:
        raise Error("unknown dialect")


def get_dialect(name):
    if name not in _dialects:
        raise Error("unknown dialect")
    return _dialects[name]


def list_dialects():
    return list(_dialects)


_field_limit = 131072


def field_size_limit(new_limit=None):
    global _field_limit
    old = _field_limit
    _field_limit = old if new_limit is None else new_limit
    return old


_default = None


def _chosen(dialect, options):
    global _default
    if options or dialect != "excel" or _dialects.get("excel") is not excel:
        return _combined(dialect, options)
    # CPython also reads the class only once.
    _default = _default or _combined(dialect, options)
    return _default


def _is_usual(dialect, quotings):
    """Whether the native code can read and write most rows of the dialect."""
    return (dialect.quoting in quotings and dialect.doublequote and dialect.escapechar is None
            and not dialect.skipinitialspace)


def _combined(dialect, options):
    base = get_dialect(dialect) if isinstance(dialect, str) else dialect
    result = object.__new__(Dialect)
    if options.get("quotechar", "") is None:
        options.setdefault("quoting", QUOTE_NONE)
    for name in ("delimiter", "quotechar", "escapechar", "doublequote", "skipinitialspace", "lineterminator", "quoting",
                 "strict"):
        setattr(result, name, options.pop(name, getattr(base, name, getattr(Dialect, name))))
    for name in options:
        raise TypeError(f"this function got an unexpected keyword argument {name!r}")
    _check(result)
    return result


def _check(dialect):
    if not isinstance(dialect.lineterminator, str):
        raise TypeError('"lineterminator" must be a string')
    if dialect.quoting not in range(6):
        raise TypeError('bad "quoting" value')
    if dialect.quotechar is None and dialect.quoting != QUOTE_NONE:
        raise TypeError("quotechar must be set if quoting enabled")
    used = {}
    for name in ("delimiter", "escapechar", "quotechar"):
        mark, is_optional = getattr(dialect, name), name != "delimiter"
        if mark is None and is_optional:
            continue
        if not isinstance(mark, str):
            raise TypeError(f'"{name}" must be string{" or None" * is_optional}, not {type(mark).__name__}')
        if len(mark) != 1:
            raise TypeError(f'"{name}" must be a 1-character string')
        if mark in "\r\n" or mark == " " and is_optional and dialect.skipinitialspace:
            raise ValueError(f"bad {name} value")
        if mark in dialect.lineterminator:
            raise ValueError(f"bad {name} or lineterminator value")
        if used.setdefault(mark, name) != name:
            raise ValueError(f"bad {used[mark]} or {name} value")


class reader:
    __module__ = "_csv"

    def __init__(self, csvfile, /, dialect="excel", **fmtparams):
        self._lines = iter(csvfile)
        self.dialect = _chosen(dialect, fmtparams)
        self.line_num = 0
        self._is_usual = _is_usual(self.dialect, (QUOTE_MINIMAL, QUOTE_ALL))

    def __iter__(self):
        return self

    def __next__(self):
        line = next(self._lines)
        if self._is_usual and type(line) is str and len(line) <= _field_limit:
            if (row := split_row(line, self.dialect.delimiter, self.dialect.quotechar)) is not None:
                self.line_num += 1
                return row
        return self._parsed(self._counted(line))

    def _next_line(self):
        return self._counted(next(self._lines))

    def _counted(self, line):
        if not isinstance(line, str):
            raise Error(f"iterator should return strings, not {type(line).__name__} "
                        "(the file should be opened in text mode)")
        self.line_num += 1
        return line

    def _parsed(self, line):
        dialect = self.dialect
        fields = []
        place = 0
        if not line.strip("\r\n"):
            return fields
        while True:
            while dialect.skipinitialspace and line[place:place + 1] == " ":
                place += 1
            parts = []
            quoted = dialect.quoting != QUOTE_NONE and line[place:place + 1] == dialect.quotechar
            if quoted:
                line, place = self._quoted(line, place + 1, parts)
            while line[place:place + 1] not in (dialect.delimiter, "\r", "\n", ""):
                if line[place] == dialect.escapechar:
                    place += 1
                parts.append(line[place:place + 1] or "\n")
                place += 1
                if parts[-1] in "\r\n" and place >= len(line):     # the end of the line was escaped
                    try:
                        line, place = self._next_line(), 0
                    except StopIteration:
                        if dialect.strict:
                            raise Error("unexpected end of data") from None
                        break
            fields.append(self._converted("".join(parts), quoted))
            if line[place:place + 1] != dialect.delimiter:
                if line[place:].strip("\r\n"):
                    raise Error("new-line character seen in unquoted field - do you need to open the file with "
                                "newline=''?")
                return fields
            place += 1

    def _quoted(self, line, place, parts):
        """Reads up to the closing quote, which can be on a later line."""
        dialect = self.dialect
        while True:
            letter = line[place:place + 1]
            if not letter:
                try:
                    line, place = self._next_line(), 0
                except StopIteration:
                    if dialect.strict:
                        raise Error("unexpected end of data") from None
                    return line, place
            elif letter == dialect.escapechar:
                parts.append(line[place + 1:place + 2] or "\n")
                place += 2
            elif letter != dialect.quotechar:
                end = len(line)
                for mark in dialect.quotechar, dialect.escapechar:
                    if mark and (found := line.find(mark, place, end)) >= 0:
                        end = found
                parts.append(line[place:end])
                place = end
            elif dialect.doublequote and line[place + 1:place + 2] == letter:
                parts.append(letter)
                place += 2
            else:
                place += 1
                if dialect.strict and line[place:place + 1] not in (dialect.delimiter, "\r", "\n", ""):
                    raise Error(f"'{dialect.delimiter}' expected after '{dialect.quotechar}'")
                if dialect.doublequote and line[place:place + 1] == dialect.escapechar:    # here it escapes nothing
                    parts.append(line[place])
                    place += 1
                return line, place

    def _converted(self, text, quoted):
        if len(text) > _field_limit:
            raise Error(f"field larger than field limit ({_field_limit})")
        quoting = self.dialect.quoting
        if quoted or quoting in (QUOTE_MINIMAL, QUOTE_ALL, QUOTE_NONE):
            return text
        if not text:
            return "" if quoting == QUOTE_NONNUMERIC else None
        return text if quoting == QUOTE_NOTNULL else float(text)


class writer:
    __module__ = "_csv"

    def __init__(self, csvfile, /, dialect="excel", **fmtparams):
        if not hasattr(csvfile, "write"):
            raise TypeError('argument 1 must have a "write" method')
        self._write = csvfile.write
        self.dialect = _chosen(dialect, fmtparams)
        self._special = self.dialect.delimiter + "\r\n" + self.dialect.lineterminator
        self._special += (self.dialect.escapechar or "") + (self.dialect.quotechar or "")
        self._is_usual = _is_usual(self.dialect, (QUOTE_MINIMAL,))

    def writerow(self, row, /):
        dialect = self.dialect
        if self._is_usual and (line := join_row(row, dialect.delimiter, dialect.quotechar, dialect.lineterminator)):
            return self._write(line)
        if not hasattr(row, "__iter__") and not hasattr(row, "__getitem__"):
            raise Error(f"iterable expected, not {type(row).__name__}")
        fields = [self._field(value) for value in row]
        if fields == [""]:
            if self.dialect.quoting in (QUOTE_NONE, QUOTE_STRINGS, QUOTE_NOTNULL):
                raise Error("single empty field record must be quoted")
            fields = [self.dialect.quotechar * 2]
        return self._write(self.dialect.delimiter.join(fields) + self.dialect.lineterminator)

    def writerows(self, rows, /):
        for row in rows:
            self.writerow(row)

    def _field(self, value):
        text = value if isinstance(value, str) else "" if value is None else str(value)
        quoting = self.dialect.quoting
        quoted = (quoting == QUOTE_ALL or quoting == QUOTE_NONNUMERIC and not hasattr(value, "__float__") or
                  quoting == QUOTE_STRINGS and isinstance(value, str) or quoting == QUOTE_NOTNULL and value is not None)
        if not text and not quoted and self.dialect.delimiter == " " and self.dialect.skipinitialspace:
            if quoting in (QUOTE_NONE, QUOTE_STRINGS, QUOTE_NOTNULL):
                raise Error("empty field must be quoted if delimiter is a space and skipinitialspace is true")
            quoted = True
        for letter in self._special:
            if letter in text:
                return self._marked(text, quoted)
        return f"{self.dialect.quotechar}{text}{self.dialect.quotechar}" if quoted else text

    def _marked(self, text, quoted):
        """Quotes, doubles or escapes the special characters in a field."""
        dialect = self.dialect
        quote, escape = dialect.quotechar, dialect.escapechar
        if dialect.quoting == QUOTE_NONE:
            if not escape:
                raise Error("need to escape, but no escapechar set")
            return "".join([escape + letter if letter in self._special else letter for letter in text])
        others = self._special.replace(escape or "\0", "")
        if not dialect.doublequote:
            others = others.replace(quote, "")
        quoted = quoted or any([letter in text for letter in others])
        if escape:
            text = text.replace(escape, escape * 2)
        if dialect.doublequote:
            text = text.replace(quote, quote * 2)
        elif quote in text:
            if not escape:
                raise Error("need to escape, but no escapechar set")
            text = text.replace(quote, escape + quote)
        return f"{quote}{text}{quote}" if quoted else text


class DictReader:
    __class_getitem__ = classmethod(GenericAlias)

    def __init__(self, f, fieldnames=None, restkey=None, restval=None, dialect="excel", *args, **kwds):
        self._fieldnames = list(fieldnames) if hasattr(fieldnames, "__next__") else fieldnames
        self.dialect = dialect
        self.restkey = restkey
        self.restval = restval
        self.reader = reader(f, dialect, *args, **kwds)

    @property
    def fieldnames(self):
        if self._fieldnames is None:
            self._fieldnames = next(self.reader, None)
        return self._fieldnames

    @fieldnames.setter
    def fieldnames(self, value):
        self._fieldnames = value

    @property
    def line_num(self):
        return self.reader.line_num

    def __iter__(self):
        return self

    def __next__(self):
        names = self.fieldnames
        row = self.reader.__next__()
        while not row:
            row = self.reader.__next__()
        result = dict(zip(names, row))
        if len(row) > len(names):
            result[self.restkey] = row[len(names):]
        elif len(row) < len(names):
            for name in names[len(row):]:
                result[name] = self.restval
        return result


class DictWriter:
    __class_getitem__ = classmethod(GenericAlias)

    def __init__(self, f, fieldnames, restval="", extrasaction="raise", dialect="excel", *args, **kwds):
        if extrasaction.lower() not in ("raise", "ignore"):
            raise ValueError(f"extrasaction ({extrasaction}) must be 'raise' or 'ignore'")
        self.fieldnames = list(fieldnames) if hasattr(fieldnames, "__next__") else fieldnames
        self.restval = restval
        self.extrasaction = extrasaction.lower()
        self.writer = writer(f, dialect, *args, **kwds)

    def writeheader(self):
        return self.writer.writerow(self.fieldnames)

    def writerow(self, rowdict):
        if self.extrasaction == "raise":
            if unknown := rowdict.keys() - self.fieldnames:
                raise ValueError(f"dict contains fields not in fieldnames: {', '.join(map(repr, unknown))}")
        return self.writer.writerow([rowdict.get(name, self.restval) for name in self.fieldnames])

    def writerows(self, rowdicts):
        for row in rowdicts:
            self.writerow(row)


def _commonest(items):
    counts = _tally({}, items)
    return max(counts, key=counts.get, default="")


def _tally(counts, items):
    for item in items:
        counts[item] = counts.get(item, 0) + 1
    return counts


def _quoted_fields(sample):
    """Finds quoted fields between two delimiters, or else at the start of a line, at its end, or alone."""
    mark, field = r"""(?P<mark>[^\w\n"'])(?P<space> ?)""", """(?P<quote>["']).*?(?P=quote)"""
    for pattern in (f"{mark}{field}(?P=mark)", f"^{field}{mark}", f"{mark}{field}$", f"^{field}$"):
        if found := [match.groupdict() for match in finditer("(?sm)" + pattern, sample)]:
            return found
    return []


def _regular_marks(lines, delimiters):
    """Finds characters that occur equally often in nearly all lines, most frequent first, ten lines at a time."""
    letters = [letter for letter in set("".join(lines)) if letter < "\x7f" and letter in (delimiters or letter)]
    tallies = {letter: {} for letter in letters}
    for end in range(10, len(lines) + 10, 10):
        scores = {}
        for letter in letters:
            counts = _tally(tallies[letter], [line.count(letter) for line in lines[end - 10:end]])
            if usual := max(counts, key=counts.get):
                scores[usual, letter] = 200 * counts[usual] // min(end, len(lines)) - 100
        if (best := max(scores.values(), default=0)) > 90:
            return [letter for usual, letter in sorted(scores, reverse=True) if scores[usual, letter] == best]
    return []


class Sniffer:
    """Guesses the dialect from the characters around quoted fields, or else from consistent field counts."""

    def __init__(self):
        self.preferred = [",", "\t", ";", " ", ":"]

    def sniff(self, sample, delimiters=None):
        fields = _quoted_fields(sample)
        quote = _commonest([field["quote"] for field in fields]) or '"'
        marks = [field["mark"] for field in fields if "mark" in field and field["mark"] in (delimiters or field["mark"])]
        mark = _commonest(marks)
        edge, inner = escape(mark), f"[^{escape(mark)}\n]*"
        doubles = bool(fields and search(rf"(?m)({edge}|^)\W*{quote}{inner}{quote}{inner}{quote}\W*({edge}|$)", sample))
        skips = marks.count(mark) == len([field for field in fields if field.get("space")])
        if not mark:
            lines = [line for line in sample.split("\n") if line]
            if not (marks := _regular_marks(lines, delimiters)):
                raise Error("Could not determine delimiter")
            mark = next(filter(marks.count, self.preferred), marks[0])
            skips = lines[0].count(mark) == lines[0].count(mark + " ")
        return type("dialect", (Dialect,), dict(delimiter=mark, quotechar=quote, doublequote=doubles, skipinitialspace=skips))

    def has_header(self, sample):
        """Each column of numbers, or of equal-length strings, votes on whether its first field differs from the rest."""
        first, *rows = reader(sample.splitlines(), self.sniff(sample))
        votes = 0
        for place, name in enumerate(first):
            kinds = {"number" if _is_number(row[place]) else len(row[place]) for row in rows[:21] if len(row) == len(first)}
            if len(kinds) <= 1:
                votes += -1 if len(name) in kinds or "number" in kinds and _is_number(name) else 1
        return votes > 0


def _is_number(text):
    try:
        complex(text)
        return True
    except ValueError:
        return False
