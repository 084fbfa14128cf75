#!/usr/bin/env python3
"""Deletes, renames, purges and puts either do what they appear to do, or change nothing. Each case has a node
of its own, with ACLs."""
import contextlib
import json
import os
import random
import subprocess
from pathlib import Path

from harness.cases import cases_in, check, run_cases, same
from harness.cluster import Cluster
from harness.waiting import wait_for
from key_commands import Terminal, api, live, run, store

DELETE_ALL = [("DELETE", "/v1/kv/?recurse&", None),
              ("PUT", "/v1/txn?", [{"KV": {"Verb": "delete-tree"}}])]


@contextlib.contextmanager
def node_with(keys):
    with Cluster("raftkvd", 1, ["--acl", "on"]) as cluster:
        node, = cluster.nodes
        os.environ["RAFTKV_ADDR"] = node.client
        os.environ.pop("RAFTKV_TOKEN", None)
        os.environ["RAFTKV_TOKEN"] = run("acl", "bootstrap", "--insecure-peers").strip()
        run("history", "enable")
        store(keys)
        yield node


def send(node, method, path, body=None):
    """Returns the status and the error code."""
    response = node.request(method, path, body, token=os.environ["RAFTKV_TOKEN"])
    return response.status, response.headers.get("X-Raftkv-Error")


def token_with(name, rules):
    run("acl", "policy", "create", name, "-", stdin=rules.encode())
    return json.loads(api("PUT", "acl/token", json.dumps({"Policies": [{"Name": name}]})))["SecretID"]


def document(app):
    return json.loads(api("GET", f"app/{app}"))


def test_empty_names_and_addresses_are_errors():
    with node_with({"a": "1"}):
        for words in (["kv", "delete", "", "--recurse", "--yes"], ["kv", "delete", "/", "--prefix"],
                      ["kv", "delete"], ["kv", "put", "", "x"], ["kv", "rename", "a", ""],
                      ["app", "freeze", "", "-m", "why"], ["app", "unfreeze", ""], ["leader", "transfer", ""],
                      ["schema", "delete", ""], ["service", "deregister", ""], ["kv", "import", ""],
                      ["acl", "token", "delete", ""], ["lock", "", "--", "true"],
                      ["app", "watch", "", "--", "true"], ["service", "register", "web", "--address", ""],
                      *(["kv", "put", "a", "2", flag, ""] for flag in ("--addr", "--token-file"))):
            run(*words, status=2, says=" is empty")
        done = subprocess.run(["raftkv", "kv", "put", "a", "2"], env=os.environ | {"RAFTKV_ADDR": ""},
                              capture_output=True, text=True)
        check(done.returncode == 2 and "RAFTKV_ADDR is empty" in done.stderr, done)
        same((live(), json.loads(run("app", "freezes", "--json"))), ({"a": "1"}, []))
        same(run("kv", "list", ""), "a\n")
        same(run("lock", "job", "--", "printf", "[%s]", ""), "[]")


def test_put_needs_a_value():
    with node_with({"a": "old", "blank": ""}):
        Path("empty").touch()
        run("kv", "put", "a", stdin=b"new", status=2, says="the value is missing")
        for source in (["-"], ["@empty"], ["-", "--dry-run"]):
            run("kv", "put", "a", *source, status=1, says="the input is empty")
        for line in (b"\n", b"\r\n"):
            run("kv", "put", "a", "-", stdin=line, status=1, says="the input is empty")
            run("kv", "put", "blank", "-", stdin=line)
        run("kv", "put", "blank", "-")
        run("kv", "put", "new", "@empty")
        same(live(), {"a": "old", "blank": "", "new": ""})
        for value in ("-1", "-.5", "-30s", "\n", ""):
            run("kv", "put", "a", value)
            same(live()["a"], value)
        run("kv", "put", "a", "-x", status=2, says="unknown flag")


def expected_delete(keys, name, flag):
    """Returns the keys that the command removes, or None if it must fail."""
    folder = name.rstrip("/") + "/"
    matches = {key for key in keys if key.startswith(name)}
    if flag == "--prefix":
        return matches
    if flag == "--recurse":
        return matches if all(key == name or key.startswith(folder) for key in matches) else None
    is_folder = any(key.startswith(folder) and key != folder for key in keys)
    return None if is_folder and (name == folder or name not in keys) else keys & {name}


def test_random_deletes_remove_what_they_name_or_nothing():
    names = ["a", "a/", "a/b", "a/b/", "a/b/c", "a/bc", "a-b", "ab", "ab/c", "b"]
    chance = random.Random(1)
    with node_with({}):
        for _ in range(150):
            store(dict.fromkeys(chance.sample(names, chance.choice([0, 1, 1, 2])), "x"))
            before, name = set(live()), chance.choice(names)
            flag = chance.choice([None, "--recurse", "--recurse", "--prefix"])
            removed = expected_delete(before, name, flag)
            run("kv", "delete", name, *filter(None, [flag]), status=1 if removed is None else 0,
                says="nothing was" if removed is None else f"Deleted {len(removed)} key")
            same(set(live()), before - (removed or set()), f"{name} {flag} of {before}")


def test_neighbor_is_found_beyond_the_first_page():
    with node_with({"big2": ""}):
        for start in range(0, 11000, 1000):
            store({f"big/{number}": "" for number in range(start, start + 1000)})
        run("kv", "delete", "big", "--recurse", "--dry-run", status=1, says="also matches big2")
        run("kv", "delete", "big/", "--recurse", says="Deleted 11000 keys.")
        same(live(), {"big2": ""})


def test_star_is_not_a_wildcard():
    with node_with({"old/a": "1", "old/": "", "odd*": "2"}):
        for words in (["old/*"], ["old/*", "--recurse"], ["ol*", "--prefix"], ["*"]):
            run("kv", "delete", *words, status=1, says="not a wildcard")
        run("kv", "delete", "odd*", says="Deleted 1 key.")
        index = json.loads(api("GET", "kv/old/"))[0]["ModifyIndex"]
        run("kv", "delete", "old/", "--cas", str(index), says="Deleted 1 key.")
        same(live(), {"old/a": "1"})


def test_whole_store_needs_all():
    with node_with({"a": "1", "b/c": "2"}):
        for operation in ('{"Verb": "delete-tree"}', '{"verb": "delete-tree", "key": ""}'):
            run("txn", "-", stdin=f'[{{"KV": {operation}}}]'.encode(), status=2, says="--all")
        run("kv", "delete", "b/", "--all", status=2)
        run("kv", "forget", "/", "--recurse", "--yes", status=2, says="--all")
        Terminal("kv", "delete", "--all").shows("(2 keys)? [y/N]").reply("").ends(1)
        same(len(live()), 2)
        Terminal("kv", "delete", "--all").shows("[y/N]").reply("y").shows("Deleted 2 keys.").ends(0)
        check(api("GET", "kv/a?history"), "the history is gone")
        run("kv", "forget", "/", "--recurse", "--yes", "--all")
        same(api("GET", "kv/a?history"), b"")
        run("history", "configure", "--max-size", "1MiB")
        for words in (["kv", "delete", "--all"], ["txn", "-", "--all"]):
            for name in "abc":
                store({name: "x" * 400_000})
            run(*words, stdin=json.dumps(DELETE_ALL[1][2]).encode())
            same(live(), {})


def test_unconfirmed_delete_of_all_keys_can_be_undone_or_is_refused():
    chance, outcomes = random.Random(2), set()
    with node_with({}) as node:
        run("history", "configure", "--max-size", "1MiB")
        for turn in range(60):
            # The history is empty in some turns, and full in others.
            if chance.random() < 0.25:
                api("DELETE", "history/kv/?recurse")
            total = chance.randrange(10_000, chance.choice([80_000, 400_000, 1_100_000]))
            count = chance.choice([4, 40, total // 400])
            keys = {f"{turn}/{number}": "x" * max(1, total // count - 90) for number in range(count)}
            for start in range(0, count, step := max(1, count // 4)):
                store(dict(list(keys.items())[start:start + step]))
            index = node.json("/v1/status/node", token=os.environ["RAFTKV_TOKEN"])["last_applied"]
            method, path, body = DELETE_ALL[turn % 2]
            outcome = send(node, method, path, body)
            outcomes.add((method, *outcome))
            if outcome[0] == 200:
                api("PUT", f"history/revert/{turn}/?recurse&to={index}")
            check(live() == keys, f"{outcome} lost some of {count} keys with {total} bytes")
            same((send(node, method, path + "all", body), live()), ((200, None), {}))
    same(outcomes, {(method, *outcome) for method in ("PUT", "DELETE")
                    for outcome in ((200, None), (422, "irreversible-delete"))})


def test_keys_without_a_history_do_not_prevent_a_delete_of_all():
    with node_with({}) as node:
        run("history", "configure", "--max-size", "1MiB", "--exclude", "cache/", "--yes")
        session = json.loads(api("PUT", "session/create", '{"NodeChecks": []}'))["ID"]
        for target in ("cache/{}", "lease/{}?ttl=1h", "lock/{}?acquire=" + session):
            for number in range(3):
                api("PUT", "kv/" + target.format(number), "x" * 400_000)
        store({"ordinary": "1"})
        same((send(node, *DELETE_ALL[0]), live()), ((200, None), {}))
        run("kv", "revert", "/", "--recurse", "--all", "--yes")
        same(live(), {"ordinary": "1"})
        for name in "abc":
            store({name: "x" * 400_000})
        run("history", "disable", "--yes")
        same((send(node, *DELETE_ALL[0]), live()), ((200, None), {}))


def test_rename_moves_no_folder():
    keys = {"a/": "", "a/x": "1", "b/x": "2", "empty/": ""}
    with node_with(keys) as node:
        for old, new in (("a/", "c/"), ("/b/", "c/"), ("a/x", "b/")):
            run("kv", "rename", old, new, status=1, says="is a folder")
        same((send(node, "PUT", "/v1/kv/a/?rename=c/")[0], live()), (400, keys))
        run("kv", "rename", "empty/", "void/")
        same(set(live()), {"a/", "a/x", "b/x", "void/"})


def test_rename_exposes_no_secret():
    with node_with({"vault/a": "1"}) as node:
        for prefix in ("vault/", "safe/"):
            run("secret", "add", prefix, "--yes")
        run("kv", "rename", "vault/a", "open/a", status=1, says="--expose-secrets")
        same(send(node, "PUT", "/v1/kv/vault/a?rename=open/a&expose-secrets=false"), (422, "exposes-secret"))
        run("kv", "rename", "vault/a", "safe/a")
        run("kv", "rename", "safe/a", "open/a", "--expose-secrets")
        same(live(), {"open/a": "1"})


def test_forget_of_a_secret_erases_its_earlier_names():
    with node_with({"first": "hunter2", "plain": "1", "bystander": "2", "other": "3"}):
        run("secret", "add", "vault/", "--yes")
        for old, new in (("first", "se cond"), ("se cond", "vault/a"), ("plain", "moved"),
                         ("other", "vault/b")):
            run("kv", "rename", old, new)
        run("kv", "forget", "vault/a", status=1, says="--yes")
        check(api("GET", "kv/vault/a?history") and api("GET", "kv/first?history"), "erased without consent")
        run("kv", "forget", "vault/a", "--yes", says="earlier name first")
        same([api("GET", f"kv/{name}?history") for name in ("first", "se%20cond")], [b"", b""])
        run("kv", "forget", "moved", "--yes", status=3, says='earlier name "plain"')
        for name, rules in (("blind", ""), ("reader", 'key "other" { policy = "read" }')):
            token = token_with(name, 'key_prefix "vault/" { policy = "write" }\n' + rules)
            run("kv", "forget", "vault/b", "--yes", "--token", token, status=3, says="remain under earlier")
        check(all(api("GET", f"kv/{name}?history") for name in ("plain", "bystander", "other")), "erased")


def test_delete_that_breaks_an_app_needs_confirmation():
    keys = {"shop/base.yaml": "pool: 5\n", "shop/prod.yaml": "host: db\n", "shop/extra.yaml": "a: 1\n"}
    with node_with(keys) as node:
        run("app", "set", "shop", "--layer", "shop/base.yaml", "--layer", "shop/prod.yaml",
            "--optional-layer", "shop/extra.yaml")
        transaction = json.dumps([{"KV": {"Verb": "delete", "Key": "shop/prod.yaml"}}]).encode()
        for words in (["kv", "delete", "shop/prod.yaml"], ["kv", "delete", "shop", "--recurse"],
                      ["kv", "delete", "--all"], ["kv", "delete", "shop/prod.yaml", "--dry-run"],
                      ["kv", "rename", "shop/prod.yaml", "shop/old.yaml"], ["txn", "-"]):
            run(*words, stdin=transaction, status=1, says="--no-strict")
            same(live(), keys)
            run(*words, "--no-strict", stdin=transaction)
            same("shop/prod.yaml" in live(), "--dry-run" in words, words)
            api("DELETE", "kv/shop/old.yaml")
            store(keys)
        same(send(node, "DELETE", "/v1/kv/shop/prod.yaml?strict"), (422, "breaks-app"))
        # A confirmation does not cover a bad value, so the code must not suggest one.
        mixed = json.loads(transaction) + [{"KV": {"Verb": "set", "Key": "shop/base.yaml", "Value": "Ww=="}}]
        for query in ("", "?strict=false"):
            same(send(node, "PUT", "/v1/txn" + query, mixed), (422, "unprocessable"))
        run("kv", "delete", "shop/extra.yaml")
        same(document("shop"), {"pool": 5, "host": "db"})
        run("kv", "delete", "shop/prod.yaml", "--no-strict", says="the write breaks")
        run("kv", "patch", "shop/base.yaml", "pool=50", says='"shop" is broken, and will not serve')
        same(document("shop")["pool"], 5)
        run("kv", "delete", "shop/base.yaml")


def test_expiry_and_apps_of_mere_readers_block_no_delete():
    with node_with({"shared.yaml": "a: 1\n"}):
        token = token_with("reader", 'key_prefix "" { policy = "read" }\napp_prefix "" { policy = "write" }\n'
                                     'service_prefix "" { policy = "write" }')
        run("app", "set", "guest", "--layer", "shared.yaml", "--token", token)
        run("kv", "delete", "shared.yaml", "--dry-run")
        run("kv", "delete", "shared.yaml", says="the write breaks")
        session = json.loads(api("PUT", "session/create", '{"NodeChecks": [], "Behavior": "delete"}'))["ID"]
        api("PUT", f"kv/held.yaml?acquire={session}", "a: 1\n")
        store({"brief.yaml": "a: 1\n"})
        for name in ("held", "brief"):
            run("app", "set", name, "--layer", f"{name}.yaml")
        api("PUT", f"session/destroy/{session}")
        api("PUT", "kv/brief.yaml?ttl=1ms", "a: 2\n")
        wait_for("the expiry", lambda: live() == {})


run_cases(cases_in(globals()))
