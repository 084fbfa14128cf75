#!/usr/bin/env python3
"""Measures the commands of wide_cases.py on a usual input and on ten times that.

It prints the CPU time and the peak memory of the command and the server together. etcd, and Consul if CONSUL
names it, do the same job on the large input. The exit status is 3 if a cost grows faster than its job."""
import argparse
import contextlib
import itertools
import os
import random
import re
import shlex
import string
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

from harness.cases import check, same
from harness.client import request, try_request
from harness.jwt import Key
from harness.oidc import Provider
from harness.processes import free_port
from harness.waiting import wait_for
from lookups import consul_command
from page import table
from peers import etcd_commands, is_leader
from programs import environment_prepare, running
from record import TARGET_MISSED
from routes import SCALE, TOLERANCE
from routes_server import MANAGEMENT_TOKEN, Server, fill, put
from wide_cases import CASES, Case, shapes, write_files

SAMPLES = 3
NOISE_MS, NOISE_MIB = 3, 4

serial_numbers = itertools.count(1)


class Cost(NamedTuple):
    cpu_ms: float
    peak_mib: float  # of the command, and what the server needed beyond its size before


class Target(NamedTuple):
    """A server, and the command that talks to it."""
    program: str
    pid: int
    folder: Path
    environment: dict[str, str]
    names: dict[str, str]

    def server_cpu_ms(self) -> float:
        return time.clock_gettime(~self.pid << 3 | 2) * 1000  # the ID of clock_getcpuclockid()

    def server_peak_mib(self) -> float:
        return int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{self.pid}/status").read_text())[0]) / 1024

    def run(self, command: str, number: int, case: Case) -> Cost:
        words = shlex.split(string.Template(command).substitute(self.names, n=number))
        if words[0] == "curl":
            words += ["-H", f"X-Consul-Token: {self.names['secret']}"]
        else:
            words.insert(0, self.program)
        Path(f"/proc/{self.pid}/clear_refs").write_text("5")  # resets the peak
        cpu_ms, peak_mib = self.server_cpu_ms(), self.server_peak_mib()
        # A child of this process would start with its peak.
        words = ["time", "-f", "%M", "-o", "peak", *words]
        with tempfile.TemporaryFile() as errors, subprocess.Popen(
                words, cwd=self.folder, env=self.environment, stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL, stderr=errors) as process:
            _, status, usage = os.wait4(process.pid, 0)
            process.returncode = os.waitstatus_to_exitcode(status)
            errors.seek(0)
            check(process.returncode in case.statuses,
                  f"{command}: status {process.returncode}: {errors.read(500)!r}")
        return Cost((usage.ru_utime + usage.ru_stime) * 1000 + self.server_cpu_ms() - cpu_ms,
                    int((self.folder / "peak").read_text().split()[-1]) / 1024
                    + self.server_peak_mib() - peak_mib)

    def measure(self, command: str, case: Case) -> Cost:
        """Takes the least CPU time, since noise only adds, and the most memory, since a heap is reused."""
        samples = []
        for place, number in zip(range(SAMPLES), serial_numbers):
            self.names["secret"] = self.names.get(f"secret{place}", "")  # avoids the response cache
            self.environment["RAFTKV_TOKEN"] = self.names["secret"]
            for step in case.before:
                self.run(step, number, case._replace(statuses=(0, 1)))
            samples.append(self.run(command, number, case))
        return Cost(min(each.cpu_ms for each in samples), max(each.peak_mib for each in samples))


@contextlib.contextmanager
def raftkv(build: str, scale: int, seed: int) -> Iterator[Target]:
    # In memory, because exports and the peers would spend minutes on syncs.
    with tempfile.TemporaryDirectory("-raftkv-bench", dir="/dev/shm") as work:
        key, keys = Key("ES256", directory=work), shapes(seed, scale)
        with Server(f"{build}/raftkvd", scale, Provider(key)) as server:
            fill(server, key, SAMPLES)
            for name, value in keys.items():
                server.call("PUT", "txn", [put(name, value)])
            write_files(Path(work), keys, scale)
            Path(work, "backup").write_bytes(
                server.node.request("GET", "/v1/snapshot", token=MANAGEMENT_TOKEN).body)
            names = server.names | {f"secret{place}": token for place, token in enumerate(server.tokens)}
            yield Target(f"{build}/raftkv", server.node.pid, Path(work),
                         os.environ | {"RAFTKV_ADDR": server.node.client, "HOME": work},
                         names | {"url": f"http://{server.node.client}/v1"})


@contextlib.contextmanager
def consul(program: str, folder: Path, keys: dict[str, str]) -> Iterator[Target]:
    port = free_port()
    address = f"127.0.0.1:{port}"
    with running([*consul_command(program, port, False), f"{folder}/consul"],
                 stdout=subprocess.DEVNULL) as process:
        wait_for("Consul", lambda: try_request(address, "PUT", "/v1/kv/probe").status == 200)
        for name, value in keys.items():
            same(request(address, "PUT", "/v1/txn", [put(name, value)]).status, 200, "a put to Consul")
        yield Target(program, process.pid, folder, os.environ | {"CONSUL_HTTP_ADDR": address}, {})


@contextlib.contextmanager
def etcd(folder: Path, keys: dict[str, str]) -> Iterator[Target]:
    address = f"127.0.0.1:{free_port()}"
    with running(etcd_commands(folder, [f"http://{address}"])[0]) as process:
        wait_for("etcd", lambda: is_leader("etcd", address), ignore=(OSError, KeyError))
        for name, value in keys.items():
            pair = {"key": put("", name)["KV"]["Value"], "value": put("", value)["KV"]["Value"]}
            same(request(address, "POST", "/v3/kv/put", pair).status, 200, "a put to etcd")
        yield Target("etcdctl", process.pid, folder, os.environ | {"ETCDCTL_ENDPOINTS": address}, {})


def grows_too_fast(case: Case, small: Cost, large: Cost) -> bool:
    factor = TOLERANCE * (SCALE if case.grows else 1)
    return (large.cpu_ms > small.cpu_ms * factor + NOISE_MS
            or large.peak_mib > small.peak_mib * factor + NOISE_MIB)


def shown(cost: Cost | None) -> str:
    return f"{cost.cpu_ms:,.1f} ms, {cost.peak_mib:,.0f} MiB" if cost else ""


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=os.path.abspath)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 32))
    parser.add_argument("--only", default="", help="a regular expression that selects commands")
    options = parser.parse_args()
    cases = [case for case in CASES if re.search(options.only, case.command)]
    check(cases, f"no command matches {options.only}")
    environment_prepare()
    print(f"Seed {options.seed}\n", flush=True)
    titles = ["Command", "Growth of its job", "Usual input", f"{SCALE} times that", "Consul", "etcd"]
    print(*table(titles, []), sep="\n", flush=True)
    listed = []
    with contextlib.ExitStack() as stack:
        ours = [stack.enter_context(raftkv(options.build, scale, options.seed)) for scale in (1, SCALE)]
        keys, folder, peers = shapes(options.seed, SCALE) | {"few/1": "1"}, ours[1].folder, {}
        if os.getenv("CONSUL") and any(case.consul for case in cases):
            peers["consul"] = stack.enter_context(consul(os.environ["CONSUL"], folder, keys))
        if any(case.etcd for case in cases):
            peers["etcd"] = stack.enter_context(etcd(folder, keys))
        for case in cases:
            for _ in range(2):  # noise rarely strikes twice
                small, large = (target.measure(case.command, case) for target in ours)
                if not grows_too_fast(case, small, large):
                    break
            else:
                listed.append(case.command)
            others = [peers[name].measure(command, case) if command and name in peers else None
                      for name, command in (("consul", case.consul), ("etcd", case.etcd))]
            row = [f"`{case.command}`", SCALE if case.grows else 1, *map(shown, (small, large, *others))]
            print(table(titles, [row])[-1], flush=True)
    print()
    print(f"Of {len(cases)} commands, {len(listed)} grow faster than their job.", *listed, sep="\n")
    return TARGET_MISSED if listed else 0


if __name__ == "__main__":
    sys.exit(main())
