#!/usr/bin/env python3
"""The client that holds most idempotency keys is refused, the others go on, and raftkv doctor names it.
Transactions that read a large value fill the room for idempotency keys with a few hundred requests."""
import json

from harness.cases import cases_in, check, run_cases, same
from harness.waiting import wait_for
from patient import Patient

FLAGS = ["--trusted-proxies", "127.0.0.0/8", "--idempotency-window", "1h"]
GREEDY, MODEST = "192.0.2.1", "192.0.2.2"
ROOT = "11ba8095-5c03-5bf5-b00a-d0512eeaaeb7"


def put(node, path, body, **options):
    def attempt():
        response = node.request("PUT", f"/v1/{path}", body, **options)
        return 0 < response.status < 500 and response
    return wait_for(f"a response to {path}", attempt, 60)


def use_key(node, key, address, token=""):
    body = [{"KV": {"Verb": "get", "Key": "large"}}, {"KV": {"Verb": "delete", "Key": "none"}}]
    headers = {"Idempotency-Key": str(key), "X-Forwarded-For": address}
    return put(node, "txn", body, headers=headers, token=token).status


def exhaust(nodes, token=""):
    put(nodes[0], "kv/large", bytes(180_000), token=token)
    statuses = (use_key(nodes[key % len(nodes)], key, GREEDY, token) for key in range(400))
    same(next((status for status in statuses if status != 200), 200), 429)


def bundle_with_finding(cluster):
    bundle = cluster.run("doctor --bundle -").stdout
    return "Idempotency keys are running short" in bundle and bundle


def test_address_is_refused_by_every_node_and_leader():
    def only_greedy_is_refused(step):
        for node in cluster.running():
            key = f"{step}-{node.name}"
            same([use_key(node, key, GREEDY), use_key(node, key, MODEST)], [429, 200], key)
            same([use_key(node, 0, GREEDY), use_key(node, key, GREEDY)], [200, 200], "the repeats")

    with Patient(3, FLAGS) as cluster:
        exhaust(cluster.nodes)
        only_greedy_is_refused("before")
        cluster.finds("idempotency-keys", "warning", evidence=f"{GREEDY} holds")
        cluster.wait_for_leader().kill()
        only_greedy_is_refused("after")


def test_token_is_refused_at_every_address():
    with Patient(1, [*FLAGS, "--acl=on"], RAFTKV_TOKEN=ROOT) as cluster:
        node = cluster.nodes[0]
        root = json.loads(put(node, "acl/bootstrap?insecure-peers", {"BootstrapSecret": ROOT}).body)
        other = json.loads(put(node, "acl/token", {"Policies": root["Policies"]}, token=ROOT).body)
        exhaust([node], ROOT)
        same([use_key(node, "new", MODEST, ROOT), use_key(node, "new", GREEDY, other["SecretID"])],
             [429, 200])
        cluster.finds("idempotency-keys", "warning", evidence=root["AccessorID"])
        check(ROOT not in json.dumps(cluster.examine()), "doctor shows the secret")
        bundle = wait_for("a bundle with the finding", lambda: bundle_with_finding(cluster), 60)
        check(root["AccessorID"] not in bundle, "the bundle names the token")


if __name__ == "__main__":
    run_cases(cases_in(globals()))
