#!/usr/bin/env python3
"""Verifies that the harness reports failures, which every Python test relies on. Run by `make check`."""
import contextlib
import io
import signal
import unittest
from pathlib import Path

from harness.cases import Failure, check, run_cases, same
from harness.cluster import Cluster
from harness.proxy import Proxy
from harness.waiting import wait_for, wait_for_value


class Harness(unittest.TestCase):
    def test_waiting_fails_at_the_deadline(self):
        self.assertEqual(wait_for("a number", iter([0, None, 7, 8]).__next__), 7)
        self.assertRaisesRegex(Failure, "a number", wait_for, "a number", lambda: 0, 0.05)
        self.assertRaisesRegex(Failure, "got 1, expected 2", wait_for_value, "two", lambda: 1, 2, 0)

    def test_waiting_ignores_only_the_named_errors(self):
        self.assertRaises(IndexError, wait_for, "an item", [].pop, 0, ignore=OSError)
        self.assertRaises(Failure, wait_for, "an item", [].pop, 0, ignore=IndexError)

    def test_any_failed_case_fails_the_run(self):
        good, unequal, untrue = lambda: same(1, 1), lambda: same(1, 2), lambda: check(False, "untrue")
        for cases, status in ([good, good], 0), ([unequal, good], 1), ([good, untrue], 1), ([], 1):
            with self.assertRaises(SystemExit) as ending, contextlib.redirect_stdout(io.StringIO()):
                run_cases(cases)
            self.assertEqual(ending.exception.code, status)

    def test_crashed_nodes_fail_the_test_and_no_process_remains(self):
        with self.assertRaisesRegex(Failure, "n2 exited with status -9"), Cluster("./raftkvd") as cluster:
            processes = [node.process for node in cluster.nodes]
            for process in processes[:2]:
                process.kill()
                process.wait()
            self.assertRaisesRegex(Failure, "n1 exited with -9", cluster.nodes[0].stop)
        self.assertEqual(processes[2].returncode, -signal.SIGKILL)

    def test_nodes_and_proxies_have_no_capabilities(self):
        with Cluster("./raftkvd", 1) as cluster:
            node, = cluster.nodes
            with Proxy("./raftkv", cluster.directory, [node.client]) as proxy:
                for each in node, proxy:
                    self.assertRegex(Path(f"/proc/{each.pid}/status").read_text(), r"CapPrm:\s0+\n")


unittest.main(verbosity=2)
