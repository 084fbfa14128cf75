#!/usr/bin/env python3
"""[CONSUL=PROGRAM] lookups.py BUILD_DIR [SECONDS=3]

Measures service lookups and listings on one RaftKV node and, if CONSUL names its program, on one Consul
server. The two servers take turns for each row. Also measures the cost of a change to a service with many
watch streams. Fails if RaftKV rejects a request. A slow server is measured for longer than SECONDS.
Needs wrk and 2,100 file descriptors."""
import concurrent.futures
import contextlib
import http.client
import json
import math
import os
import re
import resource
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

from harness.cases import check
from harness.processes import cpu_s, free_port
from harness.waiting import pause, wait_for
from page import table
from programs import environment_prepare, running

SIZES = (10, 200, 1000)
CHANGE_INTERVAL_S = 0.01
REQUESTS_PER_CLIENT_MIN = 10
SECONDS_MAX = 16
STREAMS = 200
STREAM_CHANGES = 50
READ_RULES = " ".join(f'{kind}_prefix "" {{ policy = "read" }}' for kind in ("service", "node"))


class Case(NamedTuple):
    name: str
    path: str
    clients: int = 32
    encoding: str = "identity"
    changing_size: int = 0  # of the service that changes during the measurement


def lookup(size: int, note: str = "", **options: Any) -> Case:
    return Case(f"{size:,} instances{note}", f"health/service/s{size}?passing", **options)


CASES = [
    *(lookup(size) for size in SIZES),
    lookup(1000, ", gzip", encoding="gzip"),
    *(lookup(size, ", changing", changing_size=size) for size in SIZES),
    lookup(1000, ", changing, gzip", changing_size=1000, encoding="gzip"),
    Case("`catalog/services`", "catalog/services"),
    Case("100 keys with `?recurse`", "kv/tree/?recurse"),
    lookup(200, ", 1,000 clients", clients=1000),  # last, because it leaves a backlog
]
ACL_CASES = [lookup(size, ", ACLs") for size in SIZES]


class Server:
    def __init__(self, process: "subprocess.Popen[bytes]", port: int) -> None:
        self.process, self.port = process, port
        self.token = ""
        self.changes = 0
        self.connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)

    def send(self, method: str, path: str, body: Any = None) -> Any:
        """Returns the decoded response. Raises OSError unless the request succeeds."""
        try:
            self.connection.request(method, f"/v1/{path}", body and json.dumps(body),
                                    {"X-Consul-Token": self.token})
            response = self.connection.getresponse()
            text = response.read()
        except OSError:
            self.connection.close()
            raise
        if response.status != 200:
            raise OSError(f"{method} {path}: {response.status} {text[:200]!r}")
        return json.loads(text)

    def register(self, service: str, host: int, output: str = "") -> Any:
        definition = {"Name": service, "ServiceID": service, "Status": "passing", "Output": output}
        return self.send("PUT", "catalog/register",
                         {"Node": f"h{host}", "Address": "127.0.1.1", "Check": definition,
                          "Service": {"Service": service, "Port": 80, "Tags": ["a"]}})

    def change(self, size: int) -> None:
        self.changes += 1
        self.register(f"s{size}", self.changes % size, f"change {self.changes}")

    def fill(self, has_acls: bool) -> None:
        if has_acls:
            first = wait_for("the first token",
                             lambda: self.send("PUT", "acl/bootstrap?insecure-peers"), ignore=OSError)
            self.token = first["SecretID"]
        wait_for("a leader", lambda: self.register("s10", 0), ignore=OSError)
        for size in SIZES:
            for host in range(size):
                self.register(f"s{size}", host)
        for number in range(100):
            self.register(f"other{number}", number)
            self.send("PUT", f"kv/tree/{number}", "x" * 254)
        if has_acls:
            policy = self.send("PUT", "acl/policy", {"Name": "reader", "Rules": READ_RULES})
            self.token = self.send("PUT", "acl/token", {"Policies": [{"ID": policy["ID"]}]})["SecretID"]
        check(all(len(self.send("GET", lookup(size).path)) == size for size in SIZES), "instances missing")


def raftkv_command(build: str, port: int, has_acls: bool) -> list[str]:
    return [f"{build}/raftkvd", "--client-listen", f"127.0.0.1:{port}", "--log-level", "error",
            "--peer-listen", f"127.0.0.1:{free_port()}", "--acl", "on" if has_acls else "off", "--data-dir"]


def consul_command(program: str, port: int, has_acls: bool) -> list[str]:
    settings = f"""disable_update_check = true
        performance {{ raft_multiplier = 1 }} limits {{ http_max_conns_per_client = 10500 }}
        acl {{ enabled = {json.dumps(has_acls)}, default_policy = "{'deny' if has_acls else 'allow'}" }}
        ports {{ http = {port}, server = {free_port()}, serf_lan = {free_port()}, serf_wan = -1,
                 dns = -1 }}"""
    return [program, "agent", "-server", "-bootstrap", "-bind", "127.0.0.1", "-client", "127.0.0.1",
            "-hcl", settings, "-data-dir"]


@contextlib.contextmanager
def started(build: str, has_acls: bool) -> Iterator[list[Server]]:
    """RaftKV, and then Consul if there is one."""
    servers = []
    with contextlib.ExitStack() as stack:
        for command, program in (raftkv_command, build), (consul_command, os.getenv("CONSUL")):
            if program:
                work, port = stack.enter_context(tempfile.TemporaryDirectory("-raftkv-bench")), free_port()
                words = [*command(program, port, has_acls), f"{work}/data"]
                servers.append(Server(stack.enter_context(running(words, stdout=subprocess.DEVNULL)), port))
                servers[-1].fill(has_acls)
        yield servers


class Result(NamedTuple):
    successes: int
    failures: int
    seconds: float
    cpu_s: float
    changes: int

    @property
    def rate(self) -> float:
        return self.successes / self.seconds


def keep_changing(server: Server, size: int, is_over: threading.Event) -> None:
    due = time.monotonic()
    while size and not is_over.wait(max(0, due - time.monotonic())):
        server.change(size)
        due += CHANGE_INTERVAL_S


def measure_once(server: Server, case: Case, seconds: int) -> Result:
    is_over = threading.Event()
    server.connection.close()  # the server may have closed it meanwhile
    cpu_before, changes_before, began = cpu_s([server.process]), server.changes, time.monotonic()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        writer = pool.submit(keep_changing, server, case.changing_size, is_over)
        try:
            text = subprocess.check_output(
                ["wrk", "-t1", f"-c{case.clients}", f"-d{seconds}s", "--timeout", "30s",
                 "-H", f"Accept-Encoding: {case.encoding}", "-H", f"X-Consul-Token: {server.token}",
                 f"http://127.0.0.1:{server.port}/v1/{case.path}"], text=True)
        finally:
            is_over.set()
        took_s, cpu = time.monotonic() - began, cpu_s([server.process]) - cpu_before
        writer.result()
    rejected = sum(map(int, re.findall(r"responses: (\d+)", text)))
    broken = sum(map(int, re.findall(r"(?:connect|read|write|timeout) (\d+)", text)))
    count = int(re.findall(r"(\d+) requests in", text)[0])
    rate = float(re.findall(r"Requests/sec:\s*([\d.]+)", text)[0])
    wait_for("the server to finish abandoned requests", lambda: is_idle(server), 120, every_s=0)
    return Result(count - rejected, rejected + broken, count / rate if rate else took_s, cpu,
                  server.changes - changes_before)


def measure(server: Server, case: Case, seconds: int) -> Result:
    """wrk does not count the requests that are open at the end, so a short run understates a slow server."""
    wanted = REQUESTS_PER_CLIENT_MIN * case.clients
    result = measure_once(server, case, seconds)
    if result.successes >= wanted or result.failures > 0 or seconds >= SECONDS_MAX:
        return result
    return measure_once(server, case, min(SECONDS_MAX, math.ceil(seconds * wanted / (result.successes + 1))))


def is_idle(server: Server) -> bool:
    before = cpu_s([server.process])
    pause(0.1)
    return cpu_s([server.process]) - before < 0.03


def row(servers: list[Server], case: Case, seconds: int) -> list[str]:
    ours, *others = results = [measure(server, case, seconds) for server in servers]
    check(ours.successes > 0 and ours.failures == 0, f"{case.name}: RaftKV failed: {ours}")
    cells = [case.name]
    for result in results:
        notes = f" ({result.changes / result.seconds:.0f} changes/s)" if case.changing_size else ""
        notes += f" ({result.failures:,} failed)" if result.failures else ""
        cells += [f"{result.rate:,.0f}{notes}",
                  f"{result.cpu_s / result.successes * 1e6:,.0f}" if result.successes else "n/a"]
    cells += [f"{ours.rate / other.rate:.1f}" if other.successes else "n/a" for other in others]
    print(*cells, sep="  ", file=sys.stderr)
    return cells


def receive_until(stream: socket.socket, text: bytes) -> None:
    tail = b""
    while text not in tail:
        data = stream.recv(1 << 20)
        check(data, "a watch stream ended")
        tail = tail[-len(text):] + data


def stream_row(server: Server, size: int) -> list[str]:
    took_ms = []
    with contextlib.ExitStack() as stack:
        streams = []
        for _ in range(STREAMS):
            stream = stack.enter_context(socket.create_connection(("127.0.0.1", server.port), timeout=60))
            streams.append(stream)
            stream.sendall(f"GET /v1/watch-service/s{size} HTTP/1.1\r\nHost: bench\r\n\r\n".encode())
            receive_until(stream, b"event: listed")
        server.connection.close()
        cpu_before = cpu_s([server.process])
        for _ in range(STREAM_CHANGES):
            began = time.monotonic()
            server.change(size)
            for stream in streams:
                receive_until(stream, f'change {server.changes}"'.encode())
            took_ms.append((time.monotonic() - began) * 1000)
        cpu_ms = (cpu_s([server.process]) - cpu_before) / STREAM_CHANGES * 1000
    return [f"{size:,}", f"{cpu_ms:.1f}", f"{statistics.median(took_ms):.1f}"]


def main() -> None:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    build, seconds = os.path.abspath(sys.argv[1]), int(sys.argv[2]) if len(sys.argv) > 2 else 3
    environment_prepare()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with started(build, has_acls=False) as servers:
        rows = [row(servers, case, seconds) for case in CASES]
        stream_rows = [stream_row(servers[0], size) for size in SIZES]
    with started(build, has_acls=True) as servers:
        rows += [row(servers, case, seconds) for case in ACL_CASES]
    titles = ["request", "RaftKV requests/s", "RaftKV CPU µs", "Consul requests/s", "Consul CPU µs", "ratio"]
    stream_titles = ["instances", "CPU ms per change", f"ms until all {STREAMS} streams have the event"]
    print("\n".join([*table(titles[:len(rows[0])], rows), "", *table(stream_titles, stream_rows), ""]))
    print(f"Each rate was measured for {seconds} s, or for up to {SECONDS_MAX} s if the server completed "
          f"fewer than {REQUESTS_PER_CLIENT_MIN} requests per client.")
    if os.getenv("CONSUL"):
        version = subprocess.check_output([os.environ["CONSUL"], "version"], text=True).splitlines()[0]
        print(f"The comparison is with {version}.")


if __name__ == "__main__":
    main()
