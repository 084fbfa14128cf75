"""Compares the jobs that start, and the queues that GET /v1/locks lists, with the guarantees of locks."""
import re
import time
from pathlib import Path

from contenders import LIMITS, TTL_S
from harness.cases import check
from harness.waiting import DEADLINE_FACTOR

FREE_S = 1.5 + 0.5 * DEADLINE_FACTOR  # a queue may leave the lock free for 1.5 s for clients without `queue`
IDLE_S = FREE_S + 1  # from one job's start to the next
DEAD_SESSION_S = 2 * TTL_S + 1  # its lifetime and its lock delay


class Invariants:
    def __init__(self, contenders):
        self.contenders, self.listings, self.listed = contenders, 0, 0
        Path("starts").touch()
        self.starts = open("starts")
        self.started = dict.fromkeys(LIMITS, time.monotonic())  # when the latest job was noticed
        self.slots = {lock: set() for lock in LIMITS}
        self.free_since = {}  # for each key that has waiters, but no holder and no delay
        self.ahead = {}  # for each listed waiter: those listed behind it, and the number of the next launch

    def look(self):
        self.check_starts()
        self.check_listing()
        self.check_progress()

    def check_starts(self):
        for number, fence, slot in map(str.split, self.starts.readlines()):
            each, fence = self.contenders.all[int(number)], int(fence)
            fences = [other.fence for other in self.contenders.all if other.lock == each.lock]
            check(slot != "none", f"too many holders: {each} runs beside {LIMITS[each.lock]} more")
            # Jobs that hold a lock together can start in any order.
            floor = max(fences) if LIMITS[each.lock] == 1 else each.fence_floor
            check(fence > floor, f"fencing tokens do not rise: {each} has {fence}, after {floor}")
            check(fence not in fences, f"fencing tokens do not rise: {each} has {fence}, like another job")
            each.fence, self.started[each.lock] = fence, time.monotonic()
            self.slots[each.lock].add(slot)

    def check_listing(self):
        nodes = self.contenders.cluster.nodes
        keys = nodes[self.listings % len(nodes)].json("/v1/locks?unheld", timeout=0.3)
        self.listings += 1
        if keys is None:
            return
        for key in keys:
            sessions = {key.get("Session"), *(waiter["Session"] for waiter in key.get("Waiters", []))}
            check(not sessions & self.contenders.finished, f"a late copy has taken effect: {key}")
        keys = [key for key in keys if not key["Key"].startswith("late/")]
        now = time.monotonic()
        if now - self.listed > 1:  # the cluster may have had no leader
            self.free_since = {}
        self.listed = now
        self.free_since = {key["Key"]: self.free_since.get(key["Key"], now) for key in keys
                           if key.get("Waiters") and not key.get("Session") and not key.get("DelayMs")}
        for key, since in self.free_since.items():
            check(now - since < FREE_S, f"waiters at a free lock: {key}, for {now - since:.1f} s")
        by_pid = {each.process.pid: each for each in self.contenders.live}
        for key in keys:
            pids = [int(re.search(r"pid (\d+)", waiter["SessionName"])[1])
                    for waiter in key.get("Waiters", [])]
            queue = [by_pid[pid] for pid in pids if pid in by_pid]
            for place, waiter in enumerate(queue):
                behind, _ = self.ahead.setdefault(waiter, (set(), len(self.contenders.all)))
                behind.update(queue[place + 1:])

    def check_progress(self):
        """The last session that a fault has orphaned can get the lock just before it expires."""
        contenders, now = self.contenders, time.monotonic()
        if contenders.faults:
            contenders.disturb([])
        for lock, started in self.started.items():
            idle_s = now - max(started, contenders.blocked + DEAD_SESSION_S)
            check(idle_s < IDLE_S or not any(each.lock == lock for each in contenders.live),
                  f"no progress: no job of {lock} has started for {now - started:.1f} s")

    def check_order(self):
        """Call it once all contenders have exited. Returns the number of waiters whose place was checked."""
        waiters = [waiter for waiter in self.ahead if not waiter.is_disturbed]
        for waiter in waiters:
            behind, launched = self.ahead[waiter]
            for other in behind.union(self.contenders.all[launched:]):
                check(other.lock != waiter.lock or not 0 < other.fence < waiter.fence,
                      f"out of order: {other} with token {other.fence} overtook {waiter} with {waiter.fence}")
        for lock, limit in LIMITS.items():
            check(any(waiter.lock == lock for waiter in waiters), f"no waiter for {lock} was listed")
            check(len(self.slots[lock]) == limit, f"{lock} never had {limit} holders")
        return len(waiters)
