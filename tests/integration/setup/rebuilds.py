"""The cases of rebuild_serves_only_the_backup.sh."""
import contextlib
import http.client
import itertools
import json
import os
import random
import shutil
import signal
import socket
import ssl
import subprocess
import threading
import unittest
from pathlib import Path

from harness.cases import cases_in, check, run_cases, same, setting
from harness.cluster import Cluster, Node
from harness.waiting import wait_for

HOST = f"{os.environ['NET']}.1"
INIT = "cluster", "init", f"n1={HOST}", "--dir", "m1", "--timeout", "2m"
DNS_QUERY = b"\0\1\0\0\0\1\0\0\0\0\0\0\2db\7service\6consul\0\0\1\0\1"  # the address of db
DNS_SERVFAIL = 2
RANDOM = random.Random(int(setting("SEED", 1)))


def raftkv(*words, statuses=(0,), **variables):
    done = subprocess.run(["raftkv", *map(str, words)], input="", capture_output=True, text=True, timeout=300,
                          env=os.environ | variables)
    check(done.returncode in statuses, f"{words}: {done}")
    return done


def steps(gap_max):
    """Yields the variables that kill a command before a step: every step, or a sample."""
    if not os.environ["SHIM"]:
        raise unittest.SkipTest("a sanitizer must be loaded before the shim")
    step = 0
    while True:
        step += 1 if setting("RK_ALL_STEPS", "") else RANDOM.randint(1, gap_max)
        yield {"LD_PRELOAD": os.environ["SHIM"], "RK_INTERRUPT_AT": str(step), "RK_INTERRUPT_SYNCS": "1"}


# -- cluster init --restore --

def call(method, path, body=None, private="private"):
    """Returns the status and the body, or 0 if the node does not respond."""
    context = ssl.create_default_context(cafile=f"{private}/ca.pem")
    token = Path(private, "management.token").read_text().strip()
    with contextlib.closing(http.client.HTTPSConnection(HOST, 8500, timeout=60, context=context)) as link:
        try:
            link.request(method, path, body, {"X-Consul-Token": token})
            response = link.getresponse()
            return response.status, response.read().decode().strip()
        except (OSError, http.client.HTTPException):
            return 0, ""


def is_retryable(status):
    return status in (0, 429, 500, 503)


class Clients:
    """Programs that keep retrying. Each records any response that the backup's cluster would not give."""

    def __init__(self):
        self.faults, self.acknowledged, self.numbers = [], [], itertools.count()
        self.done = threading.Event()
        actions = self.read, self.read_stale, self.write, self.acquire, self.probe, self.resolve
        self.threads = [threading.Thread(target=self.repeat, args=[action]) for action in actions]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.done.set()
        for thread in self.threads:
            thread.join()

    def repeat(self, action):
        while not self.done.wait(0.02):
            try:
                action()
            except Exception as error:
                self.faults.append((action.__name__, error))

    def expect(self, body, *request):
        status, text = call(*request)
        check(is_retryable(status) or (status, text) == (200, body), f"{request}: {status} {text}")
        return status == 200

    def read(self):
        self.expect("20", "GET", "/v1/kv/shop/pool?raw")

    def read_stale(self):
        self.expect("20", "GET", "/v1/kv/shop/pool?raw&stale")

    def write(self):
        key = f"new/{next(self.numbers)}"
        if self.expect("true", "PUT", f"/v1/kv/{key}", "1"):
            self.acknowledged.append(key)

    def acquire(self):
        status, text = call("PUT", "/v1/session/create", '{"Checks": []}')
        if not is_retryable(status):
            self.expect("false", "PUT", f"/v1/kv/leader?acquire={json.loads(text)['ID']}")

    def probe(self):
        if call("GET", "/readyz")[0] == 200:
            self.read()

    def resolve(self):
        with contextlib.suppress(OSError), socket.socket(type=socket.SOCK_DGRAM) as link:
            link.settimeout(0.2)
            link.sendto(DNS_QUERY, (HOST, 8600))
            answer = link.recv(4096)
            check(answer[3] & 15 == DNS_SERVFAIL or socket.inet_aton("10.1.2.3") in answer, f"DNS: {answer}")


def member_pids():
    pattern = f"raftkvd --config {Path('m1/raftkv.conf').absolute()}"
    return subprocess.run(["pgrep", "-f", pattern], capture_output=True).stdout.split()


def member_kill():
    for pid in member_pids():
        with contextlib.suppress(ProcessLookupError):
            os.kill(int(pid), signal.SIGKILL)
    wait_for("the node to exit", lambda: not member_pids())


def reboot():
    """Systemd starts a node whenever it has a configuration."""
    member_kill()
    if Path("m1/raftkv.conf").exists():
        with open("m1/raftkvd.log", "a") as log:
            subprocess.run(["setsid", "-f", "raftkvd", "--config", Path("m1/raftkv.conf").absolute()],
                           stdout=log, stderr=log, check=True)
        wait_for("the node", lambda: call("GET", "/healthz")[0])


def fence():
    done = raftkv("lock", "job", "--", "printenv", "RAFTKV_FENCE", RAFTKV_CLIENT_ENV="m1/client.env")
    return int(done.stdout)


def cluster_is_lost():
    """Leaves the backup, the private folder and the member's files. Returns the last fencing token."""
    raftkv(*INIT, "--dns")
    shutil.copytree("m1/private", "private")
    session = json.loads(call("PUT", "/v1/session/create", '{"Checks": []}')[1])["ID"]
    service = '{"Node": "rds", "Address": "10.1.2.3", "Service": {"Service": "db"}}'
    writes = {"kv/shop/pool": "20", f"kv/leader?acquire={session}": "", "catalog/register": service}
    for path, body in writes.items():
        same(call("PUT", f"/v1/{path}", body), (200, "true"), path)
    raftkv("snapshot", "save", "nightly.rkb", RAFTKV_CLIENT_ENV="m1/client.env")
    last = max(fence() for _ in range(3))
    member_kill()
    for folder in "data", "backups":
        shutil.rmtree(f"m1/{folder}", ignore_errors=True)
    os.rename("m1", "lost")
    return last


def has_highest_level():
    status = json.loads(call("GET", "/v1/status/node")[1])
    return status["feature_level"] == status["feature_level_max"]


def rebuild_is_interrupted(variables, is_new_machine, last_fence):
    """Returns what the interruption prevented, or None if the command had ended before."""
    if not is_new_machine:
        shutil.copytree("lost", "m1")
        if RANDOM.random() < 0.5:
            reboot()
    command = *INIT, "--restore", "nightly.rkb", *["--private", "private"] * is_new_machine
    with Clients() as clients:
        first = raftkv(*command, statuses=(0, -signal.SIGKILL), **variables)
        if first.returncode != 0 and RANDOM.random() < 0.5:
            reboot()
        is_finished = Path("m1/data/rebuilt-from").exists() and not Path("m1/restore-unfinished").exists()
        again = raftkv(*command, statuses=(1,) if is_finished else (0,))
        check(not is_finished or "already has data" in again.stderr, again.stderr)
        count = len(clients.acknowledged)
        wait_for("further writes", lambda: len(clients.acknowledged) > count + 1)
    step = f"{variables['RK_INTERRUPT_AT']}: {first.stderr}"
    same(clients.faults, [], step)
    same(set(clients.acknowledged) - set(json.loads(call("GET", "/v1/kv/new/?keys")[1])), set(), step)
    check(fence() > last_fence, f"{step}: the fencing token fell")
    wait_for(f"{step}: the highest feature level", has_highest_level)
    backup, = wait_for("a backup", lambda: list(Path("m1/backups").glob("*.rkb"))[:1])
    check("shop/pool" in raftkv("kv", "export", "--from-snapshot", backup,
                                "--encryption-key-file", "private/encryption.keys").stdout, step)
    member_kill()
    shutil.rmtree("m1")
    return first.stderr if first.returncode != 0 else None


def test_init_is_interrupted_while_clients_retry():
    samples = [steps(40), steps(80)]
    variables = [next(sample) for sample in samples]
    last_fence = cluster_is_lost()
    for is_new_machine, sample in enumerate(samples):
        for each in itertools.chain([variables[is_new_machine]], sample):
            if not rebuild_is_interrupted(each, is_new_machine, last_fence):
                break


# -- recover --from-snapshot --

def put(node, path, body=""):
    response = node.request("PUT", f"/v1/{path}", body)
    same(response.status, 200, f"{path}: {response.body}")
    return response


def backup_make(path, value, flags=()):
    """Returns the highest index of the cluster, which has a write after the backup."""
    with Cluster("raftkvd", 1, flags) as cluster:
        node, = cluster.nodes
        session = json.loads(put(node, "session/create", '{"Checks": [], "TTL": "1h"}').body)["ID"]
        put(node, f"kv/leader?acquire={session}")
        put(node, "kv/kept", "before")
        put(node, "kv/kept", value)
        raftkv("snapshot", "save", path, "--addr", node.client)
        put(node, "kv/lost")
        return node.json("/v1/kv/lost")[0]["ModifyIndex"]


def recover(path, node, members=None, *flags, **options):
    return raftkv("recover", "--from-snapshot", path, "--data-dir", node.data_dir, "--node", node.name,
                  "--initial-cluster", members or f"{node.name}={node.peer}", *flags, **options)


def kept(node):
    wait_for(node.name, lambda: node.check_alive() or node.is_ready())
    return node.request("GET", "/v1/kv/kept?raw").body


def files_of(folder):
    return b"".join(path.read_bytes() for path in Path(folder).rglob("*")
                    if path.is_file() and path.name != "ballast")


def files_in(folder):
    return {path.name for path in Path(folder).rglob("*")}


def test_members_keep_their_settings_and_join_the_rebuilt_node():
    raftkv("encryption", "init", "keys")
    flags = ["--encryption-key-file", "keys"]
    last_index = backup_make("sealed.rkb", "a secret value", flags)
    cluster = Cluster("raftkvd", 3, flags)
    with contextlib.closing(cluster):
        first, rebuilt, last = cluster.nodes
        check("--encryption-key-file" in recover("sealed.rkb", rebuilt, statuses=(1,)).stderr, "no remedy")
        recover("sealed.rkb", rebuilt, cluster.initial, *flags)
        check(b"a secret value" not in files_of(rebuilt.data_dir), "the directory has plaintext")
        for node in first, last:
            node.start()
            wait_for(node.name, lambda: node.request("GET", "/healthz").status)
            response = node.request("GET", "/v1/kv/kept?stale", timeout=0.5)
            check(is_retryable(response.status), f"an empty node answers {response}")
        rebuilt.start()
        same([kept(node) for node in cluster.nodes], [b"a secret value"] * 3)
        wait_for("three voters", lambda: {member["role"] for member in first.json("/v1/cluster/members")}
                 == {"voter"} and not rebuilt.json("/v1/status/node").get("changing"))
        lock, = first.json("/v1/kv/leader")
        check(lock["Session"] and lock["ModifyIndex"] > last_index, f"the lock is {lock}")
        check("before" in raftkv("kv", "log", "kept", "--addr", last.client).stdout, "no history")
        rebuilt.kill()
        wait_for("a write", lambda: first.request("PUT", "/v1/kv/kept", "newer").status == 200)
        first.stop()
        last.stop()
        first.start()
        last.start()
        same(kept(last), b"newer")


def test_data_is_never_overwritten():
    backup_make("one.rkb", "one")
    backup_make("two.rkb", "two")
    raftkv("encryption", "init", "unused.keys")
    rebuilt, founded = Node("raftkvd", ".", 4), Node("raftkvd", ".", 5)
    same(json.loads(recover("one.rkb", rebuilt, None, "--json").stdout)["changed"], True)
    for node in rebuilt, founded:
        with node:
            same(kept(node), b"one" if node is rebuilt else b"")
            put(node, "kv/kept", "newer")
            check("in use" in recover("one.rkb", node, statuses=(1,)).stderr, "a running node")
        for flags in (), ("--encryption-key-file", "unused.keys"):
            said = recover("two.rkb", node, None, *flags, statuses=(1,)).stderr
            check("already has data" in said, said)
    same(json.loads(recover("one.rkb", rebuilt, None, "--json").stdout)["changed"], False)
    recover("one.rkb", rebuilt, f"n4={rebuilt.peer},n5={founded.peer}", statuses=(1,))
    # The record of another cluster's rebuild proves nothing about this directory.
    shutil.copy(f"{rebuilt.data_dir}/rebuilt-from", founded.data_dir)
    recover("one.rkb", founded, statuses=(1,))
    for node in rebuilt, founded:
        with node:
            same(kept(node), b"newer")
    os.remove(f"{rebuilt.data_dir}/raft.db")
    check("no raft.db" in recover("two.rkb", rebuilt, statuses=(1,)).stderr, "a damaged directory")


def test_bad_input_leaves_no_directory():
    backup_make("whole.rkb", "1")
    Path("short.rkb").write_bytes(Path("whole.rkb").read_bytes()[:-20])
    node = Node("raftkvd", ".", 6)
    cases = [("short.rkb", None, 1, "short.rkb: "), ("none.rkb", None, 1, "No such"),
             ("-", None, 1, "regular file"), ("whole.rkb", "n6", 2, "n1=host"),
             ("whole.rkb", "n1=a:1,n2=b:1", 2, "--node"), ("whole.rkb", "n6=a:1,n7=a:1", 2, "same address")]
    for path, members, status, cause in cases:
        said = recover(path, node, members, statuses=(status,)).stderr
        check(cause in said and not os.path.exists(node.data_dir), said)


def test_recover_is_interrupted():
    backup_make("plain.rkb", "a plain value")
    raftkv("encryption", "init", "new.keys")
    flags = "--encryption-key-file", "new.keys"
    for variables in steps(12):
        node = Node("raftkvd", ".", 7, [*flags, "--election-timeout=100ms", "--heartbeat-interval=20ms"])
        if RANDOM.random() < 0.3:  # leaves a database without entries
            with Node("raftkvd", ".", 7, ["--join", node.peer, *flags]) as waiting:
                wait_for("the node", lambda: waiting.request("GET", "/healthz").status)
        before = files_in(node.data_dir)
        first = recover("plain.rkb", node, None, *flags, statuses=(0, -signal.SIGKILL), **variables)
        if files_in(node.data_dir) - before and (setting("RK_ALL_STEPS", "") or RANDOM.random() < 0.7):
            with node:
                wait_for("the node", lambda: node.check_alive() or node.request("GET", "/healthz").status)
                # The read waits for a leader for longer than the node would take to found a cluster.
                response = node.request("GET", "/v1/kv/kept?raw")
                check(is_retryable(response.status) or response.body == b"a plain value", str(first))
        recover("plain.rkb", node, None, *flags)
        check(b"a plain value" not in files_of(node.data_dir), f"plaintext after {first}")
        with node:
            same(kept(node), b"a plain value", str(first))
        shutil.rmtree(node.data_dir)
        if first.returncode == 0:
            break


run_cases(cases_in(globals()))
