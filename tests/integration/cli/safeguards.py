"""The cases of bulk_writes_lose_nothing.sh. Each case starts with an empty store, history and directory."""
import base64
import functools
import json
import os
import shlex
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from harness.cases import cases_in, run_cases
from key_commands import DEADLINE_S, api, entries, live, run, store


def sync(*flags: str, status: int = 0, says: str = "") -> str:
    return run("kv", "sync", "conf", "app", "--yes", *flags, status=status, says=says)


def write(files: dict[str, str]) -> None:
    for name, text in files.items():
        Path("conf", name).parent.mkdir(parents=True, exist_ok=True)
        Path("conf", name).write_text(text)


def file_of(keys: dict[str, str], **fields: object) -> bytes:
    return json.dumps([{"key": key, "value": base64.b64encode(value.encode()).decode(), **fields}
                       for key, value in keys.items()]).encode()


def printed_reverts(*words: str, status: int = 0, stdin: bytes = b"") -> list[list[str]]:
    done = subprocess.run(["raftkv", *words], input=stdin, capture_output=True, timeout=DEADLINE_S)
    assert done.returncode == status, done
    return [shlex.split(line.split("run: raftkv ")[1])
            for line in done.stderr.decode().splitlines() if "run: raftkv " in line]


def mode_of(path: str) -> int:
    return os.stat(path).st_mode & 0o777


def wait_for_app(settings: object) -> None:
    deadline = time.monotonic() + DEADLINE_S
    while subprocess.run(["raftkv", "app", "get", "shop"], capture_output=True).returncode != 0 or json.loads(
            run("app", "get", "shop")) != settings:
        assert time.monotonic() < deadline


def test_first_sync_overwrites_and_later_ones_protect() -> None:
    store({"app/a": "by hand", "app/same": "1", "app/extra": "1"})
    api("PUT", "kv/app/timed?ttl=1h", "by hand")
    write({"a": "1", "same": "1", "timed": "1"})
    sync()
    write({"same": "2"})
    api("PUT", "kv/app/new", "hotfix")
    sync("--delete", status=1, says="app/new: the sync would overwrite")
    sync("--delete", "--exclude", "new")
    assert live() == {"app/a": "1", "app/same": "2", "app/timed": "1", "app/new": "hotfix"}


def test_first_sync_counts_even_without_changes() -> None:
    store({"app/a": "1", "app/b": "1"})
    run("kv", "export", "app", "--dir", "conf")
    assert sync() == "No changes.\n"
    before = entries()
    assert sync() == "No changes.\n" and entries() == before
    api("PUT", "kv/app/b", "hotfix")
    sync(status=1, says="--no-protect-hotfixes")
    sync("--no-protect-hotfixes")
    assert live() == {"app/a": "1", "app/b": "1"}


def test_hotfix_is_protected_after_the_syncs_have_left_the_history() -> None:
    for key in ("app/a", "app/new"):
        write({"a": "1"})
        sync("--delete", "--no-protect-hotfixes")
        api("DELETE", "history/kv/app/?recurse")
        api("PUT", "kv/" + key, "hotfix")
        sync("--delete", status=1, says=f"{key}: the sync would overwrite")


def test_hotfix_with_a_ttl_is_protected() -> None:
    write({"a": "on", "b": "1"})
    sync()
    for name in ("a", "new"):
        api("PUT", f"kv/app/{name}?ttl=1h", "off")
    write({"new": "on"})
    assert [item["Key"] for item in json.loads(sync("--json", status=1))["Hotfixes"]] == ["app/a", "app/new"]
    write({"a": "off", "new": "off"})
    sync()
    assert not any("TTL" in entry for entry in entries().values())


def test_only_an_explicit_flag_needs_the_history() -> None:
    write({"a": "1"})
    run("history", "disable", "--yes")
    for flag in ("protect-hotfixes", "keep-rollbacks"):
        sync("--" + flag, status=1, says=f"pass --no-{flag}")
    sync(says="history is off")
    run("history", "enable")
    assert live() == {"app/a": "1"}


def test_broken_checkout_is_refused_without_delete() -> None:
    write({".keep": ""})
    sync(status=2, says="has no files")
    for text in ("<<<<<<< HEAD\n1\n=======\n2\n>>>>>>> main\n", "version https://git-lfs.github.com/spec/v1"):
        write({"a": "1", "broken": text})
        sync(status=2, says="--exclude")
        assert live() == {}
    sync("--exclude", "broken")
    assert live() == {"app/a": "1"}


def test_lists_lose_their_items_without_delete() -> None:
    store({"app/s/hosts/note": "kept", "app/other/0": "kept"})
    kept = live() | {"app/s/gone": "1"}
    for text, keys in (("hosts: [a, b, c]\ngone: 1", {"0": "a", "1": "b", "2": "c"}),
                       ("hosts: [a, c]", {"0": "a", "1": "c"}),
                       ("hosts: [{n: a, admin: 1}, {n: b}]", {"0/n": "a", "0/admin": "1", "1/n": "b"}),
                       ("hosts: [{n: b}]", {"0/n": "b"}), ("hosts: []", {"": "[]"}),
                       ("hosts: [[a, b]]", {"0/0": "a", "0/1": "b"})):
        write({"s.yaml": text})
        run("kv", "sync", "conf", "app", "--expand", "--check", status=3)
        sync("--expand")
        assert live() == kept | {f"app/s/hosts/{name}".rstrip("/"): value for name, value in keys.items()}
    api("PUT", "kv/app/s/hosts/1", "hotfix")
    sync("--expand", status=1, says="app/s/hosts/1: the sync would overwrite")
    sync("--expand", "--exclude", "s/hosts/1")
    assert live()["app/s/hosts/1"] == "hotfix"


def test_lists_lose_their_items_in_every_notation() -> None:
    store({"app/s/hostsfile": "kept", "app/s/hosts[x]": "kept", "app/s/other[1]": "kept"})
    kept = live()
    for name, text, keys in (
            ("s.yaml", "hosts:\n- a\n", {"/0": "a"}), ("s.yaml", "hosts:\n", {"": ""}),
            ("s.yaml", "hosts: [a, b]", {"/0": "a", "/1": "b"}), ("s.yaml", "hosts: a", {"": "a"}),
            ("s.properties", "hosts[0]=a\nhosts[1].n=b", {"[0]": "a", "[1].n": "b"}),
            ("s.properties", "hosts[0]=b", {"[0]": "b"}), ("s.properties", "hosts=a,b", {"": "a,b"})):
        write({name: text})
        sync("--expand")
        os.unlink("conf/" + name)
        assert live() == kept | {"app/s/hosts" + rest: value for rest, value in keys.items()}, text


def test_whole_store_needs_all() -> None:
    store({"other": "1"})
    write({"a": "1"})
    run("kv", "sync", "conf", "/", "--delete", "--yes", status=2, says="--all")
    run("kv", "sync", "conf", "/", "--delete", "--dry-run")
    run("kv", "sync", "conf", "/", "--delete", "--yes", "--all")
    run("kv", "revert", "/", "--recurse", "--yes", status=2, says="--all")
    assert live() == {"a": "1"}
    run("kv", "revert", "/", "--recurse", "--yes", "--all")
    assert live() == {"other": "1"}


def test_names_must_be_keys() -> None:
    store({"app/a": "1"})
    write({"a": "2"})
    for url in ("http://127.0.0.1:1/v1/kv/app/", "prod:8500/v1/kv/app/"):
        for words in (("copy", "app/", url, "--yes"), ("copy", url, "b/", "--yes"),
                      ("sync", "conf", url, "--yes"), ("export", url)):
            run("kv", *words, status=1, says="a URL cannot name keys")
    run("kv", "export", "", status=2, says="empty")
    run("kv", "copy", "app/", "/http://x/", "--yes")
    assert live() == {"app/a": "1", "http://x/a": "1"}


def test_change_that_breaks_an_app_needs_no_strict() -> None:
    write({"base.yaml": "pool: 5\n"})
    sync()
    before = str(entries()["app/base.yaml"]["ModifyIndex"])
    write({"prod.yaml": "host: db1\n"})
    sync()
    run("app", "set", "shop", "--layer", "app/base.yaml", "--layer", "app/prod.yaml")
    os.unlink("conf/prod.yaml")
    store({"stage/base.yaml": "pool: 5\n"})
    for words in (("sync", "conf", "app", "--delete", "--no-protect-hotfixes"),
                  ("copy", "stage/", "app/", "--delete"), ("revert", "app", "--recurse", "--to", before)):
        for flags in ((), ("--batches",)):
            wait_for_app({"host": "db1", "pool": 5})
            run("kv", *words, *flags, "--yes", status=1, says="pass --no-strict")
            assert "app/prod.yaml" in live()
            run("kv", *words, *flags, "--yes", "--no-strict")
            assert "app/prod.yaml" not in live()
            undo, = printed_reverts("kv", "import", stdin=file_of({"app/prod.yaml": "host: db1\n"}))
    wait_for_app({"host": "db1", "pool": 5})
    run(*undo, "--yes")
    assert "--no-strict" in undo and "app/prod.yaml" not in live()


def test_revert_route_needs_the_same_confirmation() -> None:
    store({"app/base.yaml": "pool: 5\n"})
    index = entries()["app/base.yaml"]["ModifyIndex"]
    store({"app/prod.yaml": "host: db1\n"})
    run("app", "set", "shop", "--layer", "app/base.yaml", "--layer", "app/prod.yaml")
    for is_batch in (False, True):
        store({"app/prod.yaml": "host: db1\n"})
        wait_for_app({"host": "db1", "pool": 5})
        plan = json.loads(api("GET", f"history/revert/app/?recurse&restores&to={index}"))
        path = f"history/revert/app/?recurse&cas={plan['Index']}" + f"&to={index}" * (not is_batch)
        body = plan["Changes"][0]["Restore"] * is_batch
        assert b"would break" in api("PUT", path, body, statuses=(422,)) and "app/prod.yaml" in live()
        api("PUT", path + "&strict=false", body)
        assert "app/prod.yaml" not in live()


def test_batches_may_pass_through_a_state_that_breaks_an_app() -> None:
    write({"layer/a": "1", "layer/z": "1", "kept": "1"} | {f"layer/m{number}": "1" for number in range(100)})
    sync("--batches")
    schema = {"dependencies": {"z": ["a"]}}
    Path("schema.json").write_text(json.dumps(schema))
    run("app", "set", "shop", "--layer", "app/layer/", "--schema", "schema.json")
    wait_for_app({path.name: "1" for path in Path("conf/layer").iterdir()})
    for path in Path("conf/layer").iterdir():
        path.unlink()
    write({"layer/only": "1"})
    sync("--delete", "--batches")
    wait_for_app({"only": "1"})


def test_revert_refuses_to_undo_only_the_last_batch() -> None:
    good = {f"app/k{number:03}": "good" for number in range(200)}
    bad = good | dict.fromkeys(("app/k010", "app/k100", "app/k190"), "bad")
    run("kv", "import", "-m", "good", stdin=file_of(good))
    run("kv", "import", stdin=file_of(bad))
    everything, last = printed_reverts("kv", "revert", "app/", "--yes", status=1)
    assert live() == bad
    run(*last, "--yes")
    assert live() == bad | {"app/k190": "good"}
    run(*everything, "--yes", "-m", "all")
    assert live() == good

    write({key.removeprefix("app/"): "synced" for key in good})
    sync("--batches")
    everything, _ = printed_reverts("kv", "revert", "app/", "--yes", status=1)
    run(*everything, "--yes")
    assert live() == good


def test_revert_undoes_a_change_that_is_whole() -> None:
    write({"a": "1", "b": "1"})
    sync()
    write({"a": "2"})
    sync()
    run("kv", "revert", "app/", "--yes")
    assert live() == {"app/a": "1", "app/b": "1"}
    write({"a": "1", "b": "2"})
    assert "now contain: 1" in sync("-m", "adopts a, and then changes b")
    run("kv", "revert", "app/", "--yes")
    assert live() == {"app/a": "1", "app/b": "1"}


def test_export_stays_in_its_folder() -> None:
    store({"app": "0", "app/a": "1", "app2/a": "2", "db/a": "3"})
    run("snapshot", "save", "backup")
    for source in ((), ("--from-snapshot", "backup")):
        def keys(*words: str) -> list[str]:
            return [entry["key"] for entry in json.loads(run("kv", "export", *words, *source))]

        text = run("kv", "export", "app", *source, status=1, says="app2/a: the name also matches")
        run("kv", "import", stdin=text.encode(), status=2)
        assert keys("app/") == ["app/a"] and keys("db") == ["db/a"] and len(keys()) == len(keys("/")) == 4
        assert keys("app", "--prefix") == ["app", "app/a", "app2/a"]


def test_export_of_a_part_is_incomplete() -> None:
    store({"app/a": "1", "app/hidden/b": "2"})
    run("acl", "policy", "create", "part", "-",
        stdin=b'key_prefix "app/" { policy = "read" }\nkey_prefix "app/hidden/" { policy = "deny" }')
    token = run("acl", "token", "create", "--policy", "part").strip()
    text = run("kv", "export", "app/", "--token", token, status=3, says="incomplete")
    assert [entry["key"] for entry in json.loads(text)] == ["app/a"]


def test_export_with_a_token_for_the_folder_is_complete() -> None:
    store({"app/a": "1", "app/db/b": "2", "app2/c": "3"})
    token = run("acl", "token", "create", "--read", "app/").strip()
    text = run("kv", "export", "app", "--token", token)
    assert [entry["key"] for entry in json.loads(text)] == ["app/a", "app/db/b"]
    run("kv", "export", "app", "--prefix", "--token", token, status=3, says="incomplete")
    token = run("acl", "token", "create", "--read", "app/db/").strip()
    run("kv", "export", "app", "--token", token, status=3, says="incomplete")


def test_files_of_secrets_are_private() -> None:
    store({"app/open": "1", "app/db/old": "2", "app/db/new": "3"})
    run("secret", "add", "app/db/", "--yes")
    run("snapshot", "save", "backup")
    os.umask(0o022)
    for out, source in (("live", ()), ("saved", ("--from-snapshot", "backup"))):
        os.makedirs(out + "/db")
        Path(out, "db/old").touch()
        run("kv", "export", "app", "--dir", out, *source)
        assert [mode_of(f"{out}/{name}") for name in ("open", "db/old", "db/new")] == [0o644, 0o600, 0o600]
        for name, mode in (("app/open", 0o644), ("app/", 0o600)):
            with open(out + ".json", "w") as file:
                subprocess.run(["raftkv", "kv", "export", name, *source], stdout=file, check=True)
            assert mode_of(out + ".json") == mode
    run("secret", "remove", "app/db/", "--yes")


def test_ttls_survive_an_export_and_an_import() -> None:
    def state() -> dict[str, object]:
        return {key: (entry["Value"], entry["Flags"], entry.get("TTL")) for key, entry in entries().items()}

    store({"app/b": "permanent", "app/z": ""})
    api("PUT", "kv/app/a?ttl=1h&flags=7", "x\n")
    api("PUT", "kv/app/c/../%3F%20d?ttl=3600500ms")
    before = state()
    run("snapshot", "save", "backup")
    exported, listing = run("kv", "export", "app/"), api("GET", "kv/app/?recurse")
    assert run("kv", "export", "app/", "--from-snapshot", "backup") == exported
    assert [entry.get("ttl") for entry in json.loads(exported)] == ["1h0m0s", None, "1h0m0.5s", None]
    assert run("kv", "import", "--dry-run", stdin=exported.encode()) == "No changes.\n"
    run("kv", "export", "app", "--dir", "out", status=3, says="app/a: not exported: it has a TTL")
    assert sorted(os.listdir("out")) == ["b", "z"]
    for text in (exported.encode(), listing):
        api("DELETE", "kv/app/?recurse")
        assert run("kv", "import", "--json", stdin=text) == '{"Keys":4}\n' and state() == before
    for ttl in (30, "30", "-1s", "1s\0", "999999h"):
        run("kv", "import", stdin=file_of({"app/b": "x"}, ttl=ttl), status=2, says="ttl is not a duration")
    assert state() == before


def test_import_refuses_unknown_fields_that_have_a_value() -> None:
    store({"app/a": "old"})
    for fields in ({"flag": 1}, {"namespace": "team"}, {"tll": "5s"}):
        run("kv", "import", stdin=file_of({"app/a": "new"}, **fields), status=2,
            says=f"entry 1: {next(iter(fields))} is an unknown")
    assert live() == {"app/a": "old"}
    run("kv", "import", stdin=file_of({"app/a": "new"}, note="", namespace="default", ttl=None))
    assert live() == {"app/a": "new"}


def test_import_skips_held_locks() -> None:
    session = json.loads(api("PUT", "session/create"))["ID"]
    api("PUT", f"kv/app/k100?acquire={session}", "holder")
    before = entries()
    keys = {f"app/k{number:03}": "new" for number in range(150)}
    text = run("kv", "import", "--dry-run", stdin=file_of(keys), status=3, says="app/k100: skipped")
    assert "149 to create, 0 to update" in text
    run("kv", "import", stdin=file_of({"app/k100": "new"}, ttl="1h"), status=3)
    undo, = printed_reverts("kv", "import", stdin=file_of(keys), status=3)
    assert live() == keys | {"app/k100": "holder"}
    run(*undo, "--yes")
    assert entries() == before
    run("history", "disable", "--yes")
    text = run("kv", "import", "--json", stdin=file_of(keys), status=3)
    run("history", "enable")
    assert json.loads(text) == {"Keys": 149, "Skipped": 1} and live()["app/k100"] == "holder"
    api("PUT", "session/destroy/" + session)


def test_name_that_is_not_utf8_is_deleted_and_counted() -> None:
    name = os.fsdecode(b"a\xc3")
    for key in "a%C3", "a%C3/b":
        api("PUT", f"kv/{key}")
    run("kv", "delete", name, "--recurse", says="Deleted 2 keys")
    assert live() == {}
    for key in "a%C3", "a%C3%A9":
        api("PUT", f"kv/{key}")
    done = subprocess.run(["raftkv", "kv", "delete", name, "--recurse"], capture_output=True,
                          timeout=DEADLINE_S)
    assert done.returncode == 1 and b"also matches" in done.stderr, done
    run("kv", "delete", name, says="Deleted 1 key")


def from_scratch(case: Callable[[], None]) -> Callable[[], None]:
    @functools.wraps(case)
    def wrapped() -> None:
        api("DELETE", "apps/definition/shop")
        api("DELETE", "kv/?recurse&all")
        api("DELETE", "history/kv/?recurse")
        os.makedirs(START / case.__name__)
        os.chdir(START / case.__name__)
        case()
    return wrapped


START = Path.cwd()
run_cases([from_scratch(case) for case in cases_in(globals())])
