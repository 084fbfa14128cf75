#!/usr/bin/env python3
"""raftkv doctor on single nodes: open ports, backups, the size of the data, clients and apps."""
import json
import re
import shutil
import socket
import subprocess
import time
import unittest

from harness.cases import cases_in, check, run_cases, same
from harness.cluster import Node
from harness.waiting import wait_for
from patient import RAFTKVD, Patient, kinds, needs_shim

HOUR_US = 3600 * 1000000


def advance(node, time_us):
    node.shim.steady(time_us, 0)
    node.shim.wall(node.shim.setting[0] + time_us)


class Instance:
    """An instance of an app that reports by heartbeat."""

    def __init__(self, node, app, port):
        self.node, self.app = node, app
        self.state = {"Instance": f"{app}-{port}", "Node": "host", "Service": {"Port": port}, "TTL": "1h",
                      "Incarnation": int(time.time() * 1000), "Sequence": 0}

    def beat(self, status="passing", verdict="Applied"):
        self.state.update(Status=status, Sequence=self.state["Sequence"] + 1)
        response = self.node.request("PUT", f"/v1/apps/heartbeat/{self.app}?wait=10ms", self.state)
        same(response.status, 200, response.body)
        if version := json.loads(response.body).get("Version"):
            self.state.pop("Rejected", None)
            self.state.update({"Received": version["ID"], verdict: version["ID"]})
        return version


def app_start(cluster, name, count, flags=""):
    cluster.must(f"kv put {name}.yaml 'a: 1'")
    cluster.must(f"app set {name} --layer {name}.yaml {flags}")
    instances = [Instance(cluster.nodes[0], name, 1000 + i) for i in range(count)]
    for instance in instances:
        wait_for("the first version", instance.beat)
        instance.beat()
    return instances


def test_default_node_has_one_notice():
    def notices():  # the disk of the test machine may be slow enough for another
        return re.findall(r"(?m)^NOTE  (?!n1 has a slow disk)(.*)", cluster.run("doctor").stdout)

    with Patient(1) as cluster:
        cluster.is_healthy()
        cluster.finds("no-acls", "notice", "n1")  # a node reports it a moment after its start
        same(notices(), ["This is a single node that listens only on loopback: "
                         "it has no TLS, ACLs, encryption or scheduled backups."])
        check(kinds(cluster.examine()) >= {"no-tolerance", "no-client-tls", "no-peer-tls", "no-acls",
                                           "no-encryption", "no-backup"}, "the JSON lacks a kind")
        cluster.must("encryption init keys-of-n1")
        cluster.restart(cluster.nodes[0], "--encryption-key-file", "keys-of-n1")
        cluster.finds("no-acls", "notice", "n1")
        check(any("does not enforce tokens" in it for it in notices()), "a configured node's gaps are folded")


def test_open_ports_and_missing_acls():
    if [name for _, name in socket.if_nameindex()] != ["lo"]:
        raise unittest.SkipTest("needs a network namespace of its own")
    with Patient(1) as cluster:
        node = cluster.nodes[0]
        cluster.is_healthy()
        cluster.finds("no-tolerance", "notice", evidence="1 of 1")
        cluster.finds("no-encryption", "notice", "n1")
        for words in ("tls init", "tls cert n1 --days 30", "encryption init keys"):
            cluster.must(words)
        node.flags += ["--client-listen", f"0.0.0.0:{node.port}", "--client-advertise", node.client,
                       "--peer-listen", f"0.0.0.0:{node.peer_port}", "--peer-advertise", node.peer,
                       "--insecure"]
        cluster.restart(node, "--acl", "off")
        cluster.finds("no-client-tls", "warning", "n1", "client-tls is off")
        cluster.finds("no-peer-tls", "warning", "n1", "peer-tls is off")
        cluster.all_commands_show(cluster.finds("no-acls", "warning", "n1", "acl is off"))
        node.flags += ["--tls-ca", "ca.pem", "--tls-cert", "n1.pem", "--tls-key", "n1-key.pem",
                       "--client-tls", "require", "--peer-tls", "require", "--encryption-key-file", "keys"]
        cluster.environment.update(RAFTKV_CA="ca.pem", RAFTKV_ADDR=f"https://{node.client}")
        cluster.restart(node)
        finding = cluster.finds("no-acls", "warning", "n1", "no tokens")
        cluster.restart(node, "--acl", "on", "--acl-default-policy", "allow")
        cluster.environment["RAFTKV_TOKEN"] = cluster.follow(finding, "acl bootstrap").strip()
        cluster.finds("acls-allow", "warning", "n1")
        cluster.restart(node)
        cluster.is_healthy()
        check("no-encryption" not in kinds(cluster.examine()), "encryption is on")

        needs_shim()
        node.shim.wall(33 * 24 * HOUR_US)
        cluster.follow(cluster.finds("certificate-expired", "critical", "n1", "expired [23] days ago"),
                       "tls renew")
        cluster.must("reload")
        cluster.lacks("certificate-expired")


def test_clone_or_another_cluster_in_addr():
    with Patient(1) as cluster, Patient(1) as other:
        node = cluster.nodes[0]
        both = f"{node.client},{other.nodes[0].client}"
        cluster.finds("stranger", "critical", evidence="belongs to the cluster", RAFTKV_ADDR=both)

        clone = Node(RAFTKVD, f"{cluster.directory}/clone")
        clone.flags = ["--initial-cluster", cluster.initial, "--peer-advertise", node.peer]
        node.stop()
        shutil.copytree(node.data_dir, clone.data_dir)
        cluster.restart(node)
        with clone:
            cluster.finds("stranger", "critical", evidence="copy of n1", RAFTKV_ADDR=clone.client)
        cluster.is_healthy()


def test_backups_age_and_are_forgotten_by_a_restart():
    needs_shim()
    with Patient(1) as cluster:
        node = cluster.nodes[0]
        advance(node, 27 * HOUR_US)
        finding = cluster.finds("no-backup", "warning", evidence="27 hours")
        check(re.search(r"save backup-\d+\.rkb", finding["remedy"]), "it could replace an earlier backup")
        cluster.follow(finding, "snapshot save")
        advance(node, 25 * HOUR_US)
        cluster.is_healthy()
        advance(node, 5 * HOUR_US)
        cluster.finds("no-backup", "warning", evidence="sent 30 hours ago", meanwhile=cluster.write)
        cluster.restart(node)
        cluster.follow(cluster.finds("no-backup", "unknown"), "snapshot save")
        cluster.is_healthy()


def test_size_of_the_data_and_its_heaviest_reader():
    with Patient(1, ["--max-state-size", "16MiB"]) as cluster:
        node, keys = cluster.nodes[0], iter(range(100000))

        def put(size):
            return node.request("PUT", f"/v1/kv/big/{next(keys)}", "x" * size).status == 200
        for _ in range(28):
            check(put(500000), "a write below the limit")
        cluster.finds("state-filling", "warning", evidence="limit of n1 is 16")
        cluster.finds("state-filling", "warning", evidence="the largest folders are big/ ")
        for size in (500000, 50000, 5000, 500, 0):
            while put(size):
                pass
        cluster.all_commands_show(cluster.finds("state-full", "critical"))
        cluster.restart(node, "--max-state-size", "64MiB")
        cluster.is_healthy()

        def read():
            subprocess.run(["curl", "-fsS", "--noproxy", "*", "--interface", "127.0.0.77",
                            f"http://{node.client}/v1/kv/big/[0-27]?raw"],
                           stdout=subprocess.DEVNULL, check=True)
        cluster.finds("heavy-client", "notice", "n1", r"^127\.0\.0\.77 .* GET /v1/kv/", meanwhile=read)
        first = cluster.must("top").split("\nCLIENT ")[1].splitlines()[1]
        check(first.startswith("127.0.0.77 "), first)
        needs_shim()
        advance(node, 30000000)
        cluster.lacks("heavy-client")


def test_apps_and_checks():
    with Patient(1) as cluster:
        cluster.must("kv put idle.yaml 'a: 1'")
        cluster.must("app set idle --layer idle.yaml")
        [web] = app_start(cluster, "web", 1)
        finding = cluster.finds("app-no-policy", "notice")
        same([it for it in cluster.examine()["findings"] if it["kind"] == "app-no-policy"], [finding])
        same(finding["subject"], "web")
        cluster.follow(finding, "app set")
        cluster.lacks("app-no-policy")

        web.beat("critical")
        cluster.finds("checks-failing", "warning", evidence="service:web-1000")
        web.beat()
        cluster.must("kv delete idle.yaml --no-strict")
        cluster.all_commands_show(cluster.finds("app-broken", "warning"))
        cluster.must("kv put idle.yaml 'a: 1'")
        cluster.is_healthy()

        cluster.must("kv put web.yaml 'a: 2'")
        finding = cluster.finds("app-failed", "warning", meanwhile=lambda: web.beat(verdict="Rejected"))
        check(finding["subject"] == "web" and "`raftkv app status web`" in finding["remedy"], finding)
        cluster.must("kv put web.yaml 'a: 1'")
        cluster.lacks("app-failed", meanwhile=web.beat)

        cluster.must("app set idle --steps 100%")
        cluster.must("app set late --layer idle.yaml --steps 100% --after idle")
        cluster.must("app set idle --steps none")
        cluster.must("kv put idle.yaml 'a: 2'")
        same(cluster.finds("app-stuck", "warning")["subject"], "late")
        cluster.must("app promote late")
        cluster.lacks("app-stuck")

        pair = app_start(cluster, "pair", 2, "--steps pause --max-unavailable 1")
        cluster.must("kv put pair.yaml 'a: 2'")
        wait_for("the promotion", lambda: cluster.run("app promote pair").returncode == 0)
        holder = wait_for("an instance to switch", lambda: next((it for it in pair if it.beat()), None))
        holder.beat("critical")
        cluster.must("app set pair --ready-timeout 1s")
        cluster.finds("app-stalled", "warning")
        cluster.lacks("app-stalled", meanwhile=lambda: [it.beat() for it in pair])


run_cases(cases_in(globals()))
