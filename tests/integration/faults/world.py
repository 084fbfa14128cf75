"""The world of one round: network namespaces, nodes, their clocks and disks, their HTTP API.

Meant for a process with network, mount and process namespaces of its own (run does that), so that
nothing here is seen outside, and all of it goes with the process. The process is in the hub: a
bridge 10.9.0.254 with a port for each place; place I is a namespace with the address 10.9.0.I,
where one node can run.
"""
import ctypes
import mmap
import os
import signal
import struct
import subprocess
import threading
import time

from harness.cases import Failure
from harness.cluster import Cluster, Node

NET = "10.9.0"
CLIENT_PORT = 8500
PEER_PORT = 8300
NOWHERE = "02:00:00:00:de:ad"  # a neighbour that nobody is: what is sent there vanishes
SETTING = struct.Struct("<5q")
# Deadlines are written for an idle machine. Only benchmarks apply them as written.
DEADLINE_FACTOR = 1 if os.environ.get("RK_BENCH") else 10


def now():
    return time.clock_gettime(time.CLOCK_MONOTONIC)


def ip(*words, check=True):
    return subprocess.run(["ip", *words], check=check, capture_output=True)


class Shim:
    """The file that a node's preloaded shim reads (shim.h)."""

    def __init__(self, path):
        self.path = path
        with open(path, "wb") as file:
            file.write(bytes(8 + 2 * SETTING.size))
        with open(path, "r+b") as file:
            self.map = mmap.mmap(file.fileno(), 0)
        self.lock = threading.Lock()  # each fault has its own thread
        self.used = 0
        self.setting = [0, 0, 0, 0, 0]

    def _apply(self):
        self.used += 1
        SETTING.pack_into(self.map, 8 + self.used % 2 * SETTING.size, *self.setting)
        # Not pack_into(): it clears the field first, and a node could read the other setting.
        ctypes.c_uint64.from_buffer(self.map).value = self.used

    def steady(self, jump_us, rate_ppm):
        """MONOTONIC and BOOTTIME jump ahead, and from then on gain `rate_ppm`."""
        with self.lock:
            wall, steady_us, since_us, rate, sync = self.setting
            at_us = int(now() * 1000000)
            gained_us = (at_us - since_us) * rate // 1000000 if rate else 0
            self.setting = [wall, steady_us + gained_us + jump_us, at_us, rate_ppm, sync]
            self._apply()

    def wall(self, ahead_us):
        with self.lock:
            self.setting[0] = ahead_us
            self._apply()

    def sync_wait(self, wait_us):
        with self.lock:
            self.setting[4] = wait_us
            self._apply()


class Place(Node):
    """Where a node can run. A node that is stopped keeps its directory; wipe() gives a new one."""

    def __init__(self, number, world):
        super().__init__(world.program, world.directory, number, host="%s.%d" % (NET, number),
                         ports=(CLIENT_PORT, PEER_PORT))
        self.world = world
        self.space = "p%d" % number
        self.veth = "v%d" % number
        self.shim = Shim(os.path.join(world.directory, "shim%d" % number))
        self.entry = ["ip", "netns", "exec", self.space]
        self.environment = dict(os.environ, RAFTKV_INSECURE="yes")  # checks must reach the other places
        if world.preload:
            self.environment.update(LD_PRELOAD=world.preload, RK_SHIM=self.shim.path)
        self.joins = None  # the peer address that it is started with, where it joined later
        ip("netns", "add", self.space)
        ip("link", "add", self.veth, "type", "veth", "peer", "name", "eth0", "netns", self.space)
        ip("link", "set", self.veth, "master", "hub", "up")
        ip("-n", self.space, "addr", "add", self.host + "/24", "dev", "eth0")
        ip("-n", self.space, "link", "set", "eth0", "up")
        ip("-n", self.space, "link", "set", "lo", "up")

    # -- the process --

    def runs(self):
        return self.process is not None

    def start(self):
        self.flags = self.world.flags + (["--join", self.joins] if self.joins else
                                         ["--initial-cluster", self.world.initial])
        super().start()

    def kill(self):
        self.check_alive()
        super().kill()

    def stop(self):
        """SIGTERM, which must end in order."""
        self.check_alive()
        if self.process:
            super().stop(8 * DEADLINE_FACTOR, (0, -signal.SIGTERM))  # this: it had not begun yet

    def check_alive(self):
        """Raises if the node ended without being told to. One that was removed, and restarted, ends
        in order: it has nothing to come back to."""
        if self.has_exited():
            status = self.process.returncode
            self.process = None
            if status != 1 or "its configuration does not name this node" not in self.log()[-500:]:
                raise Failure("%s ended by itself: %s" % (self.name, status))

    def wipe(self):
        subprocess.run(["rm", "-rf", self.data_dir], check=True)

    # -- the network --

    def mute(self, other):
        """What it sends to `other` vanishes; what `other` sends arrives."""
        ip("-n", self.space, "neigh", "replace", other.host, "lladdr", NOWHERE, "nud", "permanent",
           "dev", "eth0")

    def unmute(self, other):
        ip("-n", self.space, "neigh", "del", other.host, "dev", "eth0", check=False)

    def mute_clients(self):
        ip("neigh", "replace", self.host, "lladdr", NOWHERE, "nud", "permanent", "dev", "hub")

    def unmute_clients(self):
        ip("neigh", "del", self.host, "dev", "hub", check=False)

    def link(self, state):
        ip("link", "set", self.veth, state)

    def isolate(self, state):
        """Two ports that are isolated do not reach each other; all others reach both."""
        subprocess.run(["bridge", "link", "set", "dev", self.veth, "isolated", state], check=True)


class World(Cluster):
    """`voters` nodes at the first places, and `spares` empty places."""

    def __init__(self, directory, program, preload, voters, spares, flags):
        self.preload = preload
        self.sync_us = 0
        ip("link", "add", "hub", "type", "bridge")
        ip("addr", "add", NET + ".254/24", "dev", "hub")
        ip("link", "set", "hub", "up")
        ip("link", "set", "lo", "up")
        super().__init__(program, voters, flags, directory)
        self.nodes += [self.make_node(voters + i + 1) for i in range(spares)]
        for place in self.nodes[:voters]:
            place.start()

    def make_node(self, number):
        return Place(number, self)

    def slow_down_syncs(self, sync_ms):
        """Delays every sync of every node. heal() keeps this delay."""
        self.sync_us = sync_ms * 1000
        for place in self.nodes:
            place.shim.sync_wait(self.sync_us)

    def leader(self):
        """The place whose node leads in the greatest term, or None."""
        found = []
        for place in self.awake():
            status = place.json("/v1/status/node", timeout=0.3)
            if status and status["role"] == "leader":
                found.append((status["term"], place.number, place))
        return max(found)[2] if found else None

    def members(self):
        """The members as a leader has them, or None."""
        for place in self.awake():
            members = place.json("/v1/cluster/members?consistent", timeout=1.0)
            if members:
                return members
        return None

    def heal(self):
        """The network is whole, clocks go right, disks have their usual speed, everybody is awake."""
        for place in self.nodes:
            place.resume()
            place.link("up")
            place.isolate("off")
            place.unmute_clients()
            for other in self.nodes:
                if other is not place:
                    place.unmute(other)
            place.shim.sync_wait(self.sync_us)
            place.shim.steady(0, 0)
            place.shim.wall(0)
