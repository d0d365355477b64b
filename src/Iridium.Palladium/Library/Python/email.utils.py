# Addresses and dates in the format of RFC 5322.
import re
import time
from base64 import b64encode
from datetime import datetime, timedelta, timezone
from urllib.parse import quote as _percent_encode

COMMASPACE = ", "
_MONTHS = "january february march april may june july august september october november december".split()
_WEEKDAYS = "mon tue wed thu fri sat sun".split()
_ZONE_HOURS = {"UT": 0, "UTC": 0, "GMT": 0, "Z": 0, "AST": -4, "ADT": -3, "EST": -5, "EDT": -4, "CST": -6, "CDT": -5,
               "MST": -7, "MDT": -6, "PST": -8, "PDT": -7}
_ADDRESS_TOKEN = re.compile(r'\s+|"(?:[^"\\]|\\.)*+"?|\[[^\]]*\]|[^\s()<>@,:;"\[\]]+|.', re.DOTALL)
_CLOCK = re.compile(r"(\d+)[:.](\d+)(?:[:.](\d+))?([+-]\d+)?")
_INVALID = ("", "")


def quote(str):
    return str.replace("\\", "\\\\").replace('"', '\\"')


def unquote(str):
    if len(str) > 1 and str[0] + str[-1] in ('""', "<>"):
        return str[1:-1].replace("\\\\", "\\").replace('\\"', '"') if str[0] == '"' else str[1:-1]
    return str


def formataddr(pair, charset="utf-8"):
    name, address = pair
    address.encode("ascii")
    if not name:
        return address
    if not name.isascii():
        name = _encoded_word(name, charset.lower())
    elif any(character in '()<>[]@,:;".\\' for character in name):
        name = f'"{quote(name)}"'
    return f"{name} <{address}>"


def _encoded_word(text, charset):
    charset = "iso-8859-1" if charset in ("latin-1", "latin_1") else charset
    data = text.encode(charset)
    quoted = "".join(["_" if byte == 32 else chr(byte) if bytes([byte]).isalnum() or byte in b"-!*+/" else f"={byte:02X}" for byte in data])
    packed = b64encode(data).decode()
    is_packed = len(packed) < len(quoted) and not charset.startswith(("iso-8859", "windows-1252"))
    return f"=?{charset}?b?{packed}?=" if is_packed else f"=?{charset}?q?{quoted}?="


def _tokens(field):
    """A comment is one token, which keeps its opening parenthesis."""
    position = 0
    while position < len(field):
        token = _ADDRESS_TOKEN.match(field, position)[0]
        position += len(token)
        depth, comment = int(token == "("), []
        while depth and position < len(field):
            character = field[position]
            depth += (character == "(") - (character == ")")
            if character == "\\":
                position += 1
                comment.append(field[position:position + 1])
            elif character not in "()":
                comment.append(character)
            position += 1
        if depth:
            yield ")"
        if not token.isspace():
            yield token + "".join(comment)


def _mailbox(tokens):
    """Returns None unless the tokens are exactly one mailbox."""
    comments = [token[1:] for token in tokens if token[0] == "("]
    words = [token for token in tokens if token[0] != "("]
    name = " ".join(comments)
    if "<" in words:
        start = words.index("<")
        phrase, words = words[:start], words[start + 1:]
        if words[-1:] == [">"]:
            words.pop()
        if any(word in ("@", ">", ")", "]") or word[0] == "[" for word in phrase):
            return None
        end = tokens.index(">") if ">" in tokens else None
        comments = [token[1:] for token in tokens[:end] if token[0] == "("]
        name = " ".join([re.sub(r"\\(.)", r"\1", word[1:].removesuffix('"')) if word[0] == '"' else word for word in phrase])
        name += f" ({' '.join(comments)})" if comments else ""
        if ":" in words and words[0] == "@":
            words = words[words.index(":") + 1:]
    elif "@" not in words and len(words) > 1:
        return name, words[0]
    if any(word in ("<", ">", ")", "[", "]") for word in words):
        return None
    if "@" not in words:
        return name, " ".join(words)
    at = words.index("@")
    local, domain = " ".join(words[:at]).replace(" .", ".").replace(". ", "."), "".join(words[at + 1:])
    return (name, f"{local}@{domain}") if domain and "@" not in domain and "[" not in domain else None


def _mailboxes(field):
    mailboxes, tokens, is_bracketed = [], [], False
    for token in _tokens(field):
        is_bracketed = token == "<" or is_bracketed and token != ">"
        if token == ":" and not is_bracketed:
            tokens = []                        # the name of a group
        elif token in (",", ";") and not is_bracketed:
            mailboxes.append(_mailbox(tokens))
            tokens = []
        else:
            tokens.append(token)
    return mailboxes + [_mailbox(tokens)] if tokens or not mailboxes else mailboxes


def getaddresses(fieldvalues, *, strict=True):
    field = COMMASPACE.join(map(str, fieldvalues))
    mailboxes = _mailboxes(field)
    if strict and (None in mailboxes or field.rstrip().endswith(",")):
        return [_INVALID]
    return [mailbox or _INVALID for mailbox in mailboxes]


def parseaddr(addr, *, strict=True):
    if isinstance(addr, list) and addr:
        addr = addr[0]
    mailboxes = _mailboxes(addr) if isinstance(addr, str) else [None]
    return _INVALID if strict and len(mailboxes) > 1 else mailboxes[0] or _INVALID


def _month(word):
    return next((number for number, name in enumerate(_MONTHS, 1) if word.lower() in (name, name[:3])), None)


def _parse_date(data):
    """Returns the six fields and the offset in seconds, which is None for an unknown zone."""
    words = data.replace(",", ", ", 1).split() if data else []
    if words and (words[0].endswith(",") and not words[0][0].isdigit() or words[0].lower() in _WEEKDAYS):
        del words[0]
    if words and words[0].count("-") == 2:
        words[:1] = words[0].split("-")
    if len(words) < 4:
        return None
    day, month, year, clock, zone = [word.rstrip(",") for word in words + [""]][:5]
    if _month(day):
        day, month = month, day
    if ":" in year:
        year, clock = clock, year
    if not year[:1].isdigit():
        year, zone = zone, year
    clock = _CLOCK.fullmatch(clock)
    if not (clock and _month(month) and day.isdecimal() and year.isdecimal()):
        return None
    year, zone = int(year), (clock[4] or zone).upper()
    if zone in _ZONE_HOURS:
        offset = _ZONE_HOURS[zone] * 3600
    elif re.fullmatch(r"[+-]?\d+", zone) and (int(zone) or zone[0] != "-"):
        hours, minutes = divmod(abs(int(zone)), 100)
        offset = (hours * 3600 + minutes * 60) * (-1 if zone[0] == "-" else 1)
    else:
        offset = None
    year += 0 if year >= 100 else 1900 if year > 68 else 2000
    return (year, _month(month), int(day), int(clock[1]), int(clock[2]), int(clock[3] or 0)), offset


def parsedate_tz(data):
    parsed = _parse_date(data)
    return parsed and (*parsed[0], 0, 1, -1, parsed[1] or 0)


def parsedate(data):
    parsed = parsedate_tz(data)
    return parsed and parsed[:9]


def parsedate_to_datetime(data):
    if not (parsed := _parse_date(data)):
        raise ValueError(f'Invalid date value or format "{data}"')
    fields, offset = parsed
    return datetime(*fields, tzinfo=None if offset is None else timezone(timedelta(seconds=offset)))


def mktime_tz(data):
    if data[9] is None:
        return time.mktime((*data[:8], -1))
    month = int(datetime(data[0], data[1], 1, tzinfo=timezone.utc).timestamp())
    return month + (data[2] - 1) * 86400 + data[3] * 3600 + data[4] * 60 + data[5] - data[9]


def format_datetime(dt, usegmt=False):
    if usegmt and dt.tzinfo != timezone.utc:
        raise ValueError("usegmt option requires a UTC datetime")
    zone = "GMT" if usegmt else "-0000" if dt.tzinfo is None else f"{dt:%z}"
    return f"{dt:%a, %d %b} {dt.year:04} {dt:%H:%M:%S} {zone}"


def formatdate(timeval=None, localtime=False, usegmt=False):
    moment = datetime.fromtimestamp(time.time() if timeval is None else timeval, timezone.utc)
    if localtime:
        return format_datetime(moment.astimezone())
    return format_datetime(moment if usegmt else moment.replace(tzinfo=None), usegmt)


def localtime(dt=None):
    return (dt or datetime.now()).astimezone()


def make_msgid(idstring=None, domain=None):
    from random import getrandbits
    suffix = "" if idstring is None else f".{idstring}"
    return f"<{int(time.time() * 100)}.1.{getrandbits(64)}{suffix}@{'localhost' if domain is None else domain}>"


def encode_rfc2231(s, charset=None, language=None):
    s = _percent_encode(s, safe="", encoding=charset or "ascii")
    return s if charset is None and language is None else f"{charset}'{language or ''}'{s}"


def decode_rfc2231(s):
    parts = s.split("'", 2)
    return parts if len(parts) == 3 else (None, None, s)


def collapse_rfc2231_value(value, errors="replace", fallback_charset="us-ascii"):
    if not isinstance(value, tuple) or len(value) != 3:
        return unquote(value)
    try:
        return value[2].encode("raw-unicode-escape").decode(value[0] or fallback_charset, errors)
    except LookupError:
        return unquote(value[2])
