"""Starts and stops raftkvd processes.

    with Cluster(raftkvd, count=3) as cluster:
        cluster.wait_for_leader().kill()
        assert cluster.wait_for_leader().request("PUT", "/v1/kv/key", "value").status == 200
"""
import contextlib
import json
import os
import signal
import subprocess
import tempfile
import threading
from pathlib import Path

from .cases import Failure, check, setting
from .client import TIMEOUT_S, try_request
from .processes import HOST, UNPRIVILEGED, free_port
from .waiting import DEADLINE_FACTOR, wait_for


class Node:
    """One raftkvd, which runs without capabilities. `entry` and `wrapper` are prefixes of its command, and
    only the first has the test's capabilities. Changes to any attribute take effect at the next start."""

    def __init__(self, program, directory, number=1, flags=(), host=HOST, ports=None):
        self.program, self.number, self.name, self.host = program, number, f"n{number}", host
        self.port, self.peer_port = ports or (free_port(), free_port())
        self.client, self.peer = f"{host}:{self.port}", f"{host}:{self.peer_port}"
        self.data_dir, self.log_path = f"{directory}/d{number}", f"{directory}/{self.name}.log"
        self.entry, self.wrapper, self.flags = [], [], list(flags)
        self.environment = dict(os.environ, RK_LOOPBACK_ONLY="1")
        if host != HOST:
            self.environment["RAFTKV_INSECURE"] = "yes"  # the previous release refuses the flag
        self.process, self.is_paused, self.log_start = None, False, 0

    def __enter__(self):
        return self.start()

    def __exit__(self, *_):
        self.stop()

    def command(self):
        return [self.program, "--node-id", self.name, "--data-dir", self.data_dir,
                "--client-listen", self.client, "--peer-listen", self.peer, *self.flags]

    def start(self, **options):
        """Does not wait for the node. The options are those of Popen."""
        # The node must not outlive a killed test. Linux sends the signal when the starting thread exits.
        is_main = threading.current_thread() is threading.main_thread()
        guard = ["setpriv", "--pdeathsig", "KILL"] if is_main else []
        with open(self.log_path, "ab") as log:
            self.log_start, self.is_paused = log.tell(), False
            self.process = subprocess.Popen(
                [*guard, *self.entry, UNPRIVILEGED, *self.wrapper, *self.command()], env=self.environment,
                **{"stdout": log, "stderr": log} | options)
        return self

    @property
    def pid(self):
        return self.process.pid

    def has_exited(self):
        """Whether the process has exited without a call of kill(), terminate() or stop()."""
        return self.process is not None and self.process.poll() is not None

    def check_alive(self):
        if self.has_exited():
            raise Failure(f"{self.name} exited with status {self.process.returncode}: {self.log()[-4000:]}")

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None

    def terminate(self, seconds=15):
        """Sends SIGTERM, and returns the exit status."""
        self.process.terminate()
        try:
            status = self.process.wait(seconds * DEADLINE_FACTOR)
        except subprocess.TimeoutExpired:
            self.kill()
            raise Failure(f"{self.name} did not exit after SIGTERM") from None
        self.process = None
        return status

    def stop(self, seconds=15, statuses=(0,)):
        status = self.terminate(seconds)
        check(status in statuses, f"{self.name} exited with {status} after SIGTERM: {self.log()[-4000:]}")

    def pause(self):
        self.process.send_signal(signal.SIGSTOP)
        self.is_paused = True

    def resume(self):
        if self.process and self.is_paused:
            self.process.send_signal(signal.SIGCONT)
        self.is_paused = False

    def log(self):
        """The output since the last start."""
        return Path(self.log_path).read_bytes()[self.log_start:].decode(errors="replace")

    def request(self, method, path, body=None, **options):
        """The status is 0 if there is no response."""
        return try_request(self.client, method, path, body, **options)

    def json(self, path, **options):
        """The decoded response to a GET request, or None if the request fails."""
        response = self.request("GET", path, **options)
        return json.loads(response.body) if response.status == 200 else None

    def is_ready(self, timeout=TIMEOUT_S):
        return self.request("GET", "/readyz", timeout=timeout).status == 200

    def is_leader(self):
        status = self.json("/v1/status/node")
        return bool(status) and status["role"] == "leader" and status["ready"]


class Cluster:
    """Nodes n1, n2, ... in `directory`, by default a temporary one. A `with` block starts the nodes and waits
    until they are ready. At its end, it fails if a node has exited by itself, and kills the others."""

    def __init__(self, program, count=3, flags=(), directory=None):
        self.program, self.flags, self.cleanup = program, list(flags), contextlib.ExitStack()
        self.directory = directory or self.cleanup.enter_context(
            tempfile.TemporaryDirectory("-raftkv", delete=not setting("RK_KEEP", "")))
        self.nodes = [self.make_node(number) for number in range(1, count + 1)]
        self.initial = ",".join(f"{node.name}={node.peer}" for node in self.nodes)
        for node in self.nodes:
            node.flags += ["--initial-cluster", self.initial]

    def make_node(self, number):
        """Subclasses override this method to give each node its own settings."""
        return Node(self.program, self.directory, number, self.flags)

    def __enter__(self):
        with contextlib.ExitStack() as on_failure:
            on_failure.callback(self.close)
            self.start()
            on_failure.pop_all()
        return self

    def __exit__(self, _kind, error, _traceback):
        with contextlib.closing(self):
            if isinstance(error, Exception):
                for node in self.running():
                    error.add_note(f"--- the end of {node.name}.log\n{node.log()[-1500:]}")
            self.check_alive()

    def start(self, seconds=90):
        for node in self.nodes:
            node.start()
        self.wait_until_ready(seconds)

    def close(self):
        for node in self.running():  # all at once, so that none reacts to the loss of another
            node.process.kill()
        for node in self.nodes:
            node.kill()
        self.cleanup.close()

    def running(self):
        return [node for node in self.nodes if node.process]

    def awake(self):
        return [node for node in self.running() if not node.is_paused]

    def check_alive(self):
        for node in self.nodes:
            node.check_alive()

    def wait_until_ready(self, seconds=90):
        for node in self.awake():
            wait_for(f"{node.name} to be ready", lambda: self.check_alive() or node.is_ready(), seconds)

    def wait_for_leader(self, seconds=30):
        return wait_for("a leader", lambda: next(filter(Node.is_leader, self.awake()), None), seconds)

    def wait_for_catalog(self, **options):
        """Waits until each node lists all members as passing, after which the cluster is idle."""
        def is_complete(node):
            members = node.json("/v1/health/service/consul?passing&stale", **options)
            return len(members or []) == len(self.nodes)
        wait_for("the members in the catalog", lambda: all(map(is_complete, self.nodes)), 90)
