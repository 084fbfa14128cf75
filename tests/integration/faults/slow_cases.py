"""Verifies that slow disks and thin links do not stop a cluster. `make check-slow-hardware` runs it, and
docs/internals/fault-testing.md describes the cases. Each case has its own namespaces."""
import json
import os
import re
import subprocess
import sys
from functools import partial
from typing import Callable

from harness.cases import check, run_cases, same, setting
from harness.processes import is_sanitized
from harness.waiting import wait_for
from run import BEGIN, WORLD, why_not
from world import Place, World

BUILD = setting("RK_BUILD", os.getcwd())
PROGRAM = setting("RAFTKVD", f"{BUILD}/raftkvd")
DEADLINE_S = 90
MISSED_KEYS, VALUE_SIZE = 100, 6000


def write(node: Place, key: str, value: bytes = b"1") -> None:
    wait_for(f"a write at {node.name}", lambda: node.request("PUT", f"/v1/kv/{key}", value).status == 200,
             DEADLINE_S)


def leader_is_replaced(world: World, sync_ms: int, is_graceful: bool) -> None:
    world.slow_down_syncs(sync_ms)
    write(world.nodes[0], "before")
    leader = world.wait_for_leader(DEADLINE_S)
    if is_graceful:
        leader.stop()
        leader.start()
    else:
        leader.kill()
    for node in world.running():
        write(node, node.name)


def follower_catches_up(world: World, needs_snapshot: bool) -> None:
    leader = world.wait_for_leader()
    follower = next(node for node in world.nodes if node is not leader)
    follower.kill()
    for number in range(MISSED_KEYS):
        write(leader, f"missed/{number}", os.urandom(VALUE_SIZE))
    if needs_snapshot:  # so that the snapshot has all of the large values
        for number in range(MISSED_KEYS):
            write(leader, f"small/{number}")
    write(leader, "last")
    leader = world.wait_for_leader()
    term = leader.json("/v1/status/node")["term"]

    subprocess.run(f"tc qdisc add dev {follower.veth} root tbf rate 500kbit burst 4k latency 50ms".split(),
                   check=True)
    follower.start()
    wait_for("the follower to catch up", lambda: follower.json("/v1/kv/last?stale"), DEADLINE_S, every_s=0.2)
    same(leader.json("/v1/status/node")["term"], term, "the leader's term")
    size = MISSED_KEYS * VALUE_SIZE
    if needs_snapshot:
        wait_for("the log to report a snapshot", lambda: "sub=snapshot event=installed" in follower.log())
        size = int(re.findall(r"event=receiving .*bytes=(\d+)", follower.log())[-1])
    link, = json.loads(subprocess.check_output(f"tc -json -stats qdisc show dev {follower.veth}".split()))
    check(link["bytes"] < 2 * size, f"the link carried {link['bytes']} bytes to deliver {size}")


CASES = {  # name: the test, and the flags of its nodes
    "restart-140": (partial(leader_is_replaced, sync_ms=140, is_graceful=True), []),
    "restart-500": (partial(leader_is_replaced, sync_ms=500, is_graceful=True), []),
    "kill-140": (partial(leader_is_replaced, sync_ms=140, is_graceful=False), []),
    "kill-500": (partial(leader_is_replaced, sync_ms=500, is_graceful=False), []),
    "thin-log": (partial(follower_catches_up, needs_snapshot=False), []),
    "thin-snapshot": (partial(follower_catches_up, needs_snapshot=True),
                      [f"--snapshot-entries={MISSED_KEYS + 50}", "--trailing-entries=10"]),
}


def play(name: str) -> None:
    check(os.getpid() == 1, "run `make check-slow-hardware`, which provides the namespaces")
    test, flags = CASES[name]
    # /run is a private tmpfs, so other users of the disk do not add to the time of a sync.
    world = World("/run", PROGRAM, f"{BUILD}/tests/integration/faults/shim.so", 3, 0, flags)
    try:
        world.wait_until_ready()
        test(world)
        world.check_alive()
    except Exception:
        for node in world.nodes:
            print(f"-- {node.name}\n{node.log()[-3000:]}")
        raise


def isolated(name: str) -> Callable[[], None]:
    def case() -> None:
        same(subprocess.call([*WORLD, "sh", "-c", BEGIN, "sh", sys.executable, "-B", __file__, name]), 0,
             "exit status")
    case.__name__ = name
    return case


def main() -> None:
    names = setting("CASES", " ".join(CASES)).split()
    if not set(names) <= set(CASES):
        sys.exit("CASES must be among: " + " ".join(CASES))
    if reason := why_not() or is_sanitized(PROGRAM) and "needs a build without sanitizers":
        print(f"SKIPPED: {reason}\n0 passed, 0 failed, 1 skipped")
    else:
        run_cases(map(isolated, names))


if __name__ == "__main__":
    sys.exit(play(sys.argv[1]) if len(sys.argv) > 1 else main())
