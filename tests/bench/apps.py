#!/usr/bin/env python3
"""Measures apps: reads, a change to a layer of many apps, and the cost for writes to other keys.

Loads that are compared run in alternating slices, as in compare.py.
The exit status is 3 if a target is missed.
"""
import contextlib
import json
import re
import statistics
import subprocess
import sys
import time

from cluster import Cluster, ask
from compare import CLIENTS, WARM_UP_SECONDS, measure, take_turns
from harness.cases import check
from harness.waiting import pause
from history import PUTS, Result, api, clusters_of, prepare, report

APPS = 1000
DOCUMENT_SIZE = 4096
SETTINGS = 100
CHANGES = 5
ROUNDS = 3
EQUAL_RATIO = 0.95  # allows for the noise of the measurement


def write_shared_layer(cluster: Cluster, generation: int) -> None:
    lines = [f"setting-{number:03}: value-{generation:018}\n" for number in range(SETTINGS)]
    ask("PUT", api(cluster, "kv/config/shared.yaml"), "".join(lines).encode())


def define_apps(cluster: Cluster) -> None:
    write_shared_layer(cluster, 0)
    for number in range(APPS):
        own = f"config/app-{number}.json"
        ask("PUT", api(cluster, f"kv/{own}"), json.dumps({"id": number}).encode())
        definition = {"Layers": [{"Name": "config/shared.yaml"}, {"Name": own}]}
        ask("PUT", api(cluster, f"apps/definition/app-{number}"), json.dumps(definition).encode())
    wait_for_version(cluster, 1)


def wait_for_version(cluster: Cluster, version: int) -> None:
    """Waits until every node has this version of every app."""
    deadline = time.monotonic() + 60
    for node in cluster.nodes:
        while [app["Version"] for app in node.json("/v1/apps?stale")] != [version] * APPS:
            check(time.monotonic() < deadline, f"{node.name} did not reach version {version}")
            pause(0.05)


def metric(cluster: Cluster, pattern: str) -> int:
    text = ask("GET", f"{cluster.url(cluster.leader)}/metrics")[1].decode()
    return sum(map(int, re.findall(pattern + r" (\d+)", text)))


def largest_merge_s(cluster: Cluster) -> float:
    layers = [{"Name": f"large/{number}.yaml"} for number in range(32)]
    text = "".join(f"s{number}: {number}\n" for number in range(30_000)).encode()
    for layer in layers:
        ask("PUT", api(cluster, f"kv/{layer['Name']}"), text)
    ask("PUT", api(cluster, "apps/definition/large"), json.dumps({"Layers": layers}).encode())
    began = time.monotonic()
    fault = json.loads(ask("GET", api(cluster, "apps/status/large"))[1])["Fault"]
    check(fault == "limit", f"the largest app has the fault '{fault}'")
    return time.monotonic() - began


def propagation(cluster: Cluster) -> list[Result]:
    term = metric(cluster, "raftkv_raft_term")
    times = []
    for generation in range(1, CHANGES + 1):
        began = time.monotonic()
        write_shared_layer(cluster, generation)
        wait_for_version(cluster, generation + 1)
        times.append(time.monotonic() - began)
    largest_s = largest_merge_s(cluster)
    elections = metric(cluster, "raftkv_raft_term") - term
    return [Result(f"A change reaches {APPS:,} apps of 4 KiB on all nodes, slowest of {CHANGES}",
                   f"{max(times):.2f} s", "at most 2 s", max(times) <= 2),
            Result("A merge that reaches the limit on work", f"{largest_s:.2f} s"),
            Result("Elections meanwhile", str(elections), "0", elections == 0)]


def reads(cluster: Cluster, seconds: int) -> list[Result]:
    urls = [api(cluster, "app/app-0"), api(cluster, "kv/listed/?recurse")]
    for number in range(10):
        ask("PUT", api(cluster, f"kv/listed/{number}"), b"x" * 237)
    for url in urls:
        size = len(ask("GET", url)[1])
        check(abs(size - DOCUMENT_SIZE) < 100, f"{url} has {size} bytes")

    def counts() -> list[int]:
        return [metric(cluster, f'route="/v1/{route}/",code="200"}}') for route in ("app", "kv")]

    with contextlib.ExitStack() as stack:
        generators = []
        for url in urls:
            generators.append(stack.enter_context(subprocess.Popen(
                ["wrk", "-t1", f"-c{CLIENTS}", "-d10m", url], stdout=subprocess.DEVNULL, text=True)))
            stack.callback(generators[-1].kill)
        take_turns(generators, WARM_UP_SECONDS)
        before = counts()
        spent = take_turns(generators, seconds)
        app, listing = ((last - first) / took for last, first, took in zip(counts(), before, spent))
    return [Result("Reads of an app of 4 KiB", f"{app:,.0f} /s"),
            ratio_result("The same, relative to a cached listing of that size", app / listing)]


def ratio_result(name: str, ratio: float) -> Result:
    return Result(name, f"{ratio:.2f}", f"1, or {EQUAL_RATIO} with noise", ratio >= EQUAL_RATIO)


def writes(clusters: list[Cluster], seconds: int) -> list[Result]:
    rates = [measure(clusters, PUTS, seconds) for _ in range(ROUNDS)]
    return [ratio_result(f"Puts to other keys with {APPS:,} apps, relative to none",
                         statistics.median(with_apps / without for with_apps, without in rates))]


def main() -> int:
    options = prepare(__doc__, 8)
    with clusters_of([options.build] * 2) as clusters:
        define_apps(clusters[0])
        return report(reads(clusters[0], options.seconds) + writes(clusters, options.seconds) +
                      propagation(clusters[0]))


if __name__ == "__main__":
    sys.exit(main())
