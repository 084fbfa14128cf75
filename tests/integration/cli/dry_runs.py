"""The cases of dry_runs_predict_writes.sh. Each case uses its own keys."""
import base64
import json
import subprocess
import time
from pathlib import Path

DEADLINE_S = 120
POOL_SCHEMA = '{"properties": {"db": {"properties": {"pool": {"maximum": 50}}}}}'


def run(*words: str, status: int = 0, stdin: str = "") -> subprocess.CompletedProcess:
    done = subprocess.run(["raftkv", *words], input=stdin, capture_output=True, text=True, timeout=DEADLINE_S)
    assert done.returncode == status, done
    return done


def entries() -> dict[str, dict]:
    return {entry["Key"]: entry for entry in json.loads(run("kv", "get", "", "--recurse", "--json").stdout)}


def index_of(key: str) -> str:
    return str(entries()[key]["ModifyIndex"])


def token_with(name: str, rules: str) -> tuple[str, str]:
    run("acl", "policy", "create", name, "-", stdin=rules)
    return "--token", run("acl", "token", "create", "--policy", name).stdout.strip()


def file_of(*pairs: tuple[str, str]) -> str:
    return json.dumps([{"key": key, "value": base64.b64encode(value.encode()).decode()}
                       for key, value in pairs])


def store(*pairs: tuple[str, str]) -> None:
    run("kv", "import", stdin=file_of(*pairs))


def predicted(*words: str, status: int = 0, says: str = "", stdin: str = "") -> str:
    """Compares the dry run of `raftkv kv WORDS` with the real command. Returns the dry run's output."""
    before = entries()
    text = run("kv", *words, "--dry-run", status=status, stdin=stdin)
    plan = run("kv", *words, "--dry-run", "--json", status=status, stdin=stdin)
    assert entries() == before, words
    real = run("kv", *words, status=status, stdin=stdin)
    assert says in text.stderr and says in real.stderr, (text, real)
    assert "--strict" not in text.stderr, text
    after = entries()
    actions = {key: "create" if key not in before else "update" if key in after else "delete"
               for key in {*before, *after} if before.get(key) != after.get(key)}
    if status == 0:
        result = json.loads(plan.stdout)
        changes = [(change["Key"], change["Action"]) for change in result["Changes"]]
        assert changes == sorted(actions.items()), plan
        assert not result["Applied"] and result["Changed"] == 0 and result["Preview"]["Checked"], plan
    return text.stdout


def put_shows_value_flags_and_ttl() -> None:
    assert predicted("put", "/put/a", "1") == "--- /dev/null\n+++ put/a\n@@ -0,0 +1 @@\n+1\n" \
        "1 to create, 0 to update, 0 to delete.\n"
    assert predicted("put", "put/a", "1") == "No changes.\n"
    assert "-1\n+2\n" in predicted("put", "put/a", "-", stdin="2")
    assert "flags of the following key from 0 to 7" in predicted("put", "put/a", "2", "--flags", "7")
    assert "flags of the following key from 7 to 0" in predicted("put", "put/a", "2")
    assert "sets the TTL of the following key to 1h" in predicted("put", "put/a", "2", "--ttl", "1h")
    assert "removes the TTL" in predicted("put", "put/a", "2")
    predicted("put", "put/empty", "")


def limits_fail_the_dry_run() -> None:
    predicted("put", "limit", "x" * 4096)
    predicted("put", "limit", "x" * 4097, status=1)
    predicted("import", stdin=file_of(("limit", "x" * 4097)), status=1)
    predicted("put", "limit", "x", "--ttl", "100000h", status=1)
    for key in ("/", "a\nb", "k" * 5000):
        predicted("put", key, "x", status=1)
        predicted("delete", key, status=2 if key == "/" else 1)
    predicted("delete", "/", "--recurse", status=2, says="--all")


def conditions_are_evaluated() -> None:
    stale = "the modify index of cas is not"
    predicted("put", "cas", "1", "--cas", "5", status=1, says=stale)
    predicted("put", "cas", "1", "--cas", "0")
    predicted("put", "cas", "1", "--cas", "0", status=1, says=stale)
    predicted("put", "cas", "2", "--cas", index_of("cas"))
    predicted("delete", "cas", "--cas", "0", status=1, says=stale)
    predicted("delete", "cas", "--cas", "1", status=1, says=stale)
    assert "-2\n" in predicted("delete", "cas", "--cas", index_of("cas"))
    assert predicted("delete", "cas", "--cas", "1") == "No changes.\n"


def delete_takes_a_key_or_a_prefix() -> None:
    store(*[(key, "v") for key in ("de", "del", "del/", "del/a", "del/b/c", "delta")])
    assert predicted("delete", "de").endswith(" 1 to delete.\n")
    assert predicted("delete", "/del/b/", "--recurse").endswith(" 1 to delete.\n")
    predicted("delete", "del", "--recurse", status=1, says="also matches delta")
    assert predicted("delete", "del", "--prefix").endswith(" 4 to delete.\n")
    assert predicted("delete", "del/", "--recurse") == "No changes.\n"


def import_shows_only_differences() -> None:
    store(("imp/same", "1"), ("imp/old", "1"), ("imp/other", "1"))
    run("kv", "put", "imp/ttl", "1", "--ttl", "1h")
    twelve = [("imp/old", str(number)) for number in range(12)]
    text = predicted("import", stdin=file_of(("/imp/new", "1"), *twelve, ("imp/same", "1"), ("imp/ttl", "1")))
    assert "-1\n+11\n" in text and "removes the TTL" in text and "1 to create, 2 to update" in text, text
    predicted("import", stdin=file_of(("imp/\u00e4", "1"), ("imp/\u00f6", "1")))
    predicted("import", stdin=file_of(*[(f"{number}/imp", "1") for number in range(100)], ("imp/same", "1")))
    assert predicted("import", stdin="[]") == "No changes.\n"
    predicted("import", stdin="[1]", status=2)


def import_restores_the_ttl() -> None:
    run("kv", "put", "expiring", "1", "--ttl", "1h")
    exported = run("kv", "export", "expiring").stdout
    run("kv", "put", "expiring", "1")
    assert "gives the following key a TTL" in predicted("import", stdin=exported)
    assert "TTL" in entries()["expiring"]


def schemas_fail_the_dry_run() -> None:
    bad, good = '{"db": {"pool": 99}}', '{"db": {"pool": 9}}'
    run("kv", "put", "typed/old", bad)
    assert "schema check:" not in run("schema", "set", "typed/", "-", stdin=POOL_SCHEMA).stderr
    predicted("put", "typed/a", good)
    predicted("put", "typed/a", bad, status=1, says="/db/pool")
    predicted("put", "typed/old", bad, status=1, says="/db/pool")
    predicted("import", stdin=file_of(("typed/b", bad), ("typed/b", good)), status=1, says="/db/pool")
    predicted("patch", "typed/a", "db.pool=51", status=1, says="/db/pool")


def apps_are_previewed() -> None:
    store(("shop/base.yaml", "db:\n  pool: 2\n"), ("shop/prod.yaml", "debug: false\n"))
    Path("schema.json").write_text(POOL_SCHEMA)
    run("app", "set", "shop", "--layer", "shop/base.yaml", "--layer", "shop/prod.yaml",
        "--schema", "schema.json")
    deadline = time.monotonic() + DEADLINE_S
    while subprocess.run(["raftkv", "app", "get", "shop"], capture_output=True).returncode != 0:
        assert time.monotonic() < deadline
    assert "App shop (0 instances, no rollout policy)\n  ~ db.pool: 2 -> 4\n" in predicted(
        "put", "shop/base.yaml", "db:\n  pool: 4\n")
    assert "Would reject" in predicted("put", "shop/base.yaml", "db: {pool: 99}", status=1, says="break")
    predicted("import", stdin=file_of(("a", "1"), ("shop/prod.yaml", "[")), status=1, says="would break")
    text = predicted("import", stdin=file_of(("shop/prod.yaml", "debug: true")))
    assert "  ~ debug: false -> true\n" in text, text
    for flags, is_shown in (((), False), (("--show-values",), True)):
        plan = run("kv", "put", "shop/prod.yaml", "debug: loud", "--dry-run", "--json", *flags).stdout
        assert "debug" in plan and ("loud" in plan) == is_shown, plan
    predicted("patch", "shop/base.yaml", "db.pool=99", status=1, says="would break")
    assert "  ~ db.pool: 4 -> 5\n" in predicted("patch", "shop/base.yaml", "db.pool=5", "-m", "one more")
    assert "one more" in run("kv", "log", "shop/base.yaml").stdout
    assert "Would break" in run("kv", "delete", "shop/", "--recurse", "--dry-run", "--no-strict").stdout
    predicted("delete", "shop/prod.yaml", status=1, says="--no-strict")
    assert "Would break" in predicted("delete", "shop/prod.yaml", "--no-strict", says="break")


def secrets_stay_hidden() -> None:
    run("secret", "add", "vault/", "--yes")
    run("kv", "put", "vault/db.yaml", "password: hunter1\n")
    run("app", "set", "bank", "--layer", "vault/db.yaml")
    for words in (("put", "vault/db.yaml", "password: hunter2\n"), ("put", "vault/new", "hunter2"),
                  ("import",), ("patch", "vault/db.yaml", "password=hunter2"),
                  ("delete", "vault/db.yaml", "--no-strict"), ("delete", "--all", "--no-strict")):
        stdin = file_of(("a", "1"), ("vault/db.yaml", "password: hunter2"))
        for flags in ((), ("--json", "--show-values"), ("--show-secrets",)):
            done = run("kv", *words, "--dry-run", *flags, stdin=stdin)
            assert "vault/" in done.stdout, done
            assert ("hunter" in done.stdout + done.stderr) == ("--show-secrets" in flags), done
    for key, value in (("vault/twice.yaml", "hunter: 1\nhunter: 2\n"),
                       ("vault/twice.json", '{"hunter":\n{"a": 1, "a": 2}}'),
                       ("vault/anchor.yaml", "l:\n- hunter: &h 1\n  b: 1\nc: *h\n")):
        run("kv", "put", key, value)
        for flags in ((), ("--json",), ("--show-secrets",)):
            done = run("kv", "patch", key, 'l=[{"b":1}]', "--dry-run", *flags, status=1)
            assert f"{key}: line 2, column " in done.stderr, done
            assert ("hunter" in done.stdout + done.stderr) == ("--show-secrets" in flags), done


def dry_run_needs_read_permission_only() -> None:
    store(("acl/a", "x: 1"), ("acl/hidden/b", "2"))
    reader = token_with("reader", 'key_prefix "acl/" { policy = "read" }')
    for words in (("put", "acl/a", "x: 2"), ("delete", "acl/a"), ("delete", "acl/", "--recurse"), ("import",),
                  ("patch", "acl/a", "x=2")):
        assert "-x: 1\n" in run("kv", *words, "--dry-run", *reader, stdin=file_of(("acl/a", "x: 2"))).stdout
    part = token_with("part", 'key_prefix "acl/" { policy = "write" }\n'
                              'key_prefix "acl/hidden/" { policy = "deny" }')
    predicted("put", "acl/hidden/b", "3", *part, status=1, says="lacks permission")
    predicted("delete", "acl/hidden/missing", *part, status=1, says="lacks permission")
    predicted("delete", "acl/", "--recurse", *part, status=1)
    predicted("import", *part, stdin=file_of(("acl/a", "3"), ("acl/hidden/b", "3")), status=1,
              says="lacks permission")
    assert "+new\n" in predicted("put", "acl/new", "new", *part)


def patch_changes_only_its_settings() -> None:
    before = "# pools\ndb:\n  pool: 20 # at most 50\n  host: a\nlegacy: true\n"
    run("kv", "put", "patch.yaml", before, "--flags", "7", "--ttl", "1h")
    text = predicted("patch", "patch.yaml", "db.pool=30", "legacy=null")
    assert "-  pool: 20 # at most 50\n+  pool: 30 # at most 50\n" in text and "The write" not in text, text
    assert run("kv", "get", "patch.yaml").stdout == "# pools\ndb:\n  pool: 30 # at most 50\n  host: a\n"
    assert predicted("patch", "patch.yaml", "db.pool=30") == "No changes.\n"
    predicted("patch", "patch.yaml", "db.pool=31", "--cas", "1", status=1, says="modify index")
    predicted("patch", "patch.yaml", "-", "--cas", index_of("patch.yaml"), stdin='{"db": {"host": "b"}}')
    assert run("kv", "get", "patch.yaml", "--pointer", "/db/host").stdout == "b"
    assert json.loads(run("kv", "get", "patch.yaml", "--pointer", "/db/host", "--json").stdout) == "b"
    run("kv", "get", "patch.yaml", "--pointer", "/legacy", status=1)


def impossible_patch_fails_the_dry_run() -> None:
    store(("bad.json", "{"), ("bad.toml", "a=1"), ("good.json", '{"a": 1}'))
    for key in ("bad.json", "bad.toml"):
        words = ("kv", "patch", key, "a=2")
        assert run(*words, "--dry-run", status=1).stderr == run(*words, status=1).stderr
    predicted("patch", "missing.yaml", "a=2", status=1)
    predicted("patch", "missing.yaml", "a=2", "--cas", "0", status=1)
    for patch in ("", "[1]", "null", '{"a": ', json.dumps({"a": "x" * 4096})):
        predicted("patch", "good.json", "-", stdin=patch, status=1)


for case in (put_shows_value_flags_and_ttl, limits_fail_the_dry_run, conditions_are_evaluated,
             delete_takes_a_key_or_a_prefix, import_shows_only_differences, import_restores_the_ttl,
             schemas_fail_the_dry_run, apps_are_previewed, secrets_stay_hidden,
             dry_run_needs_read_permission_only, patch_changes_only_its_settings,
             impossible_patch_fails_the_dry_run):
    case()
