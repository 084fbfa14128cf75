#!/usr/bin/env python3
"""Measures what the clients of three nodes see during restarts, faults of the leader, and beside a careless
client. README.md describes the method. Needs root, nft and 18,000 file descriptors.
The exit status is 3 if RaftKV misses an aim."""
import argparse
import json
import os
import shutil
import statistics
import subprocess
import sys
import tempfile

import availability_events
from availability_load import TTL_S
from page import table
from programs import environment_prepare
from record import TARGET_MISSED
from run import BEGIN, WORLD, why_not


def loses_nothing(result):
    return not any(result["failed"]) and not result["lost"]


def fails_only_plain_writes(result):
    reads, _, idempotent_writes = result["failed"]
    return reads + idempotent_writes == 0 and not result["lost"]


def resumes_at_once(result):
    return result["gap_s"] < 0.05 and fails_only_plain_writes(result)


def resumes_with_election(result):
    return result["gap_s"] <= (result["election_s"] or 0) + 0.1 and fails_only_plain_writes(result)


def resumes_in_seconds(result):
    return result["has_resumed"] and result["gap_s"] <= 5


EVENTS = {  # name: title, and the aim of each run
    "restart": ("Rolling restart", loses_nothing),
    "killed": ("Leader killed", resumes_at_once),
    "frozen": ("Leader frozen", resumes_with_election),
    "unplugged": ("Leader unplugged", resumes_with_election),
    "port-closed": ("Leader's peer port closed inbound", resumes_in_seconds),
    "large-packets": ("Leader's large packets dropped", resumes_in_seconds),
    "connections": ("Leaked connections", loses_nothing),
    "watches": ("Leaked watches", loses_nothing),
    "uploads": ("Unfinished uploads", loses_nothing),
    "idempotency-keys": ("Too many idempotency keys", loses_nothing),
}
ETCD_FLAGS = ["--election-timeout=400", "--heartbeat-interval=50"]  # RaftKV's defaults
COLUMNS = ["Event", "System", "Requests", "Failed reads", "Failed plain writes", "Failed idempotent writes",
           "Longest gap, ms", "Runs that met the aim"]


def measure(system, program, event, *flags):
    with tempfile.TemporaryDirectory(prefix="raftkv-bench-") as work:
        output = subprocess.check_output([*WORLD, "sh", "-c", BEGIN, "sh", sys.executable,
                                          availability_events.__file__, system, program, event, work,
                                          *flags])
    print(system, event, *flags, output.decode().strip(), file=sys.stderr)
    return json.loads(output)


def times_cell(times_s):
    median = f"{statistics.median(times_s) * 1000:,.0f}"
    return median if len(times_s) == 1 else f"{median} ({max(times_s) * 1000:,.0f})"


def row(system, event, results):
    title, aim = EVENTS[event]
    reads, writes, idempotent = map(sum, zip(*(each["failed"] for each in results)))
    has_resumed = all(each["has_resumed"] for each in results)
    gap = times_cell([each["gap_s"] for each in results]) if has_resumed else "not resumed"
    first = [title, system, f"{sum(each['requests'] for each in results):,}", f"{reads:,}"]
    if system == "etcd":
        return [*first, f"{writes + idempotent:,}", "-", gap, "-"]
    return [*first, f"{writes:,}", f"{idempotent:,}", gap, f"{sum(map(aim, results))} of {len(results)}"]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--raftkvd", required=True, type=os.path.abspath)
    parser.add_argument("--events", nargs="+", choices=EVENTS, default=list(EVENTS))
    parser.add_argument("--runs", type=int, default=5, help="of each restart and fault (default: 5)")
    parser.add_argument("--etcd-runs", type=int, help="0 leaves out etcd (default: as --runs)")
    options = parser.parse_args()
    if options.etcd_runs is None:
        options.etcd_runs = options.runs
    environment_prepare()
    for program in ["nft", options.raftkvd] + ["etcd"] * bool(options.etcd_runs):
        if not shutil.which(program):
            sys.exit(f"{program} is not installed: see scripts/bootstrap.sh")
    if reason := why_not():
        sys.exit(reason)

    rows, are_aims_met = [], True
    for event in options.events:
        is_fault = event not in availability_events.CARELESS
        results = [measure("RaftKV", options.raftkvd, event, f"--session-ttl-min={TTL_S}s")
                   for _ in range(options.runs if is_fault else 1)]
        are_aims_met &= all(map(EVENTS[event][1], results))
        rows.append(row("RaftKV", event, results))
        if is_fault and options.etcd_runs:
            results = [measure("etcd", "etcd", event, *ETCD_FLAGS) for _ in range(options.etcd_runs)]
            rows.append(row("etcd", event, results))
    print("\n".join(table(COLUMNS, rows)))
    sys.exit(0 if are_aims_met else TARGET_MISSED)


if __name__ == "__main__":
    main()
