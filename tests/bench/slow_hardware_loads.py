"""slow_hardware_loads.py BUILD PROGRAM LOAD SYNC_MS ROUND_TRIP_MS

Measures one load on a new cluster, and prints a JSON list of figures. Times are in milliseconds.
slow_hardware.py runs it in namespaces of its own, so all servers end with this process."""
import base64
import json
import math
import os
import random
import statistics
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from http.client import HTTPConnection
from pathlib import Path
from typing import Callable, Iterator

from availability_events import Etcd, RaftKV
from distance import separate
from harness.cases import check, same
from harness.waiting import pause, wait_for
from load_generator import generate
from programs import go_build
from world import NET, Place, World, now

WORK = "/run"  # a private tmpfs
CLIENTS = (1, 64, 256)
FAILOVER_MAX_S = 20


def new_write(node: Place) -> tuple[str, str, bytes]:
    return node.operation("write", os.urandom(256), "")[:3]


def finish(link: HTTPConnection) -> None:
    response = link.getresponse()
    same(response.status, 200, f"the status of {response.read()!r}")


def writes(node: Place, pause_s: tuple[float, float], count: int) -> list[float]:
    """The pauses are random, so that the writes are not in step with heartbeats or batches."""
    link, times = HTTPConnection(node.client, timeout=30), []
    link.connect()
    for _ in range(count):
        pause(random.uniform(*pause_s))
        began_s = now()
        link.request(*new_write(node))
        finish(link)
        times.append((now() - began_s) * 1000)
    return times


def occasional(leader: Place, _: Place) -> list[float]:
    return [statistics.median(writes(leader, (0.4, 0.6), 21))]


def watches(node: Place) -> Iterator[Callable[[], object]]:
    """Yields functions that each wait for the next change."""
    link = HTTPConnection(node.client, timeout=30)
    if isinstance(node, Etcd):
        node.request(*node.operation("read", b"", ""))  # waits until earlier writes are applied
        key = base64.b64encode(b"written").decode()
        link.request("POST", "/v3/watch", json.dumps({"create_request": {"key": key}}))
        stream = link.getresponse()
        stream.readline()
        while True:
            yield lambda: check(b'"events"' in stream.readline(), "the watch has ended")
    while True:
        index = node.request("GET", "/v1/kv/written").headers["X-Consul-Index"]
        link.request("GET", f"/v1/kv/written?index={index}")
        yield partial(finish, link)


def watcher(leader: Place, _: Place) -> list[float]:
    """Uses each follower in turn, because a leader need not treat them alike."""
    link, medians = HTTPConnection(leader.client, timeout=30), []
    for follower in set(leader.world.nodes) - {leader}:
        times = []
        for _, wait_for_change in zip(range(21), watches(follower)):
            pause(random.uniform(0.1, 0.2))
            began_s = now()
            link.request(*new_write(leader))
            wait_for_change()
            times.append((now() - began_s) * 1000)
            finish(link)
        medians.append(statistics.median(times))
    return [max(medians)]


def lock(leader: Place, _: Place) -> list[float]:
    """The idle processes stand for a busy machine, on which a scan of /proc takes long."""
    tool = (["etcdctl", "--endpoints"] if isinstance(leader, Etcd) else
            [str(Path(leader.program).with_name("raftkv")), "--addr"])
    job = f"date +%s.%N >>{WORK}/times; timeout 0.2 tail -f /dev/null; date +%s.%N >>{WORK}/times"
    subprocess.run("for i in $(seq 1000); do sleep infinity & done >/dev/null 2>&1", shell=True, check=True)
    command = [*tool, leader.client, "lock", "job", "--", "sh", "-c", job]
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(subprocess.check_call, [command] * 32))
    times = [float(line) for line in Path(WORK, "times").read_text().split()]
    return [statistics.median(began - ended for ended, began in zip(times[1::2], times[2::2])) * 1000]


def distant(leader: Place, _: Place) -> list[float]:
    """In round trips. The first writes of each client are a warm-up."""
    trip_ms = leader.world.round_trip_ms
    with ThreadPoolExecutor(64) as pool:
        clients = [pool.submit(writes, leader, (0, trip_ms / 1000), 58) for _ in range(64)]
    trips = [ms / trip_ms for client in clients for ms in client.result()[8:]]
    return [statistics.median(trips), statistics.quantiles(trips, n=100)[-1]]


def puts(leader: Place, _: Place) -> list[float]:
    etcd_load = go_build(WORK, "etcd_load") if isinstance(leader, Etcd) else None
    return [generate(leader.client, etcd_load, "put", clients, 3)[0] for clients in CLIENTS]


def failover(fault: Callable[[Place], None], leader: Place, follower: Place) -> list[float]:
    """Returns the time until the follower accepts a write, and the latency of writes before the fault."""
    latency_ms, accepted_s = statistics.median(writes(leader, (0.4, 0.6), 3)), []

    def attempt() -> None:
        if follower.request(*new_write(follower)).status == 200:
            accepted_s.append(now())

    pause(random.uniform(0.1, 0.2))
    check(leader.is_leader(), "the leader changed before the fault")
    began_s = now()
    fault(leader)
    while not accepted_s and now() < began_s + FAILOVER_MAX_S:
        threading.Thread(target=attempt, daemon=True).start()  # an earlier attempt may hang
        pause(0.01 + (now() - began_s) / 50)
    return [(min(accepted_s, default=math.inf) - began_s) * 1000, latency_ms]


def restart(node: Place) -> None:
    node.stop()
    node.start()


LOADS = {"occasional": occasional, "watcher": watcher, "lock": lock, "distant": distant, "puts": puts,
         "restart": partial(failover, restart), "killed": partial(failover, Place.kill),
         "frozen": partial(failover, Place.pause)}


class SlowWorld(World):
    def __init__(self, build: str, program: str, round_trip_ms: int, is_tls: bool) -> None:
        self.build, self.round_trip_ms, self.is_tls = build, round_trip_ms, is_tls
        self.kind = Etcd if program == "etcd" else RaftKV
        super().__init__(WORK, program, None, 3, 0, self.prepare_tls() if is_tls else [])
        if round_trip_ms:
            for node in self.nodes:  # TCP must not remember the round trips of the direct route
                node.kill()
                node.wipe()
            separate(self.nodes, round_trip_ms)
            self.start()

    def prepare_tls(self) -> list[str]:
        """Creates one certificate for all peer ports, and returns the flags that use it."""
        for words in (["init"], ["cert", f"peer={NET}.1,{NET}.2,{NET}.3"]):
            subprocess.run([f"{self.build}/raftkv", "tls", *words, "--dir", f"{WORK}/tls"], check=True,
                           capture_output=True)
        ca, cert, key = (f"{WORK}/tls/{name}.pem" for name in ("ca", "peer", "peer-key"))
        if self.kind is Etcd:
            return ["--peer-trusted-ca-file", ca, "--peer-cert-file", cert, "--peer-key-file", key,
                    "--peer-client-cert-auth"]
        return ["--tls-ca", ca, "--tls-cert", cert, "--tls-key", key, "--peer-tls=require",
                "--client-tls=off"]

    def make_node(self, number: int) -> Place:
        node = self.kind(number, self)
        node.wrapper += [f"{self.build}/tests/bench/delay_syncs", node.shim.path]
        node.peer_scheme = "https" if self.is_tls else "http"
        return node


def main() -> None:
    check(os.getpid() == 1, "run slow_hardware.py, which provides the namespaces")
    build, program, load, sync_ms, round_trip_ms = sys.argv[1:]
    world = SlowWorld(build, program, int(round_trip_ms), is_tls=load == "distant")
    world.wait_until_ready()
    if world.kind is RaftKV:
        world.wait_for_catalog()
    leader = wait_for("a leader", lambda: next(filter(world.kind.is_leader, world.nodes), None))
    writes(leader, (0, 0), 1)
    world.slow_down_syncs(int(sync_ms))
    print(json.dumps(LOADS[load](leader, random.choice(list(set(world.nodes) - {leader})))))
    world.check_alive()


if __name__ == "__main__":
    main()
