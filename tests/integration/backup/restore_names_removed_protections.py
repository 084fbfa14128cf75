#!/usr/bin/env python3
"""Restores across encryption keys, and the warnings about the protections that a restore removes."""
import contextlib
import http.client
import json
import random
import subprocess
from pathlib import Path

from harness.cases import cases_in, run_cases, same
from harness.cluster import Cluster, Node
from harness.waiting import wait_for

VALUE = random.Random(1).randbytes(300000)  # several blocks, which compression leaves recognizable
STABLE_LEADER = ["--election-timeout", "2s"]  # an election interrupts a restore
WITHOUT_TLS = "the node lacks the backup's key, so the backup is sent decrypted, without TLS"


class Operator:
    def __init__(self, node: Node) -> None:
        self.flags = ["--addr", node.client]

    def run(self, line: str, stdin: str = "", status: int = 0) -> subprocess.CompletedProcess[str]:
        done = subprocess.run(["raftkv", *line.split(), *self.flags], input=stdin, capture_output=True,
                              text=True, timeout=120)
        assert done.returncode == status, done
        return done

    def create(self, line: str, field: str) -> str:
        return str(json.loads(self.run(f"{line} --json").stdout)[field])

    def restore(self, words: str) -> list[str]:
        lines = self.run(f"snapshot restore {words}").stderr.splitlines()
        return sorted(line.partition("warning: ")[2] for line in lines if "warning: " in line)


def new_key(name: str) -> list[str]:
    subprocess.run(["raftkv", "encryption", "init", name], check=True, capture_output=True)
    return ["--encryption-key-file", name]


def has_value(data: bytes) -> bool:
    return any(VALUE[i:i + 16] in data for i in range(0, len(VALUE), 10000))


def stores_plaintext(node: Node) -> bool:
    same(node.request("GET", "/v1/kv/large?raw").body == VALUE, True)
    node.kill()
    return any(has_value(path.read_bytes()) for path in Path(node.data_dir).rglob("*")
               if path.is_file() and path.name != "ballast")


def test_backup_and_key_file_restore_into_any_cluster() -> None:
    for form in "raftkv", "consul":
        words = f"{form}.rkb --encryption-key-file {form}.keys"
        with Cluster("raftkvd", 1, [*new_key(f"{form}.keys"), "--backup-format", form]) as cluster:
            operator = Operator(cluster.nodes[0])
            same(cluster.nodes[0].request("PUT", "/v1/kv/large", VALUE).status, 200)
            operator.run(f"snapshot save {form}.rkb")
            same(operator.restore(words), [])
        with Cluster("raftkvd", 1, new_key(f"other-{form}.keys")) as cluster:
            operator = Operator(cluster.nodes[0])
            assert "--encryption-key-file" in operator.run(f"snapshot restore {form}.rkb", status=1).stderr
            same(operator.restore(words), [WITHOUT_TLS])
            assert not stores_plaintext(cluster.nodes[0])
    with Cluster("raftkvd", 1) as cluster:
        same(Operator(cluster.nodes[0]).restore(words),
             ["the backup was encrypted, but member n1 stores its data in plaintext", WITHOUT_TLS])
        assert stores_plaintext(cluster.nodes[0])


def test_piped_backup_is_not_spooled_in_plaintext() -> None:
    with Cluster("raftkvd", 1) as cluster:
        node, = cluster.nodes
        same(node.request("PUT", "/v1/kv/large", VALUE).status, 200)
        backup = node.request("GET", "/v1/snapshot").body
        assert has_value(backup)
        with subprocess.Popen(["raftkv", "snapshot", "restore", "-", "--addr", node.client],
                              stdin=subprocess.PIPE, stdout=subprocess.DEVNULL) as process:
            def spools() -> list[bytes]:
                return [path.read_bytes() for path in Path(f"/proc/{process.pid}/fd").iterdir()
                        if int(path.name) > 2 and path.is_file() and path.stat().st_size > 100000]

            assert process.stdin is not None
            process.stdin.write(backup)
            assert not any(map(has_value, wait_for("the spool", spools, ignore=OSError)))
        same(process.returncode, 0)


def test_removed_protections_are_named() -> None:
    with Cluster("raftkvd", 3, ["--acl", "on", *STABLE_LEADER]) as cluster:
        follower = next(node for node in cluster.nodes if not node.is_leader())
        operator = Operator(follower)
        run = operator.run
        operator.flags += ["--token", run("acl bootstrap --insecure-peers").stdout.strip()]
        Path("any.json").write_text("{}")
        for name in "kept", "changed":
            run(f"kv put {name}.yaml -", "a: 1")
            run(f"app set {name} --layer {name}.yaml --steps 1,100%")
            run(f"schema set {name}/ any.json")
            run(f"acl policy create {name} -", 'key_prefix "" { policy = "write" }')
        run("secret add kept/ --yes")
        run("app set plain --layer kept.yaml")
        run("acl role create team --policy kept")
        revoked, narrowed = (operator.create("acl token create --policy kept", "AccessorID") for _ in "ab")
        run("snapshot save before.rkb")
        same(operator.restore("before.rkb"), [])

        run(f"acl token delete {revoked}")
        run(f"acl token update {narrowed} --policy changed")
        run("acl token create --policy kept")
        run("acl role delete team")
        run("acl policy update changed -", 'key_prefix "" { policy = "read" }')
        run("acl policy update kept --description harmless")
        run("secret add a/ --yes")
        run("secret add b/ --yes")
        run("schema set new/ any.json")
        run("schema set changed/ -", '{"type": "object"}')
        run("history configure --exclude a/ --yes")
        run("app set changed --bake 1h")
        run("app set plain --layer kept.yaml --layer changed.yaml --steps 1,100% --schema any.json")
        same(operator.restore("before.rkb"), [
            "the guard of layer changed.yaml in app plain was removed",
            "the history's exclusion of a/ was removed",
            "the rollout policy of app changed was replaced", "the rollout policy of app plain was removed",
            "the schema of app plain was removed", "the schema of changed/ was replaced",
            "the schema of new/ was removed"])
        same(operator.restore("before.rkb --no-keep-tokens"), sorted([
            "the ACL policy changed was replaced", "the role team was added",
            f"the token with accessor {revoked} has become valid",
            f"the token with accessor {narrowed} has other permissions"]))
        wait_for("the log line", lambda: "role team was added" in follower.log())

    with Cluster("raftkvd", 1, ["--acl", "off"]) as cluster:
        operator = Operator(cluster.nodes[0])
        same(operator.restore("before.rkb --keep-tokens"),
             ["any ACLs in the backup were dropped, and the cluster has none of its own"])
        same(operator.restore("before.rkb --yes"),
             ["the ACLs are not enforced, because this node has acl = off"])


def test_lost_hold_and_history_are_named() -> None:
    with Cluster("raftkvd", 1) as cluster:
        operator = Operator(cluster.nodes[0])
        operator.run("history disable --yes")
        operator.run("app set shop --optional-layer shop.yaml")
        for number in 1, 2:
            operator.run("kv put shop.yaml -", f"a: {number}")
            operator.run("app get shop")
        operator.run("snapshot save released.rkb")
        operator.run("history enable")
        operator.run("app rollback shop --yes")
        operator.run("app get shop")
        same(operator.restore("released.rkb"),
             ["the hold on settings of app shop was removed", "the key history was disabled"])


def test_revived_ways_to_get_a_token_are_named() -> None:
    with Cluster("raftkvd", 1, ["--acl", "on"]) as cluster:
        node, = cluster.nodes
        operator = Operator(node)
        token = operator.run("acl bootstrap --insecure-peers").stdout.strip()
        operator.flags += ["--token", token]

        def configure(method: str, issuer: str) -> None:
            body = {"Type": "jwt", "Config": {"JWKSURL": f"http://{node.client}/", "BoundIssuer": issuer}}
            same(node.request("PUT", f"/v1/acl/auth-method/{method}", body, token=token).status, 200)

        for name in "kept", "changed", "deleted":
            configure(name, "old")
        rule = operator.create("acl binding-rule create deleted service web", "ID")
        node.request("PUT", "/v1/acl/config", {"ReadableSecrets": True}, token=token)
        operator.run("snapshot save methods.rkb")
        configure("kept", "old")
        configure("changed", "new")
        operator.run("acl auth-method delete deleted")
        node.request("PUT", "/v1/acl/config", {"ReadableSecrets": False}, token=token)
        same(operator.restore("methods.rkb --no-keep-tokens"), [
            "ReadableSecrets was turned on", "the auth method changed was replaced",
            "the auth method deleted was added", f"the binding rule {rule} was added"])


def test_lagging_follower_names_the_newest_protections() -> None:
    with Cluster("raftkvd", 3, ["--acl", "off", *STABLE_LEADER]) as cluster:
        leader = cluster.wait_for_leader()
        follower = next(node for node in cluster.nodes if node is not leader)
        backup = leader.request("GET", "/v1/snapshot").body
        Operator(leader).run("schema set a/ -", "{}")
        follower.pause()
        Operator(leader).run("schema set b/ -", "{}")
        with contextlib.closing(http.client.HTTPConnection(follower.client, timeout=120)) as connection:
            connection.request("PUT", "/v1/snapshot/restore", backup)
            follower.resume()
            same(json.load(connection.getresponse())["Warnings"],
                 ["the schema of a/ was removed", "the schema of b/ was removed"])


def test_only_the_first_warnings_are_logged() -> None:
    with Cluster("raftkvd", 1) as cluster:
        node, = cluster.nodes
        operator = Operator(node)
        operator.run("snapshot save empty.rkb")
        layers = [{"Name": f"{i}.yaml", "Optional": True} for i in range(32)]
        for i in range(4):
            response = node.request("PUT", f"/v1/apps/definition/a{i}", {"Layers": layers})
            assert response.status == 200, response
        same(len(operator.restore("empty.rkb")), 4 * 32)
        node.stop()
        same(node.log().count("event=protection_removed"), 100)


if __name__ == "__main__":
    run_cases(cases_in(globals()))
