"""An HTTP proxy that records a subject's requests, and can replace the responses."""
import contextlib
import json
import threading
import time
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, NamedTuple

from harness.client import Response, try_request


class Request(NamedTuple):
    at: float
    path: str
    body: Any
    port: int  # identifies the connection
    process: str  # the header X-Raftkv-Process


class Relay(ThreadingHTTPServer):
    def __init__(self, target: str) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.target, self.address = target, f"127.0.0.1:{self.server_port}"
        self.requests: list[Request] = []
        self.refusal: Response | None = None  # the response to heartbeats
        self.rewrite: Callable[[bytes], bytes] = lambda body: body
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def seen(self, part: str = "/apps/heartbeat/") -> list[Request]:
        return [request for request in self.requests if part in request.path]


class Handler(BaseHTTPRequestHandler):
    server: Relay
    protocol_version = "HTTP/1.1"

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):  # the subject abandoned the request
            super().handle()

    def forward(self) -> None:
        size = int(self.headers["Content-Length"] or 0)
        body = self.rfile.read(size)
        if len(body) < size:  # the subject exited between the header and the body
            return
        response = self.server.refusal if "/apps/heartbeat/" in self.path else None
        self.server.requests.append(Request(time.monotonic(), self.path, json.loads(body or "null"),
                                            self.client_address[1], self.headers.get("X-Raftkv-Process", "")))
        response = response or try_request(self.server.target, self.command, self.path, body,
                                           dict(self.headers))
        body = self.server.rewrite(response.body)
        self.send_response_only(response.status or 502)
        for name, value in (dict(response.headers) | {"Content-Length": str(len(body))}).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_POST = do_PUT = forward
