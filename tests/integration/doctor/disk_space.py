"""The data directory is on a file system of 32 MiB, whose soft limit is 2 MiB."""
import os
import shutil
from pathlib import Path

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
