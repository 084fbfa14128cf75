#!/usr/bin/env python3
"""Measures the cost of key history: write throughput, memory, and listings of an earlier state.

Two clusters, with and without history, get the same load in alternating slices, as in compare.py.
The exit status is 3 if a target is missed.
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
from compare import Load, measure
from harness.cases import check
from harness.processes import resident_kib
from harness.waiting import wait_for
from page import table
from record import TARGET_MISSED
from programs import environment_prepare

MIB = 1 << 20
PUTS = Load("put", False, "put.lua", [])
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
def clusters_of(builds: list[str]) -> Iterator[list[Cluster]]:
    with contextlib.ExitStack() as stack:
        yield [stack.enter_context(Cluster(build, 3)) for build in builds]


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


def throughput(build: str, seconds: int) -> list[Result]:
    with clusters_with_and_without_history(build) as clusters:
        enabled, disabled = measure(clusters, PUTS, seconds)
        check(history_config(clusters[0])["Versions"] > 0, "the writes added no versions")
    return [Result(f"Put rate over {seconds} s, relative to disabled history", f"{enabled / disabled:.2f}")]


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


def report(results: list[Result]) -> int:
    """Prints the results, and returns the exit status."""
    rows = [[each.name, each.measured, each.target + ("" if each.is_met else " (missed)")]
            for each in results]
    print("\n".join(table(["measurement", "result", "target"], rows)))
    return 0 if all(each.is_met for each in results) else TARGET_MISSED


def prepare(description: str, seconds: int) -> argparse.Namespace:
    """Parses the arguments, with this default for --seconds, and prepares the environment."""
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("build", help="directory with raftkvd")
    parser.add_argument("--seconds", type=int, default=seconds, help="for each load and round")
    options = parser.parse_args()
    if not Path(f"{options.build}/raftkvd").is_file():
        parser.error(f"no raftkvd in the directory '{options.build}'")
    if not 1 <= options.seconds <= 240:
        parser.error("--seconds must be between 1 and 240")
    if not shutil.which("wrk"):
        parser.error("wrk is missing: run scripts/bootstrap.sh bench")

    environment_prepare()
    return options


def main() -> int:
    options = prepare(__doc__, 20)
    results = throughput(options.build, options.seconds) + memory(options.build) + listing(options.build)
    return report(results)


if __name__ == "__main__":
    sys.exit(main())
