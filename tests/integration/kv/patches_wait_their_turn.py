#!/usr/bin/env python3
"""Patches of a key are queued, and large values are parsed off the HTTP threads."""
import http.client
import itertools
import json

from harness.build import RAFTKVD
from harness.cases import cases_in, check, run_cases, same
from harness.client import TIMEOUT_S
from harness.cluster import Cluster
from harness.waiting import wait_for

FLAGS = ["--http-threads", "2", "--election-timeout", "3s"]
KEY = "/v1/kv/shop.yaml"
COUNT = 16


def document(count=500, pool=0):
    return "".join(f"s{number}:\n  pool: {pool}\n" for number in range(count))


def send(node, method, path, body=None, headers=None, source="127.0.0.1"):
    connection = http.client.HTTPConnection(node.client, timeout=TIMEOUT_S, source_address=(source, 0))
    connection.request(method, path, body, headers or {})
    return connection


def patch_all(node, pool):
    return [send(node, "PATCH", KEY, json.dumps({f"s{number}": {"pool": pool}})) for number in range(COUNT)]


def outcome(connection):
    try:
        response = connection.getresponse()
    except (OSError, http.client.HTTPException):
        return "unknown"
    return "done" if response.read() == b"true" else response.headers["X-Raftkv-Outcome"]


def pools(node):
    readers = [send(node, "GET", f"{KEY}?pointer=/s{number}/pool") for number in range(COUNT)]
    return [reader.getresponse().read().decode() for reader in readers]


def test_patches_on_a_follower_do_not_race():
    with Cluster(RAFTKVD, 3, FLAGS) as cluster:
        cluster.wait_for_catalog()
        leader = cluster.wait_for_leader()
        node = next(each for each in cluster.nodes if each is not leader)
        index = int(node.request("PUT", KEY, document()).headers["X-Consul-Index"])
        same(list(map(outcome, patch_all(node, 1))), ["done"] * COUNT)
        entries = int(node.request("GET", KEY).headers["X-Consul-Index"]) - index
        check(entries <= 2 * COUNT, f"{COUNT} patches took {entries} log entries")
        same(pools(node), ["1"] * COUNT)


def test_queue_fails_without_a_leader_and_recovers():
    with Cluster(RAFTKVD, 2) as cluster:
        node, other = cluster.nodes
        wait_for("a write", lambda: node.request("PUT", KEY, document()).status == 200, 90)
        other.kill()
        outcomes = list(map(outcome, patch_all(node, 2)))
        check("done" not in outcomes and outcomes.count("not-done") >= COUNT // 2, outcomes)
        other.start()
        wait_for("a patch to succeed", lambda: node.request("PATCH", KEY, {"a": 1}).status == 200, 90)
        node.stop()


def test_hangups_refusals_and_shutdown():
    with Cluster(RAFTKVD, 1, FLAGS) as cluster:
        node = cluster.nodes[0]
        # Large enough for the worker, but quick to parse: a patch may wait only 30 s behind the others.
        node.request("PUT", KEY, document(COUNT) + "#" * 4096 + "\n")
        for number in range(COUNT):
            send(node, "PATCH", KEY, json.dumps({"gone": number})).close()
            send(node, "GET", KEY + "?pointer=/gone").close()
        refused = [send(node, "PATCH", KEY, "{"), send(node, "PATCH", KEY, "{}", {"If-Match": '"1-1"'})]
        same(list(map(outcome, patch_all(node, 1) + refused)), ["done"] * COUNT + ["not-done"] * 2)

        patches = patch_all(node, 2)
        node.stop()
        outcomes = list(map(outcome, patches))
        cluster.start()
        for result, pool in zip(outcomes, pools(node)):
            check(pool in {"done": "2", "not-done": "1", "unknown": "12"}[result], f"{result}, but {pool}")
        node.stop()


def test_worker_serves_clients_in_turn():
    with Cluster(RAFTKVD, 1, FLAGS) as cluster:
        node = cluster.nodes[0]
        keys = [f"/v1/kv/large{number}" for number in range(COUNT)]
        for key in keys:
            node.request("PUT", key, document(3000))
        node.request("PUT", KEY, document(1))

        def overtakes():
            patch = json.dumps({"n": next(rounds)})
            large = [send(node, "PATCH", key, patch) for key in keys]
            large.pop(0).getresponse()  # the others are queued by now
            small = send(node, "PATCH", KEY, patch, source="127.0.0.9")
            own, *others = [int(each.getresponse().headers["X-Consul-Index"]) for each in [small, *large]]
            return sum(index > own for index in others) >= COUNT // 4

        rounds = itertools.count()
        wait_for("another client's patch to overtake the queue", overtakes, 60)
        node.stop()


def test_worker_parses_current_values_for_permitted_clients():
    with Cluster(RAFTKVD, 1, FLAGS + ["--acl", "on"]) as cluster:
        node = cluster.nodes[0]
        token = json.loads(node.request("PUT", "/v1/acl/bootstrap?insecure-peers").body)["SecretID"]
        for pool in range(70):  # more versions than the cache holds
            node.request("PUT", KEY, document(pool=pool), token=token)
            readers = [send(node, "GET", f"{KEY}?pointer=/s1/pool&token={token}") for _ in range(3)]
            same([json.load(reader.getresponse()) for reader in readers], [pool] * 3)
        same(node.request("GET", KEY + "?pointer=/s1/pool").status, 403)
        same(node.request("PATCH", KEY, {"a": 1}).status, 403)
        for text in "a: [", document(2000) + "a: [":
            denied = node.request("PUT", KEY, text)
            same((denied.status, denied.headers.get("X-Raftkv-Warning")), (403, None))

        broken = node.request("PUT", KEY, document(12000) + "a: [", token=token)
        check("line" in broken.headers["X-Raftkv-Warning"], "a large broken file got no warning")
        same([node.request("GET", KEY + "?pointer=/a", token=token).status for _ in range(2)], [422] * 2)
        node.stop()


run_cases(cases_in(globals()))
