"""The cases of directories_are_synced.sh. Usage: syncing.py DATA_DIR [CASE...]

Each case starts with an empty store and an empty working directory.
"""
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

from key_commands import DEADLINE_S, Terminal, api, entries, live, run, store

DATA = Path(sys.argv[1])
PROFILE = "\n---\nspring.config.activate.on-profile: prod\n"


def sync(*flags: str, status: int = 0, says: str = "") -> str:
    return run("kv", "sync", "conf", "app", *flags, status=status, says=says)


def write(files: dict[str, str], directory: str = "conf") -> None:
    for name, text in files.items():
        path = Path(directory, name)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(text.encode())


def files_of(directory: str) -> dict[str, str]:
    return {str(path.relative_to(directory)): path.read_bytes().decode()
            for path in Path(directory).rglob("*") if path.is_file()}


def only_differences_are_written_in_one_transaction() -> None:
    outside = {"app": "x", "app2/old": "x"}
    store({"app/same": "1\r\n", "app/old": "x", **outside})
    run("kv", "put", "app/db/url", "old", "--flags", "7")
    write({"same": "1\r\n", "db/url": "new", "empty": "", ".git/config": "x", "db/.swp": "x"})
    before = entries()
    assert "1 to create, 1 to update, 1 to delete." in sync("--delete", "--dry-run")
    assert "-old\n+new\n" in sync("--check", status=3)
    sync(status=1, says="--yes")
    assert entries() == before

    assert "--delete would delete: 1" in sync("--yes")
    after = entries()
    assert after["app/same"] == before["app/same"] and after["app/db/url"]["Flags"] == 7
    assert after["app/db/url"]["ModifyIndex"] == after["app/empty"]["ModifyIndex"]
    sync("--check")
    sync("--check", "--delete", status=3)
    assert json.loads(sync("--delete", "--dry-run", "--json"))["Applied"] is False
    assert json.loads(sync("--delete", "--yes", "--json")) == {
        "Changes": [{"Key": "app/old", "Action": "delete"}], "Applied": True, "Changed": 1}
    assert live() == {"app/same": "1\r\n", "app/db/url": "new", "app/empty": "", **outside}
    sync("--check", "--token", "unknown", status=1)
    run("kv", "sync", "conf", "", "--yes", status=2, says="the prefix is empty")


def patch_accepts_the_diff() -> None:
    lines = [f"line {number}\n" for number in range(40)]
    old = {"a": "".join(lines), "b": "no newline", "gone": "x\n"}
    new = {"a": "".join(["first\n", *lines[:9], *lines[11:30], "x\n", *lines[30:]]), "b": "one\n", "c": "y\n"}
    store({"app/" + name: value for name, value in old.items()})
    write(old, "copy")
    write(new)
    if shutil.which("patch"):
        subprocess.run(["patch", "-sfp1", "-F0", "-d", "copy"], input=sync("--delete", "--dry-run").encode(),
                       check=True)
        assert files_of("copy") == new


def write_during_the_question_fails_the_whole_sync() -> None:
    write({"created": "new", "updated": "new"})
    for key in ("app/created", "app/updated", "app/deleted"):
        api("DELETE", "kv/?recurse&all")
        store({"app/updated": "old", "app/deleted": "old"})
        terminal = Terminal("kv", "sync", "conf", "app", "--delete").shows("[y/N]")
        store({key: "theirs"})
        terminal.reply("y").shows(f"{key}: another client wrote").shows("nothing was written").ends(1)
        assert live() == {"app/updated": "old", "app/deleted": "old", key: "theirs"}


def large_sync_needs_batches() -> None:
    store({"app/old": "x"})
    write({f"k{number:03}": "v" for number in range(150)})
    sync("--yes", "--delete", status=1, says="(151 > 64)")
    write({f"large{number}": "v" * 400_000 for number in range(3)})
    sync("--dry-run", status=1, says="1048320 bytes")
    assert live() == {"app/old": "x"}
    sync("--yes", "--delete", "--batches")
    assert live() == {"app/" + name: value for name, value in files_of("conf").items()}


def schema_violation_names_the_file() -> None:
    write({f"k{number:03}": "v" for number in range(100)} | {"typed/db": '{\n"port": 70000}'})
    terminal = Terminal("kv", "sync", "conf", "app", "--batches").shows("[y/N]")
    api("PUT", "schema/app/typed/?format=json", '{"properties": {"port": {"maximum": 65535}}}')
    terminal.reply("y").shows("app/typed/db: line 2, column 9: /port: ").shows("conf/typed/db: the rejected")
    terminal.shows("the first 100 of 101 changes were applied, up to and including app/k099").ends(1)
    before = live()
    write({f"k{number:03}": "changed" for number in range(60)})
    sync("--yes", status=1, says="conf/typed/db: the rejected")
    write({f"k{number:03}": "changed" for number in range(100)})
    sync("--dry-run", status=1, says="conf/typed/db: the rejected")
    sync("--yes", "--batches", status=1, says="nothing was written")
    assert live() == before
    write({"typed/db": "{}"})
    sync("--yes", "--batches")
    api("DELETE", "schema/app/typed/")


def bad_directory_deletes_nothing() -> None:
    store({"app/a": "1"})
    sync("--delete", "--yes", status=2, says="No such file")
    write({".keep": "", ".git/config": "token"})
    sync("--delete", "--yes", status=2, says="has no files")
    write({"b": "2"})
    write({"secret": "x"}, "conf2")
    bad = Path("conf/bad")
    for make, says in ((lambda: bad.symlink_to("../conf2/secret"), "leads out of"),
                       (lambda: bad.symlink_to(".."), "leads out of"),
                       (lambda: bad.symlink_to(".git/config"), "leads to a dot-file"),
                       (lambda: bad.symlink_to("."), "directory that contains it"),
                       (lambda: bad.symlink_to("missing"), "does not exist"),
                       (lambda: os.mkfifo(bad), "not a regular file"),
                       (lambda: bad.write_bytes(bytes(512 * 1024 + 1)), "512 KiB")):
        make()
        sync("--delete", "--yes", status=2, says=says)
        bad.unlink()
    if os.geteuid() != 0:
        bad.touch(0)
        sync("--delete", "--yes", status=2, says="Permission denied")
        bad.unlink()
    write({"line\nbreak": ""})
    sync("--delete", "--yes", status=2, says="line\\x0abreak: a key must not contain")
    assert live() == {"app/a": "1"}


def missing_submodule_deletes_nothing() -> None:
    names = ("a", "lib/b #1", "z")
    modules = "".join(f'[submodule "{name}"]\r\n\tpath = "conf/{name}"\r\n\turl = x\r\n' for name in names)
    write({".gitmodules": modules + "path = elsewhere\npath = conf/.theme", ".git/HEAD": ""}, ".")
    files = {f"{name}/key": "1" for name in (*names, "z/inner")} | {"z/.gitmodules": "path=inner ; nested"}
    write(files)
    sync("--delete", "--yes")
    before = live()
    for name in (*names, "z/inner"):
        shutil.rmtree("conf/" + name)
        sync("--delete", "--yes", status=2, says=f"conf/{name}: the submodule is not checked out")
        os.mkdir("conf/" + name)
        sync("--delete", "--check", status=2, says=f"conf/{name}: the submodule is not checked out")
        sync("--yes", status=2, says="not checked out")
        sync("--delete", "--yes", "--exclude", name)
        write({name + "/.git": "gitdir: elsewhere"})
        sync("--delete", "--yes", status=2, says=f"conf/{name}: the repository has no files")
        os.unlink(f"conf/{name}/.git")
        write(files)
    assert live() == before
    write({".gitmodules": ""}, ".")
    os.unlink("conf/a/key")
    assert "0 to update, 1 to delete." in sync("--delete", "--yes")


def gitmodules_is_read_as_git_reads_it() -> None:
    write({"a": "1"})
    for text in (b'[submodule "]"] Path=lib', b"\xef\xbb\xbfpath = ./lib # caf\xe9", b'path = "l"\\\nib  ;c'):
        Path("conf/.gitmodules").write_bytes(text)
        sync("--delete", "--yes", status=2, says="conf/lib: the submodule is not checked out")
    for text in ("\u00a0path = lib".encode(), "path = lib".encode("utf-16"), b'path = "lib'):
        Path("conf/.gitmodules").write_bytes(text)
        sync("--delete", "--yes", status=2, says="unreadable or invalid")
    write({".gitmodules": "; path = lib\nshallow\nurl = x \\\npath = lib"})
    sync("--delete", "--yes")


def placeholder_file_deletes_nothing() -> None:
    files = {"a.json": '{"x": 1}', "m.yaml": "x: 1", "z.yml": "x: [1]", "no.json": "{}", "text": "<<<<<<< a"}
    write(files)
    sync("--expand", "--delete", "--yes")
    before = live()
    for name, text, says in (("a.json", "{}", "no settings"), ("m.yaml", "~", "no settings"),
                             ("z.yml", "Bad Gateway", "no settings"), ("a.json", "[]", "no settings"),
                             ("m.yaml", "---\n# x: 1\n", "defines no keys"),
                             ("text", "version https://git-lfs.github.com/spec/v1\noid sha256:0\n", "LFS"),
                             ("text", "\ufeff<<<<<<< HEAD\n=======\n>>>>>>> main", "merge conflict"),
                             ("text", "\0GITCRYPT\0x", "encrypted"),
                             ("text", "<<<<<<< HEAD\n1\n=======\n2\n>>>>>>> main\n", "merge conflict"),
                             ("text", "0\r\n<<<<<<< HEAD\r\n=======\r\n2\r\n>>>>>>> main", "merge conflict")):
        write(files | {name: text})
        sync("--expand", "--delete", "--yes", status=2, says=says)
    assert live() == before
    write(files)
    os.unlink("conf/m.yaml")
    assert "0 to update, 1 to delete." in sync("--expand", "--delete", "--yes")


def every_expanded_key_can_be_deleted() -> None:
    odd = json.dumps({"https://a": 1, "/admin": 2, ".php": 3, "dir/": 4, "n" * 300: 5,
                      "/".join("d" * 101): 6, "p": 7})
    store({"app/.hidden/x": "1", "app//x": "2"})
    before = live() | {"app/kept/p/q": "8"}
    write({"kept.json": odd, "kept/p/q": "8", "sub/removed.json": odd})
    assert "15 to create" in sync("--expand", "--yes")
    write({"kept.json": '{"p/q": 8}'})
    shutil.rmtree("conf/kept")
    shutil.rmtree("conf/sub")
    sync("--expand", "--delete", "--yes", says="app/.hidden/x: not deleted")
    assert live() == before
    write({"routes.yaml": "/admin/:"})
    sync("--expand", "--yes", status=2, says="routes.yaml:1: a name that ends with a slash needs a value")
    write({"kept/p/q/r": "9"})
    sync("--dry-run", says="app/kept/p/q: a directory takes the name")


def excluded_keys_are_neither_written_nor_deleted() -> None:
    patterns = ("*.md", "run/", "/top", "app/whole/key", "db/pass*", "*.json", "secrets.yaml", "deep/**/x")
    flags = [word for pattern in patterns for word in ("--exclude", pattern)]
    kept = {"app/" + name: "live" for name in (
        "a.md", "sub/b.md", "run/pid", "sub/run/a/b", "top", "top/a", "whole/key", "db/password", "broken/a",
        "secrets/a", "deep/a/b/x")}
    store(kept | {"app/" + name: "live"
                  for name in ("a.mdx", "run", "sub/top", "topmost", "sub/db/pass", "old/a")})
    write({"a.md": "file", "new.md": "file", "run/new": "file", "broken.json": "{",
           "db.yaml": "password: file", "web.yaml": "secrets: file"})
    Path("conf/run/link").symlink_to("missing")
    sync("--expand", "--delete", "--yes", *flags)
    assert live() == kept | {"app/web/secrets": "file"}
    sync("--expand", "--delete", "--check", *flags)
    sync("--delete", "--yes", "--exclude", "*", status=2, says="has no files")
    sync("--delete", "--yes", "--exclude", "", status=2, says="non-empty")


def each_spelling_of_a_pattern_protects_the_key() -> None:
    store({"app/a/secrets/key": "live"})
    write({"b": "1"})
    for pattern in ("a/**/secrets", "**/a/**/key", "a/**", "conf/a/secrets.yml", "./conf/a/", "secrets.*"):
        sync("--expand", "--delete", "--yes", "--exclude", "x", "--exclude", pattern, "--exclude", "y")
        assert "app/a/secrets/key" in live(), pattern
    for pattern in ("a/**/ecrets", "*/key", "key/", "confa/secrets", "/secrets.*", "/conf/"):
        assert "1 to delete" in sync("--expand", "--delete", "--dry-run", "--exclude", pattern), pattern
    sync("--expand", "--delete", "--yes", "--exclude", "key.json", says="app/a/secrets/key: not deleted")
    sync("--yes", "--exclude", "x", "--exclude", "!b", status=2, says="negation")


def profile_keys_belong_to_their_file() -> None:
    flags = ("--expand", "--delete", "--yes")
    long = "n" * 251
    write({"a": "1", long + ".yml": PROFILE + "x: 1", "web.yml": "x: 1" + PROFILE + "x: 2\npassword: p"})
    sync(*flags, "--exclude", "web/password")
    before = live()
    assert before == {"app/a": "1", f"app/{long},prod/x": "1", "app/web/x": "1", "app/web,prod/x": "2"}
    sync(*flags, "--exclude", "*.yml")
    for text, says in (("{}", "no settings"), (PROFILE, "defines no keys")):
        write({long + ".yml": text})
        sync(*flags, status=2, says=says)
    for name in (long, "web"):
        os.unlink(f"conf/{name}.yml")
    sync(*flags, "--exclude", "web.yml", "--exclude", "n*.yml")
    assert live() == before
    sync(*flags)
    assert live() == {"app/a": "1"}


def file_named_after_its_profile_keeps_its_folder() -> None:
    write({name + ".yml": PROFILE + "x: 1" for name in ("prod", "a-prod", "a_prod", "a,prod", "preprod")})
    write({"b-prod.yml": PROFILE.replace("prod", "qa, prod") + "x: 1",
           "c-prod.yml": "x: 1" + PROFILE + "x: 1"})
    sync("--expand", "--yes", says="conf/preprod.yml:3: warning: the profile applies to the whole file")
    folders = ("prod", "a-prod", "a_prod", "a,prod", "preprod,prod", "b-prod", "b-prod,qa",
               "c-prod", "c-prod,prod")
    assert live() == {f"app/{folder}/x": "1" for folder in folders}


def doubtful_files_are_named() -> None:
    write({".env.production": "A=1", ".gitignore": "", ".idea/x": "", "a.env": "A=1\nB=${A}", "b.toml": "",
           "c.env.prod": "", "d.yml": "a: 1\n/cart: 2", "e.yml": "", "f.txt": "", "g.json": '{"a": 1,}',
           "h.json": "[1]"})
    api("PUT", "schema/app/g?format=json", '{"required": ["host"]}')
    done = subprocess.run(["raftkv", "kv", "sync", "conf", "app", "--expand", "--yes", "--exclude", ".idea/"],
                          capture_output=True, text=True, check=True, timeout=DEADLINE_S)
    api("DELETE", "schema/app/g")
    starts = (".env.production: skipped", "a.env:2: warning: ${NAME}", "b.toml: stored as one key",
              "c.env.prod: stored as one key", "d.yml:2: warning: the key has an empty component",
              "e.yml: the file defines no keys", "g.json: warning: with --expand, the file is not validated")
    for line, start in zip(done.stderr.splitlines(), starts, strict=True):
        assert line.startswith("raftkv: kv sync: conf/" + start), line


def config_map_mount_is_read() -> None:
    write({"..2026_01_01/url": "u", "..2026_01_01/sub/port": "80"})
    Path("conf/..data").symlink_to("..2026_01_01")
    Path("conf/url").symlink_to("..data/url")
    Path("conf/sub").symlink_to("..data/sub")
    sync("--yes")
    assert live() == {"app/url": "u", "app/sub/port": "80"}


def filtered_listing_deletes_nothing() -> None:
    store({"app/a": "1", "app/secret/b": "2"})
    write({"c": "3"})
    run("acl", "policy", "create", "part", "-",
        stdin=b'key_prefix "app/" { policy = "write" }\nkey_prefix "app/secret/" { policy = "deny" }')
    token = ("--token", run("acl", "token", "create", "--policy", "part").strip())
    sync("--delete", "--yes", *token, status=1, says="may read every key")
    sync("--check", *token, status=1, says="may read every key")
    sync("--yes", *token, says="omitted")
    run("kv", "sync", "conf", "other", "--yes", *token, status=1, says="lacks permission")
    run("kv", "export", "app", "--dir", "out", *token, status=3, says="incomplete")
    assert live() == {"app/a": "1", "app/secret/b": "2", "app/c": "3"}


def keys_of_running_programs_are_kept() -> None:
    session = json.loads(api("PUT", "session/create"))["ID"]
    api("PUT", f"kv/app/leader?acquire={session}", "me")
    api("PUT", "kv/app/alive?ttl=1h", "1")
    write({"a": "1"})
    sync("--delete", "--yes", says="app/leader: not deleted")
    assert live() == {"app/leader": "me", "app/alive": "1", "app/a": "1"}
    write({"alive": "1"})
    assert "removes the TTL" in sync("--yes") and "TTL" not in entries()["app/alive"]
    write({"leader": "you"})
    sync("--yes", status=1, says="holds its lock")


def export_and_sync_lose_no_key() -> None:
    plain = {"a/b": "1", "a.txt": "2", "é \ufffd": "3", "x": "4", "y": "5"}
    odd = {"a": "6", "../escaped": "7", ".git/config": "8", "x/.hidden": "9", "c//d": "10", "e/": "11",
           "n" * 256: "12", "y/": "", "": ""}
    store({"app/" + name: value for name, value in {**plain, **odd}.items()} | {"app2/z": "13"})
    before = live()
    run("kv", "export", "app", "--dir", "conf", status=3, says="app/a: not exported")
    assert files_of(".") == {"conf/" + name: value for name, value in plain.items()}
    assert sync("--delete", "--yes", says="app/a: not deleted") == "No changes.\n"
    assert live() == before

    Path("conf/a.txt").unlink()
    write({"a.txt/now": "a directory"})
    assert "1 to create, 0 to update, 1 to delete." in sync("--delete", "--yes")


def export_follows_no_link() -> None:
    store({"app/directory/file": "new", "app/soft": "new", "app/hard": "new"})
    write({"file": "old"}, "outside")
    Path("outside/file").chmod(0o640)
    os.mkdir("out")
    Path("out/directory").symlink_to("../outside")
    Path("out/soft").symlink_to("../outside/file")
    os.link("outside/file", "out/hard")
    run("kv", "export", "app", "--dir", "out", status=1, says="symbolic link")
    assert files_of("outside") == {"file": "old"}
    assert Path("out/hard").read_text() == "new" and Path("out/hard").stat().st_mode & 0o777 == 0o640


def expanded_files_keep_their_scalars() -> None:
    write({"db.yaml": "tls: no\nmode: 010\npool: {version: 1.10, hosts: [a, 'b'], none: []}\n",
           "web.json": '{"ratio": 1.50, "name": "a\\u00e9"}', "run.env": "A=1\n",
           "sub/jvm.properties": "a.b: c\n", "notes.txt": "x: 1\n", ".env": "SECRET=1"})
    sync("--expand", "--yes", says=".env: skipped")
    before = live()
    assert before == {
        "app/db/tls": "no", "app/db/mode": "010", "app/db/pool/version": "1.10", "app/db/pool/hosts/0": "a",
        "app/db/pool/hosts/1": "b", "app/db/pool/none": "[]", "app/web/ratio": "1.50", "app/web/name": "aé",
        "app/run/A": "1", "app/sub/jvm/a.b": "c", "app/notes.txt": "x: 1\n"}
    for text, says in (("", "defines no keys"), ("a: 1\nb: [\n", "conf/db.yaml:3: ")):
        write({"db.yaml": text})
        sync("--expand", "--yes", "--delete", status=2, says=says)
    write({"db.yaml": "\ntls: no", "db/tls": "yes"})
    sync("--expand", "--yes", status=2,
         says="app/db/tls: the key is defined by both conf/db.yaml:2 and conf/db")
    assert live() == before


def last_index() -> int:
    return json.loads(api("GET", "kv/app/?history&recurse&limit=1"))[0]["Index"]


def revert(index: int) -> None:
    run("kv", "revert", "app", "--recurse", "--to", str(index), "--yes")


def kept_by_sync(*flags: str) -> dict[str, str]:
    """Syncs over any hotfixes, and returns the action of each change that was left out for a rollback."""
    words = ["raftkv", "kv", "sync", "conf", "app", "--expand", "--delete", "--no-protect-hotfixes", "--json"]
    done = subprocess.run([*words, *(flags or ["--yes", "--batches"])], capture_output=True, text=True,
                          timeout=DEADLINE_S)
    kept = {change["Key"]: change["Action"] for change in json.loads(done.stdout).get("Kept", [])}
    assert done.returncode == (3 if kept else 0), done
    assert all(f"{key}: left alone" in done.stderr for key in kept), done
    return kept


def rollback_is_kept_until_the_file_changes() -> None:
    """The second round has enough changes for the sync to read the history of the whole folder."""
    for others in (1, 40):
        shutil.rmtree("conf", ignore_errors=True)
        api("DELETE", "kv/?recurse&all")
        store({"app/z": "old"})
        write({"a": "8", "db.yaml": "pool: 5\nurl: u", "z": "old"})
        assert not kept_by_sync()
        good = last_index()
        os.unlink("conf/z")
        write({"a": "0", "db.yaml": "pool: 0\nurl: u\ndebug: 1"})
        assert not kept_by_sync()
        revert(good)
        expected = {"app/a": "update", "app/db/debug": "create", "app/db/pool": "update", "app/z": "delete"}
        assert kept_by_sync("--check") == kept_by_sync("--dry-run") == kept_by_sync() == expected
        rest = {f"m{number}": "1" for number in range(others)}
        write(rest | {"db.yaml": "pool: 0\nurl: new\ndebug: 1"})
        assert kept_by_sync() == expected
        assert live() == {"app/a": "8", "app/db/pool": "5", "app/db/url": "new", "app/z": "old",
                          **{"app/" + name: "1" for name in rest}}

        write(dict.fromkeys(rest, "2") | {"a": "4"})
        del expected["app/a"]
        assert kept_by_sync() == expected and live()["app/a"] == "4"
        write(dict.fromkeys(rest, "3") | {"a": "0"})
        assert kept_by_sync() == expected and live()["app/a"] == "0"
        sync("--expand", "--delete", "--yes", "--no-keep-rollbacks")
        assert live()["app/db/pool"] == "0" and not kept_by_sync("--check")


def rollback_is_found_behind_other_writes() -> None:
    indexes = []
    for value in ("1", "2", "bad"):
        write({"a": value})
        sync("--yes")
        indexes.append(last_index())
    api("PUT", "kv/app/a", "attempt")
    api("PUT", "kv/app/by-hand", "x")
    write({"by-hand": "x"})
    revert(indexes[1])
    revert(indexes[0])
    for number in range(25):
        api("PUT", "kv/app/a", f"tuned {number}")
    assert kept_by_sync() == {"app/a": "update", "app/by-hand": "create"}
    write({"a": "2", "by-hand": "y"})
    assert kept_by_sync() == {"app/a": "update"}
    write({"a": "1"})
    assert not kept_by_sync() and live() == {"app/a": "1", "app/by-hand": "y"}

    for value in ("ancient", "good"):
        api("PUT", "kv/app/a", value)
    good = last_index()
    api("PUT", "kv/app/a", "bad")
    revert(good)
    write({"a": "ancient"})
    assert not kept_by_sync()


def rollback_is_found_behind_another_transaction() -> None:
    names = ("pool", "/cart", "../x?y")
    write({"web.yml": PROFILE + "".join(f"{name}: good\n" for name in names)})
    assert not kept_by_sync()
    good = last_index()
    write({"web.yml": PROFILE + "".join(f"{name}: bad\n" for name in names)})
    assert not kept_by_sync()
    store({"app/web,prod/pool": "attempt"})
    revert(good)
    assert kept_by_sync() == {"app/web,prod/" + name: "update" for name in names}


def return_to_the_restored_state_is_not_kept() -> None:
    api("PUT", "kv/app/a", "good")
    good = last_index()
    for key in ("a", "b"):
        api("PUT", "kv/app/" + key, "bad")
    revert(good)
    for key in ("a", "b"):
        api("PUT", "kv/app/" + key, "tuned")
    write({"a": "good"})
    assert not kept_by_sync() and live() == {"app/a": "good"}


def incomplete_history_keeps_a_rollback() -> None:
    api("PUT", "kv/app/a", "good")
    good = last_index()
    for value in ("bad", "worse", "worst"):
        api("PUT", "kv/app/a", value)
    revert(good)
    api("PUT", "history/config", '{"MaxVersions": 2}')
    write({"a": "bad"} | {f"m{number}": "1" for number in range(40)})
    sync("--keep-rollbacks", "--yes", status=3, says="app/a: left alone: the history is incomplete")
    api("PUT", "history/config", '{"MaxVersions": 1000, "Enabled": false}')
    sync("--keep-rollbacks", "--yes", status=1, says="--keep-rollbacks needs the history")
    assert live()["app/a"] == "good"
    sync("--dry-run")
    api("PUT", "history/config", '{"Enabled": true}')
    sync("--keep-rollbacks", "--yes", says="app/a: warning: the history does not have the last write")


def stopped_by(*flags: str, status: int = 1) -> list[str]:
    before = entries()
    result = json.loads(sync("--delete", "--json", *flags, status=status))
    assert entries() == before
    return [hotfix["Key"] for hotfix in result["Hotfixes"]]


def hotfix_stops_the_sync_until_git_has_it() -> None:
    """The second round reads the history of the whole folder, and its adoption needs several transactions."""
    for others in (0, 40):
        shutil.rmtree("conf", ignore_errors=True)
        api("DELETE", "kv/?recurse&all")
        api("DELETE", "history/kv/?recurse")
        rest = {f"m{number}": "1" for number in range(others)}
        write(rest | {"a": "on", "gone": "1", "same": "1"})
        sync("--yes", "--exclude", "m*")
        for name in rest:
            api("PUT", "kv/app/" + name, "1")
        run("kv", "put", "app/a", "off", "--flags", "6", "-m", "stop the discounts")
        api("PUT", "kv/app/added", "1")
        api("DELETE", "kv/app/gone")
        write({"new": "1"})
        expected = ["app/a", "app/added", "app/gone"]
        assert stopped_by("--yes") == stopped_by("--dry-run") == stopped_by("--check", status=3) == expected
        sync("--delete", "--yes", status=1,
             says="127.0.0.1\nMessage: stop the discounts\n--- app/a\n+++ app/a\n@@ -1 +1 @@\n-off\n+on\n")
        write({"a": "off", "added": "1"})
        assert stopped_by("--yes") == ["app/gone"]
        os.unlink("conf/gone")
        assert f"now contain: {others + 2}\n" in sync("--delete", "--yes")
        before = entries()
        assert before["app/a"]["Flags"] == 6 and live()["app/a"] == "off" and "app/new" in before
        assert sync("--delete", "--yes") == "No changes.\n" and entries() == before
        write(dict.fromkeys(rest, "2") | {"a": "on"})
        sync("--delete", "--yes")
        assert live()["app/a"] == "on"


def hotfix_is_found_among_other_changes_of_its_file() -> None:
    write({"s.yaml": "a: {x: on}\nb: {x: off}\npool: 1\n"})
    sync("--yes")
    api("PUT", "kv/app/s.yaml", "a: {x: off}\nb: {x: off}\npool: 1\n")
    api("PUT", "kv/app/s.yaml", "a: {x: off}\nb: {x: off}\n")
    for text in ("a: {x: on}\nb: {x: off}\n", "a: {x: off}\npool: 1\n", "a: 1\n", "a: [\n"):
        write({"s.yaml": text})
        assert stopped_by("--yes") == ["app/s.yaml"], text
    write({"s.yaml": "a:\n  x: off\nb: 2\n"})
    sync("--delete", "--yes")
    assert live() == {"app/s.yaml": "a:\n  x: off\nb: 2\n"}


def transaction_is_a_hotfix_unless_it_declares_a_sync() -> None:
    write({"a": "1", "b": "1", "c": "1", "s.yaml": "x: 1\ny: 1\n"})
    sync("--yes")
    with open("import.json", "w") as file:
        json.dump([{"key": "app/b", "value": "Mg=="}], file)
    run("kv", "import", "import.json")
    api("PUT", "txn", json.dumps([{"KV": {"Verb": "delete", "Key": "app/c"}}]))
    api("PUT", "txn", json.dumps([{"KV": {"Verb": "set", "Key": "app/s.yaml", "Value": "eDogMgp5OiAxCg=="}}]))
    api("PUT", "kv/app/s.yaml", "x: 2\ny: 2\n")
    write({"a": "3", "s.yaml": "x: 1\ny: 2\n"})
    assert stopped_by("--yes") == ["app/b", "app/c", "app/s.yaml"]
    write({"b": "2", "s.yaml": "x: 2\ny: 2\nz: 1\n"})
    os.unlink("conf/c")
    sync("--delete", "--yes")
    write({"b": "3"})
    sync("--delete", "--yes")
    assert live() == {"app/a": "3", "app/b": "3", "app/s.yaml": "x: 2\ny: 2\nz: 1\n"}


def hotfix_is_adopted_only_by_a_confirmed_sync() -> None:
    write({"a": "1"})
    api("PUT", "kv/app/a", "1")
    before = entries()
    for flags in (["--check"], ["--dry-run"], []):
        assert sync("--delete", *flags) == "No changes.\n" and entries() == before
    sync("--delete", "--yes")
    write({"a": "2"})
    sync("--delete", "--yes")


def hotfix_protection_hides_secrets_and_needs_the_history() -> None:
    write({"a": "old-password"})
    sync("--yes")
    api("PUT", "kv/app/a", "new-password")
    api("PUT", "secret-prefix/app/")
    sync("--delete", "--yes", status=1, says="+++ app/a\nThe secret value differs.\nraftkv")
    api("DELETE", "secret-prefix/app/")
    api("PUT", "history/config", '{"Enabled": false}')
    sync("--protect-hotfixes", "--yes", status=1, says="--protect-hotfixes needs the history")
    api("PUT", "history/config", '{"Enabled": true}')
    sync("--protect-hotfixes", "--yes", says="cannot show a hotfix")


def log_shows_the_changed_lines() -> None:
    head = "# The production settings of the shop\ndb:\n"
    wide = '{"' + "\u00e9" * 40 + '": 1, "pool": %d, "' + "z" * 40 + '": 1}'
    steps = [(head + "  pool: 20\n", "# The production settings of the..."),
             (head + "  pool: 0\n", "-pool: 20 +pool: 0"),
             (head + "\tpool: 0\n", "-  pool: 0 +\\tpool: 0"),
             (head + "\tpool: 0", "(final newline changed)"),
             (head + "\tpool: 0\n  a\nb\nc\nd\ne\nf\n", "+a +b +c +d (2 more)"),
             ("short", "short"),
             (wide % 1, '-short +{"' + "\u00e9" * 19 + "..."),
             (wide % 2, " ".join(f'{sign}...' + "\u00e9" * 3 + f'": 1, "pool": {pool}, "' + "z" * 16 + "..."
                                 for sign, pool in (("-", 1), ("+", 2))))]

    def cells(*words: str) -> list[str]:
        return [line.split("\t")[-3] for line in run("kv", "log", *words).splitlines()[1:]]

    for value, cell in steps:
        run("kv", "put", "app/a b?", "-", stdin=value.encode())
        api("PUT", "kv/app/other", cell.encode().hex()[:20] + str(len(value)))
        assert cells("app/a b?", "--limit", "1") == [cell], (cells("app/a b?"), cell)
    assert cells("app/a b?") == cells("app", "--recurse")[1::2] == [cell for _, cell in reversed(steps)]
    api("PUT", "secret-prefix/app/")
    assert set(cells("app/a b?")) == {"(secret)"}
    assert cells("app/a b?", "--show-secrets")[-2] == steps[1][1]
    api("DELETE", "secret-prefix/app/")


def prefix_is_recovered_from_a_backup() -> None:
    store({"app/a": "1", "app/b/\ufffd<": "", "app2/a": "2"})
    run("kv", "put", "app/flagged", "3", "--flags", "9")
    exported = run("kv", "export", "app/")
    run("snapshot", "save", "backup")
    backup = Path("backup").read_bytes()
    api("DELETE", "kv/?recurse&all")
    assert run("kv", "export", "app/", "--from-snapshot", "backup") == exported
    assert run("kv", "export", "/app/", "--from-snapshot", "-", stdin=backup) == exported
    run("kv", "export", "app", "--from-snapshot", "backup", "--dir", "out", says="flags")
    assert files_of("out") == {"a": "1", "b/\ufffd<": "", "flagged": "3"}
    assert run("kv", "export", "--from-snapshot", "-", stdin=backup[:-4], status=1) == ""
    for name in ("raftkv.snap", "consul.snap"):
        assert json.loads(run("kv", "export", "--from-snapshot", str(DATA / "consul" / name)))


def grep_prints_matching_lines() -> None:
    store({"app/a": "x\r\nHost: db1\r\n", "app/b": "db2\x1b[2J", "app/c": "\0db3", "app/d": "", "e": "db4"})
    assert run("kv", "grep", r"db\d", "app/") == (
        "app/a:2:Host: db1\napp/b:1:db2\\x1b[2J\napp/c: binary value matches\n")
    assert run("kv", "grep", "^host.*1$|^$", "-i", "-l") == "app/a\napp/d\n"
    assert json.loads(run("kv", "grep", "db4", "--json")) == [{"Key": "e", "Line": 1, "Text": "db4"}]
    assert run("kv", "grep", "host", status=1) == ""
    run("kv", "grep", "(", status=2, says="invalid regular expression")
    run("kv", "grep", "db", "--token", "unknown", status=2, says="403")


CASES = (only_differences_are_written_in_one_transaction, patch_accepts_the_diff,
         write_during_the_question_fails_the_whole_sync, large_sync_needs_batches,
         missing_submodule_deletes_nothing, placeholder_file_deletes_nothing,
         every_expanded_key_can_be_deleted, excluded_keys_are_neither_written_nor_deleted,
         rollback_is_kept_until_the_file_changes, rollback_is_found_behind_other_writes,
         incomplete_history_keeps_a_rollback, bad_directory_deletes_nothing, config_map_mount_is_read,
         filtered_listing_deletes_nothing, keys_of_running_programs_are_kept, export_and_sync_lose_no_key,
         export_follows_no_link, expanded_files_keep_their_scalars, prefix_is_recovered_from_a_backup,
         grep_prints_matching_lines,
         gitmodules_is_read_as_git_reads_it, each_spelling_of_a_pattern_protects_the_key,
         profile_keys_belong_to_their_file, file_named_after_its_profile_keeps_its_folder,
         doubtful_files_are_named,
         rollback_is_found_behind_another_transaction, return_to_the_restored_state_is_not_kept,
         hotfix_stops_the_sync_until_git_has_it, hotfix_is_found_among_other_changes_of_its_file,
         transaction_is_a_hotfix_unless_it_declares_a_sync,
         hotfix_is_adopted_only_by_a_confirmed_sync, hotfix_protection_hides_secrets_and_needs_the_history,
         log_shows_the_changed_lines, schema_violation_names_the_file)

for case in CASES:
    if case.__name__ in sys.argv[2:] or not sys.argv[2:]:
        api("DELETE", "kv/?recurse&all")
        api("DELETE", "history/kv/?recurse")
        os.mkdir(case.__name__)
        os.chdir(case.__name__)
        case()
        os.chdir("..")
