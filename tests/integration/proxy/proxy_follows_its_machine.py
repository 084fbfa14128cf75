#!/usr/bin/env python3
"""What runs on a machine stays offered when the machine is replaced, cloned, rebooted or moved, and nothing
else does.

Each case has a node on a bridge of its own, and machines that are network namespaces."""
import contextlib
import os
import socket
import subprocess
import tempfile
import unittest
from pathlib import Path

from harness.build import RAFTKV, RAFTKVD
from harness.cases import cases_in, run_cases_together, same
from harness.cluster import Node
from harness.machines import Machine as BareMachine, shell, switch_make
from harness.proxy import Proxy
from harness.waiting import wait_for, wait_for_value

LONG_TTL = {"TTL": "1h", "Status": "passing"}


class Machine(BareMachine):
    def __init__(self, world: "World", number: int, state: str) -> None:
        super().__init__()
        self.plug("switch", f"10.0.0.{number}")
        self.file = Path(world.folder, f"{state}.registrations")
        flags = ["--node", "m", "--members-file", f"{world.folder}/{state}"]
        self.proxy = self.run(Proxy, RAFTKV, world.folder, [world.node.client], flags)
        world.callback(self.proxy.kill)
        world.push(lambda failure, *_: failure and print(self.proxy.log()))

    def start(self) -> "Machine":
        self.run(self.proxy.__enter__)
        return self

    def put(self, path: str, body: object = None) -> None:
        got = self.run(self.proxy.request, "PUT", "/v1/" + path, body)
        same(got.status, 200, f"{path}: {got.body}")

    def register(self, name: str, **fields: object) -> None:
        self.put("agent/service/register", {"Name": "web", "ID": name} | fields)

    def wait_until_stored(self) -> None:
        wait_for("the address in the file",
                 lambda: self.file.exists() and '"source":"10.' in self.file.read_text())

    def node_name(self) -> str:
        return (self.run(self.proxy.json, "/v1/agent/self") or {"Config": {}})["Config"].get("NodeName")


class World(contextlib.ExitStack):
    def __enter__(self) -> "World":
        switch_make("10.0.0.1")
        self.folder = self.enter_context(tempfile.TemporaryDirectory())
        flags = ["--busy-poll=off", "--initial-cluster=n1=10.0.0.1:8300"]
        self.node = Node(RAFTKVD, self.folder, flags=flags, host="10.0.0.1", ports=(8500, 8300))
        del self.node.environment["RK_LOOPBACK_ONLY"]  # the namespace reaches nothing else
        self.enter_context(self.node)
        wait_for("the node", self.node.is_ready)
        return self

    def put(self, path: str, body: object = None) -> None:
        same(self.node.request("PUT", "/v1/" + path, body).status, 200, path)

    def offered(self) -> list[str]:
        return sorted(f"{each['Service']['ID']} on {each['Node']['Node']} at {each['Node']['Address']}"
                      for each in self.node.json("/v1/health/service/web?passing"))

    def wait_for(self, *offered: str) -> None:
        wait_for_value("the lookup", self.offered, list(offered))


def test_a_successor_replaces_what_it_registers_and_inherits_nothing_else() -> None:
    with World() as world:
        dead = Machine(world, 20, "dead").start()
        for name in "again", "long-ttl":
            dead.register(name, Check=LONG_TTL)
        dead.register("unchecked")
        dead.register("short-ttl", Check=LONG_TTL | {"TTL": "1m"})
        dead.register("database", Address="192.0.2.1")
        dead.put("session/create")
        dead.proxy.kill()
        successor = Machine(world, 21, "successor").start()
        successor.register("again", Check={"TTL": "1h"})
        successor.put("agent/check/pass/service:again")
        world.wait_for("again on m at 10.0.0.21", "database on m at 10.0.0.21")
        same(world.node.json("/v1/agent/checks?node=m")["_raftkv_replaced:short-ttl"]["Status"], "critical")
        same(world.node.json("/v1/session/list"), [])
        successor.register("unchecked")
        successor.put("agent/service/deregister/again")
        same(world.offered(), ["database on m at 10.0.0.21", "unchecked on m at 10.0.0.21"])


def test_a_running_machine_is_offered_at_its_new_address_and_keeps_its_sessions() -> None:
    with World() as world:
        machine = Machine(world, 20, "state").start()
        machine.register("a", Check=LONG_TTL)
        machine.put("session/create")
        machine.shell("ip address flush dev eth0 && ip address add 10.0.0.21/24 dev eth0")
        world.wait_for("a on m at 10.0.0.21")
        same(len(world.node.json("/v1/session/list")), 1)


def test_a_machine_that_may_bind_any_address_is_offered_at_its_new_one() -> None:
    with World() as world:
        machine = Machine(world, 20, "state").start()
        machine.shell("echo 1 >/proc/sys/net/ipv4/ip_nonlocal_bind")
        for name in "a", "b":
            machine.register(name, Check=LONG_TTL)
        machine.shell("ip address flush dev eth0 && ip address add 10.0.0.21/24 dev eth0")
        world.wait_for("a on m at 10.0.0.21", "b on m at 10.0.0.21")


def test_checks_follow_a_move_that_another_registration_has_made_first() -> None:
    with World() as world:
        machine = Machine(world, 20, "state").start()
        world.enter_context(machine.run(socket.create_server, ("", 8080)))
        machine.register("a", Check={"TCP": "localhost:8080", "Interval": "1s"})
        world.wait_for("a on m at 10.0.0.20")
        machine.proxy.kill()
        machine.shell("ip address flush dev eth0 && ip address add 10.0.0.21/24 dev eth0")
        machine.run(world.put, "agent/service/register?node=m", {"Name": "db"})
        world.wait_for()
        machine.start()
        world.wait_for("a on m at 10.0.0.21")


def test_an_instance_on_the_host_of_the_address_follows_a_move() -> None:
    with World() as world:
        machine = Machine(world, 20, "state")
        machine.run(world.put, "agent/service/register", {"Name": "web", "ID": "a"})
        machine.start().register("a")
        machine.wait_until_stored()
        same(world.offered(), ["a on 10.0.0.20 at 10.0.0.20"])
        machine.shell("ip address flush dev eth0 && ip address add 10.0.0.21/24 dev eth0")
        wait_for("the instance", lambda: "a on m at 10.0.0.21" in world.offered())


def test_the_holder_moves_its_host_back_from_another_machine() -> None:
    with World() as world:
        machine = Machine(world, 20, "state").start()
        machine.register("a")
        machine.wait_until_stored()
        machine.proxy.pause()
        Machine(world, 21, "other").run(world.put, "agent/service/register?node=m", {"Name": "db"})
        same(world.offered(), ["a on m at 10.0.0.21"])
        machine.proxy.resume()
        world.wait_for("a on m at 10.0.0.20")


def test_a_proxy_that_returns_hides_no_instance_of_its_containers() -> None:
    with World() as world:
        machine = Machine(world, 20, "state").start()
        machine.wait_until_stored()
        machine.proxy.kill()
        world.put("agent/check/deregister/_raftkv_proxy?node=m")
        Machine(world, 21, "container").run(world.put, "agent/service/register?node=m",
                                            {"Name": "web", "Address": "10.0.0.21"})
        machine.start()
        wait_for("the claim", lambda: "_raftkv_proxy" in world.node.json("/v1/agent/checks?node=m"))
        same(world.offered(), ["web on m at 10.0.0.21"])


def test_a_restore_brings_back_no_instance_of_the_former_holder() -> None:
    with World() as world:
        former = Machine(world, 20, "former").start()
        former.register("old", Address="10.0.0.20")
        former.proxy.kill()
        world.put("agent/check/deregister/_raftkv_proxy?node=m")
        backup = world.node.request("GET", "/v1/snapshot").body
        machine = Machine(world, 21, "state").start()
        machine.register("new")
        world.wait_for("new on m at 10.0.0.21")
        machine.wait_until_stored()
        world.put("snapshot?keep-services=false", backup)
        world.wait_for("new on m at 10.0.0.21")
        machine.proxy.kill()
        world.put("snapshot?keep-services=false", backup)
        machine.start()
        world.wait_for("new on m at 10.0.0.21")


def test_machines_that_start_together_do_not_share_a_name() -> None:
    with World() as world:
        world.node.pause()
        machines = {number: Machine(world, number, str(number)).start() for number in range(20, 24)}
        world.node.resume()
        for machine in machines.values():
            wait_for("a decision", lambda machine=machine: "machine" in machine.proxy.log())
            machine.register("a")
        same([machine.node_name() for machine in machines.values()].count("m"), 1)
        same([each.split()[-1] for each in sorted(world.offered(), key=lambda each: each[-2:])],
             [f"10.0.0.{number}" for number in machines])
        late = {"Name": "_raftkv_proxy", "TTL": "1h", "Notes": "read the name as free"}
        same(world.node.request("PUT", "/v1/agent/check/register?node=m", late,
                                headers={"X-Raftkv-Claim": "none"}).status, 200)
        notes = world.node.json("/v1/agent/checks?node=m")["_raftkv_proxy"]["Notes"]
        same(notes.split()[0], world.node.json("/v1/catalog/node/m")["Node"]["Address"], "the holder")


def test_a_clone_stays_offered_when_its_drained_original_has_gone() -> None:
    with World() as world:
        original = Machine(world, 20, "original").start()
        original.register("a")
        clone = Machine(world, 21, "clone").start()
        clone.register("a")
        for path in "agent/service/maintenance/a?enable=true&keep", "agent/maintenance?enable=true":
            original.put(path)
        same(world.offered(), ["a on 10.0.0.21 at 10.0.0.21"])
        for machine in original, clone:  # after a restart, the clone does not count as a successor
            machine.proxy.kill()
        world.put("agent/check/deregister/_raftkv_proxy?node=m")
        clone.start()
        world.wait_for("a on m at 10.0.0.21")
        clone.put("agent/service/maintenance/a?enable=true")
        same(world.offered(), [])


def test_a_run_keeps_the_instance_that_its_proxy_has_moved_to_the_name() -> None:
    with World() as world, open(f"{world.folder}/run.log", "w") as log:
        original = Machine(world, 20, "original").start()
        original.register("a")
        clone = Machine(world, 21, "clone").start()
        Path(world.folder, "proxy.env").write_text(f"PROXY_PORT={clone.proxy.client.split(':')[1]}\n")
        variables = os.environ | {"RAFTKV_ADDR": f"http://{clone.proxy.client}", "RAFTKV_PROXY_NODE": "m",
                                  "RAFTKV_CLIENT_ENV": f"{world.folder}/client.env"}
        Path(variables["RAFTKV_CLIENT_ENV"]).write_text("RAFTKV_ADDR=10.0.0.1:8500\nRAFTKV_CA=/dev/null\n")
        words = [RAFTKV, *"service run web --id b --port 0 --ttl 3s -- tail -f /dev/null".split()]
        run = world.enter_context(clone.run(lambda: subprocess.Popen(words, env=variables, stderr=log)))
        world.callback(run.terminate)
        world.wait_for("a on m at 10.0.0.20", "b on 10.0.0.21 at 10.0.0.21")
        original.proxy.kill()
        world.put("agent/check/deregister/_raftkv_proxy?node=m")
        world.wait_for("b on m at 10.0.0.21")

        def created() -> int:
            return world.node.json("/v1/catalog/node/m")["Services"].get("b", {}).get("CreateIndex")
        index = created()
        wait_for("the run to follow", lambda: "moves to node m" in Path(log.name).read_text())
        same(created(), index)


def test_a_machine_that_loses_its_name_is_offered_under_its_address() -> None:
    with World() as world:
        first = Machine(world, 20, "first").start()
        first.register("a")
        first.proxy.pause()
        world.put("agent/check/deregister/_raftkv_proxy?node=m")
        Machine(world, 21, "second").start().register("a")
        first.proxy.resume()
        world.wait_for("a on 10.0.0.20 at 10.0.0.20", "a on m at 10.0.0.21")
        first.put("agent/service/deregister/a")
        same(world.offered(), ["a on m at 10.0.0.21"])


def test_a_reboot_brings_back_only_what_listens_again() -> None:
    with World() as world:
        before = Machine(world, 20, "state").start()
        before.register("dead", Port=8080)
        before.register("dead-by-name", Port=8082, Address=before.name)
        before.register("runs", Port=8081)
        before.proxy.kill()
        world.put("catalog/deregister", {"Node": "m"})
        os.utime(f"{world.folder}/state.registrations", (0, 0))  # the time of the last contact
        after = Machine(world, 21, "state")
        world.enter_context(after.run(socket.create_server, ("", 8081)))
        after.start()
        world.wait_for("runs on m at 10.0.0.21")


def test_a_full_disk_brings_no_deregistered_instance_back() -> None:
    with World() as world:
        disk = Path(world.folder, "disk")
        disk.mkdir()
        mount = f"mount --make-rprivate / && mount -t tmpfs -o size=64k tmpfs {disk}"
        os.unshare(os.CLONE_NEWNS)
        if subprocess.run(mount, shell=True).returncode != 0:
            raise unittest.SkipTest("cannot mount a file system")
        world.callback(shell, f"umount -l {disk}")
        machine = Machine(world, 20, "disk/state").start()
        for name in "stopped", "runs":
            machine.register(name)
        with contextlib.suppress(OSError):
            (disk / "filler").write_bytes(bytes(1 << 17))
        machine.put("agent/service/deregister/stopped")
        wait_for("the file", lambda: "gone" in (disk / "state.registrations").read_text())
        wait_for("the complaint", lambda: "No space left" in machine.proxy.log())
        machine.proxy.kill()
        world.put("catalog/deregister", {"Node": "m"})
        os.utime(disk / "state.registrations", (0, 0))
        machine.start()
        world.wait_for("runs on m at 10.0.0.20")


run_cases_together(cases_in(globals()))
