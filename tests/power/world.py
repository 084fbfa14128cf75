"""Three nodes under the shim, clients that write through them, and what their answers mean."""
import functools
import http.client
import os
import signal
import threading
import time

from harness.cases import Failure
from harness.cluster import Cluster, Node
from harness.processes import free_port
from harness.waiting import pause, wait_for

CLIENTS = 6
SLOTS = 24  # keys of each client
LARGE = 60000
READY_SECONDS = 120
WRITES_MIN = 50  # acknowledged per client and round: enough for two snapshots, however slow the machine
FLAGS = ["--heartbeat-interval", "30ms", "--election-timeout", "200ms", "--snapshot-entries", "120",
         "--trailing-entries", "20", "--busy-poll", "off"]


class Write:
    """Of number `number` to `key`; places in the journal when it was asked for and answered."""

    __slots__ = ("key", "number", "begun", "done", "refused")

    def __init__(self, key, number, begun):
        self.key = key
        self.number = number
        self.begun = begun
        self.done = 0
        self.refused = 0


def ask_on(connection, method, path, body=None):
    """(status, text, outcome); status 0: no answer."""
    try:
        connection.request(method, path, body)
        answer = connection.getresponse()
        return answer.status, answer.read(), answer.headers.get("X-Raftkv-Outcome", "")
    except ConnectionRefusedError:
        return 0, b"", "not-done"
    except (OSError, http.client.HTTPException):
        connection.close()
        return 0, b"", ""


@functools.cache
def ports_of(number):
    """The same in all rounds: a configuration names them."""
    return free_port(), free_port()


class World(Cluster):
    def __init__(self, directory, program, shim, journal, lie, damaged):
        self.shim = shim
        self.journal = journal
        self.lie = lie
        self.damaged = damaged
        self.writes = []
        self.loaded = 0
        self.lock = threading.Lock()
        super().__init__(program, 3, FLAGS, directory)

    def make_node(self, number):
        node = Node(self.program, self.directory, number, self.flags, ports=ports_of(number))
        place = os.path.join(self.directory, node.name)
        node.data_dir = os.path.join(place, "var/data")
        node.wrapper = ["env", "LD_PRELOAD=" + self.shim]
        node.environment.update(POWER_DIR=place, POWER_JOURNAL=self.journal.path, POWER_NODE=str(number))
        node.environment.pop("POWER_LIE", None)
        if self.lie:
            node.environment["POWER_LIE"] = self.lie
        return node

    def kill(self, node):
        """Between two of its calls, so that the journal says what it has done."""
        self.journal.halt(node.number, lambda: pause(0.002))
        node.kill()
        self.journal.resume(node.number)

    # -- after a cut --

    def read(self, number, path):
        """(status, text) of a linearizable read. Waits while the cluster has no leader."""
        def attempt():
            status, text, _ = self.nodes[number - 1].request("GET", path)
            return status in (200, 404) and (status, text)
        return wait_for("a linearizable read", attempt, READY_SECONDS)

    def check(self, expected, told):
        """Every node is ready: all of them answer what was acknowledged, and hold the same."""
        self.read(1, "/v1/kv/?recurse&keys")
        for key, what in expected.items():
            status, text = self.read(1 + hash(key) % 3, "/v1/kv/%s?raw" % key)
            number = int(text.split()[0]) if status == 200 else 0
            if not what.allows(number):
                raise Failure("after the start %s is %d %d; acknowledged %d, open %s" %
                              (key, status, number, what.acknowledged, sorted(what.open)[-5:]))
            read = Write(key, number, self.journal.end())
            read.done = read.begun  # from now on it may not be another one
            self.writes.append(read)
        wait_for("replicas that hold the same bytes", self.are_equal, READY_SECONDS)
        told["starts after a cut" if expected else "starts from nothing"] += 1
        told["writes read back from real nodes"] += len(expected)

    def log(self, number):
        with open(os.path.join(self.directory, "n%d.log" % number)) as file:
            return file.read()

    def count(self, text):
        return sum(self.log(number).count(text) for number in (1, 2, 3))

    def complaints(self):
        """Damage that a node finds heals by itself, and after a power cut there may be none."""
        for number in {1, 2, 3} - self.damaged:
            for line in self.log(number).splitlines():
                if "level=error" in line:
                    raise Failure("n%d: %s" % (number, line))

    def are_equal(self):
        self.check_alive()
        bodies = [node.request("GET", "/v1/kv/?recurse&stale") for node in self.nodes]
        return all(body[0] in (200, 404) for body in bodies) and len({body[1] for body in bodies}) == 1

    # -- under load --

    def client(self, name, first, until, chance):
        connections = {}
        number, acknowledged = first, 0
        while time.monotonic() < until + (READY_SECONDS if acknowledged < WRITES_MIN else 0):
            number += 1
            node = chance.choice(self.nodes)
            connection = connections.get(node)
            if connection is None:
                connection = connections[node] = http.client.HTTPConnection(node.client, timeout=2)
            size = LARGE if chance.random() < 0.01 else chance.choice((10, 300, 3000))
            write = Write("%s/%d" % (name, number % SLOTS), number, self.journal.end())
            with self.lock:
                self.writes.append(write)
            status, text, outcome = ask_on(connection, "PUT", "/v1/kv/" + write.key, b"%-*d" % (size, number))
            if status == 200 and text == b"true":
                write.done = self.journal.end()
                acknowledged += 1
            elif outcome == "not-done":
                write.refused = self.journal.end()
                pause(0.01)
        for connection in connections.values():
            connection.close()

    def load(self, chance, seconds, before, told):
        import random
        first = max([max(what.open, default=0) for what in before.values()] +
                    [what.acknowledged for what in before.values()] + [0])
        self.loaded = self.journal.end()
        until = time.monotonic() + seconds
        threads = [threading.Thread(target=self.client, args=(
            "c%d" % i, first, until, random.Random(chance.getrandbits(32)))) for i in range(CLIENTS)]
        for thread in threads:
            thread.start()
        try:
            self.disturb(chance, until, told)
        finally:
            for thread in threads:
                thread.join()
        self.check_alive()
        self.complaints()

    def disturb(self, chance, until, told):
        """Now and then a node is ended, stays away for a while and comes back."""
        while True:
            pause(chance.uniform(0.1, 0.5))
            if time.monotonic() > until - 0.3:
                break
            if chance.random() < 0.2:
                continue
            node = chance.choice(self.nodes)
            if chance.random() < 0.7:
                self.kill(node)
                told["nodes killed under load"] += 1
            else:
                node.stop(READY_SECONDS, (0, -signal.SIGTERM))
                told["nodes stopped under load"] += 1
            pause(chance.uniform(0.05, 0.5))
            node.start()
