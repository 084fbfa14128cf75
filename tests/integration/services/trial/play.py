"""Plays random events on a fleet of real programs, and compares lookups with what runs. Needs root.

Each line of the output for a seed is a pause in seconds and an event, so --replay can read it."""
import argparse
import concurrent.futures
import itertools
import os
import random
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from fleet import Fleet
from harness.cases import Failure
from judge import Judge
from network import Members, router_start

WEIGHTS = {"provision": 4, "deploy": 10, "redeploy": 6, "crash": 4, "stop": 2, "deregister": 1, "drain": 4,
           "promote": 3, "delegate": 2, "leave": 8, "halt": 2, "boot": 3, "reboot": 3, "clone": 3, "move": 3,
           "cut": 2, "reconnect": 6, "reset": 1, "elect": 2, "restore": 2, "restore_data": 2,
           "reuse": 4}
MACHINES_MAX, PROGRAMS_MAX = 6, 4  # that are on, and on each machine
CHECKS, PROXIES = ("http", "tcp", "none"), ("proxy", "plain", "local")
BOOTS = "same", "same", "moved", "replaced", "twin"
WAYS = "curl", "curl-address", "register", "run", "run-direct"
# Nothing outlives a trial, because it has its own process namespace.
ISOLATE = "setpriv --pdeathsig KILL unshare --net --uts --pid --kill-child --mount-proc".split()


def possible_events(fleet, number):
    """Yields the kind of each event that can happen now, with the choices for each argument."""
    machines, port = fleet.machines.values(), [str(8000 + number)]
    has_room = sum(machine.is_on for machine in machines) < MACHINES_MAX
    yield from [("elect", ["kill", "freeze", "cut"]), ("restore", "012"), ("restore_data", "012")]
    yield from [("leave", [label]) for label, laptop in fleet.laptops.items() if laptop.is_on]
    if has_room:
        yield "provision", [f"m{number}"], PROXIES
    for machine in machines:
        label = [machine.label]
        if machine.is_on:
            yield from [("halt", label), ("reboot", label, BOOTS)]
            yield "cut" if machine.is_online else "reconnect", label
        elif has_room:
            yield "boot", label, BOOTS
        if (machine.is_on or has_room) and fleet.programs_of(machine) and not fleet.shares_name(machine):
            reuse = "reuse", label, [f"m{number}"], PROXIES, ["same", "other"]
            yield from [reuse] * (1 if machine.is_on else 4)
        if not machine.is_online:
            continue
        yield from [("move", label), ("reset", label)]
        if len(fleet.programs_of(machine)) < PROGRAMS_MAX:
            yield from [("deploy", label, port, ["web", "api"], WAYS, CHECKS, ["fixed", "new"])] * 4
            yield "deploy", label, port, ["database"], ["curl", "register"], ["http"], ["fixed"]
            yield "deploy", label, port, ["site"], WAYS[:3], CHECKS[:2], ["fixed", "new"]
            yield "delegate", label, port, ["curl", "register"], CHECKS, [f"l{number}"], PROXIES[:2]
        drains = [state for key, state in fleet.drains.items() if key[0] == machine.label]
        if has_room and fleet.on(machine) and all(state is False for state in drains):
            yield "clone", label, [f"m{number}"]
        if machine.has_proxy and any(each.is_running and each.is_registered for each in fleet.on(machine)):
            yield "drain", label, ["host"], ["off" if fleet.drains.get((machine.label, None)) else "on"]
    for (label, port), program in fleet.programs.items():
        where = [label], [port]
        if program.machine.is_online and not (program.is_foreign and program.process):
            yield "redeploy", *where
        if not program.process:
            continue
        instance = fleet.current(program)[0]
        yield "crash", *where
        if program.kind == "database" and program.role != "primary":
            yield "promote", *where
        if program.owner.is_online and not program.is_foreign:
            yield "stop", *where
        if program.owner.is_online and instance.is_registered and not instance.is_lost:
            is_drained = fleet.drains.get((instance.host, instance.id))
            yield from [("drain", *where, ["off"])] * 4 if is_drained else [("drain", *where, ["on"])]
            if not program.is_wrapped:
                yield "deregister", *where


def random_events(fleet, seed, count, kinds):
    """A generator, because each choice depends on the model after the previous event."""
    dice, left = random.Random(seed), 10
    for number in range(1, count + 1):
        possible = [event for event in possible_events(fleet, number) if event[0] in kinds
                    and ("promote" in kinds or ["database"] not in event)]
        names = sorted({event[0] for event in possible} & ({"provision"} if number < 3 else {"deploy"})
                       if number < 8 else {event[0] for event in possible})
        name, = dice.choices(names, [WEIGHTS[name] for name in names])
        _, *arguments = dice.choice([event for event in possible if event[0] == name])
        yield [dice.choice(["0", "0", "0.3", "1", "3"]), name, *map(dice.choice, arguments)]
        left -= 1
        if left == 0 or number == count:
            yield ["0", "settle"]
            left = dice.randint(6, 10)


def trial(options):
    """Runs in the namespaces and the directory of one seed."""
    router_start()
    with Members(options.raftkvd, directory=os.getcwd()) as cluster:
        fleet = Fleet(cluster, options.raftkv)
        judge = Judge(fleet)
        if options.replay:
            lines = open(options.replay[options.child])
            events = filter(None, (line.split("#")[0].split() for line in lines))
        else:
            kinds = set(options.only or WEIGHTS).difference(options.without) | {"provision", "deploy"}
            events = random_events(fleet, options.child, options.events, kinds)
        try:
            for pause_s, *event in events:
                judge.watch(float(pause_s))
                print(f"{pause_s:3} {' '.join(event):56} # {time.strftime('%T')}", flush=True)
                if event == ["settle"]:
                    print(f"# right after {judge.settle():.0f} s; {judge.lookups} comparisons", flush=True)
                    fleet.settled()
                    fleet.back_up()
                else:
                    fleet.play(*event)
        except Failure as failure:
            Path("catalog.json").write_bytes(b"\n".join(
                cluster.nodes[0].request("GET", f"/v1/health/service/{name}?pretty&stale", timeout=5).body
                for name in sorted({each.service for each in fleet.instances})))
            sys.exit(f"# {time.strftime('%T')} {failure}")


def run(options, seed):
    folder, began = Path(tempfile.mkdtemp(prefix=f"trial-{seed}-")), time.monotonic()
    with open(folder / "events", "w") as log:
        command = [*ISOLATE, sys.executable, "-B", *sys.argv, "--child", str(seed)]
        status = subprocess.run(command, env=os.environ | {"TRIAL_FOLDER": str(folder)},
                                stdin=subprocess.DEVNULL, stdout=log, stderr=log).returncode
    name = Path(options.replay[seed]).name if options.replay else f"seed {seed}"
    events = (folder / "events").read_text()
    if status != 0:
        print(f"{events}FAIL: {name}: {events.splitlines()[-1].lstrip('# ')}\nlogs: {folder}", flush=True)
    else:
        print(f"{events * options.verbose}PASS: {name} ({time.monotonic() - began:.0f} s)", flush=True)
        shutil.rmtree(folder)
    return status == 0


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("raftkvd", type=os.path.abspath)
    parser.add_argument("raftkv", type=os.path.abspath)
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="the first seed")
    parser.add_argument("--runs", type=int, default=1, help="the number of seeds")
    parser.add_argument("--events", type=int, default=100, help="for each seed")
    parser.add_argument("--jobs", type=int, default=20, help="seeds at a time")
    parser.add_argument("--only", nargs="+", choices=WEIGHTS, help="besides provision and deploy")
    parser.add_argument("--without", nargs="+", choices=WEIGHTS, default=[])
    parser.add_argument("--replay", type=os.path.abspath, nargs="+", metavar="FILE", help="events to play")
    parser.add_argument("--verbose", action="store_true", help="also prints the events of seeds that pass")
    parser.add_argument("--child", type=int, help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.child is not None:
        os.chdir(os.environ["TRIAL_FOLDER"])
        return trial(options)
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        first, count = (0, len(options.replay)) if options.replay else (options.seed, options.runs)
        seeds = range(first, first + count)
        results = list(pool.map(run, itertools.repeat(options), seeds))
    print(f"{results.count(True)} passed, {results.count(False)} failed, 0 skipped")
    sys.exit(not all(results))


main()
