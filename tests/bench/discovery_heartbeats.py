"""100,000 instances with a TTL check each: what they cost, and whether they outlive a leader."""
import contextlib
import multiprocessing
import time

from connections import Connections, request, send_all
from harness.cases import check
from harness.processes import cpu_s, resident_kib
from harness.waiting import pause, wait_for
from programs import Registry

PERIOD_S = 10  # between two heartbeats of an instance
LONG_TTL_S = 120  # lasts from the registration to the first heartbeat
SHORT_TTL_S = 15  # one lost heartbeat is too many
SERVICES = 100


class Fleet:
    """Instance i is of service i mod 100 and on host i mod `hosts`; each host has a connection."""

    def __init__(self, run):
        self.instances, self.hosts = run.scaled(100_000), run.scaled(4_000)
        self.rate = self.instances / PERIOD_S

    def registrations(self, port, check):
        """Each instance has its own address. A registration examines all instances that share one."""
        return [request("PUT", f"agent/service/register?node=host-{i % self.hosts}",
                        {"Name": f"service-{i % SERVICES}", "ID": f"instance-{i}", "Port": port,
                         "Address": f"127.{1 + (i >> 16)}.{i >> 8 & 255}.{i & 255}",
                         "Tags": ["v1"], "Check": check}) for i in range(self.instances)]

    def heartbeats(self):
        return [request("PUT", f"agent/check/pass/service:instance-{i}?node=host-{i % self.hosts}")
                for i in range(self.instances)]

    def show_registration(self, run, column, servers, register):
        before_kib, before_s, began = list(map(resident_kib, servers)), cpu_s(servers), time.monotonic()
        register()
        rate, cost_s = self.instances / (time.monotonic() - began), cpu_s(servers) - before_s
        run.show(f"registering {self.instances:,} instances", column,
                 f"{rate:,.0f}/s, {cost_s / self.instances * 1e6:.0f} µs CPU each")
        pause(3)  # what the burst needed goes back to the system
        grown_kib = max(resident_kib(server) - kib for server, kib in zip(servers, before_kib))
        run.show("memory per instance with one check, on one node", column,
                 f"{grown_kib / self.instances:.2f} KiB")

    def show_heartbeats(self, run, column, where, load, more=""):
        run.show(f"{self.rate:,.0f} TTL updates per second over {self.hosts:,} connections to {where}",
                 column, f"{load}{more}")


def routes(leader):
    return (("all nodes", range(3)), ("the leader", [leader]))


class Sender(multiprocessing.Process):
    """Heartbeats at an even pace, whether earlier ones were answered or not, until it is killed."""

    def __init__(self, fleet, addresses, fails_over):
        super().__init__(daemon=True)
        self.fleet, self.addresses, self.fails_over = fleet, addresses, fails_over
        self.answers = multiprocessing.RawValue("q", 0)
        self.unanswered = multiprocessing.RawValue("q", 0)
        self.silent_service = multiprocessing.RawValue("q", -1)

    def run(self):
        requests = self.fleet.heartbeats()
        connections = Connections(self.addresses, self.fleet.hosts, self.fails_over)
        began, sent = time.monotonic(), 0
        while True:
            due = int((time.monotonic() - began) * self.fleet.rate)
            for turn in range(sent, due):
                instance = turn % len(requests)
                if instance % SERVICES != self.silent_service.value:
                    connections.send(instance, requests[instance])
                    self.unanswered.value += 1
            sent = due
            count = len(connections.poll(0))
            self.answers.value += count
            self.unanswered.value -= count
            pause(0.001)

    def answered(self):
        check(self.is_alive(), "the sender of heartbeats has failed")
        return self.answers.value

    def is_level(self):
        """Every instance was heard, and the cluster is no more than a tenth of a second behind."""
        fleet = self.fleet
        return self.answered() >= fleet.instances + fleet.rate and self.unanswered.value <= fleet.rate / 10


@contextlib.contextmanager
def sending(fleet, cluster, places, fails_over=False):
    sender = Sender(fleet, [cluster.address(place) for place in places], fails_over)
    sender.start()
    try:
        wait_for("a second of heartbeats", lambda: sender.answered() >= fleet.rate)
        yield sender
    finally:
        sender.kill()
        sender.join()


def last_index(cluster):
    return cluster.get("status/node")["last_index"]


def heartbeats(run):
    fleet = Fleet(run)
    with Registry(run.build) as cluster:
        requests = fleet.registrations(cluster.idle_port, {"TTL": f"{LONG_TTL_S}s", "Status": "passing"})
        fleet.show_registration(run, "RaftKV", cluster.nodes, lambda: send_all(cluster, requests))
        for where, places in routes(cluster.leader):
            with sending(fleet, cluster, places) as sender:
                before = last_index(cluster)
                load = run.measure(cluster.nodes, sender, sender.answered)
                entries = last_index(cluster) - before
            fleet.show_heartbeats(run, "RaftKV", where, load, f", {entries:,} log entries")


def checks_of(cluster, services):
    """Status and ModifyIndex by ID: one that expired and came back has another index."""
    return {check["CheckID"]: (check["Status"], check["ModifyIndex"])
            for service in services for check in cluster.get(f"health/checks/service-{service}")}


def all_are(checks, wanted):
    return {status for status, _ in checks.values()} == {wanted}


def leader_kill(cluster, sender):
    """Service 0 falls silent as the leader dies. Seconds until all of it has expired."""
    sender.silent_service.value, killed = 0, time.monotonic()
    cluster.nodes[cluster.leader].kill()
    cluster.leader = cluster.find_leader()
    wait_for("the silent instances to expire",
             lambda: all_are(checks_of(cluster, [0]), "critical"), SHORT_TTL_S + 5,
             every_s=0.25, ignore=OSError)
    return time.monotonic() - killed


def failover(run):
    fleet, living = Fleet(run), range(1, SERVICES)
    with Registry(run.build) as cluster:
        send_all(cluster, fleet.registrations(cluster.idle_port, {"TTL": f"{SHORT_TTL_S}s"}))
        with sending(fleet, cluster, range(3), fails_over=True) as sender:
            wait_for("the machine to keep up with the heartbeats", sender.is_level, 60)
            before, silent = checks_of(cluster, living), checks_of(cluster, [0])
            check(len(before | silent) == fleet.instances and all_are(before | silent, "passing"),
                  f"not all pass before the kill; {sender.unanswered.value:,} heartbeats are unanswered")
            answered = sender.answered()
            took_s = leader_kill(cluster, sender)
            rate = (sender.answered() - answered) / took_s
            pause(2)  # the first TTL under the new leader ends for the living too
            wronged = before.items() - checks_of(cluster, living).items()
    check(not wronged, f"{len(wronged):,} instances expired although they sent heartbeats "
                       f"({rate:,.0f} a second were answered)")
    run.show(f"leader killed during {fleet.rate:,.0f} TTL updates per second, TTL {SHORT_TTL_S} s",
             "RaftKV", f"0 of {len(before):,} live instances expired; "
             f"all {len(silent):,} stopped instances expired within {took_s:.1f} s")
