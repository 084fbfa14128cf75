#!/usr/bin/env python3
"""The sizes and quotas of folders, and the room that keys leave for services."""
import base64
import collections
import concurrent.futures
import contextlib
import json
import os
import random
import re
import shlex
import subprocess
from collections.abc import Iterator
from typing import Any

from harness.cases import cases_in, check, run_cases, same
from harness.cluster import Cluster, Node
from harness.waiting import wait_for

OVERHEAD = 80


class User:
    def __init__(self, node: Node, token: str = "") -> None:
        self.node, self.token = node, token

    def run(self, line: str, status: int = 0) -> str:
        """Returns all that raftkv prints."""
        environment = dict(os.environ, RAFTKV_ADDR=self.node.client, RAFTKV_TOKEN=self.token)
        done = subprocess.run(["raftkv", *shlex.split(line)], env=environment, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=300)
        same(done.returncode, status, str(done))
        return done.stdout + done.stderr

    def send(self, method: str, path: str, body: Any = None, status: int = 200, **options: Any) -> Any:
        response = self.node.request(method, f"/v1/{path}", body, token=self.token, **options)
        same(response.status, status, f"{method} {path}: {response.body[:300]}")
        return response

    def get(self, path: str) -> Any:
        return json.loads(self.send("GET", path).body)

    def put(self, path: str, body: Any = None) -> Any:
        return json.loads(self.send("PUT", path, body).body or "null")

    def is_refused(self, method: str, path: str, body: Any = None, **options: Any) -> str:
        response = self.send(method, path, body, 413, **options)
        same((response.headers["X-Raftkv-Error"], response.headers["X-Raftkv-Outcome"]),
             ("quota-exceeded", "not-done"))
        return str(response.body.decode())

    def session(self) -> str:
        return str(self.put("session/create", {"Checks": [], "LockDelay": "0s"})["ID"])

    def grant(self, name: str, rules: str) -> "User":
        self.put("acl/policy", {"Name": name, "Rules": rules})
        return User(self.node, self.put("acl/token", {"Policies": [{"Name": name}]})["SecretID"])


@contextlib.contextmanager
def secured(*flags: str, count: int = 1) -> Iterator[tuple[Cluster, User]]:
    common = ["--acl", "on", "--busy-poll", "off", "--election-timeout", "2s"]
    with Cluster("raftkvd", count, [*common, *flags]) as cluster:
        cluster.wait_for_leader()
        node = min(cluster.nodes, key=Node.is_leader)
        admin = User(node, User(node).put("acl/bootstrap?insecure-peers")["SecretID"])
        wait_for("the history", lambda: admin.get("history/config")["Enabled"])
        yield cluster, admin


def setting(key: str, size: int) -> dict[str, Any]:
    return {"KV": {"Verb": "set", "Key": key, "Value": base64.b64encode(b"x" * size).decode()}}


def test_concurrent_writers_fill_nested_quotas_exactly() -> None:
    with secured(count=3) as (cluster, admin):
        admin.run("quota set teams/ --max-size 20000")
        admin.run("quota set teams/a/ --max-keys 30")

        def write(number: int) -> int:
            key = f"teams/{'a' if number < 150 else 'b'}/{number:04}"
            size = 200 - OVERHEAD - len(key)
            path, body = ("txn", [setting(key, size)]) if number % 2 else (f"kv/{key}", "x" * size)
            return int(cluster.nodes[number % 3].request("PUT", f"/v1/{path}", body,
                                                         token=admin.token).status)
        with concurrent.futures.ThreadPoolExecutor(24) as pool:
            same(collections.Counter(pool.map(write, range(150))), {200: 30, 413: 120})
            same(collections.Counter(pool.map(write, range(150, 300))), {200: 70, 413: 80})
        expected = [{"Prefix": "teams/", "MaxSize": 20000, "MaxKeys": 0, "Size": 20000, "Keys": 100},
                    {"Prefix": "teams/a/", "MaxSize": 0, "MaxKeys": 30, "Size": 6000, "Keys": 30}]
        for node in cluster.nodes:
            same(User(node, admin.token).get("quota"), expected)
        same(admin.get("du/teams")["Size"], 20000)
        check('"teams/a/": the folder has 30 of 30 keys' in admin.run("kv put teams/a/new 1", 1), "keys")
        check('"teams/": the folder has 19.5 KiB of 19.5 KiB' in admin.run("kv put teams/c 1", 1), "size")


def test_quotas_survive_snapshots_restarts_and_restores() -> None:
    with secured("--snapshot-entries", "20", "--trailing-entries", "0") as (cluster, admin):
        admin.put("kv/a/large", "x" * 5000)
        check("has reached its quota" in admin.run("quota set a/ --max-size 1KiB"), "no warning")
        for number in range(60):
            admin.put("kv/other", str(number))
        wait_for("a snapshot", lambda: re.search(rb"\nraftkv_raft_snapshot_index [2-9]\d\n",
                                                 admin.send("GET", "agent/metrics?format=prometheus").body))
        admin.node.stop()
        cluster.start()
        admin.is_refused("PUT", "kv/a/new")
        admin.run("snapshot save backup")
        admin.run("quota delete a/")
        admin.run("quota set b/ --max-keys 1")
        admin.run("kv delete a/large")
        admin.put("kv/a/new")
        check("the quota of b/ was removed" in admin.run("snapshot restore backup --yes"), "no notice")
        same([(quota["Prefix"], quota["Size"]) for quota in admin.get("quota")], [("a/", 5087)])
        admin.is_refused("PUT", "kv/a/new")
        admin.put("kv/a/large", "smaller")


def test_incident_may_exceed_the_quota_by_a_tenth() -> None:
    patch = {"Content-Type": "application/merge-patch+json"}
    with secured() as (_, admin):
        indexes = {size: admin.send("PUT", "kv/a/1", "x" * (size - OVERHEAD - 3)).headers["X-Consul-Index"]
                   for size in (1101, 1100, 1000)}
        admin.run("quota set a/ --max-size 1000")
        refusal = admin.run(f"kv revert a/ --recurse --to {indexes[1101]} --yes", 1)
        check("by more than a tenth" in refusal and "--batches" not in refusal, refusal)
        admin.run(f"kv revert a/ --recurse --to {indexes[1100]} --yes")
        admin.run("kv delete a/1")
        admin.run(f"kv revert a/ --recurse --batches --to {indexes[1101]} --yes", 1)
        admin.run(f"kv revert a/ --recurse --batches --to {indexes[1100]} --yes")

        admin.put("kv/b/app.yaml", "a: " + "x" * 907)
        admin.run("app set shop --layer b/app.yaml")
        admin.run("quota set b/ --max-size 1000")
        admin.is_refused("PATCH", "kv/b/app.yaml", {"b": 1}, headers=patch)
        admin.run("kv patch b/app.yaml b=1 --now")
        admin.run(f"kv patch b/app.yaml c={'x' * 100} --now", 1)
        admin.put("kv/c/mode", "x" * 900)
        admin.run("app set other --layer c/")
        admin.run("quota set c/ --max-size 1000")
        admin.run(f"kv put c/mode {'y' * 950}", 1)
        admin.run(f"kv put c/mode {'y' * 950} --now")


def test_refused_acquire_holds_no_lock() -> None:
    with secured() as (_, admin):
        session = admin.session()
        admin.put("kv/a/1")
        admin.run("quota set a/ --max-keys 1 --max-size 1000")
        admin.is_refused("PUT", f"kv/a/lock?acquire={session}&queue=5s", "x" * 2000)
        same(admin.get("locks"), [])
        same(admin.put(f"kv/a/lock?acquire={session}&queue=5s", "holder"), True)
        for query in ("", "&queue=5s"):
            admin.is_refused("PUT", f"kv/a/third?acquire={session}{query}")
        same(admin.put(f"kv/a/lock?release={session}", "x" * 1024), True)


def sizes_of(listing: list[dict[str, Any]], prefix: str, limit: int) -> dict[str, Any]:
    folders: dict[str, list[int]] = collections.defaultdict(list)
    for entry in listing:
        name, slash, _ = entry["Key"][len(prefix):].partition("/")
        size = OVERHEAD + len(entry["Key"]) + len(base64.b64decode(entry["Value"] or ""))
        folders[prefix + name + slash if slash else ""].append(size)
    direct = folders.pop("", [])
    ranked = sorted(folders, key=lambda name: (-sum(folders[name]), name))
    return {"Prefix": prefix, "Size": sum(map(sum, folders.values())) + sum(direct), "Keys": len(listing),
            "DirectSize": sum(direct), "DirectKeys": len(direct), "FoldersCount": len(folders),
            "Folders": [{"Prefix": name, "Size": sum(folders[name]), "Keys": len(folders[name])}
                        for name in ranked[:limit]]}


def test_du_sums_exactly_the_keys_that_the_token_can_list() -> None:
    dice = random.Random(1)

    def name() -> str:
        return dice.choice("abcdefg") + "".join(dice.choices("ab0//", k=dice.randrange(7)))
    with secured() as (_, admin):
        keys = sorted({name() for _ in range(4000)} | {f"many/{number}/k" for number in range(3000)})
        for start in range(0, len(keys), 500):
            admin.put("txn", [setting(key, dice.randrange(3)) for key in keys[start:start + 500]])
        admin.put("secret-prefix/b/a")
        users = [admin]
        for number in range(12):
            rules = {(dice.choice(["key", "key_prefix"]), dice.choice(keys[:-3000])[:dice.randrange(5)]):
                     dice.choice(["read", "read", "deny"]) for _ in range(20)}
            users.append(admin.grant(f"p{number}", "\n".join(
                f'{kind} "{key}" {{ policy = "{level}" }}' for (kind, key), level in rules.items())))
        for user in users:
            readable = user.get("kv/?recurse")
            for prefix, limit in ("", 100), ("", 3), ("a/", 2), ("b/", 100), ("many/", 10000), ("none/", 1):
                found = user.get(f"du/{prefix}?limit={limit}")
                check(not found.pop("Filtered") or user is not admin, "filtered")
                listing = [entry for entry in readable if entry["Key"].startswith(prefix)]
                same(found, sizes_of(listing, prefix, limit), prefix)
        same(admin.run("kv du many --limit 1").splitlines()[2].split("\t")[1:],
             ["2999", "(2999 more folders)"])


def test_token_sees_only_the_quotas_of_its_folders() -> None:
    with secured() as (_, admin):
        for folder in "teams/", "teams/a/", "teams/hidden/":
            admin.put(f"kv/{folder}key")
            admin.put(f"quota/{folder}", {"MaxKeys": 5})
        team = admin.grant("team", 'key_prefix "teams/a/" { policy = "write" }\n'
                                   'agent_prefix "" { policy = "read" }')
        same(team.run("quota list").splitlines()[1:],
             ["teams/\t-\tnone\t-\t5\t-", "teams/a/\t91 B\tnone\t1\t5\t20%"])
        metrics = team.node.request("GET", "/metrics", token=team.token).body.decode()
        same([line for line in metrics.splitlines() if line.startswith("raftkv_folder")],
             ['raftkv_folder_bytes{prefix="teams/a/"} 91', 'raftkv_folder_keys{prefix="teams/a/"} 1',
              'raftkv_folder_limit_keys{prefix="teams/a/"} 5'])
        team.send("PUT", "quota/teams/a/", {"MaxKeys": 50}, 403)
        team.send("DELETE", "quota/teams/a/", status=403)
        same(User(admin.node).get("quota"), [])
        same(len(admin.grant("monitor", 'operator = "read"').get("quota")), 3)


def test_doctor_warns_at_80_percent() -> None:
    with secured() as (_, admin):
        def evidence() -> list[str]:
            return [finding["evidence"] for finding in admin.get("status/findings")["findings"]
                    if finding["kind"] == "quota-filling"]
        admin.put("quota/a/", {"MaxSize": 10240})
        admin.put("quota/b/", {"MaxKeys": 5})
        admin.put("txn", [setting("a/1", 8191 - OVERHEAD - 3), *(setting(f"b/{n}", 0) for n in range(3))])
        same(evidence(), [])
        admin.put("txn", [setting("a/1", 8192 - OVERHEAD - 3), setting("b/3", 0)])
        same(evidence(), ["a/ has 8.0 KiB of 10.0 KiB (80%)", "b/ has 4 of 5 keys (80%)"])
        check("most of its quota: b/ has 4 of 5 keys" in admin.run("doctor", 1), "doctor")


def test_input_is_completed_or_refused() -> None:
    with secured() as (_, admin):
        admin.run("quota set /team --max-keys 1")
        admin.run("quota set team --max-size 1MiB")
        same([(it["Prefix"], it["MaxSize"], it["MaxKeys"]) for it in admin.get("quota")],
             [("team/", 1 << 20, 1)])
        admin.put("txn", [setting("team2/a", 0), setting("team2/b", 0)])
        for line, status, cause in (("set a/", 2, "--max-size"), ("set a/ --max-size lots", 2, "a size"),
                                    ("set a/ --max-size 0", 1, "above 0"), ("set a/ --max-keys -1", 2, "-1"),
                                    ("set / --max-keys 1", 1, "needs a folder"),
                                    ("set 'a/*' --max-keys 1", 1, "pattern"),
                                    (f"set {'a' * 128} --max-keys 1", 1, "128 bytes"),
                                    ("delete other/", 1, "no quota")):
            check(cause in admin.run(f"quota {line}", status), line)
        for body in ({}, {"MaxSize": "1MiB"}, {"MaxKeys": -1}, {"MaxKeys": 1.5}, {"MaxSize": 1 << 53},
                     {"MaxKeys": 1, "MaxSice": 1}, [], "{"):
            admin.send("PUT", "quota/a/", body, 400)
        for limit in "0", "10001", "many":
            admin.send("GET", f"du/?limit={limit}", status=400)
        same(admin.run("kv du /team2"),
             "SIZE\tKEYS\tFOLDER\n174 B\t2\t(not in a subfolder)\n174 B\t2\t(total)\n")
        admin.run("quota delete team")
        same(admin.get("quota"), [])


def test_keys_leave_room_for_services_sessions_and_tokens() -> None:
    with secured("--max-state-size", "4MiB") as (_, admin):
        def accepts(path: str, body: Any) -> bool:
            return bool(admin.node.request("PUT", f"/v1/{path}", body, token=admin.token).status == 200)
        numbers, session = iter(range(100000)), admin.session()
        admin.put("kv/teams/small/1", "x" * 100_000)
        for size in 500_000, 0:
            while accepts(f"kv/teams/large/{next(numbers)}", "x" * size):
                pass
        for size in 1024, 0:  # the keys of locks have a reserve too
            while accepts(f"kv/teams/large/{next(numbers)}?acquire={session}", "x" * size):
                pass
        for number in range(20):
            admin.put("agent/service/register", {"Name": f"web{number}", "Check": {"TTL": "1h"}})
            admin.session()
        admin.grant("late", 'key_prefix "" { policy = "read" }')
        admin.run("quota set teams/large/ --max-size 1MiB")
        check("the largest folders are teams/large/ (4." in admin.run("doctor", 1), "doctor")
        padded = {"Meta": {f"m{number}": "x" * 500 for number in range(10)}}
        count = next(n for n in range(100)
                     if not accepts("agent/service/register", {"Name": f"s{n}", **padded}))
        check(5 < count < 20, f"the reserve of 256 KiB took {count} large instances")


run_cases(cases_in(globals()))
