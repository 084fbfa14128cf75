"""availability_events.py SYSTEM PROGRAM EVENT DIRECTORY [FLAG...]

Measures one event on a new cluster, and prints the result as JSON. availability.py runs it in namespaces of
its own, so all servers, clients and packet filters end with this process."""
import base64
import collections
import gc
import json
import multiprocessing
import os
import random
import resource
import signal
import subprocess
import sys
import time
from pathlib import Path

import availability_careless as careless
from availability_load import KINDS, TTL_S, Holder, Load
from harness.cases import check
from harness.waiting import pause, wait_for
from world import PEER_PORT, Place, World, ip

OBSERVE_MIN_S, OBSERVE_MAX_S = 2, 8


class RaftKV(Place):
    def operation(self, kind, value, unique, key="written"):
        if kind == "read":
            return "GET", "/v1/kv/read"
        return "PUT", f"/v1/kv/{key}", value, "" if kind == "write" else f"Idempotency-Key: {unique}\r\n"

    def is_leader(self):
        return (self.json("/v1/status/node", timeout=1) or {}).get("role") == "leader"


class Etcd(Place):
    """Uses the JSON gateway. etcd has no idempotency keys, so all of its writes are plain."""
    peer_scheme = "http"

    def command(self):
        client, peer = f"http://{self.client}", f"{self.peer_scheme}://{self.peer}"
        return [self.program, "--name", self.name, "--data-dir", self.data_dir,
                "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                "--listen-client-urls", client, "--advertise-client-urls", client,
                "--initial-cluster", self.world.initial.replace("=", f"={self.peer_scheme}://"),
                *self.world.flags]

    def operation(self, kind, value, unique, key="written"):
        fields = {"key": b"read"} if kind == "read" else {"key": key.encode(), "value": value}
        body = json.dumps({name: base64.b64encode(data).decode() for name, data in fields.items()})
        return "POST", "/v3/kv/range" if kind == "read" else "/v3/kv/put", body.encode()

    def is_ready(self):
        return self.request("GET", "/health", timeout=2).status == 200

    def is_leader(self):
        response = self.request("POST", "/v3/maintenance/status", "{}", timeout=1)
        status = json.loads(response.body) if response.status == 200 else None
        return bool(status) and status.get("leader") == status["header"]["member_id"]


def drop_incoming(node, match):
    rules = f"add table ip fault {{ chain in {{ type filter hook input priority 0; {match} drop; }}; }}"
    subprocess.run([*node.entry, "nft", rules], check=True)


def drop_large_packets(leader):
    for node in leader.world.nodes:
        if node is not leader:
            drop_incoming(node, f"ip saddr {leader.host} meta length > 1450")


LEADER_FAULTS = {
    "killed": lambda leader: leader.process.kill(),
    "frozen": Place.pause,
    "unplugged": lambda leader: leader.link("down"),
    "port-closed": lambda leader: drop_incoming(leader, f"tcp dport {PEER_PORT}"),
    "large-packets": drop_large_packets,
}
CARELESS = {"connections": careless.connections, "watches": careless.watches, "uploads": careless.uploads,
            "idempotency-keys": careless.idempotency_keys}


def restart_all(nodes):
    for node in nodes:
        node.stop()
        node.start()
        wait_for(f"{node.name} to be ready", node.is_ready)
        pause(0.3)


def observe_failover(load, others):
    """Waits until `others` serve steadily. Returns the time until one of them led, or None."""
    began_s, election_s = time.monotonic(), None
    while (now_s := time.monotonic()) < began_s + OBSERVE_MAX_S:
        if election_s is None and any(node.is_leader() for node in others):
            election_s = time.monotonic() - began_s
        if now_s > began_s + OBSERVE_MIN_S and load.longest_gap_s(others, now_s - 1, now_s) < 0.3:
            break
        pause(0.01 if election_s is None else 0.2)
    return election_s


def fork_careless(client, node):
    """Forks before the other clients' threads exist. Returns a function that plays the event."""
    context = multiprocessing.get_context("fork")
    may_begin, is_done = context.Event(), context.Event()

    def misbehave():
        may_begin.wait()
        links = client(node)
        is_done.set()
        signal.pause()
        return links

    def play():
        may_begin.set()
        wait_for("the careless client", lambda: is_done.is_set() or not process.is_alive(), 180)
        check(is_done.is_set(), "the careless client has failed")
        pause(TTL_S + 1)

    ip("addr", "add", f"{careless.ADDRESS}/24", "dev", "hub")
    process = context.Process(target=misbehave, daemon=True)
    process.start()
    return play


def measure(world, event):
    world.wait_until_ready()
    leader = wait_for("a leader", lambda: next((node for node in world.nodes if node.is_leader()), None))
    others = [node for node in world.nodes if node is not leader]
    counted = others if event in LEADER_FAULTS else world.nodes
    response = leader.request(*leader.operation("write", bytes(256), "", "read")[:3])
    check(response.status == 200, f"the first write has failed: {response.body}")
    play_careless = fork_careless(CARELESS[event], leader) if event in CARELESS else None
    holder = Holder([leader] if play_careless else counted) if isinstance(leader, RaftKV) else None
    load, election_s = Load(world.nodes), None
    for client in filter(None, (holder, load)):
        client.start()
    pause(random.uniform(0.5, 0.7))  # the event must not be in step with the heartbeats
    check(leader.is_leader(), "the leader changed before the event: is the machine busy?")

    began_s = time.monotonic()
    if event in LEADER_FAULTS:
        LEADER_FAULTS[event](leader)
        election_s = observe_failover(load, others)
    elif play_careless:
        play_careless()
    else:
        restart_all([leader, *others])
    load.is_sending, ended_s = False, time.monotonic()

    requests = [each for each in load.requests if each.node in counted]
    wait_for("the last responses", lambda: all(each.ended_s for each in requests))
    failed = [each for each in requests if each.error]
    return {"requests": len(requests), "election_s": election_s, "lost": holder and holder.lost(others[0]),
            "failed": [sum(each.kind == kind for each in failed) for kind in KINDS],
            "errors": collections.Counter(each.error for each in failed).most_common(3),
            "gap_s": load.longest_gap_s(counted, began_s, ended_s), "client_lag_s": load.lag_s,
            "has_resumed": event == "restart" or load.longest_gap_s(counted, ended_s - 1, ended_s) < 0.99}


def main():
    check(os.getpid() == 1, "run availability.py, which provides the namespaces")
    system, program, event, directory, *flags = sys.argv[1:]

    class Servers(World):
        def make_node(self, number):
            node = {"RaftKV": RaftKV, "etcd": Etcd}[system](number, self)
            if event == "uploads":
                node.wrapper += ["prlimit", f"--data={careless.UPLOAD_MEMORY}"]
            return node

    gc.disable()  # its pauses would count as gaps
    resource.setrlimit(resource.RLIMIT_NOFILE, [resource.getrlimit(resource.RLIMIT_NOFILE)[1]] * 2)
    # connect() becomes slow once half of the range is in use.
    Path("/proc/sys/net/ipv4/ip_local_port_range").write_text("10000 65000")
    servers = Servers(directory, program, None, 3, 0, flags)
    print(json.dumps(measure(servers, event)))


if __name__ == "__main__":
    main()
