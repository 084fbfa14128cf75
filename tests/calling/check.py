#!/usr/bin/env python3
"""Runs the services of docs/guides/calling-services.md on a secured cluster. Each has a machine of its own,
and calls the next. No call may fail, whatever happens to the cluster.

The trial has its own namespaces, so its traffic stays inside, and all its processes end with it."""
import argparse
import json
import os
import signal
import subprocess
import sys
import tempfile
import threading
import time
from pathlib import Path

from harness.cases import cases_in, check, run_cases, same
from harness.client import try_request
from harness.waiting import pause, wait_for
from programs import BUILDERS

UNSHARE = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child"]


def sh(command):
    with tempfile.TemporaryFile("w+") as output:  # a daemon would keep a pipe open
        ran = subprocess.run(["bash", "-o", "pipefail", "-ec", command], stdout=output, stderr=output)
        output.seek(0)
        text = output.read()
    check(ran.returncode == 0, f"{command}: {text}")
    return text


class Member:
    def __init__(self, number):
        self.name, self.host = f"n{number}", f"10.0.0.{number}"
        sh(f"ip address add {self.host}/24 dev switch")

    def send(self, number):
        os.kill(int(Path(f"{self.name}/data/LOCK").read_text()), number)

    def start(self):
        sh(f"raftkvd --config {self.name}/raftkv.conf 2>>{self.name}/raftkvd.log &")

    def is_ready(self):
        return try_request(f"{self.host}:8500", "GET", "/readyz").status == 200


class Service:
    def __init__(self, number, name, callee, command):
        self.name, self.callee, self.command, self.host = name, callee, command, f"10.0.0.{number}"
        self.port, self.process, self.calls, self.failures, self.slowest = 8079, None, 0, [], 0
        pid = subprocess.Popen(["unshare", "--net", "tail", "-f", "/dev/null"]).pid
        wait_for("the machine", lambda: Path(f"/proc/{pid}/comm").read_text() == "tail\n")
        self.on = f"nsenter -t {pid} -n"
        sh(f"""ip link add m{number} up master switch type veth peer name eth0 netns {pid}
            {self.on} ip link set lo up
            {self.on} ip link set eth0 up
            {self.on} ip address add {self.host}/24 dev eth0
            raftkv cluster invite --service {name} --dir n1 | {self.on} raftkv cluster join --dir {name}
            raftkv kv put config/{name}/greeting 'hello from {name}'""")

    def instances(self, query):
        found = json.loads(sh(f"{self.on} curl -sSf localhost:8500/v1/health/service/{self.name}{query}"))
        return [(each["Node"]["Address"], each["Service"]["Port"]) for each in found]

    def deploy(self):
        old, port = self.process, self.port + 1
        variables = {"NAME": self.name, "PORT": str(port), "CALLS": self.callee}
        with open(f"{self.name}.log", "a") as log:
            self.process = subprocess.Popen([*self.on.split(), *self.command], env=os.environ | variables,
                                            stdout=log, stderr=log)
        wait_for(self.name, lambda: self.process.poll() or (self.host, port) in self.instances("?passing"),
                 120, 0.2)
        check(self.process.poll() is None, Path(f"{self.name}.log").read_text()[-4000:])
        self.port = port
        if old:
            old.terminate()
            old.wait(120)
        same(self.instances(""), [(self.host, port)], f"the instances of {self.name}")

    def keep_calling(self):
        while True:
            began = time.monotonic()
            got = try_request(f"{self.host}:{self.port}", "GET", "/call", timeout=10)
            if got[:2] != (200, f"hello from {self.callee}".encode()):
                self.failures.append(got[:2])
            self.calls, self.slowest = self.calls + 1, max(self.slowest, time.monotonic() - began)
            pause(0.05)


class World:
    def __init__(self, commands, outage_s):
        sh("ip link set lo up; ip link add switch address 02:00:00:00:00:01 up type bridge")
        self.members, self.outage_s = [Member(1)], outage_s
        sh("raftkv cluster init n1=10.0.0.1 --dir n1")
        os.environ["RAFTKV_CLIENT_ENV"] = os.path.abspath("n1/client.env")
        self.add_member(2)
        self.add_member(3)
        names = list(commands)
        self.services = [Service(20 + i, name, names[i - 1], commands[name]) for i, name in enumerate(names)]
        for service in self.services:
            service.deploy()
        for service in self.services:
            threading.Thread(target=service.keep_calling, daemon=True).start()
        self.observe("the start")

    def add_member(self, number):
        self.members.append(new := Member(number))
        sh(f"raftkv cluster invite {new.name}={new.host} --dir n1 | raftkv cluster join --dir {new.name}")

    def observe(self, what, seconds=0):
        """Lets each service make as many calls as fit into the time, and at least ten."""
        wanted = [(service, service.calls + max(10, 20 * seconds)) for service in self.services]
        wait_for(f"calls during {what}",
                 lambda: all(each.calls >= count or each.failures for each, count in wanted),
                 60 + 20 * seconds)
        print(f"{what}: {sum(each.calls for each in self.services)} calls so far,",
              f"the slowest now {max(each.slowest for each in self.services):.2f} s", flush=True)
        for service in self.services:
            failures, service.failures, service.slowest = service.failures, [], 0
            same(failures, [], f"failed calls of {service.name} during {what}")

    def suffer(self, members, number, seconds):
        for member in members:
            member.send(number)
        try:
            self.observe(f"{number.name} of {' '.join(each.name for each in members)}", seconds)
        finally:
            for member in members:
                member.send(signal.SIGCONT) if number == signal.SIGSTOP else member.start()
            wait_for("the cluster", lambda: all(map(Member.is_ready, self.members)), 60)
        self.observe("the recovery", seconds / 4)


def test_each_node_is_killed_and_frozen(world):
    for number in signal.SIGKILL, signal.SIGSTOP:
        for member in world.members:
            world.suffer([member], number, world.outage_s / 5)


def test_the_quorum_is_lost(world):
    world.suffer(world.members[1:], signal.SIGKILL, world.outage_s)


def test_all_nodes_are_down(world):
    for number in signal.SIGKILL, signal.SIGSTOP:
        world.suffer(world.members, number, world.outage_s / 2)


def test_every_member_is_replaced(world):
    for number in 4, 5, 6:
        world.add_member(number)
        old = world.members.pop(0)
        sh(f"raftkv member remove {old.name}")
        sh(f"kill $(cat {old.name}/data/LOCK) || true")  # it may have exited already
        world.observe(f"the replacement of {old.name}", 1)


def test_the_services_are_deployed(world):
    """Stored lookups cannot pass this case, so it also shows that the proxies have found the new members."""
    for service in world.services:
        service.deploy()
        world.observe(f"the deployment of {service.name}", 1)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="the absolute path of the build directory")
    parser.add_argument("--outage", type=int, required=True, help="seconds without a quorum")
    parser.add_argument("--commands", type=json.loads, help=argparse.SUPPRESS)
    parser.add_argument("languages", nargs="+", choices=BUILDERS)
    options = parser.parse_args()
    if options.commands:
        os.environ["PATH"] = f"{options.build}:{os.environ['PATH']}"
        with tempfile.TemporaryDirectory() as folder:
            os.chdir(folder)
            try:
                run_cases(cases_in(globals()), World(options.commands, options.outage))
            finally:
                sh("kill -9 $(cat n?/data/LOCK) || true")
    elif subprocess.run([*UNSHARE, "true"]).returncode != 0:
        print("SKIP: cannot create namespaces\n0 passed, 0 failed, 1 skipped")
    else:
        commands = {}
        for name in options.languages:
            (folder := options.build / "tests/calling" / name).mkdir(parents=True, exist_ok=True)
            commands[name] = BUILDERS[name](folder)
        variables = {name: value for name, value in os.environ.items()
                     if not name.lower().endswith("_proxy") and name != "RK_LOOPBACK_ONLY"}
        os.execvpe("unshare", [*UNSHARE, *sys.argv, "--commands", json.dumps(commands)], variables)


main()
