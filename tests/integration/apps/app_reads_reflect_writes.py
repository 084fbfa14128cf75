#!/usr/bin/env python3
"""A read of an app reflects every acknowledged write, on each node and with each kind of read. Merging
continues after a restore and a failover, and a forgotten value leaves the files."""
import itertools
import json
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness.build import RAFTKV, RAFTKVD
from harness.cases import cases_in, check, run_cases, same
from harness.cluster import Cluster
from harness.waiting import wait_for

FLAGS = ["--default-read", "lease", "--election-timeout", "2s", "--busy-poll", "off"]


def send(node, method, path, body=None):
    def attempt():
        response = node.request(method, "/v1/" + path, body)
        check(response.status in (200, 500), f"{method} {path}: {response}")
        return response.status == 200 and response
    return wait_for(f"{method} {path}", attempt)


def define(node, name, value, *layers):
    send(node, "PUT", f"kv/{name}/v", value)
    send(node, "PUT", f"apps/definition/{name}", {"Layers": [{"Name": it} for it in (*layers, name + "/")]})


def value_of(node, target):
    return json.loads(send(node, "GET", "app/" + target).body)["v"]


def test_reads_reflect_writes(cluster):
    # The large layer makes a merge slower than the read that follows the write.
    send(cluster.nodes[0], "PUT", "kv/large.yaml", "".join(f"s{n}: {n}\n" for n in range(5000)))
    define(cluster.nodes[0], "fresh", "first", "large.yaml")
    ways = itertools.product(cluster.nodes, cluster.nodes, ("", "?consistent", "?index=1"))
    for number, (writer, reader, query) in enumerate(ways):
        send(writer, "PUT", "kv/fresh/v", str(number))
        same(value_of(reader, "fresh" + query), str(number), f"{reader.name} {query}")


def test_blocking_queries_return_the_new_version(cluster):
    define(cluster.nodes[0], "watched", "old")
    index = send(cluster.nodes[0], "GET", "app/watched").headers["X-Consul-Index"]
    with ThreadPoolExecutor(3) as pool:
        reads = [pool.submit(value_of, node, f"watched?index={index}") for node in cluster.nodes]
        for node in cluster.nodes:
            wait_for("the query", lambda: b"\nraftkv_watchers 1" in node.request("GET", "/metrics").body)
        send(cluster.nodes[0], "PUT", "kv/watched/v", "new")
        same([read.result() for read in reads], ["new"] * 3)


def test_broken_app_is_logged_counted_and_named(cluster):
    send(cluster.nodes[0], "PUT", "apps/definition/lost", {"Layers": [{"Name": "missing/"}]})
    for node in cluster.nodes:
        wait_for("the metric", lambda: b"\nraftkv_apps_broken 1\n" in node.request("GET", "/metrics").body)
        same([line for line in node.request("GET", "/metrics").body.splitlines() if b"app_name" in line],
             [b'raftkv_app_attention{app_name="lost",state="broken"} 1'])
    wait_for("the event", lambda: any("app=lost fault=missing-layer" in it.log() for it in cluster.nodes))


def test_rollout_is_logged(cluster):
    node = cluster.wait_for_leader()
    define(node, "staged", "old")
    same(value_of(node, "staged"), "old")
    send(node, "PUT", "apps/definition/staged",
         {"Layers": [{"Name": "staged/"}], "Policy": {"Steps": ["1", "100%"]}})
    for value, line in (("new", "rollout_started app=staged version=2"),
                        ("old", "rollout_ended app=staged version=2 state=cancelled")):
        send(node, "PUT", "kv/staged/v", value)
        wait_for(line, lambda: any(line in it.log() for it in cluster.nodes))


def test_forgotten_value_leaves_the_files(cluster):
    def files_have_it():
        return any(b"leaked-password" in path.read_bytes()
                   for node in cluster.nodes for path in Path(node.data_dir).rglob("*") if path.is_file())

    node = cluster.nodes[0]
    define(node, "secret", "leaked-password")
    same(value_of(node, "secret"), "leaked-password")
    send(node, "PUT", "kv/secret/v", "rotated")
    same(value_of(node, "secret"), "rotated")
    wait_for("the value in the files", files_have_it, ignore=FileNotFoundError)
    subprocess.run([RAFTKV, "kv", "forget", "--yes", "--addr", node.client, "secret/v"], check=True)
    wait_for("the erasure", lambda: not files_have_it(), 60, every_s=0.5, ignore=FileNotFoundError)


def test_restore_reuses_a_number_but_not_its_id(cluster):
    node = cluster.nodes[0]
    define(node, "restored", "saved")
    backup = send(node, "GET", "snapshot").body
    ids = set()
    for _ in range(2):
        same(value_of(node, "restored"), "saved")
        send(node, "PUT", "kv/restored/v", "later")
        headers = send(node, "GET", "app/restored").headers
        same(headers["X-Raftkv-App-Version"], "2")
        ids.add(headers["X-Raftkv-App-Version-Id"])
        send(node, "PUT", "snapshot", backup)
    same(len(ids), 2)


def test_next_leader_merges_an_acknowledged_write(cluster):
    leader = cluster.wait_for_leader()
    send(leader, "PUT", "kv/fresh/v", "last")
    leader.kill()
    for node in cluster.running():
        same(value_of(node, "fresh"), "last")
    cluster.wait_for_leader().stop(60)


if __name__ == "__main__":
    with Cluster(RAFTKVD, flags=FLAGS) as nodes:
        run_cases(cases_in(globals()), nodes)
