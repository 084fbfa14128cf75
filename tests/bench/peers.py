"""Three servers of RaftKV, Consul or etcd on loopback, for the length of a `with` block."""
import contextlib
import json
import subprocess
import tempfile
from collections.abc import Iterator
from typing import Any, NamedTuple

from cluster import Cluster, ask
from harness.processes import HOST, free_port
from harness.waiting import wait_for
from programs import running


class Servers(NamedTuple):
    system: str  # raftkv, consul or etcd
    addresses: list[str]
    processes: list[Any]
    leader: str  # its address

    def current_leader(self) -> str | None:
        if self.system == "raftkv":
            return next((node.client for node in self.processes if node.is_leader()), None)
        return leader_among(self.system, self.addresses)


def version(program: str) -> str:
    words = subprocess.check_output([program, "--version"], text=True).split()
    return next(word for word in words if "." in word).lstrip("v")


def etcd_commands(work: str, urls: list[str]) -> list[list[str]]:
    peers = [f"http://{HOST}:{free_port()}" for _ in urls]
    members = ",".join(f"n{i}={peer}" for i, peer in enumerate(peers))
    return [["etcd", "--name", f"n{i}", "--data-dir", f"{work}/n{i}", "--initial-cluster", members,
             "--listen-peer-urls", peers[i], "--initial-advertise-peer-urls", peers[i],
             "--listen-client-urls", url, "--advertise-client-urls", url, "--log-level", "error"]
            for i, url in enumerate(urls)]


def consul_commands(work: str, ports: list[int]) -> list[list[str]]:
    """The Raft timing is the one that Consul recommends for production."""
    gossip = [free_port() for _ in ports]
    return [["consul", "agent", "-server", f"-bootstrap-expect={len(ports)}", f"-node=n{i}",
             f"-data-dir={work}/n{i}", f"-bind={HOST}", f"-client={HOST}", "-log-level=err",
             f"-retry-join={HOST}:{gossip[0]}", "-retry-interval=1s", "-hcl",
             f"""disable_update_check = true
                 performance {{ raft_multiplier = 1 }} limits {{ http_max_conns_per_client = 1000 }}
                 ports {{ http = {port}, server = {free_port()}, serf_lan = {gossip[i]}, serf_wan = -1,
                          dns = -1, grpc_tls = -1 }}"""] for i, port in enumerate(ports)]


def etcd_status(address: str) -> Any:
    return json.loads(ask("POST", f"http://{address}/v3/maintenance/status", b"{}")[1])


def is_leader(system: str, address: str) -> bool:
    if system == "consul":
        return bool(json.loads(ask("GET", f"http://{address}/v1/agent/self")[1])["Stats"]["consul"]["leader"]
                    == "true")
    status = etcd_status(address)
    return bool(status.get("leader") == status["header"]["member_id"])


def leader_among(system: str, addresses: list[str]) -> str | None:
    return next((address for address in addresses if is_leader(system, address)), None)


@contextlib.contextmanager
def started(system: str, build: str) -> Iterator[Servers]:
    if system == "raftkv":
        with Cluster(build) as cluster:
            cluster.wait_for_catalog()
            addresses = [node.client for node in cluster.nodes]
            yield Servers(system, addresses, cluster.nodes, addresses[cluster.leader])
        return
    ports = [free_port() for _ in range(3)]
    addresses = [f"{HOST}:{port}" for port in ports]
    with tempfile.TemporaryDirectory(prefix="raftkv-bench-") as work, contextlib.ExitStack() as stack:
        commands = (consul_commands(work, ports) if system == "consul"
                    else etcd_commands(work, [f"http://{address}" for address in addresses]))
        nodes = [stack.enter_context(running(command, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
                 for command in commands]
        leader = wait_for(f"a leader of {system}", lambda: leader_among(system, addresses), ignore=OSError)
        yield Servers(system, addresses, nodes, leader)
