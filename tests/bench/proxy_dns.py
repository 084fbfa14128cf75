#!/usr/bin/env python3
"""[CONSUL=PROGRAM] proxy_dns.py BUILD -- compares the DNS of a proxy with that of a Consul client agent.

Each has one server behind it, with 100 services of ten instances. dnsperf keeps 64 UDP queries in flight.
No process is tied to a core, because a Consul agent without its cache needs its server for each query."""
import contextlib
import os
import re
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

from harness.cases import check
from harness.client import try_request
from harness.cluster import Cluster
from harness.processes import free_port, resident_kib
from harness.proxy import Proxy
from harness.waiting import wait_for

SERVICES = [f"service-{number}" for number in range(100)]
ROUNDS, SECONDS = 3, 3
Agent = tuple[str, subprocess.Popen[bytes], int]


def register_all(address: str) -> None:
    for service in SERVICES:
        for host in range(1, 11):
            body = {"Node": f"host-{host}", "Address": f"127.0.1.{host}",
                    "Service": {"Service": service, "Port": 80}}
            wait_for("the registration", lambda body=body: try_request(
                address, "PUT", "/v1/catalog/register", body).status == 200)


@contextlib.contextmanager
def raftkv_agents(build: str) -> Iterator[list[Agent]]:
    port = free_port()
    with Cluster(f"{build}/raftkvd", 1) as cluster:
        flags = [f"--dns-listen=127.0.0.1:{port}", f"--members-file={cluster.directory}/members", "--node=m"]
        with Proxy(f"{build}/raftkv", cluster.directory, [cluster.nodes[0].client], flags) as proxy:
            register_all(proxy.client)
            yield [("`raftkv proxy`", proxy.process, port)]


@contextlib.contextmanager
def consul_agents(program: str, work: str) -> Iterator[list[Agent]]:
    version = subprocess.check_output([program, "version"], text=True).splitlines()[0]
    with contextlib.ExitStack() as stack:
        def start(name: str, settings: str, gossip_port: int) -> tuple[subprocess.Popen[bytes], int]:
            http_port, dns_port = free_port(), free_port()
            process = stack.enter_context(subprocess.Popen([
                program, "agent", "-node", name, "-bind", "127.0.0.1", "-data-dir", f"{work}/{name}", "-hcl",
                f"""disable_update_check = true {settings} ports {{ http = {http_port}, dns = {dns_port},
                    server = {free_port()}, serf_lan = {gossip_port}, serf_wan = -1 }}"""],
                stdout=subprocess.DEVNULL))
            stack.callback(process.kill)
            address = f"127.0.0.1:{http_port}"
            wait_for(name, lambda: try_request(address, "GET", "/v1/catalog/nodes").status == 200)
            if name == "server":
                register_all(address)
            return process, dns_port
        first = free_port()
        start("server", "server = true bootstrap = true", first)
        join = f'retry_join = ["127.0.0.1:{first}"]'
        yield [(f"{version} agent", *start("plain", join, free_port())),
               ("The same with `use_cache`",
                *start("cached", join + " dns_config { use_cache = true }", free_port()))]


def rate_of(port: int, queries: Path) -> float:
    out = subprocess.check_output(["dnsperf", "-s", "127.0.0.1", "-p", str(port), "-a", "127.0.0.1", "-d",
                                   queries, "-e", "-q", "64", "-l", str(SECONDS)], text=True)
    check(re.search(r"Response codes: +NOERROR \d+ \(100.00%\)\n", out), f"not all answers were good:\n{out}")
    return float(re.findall(r"Queries per second: +([\d.]+)", out)[0])


def main(build: str) -> None:
    with contextlib.ExitStack() as stack:
        work = stack.enter_context(tempfile.TemporaryDirectory())
        agents = stack.enter_context(raftkv_agents(build))
        if os.getenv("CONSUL"):
            agents += stack.enter_context(consul_agents(os.environ["CONSUL"], work))
        rates: dict[tuple[str, str], list[float]] = {}
        for kind in ("A", "SRV") * ROUNDS:
            queries = Path(work, "queries")
            queries.write_text("".join(f"{service}.service.consul {kind}\n" for service in SERVICES))
            for label, _, port in agents:
                rates.setdefault((label, kind), []).append(rate_of(port, queries))
        print("| DNS server | A queries per second | SRV queries per second | Peak resident memory |\n"
              "|---|---:|---:|---:|")
        for label, process, _ in agents:
            cells = "".join(f"{statistics.median(rates[label, kind]):,.0f} | " for kind in ("A", "SRV"))
            print(f"| {label} | {cells}{resident_kib(process, 'VmHWM') / 1024:.0f} MiB |")


main(sys.argv[1])
