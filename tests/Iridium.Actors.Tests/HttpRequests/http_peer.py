"""The server and the CPython side of HttpClientsTests.

It prints its port, and the results of http_calls.py with the real packages. It then serves until its input ends.
"""
import asyncio, json, re, sys, threading, warnings
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import unquote

import http_calls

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
        seen = re.sub(r"[0-9a-f]{32}|(?<=python-requests/)[\d.]+|(?<=python-httpx/)[\d.]+", "*", seen)
        name = unquote(self.path).split("?")[0].split("/")[1]
        if name == "silence":
            self.rfile.read()
        if name in ("silence", "closed"):
            return
        status, headers, body = http_calls.RESPONSES.get(name, (200, [], b""))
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
print(server.server_port)
seeds = [int(seed) for seed in sys.argv[2:]]
print(json.dumps([asyncio.run(http_calls.run(server.server_port, sys.argv[1], seed)) for seed in seeds]), flush=True)
sys.stdin.read()
