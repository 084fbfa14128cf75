#!/usr/bin/env python3
"""Measures three nodes with slow disks or distant members, beside etcd. README.md describes the method.
Needs root, /dev/net/tun and Linux 5.19."""
import argparse
import json
import math
import os
import shutil
import statistics
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import slow_hardware_loads as loads
from page import table
from programs import environment_prepare
from run import BEGIN, WORLD, why_not

CASES = {  # load: sync ms, round trip ms, and the titles of its figures
    "occasional": (10, 0, ["Occasional write, ms"]),
    "watcher": (0, 2, ["Write until a watcher at a follower has it, ms"]),
    "lock": (1, 0, ["Hand-over of a lock between commands, ms"]),
    "distant": (0, 70, [f"64 writers, TLS, {figure} in round trips" for figure in ("median", "p99")]),
    "restart": (140, 0, ["Next write after the leader restarts, ms"]),
    "puts": (4, 0, [f"Puts/s, {count} client{'s' * (count > 1)}" for count in loads.CLIENTS]),
}
SIZING = [(1, 1), (10, 1), (40, 1), (150, 1), (500, 1), (4, 20), (4, 70), (4, 150)]  # sync ms, round trip ms


def measure(build: str, program: str, load: str, sync_ms: int, round_trip_ms: int) -> list[str]:
    """A failover is the median of three clusters. They are nearly idle, so they run at the same time."""
    arguments = [program, load, str(sync_ms), str(round_trip_ms)]
    command = [*WORLD, "sh", "-c", BEGIN, "sh", sys.executable, loads.__file__, build, *arguments]
    count = 3 if load in ("restart", "killed", "frozen") else 1
    with ThreadPoolExecutor(count) as pool:
        runs = [json.loads(output) for output in pool.map(subprocess.check_output, [command] * count)]
    print(*arguments, [list(map(cell, run)) for run in runs], file=sys.stderr)
    return [cell(statistics.median(figures)) for figures in zip(*runs)]


def cell(figure: float) -> str:
    if math.isinf(figure):
        return f"over {loads.FAILOVER_MAX_S * 1000:,}"
    return f"{figure:.1f}" if figure < 100 else f"{figure:,.0f}"


def comparison(build: str, programs: dict[str, str], cases: list[str]) -> list[str]:
    rows = []
    for load in cases:
        *hardware, titles = CASES[load]
        columns = [measure(build, program, load, *hardware) for program in programs.values()]
        rows += [[title, *hardware, *cells] for title, *cells in zip(titles, *columns)]
    return table(["case", "sync ms", "round trip ms", *programs], rows)


def sizing(build: str, program: str) -> list[str]:
    rows = []
    for hardware in SIZING:
        killed, write = measure(build, program, "killed", *hardware)
        frozen, _ = measure(build, program, "frozen", *hardware)
        rows.append([*hardware, write, killed, frozen])
    return table(["sync ms", "round trip ms", "write ms", "leader killed ms", "leader frozen ms"], rows)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=os.path.abspath)
    parser.add_argument("--cases", nargs="+", choices=CASES, default=list(CASES))
    parser.add_argument("--baseline", type=os.path.abspath, help="directory with a raftkvd to compare with")
    parser.add_argument("--sizing", action="store_true", help="measure RaftKV alone on a range of hardware")
    options = parser.parse_args()
    environment_prepare()
    programs = {"RaftKV": f"{options.build}/raftkvd", "etcd": "etcd"}
    if options.baseline:
        programs["baseline"] = f"{options.baseline}/raftkvd"
    for program in [] if options.sizing else [*programs.values(), "etcdctl", "wrk", "go"]:
        if not shutil.which(program):
            sys.exit(f"{program} is not installed: see scripts/bootstrap.sh")
    if reason := why_not():
        sys.exit(reason)
    print("\n".join(sizing(options.build, programs["RaftKV"]) if options.sizing else
                    comparison(options.build, programs, options.cases)))


if __name__ == "__main__":
    main()
