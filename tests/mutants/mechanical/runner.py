"""Runs one test in namespaces of its own, and stops it at its first failure."""
import contextlib
import os
import subprocess
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

from workspace import Workspace

# A mutant must not reach the network, leave processes behind, or fill the disk.
ISOLATE = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child",
           "prlimit", "--core=0", f"--fsize={1 << 30}",
           "sh", "-c", 'ip link set lo up && mount -t tmpfs -o size=2g tmpfs "$TMPDIR" && "$@"; exit $?',
           "sh"]
MEMORY_LIMIT = ["prlimit", f"--data={4 << 30}"]


@dataclass(frozen=True)
class Test:
    """A suite of a unit test program, or a script that starts `program` as a node."""
    program: str
    name: str
    seconds: float  # without a mutation

    @property
    def is_script(self) -> bool:
        return self.name.endswith(".sh")


@dataclass(frozen=True)
class Outcome:
    failure: str  # empty if the test passed
    seconds: float


def first_failure(test: Test, tap_log: Path) -> str:
    for line in tap_log.read_text(errors="replace").splitlines():
        if line.startswith("not ok") and line.count(":") > 2:
            return f"{test.name}: {line.split(':')[2]}"
    return ""


def run_test(workspace: Workspace, test: Test, executable: Path, timeout_s: float,
             is_sanitized: bool) -> Outcome:
    limit = [] if is_sanitized else MEMORY_LIMIT
    command = [str(workspace.root / test.name)] if test.is_script else [str(executable), test.name]
    with tempfile.TemporaryDirectory() as directory, open(workspace.output / "test.log", "wb") as log:
        tap_log = Path(directory, "tap")
        tap_log.touch()
        mount_point = Path(directory, "tmp")
        mount_point.mkdir()
        environment = dict(os.environ, srcdir=str(workspace.root), RK_BUILD=str(workspace.build),
                           TMPDIR=str(mount_point), RK_LOOPBACK_ONLY="1",
                           CK_TAP_LOG_FILE_NAME=str(tap_log),
                           ASAN_OPTIONS="hard_rss_limit_mb=4096:symbolize=0")
        if test.is_script:
            environment["RAFTKVD"] = str(executable)
        started = time.monotonic()
        process = subprocess.Popen(ISOLATE + limit + command, cwd=workspace.build, env=environment,
                                   stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        try:
            failure = ""
            while not failure and process.poll() is None:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    process.wait(0.02)
                failure = first_failure(test, tap_log)
                if not failure and time.monotonic() - started > timeout_s:
                    failure = f"{test.name}: timeout"
            if not failure and process.returncode != 0:
                failure = first_failure(test, tap_log) or test.name
            return Outcome(failure, time.monotonic() - started)
        finally:
            process.kill()
            process.wait()
