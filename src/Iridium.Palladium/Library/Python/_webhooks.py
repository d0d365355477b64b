# Parses a WebhookRequest. It is included only if the program names a webhook's events. See NameCollector.Library.cs.


def parse(request, part, options):
    if part == "headers":
        from iridium.http import Headers
        headers = Headers()
        dict.update(headers, request["headers"])
        return headers
    if part == "query":
        return _fields(request["query"])
    body = request["body"]
    # The body decides wherever it can, because it is signed and the headers are not.
    if body.startswith(b"\x1f\x8b"):
        from zlib import decompress
        body = decompress(body, 31)
    if part == "form":
        if request["headers"].get("content-type", "").startswith("multipart/"):
            raise ValueError("form() reads only URL-encoded forms; a multipart form is in `body`")
        return _fields(body.decode("utf-8", "replace"))
    from _json import loads
    if body.startswith(b"payload="):           # as GitHub sends it by default
        body = _fields(body.decode("utf-8", "replace"))["payload"]
    return loads(body, **options)


def _fields(text):
    from urllib.parse import parse_qs
    return {name: values if values[1:] else values[0] for name, values in parse_qs(text, True).items()}


def deliver(name, body, json, form, headers, query, method):
    """iridium.testing.deliver"""
    from _host import ask
    from iridium.http import Request
    sent = Request(method, "", params=query, content=body, json=json, data=form, headers=headers)
    headers = {header.lower(): value for header, value in sent.headers.items()}
    request = {"method": sent.method, "headers": headers, "query": sent.url[1:], "body": sent.content}
    return ask("iridium.testing.deliver", name, request, None)
