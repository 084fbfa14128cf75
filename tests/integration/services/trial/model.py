"""What runs, and what lookups must therefore return. Nothing here depends on a response of the cluster."""
import dataclasses
import itertools

from network import Machine

SERVICES = {"web": ["web"], "api": ["api"], "database": ["primary", "replica"],
            "site": ["shop", "metrics"]}


@dataclasses.dataclass(eq=False)
class Program:
    """A port of a machine. Each start of the program creates new instances."""
    machine: Machine
    port: str
    kind: str  # a key of SERVICES
    way: str  # curl, curl-address (which names the address), register, run or run-direct (past the proxy)
    check: str  # http, tcp or none
    ids: str  # fixed or new
    owner: Machine  # registers the program, and is a laptop if it is not `machine`
    role: str = "replica"
    process: object = None
    starts_at_boot: bool = True

    @property
    def is_wrapped(self):
        return self.way.startswith("run")

    @property
    def has_check(self):
        return self.is_wrapped or self.check != "none"

    @property
    def is_foreign(self):
        return self.owner is not self.machine

    @property
    def names_address(self):
        return self.is_foreign or self.way == "curl-address"

    @property
    def host(self):
        is_anonymous = self.way.startswith("curl") and not self.owner.has_proxy
        return self.owner.address if is_anonymous else self.owner.label


@dataclasses.dataclass(eq=False)
class Instance:
    program: Program
    service: str
    id: str
    host: str
    addresses: list  # all that its machine has had since, with the current one last
    is_stored: bool  # by a named proxy
    edited: int  # the last burst that changed its registration
    touched: int = 0  # the last burst that gave it time to settle
    is_running: bool = True
    is_registered: bool = True
    is_lost: bool = False  # by a restore or a new address, and nothing can register it again
    is_returning: bool = False  # a restore has changed it, and its machine has yet to repair that
    has_responded: bool = False  # its host has been up for long enough to arm the host check
    answered: int = 0  # the last burst at whose end it was running and in contact
    unwatched: tuple = ()  # former addresses whose hosts no check had reached when its machine left them
    is_succeeded: bool = False  # another machine has got its address
    buried: int = 0  # the burst in which that happened, if the cluster can tell that the machine is another

    def __str__(self):
        program = self.program
        return (f"{self.id} on {program.machine.label} at {self.addresses[-1]}:{program.port} "
                f"({program.way}, check {program.check}, {program.owner.kind})")


class Model:
    def __init__(self):
        self.machines, self.laptops, self.programs, self.instances = {}, {}, {}, []
        self.drains = {}  # by (host, ID or None); the value None means that either state is right
        self.burst, self.backups = 1, {}  # for each burst, the drains at its start
        self.booted = {}  # the burst of each machine's last boot from a used disk
        self.unrepaired = set()  # the keys of drains that a restore has undone, until a proxy has had time
        self.interrupted = set()  # machines that were cut off in the burst of that boot, and still are
        self.changed = {}  # the last burst in which each machine gained or lost its address or its contact

    def current(self, program):
        return [each for each in self.instances if each.program is program][-len(SERVICES[program.kind]):]

    def on(self, machine):
        return [each for each in self.instances if each.program.machine is machine]

    def shares_name(self, machine):
        return sum(other.name == machine.name for other in self.machines.values()) > 1

    def touch(self, instances):
        for each in instances:
            each.touched = self.burst

    def expectation(self, instance):
        return self.is_offered(instance), self.must_be_registered(instance)

    def is_offered(self, instance):
        """True under invariant 1, False under invariant 2, and None if neither applies."""
        program = instance.program
        if not instance.is_running and self.death_shows(instance):
            return False
        if instance.is_lost or (instance.is_succeeded and instance.is_registered):
            return None
        drains = [self.drains.get((instance.host, id), False) for id in (instance.id, None)]
        has_other_role = program.kind == "database" and instance.service != program.role
        if not instance.is_registered or has_other_role or (True in drains and instance.is_running):
            return False
        return True if instance.is_running and program.machine.is_online and None not in drains else None

    def death_shows(self, instance):
        program = instance.program
        if program.is_wrapped:  # its TTL expires
            return True
        if instance.is_succeeded:
            return instance.buried > 0
        if program.check != "none":  # unless a successor responds to the check
            return program.process is None
        return not program.machine.is_on and not program.is_foreign and instance.has_responded

    def must_be_registered(self, instance):
        """Invariant 3. During a cut, `service run` has asked for its removal after a minute, nothing can
        repair a restore, and a clone that takes the machine's name replaces the instances with its IDs."""
        machine = instance.program.machine
        if not machine.is_online and (instance.program.is_wrapped or instance.is_returning
                                      or self.shares_name(machine)):
            return False
        return instance.is_running and instance.is_registered and not instance.is_lost

    def started(self, program):
        """Returns the new instances, which replace those with their IDs and displace those that are gone."""
        earlier = [each for each in self.instances if each.program is program]
        suffix = f"-{len(self.instances)}" if program.ids == "new" else ""
        new = [Instance(program, service, f"{service}-{program.port}{suffix}", program.host,
                        [program.machine.address], program.owner.has_proxy and program.way != "run-direct",
                        self.burst, self.burst) for service in SERVICES[program.kind]]
        for old in earlier:
            is_replaced = program.ids == "fixed" and old.host == program.host
            has_failed = (old.touched < self.burst and program.check != "none" and old.answered >= old.edited
                          and not old.is_lost and not old.is_succeeded)
            if old.is_registered and (is_replaced or has_failed):
                old.is_registered, old.edited = False, self.burst
        self.instances += new
        return new

    def change(self, machine):
        """A successor that is interrupted may not have shown itself in time."""
        self.changed[machine] = self.burst
        for each in self.instances:
            if each.buried == self.burst and each.addresses[-1] == machine.address:
                each.buried = 0

    def buriable(self, machine, successor_has_proxy, takes_ports=False):
        """Returns the instances that must stay out if a new machine gets the address now. The cluster knows
        of the death if the host check has had time to fail, from the successor's proxy, or from the silence
        of a proxy with local checks. Without a proxy, it also needs new instances on the same ports."""
        if (not (machine.has_proxy or (takes_ports and not machine.is_online))
                or self.shares_name(machine) or self.changed.get(machine) == self.burst
                or (machine.is_online and not successor_has_proxy and machine.kind != "local")):
            return []
        return [each for each in self.on(machine) if each.has_responded and each.touched < self.burst
                and not each.program.is_foreign and not each.is_lost and not each.is_succeeded]

    def address_reused(self, machine, buried):
        for each in self.on(machine):
            each.is_succeeded |= not (each.program.is_foreign and machine.label in self.machines)
            each.buried = self.burst if each in buried else each.buried
        self.touch(self.on(machine))

    def moved(self, machine):
        for each in self.on(machine):
            follows = (each.is_stored or each.program.is_wrapped) and not each.program.names_address
            if self.shares_name(machine) and not each.has_responded and not each.program.has_check:
                each.unwatched += (each.addresses[-1],)
            each.addresses.append(machine.address)
            each.is_lost |= each.is_registered and not follows
            each.has_responded, each.touched, each.edited = False, self.burst, self.burst

    def wiped(self, machine):
        """Without its disk, its address and a name of its own, nothing links a machine to its drains."""
        for each in self.on(machine):
            each.is_lost |= each.is_returning
            each.is_stored &= each.program.is_foreign
        lost = self.drains if self.shares_name(machine) else self.unrepaired
        self.drains |= {key: None for key in lost if key[0] == machine.label}

    def succeeded(self):
        """Maintenance belongs to the name. A clone whose original goes soon after the clone's boot cannot be
        told from a replacement, so it may or may not take over the original's drains."""
        for new, old in itertools.permutations(self.machines.values(), 2):
            if new.name == old.name and self.booted.get(new, -1) >= self.burst - 1 and not old.is_online:
                for (host, id), state in list(self.drains.items()):
                    if host == old.label and state is not False and not self.drains.get((new.label, id)):
                        self.drains[new.label, id] = None

    def restored(self, burst):
        """Instances that are as in the backup get no time to settle. A shared name may have changed hands."""
        # A proxy forgets an instance's drain with the instance, and needs a comparison to learn it again.
        stored = {(each.host, id) for each in self.instances for id in (each.id, None)
                  if each.is_stored and each.is_running and (id is None or each.edited < self.burst)}
        self.changed = dict.fromkeys(self.machines.values(), self.burst)
        for each in self.instances:
            if each.buried >= burst:  # the backup does not know of the successor
                each.buried = 0
            if each.edited >= burst:
                is_repaired = each.is_stored or (each.program.is_wrapped and each.is_running)
                each.is_lost |= not is_repaired
                each.is_returning, each.has_responded, each.edited = True, False, self.burst
            if max(each.touched, each.edited) >= burst or self.shares_name(each.program.machine):
                each.touched = self.burst
        for key, is_drained in self.drains.items():
            if is_drained != self.backups[burst].get(key, False):
                self.drains[key] = True if is_drained and key in stored else None
                self.unrepaired.add(key)
        # Maintenance in the backup stays on the name, whichever machine gets that now.
        for old, new in itertools.permutations(self.machines.values(), 2):
            for (host, id), state in self.backups[burst].items():
                if old.name == new.name and host == old.label and state is not False:
                    self.drains[new.label, id] = self.drains.get((new.label, id)) or None

    def settled(self):
        for each in self.instances:
            if each.program.owner.is_online:
                each.is_returning, each.has_responded = False, not each.is_lost
            if each.is_running and each.program.machine.is_online:
                each.answered = self.burst
        offline = {label for label, machine in self.machines.items() if not machine.is_online}
        self.unrepaired = {key for key in self.unrepaired if key[0] in offline}
        self.burst += 1
