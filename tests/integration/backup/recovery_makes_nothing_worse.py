#!/usr/bin/env python3
"""Restores, recoveries and log rotation keep the backups, locks, fencing tokens and records that exist."""
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import urllib.request
from pathlib import Path

from harness.cases import cases_in, check, run_cases, same
from harness.cluster import Cluster, Node
from harness.waiting import wait_for

INDEX = "X-Consul-Index"


def run(line: str) -> str:
    done = subprocess.run(["raftkv", *line.split()], input="", capture_output=True, text=True, timeout=120)
    assert done.returncode == 0, done
    return done.stdout + done.stderr


def put(node: Node, path: str, body: str | bytes = "") -> bytes:
    response = node.request("PUT", f"/v1/{path}", body)
    assert response.status == 200, response.body
    return bytes(response.body).strip()


def session(node: Node, delay: str = "60s") -> str:
    return str(json.loads(put(node, "session/create", json.dumps({"LockDelay": delay, "Checks": []})))["ID"])


def acquires(node: Node, key: str, holder: str) -> bool:
    return put(node, f"kv/{key}?acquire={holder}") == b"true"


def restart(node: Node, *flags: str) -> None:
    node.stop()
    node.flags += flags
    node.start()
    wait_for("the node", node.is_ready)


def test_restores_name_their_losses_keep_the_backups_and_can_be_undone() -> None:
    with Cluster("raftkvd", 1, ["--backup-dir", "undone", "--backup-keep", "1", "--acl", "off"]) as cluster:
        node, = cluster.nodes
        first, = wait_for("a backup", lambda: list(Path("undone").glob("*.rkb")))
        foreign = Path("undone/.n1.part")  # another cluster is writing it
        foreign.touch()
        undos = {}
        for name in "one", "two":
            put(node, "kv/work", name)
            check(acquires(node, name, session(node)), "no lock")
            for number in range(23):
                put(node, "agent/service/register", json.dumps({"Name": f"{name}{number}"}))
            said = run(f"snapshot restore {first} --no-keep-services --addr {node.client}")
            for part in (f"held lock {name} was removed", f"instance {name}0 on", "and 3 more"):
                check(part in said, said)
            undos[name], = re.findall(r"restore (\S+) from node n1", said)
        wait_for("a backup of the restored state", lambda: node.log().count("event=stored") > 1)
        for name, file in undos.items():
            run(f"snapshot restore {file} --addr {node.client}")
            same(node.request("GET", "/v1/kv/work?raw").body.decode(), name)
        check(first.exists() and foreign.exists(), "a file was deleted")
        restart(node, "--backup-interval", "1s")
        wait_for("the files to expire", lambda: len(list(Path("undone").glob("*.rkb"))) == 1)


def test_lost_locks_are_delayed_on_every_leader() -> None:
    with Cluster("raftkvd", 3, ["--election-timeout", "2s"]) as cluster:
        leader = cluster.wait_for_leader()
        node = next(it for it in cluster.nodes if it is not leader)
        early = session(node)
        unlocked = node.request("GET", "/v1/snapshot").body
        check(acquires(node, "kept", early) and acquires(node, "moved", early), "no locks")
        backup = node.request("GET", "/v1/snapshot").body
        put(node, f"kv/moved?release={early}")
        late, ended = session(node), session(node)
        for key, holder in ("moved", late), ("new", late), ("ended", ended), ("brief", session(node, "1s")):
            check(acquires(node, key, holder), key)
        put(node, f"session/destroy/{ended}")
        for _ in range(2):
            put(node, "snapshot", backup)
        for target in node, leader:
            same([key for key in ("kept", "moved", "new", "ended", "free") if acquires(node, key, early)],
                 ["kept", "free"])
            operations = [{"KV": {"Verb": "lock", "Key": key, "Session": early}} for key in ("free", "new")]
            refusal = node.request("PUT", "/v1/txn", json.dumps(operations),
                                   headers={"Idempotency-Key": target.name})
            same(json.loads(refusal.body)["Errors"],
                 [{"OpIndex": 1, "What": 'failed to lock key "new" due to lock delay'}])
            run(f"leader transfer {target.name} --addr {node.client}")
        wait_for("the end of a delay", lambda: acquires(node, "brief", early))
        put(node, "snapshot", unlocked)
        same([key for key in ("kept", "moved") if acquires(node, key, early)], ["kept"])


def test_recovery_of_a_lagging_member_raises_the_fencing_tokens() -> None:
    def fence(node: Node) -> int:
        return int(run(f"lock job --addr {node.client} -- printenv RAFTKV_FENCE").split()[0])

    with Cluster("raftkvd", 3, ["--election-timeout", "2s"]) as cluster:
        leader = cluster.wait_for_leader()
        node = next(it for it in cluster.nodes if it is not leader)
        put(node, "kv/a", "restored")
        backup = node.request("GET", "/v1/snapshot").body
        put(node, "kv/a", "replaced")
        put(node, "snapshot", backup)
        node.stop()
        highest = max(fence(leader) for _ in range(5))
        node.flags += ["--initial-cluster", f"{node.name}={node.peer}"]
        shutil.copytree(node.data_dir, "original")
        for takes_original in False, False, True:
            for each in cluster.running():
                each.kill()
            if takes_original:
                shutil.rmtree(node.data_dir)
                shutil.move("original", node.data_dir)
            identity = json.loads(run(f"inspect --data-dir {node.data_dir}"))["configuration"]["cluster_id"]
            run(f"recover --data-dir {node.data_dir} --cluster-id {identity}")
            node.start()
            wait_for("the node", node.is_ready)
            same(node.request("GET", "/v1/kv/a?raw").body, b"restored")
            before, highest = highest, fence(node)
            check(highest > before, f"{highest} follows {before}")


def first_events(node: Node, path: str, last: str) -> str:
    """Reads a stream up to the end of the first event of the type `last`."""
    text = ""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(f"http://{node.client}/v1/{path}", timeout=60) as stream:
        while not (f"event: {last}\n" in text and text.endswith("\n\n")):
            line = stream.readline().decode()
            check(line != "" and "keep-alive" not in line, f"{path} sends no {last}: {text}")
            text += line
    return text


def test_positions_that_a_recovery_has_lost_match_nothing() -> None:
    def write(value: str) -> None:
        put(node, "kv/a", value)
        put(node, "agent/service/register", json.dumps({"Name": "db", "Tags": [value]}))

    with Cluster("raftkvd", 1) as cluster:
        node, = cluster.nodes
        write("kept")
        node.stop()
        shutil.copytree(node.data_dir, "survivor")
        node.start()
        wait_for("the node", node.is_ready)
        write("lost")
        key = node.request("GET", "/v1/kv/a?raw").headers
        streams = [f"watch-service/db?since={node.request('GET', '/v1/health/service/db').headers[INDEX]}"]
        for path in "watch/a", "watch-service/db":
            ids = re.findall(r"^id: (.*)", first_events(node, f"{path}?since=0", "listed"), re.MULTILINE)
            streams.append(f"{path}?since={ids[-1]}")
        node.stop()
        shutil.rmtree(node.data_dir)
        shutil.move("survivor", node.data_dir)
        identity = json.loads(run(f"inspect --data-dir {node.data_dir}"))["configuration"]["cluster_id"]
        run(f"recover --data-dir {node.data_dir} --cluster-id {identity}")
        node.start()
        wait_for("the node", node.is_ready)

        same(put(node, f"kv/a?cas={key[INDEX]}", "new"), b"false")
        same(node.request("PUT", "/v1/kv/a", "new", headers={"If-Match": key["ETag"]}).status, 412)
        same(node.request("GET", "/v1/kv/a?raw", headers={"If-None-Match": key["ETag"]}).body, b"kept")
        for path in streams:
            check("event: reset\n" in first_events(node, path, "put"), f"{path} keeps the lost state")
        put(node, "agent/service/register", json.dumps({"Name": "db", "ID": "db2"}))
        for path in streams:
            check("event: reset\n" in first_events(node, path, "put"), f"{path} skips the lost state")


def logs(folder: str) -> str:
    text = ""
    for path in Path(folder).iterdir():
        with contextlib.suppress(FileNotFoundError):
            text += path.read_text()
    return text


def test_rotation_keeps_foreign_files_and_leaves_no_deleted_file_open() -> None:
    Path("rotated").mkdir()
    Path("rotated/audit").write_text("earlier\n")
    Path("rotated/audit.old").write_text("archived\n")

    def write(key: str) -> None:
        put(node, f"kv/{key}")
        wait_for("the record", lambda: f"name={key}\n" in logs("rotated"))

    with Cluster("raftkvd", 1, ["--audit-log", "rotated/audit", "--audit-log-max-size", "1KiB"]) as cluster:
        node, = cluster.nodes
        for start in range(3):
            restart(node)
            for number in range(20):
                write(f"{start}-{number}")
            if start == 0:
                Path("rotated/audit.old").write_text("overwritten\n")
        same([path.read_text().split()[0] for path in sorted(Path("rotated").glob("*.kept-*"))],
             ["archived", "earlier", "overwritten"])
        files = []
        for link in Path(f"/proc/{node.pid}/fd").iterdir():
            with contextlib.suppress(FileNotFoundError):
                files.append(os.readlink(link))
        same([Path(file).name for file in files if "/rotated/" in file], ["audit"])


def test_rotation_of_the_server_log_can_be_turned_off() -> None:
    log = Path("raftkvd.log")
    log.touch()
    os.truncate(log, 17 << 20)
    node = Node("raftkvd", ".")
    for flags in ["--log-max-size", "0"], []:
        with log.open("a") as file, subprocess.Popen([*node.command(), *flags], stderr=file) as process:
            try:
                wait_for("the node", node.is_ready)
            finally:
                process.terminate()
        same(Path("raftkvd.log.old").exists(), not flags)


def test_refusals_are_counted_and_rotate_no_change_away() -> None:
    Path("refused").mkdir()
    with Cluster("raftkvd", 1, ["--audit-log", "refused/audit", "--audit-log-max-size", "8KiB"]) as cluster:
        node, = cluster.nodes
        put(node, "kv/precious")
        for _ in range(60):
            put(node, "kv/repeated?cas=1")
        restart(node)
        recorded = logs("refused").count("name=repeated")
        check(recorded <= 20, f"{recorded} equal records")
        same(recorded + sum(map(int, re.findall(r"left_out count=(\d+)", logs("refused")))), 60)
        for _ in range(3):
            for number in range(80):
                put(node, f"kv/varied{number}?cas=1")
            restart(node)
        check("name=precious" in Path("refused/audit").read_text(), "the file was rotated")
        check("name=varied79" in Path(node.log_path).read_text(), "the regular log lacks the other refusals")


def test_refusals_never_fill_the_file_and_return_to_a_new_one() -> None:
    audit = Path("filled")
    with Cluster("raftkvd", 1, ["--audit-log", "filled", "--audit-log-max-size", "8KiB"]) as cluster:
        node, = cluster.nodes
        while (size := audit.stat().st_size) < 6000:
            put(node, "kv/change")
            wait_for("the record", lambda: audit.stat().st_size > size)
        for number in range(40):
            put(node, f"kv/varied{number}?cas=1")
        wait_for("the regular log", lambda: "name=varied39" in node.log())
        check(not Path("filled.old").exists(), "the file was rotated")
        audit.rename("filled.1")
        os.kill(node.pid, signal.SIGHUP)
        wait_for("a new file", audit.exists)
        wait_for("refusals in it",
                 lambda: put(node, f"kv/{os.urandom(4).hex()}?cas=1") and audit.stat().st_size > 3000)


def test_pipe_gets_refusals_beyond_the_size_limit() -> None:
    os.mkfifo("pipe")
    with open(os.open("pipe", os.O_RDONLY | os.O_NONBLOCK), "rb") as pipe:
        with Cluster("raftkvd", 1, ["--audit-log", "pipe", "--audit-log-max-size", "1KiB"]) as cluster:
            node, = cluster.nodes
            for number in range(20):
                put(node, f"kv/varied{number}?cas=1")
            node.stop()
        same(pipe.read().count(b"name=varied"), 20)


run_cases(cases_in(globals()))
