"""Machines with disks of their own, and what an operator can do to those disks. Needs root."""
import math
import os
import shutil
import subprocess
from pathlib import Path

from harness.cluster import Node
from harness.processes import HOST, free_port
from harness.waiting import wait_for

DISK_SIZE = "32m"  # nearly full below 2 MiB


def copy_directory(source, target):
    shutil.rmtree(target, ignore_errors=True)
    shutil.copytree(source, target, ignore=shutil.ignore_patterns("ballast"))


class Machine(Node):
    def __init__(self, program, directory, number, flags):
        super().__init__(program, directory, number, flags)
        self.label, self.disk = self.name, Path(f"{directory}/disk{self.port}")
        self.data_dir, self.filler = f"{self.disk}/data", self.disk / "filler"
        self.initial_peer, self.advertised = self.peer, None
        self.old_copy, self.lost_directory = f"{self.disk}.old", f"{self.disk}.lost"
        self.is_wiped = False  # its data directory is not the one that the cluster has recorded
        self.has_heard = False  # since the wipe, it has reported that its cluster exists
        self.had_full_disk = False  # since its last start
        self.keys_held = set()  # according to its last stale read
        self.disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={DISK_SIZE}", "raftkv", self.disk], check=True)

    def command(self):
        return [*super().command(), "--peer-advertise", self.advertised or self.peer]

    def start(self, **options):
        self.had_full_disk = self.filler.exists()
        return super().start(**options)

    def discard(self):
        self.kill()
        subprocess.run(["umount", "--lazy", self.disk], check=True)

    def answers(self):
        return self.process is not None and self.request("GET", "/readyz", timeout=2).status != 0

    def is_frozen(self):
        threads = Path(f"/proc/{self.pid}/task").glob("*/stat")
        return all(path.read_text().rsplit(")", 1)[1].split()[0] in "TZ" for path in threads)

    def copy_to(self, target):
        """Copies the data directory at one instant, as the snapshot of a virtual machine does."""
        if self.process and not self.has_exited():
            self.pause()
            wait_for(f"{self.label} to pause", lambda: self.has_exited() or self.is_frozen(), every_s=0.002,
                     ignore=OSError)
        copy_directory(self.data_dir, target)
        self.resume()

    def wipe(self):
        if not self.is_wiped:
            copy_directory(self.data_dir, self.lost_directory)
        shutil.rmtree(self.data_dir, ignore_errors=True)
        self.is_wiped, self.has_heard, self.keys_held = True, False, set()

    def put_back(self, directory):
        self.free_disk()
        copy_directory(directory, self.data_dir)
        self.is_wiped, self.keys_held = False, set()

    def fill_disk(self, bytes_left):
        self.had_full_disk = True
        with open(self.filler, "ab", buffering=0) as filler:
            try:
                while (excess := shutil.disk_usage(self.disk).free - bytes_left) > 0:
                    os.posix_fallocate(filler.fileno(), self.filler.stat().st_size, min(excess, 1 << 20))
            except OSError:  # the node took the last block
                pass

    def free_disk(self):
        self.filler.unlink(missing_ok=True)

    def change_address(self):
        """Moves to a new peer address, or back to the one in initial-cluster."""
        self.peer = f"{HOST}:{free_port()}" if self.peer == self.initial_peer else self.initial_peer


class Clone(Machine):
    """Has the directory, the settings and the advertised peer address of `original`, but other ports."""

    def __init__(self, original, program):
        super().__init__(program, original.disk.parent, original.number, original.flags)
        self.original, self.advertised, self.label = original, original.peer, f"the clone of {original.name}"
        self.log_path = f"{original.disk.parent}/{self.name}-clone{self.port}.log"
        self.is_exposed = False  # it has reported that it is a copy
        self.barred_from = math.inf  # the time from which it must serve nothing
        original.copy_to(self.data_dir)
