#!/usr/bin/env python3
"""run.py [--only NUMBER_OR_KIND,...] [--proxy RAFTKV] RAFTKVD DIRECTORY [FLAG...]

Runs the contract's cases on a single node and on a cluster of three, which get the flags and keep their files in
DIRECTORY. Prints a TAP line for each case and node. Cases of the kind "kill" need three nodes.
With --proxy, each node is reached through a `raftkv proxy` of its own."""
import argparse
import concurrent.futures
import shutil
import sys
import traceback

import agent  # noqa: F401 the cases register themselves
import blocking  # noqa: F401
import checks  # noqa: F401
import extras  # noqa: F401
import kills  # noqa: F401
import kv  # noqa: F401
import lists  # noqa: F401
import registrations  # noqa: F401
import services  # noqa: F401
import sessions  # noqa: F401
import streams  # noqa: F401
import txn  # noqa: F401
import wire
from harness.cases import Failure
from harness.cluster import Cluster
from harness.processes import free_port
from harness.proxy import Proxy
from registry import CASES


class ProxiedSite(wire.Site):
    """The cases expect a particular node to answer, so the members advertise ports on which nothing listens."""

    def __init__(self, raftkv, program, directory, number, flags):
        super().__init__(program, directory, number, [*flags, f"--client-advertise=127.0.0.1:{free_port()}"])
        self.proxy = Proxy(raftkv, directory, [self.client])
        self.port = self.proxy.port

    def is_ready(self):
        return self.proxy.is_ready()

    def checked(self, method, answer):
        """The proxy itself refuses a NUL in the target, without the headers that describe a node."""
        return answer if "%00" in answer.asked else super().checked(method, answer)


class Sites(Cluster):
    raftkv = None

    def make_node(self, number):
        if self.raftkv:
            site = ProxiedSite(self.raftkv, self.program, self.directory, number, self.flags)
            self.cleanup.enter_context(site.proxy)
            return site
        return wire.Site(self.program, self.directory, number, self.flags)

    def start(self):
        for site in self.nodes:
            site.nodes = [each.name for each in self.nodes]
        super().start()
        self.wait_for_catalog()

    def restart(self, *sites):
        for site in sites:
            site.connection().close()
            site.start()
        self.wait_until_ready()
        self.wait_for_leader()


class Tap:
    def __init__(self):
        self.number, self.failed = 0, 0

    def line(self, case, where, outcome):
        self.number += 1
        kind, words = outcome
        text = f"{self.number} - case {case.number} {where}: {case.what}"
        if kind == "failed":
            self.failed += 1
            print(f"not ok {text}\n# {words}", flush=True)
        elif kind == "skipped":
            print(f"ok {text} # SKIP {words}", flush=True)
        else:
            print(f"ok {text}", flush=True)


def destroy_expiring_sessions(site):
    """Otherwise they would expire during a later case, change its indexes and wake its blocking reads."""
    for session in site.ask("GET", "session/list").json():
        if session["TTL"]:
            site.ask("PUT", f"session/destroy/{session['ID']}").is_true()


def outcome_of(case, subject):
    try:
        case.run(subject)
        if case.kind == "node":
            destroy_expiring_sessions(subject)
        return "passed", ""
    except wire.Left as why:
        return "skipped", str(why)
    except Exception as error:  # whatever goes wrong, it is this case that failed
        if isinstance(error, Failure):
            return "failed", str(error).replace("\n", " ")
        return "failed", traceback.format_exc().replace("\n", "\n# ")


def run_all(tap, cluster, wanted):
    def of(kind):
        return [case for case in CASES if case.kind == kind and (not wanted or wanted & {str(case.number), kind})]
    sites = cluster.nodes
    place = "alone" if len(sites) == 1 else "of three"
    for site in sites:
        for case in of("node"):
            tap.line(case, f"{site.name} {place}", outcome_of(case, site))
    slow = [(case, site) for site in sites for case in of("slow")]
    with concurrent.futures.ThreadPoolExecutor(max_workers=len(slow) or 1) as pool:
        for (case, site), outcome in zip(slow, pool.map(lambda pair: outcome_of(*pair), slow)):
            tap.line(case, f"{site.name} {place}", outcome)
    for case in of("restore"):
        tap.line(case, f"{sites[-1].name} {place}", outcome_of(case, sites[-1]))
    if len(sites) > 1:
        for case in of("kill"):
            tap.line(case, place, outcome_of(case, cluster))


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("--only", default="")
    parser.add_argument("--proxy")
    parser.add_argument("program")
    parser.add_argument("directory")
    parser.add_argument("flags", nargs=argparse.REMAINDER)
    options = parser.parse_args()
    Sites.raftkv = options.proxy
    tap, wanted = Tap(), set(filter(None, options.only.split(",")))
    with Sites(options.program, 1, options.flags, options.directory) as cluster:
        run_all(tap, cluster, wanted)
        cluster.nodes[0].stop()
        shutil.rmtree(cluster.nodes[0].data_dir)
    with Sites(options.program, 3, [*options.flags, "--session-ttl-min", "1s"], options.directory) as cluster:
        run_all(tap, cluster, wanted)
    print(f"1..{tap.number}")
    return 1 if tap.failed else 0


if __name__ == "__main__":
    sys.exit(main())
