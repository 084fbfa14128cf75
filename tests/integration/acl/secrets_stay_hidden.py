#!/usr/bin/env python3
"""Secret prefixes: access, masking, auditing and restores, together with encryption at rest."""
import base64
import collections
import contextlib
import gzip
import http.client
import json
import os
import shlex
import signal
import subprocess
from pathlib import Path

from harness.cases import cases_in, run_cases, same
from harness.cluster import Cluster
from harness.waiting import wait_for

MARKER = "hunter2-marker-of-a-secret"
BROAD = 'key_prefix "" { policy = "write" }'


def encoded(text):
    return base64.b64encode(text.encode()).decode()


def has_marker(data):
    """Also finds it in base64, at each alignment."""
    text = data if isinstance(data, str) else data.decode("latin-1")
    return any(form in text for form in [MARKER[:14], *(encoded(MARKER[i:i + 18]) for i in range(3))])


def write_files(directory, files):
    for name, text in files.items():
        Path(directory, name).parent.mkdir(parents=True, exist_ok=True)
        Path(directory, name).write_text(text)


class User:
    def __init__(self, node, token=""):
        self.node, self.token = node, token

    def run(self, line, status=0, stdin=""):
        """Returns all that raftkv prints."""
        environment = dict(os.environ, RAFTKV_ADDR=self.node.client, RAFTKV_TOKEN=self.token)
        done = subprocess.run(["raftkv", *shlex.split(line)], input=stdin, env=environment,
                              capture_output=True, text=True, timeout=300)
        assert done.returncode == status, done
        return done.stdout + done.stderr

    def send(self, method, path, body=None, status=200, **options):
        response = self.node.request(method, f"/v1/{path}", body, token=self.token, **options)
        same(response.status, status, f"{method} {path}: {response.body[:300]}")
        return response

    def get(self, path):
        return json.loads(self.send("GET", path).body)

    def put(self, path, body=None, **options):
        return json.loads(self.send("PUT", path, body, **options).body or "null")

    def stream(self, path):
        connection = http.client.HTTPConnection(self.node.client, timeout=120)
        connection.request("GET", f"/v1/{path}", headers={"X-Consul-Token": self.token})
        response = connection.getresponse()
        response.readline()
        return response

    def grant(self, name, rules):
        self.put("acl/policy", {"Name": name, "Rules": rules})
        return User(self.node, self.put("acl/token", {"Policies": [{"Name": name}]})["SecretID"])


@contextlib.contextmanager
def secured(*flags, count=1):
    flags = ["--acl", "on", "--busy-poll", "off", "--election-timeout", "2s", *flags]
    with Cluster("raftkvd", count, flags) as cluster:
        cluster.wait_for_leader()
        node = min(cluster.nodes, key=lambda node: node.is_leader())
        yield cluster, User(node, User(node).put("acl/bootstrap?insecure-peers")["SecretID"])


def operation(verb, key, **fields):
    return {"KV": {"Verb": verb, "Key": key, **fields}}


def write_through_every_path(admin):
    session = admin.put("session/create", {"Checks": []})["ID"]
    for path in ("put", "cas?cas=0", "ttl?ttl=1h", f"lock?acquire={session}", f"lock?release={session}",
                 "old", "deleted"):
        assert admin.put(f"kv/s/{path}", MARKER)
    admin.put("kv/s/large", MARKER * 15000)
    admin.run("kv rename s/old s/renamed")
    admin.run("kv delete s/deleted")
    stored_result = [operation("set", "s/txn", Value=encoded(MARKER)), operation("get", "s/txn")]
    admin.put("txn", stored_result, headers={"Idempotency-Key": "once"})
    admin.run("kv import -", stdin=json.dumps([{"key": "s/import", "value": encoded(MARKER)}]))
    write_files("repo", {"file": MARKER, "expanded.yaml": f"a: {MARKER}"})
    index = admin.get("kv/s/import")[0]["ModifyIndex"]
    for line in (f"kv put s/put {MARKER}2", f"kv revert s/put --to {index} --yes", f"kv put s/cas {MARKER}2",
                 f"kv revert s --recurse --batches --to {index} --yes", "kv sync repo s/sync --expand --yes"):
        assert not has_marker(admin.run(line)), line
    write_files("repo", {"file": MARKER + "2"})

    # The public top layer removes an object that has a secret member, and overrides a secret.
    admin.put("kv/base.yaml", "pool: 1\ngone: {a: 1}")
    admin.put("kv/s/app.yaml", f"gone: {{b: {MARKER}}}\nreplaced: {MARKER}\nsame: {MARKER}")
    admin.put("kv/top.yaml", "gone: null\nreplaced: visible")
    for key, value in (("gone/c", MARKER), ("host", "visible"), ("db/password", MARKER)):
        admin.put(f"kv/mixed/{key}", value)
    admin.run("app set shop --layer base.yaml --layer s/app.yaml --layer mixed/ --layer top.yaml")
    version = admin.send("GET", "app/shop").headers["X-Raftkv-App-Version-Id"]
    admin.put("kv/mixed/db/password", MARKER + "2")
    admin.put("agent/service/register", {"Name": "shop", "Check": {"TTL": "1h"}})
    admin.put("agent/check/update/service:shop", {"Status": "critical", "Output": f"{MARKER} failed"})
    admin.put("apps/report/shop",
              {"Instance": "shop", "Rejected": version, "Reason": "invalid", "Detail": MARKER})
    admin.put("kv/s/broken.json", json.dumps({MARKER: 1}))
    write_files(".", {"closed.json": '{"additionalProperties": false}'})
    assert not has_marker(admin.run("app set broken --layer s/broken.json --schema closed.json"))
    return index


def check_outputs(admin, index):
    with_json = ["kv log / --recurse", "kv diff s/put", f"kv diff / --recurse --since {index}", "kv grep er2",
                 "kv grep er2 --from-snapshot backup --encryption-key-file keys", "app get shop --explain",
                 "app status shop", "app status broken", "app status shop --wait"]
    lines = dict.fromkeys([*with_json, *(f"{line} --json" for line in with_json), "app diff shop",
                           "app list --json", "kv sync repo s/sync --delete --dry-run"], 0)
    for line, status in (lines | {"app rollback shop": 1, "app status broken --wait": 3}).items():
        masked = admin.run(line, status)
        assert not has_marker(masked) and "secret" in masked.lower(), (line, masked[:3000])
        assert has_marker(admin.run(f"{line} --show-secrets", status)), line
        if "--json" in line:
            json.JSONDecoder().raw_decode(masked)
    for line in ("kv log / --recurse", "kv grep visible --from-snapshot backup --encryption-key-file keys",
                 "kv grep visible", "kv diff mixed/host", "app get shop --explain", "app diff shop"):
        assert "visible" in admin.run(line), line
    same([line for line in admin.run("app diff shop").splitlines()[2:] if line[0] in "+-"],
         ["-db.password: (secret)", "+db.password: (secret, changed)"])
    masked = [{"key": entry["Key"], "value": entry["Value"]}
              for entry in json.loads(admin.run("kv log s/put --json"))]
    assert "base64" in admin.run("kv import -", 2, json.dumps(masked))
    for line in ("kv get s/put", "kv export s/put", "app get shop", "env s/sync -- env"):
        assert has_marker(admin.run(line)), line


def holders(cluster):
    def read():
        return [[str(path) for path in Path(cluster.directory).rglob("*")
                 if path.is_file() and path.name != "ballast" and has_marker(path.read_bytes())]]
    return wait_for("the files", read, ignore=OSError)[0]


def test_marker_is_in_no_file_backup_or_masked_output():
    subprocess.run(["raftkv", "encryption", "init", "keys"], check=True, capture_output=True)
    flags = "--encryption-key-file", "keys", "--audit-log", "-", "--log-level", "debug"
    with secured(*flags, count=3) as (cluster, admin):
        admin.put("secret-prefix/s/")
        admin.run("secret add mixed/db/pass")
        admin.run("secret add mixed/gone/c")
        admin.run("history enable")
        index = write_through_every_path(admin)
        admin.run("snapshot save backup")
        same(holders(cluster), [])
        assert not has_marker(gzip.decompress(Path("backup").read_bytes()))
        check_outputs(admin, index)
        admin.run("snapshot restore backup")
        for node in cluster.nodes:
            assert has_marker(User(node, admin.token).send("GET", "kv/s/put").body)
            node.process.send_signal(signal.SIGUSR1)
            wait_for("a snapshot", lambda: "event=taken" in node.log())
        same(holders(cluster), [])


def test_broad_rules_lose_access():
    with secured() as (_, admin):
        broad = admin.grant("broad", BROAD)
        narrow = admin.grant("narrow", BROAD + 'key_prefix "c/s/" { policy = "read" }')
        other = admin.grant("other", 'key_prefix "c/other/" { policy = "write" }')
        admin.put("acl/role",
                  {"Name": "jobs", "TemplatedPolicies": [{"TemplateName": "builtin/nomad-client"}]})
        admin.put("kv/c/s/password", MARKER)
        admin.put("kv/c/visible", "1")  # the last write, so hiding the secret keeps the listing's index
        admin.run("app set shop --layer c/")
        listings = "kv/c/?recurse", "kv/c/?recurse&history", "kv/c/?keys"
        for path in (*listings, "app/shop"):
            assert b"password" in broad.send("GET", path).body
        events = broad.stream("watch/c/")
        same([line for line in admin.run("secret add c/s/", 1).splitlines() if line.startswith(" ")],
             ["  policy broad", "  role jobs", "  app shop"])
        admin.run("secret add c/s/ --dry-run")
        broad.send("PUT", "secret-prefix/c/s/", status=403)
        same(admin.run("secret list"), "")
        admin.run("secret add c/s/ --yes")
        admin.put("secret-prefix/c/s/")
        assert b"permissions have changed" in events.read()
        for path in listings:
            assert b"password" not in broad.send("GET", path).body, path
            assert b"password" in narrow.send("GET", path).body, path
        broad.send("GET", "app/shop", status=403)
        for line in ("kv get c/s/password", "kv rename c/s/password c/copy", "kv put c/s/new 1"):
            assert "secret keys need a rule" in broad.run(line, 1), line
        broad.send("DELETE", "kv/c/?recurse", status=403)
        admin.put("schema/c/", {"type": "integer"})
        same([len(user.get("schema-check/c/")["Violations"]) for user in (narrow, broad)], [1, 0])
        same([user.get("secret-prefixes")["Prefixes"] for user in (broad, other)], [["c/s/"], []])
        same([loss["Name"] for loss in admin.get("secret-prefix/c/s/p")["LosingAccess"]], ["narrow"])

        # Clients compare this header to tell keys that became hidden from deleted ones.
        before = broad.send("GET", listings[0]).headers["X-Raftkv-Readable"]
        admin.put("secret-prefix/c/t/")
        assert broad.send("GET", listings[0]).headers["X-Raftkv-Readable"] != before
        admin.run("secret remove c/s/", 1)
        admin.run("secret remove c/s/password --yes", 1)
        admin.run("secret remove c/s/ --yes")
        assert has_marker(broad.send("GET", listings[0]).body)


def test_sync_deletes_secrets_only_under_a_secret_prefix():
    with secured() as (_, admin):
        admin.run("secret add c/s/")
        broad = admin.grant("broad", BROAD)
        denied = admin.grant("denied", BROAD + 'key_prefix "c/s" { policy = "deny" }')
        admin.put("kv/c/s/password", MARKER)
        write_files("tree", {"a": "1"})
        for user, prefix, key in ((admin, "/", "a"), (admin, "c", "c/a"), (broad, "c", "c/a")):
            admin.put("kv/c/extra", "1")
            user.run(f"kv sync tree {prefix} --delete --yes --show-secrets --all --no-protect-hotfixes")
            same(admin.get(f"kv/{prefix}?keys"), [key, "c/s/password"])
            user.run(f"kv sync tree {prefix} --delete --check")
        assert "may read every key" in denied.run("kv sync tree c --delete --yes", 1)
        admin.run("kv sync tree c/s --delete --yes")
        same(admin.get("kv/c/s/?keys"), ["c/s/a"])
        write_files("tree", {"s/local": MARKER})
        for user in (broad, denied):
            assert not has_marker(user.run("kv sync tree c --dry-run"))


def test_reads_are_audited_and_summarized():
    with secured("--audit-log", "audit.log") as (_, admin):
        events = admin.stream("watch/")
        admin.run("secret add s/")
        broad = admin.grant("broad", BROAD)
        reader = admin.grant("reader", BROAD + 'key_prefix "s/" { policy = "read" }')
        admin.put("kv/s/a", MARKER)
        assert any(map(has_marker, events))
        admin.put("kv/p/a", "1")
        admin.run("app set shop --layer s/")
        admin.run("app set plain --layer p/")
        for path in ["kv/s/a", "kv/?recurse", "app/shop", "kv/s/?keys", "kv/p/a", "app/plain"] * 5:
            reader.get(path)
        admin.get("kv/s/a?history")
        reader.put("txn", [operation("get-tree", "s/a"), operation("get", "p/a")])
        reader.put("txn", [operation("set", "p/b"), operation("get", "s/a")])
        reader.send("GET", "kv/s/missing", status=404)
        broad.get("kv/?recurse")
        broad.send("GET", "kv/s/a", status=403)
        names = {user.get("acl/token/self")["AccessorID"]: name
                 for name, user in (("admin", admin), ("reader", reader), ("broad", broad))}
        admin.node.stop()
    counts = collections.defaultdict(list)
    for line in Path("audit.log").read_text().splitlines():
        record = dict(field.split("=", 1) for field in shlex.split(line))
        if record["event"] == "secret_read":
            read = "{} {route} {what} {name}".format(names[record["accessor"]], **record)
            counts[read].append(int(record["count"]))
    same(dict(counts), {
        "admin /v1/watch/ prefix s/": [1], "admin /v1/kv/ key s/a": [1], "reader /v1/kv/ key s/a": [1, 4],
        "reader /v1/kv/ prefix s/": [1, 4], "reader /v1/app/ app shop": [1, 4],
        "reader /v1/txn prefix s/a": [1], "reader /v1/txn key s/a": [1]})
    assert "what=secret-add name=s/" in Path("audit.log").read_text()


def test_prefixes_survive_restarts_and_restores():
    with secured() as (cluster, admin):
        broad = admin.grant("broad", BROAD)

        def expect(*prefixes):
            same(admin.get("secret-prefixes")["Prefixes"], list(prefixes))
            for key in "abcd":
                broad.send("GET", f"kv/{key}", status=403 if key in prefixes else 404)

        for line in ("secret add c --yes", "secret add b --yes", "snapshot save saved", "secret add a --yes",
                     "secret remove b --yes"):
            admin.run(line)
        admin.node.process.send_signal(signal.SIGUSR1)
        wait_for("a snapshot", lambda: "event=taken" in admin.node.log())
        admin.run("secret add d --yes")
        admin.node.kill()
        cluster.start()
        expect("a", "c", "d")
        admin.run("snapshot restore saved")
        expect("a", "b", "c", "d")


def test_prefixes_are_limited_and_do_not_enable_acls():
    with Cluster("raftkvd", 1) as cluster:
        user = User(cluster.wait_for_leader())
        assert "every client can read" in user.run("secret add s/")
        user.put("kv/s/a", MARKER)
        assert not has_marker(user.run("kv log s/a"))
        for prefix in ("", "/", "s/*", "%FF", "a%0A", "a" * 201):
            user.send("PUT", f"secret-prefix/{prefix}", status=400)
        for number in range(128):
            user.send("PUT", f"secret-prefix/{number:0200}", status=200 if number < 127 else 409)
        user.put("secret-prefix/s/")


def test_on_call_works_from_the_readable_layers():
    with secured() as (_, admin):
        def write(key, value):
            admin.put(f"kv/{key}", value)
            admin.get("app/shop")  # waits for the merge

        admin.put("secret-prefix/vault/")
        admin.put("secret-prefix/team/")
        admin.put("kv/shop.yaml", "{mode: good, db: {password: default}, a/~b: {c.d: 1.10}}")
        for key in ("vault/db/password", f"vault/{MARKER}", "team/token"):
            admin.put(f"kv/{key}", MARKER)
        admin.run("app set shop --layer shop.yaml --layer team/ --layer vault/")
        rules = 'key_prefix "team/" { policy = "read" } app "shop" { policy = "write" }'
        on_call = admin.grant("on-call", BROAD + rules)
        explained = on_call.run("app get shop --explain")
        assert '"default"' in explained and "Partial" in explained and not has_marker(explained), explained
        assert "Partial" not in admin.run("app get shop --explain") + admin.run("app status shop")
        on_call.run("app get shop", status=1)
        on_call.send("GET", "app/shop?explain", status=403)
        on_call.send("GET", "app/shop?partial", status=400)
        admin.grant("outsider", BROAD).run("app diff shop@1 shop@1", status=1)

        for guess in ("default", f"{MARKER}-2"):
            write("vault/db/password", guess)
            same(on_call.run("app get shop --explain"), explained)
            same(on_call.run("app diff shop"), on_call.run("app diff shop@1 shop@1"))
        write("team/token", f"{MARKER}-2")
        assert "+token: (secret, changed)" in on_call.run("app diff shop")
        write("shop.yaml", "{mode: bad, db: {password: default}, a/~b: {c.d: 1.20}}")
        report = on_call.run("app rollback shop --to 1 --yes")
        same([line for line in report.splitlines()[2:] if line[0] == "+"],
             ['+a/~b."c.d": 1.10', '+mode: "good"'])
        assert "Partial" in report and "--secrets): token\n" in report and not has_marker(report), report
        same(admin.get("app/shop")["db"]["password"], f"{MARKER}-2")
        assert on_call.run("app get shop --explain").startswith(explained.split("\n\n")[0])

        on_call.run("app rollback shop --to 1 --secrets restore --yes")
        assert "db.password" in admin.run("app status shop")
        assert "Held back:  a/~b.c.d, mode, token\n" in on_call.run("app status shop")
        admin.send("DELETE", "kv/vault/?recurse&strict=false")
        assert "Broken:     missing-layer\n" in on_call.run("app status shop --show-secrets")
        admin.send("DELETE", "kv/shop.yaml?strict=false")
        assert "missing-layer: shop.yaml" in on_call.run("app status shop --show-secrets")


run_cases(cases_in(globals()))
