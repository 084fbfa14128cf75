"""Plays random sequences of operators' actions against real nodes. See docs/internals/fault-testing.md.

A seed determines the cluster and the order in which actions are tried, but not the timing."""
import argparse
import collections
import multiprocessing
import random
import shutil
import sys
import tempfile
import time
from pathlib import Path

from actions import WEIGHTS
from deployment import Deployment
from harness.cases import Failure
from harness.waiting import pause

VERSIONS = ("current", "upgrade")
Run = collections.namedtuple("Run", "versions seed steps", defaults=[10])

# The first action of these seeds is a dangerous mistake. A change of WEIGHTS changes what every seed plays,
# so it needs new ones.
MISTAKES = (
    96,  # two of three members are rebuilt
    365,  # the leader is cloned
    126,  # the only member is cloned
)
FIXED_RUNS = [
    Run("current", 21), Run("upgrade", 1),
    Run("current", 311, 1),  # ends with a disaster recovery
    *(Run(versions, seed, 3) for seed in MISTAKES for versions in VERSIONS),
]


def deploy(run, arguments, directory):
    rng = random.Random(run.seed)
    count, flags = rng.choice([1, 2, 3, 3, 3, 3, 4, 5, 5]), []
    if rng.random() < 0.5:
        flags += ["--snapshot-entries", "50", "--trailing-entries", "10"]
    flags += ["--bootstrap-wait", "all" if rng.random() < 0.4 else "majority"]
    return Deployment(arguments.current if run.versions == "current" else arguments.old,
                      arguments.current, count, flags, directory)


def act(cluster, run, story):
    began = time.monotonic()
    for attempt in range(10 * run.steps):
        rng = random.Random(f"{run.seed}/{attempt}")  # one action's draws do not shift those of the next
        action, = rng.choices(list(WEIGHTS), list(WEIGHTS.values()))
        cluster.reap()
        if affected := action(cluster, rng):
            machines = affected if isinstance(affected, list) else [affected]
            story.append((action.__name__, " ".join(machine.name for machine in machines),
                          time.monotonic() - began))
            cluster.continue_change()
            pause(rng.choice([0, 0.1, 0.3, 0.8]))
        if len(story) == run.steps:
            break


def play_once(run, arguments, directory):
    story, cluster = [], deploy(run, arguments, directory)
    try:
        cluster.start()
        act(cluster, run, story)
        for member in cluster.outdated():
            cluster.upgrade(member)
        cluster.repair(recovers=run.seed % 2 == 1)
        cluster.reap()
    except Failure as failure:
        states = (f"{member.name}: {member.request('GET', '/readyz', timeout=2).body.decode()}"
                  for member in cluster.nodes)
        cluster.clients.violate("repair", f"{str(failure)[:600]} ({'; '.join(states)})")
    finally:
        cluster.close()
    return cluster, story


def play(job):
    """Returns whether the run passed, its actions, and a report."""
    run, arguments = job
    began = time.monotonic()
    directory = tempfile.mkdtemp(prefix=f"{run.versions}-{run.seed}-")
    cluster, story = play_once(run, arguments, directory)
    violations = cluster.clients.violations
    has_passed = not violations
    lines = [f"{'ok' if has_passed else 'FAILED'}: {run.versions}, seed {run.seed}, "
             f"{len(cluster.nodes)} members, {cluster.clients.acknowledged} writes, "
             f"{time.monotonic() - began:.0f} s"]
    if not has_passed:
        kept = shutil.copytree(directory, Path("operators", Path(directory).name)).resolve()
        lines += [f"    {seconds:5.1f} s  {action} {machines}" for action, machines, seconds in story]
        lines += [f"    violates {invariant}: {message}" for invariant, message in violations.items()]
        lines += [f"    logs: {kept}"]
    shutil.rmtree(directory)
    return has_passed, [action for action, _, _ in story], "\n".join(lines)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("current", help="raftkvd of this build")
    parser.add_argument("old", help="raftkvd of the previous release")
    parser.add_argument("--runs", type=int, help="the number of seeds; without it, the fixed seeds run")
    parser.add_argument("--seed", type=int, default=random.randrange(10**9), help="the first seed")
    parser.add_argument("--versions", nargs="+", choices=VERSIONS, default=VERSIONS)
    parser.add_argument("--jobs", type=int, default=4)
    arguments = parser.parse_args()
    runs = [Run(versions, arguments.seed + offset) for offset in range(arguments.runs or 0)
            for versions in arguments.versions] or FIXED_RUNS
    failed, played = 0, collections.Counter()
    with multiprocessing.Pool(arguments.jobs, maxtasksperchild=1) as pool:  # a process keeps its ports
        for has_passed, actions, report in pool.imap_unordered(play, [(run, arguments) for run in runs]):
            print(report, flush=True)
            failed += not has_passed
            played.update(actions)
    counts = ", ".join(f"{count} {action}" for action, count in played.most_common())
    print(f"  {len(runs)} runs, {failed} failed: {counts}")
    sys.exit(1 if failed else 0)


if __name__ == "__main__":
    main()
