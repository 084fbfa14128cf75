#!/usr/bin/env python3
"""What a restore keeps, what its undo brings back, and when it refuses to begin."""
import contextlib
import json
import os
import random
import re
import socket
import subprocess
import threading
import time
import unittest
from pathlib import Path

from harness.cases import cases_in, check, run_cases, same, setting
from harness.cluster import Cluster
from harness.waiting import wait_for, wait_for_value

STABLE_LEADER = ["--election-timeout", "2s"]  # an election interrupts a restore
ACL = ["--acl", "on"]
SERVICES = "web", "db"


class Operator:
    def __init__(self, node):
        self.node, self.token = node, None

    def bootstrap(self):
        self.token = self.put("acl/bootstrap?insecure-peers")["SecretID"]
        return self.token

    def send(self, method, path, body=None, **options):
        return self.node.request(method, f"/v1/{path}", body, **{"token": self.token, **options})

    def put(self, path, body=None, method="PUT"):
        response = self.send(method, path, body)
        check(response.status == 200, f"{path}: {response}")
        return json.loads(response.body or "null")

    def get(self, path):
        response = self.send("GET", path)
        check(response.status in (200, 404), f"{path}: {response}")
        return json.loads(response.body) if response.status == 200 else []

    def run(self, line, status=0):
        flags = ["--addr", self.node.client, *(["--token", self.token] if self.token else [])]
        done = subprocess.run(["raftkv", *line.split(), *flags], input="", capture_output=True, text=True,
                              timeout=120)
        check(done.returncode == status, done)
        return done.stdout + done.stderr

    def restore(self, words):
        """Returns the file that undoes it."""
        return re.search(r"restore (\S+) from node", self.run(f"snapshot restore {words}"))[1]

    def restart(self, *flags):
        self.node.stop()
        self.node.flags += flags
        self.node.start()
        wait_for("the node", self.node.is_ready)

    def register(self, name, host="h1", **more):
        self.put(f"agent/service/register?node={host}", {"Name": name, **more})

    def names(self):
        return sorted(set(self.get("catalog/services")) - {"consul"})

    def offers(self):
        return [name for name in self.names() if self.get(f"health/service/{name}?passing")]

    def is_valid(self, token):
        return self.send("GET", "acl/token/self", token=token).status == 200

    def session(self, **fields):
        return self.put("session/create", {"LockDelay": "1ms", **fields})["ID"]


def follower_of(cluster):
    leader = cluster.wait_for_leader()
    return next(node for node in cluster.nodes if node is not leader)


class Model:
    """Changes everything at random. Each part of the state must come from the backup or stay, as a whole."""

    def __init__(self, operator, seed):
        self.operator, self.random = operator, random.Random(seed)

    def step(self):
        choose, send = self.random.choice, self.operator.send
        name, number, host = choose(SERVICES), choose("12"), f"?node={choose(['h1', 'h2', 'h3'])}"
        ident, external = f"{name}{number}", choose(["x1", "x2"])
        checks = choose([[], [{"CheckID": f"c{ident}", "TTL": "1h", "Status": "passing"}]])
        drain = f"&enable={choose(['true', 'false'])}"
        tokens = [it["AccessorID"] for it in self.operator.get("acl/tokens") if it["Description"] == "model"]
        registration = ("PUT", f"agent/service/register{host}&replace-existing-checks",
                        {"Name": name, "ID": ident, "Port": self.random.randrange(1, 9999), "Checks": checks})
        send(*choose([
            registration, registration, registration,
            ("PUT", f"agent/service/deregister/{ident}{host}"),
            ("PUT", f"agent/check/{choose(['pass', 'fail'])}/c{ident}{host}"),
            ("PUT", f"agent/check/register{host}", {"Name": "disk", "TTL": "1h"}),
            ("PUT", f"agent/check/deregister/disk{host}"),
            ("PUT", f"agent/service/maintenance/{ident}{host}{drain}"),
            ("PUT", f"agent/maintenance{host}{drain}"),
            ("PUT", "catalog/register", {"Node": external, "Address": "192.0.2.1",
                                         "Service": {"Service": "external", "ID": ident}}),
            ("PUT", "catalog/deregister", {"Node": external, "ServiceID": ident}),
            ("PUT", f"kv/{ident}", str(self.random.random())),
            ("DELETE", f"kv/{ident}"),
            ("PUT", "acl/token", {"Description": "model"}),
            ("DELETE", f"acl/token/{choose(tokens or ['none'])}"),
        ]))

    def state(self):
        get = self.operator.get

        def instances(name):
            return sorted((it["Node"]["Node"], it["Service"]["ID"], it["Service"]["Port"],
                           sorted((one["CheckID"], one["Status"]) for one in it["Checks"]))
                          for it in get(f"health/service/{name}"))

        hosts = [it["Node"] for it in get("catalog/nodes") if it["Node"].startswith("h")]
        return {"data": ([(it["Key"], it["Value"]) for it in get("kv/?recurse")], instances("external")),
                "tokens": sorted(it["AccessorID"] for it in get("acl/tokens")),
                "services": ([instances(name) for name in SERVICES],
                             [sorted(one["CheckID"] for one in get(f"health/node/{it}")) for it in hosts],
                             hosts)}

    def steps(self):
        for _ in range(self.random.randrange(5, 40)):
            self.step()
        return self.state()

    def round(self):
        saved = self.steps()
        self.operator.run("snapshot save model.rkb")
        before = self.steps()
        replaced = ["data", *(part for part in ("tokens", "services") if self.random.random() < 0.3)]
        undo = self.operator.restore("model.rkb " + " ".join(f"--no-keep-{part}" for part in replaced[1:]))
        same(self.state(), {**before, **{part: saved[part] for part in replaced}}, f"restore of {replaced}")
        if self.random.random() < 0.5:
            later = self.steps()
            self.operator.restore(undo)
            same(self.state(), {**later, **{part: before[part] for part in replaced}}, f"undo of {replaced}")


def test_random_restores_and_undos_replace_only_their_parts() -> None:
    flags = [*ACL, "--snapshot-entries", "100", *STABLE_LEADER]
    with Cluster("raftkvd", 3, flags) as cluster:
        operator = Operator(follower_of(cluster))
        operator.bootstrap()
        model = Model(operator, int(setting("SEED", 1)))
        for _ in range(int(setting("ROUNDS", 10))):
            model.round()
        expected = model.state()
        for node in cluster.nodes:  # the indexes that a start rebuilds must give the same lookups
            operator.node = node
            operator.restart()
            same(model.state(), expected, node.name)
            check("differs" not in node.log(), node.log())


def test_drains_outlast_a_restore() -> None:
    with Cluster("raftkvd", 1) as cluster:
        operator = Operator(cluster.nodes[0])
        for name in "lifted", "whole", "absent":
            operator.register(name)
        operator.run("service maintenance --all lifted on")
        operator.run("snapshot save drains.rkb")
        operator.run("service maintenance --all lifted off")
        operator.run("service maintenance --all whole on")
        operator.put("agent/service/maintenance/absent?node=h1&enable=true&keep")
        operator.put("agent/service/deregister/absent?node=h1")
        operator.restore("drains.rkb")
        operator.register("absent")
        same(operator.offers(), ["lifted"])


def test_kept_instances_keep_their_indexes_and_their_deadlines() -> None:
    with Cluster("raftkvd", 1) as cluster, socket.socket() as program:
        program.bind(("127.0.0.1", 0))
        operator = Operator(cluster.nodes[0])
        operator.register("steady", Check={"TTL": "1h", "Status": "passing"})
        operator.run("snapshot save timers.rkb")
        operator.register("silent", Check={"TTL": "3s", "Status": "passing"})
        target = f"127.0.0.1:{program.getsockname()[1]}"
        operator.register("probed", Check={"TCP": target, "Interval": "1s"})
        operator.register("drained")
        operator.run("service maintenance drained on --for 3s --node h1")
        before = operator.get("health/service/steady")
        operator.restore("timers.rkb")
        same(operator.get("health/service/steady"), before)
        program.listen(128)
        wait_for_value("the offers", operator.offers, ["drained", "probed", "steady"])


def test_kept_failures_keep_their_time() -> None:
    with Cluster("raftkvd", 1) as cluster:
        operator = Operator(cluster.nodes[0])

        def times():
            return [it.get("FailingSince") for it in operator.get("health/service/web?expanded")]

        operator.register("web", "h1", Check={"TTL": "1h"})
        operator.run("snapshot save failing.rkb")
        operator.register("web", "h2", Check={"TTL": "1h"})
        operator.register("web", "h3")
        operator.put("agent/check/register?node=h3", {"Name": "disk", "TTL": "1h"})
        before = times()
        check(len(before) == 3 and all(before), before)
        operator.restore("failing.rkb")
        same(times(), before)


def test_node_with_both_kinds_of_instances_loses_neither() -> None:
    with Cluster("raftkvd", 1) as cluster:
        operator = Operator(cluster.nodes[0])

        def define(host, **more):
            operator.put("catalog/register", {"Node": host, "Address": "127.0.0.1", **more})

        for host in "started", "stopped", "gone":
            define(host, Service={"Service": f"{host}-data"})
        for host in "stopped", "gone":
            operator.register(host, host, Check={"TTL": "1h"})
        operator.register("redefined", "redefined")
        operator.run("snapshot save mixed.rkb")
        operator.register("started", "started", Check={"TTL": "1h"})
        operator.put("catalog/deregister", {"Node": "started", "ServiceID": "started-data"})
        operator.put("agent/service/deregister/stopped?node=stopped")
        operator.put("catalog/deregister", {"Node": "gone"})
        define("redefined", NodeMeta={"rack": "a"})
        operator.restore("mixed.rkb")
        same(operator.names(), ["gone-data", "redefined", "started", "started-data", "stopped-data"])


def test_restored_session_ends_with_its_host_or_check() -> None:
    with Cluster("raftkvd", 1) as cluster:
        operator = Operator(cluster.nodes[0])
        for host in "running", "failed", "unchecked", "gone", "outlived":
            operator.register("web", host, Check={"CheckID": "c", "TTL": "1h", "Status": "passing"})
            holder = operator.session(Node=host, Checks=[] if host in ("gone", "outlived") else ["c"])
            same(operator.put(f"kv/{host}?acquire={holder}"), True)
        operator.run("snapshot save sessions.rkb")
        fence = operator.get("kv/running")[0]["ModifyIndex"]
        operator.put("agent/check/fail/c?node=failed")
        operator.put("agent/check/deregister/c?node=unchecked")
        operator.put("catalog/deregister", {"Node": "gone"})
        operator.put("agent/service/deregister/web?node=outlived")
        operator.restore("sessions.rkb")
        wait_for("the sessions to end", lambda: len(operator.get("session/list")) <= 2)
        same([it["Key"] for it in operator.get("kv/?recurse") if "Session" in it], ["outlived", "running"])
        check(operator.get("kv/running")[0]["ModifyIndex"] > fence, "the fencing token fell")
        operator.put("agent/check/fail/c?node=running")
        check("Session" not in operator.get("kv/running")[0], "the session no longer follows its check")


def test_secret_prefixes_of_both_states_apply() -> None:
    with Cluster("raftkvd", 1, ACL) as cluster:
        operator = Operator(cluster.nodes[0])
        operator.bootstrap()
        operator.run("secret add old/ --yes")
        operator.run("snapshot save prefixes.rkb")
        for number, flag in enumerate(["", "--no-keep-tokens"]):
            operator.run("secret remove old/ --yes")
            operator.run(f"secret add new{number}/ --yes")
            operator.restore(f"prefixes.rkb {flag}")
            listed = operator.run("secret list")
            check("old/" in listed and f"new{number}/" in listed, listed)


def test_foreign_backup_needs_consent_and_its_undo_removes_its_tokens() -> None:
    with Cluster("raftkvd", 1, ACL) as cluster:
        operator = Operator(cluster.nodes[0])
        foreign = operator.bootstrap()
        operator.register("staging")
        operator.run("snapshot save staging.rkb")
    for has_acls in False, True:
        with Cluster("raftkvd", 1, ACL if has_acls else []) as cluster:
            operator = Operator(cluster.nodes[0])
            own = operator.bootstrap() if has_acls else None
            if has_acls:
                operator.put("kv/orders", "1")
            else:
                operator.register("production")
            before = operator.names(), operator.get("kv/?keys")
            check("--yes" in operator.run("snapshot restore staging.rkb", status=1), "no advice")
            undo = operator.restore("staging.rkb --yes")
            check(Path(undo).parent.samefile(operator.node.data_dir), undo)
            operator.token = foreign
            same(operator.names(), ["staging"])
            operator.restore(undo)
            operator.token = own
            same((operator.names(), operator.get("kv/?keys")), before)
            check(not operator.is_valid(foreign), "the other cluster's token has stayed")
    with Cluster("raftkvd", 1) as cluster:
        operator = Operator(cluster.nodes[0])
        operator.restore("staging.rkb")
        check(operator.is_valid(foreign), "an empty cluster did not take the tokens")


def test_undo_keeps_acls_that_were_bootstrapped_after_its_restore() -> None:
    with Cluster("raftkvd", 1) as cluster:
        operator = Operator(cluster.nodes[0])
        operator.run("snapshot save open.rkb")
        undo = operator.restore("open.rkb")
        operator.restart(*ACL)
        token = operator.bootstrap()
        operator.restore(undo)
        check(operator.is_valid(token), "the cluster is open again")


@contextlib.contextmanager
def writing(operator):
    """Yields the keys whose writes were acknowledged."""
    acknowledged, is_done = set(), threading.Event()

    def write():
        while not is_done.is_set():
            key = f"w/{time.monotonic_ns()}"
            if operator.send("PUT", f"kv/{key}").status == 200:
                acknowledged.add(key)

    writer = threading.Thread(target=write)
    writer.start()
    try:
        wait_for("a write", lambda: acknowledged)
        yield acknowledged
    finally:
        is_done.set()
        writer.join()


def test_undo_needs_little_more_than_its_size_and_is_complete_or_stops_the_restore() -> None:
    Path("small").mkdir()
    if subprocess.run("mount -t tmpfs -o size=10m none small".split(), capture_output=True).returncode != 0:
        raise unittest.SkipTest("cannot mount a file system")
    try:
        with Cluster("raftkvd", 1, ["--backup-dir", "small"]) as cluster:
            operator = Operator(cluster.nodes[0])
            first, = wait_for("a backup", lambda: list(Path("small").glob("*.rkb")))
            for number in range(10):  # with their events, they fit once but not twice
                operator.put(f"kv/large{number}", os.urandom(400000))
            with writing(operator) as acknowledged:
                said = operator.run(f"snapshot restore {first}", status=1)
            check("No space left" in said and "before-restore" in said, said)
            check("event=undo_incomplete" in wait_for("the log", lambda: "event=failed" in operator.node.log()
                                                      and operator.node.log()), "the first file did not fit")
            same(acknowledged - set(operator.get("kv/w/?keys")), set())
            for file in Path("small").glob("before-restore*"):
                file.unlink()
            operator.restore(str(first))
    finally:
        subprocess.run(["umount", "small"], check=True)


def test_undo_has_every_write_that_the_restore_replaced() -> None:
    with Cluster("raftkvd", 3, STABLE_LEADER) as cluster:
        operator = Operator(follower_of(cluster))
        operator.run("snapshot save nothing.rkb")
        for number in range(10):  # the undo takes a moment to store
            operator.put(f"kv/large{number}", os.urandom(400000))
        with writing(operator) as acknowledged:
            undo = operator.restore("nothing.rkb")
        replaced = acknowledged - set(operator.get("kv/w/?keys"))

        def missing():
            export = subprocess.check_output(["raftkv", "kv", "export", "w/", "--from-snapshot", undo])
            return replaced - {it["key"] for it in json.loads(export)}

        wait_for("the last writes in the file", lambda: not missing())


def test_restore_fails_unless_the_present_state_is_saved_or_that_is_waived() -> None:
    Path("blocked").touch()
    with Cluster("raftkvd", 1, ["--backup-dir", "blocked"]) as cluster:
        operator = Operator(cluster.nodes[0])
        operator.run("snapshot save blocked.rkb")
        operator.put("kv/a", "1")
        said = operator.run("snapshot restore blocked.rkb", status=1)
        check("Not a directory" in said and "--no-undo" in said, said)
        same(operator.get("kv/?keys"), ["a"])
        operator.run("snapshot restore blocked.rkb --no-undo")
        same(operator.get("kv/?keys"), [])


def test_undo_files_leave_the_data_directory_when_they_expire_or_it_is_encrypted() -> None:
    subprocess.run(["raftkv", "encryption", "init", "swept.keys"], check=True, capture_output=True)
    with Cluster("raftkvd", 1) as cluster:
        operator = Operator(cluster.nodes[0])
        operator.run("snapshot save swept.rkb")
        old, plain = (Path(operator.restore("swept.rkb")) for _ in range(2))
        renamed = old.with_name("before-restore-keep-this.rkb")
        renamed.write_bytes(old.read_bytes())
        for path in old, renamed:
            os.utime(path, (0, 0))
        operator.restart()
        wait_for("the old file to go", lambda: not old.exists())
        check(plain.exists(), "the recent file is gone")
        operator.restart("--encryption-key-file", "swept.keys")
        wait_for("the plaintext to go", lambda: not plain.exists())
        encrypted = Path(operator.restore("swept.rkb"))
        operator.restart()
        operator.restore(str(encrypted))
        check(renamed.exists(), "an operator's file is gone")
        cluster.nodes[0].stop()
        operator.run("snapshot restore swept.rkb --dry-run --timeout 1s", status=3)


def test_own_backup_is_limited_only_by_memory() -> None:
    limit = ["--max-restore-size", "1MiB"]
    with Cluster("raftkvd", 1, limit) as cluster:
        operator = Operator(cluster.nodes[0])
        for name, value in ("packed", b"a" * 400000), ("large", None):
            for number in range(8):
                operator.put(f"kv/{number}", value or os.urandom(400000))
            operator.run(f"snapshot save {name}.rkb")
            operator.restore(f"{name}.rkb")
        operator.restart("--max-state-size", "2MiB")
        check("max-state-size" in operator.run("snapshot restore packed.rkb", status=1), "no cause")
    with Cluster("raftkvd", 1, limit) as cluster:
        for name in "packed", "large":
            said = Operator(cluster.nodes[0]).run(f"snapshot restore {name}.rkb", status=1)
            check("max-restore-size" in said, said)


def test_preview_tells_that_a_higher_level_is_refused() -> None:
    with Cluster("raftkvd", 1) as higher:
        Operator(higher.nodes[0]).run("snapshot save higher.rkb")
        level = higher.nodes[0].json("/v1/status/node")["feature_level"]
    with Cluster("raftkvd", 1, ["--feature-level-max", str(level - 1)]) as cluster:
        operator = Operator(cluster.nodes[0])
        check("would refuse" in operator.run("snapshot restore higher.rkb --dry-run", status=3), "no cause")


def test_preview_counts_only_what_changes() -> None:
    with Cluster("raftkvd", 1) as cluster:
        operator = Operator(cluster.nodes[0])
        operator.run("snapshot save preview.rkb")
        operator.register("web", Check={"TTL": "1h"})
        operator.put("catalog/register", {"Node": "x", "Address": "192.0.2.1", "Service": {"Service": "db"}})
        for flag, removed in ("", 1), ("--no-keep-services", 2):
            preview = operator.run(f"snapshot restore preview.rkb --dry-run --json {flag}")
            counts = json.loads(preview)["counts"]
            same([counts[kind]["removed"] for kind in ("catalog nodes", "service instances")], [removed] * 2)


if __name__ == "__main__":
    run_cases(cases_in(globals()))
