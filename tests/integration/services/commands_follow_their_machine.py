#!/usr/bin/env python3
"""Commands never use a name that another machine holds, and no wait outlasts its connection.

A check with the notes of another boot stands for the proxy of another machine."""
import concurrent.futures
import contextlib
import ctypes
import http.server
import json
import os
import re
import subprocess
import sys
import threading
from pathlib import Path

from harness.build import RAFTKV, RAFTKVD
from harness.cases import cases_in, check, run_cases_together, same
from harness.cluster import Cluster
from harness.processes import free_port
from harness.proxy import Proxy
from harness.waiting import wait_for, wait_for_value

ADDRESS = "127.0.0.1"
LIBRARY = Path(__file__).resolve().parents[3] / "clients/python"
CLONE_NEWNET = 0x40000000


class World(contextlib.ExitStack):
    def __init__(self, *flags: str) -> None:
        super().__init__()
        self.cluster = self.enter_context(Cluster(RAFTKVD, 1, ["--busy-poll=off", *flags]))
        self.node, self.folder = self.cluster.nodes[0], Path(self.cluster.directory)
        (self.folder / "client.env").write_text(f"RAFTKV_ADDR={self.node.client}\nRAFTKV_CA=/dev/null\n")
        self.proxy_port_set(free_port())
        self.environment = dict(os.environ, RAFTKV_ADDR=f"http://{self.node.client}",
                                RAFTKV_CLIENT_ENV=str(self.folder / "client.env"))

    def proxy_port_set(self, port: int) -> None:
        (self.folder / "proxy.env").write_text(f"RAFTKV_PROXY_NODE=image\nPROXY_PORT={port}\n")

    def put(self, path: str, body: object = None) -> str:
        got = self.node.request("PUT", "/v1/" + path, body)
        same(got.status, 200, f"{path}: {got.body}")
        return got.body

    def run(self, words: str) -> None:
        subprocess.run([RAFTKV, *words.split()], env=self.environment, check=True, timeout=60)

    def start(self, *words: str) -> subprocess.Popen:
        process = self.enter_context(subprocess.Popen(words, env=self.environment, cwd=self.folder))
        self.callback(process.terminate)
        return process

    def original_start(self, source: str = "192.0.2.1") -> None:
        """The check is removed 13 s after its last renewal."""
        def renew() -> None:
            while not self.stop.wait(0.5):
                self.node.request("PUT", "/v1/agent/check/pass/_raftkv_proxy?node=image")
        self.put("agent/check/register?node=image",
                 {"ID": "_raftkv_proxy", "Name": "proxy", "TTL": "1h", "Status": "passing",
                  "Notes": f"192.0.2.1 via {source}, boot other, network 1."})
        self.stop = threading.Event()
        self.callback(self.stop.set)
        threading.Thread(target=renew, daemon=True).start()

    def original_end(self) -> None:
        self.put("agent/check/deregister/_raftkv_proxy?node=image")

    def hosts(self, service: str, query: str = "?passing") -> list[str]:
        return sorted(each["Node"]["Node"] for each in self.node.json(f"/v1/health/service/{service}{query}"))


def test_a_clone_finds_its_own_instances_with_and_without_the_name() -> None:
    with World() as world:
        world.original_start()
        world.run("service register web --node image")
        file = world.folder / "web.json"
        file.write_text(json.dumps({"service": {"name": "web"}, "check": {"name": "disk", "ttl": "1h"}}))
        for has_name in False, True:
            world.run("service register web --port 80")
            if has_name:
                world.original_end()
            world.run("service register web --port 81")
            same(world.hosts("web"), [ADDRESS, "image"])
            world.run("service maintenance web on")
            same(world.hosts("web"), ["image"])
            world.run("service maintenance web off")
            world.run("service maintenance --host on")
            same(world.hosts("web"), [] if has_name else ["image"])
            world.run("service maintenance --host off")
            world.run("service deregister web")
            same(world.hosts("web", ""), ["image"])
        world.original_start()
        world.run(f"service register --file {file}")
        world.original_end()
        world.run(f"service deregister --file {file}")
        same(world.hosts("web", ""), ["image"])
        same(world.node.json(f"/v1/catalog/node/{ADDRESS}"), None)


def test_a_token_for_the_name_alone_drains_that_host() -> None:
    with World("--acl=on", "--acl-default-policy=allow") as world:
        world.run("service register web")
        world.put(f"agent/service/register?node={ADDRESS}", {"Name": "web"})
        root = json.loads(world.put("acl/bootstrap?insecure-peers"))["SecretID"]
        rules = 'node "image" { policy = "write" } node_prefix "" { policy = "read" }'
        world.node.request("PUT", "/v1/acl/policy", {"Name": "p", "Rules": rules}, token=root)
        token = world.node.request("PUT", "/v1/acl/token", {"Policies": [{"Name": "p"}]}, token=root)
        world.environment["RAFTKV_TOKEN"] = json.loads(token.body)["SecretID"]
        done = subprocess.run([RAFTKV, "service", "maintenance", "--host", "on"], env=world.environment,
                              capture_output=True, text=True, timeout=60)
        same((done.returncode, f"instances on node {ADDRESS}" in done.stderr), (0, True), done.stderr)


def test_the_local_proxy_decides_and_gets_no_token() -> None:
    tokens = []

    class Impostor(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            tokens.append(self.headers["X-Consul-Token"])
            self.wfile.write(b"HTTP/1.0 200 OK\r\nX-Raftkv-Name-Taken: image\r\n\r\n")

    with World() as world, http.server.HTTPServer((ADDRESS, 0), Impostor) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        world.callback(proxy.shutdown)
        world.original_start(ADDRESS)
        world.run("service register rebooted")
        same(world.hosts("rebooted"), ["image"])
        world.proxy_port_set(proxy.server_port)
        world.environment["RAFTKV_TOKEN"] = "secret"
        world.run("service register behind-nat")
        same(world.hosts("behind-nat"), [ADDRESS])
        same(tokens, [None])


def test_a_run_keeps_to_its_address_while_the_local_proxy_is_silent() -> None:
    requests, silence = [], threading.Event()

    class Yielded(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            requests.append(self.path)
            if not silence.is_set():
                self.wfile.write(b"HTTP/1.0 200 OK\r\nX-Raftkv-Name-Taken: image\r\n\r\n")

    with World() as world, http.server.HTTPServer((ADDRESS, 0), Yielded) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        world.callback(proxy.shutdown)
        world.original_start()
        world.proxy_port_set(proxy.server_port)
        world.environment["RAFTKV_PROXY_NODE"] = "image"
        world.start(RAFTKV, *"service run web --port 0 --ttl 3s -- tail -f /dev/null".split())
        wait_for_value("the instance", lambda: world.hosts("web"), [ADDRESS])
        silence.set()
        world.put("agent/maintenance?node=image&enable=true")
        count = len(requests)
        wait_for("two more questions", lambda: len(requests) >= count + 2)
        same(world.hosts("web", ""), [ADDRESS])


def test_a_clone_keeps_off_the_name_while_its_proxy_has_not_decided() -> None:
    class Pending(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.wfile.write(b"HTTP/1.0 200 OK\r\nX-Raftkv-Name-Pending: image\r\n\r\n")

    with World() as world, http.server.HTTPServer((ADDRESS, 0), Pending) as proxy:
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        world.callback(proxy.shutdown)
        world.original_start()
        world.proxy_port_set(proxy.server_port)
        world.environment["RAFTKV_PROXY_NODE"] = "image"
        world.start(RAFTKV, *"service register web --port 0".split())
        wait_for_value("the instance", lambda: world.hosts("web"), [ADDRESS])


def test_a_name_from_the_environment_stays_unless_the_local_proxy_has_given_it_up() -> None:
    with World() as world:
        world.original_start()
        world.environment["RAFTKV_PROXY_NODE"] = "image"
        world.run("service register in-a-container")
        proxy = world.enter_context(Proxy(RAFTKV, world.folder, [world.node.client], ["--node", "image"]))
        wait_for("the decision", lambda: "another machine" in proxy.log())
        world.proxy_port_set(proxy.port)
        world.run("service register on-a-clone")
        same(world.hosts("in-a-container") + world.hosts("on-a-clone"), ["image", ADDRESS])


def test_running_commands_leave_a_name_that_another_machine_gets() -> None:
    with World() as world:
        world.put("kv/shop.json", {"a": 1})
        world.run("app set shop --layer shop.json")
        commands = [world.start(RAFTKV, *words, "--port", "0", "--ttl", "3s", "--", "sleep", "600")
                    for words in (("service", "run", "web"), ("app", "run", "shop"))]
        wait_for_value("the instances", lambda: world.hosts("web") + world.hosts("shop"), ["image"] * 2)
        world.original_start()
        wait_for_value("the move", lambda: world.hosts("web") + world.hosts("shop"), [ADDRESS] * 2)
        same(world.hosts("web", "") + world.hosts("shop", ""), [ADDRESS] * 2)
        world.start(RAFTKV, "lock", "job", "--", "sleep", "600")
        sessions = wait_for("the session", lambda: world.node.json("/v1/session/list"))
        same(sessions[0]["Node"], "n1")
        world.original_end()
        for command in commands:
            command.terminate()
            command.wait(60)
        same(world.hosts("web", "") + world.hosts("shop", ""), [])


def test_service_run_clears_the_mark_of_a_replaced_machine() -> None:
    with World() as world:
        for name in "web", "drained":
            world.start(RAFTKV, "service", "run", name, "--id", name, "--port", "0", "--ttl", "3s",
                        "--", "sleep", "600")
            wait_for("the instance", lambda name=name: world.hosts(name))
        world.run("service maintenance drained on")
        for name in "web", "drained":
            world.put("agent/check/register?node=image",
                      {"Name": f"_raftkv_replaced:{name}", "ServiceID": name, "TTL": "1m"})
        path = "/v1/agent/checks?node=image"
        wait_for("the registrations", lambda: "replaced" not in str(world.node.json(path)))
        wait_for_value("the lookup", lambda: world.hosts("web"), ["image"])
        check("_service_maintenance:drained" in world.node.json(path), "the drain has ended")


def test_a_blocking_query_for_an_address_follows_the_proxy() -> None:
    with World() as world, concurrent.futures.ThreadPoolExecutor(1) as pool:
        path = f"/v1/catalog/node/{ADDRESS}"
        world.put("agent/check/register?node=n1", {"ID": "_raftkv_proxy", "Name": "proxy", "TTL": "1h"})
        same(world.node.json(path), None, "the host of a member")
        world.put("agent/check/deregister/_raftkv_proxy?node=n1")
        world.run("service register web")
        for change, is_found in (world.original_start, True), (world.original_end, False):
            index = world.node.request("GET", path).headers["X-Consul-Index"]
            waiting = pool.submit(world.node.json, f"{path}?index={index}&wait=10m")
            change()
            same(waiting.result() is not None, is_found)
            same(world.node.json(path) is not None, is_found)


def forgotten_waits_resume() -> None:
    if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
        print("skipped: cannot make a network namespace")
        return

    def waiting_ports() -> list[str]:
        """Those of the connections that have carried nothing for a second."""
        text = subprocess.check_output(["ss", "-tniOH", "state", "established", "dst", world.node.client],
                                       text=True)
        return re.findall(r"127.0.0.1:(\d+) .* lastsnd:\d{4}", text)

    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run("ip rule add pref 9 lookup local && ip rule delete pref 0", shell=True, check=True)
    with World() as world:
        world.put("kv/shop.json", {"a": "old"})
        world.run("app set shop --layer shop.json")
        session = json.loads(world.put("session/create"))["ID"]
        world.put(f"kv/job?acquire={session}")
        world.environment["PYTHONPATH"] = str(LIBRARY)
        world.start(RAFTKV, "lock", "--ttl", "1h", "job", "--", "touch", "locked")
        world.start(sys.executable, "-Bc", "import raftkv, signal; "
                    "raftkv.start('shop', ttl=600, apply=lambda it: open(it['a'], 'w').close()); "
                    "signal.pause()")
        wait_for("the waits", lambda: (world.folder / "old").exists() and len(waiting_ports()) == 2)
        for port in waiting_ports():
            for end in "sport", "dport":
                subprocess.run(f"ip rule add pref 1 ipproto tcp {end} {port} blackhole".split(), check=True)
        world.put(f"kv/job?release={session}")
        world.put("kv/shop.json", {"a": "new"})
        check(not (world.folder / "locked").exists(), "the connection still works")
        for file in "locked", "new":
            wait_for(f"the file {file}", (world.folder / file).exists, 90)


def test_waits_resume_after_a_firewall_forgets_their_connections() -> None:
    with concurrent.futures.ThreadPoolExecutor(1) as pool:  # a namespace belongs to a thread
        pool.submit(forgotten_waits_resume).result()


run_cases_together(cases_in(globals()))
