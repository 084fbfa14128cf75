#!/usr/bin/env python3
"""Service discovery on three nodes, beside etcd's leases and unbound; prints a Markdown table.

Each part has servers of its own, on loopback. A wrong answer or a wrong expiry fails its part, the others
still run, and the exit status is 1. Needs `scripts/bootstrap.sh bench`."""
import argparse
import os
import resource
import signal
import subprocess
import sys
import time

import page
from discovery_checks import checks
from discovery_dns import dns
from discovery_etcd import etcd
from discovery_heartbeats import failover, heartbeats
from discovery_readers import visibility, watchers
from harness.cases import check
from harness.processes import cpu_s
from harness.waiting import pause
from programs import environment_prepare

PARTS = {part.__name__: part for part in (heartbeats, etcd, failover, visibility, checks, watchers, dns)}
PART_LIMIT_S = 240


def note(text):
    print(text, file=sys.stderr, flush=True)


class Run:
    """What the parts are told, and what they found."""

    def __init__(self, options):
        self.build, self.scale, self.seconds = os.path.abspath(options.build), options.scale, options.seconds
        self.rows = {}

    def scaled(self, count):
        return round(count * self.scale)

    def measure(self, servers, generator, count):
        """The cost of a load that is running, as a cell of the table; `count()` says how much is done."""
        def sample():
            return count(), time.monotonic(), cpu_s(servers), cpu_s([generator])

        before = sample()
        pause(self.seconds)
        done, took_s, servers_s, generator_s = (now - then for now, then in zip(sample(), before))
        check(done > 0, "nothing was answered")
        note(f"   (the load generator used {generator_s / took_s:.2f} core)")
        each_us = servers_s / done * 1e6
        return f"{servers_s / took_s:.2f} cores at {done / took_s:,.0f}/s, {each_us:.0f} µs CPU each"

    def show(self, figure, system, text):
        note(f"   {figure}: {text} ({system})")
        row = self.rows.setdefault(figure, {"figure": figure, "RaftKV": "", "comparison": ""})
        row.update({system: text} if system in row else {"comparison": f"{system}: {text}"})

    def table(self):
        rows = [row.values() for row in self.rows.values()]
        return page.table(["measurement", "RaftKV", "comparison"], rows)


def part_holds(run, name):
    note(f"== {name}")
    began = time.monotonic()
    signal.alarm(PART_LIMIT_S)
    try:
        PARTS[name](run)
        return True
    except (AssertionError, OSError, SystemExit, subprocess.SubprocessError) as error:
        note(f"   FAILED: {error}")
        return False
    finally:
        signal.alarm(0)
        note(f"   ({time.monotonic() - began:.0f} s)")


def options_read():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", help="the directory that holds raftkvd")
    parser.add_argument("parts", nargs="*", help=f"some of: {' '.join(PARTS)}")
    parser.add_argument("--scale", type=float, default=1, help="of instances, connections and rates")
    parser.add_argument("--seconds", type=float, default=10, help="for which a load is measured")
    options = parser.parse_args()
    if set(options.parts) - set(PARTS):
        parser.error(f"the parts are: {' '.join(PARTS)}")
    if not (0.01 <= options.scale <= 2 and 1 <= options.seconds <= 30):
        parser.error("the scale is from 0.01 to 2, the seconds from 1 to 30")
    return options


def descriptors_raise(needed):
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    if most < needed:
        sys.exit(f"{needed} descriptors are needed and {most} allowed: raise ulimit -Hn or lower the scale")
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))


def main():
    options = options_read()
    run = Run(options)
    descriptors_raise(run.scaled(10_000) + 300)
    environment_prepare()
    signal.signal(signal.SIGALRM, lambda *_: check(False, f"not done after {PART_LIMIT_S} s"))
    failed = [name for name in options.parts or PARTS if not part_holds(run, name)]
    print("\n".join(run.table()))
    if failed:
        sys.exit(f"failed: {' '.join(failed)}")


if __name__ == "__main__":
    main()
