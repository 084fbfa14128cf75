#!/usr/bin/env python3
"""[CONSUL=PROGRAM] [MHD_DIR=DIRECTORY] delivery.py BUILD_DIR [CLIENTS=10000]

Measures how long one changed setting takes to reach all waiting clients of one server, and how long
unrelated requests wait meanwhile. RaftKV is compared with etcd, with Consul if CONSUL names its program,
and with delivery_limit, which only replays RaftKV's bytes. If MHD_DIR holds another libmicrohttpd.so.12,
RaftKV is also measured with that library. Fails if a client misses a change or a request is rejected."""
import base64
import concurrent.futures
import contextlib
import http.client
import json
import os
import re
import resource
import select
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from typing import NamedTuple

from harness.cases import check
from harness.processes import cpu_s, free_port, resident_kib
from harness.waiting import pause, wait_for
from lookups import consul_command, raftkv_command
from page import table
from peers import etcd_commands
from programs import environment_prepare, go_build, running

SETTINGS = 50
CHANGES = 7
LIMIT = "limit"


class Reader(NamedTuple):
    name: str
    protocol: str  # of delivery_clients.go
    target: str


APP = Reader("app", "blocking", "/v1/app/shop?wait=5m")
LISTING = Reader("listing", "blocking", "/v1/kv/shop/?recurse&wait=5m")
STREAM = Reader("stream", "stream", "/v1/watch/shop/")
ETCD = Reader("stream", "etcd", "shop/")


class Server(NamedTuple):
    name: str
    reader: Reader
    port: int
    command: list[str]

    def connect(self) -> "contextlib.closing[http.client.HTTPConnection]":
        return contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=60))

    def send(self, method: str, target: str, body: str = "") -> bool:
        with self.connect() as connection:
            request(connection, method, target, body)
        return True

    def put(self, key: str, number: int) -> bool:
        value = f"value-{number:034}"
        if self.reader != ETCD:
            return self.send("PUT", f"/v1/kv/{key}", value)
        encoded = (base64.b64encode(text.encode()).decode() for text in (key, value))
        return self.send("POST", "/v3/kv/put", json.dumps(dict(zip(("key", "value"), encoded))))

    def fill(self) -> None:
        wait_for("a leader", lambda: self.put("other", 0), ignore=OSError)
        for number in range(SETTINGS):
            self.put(f"shop/setting{number}", 0)
        if self.reader == APP:
            self.send("PUT", "/v1/apps/definition/shop", '{"Layers": [{"Name": "shop/"}]}')
        if self.reader != ETCD:
            self.send("PUT", "/v1/agent/check/register", '{"Name": "other", "TTL": "1h"}')
            self.send("PUT", "/v1/agent/check/pass/other")

    def unrelated_requests(self) -> list[tuple[str, str]]:
        common = [("GET", "/v1/kv/other"), ("GET", "/v1/kv/?keys"), ("PUT", "/v1/agent/check/pass/other")]
        others = {LIMIT: [], "etcd": [("GET", "/health")], "Consul": common}
        return others.get(self.name, [*common, ("GET", "/readyz")])


class Result(NamedTuple):
    delivery_ms: float
    unrelated_ms: float
    peak_mib: float


def request(connection: http.client.HTTPConnection, method: str, target: str, body: str = "") -> None:
    connection.request(method, target, body or None)
    response = connection.getresponse()
    text = response.read()
    if response.status != 200:
        raise OSError(f"{method} {target}: {response.status} {text[:200]!r}")


@contextlib.contextmanager
def started(server: Server) -> Iterator["subprocess.Popen[bytes]"]:
    with running(server.command, stdout=subprocess.DEVNULL) as process:
        wait_for("the port", lambda: socket.create_connection(("127.0.0.1", server.port)), ignore=OSError)
        if server.name != LIMIT:
            server.fill()
        yield process


def receive(connection: socket.socket) -> bytes:
    """Returns one response, or the bytes of a stream up to the end of the next event."""
    data = b""
    while not data.endswith(b"\n\n\r\n"):
        more = connection.recv(1 << 16)
        check(more, "the server closed the connection")
        data += more
        head, _, body = data.partition(b"\r\n\r\n")
        if b"Content-Length: %d" % len(body) in head.split(b"\r\n"):
            break
    return data


def record(server: Server) -> list[str]:
    """Returns what one client receives at first, and then for each change."""
    pieces: list[str] = []
    with started(server), socket.create_connection(("127.0.0.1", server.port), timeout=10) as connection:
        for change in range(CHANGES + 1):
            server.put("shop/setting0", change)
            if not pieces or server.reader != STREAM:
                connection.sendall(f"GET {server.reader.target} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n".encode())
            pieces.append(receive(connection).decode())
    return pieces


def longest_wait_s(server: Server, is_over: threading.Event) -> float:
    longest = 0.0
    with server.connect() as connection:
        while not is_over.wait(0.005):
            for method, target in server.unrelated_requests():
                began = time.monotonic()
                request(connection, method, target)
                longest = max(longest, time.monotonic() - began)
            connection.close()  # so that accepting a connection is measured too
    return longest


def is_idle(processes: "list[subprocess.Popen[bytes]]") -> bool:
    before = cpu_s(processes)
    pause(0.1)
    return cpu_s(processes) - before < 0.04


def last_arrival(clients: "subprocess.Popen[bytes]") -> float:
    line = clients.stdout and select.select([clients.stdout], [], [], 120)[0] and clients.stdout.readline()
    check(line, "some clients did not get a response")
    return float(line or 0)


def deliver(server: Server, clients: "subprocess.Popen[bytes]", change: int) -> tuple[float, float]:
    """Returns the seconds until all clients have the change, and the longest wait of an unrelated request."""
    is_over = threading.Event()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        longest = pool.submit(longest_wait_s, server, is_over)
        try:
            began = time.time()
            server.put("shop/setting0", change)
            took = last_arrival(clients) - began
            pause(0.1)  # the clients' next queries can also delay unrelated requests
        finally:
            is_over.set()
        return took, longest.result()


def measure(rivals: list[Server], program: str, count: int) -> Iterator[Result]:
    """The servers take turns for each change, so that the machine's noise affects all of them."""
    with contextlib.ExitStack() as stack:
        processes = [stack.enter_context(started(server)) for server in rivals]
        clients = []
        for _, reader, port, _ in rivals:
            command = [program, reader.protocol, f"127.0.0.1:{port}", reader.target, str(count)]
            clients.append(stack.enter_context(running(command, stdout=subprocess.PIPE)))
            last_arrival(clients[-1])
        samples: list[list[tuple[float, float]]] = [[] for _ in rivals]
        for change in range(1, CHANGES + 1):
            for place, server in enumerate(rivals):
                wait_for("all clients to wait again", lambda: is_idle(processes + clients))
                samples[place].append(deliver(server, clients[place], change))
        for process, own in zip(processes, samples):
            yield Result(statistics.median(took for took, _ in own) * 1000,
                         max(waited for _, waited in own) * 1000, resident_kib(process, "VmHWM") / 1024)


def raftkv(build: str, work: str, reader: Reader, libraries: str = "") -> Server:
    env, port = ["env", f"LD_LIBRARY_PATH={libraries}"], free_port()
    probe = ("from ctypes import *; f = CDLL('libmicrohttpd.so.12').MHD_get_version; "
             "f.restype = c_char_p; print(f().decode())")
    version = re.sub(r"\.\d+\n", "", subprocess.check_output([*env, sys.executable, "-c", probe], text=True))
    return Server(f"RaftKV, libmicrohttpd {version}", reader, port,
                  [*env, *raftkv_command(build, port, False), f"{work}/{port}", "--http-threads", "1"])


def servers(build: str, work: str, reader: Reader) -> Iterator[Server]:
    """The limit comes first."""
    pieces, port = record(raftkv(build, work, reader)), free_port()
    yield Server(LIMIT, reader, port, [f"{build}/tests/bench/delivery_limit", str(port), *pieces])
    yield raftkv(build, work, reader)
    if os.getenv("MHD_DIR"):
        yield raftkv(build, work, reader, os.environ["MHD_DIR"])
    port = free_port()
    if reader == STREAM:
        yield Server("etcd", ETCD, port, etcd_commands(work, [f"http://127.0.0.1:{port}"])[0])
    elif reader == LISTING and os.getenv("CONSUL"):
        command = consul_command(os.environ["CONSUL"], port, False)
        yield Server("Consul", reader, port, [*command, f"{work}/consul"])


def rows(build: str, work: str, count: int) -> Iterator[list[str]]:
    program = go_build(work, "delivery_clients")
    for reader in APP, LISTING, STREAM:
        rivals = list(servers(build, work, reader))
        (limit_ms, _, _), *results = measure(rivals, program, count)
        yield [f"{reader.name}: {LIMIT}", f"{limit_ms:,.0f}", "", "", ""]
        for server, (delivery_ms, unrelated_ms, peak_mib) in zip(rivals[1:], results):
            yield [f"{reader.name}: {server.name}", f"{delivery_ms:,.0f}", f"{delivery_ms / limit_ms:.2f}",
                   f"{unrelated_ms:,.0f}", f"{peak_mib:,.0f}"]


def main() -> None:
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    count = int(sys.argv[2]) if len(sys.argv) > 2 else 10_000
    environment_prepare()
    descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    check(descriptors >= count + 1000, f"{count + 1000} file descriptors are needed")
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
    with tempfile.TemporaryDirectory("-raftkv-bench") as work:
        head = [f"{count:,} clients", "ms until all have the change", "relative to the limit",
                "longest unrelated request, ms", "peak MiB"]
        print(*table(head, list(rows(sys.argv[1], work, count))), sep="\n")


if __name__ == "__main__":
    main()
