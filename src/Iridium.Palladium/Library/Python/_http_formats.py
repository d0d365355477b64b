# The formats that few HTTP requests need. It is imported on first use, so that other instances do not pay for it.
from iridium.http import _UNRESERVED, _bytes, _text


def links(header):
    """Parses a Link header (RFC 8288). A URL can have commas and semicolons, but no angle brackets."""
    found = []
    for entry in header.split("<")[1:]:
        url, _, parameters = entry.partition(">")
        link = {"url": url.strip()}
        for parameter in parameters.rstrip(", ").split(";"):
            name, equals, value = parameter.partition("=")
            if equals:
                link[name.strip()] = value.strip(" \"'")
        found.append(link)
    return found


def file_part(value, default_name):
    """Returns the file name, the content, the type and the headers that a value of files= stands for."""
    if not isinstance(value, (tuple, list)):
        path = getattr(value, "name", None)
        return path.rpartition("/")[2] if isinstance(path, str) else default_name, value, None, None
    if not 2 <= len(value) <= 4:
        raise ValueError("a tuple in files= has a file name and the content, and optionally a type and headers")
    return (*value, None, None)[:4]


def multipart(fields, files, boundary=None):
    """Returns the body and its Content-Type (RFC 7578). A file is its field's name and the result of file_part()."""
    from hashlib import sha256
    parts = [_part(name, None, value, None, None) for name, value in fields] + [_part(*file) for file in files]
    # A retry recognizes a request by its bytes, so the boundary is not random. No content contains its own hash.
    boundary = boundary or sha256(b"".join(parts)).hexdigest()[:32]
    line = b"--" + boundary.encode()
    body = b"".join([line + b"\r\n" + part + b"\r\n" for part in parts]) + line + b"--\r\n"
    return body, f"multipart/form-data; boundary={boundary}"


def _part(name, filename, content, kind, headers):
    lines = [f"Content-Disposition: form-data; name={_quoted(name)}"]
    if filename is not None:
        lines[0] += f"; filename={_quoted(filename)}"
    if kind:
        lines.append(f"Content-Type: {kind}")
    lines += [f"{header}: {value}" for header, value in (headers or {}).items()]
    return "\r\n".join(lines).encode() + b"\r\n\r\n" + _bytes(str(content) if isinstance(content, int) else content)


def _quoted(name):
    escaped = [f"%{ord(one):02X}" if one < " " or one == '"' else one for one in _text(name).replace("\\", "\\\\")]
    return '"' + "".join(escaped) + '"'


def chunks(whole, size):
    size = size or len(whole) or 1
    return (whole[start:start + size] for start in range(0, len(whole), size))


def escape_stray_percents(text):
    """If any % does not start an escape, the text has not been escaped, and each % stands for itself."""
    is_escaped = all([len(part) > 1 and not part[:2].strip("0123456789abcdefABCDEF") for part in text.split("%")[1:]])
    return text if is_escaped else text.replace("%", "%25")


def normalize_escapes(text, unescaped=_UNRESERVED):
    """Writes escapes in upper case, except those of some characters, which it decodes. Each % must start one."""
    start, *parts = text.split("%")
    return start + "".join([(one if (one := chr(int(part[:2], 16))) in unescaped else "%" + part[:2].upper()) + part[2:]
                            for part in parts])


def cookie_date(text):
    """Returns the Unix time of an Expires attribute (RFC 6265, section 5.1.1), or None if it is not a date."""
    from datetime import datetime, timezone
    months = "jan feb mar apr may jun jul aug sep oct nov dec".split()
    words = text.lower().replace("-", " ").replace(",", " ").split()
    try:
        day, year = [int(word) for word in words if word.isdigit()][:2]
        month, = [months.index(word[:3]) + 1 for word in words if word[:3] in months]
        hour, minute, second = [int(part) for word in words if ":" in word for part in word.split(":")]
        if year < 100:
            year += 2000 if year < 70 else 1900
        return int(datetime(year, month, day, hour, minute, second, tzinfo=timezone.utc).timestamp())
    except (ValueError, OverflowError):
        return None
