#!/usr/bin/env python3
"""Runs fleets of simulated instances in 100 apps on a secured cluster of three nodes.

Each fleet idles, rolls out a change to all apps, fails a canary, and rolls out another change while the
leader and then a follower are killed. The exit status is 1 if a healthy instance becomes critical, a good
rollout fails, the idle fleet writes to the log, or a cost grows faster than the fleet.
With --compare, each of two builds only idles and rolls out one change.
"""
import argparse
import contextlib
import resource
import sys
import time
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

from fleet_cluster import Instances, SecuredCluster
from harness.cases import check
from harness.cluster import Node
from harness.processes import cpu_s, resident_kib
from harness.waiting import pause, wait_for
from page import table
from programs import environment_prepare

APPS = 100
SETTINGS = 100  # about 4 KiB
TTL_S = 15
STEADY_S = 10
DOWNTIME_S = 3
# The bake time is shorter than the manual recommends, which concentrates the load.
POLICY = {"Steps": ["1", "25%", "100%"], "Bake": "4s", "MaxFailures": "0"}
NOISE = 1.25  # by which the cost per instance may grow


class Cost(NamedTuple):
    seconds: float
    cpu_s: float
    entries: int
    requests: int


class Row(NamedTuple):
    name: str
    value: float
    form: str = "{:,.0f}"
    is_linear: bool = True
    must_be_zero: bool = False
    fixed: float = 0  # the part of the value that a cluster without instances has too


def write_shared_layer(cluster: SecuredCluster, generation: int) -> None:
    cluster.call("PUT", "kv/config/shared.json",
                 {f"setting-{number:03}": f"value-{generation:018}" for number in range(SETTINGS)})


def define_app(cluster: SecuredCluster, name: str) -> str:
    """Returns the token of the app's instances."""
    layers = ["config/shared.json", f"config/{name}.json"]
    cluster.call("PUT", f"kv/{layers[1]}", {"name": name})
    cluster.call("PUT", f"apps/definition/{name}",
                 {"Layers": [{"Name": layer} for layer in layers], "Policy": POLICY})
    rules = [f'key "{layer}" {{ policy = "read" }}' for layer in layers]
    rules += [f'service "{name}" {{ policy = "write" }}', 'node_prefix "host-" { policy = "read" }',
              'session_prefix "host-" { policy = "write" }']
    cluster.call("PUT", "acl/policy", {"Name": name, "Rules": "\n".join(rules)})
    return cluster.call("PUT", "acl/token", {"Policies": [{"Name": name}]})["SecretID"]


class Fleet:
    def __init__(self, cluster: SecuredCluster, size: int) -> None:
        self.cluster, self.size = cluster, size
        self.costs: dict[str, Cost] = {}
        self.killed_cpu_s, self.killed_peak_mib = 0.0, 0.0
        cluster.wait_for_catalog()
        write_shared_layer(cluster, 0)
        tokens = [define_app(cluster, f"app-{i}") for i in range(APPS)]
        self.empty_mib = self.memory_mib("VmRSS")
        self.instances = Instances(cluster, size, tokens)

    def get(self, path: str) -> Any:
        return wait_for(path, lambda: [self.cluster.call("GET", path)], every_s=0.2, ignore=OSError)[0]

    def totals(self) -> Cost:
        return Cost(time.monotonic(), self.killed_cpu_s + cpu_s(self.cluster.nodes),
                    self.get("status/node")["last_index"], sum(self.instances.counter("Requests")))

    def memory_mib(self, field: str) -> float:
        return max(resident_kib(node, field) for node in self.cluster.nodes) / 1024

    def progress(self, event: str) -> None:
        counter = self.instances.counter
        failures = dict(sum(map(Counter, counter("Failures")), Counter()))
        print(f"{time.strftime('%X')} {self.size:,} instances, {event}; so far "
              f"{sum(counter('Handshakes')):,} handshakes, longest gap {max(counter('LongestGap')):.1f} s, "
              f"failed requests {failures}", file=sys.stderr)

    @contextlib.contextmanager
    def phase(self, name: str) -> Iterator[None]:
        before = self.totals()
        yield
        cost = self.costs[name] = Cost(*(end - start for end, start in zip(self.totals(), before)))
        self.progress(f"{name}: {cost.seconds:.1f} s, {cost.cpu_s:.1f} s of CPU time, "
                      f"{cost.entries:,} entries, {cost.requests:,} requests")

    @contextlib.contextmanager
    def rollout(self, generation: int) -> Iterator[None]:
        """Changes all apps, and waits after the block until every instance runs the new version."""
        old = {app["VersionID"] for app in self.get("apps")}

        def is_complete() -> bool:
            apps = self.get("apps")
            for app in apps:
                check(app["Pending"] or app["Rollout"]["State"] != "failed",
                      f"a good rollout of {app['Name']} failed: {app['Rollout']}")
            return all(app["VersionID"] not in old and app["Counts"]["Outdated"] == 0 for app in apps)

        write_shared_layer(self.cluster, generation)
        yield
        wait_for("the rollouts to end", is_complete, 90, every_s=1)

    def wait_for_step(self, step: int) -> None:
        wait_for(f"step {step}", lambda: self.get("apps/status/app-1")["Rollout"]["Step"] >= step, 60, 0.2)

    def fail_canary(self) -> None:
        stable = self.get("apps/status/app-0")["VersionID"]
        self.cluster.call("PUT", "kv/config/app-0.json", {"crash": True})
        wait_for("the canary to fail", lambda: self.get("apps/status/app-0")["Rollout"]["State"] == "failed")
        wait_for("the canary to get the stable version", lambda: sum(self.instances.counter("RolledBack")))
        self.cluster.call("PUT", "kv/config/app-0.json", {"name": "app-0"})
        check(self.get("apps/status/app-0")["VersionID"] == stable, "the bad version became stable")

    def kill_and_restart(self, node: Node) -> None:
        check(any(app["Rollout"]["State"] != "succeeded" for app in self.get("apps")), "no rollout is active")
        self.killed_cpu_s += cpu_s([node])
        self.killed_peak_mib = max(self.killed_peak_mib, self.memory_mib("VmHWM"))
        node.kill()
        self.progress(f"killed {node.name}")
        sys.stderr.write(node.log())
        pause(DOWNTIME_S)
        # The node's replay of its log would take CPU time from the others, unlike on separate machines.
        wait_for("the failover", lambda: sum(self.instances.counter("Connected")) == self.size, 60, 0.2)
        self.progress("all have reconnected")
        wait_for(f"{node.name} to be ready", node.start().is_ready, every_s=0.2)
        self.progress(f"restarted {node.name}")

    def kill_leader_and_follower(self) -> None:
        """Each kill comes as a step begins, when many instances are switching."""
        self.get("app/app-1")  # waits for the merge, which starts the rollout
        self.wait_for_step(2)
        restarted = self.cluster.wait_for_leader()
        self.kill_and_restart(restarted)
        self.wait_for_step(3)
        spared = (restarted, self.cluster.wait_for_leader())  # the restarted node has few clients
        self.kill_and_restart(next(node for node in self.cluster.nodes if node not in spared))

    def wrongly_critical(self) -> int:
        """Each instance has a session that depends on its check. The log entry that makes a check critical
        also ends that session, so even the shortest failure leaves a trace. The canary verifies this."""
        crashed = {name for names in self.instances.counter("Crashed") for name in names}
        never_critical = {session["Name"] for session in self.get("session/list")}
        check(len(crashed) == 1, f"{len(crashed)} instances got the bad version")
        check(not crashed & never_critical, "the failure of the canary's check was not detected")
        return self.size - len(crashed | never_critical)

    def idle(self) -> float:
        """Starts the fleet, and returns the cores that the nodes then use."""
        with self.phase("start"):
            wait_for("the instances", lambda: sum(self.instances.counter("Started")) == self.size, 120, 0.5)
            pause(2)
        with self.phase("steady"):
            pause(STEADY_S)
        return self.costs["steady"].cpu_s / self.costs["steady"].seconds

    def run(self, kill_runs: int) -> list[Row]:
        idle_cores = self.idle()
        steady_mib = self.memory_mib("VmRSS")
        with self.phase("rollout"), self.rollout(1):
            pass
        with self.phase("canary"):
            self.fail_canary()
        kill_phases = [f"kills {number + 1}" for number in range(kill_runs)]
        for generation, name in enumerate(kill_phases, 2):
            with self.phase(name), self.rollout(generation):
                self.kill_leader_and_follower()
        with self.phase("recovery"):
            pause(TTL_S - STEADY_S)
        with self.phase("steady again"):
            pause(STEADY_S)
        steady, rollout = self.costs["steady"], self.costs["rollout"]
        kills = max(self.costs[name] for name in kill_phases)  # the slowest
        return [
            Row("Steady state: CPU, all nodes", idle_cores, "{:.2f} cores"),
            Row("Steady state: memory, largest node", steady_mib, "{:,.0f} MiB", fixed=self.empty_mib),
            Row("Steady state: log entries", steady.entries + self.costs["steady again"].entries,
                must_be_zero=True),
            Row("Rollout: duration", rollout.seconds, "{:.0f} s", is_linear=False),
            Row("Rollout: CPU time, all nodes", rollout.cpu_s, "{:.1f} s"),
            Row("Rollout: log entries", rollout.entries),
            Row("Rollout: requests per second", rollout.requests / rollout.seconds),
            Row("Rollout with two kills: runs, all successful", kill_runs, is_linear=False),
            Row("Rollout with two kills: duration", kills.seconds, "{:.0f} s", is_linear=False),
            Row("Rollout with two kills: CPU time, all nodes", kills.cpu_s, "{:.1f} s"),
            Row("Rollout with two kills: log entries", kills.entries),
            Row("Peak memory, largest node", max(self.killed_peak_mib, self.memory_mib("VmHWM")),
                "{:,.0f} MiB", fixed=self.empty_mib),
            Row(f"Longest gap between heartbeats (TTL {TTL_S} s)", max(self.instances.counter("LongestGap")),
                "{:.1f} s", is_linear=False),
            Row("Healthy instances marked critical", self.wrongly_critical(), must_be_zero=True)]


@contextlib.contextmanager
def running_fleet(build: Path, size: int) -> Iterator[Fleet]:
    with SecuredCluster(build.resolve()) as cluster:
        cluster.cleanup.callback(lambda: sys.stderr.writelines(node.log() for node in cluster.nodes))
        yield Fleet(cluster, size)


def measure_briefly(build: Path, size: int) -> list[Row]:
    with running_fleet(build, size) as fleet:
        idle_cores = fleet.idle()
        with fleet.phase("rollout"), fleet.rollout(1):
            pass
        rollout = fleet.costs["rollout"]
        return [Row("Steady state: CPU, all nodes", idle_cores, "{:.3f} cores"),
                Row("Rollout: CPU time, all nodes", rollout.cpu_s, "{:.1f} s"),
                Row("Rollout: duration", rollout.seconds, "{:.1f} s"),
                Row("Rollout: log entries", rollout.entries)]


def compare(options: argparse.Namespace, size: int) -> None:
    pairs = zip(measure_briefly(options.compare, size), measure_briefly(options.build, size))
    lines = [[old.name, old.form.format(old.value), new.form.format(new.value),
              f"{new.value / old.value:.2f}"] for old, new in pairs]
    print(*table([f"{size:,} instances", "Other build", "This build", "Ratio"], lines), "", sep="\n")


def violations(results: dict[int, list[Row]]) -> Iterator[str]:
    smallest = min(results)
    for size, rows in results.items():
        for row, base in zip(rows, results[smallest]):
            linear = (base.value - base.fixed) * size / smallest
            if row.must_be_zero and row.value > 0:
                yield f"{row.name}: {row.value:,} with {size:,} instances"
            elif row.is_linear and row.value - row.fixed > NOISE * linear:
                yield f"{row.name}: grows faster than the fleet from {smallest:,} to {size:,} instances"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("sizes", type=int, nargs="*", default=[1000, 10_000])
    parser.add_argument("--compare", type=Path, help="a build of 0.4.0 or later, whose CPU time is compared")
    parser.add_argument("--kill-runs", type=int, default=1, help="rollouts with kills; the slowest is shown")
    options = parser.parse_args()
    if options.kill_runs < 1:
        parser.error("--kill-runs must be at least 1")
    descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    if not all(2 * APPS <= size <= descriptors - 4000 for size in options.sizes):
        parser.error(f"a size must be at least {2 * APPS}, and 4,000 below `ulimit -Hn`")
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
    environment_prepare()
    if options.compare:
        for size in options.sizes:
            compare(options, size)
        return 0
    results = {}
    for size in options.sizes:
        with running_fleet(options.build, size) as fleet:
            results[size] = fleet.run(options.kill_runs)
    lines = [[rows[0].name, *(row.form.format(row.value) for row in rows)] for rows in zip(*results.values())]
    print(*table(["Measurement", *(f"{size:,} instances" for size in results)], lines), sep="\n")
    failures = list(violations(results))
    sys.stderr.writelines(f"FAILED: {failure}\n" for failure in failures)
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
