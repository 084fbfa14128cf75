"""Clients that use every process all the time, and check each response against the invariants."""
import contextlib
import itertools
import json
import math
import socket
import threading
import time

from harness.waiting import pause, wait_for
from machines import Clone

FIRST_KEY = "first"  # every member stores it before the first action
INTERVAL_S = 0.1
TIMEOUT_S = 3


def keys_in(response):
    """The keys of a listing, or None if the request failed."""
    if response.status == 200:
        return set(json.loads(response.body))
    return set() if response.status == 404 else None


class Clients:
    def __init__(self):
        self.violations = {}  # the first of each invariant
        self.protected = {FIRST_KEY}  # acknowledged writes that must never be lost
        self.rejected = set()  # writes with the outcome not-done
        self.acknowledged = 0
        self.last_write_sent = 0.0  # of those that were acknowledged
        self.protects_from = 0.0
        self.is_idle = False  # no writes go to the members
        self.numbers, self.lock = itertools.count(), threading.Lock()
        self.is_over, self.threads = threading.Event(), []

    def violate(self, invariant, message):
        self.violations.setdefault(invariant, message)

    def use(self, machine):
        """A request can wait for a leader, so each kind has its own thread."""
        def repeat(step):
            while not self.is_over.is_set():
                if machine.process:
                    step(machine)
                pause(INTERVAL_S)

        def guard(step):
            try:
                repeat(step)
            except Exception as error:
                self.violate("test", f"{step.__name__} at {machine.label}: {error!r}")

        for step in self.probe, self.write, self.read:
            self.threads.append(threading.Thread(target=guard, args=[step], daemon=True))
            self.threads[-1].start()

    def rush(self, machine):
        """Sends a write as soon as a starting process listens, before it can have asked anyone who it is."""
        def listens():
            with socket.socket() as probe:
                return probe.connect_ex((machine.host, machine.port)) == 0

        wait_for(f"{machine.label} to listen", lambda: machine.has_exited() or listens(), every_s=0.001)
        self.threads.append(threading.Thread(target=self.write, args=[machine], daemon=True))
        self.threads[-1].start()

    def stop(self):
        self.is_over.set()
        for thread in self.threads:
            thread.join()

    @contextlib.contextmanager
    def unprotected(self):
        """Writes that are in flight at any time in this block may be lost."""
        with self.lock:
            self.protects_from = math.inf
        yield
        self.protects_from = time.monotonic()

    def check_served(self, machine, sent, what):
        if isinstance(machine, Clone) and sent >= machine.barred_from:
            self.violate("copy", f"{machine.label} {what}")

    def probe(self, machine):
        process, sent = machine.process, time.monotonic()
        response = machine.request("GET", "/readyz", timeout=TIMEOUT_S)
        if response.status == 200:
            self.check_served(machine, sent, "reported ready")
            self.read_stale(machine, process)
        elif response.status != 0 and isinstance(machine, Clone) and b"is a copy" in response.body:
            machine.is_exposed, machine.barred_from = True, min(machine.barred_from, time.monotonic())
        elif b"another data directory" in response.body or b"its cluster exists" in response.body:
            with self.lock:
                machine.has_heard |= machine.process is process

    def read_stale(self, machine, ready_process):
        keys = keys_in(machine.request("GET", "/v1/kv/?keys&stale", timeout=TIMEOUT_S))
        with self.lock:
            if keys is not None and machine.process is ready_process:
                machine.keys_held = keys
                if FIRST_KEY not in keys:
                    self.violate("empty-store", f"{machine.label} is ready and lacks the first key")

    def write(self, machine):
        if self.is_idle and not isinstance(machine, Clone):
            return False
        key, sent = f"k{next(self.numbers)}", time.monotonic()
        response = machine.request("PUT", f"/v1/kv/{key}", key, timeout=TIMEOUT_S)
        if response.status == 200:
            self.check_served(machine, sent, "acknowledged a write")
            with self.lock:
                self.acknowledged += 1
                self.last_write_sent = max(self.last_write_sent, sent)
                if sent >= self.protects_from:
                    self.protected.add(key)
        elif response.headers.get("X-Raftkv-Outcome") == "not-done":
            self.rejected.add(key)
        return response.status == 200

    def read(self, machine):
        with self.lock:
            expected, sent = set(self.protected), time.monotonic()
        keys = keys_in(machine.request("GET", "/v1/kv/?keys", timeout=TIMEOUT_S))
        if keys is None:
            return False
        self.check_served(machine, sent, "served a linearizable read")
        if FIRST_KEY not in keys:
            self.violate("empty-store", f"{machine.label} served a read without the first key")
        elif missing := (expected & self.protected) - keys:
            self.violate("lost-write", f"{machine.label} lacks {len(missing)} writes, such as {min(missing)}")
        if applied := keys & self.rejected:
            self.violate("rejected-write", f"{machine.label} has {min(applied)}, whose outcome was not-done")
        return True
