#!/usr/bin/env python3
"""proxies.py BUILD [COUNT] -- measures what idle named proxies, each with one instance, cost three nodes.

The last row is for the same proxies with --local-checks, whose instances have a TCP check."""
import contextlib
import resource
import socket
import sys
import threading
import time

from harness.cases import same
from harness.cluster import Cluster
from harness.processes import cpu_s, resident_kib
from harness.proxy import Proxy, tls_cluster_with_proxy
from harness.waiting import pause, wait_for

SECONDS = 30


def metric(cluster: Cluster, name: str) -> float:
    return sum(float(line.split()[-1]) for node in cluster.nodes
               for line in node.request("GET", "/metrics").body.decode().splitlines()
               if line.startswith((name + " ", name + "{")))


def counters(cluster: Cluster) -> list[float]:
    return [time.monotonic(), metric(cluster, "raftkv_http_requests_total"),
            cpu_s([node.process for node in cluster.nodes]),
            max(node.json("/v1/status/node")["commit_index"] for node in cluster.nodes)]


def measure(cluster: Cluster, label: str) -> None:
    before = counters(cluster)
    pause(SECONDS)
    seconds, requests, cpu, entries = (now - then for now, then in zip(counters(cluster), before))
    memory = max(resident_kib(node.process) for node in cluster.nodes) / 1024
    print(f"| {label} | {requests / seconds:,.0f} | {entries / seconds:.1f} | {cpu / seconds:.2f} | "
          f"{memory:.0f} MiB |")


def accept_all(server: socket.socket) -> None:
    with contextlib.suppress(OSError):
        while True:
            server.accept()[0].close()


def measure_fleet(build: str, cluster: Cluster, first: Proxy, count: int, target: str = "") -> None:
    body = {"Name": "web", "Checks": [{"TCP": target, "Interval": "10s"}] if target else []}
    addresses = [node.client for node in cluster.nodes]
    with contextlib.ExitStack() as stack:
        for number in range(count):
            flags = ["--ca", first.ca, "--node", f"m{number}", *(["--local-checks"] if target else [])]
            proxy = Proxy(f"{build}/raftkv", cluster.directory, addresses, flags)
            stack.callback(proxy.kill)
            proxy.start()
            wait_for("the registration", lambda proxy=proxy: proxy.request(
                "PUT", "/v1/agent/service/register", body).status == 200, every_s=0.01)
        pause(SECONDS / 2)
        measure(cluster, f"{count:,}" + (" with local checks" if target else ""))
        same(len(first.json("/v1/health/service/web?passing")), count, "the instances")


def main(build: str, count: int) -> None:
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    print("| Proxies | Requests per second | Log entries per second | Cores in use, all nodes "
          "| Resident memory of the largest node |\n|---:|---:|---:|---:|---:|")
    with tls_cluster_with_proxy(f"{build}/raftkvd", f"{build}/raftkv") as (cluster, first):
        measure(cluster, "1")
        measure_fleet(build, cluster, first, count)
    with tls_cluster_with_proxy(f"{build}/raftkvd", f"{build}/raftkv") as (cluster, first), \
            socket.create_server(("127.0.0.1", 0), backlog=4096) as server:
        threading.Thread(target=accept_all, args=[server], daemon=True).start()
        measure_fleet(build, cluster, first, count, f"127.0.0.1:{server.getsockname()[1]}")


main(sys.argv[1], int(sys.argv[2]) if len(sys.argv) > 2 else 250)
