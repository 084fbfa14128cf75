"""The cases of abandoned_writes_are_not_applied.sh. Each case uses its own key."""
import contextlib
import os
import socket
import socketserver
import subprocess
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler

from harness.cases import check, run_cases_together, same
from harness.client import request

NODE = os.environ["RAFTKV_ADDR"]


class FrozenNode(socketserver.ThreadingTCPServer):
    """Passes reads on to the real node. It keeps each write for later, and drops its connection."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.address = f"127.0.0.1:{self.server_address[1]}"
        self.writes: list[tuple[str, str, bytes, dict[str, str]]] = []

    def wake(self) -> None:
        check(self.writes, "no write has reached the frozen node")
        for write in self.writes:
            request(NODE, *write)


class Handler(BaseHTTPRequestHandler):
    server: FrozenNode

    def do_GET(self) -> None:
        response = request(NODE, "GET", self.path, None, dict(self.headers))
        self.send_response_only(response.status)
        for name, value in response.headers.items():
            self.send_header(name, value)
        self.send_header("Connection", "close")
        self.end_headers()
        self.wfile.write(response.body)

    def do_PUT(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.writes.append((self.command, self.path, body, dict(self.headers)))

    do_DELETE = do_PUT


@contextlib.contextmanager
def frozen_node() -> Iterator[FrozenNode]:
    with FrozenNode() as node:
        threading.Thread(target=node.serve_forever, daemon=True).start()
        yield node
        node.shutdown()


def kv(*words: str, status: int = 0, says: str = "") -> str:
    done = subprocess.run(["raftkv", "kv", *words], capture_output=True, text=True, timeout=120)
    check(done.returncode == status and says in done.stderr, done)
    return done.stdout.strip()


def write_that_was_given_up_has_expired() -> None:
    with frozen_node() as node:
        kv("put", "a", "old", "--addr", node.address, status=1, says="outcome unknown")
        kv("put", "a", "new")
        node.wake()
    same(kv("get", "a"), "new")


def write_that_moved_on_is_applied_once() -> None:
    kv("put", "b", "old")
    with frozen_node() as node:
        kv("delete", "b", "--addr", f"{node.address},{NODE}")
        kv("get", "b", status=1)
        kv("put", "b", "new")
        node.wake()
    same(kv("get", "b"), "new")


def write_without_a_key_avoids_a_silent_node() -> None:
    with socket.create_server(("127.0.0.1", 0)) as silent:  # accepts connections, as a stopped process does
        addresses = f"127.0.0.1:{silent.getsockname()[1]},{NODE}"
        subprocess.run(["raftkv", "app", "freeze", "-m", "sale", "--addr", addresses],
                       check=True, timeout=120)


run_cases_together([write_that_was_given_up_has_expired, write_that_moved_on_is_applied_once,
                    write_without_a_key_avoids_a_silent_node])
