"""A cluster with the app shop/prod and copies of its service. Each change of the settings has a new release
name, so the file `starts`, which the programs write, shows which copies have run it."""
import contextlib
import itertools
import json
import os
import re
import signal
import subprocess
import time
from pathlib import Path

from harness.build import RAFTKVD, TEST_FLAGS
from harness.cases import check, same
from harness.client import try_request
from harness.cluster import Cluster
from harness.processes import HOST, free_port
from harness.waiting import DEADLINE_FACTOR, wait_for, wait_for_value

APP, SERVICE, KEY = "shop/prod", "shop-prod", "config/shop.json"
BUILD = Path(os.environ["RK_BUILD"])
NEVER = "1h"  # a bake time or timeout that does not end during a test
DEADLINE_S = 20


def wait(what, condition):
    return wait_for(what, condition, DEADLINE_S, every_s=0.1)


def wrapped_program(port):
    return [BUILD / "raftkv", "app", "run", APP, "--port", str(port), "--check", "http:/", "--interval", "1s",
            "--kill-timeout", "1s", "--", BUILD / "tests/integration/apps/sample_service", str(port)]


class Fleet:
    def __init__(self, cluster, command):
        self.cluster, self.command = cluster, command
        self.copies, self.numbers = {}, itertools.count(1)
        self.stable = None  # the release that all copies last ran

    # -- processes --

    def start_copy(self):
        port = free_port()
        nodes = self.cluster.nodes
        addresses = ",".join(nodes[(len(self.copies) + i) % len(nodes)].client for i in range(len(nodes)))
        with open(f"copy-{port}.log", "wb") as log:
            self.copies[port] = subprocess.Popen(
                ["setpriv", "--pdeathsig", "TERM", *self.command(port)], stdin=subprocess.DEVNULL,
                stdout=log, stderr=log, env=dict(os.environ, RAFTKV_ADDR=addresses), start_new_session=True)
        return port

    def stop_copies(self, ports):
        for port in ports:
            same(self.copies[port].poll(), None, f"the exit status of copy {port}")
            self.copies[port].terminate()
        for port in ports:
            self.copies[port].wait(DEADLINE_S * DEADLINE_FACTOR)
            del self.copies[port]
            log = Path(f"copy-{port}.log").read_text()
            check(not re.search("Sanitizer|runtime error:|assertion failed", log), log)

    def kill_leader(self):
        old = self.cluster.wait_for_leader()
        old.kill()
        self.cluster.wait_for_leader()
        old.start()
        self.cluster.wait_until_ready()

    @contextlib.contextmanager
    def holding(self, release):
        """Programs that start with the release do not finish starting."""
        hold = Path(f"hold-{release}")
        hold.touch()
        yield
        hold.unlink()

    # -- changes --

    def cli(self, *words, status=0):
        addresses = ",".join(node.client for node in self.cluster.nodes)
        done = subprocess.run([BUILD / "raftkv", *words], env=dict(os.environ, RAFTKV_ADDR=addresses),
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, timeout=3 * DEADLINE_S * DEADLINE_FACTOR)
        same(done.returncode, status, f"raftkv {' '.join(words)}\n{done.stdout}exit status")
        return done.stdout

    def put(self, path, body):
        """Retries after an unknown outcome, which an election can cause."""
        def send():
            response = self.cluster.nodes[0].request("PUT", path, body)
            return response if 0 < response.status < 500 else None
        response = wait(f"a response from {path}", send)
        same(response.status, 200, f"{path}: {response.body}")

    def set_policy(self, steps="1,25%,100%", bake="1s", ready_timeout=NEVER):
        policy = {"Steps": steps.split(","), "Bake": bake, "ReadyTimeout": ready_timeout}
        self.put(f"/v1/apps/definition/{APP}", {"Layers": [{"Name": KEY}], "Policy": policy})

    def edit(self, **settings):
        """Writes new settings to the directory `config`, and returns their release."""
        release = f"r{next(self.numbers)}"
        Path(KEY).parent.mkdir(exist_ok=True)
        Path(KEY).write_text(json.dumps({"release": release} | settings))
        return release

    def push(self):
        self.put(f"/v1/kv/{KEY}", Path(KEY).read_text())

    def change(self, **settings):
        release = self.edit(**settings)
        self.push()
        return release

    # -- observations --

    def get(self, path):
        def send():
            response = self.cluster.nodes[0].request("GET", path)
            return response.status == 200 and response.body
        return json.loads(wait(f"a response from {path}", send))

    def status(self):
        return self.get(f"/v1/apps/status/{APP}")

    def rollout(self):
        return self.status()["Rollout"]

    def discover(self):
        """The checks of each healthy instance, by port."""
        rows = self.get(f"/v1/health/service/{SERVICE}?passing")
        return {row["Service"]["Port"]: row["Checks"] for row in rows}

    def call(self, port, path="/"):
        """The release that a copy responds with, or None if the request fails."""
        response = try_request(f"{HOST}:{port}", "GET", path, timeout=5 * DEADLINE_FACTOR)
        return response.body.decode() if response.status == 200 else None

    def starts(self):
        lines = Path("starts").read_text().split("\n")[:-1]
        return [(int(port), release) for port, release in map(str.split, lines)]

    def reached(self, release):
        return {port for port, started in self.starts() if started == release}

    def wait_for_canary(self, release):
        ports = wait(f"a copy to start with {release}", lambda: self.reached(release))
        same(len(ports), 1, f"the number of copies that have run {release}")
        return ports.pop()

    def wait_for_rollout(self, **fields):
        def probe():
            rollout = self.rollout()
            return {name: rollout[name] for name in fields}
        wait_for_value("the rollout", probe, fields, 2 * DEADLINE_S)

    def wait_until_all_run(self, release):
        """Every copy reports the stable version, is in discovery, and responds with the release."""
        def is_settled():
            status = self.status()
            return (all(row["Applied"] == row["Target"] == status["Version"] for row in status["Instances"])
                    and self.discover().keys() == self.copies.keys()
                    and all(self.call(port) == release for port in self.copies))
        wait(f"all copies to be healthy with {release}", is_settled)
        same(self.get(f"/v1/app/{APP}")["release"], release, "the stable release")
        self.stable = release

    def print_state(self):
        status = self.cluster.nodes[0].json(f"/v1/apps/status/{APP}?stale") or {}
        print(*status.pop("Instances", []), status, f"last starts: {self.starts()[-25:]}", sep="\n")
        for log in sorted(Path().glob("copy-*.log"), key=os.path.getmtime)[-3:]:
            print(f"--- the end of {log}", *log.read_text().splitlines()[-12:], sep="\n")


def run_scenarios(scenarios, copies, nodes=3, command=wrapped_program):
    """Runs the scenarios on one fleet until one fails."""
    Path("starts").touch()
    with Cluster(RAFTKVD, nodes, TEST_FLAGS, os.getcwd()) as cluster:
        fleet = Fleet(cluster, command)
        try:
            cluster.wait_for_catalog()
            first = fleet.change()
            fleet.set_policy()
            for _ in range(copies):
                fleet.start_copy()
            fleet.wait_until_all_run(first)
            for scenario in scenarios:
                began = time.monotonic()
                scenario(fleet)
                print(f"PASS: {scenario.__name__} ({time.monotonic() - began:.1f} s)", flush=True)
            fleet.stop_copies(list(fleet.copies))
        except Exception:
            fleet.print_state()
            raise
        finally:
            for process in fleet.copies.values():
                with contextlib.suppress(ProcessLookupError):
                    os.killpg(process.pid, signal.SIGKILL)
                process.wait()
