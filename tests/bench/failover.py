#!/usr/bin/env python3
"""failover.py BUILD_DIR [KILLS=50] [OTHERS=10]

Measures the time from a signal to the leader of three nodes until the next write is acknowledged. The client
tries the other two nodes in turn, and waits for neither longer than 50 ms.

RaftKV's leader is killed KILLS times. Every other row has OTHERS runs: RaftKV's leader is killed under write
load, stopped and frozen, and the leaders of etcd and Consul are killed. etcd is measured if it is installed,
and Consul if CONSUL names its program. All use their default timeouts, except that Consul has
raft_multiplier = 1, its fastest setting. BUILD_DIR holds raftkvd and tests/integration/kvload."""
import contextlib
import json
import os
import random
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from typing import Any

from cluster import ask
from harness.cases import check
from harness.client import try_request
from harness.processes import free_port
from harness.waiting import pause, wait_for
from page import table
from programs import environment_prepare, running

TRY_S = 0.05
PLACES = range(3)


class Servers:
    """Three servers on loopback. Subclasses provide `command` and `leader_seen_by`."""
    write = ("PUT", "/v1/kv/failover", "value")

    def __init__(self, program: str, work: str) -> None:
        self.program, self.work = program, work
        self.client_ports = [free_port() for _ in PLACES]
        self.peer_ports = [free_port() for _ in PLACES]
        self.processes: dict[int, subprocess.Popen] = {}

    def command(self, place: int) -> list[str]:
        raise NotImplementedError

    def leader_seen_by(self, place: int) -> int | None:
        address = self.get(place, "/v1/status/leader")
        return self.peer_ports.index(int(address.split(":")[1])) if address else None

    def url(self, place: int) -> str:
        return f"http://127.0.0.1:{self.client_ports[place]}"

    def get(self, place: int, path: str, body: bytes | None = None) -> Any:
        return json.loads(ask("POST" if body else "GET", self.url(place) + path, body)[1])

    def start(self, place: int) -> None:
        self.processes[place] = subprocess.Popen(self.command(place), stdout=subprocess.DEVNULL,
                                                 stderr=subprocess.DEVNULL)

    def is_acknowledged(self, place: int, timeout_s: float) -> bool:
        address = f"127.0.0.1:{self.client_ports[place]}"
        return try_request(address, *self.write, timeout=timeout_s).status == 200

    def await_leader(self) -> int:
        """Waits until all three accept writes and name the same leader."""
        def agreed() -> set[int | None]:
            for process in self.processes.values():
                check(process.poll() is None, f"a server has exited: {process.args}")
            seen = {self.leader_seen_by(place) for place in PLACES}
            is_agreed = len(seen) == 1 and None not in seen
            return seen if is_agreed and all(self.is_acknowledged(each, 5) for each in PLACES) else set()
        return wait_for("a leader", agreed, 60, ignore=OSError).pop()


class RaftKV(Servers):
    def command(self, place: int) -> list[str]:
        initial = ",".join(f"n{each}=127.0.0.1:{self.peer_ports[each]}" for each in PLACES)
        return [self.program, "--node-id", f"n{place}", "--data-dir", f"{self.work}/{place}",
                "--client-listen", f"127.0.0.1:{self.client_ports[place]}",
                "--peer-listen", f"127.0.0.1:{self.peer_ports[place]}", "--initial-cluster", initial]


class Etcd(Servers):
    write = ("POST", "/v3/kv/put", '{"key": "ZmFpbG92ZXI=", "value": "dmFsdWU="}')

    def command(self, place: int) -> list[str]:
        peers = [f"http://127.0.0.1:{port}" for port in self.peer_ports]
        return [self.program, "--name", f"n{place}", "--data-dir", f"{self.work}/{place}",
                "--listen-peer-urls", peers[place], "--initial-advertise-peer-urls", peers[place],
                "--listen-client-urls", self.url(place), "--advertise-client-urls", self.url(place),
                "--initial-cluster", ",".join(f"n{each}={peers[each]}" for each in PLACES)]

    def leader_seen_by(self, place: int) -> int | None:
        statuses = [self.get(each, "/v3/maintenance/status", b"{}") for each in PLACES]
        ids = [status["header"]["member_id"] for status in statuses]
        leader = statuses[place].get("leader")
        return ids.index(leader) if leader in ids else None


class Consul(Servers):
    def __init__(self, program: str, work: str) -> None:
        super().__init__(program, work)
        self.serf_ports = [free_port() for _ in PLACES]
        # Servers open a fixed gRPC port from 1.14 on, and earlier versions reject the setting.
        version = subprocess.check_output([program, "version"], text=True).split()[1]
        has_grpc = tuple(map(int, version.lstrip("v").split(".")[:2])) >= (1, 14)
        self.more_settings = "ports { grpc_tls = -1 }" if has_grpc else ""

    def command(self, place: int) -> list[str]:
        settings = f"""disable_update_check = true
            performance {{ raft_multiplier = 1 }}
            ports {{ http = {self.client_ports[place]}, server = {self.peer_ports[place]},
                     serf_lan = {self.serf_ports[place]}, serf_wan = -1, dns = -1 }}
            {self.more_settings}"""
        joins = [f"-retry-join=127.0.0.1:{port}" for port in self.serf_ports]
        return [self.program, "agent", "-server", "-bootstrap-expect", "3", "-node", f"n{place}",
                "-data-dir", f"{self.work}/{place}", "-bind", "127.0.0.1", "-client", "127.0.0.1",
                "-retry-interval", "1s", *joins, "-hcl", settings]

    def leader_seen_by(self, place: int) -> int | None:
        """A server may join as a nonvoter, and the cluster then survives no failure."""
        servers = self.get(place, "/v1/operator/raft/configuration")["Servers"]
        return super().leader_seen_by(place) if sum(each["Voter"] for each in servers) == 3 else None


@contextlib.contextmanager
def started(kind: type[Servers], program: str) -> Iterator[Servers]:
    with tempfile.TemporaryDirectory(prefix="raftkv-bench-") as work:
        servers = kind(program, work)
        try:
            for place in PLACES:
                servers.start(place)
            yield servers
        finally:
            for process in servers.processes.values():
                process.kill()
                process.wait()


def measure_ms(servers: Servers, number: signal.Signals) -> float:
    servers.await_leader()
    pause(random.uniform(0.5, 0.7))  # the signal must not be in step with the heartbeats
    place = servers.await_leader()
    others = [each for each in PLACES if each != place]
    began = time.monotonic()
    servers.processes[place].send_signal(number)
    while not servers.is_acknowledged(others[0], TRY_S):
        if time.monotonic() - began > 60:
            raise SystemExit("no write was acknowledged for 60 s")
        others.reverse()
        pause(0.002)
    took_s = time.monotonic() - began
    if number == signal.SIGSTOP:
        servers.processes[place].kill()
    servers.processes[place].wait()
    servers.start(place)
    return took_s * 1000


def row(what: str, servers: Servers, number: signal.Signals, runs: int) -> list[Any]:
    took_ms = sorted(measure_ms(servers, number) for _ in range(runs))
    cells = took_ms[0], statistics.median(took_ms), took_ms[int(runs * 0.95)], took_ms[-1]
    return [what, runs, *(f"{each:.0f}" for each in cells)]


def raftkv_rows(build: str, kills: int, others: int) -> list[list[Any]]:
    with started(RaftKV, f"{build}/raftkvd") as servers:
        rows = [row("RaftKV, killed (SIGKILL)", servers, signal.SIGKILL, kills),
                row("RaftKV, stopped (SIGTERM)", servers, signal.SIGTERM, others),
                row("RaftKV, frozen (SIGSTOP)", servers, signal.SIGSTOP, others)]
        with running([f"{build}/tests/integration/kvload", "write", "--seconds", "3600", "--clients", "16",
                      "--nodes", ",".join(map(servers.url, PLACES)), "--prefix", "load", "--pause-ms", "5",
                      "--out", f"{servers.work}/out"]):
            rows.insert(1, row("RaftKV, killed beside 16 writers", servers, signal.SIGKILL, others))
    return rows


def main() -> None:
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    kills, others = [int(sys.argv[i]) if len(sys.argv) > i else default for i, default in ((2, 50), (3, 10))]
    environment_prepare()
    rows = raftkv_rows(os.path.abspath(sys.argv[1]), kills, others)
    ratios = []
    rivals = ("etcd", Etcd, shutil.which("etcd")), ("Consul", Consul, os.getenv("CONSUL"))
    for name, kind, program in rivals:
        if not program:
            print(f"failover.py: {name} is not measured; see the usage", file=sys.stderr)
            continue
        with started(kind, program) as servers:
            rows.append(row(f"{name}, killed (SIGKILL)", servers, signal.SIGKILL, others))
        ratios.append(f"{int(rows[-1][3]) / int(rows[0][3]):.0f} times as long with {name}")
    print("\n".join(table(["leader", "runs", "minimum ms", "median ms", "p95 ms", "maximum ms"], rows)))
    if ratios:
        print(f"\nAfter SIGKILL, the median failover takes {' and '.join(ratios)}.")


if __name__ == "__main__":
    main()
