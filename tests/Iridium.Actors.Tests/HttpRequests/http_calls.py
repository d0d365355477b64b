"""Generates calls of requests and httpx, and describes what they send, return and raise. Both sides run this file."""
import enum, gzip, io, random

import httpx, requests
from requests.adapters import HTTPAdapter
from urllib3.util.retry import Retry


def typed(kind, body): return 200, [("Content-Type", kind)], body
def moved(status, to, *more): return status, [("Location", to), *more], b""


RESPONSES = {
    "json": typed("application/json", '{"é": [1, null]}'.encode()),
    "csv": typed("text/csv", "größe\r\n1".encode()),
    "latin": typed('text/plain; charset="ISO-8859-1"', b'"\xfc"'),
    "gbk": typed("application/json; charset=GBK", b'"\xb6\xa9\xb5\xa5"'),
    "wide": typed("application/json; charset=utf-16", "[1]".encode("utf-16")),
    "gzip": (200, [("Content-Encoding", "gzip")], gzip.compress(b"[2]", mtime=0)),
    "links": (200, [("Link", '</a?x=1,2>; rel="next"; title=b'), ("Link", "</z>; rel=last")], b""),
    "login": moved(302, "/json", ("Set-Cookie", "s=1; Path=/; HttpOnly")),
    "logout": (200, [("Set-Cookie", "s=; Path=/; Expires=Thu, 01-Jan-1970 00:00:01 GMT")], b""),
    "cookies": (200, [("Set-Cookie", "p=2; Path=/json; Max-Age=9999"), ("Set-Cookie", "t=3; Secure; Path=/"),
                      ("Set-Cookie", "u=4; Domain=example.com")], b""),
    "away": moved(307, "http://localhost:PORT/json"),
    "loop": moved(302, "/loop"),
    **{str(status): moved(status, "/json?to=a%20b") for status in (301, 302, 303, 307, 308)},
    **{str(status): (status, [], b"") for status in (204, 304, 404, 429, 503)},
}
SUFFIXES = ["", "", "", "?a=1", "/a b/é", "/CORP\\ada", "/a%2Fb", "?q=a b&f[x]=1", "/100%", "/a@b:c;d", "?k=a|b#part"]
BAD_URLS = ["example.com/a", "ftp://127.0.0.1/", "http://", "http://127.0.0.1:1/"]


class Kind(str, enum.Enum):
    A = "a"


def sign(request):
    request.headers["X-Signed"] = request.method
    return request


def shared_options():
    return {
        "params": [{"a": 2, "b": [1, "x y"]}, {"n": None, "t": True, "e": ""}, [("a", "é"), ("a", "&/~*")], "r=1&s=2",
                   {"id": {5}, "k": Kind.A, "f[x]": 1.5}, {"d": {"x": 1}, "y": b"z"}],
        "headers": [{"X-A": "1"}, {"x-a": b"2", "accept": "text/csv"}, {"Content-Type": "text/x"},
                    {"Authorization": "Bearer t"}, {"Cookie": "own=1"}],
        "auth": [("ada", "pä:ss"), (b"u", b"p"), sign],
    }


def call_options(library):
    options = shared_options() | {
        "json": [{"é": [1, None]}, [], "text", {1}],
        "data": [{"a": "b c", "l": [1, 2], "n": None, "t": False}, "text", b"\0\xff", {}],
        "files": [{"f": ("a.txt", b"1")}, {"f": io.BytesIO(b"2")}, [("f", ('é".csv', "3", "text/csv")), ("g", (None, "4"))]],
        "timeout": [60, None],
    }
    if library != "requests":
        # requests 2.28.1 rejects a subclass of str here. Later releases accept it, and so do we.
        options["headers"].append({"X-Kind": Kind.A})
        return options | {"follow_redirects": [True, True, False], "content": ["é", b"1"]}
    options["data"] += [{"id": map(str, [1, 2])}, [("a", 1), ("a", 2)], io.BytesIO(b"file")]
    options["headers"] += [{"X-A": None}, {"X-A": 1}, {"X-A": "a\nb"}]
    return options | {"allow_redirects": [True, False], "stream": [True]}


def choose(chance, options):
    indexes = {name: chance.randrange(len(values)) for name, values in options.items() if chance.random() < 0.25}
    return indexes, {name: options[name][index] for name, index in indexes.items()}


def classes_of(error): return sorted({kind.__name__ for kind in type(error).__mro__})


def attempt(function):
    try:
        return function()
    except Exception as error:
        return classes_of(error), str(error).splitlines()[0]


def describe(response):
    return ([(one.status_code, one.headers["x-seen"]) for one in [*response.history, response]], repr(response),
            str(response.url), response.request.method, bool(response), response.is_redirect, response.content,
            response.encoding, response.text, response.links, sorted(response.cookies.items()), attempt(response.json),
            attempt(lambda: response.raise_for_status() and None))


def open_client(chance, library, base):
    indexes, options = choose(chance, shared_options())
    if library == "requests":
        client = requests.Session()
        client.headers.update(options.pop("headers", {}))
        for name, value in options.items():
            setattr(client, name, value)
        client.mount(base + "/5", HTTPAdapter(max_retries=Retry(total=1, status_forcelist=[503])))
    else:
        kind = httpx.Client if library == "httpx" else httpx.AsyncClient
        client = kind(base_url=base, timeout=60, follow_redirects=chance.random() < 0.5, **options)
    client.max_redirects = 3
    if chance.random() < 0.3:
        client.cookies.set("c", "0")
    return indexes, client


async def run(port, library, seed):
    chance, base, lines = random.Random(seed), f"http://127.0.0.1:{port}", []
    defaults, client = open_client(chance, library, base)
    for _ in range(25):
        name = chance.choice([*RESPONSES, "closed", "silence"])
        method = chance.choice(["get", "get", "post", "post", "put", "patch", "delete", "head", "options"])
        url = f"{base}/{name}{chance.choice(SUFFIXES)}"
        if library != "requests":              # httpx 0.23 crashes when it is redirected from a URL with brackets
            url = url.replace("[x]", "")
        indexes, options = choose(chance, call_options(library))
        if chance.random() < 0.05:
            url = chance.choice(BAD_URLS)
        elif name == "silence":
            options["timeout"] = httpx.Timeout(60, read=0.05) if library != "requests" else (60, 0.05)
        elif library != "requests" and chance.random() < 0.3:
            url = url.removeprefix(base)
        try:
            if library == "requests":
                sender = requests if name != "loop" and chance.random() < 0.2 else client
                response = getattr(sender, method)(url, **options)
            else:
                response = client.request(method, url, **options)
            outcome = describe(await response if library == "httpx-async" else response)
        except Exception as error:
            outcome = classes_of(error)
        lines.append(f"seed {seed}: {defaults} {method} {url} {indexes} -> {outcome!a}")
    return lines
