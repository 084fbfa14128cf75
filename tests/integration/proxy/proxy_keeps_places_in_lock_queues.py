#!/usr/bin/env python3
"""An acquire with ?queue waits through a proxy like a blocking query, and keeps its place when a member
fails."""
import contextlib
import http.client
import http.server
import json
import re
import socket
import tempfile
import threading
from collections.abc import Iterator

from balancer import balanced
from harness.build import RAFTKV, RAFTKVD
from harness.cases import cases_in, check, run_cases_together, same
from harness.cluster import Cluster, Node
from harness.proxy import Proxy
from harness.waiting import wait_for, wait_for_value


class FakeMember(http.server.BaseHTTPRequestHandler):
    """The first `server.failures` writes get the outcome `unknown`, and the others `false` at once."""

    def respond(self, status: int, body: bytes, headers: dict[str, str]) -> None:
        self.send_response(status)
        for name, value in (headers | {"Content-Length": str(len(body))}).items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self) -> None:
        self.respond(200, b'{"ready": true, "leader": "n1"}', {"X-Raftkv-Cluster-Time": "1"})

    def do_PUT(self) -> None:
        self.server.writes.append((self.path, self.headers))
        if len(self.server.writes) <= self.server.failures:
            self.respond(500, b"lost", {"X-Raftkv-Outcome": "unknown"})
        else:
            self.respond(200, b"false", {})

    do_POST = do_PUT

    def log_message(self, *_: object) -> None:
        pass


@contextlib.contextmanager
def faked(failures: int) -> Iterator[tuple[list, Proxy]]:
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), FakeMember) as server, \
            tempfile.TemporaryDirectory() as folder:
        server.writes, server.failures = [], failures
        threading.Thread(target=server.serve_forever, daemon=True).start()
        with Proxy(RAFTKV, folder, [f"127.0.0.1:{server.server_port}"]) as proxy:
            wait_for("the probe", lambda: "using http" in proxy.log())
            yield server.writes, proxy
        server.shutdown()


def test_only_a_valid_queued_acquire_is_marked_and_gets_no_key() -> None:
    with faked(0) as (writes, proxy):
        for method, target, is_queued in [
            ("PUT", "kv/a?acquire=s&queue=1m", True), ("POST", "locks/a?queue=1h&acquire=s", True),
            ("PUT", "kv/a?acquire=s", False), ("PUT", "kv/a?queue=1m", False),
            ("PUT", "kv/a?acquire=s&queue=0", False), ("PUT", "kv/a?acquire=s&queue=2h", False),
        ]:
            got = proxy.request(method, f"/v1/{target}", headers={"X-Raftkv-Proxy-Queue": "own"})
            [(_, headers)] = writes
            same((got.body, headers.get_all("X-Raftkv-Proxy-Queue"), "Idempotency-Key" in headers),
                 (b"false", ["after 1"] if is_queued else None, not is_queued), target)
            writes.clear()


def test_a_repeated_acquire_waits_for_the_remaining_time() -> None:
    with faked(1) as (writes, proxy):
        same(proxy.request("PUT", "/v1/kv/a?queue=10s&acquire=s").body, b"false")
        remaining = re.fullmatch(r"/v1/kv/a\?acquire=s&queue=(\d+)ms", writes[1][0])
        check(remaining and 0 < int(remaining[1]) < 10000, writes[1][0])


def test_a_wait_at_a_load_balancer_is_a_series_of_short_requests() -> None:
    with balanced(RAFTKVD, RAFTKV, "127.0.0.1:1") as (node, balancer, proxy):
        lock = Lock(node, "xy")
        waiting = {"x": lock.enter(proxy, "x"), "y": lock.enter(node, "y")}
        wait_for("two repetitions",
                 lambda: sum(b"queue=12000ms" in each for each in balancer.targets) > 3, 60)
        lock.pass_on(waiting)


def test_the_proxy_invents_no_result_when_the_time_is_over() -> None:
    with faked(1000) as (_, proxy):
        got = proxy.request("PUT", "/v1/kv/a?acquire=s&queue=100ms")
        same((got.status, got.headers["X-Raftkv-Outcome"]), (500, "unknown"))


class Lock:
    """The key `a`, held by a session named `holder`. It is observed and released at `node`."""

    def __init__(self, node: Node, names: str) -> None:
        self.node = node
        self.ids = {name: self.put("session/create", {"Name": name, "TTL": "1h", "NodeChecks": []})["ID"]
                    for name in ["holder", *names]}
        self.put(f"kv/a?acquire={self.ids['holder']}")

    def put(self, path: str, body: object = None) -> dict:
        return json.loads(wait_for(path, lambda: (got := self.node.request("PUT", f"/v1/{path}", body)).status
                                   == 200 and got.body))

    def waiters(self) -> str:
        return "".join(each["SessionName"] for each in self.node.json("/v1/locks")[0].get("Waiters", []))

    def send(self, server: Node, name: str) -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection(server.client, timeout=90)
        connection.request("PUT", f"/v1/kv/a?acquire={self.ids[name]}&queue=5m")
        return connection

    def enter(self, server: Node, name: str) -> http.client.HTTPConnection:
        connection = self.send(server, name)
        wait_for(f"the place of {name}", lambda: name in self.waiters())
        return connection

    def pass_on(self, waiting: dict[str, http.client.HTTPConnection]) -> None:
        """Verifies that the waiters get the lock in this order."""
        holder = "holder"
        for name, connection in waiting.items():
            self.put(f"kv/a?release={self.ids[holder]}")
            same(self.node.json("/v1/locks")[0]["SessionName"], name, "the next holder")
            same(connection.getresponse().read(), b"true", name)
            holder = name


@contextlib.contextmanager
def proxied(count: int) -> Iterator[tuple[Node, Node, Proxy]]:
    """Yields the member that the proxy uses, another one if there is any, and the proxy."""
    with Cluster(RAFTKVD, count, ["--busy-poll=off"]) as cluster, \
            Proxy(RAFTKV, cluster.directory, [node.client for node in cluster.nodes]) as proxy:
        cluster.wait_for_catalog()
        wait_for("the proxy", proxy.is_ready)
        name = proxy.json("/v1/status/node")["node"]
        nodes = sorted(cluster.nodes, key=lambda node: node.name != name)
        yield nodes[0], nodes[-1], proxy


def test_other_writes_pass_and_a_hang_up_ends_the_place() -> None:
    with proxied(1) as (node, _, proxy):
        lock = Lock(proxy, "xy")
        leaving, staying = lock.enter(proxy, "x"), lock.enter(proxy, "y")
        leaving.close()
        wait_for_value("the waiters", lock.waiters, "y")
        lock.pass_on({"y": staying})


def test_the_listing_merges_holders_waiters_and_delays_in_key_order() -> None:
    with proxied(1) as (node, _, proxy):
        lock = Lock(node, "x")
        ended = lock.put("session/create", {"LockDelay": "60s"})["ID"]
        for key, session in ("0", lock.ids["x"]), ("a/1", ended), ("a/2", lock.ids["x"]), ("b", ended):
            lock.put(f"kv/{key}?acquire={session}")
        lock.put(f"session/destroy/{ended}")
        for query, keys in [
            ("", "0 a a/2"), ("unheld", "0 a a/1 a/2 b"), ("prefix=a", "a a/2"), ("prefix=b", ""),
            ("prefix=a/&unheld", "a/1 a/2"), ("prefix=b&unheld", "b"), ("prefix=c&unheld", ""),
        ]:
            same([each["Key"] for each in proxy.json(f"/v1/locks?{query}")], keys.split(), query)
        [delayed] = proxy.json("/v1/locks?prefix=b&unheld")
        check(sorted(delayed) == ["DelayMs", "Key"] and 0 < delayed["DelayMs"] <= 60000, str(delayed))


def test_a_stopping_proxy_ends_the_wait_and_the_place() -> None:
    with proxied(1) as (node, _, proxy):
        lock = Lock(node, "x")
        waiting = lock.enter(proxy, "x")
        proxy.stop()
        got = waiting.getresponse()
        same((got.status, got.headers["X-Raftkv-Outcome"]), (500, "unknown"))
        wait_for_value("the waiters", lock.waiters, "")
        proxy.start()
        wait_for("the proxy", proxy.is_ready)


def order_outlasts(fault: str) -> None:
    with proxied(3) as (used, other, proxy):
        lock = Lock(other, "xyz")
        waiting = {name: lock.enter(other if name == "y" else proxy, name) for name in "xyz"}
        getattr(used, fault)()
        wait_for("a write", lambda: proxy.request("PUT", "/v1/kv/b").status == 200)
        lock.pass_on(waiting)
        if fault == "pause":
            used.resume()


def test_the_order_outlasts_a_killed_member() -> None:
    order_outlasts("kill")


def test_the_order_outlasts_a_frozen_member() -> None:
    order_outlasts("pause")


def test_a_member_that_was_only_slow_sees_no_hang_up() -> None:
    with proxied(1) as (node, _, proxy):
        lock = Lock(node, "xy")
        waiting = {"x": lock.enter(proxy, "x"), "y": lock.enter(node, "y")}
        node.pause()
        wait_for("the proxy to leave", lambda: "does not respond" in proxy.log())
        node.resume()
        wait_for("a write", lambda: proxy.request("PUT", "/v1/kv/b").status == 200)
        lock.pass_on(waiting)


def test_only_the_newer_of_two_overlapping_requests_is_repeated() -> None:
    with proxied(3) as (used, other, proxy):
        lock = Lock(other, "xy")
        older = lock.enter(proxy, "x")
        last = lock.enter(other, "y")
        newer = lock.send(proxy, "x")
        proxy.request("GET", "/v1/kv/a?consistent")
        used.kill()
        same(older.getresponse().status, 500)
        lock.pass_on({"x": newer, "y": last})


def test_a_copy_that_arrives_late_ends_no_wait() -> None:
    with proxied(3) as (used, other, proxy):
        lock = Lock(other, "xy")
        waiting = {"y": lock.enter(other, "y")}
        used.pause()
        waiting["x"] = lock.enter(proxy, "x")
        used.resume()
        wait_for("the member", lambda: used.request("PUT", "/v1/kv/b").status == 200)
        lock.pass_on(waiting)


def test_a_late_copy_does_not_take_a_released_lock() -> None:
    with proxied(1) as (node, _, proxy):
        lock = Lock(node, "x")
        target = f"/v1/kv/b?acquire={lock.ids['x']}&queue=1m"
        for _ in range(2):
            got = proxy.request("PUT", target)
            same((got.body, got.headers["X-Raftkv-Proxy-Queue"]), (b"true", None))
            lock.put(f"kv/b?release={lock.ids['x']}")
        same(node.request("PUT", target, headers={"X-Raftkv-Proxy-Queue": "after 1"}).status, 409)
        check("Session" not in node.json("/v1/kv/b")[0], "the copy has the lock")
        node.request("PUT", f"/v1/kv/b?release={lock.ids['x']}")  # the proxy's index is now too low
        same(proxy.request("PUT", target).body, b"true")


def test_an_acquire_does_not_overtake_an_abandoned_release() -> None:
    with balanced(RAFTKVD, RAFTKV) as (node, balancer, proxy):
        lock = Lock(node, "")
        balancer.delayed = b"?release="
        with contextlib.closing(http.client.HTTPConnection(proxy.client)) as release:
            release.request("PUT", f"/v1/kv/a?release={lock.ids['holder']}")
            wait_for("the release", lambda: balancer.held)
            release.sock.shutdown(socket.SHUT_RDWR)
        acquire = lock.send(proxy, "holder")
        for _ in range(3):  # time for an acquire that is not held back
            proxy.request("GET", "/v1/kv/a?consistent")
        balancer.release.set()
        same(acquire.getresponse().read(), b"true")
        wait_for("the release", lambda: node.request("PUT", "/v1/kv/b") and not balancer.held)
        same([each["SessionName"] for each in node.json("/v1/locks")], ["holder"])


run_cases_together(cases_in(globals()))
