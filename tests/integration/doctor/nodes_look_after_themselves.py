#!/usr/bin/env python3
"""Nodes keep their own backups and limit their logs, and raftkv doctor names what would prevent a failover or
a restore."""
import contextlib
import os
import re
import select
import shutil
import signal
import socket
import socketserver
import subprocess
import threading
import unittest
from pathlib import Path

from harness.cases import cases_in, check, run_cases, same
from harness.processes import HOST
from harness.waiting import wait_for
from patient import Patient


def backups(folder):
    return sorted(Path(folder).glob("raftkv-*-n1-*.rkb"))


def newest_has(cluster, folder, value):
    wait_for(f"a backup with {value}", lambda: any(
        cluster.run(f"kv grep {value} --from-snapshot {path}").stdout for path in backups(folder)[-1:]))


def test_node_prunes_only_its_own_backups():
    Path("pruned").mkdir()
    others = [Path(f"pruned/raftkv-20000101T000000Z{end}.rkb") for end in ("", "-n1-00000000")]
    for path in others:
        path.touch()
    with Patient(1, ["--backup-dir", "pruned", "--backup-interval", "1s", "--backup-keep", "2"]) as cluster:
        for value in ("first", "second", "third"):
            cluster.must(f"kv put k {value}")
            newest_has(cluster, "pruned", value)
        cluster.nodes[0].stop()
        check(all(path.exists() for path in others), "another cluster's backup was deleted")
        same(len(os.listdir("pruned")), 4)


def in_year(path, year):
    return path.with_name(f"raftkv-{year}{path.name[len('raftkv-YYYY'):]}")


def test_backups_from_a_wrong_clock_do_not_displace_the_history():
    with Patient(1, ["--backup-dir", "future", "--backup-keep", "3"]) as cluster:
        first = wait_for("a backup", lambda: backups("future"))[0]
        cluster.nodes[0].stop()
        future = [shutil.copy(first, in_year(first, year)) for year in (2200, 2201)]
        cluster.restart(cluster.nodes[0], "--backup-interval", "1s")
        wait_for("them to go", lambda: not any(path.exists() for path in future))


def test_backup_that_cannot_be_deleted_causes_no_further_ones():
    with Patient(1, ["--backup-dir", "stuck", "--backup-keep", "1"]) as cluster:
        first = wait_for("a backup", lambda: backups("stuck"))[0]
        cluster.nodes[0].stop()
        first.unlink()
        in_year(first, 2000).mkdir()
        cluster.restart(cluster.nodes[0])
        cluster.finds("backup-failed", "warning", "n1", "Is a directory")
        obstacle, *stored = backups("stuck")
        obstacle.rmdir()
        cluster.lacks("backup-failed")
        same(backups("stuck"), stored)


def test_schedule_survives_a_restart_and_follows_damage_and_restores():
    with Patient(1, ["--backup-dir", "kept"]) as cluster:
        node = cluster.nodes[0]
        first = wait_for("a backup", lambda: backups("kept"))
        cluster.must("kv put k early")
        cluster.restart(node)
        wait_for("the metric", lambda: re.search(rb"\nraftkv_backup_sent_timestamp_seconds [1-9]",
                                                 node.request("GET", "/metrics").body))
        same(backups("kept"), first)
        os.truncate(first[0], 40)
        cluster.restart(node)
        newest_has(cluster, "kept", "early")
        for words in ("kv put k restored", "snapshot save manual.rkb", "snapshot restore manual.rkb"):
            cluster.must(words)
        newest_has(cluster, "kept", "restored")


def test_download_does_not_make_up_for_a_failed_backup():
    Path("blocked").touch()
    with Patient(1, ["--backup-dir", "blocked"]) as cluster:
        cluster.must("snapshot save manual.rkb")
        cluster.finds("backup-failed", "warning", "n1", "Not a directory")
        os.remove("blocked")
        cluster.is_healthy()
        cluster.must(f"snapshot verify {backups('blocked')[0]}")


def test_audit_log_is_rotated_without_a_gap_and_losses_are_reported():
    cluster = Patient(1, ["--audit-log", "audit.log", "--audit-log-max-size", "1KiB"])
    node, log, group = cluster.nodes[0], Path("audit.log"), max([os.getegid(), *os.getgroups()])
    # A node can give a file only to a group of its own. Only root, outside a user namespace, can add one.
    if subprocess.run(["setpriv", "--groups=4", "true"], capture_output=True).returncode == 0:
        node.entry, group = ["setpriv", "--groups=4"], 4
    with cluster:
        with contextlib.suppress(OSError):  # a user namespace may lack the group
            os.chown(log, -1, group)
        log.chmod(0o640)
        before = log.stat()
        for number in range(30):
            node.request("PUT", f"/v1/kv/k{number}", "x")
            wait_for("the record", lambda: f"name=k{number}" in log.read_text(), ignore=FileNotFoundError)
        text = Path("audit.log.old").read_text() + log.read_text()
        check(1024 < len(text) < 3072, f"{len(text)} bytes")
        numbers = [int(it) for it in re.findall(r"name=k(\d+)", text)]
        same(numbers, list(range(numbers[0], 30)))
        same((log.stat().st_gid, log.stat().st_mode), (before.st_gid, before.st_mode))
        log.unlink()
        node.request("PUT", "/v1/kv/later", "x")
        wait_for("a new file", lambda: "name=later" in log.read_text(), ignore=FileNotFoundError)
        cluster.restart(node, "--audit-log", "/dev/full")
        cluster.finds("audit-lost", "warning", "n1", meanwhile=cluster.write)


class Filter(socketserver.BaseRequestHandler):
    def handle(self):
        cluster = self.server.cluster
        with contextlib.suppress(OSError), socket.create_connection((HOST, self.server.target)) as target:
            while True:
                source = select.select([self.request, target], [], [])[0][0]
                data = source.recv(65536)
                if not data or cluster.blocks(self.client_address[1], data):
                    return
                (self.request if source is target else target).sendall(data)


class Filtered(Patient):
    """Connections to the peer port of n3 are cut if `blocks(source port, data)`."""

    def unblock(self):
        self.blocks = lambda port, data: False

    def make_node(self, number):
        node = super().make_node(number)
        if number == 3:
            self.unblock()
            server = socketserver.ThreadingTCPServer((HOST, 0), Filter)
            server.cluster, server.target, server.daemon_threads = self, node.peer_port, True
            threading.Thread(target=server.serve_forever, daemon=True).start()
            listen, node.peer = node.peer, f"{HOST}:{server.server_address[1]}"
            node.flags += ["--peer-listen", listen, "--peer-advertise", node.peer]
        return node


def lead(cluster, node):
    wait_for(f"{node.name} to lead",
             lambda: node.is_leader() or not cluster.run(f"leader transfer {node.name}"))


def has_port(node, port):
    rows = [line.split() for line in Path("/proc/net/tcp").read_text().splitlines()]
    sockets = {f"socket:[{row[9]}]" for row in rows if row[1].endswith(f":{port:04X}")}
    return any(path.resolve().name in sockets for path in Path(f"/proc/{node.process.pid}/fd").iterdir())


def copy_data(node):
    node.process.send_signal(signal.SIGSTOP)
    os.waitid(os.P_PID, node.process.pid, os.WSTOPPED)
    shutil.copytree(node.data_dir, f"{node.data_dir}.old", ignore=shutil.ignore_patterns("ballast"))
    node.process.send_signal(signal.SIGCONT)


def roll_back(node):
    shutil.rmtree(node.data_dir)
    os.rename(f"{node.data_dir}.old", node.data_dir)


def test_cluster_that_could_not_fail_over_is_not_healthy():
    with Filtered(flags=["--trusted-proxies", "127.0.0.8,127.0.0.9"]) as cluster:
        n1, n2, n3 = cluster.nodes
        lead(cluster, n1)
        copy_data(n3)
        cluster.blocks = lambda port, data: has_port(n2, port)
        cluster.finds("cut-off", "warning", "n2", "n3 does not answer", meanwhile=lambda: lead(cluster, n1))
        cluster.unblock()

        cluster.restart(n2, "--trusted-proxies", "127.0.0.8")
        cluster.finds("settings-differ", "warning", evidence="trusted-proxies")
        cluster.restart(n2, "--trusted-proxies", "127.0.0.9,127.0.0.8")
        cluster.is_healthy()

        # n3 loses the end of its log, and gets heartbeats but no entries.
        cluster.must(f"kv get pulse --addr {n3.client}")
        n3.stop()
        shutil.copy(f"{n3.data_dir}/high-water", f"{n3.data_dir}.old")
        roll_back(n3)
        cluster.blocks = lambda port, data: b"/raft/append" in data
        n3.start()
        cluster.finds("not-ready", "critical", "n3", "recovering")
        cluster.finds("no-tolerance", "warning", evidence="2 of 3")
        cluster.unblock()
        cluster.is_healthy()


def test_members_from_old_disk_images_name_the_conflict():
    with Patient() as cluster:
        n1, n2, n3 = cluster.nodes
        lead(cluster, n1)
        term = n1.json("/v1/status/node")["term"]
        copy_data(n2)
        copy_data(n3)
        for number in range(40):  # so that no new entry of n2 has the same index and term as one of n1
            n1.request("PUT", f"/v1/kv/lost/{number}", "x")
        if n1.json("/v1/status/node")["term"] != term:
            raise unittest.SkipTest("an election came between")
        for node in (n2, n1) * 3:
            lead(cluster, node)
        for node in cluster.nodes:
            node.kill()
        for node in (n2, n3):
            roll_back(node)
            node.start()
        wait_for("a read", lambda: cluster.write() or cluster.run(f"kv get pulse --addr {n2.client}").stdout)
        n3.kill()
        n1.start()
        cluster.finds("not-ready", "critical", "n2", "conflicts with the leader")


run_cases(cases_in(globals()))
