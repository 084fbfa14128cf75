"""The fixture for tests of `raftkv app run`: a node, an app and its wrappers."""
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

from harness.build import RAFTKVD
from harness.cases import check, same
from harness.cluster import Node
from harness.processes import free_port
from harness.waiting import wait_for, wait_for_value

PROGRAM = [sys.executable, "-BS", str(Path(__file__).resolve().with_name("running_program.py"))]


def text(name):
    return Path(name).read_text() if os.path.exists(name) else ""


def expect(probe, wanted):
    wait_for_value(probe.__name__, probe, wanted, 15)


def expect_events(wanted):
    wait_for_value("the events", lambda: ", ".join(text("events").splitlines()), wanted, 15)


def expect_text(name, part, count=1):
    wait_for(f"{part!r} in {name}", lambda: text(name).count(part) >= count, 15)


def cached():
    return json.loads(json.loads(text("cache") or "{}")["Version"]["Document"])["v"]


class Shop:
    """A node with the app shop/prod, in the working directory."""

    def __init__(self):
        self.node, self.port, self.token, self.processes = Node(RAFTKVD, os.getcwd()), free_port(), "", []
        os.environ["RAFTKV_ADDR"] = self.node.client

    def start_node(self):
        self.node.start()
        wait_for("the node", self.node.is_ready)

    def replace_node(self):
        self.node.kill()
        shutil.rmtree(self.node.data_dir)
        self.start_node()

    def api(self, method, path, body=None):
        response = self.node.request(method, "/v1/" + path, body, token=self.token)
        same(response.status, 200, f"{path}: {response.body}")
        return json.loads(response.body or "null")

    def define(self, **fields):
        self.api("PUT", "apps/definition/shop/prod", {"Layers": [{"Name": "shop.json"}]} | fields)
        self.api("GET", "app/shop/prod")

    def put(self, name, **settings):
        self.api("PUT", "kv/shop.json", {"v": name} | settings)
        self.node.request("GET", "/v1/app/shop/prod", token=self.token)  # waits for the merge

    def spawn(self, *words):
        with open("log", "a") as log:
            self.processes.append(subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *words], stderr=log))
        return self.processes[-1]

    def run(self, *flags, command=None):
        debounce = [] if "--debounce" in flags else ["--debounce", "10ms"]
        return self.spawn("raftkv", "app", "run", "shop/prod", "--port", str(self.port), *debounce, *flags,
                          "--", *(command or [*PROGRAM, str(self.port)]))

    def serve(self, *flags):
        wrapper = self.run(*flags)
        expect_events("start a")
        expect(self.state, "passing 1")
        return wrapper

    def status(self):
        return self.api("GET", "apps/status/shop/prod")

    def instance(self):
        return self.status()["Instances"][0]

    def state(self):
        it = self.instance()
        return ("{Health} {Applied}" + (", {Reason} {Rejected}" if it["Reason"] else "")).format(**it)

    def rollout(self):
        return self.status()["Rollout"]["State"]

    def checks(self, service="shop-prod"):
        return self.api("GET", f"health/checks/{service}")

    def deregister(self):
        self.api("PUT", "agent/service/deregister/{ID}?node={Node}".format(**self.instance()))

    def heartbeat(self):
        return [(it["Status"], it["Output"]) for it in self.checks() if it["Type"] == "ttl"][0]


def cli(*words, status=0, says=""):
    done = subprocess.run(["raftkv", *words], capture_output=True, text=True, timeout=120)
    check(done.returncode == status and says in done.stderr, done)
    return done.stdout.strip()


def stop(process):
    process.terminate()
    return process.wait(120)
