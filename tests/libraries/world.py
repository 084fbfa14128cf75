"""The fixture of the libraries' tests: a cluster, and programs that each follow an app of their own."""
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import Any

from harness.cases import check, same
from harness.cluster import Cluster
from harness.processes import free_port
from harness.waiting import DEADLINE_FACTOR, wait_for, wait_for_value
from relay import Relay

HERE = Path(__file__).resolve().parent
CLIENTS = HERE.parents[1] / "clients"


def run(*words: str | Path, **options: Any) -> str:
    done = subprocess.run(words, capture_output=True, text=True, timeout=600, **options)
    check(done.returncode == 0, f"{words}: {done.stdout}{done.stderr}")
    return str(done.stdout.strip())


def need(program: str) -> None:
    check(shutil.which(program), f"{program} is not installed: run scripts/bootstrap.sh libraries")


class World:
    def __init__(self) -> None:
        self.cleanup = contextlib.ExitStack()
        self.token = ""

    def start(self, *flags: str, count: int = 1) -> None:
        self.cluster = self.cleanup.enter_context(Cluster("raftkvd", count, ["--busy-poll=off", *flags]))
        self.node = self.cluster.nodes[0]
        self.address = ",".join(node.client for node in self.cluster.nodes)
        if "--acl" in flags:
            self.token = self.cli("acl", "bootstrap", "--insecure-peers")

    def cli(self, *words: str) -> str:
        return run("raftkv", *words, "--addr", self.address, "--token", self.token)

    def api(self, method: str, path: str, body: object = None) -> Any:
        def attempt() -> Any:
            response = self.cluster.awake()[0].request(method, "/v1/" + path, body, token=self.token)
            return 0 < response.status < 500 and response
        response = wait_for(path, attempt)
        same(response.status, 200, f"{path}: {response.body}")
        return json.loads(response.body or "null")


class Program:
    """Its app and its working directory are called `name`. The setting `v` names a version."""

    def __init__(self, world: World, name: str) -> None:
        self.world, self.name, self.port = world, name, free_port()
        self.directory = Path(name)
        self.directory.mkdir()
        self.environment = {"RAFTKV_ADDR": world.address, "PYTHONPATH": f"{CLIENTS}/python:{HERE}"}
        self.define()

    def define(self, value: str = "a") -> None:
        self.world.api("PUT", f"kv/{self.name}.json", {"v": value})
        self.world.api("PUT", f"apps/definition/{self.name}", {"Layers": [{"Name": f"{self.name}.json"}]})
        self.world.api("GET", f"app/{self.name}")

    def put(self, value: str, **others: object) -> None:
        self.world.api("PUT", f"kv/{self.name}.json", dict(others, v=value))
        self.world.api("GET", f"app/{self.name}")  # waits for the merge

    def set_policy(self) -> None:
        self.world.cli("app", "set", self.name, "--steps", "1,100%", "--bake", "1h")

    def use_relay(self) -> None:
        self.relay = Relay(self.world.address)
        self.environment["RAFTKV_ADDR"] = self.relay.address

    def spawn(self, *words: str | Path) -> None:
        with open(self.directory / "events", "w") as events, open(self.directory / "log", "a") as log:
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", *words], cwd=self.directory, start_new_session=True,
                env=os.environ | self.environment, bufsize=0,
                stdin=subprocess.PIPE, stdout=events, stderr=log)
        self.world.cleanup.callback(kill_group, self.process)

    def text(self, name: str) -> str:
        path = self.directory / name
        return path.read_text(errors="replace") if path.exists() else ""

    def status(self) -> Any:
        return self.world.api("GET", f"apps/status/{self.name}")

    def state(self) -> str:
        forms = "{Health} {Applied}", "{Health} {Applied}, {Reason} {Rejected}"
        return "; ".join(forms[bool(it["Reason"])].format(**it) for it in self.status()["Instances"])

    def rollout(self) -> str:
        return str(self.status()["Rollout"]["State"])

    def expect(self, probe: Callable[[], object], wanted: object = True, seconds: int = 20) -> None:
        wait_for_value(f"{probe.__name__} of {self.name}", probe, wanted, seconds)

    def expect_log(self, part: str) -> None:
        wait_for(f"{part!r} in the log of {self.name}", lambda: part in self.text("log"), 20)

    def expect_exit(self, status: int) -> None:
        same(self.process.wait(30 * DEADLINE_FACTOR), status, f"the exit status of {self.name}")


def kill_group(process: subprocess.Popen[bytes]) -> None:
    if process.poll() is None:
        os.killpg(process.pid, signal.SIGKILL)
        process.wait()


def is_alive(pid: int) -> bool:
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0] != "Z"
    except OSError:
        return False


def reporter_of(pid: int) -> int:
    """Finds the Python library's reporting process at the other end of a worker's socket."""
    sockets = {it.readlink().name[8:-1] for it in Path(f"/proc/{pid}/fd").iterdir() if it.is_socket()}
    for line in run("ss", "-xpH").splitlines():
        if (match := re.search(r"@raftkv-\w+ +\d+ +\* +(\d+) .*pid=(\d+)", line)) and match[1] in sockets:
            return int(match[2])
    raise AssertionError(f"process {pid} has no reporting process")


def run_alone(case: Callable[[World], None]) -> None:
    world = World()
    with tempfile.TemporaryDirectory() as directory, world.cleanup:
        os.chdir(directory)
        try:
            case(world)
            for log in Path().glob("*/log"):
                check(not re.search(b"Sanitizer|DATA RACE|Exception in thread", log.read_bytes()), log)
        except Exception:
            for log in Path().glob("*/log"):
                print(f"--- {case.__name__}: {log}\n{log.read_text(errors='replace')[-2500:]}", flush=True)
            raise
