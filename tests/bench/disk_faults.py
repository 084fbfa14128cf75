"""The write latency of a cluster in which one member's disk is slow or hangs. Part of tails.py.

The syncs are delayed by the preloaded library of the fault tests. That library also slows down the nodes'
clock readings, so these cases have their own cluster and their own baseline.
"""
import re
import subprocess
import sys
from pathlib import Path
from typing import NamedTuple

from cluster import Cluster
from harness.cluster import Node
from harness.waiting import wait_for
from page import table

sys.path.append(str(Path(__file__).parent.parent / "integration" / "faults"))
from world import Shim  # noqa: E402

SLOW_US = 50_000
HUNG_US = 3600 * 1_000_000


class Fault(NamedTuple):
    name: str
    is_of_leader: bool
    sync_us: int

    def deposes_leader(self) -> bool:
        return self.is_of_leader and self.sync_us == HUNG_US


FAULTS = [
    Fault("none", False, 0),
    Fault("follower, 50 ms per sync", False, SLOW_US),
    Fault("follower, hung", False, HUNG_US),
    Fault("leader, 50 ms per sync", True, SLOW_US),
    Fault("leader, hung", True, HUNG_US),
]


class Result(NamedTuple):
    fault: Fault
    figures: dict[str, float]
    has_new_leader: bool


class FaultyCluster(Cluster):
    def make_node(self, number: int) -> Node:
        node = super().make_node(number)
        node.shim = Shim(f"{self.directory}/shim{number}")
        node.wrapper = ["env", f"LD_PRELOAD={self.build}/tests/integration/faults/shim.so",
                        f"RK_SHIM={node.shim.path}"]
        return node


def write_load(cluster: Cluster, clients: int, seconds: float) -> dict[str, float]:
    """The figures of write_load.c for the node that led at the start. Empty if that program failed."""
    line = subprocess.run([f"{cluster.build}/tests/bench/write_load", str(cluster.address(cluster.leader)[1]),
                           str(clients), str(seconds)], stdout=subprocess.PIPE, text=True).stdout
    return {name: float(value) for name, value in re.findall(r"(\w+)=([0-9.]+)", line)}


def measure(cluster: FaultyCluster, fault: Fault, clients: int, seconds: float) -> Result:
    leader = cluster.nodes[cluster.leader]
    victim = leader if fault.is_of_leader else cluster.nodes[cluster.leader - 1]
    victim.shim.sync_wait(fault.sync_us)
    figures = write_load(cluster, clients, seconds)
    victim.shim.sync_wait(0)
    if not figures:
        raise SystemExit(f"disk fault '{fault.name}': the clients lost their connections")
    # The next case must not depend on a member that is still catching up.
    wait_for("a read", lambda: victim.request("GET", "/v1/kv/bench/key-000000").status == 200, 60)
    cluster.leader = cluster.find_leader()
    return Result(fault, figures, cluster.nodes[cluster.leader] is not leader)


def problem(result: Result, baseline_p99: float, factor_max: float) -> str | None:
    if result.fault.deposes_leader():
        return None if result.has_new_leader else "the leader did not step down"
    if result.has_new_leader:
        return "the leader changed"
    if result.figures["bad"] > 0:
        return f"{result.figures['bad']:.0f} requests failed"
    if result.figures["p99"] > factor_max * baseline_p99:
        return f"p99 is more than {factor_max:g} times the baseline"
    return None


def run(build: str, clients: int, seconds: float, factor_max: float) -> bool:
    """Prints the table. Returns whether the cluster tolerated each fault."""
    with FaultyCluster(build) as cluster:
        results = [measure(cluster, fault, clients, seconds) for fault in FAULTS]
    baseline_p99 = results[0].figures["p99"]
    rows = [[fault.name, f"{row['rate']:,.0f}", f"{row['p50']:.2f}", f"{row['p99']:.2f}",
             f"{row['p99'] / baseline_p99:.2f}", f"{row['max']:,.0f}", f"{row['bad']:,.0f}",
             "yes" if has_new_leader else "no"] for fault, row, has_new_leader in results]
    print("\n".join(["", *table(["disk fault", "writes/s", "p50 ms", "p99 ms", "p99 ratio", "longest ms",
                                "failed writes", "new leader"], rows)]))
    problems = [f"disk fault '{result.fault.name}': {text}" for result in results
                if (text := problem(result, baseline_p99, factor_max))]
    sys.stderr.writelines(f"{text}\n" for text in problems)
    return not problems
