def split(s, comments=False, posix=True):
    """Splits a command line. Without `posix`, quotes are kept and are recognized only at the start of a word."""
    if s is None:
        raise ValueError("s argument must not be None")
    letters = iter(s if isinstance(s, str) else s.read())
    words = []
    parts = []
    for letter in letters:
        ends_word = False
        if letter in " \t\r\n":
            ends_word = True
        elif letter == "#" and comments:
            while next(letters, "\n") != "\n":
                pass
            ends_word = posix
        elif letter in "'\"" and posix:
            parts.append(_quoted(letters, letter, has_escapes=letter == '"'))
        elif letter in "'\"" and not parts:
            words.append(letter + _quoted(letters, letter, has_escapes=False) + letter)
        else:
            parts.append(_escaped(letters) if letter == "\\" and posix else letter)
        if ends_word and parts:
            words.append("".join(parts))
            parts.clear()
    return [*words, "".join(parts)] if parts else words


def _escaped(letters):
    for letter in letters:
        return letter
    raise ValueError("No escaped character")


def _quoted(letters, mark, has_escapes):
    parts = []
    for letter in letters:
        if letter == mark:
            return "".join(parts)
        if letter == "\\" and has_escapes and (letter := _escaped(letters)) not in '\\"':
            parts.append("\\")
        parts.append(letter)
    raise ValueError("No closing quotation")


def quote(s):
    if s and s.isascii() and all([letter.isalnum() or letter in "_@%+=:,./-" for letter in s]):
        return s
    return "'" + (s or "").replace("'", "'\"'\"'") + "'"


def join(split_command):
    return " ".join(map(quote, split_command))
