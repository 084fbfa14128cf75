"""The events. Each acts on the real programs, and records its effect in the model."""
import dataclasses
import re
import shutil
import subprocess
import sys
from pathlib import Path

from harness.client import try_request
from harness.waiting import DEADLINE_FACTOR, wait_for
from model import Model, Program
from network import ADDRESSES, MEMBERS, Machine

SERVER = ["setpriv", "--pdeathsig", "KILL", sys.executable, "-SI", str(Path(__file__).with_name("server.py"))]


class Fleet(Model):
    def __init__(self, cluster, raftkv):
        super().__init__()
        self.cluster, self.raftkv = cluster, raftkv
        self.operator = Machine("operator", "operator")
        self.operator.boot()
        self.back_up()

    def play(self, event, *arguments):
        """An instance gets time to settle if the event changes what is expected of it."""
        before = {each: self.expectation(each) for each in self.instances}
        getattr(self, event)(*arguments)
        self.succeeded()
        self.touch(each for each in before if self.expectation(each) != before[each])

    # ---- Commands ----

    def spawn(self, machine, words, is_direct=False):
        with machine.entered(), open(f"{machine.label}.log", "a") as log:
            print("$", *words, file=log, flush=True)
            return subprocess.Popen(words, env=machine.environment(is_direct), stdout=log, stderr=log)

    def command(self, machine, words, may_fail=False):
        """Repeats a command that fails, as a deployment tool does. So does put()."""
        wait_for(f"`raftkv {words}` on {machine.label}", every_s=0.5,
                 condition=lambda: self.spawn(machine, [self.raftkv, *words.split()]).wait() == 0 or may_fail)

    def put(self, machine, path, body=None, may_fail=False):
        address = machine.proxy.client if machine.has_proxy else MEMBERS[self.burst % len(MEMBERS)]
        with machine.entered():
            wait_for(f"PUT {path} on {machine.label}", every_s=0.5, condition=lambda: try_request(
                address, "PUT", "/v1/agent/" + path, body, timeout=15).status == 200 or may_fail)

    def flags(self, instance):
        program, path = instance.program, instance.service if instance.program.kind == "database" else ""
        check = {"http": f"--check http:/{path} --interval 2s", "tcp": "--check tcp --interval 2s"}
        address = f"--address {program.machine.address}" if program.names_address else ""
        return (f"{instance.service} --id {instance.id} --port {program.port} {address} "
                + check.get(program.check, ""))

    def register(self, instance):
        program, path = instance.program, instance.service if instance.program.kind == "database" else ""
        if program.way == "register":
            return self.command(program.owner, "service register " + self.flags(instance))
        body = {"Name": instance.service, "ID": instance.id, "Port": int(program.port)}
        if program.names_address:
            body["Address"] = program.machine.address
        target = f"{body.get('Address', 'localhost')}:{program.port}"
        if program.check != "none":
            kind = {"HTTP": f"http://{target}/{path}"} if program.check == "http" else {"TCP": target}
            body["Check"] = kind | {"Interval": "2s"}
        self.put(program.owner, "service/register", body)

    def role_write(self, program):
        file = Path(f"{program.machine.label}-{program.port}.role")
        Path("role").write_text(program.role)
        return str(Path("role").replace(file))

    def listen(self, program, wrapper=()):
        words = [*wrapper, *SERVER, program.port, self.role_write(program)]
        program.process = self.spawn(program.machine, words, program.way == "run-direct")

    def start(self, program):
        first, *others = self.started(program)
        program.starts_at_boot = True
        if program.is_wrapped:
            self.listen(program, [self.raftkv, "service", "run", *self.flags(first).split(), "--"])
        elif program.kind == "site":  # gets both names before it listens, the second after a refusal
            self.register(first)
            wait_for(f"the refusal of {first}", lambda: self.has_output(first, "refused"), every_s=0.3)
            self.register(*others)
            self.listen(program)
        elif others:  # a database gets its second role after the first one's check has run
            self.listen(program)
            server = f"{program.machine.address}:{program.port}"
            wait_for(f"{first} to listen", lambda: try_request(server, "GET", "/").status == 200)
            self.register(first)
            wait_for(f"a response to the check of {first}", lambda: self.has_output(first, " (200|503) "),
                     every_s=0.3)
            self.register(*others)
        else:
            self.register(first)
            self.listen(program)

    def has_output(self, instance, pattern):
        return any(check["ServiceID"] == instance.id and re.search(pattern, check["Output"])
                   for each in self.cluster.nodes[0].json(f"/v1/health/service/{instance.service}") or []
                   for check in each["Checks"]
                   if (each["Service"]["Address"] or each["Node"]["Address"]) == instance.addresses[-1])

    def back_up(self):
        self.command(self.operator, f"snapshot save {self.burst}.rkb")
        self.backups[self.burst] = dict(self.drains)

    # ---- Events of programs ----

    def deploy(self, label, port, kind, way, check, ids):
        machine = self.machines[label]
        self.programs[label, port] = Program(machine, port, kind, way, check, ids, machine)
        self.start(self.programs[label, port])

    def delegate(self, label, port, way, check, laptop, proxy):
        """A laptop registers a program of another machine."""
        owner = self.laptops[laptop] = Machine(laptop, laptop, self.raftkv, proxy)
        owner.boot()
        self.programs[label, port] = Program(self.machines[label], port, "api", way, check, "fixed", owner)
        self.start(self.programs[label, port])

    def redeploy(self, label, port):
        program = self.programs[label, port]
        if program.is_foreign:  # its registration has stayed
            self.listen(program)
            self.current(program)[0].is_running = True
            return
        if program.process:
            self.play("stop", label, port)
        self.start(program)

    def crash(self, label, port):
        program = self.programs[label, port]
        program.process.kill()
        program.process.wait()
        program.process = None
        for each in self.current(program):
            each.is_running = False

    def deregister(self, label, port):
        program = self.programs[label, port]
        for each in self.current(program):
            may_fail = each.is_lost or each.is_returning or not each.is_registered
            # A machine that goes by its address leaves its instances on the old host when it moves.
            by_address = self.shares_name(program.machine) or self.booted.get(program.machine) == self.burst
            may_fail |= len(each.addresses) > 1 and by_address
            if program.is_wrapped:
                program.process.terminate()
                program.process.wait(30 * DEADLINE_FACTOR)
            elif program.way == "register":
                self.command(program.owner, f"service deregister {each.id}", may_fail)
            else:
                self.put(program.owner, f"service/deregister/{each.id}", may_fail=may_fail)
            each.is_registered, each.edited = False, self.burst

    def stop(self, label, port):
        self.deregister(label, port)
        self.crash(label, port)
        self.programs[label, port].starts_at_boot = False

    def drain(self, label, port, state):
        if port == "host":
            self.command(self.machines[label], f"service maintenance --host {state}")
            self.drains[label, None] = state == "on"
            return
        program = self.programs[label, port]
        for each in self.current(program):
            if program.way.startswith("curl"):
                self.put(program.owner, f"service/maintenance/{each.id}?keep&enable={state == 'on'}".lower())
            else:
                self.command(program.owner, f"service maintenance {each.id} {state}")
            self.drains[each.host, each.id] = state == "on"

    def promote(self, label, port):
        for key, program in self.programs.items():
            role = "primary" if key == (label, port) else "replica"
            if role != program.role and program.kind == "database":  # a drain may hide that for now
                self.touch(self.current(program))
            program.role = role
            self.role_write(program)

    # ---- Events of machines ----

    def programs_of(self, machine):
        return [program for program in self.programs.values() if program.machine is machine]

    def provision(self, label, proxy):
        self.machines[label] = Machine(label, label, self.raftkv, proxy)
        self.machines[label].boot()
        self.change(self.machines[label])

    def halt(self, label):
        self.change(self.machines[label])
        self.machines[label].halt()
        for program in self.programs_of(self.machines[label]):
            if program.process:
                self.crash(label, program.port)

    def boot(self, label, how, buried=None):
        """The machine is the `same`, has `moved` to another address, or was also `replaced` with its disk.
        A `twin` has a new disk and the old address."""
        machine = self.machines[label]
        buried = self.buriable(machine, True) if buried is None else buried
        self.change(machine)
        if how == "twin":
            self.address_reused(machine, buried)
        elif how != "same":
            machine.address = next(ADDRESSES)
            self.moved(machine)
        if how in ("replaced", "twin"):
            shutil.rmtree(machine.disk)
            machine.disk.mkdir()
            self.wiped(machine)
        machine.boot()
        self.booted[machine] = self.burst
        for program in self.programs_of(machine):
            if program.starts_at_boot:
                self.redeploy(label, program.port)

    def reboot(self, label, how):
        buried = self.buriable(self.machines[label], True)
        self.play("halt", label)
        self.boot(label, how, buried)

    def reuse(self, label, new, proxy, services):
        """A machine with another name gets the address, and runs the `same` services or `other` ones on the
        ports of the old machine. That loses its power first, if it still has any."""
        old = self.machines[label]
        buried = self.buriable(old, proxy != "plain", takes_ports=True)
        if old.is_on:
            self.play("halt", label)
        self.change(old)
        self.wiped(old)
        del self.machines[label]
        self.address_reused(old, buried)
        machine = self.machines[new] = Machine(new, new, self.raftkv, proxy)
        machine.address, self.changed[machine] = old.address, self.burst
        machine.boot()
        # The drain of a name also covers the host of its address, which a successor without a proxy uses.
        if proxy == "plain" and self.drains.get((label, None), False) is not False:
            self.drains[machine.address, None] = None
        for program in self.programs_of(old):
            kind = program.kind if services == "same" else "api" if program.kind == "web" else "web"
            # An ID that the host of the address has would stay there, with its drain.
            self.deploy(new, program.port, kind, program.way, program.check,
                        program.ids if old.has_proxy and not program.is_foreign else "new")

    def clone(self, label, new):
        """Boots a copy of the disk. Only a proxy keeps two machines with one name apart."""
        original = self.machines[label]
        clone = self.machines[new] = Machine(new, original.name if original.has_proxy else new, self.raftkv,
                                             original.kind)
        for file in original.disk.glob("*.registrations"):
            shutil.copy2(file, clone.disk)
        for program in self.programs_of(original):
            if not program.is_foreign:
                copy = dataclasses.replace(program, machine=clone, owner=clone, process=None, role="replica")
                self.programs[new, program.port] = copy
                self.instances += [  # the copy of the proxy's file has these
                    dataclasses.replace(each, program=copy, host=new, addresses=[clone.address],
                                        is_running=False, has_responded=False, touched=self.burst)
                    for each in self.instances if each.program is program and each.is_stored]
        self.boot(new, "same")

    def move(self, label):
        machine = self.machines[label]
        self.change(machine)
        machine.disconnect()
        machine.address = next(ADDRESSES)
        machine.configure()
        self.moved(machine)

    def leave(self, laptop):
        owner = self.laptops[laptop]
        owner.halt()
        for each in self.instances:
            if each.program.owner is owner:
                each.is_stored, each.is_lost = False, each.is_lost or each.is_returning

    def cut(self, label):
        self.change(self.machines[label])
        self.machines[label].disconnect()
        if self.booted.get(self.machines[label]) == self.burst:
            self.interrupted.add(self.machines[label])

    def reconnect(self, label):
        """A machine that returns still writes to the host of its name, which a clone may have taken."""
        self.change(self.machines[label])
        self.machines[label].connect()
        if self.machines[label] in self.interrupted:  # it has yet to take over its name
            self.interrupted.remove(self.machines[label])
            self.touch(self.on(self.machines[label]))
        for other in self.machines.values():
            if other.name == self.machines[label].name and other.label != label:
                self.touch(self.on(other))

    def reset(self, label):
        self.machines[label].drop_connections()

    # ---- Events of the cluster ----

    def elect(self, how):
        leader = self.cluster.wait_for_leader()
        others = [node for node in self.cluster.nodes if node is not leader]
        fail, recover = {"kill": (leader.kill, leader.start), "freeze": (leader.pause, leader.resume),
                         "cut": (leader.machine.disconnect, leader.machine.connect)}[how]
        fail()
        wait_for("a new leader", lambda: any(node.is_leader() for node in others), every_s=0.2)
        recover()
        self.cluster.wait_until_ready()

    def restore(self, age):
        """Restores the backup from the start of this burst, or of one that is `age` bursts older."""
        burst = max(1, self.burst - int(age))
        self.command(self.operator, f"snapshot restore {burst}.rkb --no-keep-services")
        self.restored(burst)

    def restore_data(self, age):
        """The model does not learn of it, so every lookup must stay right."""
        self.command(self.operator, f"snapshot restore {max(1, self.burst - int(age))}.rkb")
