"""The fleet of discovery_heartbeats.py at three nodes of etcd: a bare lease for each instance."""
import contextlib
import json
import subprocess
import tempfile

from cluster import ask
from discovery_heartbeats import Fleet, routes
from harness.cases import check
from harness.processes import free_port
from harness.waiting import wait_for
from programs import go_build, running


def node_commands(work, urls):
    peers = [f"http://127.0.0.1:{free_port()}" for _ in urls]
    members = ",".join(f"n{i}={peer}" for i, peer in enumerate(peers))
    return [["etcd", "--name", f"n{i}", "--data-dir", f"{work}/n{i}", "--initial-cluster", members,
             "--listen-peer-urls", peers[i], "--initial-advertise-peer-urls", peers[i],
             "--listen-client-urls", url, "--advertise-client-urls", url,
             "--logger", "zap", "--log-level", "error"] for i, url in enumerate(urls)]


def is_leader(url):
    status = json.loads(ask("POST", f"{url}/v3/maintenance/status", b"{}")[1])
    return status.get("leader") == status["header"]["member_id"]


def leader_find(urls):
    return urls.index(wait_for("a leader of etcd", lambda: list(filter(is_leader, urls)), ignore=OSError)[0])


def keep_alive(run, fleet, nodes, command):
    def answered():
        print(file=generator.stdin, flush=True)
        line = generator.stdout.readline()
        check(line, "the sender of keep-alives has failed")
        return int(line)

    with running(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as generator:
        wait_for("a second of keep-alives", lambda: answered() >= fleet.rate, 60)
        return run.measure(nodes, generator, answered)


def etcd(run):
    fleet, urls = Fleet(run), [f"http://127.0.0.1:{free_port()}" for _ in range(3)]
    with tempfile.TemporaryDirectory(prefix="raftkv-bench-") as work, contextlib.ExitStack() as stack:
        generator = [go_build(work, "etcd_leases"), f"-leases={fleet.instances}"]
        # They would log a line for each of the thousands of streams that end.
        nodes = [stack.enter_context(running(command, stderr=subprocess.DEVNULL))
                 for command in node_commands(work, urls)]
        leader_find(urls)
        fleet.show_registration(run, "etcd", nodes, lambda: subprocess.run(
            generator + ["-register-ttl=600", "-conns=15"] + urls, check=True))
        # The leader first: followers that cannot keep up leave a backlog behind.
        for where, places in reversed(routes(leader_find(urls))):
            command = generator + [f"-rate={fleet.rate}", f"-conns={fleet.hosts}"] + [urls[i] for i in places]
            fleet.show_heartbeats(run, "etcd", where, keep_alive(run, fleet, nodes, command))
