#!/usr/bin/env python3
"""Measures the cost of key history: write throughput, memory, and listings of an earlier state.

The baseline is a build without history. Both clusters get the same load in alternating slices, as in
compare.py. The exit status is 1 if a target is missed.
"""
import argparse
import base64
import contextlib
import json
import shutil
import statistics
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from cluster import Cluster, ask
from compare import Load, measure, median_interval
from harness.cases import check
from harness.processes import resident_kib
from harness.waiting import wait_for
from page import table
from programs import environment_prepare

MIB = 1 << 20
PUTS = Load("put", False, "put.lua", [])
INTERVAL_ROUNDS_MIN = 6
LISTED_KEYS = 10_000
LISTINGS = 15
TXN_OPS = 500
VALUE_SIZE = 256


class Result(NamedTuple):
    name: str
    measured: str
    target: str = ""
    is_met: bool = True


@contextlib.contextmanager
def clusters_of(builds: list[str], nodes: int = 3) -> Iterator[list[Cluster]]:
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(Cluster(build, nodes)) for build in builds]


def api(cluster: Cluster, path: str) -> str:
    return f"{cluster.url(cluster.leader)}/v1/{path}"


def history_config(cluster: Cluster) -> dict[str, int]:
    return json.loads(ask("GET", api(cluster, "history/config"))[1])


def wait_for_history(cluster: Cluster) -> None:
    wait_for("history to be enabled", lambda: history_config(cluster)["Enabled"], ignore=OSError)


@contextlib.contextmanager
def clusters_with_and_without_history(build: str) -> Iterator[list[Cluster]]:
    with clusters_of([build, build]) as clusters:
        for cluster in clusters:
            wait_for_history(cluster)
        ask("PUT", api(clusters[1], "history/config"), b'{"Enabled": false}')
        yield clusters


def write_keys(cluster: Cluster, generation: int) -> None:
    value = base64.b64encode(b"%0*d" % (VALUE_SIZE, generation)).decode()
    for first in range(0, LISTED_KEYS, TXN_OPS):
        operations = [{"KV": {"Verb": "set", "Key": f"tree/key-{number:06}", "Value": value}}
                      for number in range(first, first + TXN_OPS)]
        ask("PUT", api(cluster, "txn"), json.dumps(operations).encode())


def throughput(builds: list[str], name: str, rounds: int, seconds: int, nodes: int = 3) -> list[Result]:
    """Each round starts two new clusters."""
    ours, theirs = [], []
    for number in range(rounds):
        side = number % 2
        with clusters_of(builds[::-1] if side else builds, nodes) as clusters:
            wait_for_history(clusters[side])
            rates = measure(clusters, PUTS, seconds)
            check(history_config(clusters[side])["Versions"] > 0, "the writes added no versions")
        ours.append(rates[side])
        theirs.append(rates[1 - side])
    ratios = [a / b for a, b in zip(ours, theirs)]
    ratio = statistics.median(ratios)
    low, high = median_interval(ratios)
    spread = "95 % interval" if rounds >= INTERVAL_ROUNDS_MIN else "range"
    return [Result(f"{name}: puts per second with history", f"{statistics.median(ours):,.0f}"),
            Result("The same with the baseline", f"{statistics.median(theirs):,.0f}"),
            Result(f"Ratio ({spread} of {rounds} rounds)", f"{ratio:.2f} ({low:.2f} to {high:.2f})",
                   "at least 0.93", ratio >= 0.93)]


def own_cost(build: str, seconds: int) -> list[Result]:
    """Separates the cost of history from the other differences between the build and the baseline."""
    with clusters_with_and_without_history(build) as clusters:
        enabled, disabled = measure(clusters, PUTS, seconds)
    return [Result(f"First {seconds} s: ratio to this build with history disabled",
                   f"{enabled / disabled:.2f}")]


def resident_mib(cluster: Cluster) -> float:
    return statistics.median(resident_kib(node, "RssAnon") for node in cluster.nodes) / 1024


def memory(build: str) -> list[Result]:
    """Writes twice as much as the history may hold."""
    with clusters_with_and_without_history(build) as clusters:
        limit = history_config(clusters[0])["MaxSize"]
        sizes = []
        for generation in range(2 * limit // (LISTED_KEYS * VALUE_SIZE)):
            for cluster in clusters:
                write_keys(cluster, generation)
            sizes.append(history_config(clusters[0])["Size"])
        extra = resident_mib(clusters[0]) - resident_mib(clusters[1])
    return [Result("Largest size of the history", f"{max(sizes) / MIB:.1f} MiB",
                   f"at most {limit / MIB:.0f} MiB", max(sizes) <= limit),
            Result("Additional resident memory per node, with the allocator's overhead", f"{extra:.1f} MiB")]


def timed_listing(cluster: Cluster, query: str) -> tuple[float, bytes]:
    began = time.monotonic()
    body = ask("GET", api(cluster, f"kv/tree/?recurse{query}"))[1]
    return (time.monotonic() - began) * 1000, body


def listing(build: str) -> list[Result]:
    """Every key has been overwritten twice since the point that is read."""
    with clusters_of([build]) as (cluster,):
        wait_for_history(cluster)
        write_keys(cluster, 0)
        headers, original = ask("GET", api(cluster, "kv/tree/?recurse"))
        write_keys(cluster, 1)
        write_keys(cluster, 2)
        current, earlier = [], []
        for number in range(LISTINGS):
            ask("PUT", api(cluster, "kv/tree/key-000000"), b"%d" % number)  # bypasses the response cache
            current.append(timed_listing(cluster, "")[0])
            took_ms, body = timed_listing(cluster, f"&at={headers['X-Consul-Index']}")
            check(body == original, "the listing at the earlier index differs from the original")
            earlier.append(took_ms)
    now_ms, then_ms = statistics.median(current), statistics.median(earlier)
    return [Result(f"Current listing of {LISTED_KEYS:,} keys", f"{now_ms:.1f} ms"),
            Result("The same with `?at=`", f"{then_ms:.1f} ms"),
            Result("Ratio", f"{then_ms / now_ms:.2f}", "at most 3", then_ms <= 3 * now_ms)]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", help="directory with raftkvd")
    parser.add_argument("baseline", help="directory with a raftkvd that has no history")
    parser.add_argument("--rounds", type=int, default=9, help="of the throughput measurement")
    parser.add_argument("--seconds", type=int, default=3, help="for each build and round")
    parser.add_argument("--long-rounds", type=int, default=3,
                        help="rounds that fill the history and include snapshots")
    parser.add_argument("--long-seconds", type=int, default=45, help="for each build and long round")
    parser.add_argument("--allow-misses", action="store_true", help="only mark missed targets in the table")
    options = parser.parse_args()
    for build in options.build, options.baseline:
        if not Path(f"{build}/raftkvd").is_file():
            parser.error(f"no raftkvd in the directory '{build}'")
    if min(options.rounds, options.long_rounds) < 1:
        parser.error("--rounds and --long-rounds must be at least 1")
    if not (1 <= options.seconds <= 240 and 1 <= options.long_seconds <= 240):
        parser.error("--seconds and --long-seconds must be between 1 and 240")
    if not shutil.which("wrk"):
        parser.error("wrk is missing: run scripts/bootstrap.sh bench")

    environment_prepare()
    builds = [options.build, options.baseline]
    results = (throughput(builds, f"First {options.seconds} s", options.rounds, options.seconds)
               + throughput(builds, f"First {options.long_seconds} s", options.long_rounds,
                            options.long_seconds)
               + own_cost(options.build, options.long_seconds)
               + throughput(builds, f"One node, first {options.long_seconds} s", options.long_rounds,
                            options.long_seconds, nodes=1)
               + memory(options.build) + listing(options.build))
    rows = [[each.name, each.measured, each.target + ("" if each.is_met else " (missed)")]
            for each in results]
    print("\n".join(table(["measurement", "result", "target"], rows)))
    return 0 if options.allow_misses or all(each.is_met for each in results) else 1


if __name__ == "__main__":
    sys.exit(main())
