#!/usr/bin/env python3
"""A restore shows what it would destroy and asks at a terminal, and an export warns about a prefix that
matches too much."""
import base64
import contextlib
import json
import os
import pty
import random
import subprocess
from pathlib import Path
from typing import Any

from harness.cases import cases_in, run_cases, same
from harness.cluster import Cluster, Node
from harness.waiting import wait_for
from restore_names_removed_protections import STABLE_LEADER, Operator, new_key


def preview(operator: Operator, words: str, status: int = 0) -> Any:
    return json.loads(operator.run(f"snapshot restore {words} --dry-run --json", status=status).stdout)


def changes(plan: Any) -> dict[str, tuple[int, ...]]:
    """The numbers of removed, changed and added items of each kind that differs, except the key history."""
    return {kind: tuple(counts.values()) for kind, counts in plan["counts"].items()
            if any(counts.values()) and kind != "key history records"}


def stored(node: Node) -> dict[str, Any]:
    return {entry["Key"]: (entry["Value"], entry["Flags"]) for entry in node.json("/v1/kv/?recurse") or []}


def at_terminal(node: Node, words: str, typed: bytes, shows_errors: bool = True) -> tuple[int, str]:
    keyboard, terminal = pty.openpty()
    os.write(keyboard, typed)
    done = subprocess.run(["raftkv", "snapshot", "restore", *words.split(), "--addr", node.client],
                          stdin=terminal, stdout=subprocess.DEVNULL,
                          stderr=terminal if shows_errors else subprocess.DEVNULL, timeout=120)
    os.close(terminal)
    shown = b""
    with contextlib.suppress(OSError):  # the end of a terminal's output is an error
        while chunk := os.read(keyboard, 4096):
            shown += chunk
    os.close(keyboard)
    return done.returncode, shown.decode().replace("\r\n", "\n")


def test_dry_run_predicts_the_keys() -> None:
    rng = random.Random(63)

    def scramble() -> None:
        for _ in range(3):
            keys = [f"{rng.choice(['a', 'a/', 'é'])}{number}" for number in rng.sample(range(30), 30)]
            steps = [{"KV": {"Verb": rng.choice(["set", "set", "delete"]), "Key": key,
                             "Value": base64.b64encode(rng.choice([b"", b"x" * 9000])).decode(),
                             "Flags": rng.randrange(2)}} for key in keys]
            same(node.request("PUT", "/v1/txn", json.dumps(steps)).status, 200)

    with Cluster("raftkvd", 1) as cluster:
        node, = cluster.nodes
        operator = Operator(node)
        for _ in range(4):
            saved = stored(node)
            operator.run("snapshot save keys.rkb")
            scramble()
            now = stored(node)
            same(preview(operator, "keys.rkb")["keys"], {
                "removed": sorted(now.keys() - saved.keys()), "added": sorted(saved.keys() - now.keys()),
                "changed": sorted(key for key in now.keys() & saved.keys() if now[key] != saved[key])})
            same(stored(node), now)
            operator.run("snapshot restore keys.rkb")
            same(changes(preview(operator, "keys.rkb")), {})
            scramble()


def test_other_data_and_the_token_are_predicted() -> None:
    with Cluster("raftkvd", 1, ["--acl", "on"]) as cluster:
        node, = cluster.nodes
        operator = Operator(node)
        run = operator.run
        root = run("acl bootstrap --insecure-peers").stdout.strip()
        anonymous, newcomer = Operator(node), Operator(node)
        operator.flags += ["--token", root]

        def populate(name: str) -> None:
            run(f"kv put {name}.yaml -", "a: 1")
            run(f"kv put {name}/password hunter2 --ttl 1h")
            run(f"app set {name} --layer {name}.yaml")
            run(f"schema set {name}-typed/ any.json")
            run(f"secret add {name}/ --yes")
            run(f"acl policy create {name} -", 'key_prefix "" { policy = "write" }')
            run(f"acl role create {name} --policy {name}")
            for path, body in (("session/create", {"TTL": "1h", "Checks": []}),
                               ("query", {"Name": name, "Service": {"Service": name}}),
                               ("catalog/register", {"Node": name, "Address": "127.0.0.9",
                                                     "Check": {"Name": name}, "Service": {"Service": name}})):
                method = "POST" if path == "query" else "PUT"
                same(node.request(method, f"/v1/{path}?token={root}", json.dumps(body)).status, 200)
            wait_for("a version", lambda: node.json(f"/v1/app/{name}?token={root}"))

        Path("any.json").write_text("{}")
        populate("old")
        run("snapshot save all.rkb")
        populate("new")
        run("kv put old/password hunter3 --ttl 1h")
        secret = operator.create("acl token create --policy global-management", "SecretID")
        newcomer.flags += ["--token", secret]
        data = {"keys": (2, 1, 0)} | dict.fromkeys(
            ["key TTLs", "sessions", "catalog nodes", "service instances", "health checks",
             "prepared queries", "schemas", "apps", "app versions"], (1, 0, 0))
        acls = dict.fromkeys(["ACL tokens", "ACL policies", "ACL roles"], (1, 0, 0))
        for caller, words, token, expected in ((operator, "--no-keep-tokens", "in-backup", data | acls),
                                               (newcomer, "--no-keep-tokens", "lost", data | acls),
                                               (newcomer, "", "kept", data)):
            plan = preview(caller, f"all.rkb {words}")
            same((plan["token"], changes(plan)), (token, expected))
        text = newcomer.run("snapshot restore all.rkb --no-keep-tokens --dry-run").stdout
        assert "  old/password\n" in text and "NOT survive" in text and "hunter" not in text, text

        denied = preview(anonymous, "all.rkb --no-keep-tokens", 3)
        same((denied["token"], "counts" in denied), ("none", False))
        assert "permission denied" in denied["error"], denied

        newcomer.run("snapshot restore all.rkb --no-keep-tokens")
        newcomer.run("kv get old.yaml", status=1)
        same(changes(preview(operator, "all.rkb --no-keep-tokens")), {})


def test_restore_asks_at_a_terminal() -> None:
    with Cluster("raftkvd", 1) as staging:
        Operator(staging.nodes[0]).run("snapshot save staging.rkb")
    with Cluster("raftkvd", 1) as cluster:
        node, = cluster.nodes
        for words, typed, status in (("", b"no\n", 1), ("", b"\x04", 1), ("", b"yes\n", 0),
                                     ("--yes", b"no\n", 0)):
            for number in range(12):
                same(node.request("PUT", f"/v1/kv/orders/{number}", "x").status, 200)
            result, text = at_terminal(node, f"staging.rkb {words}", typed)
            same((result, len(stored(node))), (status, 12 if status else 0))
            for part in " ago, ", "DIFFERENT cluster", "  orders/0\n", "and 2 more", "[y/N]":
                same(part in text, not words, text)
        same(node.request("PUT", "/v1/kv/orders/0", "x").status, 200)
        same((at_terminal(node, "staging.rkb", b"no\n", shows_errors=False)[0], len(stored(node))), (1, 1))


def test_dry_run_without_a_node_prints_its_error_as_json() -> None:
    with Cluster("raftkvd", 1) as cluster:
        operator = Operator(cluster.nodes[0])
        operator.run("snapshot save alone.rkb")
        cluster.nodes[0].stop()
        plan = preview(operator, "alone.rkb --timeout 1s", 3)
        same((plan["target_cluster_id"], "error" in plan, "counts" in plan), ("", True, False))


def test_unknown_changes_are_not_reported_as_none() -> None:
    def is_unknown(words: str, cause: str) -> None:
        text = operator.run(f"snapshot restore {words} --dry-run", status=3).stdout
        assert "UNKNOWN" in text and cause in text and "REMOVED" not in text, text

    with Cluster("raftkvd", 2, STABLE_LEADER) as cluster:
        operator = Operator(cluster.nodes[0])
        operator.run("snapshot save plain.rkb")
        cluster.nodes[1].kill()
        is_unknown("plain.rkb", "cannot read the cluster's data")
    with Cluster("raftkvd", 1, new_key("k.keys")) as cluster:
        operator = Operator(cluster.nodes[0])
        operator.run("snapshot save sealed.rkb")
        operator.run("kv put a b")
        is_unknown("plain.rkb", "the cluster's data is encrypted")
        is_unknown("sealed.rkb", "the backup is encrypted")
        same(preview(operator, "sealed.rkb --no-keep-tokens", 3)["token"], "unknown")
        same(changes(preview(operator, "sealed.rkb --encryption-key-file k.keys")), {"keys": (1, 0, 0)})


def test_export_refuses_siblings_and_warns_about_nothing() -> None:
    with Cluster("raftkvd", 1) as cluster:
        node, = cluster.nodes
        operator = Operator(node)
        for key in "shop", "shop/a", "shop-legacy/a", "shop-legacy/b/c", "shopping", "store/a":
            same(node.request("PUT", f"/v1/kv/{key}", "x").status, 200)
        operator.run("snapshot save shop.rkb")
        for source in "", "--from-snapshot shop.rkb":
            for words, warning in (("shop", "shop-legacy/a: the name also matches"),
                                   ("/shop-l", "shop-legacy/a: the name also matches"), ("shop --prefix", ""),
                                   ("shop/", ""), ("store", ""), ("shopping", ""), ("", ""),
                                   ("shoe/", "is empty"), ("shoe --dir shoe", "is empty")):
                text = operator.run(f"kv export {words} {source}", status=int("legacy" in warning)).stderr
                assert warning in text and bool(text) == bool(warning), (words, source, text)


if __name__ == "__main__":
    run_cases(cases_in(globals()))
