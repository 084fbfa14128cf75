#!/usr/bin/env python3
"""Usage: reconnect.py BUILDDIR [CLIENTS]

Measures how one node serves 5,000 TLS clients that connect at once, and Consul too if $CONSUL names its
program. Prints a Markdown table, and exits with 1 if RaftKV cut off a client.
"""
import contextlib
import http.client
import json
import os
import resource
import ssl
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

from compare import create_certificates
from harness.cases import check
from harness.processes import HOST, free_port
from harness.waiting import wait_for
from programs import environment_prepare, go_build, running

RUNS = 3
PROBE_INTERVAL_S = 0.01


class Burst(NamedTuple):
    seconds: float
    cut_off: int
    longest_wait_s: float


def raftkv_command(build: Path, port: int) -> list[str]:
    return [f"{build}/raftkvd", "--node-id", "n1", "--data-dir", "raftkv", "--log-level", "error",
            "--client-listen", f"{HOST}:{port}", "--peer-listen", f"{HOST}:{free_port()}",
            "--client-tls", "require", "--tls-cert", "n1.pem", "--tls-key", "n1-key.pem"]


def consul_command(work: Path, port: int) -> list[str]:
    (work / "consul.json").write_text(json.dumps({
        "server": True, "bootstrap": True, "bind_addr": HOST, "data_dir": "consul", "log_level": "err",
        "disable_update_check": True, "cert_file": "n1.pem", "key_file": "n1-key.pem",
        "performance": {"raft_multiplier": 1}, "limits": {"http_max_conns_per_client": 16384},
        "ports": {"https": port, "server": free_port(), "serf_lan": free_port(),
                  "http": -1, "dns": -1, "serf_wan": -1}}))
    return [os.environ["CONSUL"], "agent", "-config-file", "consul.json"]


def has_leader(link: http.client.HTTPSConnection) -> bool:
    try:
        link.request("GET", "/v1/status/leader")
        return HOST.encode() in link.getresponse().read()
    except OSError:
        link.close()
        return False


def burst(work: Path, link: http.client.HTTPSConnection, clients: int) -> Burst:
    """The established connection is in this process, so that it does not wait for the busy generator."""
    longest_wait_s = 0.0
    with running([f"{work}/reconnect", f"{work}/ca.pem", f"{HOST}:{link.port}", str(clients)],
                 stdout=subprocess.PIPE) as generator:
        while generator.returncode is None:
            start = time.monotonic()
            check(has_leader(link), "the established connection failed")
            longest_wait_s = max(longest_wait_s, time.monotonic() - start)
            with contextlib.suppress(subprocess.TimeoutExpired):
                generator.wait(PROBE_INTERVAL_S)
        seconds, cut_off = generator.stdout.read().split()
    return Burst(float(seconds), int(cut_off), longest_wait_s)


def measure(name: str, command: list[str], work: Path, port: int, clients: int) -> int:
    """Restarts the server for each burst. Prints its row, and returns the number of clients cut off."""
    tls = ssl.create_default_context(cafile=work / "ca.pem")
    bursts = []
    for _ in range(RUNS):
        link = http.client.HTTPSConnection(HOST, port, timeout=60, context=tls)
        with running(command, cwd=work, stdout=subprocess.DEVNULL), contextlib.closing(link):
            wait_for(f"{name} has a leader", lambda: has_leader(link))
            bursts.append(burst(work, link, clients))
    cut_off = sum(each.cut_off for each in bursts)
    print(f"| {name} | {statistics.median(each.seconds for each in bursts):.1f} s | {cut_off:,} "
          f"| {max(each.longest_wait_s for each in bursts) * 1000:,.0f} ms |", flush=True)
    return cut_off


def main(build: Path, clients: int = 5000) -> int:
    environment_prepare()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with tempfile.TemporaryDirectory() as directory:
        work = Path(directory)
        go_build(directory, "reconnect")
        create_certificates(str(build), directory)
        print(f"| {clients:,} TLS clients connect at once | Until all are served | Cut off in {RUNS} runs "
              "| Longest wait of an established connection |\n|---|---:|---:|---:|")
        port = free_port()
        cut_off = measure("RaftKV", raftkv_command(build, port), work, port, clients)
        if os.environ.get("CONSUL"):
            port = free_port()
            measure("Consul", consul_command(work, port), work, port, clients)
    return 1 if cut_off else 0


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1]).resolve(), *map(int, sys.argv[2:3])))
