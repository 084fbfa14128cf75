"""A cluster for tests that cause a fault, see `raftkv doctor` name it, and follow the printed remedy."""
import json
import os
import re
import shlex
import subprocess
import sys
import unittest
from pathlib import Path

from harness.build import BUILD, RAFTKV, RAFTKVD
from harness.cases import check, same
from harness.cluster import Cluster
from harness.processes import is_sanitized
from harness.waiting import wait_for

sys.path.append(str(Path(__file__).resolve().parents[1] / "faults"))
from world import Shim  # noqa: E402

# A sanitizer must be loaded before any other library.
SHIM = "" if is_sanitized(RAFTKVD) else f"{BUILD}/tests/integration/faults/shim.so"
FLAGS = ["--election-timeout", "2s", "--heartbeat-interval", "100ms", "--busy-poll", "off",
         "--http-threads", "2"]


def needs_shim():
    if not SHIM:
        raise unittest.SkipTest("the shim cannot be loaded")


class Patient(Cluster):
    def __init__(self, count=3, flags=(), **environment):
        super().__init__(RAFTKVD, count, [*FLAGS, *flags])
        self.environment = {"RAFTKV_ADDR": ",".join(node.client for node in self.nodes), **environment}

    def make_node(self, number):
        node = super().make_node(number)
        if SHIM:
            node.shim = Shim(f"{self.directory}/shim{number}")
            node.wrapper = ["env", f"LD_PRELOAD={SHIM}", f"RK_SHIM={node.shim.path}"]
        return node

    def run(self, words, text=None, **environment):
        return subprocess.run([RAFTKV, *shlex.split(words)], input=text, text=True, capture_output=True,
                              env={**os.environ, **self.environment, **environment}, check=False)

    def must(self, words, text=None):
        result = self.run(words, text)
        check(result.returncode == 0, f"raftkv {words}: {result.stderr}")
        return result.stdout

    def wait_until_ready(self, seconds=90):
        scheme = "https://" if "RAFTKV_CA" in self.environment else ""
        for node in self.awake():
            wait_for(f"{node.name} to be ready", lambda: self.check_alive() or self.run(
                f"status --check --addr {scheme}{node.client}").returncode == 0, seconds, 0.1)

    def restart(self, node, *flags):
        """The flags apply only to this start."""
        if node.process:
            node.stop()
        usual, node.flags = node.flags, [*node.flags, *flags]
        node.start()
        node.flags = usual
        self.wait_until_ready()

    def examine(self, **environment):
        result = self.run("doctor --json", **environment)
        report = json.loads(result.stdout)
        same(result.returncode, 1 if report["problems"] else 0 if report["complete"] else 3, result.stdout)
        same(report["healthy"], result.returncode == 0, result.stdout)
        return report

    def until(self, what, condition, meanwhile=lambda: None, **environment):
        reports = []

        def probe():
            meanwhile()
            reports[:] = [self.examine(**environment)]
            return condition(reports[0])
        try:
            return wait_for(what, probe, 30, 0.3)
        except AssertionError:
            print(*(f"{it['severity']}: {it['problem']}: {it['evidence']}"
                    for report in reports for it in report["findings"]), sep="\n")
            raise

    def finds(self, kind, severity, member="", evidence="", **options):
        def match(report):
            return next((it for it in report["findings"] if re.search(evidence, it["evidence"])
                         and (it["kind"], it["severity"], it["member"]) == (kind, severity, member)), None)
        return self.until(f"the finding {kind} of '{member}'", match, **options)

    def lacks(self, kind, **options):
        self.until(f"{kind} to go", lambda report: kind not in kinds(report), **options)

    def write(self):
        self.run(f"kv put pulse {os.urandom(4).hex()}")

    def is_healthy(self):
        """The writes renew the measurement of the disks, which other tests may have slowed down."""
        self.until("a healthy cluster", lambda report: report["healthy"], self.write)

    def follow(self, finding, *beginnings):
        """Runs the commands of the remedy that begin with these words. Returns the output of the last."""
        for beginning in beginnings:
            command = re.search(f"`raftkv ({beginning}[^`]*)`", finding["remedy"])
            check(command, f"no raftkv {beginning} in {finding}")
            output = self.must(command[1])
        return output

    def all_commands_show(self, finding):
        for words, status in (("doctor", 1), ("top", 0), ("status", 0)):
            def shows():
                result = self.run(words)
                text = " ".join((result.stdout + result.stderr).split())
                return (result.returncode == status and finding["problem"] in text
                        and "are healthy" not in text and "is healthy" not in text)
            wait_for(f"{words} to show '{finding['problem']}'", shows, 30, 0.3)


def kinds(report):
    return {finding["kind"] for finding in report["findings"]}
