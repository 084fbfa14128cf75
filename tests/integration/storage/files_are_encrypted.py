#!/usr/bin/env python3
"""Encryption at rest: enabling, rotating and disabling it, backups, and missing keys."""
import gzip
import itertools
import json
import random
import signal
import struct
import subprocess
import threading
from pathlib import Path

from harness.cases import cases_in, run_cases, same
from harness.cluster import Cluster, Node
from harness.waiting import pause, wait_for

GOLDEN = Path(__file__).resolve().parents[2] / "data/directories"
MARKER = b"hunter2-marker"


def raftkv(line, node=None, status=0, says=""):
    done = subprocess.run(["raftkv", *line.split(), *(["--addr", node.client] if node else [])],
                          capture_output=True, text=True, timeout=120)
    assert status in (None, done.returncode) and says in done.stderr, done
    return done


def files(node):
    return {path: path.read_bytes() for path in Path(node.data_dir).rglob("*")
            if path.is_file() and path.name not in ("ballast", "LOCK")}


def holders(node, text):
    def read():
        return [files(node)]
    return [path.name for path, data in wait_for("the files", read, ignore=OSError)[0].items()
            if text in data]


def key_header(node):
    """The bytes that name the node's current key in each encrypted record."""
    encryption = node.json("/v1/status/node")["encryption"]
    return struct.pack("<IQ", encryption["key"], int(encryption["fingerprint"], 16))


def wait_until_rewritten(node, key):
    def is_done():
        done = raftkv("encryption status --json", node, None)
        return done.returncode == 0 and {member["Key"] for member in json.loads(done.stdout)} == {key}
    wait_for(f"all members to have only key {key}", is_done, 60, every_s=0.2)


def restart(cluster, node, **settings):
    node.kill()
    node.environment.update({f"RAFTKV_ENCRYPTION_{name.upper()}": value for name, value in settings.items()})
    node.start()
    cluster.wait_until_ready()


def write_until(stop, nodes, acknowledged):
    for number in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
        if nodes[number % len(nodes)].request("PUT", f"/v1/kv/load/{number}", MARKER * 20).status == 200:
            acknowledged.append(f"load/{number}")
        pause(0.005)


def test_keys_change_under_load_and_kills():
    raftkv("encryption init load.keys")
    stop, acknowledged = threading.Event(), []
    with Cluster("raftkvd", flags=["--busy-poll", "off"]) as cluster:
        first, *_ = nodes = cluster.nodes
        writer = threading.Thread(target=write_until, args=(stop, nodes, acknowledged), daemon=True)
        writer.start()
        wait_for("writes", lambda: len(acknowledged) > 100 and all(holders(node, MARKER) for node in nodes))
        for node in nodes:
            restart(cluster, node, key_file="load.keys")
            restart(cluster, node)
            if node is first:
                raftkv("encryption status", node, 3)
        wait_until_rewritten(first, 1)
        same([holders(node, MARKER) for node in nodes], [[]] * 3)

        # The member that is down needs a snapshot from a leader whose key it never had in use.
        old = key_header(first)
        assert holders(first, old)
        first.kill()
        raftkv("encryption rotate load.keys")
        for node in nodes[1:]:
            raftkv("reload", node)
        restart(cluster, cluster.wait_for_leader())
        assert "unknown" in raftkv("encryption status", nodes[1], 3).stdout
        wait_for("compaction", lambda: not any(node.json("/v1/status/node")["encryption"]["other_keys"]
                                               for node in nodes[1:]), 60)
        restart(cluster, first)
        wait_until_rewritten(first, 2)
        same([holders(node, old) + holders(node, MARKER) for node in nodes], [[]] * 3)

        Path("load.keys").write_text(Path("load.keys").read_text().splitlines()[-1])
        for node in nodes:
            restart(cluster, node, mode="decrypt")
        wait_until_rewritten(first, 0)
        stop.set()
        writer.join()
        for node in nodes:
            del node.environment["RAFTKV_ENCRYPTION_KEY_FILE"]
            restart(cluster, node)
            same(set(acknowledged) - set(wait_for("a listing", lambda: node.json("/v1/kv/load?keys"))), set())


def test_idle_node_rewrites_its_snapshot():
    raftkv("encryption init idle.keys")
    with Cluster("raftkvd", 1, ["--encryption-key-file", "idle.keys"]) as cluster:
        node, = cluster.nodes
        cluster.wait_for_catalog()
        same(node.request("PUT", "/v1/kv/a", MARKER * 20000).status, 200)
        node.process.send_signal(signal.SIGUSR1)
        wait_for("a snapshot", lambda: "event=taken" in node.log())
        old = key_header(node)
        raftkv("encryption rotate idle.keys")
        raftkv("reload", node)
        wait_until_rewritten(node, 2)
        same(holders(node, old), [])
        assert "event=missing" not in node.log()
        restart(cluster, node)
        same(node.request("GET", "/v1/kv/a?raw").body, MARKER * 20000)


def test_database_that_is_too_large_to_vacuum_loses_its_plaintext():
    raftkv("encryption init large.keys")
    with Cluster("raftkvd", 1) as cluster:
        node, = cluster.nodes
        for count in (30000, 10, 300) * 12:
            same(node.request("PUT", "/v1/kv/a", MARKER * count).status, 200)
        restart(cluster, node)
        assert Path(node.data_dir, "raft.db").stat().st_size > 4 << 20
        restart(cluster, node, key_file="large.keys")
        wait_until_rewritten(node, 1)
        same(holders(node, MARKER), [])


def test_missing_or_wrong_key_changes_nothing():
    for name in ("right", "wrong"):
        raftkv(f"encryption init {name}.keys")
    right, wrong = Path("right.keys").read_text(), Path("wrong.keys").read_text()
    raftkv("encryption init right.keys", status=1, says="not overwritten")
    raftkv("encryption rotate absent.keys", status=1, says="No such file")
    Path("later.keys").write_text(wrong.replace("\n1 ", "\n2 "))
    with Cluster("raftkvd", 1) as cluster:
        node, = cluster.nodes
        restart(cluster, node, key_file="right.keys")
        raftkv("kv put a b", node)
        Path("right.keys").write_text(wrong)
        raftkv("reload", node, 1, "key 1 is missing or has changed")
        Path("right.keys").write_text(right)
        cluster_id = node.json("/v1/status/node")["cluster_id"]
        node.kill()
        before = files(node)
        for name, cause in (("", "is not set"), ("wrong", "wrong one"), ("later", "missing"),
                            ("absent", "No such")):
            done = subprocess.run(node.command() + [f"--encryption-key-file={name}.keys"] * bool(name),
                                  capture_output=True, text=True, timeout=120)
            assert done.returncode == 1 and cause in done.stderr and "corrupt" not in done.stderr, done
        for command in ("inspect", f"recover --cluster-id {cluster_id}"):
            raftkv(f"{command} --data-dir {node.data_dir}", status=1, says="encrypted with key 1")
            assert files(node) == before
            raftkv(f"{command} --data-dir {node.data_dir} --encryption-key-file right.keys")
        restart(cluster, node)
        same(node.request("GET", "/v1/kv/a?raw").body, b"b")


def test_backup_and_key_file_restore_a_new_cluster():
    raftkv("encryption init backup.keys")
    raftkv("encryption init other.keys")
    value = random.Random(1).randbytes(300000)  # compression leaves it recognizable
    for form in ("raftkv", "consul"):
        flags = ["--encryption-key-file", "backup.keys", "--backup-format", form]
        with Cluster("raftkvd", 1, flags) as cluster:
            node, = cluster.nodes
            same(node.request("PUT", "/v1/kv/large", value).status, 200)
            raftkv("kv put small hello --ttl 1h", node)
            assert "encrypted with key" in raftkv("snapshot save backup", node).stdout
        contents = gzip.decompress(Path("backup").read_bytes())
        assert not any(value[i:i + 16] in contents for i in range(0, len(value), 10000))
        for broken in (contents[:150000],
                       contents[:150000] + bytes([contents[150000] ^ 1]) + contents[150001:]):
            Path("broken").write_bytes(gzip.compress(broken))
            raftkv("snapshot verify broken", status=1)
        raftkv("encryption rotate backup.keys")
        raftkv("snapshot verify backup --encryption-key-file other.keys", status=1,
               says="not in encryption-key-file")
        raftkv("kv export --from-snapshot backup", status=1, says="is encrypted")
        found = raftkv("kv grep hello --from-snapshot backup --encryption-key-file backup.keys")
        assert "hello" in found.stdout
        with Cluster("raftkvd", 1) as cluster:
            node, = cluster.nodes
            raftkv("snapshot restore backup", node, 1, "is encrypted")
            restart(cluster, node, key_file="backup.keys")
            raftkv("snapshot restore backup", node)
            assert node.request("GET", "/v1/kv/large?raw").body == value
            same(holders(node, value[1000:1016]), [])


def test_golden_directory_and_backup_open():
    subprocess.run(["tar", "--no-same-owner", "-xf", GOLDEN / "encrypted.tar.gz"], check=True)
    Path("golden.keys").write_text((GOLDEN / "encrypted.keys").read_text())
    found = raftkv("kv grep two --from-snapshot golden.rkb --encryption-key-file golden.keys")
    assert "in-log" in found.stdout
    with Node("raftkvd", ".", flags=["--encryption-key-file", "golden.keys"]) as node:
        wait_for("the node", lambda: node.check_alive() or node.is_ready())
        same([node.request("GET", f"/v1/kv/{key}?raw").body for key in ("in-snapshot", "in-log")],
             [b"one", b"two"])


run_cases(cases_in(globals()))
