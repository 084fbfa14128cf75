"""The fleet of discovery_heartbeats.py at three nodes of etcd: a bare lease for each instance."""
import subprocess
import tempfile

from discovery_heartbeats import Fleet, routes
from harness.cases import check
from harness.waiting import wait_for
from peers import started
from programs import go_build, running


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
    fleet = Fleet(run)
    with tempfile.TemporaryDirectory(prefix="raftkv-bench-") as work, started("etcd", "") as servers:
        generator = [go_build(work, "etcd_leases"), f"-leases={fleet.instances}"]
        nodes, urls = servers.processes, [f"http://{address}" for address in servers.addresses]
        fleet.show_registration(run, "etcd", nodes, lambda: subprocess.run(
            generator + ["-register-ttl=600", "-conns=15"] + urls, check=True))
        # The leader first: followers that cannot keep up leave a backlog behind.
        for where, places in reversed(routes(servers.addresses.index(servers.current_leader()))):
            command = generator + [f"-rate={fleet.rate}", f"-conns={fleet.hosts}"] + [urls[i] for i in places]
            fleet.show_heartbeats(run, "etcd", where, keep_alive(run, fleet, nodes, command))
