#!/usr/bin/env python3
"""A node that is behind serves those who still wait, and one with little memory refuses connections instead
of aborting."""
import contextlib
import json
import random
import re
import resource
import socket
import unittest
from pathlib import Path

from harness.build import RAFTKVD
from harness.cases import cases_in, check, run_cases, same
from harness.cluster import Cluster
from harness.processes import is_sanitized
from harness.waiting import pause, wait_for

FILES_MAX = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
resource.setrlimit(resource.RLIMIT_NOFILE, (FILES_MAX, FILES_MAX))


def require(condition, reason):
    if not condition:
        raise unittest.SkipTest(reason)


def send(stack, node, line, header=""):
    client = stack.enter_context(socket.create_connection((node.host, node.port), 120))
    client.sendall(f"{header}{line} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n".encode())
    return client


def status_of(client):
    return int(client.recv(12, socket.MSG_WAITALL)[9:] or 0)


def metric(node, name):
    found = re.findall(rb"\nraftkv_%s (\d+)" % name.encode(), node.request("GET", "/metrics").body)
    return int(found[0]) if found else None


def put(node, path, body=None):
    response = node.request("PUT", f"/v1/{path}", body)
    same(response.status, 200, f"PUT {path}: {response.body}")
    return json.loads(response.body or "null")


def serve_backlog(seed, flags, header=""):
    """1,000 writes wait for a frozen node. The last clients update a check and release a lock, and leave."""
    require(FILES_MAX >= 8000 and int(Path("/proc/sys/net/core/somaxconn").read_text()) > 1100,
            "needs 8,000 open files and a listen backlog of 1,100")
    kinds = random.Random(seed).choices(["gone", "half-closed", "patient"], [6, 1, 1], k=1000)
    with Cluster(RAFTKVD, 1, ["--http-threads", "1", *flags]) as cluster, contextlib.ExitStack() as stack:
        node = cluster.nodes[0]
        cluster.wait_for_catalog()
        put(node, "agent/check/register", {"Name": "beat", "TTL": "10m"})
        session = put(node, "session/create", {"Checks": []})["ID"]
        check(put(node, f"kv/lock?acquire={session}"), "the lock was not free")
        node.pause()
        wait_for("all threads to stop", lambda: all(
            "(stopped)" in path.read_text() for path in Path(f"/proc/{node.pid}/task").glob("*/status")))
        clients = []
        for number, kind in enumerate(kinds):
            clients.append(send(stack, node, f"PUT /v1/kv/k/{number}", header))
            if kind == "half-closed":
                clients[-1].shutdown(socket.SHUT_WR)
        last = [send(stack, node, f"PUT /v1/{path}", header)
                for path in ("agent/check/pass/beat", f"kv/lock?release={session}")]
        pause(0.6)  # the timeout of the clients
        for client in [*last, *(client for client, kind in zip(clients, kinds) if kind == "gone")]:
            client.close()
        node.resume()

        waiting = [number for number, kind in enumerate(kinds) if kind != "gone"]
        for number in waiting:
            response = clients[number].recv(4096)
            check(response.startswith(b"HTTP/1.1 200"), f"a {kinds[number]} client got {response}")
        indexes = {int(key["Key"][2:]): key["ModifyIndex"] for key in node.json("/v1/kv/k/?recurse")}
        same(sorted(indexes), waiting, "the writes that were made")
        check(indexes[waiting[-1]] < indexes[waiting[len(waiting) // 3]], "the newest were not preferred")
        beat, = (each for each in node.json("/v1/health/state/passing") if each["CheckID"] == "beat")
        check(beat["ModifyIndex"] < sorted(indexes.values())[len(waiting) // 2], "the TTL update waited")
        check(not node.json("/v1/kv/lock")[0].get("Session"), "the release was dropped")
        wait_for("all to be counted", lambda: metric(node, "http_refused_total") == kinds.count("gone"))


def test_only_those_who_still_wait_are_served():
    serve_backlog(1, [])


def test_the_same_behind_a_load_balancer():
    serve_backlog(2, ["--trusted-proxies", "127.0.0.1/32"], "PROXY TCP4 127.0.0.9 127.0.0.1 1 2\r\n")


def test_port_opens_again_after_a_swamped_queue():
    serve_backlog(3, ["--max-connections", "1400"])


def test_connections_get_the_memory_that_the_state_leaves():
    require(not is_sanitized(RAFTKVD) and FILES_MAX >= 12000, "needs 12,000 open files, and no sanitizer")
    cluster = Cluster(RAFTKVD, 1, ["--http-threads", "1"])
    node = cluster.nodes[0]
    node.wrapper = ["prlimit", f"--data={240 << 20}", f"--stack={8 << 20}"]
    with cluster:
        session = put(node, "session/create", {"Checks": [], "TTL": "10m"})["ID"]
        when_empty = metric(node, "http_max_connections")
        with contextlib.ExitStack() as stack:
            for _ in range(8000):  # they would take 190 MiB
                last = send(stack, node, "GET /v1/kv/none?index=999999&wait=5m")
            same(status_of(last), 429, "the status of the last query")
            put(node, f"session/renew/{session}")
            same(node.request("GET", "/v1/snapshot").status, 200, "the status of a backup")
            check(wait_for("metrics", lambda: metric(node, "http_connections")) > when_empty * 0.8,
                  "clients were refused although memory was free")
            writer = stack.enter_context(socket.socket())
            writer.bind(("127.0.0.2", 0))  # another client than the one that holds too much
            writer.connect((node.host, node.port))
            for number in range(50):
                writer.sendall(b"PUT /v1/kv/big/%d HTTP/1.1\r\nHost: localhost\r\nContent-Length: 500000\r\n"
                               b"\r\n%s" % (number, bytes(500000)))
                check(writer.recv(4096).startswith(b"HTTP/1.1 200"), "a write failed")
                put(node, f"session/renew/{session}")
            wait_for("waiting queries to make room for the state",
                     lambda: (metric(node, "http_connections") or when_empty) < when_empty * 0.7)
            lowest = metric(node, "http_max_connections")
            same(node.request("DELETE", "/v1/kv/big/?recurse").status, 200, "the status of a delete")
        wait_for("the limit to rise again", lambda: metric(node, "http_max_connections") > lowest)


run_cases(cases_in(globals()))
