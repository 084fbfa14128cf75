"""n1 and n2 have file systems of 128 MiB, whose soft limit is 8 MiB. n3 has room."""
import json
import os
import shutil
import signal
import sys
from pathlib import Path

from harness.cases import cases_in, check, run_cases, same
from harness.cluster import Cluster
from harness.waiting import wait_for

RAFTKVD, WORK = sys.argv[1:]
DISKS = [Path(WORK, "disk1"), Path(WORK, "disk2")]
VALUE_SIZE = 250_000


def is_full(response):
    return (response.status, response.headers["X-Raftkv-Error"]) == (500, "disk-full")


def send(cluster, method, path, body=None, may_be_full=False):
    """Retries, because the leader changes when its disk fills."""
    def attempt():
        cluster.check_alive()
        response = cluster.nodes[2].request(method, f"/v1/{path}", body)
        return (response.status == 200 or (may_be_full and is_full(response))) and response
    return wait_for(f"{method} {path}", attempt, 60)


def write(cluster, key, **options):
    response = send(cluster, "PUT", f"kv/{key}", os.urandom(VALUE_SIZE), **options)
    for node in cluster.nodes:  # a member that lags would get more than its small reserve at once
        node.request("GET", "/v1/kv/none")
    return response


def leave_free(disk, size):
    with open(disk / "filler", "ab") as filler:
        filler.write(bytes(max(shutil.disk_usage(disk).free - size, 0)))


def snapshot_files(disk, pattern="snap-*"):
    return list((disk / "data" / "snapshots").glob(pattern))


def test_tight_disk_loses_its_older_snapshot(cluster):
    node = cluster.nodes[0]

    def has_two_snapshots():
        before = set(snapshot_files(DISKS[0]))
        node.process.send_signal(signal.SIGUSR1)
        send(cluster, "PUT", "kv/small", "1")
        wait_for("a snapshot", lambda: set(snapshot_files(DISKS[0])) - before, 60)
        return before

    wait_for("two snapshots", has_two_snapshots, 60)
    leave_free(DISKS[0], 12 << 20)
    wait_for("the removal", lambda: len(snapshot_files(DISKS[0])) == 1, 60)


def test_leader_with_room_stops_for_two_full_followers(cluster):
    def is_short():
        """A node can end the shortage by shrinking its database, so take what it has freed."""
        roomy = [disk for node, disk in zip(cluster.nodes, DISKS)
                 if not node.json("/v1/status/node")["disk_nearly_full"]]
        for disk in roomy:
            leave_free(disk, 7 << 20)
        return not roomy and cluster.nodes[2].is_leader()

    def refusal(size):
        response = is_short() and send(cluster, "PUT", "kv/large", bytes(size), may_be_full=True)
        return response and is_full(response) and response

    session = json.loads(send(cluster, "PUT", "session/create", {"TTL": "1h", "Checks": []}).body)["ID"]
    for size in [1] + 40 * [VALUE_SIZE]:
        same(wait_for("a refusal", lambda: refusal(size), 60).headers["X-Raftkv-Outcome"], "not-done")
    backup = send(cluster, "GET", "snapshot").body
    for path, body in ("kv/a", "1"), ("txn", [{"KV": {"Verb": "set", "Key": "a"}}]), ("snapshot", backup):
        wait_for(f"a follower to refuse {path}",
                 lambda: is_short() and is_full(cluster.nodes[0].request("PUT", f"/v1/{path}", body)), 60)
    send(cluster, "PUT", f"session/renew/{session}")
    same(send(cluster, "PUT", f"kv/lock?acquire={session}").body.strip(), b"true")
    for disk in DISKS:  # one more member with room makes a majority
        (disk / "filler").unlink()
        write(cluster, "large")


def test_overwrites_do_not_fill_the_disks(cluster):
    for disk in DISKS:
        leave_free(disk, 48 << 20)
    for _ in range((60 << 20) // VALUE_SIZE):
        write(cluster, "large")


def test_deletion_ends_the_shortage(cluster):
    def is_stuck():
        """A refusal passes as long as a snapshot can free some of the log."""
        nonlocal count, refusals, free
        is_refused = is_full(write(cluster, f"data/{count}", may_be_full=True))
        before, free = free, [shutil.disk_usage(disk).free for disk in DISKS]
        is_idle = free == before and not any(snapshot_files(disk, "*.tmp") for disk in DISKS)
        count, refusals = count + (not is_refused), refusals + 1 if is_refused and is_idle else 0
        return refusals >= 30 and count >= 30

    count = refusals = 0
    free = None
    wait_for("the data to fill the disks", is_stuck, 120, 0.01)
    check(count * VALUE_SIZE < 48 << 20, f"{count} values were accepted")
    send(cluster, "DELETE", "kv/data/?recurse")
    for number in range(25):
        write(cluster, f"new/{number}")


def main():
    cluster = Cluster(RAFTKVD, 3, ["--election-timeout", "2s", "--busy-poll", "off"])
    for node, disk in zip(cluster.nodes, DISKS):
        node.data_dir = str(disk / "data")
    with cluster:
        send(cluster, "PUT", "history/config", {"MaxSize": 1 << 20})
        run_cases(cases_in(globals()), cluster)


main()
