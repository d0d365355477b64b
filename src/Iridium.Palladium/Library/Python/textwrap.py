_blank = " \t\n\r\v\f"


class TextWrapper:
    def __init__(self, width=70, initial_indent="", subsequent_indent="", expand_tabs=True, replace_whitespace=True,
                 fix_sentence_endings=False, break_long_words=True, drop_whitespace=True, break_on_hyphens=True,
                 tabsize=8, *, max_lines=None, placeholder=" [...]"):
        self.width = width
        self.initial_indent = initial_indent
        self.subsequent_indent = subsequent_indent
        self.expand_tabs = expand_tabs
        self.replace_whitespace = replace_whitespace
        self.fix_sentence_endings = fix_sentence_endings
        self.break_long_words = break_long_words
        self.drop_whitespace = drop_whitespace
        self.break_on_hyphens = break_on_hyphens
        self.tabsize = tabsize
        self.max_lines = max_lines
        self.placeholder = placeholder

    def wrap(self, text):
        if self.width <= 0:
            raise ValueError(f"invalid width {self.width!r} (must be > 0)")
        if self.max_lines is not None:
            indent = self.subsequent_indent if self.max_lines > 1 else self.initial_indent
            if len(indent) + len(self.placeholder.lstrip()) > self.width:
                raise ValueError("placeholder too large for max width")
        if self.expand_tabs:
            text = text.expandtabs(self.tabsize)
        if self.replace_whitespace:
            for letter in _blank:
                text = text.replace(letter, " ")
        pieces = _pieces(text, self.break_on_hyphens)
        if self.fix_sentence_endings:
            _space_sentences(pieces)
        return self._lines(pieces)

    def fill(self, text):
        return "\n".join(self.wrap(text))

    def _lines(self, pieces):
        lines = []
        next = 0
        while next < len(pieces):
            indent = self.subsequent_indent if lines else self.initial_indent
            room = self.width - len(indent)
            if self.drop_whitespace and lines and not pieces[next].strip():
                next += 1
            line, size = [], 0
            while next < len(pieces) and size + len(pieces[next]) <= room:
                line.append(pieces[next])
                size += len(pieces[next])
                next += 1
            if next < len(pieces) and len(pieces[next]) > room:
                head = self._head(pieces[next], room - size if room > 0 else 1, not line)
                if head is not None:               # 0 adds an empty piece, which is then dropped instead of a space
                    line.append(pieces[next][:head])
                    size += head
                    pieces[next] = pieces[next][head:]
                    next += not pieces[next]
            if self.drop_whitespace and line and not line[-1].strip():
                size -= len(line.pop())
            if not line:
                continue
            left = [piece for piece in pieces[next:next + 2] if piece.strip() or not self.drop_whitespace]
            if self.max_lines is None or len(lines) + 1 < self.max_lines or not left and size <= room:
                lines.append(indent + "".join(line))
            else:
                self._end(lines, indent, line, size, room)
                break
        return lines

    def _head(self, piece, room, alone):
        """Returns how much of an overlong piece goes on the current line."""
        if not self.break_long_words:
            return len(piece) if alone else None
        if self.break_on_hyphens and len(piece) > room:
            hyphen = piece.rfind("-", 0, room)
            if hyphen > 0 and piece[:hyphen].strip("-"):
                return hyphen + 1
        return room

    def _end(self, lines, indent, line, size, room):
        """Makes room for the placeholder on the last allowed line."""
        while line:
            if line[-1].strip() and size + len(self.placeholder) <= room:
                lines.append(indent + "".join(line) + self.placeholder)
                return
            size -= len(line.pop())
        if lines:
            before = lines[-1].rstrip()
            if len(before) + len(self.placeholder) <= self.width:
                lines[-1] = before + self.placeholder
                return
        lines.append(indent + self.placeholder.lstrip())


def _pieces(text, break_on_hyphens):
    """Splits into words and spaces. Words can be split further at hyphens."""
    pieces = []
    start = 0
    for end in range(1, len(text) + 1):
        if end == len(text) or (text[end] in _blank) != (text[start] in _blank):
            piece = text[start:end]
            if break_on_hyphens and "-" in piece:
                pieces.extend(_parts(piece))
            else:
                pieces.append(piece)
            start = end
    return pieces


def _parts(word):
    """Splits after hyphens that have letters on both sides, and around dashes of several hyphens."""
    parts = []
    start = place = 0
    while (place := word.find("-", place)) >= 0:
        end = place
        while word[end:end + 1] == "-":
            end += 1
        if end - place > 1:
            if place and (_in_word(word[place - 1]) or word[place - 1] in "!\"'&.,?") and _in_word(word[end:end + 1]):
                parts += [word[start:place]] if place > start else []
                parts.append(word[place:end])
                start = end
        elif place > start and _letters_before(word, place) and _letters_behind(word, end):
            parts.append(word[start:end])
            start = end
        place = end
    return parts + [word[start:]] if start < len(word) else parts


def _in_word(letter):
    return letter.isalnum() or letter == "_"


def _is_letter(letter):
    return _in_word(letter) and not letter.isdecimal()


def _letters_before(word, place):
    if place < 2 or not _is_letter(word[place - 1]):
        return False
    return _is_letter(word[place - 2]) or place > 2 and word[place - 2] == "-" and _is_letter(word[place - 3])


def _letters_behind(word, place):
    after = place + 2 if word[place + 1:place + 2] == "-" else place + 1
    return _is_letter(word[place:place + 1]) and _is_letter(word[after:after + 1])


def _space_sentences(pieces):
    """Puts two spaces after a word that ends with a lowercase letter and a period."""
    for place in range(len(pieces) - 1):
        word = pieces[place].rstrip("\"'")
        if pieces[place + 1] == " " and word[-1:] in (".", "!", "?") and "a" <= word[-2:-1] <= "z":
            pieces[place + 1] = "  "


def wrap(text, width=70, **kwargs):
    return TextWrapper(width, **kwargs).wrap(text)


def fill(text, width=70, **kwargs):
    return TextWrapper(width, **kwargs).fill(text)


def shorten(text, width, **kwargs):
    return TextWrapper(width, max_lines=1, **kwargs).fill(" ".join(text.strip().split()))


def dedent(text):
    """Whitespace-only lines are ignored and become empty."""
    lines = [line if line.strip(" \t") else "" for line in text.split("\n")]
    margin = None
    for line in lines:
        if line:
            indent = line[:len(line) - len(line.lstrip(" \t"))]
            if margin is None:
                margin = indent
            while not indent.startswith(margin):
                margin = margin[:-1]
    return "\n".join([line[len(margin):] for line in lines] if margin else lines)


def indent(text, prefix, predicate=None):
    lines = text.splitlines(True)
    return "".join([prefix + line if (predicate(line) if predicate else line.strip()) else line for line in lines])
