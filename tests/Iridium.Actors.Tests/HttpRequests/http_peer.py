"""The server of HttpClientsTests. It prints its port, and serves until its input ends.

`python3 http_peer.py SESSIONS` instead writes http_calls.json, the results of http_calls.py with the real packages.
"""
import asyncio, gzip, json, re, sys, threading, warnings
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import unquote


def typed(kind, body): return 200, [("Content-Type", kind)], body
def moved(status, to, *more): return status, [("Location", to), *more], b""


RESPONSES = {
    "json": typed("application/json", '{"é": [1, null]}'.encode()),
    "csv": typed("text/csv", "größe\r\n1".encode()),
    "latin": typed('text/plain; charset="ISO-8859-1"', b'"\xfc"'),
    "gbk": typed("application/json; charset=GBK", b'"\xb6\xa9\xb5\xa5"'),
    "wide": typed("application/json; charset=utf-16", "[1]".encode("utf-16")),
    "odd": typed("application/json; charset=utf8mb4", '"é"'.encode()),
    "empty": typed("text/plain; charset=", '"é"'.encode()),
    "broken": typed("text/plain;charset=UTF-8;", b"K\xfc \xe2\x82"),
    "half": typed("text/html; charset=gbk; q", b"\xb6\xa9\xb5"),
    "korean": typed("text/plain; charset=cp949", b"\xb0\xa1"),
    "marked": typed("application/json", b"\xef\xbb\xbf[1]"),
    "signed": moved(302, "/json/a%7Eb?s=%2e%7E"),
    "far": moved(307, "http://localhost:PORT/json/a%7Eb"),
    "busy": (429, [("Retry-After", "0")], b""),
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
RESPONSES["names"] = typed("application/json", json.dumps([*RESPONSES, "closed", "silence"]).encode())

# The node chooses how a body is framed and compressed, and adds the key.
OF_NODE = {"accept-encoding", "connection", "content-length", "transfer-encoding", "idempotency-key"}


class Handler(BaseHTTPRequestHandler):
    def log_message(self, *_): pass

    def read_body(self):
        if "Transfer-Encoding" not in self.headers:
            return self.rfile.read(int(self.headers.get("Content-Length", 0)))
        body = b""
        while chunk := self.rfile.read(int(self.rfile.readline(), 16) + 2)[:-2]:
            body += chunk
        return body

    def respond(self):
        sent = sorted((name.lower(), value) for name, value in self.headers.items() if name.lower() not in OF_NODE)
        seen = ascii((self.command, self.path, sent, self.read_body()))
        seen = re.sub(r"[0-9a-f]{32}", "*", seen)
        name = unquote(self.path).split("?")[0].split("/")[1]
        if name == "silence":
            self.rfile.read()
        if name in ("silence", "closed"):
            return
        status, headers, body = RESPONSES.get(name, (200, [], b""))
        self.send_response(status)
        for header, value in [*headers, ("X-Seen", seen), ("Content-Length", str(len(body))), ("Connection", "close")]:
            self.send_header(header, value.replace("PORT", str(self.server.server_port)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    do_GET = do_HEAD = do_POST = do_PUT = do_PATCH = do_DELETE = do_OPTIONS = respond


warnings.simplefilter("ignore")
server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
threading.Thread(target=server.serve_forever, daemon=True).start()
if sys.argv[1:]:
    import http_calls
    sessions = range(int(sys.argv[1]) + 1)
    results = {library: {seed: asyncio.run(http_calls.run(server.server_port, library, seed)) for seed in seeds}
               for library, seeds in [("requests", sessions[1:]), ("httpx", sessions), ("urllib3", sessions[1:])]}
    with open("http_calls.json", "w") as file:
        print(json.dumps(results, indent=0), file=file)
else:
    print(server.server_port, flush=True)
    sys.stdin.read()
