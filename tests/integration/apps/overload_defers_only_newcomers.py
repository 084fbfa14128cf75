#!/usr/bin/env python3
"""While a follower's handshake queue is stuck, it defers newcomers, serves running instances, and no TTL
expires."""
import contextlib
import itertools
import json
import os
import resource
import socket
import ssl
import subprocess
from collections.abc import Iterator

from harness.build import RAFTKVD, TEST_FLAGS
from harness.cases import cases_in, check, run_cases, same
from harness.client import Response
from harness.cluster import Cluster, Node
from harness.waiting import pause, wait_for

SLOW_CLIENTS = 3 * 512 + 1  # the last one waits for three rounds of evictions, which take 7 s
SEQUENCE = itertools.count(1)


def beat(node: Node, instance: str, **fields: str) -> Response:
    return node.request("PUT", "/v1/apps/heartbeat/shop?wait=0s", {
        "Instance": instance, "Node": "box", "Incarnation": 1, "Sequence": next(SEQUENCE),
        "Status": "passing", "TTL": "1h"} | fields)


def is_overloaded(node: Node) -> bool:
    metrics = node.request("GET", "/metrics").body
    return float(metrics.split(b"\nraftkv_request_delay_seconds ")[1].split()[0]) >= 1


@contextlib.contextmanager
def overloaded(node: Node) -> Iterator[None]:
    """Fills the handshake queue with clients that stop after their first message."""
    output = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_bio(ssl.MemoryBIO(), output, False, "n").do_handshake()
    hello = output.read()
    with contextlib.ExitStack() as clients:
        for _ in range(SLOW_CLIENTS):
            clients.enter_context(socket.create_connection((node.host, node.port))).sendall(hello)
        wait_for("the overload", lambda: is_overloaded(node))
        yield


def test_overloaded_follower() -> None:
    leader = cluster.wait_for_leader()
    follower = next(node for node in cluster.nodes if node is not leader)
    same(leader.request("PUT", "/v1/kv/shop.json", {"v": 1}).status, 200)
    same(leader.request("PUT", "/v1/apps/definition/shop", {"Layers": [{"Name": "shop.json"}]}).status, 200)
    version = json.loads(beat(follower, "registered").body)["Version"]["ID"]

    def health() -> str:
        checks = leader.json("/v1/health/checks/shop")
        return str(next(row["Status"] for row in checks if row["ServiceID"] == "returning"))

    with overloaded(follower):
        deferred = beat(follower, "new")
        same((deferred.status, deferred.headers["X-Raftkv-Heartbeat"]), (429, "1"))
        check(2 <= int(deferred.headers["Retry-After"]) <= 6, "Retry-After is out of range")
        same(beat(follower, "registered").status, 200)
        same(beat(follower, "returning", Applied=version, TTL="200ms").status, 200)
        pause(1)
        check(health() == "passing" or not is_overloaded(follower), "a TTL expired during the overload")
    wait_for("the newcomer's turn", lambda: beat(follower, "new").status == 200)
    wait_for("the silent instance to fail", lambda: health() == "critical")


resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
for words in (["init"], ["cert", "n=127.0.0.1"]):
    subprocess.run([f"{os.environ['RK_BUILD']}/raftkv", "tls", *words, "--dir", "."],
                   check=True, capture_output=True)
FLAGS = ["--http-threads", "1", "--tls-cert", "n.pem", "--tls-key", "n-key.pem", "--tls-ca", "ca.pem",
         "--client-tls", "accept", "--peer-tls", "off"]
with Cluster(RAFTKVD, 3, [*TEST_FLAGS, *FLAGS], os.getcwd()) as cluster:
    run_cases(cases_in(globals()))
