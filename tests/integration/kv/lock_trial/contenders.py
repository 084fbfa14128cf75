"""Machines on which `raftkv lock` processes compete, and the events that happen to them and to the cluster.

An event does not block. It starts a fault, and schedules its end."""
import contextlib
import dataclasses
import fcntl
import json
import os
import signal
import subprocess
import time
from pathlib import Path

from front import Front
from harness.cases import check
from network import Machine, Members, ip

LIMITS = {"single": 1, "pair": 2}
MACHINES = {"m1": "proxy", "m2": "proxy", "m3": "plain", "m4": "plain"}
BALANCED = "m4"  # reaches the members through a load balancer
JOB = str(Path(__file__).with_name("job"))
JOB_SECONDS = "0.05", "0.1", "0.1", "0.3", "0.6"
JOB_STATUS = 124  # that of timeout(1)
TTL_S = 5


class QuickMembers(Members):
    """An election is short enough for a holder to keep its lock."""

    def make_node(self, number):
        node = super().make_node(number)
        node.flags = [flag for flag in node.flags if not flag.startswith(("--election", "--heartbeat"))]
        node.flags += ["--election-timeout=600ms", "--snapshot-entries=200", "--trailing-entries=20"]
        return node


@dataclasses.dataclass(eq=False)
class Contender:
    """One run of `raftkv lock`."""
    number: int
    lock: str
    machine: Machine
    process: subprocess.Popen
    fence_floor: int  # the highest fencing token that a job of this lock had when it was launched
    is_disturbed: bool = False  # an event may have cost it its place
    fence: int = 0  # 0 until its job starts

    def __str__(self):
        return f"contender {self.number} for {self.lock} (pid {self.process.pid} on {self.machine.label})"


class Contenders:
    def __init__(self, cluster, raftkv, dice):
        self.cluster, self.raftkv, self.dice = cluster, raftkv, dice
        self.machines = {label: Machine(label, label, raftkv, kind) for label, kind in MACHINES.items()}
        self.operator = Machine("operator", "operator")
        for machine in *self.machines.values(), self.operator:
            machine.boot()
        self.all, self.live, self.is_launching = [], [], True
        self.faults = {}  # for each thing that has a fault: when it ends, and the function that ends it
        self.blocked = 0  # when a fault last may have left a lock with a session that nobody uses
        self.front = Front(cluster.nodes)
        self.finished = set()  # sessions that have released their lock, or were told `false`

    def spawn(self, machine, *words):
        environment = machine.environment()
        if machine.label == BALANCED:
            environment["RAFTKV_ADDR"] = self.front.address
        with machine.entered(), open(f"{machine.label}.log", "a") as log:
            return subprocess.Popen([self.raftkv, *words], env=environment, stdout=log, stderr=log)

    def launch(self, machine, lock):
        number, limit = len(self.all), str(LIMITS[lock])
        floor = max((each.fence for each in self.all if each.lock == lock), default=0)
        process = self.spawn(machine, "lock", f"--ttl={TTL_S}s", *["--limit", limit] * (limit != "1"), lock,
                             "--", JOB, lock, limit, str(number), self.dice.choice(JOB_SECONDS))
        self.all.append(Contender(number, lock, machine, process, floor))
        self.live.append(self.all[-1])

    def step(self):
        """Ends the faults that are due, and keeps LIMIT contenders for each lock on each healthy machine."""
        for victim, (until, end) in list(self.faults.items()):
            if time.monotonic() >= until:
                del self.faults[victim]
                end()
        for each in [each for each in self.live if each.process.poll() is not None]:
            self.live.remove(each)
            status = each.process.returncode
            check(status == JOB_STATUS or each.is_disturbed or status == 1 and self.blocked,
                  f"{each} exited with {status}")
            each.is_disturbed |= status != JOB_STATUS
        for machine in self.machines.values():
            for lock, limit in LIMITS.items():
                count = sum(each.machine is machine and each.lock == lock for each in self.live)
                if self.is_launching and machine not in self.faults and count < limit:
                    self.launch(machine, lock)

    def disturb(self, contenders):
        self.blocked = time.monotonic()
        for each in contenders:
            each.is_disturbed = True

    def lasts(self, victim, seconds, end):
        self.faults[victim] = time.monotonic() + float(seconds), end

    # ---- Events of processes ----

    def signal(self, lock, role, number):
        """Returns the victim, which is one of the lock's waiters if it has no holder at the moment."""
        healthy = [each for each in self.live if each.lock == lock and each not in self.faults]
        victims = [each for each in healthy if bool(each.fence) == (role == "holder")] or healthy
        for victim in self.dice.sample(victims, min(1, len(victims))):
            self.disturb([victim])
            victim.process.send_signal(number)
            return victim

    def kill(self, lock, role):
        self.signal(lock, role, signal.SIGKILL)

    def stop(self, lock, role):
        self.signal(lock, role, signal.SIGTERM)

    def pause(self, lock, role, seconds):
        """The guard and the job keep running."""
        if victim := self.signal(lock, role, signal.SIGSTOP):
            self.lasts(victim, seconds, lambda: victim.process.send_signal(signal.SIGCONT))

    # ---- Events of locks. They must not overlap with faults. ----

    def hold(self, seconds):
        """The jobs last that long, so the others wait."""
        def end():
            file.close()
            check(self.front.timeouts_count == timeouts_count, "a waiter ran into the balancer's timeout")

        file, timeouts_count = open("hold", "a"), self.front.timeouts_count
        fcntl.flock(file, fcntl.LOCK_EX)
        self.lasts("hold", seconds, end)

    def delete(self, lock, how):
        """Deletes the key of a running job. That must be refused, unless `how` is cas or recurse."""
        node = self.cluster.wait_for_leader()
        held = [key for key in node.json(f"/v1/locks?prefix={lock}") if not key["Key"].endswith("/next")]
        for key in self.dice.sample(held, min(1, len(held))):
            path = f"/v1/kv/{key['Key']}"
            query = {"plain": "", "cas": f"?cas={node.json(path)[0]['ModifyIndex']}", "recurse": "?recurse"}
            response = node.request("DELETE", path + query[how])
            check((response.body == b"true") == (how != "plain"), f"a {how} delete got {response.body}")
            self.disturb(each for each in self.live if each.lock == lock and each.fence and how != "plain")

    # ---- Events of machines. One that already has a fault is left alone. ----

    def fail(self, label, seconds, begin, end):
        machine = self.machines[label]
        if machine not in self.faults:
            self.disturb(each for each in self.live if each.machine is machine)
            begin(machine)
            self.lasts(machine, seconds, lambda: end(machine))

    def cut(self, label, seconds):
        self.fail(label, seconds, Machine.disconnect, Machine.connect)

    def crash(self, label, seconds):
        self.fail(label, seconds, power_off, Machine.boot)

    def proxy(self, how, label, seconds):
        def restart(machine):
            with machine.entered():
                machine.proxy.__enter__()

        if how == "kill":
            self.fail(label, seconds, lambda machine: machine.proxy.kill(), restart)
        else:
            self.fail(label, seconds, lambda each: each.proxy.pause(), lambda each: each.proxy.resume())

    def late(self, label, outcome):
        """A program's acquire reaches a member only after the proxy has got the `outcome` from another."""
        def put(server, path, body=None):
            response = server.request("PUT", f"/v1/{path}", body, timeout=5)
            return json.loads(response.body) if response.status == 200 else None

        machine, key = self.machines[label], f"kv/late/{len(self.all)}-{len(self.finished)}"
        if machine in self.faults or self.cluster in self.faults:
            return
        node = self.cluster.wait_for_leader()
        sessions = [put(node, "session/create", {"TTL": "60s", "Checks": []}) for _ in range(2)]
        if not all(sessions):
            return
        own, other = (session["ID"] for session in sessions)
        with machine.entered():  # this also leaves the proxy an open connection
            put(machine.proxy, f"{key}?acquire={other}" if outcome == "false" else key)
        machine.drop_connections()
        with machine.entered():
            result = put(machine.proxy, f"{key}?acquire={own}&queue=2s")
        is_released = put(node, f"{key}?release={own if result else other}")
        ip("rule flush", "rule add priority 32766 table main")
        if result is False or (result and is_released):
            self.finished.add(own)
        self.disturb(each for each in self.live if each.machine is machine)

    # ---- Events of the cluster. Each is omitted while another lasts. ----

    def member(self, how, role, seconds):
        """Places outlast elections and the loss of a member, unless a load balancer hides that."""
        def finish():
            end()
            self.front.failed = None

        if self.cluster in self.faults:
            return
        node = self.cluster.wait_for_leader()
        if role == "follower":
            node = self.dice.choice([other for other in self.cluster.nodes if other is not node])
        begin, end = {"kill": (node.kill, node.start), "stop": (node.stop, node.start),
                      "pause": (node.pause, node.resume),
                      "cut": (node.machine.disconnect, node.machine.connect)}[how]
        self.disturb(each for each in self.live if each.machine.label == BALANCED)
        self.front.failed = node
        begin()
        self.lasts(self.cluster, seconds, finish)

    def restore(self, age_s):
        """Takes a backup and restores it `age_s` later. That empties the queues, and removes new sessions."""
        def finish(process):
            self.disturb(self.live)
            if process.poll() is None:
                self.lasts(self.cluster, 0, lambda: finish(process))
            else:
                check(process.returncode == 0, "the restore failed")

        if self.cluster not in self.faults:
            self.cluster.wait_until_ready()
            backup = f"{len(self.all)}.rkb"
            check(self.spawn(self.operator, "snapshot", "save", backup).wait() == 0, "the backup failed")
            self.lasts(self.cluster, age_s,
                       lambda: finish(self.spawn(self.operator, "snapshot", "restore", backup, "--yes")))


def power_off(machine):
    """Kills the machine's processes after its link is gone, so that no peer notices."""
    namespace = os.fstat(machine.namespaces["net"].fileno()).st_ino
    machine.halt()
    for process in Path("/proc").glob("[0-9]*"):  # the trial has its own process namespace
        with contextlib.suppress(OSError):
            if (process / "ns/net").stat().st_ino == namespace:
                os.kill(int(process.name), signal.SIGKILL)
