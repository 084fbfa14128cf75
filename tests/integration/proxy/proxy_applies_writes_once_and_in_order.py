#!/usr/bin/env python3
"""A write through a proxy survives the loss of a member, and never returns to undo a later one."""
import concurrent.futures
import contextlib
import itertools
import os
import socket
from collections.abc import Iterator
from pathlib import Path

from balancer import balanced
from harness.build import RAFTKV, RAFTKVD
from harness.cases import cases_in, check, run_cases_together, same
from harness.cluster import Cluster, Node
from harness.proxy import Proxy
from harness.waiting import wait_for


@contextlib.contextmanager
def proxied(count: int, *flags: str) -> Iterator[tuple[Cluster, Proxy]]:
    with Cluster(RAFTKVD, count, ["--busy-poll=off", *flags]) as cluster, \
            Proxy(RAFTKV, cluster.directory, [node.client for node in cluster.nodes]) as proxy:
        wait_for("the proxy", proxy.is_ready)
        yield cluster, proxy


def cluster_time(node: Node) -> int:
    got = node.request("GET", "/v1/status/node", headers={"X-Raftkv-Proxy": "test"})
    return int(got.headers["X-Raftkv-Cluster-Time"])


def key(kind: str, deadline: int) -> dict[str, str]:
    return {"Idempotency-Key": f"proxy {kind} 1 {deadline}"}


def send(proxy: Proxy, path: str, body: str = "") -> socket.socket:
    """Returns when the proxy has the request."""
    connection = socket.create_connection((proxy.host, proxy.port), 120)
    connection.sendall(f"PUT /v1/{path} HTTP/1.0\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())
    for _ in range(2):
        proxy.request("GET", "/healthz")
    return connection


def close(connection: socket.socket) -> None:
    """A program that another case is starting keeps a copy of the socket until its exec()."""
    inode = os.fstat(connection.fileno()).st_ino
    connection.close()
    wait_for("the close", lambda: f" {inode} " not in Path("/proc/net/tcp").read_text())


def test_an_abandoned_write_undoes_no_later_one() -> None:
    with proxied(3) as (cluster, proxy):
        for service in "web", "db":
            proxy.request("PUT", "/v1/agent/service/register", {"Name": service, "Check": {"TTL": "1h"}})
        name = proxy.json("/v1/status/node")["node"]
        node = next(node for node in cluster.nodes if node.name == name)
        node.pause()
        # The threads stop one by one. A TTL update that is read just before has no order: see the manual.
        os.waitid(os.P_PID, node.pid, os.WSTOPPED)
        for connection in [send(proxy, "kv/a", "old"), send(proxy, "agent/service/deregister/web"),
                           send(proxy, "agent/check/pass/service:db")]:
            connection.close()
        for path, body in [("kv/a", "new"), ("agent/service/register", {"Name": "web"}),
                           ("agent/check/warn/service:db", None)]:
            wait_for(path, lambda path=path, body=body: proxy.request("PUT", f"/v1/{path}", body)[0] == 200)
        node.resume()
        for _ in range(5):
            wait_for("the member", lambda: node.request("PUT", "/v1/kv/b", "1").status == 200)
        same((proxy.request("GET", "/v1/kv/a?raw").body, sorted(proxy.json("/v1/agent/services")),
              proxy.json("/v1/agent/checks")["service:db"]["Status"]), (b"new", ["db", "web"], "warning"))


def test_a_delayed_write_undoes_no_later_one_while_its_member_is_healthy() -> None:
    with balanced(RAFTKVD, RAFTKV) as (node, balancer, proxy):
        balancer.delayed = b"/kv/a?old"
        earlier = send(proxy, "kv/a?old", "old")
        wait_for("the first write", lambda: balancer.held)
        close(earlier)
        with send(proxy, "kv/a", "new") as later:
            proxy.request("GET", "/v1/kv/a?consistent")  # time for a write that is not held back
            balancer.release.set()
            check(b" 200 " in later.recv(100), "the later write has failed")
        wait_for("the first write", lambda: node.request("PUT", "/v1/kv/b") and not balancer.held)
        same(node.request("GET", "/v1/kv/a?raw").body, b"new")


def test_a_stall_reorders_no_abandoned_write_and_drops_no_half_closed_one() -> None:
    def put(connection: socket.socket, name: str, value: str) -> socket.socket:
        head = f"PUT /v1/kv/{name} HTTP/1.1\r\nHost: localhost\r\nContent-Length: {len(value)}\r\n\r\n"
        connection.sendall((head + value).encode())
        return connection

    with proxied(1) as (cluster, proxy), contextlib.ExitStack() as stack:
        def connect() -> socket.socket:
            return stack.enter_context(socket.create_connection((proxy.host, proxy.port), 120))
        wait_for("the probe", lambda: "using http" in "".join(proxy.log().splitlines()[-1:]))
        kept = [put(connect(), "first", "") for _ in range(40)]
        same({b" 200 " in each.recv(1000) for each in kept}, {True})
        proxy.pause()
        answered = []
        for number in range(40):  # each on a connection that the proxy has accepted, and on a new one
            old, new = (kept[number], connect()) if number % 2 else (connect(), kept[number])
            close(put(old, f"s/{number}", "old" * (1 if number % 4 < 2 else 10000)))
            answered.append(put(new, f"s/{number}", "new"))
        for number in range(8):
            answered.append(put(connect(), f"half/{number}", ""))
            answered[-1].shutdown(socket.SHUT_WR)
        proxy.resume()
        same({each.recv(1000)[9:12] for each in answered}, {b"200"})
        proxy.stop()  # it finishes its writes first
        values = {cluster.nodes[0].request("GET", f"/v1/kv/s/{number}?raw").body[:3] for number in range(40)}
        same(values, {b"new"})
        proxy.start()
        wait_for("the proxy", proxy.is_ready)


def test_a_client_that_leaves_at_once_is_served_after_another_write() -> None:
    with proxied(1) as (_, proxy):
        wait_for("the probe", lambda: "using http" in proxy.log().splitlines()[-1])

        def is_served(number: int) -> bool:
            proxy.request("PUT", "/v1/kv/a")
            with socket.create_connection((proxy.host, proxy.port), 120) as connection:
                connection.sendall(f"PUT /v1/kv/left/{number} HTTP/1.0\r\n\r\n".encode())
            return any(proxy.request("GET", f"/v1/kv/left/{number}").status == 200 for _ in range(200))
        numbers = itertools.count()
        wait_for("ten in a row", lambda: all(is_served(next(numbers)) for _ in range(10)))


def test_requests_leave_dead_connections_that_a_balancer_still_acknowledges() -> None:
    with concurrent.futures.ThreadPoolExecutor(50) as pool, \
            balanced(RAFTKVD, RAFTKV) as (_, balancer, proxy):
        balancer.delayed = b"/kv/idle"
        reads = pool.map(lambda _: proxy.request("GET", "/v1/kv/idle"), range(50))
        wait_for("many connections", lambda: len(balancer.held) >= 50)
        balancer.release.set()
        list(reads)
        balancer.forget_connections()
        read = pool.submit(proxy.request, "GET", "/v1/kv/idle")
        same(proxy.request("PUT", "/v1/kv/a?cas=0", "1")[:2], (200, b"true"))
        same(read.result().status, 404)
        lost_count = balancer.lost_count
        same(set(pool.map(lambda _: proxy.request("PUT", "/v1/kv/b").status, range(50))), {200})
        same(balancer.lost_count, lost_count, "requests on the other dead connections")


def test_slow_transfers_are_not_repeated() -> None:
    with concurrent.futures.ThreadPoolExecutor() as pool, \
            balanced(RAFTKVD, RAFTKV) as (node, balancer, proxy):
        value = b"x" * 400000
        node.request("PUT", "/v1/kv/down", value)
        balancer.bytes_per_second = 100000
        download = pool.submit(proxy.request, "GET", "/v1/kv/down?raw")
        same(proxy.request("PUT", "/v1/kv/up", value).status, 200)
        check(download.result().body == value, "the value has changed")
        same(sorted(balancer.targets), [b"/v1/kv/down?raw", b"/v1/kv/up"])


def half_closed(server: Node, request: str, header: str = "Content-Length: 0") -> tuple[int, bytes]:
    """Returns the status and the body. The idle connection changes how libmicrohttpd treats the other one."""
    address = (server.host, server.port)
    with socket.create_connection(address, 120) as idle, socket.create_connection(address, 120) as connection:
        idle.sendall(b"GET /healthz HTTP/1.1\r\nHost: localhost\r\n\r\n")
        idle.recv(1000)
        connection.sendall(f"{request} HTTP/1.0\r\n{header}\r\n\r\n".encode())
        connection.shutdown(socket.SHUT_WR)
        head, end, body = connection.makefile("rb").read().partition(b"\r\n\r\n")
    check(end, f"no response to {request}")
    return int(head.split()[1]), body


def test_half_closed_clients_get_their_responses() -> None:
    with proxied(1) as (cluster, proxy):
        # The proxy drops such a write while its last probe says that the node is not ready.
        wait_for("the probe", lambda: "using http" in proxy.log().splitlines()[-1])
        same(half_closed(proxy, "PUT /v1/kv/a")[0], 200)
        proxy.request("PUT", "/v1/kv/b", "value")
        headers = proxy.request("GET", "/v1/kv/b?raw").headers
        read, condition = "GET /v1/kv/b?raw", f"If-None-Match: {headers['ETag']}"
        query = f"{read}&index={headers['X-Consul-Index']}"
        for server, request in (proxy, read), (cluster.nodes[0], query):
            same(half_closed(server, request), (200, b"value"))
            same(half_closed(server, request, condition), (304, b""))
        same(half_closed(proxy, query)[0], 499)


def test_waiting_writes_keep_their_order_or_leave_with_their_clients() -> None:
    with proxied(1) as (cluster, proxy):
        attempts = itertools.count()

        def wait_out_a_restart() -> bool:
            value = str(next(attempts))  # the value of a failed attempt would leave the index as it is
            cluster.nodes[0].kill()
            wait_for("the outage", lambda: not proxy.is_ready())
            waiting = [send(proxy, f"kv/w/{number}", value) for number in range(8)]
            waiting.pop(3).close()
            cluster.start()
            return {b" 200 " in connection.recv(100) for connection in waiting} == {True}
        wait_for("a restart within the proxy's patience", wait_out_a_restart, 90)
        found = sorted(proxy.json("/v1/kv/w/?recurse"), key=lambda each: each["ModifyIndex"])
        same("".join(each["Key"][2:] for each in found), "0124567")


def test_no_copy_is_applied_after_its_deadline() -> None:
    with concurrent.futures.ThreadPoolExecutor() as pool, proxied(3, "--election-timeout=2s") as (cluster, _):
        leader = cluster.wait_for_leader()
        node = next(node for node in cluster.nodes if node is not leader)
        now = cluster_time(node)
        for deadline in now - 1, now + 600000:
            same(node.request("PUT", "/v1/kv/late", "1", headers=key("again", deadline)).status, 400)
        leader.pause()
        deadline = cluster_time(node) + 500
        write = pool.submit(node.request, "PUT", "/v1/kv/late", "1", headers=key("first", deadline))
        wait_for("the deadline", lambda: cluster_time(node) > deadline + 200)
        leader.resume()
        check(write.result().status != 200, "the leader has accepted a late copy")


def test_a_key_causes_no_refusal() -> None:
    with proxied(1) as (_, proxy):
        def exchange(name: str) -> int:
            ops = [{"Verb": "set", "Key": "a"}, {"Verb": "get", "Key": name}]
            return proxy.request("PUT", "/v1/txn", [{"KV": op} for op in ops]).status
        for name, size in ("large", 180000), ("huge", 500000):
            proxy.request("PUT", f"/v1/kv/{name}", "x" * size)
        same(exchange("huge"), 200, "a result that is too large to record")
        same(set(map(exchange, ["large"] * 400)), {200}, "more results than the table holds")
        same(proxy.request("PUT", "/v1/kv/b", "{}", headers={"Idempotency-Key": "own"}).status, 200)
        got = proxy.request("PATCH", "/v1/kv/b", {"a": 1},
                            headers={"Content-Type": "application/merge-patch+json"})
        same(got.headers["ETag"], proxy.request("GET", "/v1/kv/b?raw").headers["ETag"])


run_cases_together(cases_in(globals()))
