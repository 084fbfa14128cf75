#!/usr/bin/env python3
"""Prometheus discovers its targets with consul_sd_configs, and scrapes a node. Needs root."""
import pathlib
import unittest

from harness.processes import HOST
from harness.waiting import wait_for
from instances import WebServer
from programs import call, program, write_json
from scenario import READ_CATALOG, ScenarioCluster, cleanup, expect, launch, main

PORT = 9090
SELECTIONS = {"name": {"services": ["web"], "allow_stale": False}, "tags": {"tags": ["prod", "canary"]},
              "meta": {"node_meta": {"rack": "r1"}}}


def start_prometheus(prometheus, address, token):
    discovery = {"server": address, "token": token, "refresh_interval": "1s"}
    jobs = [{"job_name": name, "metrics_path": "/", "consul_sd_configs": [discovery | selection]}
            for name, selection in SELECTIONS.items()]
    jobs.append({"job_name": "node", "metrics_path": "/v1/agent/metrics", "bearer_token": token,
                 "params": {"format": ["prometheus"]}, "static_configs": [{"targets": [address]}]})
    settings = write_json("prometheus.yaml", {"global": {"scrape_interval": "2s"}, "scrape_configs": jobs})
    process = launch("prometheus", [prometheus, "--config.file", settings, "--storage.tsdb.path", "tsdb",
                                    "--web.listen-address", f"{HOST}:{PORT}"])
    wait_for("Prometheus", lambda: process.poll() is not None or call(PORT, "GET", "/-/ready")[0] == 200, 90)
    log = pathlib.Path("prometheus.log").read_text()
    if "field consul_sd_configs not found" in log:
        raise unittest.SkipTest(f"{prometheus} was built without Consul service discovery")
    assert process.poll() is None, log


def expect_labels(what, job, label, wanted):
    """Compares a label of the job's targets whose last scrape succeeded."""
    def values():
        targets = call(PORT, "GET", "/api/v1/targets")[1]["data"]["activeTargets"]
        return sorted(target["discoveredLabels"][label] for target in targets
                      if target["scrapePool"] == job and target["health"] == "up")
    expect(what, values, wanted, within=90)


def scenario():
    prometheus = program("prometheus")
    cluster = ScenarioCluster(True)
    cluster.make_leader(3)
    old, canary, new, database = (cleanup.enter_context(WebServer("requests 1\n")) for _ in range(4))
    cluster.register("web", old, Tags=["prod"], Meta={"release": "old"})
    cluster.register("web", canary, Tags=["prod", "canary"], Meta={"release": "canary"})
    cluster.put("catalog/register", {"Node": "db1", "Address": HOST, "NodeMeta": {"rack": "r1"},
                                     "Service": {"Service": "db", "Port": database.port}})
    address, release = cluster.node(1).client, "__meta_consul_service_metadata_release"
    token = cluster.token("prometheus", READ_CATALOG + 'agent_prefix "" { policy = "read" }')
    start_prometheus(prometheus, address, token)

    expect_labels("discovery by service name", "name", release, ["canary", "old"])
    expect_labels("discovery by two tags", "tags", release, ["canary"])
    expect_labels("discovery by node metadata", "meta", "__meta_consul_node", ["db1"])
    expect_labels("agent/metrics is scraped", "node", "__address__", [address])
    expect_labels("a passing check is a label", "tags", "__meta_consul_health", ["passing"])
    canary.healthy_path = None
    expect_labels("a critical check is a label", "tags", "__meta_consul_health", ["critical"])

    cluster.kill_leader(3)
    cluster.register("web", new, Meta={"release": "new"})
    cluster.put(f"agent/service/deregister/{old.port}")
    expect_labels("targets come and go after a failover", "name", release, ["canary", "new"])


if __name__ == "__main__":
    main({"acl": scenario})
