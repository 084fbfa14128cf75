#!/usr/bin/env python3
"""proxies.py BUILD [COUNT] -- measures what idle named proxies, each with one instance, cost three nodes."""
import contextlib
import resource
import sys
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


def measure(cluster: Cluster, count: int) -> None:
    before = counters(cluster)
    pause(SECONDS)
    seconds, requests, cpu, entries = (now - then for now, then in zip(counters(cluster), before))
    memory = max(resident_kib(node.process) for node in cluster.nodes) / 1024
    print(f"| {count:,} | {requests / seconds:,.0f} | {entries / seconds:.1f} | {cpu / seconds:.2f} | "
          f"{memory:.0f} MiB |")


def main(build: str, count: int) -> None:
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with tls_cluster_with_proxy(f"{build}/raftkvd", f"{build}/raftkv") as (cluster, first), \
            contextlib.ExitStack() as stack:
        print("| Proxies | Requests per second | Log entries per second | Cores in use, all nodes "
              "| Resident memory of the largest node |\n|---:|---:|---:|---:|---:|")
        measure(cluster, 1)
        for number in range(count):
            proxy = Proxy(f"{build}/raftkv", cluster.directory, [node.client for node in cluster.nodes],
                          ["--ca", first.ca, "--node", f"m{number}"])
            stack.callback(proxy.kill)
            proxy.start()
            wait_for("the registration", lambda proxy=proxy: proxy.request(
                "PUT", "/v1/agent/service/register", {"Name": "web"}).status == 200, every_s=0.01)
        pause(SECONDS / 2)
        measure(cluster, count)
        same(len(first.json("/v1/health/service/web?passing")), count, "the instances")


main(sys.argv[1], int(sys.argv[2]) if len(sys.argv) > 2 else 250)
