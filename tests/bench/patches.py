#!/usr/bin/env python3
"""patches.py BUILD_DIRECTORY -- the cost of concurrent requests for one large YAML file, on one HTTP thread.

Exits with status 1 if a request fails or an aim is missed."""
import multiprocessing
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness.cluster import Cluster
from harness.processes import cpu_s

KEY = "/v1/kv/shop.yaml"
CLIENTS, REQUESTS = 32, 96
CPU_RATIO_MAX, HEALTH_MS_MAX = 1.5, 20


def probe(node, is_over, slowest_ms):
    while not is_over.wait(0.01):
        began = time.monotonic()
        is_ok = node.request("GET", "/healthz").status == 200
        slowest_ms.value = max(slowest_ms.value, (time.monotonic() - began) * 1e3 if is_ok else float("inf"))


def measure(node, title, clients, request, misses):
    """Prints a row, and returns the CPU time of a request."""
    context = multiprocessing.get_context("fork")
    is_over, slowest_ms = context.Event(), context.Value("d")
    prober = context.Process(target=probe, args=(node, is_over, slowest_ms))
    prober.start()
    index, before = node.json("/v1/status/node")["last_index"], cpu_s([node])
    with ThreadPoolExecutor(clients) as pool:
        failed = sum(response.status != 200 for response in pool.map(request, range(REQUESTS)))
    cpu_ms = (cpu_s([node]) - before) * 1e3 / REQUESTS
    is_over.set()
    prober.join()
    entries = node.json("/v1/status/node")["last_index"] - index
    print(f"| {title} | {clients} | {cpu_ms:.1f} ms | {entries} | {failed} | {slowest_ms.value:.1f} ms |")
    if failed or slowest_ms.value >= HEALTH_MS_MAX:
        misses.append(f"{title}, {clients} clients: a request failed, or /healthz took {HEALTH_MS_MAX} ms")
    return cpu_ms


def measure_size(node, kilobytes, misses):
    text = "".join(f"service{number:05}:\n  url: https://service{number:05}.example.net/api\n  pool: 10\n"
                   for number in range(kilobytes * 1000 // 69))
    measure(node, f"`PUT`, {kilobytes} KB", 4, lambda _: node.request("PUT", KEY, text), misses)
    serial, concurrent = (
        measure(node, f"`PATCH`, {kilobytes} KB", clients,
                lambda number: node.request("PATCH", KEY, {f"service{number:05}": {"pool": clients}}), misses)
        for clients in (1, CLIENTS))
    read = measure(node, f"`?pointer`, {kilobytes} KB", CLIENTS,
                   lambda number: node.request("GET", f"{KEY}?pointer=/service{number:05}/pool"), misses)
    if concurrent > CPU_RATIO_MAX * serial:
        misses.append(f"{kilobytes} KB: concurrent patches cost {concurrent / serial:.1f} times the CPU")
    if read > serial / 4:
        misses.append(f"{kilobytes} KB: each ?pointer seems to parse the file")


def main():
    misses = []
    print(f"| {REQUESTS} requests | Clients | CPU per request | Log entries | Failed | Slowest `/healthz` |")
    print("|---|--:|--:|--:|--:|--:|")
    with Cluster(Path(sys.argv[1]).resolve() / "raftkvd", 1, ["--http-threads", "1"]) as cluster:
        cluster.wait_for_catalog()
        for kilobytes in 100, 400:
            measure_size(cluster.nodes[0], kilobytes, misses)
    sys.exit("\n".join(misses) or 0)


if __name__ == "__main__":
    main()
