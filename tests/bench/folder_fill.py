#!/usr/bin/env python3
"""Measures the CPU time in which a secured cluster fills a folder layer, with one request for each key.

The exit status is 3 if a target is missed.
"""
import contextlib
import http.client
import sys
from pathlib import Path

from app_scaling import builds_parse, status_of
from fleet_cluster import MANAGEMENT_TOKEN, SecuredCluster
from harness.cases import check
from harness.processes import cpu_s
from page import table

SIZES = (500, 5000)
SCHEMA = '{"type": "object", "additionalProperties": {"type": "string", "maxLength": 20}}'


def fill_cpu_s(cluster: SecuredCluster, keys: int, schema: str) -> float:
    name = f"fill-{len(cluster.call('GET', 'apps'))}"
    layers = [{"Name": f"{name}/", "Optional": True}]
    cluster.call("PUT", f"apps/definition/{name}", {"Layers": layers, "Schema": schema})
    node = cluster.nodes[0]
    before_s = cpu_s(cluster.nodes)
    with contextlib.closing(http.client.HTTPSConnection(node.client, context=node.context)) as connection:
        for number in range(keys):
            connection.request("PUT", f"/v1/kv/{name}/setting-{number:05}", f"value-{number:014}",
                               {"X-Consul-Token": MANAGEMENT_TOKEN})
            answer = connection.getresponse().read().strip()
            check(answer == b"true", f"a write failed: {answer!r}")
    check(len(cluster.call("GET", f"app/{name}")) == keys, "the app lacks settings")
    return cpu_s(cluster.nodes) - before_s


def costs_s(cluster: SecuredCluster, schema: str) -> list[float]:
    """The small fill is short and therefore noisy, so it runs before and after the large one."""
    before, large, after = (fill_cpu_s(cluster, keys, schema) for keys in (*SIZES, SIZES[0]))
    return [(before + after) / 2, large]


def measure(build: Path) -> dict[str, list[float]]:
    with SecuredCluster(build) as cluster:
        cluster.wait_for_catalog()
        return {"App without a schema": costs_s(cluster, ""), "App with a schema": costs_s(cluster, SCHEMA)}


def table_of(results: dict[str, list[float]]) -> list[str]:
    header = ["CPU time to fill a folder layer key by key", *(f"{keys:,} keys" for keys in SIZES), "Ratio"]
    return list(table(header, [[name, f"{small:.2f} s", f"{large:.2f} s", f"{large / small:.1f}"]
                               for name, (small, large) in results.items()]))


def main() -> int:
    results = {name: measure(build) for name, build in builds_parse(__doc__).items()}
    print(*table_of({f"{what}, {name}": costs[what] for what in results["this build"]
                     for name, costs in results.items()}), sep="\n")
    return status_of(results["this build"])


if __name__ == "__main__":
    sys.exit(main())
