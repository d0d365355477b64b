# Parses a WebhookRequest. It is included only if the program names a webhook's events. See NameCollector.Library.cs.


def parse(request, part, options):
    if part == "headers":
        from iridium.http import Headers
        headers = Headers()
        dict.update(headers, request["headers"])
        return headers
    if part == "query":
        return _fields(request["query"].encode())
    body = request["body"]
    # The body decides wherever it can, because it is signed and the headers are not.
    if body.startswith(b"\x1f\x8b"):
        from zlib import decompress
        body = decompress(body, 31)
    if part == "form":
        kind, parameters = _split_header(request["headers"].get("content-type", ""))
        charset = parameters.get("charset", "utf-8")
        if kind.startswith("multipart/") or b"\r\ncontent-disposition:" in body.lower():
            return _collect(_parts(body), charset)
        return _fields(body, charset)
    from _json import loads
    if body.startswith(b"payload="):           # as GitHub sends it by default
        body = _fields(body)["payload"]
    return loads(body, **options)


def _fields(data, charset="utf-8"):
    from urllib.parse import unquote_to_bytes
    pairs = [field.partition(b"=") for field in data.replace(b"+", b" ").split(b"&") if field]
    return _collect([(unquote_to_bytes(name), unquote_to_bytes(value), None) for name, _, value in pairs], charset)


def _collect(fields, charset):
    """Decodes a list of (name, value, its own charset or None). The value of a file is a dict."""
    for name, value, _ in fields:
        if name == b"_charset_" and value and isinstance(value, bytes):       # RFC 7578, section 4.6
            charset = value.decode("latin-1")
    form = {}
    for name, value, own_charset in fields:
        name = _decode(name, charset, name)
        if isinstance(value, bytes):
            value = _decode(value, own_charset or charset, name)
        else:
            value["filename"] = _decode(value["filename"], charset, name)
        form.setdefault(name, []).append(value)
    return {name: values if values[1:] else values[0] for name, values in form.items()}


def _decode(data, charset, field):
    try:
        return data.decode(charset)
    except LookupError:                        # a sender's name for UTF-8, such as utf8mb4
        return _decode(data, "utf-8", field)
    except UnicodeError:
        raise ValueError(f"the field {field!r} is not valid {charset}; have the sender declare its charset") from None


def _split_header(header):
    """Returns the value before the first semicolon, and the parameters. A quoted one can contain semicolons."""
    from re import findall, sub
    found = findall(r';\s*([^=;\s]+)\s*=\s*(?:"((?:\\.|[^"\\])*)"|([^;]*))', header)
    parameters = {name.lower(): plain.strip(" \t") or sub(r'\\([\\"])', r"\1", quoted) for name, quoted, plain in found}
    return header.partition(";")[0].strip().lower(), parameters


def _parts(body):
    """Under the boundary of the unsigned Content-Type, a replay could have one field's text read as the whole form."""
    line, _, rest = (b"\r\n" + body).partition(b"\r\n--")[2].partition(b"\r\n")
    boundary = line.rstrip(b" \t")
    if not boundary:
        raise ValueError("the multipart form has no boundary; its bytes are in `body`")
    if boundary.endswith(b"--") and not rest.strip():
        return []
    parts = []
    for part in (b"\r\n" + body).split(b"\r\n--" + boundary)[1:]:
        if part.startswith(b"--"):
            return parts
        parts.append(_part(part, len(parts) + 1))
    raise ValueError("the multipart form ends before its last boundary; its bytes are in `body`")


def _part(part, number):
    head, _, content = part.partition(b"\r\n\r\n")
    # Latin-1 keeps the bytes of a name until the form's charset is known.
    padding, *lines = head.decode("latin-1").replace("\r\n ", " ").replace("\r\n\t", " ").split("\r\n")
    headers = {name.lower(): value.strip(" \t") for name, _, value in (line.partition(":") for line in lines)}
    _, disposition = _split_header(headers.get("content-disposition", ""))
    if padding.strip() or "name" not in disposition:
        raise ValueError(f"part {number} of the multipart form has no name; its bytes are in `body`")
    encoding = headers.get("content-transfer-encoding", "binary").lower()
    if encoding not in ("binary", "8bit", "7bit"):
        raise ValueError(f"part {number} of the multipart form is encoded as {encoding}; decode it from `body`")
    content_type = headers.get("content-type", "text/plain")
    if "filename" in disposition:
        content = {"filename": disposition["filename"].encode("latin-1"), "content_type": content_type, "content": content}
    return disposition["name"].encode("latin-1"), content, _split_header(content_type)[1].get("charset")


def deliver(name, body, json, form, headers, query, method):
    """iridium.testing.deliver"""
    from _host import ask
    from iridium.http import Request
    sent = Request(method, "", params=query, content=body, json=json, data=form, headers=headers)
    headers = {header.lower(): value for header, value in sent.headers.items()}
    request = {"method": sent.method, "headers": headers, "query": sent.url[1:], "body": sent.content}
    return ask("iridium.testing.deliver", name, request, None)
