"""Three members, application hosts in network namespaces, and two oracles about their instances.

A healthy instance never vanishes: once it has passed, every linearizable lookup lists it as passing.
A dead instance leaves in bounded time, and does not come back.
"""
import ctypes
import itertools
import json
import os
import selectors
import socket
import subprocess
import threading

from harness.cases import Failure
from harness.waiting import wait_for
from world import CLIENT_PORT, NET, World, ip, now

KINDS = ("http", "tcp", "ttl", "none", "run")
TTL_SECONDS = 10
# Three TTLs, or the replacement of a dead member and three silent probes, with room for a busy machine.
LEAVE_SECONDS = 70
RESPONSE = b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"


class Instance:
    def __init__(self, host, service, kind, port):
        self.host = host
        self.service = service
        self.kind = kind
        self.port = port
        self.id = "%s-%s-%s" % (service, host.name, kind)
        self.stopped = threading.Event()
        self.process = None
        self.listener = None
        # The oracles' view. `must_pass_since` and `leave_by` are monotonic times, or None.
        self.must_pass_since = None
        self.leave_by = None
        self.has_left = False

    def definition(self):
        check = {"http": {"HTTP": "http://localhost:%d/" % self.port, "Interval": "2s"},
                 "tcp": {"TCP": "localhost:%d" % self.port, "Interval": "2s"},
                 "ttl": {"TTL": "%ds" % TTL_SECONDS}}.get(self.kind)
        definition = {"Name": self.service, "ID": self.id, "Port": self.port}
        if check:
            definition["Check"] = dict(check, DeregisterCriticalServiceAfter="1m")
        return json.dumps(definition)

    def register(self):
        """Instances register only once, so that the oracle sees every wrong removal."""
        wait_for("the registration of " + self.id,
                 lambda: self.host.request("PUT", "/v1/agent/service/register", self.definition())[0] == 200,
                 60)

    def start(self):
        """Registers before it listens, so that no check of a predecessor at its address can pass."""
        if self.kind == "run":
            self.process = self.host.spawn(
                "service", "run", self.service, "--id", self.id, "--node", self.host.name,
                "--port", str(self.port), "--ttl", "%ds" % TTL_SECONDS, "--", "tail", "-f", "/dev/null")
        else:
            self.register()
        self.listener = self.host.inside(lambda: socket.create_server(("", self.port)))
        threading.Thread(target=self.serve, daemon=True).start()
        if self.kind == "ttl":
            threading.Thread(target=self.update_ttl, daemon=True).start()

    def serve(self):
        with selectors.DefaultSelector() as selector:
            selector.register(self.listener, selectors.EVENT_READ)
            while not self.stopped.is_set():
                for key, _ in selector.select(0.2):
                    try:
                        if key.fileobj is self.listener:
                            selector.register(self.listener.accept()[0], selectors.EVENT_READ)
                            continue
                        selector.unregister(key.fileobj)
                        with key.fileobj as connection:
                            if connection.recv(4096):
                                connection.send(RESPONSE)
                    except OSError:
                        pass
        self.listener.close()

    def update_ttl(self):
        pause = 0
        while not self.stopped.wait(pause):
            status, _ = self.host.request("PUT", "/v1/agent/check/pass/service:" + self.id)
            pause = TTL_SECONDS / 4 if status == 200 else 0.2

    def die(self):
        self.must_pass_since = None
        self.leave_by = now() + LEAVE_SECONDS
        self.stopped.set()
        if self.process:
            self.process.kill()


class Host:
    def __init__(self, fleet, place):
        self.fleet = fleet
        self.place = place
        self.name = "h%d" % place.number
        self.preferred = place.number
        self.instances = []

    def inside(self, action):
        """Runs the action in the host's network namespace, which applies to the calling thread only."""
        setns = ctypes.CDLL(None).setns
        with open("/proc/thread-self/ns/net") as outer, open("/run/netns/" + self.place.space) as inner:
            assert setns(inner.fileno(), 0) == 0
            try:
                return action()
            finally:
                assert setns(outer.fileno(), 0) == 0

    def request(self, method, path, body=None, member=None):
        """Tries each member for a second, as a careful client would. Returns (status, body)."""
        for _ in self.fleet.members:
            target = member or self.fleet.members[self.preferred % len(self.fleet.members)]
            status, text, _ = self.inside(lambda: target.request(method, path, body, timeout=1.0))
            if 0 < status < 500:
                break
            self.preferred += 1
        return status, text

    def spawn(self, *arguments):
        addresses = ",".join("%s:%d" % (member.host, CLIENT_PORT) for member in self.fleet.members)
        with open(os.path.join(self.fleet.world.directory, self.name + ".log"), "ab") as log:
            return subprocess.Popen(["ip", "netns", "exec", self.place.space, self.fleet.cli, *arguments],
                                    env=dict(os.environ, RAFTKV_ADDR=addresses, RAFTKV_PORT_WAIT="0"),
                                    stdout=log, stderr=log)

    def instance(self, kind):
        return next(instance for instance in self.instances if instance.kind == kind)

    def set_address(self, address):
        ip("-n", self.place.space, "addr", "flush", "dev", "eth0")
        ip("-n", self.place.space, "addr", "add", address + "/24", "dev", "eth0")
        self.place.host = address
        for member in self.fleet.members:
            ip("-n", member.space, "neigh", "flush", "all")

    def die(self):
        for instance in self.instances:
            instance.must_pass_since = None
        ip("link", "set", self.place.veth, "nomaster")
        for instance in self.instances:
            instance.die()


class Fleet:
    def __init__(self, directory, program, cli):
        self.world = World(directory, program, None, 3, 10, [])
        self.cli = cli
        self.members = self.world.nodes[:3]
        self.free_places = self.world.nodes[3:]
        self.free_address = NET + ".100"
        self.instances = []
        self.turns = itertools.cycle(self.members)
        self.passing = set()
        self.listed = {}
        wait_for("a ready cluster", lambda: all(m.is_ready(2) for m in self.members), 60)

    def add_hosts(self, count, service="web", kinds=KINDS, address=None):
        """Starts hosts with one instance of each kind, and waits until these pass."""
        hosts = [Host(self, self.free_places.pop(0)) for _ in range(count)]
        for host in hosts:
            if address:
                host.set_address(address)
            host.instances = [Instance(host, service, kind, 8000 + KINDS.index(kind)) for kind in kinds]
            self.instances += host.instances
            for instance in host.instances:
                instance.start()
        self.await_passing([instance for host in hosts for instance in host.instances])
        return hosts

    def await_passing(self, instances):
        """From then on the instances must pass. A host's silence counts only after it has answered once."""
        def is_ready(instance):
            return instance.id in self.passing and any(
                "last answer" in check["Output"] for check in self.listed[instance.id]["Checks"])

        self.observe_until(60, "passing instances", lambda: all(map(is_ready, instances)))
        for instance in instances:
            instance.must_pass_since = now()

    def await_leaving(self, instances):
        self.observe_until(2 * LEAVE_SECONDS, "a lookup", lambda: all(i.has_left for i in instances))

    def look_up(self):
        """Returns every instance by its ID, or None if the next member does not respond."""
        member = next(self.turns)
        listed = {}
        for service in {instance.service for instance in self.instances}:
            entries = member.json("/v1/health/service/%s?consistent" % service, timeout=1)
            if entries is None:
                return None
            listed.update((entry["Service"]["ID"], entry) for entry in entries)
        return listed

    def observe(self):
        """Applies both oracles to one lookup. Returns False if there was no response."""
        self.world.check_alive()
        began = now()
        listed = self.look_up()
        if listed is None:
            return False
        self.listed = listed
        self.passing = {id for id, entry in listed.items()
                        if all(check["Status"] == "passing" for check in entry["Checks"])}
        for instance in self.instances:
            passes = instance.id in self.passing
            if instance.must_pass_since and instance.must_pass_since < began and not passes:
                checks = listed.get(instance.id, {"Checks": []})["Checks"]
                raise Failure("healthy instance %s vanished: %s" %
                              (instance.id, [(check["Status"], check["Output"]) for check in checks]))
            if instance.leave_by and passes and (instance.has_left or began > instance.leave_by):
                raise Failure("dead instance %s %s" %
                              (instance.id, "came back" if instance.has_left else "still passes"))
            instance.has_left = bool(instance.leave_by) and not passes
        return True

    def observe_until(self, seconds, what, condition):
        pause = threading.Event()
        wait_for(what, lambda: not pause.wait(0.2) and self.observe() and condition(), seconds)

    def observe_for(self, seconds):
        """For showing that something does not happen."""
        until = now() + seconds
        self.observe_until(seconds + 60, "a lookup", lambda: now() > until)
