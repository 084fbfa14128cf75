"""A cluster whose machines are started, stopped and repaired.

The guarantees have conditions (docs/reference/consistency.md, "Operator mistakes"). The methods that name a
condition keep to it, and restrict the actions in no other way."""
import json
import shutil
import subprocess
import time
from pathlib import Path

from clients import FIRST_KEY, Clients
from harness.cluster import Cluster
from harness.waiting import DEADLINE_FACTOR, attempts, wait_for
from machines import Clone, Machine

FLAGS = ["--election-timeout", "400ms", "--heartbeat-interval", "100ms", "--busy-poll", "off",
         "--http-threads", "1"]
MEMBERS = "/v1/cluster/members"


def happens(condition, seconds):
    """Waits for something that need not happen, so the deadline is not extended for a busy machine."""
    return any(condition() for _ in attempts(seconds / DEADLINE_FACTOR, 0.03))


class Deployment(Cluster):
    """Starts with `program`. Clones and upgraded members run `final_program`."""

    def __init__(self, program, final_program, count, flags, directory):
        super().__init__(program, count, FLAGS + flags, directory)
        self.final_program, self.majority = final_program, count // 2 + 1
        self.founders = self.majority if "majority" in flags else count
        self.clients, self.clones = Clients(), []
        self.changing, self.advance_change = None, None  # the member that is being moved or replaced

    def make_node(self, number):
        machine = Machine(self.program, self.directory, number, self.flags)
        self.cleanup.callback(machine.discard)
        return machine

    def start(self, seconds=30):
        super().start(seconds)
        wait_for("the first write", lambda: self.nodes[0].request("PUT", f"/v1/kv/{FIRST_KEY}").status == 200)
        for member in self.nodes:
            wait_for("the first key", lambda: member.json(f"/v1/kv/{FIRST_KEY}?stale"))
            member.copy_to(member.old_copy)
            self.clients.use(member)
        self.cleanup.callback(self.clients.stop)

    def close(self):
        for clone in self.clones:
            clone.kill()
        super().close()

    def intact(self):
        return [member for member in self.nodes if not member.is_wiped]

    def wiped(self):
        return [member for member in self.nodes if member.is_wiped]

    def outdated(self):
        return [member for member in self.nodes if member.program != self.final_program]

    def leader(self):
        statuses = ((member, member.json("/v1/status/node", timeout=2)) for member in self.running())
        return next((member for member, status in statuses if status and status["role"] == "leader"), None)

    # -- processes --

    def reap(self):
        for machine in filter(Machine.has_exited, self.nodes + self.clones):
            status = machine.process.returncode
            if not (machine.had_full_disk and status in (1, 3)):
                self.clients.violate("exit", f"{machine.label} exited with {status}: {machine.log()[-400:]}")
            self.stop(machine)

    def stop(self, machine, is_graceful=False):
        self.remove_unexposed_clones(machine)
        if is_graceful and machine.answers():
            machine.terminate()
        with self.clients.lock:
            machine.kill()

    def boot(self, members):
        """Condition: enough empty nodes to found a cluster, none of which has heard of the existing one, run
        only while they can reach a member that has data."""
        members = [member for member in members if not member.process]

        def ignorant():
            return [member for member in self.wiped()
                    if not member.has_heard and (member.process or member in members)]

        is_risky = len(ignorant()) >= self.founders
        if is_risky and not self.start_informant():
            members, is_risky = [member for member in members if member not in ignorant()], False
        for member in members:
            if not member.process:
                member.start()
        if is_risky and not happens(lambda: len(ignorant()) < self.founders, DEADLINE_FACTOR):
            for member in ignorant():
                self.stop(member)

    def start_informant(self):
        for member in self.intact():
            if member.peer == member.initial_peer and not member.filler.exists():
                if member.had_full_disk:  # it may be about to exit
                    self.stop(member)
                if not member.process:
                    member.start()
                return happens(member.answers, 2 * DEADLINE_FACTOR)
        return False

    def upgrade(self, member):
        self.stop(member, is_graceful=True)
        member.program = self.final_program
        self.boot([member])

    # -- copies --

    def make_clone(self, member):
        clone = Clone(member, self.final_program)
        self.cleanup.callback(clone.discard)
        self.clones.append(clone)
        self.clients.use(clone)
        return clone

    def remove_unexposed_clones(self, member):
        """Condition: a clone cannot know that it is one until the original has answered it."""
        for clone in self.clones:
            if clone.original is member and not clone.is_exposed:
                clone.kill()

    def commits_without(self, member):
        """Condition for putting back an old copy: a majority has everything that the stopped member had."""
        stopped = time.monotonic()
        others = [other for other in self.intact() if other is not member]
        if len(others) < self.majority:
            return False
        if len(set(others) & set(self.running())) < self.majority:
            self.boot(others)
        return happens(lambda: self.clients.last_write_sent > stopped, 2)

    # -- repairs, as in docs/operations --

    def begin_change(self, member, advance):
        """advance(leader, entries) requests the change, and returns whether `entries` show it as complete."""
        self.changing, self.advance_change = member, advance

    def continue_change(self):
        """Returns whether no change remains."""
        leader = self.changing and self.leader()
        entries = leader and leader.json(MEMBERS, timeout=2)
        if entries and not any(entry.get("changing") or entry.get("wants_vote") for entry in entries):
            own = [entry for entry in entries if entry["name"] == self.changing.name]
            if self.advance_change(leader, own):
                self.changing = None
        return self.changing is None

    def begin_move(self, member):
        def advance(leader, entries):
            if entries[0]["peer_address"] == member.peer:
                return self.clients.write(leader)  # the entry is committed
            leader.request("PATCH", f"{MEMBERS}/{member.name}", {"peer_address": member.peer}, timeout=2)
            return False

        self.begin_change(member, advance)

    def begin_replacement(self, member):
        old_ids = []

        def advance(leader, entries):
            old_ids[:] = old_ids or [entries[0]["id"]]
            if entries[0]["id"] in old_ids:
                body = {"old": member.name, "name": member.name, "peer_address": member.peer}
                leader.request("POST", f"{MEMBERS}/replace", body, timeout=2)
            elif len(entries) == 1 and member.is_ready(2) and self.clients.write(leader):
                member.is_wiped = False
                member.copy_to(member.old_copy)
                return True
            return False

        self.begin_change(member, advance)

    def bring_back(self, member):
        """The directory was not lost after all: its volume was not mounted."""
        self.stop(member)
        member.put_back(member.lost_directory)
        self.boot([member])

    def offline(self, command, member, *flags):
        raftkv = Path(self.final_program).with_name("raftkv")
        return subprocess.run([raftkv, command, "--data-dir", member.data_dir, *flags], check=True,
                              stdin=subprocess.DEVNULL, capture_output=True, text=True).stdout

    def recover(self):
        """Follows docs/operations/disaster-recovery.md. The writes that the survivor had must remain."""
        with self.clients.unprotected():
            for machine in self.nodes + self.clones:
                self.stop(machine)
            found = {member: json.loads(self.offline("inspect", member)) for member in self.intact()}
            survivor = max(found, key=lambda member: (found[member]["log"]["last_term"],
                                                      found[member]["log"]["last_index"]))
            self.offline("recover", survivor, "--cluster-id", found[survivor]["configuration"]["cluster_id"])
            self.clients.protected &= {FIRST_KEY}.union(*(member.keys_held for member in found))
        self.changing = None
        survivor.flags = [*FLAGS, "--initial-cluster", f"{survivor.name}={survivor.peer}"]
        survivor.start()
        for member in self.nodes:
            member.is_wiped = False
            if member is not survivor:
                shutil.rmtree(member.data_dir, ignore_errors=True)
                member.flags = [*FLAGS, "--join", survivor.peer]
                member.start()
                self.begin_addition(member)
                self.await_repair(f"{member.name} to be added", self.continue_change)

    def begin_addition(self, member):
        def advance(leader, entries):
            if not entries:
                leader.request("POST", MEMBERS, {"name": member.name, "peer_address": member.peer}, timeout=2)
            return bool(entries)

        self.begin_change(member, advance)

    def await_repair(self, what, condition):
        wait_for(what, lambda: self.check_alive() or condition(), 15, every_s=0.1)

    def repair(self, recovers=False):
        """Ends all faults, except that the clones keep running. Every member must then serve again."""
        self.reap()
        for member in self.nodes:
            member.free_disk()
            if member.had_full_disk:  # it may be about to exit
                self.stop(member)
        others = [member for member in self.intact() if member is not self.changing]
        if len(others) < self.majority and self.wiped() and recovers:
            self.recover()
        for member in self.wiped():
            if member is not self.changing and len(others) < self.majority:
                self.bring_back(member)
                others.append(member)
        self.boot(self.intact())
        self.boot(self.nodes)
        self.await_repair("the membership change", self.continue_change)
        for member in self.wiped():
            self.boot([member])
            self.begin_replacement(member)
            self.await_repair(f"the replacement of {member.name}", self.continue_change)
        for member in self.nodes:
            self.await_repair(f"{member.name} to serve", lambda: member.is_ready(2) and
                              self.clients.write(member) and self.clients.read(member))
