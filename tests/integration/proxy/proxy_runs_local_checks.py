#!/usr/bin/env python3
"""With --local-checks, a proxy runs the checks of its machine, and the machine's instances leave lookups with
the proxy.

Each case has a node at 10.0.0.1 and a machine at 10.0.0.20, in network namespaces that reach nothing else."""
import contextlib
import http.server
import json
import struct
import subprocess
import tempfile
import threading
from pathlib import Path
from typing import Any

from harness.build import RAFTKV, RAFTKVD
from harness.cases import cases_in, check, run_cases_together, same
from harness.cluster import Node
from harness.machines import Machine, switch_make
from harness.proxy import Proxy
from harness.waiting import wait_for, wait_for_value

LOCAL, RUNNING = "--local-checks", "running this machine's checks"


class Handler(http.server.BaseHTTPRequestHandler):
    server: "Server"

    def setup(self) -> None:
        self.server.callers.append(self.client_address[0])
        super().setup()

    def do_GET(self) -> None:
        location = self.path.partition("?to=")[2]
        self.send_response(302 if location else self.server.status)
        self.send_header("Location", location)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


class Server(http.server.HTTPServer):
    def __init__(self, address: str, port: int) -> None:
        super().__init__((address, port), Handler)
        self.status = 200
        self.callers: list[str] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def server_bind(self) -> None:
        self.socket.bind(self.server_address)  # the inherited method would look up a name

    def wait_for_probes(self, count: int) -> None:
        wanted = len(self.callers) + count
        wait_for("the probes", lambda: len(self.callers) >= wanted, 60)


class World(contextlib.ExitStack):
    def __init__(self, *flags: str) -> None:
        super().__init__()
        self.flags, self.token = flags, ""

    def __enter__(self) -> "World":
        switch_make("10.0.0.1")
        self.folder = self.enter_context(tempfile.TemporaryDirectory())
        flags = ["--busy-poll=off", "--initial-cluster=n1=10.0.0.1:8300", *self.flags]
        self.node = Node(RAFTKVD, self.folder, flags=flags, host="10.0.0.1", ports=(8500, 8300))
        del self.node.environment["RK_LOOPBACK_ONLY"]
        self.enter_context(self.node)
        wait_for("the node", self.node.is_ready)
        self.machine = Machine().plug("switch", "10.0.0.20")
        self.proxy = self.machine.run(Proxy, RAFTKV, self.folder, [self.node.client])
        del self.proxy.environment["RK_LOOPBACK_ONLY"]
        self.push(self.proxy_end)
        return self

    def proxy_end(self, failure: object, *_: object) -> None:
        if failure:
            print(self.proxy.log())
        if self.proxy.process:
            self.proxy.stop()

    def start(self, *flags: str, until: str = RUNNING) -> None:
        if self.proxy.process:
            self.proxy.stop()
        self.proxy.flags = ["--addr", f"http://{self.node.client}", "--node=m",
                            f"--members-file={self.folder}/m", *flags]
        self.machine.run(self.proxy.__enter__)
        wait_for(until, lambda: until in self.proxy.log())

    def serve(self, address: str, port: int) -> Server:
        return self.machine.run(Server, address, port)

    def register(self, name: str, target: str = "", port: int = 0, address: str = "",
                 **fields: object) -> Any:
        kind = "HTTP" if "/" in target else "TCP"
        checks = [{kind: target, "Interval": "1s"} | fields] if target else []
        body = {"Name": "web", "ID": name, "Address": address, "Port": port, "Checks": checks}
        got = self.machine.run(self.proxy.request, "PUT", "/v1/agent/service/register", body)
        same(got.status, 200, got.body)
        return got

    def get(self, path: str) -> Any:
        return self.node.json("/v1/" + path, token=self.token)

    def check(self, name: str) -> dict:
        return next(each for each in self.get("health/node/m") if each["CheckID"] == f"service:{name}")

    def offered(self) -> list[str]:
        return sorted(each["Service"]["ID"] for each in self.get("health/service/web?passing"))

    def wait_for(self, *offered: str) -> None:
        wait_for_value("the lookup", self.offered, list(offered), 40)

    def wait_for_output(self, name: str, text: str) -> None:
        wait_for(f"{text!r} in the check of {name}", lambda: text in self.check(name)["Output"])

    def last_index(self) -> int:
        return int(self.get("agent/self")["Stats"]["raft"]["last_log_index"])

    def wait_for_steady_state(self, server: Server) -> None:
        """Waits until the log stays as it is for several probes, and two renewals of the proxy's check."""
        def is_steady() -> bool:
            index = self.last_index()
            server.wait_for_probes(7)
            return self.last_index() == index

        wait_for("a steady state", is_steady)


def test_the_proxy_reaches_its_machine_and_its_containers_and_nothing_else() -> None:
    with World() as world:
        world.machine.shell("ip link add docker0 up type bridge && ip address add 172.17.0.1/24 dev docker0")
        world.machine.run(Machine().plug, "docker0", "172.17.0.2").run(Server, "172.17.0.2", 80)
        neighbor = Machine().plug("switch", "10.0.0.30").run(Server, "10.0.0.30", 80)
        world.serve("127.0.0.1", 81)
        public = world.serve("10.0.0.20", 82)
        world.start(LOCAL)
        world.register("loopback", "http://127.0.0.1:81/")
        got = world.register("container", "http://172.17.0.2/", 80, "172.17.0.2")
        same(got.headers.get("X-Raftkv-Warning"), None)
        world.register("path", "/health", 81)
        world.register("public", "localhost:82", 82)
        world.register("closed", "localhost:83")
        world.register("neighbor", "http://10.0.0.30/")
        world.register("proxy", f"http://{world.proxy.client}/v1/kv/a")
        world.wait_for("container", "loopback", "path", "public")
        world.wait_for_output("closed", "connection refused")
        world.wait_for_output("neighbor", "This check is not run")
        world.wait_for_output("proxy", "This check is not run")
        same((world.check("path")["Type"], neighbor.callers), ("http", []))
        world.wait_for_steady_state(public)
        same(set(public.callers), {"10.0.0.20"})
        world.start(LOCAL, "--check-targets=10.0.0.30")
        world.wait_for("container", "loopback", "neighbor", "path", "public")


def test_a_redirect_stays_on_the_machine_or_in_its_container() -> None:
    with World() as world:
        world.machine.shell("ip link add docker0 up type bridge && ip address add 172.17.0.1/24 dev docker0")
        world.machine.run(Machine().plug, "docker0", "172.17.0.2").run(Server, "172.17.0.2", 80)
        neighbor = Machine().plug("switch", "10.0.0.30").run(Server, "10.0.0.30", 80)
        world.serve("127.0.0.1", 81)
        world.serve("10.0.0.20", 82)
        private = world.serve("127.0.0.1", 83)
        world.start(LOCAL, "--check-targets=10.0.0.30")
        world.register("name", "http://127.0.0.1:81/?to=http://localhost:81/")
        world.register("inward", "http://10.0.0.20:82/?to=http://localhost:81/")
        world.register("outward", "http://:81/?to=http://10.0.0.20:82/")
        world.register("container", "http://172.17.0.2/?to=http://localhost/")
        world.register("escape", "http://172.17.0.2/?to=http://localhost:83/")
        world.register("neighbor", "http://:81/?to=http://10.0.0.30/")
        world.register("proxy", f"http://10.0.0.20:82/?to=http://{world.proxy.client}/v1/kv/a")
        world.wait_for("container", "inward", "name", "outward")
        world.wait_for_output("escape", "connection refused (dialed 172.17.0.2:83)")
        for name in "neighbor", "proxy":
            world.wait_for_output(name, "redirect not followed")
        same((private.callers, neighbor.callers), ([], []))


def test_a_container_whose_bridge_is_gone_has_failed() -> None:
    with World() as world:
        world.machine.shell("ip link add docker0 up type bridge && ip address add 172.17.0.1/24 dev docker0")
        world.machine.run(Machine().plug, "docker0", "172.17.0.2").run(Server, "172.17.0.2", 80)
        server = world.serve("127.0.0.1", 81)
        world.start(LOCAL)
        world.register("container", "http://172.17.0.2/")
        world.register("other", "http://:81/")
        world.wait_for("container", "other")
        world.machine.shell("ip link delete docker0")
        world.wait_for_output("container", "no longer on this machine")
        before = world.check("container")
        world.start(LOCAL)
        server.wait_for_probes(4)
        same(world.check("container"), before, "after a restart of the proxy")
        world.register("container", "http://172.18.0.2/")
        world.wait_for_output("container", "This check is not run")


def test_a_bridge_that_leads_to_other_machines_has_no_containers() -> None:
    with World() as world:
        world.machine.shell("ip address flush dev eth0 && ip link add br0 up type bridge && "
                            "ip link set eth0 master br0 && ip address add 10.0.0.20/24 dev br0")
        neighbor = Machine().plug("switch", "10.0.0.30").run(Server, "10.0.0.30", 80)
        world.start(LOCAL)
        world.register("neighbor", "http://10.0.0.30/")
        world.wait_for_output("neighbor", "This check is not run")
        same(neighbor.callers, [])


def test_instances_leave_with_the_proxy_although_their_address_answers() -> None:
    with World() as world:
        server = world.serve("0.0.0.0", 80)
        world.start(LOCAL)
        world.register("checked", "/", 80)
        world.register("stopped", "/", 81)
        world.register("unchecked", port=80)
        stopped = world.serve("0.0.0.0", 81)
        world.wait_for("checked", "stopped", "unchecked")
        world.proxy.kill()
        stopped.status = 500
        world.wait_for()
        for name in "checked", "stopped":
            world.wait_for_output(name, "has no contact")
            same(world.check(name)["Status"], "critical")
        world.start(LOCAL)
        wait_for("the return", lambda: check("stopped" not in world.offered(), "an old status is offered")
                 or world.offered() == ["checked", "unchecked"])
        check("10.0.0.1" not in server.callers, "the member has connected")


def test_checks_follow_the_proxy_to_a_second_address() -> None:
    with World() as world:
        world.machine.shell("ip address add 10.0.0.21/24 dev eth0")
        server = world.serve("127.0.0.1", 80)
        world.start(LOCAL)
        world.register("first", "/", 80)
        world.wait_for("first")
        world.machine.shell("ip route add 10.0.0.1/32 dev eth0 src 10.0.0.21")
        world.start(LOCAL, until="registered first again")
        server.wait_for_probes(3)
        world.wait_for("first")


def test_host_is_checked_once_an_instance_returns_without_the_proxy() -> None:
    with World() as world:
        world.start(LOCAL)
        for name, port in ("first", 80), ("second", 81):
            world.register(name, port=port)
        world.wait_for("first", "second")
        world.proxy.kill()
        world.wait_for()
        body = {"Name": "web", "ID": "second", "Port": 81}
        world.machine.run(world.node.request, "PUT", "/v1/agent/service/register?node=m", body)
        world.wait_for("second")
        wait_for("a probe of the host", lambda: any(
            "last answer on port" in each["Output"] for each in world.get("health/node/m")))


def test_restarts_and_an_outage_change_no_check() -> None:
    with World() as world:
        server = world.serve("127.0.0.1", 80)
        world.start(LOCAL)
        world.register("a", "/", 80)
        world.register("b")
        world.wait_for("a", "b")
        before = world.check("a")
        world.start(LOCAL)
        server.wait_for_probes(2)
        world.node.kill()
        server.wait_for_probes(15)
        world.node.start()
        wait_for("the node", world.node.is_ready)
        server.wait_for_probes(4)
        same((world.offered(), world.check("a")), (["a", "b"], before))
        server.status = 500
        world.wait_for("b")


def test_checks_change_hands_with_the_flag() -> None:
    with World() as world:
        server = world.serve("127.0.0.1", 80)
        world.start(until="this machine is m")
        world.register("a", "/", 80)
        world.wait_for_output("a", "connection refused")
        world.start(LOCAL)
        world.wait_for("a")
        server.status = 503
        world.wait_for_output("a", "503")
        world.register("replica", "/replica", 80)
        same(world.check("a")["Status"], "critical", "the standby")
        server.status = 200
        world.wait_for("a", "replica")
        world.start(until="listening")
        world.wait_for_output("a", "connection refused")


def test_only_the_machine_itself_reaches_its_checks() -> None:
    with World("--acl=on") as world:
        def put(path: str, body: object = None, token: str = "") -> Any:
            got = world.node.request("PUT", "/v1/" + path, body, token=token or world.token)
            same(got.status, 200, got.body)
            return json.loads(got.body or "null")

        world.token = put("acl/bootstrap?insecure-peers")["SecretID"]
        web = {"ServiceIdentities": [{"ServiceName": "web"}]}
        service = put("acl/token", web)["SecretID"]
        machine = put("acl/token", web | {"NodeIdentities": [{"NodeName": "m", "Datacenter": "dc1"}]})
        Path(world.folder, "token").write_text(machine["SecretID"])
        private = world.serve("127.0.0.1", 80)
        world.start(LOCAL, f"--default-token-file={world.folder}/token")
        foreign = {"Name": "web", "ID": "foreign", "Check": {"HTTP": "http://127.0.0.1/", "Interval": "1s"}}
        put("agent/service/register?node=m", foreign, service)
        world.register("own", "localhost:81", Interval="1h")
        world.wait_for_output("own", "connection refused")
        world.wait_for_output("foreign", "dialed 10.0.0.1:80")

        indexes = {name: world.check(name)["ModifyIndex"] for name in ("own", "foreign")}

        def send(to: Node, token: str, name: str = "own") -> tuple[bool, int]:
            """Returns whether the caller is shown the check's target, and the status of its report."""
            parts = b"m", f"service:{name}".encode(), b"fine"
            report = struct.pack("<BBQ", 1, 1, indexes[name])
            report += b"".join(struct.pack("<I", len(part)) + part for part in parts)
            header = "X-Raftkv-Local-Checks"
            listed = to.request("GET", "/v1/agent/checks?node=m", token=token, headers={header: "list"})
            sent = to.request("PUT", "/v1/agent/check/update/_raftkv_proxy?node=m", report, token=token,
                              headers={header: "report"})
            return listed.body.count(b"localhost:81") > 1, sent.status  # the output has it too

        same(send(world.node, world.token), (False, 409), "from another address")
        same(world.machine.run(send, world.node, service), (False, 403), "without node:write")
        same(world.machine.run(send, world.proxy, ""), (False, 400), "through the proxy")
        same(world.machine.run(send, world.node, machine["SecretID"], "foreign"), (True, 409))
        same((world.offered(), private.callers), ([], []))
        same(world.machine.run(send, world.node, machine["SecretID"]), (True, 200))
        same(world.machine.run(send, world.node, machine["SecretID"])[1], 409, "a late copy")


def test_name_of_a_dead_machine_can_be_claimed() -> None:
    with World("--acl=on") as world:
        bootstrap = world.node.request("PUT", "/v1/acl/bootstrap?insecure-peers")
        world.token = json.loads(bootstrap.body)["SecretID"]
        Path(world.folder, "token").write_text(world.token)
        world.start(LOCAL, f"--default-token-file={world.folder}/token")
        world.register("unchecked", port=80)
        world.wait_for("unchecked")
        other = Machine().plug("switch", "10.0.0.30")

        def claim() -> int:
            return int(other.run(world.node.request, "PUT", "/v1/acl/machine", {"Node": "m"},
                                 token=world.token).status)
        same(claim(), 409)
        world.proxy.kill()
        world.wait_for()
        check(claim() in (200, 202), "the name is still taken")


def test_a_rollout_gets_its_evidence_from_the_proxy() -> None:
    """The program only reloads, so its check never changes its status."""
    with World() as world:
        def raftkv(*words: str) -> list[str]:
            return [RAFTKV, "--addr", world.node.client, *words]

        def run(*words: str) -> None:
            subprocess.run(raftkv(*words), check=True, capture_output=True, env=world.proxy.environment)

        world.serve("127.0.0.1", 80)
        world.start(LOCAL)
        run("kv", "put", "web.yaml", "color: red")
        run("app", "set", "web", "--layer=web.yaml", "--steps=100%", "--bake=1s")
        words = raftkv("app", "run", "web", "--node=m", "--id=a", "--port=80", "--check=http:/",
                       "--interval=1h", f"--file={world.folder}/web.json", "--reload-command=true",
                       "--", "tail", "-f", "/dev/null")
        program = world.machine.run(subprocess.Popen, words, env=world.proxy.environment,
                                    stderr=subprocess.DEVNULL)
        world.callback(program.wait)
        world.callback(program.terminate)
        world.wait_for("a")
        run("kv", "put", "web.yaml", "color: blue")
        run("app", "status", "web", "--wait", "--timeout=60s")
        same(world.get("apps/status/web")["Version"], 2)


run_cases_together(cases_in(globals()))
