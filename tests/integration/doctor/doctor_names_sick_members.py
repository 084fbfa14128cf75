#!/usr/bin/env python3
"""raftkv doctor, top and status name the faults of members, disks, links and clocks. The cluster has three
members, and the peer port of n3 is behind a proxy."""
import gzip
import itertools
import shutil
import signal
import subprocess
import sys
import unittest
from pathlib import Path

from harness.cases import cases_in, check, run_cases, same
from harness.processes import HOST, free_port
from harness.waiting import wait_for
from patient import RAFTKVD, Patient, kinds, needs_shim

PROXY = Path(__file__).parent.parent / "raft/delaying_proxy.py"


class Trio(Patient):
    proxy = None

    def make_node(self, number):
        node = super().make_node(number)
        if number == 3:
            port = free_port()
            self.route, listen, node.peer = f"{port}:{node.peer_port}", node.peer, f"{HOST}:{port}"
            node.flags += ["--peer-listen", listen, "--peer-advertise", node.peer]
            self.delay(0)
            self.cleanup.callback(self.proxy_stop)
        return node

    def proxy_stop(self):
        if self.proxy:
            self.proxy.kill()
            self.proxy.wait()

    def delay(self, round_trip_ms):
        self.proxy_stop()
        self.proxy = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", sys.executable, PROXY,
                                       str(round_trip_ms), self.route])

    def settle(self):
        """Returns the nodes once they are healthy and n1 leads."""
        wait_for("n1 to lead", lambda: self.nodes[0].is_leader() or not self.run("leader transfer n1"))
        self.is_healthy()
        return self.nodes


def test_open_ports_on_loopback_are_only_noted(cluster):
    cluster.settle()
    cluster.finds("no-client-tls", "notice", "n2")
    wait_for("the verdict", lambda: cluster.write() or cluster.run("doctor").stdout.endswith(
        "\nThe cluster is healthy.\n"), every_s=0.3)


def test_slow_disk_is_known_to_every_member(cluster):
    needs_shim()
    _, n2, n3 = cluster.settle()
    n3.shim.sync_wait(80000)
    finding = cluster.finds("slow-disk", "warning", "n3", r"is \d\d+ ms", meanwhile=cluster.write)
    cluster.all_commands_show(finding)
    wait_for("n2 to learn of it", lambda: any(
        (it["kind"], it["member"], it["secondhand"]) == ("slow-disk", "n3", True)
        for it in n2.json("/v1/status/findings?consistent")["findings"]))
    n3.shim.sync_wait(0)
    cluster.is_healthy()


def test_hung_disk_stalls_delays_and_lags(cluster):
    needs_shim()
    n1, n2, _ = cluster.settle()
    n2.shim.sync_wait(600000000)
    try:
        subprocess.run(["curl", "-fsS", "--noproxy", "*", "-Z", "--no-progress-meter", "-X", "PUT", "-d", "x",
                        f"http://{n1.client}/v1/kv/many/[1-1100]"], stdout=subprocess.DEVNULL, check=True)
        cluster.environment["RAFTKV_ADDR"] = f"{n1.client},{cluster.environment['RAFTKV_ADDR']}"
        cluster.finds("catching-up", "warning", "n2", r"stored \d+ of \d{4} log entries")
        cluster.finds("overloaded", "warning", "n2", r"wait for \d{4,} ms",
                      meanwhile=lambda: n2.request("GET", "/v1/kv/many/1", timeout=1.5))
        cluster.finds("stalled", "critical", "n2", "the disk has not answered")
    finally:
        n2.shim.sync_wait(0)
    cluster.is_healthy()


def test_disk_that_hangs_between_two_writes(cluster):
    """After two quick writes, the next sync is the delayed one of the high-water mark."""
    needs_shim()
    n1, _, _ = cluster.settle()
    probes = itertools.count()
    for _ in range(2):
        n1.request("PUT", "/v1/kv/pulse")
    n1.shim.sync_wait(600000000)
    try:
        # On a slow machine that sync may be over already, so a later write provides another.
        cluster.finds("stalled", "critical", "n1", "the disk has not answered",
                      meanwhile=lambda: next(probes) == 3 and n1.request("PUT", "/v1/kv/pulse", timeout=1))
    finally:
        n1.shim.sync_wait(0)
    cluster.is_healthy()


def test_clocks_of_several_members(cluster):
    needs_shim()
    _, n2, n3 = cluster.settle()
    n2.shim.wall(30000000)
    n3.shim.wall(-90000000)
    cluster.finds("clock", "warning", "n2", "30 s ahead of")
    cluster.all_commands_show(cluster.finds("clock", "warning", "n3", "90 s behind"))
    n2.shim.wall(0)
    n3.shim.wall(0)
    cluster.is_healthy()


def test_slow_link(cluster):
    cluster.settle()
    cluster.delay(250)
    finding = cluster.finds("slow-link", "warning", "n3", r"from n1 takes at least [2-9]\d\d ms")
    check("set election-timeout = " in finding["remedy"], finding)
    cluster.delay(0)
    cluster.is_healthy()


def test_lower_feature_level_is_not_made_permanent_during_an_upgrade(_):
    with Patient(2, ["--feature-level-max=15"]) as cluster:
        cluster.nodes[1].flags.remove("--feature-level-max=15")
        cluster.restart(cluster.nodes[1])
        finding = cluster.finds("settings-differ", "warning", evidence="feature-level-max")
        check("upgrade first" in finding["remedy"], finding)


def test_differing_settings_and_a_wrong_client_address(cluster):
    _, n2, _ = cluster.settle()
    cluster.restart(n2, "--max-txn-ops", "7", "--audit-log", "audit.log")
    cluster.finds("settings-differ", "warning", evidence=r"audit-log is \(not set\) on n1, \(set\) on n2")
    cluster.all_commands_show(cluster.finds("settings-differ", "warning", evidence="max-txn-ops .* 7 on n2"))
    cluster.restart(n2, "--client-advertise", cluster.nodes[0].client)
    cluster.finds("no-answer", "unknown", "n2", "a different node", RAFTKV_ADDR=cluster.nodes[0].client)
    cluster.restart(n2)
    cluster.is_healthy()


def test_lost_quorum_gets_only_advice_that_works_without_one(cluster):
    n1, n2, n3 = cluster.settle()
    n2.kill()
    cluster.all_commands_show(cluster.finds("unreachable", "critical", "n2", "nobody listens there"))
    check("systemctl start raftkvd" in cluster.finds("unreachable", "critical", "n2")["remedy"], "no command")
    cluster.finds("no-tolerance", "warning", evidence="2 of 3 voters")
    n3.kill()
    finding = cluster.finds("no-leader", "critical", evidence="no node that answers knows one")
    cluster.finds("no-answer", "critical", "n3")
    report = cluster.examine()
    same((report["quorum"], report["complete"]), (False, False))
    text = cluster.run("doctor").stdout
    check("acl bootstrap" not in text and "member replace" not in text and "Restore the quorum" in text, text)
    cluster.follow(finding, "snapshot save")
    n1.kill()
    same(kinds(cluster.examine()), {"no-answer", "unchecked"})
    cluster.start()
    cluster.is_healthy()


def test_member_without_its_data_says_why_and_is_replaced(cluster):
    _, n2, _ = cluster.settle()
    n2.stop()
    shutil.rmtree(n2.data_dir)
    n2.start()
    cluster.all_commands_show(cluster.finds("not-ready", "critical", "n2", "another data directory"))
    check("no-leader" not in kinds(cluster.examine(RAFTKV_ADDR=n2.client)), "n2 cannot know the leader")
    cluster.follow(cluster.finds("unreachable", "critical", "n2", "it refuses"), "member replace")
    cluster.is_healthy()


def test_survivor_among_emptied_members_is_named_and_backed_up(cluster):
    n1, n2, n3 = cluster.settle()
    cluster.must("kv put precious 1")
    wait_for("n3 to apply it", lambda: n3.request("GET", "/v1/kv/precious").status == 200)
    n2.stop()
    n1.stop()
    shutil.move(n1.data_dir, "aside")
    n1.start()
    cluster.finds("not-ready", "critical", "n1")
    finding = cluster.finds("no-leader", "critical", evidence="no node that answers knows one")
    check("do not empty any" in finding["remedy"] and "n3 has data" in finding["remedy"], finding)
    earlier = set(Path().glob("last-*.rkb"))
    cluster.follow(finding, "snapshot save")
    [backup] = set(Path().glob("last-*.rkb")) - earlier
    check(b"precious" in gzip.decompress(backup.read_bytes()), "the backup lacks the survivor's data")
    n1.stop()
    shutil.rmtree(n1.data_dir)
    shutil.move("aside", n1.data_dir)
    n1.start()
    n2.start()
    cluster.wait_until_ready()
    cluster.is_healthy()


def test_member_that_never_came_up_is_removed(cluster):
    n1, _, _ = cluster.settle()
    member = {"name": "n4", "peer_address": f"{HOST}:{free_port()}", "learner": True}
    same(n1.request("POST", "/v1/cluster/members", member).status, 200)
    cluster.follow(cluster.finds("unreachable", "critical", "n4", "never come up"), "member remove")
    cluster.is_healthy()


def test_cluster_that_awaits_its_third_voter_is_not_told_to_add_one(_):
    with Patient(2) as cluster:
        remedy = cluster.finds("no-tolerance", "warning", evidence="2 of 2")["remedy"]
        check("member add" in remedy, remedy)
        member = {"name": "n3", "peer_address": f"{HOST}:{free_port()}"}
        same(cluster.nodes[0].request("POST", "/v1/cluster/members", member).status, 200)
        cluster.finds("unreachable", "critical", "n3", "never come up")
        remedy = cluster.finds("no-tolerance", "warning", evidence="2 of 2")["remedy"]
        check("still learners" in remedy and "member add" not in remedy, remedy)


def test_diverged_member_is_repaired(cluster):
    if b"put_applied_otherwise" not in Path(RAFTKVD).read_bytes():
        raise unittest.SkipTest("raftkvd was built without --enable-test-hooks")
    n1, n2, _ = cluster.settle()
    n2.process.send_signal(signal.SIGALRM)
    keys = iter(range(1000000))

    def write():
        for _ in range(40):
            n1.request("PUT", f"/v1/kv/diverging/{next(keys)}", "x")
    finding = cluster.finds("diverged", "critical", "n2", meanwhile=write)
    wait_for("n2 to stop serving", lambda: n2.json("/v1/status/node")["role"] == "differing",
             ignore=TypeError)  # it restarts itself
    cluster.all_commands_show(finding)
    cluster.follow(finding, "member repair")
    cluster.is_healthy()


with Trio(flags=["--snapshot-entries", "100"]) as trio:
    run_cases(cases_in(globals()), trio)
