"""Other people's servers beside a cluster that answers DNS: all on loopback, all ended with their block."""
import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys

from cluster import Cluster, ask
from harness.cases import check
from harness.processes import free_port


def environment_prepare():
    """No proxy and no setting of the user's leads a program off loopback; SIGTERM unwinds the blocks."""
    for name in list(os.environ):
        if name.lower().endswith("_proxy") or name.startswith(("CONSUL_", "ETCD_", "RAFTKV_")):
            del os.environ[name]
    os.environ["RK_LOOPBACK_ONLY"] = "1"
    os.environ["PATH"] += ":/usr/sbin"
    signal.signal(signal.SIGTERM, signal.default_int_handler)


@contextlib.contextmanager
def running(command, **options):
    check(shutil.which(command[0]), f"{command[0]} is not installed: see scripts/bootstrap.sh")
    with subprocess.Popen(command, **{"stdout": sys.stderr, **options}) as process:
        try:
            yield process
        finally:
            process.kill()


def go_build(work: str, name: str) -> str:
    """Compiles NAME.go of this folder with the libraries in go.mod, and returns the path of the program."""
    program = os.path.abspath(f"{work}/{name}")
    subprocess.run(["go", "build", "-o", program, f"{name}.go"], check=True,
                   cwd=os.path.dirname(os.path.abspath(__file__)))
    return program


class Registry(Cluster):
    """Three nodes that take registrations and answer DNS, for the length of a `with` block."""

    def __init__(self, build):
        self.dns_ports = [free_port() for _ in range(3)]
        super().__init__(build)
        for node, port in zip(self.nodes, self.dns_ports):
            node.flags += ["--dns-listen", f"127.0.0.1:{port}"]
        # The cluster connects to registered ports to see whether their host is alive. This one refuses.
        self.idle_port = free_port()

    def start(self):
        super().start()
        self.wait_for_catalog()

    def get(self, path, place=None):
        return json.loads(ask("GET", f"{self.url(self.leader if place is None else place)}/v1/{path}")[1])

    def put(self, path, body=None):
        ask("PUT", f"{self.url(self.leader)}/v1/{path}", body and json.dumps(body).encode())

    def write_file(self, name, text):
        """The path of a new file that goes with the cluster."""
        with open(f"{self.directory}/{name}", "w") as file:
            file.write(text)
        return file.name
