"""Runs `raftkv lock` on several machines through random faults, and checks its guarantees. Needs root.

Each line of the output for a seed is a pause in seconds and an event, so --replay can read it."""
import argparse
import concurrent.futures
import os
import random
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from contenders import LIMITS, MACHINES, Contenders, QuickMembers
from front import TIMEOUT_S
from harness.cases import Failure
from harness.waiting import pause
from invariants import DEAD_SESSION_S, Invariants
from network import router_start

ROLES, PROXIED = ["holder", "waiter"], [label for label in MACHINES if MACHINES[label] == "proxy"]
SECONDS = ["0.5", "2", "4", "13"]  # the last outlasts a session
EVENTS = [  # the weight, the name, and the choices for each argument
    (3, "kill", list(LIMITS), ROLES),
    (1, "stop", list(LIMITS), ROLES),
    (2, "pause", list(LIMITS), ROLES, SECONDS),
    (2, "cut", list(MACHINES), SECONDS),
    (1, "crash", list(MACHINES), SECONDS),
    (2, "proxy", ["kill", "pause"], PROXIED, SECONDS),
    (3, "late", PROXIED, ["true", "false"]),
    (5, "member", ["kill", "stop", "pause", "cut"], ["leader", "leader", "follower"], SECONDS),
]
# Nothing outlives a trial, because it has its own process namespace.
ISOLATE = "setpriv --pdeathsig KILL unshare --net --uts --pid --kill-child --mount-proc".split()


def random_events(seed, count):
    """Faults come in bursts. After each, the locks must be handed over without long gaps again."""
    dice = random.Random(seed)
    restore_at = dice.randrange(count)
    yield ["0", "hold", str(TIMEOUT_S + 3)]
    for lock in LIMITS:
        yield from [["1", "delete", lock, "plain"], ["0", "delete", lock, dice.choice(["cas", "recurse"])]]
    yield [str(TIMEOUT_S + 4), "late", dice.choice(PROXIED), "true"]
    for number in range(count):
        if number == restore_at:
            yield from [["0", "settle"], ["0", "restore", dice.choice(["0", "0.3", "2"])]]
        (_, name, *choices), = dice.choices(EVENTS, [event[0] for event in EVENTS])
        yield [dice.choice(["0", "0.3", "1", "3"]), name, *map(dice.choice, choices)]
        if dice.random() < 0.15:
            yield ["0", "settle"]


def play(contenders, events):
    def watch(is_over):
        while True:
            contenders.step()
            invariants.look()
            if is_over():
                return
            pause(0.05)

    def watch_for(seconds):
        until = time.monotonic() + seconds
        watch(lambda: time.monotonic() >= until)

    invariants = Invariants(contenders)
    watch(lambda: len(contenders.all) > 2 * len(contenders.live))  # the queues have formed
    for pause_s, name, *arguments in events:
        watch_for(float(pause_s))
        print(f"{pause_s:3} {' '.join([name, *arguments]):40} # {time.strftime('%T')}", flush=True)
        if name == "settle":
            watch(lambda: min(invariants.started.values()) > contenders.blocked + DEAD_SESSION_S)
        else:
            getattr(contenders, name)(*arguments)
    watch(lambda: not contenders.faults)
    contenders.is_launching = False
    watch(lambda: not contenders.live)
    jobs = sum(each.fence > 0 for each in contenders.all)
    print(f"# {jobs} jobs of {len(contenders.all)} contenders; {invariants.check_order()} places checked")


def trial(options):
    """Runs in the namespaces and the directory of one seed."""
    events = random_events(options.child, options.events)
    if options.replay:
        events = filter(None, (line.split("#")[0].split() for line in open(options.replay)))
    router_start()
    with QuickMembers(options.raftkvd, directory=os.getcwd()) as cluster:
        cluster.wait_for_catalog()
        try:
            play(Contenders(cluster, options.raftkv, random.Random(options.child)), events)
        except Failure as failure:
            Path("locks.json").write_bytes(b"\n".join(
                node.request("GET", "/v1/locks?unheld&pretty", timeout=1).body for node in cluster.nodes))
            sys.exit(f"# {time.strftime('%T')} {failure}")


def run(seed):
    folder, began = Path(tempfile.mkdtemp(prefix=f"locks-{seed}-")), time.monotonic()
    with open(folder / "events", "w") as log:
        command = [*ISOLATE, sys.executable, "-B", *sys.argv, "--child", str(seed), "--folder", folder]
        status = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log).returncode
    events = (folder / "events").read_text()
    verdict = events.splitlines()[-1].lstrip("# ")
    if status != 0:
        print(f"{events}FAIL: seed {seed}: {verdict}\nlogs: {folder}", flush=True)
    else:
        print(f"PASS: seed {seed}: {verdict} ({time.monotonic() - began:.0f} s)", flush=True)
        shutil.rmtree(folder)
    return status == 0


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("raftkvd", type=os.path.abspath)
    parser.add_argument("raftkv", type=os.path.abspath)
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="the first seed")
    parser.add_argument("--runs", type=int, default=1, help="the number of seeds")
    parser.add_argument("--events", type=int, default=30, help="for each seed")
    parser.add_argument("--jobs", type=int, default=3, help="seeds at a time")
    parser.add_argument("--replay", type=os.path.abspath, metavar="FILE", help="events to play")
    parser.add_argument("--child", type=int, help=argparse.SUPPRESS)
    parser.add_argument("--folder", help=argparse.SUPPRESS)
    options = parser.parse_args()
    if options.child is not None:
        os.chdir(options.folder)
        return trial(options)
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        results = list(pool.map(run, range(options.seed, options.seed + options.runs)))
    print(f"{results.count(True)} passed, {results.count(False)} failed, 0 skipped")
    sys.exit(not all(results))


main()
