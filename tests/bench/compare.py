#!/usr/bin/env python3
"""Compares the throughput of two builds, for example a change with the last release.

Each round starts a three-node cluster of each build and drives both leaders with wrk. The two generators
alternate every 100 ms, so that a slow phase of the machine affects both builds alike. A ratio is the median
over the rounds.

The group "scaling" has the loads with many clients and with large requests. Their generators alternate every
500 ms, because the requests that are in flight at the end of a slice are served during the next one.
"""
import argparse
import collections
import contextlib
import json
import math
import re
import shutil
import signal
import statistics
import subprocess
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

from cluster import Cluster, ask
from harness.waiting import pause

SCRIPTS = Path(__file__).parent
CLIENTS = 64
SLICE_SECONDS = 0.1
WARM_UP_SECONDS = 0.4  # covers the TLS handshakes
BASE_LAYER = "".join(f"setting-{number}: {number:024}x\n" for number in range(100))


class Load(NamedTuple):
    name: str
    is_tls: bool
    script: str | None
    options: list[str]
    path: str = ""
    body: str = ""  # the argument of the script
    clients: int = CLIENTS
    keys: int = 1  # in each request
    slice_seconds: float = SLICE_SECONDS


def scaling_load(name: str, script: str, clients: int) -> Load:
    return Load(name, False, script, [], clients=clients, slice_seconds=5 * SLICE_SECONDS)


FEW_GETS = scaling_load("get, 64 clients", "get.lua", 64)
MANY_GETS = scaling_load("get, 256 clients", "get.lua", 256)
TRANSACTIONS = scaling_load("keys in transactions of 64", "txn.lua", 64)._replace(path="/v1/txn", keys=64)
# Writes come first, because they create the keys that are read.
LOADS = [
    Load("put", False, "put.lua", []),
    Load("get", False, "get.lua", []),
    Load("get, new connections", False, "get.lua", ["-H", "Connection: close"]),
    Load("lookup of 10 instances", False, None, [], "/v1/health/service/web?passing"),
    Load("registration", False, "put_body.lua", [], "/v1/agent/service/register",
         '{"Name": "mail", "Port": 25, "Tags": ["v%d"], "Check": {"TTL": "1h"}}'),
    Load("TTL update", False, "put_body.lua", [], "/v1/agent/check/pass/service:mail"),
    Load("app read", False, None, [], "/v1/app/shop"),
    Load("app status", False, None, [], "/v1/apps/status/shop"),
    Load("put, small layer", False, "put_body.lua", [], "/v1/kv/prod.yaml", "pool: %d"),
    Load("put, large layer", False, "put_body.lua", [], "/v1/kv/base.yaml", BASE_LAYER + "port: %d"),
    Load("put, TLS", True, "put.lua", []),
    Load("get, TLS", True, "get.lua", []),
]
GROUPS = {
    "plain": [load for load in LOADS if not load.is_tls],
    "tls": [load for load in LOADS if load.is_tls],
    "scaling": [scaling_load("put, 256 clients", "put.lua", 256), FEW_GETS, MANY_GETS, TRANSACTIONS,
                TRANSACTIONS._replace(name="keys in transactions of 64, new values", body="new")],
}


def tls_cluster(build: str, certificates: str) -> Cluster:
    cluster = Cluster(build, flags=["--client-tls", "accept", "--peer-tls", "require"])
    for node in cluster.nodes:
        node.flags += ["--tls-ca", f"{certificates}/ca.pem", "--tls-cert", f"{certificates}/{node.name}.pem",
                       "--tls-key", f"{certificates}/{node.name}-key.pem"]
    return cluster


def create_certificates(build: str, directory: str) -> None:
    for words in (["init"], ["cert", *(f"n{i}=127.0.0.1" for i in (1, 2, 3))]):
        subprocess.run([f"{build}/raftkv", "tls", *words, "--dir", directory],
                       check=True, capture_output=True)


def start_load(cluster: Cluster, load: Load) -> "subprocess.Popen[str]":
    url = "%s://%s:%d" % ("https" if load.is_tls else "http", *cluster.address(cluster.leader))
    script = ["-s", str(SCRIPTS / load.script)] if load.script else []
    command = ["wrk", "-t1", f"-c{load.clients}", "-d10m", *script, *load.options, url + load.path,
               load.body]
    return subprocess.Popen(command, stdout=subprocess.PIPE, text=True)


def register_instances(cluster: Cluster) -> None:
    for number in range(10):
        instance = {"Node": f"h{number}", "Address": "127.0.1.1", "Service": {"Service": "web", "Port": 80},
                    "Check": {"Name": "web", "ServiceID": "web", "Status": "passing"}}
        ask("PUT", f"{cluster.url(cluster.leader)}/v1/catalog/register", json.dumps(instance).encode())


def define_app(cluster: Cluster) -> None:
    url = cluster.url(cluster.leader)
    layers = {"base.yaml": BASE_LAYER, "prod.yaml": "pool: 0"}
    for key, text in layers.items():
        ask("PUT", f"{url}/v1/kv/{key}", text.encode())
    definition = {"Layers": [{"Name": key} for key in layers]}
    ask("PUT", f"{url}/v1/apps/definition/shop", json.dumps(definition).encode())


def acknowledged(cluster: Cluster) -> int:
    metrics = ask("GET", f"{cluster.url(cluster.leader)}/metrics")[1]
    counts = re.findall(rb'requests_total.*"/v1/(?:txn|(?:kv|health|agent|apps?)/[^"]*)",code="200"} (\d+)',
                        metrics)
    return sum(map(int, counts))


def take_turns(generators: list["subprocess.Popen[str]"], seconds: float,
               slice_seconds: float = SLICE_SECONDS) -> list[float]:
    """Lets one generator run at a time, each for about `seconds` in total. Returns the time of each."""
    spent = [0.0 for _ in generators]
    for _ in range(round(seconds / slice_seconds)):
        for side, generator in enumerate(generators):
            began = time.monotonic()
            generator.send_signal(signal.SIGCONT)
            pause(slice_seconds)
            generator.send_signal(signal.SIGSTOP)
            spent[side] += time.monotonic() - began
    return spent


def measure(clusters: list[Cluster], load: Load, seconds: int) -> list[float]:
    """Successful requests per second of each cluster, or keys per second for transactions."""
    with contextlib.ExitStack() as stack:
        generators = []
        for cluster in clusters:
            generators.append(stack.enter_context(start_load(cluster, load)))
            stack.callback(generators[-1].kill)
        take_turns(generators, WARM_UP_SECONDS)
        before = [acknowledged(cluster) for cluster in clusters]
        spent = take_turns(generators, seconds, load.slice_seconds)
        counts = [acknowledged(cluster) - first for cluster, first in zip(clusters, before)]
    if 0 in counts:
        raise SystemExit(f"{load.name}: no request succeeded")
    return [count * load.keys / duration for count, duration in zip(counts, spent)]


def run_round(builds: list[str], loads: list[Load], certificates: str,
              seconds: int) -> dict[str, list[float]]:
    is_tls = loads[0].is_tls
    with contextlib.ExitStack() as stack:
        clusters = [stack.enter_context(tls_cluster(build, certificates) if is_tls else Cluster(build))
                    for build in builds]
        for cluster in clusters:
            register_instances(cluster)
            define_app(cluster)
        return {load.name: measure(clusters, load, seconds) for load in loads}


def median_interval(values: list[float]) -> tuple[float, float]:
    """A 95 % confidence interval of the median, from order statistics."""
    ordered = sorted(values)
    rank = max(0, math.floor(len(ordered) / 2 - 0.98 * math.sqrt(len(ordered)) - 0.5))
    return ordered[rank], ordered[-1 - rank]


def report(ours: dict[str, list[float]], theirs: dict[str, list[float]]) -> None:
    print("| load | this build /s | baseline /s | ratio | 95 % interval |\n|---|---:|---:|---:|---:|")
    for name in ours:
        ratios = [a / b for a, b in zip(ours[name], theirs[name])]
        low, high = median_interval(ratios)
        print(f"| {name} | {statistics.median(ours[name]):,.0f} | {statistics.median(theirs[name]):,.0f} "
              f"| {statistics.median(ratios):.2f} | {low:.2f} to {high:.2f} |")
    if MANY_GETS.name in ours:
        print("\n| build | gets with 256 clients, relative to 64 | 95 % interval |\n|---|---:|---:|")
        for name, rates in (("this build", ours), ("baseline", theirs)):
            ratios = [many / few for many, few in zip(rates[MANY_GETS.name], rates[FEW_GETS.name])]
            low, high = median_interval(ratios)
            print(f"| {name} | {statistics.median(ratios):.2f} | {low:.2f} to {high:.2f} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", help="directory with raftkvd and raftkv")
    parser.add_argument("baseline", help="directory with the raftkvd to compare with")
    parser.add_argument("--rounds", type=int, default=11)
    parser.add_argument("--seconds", type=int, default=3, help="for each build, load and round")
    parser.add_argument("--only", choices=GROUPS)
    options = parser.parse_args()
    builds = [options.build, options.baseline]
    for build in builds:
        if not Path(f"{build}/raftkvd").is_file():
            parser.error(f"no raftkvd in the directory '{build}'")
    if options.rounds < 6:
        parser.error("--rounds must be at least 6 for a 95 % interval")
    if not 1 <= options.seconds <= 60:
        parser.error("--seconds must be between 1 and 60")
    if not shutil.which("wrk"):
        parser.error("wrk is missing: run scripts/bootstrap.sh bench")

    rates: list[dict[str, list[float]]] = [collections.defaultdict(list) for _ in builds]
    with tempfile.TemporaryDirectory(prefix="raftkv-bench-") as certificates:
        create_certificates(options.build, certificates)
        for number in range(options.rounds):
            order = [number % 2, 1 - number % 2]
            for group in [options.only] if options.only else GROUPS:
                measured = run_round([builds[side] for side in order], GROUPS[group], certificates,
                                     options.seconds)
                for name, pair in measured.items():
                    for side, rate in zip(order, pair):
                        rates[side][name].append(rate)
    report(*rates)


if __name__ == "__main__":
    main()
