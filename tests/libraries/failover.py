"""How the libraries, `raftkv app run` and other commands find a working node, also through proxies."""
import contextlib
import functools
import json
import shutil
import subprocess
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from conformance import change, expect, prepare, serve
from harness.cases import check, same
from harness.client import Response, try_request
from harness.processes import free_port
from harness.waiting import wait_for
from world import World, run

HOSTS = ["127.0.0.1", "127.0.0.2", "127.0.0.3"]
LEADERLESS = Response(500, b"No cluster leader", {"X-Raftkv-Outcome": "not-done"})
FULL = Response(429, b"no room", {"Retry-After": "1", "X-Raftkv-Outcome": "not-done"})
REFUSALS = {"full": FULL, "throttled": Response(429, b"from a proxy", {})}
NOT_FOUND = Response(404, b"<html><h1>404 Not Found</h1></html>", {"Content-Type": "text/html"})


class Front(ThreadingHTTPServer):
    """One address in front of the node. A fault is "hung", "leaderless" or one of REFUSALS."""

    def __init__(self, world: World, host: str = HOSTS[0], port: int = 0, prefix: str = "") -> None:
        super().__init__((host, port), Connection)
        self.target, self.prefix, self.address = world.address, prefix, f"{host}:{self.server_port}"
        self.fault = ""
        self.spares_reads = False  # `fault` applies only to writes
        self.next_faults: list[str] = []  # a new connection gives this address one of them
        self.connections: list[Connection] = []
        self.paths: list[str] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def server_bind(self) -> None:
        self.socket.bind(self.server_address)  # the base class would also ask DNS for the host's name
        self.server_port = self.socket.getsockname()[1]


class Connection(BaseHTTPRequestHandler):
    server: Front
    protocol_version = "HTTP/1.1"
    fault = ""

    def handle(self) -> None:
        self.server.connections.append(self)
        with contextlib.suppress(IndexError):
            self.server.fault = self.server.next_faults.pop()
        with contextlib.suppress(ConnectionError):  # the client abandoned the request
            super().handle()

    def forward(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"] or 0))
        self.server.paths.append(self.path)
        response = NOT_FOUND
        is_spared = self.server.spares_reads and self.command == "GET"
        if self.path.startswith(self.server.prefix + "/v1/") and \
                (is_spared or not (self.fault or self.server.fault)):
            response = try_request(self.server.target, self.command,
                                   self.path.removeprefix(self.server.prefix), body, dict(self.headers))
        # The fault may have begun while the request waited.
        if fault := "" if is_spared else self.fault or self.server.fault:
            response = REFUSALS.get(fault, LEADERLESS)
        if fault == "hung":
            self.rfile.read()
            self.close_connection = True
            return
        self.send_response_only(response.status or 502)
        for name, value in (dict(response.headers) | {"Content-Length": str(len(response.body))}).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(response.body)

    do_GET = do_POST = do_PUT = forward


def key_requests(front: Front) -> int:
    """Leaves out the request for the cluster time, which precedes a command's first write."""
    return sum(path.startswith("/v1/kv/") for path in front.paths)


def with_private_hosts() -> list[str]:
    """The beginning of a command for which nodes.test resolves to HOSTS."""
    Path("hosts").write_text("".join(f"{host} nodes.test\n" for host in HOSTS))
    words = ["unshare", "-rm", "sh", "-ec", 'mount --bind "$0" /etc/hosts; exec "$@"',
             str(Path("hosts").resolve())]
    if not shutil.which("unshare") or subprocess.run([*words, "true"], capture_output=True).returncode:
        raise unittest.SkipTest("needs permission to create a mount namespace")
    return words


def behind_one_name(world: World) -> tuple[str, list[Front]]:
    port = free_port()
    return f"nodes.test:{port}", [Front(world, host, port) for host in HOSTS]


def leave_one_address(world: World, fault: str) -> None:
    words, subjects = with_private_hosts(), prepare(world)
    fronts = {}
    for it in subjects:
        it.environment["RAFTKV_ADDR"], fronts[it] = behind_one_name(world)
        setattr(it, "spawn", functools.partial(it.spawn, *words))
    serve(subjects)
    for value, events, state in ("b", "a b", "passing 2"), ("c", "a b c", "passing 3"):
        for addresses in fronts.values():
            survivor = min(addresses, key=lambda front: (not front.fault, len(front.paths)))
            for front in addresses:
                front.fault = "" if front is survivor else fault
        change(subjects, value, events, state)


def test_name_with_hung_addresses(world: World) -> None:
    leave_one_address(world, "hung")


def test_name_with_leaderless_addresses(world: World) -> None:
    leave_one_address(world, "leaderless")


def test_command_tries_each_address_of_a_name_once(world: World) -> None:
    def command(faults: list[str], *words: str) -> tuple["subprocess.CompletedProcess[str]", list[int]]:
        for front, fault in zip([*fronts, spare], faults):
            front.fault, front.paths = fault, []
        done = subprocess.run([*private, "raftkv", *words, f"--addr={name},{spare.address}"],
                              capture_output=True, text=True, timeout=120)
        return done, [key_requests(front) for front in (*fronts, spare)]

    private = with_private_hosts()
    world.start()
    (name, fronts), spare = behind_one_name(world), Front(world)
    for survivor in range(4):
        faults = ["" if n == survivor else "leaderless" for n in range(4)]
        done, counts = command(faults, "kv", "put", "key", str(survivor))
        check(done.returncode == 0 and max(counts) == 1, f"{counts} requests: {done.stderr}")
    done, counts = command(["leaderless"] * 4, "kv", "put", "key", "lost")
    same((done.returncode != 0, counts), (True, [1] * 4), done.stderr)
    done, counts = command(["hung", "", "", "leaderless"], "kv", "get", "key")
    same((done.stdout.strip(), counts[0]), ("3", 1), done.stderr)


def test_instances_leave_full_nodes(world: World) -> None:
    subjects = prepare(world)
    pairs = [[Front(world), Front(world)] for _ in subjects]
    for it, pair in zip(subjects, pairs):
        it.environment["RAFTKV_ADDR"] = ",".join(front.address for front in pair)
        pair[0].next_faults = pair[1].next_faults = ["full"]  # whichever the instance tries first
        it.start()
    expect(subjects, "a", "passing 1")
    for first, second in pairs:
        first.fault, second.fault = second.fault, first.fault
    change(subjects, "b", "a b", "passing 2")


def test_command_leaves_full_nodes(world: World) -> None:
    def command(fault: str, other: str, *words: str) -> "subprocess.CompletedProcess[str]":
        first.fault, second.paths = fault, []
        return subprocess.run(["raftkv", *words, f"--addr={first.address},{other}"],
                              capture_output=True, text=True, timeout=120)

    world.start()
    first, second = Front(world), Front(world)
    same(command("full", second.address, "kv", "put", "key", "value").returncode, 0)
    same(key_requests(second), 1, "the writes")
    same(command("throttled", second.address, "kv", "get", "key").stdout.strip(), "value")
    done = command("full", f"{HOSTS[0]}:{free_port()}", "kv", "get", "key")
    check("no room" in done.stderr, f"a node that is down hides the cause: {done.stderr}")
    # This write has no idempotency key, so it moves on only after "not-done".
    first.spares_reads = True
    for fault, count in ("throttled", 0), ("full", 1):
        command(fault, second.address, "acl", "bootstrap")
        same(sum("bootstrap" in path for path in second.paths), count, fault)


def test_balancer_gets_a_new_connection(world: World) -> None:
    subjects = prepare(world)
    balancers = [Front(world) for _ in subjects]
    for it, balancer in zip(subjects, balancers):
        it.environment["RAFTKV_ADDR"] = balancer.address
    serve(subjects)
    for number, fault in (2, "leaderless"), (3, "hung"):
        for it, balancer in zip(subjects, balancers):
            count = len(balancer.paths)
            it.expect(lambda: len(balancer.paths) > count + 1)  # the last change has settled
        for balancer in balancers:
            for connection in balancer.connections:
                connection.fault = fault
        change(subjects, "abc"[number - 1], " ".join("abc"[:number]), f"passing {number}")


def test_path_prefix(world: World) -> None:
    subjects = prepare(world)
    proxy = Front(world, prefix="/infra/raftkv")
    for it in subjects:
        it.environment["RAFTKV_ADDR"] = f"http://{proxy.address}/infra/raftkv/"
    change(serve(subjects), "b", "a b", "passing 2")
    for it in subjects:
        it.stop()
        same(it.state(), "", it.name)
        it.environment["RAFTKV_ADDR"] = f"{proxy.address}/infra/raftkv"
        it.start()
    expect(subjects, "b", "passing 2")
    value = run("raftkv", "kv", "get", f"{subjects[0].name}.json", f"--addr={proxy.address}/infra/raftkv")
    same(json.loads(value), {"v": "b"})
    same([path for path in proxy.paths if not path.startswith("/infra/raftkv/v1/")], [], "other paths")


def test_not_found_page_of_a_proxy_is_logged(world: World) -> None:
    subjects = prepare(world)
    proxy = Front(world, prefix="/raftkv")
    for it in subjects:
        it.environment["RAFTKV_ADDR"] = proxy.address
        it.start()
    for it in subjects:
        it.expect_log("404")


def test_rotation_of_the_ca(world: World) -> None:
    def start_node(ca: str) -> None:
        world.node.flags = [*flags, f"--tls-ca={ca}/ca.pem", f"--tls-cert={ca}/n1.pem",
                            f"--tls-key={ca}/n1-key.pem", "--client-tls=require"]
        world.node.start()
        wait_for("the node", lambda: cli(ca, "app", "list"), ignore=AssertionError)

    def cli(ca: str, *words: str) -> str:
        return world.cli(*words, f"--ca={ca}/ca.pem")

    for ca in "old", "new":
        run("raftkv", "tls", "init", f"--dir={ca}")
        run("raftkv", "tls", "cert", "n1", f"--dir={ca}")
    subjects = prepare(world)
    flags = world.node.flags
    world.node.kill()
    start_node("old")
    shutil.copy("old/ca.pem", "trusted.pem")
    for it in subjects:
        it.environment["RAFTKV_CA"] = "../trusted.pem"
        it.start()
    expect(subjects, "a")
    for it in subjects:
        (it.directory / "log").write_text("")
    world.node.kill()
    for it in subjects:  # the error of TLS is not the first one
        it.expect(lambda: bool(it.text("log")))
    start_node("new")
    for it in subjects:
        it.expect_log("certificate")
        cli("new", "kv", "put", f"{it.name}.json", '{"v": "b"}')
    Path("both.pem").write_text(Path("old/ca.pem").read_text() + Path("new/ca.pem").read_text())
    Path("both.pem").replace("trusted.pem")
    expect(subjects, "a b")
