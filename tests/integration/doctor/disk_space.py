"""The data directory is on a file system of 32 MiB, whose soft limit is 2 MiB."""
import json
import os
import re
import shutil
from pathlib import Path

from harness.cases import check, same
from harness.waiting import wait_for
from patient import Patient


def leave_free(size):
    with open("disk/filler", "ab") as filler:
        filler.write(bytes(shutil.disk_usage("disk").free - size))


with Patient(1, ["--data-dir", str(Path("disk/data").resolve())]) as cluster:
    cluster.is_healthy()
    leave_free(6 << 20)
    cluster.finds("disk-filling", "warning", "n1", "MiB is free")
    leave_free(1 << 20)
    cluster.all_commands_show(cluster.finds("disk-full", "critical", "n1", "the soft limit is 2"))
    os.remove("disk/filler")
    cluster.is_healthy()

    # Backups on the same disk leave room for the node, and the last one is never given up.
    node, folder = cluster.nodes[0], Path("disk/backups").resolve()
    for number in range(4):
        same(node.request("PUT", f"/v1/kv/random/{number}", os.urandom(250000)).status, 200)
    cluster.restart(node)
    leave_free(17 << 20)
    cluster.restart(node, "--backup-dir", str(folder), "--backup-interval", "1s")
    first = wait_for("a backup", lambda: min(folder.glob("*.rkb"), default=None))
    wait_for("it to make room", lambda: not first.exists())
    check(shutil.disk_usage("disk").free > 8 << 20, "the backups have taken the margin")
    wait_for("the log", lambda: f"event=deleted path={first} reason=space" in node.log())

    # Without room for a new backup, none is deleted, even if that would make room.
    node.stop()
    year, rest = re.findall(r"raftkv-(\d{4})\d{4}(.*)", first.name)[0]
    tiny = [first.with_name(f"raftkv-{int(year) - 1}010{day}{rest}") for day in range(1, 6)]
    for path in tiny:
        path.touch()
    kept = sorted(folder.iterdir())
    leave_free(9 << 20)
    cluster.restart(node, "--backup-dir", str(folder), "--backup-interval", "1s")
    cluster.finds("backup-failed", "warning", "n1", "No space")
    same(sorted(folder.iterdir()), kept)
    # RaftKVErrorLogged and RaftKVBackupMissing read these.
    metrics = node.request("GET", "/metrics").body.decode()
    check(re.search(r'raftkv_log_lines_total{level="error"} [1-9]', metrics), "no error is counted")
    stored_s = float(re.findall(r"(?m)^raftkv_backup_sent_timestamp_seconds (.*)", metrics)[0])
    check(stored_s <= kept[-1].stat().st_mtime + 0.5, "a failed backup counts")
    cluster.must("kv put still writable")

    # Each new backup displaces at most two, although these free nothing.
    os.truncate("disk/filler", os.path.getsize("disk/filler") - (2 << 20))
    wait_for("two deletions", lambda: not tiny[1].exists())
    node.stop()
    same([part.count("event=deleted") for part in node.log().split("event=stored")[:2]], [0, 2])

    # A backup borrows from the margin what it then frees. Undo files between the first and the last go first.
    for path in folder.iterdir():
        path.unlink()
    undos = [path.with_name(path.name.replace("raftkv", "before-restore")) for path in tiny[1:]]
    for path in tiny[0], *undos:
        path.write_bytes(bytes(1 << 20))
    os.remove("disk/filler")
    leave_free(9 << 20)
    cluster.restart(node, "--backup-dir", str(folder), "--backup-keep", "10000")
    wait_for("two deletions", lambda: not undos[2].exists())
    same([path.exists() for path in (tiny[0], *undos)], [True, True, False, False, True])

    # The free space is above the soft limit, but a snapshot would not fit beside that.
    leave_free(5 << 19)
    cluster.finds("disk-full", "critical", "n1", "plus a snapshot", meanwhile=cluster.write)
    os.remove("disk/filler")
    cluster.is_healthy()

    # Without room for a snapshot, a recovery warns. With room, another one raises the index.
    node.flags += ["--initial-cluster", f"{node.name}={node.peer}"]
    for free, warns in (1 << 19, True), (8 << 20, False):
        node.stop()
        identity = json.loads(cluster.must("inspect --data-dir disk/data"))["configuration"]["cluster_id"]
        leave_free(free)
        done = cluster.run(f"recover --data-dir disk/data --cluster-id {identity} --json")
        same((done.returncode, "fencing tokens may fall" in done.stderr), (0, warns), done.stderr)
        same(json.loads(done.stdout)["index"] < 1 << 32, warns)
        cluster.restart(node)
        same(cluster.must("kv get still").strip(), "writable")
        os.remove("disk/filler")
