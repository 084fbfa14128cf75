#!/usr/bin/env python3
"""Runs the services of docs/guides/calling-services.md on a secured cluster. Each has a machine of its own,
and calls the next. No call may fail, whatever happens to the cluster.

The trial has its own namespaces, so its traffic stays inside, and all its processes end with it.
CASE selects cases by a part of their names. Those named test_slow_ need an outage of 60 s."""
import argparse
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

from harness.cases import cases_in, check, run_cases, same
from harness.client import try_request
from harness.machines import Machine
from harness.processes import UNPRIVILEGED
from harness.waiting import pause, wait_for
from programs import BUILDERS

UNSHARE = ["unshare", "--net", "--pid", "--mount-proc", "--kill-child"]
MACHINES = []  # keeps their namespaces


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
        sh(f"{UNPRIVILEGED} raftkvd --config {self.name}/raftkv.conf 2>>{self.name}/raftkvd.log &")

    def is_ready(self):
        return try_request(f"{self.host}:8500", "GET", "/readyz").status == 200


def machine_join(number: int, service: str, flags: str = "") -> str:
    """Returns the prefix that runs a command on the new machine, whose host name is m`number`."""
    MACHINES.append(Machine(f"m{number}").plug("switch", f"10.0.0.{number}"))
    on = MACHINES[-1].prefix()
    sh(f"""raftkv cluster invite --service {service} {flags} --dir n1 |
           {on} {UNPRIVILEGED} raftkv cluster join --dir m{number}""")
    return on


class Holder:
    """A machine that registers once, and holds a lock with a session that has no TTL."""

    def __init__(self) -> None:
        self.put = f"{machine_join(40, 'job')} curl -sSf -X PUT localhost:8500/v1"
        self.session = json.loads(sh(f"{self.put}/session/create"))["ID"]
        sh(f"{self.put}/kv/locks/job/leader?acquire={self.session}")

    def holds(self) -> bool:
        return self.session in sh("raftkv kv get locks/job/leader --json")

    def register(self, name: str, ttl: str) -> None:
        body = {"Name": "job", "ID": name,
                "Check": {"TTL": ttl, "Status": "passing", "DeregisterCriticalServiceAfter": "1m"}}
        sh(f"{self.put}/agent/service/register -d '{json.dumps(body)}'")

    def is_listed(self, name: str) -> bool:
        return name in sh("raftkv service instances job || true")


class Service:
    def __init__(self, number, name, callee, command):
        self.name, self.callee, self.command, self.host = name, callee, command, f"10.0.0.{number}"
        self.port, self.process, self.calls, self.failures, self.slowest = 8079, None, 0, [], 0
        self.on = machine_join(number, name)
        sh(f"raftkv kv put config/{name}/greeting 'hello from {name}'")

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
        sh(f"{UNPRIVILEGED} raftkv cluster init n1=10.0.0.1 --dir n1")
        os.environ["RAFTKV_CLIENT_ENV"] = os.path.abspath("n1/client.env")
        self.add_member(2)
        self.add_member(3)
        self.holder = Holder()
        names = list(commands)
        self.services = [Service(20 + i, name, names[i - 1], commands[name]) for i, name in enumerate(names)]
        for service in self.services:
            service.deploy()
        for service in self.services:
            threading.Thread(target=service.keep_calling, daemon=True).start()
        self.observe("the start")

    def add_member(self, number):
        self.members.append(new := Member(number))
        sh(f"raftkv cluster invite {new.name}={new.host} --dir n1 |"
           f"{UNPRIVILEGED} raftkv cluster join --dir {new.name}")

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


def test_the_lock_has_outlasted_all_that(world):
    check(world.holder.holds(), "the live holder has lost its lock")


def test_slow_cut_frees_the_lock_and_loses_no_service(world):
    world.holder.register("cut-off", "5s")
    sh("ip link set m40 nomaster")
    wait_for("the release", lambda: not world.holder.holds(), 30, 0.5)
    wait_for("the removal", lambda: not world.holder.is_listed("cut-off"), 120, 1)
    sh("ip link set m40 master switch")
    wait_for("the return", lambda: world.holder.is_listed("cut-off"), 30, 0.5)
    world.observe("the cut")


def test_a_restore_loses_no_service(world):
    sh("raftkv snapshot save before.rkb")
    world.holder.register("newer", "1h")
    sh("raftkv snapshot restore before.rkb --yes")
    wait_for("the return", lambda: world.holder.is_listed("newer"), 30, 0.5)
    world.observe("the restore")


def need(program: str) -> str:
    if not shutil.which(program):
        raise unittest.SkipTest(f"cannot find {program}")
    return program


def test_slow_consul_command_works_with_its_defaults(_):
    consul = need("consul")
    consul = f"{machine_join(41, 'tool')} timeout 60 {consul}"
    sh(f"{consul} services register -name tool")
    check("held" in sh(f"{consul} lock locks/tool/nightly echo held"), "the command did not run")
    for switch, nodes in ("-enable", []), ("-disable", ["m41"]):
        sh(f"{consul} maint {switch} -service tool")
        found = json.loads(sh(f"{consul} watch -type service -service tool -passingonly true"))
        same([each["Node"]["Node"] for each in found], nodes)


def test_slow_prometheus_finds_the_services(world):
    program, on = need("prometheus"), machine_join(42, "prometheus")
    Path("prometheus.yml").write_text("scrape_configs: [{job_name: all, consul_sd_configs: [{}]}]")
    sh(f"{on} {program} --config.file prometheus.yml >prometheus.log 2>&1 &")
    log = wait_for("Prometheus", Path("prometheus.log").read_text, ignore=OSError)
    if "consul_sd_configs not found" in log:
        raise unittest.SkipTest("Debian's Prometheus lacks Consul discovery")
    for each in world.services:
        wait_for("the target", lambda each=each: f"{each.host}:{each.port}"
                 in sh(f"{on} curl -s localhost:9090/api/v1/targets || true"), 120, 1)


def test_slow_rabbitmq_brokers_form_a_cluster(_):
    folder = Path(need("/usr/lib/rabbitmq/bin/rabbitmq-server")).parent
    Path("hosts").write_text("127.0.0.1 localhost\n10.0.0.43 m43\n10.0.0.44 m44\n")
    Path("plugins").write_text("[rabbitmq_peer_discovery_consul].")
    Path("rabbitmq.conf").write_text("cluster_formation.peer_discovery_backend = consul\n"
                                     "cluster_formation.consul.host = localhost\n")
    Path("rules.hcl").write_text('key_prefix "rabbitmq/" { policy = "write" }')
    sh("mount --bind hosts /etc/hosts; raftkv acl policy create rabbitmq rules.hcl")
    for number in 43, 44:
        run = (f"{machine_join(number, 'rabbitmq', '--policy rabbitmq')} env HOME=$PWD RABBITMQ_LOGS=- "
               "RABBITMQ_MNESIA_BASE=$PWD/mnesia RABBITMQ_LOG_BASE=$PWD "
               f"RABBITMQ_CONFIG_FILE=$PWD/rabbitmq.conf RABBITMQ_ENABLED_PLUGINS_FILE=$PWD/plugins {folder}")
        log = Path(f"rabbit{number}.log")
        sh(f"touch {log}; ({run}/rabbitmq-server || echo EXITED) >{log} 2>&1 &")
        wait_for("the broker", lambda log=log: check("EXITED" not in (text := log.read_text()), text[-3000:])
                 or "Server startup complete" in text, 300, 1)
    status = json.loads(sh(f"{run}/rabbitmqctl cluster_status --formatter json 2>/dev/null"))
    same(sorted(status["running_nodes"]), ["rabbit@m43", "rabbit@m44"])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="the absolute path of the build directory")
    parser.add_argument("--outage", type=int, required=True, help="seconds without a quorum")
    parser.add_argument("--commands", type=json.loads, help=argparse.SUPPRESS)
    parser.add_argument("--folder", help=argparse.SUPPRESS)
    parser.add_argument("languages", nargs="+", choices=BUILDERS)
    options = parser.parse_args()
    if options.commands:
        os.environ["PATH"] = f"{options.build}:{os.environ['PATH']}"
        os.chdir(options.folder)
        cases = [case for case in cases_in(globals())
                 if options.outage >= 60 or not case.__name__.startswith("test_slow_")]
        run_cases(cases, World(options.commands, options.outage))
    elif subprocess.run([*UNSHARE, "true"]).returncode != 0:
        print("SKIP: cannot create namespaces\n0 passed, 0 failed, 1 skipped")
    else:
        commands = {}
        for name in options.languages:
            (folder := options.build / "tests/calling" / name).mkdir(parents=True, exist_ok=True)
            commands[name] = BUILDERS[name](folder)
        variables = {name: value for name, value in os.environ.items()
                     if not name.lower().endswith("_proxy") and name != "RK_LOOPBACK_ONLY"}
        # The proxies write to the folder until their namespace has ended, so it is removed out here.
        with tempfile.TemporaryDirectory() as path:
            inner = [*sys.argv, "--commands", json.dumps(commands), "--folder", path]
            sys.exit(subprocess.call([*UNSHARE, *inner], env=variables))


main()
