"""The secured cluster and the simulated instances of fleet.py."""
import contextlib
import http.client
import json
import math
import os
import ssl
import subprocess
import uuid
from pathlib import Path
from typing import Any

from compare import create_certificates
from harness.cases import check
from harness.client import TIMEOUT_S, Response
from harness.cluster import Cluster, Node
from harness.processes import free_port
from programs import go_build, running

MANAGEMENT_TOKEN = str(uuid.uuid4())
INSTANCES_PER_PROCESS = 5000
UPDATE_INTERVAL_S = 5
STARTS_PER_INTERVAL = 2000


class SecuredNode(Node):
    context: ssl.SSLContext

    def request(self, method: str, path: str, body: str | None = None,
                timeout: float = TIMEOUT_S) -> Response:
        connection = http.client.HTTPSConnection(self.client, timeout=timeout, context=self.context)
        with contextlib.closing(connection):
            try:
                connection.request(method, path, body, {"X-Consul-Token": MANAGEMENT_TOKEN})
                response = connection.getresponse()
                return Response(response.status, response.read(), response.headers)
            except (OSError, http.client.HTTPException) as error:
                return Response(0, repr(error).encode(), {})


class SecuredCluster(Cluster):
    """Three nodes with TLS, ACLs and encryption at rest, and otherwise the default settings."""

    def __init__(self, build: Path) -> None:
        super().__init__(str(build / "raftkvd"))
        files = Path(self.directory)
        create_certificates(str(build), self.directory)
        subprocess.run([build / "raftkv", "encryption", "init", "keys"],
                       cwd=files, check=True, capture_output=True)
        (files / "token").touch(0o600)
        (files / "token").write_text(MANAGEMENT_TOKEN)
        for node in self.nodes:
            node.context = ssl.create_default_context(cafile=files / "ca.pem")

    def make_node(self, number: int) -> Node:
        files = self.directory
        return SecuredNode(self.program, files, number, [
            "--tls-cert", f"{files}/n{number}.pem", "--tls-key", f"{files}/n{number}-key.pem",
            "--tls-ca", f"{files}/ca.pem", "--client-tls", "require", "--peer-tls", "require",
            "--acl", "on", "--acl-initial-token-file", f"{files}/token",
            "--encryption-key-file", f"{files}/keys", "--log-level", "warn"])

    def call(self, method: str, path: str, body: object = None) -> Any:
        """Raises OSError if the cluster cannot serve the request at present."""
        response = self.running()[0].request(method, f"/v1/{path}", json.dumps(body) if body else None)
        if response.status != 200:
            raise OSError(f"{method} {path}: status {response.status}: {response.body!r}")
        return json.loads(response.body)


class Instances:
    """Processes of fleet_instances.go, which end with the cluster."""

    def __init__(self, cluster: SecuredCluster, size: int, tokens: list[str]) -> None:
        program = go_build(cluster.directory, "fleet_instances")
        # One thread and rare garbage collections leave most of the CPU time to the nodes.
        options = {"env": os.environ | {"GOMAXPROCS": "1", "GOGC": "300"}, "text": True,
                   "stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        self.processes = [cluster.cleanup.enter_context(running([program], **options))
                          for _ in range(math.ceil(size / INSTANCES_PER_PROCESS))]
        # Starting over a whole number of intervals spreads the TTL updates evenly.
        start_s = UPDATE_INTERVAL_S * math.ceil(size / STARTS_PER_INTERVAL)
        config = {"Nodes": [node.client for node in cluster.nodes], "Tokens": tokens,
                  "Port": free_port(), "Rate": size // start_s}
        for first, process in enumerate(self.processes):
            numbers = list(range(first, size, len(self.processes)))
            print(json.dumps(config | {"Numbers": numbers}), file=process.stdin, flush=True)

    def counter(self, name: str) -> list[Any]:
        """The value in each process."""
        for process in self.processes:
            check(process.poll() is None, "the simulated instances have exited")
            print("{}", file=process.stdin, flush=True)
        return [json.loads(process.stdout.readline())[name] for process in self.processes]
