#!/usr/bin/env python3
"""Measures how the CPU time of requests grows with the number of apps that share one service.

Each app has a rollout policy and one instance. For every ten apps, one more instance reports to none.
Each size has a node of its own, and the nodes take turns. The exit status is 3 if a target is missed.
"""
import base64
import contextlib
import json
import statistics
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from app_scaling import builds_parse, status_of
from cluster import Cluster, ask
from harness.cases import check
from harness.waiting import pause, wait_for
from page import table

SIZES = (50, 500)
ROUNDS = 7
IDLE_S = 60  # long enough to include several rounds of a planner that pauses between them
SEARCH = "apps/settings?name=pool"


class Tenants:
    def __init__(self, cluster: Cluster, size: int) -> None:
        self.cluster = cluster
        self.names = [f"tenant-{number}" for number in range(size)]
        self.call("PUT", "kv/shared.json", {"pool": 1})
        with ThreadPoolExecutor(16) as pool:
            list(pool.map(self.add, self.names))
        for name in self.names[::10]:
            self.call("PUT", "agent/service/register", {"Name": "web", "ID": f"plain-{name}"})
        frozen = cluster.nodes[0].request("PUT", "/v1/apps/freeze/other", headers={"X-Raftkv-Message": "-"})
        check(frozen.status in (200, 404), "the freeze failed")  # release 0.4.0 has no freezes

    def call(self, method: str, path: str, body: object = None) -> Any:
        data = None if body is None else json.dumps(body).encode()
        return json.loads(ask(method, f"{self.cluster.url(0)}/v1/{path}", data, 120)[1] or "null")

    def add(self, name: str) -> None:
        self.call("PUT", f"apps/definition/{name}", {
            "Layers": [{"Name": "shared.json"}], "Service": "web",
            "Policy": {"Steps": ["1", "100%"], "ReadyTimeout": "1h"}})
        version = self.call("GET", f"apps/versions/{name}")[0]["ID"]
        self.call("PUT", f"apps/heartbeat/{name}?wait=0s", {
            "Instance": name, "Node": name, "Incarnation": 1, "Sequence": 1, "Status": "passing",
            "TTL": "1h", "Applied": version, "Received": version})

    def cpu_ms(self) -> float:
        """The clock ticks of /proc/PID/stat are too coarse for one request."""
        threads = Path(f"/proc/{self.cluster.nodes[0].pid}/task").glob("*/schedstat")
        return sum(int(path.read_text().split()[0]) for path in threads) / 1e6

    def list_apps(self) -> None:
        counts = [app["Counts"]["Instances"] for app in self.call("GET", "apps")]
        check(counts == [1 + len(self.names) // 10] * len(self.names), "the list has wrong counts")

    def preview(self) -> None:
        names = self.names
        changes = [{"Key": "shared.json", "Value": base64.b64encode(b'{"pool": 3}').decode()}]
        while names:
            names = names[self.call("POST", "apps/preview", {"Apps": names, "Changes": changes})["Examined"]:]

    def rewrite(self) -> None:
        self.call("PUT", "kv/shared.json", {"pool": 1})
        wait_for("all merges", lambda: not any(app["Pending"] for app in self.call("GET", "apps")))

    def start_rollouts(self) -> None:
        self.call("PUT", "kv/shared.json", {"pool": 2})
        wait_for("a canary in each app", lambda: all(
            (app["Rollout"] or {}).get("Chosen") for app in self.call("GET", "apps")))


Action = Callable[[Tenants], object]
REQUESTS: dict[str, Action] = {
    "`/v1/apps`": Tenants.list_apps,
    "`/v1/apps/causes`": lambda it: it.call("GET", "apps/causes"),
    "A preview of all apps": Tenants.preview,
    "`/metrics`": lambda it: ask("GET", f"{it.cluster.url(0)}/metrics"),
    "A write that changes no setting, and a list": Tenants.rewrite,
}


def costs_ms(sides: list[Tenants], action: Action) -> list[float]:
    def cost_ms(side: Tenants) -> float:
        before_ms = side.cpu_ms()
        action(side)
        return side.cpu_ms() - before_ms

    samples = [[cost_ms(side) for side in sides] for _ in range(ROUNDS)]
    return [statistics.median(each) for each in zip(*samples)]


def measure(build: Path) -> dict[str, list[float]]:
    with contextlib.ExitStack() as stack:
        sides = [Tenants(stack.enter_context(Cluster(build, 1)), size) for size in SIZES]
        results = {name: costs_ms(sides, action) for name, action in REQUESTS.items()}
        if sides[0].cluster.nodes[0].json(f"/v1/{SEARCH}"):  # release 0.4.0 has no search
            results["A search for a setting"] = costs_ms(sides, lambda it: it.call("GET", SEARCH))
        for side in sides:
            side.start_rollouts()
        before_ms = [side.cpu_ms() for side in sides]
        pause(IDLE_S)
        results["A second in which all apps wait for a canary"] = [
            (side.cpu_ms() - before) / IDLE_S for side, before in zip(sides, before_ms)]
    return results


def main() -> int:
    results = {name: measure(build) for name, build in builds_parse(__doc__).items()}
    rows = [[what, name, *(f"{ms:.1f} ms" for ms in costs[what]), f"{costs[what][1] / costs[what][0]:.1f}"]
            for what in results["this build"] for name, costs in results.items() if what in costs]
    print(*table(["CPU time", "Build", *(f"{size} apps" for size in SIZES), "Ratio"], rows), sep="\n")
    return status_of(results["this build"])


if __name__ == "__main__":
    sys.exit(main())
