"""The cases of folders_are_copied.sh. Each case starts with an empty store."""
import base64
import functools
import json
import random
import shlex
import time

from harness.cases import cases_in, run_cases
from key_commands import DEADLINE_S, Terminal, api, entries, live, run, store


def copy(*flags, status=0, says=""):
    return run("kv", "copy", "stage/", "prod/", *flags, status=status, says=says)


def diff(*flags, status=0, says=""):
    return run("kv", "diff", "stage/", "prod/", *flags, status=status, says=says)


def undo(output):
    """Runs the command that a copy has printed."""
    run(*shlex.split(output.split("To undo: raftkv ")[1]), "--yes")


def state():
    return {key: (entry["Value"], entry["Flags"]) for key, entry in entries().items()}


def token_for(name, rules):
    run("acl", "policy", "create", name, "-", stdin=rules.encode())
    return "--token", run("acl", "token", "create", "--policy", name).strip()


def test_diff_shows_both_sides():
    store({"stage/same": "1", "prod/same": "1", "stage/db/host": "s", "prod/db/host": "p", "stage/new": "n",
           "prod/old": "o", "stage-x/a": "x", "prod-x/b": "x", "stage/db/": ""})
    text = ("--- stage/db/host\n+++ prod/db/host\n@@ -1 +1 @@\n-s\n+p\n"
            "--- stage/new\n+++ /dev/null\n@@ -1 +0,0 @@\n-n\n"
            "--- /dev/null\n+++ prod/old\n@@ -0,0 +1 @@\n+o\n")
    assert diff() == diff("--check", status=3) == text
    assert run("kv", "diff", "stage/", "prod") == run("kv", "diff", "/stage", "prod", "--recurse") == text
    assert json.loads(diff("--json", "--exclude", "db/", "--exclude", "prod/old")) == [
        {"First": {"Key": "stage/new", "Flags": 0, "Value": "bg==", "Expires": False}, "Second": None}]
    assert diff("--check", "--exclude", "stage/db/host", "--exclude", "???", says="no differences") == ""
    assert run("kv", "diff", "stage/db/host", "prod/db/", "--check", status=3) == text.split("--- stage/n")[0]
    assert run("kv", "diff", "stage/same", "prod/same", "--check", "--json") == "[]\n"
    run("kv", "put", "prod/same", "1", "--flags", "7")
    assert "The flags differ: -0 +7" in run("kv", "diff", "stage/same", "prod/same", "--check", status=3)
    assert "+1" not in run("kv", "diff", "prod/same")


def test_mistaken_names_change_nothing():
    store({"stage/a": "1", "prod/b": "2", "empty/": ""})
    before = entries()
    for command in (("diff", "--check"), ("copy", "--yes", "--delete")):
        run("kv", *command, "stag/", "prd/", status=1, says="stag/: the folder has no keys")
        run("kv", *command, "stage", "prod", status=1, says="end it with a slash")
        run("kv", *command, "", "prod/", status=2, says="the first name is empty")
        run("kv", *command, "stage/", "", status=2, says="the second name is empty")
        run("kv", *command, "stage/", "prod/", "--exclude", "!a", status=2, says="negation")
    for source in ("stag/", "empty/", "stage/b"):
        run("kv", "copy", source, "prod/", "--yes", "--delete", status=1, says="nothing was written")
    for names in (("stage/", "stage"), ("stage/", "stage/old/"), ("stage/", "/"), ("stage/a", "stage/")):
        run("kv", "copy", *names, "--yes", status=2, says="overlap")
    copy("--yes", "--delete", "--exclude", "a", status=1, says="all keys of the source are excluded")
    run("kv", "copy", "stage/a", "prod/", "--yes", "--exclude", "a", status=2, says="needs two folders")
    for flag in ("--dry-run", "--yes"):
        copy(flag, "--exclude", "b", "--exclude", "database/", status=1, says="database/: this --exclude")
    copy("--dry-run", "--exclude", "database/", "--no-strict", says="matches no key")
    run("kv", "diff", "stage/a", "--check", status=2, says="two names")
    diff("--since", "1h", status=2, says="only one")
    copy(status=1, says="--yes")
    assert entries() == before


def test_random_copies_are_exact_and_undone_by_one_revert():
    chance = random.Random(104)
    names = ["a", "a/b", "a-b", "db/url", "db/pool", "ü ?#", "z"]
    for _ in range(25):
        operations = [{"KV": {"Verb": "set", "Key": "stage/kept", "Value": ""}}]
        for key in [folder + name for folder in ("stage/", "prod/", "prod-x/") for name in names]:
            value = base64.b64encode(chance.choice([b"", b"1", b"2\n", b"\xff\0"])).decode()
            operations.append({"KV": chance.choice([
                {"Verb": "delete", "Key": key},
                {"Verb": "set", "Key": key, "Value": value},
                {"Verb": "set", "Key": key, "Value": value, "Flags": chance.choice([0, 2 ** 64 - 1])}])})
        api("PUT", "txn", json.dumps(operations))
        deletes, excludes = chance.random() < 0.5, chance.random() < 0.5
        exclusion = ["--exclude", "db/"] * excludes
        flags = ["--delete"] * deletes + exclusion + ["--no-strict"] * excludes
        before = state()
        expected = dict(before)
        for name in ["kept", *(name for name in names if not (excludes and name.startswith("db/")))]:
            if "stage/" + name in before:
                expected["prod/" + name] = before["stage/" + name]
            elif deletes:
                expected.pop("prod/" + name, None)
        shown = copy("--dry-run", *flags)
        assert state() == before
        output = copy("--yes", *flags)
        assert state() == expected and output.startswith(shown), (flags, output)
        assert "No changes." in copy("--yes", *flags)
        if deletes:
            diff("--check", *exclusion)
        undo(output)
        assert state() == before


def test_copy_is_one_change_with_a_message():
    store({"stage/a": "1", "stage/b": "2", "prod/c": "3"})
    assert "only the target has, which --delete would delete: 1" in copy("--dry-run")
    result = json.loads(copy("--yes", "--json", "--delete"))
    versions = json.loads(run("kv", "log", "prod/", "--recurse", "--json", "--limit", "3"))
    assert {(version["Index"], version["Message"], version["OutsideSync"]) for version in versions} == {
        (result.pop("Index"), "copy from stage/", True)}
    assert result == {"Applied": True, "Changed": 3, "Changes": [
        {"Key": "prod/a", "Action": "create"}, {"Key": "prod/b", "Action": "create"},
        {"Key": "prod/c", "Action": "delete"}]}
    before = live()
    output = run("kv", "copy", "stage/b", "it's $HOME", "--yes", "-m", "a spare")
    assert live() == before | {"it's $HOME": "2"} and "a spare" in run("kv", "log", "it's $HOME")
    undo(output)
    assert live() == before


def test_undo_is_promised_only_for_recorded_keys():
    store({"stage/a": "2", "stage/cache/b": "2", "stage/notice": "2", "prod/a": "1", "prod/cache/b": "1"})
    api("PUT", "kv/prod/notice?ttl=1h", "1")
    assert "Only the second key has a TTL." in diff()
    run("history", "configure", "--exclude", "prod/cache/", "--yes")
    output = copy("--yes", says="can undo 1 of the 3 changes")
    assert "removes the TTL" in output and "To undo:" not in output
    undo(output.replace("To undo those", "To undo"))
    assert [live()["prod/" + name] for name in ("a", "cache/b", "notice")] == ["1", "2", "2"]
    run("history", "configure", "--no-exclude", "--yes")
    run("history", "disable", "--yes")
    assert "To undo" not in copy("--yes", says="can undo 0 of the 1 changes")
    run("history", "enable")


def test_copy_writes_what_it_showed():
    start = {"stage/created": "s", "stage/updated": "s", "stage/same": "1",
             "prod/updated": "p", "prod/same": "1", "prod/deleted": "p"}
    for method, name in [("PUT", name) for name in ("created", "updated", "same", "deleted", "added")] + [
            ("DELETE", "same"), ("DELETE", "updated")]:
        api("DELETE", "kv/?recurse&all")
        store(start)
        terminal = Terminal("kv", "copy", "stage/", "prod/", "--delete").shows("[y/N]")
        api(method, "kv/prod/" + name, "meanwhile" if method == "PUT" else "")
        before = entries()
        terminal.reply("y").shows(f"prod/{name}: another client wrote").shows("nothing was written").ends(1)
        assert entries() == before

    api("DELETE", "kv/?recurse&all")
    store(start)
    Terminal("kv", "copy", "stage/", "prod/").shows("[y/N]").reply("n").ends(1)
    terminal = Terminal("kv", "copy", "stage/", "prod/", "--exclude", "count", "--no-strict").shows("[y/N]")
    store({"stage/updated": "later", "stage/more": "later", "prod/count": "1"})
    api("PUT", "kv/prod/alive?ttl=1h", "1")
    terminal.reply("y").ends(0)
    assert live()["prod/updated"] == "s" and "prod/more" not in live()


def test_locks_and_expiry_are_not_copied():
    session = json.loads(api("PUT", "session/create"))["ID"]
    store({"stage/a": "1", "stage/held": "1", "prod/notice": "p"})
    for key in ("stage/leader", "prod/own", "prod/held"):
        api("PUT", f"kv/{key}?acquire={session}", "me")
    for key in ("stage/notice", "prod/alive", "prod/a"):
        api("PUT", f"kv/{key}?ttl=1h", "1")
    copy("--yes", status=1, says="prod/held: cannot be changed while a session holds")
    copy("--yes", "--delete", "--exclude", "held", says="stage/leader: left out: a session")
    assert {key: value for key, value in live().items() if key.startswith("prod/")} == {
        "prod/a": "1", "prod/held": "me", "prod/own": "me", "prod/alive": "1", "prod/notice": "p"}
    for name in ("leader", "notice"):
        run("kv", "copy", "stage/" + name, "prod/", "--yes")
    assert not any({"TTL", "Session"} & set(entries()["prod/" + name]) for name in ("a", "leader", "notice"))
    assert (live()["prod/leader"], live()["prod/notice"]) == ("me", "1")


def test_secrets_are_masked_and_stay_secret():
    for prefix in ("stage/both/", "prod/both/", "stage/left/", "prod/right/"):
        run("secret", "add", prefix, "--yes")
    store({f"{side}/{name}/pw": f"hunter-{side}"
           for side in ("stage", "prod") for name in ("both", "left", "right")})
    store({"stage/a": "1"} | dict.fromkeys(("stage/left/new", "stage/right/new", "prod/both/own"), "hunter"))
    assert "hunter" not in diff() and diff("--show-secrets").count("hunter") == 9
    sides = [side for pair in json.loads(diff("--json"))[1:] for side in pair.values() if side]
    assert len(sides) == 9 and all(side["Value"] == "(secret)" and side["Secret"] for side in sides)
    before = entries()
    for flags in (("--yes",), ("--dry-run",), ("--yes", "--show-secrets")):
        assert "hunter" not in copy(*flags, status=1, says="stage/left/pw: is secret, but its copy")
    run("kv", "copy", "stage/both/pw", "open", "--yes", status=1, says="--expose-secrets")
    assert entries() == before
    assert "hunter" not in copy("--yes", "--delete", "--exclude", "left/", "--overwrite-secrets",
                                says="prod/both/own: left out")
    assert [live()[f"prod/{name}/pw"] for name in ("both", "left", "right")] == [
        "hunter-stage", "hunter-prod", "hunter-stage"]
    assert "hunter" not in copy("--yes", "--expose-secrets")
    assert live()["prod/left/pw"] == "hunter-stage" and "prod/both/own" in live()

    store({"stage/a": "2"})
    token = token_for("broad", 'key_prefix "" { policy = "write" }')
    copy("--yes", "--delete", *token, status=1, says="may read every key of the source")
    for prefix in ("stage/left/", "prod/right/"):
        run("secret", "remove", prefix, "--yes")
    copy("--yes", *token, says="a token must be able to write all its keys")
    assert live()["prod/a"] == "2"
    for prefix in ("stage/both/", "prod/both/"):
        run("secret", "remove", prefix, "--yes")


def test_secrets_of_the_target_are_overwritten_only_on_request():
    for prefix in ("stage/db/", "prod/db/"):
        run("secret", "add", prefix, "--yes")
    store({f"{side}/{name}": side for side in ("stage", "prod") for name in ("db/user", "db/pw", "open")})
    store({"stage/db/new": "1", "stage/db/same": "1", "prod/db/same": "1"})
    before = entries()
    for flags in (("--yes",), ("--dry-run",), ("--yes", "--no-strict"), ("--yes", "--exclude", "user")):
        copy(*flags, status=1, says="prod/db/pw: the target would lose this secret")
    assert entries() == before
    copy("--yes", "--exclude", "pw", "--exclude", "user")
    assert [live()["prod/" + name] for name in ("open", "db/new", "db/pw")] == ["stage", "1", "prod"]
    run("kv", "copy", "stage/db/user", "prod/db/", "--yes")
    copy("--yes", "--overwrite-secrets")
    assert live()["prod/db/pw"] == live()["prod/db/user"] == "stage"
    store({"prod/db/own": "1"})
    words = ("kv", "copy", "stage/db/", "prod/db/", "--delete", "--yes")
    run(*words, status=1, says="prod/db/own: the target would lose")
    run(*words, "--overwrite-secrets")
    assert "prod/db/own" not in live()
    for prefix in ("stage/db/", "prod/db/"):
        run("secret", "remove", prefix, "--yes")


def test_hidden_keys_are_not_missing_keys():
    store({"stage/a": "1", "stage/db/url": "s", "prod/db/url": "p"})
    token = token_for("part", 'key_prefix "stage/" { policy = "read" }\n'
                              'key_prefix "prod/" { policy = "write" }\n'
                              'key_prefix "stage/db/" { policy = "deny" }')
    diff(*token, status=3, says="only part of the folder")
    diff("--check", *token, status=1, says="may read both")
    copy("--yes", "--delete", *token, status=1, says="may read every key of the source")
    run("kv", "copy", "other/", "prod/", "--yes", "--delete", *token, status=1, says="lacks permission")
    run("kv", "copy", "stage", "prod", "--yes", *token, status=1, says="end it with a slash")
    run("kv", "copy", "prod/", "stage/", "--yes", *token, status=1, says="nothing was written")
    copy("--yes", *token, status=3, says="only part of the folder")
    assert live() == {"stage/a": "1", "stage/db/url": "s", "prod/db/url": "p", "prod/a": "1"}


def test_large_copy_needs_batches_and_obeys_schemas():
    for part in "ab":
        store({f"stage/{part}{number:02}": "v" for number in range(50)})
    store({"stage/typed/db": '{"port": 70000}'})
    api("PUT", "schema/prod/typed/?format=json", '{"properties": {"port": {"maximum": 65535}}}')
    before = live()
    copy("--yes", "--exclude", "typed/", status=1, says="--batches")
    for flags in (("--yes", "--batches"), ("--yes", "--exclude", "a*"), ("--dry-run", "--exclude", "a*")):
        copy(*flags, status=1, says="stage/typed/db: the rejected value comes from this key")
    api("DELETE", "schema/prod/typed/")
    assert live() == before
    output = copy("--yes", "--batches")
    diff("--check")
    undo(output)
    assert live() == before


def test_apps_are_previewed_and_freezes_hold():
    store({"prod/shop.yaml": "pool: 2\n", "stage/shop.yaml": "pool: 4\n", "stage/bad.yaml": "["})
    run("app", "set", "shop", "--layer", "prod/shop.yaml")
    deadline = time.monotonic() + DEADLINE_S
    while b"pool" not in api("GET", "app/shop"):
        assert time.monotonic() < deadline
    run("app", "freeze", "shop", "-m", "sale")
    for names in (("stage/", "prod/"), ("stage/shop.yaml", "prod/shop.yaml")):
        text = run("kv", "copy", *names, "--dry-run")
        assert "~ pool: 2 -> 4" in text and "The app is frozen" in text, text
    run("kv", "copy", "stage/bad.yaml", "prod/shop.yaml", "--yes", status=1, says="break 1")
    run("secret", "add", "vault/", "--yes")
    store({"vault/shop.yaml": "pool: hunter\n"})
    for flags in ((), ("--json", "--show-values"), ("--show-secrets",)):
        text = run("kv", "copy", "vault/", "prod/", "--dry-run", "--expose-secrets", *flags)
        assert "pool" in text if "--show-secrets" in flags else "hunter" not in text, text
    run("secret", "remove", "vault/", "--yes")
    copy("--yes")
    assert live()["prod/shop.yaml"] == "pool: 4\n" and json.loads(run("app", "get", "shop")) == {"pool": 2}
    run("app", "delete", "shop", "--yes")


def on_empty_store(case):
    @functools.wraps(case)
    def wrapped():
        api("DELETE", "kv/?recurse&all")
        case()
    return wrapped


run_cases([on_empty_store(case) for case in cases_in(globals())])
