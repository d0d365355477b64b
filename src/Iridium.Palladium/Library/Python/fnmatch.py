from _re import escape, findall
from _fspath import fspath


def fnmatchcase(name, pat):
    """Matches each star minimally, and backtracks only to the most recent one."""
    if isinstance(name, bytes) and isinstance(pat, bytes):
        name, pat = name.decode("latin-1"), pat.decode("latin-1")
    if not isinstance(name, str) or not isinstance(pat, str):
        raise TypeError(f"expected string or bytes-like object, got {type(pat if isinstance(name, str) else name).__name__!r}")
    place = next = 0
    star = None
    while place < len(name):
        width = _matched(name[place], pat, next)
        if width:
            place += 1
            next += width
        elif pat[next:next + 1] == "*":
            next += 1
            star, restart = next, place
        elif star is not None:
            restart += 1
            next, place = star, restart
        else:
            return False
    return not pat[next:].strip("*")


def _matched(letter, pat, next):
    """Returns the number of pattern characters that match a letter, or 0."""
    first = pat[next:next + 1]
    if first == "[":
        start = next + 2 if pat[next + 1:next + 2] == "!" else next + 1
        end = pat.find("]", start + 1)
        if end > 0:
            return (end + 1 - next) * (_is_among(letter, pat[start:end]) == (start == next + 1))
    return int(first == "?" or first == letter and first != "*")


def _is_among(letter, choices):
    while choices:
        if choices[1:2] == "-" and len(choices) > 2:
            if choices[0] <= letter <= choices[2]:
                return True
            choices = choices[3:]
        else:
            if choices[0] == letter:
                return True
            choices = choices[1:]
    return False


def fnmatch(name, pat):
    return fnmatchcase(fspath(name), fspath(pat))


def filter(names, pat):
    return [name for name in names if fnmatchcase(name, pat)]


def _translated_set(choices):
    is_negated = choices.startswith("!")
    text = ""
    for item in findall("(?s).-.|.", choices[is_negated:]):
        if item[0] <= item[-1]:
            text += "-".join(["\\" * (letter in "\\-&~|") + letter for letter in item[::2]])
    if not text:
        return "." if is_negated else "(?!)"
    return "[" + ("^" if is_negated else "\\" * (text[0] in "^[")) + text + "]"


def translate(pat):
    """The text between two stars matches at its first occurrence, without backtracking."""
    pieces = [""]
    for token in findall(r"(?s)\*+|\[!?+.[^]]*]|.", pat):
        if token[0] == "*":
            pieces.append("")
        else:
            pieces[-1] += "." if token == "?" else _translated_set(token[1:-1]) if token[1:] else escape(token)
    middle = "".join([f"(?>.*?{piece})" for piece in pieces[1:-1]])
    return f"(?s:{pieces[0]}{middle}{'.*' + pieces[-1] if pieces[1:] else ''})\\Z"
