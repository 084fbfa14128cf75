#!/usr/bin/env python3
"""The cluster log: every kind of event with its author, on each member, across an election, restarts and a
restore."""

import json
import os
import shlex
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness.cases import cases_in, run_cases, same
from harness.cluster import Cluster
from harness.waiting import wait_for, wait_for_value

SECRET = "hunter2-must-not-be-logged"
TEAM_RULES = """key_prefix "shop/" { policy = "write" }
service "db" { policy = "read" }
"""


class User:
    def __init__(self, cluster, token=""):
        self.cluster, self.token = cluster, token

    def command(self, line, node=None):
        address = node.client if node else ",".join(one.client for one in self.cluster.running())
        return {
            "args": ["raftkv", *shlex.split(line)],
            "text": True,
            "env": dict(os.environ, RAFTKV_ADDR=address, RAFTKV_TOKEN=self.token),
        }

    def run(self, line, status=0, stdin="", node=None):
        done = subprocess.run(**self.command(line, node), input=stdin, capture_output=True, timeout=300)
        assert done.returncode == status, done
        self.notes = done.stderr
        return done.stdout

    def put(self, path, body=None):
        response = self.cluster.wait_for_leader().request("PUT", f"/v1/{path}", body, token=self.token)
        same(response.status, 200, f"{path}: {response.body[:300]}")
        return json.loads(response.body or "null")

    def log(self, flags="", node=None):
        return json.loads(self.run(f"log --limit 0 --json {flags}", node=node))

    def awaits(self, action, name):
        return wait_for(
            f"{action} {name}",
            lambda: [e for e in self.log() if (e["Action"], e["Name"]) == (action, name)],
            90,
            0.2,
        )[0]

    def hire(self, name, policy="global-management"):
        return User(
            self.cluster, self.run(f"acl token create --policy {policy} --description {name}").strip()
        )

    def lock(self, key, **session):
        session_id = self.put("session/create", {"LockDelay": "0s"} | session)["ID"]
        assert self.put(f"kv/{key}?acquire={session_id}", SECRET)
        return session_id


def summary(event):
    return (event["Author"] or {}).get("Description"), event["Action"], event["Name"], event["Message"]


def assert_in_order(events, expected):
    rest = [summary(event) for event in reversed(events)]
    for one in expected:
        assert one in rest, (
            f"{one} is missing or too early in {[summary(event) for event in reversed(events)]}"
        )
        rest = rest[rest.index(one) + 1:]


def wait_for_journal(cluster, token=""):
    for node in cluster.nodes:
        wait_for(
            "the first leader's event",
            lambda: (node.json("/v1/log?stale", token=token) or {}).get("Events"),
            90,
        )


def serves(user, version):
    wait_for_value("the version", lambda: json.loads(user.run("app status shop --json"))["Version"], version)


def play_apps(alice, bob):
    alice.run("kv put shop/app.yaml 'sale: 1' -m first")
    alice.run("app set shop --layer shop/app.yaml -m define")
    alice.run("app set shop --layer shop/app.yaml -m unchanged")
    serves(alice, 1)
    alice.run("kv put shop/app.yaml 'sale: 2' -m second")
    serves(alice, 2)
    bob.run("app rollback shop --yes -m 'checkout fails'")
    assert "bob" in alice.run("app status shop")
    assert "bob" not in alice.run("app log shop")
    assert (
        "version 2 was withdrawn" in alice.notes and "bob" in alice.notes and "checkout fails" in alice.notes
    ), alice.notes
    alice.run("app set shop --layer shop/app.yaml --steps 1,100% --overwrite -m policy")
    alice.run("kv put shop/app.yaml 'sale: 3' -m third")
    alice.awaits("rollout-start", "shop")
    bob.run("app promote shop --all --yes -m 'no instances'")
    bob.run("app freeze sh -m incident")
    alice.run("app unfreeze sh -m over")
    return [
        ("alice", "key-put", "shop/app.yaml", "first"),
        ("alice", "app-set", "shop", "define"),
        ("bob", "app-rollback", "shop", "checkout fails"),
        ("alice", "app-set", "shop", "policy"),
        (None, "rollout-start", "shop", ""),
        ("bob", "app-promote", "shop", "no instances"),
        (None, "rollout-end", "shop", ""),
        ("bob", "app-freeze", "sh", "incident"),
        ("alice", "app-unfreeze", "sh", "over"),
    ]


def play_settings(alice, bob):
    operations = [
        {"KV": {"Verb": "set", "Key": key, "Value": "eA=="}}
        for key in ["shop/eu/a", "shop/eu/b", "shop/us", "bank/rate"]
    ]
    alice.run("txn - -m bulk", stdin=json.dumps(operations))
    alice.run(f"kv put bank/pin {SECRET}")
    bob.run("acl policy update team - -m wider", stdin=TEAM_RULES + "\n")
    alice.run("schema set bank/limits/ - -m typed", stdin='{"type": "object"}')
    bob.run("schema delete bank/limits/ -m untyped")
    alice.run("secret add bank/vault/ --yes -m hide")
    bob.run("quota set shop/ --max-keys 1000 -m share")
    bob.run("quota set shop/ --max-keys 1000 -m unchanged")
    bob.run("history configure --max-versions 500 --yes -m fewer")
    alice.run("kv put bank/pin other")
    bob.run("kv forget bank/pin --yes -m leaked")
    return [
        ("alice", "key-transaction", "", "bulk"),
        ("bob", "policy-update", "team", "wider"),
        ("alice", "schema-set", "bank/limits/", "typed"),
        ("bob", "schema-delete", "bank/limits/", "untyped"),
        ("alice", "secret-add", "bank/vault/", "hide"),
        ("bob", "quota-set", "shop/", "share"),
        ("bob", "history-configure", "", "fewer"),
        ("bob", "history-erase", "bank/pin", "leaked"),
    ]


def play_services(alice, bob):
    alice.put(
        "agent/service/register?node=box",
        {"Name": "db", "Port": 5432, "Check": {"TTL": "1h", "Status": "passing"}},
    )
    alice.put(f"agent/check/fail/service:db?node=box&note={SECRET}")
    same(alice.awaits("service-down", "db")["Cause"], "check_failed")
    alice.put("agent/check/pass/service:db?node=box")
    alice.awaits("service-up", "db")
    bob.run("service maintenance db --node box on 'disk swap'")
    wait_for("the drain's outage", lambda: alice.log("--kind service")[0]["Cause"] == "drain")
    bob.run("service maintenance db --node box off -m done")
    bob.run("service maintenance db --node box off -m 'not drained'")
    alice.run("service maintenance --all db on --for 1s -m upgrade")
    same(alice.awaits("service-undrain", "db")["Cause"], "expired")
    bob.run("service maintenance --host --node box on -m reboot")
    bob.run("service maintenance --host --node box off")
    wait_for("the return", lambda: alice.log("--kind service")[0]["Action"] == "service-up")
    return [
        (None, "service-down", "db", ""),
        (None, "service-up", "db", ""),
        ("bob", "instance-drain", "db", "disk swap"),
        (None, "service-down", "db", ""),
        ("bob", "instance-undrain", "db", "done"),
        ("alice", "service-drain", "db", "upgrade"),
        (None, "service-undrain", "db", ""),
        ("bob", "machine-drain", "box", "reboot"),
        ("bob", "machine-undrain", "box", ""),
    ]


def play_locks(alice, bob):
    released = alice.lock("bank/released")
    alice.put(f"kv/bank/released?release={released}")
    alice.run(f"session destroy {released}")
    bob.run(f"session destroy {alice.lock('shop/leader', Name='elected')} -m stuck")
    alice.lock("bank/job", Name="nightly job")
    bob.run("kv delete bank/job -m hung")
    same(alice.awaits("lock-break", "bank/job")["Detail"], "its key was deleted, held by nightly job")
    alice.lock("bank/cron", TTL="1s")
    same(alice.awaits("lock-lost", "bank/cron")["Cause"], "ttl_expired")
    return [
        ("bob", "lock-break", "shop/leader", "stuck"),
        ("bob", "lock-break", "bank/job", "hung"),
        (None, "lock-lost", "bank/cron", ""),
    ]


def play_cluster(cluster, alice, bob):
    old = cluster.wait_for_leader()
    follower = next(node for node in cluster.nodes if node is not old)
    response = follower.request(
        "POST",
        "/v1/cluster/members",
        {"name": "n4", "peer_address": "127.0.0.1:1", "learner": True},
        token=bob.token,
        headers={"X-Raftkv-Message": "grow"},
    )
    same(response.status, 200, response.body)
    alice.run("member remove n4 -m shrink", node=old)
    old.kill()
    new = cluster.wait_for_leader()
    alice.awaits("member-down", old.name)
    old.start()
    alice.awaits("member-up", old.name)
    return [
        ("bob", "member-add", "n4", "grow"),
        ("alice", "member-remove", "n4", "shrink"),
        (None, "leader-elected", new.name, ""),
        (None, "member-down", old.name, ""),
        (None, "member-up", old.name, ""),
    ]


def same_everywhere(cluster, user):
    wait_for("equal logs", lambda: len({json.dumps(user.log(node=node)) for node in cluster.nodes}) == 1)
    return user.log()


def check_filters(alice, events):
    same(
        [summary(e)[1] for e in alice.log("--kind schema,secret")],
        ["secret-add", "schema-delete", "schema-set"],
    )
    same(alice.log("--author BOB"), [e for e in events if summary(e)[0] == "bob"])
    same({e["Name"] for e in alice.log("--name shop/eu")}, {"shop/eu/", "shop/", "sh"})
    middle = next(e for e in events if e["Action"] == "secret-add")
    same(alice.log(f"--since {middle['Index']}"), [e for e in events if e["Index"] > middle["Index"]])
    same(alice.log(f"--until {middle['Index']}"), [e for e in events if e["Index"] <= middle["Index"]])
    assert middle in alice.log(f"--until {middle['Time']}") and middle not in alice.log(
        f"--since {middle['Time']}"
    )
    same(alice.log("--since 12h"), events)
    assert "the log begins at" in alice.notes and "may read" not in alice.notes, alice.notes
    same(json.loads(alice.run("log --limit 3 --json")), events[:3])
    assert "older events are not shown" in alice.notes
    same(len(alice.run("log --limit 0").splitlines()), len(events) + 1)
    for flags, status, text in [
        ("--kind keys", 1, "must be one or more of key,app"),
        (f"--name {'a' * 4097}", 1, "longer than a key"),
        ("--since soon", 2, "an age such as 1h"),
        ("--since 1h --until 2h", 1, "later than since"),
        ("--until 1h --follow", 2, "--follow"),
    ]:
        alice.run(f"log {flags}", status)
        assert text in alice.notes, alice.notes
    node, pages, cursor = alice.cluster.nodes[0], [], ""
    while cursor is not None:
        response = node.request("GET", f"/v1/log?limit=2&start-after={cursor}", token=alice.token)
        same(response.headers.get("X-Raftkv-Warning"), None)
        pages += json.loads(response.body)["Events"]
        cursor = response.headers.get("X-Raftkv-Continue-After")
        alice.put("kv/bank/later", "x")
    same(pages, events, "pages while others write")


def check_team(team):
    events = team.log()
    same(
        {(e["Kind"], e["Name"]) for e in events},
        {
            ("key", "shop/app.yaml"),
            ("key", "shop/"),
            ("app", "shop"),
            ("rollout", "shop"),
            ("quota", "shop/"),
            ("service", "db"),
            ("drain", "db"),
            ("lock", "shop/leader"),
        },
    )
    same([e["Keys"] for e in events if e["Message"] == "bulk"], [3])
    assert not any("Node" in e or " on " in e["Detail"] or "elected" in e["Detail"] for e in events), events
    assert "what the token may read" in team.notes, team.notes


def test_every_member_tells_who_did_what():
    flags = ["--acl", "on", "--session-ttl-min", "1s", "--health-timeout", "2s", "--snapshot-entries", "20"]
    with Cluster("raftkvd", flags=flags) as cluster:
        root = User(cluster, User(cluster).run("acl bootstrap --insecure-peers").strip())
        wait_for_journal(cluster, root.token)
        alice, bob = root.hire("alice"), root.hire("bob")
        root.run("acl policy create team -", stdin=TEAM_RULES)
        team = root.hire("team", "team")
        expected = [
            step
            for play in [play_apps, play_settings, play_services, play_locks]
            for step in play(alice, bob)
        ]
        expected += play_cluster(cluster, alice, bob)
        alice.run(f"acl token delete {json.loads(bob.run('acl token read --json'))['AccessorID']} -m left")
        events = same_everywhere(cluster, alice)
        assert_in_order(events, [*expected, ("alice", "token-delete", "bob", "left")])
        text = json.dumps(events)
        for absent in [SECRET, alice.token, bob.token, "sale", "unchanged", "not drained", "bank/released"]:
            assert absent not in text, absent
        check_filters(alice, events)
        check_team(team)
        same(User(cluster).log(), [], "without a token")

        with tempfile.TemporaryDirectory() as folder:
            alice.run(f"snapshot save {folder}/backup")
            alice.run("kv put shop/lost x")
            alice.run("secret remove bank/vault/ --yes -m 'after the backup'")
            alice.run(f"snapshot restore {folder}/backup --yes -m undo")
        for node in cluster.nodes:
            node.kill()
        cluster.start()
        events = same_everywhere(cluster, alice)
        assert_in_order(
            events,
            [
                *expected,
                ("alice", "secret-remove", "bank/vault/", "after the backup"),
                ("alice", "restore", "", "undo"),
            ],
        )
        assert "shop/lost" not in json.dumps(events)
        assert "key events are complete since" in alice.notes, alice.notes
        same(alice.log("--kind key --until 5"), [], "the changes of the backup")


def test_follow_prints_each_event_once_across_an_election():
    with Cluster("raftkvd") as cluster, tempfile.NamedTemporaryFile() as output:
        wait_for_journal(cluster)
        user = User(cluster)

        def printed():
            return [json.loads(line) for line in Path(output.name).read_text().split("\n")[:-1]]

        with subprocess.Popen(**user.command("log --follow --json"), stdout=output) as follower:
            try:
                wait_for("the first lines", printed)
                for number in range(6):
                    user.run(f"kv put step{number} x")
                    if number == 2:
                        cluster.wait_for_leader().kill()
                        cluster.wait_for_leader()
                wait_for("the same events", lambda: printed() == user.log()[::-1], every_s=0.2)
            finally:
                follower.terminate()


def test_new_leader_repeats_no_outage():
    with Cluster("raftkvd") as cluster, ThreadPoolExecutor(8) as pool:
        wait_for_journal(cluster)
        user = User(cluster)

        def register(name, status):
            check = {"Name": name, "ServiceID": name, "Status": status}
            body = {"Node": "far", "Address": "192.0.2.1", "Service": {"Service": name}, "Check": check}
            same(leader.request("PUT", "/v1/catalog/register", body).status, 200)

        names = []
        for number in range(12):
            leader = cluster.wait_for_leader()
            names += [f"db{number}-{one}" for one in range(4)]
            list(pool.map(register, names[-4:], ["passing"] * 4))
            # In whichever order these arrive, each service fails once.
            list(pool.map(register, sorted(names[-4:] * 2), ["critical", "passing"] * 4))
            user.awaits("service-down", names[-1])
            user.run("leader transfer")
            wait_for("the new leader", lambda n=number: len(user.log("--kind leader")) >= n + 2)

        def failed():
            return sorted(e["Name"] for e in user.log("--kind service") if e["Action"] == "service-down")

        wait_for("all outages", lambda: set(failed()) == set(names))
        same(failed(), sorted(names))


def test_recovery_is_an_event():
    with Cluster("raftkvd") as cluster:
        wait_for_journal(cluster)
        user, survivor = User(cluster), cluster.wait_for_leader()
        user.run("kv put old/name x")
        user.run("kv rename old/name new/name")
        assert user.log("--kind key")[0]["Detail"].startswith("from old/name to new/name, index")
        cluster_id = survivor.json("/v1/status/node")["cluster_id"]
        for node in cluster.nodes:
            node.kill()
        subprocess.run(["raftkv", "recover", "--data-dir", survivor.data_dir, "--cluster-id", cluster_id],
                       check=True, capture_output=True, timeout=300)
        survivor.start()
        same(user.awaits("recover", survivor.name)["Detail"], "members dropped: 2")
        user.awaits("key-put", "old/name")


def test_ordinary_work_adds_no_entries():
    with Cluster("raftkvd", count=1) as cluster:
        wait_for_journal(cluster)
        cluster.wait_for_catalog()
        user, node = User(cluster), cluster.nodes[0]
        session = user.put("session/create", {"TTL": "1h"})["ID"]
        before = node.json("/v1/log?kind=lock")["Index"]
        for number in range(10):
            user.put(f"kv/key{number}", "x")
            user.put(
                "catalog/register",
                {"Node": "far", "Address": "192.0.2.1", "Service": {"Service": f"new{number}"}},
            )
            user.put(f"kv/lock?acquire={session}")
            user.put(f"kv/lock?release={session}")
        page = node.json("/v1/log?kind=lock,service")
        same((page["Index"], page["Events"]), (before + 40, []))


def test_full_store_and_disabled_history_keep_the_log():
    with Cluster("raftkvd", count=1, flags=["--max-state-size", "1MiB"]) as cluster:
        wait_for_journal(cluster)
        user, node = User(cluster), cluster.nodes[0]
        user.run("history disable --yes -m private")
        user.lock("job")
        number = 0
        while node.request("PUT", f"/v1/kv/fill/{number}", "x" * 60000).status == 200:
            number += 1
        user.run("app freeze -m full")
        user.run("kv delete job")
        same(
            [(e["Action"], e["Author"]["Address"]) for e in user.log()[:3]],
            [("lock-break", "127.0.0.1"), ("app-freeze", "127.0.0.1"), ("history-disable", "127.0.0.1")],
        )
        assert "key events are not recorded" in user.notes, user.notes


def test_large_history_is_searched_by_the_worker():
    with Cluster("raftkvd", count=1) as cluster:
        user = User(cluster)
        user.run("kv put first x -m oldest")
        for batch in range(280):
            user.put(
                "txn",
                [{"KV": {"Verb": "set", "Key": f"many/{batch}/{key}", "Value": "eA=="}} for key in range(64)],
            )
        events = user.log("--kind key")
        same(
            [(e["Name"], e["Keys"]) for e in events],
            [(f"many/{batch}/", 64) for batch in reversed(range(280))] + [("first", 1)],
        )
        same(user.log("--author nobody"), [])


if __name__ == "__main__":
    run_cases(cases_in(globals()))
