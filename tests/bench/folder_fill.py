"""Measures the CPU time in which a secured cluster fills a folder layer, with one request for each key."""
import contextlib
import http.client
from pathlib import Path

from fleet_cluster import MANAGEMENT_TOKEN, SecuredCluster
from harness.cases import check
from harness.processes import cpu_s
from page import table

SIZES = (500, 5000)


def fill_cpu_s(cluster: SecuredCluster, keys: int, schema: str) -> float:
    name = f"fill-{keys}-{'checked' if schema else 'plain'}"
    layers = [{"Name": f"{name}/", "Optional": True}]
    cluster.call("PUT", f"apps/definition/{name}", {"Layers": layers, "Schema": schema})
    node = cluster.nodes[0]
    before_s = cpu_s(cluster.nodes)
    with contextlib.closing(http.client.HTTPSConnection(node.client, context=node.context)) as connection:
        for number in range(keys):
            connection.request("PUT", f"/v1/kv/{name}/setting-{number:05}", f"value-{number:014}",
                               {"X-Consul-Token": MANAGEMENT_TOKEN})
            check(connection.getresponse().read().strip() == b"true", "a write failed")
    check(len(cluster.call("GET", f"app/{name}")) == keys, "the app lacks settings")
    return cpu_s(cluster.nodes) - before_s


def fill_table(build: Path) -> list[str]:
    rows = []
    with SecuredCluster(build) as cluster:
        cluster.wait_for_catalog()
        for name, schema in ("App without a schema", ""), ("App with a schema", '{"type": "object"}'):
            small, large = (fill_cpu_s(cluster, keys, schema) for keys in SIZES)
            rows.append([name, f"{small:.2f} s", f"{large:.2f} s", f"{large / small:.1f}"])
    header = ["CPU time to fill a folder layer key by key", *(f"{keys:,} keys" for keys in SIZES), "Ratio"]
    return list(table(header, rows))
