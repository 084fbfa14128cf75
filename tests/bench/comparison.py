#!/usr/bin/env python3
"""Measures writes, reads, lookups and a lock on three servers of RaftKV, Consul and etcd, which take turns.
docs/reference/performance.md describes the method. A failed request or a change of leader fails the run."""
import argparse
import base64
import json
import os
import statistics
import subprocess
import sys
import tempfile

import locks
from cluster import ask
from harness.cases import check, same
from harness.processes import HOST, cpu_s, resident_kib
from load_generator import LOOKUP, generate
from page import table
from peers import Servers, started, version
from programs import environment_prepare, go_build

SYSTEMS = ("raftkv", "consul", "etcd")
INSTANCES = 10
# What is counted, the operation of etcd_load.go, and the numbers of clients
LOADS = (("Writes", "put", (1, 64, 256)), ("Linearizable reads", "get", (1, 64, 256)),
         (f"Lookups of {INSTANCES} instances", "list", (64,)))
DETAILED_CLIENTS = 64


def instances_register(servers: Servers) -> None:
    """etcd has no catalog, so it stores each instance in a key, as its users do."""
    url = f"http://{servers.leader}"
    for number in range(INSTANCES):
        instance = json.dumps({"Node": f"h{number}", "Address": HOST,
                               "Service": {"Service": "web", "Port": 8080 + number},
                               "Check": {"Name": "web", "ServiceID": "web", "Status": "passing"}})
        if servers.system == "etcd":
            pair = {"key": f"services/web/{number}", "value": instance}
            body = json.dumps({name: base64.b64encode(text.encode()).decode() for name, text in pair.items()})
            ask("POST", f"{url}/v3/kv/put", body.encode())
        else:
            ask("PUT", f"{url}/v1/catalog/register", instance.encode())
    if servers.system != "etcd":
        same(len(json.loads(ask("GET", url + LOOKUP)[1])), INSTANCES, "the instances in a lookup")


def load(servers: Servers, options: argparse.Namespace, operation: str, clients: int) -> list[float]:
    """Returns the requests per second, their p99 in ms, and the servers' CPU time for each in µs."""
    etcd_load = options.etcd_load if servers.system == "etcd" else None
    before = cpu_s(servers.processes)
    rate, p99_ms = generate(servers.leader, etcd_load, operation, clients, options.seconds)
    used_s = cpu_s(servers.processes) - before
    return [rate, p99_ms, used_s / (rate * options.seconds) * 1e6]


def measure(servers: Servers, options: argparse.Namespace) -> dict[str, float]:
    figures = {}
    load(servers, options, "put", 16)  # creates the keys, and warms the servers up
    for name, operation, counts in LOADS:
        if operation == "list":
            instances_register(servers)
        for clients in counts:
            rate, p99_ms, cpu_us = load(servers, options, operation, clients)
            figures[f"{name} per second, {clients} client{'s' * (clients > 1)}"] = rate
            if clients == DETAILED_CLIENTS:
                figures |= {f"{name}, {clients} clients: p99, ms": p99_ms,
                            f"{name}, {clients} clients: CPU, µs": cpu_us}
    turns = locks.clients(servers, options, locks.CONTENDERS, locks.HOLD_MS)
    same(servers.current_leader(), servers.leader, f"the leader of {servers.system}")
    return figures | {"Turns at a lock per second": turns.per_s,
                      "Longest wait for that lock, ms": turns.longest_wait_ms,
                      "Resident memory of the largest server, MiB":
                      max(map(resident_kib, servers.processes)) / 1024}


def cell(figures: list[float]) -> str:
    median = statistics.median(figures)
    return f"{median:,.{int(median < 100)}f}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=os.path.abspath)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=4)
    options = parser.parse_args()
    environment_prepare()
    results: dict[str, list[dict[str, float]]] = {system: [] for system in SYSTEMS}
    with tempfile.TemporaryDirectory() as work:
        check(subprocess.check_output(["stat", "-fc%T", work], text=True).strip() != "tmpfs",
              f"{work} is in memory: set TMPDIR to a folder on a disk")
        options.etcd_load, options.generator = go_build(work, "etcd_load"), go_build(work, "locks_clients")
        for number in range(options.rounds):
            for system in SYSTEMS[number % 3:] + SYSTEMS[:number % 3]:
                with started(system, options.build) as servers:
                    results[system].append(measure(servers, options))
                print(system, *(cell([figure]) for figure in results[system][-1].values()), file=sys.stderr)
    rows = [[name, *(cell([figures[name] for figures in results[system]]) for system in SYSTEMS)]
            for name in results["raftkv"][0]]
    rows.sort(key=lambda row: ":" in row[0])  # the details come last
    print(f"The figures are medians of {options.rounds} measurements of {options.seconds} s each.\n")
    print(*table(["", "RaftKV", f"Consul {version('consul')}", f"etcd {version('etcd')}"], rows), sep="\n")


if __name__ == "__main__":
    main()
