from _namedtuple import namedtuple
from _re import sub
from unicodedata import normalize

_unreserved = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_.-~"
_hexadecimal = "0123456789ABCDEFabcdef"
_blanks = "\0\1\2\3\4\5\6\a\b\t\n\v\f\r\16\17\20\21\22\23\24\25\26\27\30\31\32\33\34\35\36\37 "

# The schemes that allow relative URLs, and those that have a host.
uses_relative = [
    "", "file", "ftp", "gopher", "http", "https", "imap", "mms", "nntp", "prospero",
    "rtsp", "rtsps", "rtspu", "sftp", "shttp", "svn", "svn+ssh", "wais", "ws", "wss"]
uses_netloc = [*uses_relative, "git", "git+ssh", "itms-services", "nfs", "rsync", "snews", "telnet"]


def _encoded(value):
    return None if value is None else value.encode("ascii")


def _for_bytes(function, *strings):
    """URLs can be bytes, and None counts as bytes. The result is then bytes too."""
    if any([text and isinstance(text, str) for text in strings]):
        raise TypeError("Cannot mix str and non-str arguments")
    return _encoded(function(*[text.decode("ascii") if text else "" for text in strings]))


class _Result:
    __slots__ = ()

    def encode(self, encoding="ascii", errors="strict"):
        return self._twin(*[part.encode(encoding, errors) for part in self])


class _BytesResult:
    __slots__ = ()
    username = property(lambda self: _encoded(self.decode().username))
    password = property(lambda self: _encoded(self.decode().password))
    hostname = property(lambda self: _encoded(self.decode().hostname))
    port = property(lambda self: self.decode().port)

    def geturl(self):
        return _encoded(self.decode().geturl())

    def decode(self, encoding="ascii", errors="strict"):
        return self._twin(*[part.decode(encoding, errors) for part in self])


def _with_twin(cls):
    cls._twin = type(f"{cls.__name__}Bytes", (_BytesResult, cls.__bases__[1]), {"__slots__": (), "_twin": cls})
    return cls


class _Parts(_Result):
    """The host-related properties of both result types."""

    __slots__ = ()

    def _authority(self):
        user, at, host = self.netloc.rpartition("@")
        name, colon, password = user.partition(":")
        return name if at else None, password if colon else None, host

    @property
    def username(self):
        return self._authority()[0]

    @property
    def password(self):
        return self._authority()[1]

    @property
    def hostname(self):
        host = self._authority()[2]
        name, percent, zone = (_bracketed(host) if "[" in host else host.partition(":")[0]).partition("%")
        return name.lower() + percent + zone or None

    @property
    def port(self):
        port = self._authority()[2].rpartition("]")[2].partition(":")[2]
        if not port:
            return None
        if not (port.isascii() and port.isdigit()):
            raise ValueError(f"Port could not be cast to integer value as {port!r}")
        if int(port) > 65535:
            raise ValueError("Port out of range 0-65535")
        return int(port)


@_with_twin
class SplitResult(_Parts, namedtuple("SplitResult", "scheme netloc path query fragment")):
    __slots__ = ()

    def geturl(self):
        return urlunsplit(self)


@_with_twin
class ParseResult(_Parts, namedtuple("ParseResult", "scheme netloc path params query fragment")):
    __slots__ = ()

    def geturl(self):
        return urlunparse(self)


@_with_twin
class DefragResult(_Result, namedtuple("DefragResult", "url fragment")):
    __slots__ = ()

    def geturl(self):
        return f"{self.url}#{self.fragment}" if self.fragment else self.url


SplitResultBytes = SplitResult._twin
ParseResultBytes = ParseResult._twin
DefragResultBytes = DefragResult._twin


def _bracketed(host):
    return host.partition("[")[2].partition("]")[0]


def _check_host(netloc):
    if ("[" in netloc) != ("]" in netloc):
        raise ValueError("Invalid IPv6 URL")
    if "[" in netloc and not (host := _bracketed(netloc)).startswith("v"):
        address = host.partition("%")[0]
        if address.strip(_hexadecimal + ":.") or address.count("::") != 1 and address.count(":") + ("." in address) != 7:
            raise ValueError(f"{host!r} does not appear to be an IPv4 or IPv6 address")
    if not netloc.isascii():
        plain = normalize("NFKC", netloc)
        if any([plain.count(mark) > netloc.count(mark) for mark in "/?#@:"]):
            raise ValueError(f"netloc '{netloc}' contains invalid characters under NFKC normalization")


def urlsplit(url, scheme="", allow_fragments=True):
    if not isinstance(url, str):
        return _for_bytes(lambda *strings: urlsplit(*strings, allow_fragments), url, scheme)
    if scheme and not isinstance(scheme, str):
        raise TypeError("Cannot mix str and non-str arguments")
    url, scheme = url.lstrip(_blanks), scheme and scheme.strip(_blanks)
    for letter in "\t\r\n":
        url = url.replace(letter, "")
    name, colon, rest = url.partition(":")
    if colon and name and name[0].isalpha() and not name.strip(_unreserved + "+") and "_" not in name and "~" not in name:
        scheme, url = name.lower(), rest
    netloc = query = fragment = ""
    if url.startswith("//"):
        end = min([place for mark in "/?#" if (place := url.find(mark, 2)) >= 0] or [len(url)])
        netloc, url = url[2:end], url[end:]
        _check_host(netloc)
    if allow_fragments:
        url, _, fragment = url.partition("#")
    url, _, query = url.partition("?")
    return SplitResult(scheme, netloc, url, query, fragment)


def urlparse(url, scheme="", allow_fragments=True):
    if not isinstance(url, str):
        return _for_bytes(lambda *strings: urlparse(*strings, allow_fragments), url, scheme)
    scheme, netloc, path, query, fragment = urlsplit(url, scheme, allow_fragments)
    params = ""
    folder, slash, last = path.rpartition("/")
    if ";" in last and scheme in ("", "ftp", "hdl", "prospero", "http", "imap", "https", "shttp", "rtsp", "sip", "sips",
                                  "mms", "sftp", "tel"):
        last, _, params = last.partition(";")
        path = folder + slash + last
    return ParseResult(scheme, netloc, path, params, query, fragment)


def urlunsplit(components):
    scheme, netloc, url, query, fragment = components
    if not isinstance(scheme, str):
        return _for_bytes(lambda *strings: urlunsplit(strings), scheme, netloc, url, query, fragment)
    if netloc or scheme and scheme in uses_netloc and (not url or url.startswith("/")) or url.startswith("//"):
        url = f"//{netloc or ''}{'/' if url and not url.startswith('/') else ''}{url}"
    if scheme:
        url = f"{scheme}:{url}"
    if query:
        url = f"{url}?{query}"
    return f"{url}#{fragment}" if fragment else url


def urlunparse(components):
    scheme, netloc, url, params, query, fragment = components
    if not isinstance(scheme, str):
        return _for_bytes(lambda *strings: urlunparse(strings), scheme, netloc, url, params, query, fragment)
    return urlunsplit((scheme, netloc, f"{url};{params}" if params else url, query, fragment))


def urldefrag(url):
    if not isinstance(url, str):
        return _for_bytes(urldefrag, url)
    if "#" not in url:
        return DefragResult(url, "")
    parts = urlsplit(url)
    return DefragResult(urlunsplit(parts[:4] + ("",)), parts.fragment)


def urljoin(base, url, allow_fragments=True):
    if not base or not url:
        return url or base
    if not isinstance(base, str) or not isinstance(url, str):
        return _for_bytes(lambda *strings: urljoin(*strings, allow_fragments), base, url)
    near = urlsplit(base, "", allow_fragments)
    far = urlsplit(url, near.scheme, allow_fragments)
    if far.scheme != near.scheme or far.scheme not in uses_relative:
        return url
    if far.netloc:
        return urlunsplit(far)
    if not far.path:
        return urlunsplit((near.scheme, near.netloc, near.path, far.query or near.query, far.fragment))
    steps = far.path.split("/")
    if steps[0]:
        steps = (near.path.split("/")[:-1] if near.path else [""]) + steps
        steps[1:-1] = [step for step in steps[1:-1] if step]
    kept = []
    for step in steps:
        if step == "..":
            del kept[-1:]
        elif step != ".":
            kept.append(step)
    path = "/".join(kept + [""] * (steps[-1] in (".", ".."))) or "/"
    return urlunsplit((near.scheme, near.netloc, path, far.query, far.fragment))


def quote(string, safe="/", encoding=None, errors=None):
    if isinstance(string, str):
        if not string.strip(_unreserved):
            return string
        string = string.encode(encoding or "utf-8", errors or "strict")
    elif encoding is not None or errors is not None:
        raise TypeError(f"quote() doesn't support '{'encoding' if encoding else 'errors'}' for bytes")
    return quote_from_bytes(string, safe)


def quote_from_bytes(bs, safe="/"):
    if not isinstance(bs, (bytes, bytearray)):
        raise TypeError("quote_from_bytes() expected bytes")
    kept = (_unreserved + (safe if isinstance(safe, str) else bytes(safe).decode("latin-1"))).encode("ascii", "ignore")
    return "".join([chr(code) if code in kept else f"%{code:02X}" for code in bs])


def quote_plus(string, safe="", encoding=None, errors=None):
    return quote(string, safe + (" " if isinstance(safe, str) else b" "), encoding, errors).replace(" ", "+")


def unquote_to_bytes(string):
    if isinstance(string, str):
        string = string.encode()
    first, *parts = string.split(b"%")
    result = [first]
    for part in parts:
        code = part[:2].decode("latin-1")
        if len(code) == 2 and code[0] in _hexadecimal and code[1] in _hexadecimal:
            result += bytes([int(code, 16)]), part[2:]
        else:
            result += b"%", part
    return b"".join(result)


def unquote(string, encoding="utf-8", errors="replace"):
    if not isinstance(string, bytes):
        if "%" not in string:
            return string
        if not string.isascii():
            return sub("[\0-\x7f]+", lambda run: unquote(run[0], encoding, errors), string)
    return unquote_to_bytes(string).decode(encoding or "utf-8", errors or "replace")


def unquote_plus(string, encoding="utf-8", errors="replace"):
    return unquote(string.replace("+", " "), encoding, errors)


def urlencode(query, doseq=False, safe="", encoding=None, errors=None, quote_via=quote_plus):
    if hasattr(query, "items"):
        query = query.items()
    elif not hasattr(query, "__len__") or query and not (hasattr(query, "__getitem__") and isinstance(query[0], tuple)):
        raise TypeError("not a valid non-string sequence or mapping object")

    def text(value):
        return quote_via(value, safe) if isinstance(value, bytes) else quote_via(str(value), safe, encoding, errors)

    pairs = []
    for key, value in query:
        several = doseq and not isinstance(value, (str, bytes)) and hasattr(value, "__len__")
        pairs += [f"{text(key)}={text(item)}" for item in (value if several else (value,))]
    return "&".join(pairs)


def parse_qsl(qs, keep_blank_values=False, strict_parsing=False, encoding="utf-8", errors="replace",
              max_num_fields=None, separator="&"):
    if not separator or not isinstance(separator, (str, bytes)):
        raise ValueError("Separator must be of type string or bytes.")
    if isinstance(separator, bytes):
        separator = separator.decode("ascii")
    if qs and not isinstance(qs, str):
        pairs = parse_qsl(str(qs, "latin-1"), keep_blank_values, strict_parsing, "latin-1", errors, max_num_fields, separator)
        return [(name.encode("latin-1"), value.encode("latin-1")) for name, value in pairs]
    parts = qs.split(separator) if qs else []
    if max_num_fields is not None and len(parts) > max_num_fields:
        raise ValueError("Max number of fields exceeded")
    pairs = []
    for part in parts:
        name, equals, value = part.partition("=")
        if not equals and strict_parsing:
            raise ValueError(f"bad query field: {part!r}")
        if part and (value or keep_blank_values):
            pairs.append((unquote_plus(name, encoding, errors), unquote_plus(value, encoding, errors)))
    return pairs


def parse_qs(qs, keep_blank_values=False, strict_parsing=False, encoding="utf-8", errors="replace",
             max_num_fields=None, separator="&"):
    found = {}
    for name, value in parse_qsl(
            qs, keep_blank_values, strict_parsing, encoding, errors, max_num_fields, separator):
        found.setdefault(name, []).append(value)
    return found
