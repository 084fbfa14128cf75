"""released_clients.py RAFTKVD RAFTKV [SOURCE] -- runs everyday commands against a server of another version.

The store has nested keys, and the commands get names that are keys, folders, both or neither. SOURCE has the
libraries of a release, and the programs that its own tests used to drive them.
"""
import contextlib
import itertools
import json
import os
import shutil
import socket
import subprocess
import sys
import unittest
from pathlib import Path

from harness.cases import cases_in, check, run_cases, same
from harness.client import try_request
from harness.cluster import Cluster
from harness.processes import UNPRIVILEGED, free_port
from harness.waiting import DEADLINE_FACTOR, wait_for, wait_for_value

RAFTKVD, RAFTKV, *SOURCE = map(os.path.abspath, sys.argv[1:])
TOKEN = "5c1f0a52-7d0e-4c55-9a57-2f6c1de0b7a4"
TIMEOUT_S = 30 * DEADLINE_FACTOR
TREE = {"both": "1", "both/child": "2", "folder/db/host": "3", "folder/db/port": "4", "key": "5"}
NOT_KEYS = ("folder", "folder/db", "missing")
ROLLOUT_FAILED, LOCK_HELD = 3, 75


def raftkv(*arguments, status=0, input=""):
    result = subprocess.run([RAFTKV, *arguments], input=input, capture_output=True, text=True,
                            timeout=TIMEOUT_S)
    same(result.returncode, status, f"the exit status of {arguments}, which printed {result.stderr!r}")
    return result.stdout


def tree_store(prefix):
    for name, value in TREE.items():
        raftkv("kv", "put", f"{prefix}/{name}", value)


def tree_of(node, prefix):
    """Reads the keys without the client under test."""
    return {key[len(prefix) + 1:]: node.request("GET", f"/v1/kv/{key}?raw", token=TOKEN).body.decode()
            for key in node.json(f"/v1/kv/{prefix}/?keys", token=TOKEN) or []}


@contextlib.contextmanager
def running(name, command, **environment):
    """Yields a function that returns the words that the command has printed."""
    os.mkdir(name)
    output = Path(name, "output")
    with output.open("w") as file:
        process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *command], cwd=name, stdout=file,
                                   stdin=subprocess.PIPE, env=os.environ | environment)
    try:
        yield lambda: output.read_text().split()
    finally:
        if RAFTKV in command:  # the drivers stop at the end of their input
            process.terminate()
        process.communicate(timeout=TIMEOUT_S)


def delete_status(name):
    """The CLI refuses to delete a folder without --recurse."""
    return int(name.startswith("folder"))


def test_keys_are_read(node):
    tree_store("read")
    for name, value in TREE.items():
        same(raftkv("kv", "get", f"read/{name}").strip(), value, name)
    for name in NOT_KEYS:
        same(raftkv("kv", "get", f"read/{name}", status=1), "", name)
    same(raftkv("kv", "list", "read/folder/db/").split(), ["read/folder/db/host", "read/folder/db/port"])
    same(raftkv("kv", "grep", "3", "read/").count("read/folder/db/host"), 1)
    same(raftkv("env", "read/folder/db/", "--once", "--", "sh", "-c", "echo $host $port"), "3 4\n")


def test_keys_are_written(node):
    tree_store("write")
    raftkv("kv", "put", "write/both", "new", "--cas", "0", status=1)
    for name in NOT_KEYS:
        raftkv("kv", "delete", f"write/{name}", status=delete_status(name))
        raftkv("kv", "put", f"write/{name}", "new", "--cas", "0")
    same(tree_of(node, "write"), TREE | dict.fromkeys(NOT_KEYS, "new"))
    raftkv("kv", "delete", "write/folder", "--recurse", "--yes")
    raftkv("txn", "-", input=json.dumps([{"KV": {"Verb": "delete", "Key": f"write/{name}"}}
                                         for name in ("both", "missing")]))
    raftkv("kv", "rename", "write/key", "write/both")
    same(tree_of(node, "write"), {"both": "5", "both/child": "2"})


def test_writes_are_previewed(node):
    tree_store("preview")
    for name in ("key", "both", *NOT_KEYS):
        check(name in raftkv("kv", "put", f"preview/{name}", "new", "--dry-run"), f"no preview of {name}")
        raftkv("kv", "delete", f"preview/{name}", "--dry-run", status=delete_status(name))
    same(tree_of(node, "preview"), TREE)


def test_folders_are_synced_exported_and_imported(node):
    directory = Path("synced")
    directory.mkdir(exist_ok=True)
    (directory / "a").write_text("1")
    raftkv("kv", "sync", "synced", "sync", "--yes", "--batches")
    raftkv("kv", "put", "sync/a", "hotfix")
    raftkv("kv", "sync", "synced", "sync", "--yes", "--protect-hotfixes", status=1)
    raftkv("kv", "revert", "sync/", "--yes")
    raftkv("kv", "put", "sync/b", "2", "--ttl", "1h")
    exported = raftkv("kv", "export", "sync/")
    raftkv("kv", "delete", "sync/", "--recurse")
    raftkv("kv", "import", input=exported)
    same(tree_of(node, "sync"), {"a": "1", "b": "2"})
    check("TTL" in node.json("/v1/kv/sync/b", token=TOKEN)[0], "the import has dropped the TTL")


def test_locks_exclude_each_other(node):
    tree_store("lock")
    for name in (f"lock/{name}" for name in NOT_KEYS):
        same(raftkv("lock", name, "--", "echo", "ran"), "ran\n", name)
        same(raftkv("lock", name, "--", RAFTKV, "lock", name, "--try", "--", "echo", "ran", status=LOCK_HELD),
             "", name)
    check(TREE.items() <= tree_of(node, "lock").items(), "a lock changed other keys")


def test_keys_are_exported_and_synced(node):
    tree_store("export")
    export = raftkv("kv", "export", "export/")
    raftkv("kv", "import", "-", input=export.replace("export/", "import/"))
    same(tree_of(node, "import"), TREE)
    raftkv("kv", "export", "export/folder/", "--dir", "exported")
    for prefix in ("import", "unused"):
        raftkv("kv", "sync", "exported", f"{prefix}/", "--delete", "--yes")
        same(tree_of(node, prefix), {"db/host": "3", "db/port": "4"})


def test_changes_are_watched_and_reverted(node):
    tree_store("history")
    index = str(node.json("/v1/kv/history/key", token=TOKEN)[0]["ModifyIndex"])
    with running("watch", [RAFTKV, "kv", "watch", "history/"]) as printed:
        def write_is_seen():  # the command does not say when it has begun to watch
            raftkv("kv", "put", "history/folder/new", f"added {next(numbers)}", "-m", "the reason")
            return "history/folder/new" in str(printed())
        numbers = itertools.count()
        wait_for("the new key", write_is_seen, every_s=0.5)
    check("the reason" in raftkv("kv", "log", "history/folder/new"), "the log lacks the message")
    check("added" in raftkv("kv", "diff", "history/", "--recurse", "--from", index), "the diff lacks the key")
    raftkv("kv", "revert", "history/", "--recurse", "--to", index, "--yes")
    same(tree_of(node, "history"), TREE)


def test_schemas_and_tokens_refuse_writes(node):
    tree_store("guarded")
    raftkv("schema", "set", "guarded/", "-", input='{"type": "integer"}')
    raftkv("kv", "put", "guarded/key", "[]", status=1)
    raftkv("acl", "policy", "create", "reader", "-", input='key_prefix "guarded/" { policy = "read" }')
    reader = raftkv("acl", "token", "create", "--policy", "reader")
    Path("reader").write_text(reader)
    same(raftkv("kv", "get", "guarded/key", "--token-file", "reader").strip(), "5")
    raftkv("kv", "put", "guarded/key", "6", "--token-file", "reader", status=1)
    same(tree_of(node, "guarded"), TREE)


def test_services_are_registered(node):
    raftkv("service", "register", "web", "--id", "web-1", "--port", "8080")
    check("web" in raftkv("service", "list"), "the service is not listed")
    check(":8080" in raftkv("service", "instances", "web", "--passing"), "the instance is not found")
    raftkv("service", "deregister", "web-1")
    same(node.json("/v1/health/service/web", token=TOKEN), [])


def test_cluster_is_inspected(node):
    check("leader" in raftkv("status"), "the status names no leader")
    check(node.peer in raftkv("member", "list"), "the member is not listed")


def test_backup_is_saved(node):
    """A released CLI saves the backup of a higher feature level, but need not read it."""
    raftkv("snapshot", "save", "backup")
    if not SOURCE:
        raftkv("snapshot", "verify", "backup")
    raftkv("kv", "put", "after-backup/key", "1")
    same(node.request("PUT", "/v1/snapshot", Path("backup").read_bytes(), token=TOKEN).status, 200)
    same(tree_of(node, "after-backup"), {})


def test_proxy_stands_for_its_machine(node):
    """Keys, a lock, and an instance whose check the proxy runs itself."""
    proxy = f"127.0.0.1:{free_port()}"
    Path("proxy-token").write_text(TOKEN)

    def checks():
        return [(it["Node"], it["Status"]) for it in node.json("/v1/health/checks/local", token=TOKEN)]

    command = [UNPRIVILEGED, RAFTKV, "proxy", "--listen", proxy, "--node", "machine", "--local-checks",
               "--default-token-file", os.path.abspath("proxy-token")]
    with running("proxy", command), socket.create_server(("127.0.0.1", 0)) as target:
        wait_for("the proxy", lambda: try_request(proxy, "PUT", "/v1/kv/proxy/key", "1").status == 200)
        same(tree_of(node, "proxy"), {"key": "1"})
        same(raftkv("kv", "get", "proxy/key", "--addr", proxy).strip(), "1")
        same(raftkv("lock", "proxy/lock", "--addr", proxy, "--", "echo", "ran"), "ran\n")
        port = target.getsockname()[1]
        service = {"Name": "local", "Port": port, "Check": {"TCP": f"127.0.0.1:{port}", "Interval": "1s"}}
        same(try_request(proxy, "PUT", "/v1/agent/service/register", service).status, 200)
        wait_for_value("the local check", checks, [("machine", "passing")], 15)
        same(len(json.loads(try_request(proxy, "GET", "/v1/health/service/local?passing").body)), 1)


def rollouts_reach(node, name, command, **environment):
    """The program prints the setting `v` of each version that it accepts, and rejects the value "bad"."""
    app, layer = f"{name}/prod", f"apps/{name}/prod/settings.yaml"
    raftkv("kv", "put", layer, "v: first")
    raftkv("app", "set", app, "--layer", layer, "--service", name, "--steps", "100%", "--bake", "1s")

    def instances(query=""):
        return len(node.json(f"/v1/health/service/{name}{query}", token=TOKEN))

    with running(name, command, **environment) as printed:
        Path(name, "refuse-bad").touch()
        wait_for_value("the first version", printed, ["first"])
        wait_for_value("a healthy instance", lambda: instances("?passing"), 1)
        raftkv("kv", "put", layer, "v: second")
        raftkv("app", "status", app, "--wait")
        wait_for_value("the second version", printed, ["first", "second"])
        raftkv("kv", "put", layer, "v: bad")
        raftkv("app", "status", app, "--wait", status=ROLLOUT_FAILED)
        same(json.loads(raftkv("app", "get", app, "--format", "json")), {"v": "second"})
    wait_for_value("the instance to leave", instances, 0)


def test_app_run_follows_rollouts(node):
    rollouts_reach(node, "run", [RAFTKV, "app", "run", "run/prod", "--port", str(free_port()),
                                 "--validate", 'test "$V" != bad', "--",
                                 "sh", "-c", "echo $V; exec tail -f /dev/null"])


def python_library_follows_rollouts(node):
    driver = [sys.executable, f"{SOURCE[0]}/tests/libraries/driver.py"]
    rollouts_reach(node, "python", [*driver, "python/prod", str(free_port()), "30"],
                   PYTHONPATH=f"{SOURCE[0]}/clients/python")


def go_library_follows_rollouts(node):
    if not shutil.which("go"):
        raise unittest.SkipTest("needs Go")
    driver = os.path.abspath("go-driver")
    subprocess.run(["go", "build", "-buildvcs=false", "-o", driver], cwd=f"{SOURCE[0]}/tests/libraries/go",
                   env=os.environ | {"GOPROXY": "off", "GOTOOLCHAIN": "local"}, check=True)
    rollouts_reach(node, "go", [driver, "go/prod", str(free_port()), "30"])


def main():
    for name in [name for name in os.environ if name.startswith(("RAFTKV_", "CONSUL_"))]:
        del os.environ[name]  # they would direct the commands to the user's cluster
    os.environ["RAFTKV_PORT_WAIT"] = "0"  # the sample programs open no port
    flags = ["--acl", "on", "--election-timeout", "2s", "--busy-poll", "off"]
    with Cluster(RAFTKVD, count=1, flags=flags) as cluster:
        node = cluster.wait_for_leader()
        response = node.request("PUT", "/v1/acl/bootstrap?insecure-peers", {"BootstrapSecret": TOKEN})
        same(response.status, 200, response.body)
        highest = node.json("/v1/status/node", token=TOKEN)["feature_level_max"]
        wait_for_value("the highest feature level",
                       lambda: node.json("/v1/status/node", token=TOKEN)["feature_level"], highest)
        os.chdir(cluster.directory)
        os.environ.update(RAFTKV_ADDR=f"http://{node.client}", RAFTKV_TOKEN=TOKEN, no_proxy="*")
        libraries = [python_library_follows_rollouts, go_library_follows_rollouts] if SOURCE else []
        run_cases(cases_in(globals()) + libraries, node)


main()
