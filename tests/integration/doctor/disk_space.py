"""The data directory is on a file system of 32 MiB, whose soft limit is 2 MiB."""
import os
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
    tiny = [first.with_name(f"raftkv-{year}{first.name[len('raftkv-YYYY'):]}") for year in range(2000, 2005)]
    for path in tiny:
        path.touch()
    kept = sorted(folder.iterdir())
    leave_free(9 << 20)
    cluster.restart(node, "--backup-dir", str(folder), "--backup-interval", "1s")
    cluster.finds("backup-failed", "warning", "n1", "No space")
    same(sorted(folder.iterdir()), kept)
    cluster.must("kv put still writable")

    # Each new backup displaces at most two, although these free nothing.
    os.truncate("disk/filler", os.path.getsize("disk/filler") - (2 << 20))
    wait_for("two deletions", lambda: not tiny[1].exists())
    node.stop()
    same([part.count("event=deleted") for part in node.log().split("event=stored")[:2]], [0, 2])
    cluster.restart(node, "--backup-dir", str(folder))

    # The free space is above the soft limit, but a snapshot would not fit beside that.
    leave_free(5 << 19)
    cluster.finds("disk-full", "critical", "n1", "plus a snapshot", meanwhile=cluster.write)
    os.remove("disk/filler")
    cluster.is_healthy()
