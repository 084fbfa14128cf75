"""What operators do to machines. Most actions leave their damage in place, so that the next ones overlap it.

An action returns the machines that it affected, or nothing if it is impossible in the current state. Its
pauses are part of the fault: they are how long a machine is slow or an operator is away."""
import time

from deployment import happens
from harness.waiting import DEADLINE_FACTOR, pause

FOUNDING_S = 3  # an empty majority waits for 2 s before it founds a cluster
TAKEOVER_S = 1.5  # several election timeouts
DETECTION_S = 3  # for a running clone to notice that the original is back


def choose(cluster, rng, members):
    """Prefers the leader. Never chooses the member that is being moved or replaced."""
    wants_leader, order = rng.random() < 0.5, rng.sample(cluster.nodes, len(cluster.nodes))
    order = [cluster.leader()] * wants_leader + order
    return next((member for member in order if member in members and member is not cluster.changing), None)


def some(cluster, rng):
    return rng.sample(cluster.nodes, rng.randint(1, len(cluster.nodes)))


def kill(cluster, rng):
    member = choose(cluster, rng, cluster.running())
    if member:
        cluster.stop(member)
    return member


def start(cluster, _):
    members = [member for member in cluster.nodes if not member.process]
    cluster.boot(members)
    return members


def restart_slowly(cluster, rng, members, slow):
    is_graceful = rng.random() < 0.3
    for member in members:
        cluster.stop(member, is_graceful)
    for member in members:
        if member not in slow:
            cluster.boot([member])
            pause(rng.choice([0, 0, 0.2]))
    if slow and len(cluster.wiped()) >= cluster.majority:
        pause(FOUNDING_S)
    elif slow:
        pause(0.7)
    cluster.boot(slow)
    return members


def restart(cluster, rng):
    members = some(cluster, rng)
    return restart_slowly(cluster, rng, members, [member for member in members if rng.random() < 0.3])


def wipe_members(cluster, members):
    """Condition: one data directory remains."""
    wiped = []
    for member in members:
        if member and member is not cluster.changing and set(cluster.intact()) - {member, cluster.changing}:
            cluster.stop(member)
            member.wipe()
            wiped.append(member)
    return wiped


def wipe(cluster, rng):
    wiped = wipe_members(cluster, [choose(cluster, rng, cluster.nodes)])
    if rng.random() < 0.8:
        cluster.boot(wiped)
    return wiped


def rebuild(cluster, rng):
    """A majority loses its disks. Then all machines restart, and those with data are the slowest."""
    wiped = wipe_members(cluster, rng.sample(cluster.nodes, cluster.majority))
    if wiped:
        if rng.random() < 0.7:
            cluster.boot(wiped)
        restart_slowly(cluster, rng, rng.sample(cluster.nodes, len(cluster.nodes)), cluster.intact())
    return wiped


def back_up(cluster, rng):
    member = choose(cluster, rng, cluster.intact())
    if member:
        member.copy_to(member.old_copy)
    return member


def put_back(cluster, rng):
    member = choose(cluster, rng, cluster.intact())
    if not member:
        return None
    cluster.stop(member)
    is_covered = cluster.commits_without(member)
    if is_covered:
        member.put_back(member.old_copy)
        if rng.random() < 0.4:  # the old copy takes part in an election before it has caught up
            kill(cluster, rng)
    cluster.boot([member])
    return is_covered and member


def clone(cluster, rng):
    members = [member for member in cluster.running()
               if not member.had_full_disk and (member.has_heard or not member.is_wiped)]
    # Followers vote for the clone of their own leader, but only while no writes make its log outdated.
    aims_at_leader = rng.random() < 0.5
    leader = happens(cluster.leader, 1) and cluster.leader() if aims_at_leader else None
    member = leader if leader in members else choose(cluster, rng, members)
    if not member or not happens(member.answers, 2):
        return None
    cluster.clients.is_idle = member is leader
    pause(0.2 * cluster.clients.is_idle)
    copy = cluster.make_clone(member)
    if rng.random() < 0.5:
        copy.flags += ["--client-advertise", member.client]
    copy.barred_from = 0
    cluster.clients.rush(copy.start())
    if cluster.clients.is_idle:
        pause(TAKEOVER_S)
    cluster.clients.is_idle = False
    return member


def stand_in(cluster, rng):
    """A clone starts while its original is down, so it may lead. Then the original returns."""
    cluster.repair()
    member = choose(cluster, rng, cluster.nodes)
    with cluster.clients.unprotected():
        cluster.stop(member)
        copy = cluster.make_clone(member).start()
        pause(TAKEOVER_S)
        cluster.boot([member])
        cluster.await_repair(f"{member.name} to answer", member.answers)
        if not happens(lambda: copy.is_exposed, DETECTION_S * DEADLINE_FACTOR):
            cluster.clients.violate("silent-copy", f"{copy.label} did not notice that the original is back")
            copy.kill()
        exposed = time.monotonic()
        cluster.await_repair("a write after the clone", lambda: cluster.clients.last_write_sent > exposed)
    return member


def remove_clones(cluster, _):
    clones = [copy for copy in cluster.clones if copy.process]
    for copy in clones:
        copy.kill()
    return clones


def move(cluster, rng):
    """One member at a time is away from its address in initial-cluster, through which the others find the
    cluster. Two members cannot move, because recording the address needs a quorum without the member."""
    moved = [member for member in cluster.nodes if member.peer != member.initial_peer]
    member = choose(cluster, rng, [member for member in moved or cluster.nodes if not member.is_wiped])
    if not member or cluster.changing or len(cluster.nodes) == 2:
        return None
    cluster.stop(member, rng.random() < 0.5)
    member.change_address()
    cluster.begin_move(member)
    cluster.boot([member])
    return member


def fill_disk(cluster, rng):
    member = choose(cluster, rng, cluster.nodes)
    if member:
        cluster.remove_unexposed_clones(member)  # the member may exit
        member.fill_disk(rng.choice([0, 200_000, 1_500_000]))
    return member


def free_disks(cluster, _):
    members = [member for member in cluster.nodes if member.filler.exists()]
    for member in members:
        member.free_disk()
    return members


def replace(cluster, rng):
    member = choose(cluster, rng, cluster.wiped())
    if not member or cluster.changing or len(cluster.intact()) < cluster.majority:
        return None
    cluster.begin_replacement(member)
    return member


def bring_back(cluster, rng):
    member = choose(cluster, rng, cluster.wiped())
    if member:
        cluster.bring_back(member)
    return member


def repair(cluster, _):
    if all(member.is_ready(2) and not member.had_full_disk for member in cluster.nodes):
        return None
    cluster.repair()
    return cluster.nodes


def upgrade(cluster, rng):
    member = choose(cluster, rng, cluster.outdated())
    if member:
        cluster.upgrade(member)
    return member


# Repairs have high weights because they are often impossible.
WEIGHTS = {kill: 2, start: 5, restart: 3, wipe: 3, rebuild: 1.5, back_up: 1, put_back: 3, clone: 3,
           stand_in: 1, remove_clones: 0.5, move: 2, fill_disk: 1.5, free_disks: 4, replace: 8, bring_back: 3,
           repair: 1.5, upgrade: 7}
