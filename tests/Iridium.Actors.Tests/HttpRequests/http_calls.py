"""Generates calls of requests, httpx and urllib3, and describes what they send, return and raise. Both sides run this file."""
import enum, io, random

import httpx, requests, urllib3
from requests.adapters import HTTPAdapter
from urllib3.util.retry import Retry


SUFFIXES = ["", "", "", "?a=1", "/a b/é", "/CORP\\ada", "/a%2Fb", "?q=a b&f[x]=1", "/100%", "/a@b:c;d", "?k=a|b#part",
            "/a%7Eb%2etxt?s=x%7e%2f", "/{a}^`?q={b}^`\\", "/a/../b/./c", "?", "?q=%"]
BAD_URLS = ["127.0.0.1:1/a", "/a", "ftp://127.0.0.1/", "http://", "http://127.0.0.1:1/"]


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
                    {"Authorization": "Bearer t"}, {"Cookie": "own=1"}, {"X-A": b"\xe9\tb"}, {"X-Kind": Kind.A}],
        "auth": [("ada", "pä:ss"), (b"u", b"p"), sign],
    }


def pool_options():
    return {
        "headers": [{"X-A": 1}, {"Content-Type": "text/x"}, {"Authorization": "Bearer t", "Cookie": "c=1"},
                    urllib3.make_headers(basic_auth="ada:pä:ss", user_agent="shop")],
        "retries": [False, 0, 1, Retry(2, status_forcelist=[503]), Retry(2, redirect=1, raise_on_redirect=False),
                    Retry(1, status_forcelist=[429], raise_on_status=False), Retry(1, read=False, connect=False),
                    Retry(1, allowed_methods=None, status_forcelist=[503])],
        "timeout": [60, None, urllib3.Timeout(connect=30, read=60), urllib3.Timeout(total=60)],
    }


def call_options(library):
    if library == "urllib3":
        return pool_options() | {
            "body": [b"\0\xff", "é"], "json": [{"é": [1, None]}, []], "redirect": [False],
            "fields": [{"a": "b c", "n": 1}, [("f", ("a.txt", b"1")), ("t", "é"), ("g", ("b", "2", "text/csv"))]],
        }
    options = shared_options() | {
        "json": [{"é": [1, None]}, [], "text", {1}],
        "data": [{"a": "b c", "l": [1, 2], "n": None, "t": False}, "text", b"\0\xff", {}],
        "files": [{"f": ("a.txt", b"1")}, {"f": io.BytesIO(b"2")}, [("f", ('é".csv', "3", "text/csv")), ("g", (None, "4"))]],
        "timeout": [60, None],
    }
    if library != "requests":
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
    # httpx fails on JSON in these charsets, and we read it.
    parse = tuple if isinstance(response, httpx.Response) and response.encoding in ("iso-8859-1", "gbk", "cp949") else response.json
    return ([(one.status_code, one.headers["x-seen"]) for one in [*response.history, response]], repr(response),
            str(response.url), response.request.method, bool(response), response.is_redirect, response.content,
            response.encoding, response.text, response.links, sorted(response.cookies.items()), attempt(parse),
            attempt(lambda: response.raise_for_status() and None))


def describe_of_pool(response):
    return (response.status, response.reason, response.headers["x-SEEN"], response.data, response.headers.getlist("link"),
            response.headers.get("Link"), response.get_redirect_location(), attempt(response.json))


def open_client(chance, library, base):
    if library == "urllib3":
        indexes, options = choose(chance, pool_options())
        return indexes, urllib3.PoolManager(**options)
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


def without_server():
    """Returns what the parts of httpx do that send nothing."""
    url = httpx.URL("https://ada:p%40ss@Example.com:8443/a%20b/c?x=1&x=2#f%20g")
    changes = [{"path": "/é b"}, {"path": "b"}, {"scheme": "http", "port": 80}, {"host": "::1", "port": None},
               {"query": b"a=%7e"}, {"query": None, "fragment": None}, {"raw_path": b"/z?"}, {"netloc": b"b.org:1"},
               {"username": "a@b", "password": "c:d"}, {"params": {"a": [1, None]}}, {"params": {}}, {"size": 1}]
    headers = [{"Authorization": "k", "A": "b"}, [("a", "1"), ("A", "2"), ("Proxy-Authorization", "k")]]
    codes, made = httpx.codes, httpx.Response(404, json={"é": [1, 2]})
    trials = [lambda change=change: str(url.copy_with(**change)) for change in changes] + [
        lambda: (repr(url), url.username, url.password, url.userinfo, url.netloc, url.path, url.fragment, url.raw_path),
        lambda: str(httpx.URL(scheme="https", host="example.com", path="/b")),
        lambda: [str(url.join(other)) for other in ("d", "../e?f", "//b.org")],
        lambda: httpx.URL("https://a/b\n"),
        lambda: [repr(httpx.Headers(one)) for one in headers],
        lambda: [codes.get_reason_phrase(code) for code in range(99, 600)],
        lambda: (codes.is_error(500), codes.is_success(codes.OK), str(codes.OK), codes.NOT_FOUND.phrase, codes(422) == 422),
        lambda: (repr(made), made.content, made.reason_phrase),
    ]
    return [ascii(outcome[0] if type(outcome) is tuple and type(outcome[0]) is list else outcome) for outcome in map(attempt, trials)]


async def run(port, library, seed):
    if seed == 0:
        return without_server()
    chance, base, lines = random.Random(seed), f"http://127.0.0.1:{port}", []
    defaults, client = open_client(chance, library, base)
    names = requests.get(f"{base}/names").json()
    for _ in range(25):
        name = chance.choice(names)
        method = chance.choice(["get", "get", "post", "post", "put", "patch", "delete", "head", "options"])
        url = f"{base}/{name}{chance.choice(SUFFIXES)}"
        indexes, options = choose(chance, call_options(library))
        if chance.random() < 0.05:
            url = chance.choice(BAD_URLS)
        elif name == "silence":
            timeouts = {"requests": (60, 0.05), "urllib3": urllib3.Timeout(connect=60, read=0.05)}
            options["timeout"] = timeouts.get(library, httpx.Timeout(60, read=0.05))
        elif library.startswith("httpx") and chance.random() < 0.3:
            url = url.removeprefix(base)
        try:
            if library == "requests":
                sender = requests if name != "loop" and chance.random() < 0.2 else client
                response = getattr(sender, method)(url, **options)
            else:
                response = client.request(method, url, **options)
            outcome = (describe_of_pool if library == "urllib3" else describe)(await response if library == "httpx-async" else response)
        except Exception as error:
            outcome = classes_of(error), type(getattr(error, "reason", None)).__name__
        lines.append(f"{defaults} {method} {url} {indexes} -> {outcome!a}".replace(f":{port}", ":PORT"))
    return lines
