#!/usr/bin/env python3
"""Measures a contended lock on three nodes, beside etcd. README.md describes the method."""
import argparse
import json
import os
import resource
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from cluster import ask
from harness.cases import check
from harness.processes import cpu_s
from harness.waiting import pause, wait_for
from page import table
from peers import etcd_status, started, version
from programs import environment_prepare, go_build, running
from record import TARGET_MISSED

CONTENDERS, HOLD_MS = 50, 10
FEW, MANY = 10, 1000
COST_RATIO_MAX = 1.5  # of a hand-over with MANY and with FEW contenders
ENTRIES_MAX = 2.05  # a busy queue also needs an entry every few seconds, to let clients without `queue` in


class Turns(NamedTuple):
    per_s: float
    longest_wait_ms: float
    entries: float
    cpu_us: float


def log_index(servers):
    if servers.system == "etcd":
        return int(etcd_status(servers.leader)["raftIndex"])
    stats = json.loads(ask("GET", f"http://{servers.leader}/v1/agent/self")[1])["Stats"]
    return int(stats["raft"]["applied_index"])


def clients(servers, options, count, hold_ms):
    """Begins after each contender could have had a turn."""
    def sample():
        print(file=generator.stdin, flush=True)
        line = generator.stdout.readline()
        check(line, "the contenders have failed")
        return *map(int, line.split()), time.monotonic(), log_index(servers), cpu_s(servers.processes)

    command = [options.generator, f"-system={servers.system}", f"-contenders={count}", f"-hold={hold_ms}ms"]
    with running(command + servers.addresses, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                 text=True) as generator:
        wait_for("the first turns", lambda: sample()[0] >= count, 120, every_s=0.2)
        before = sample()
        pause(options.seconds)
        after = sample()
    turns, _, seconds, entries, used_s = (late - early for early, late in zip(before, after))
    return Turns(turns / seconds, after[1], entries / turns, used_s / turns * 1e6)


def commands(servers, options):
    """Returns the commands per second. A contender starts its next command when the previous one exits."""
    def contend(number):
        while not is_over.is_set():
            subprocess.run([*program, servers.addresses[number % 3], "lock", "job", "--",
                            "sleep", str(HOLD_MS / 1000)], check=True, stdout=subprocess.DEVNULL)
            ended.append(number)

    program = {"etcd": ["etcdctl", "--endpoints"],
               "raftkv": [f"{options.build}/raftkv", "--addr"]}[servers.system]
    ended, is_over = [], threading.Event()
    with ThreadPoolExecutor(CONTENDERS) as pool:
        contenders = pool.map(contend, range(CONTENDERS))
        try:
            wait_for("the first commands", lambda: len(ended) >= CONTENDERS, 120)
            before = len(ended)
            pause(options.seconds)
            per_s = (len(ended) - before) / options.seconds
        finally:
            is_over.set()
        list(contenders)
    return per_s


def measure(options, load, *arguments):
    """Returns the results of each round for RaftKV and for etcd. They take turns, on new clusters."""
    results = {"raftkv": [], "etcd": []}
    for _ in range(options.rounds):
        for system, rounds in results.items():
            with started(system, options.build) as servers:
                rounds.append(load(servers, options, *arguments))
            print(system, load.__name__, *arguments, rounds[-1], file=sys.stderr)
    return results.values()


def medians(options, count, hold_ms):
    return [Turns(*map(statistics.median, zip(*rounds)))
            for rounds in measure(options, clients, count, hold_ms)]


def report(options):
    """Prints the tables, and returns whether all aims were met."""
    ours, theirs = medians(options, CONTENDERS, HOLD_MS)
    our_commands, their_commands = map(statistics.median, measure(options, commands))
    few, many = medians(options, FEW, 0), medians(options, MANY, 0)
    name = "etcd " + version("etcd")
    print(f"The figures are medians of {options.rounds} measurements of {options.seconds} s each.\n")
    print(*table([f"{CONTENDERS} contenders that each hold the lock for {HOLD_MS} ms", "RaftKV", name], [
        ["Hand-overs per second", f"{ours.per_s:.1f}", f"{theirs.per_s:.1f}"],
        ["Longest wait, ms", f"{ours.longest_wait_ms:,.0f}", f"{theirs.longest_wait_ms:,.0f}"],
        ["Log entries for each turn", f"{ours.entries:.2f}", f"{theirs.entries:.2f}"],
        ["Hand-overs per second between commands", f"{our_commands:.1f}", f"{their_commands:.1f}"],
    ]), "", sep="\n")
    print(*table(["Contenders that release at once", "RaftKV hand-overs/s", "RaftKV CPU µs",
                  "etcd hand-overs/s", "etcd CPU µs"],
                 [[f"{figure:,.0f}" for figure in (count, a.per_s, a.cpu_us, b.per_s, b.cpu_us)]
                  for count, (a, b) in ((FEW, few), (MANY, many))]), sep="\n")
    aims = {"more hand-overs than etcd": ours.per_s > theirs.per_s,
            "a shorter wait than etcd": ours.longest_wait_ms < theirs.longest_wait_ms,
            "two log entries for each turn": ours.entries <= ENTRIES_MAX,
            "more commands than etcdctl": our_commands > their_commands,
            "the same cost with many waiters": many[0].cpu_us <= COST_RATIO_MAX * few[0].cpu_us}
    sys.stderr.writelines(f"missed: {aim}\n" for aim, is_met in aims.items() if not is_met)
    return all(aims.values())


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=os.path.abspath)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=5)
    options = parser.parse_args()
    environment_prepare()
    os.environ["RAFTKV_CLIENT_ENV"] = "/dev/null"
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with tempfile.TemporaryDirectory() as work:
        options.generator = go_build(work, "locks_clients")
        return 0 if report(options) else TARGET_MISSED


if __name__ == "__main__":
    sys.exit(main())
