"""Starts and stops `raftkv proxy`."""
import contextlib
import subprocess
import tempfile

from .cluster import Cluster, Node
from .waiting import wait_for


class Proxy(Node):
    """Is used like a node. A `with` block waits until it listens, and fails unless it then exits cleanly."""

    def __init__(self, raftkv, directory, addresses, flags=()):
        super().__init__(raftkv, directory, flags=["--addr", ",".join(addresses), *flags])
        self.name, self.log_path = "the proxy", f"{directory}/proxy-{self.port}.log"
        self.environment["RAFTKV_CLIENT_ENV"] = "/dev/null"

    def command(self):
        return [self.program, "proxy", "--listen", self.client, *self.flags]

    def __enter__(self):
        self.start()
        wait_for("the proxy", lambda: self.check_alive() or self.request("GET", "/healthz").status == 200)
        return self

    def __exit__(self, failure, *_):
        if failure:
            print(self.log()[-4000:])
        self.stop()


@contextlib.contextmanager
def tls_cluster_with_proxy(raftkvd, raftkv):
    """Yields three nodes and a proxy, which uses TLS with `proxy.ca` and is told of only one node."""
    with tempfile.TemporaryDirectory() as folder:
        cert, key = f"{folder}/cert.pem", f"{folder}/key.pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256",
                        "-nodes", "-subj", "/CN=node", "-addext", "subjectAltName=IP:127.0.0.1",
                        "-out", cert, "-keyout", key], check=True, capture_output=True)
        flags = ["--busy-poll=off", "--client-tls=accept", "--peer-tls=off", f"--tls-cert={cert}",
                 f"--tls-key={key}"]
        with Cluster(raftkvd, 3, flags, folder) as cluster:
            cluster.wait_for_catalog()
            for node in cluster.nodes:
                wait_for("all addresses", lambda: len(node.json("/v1/status/node")["client_addresses"]) == 3)
            with Proxy(raftkv, folder, [cluster.nodes[0].client], ["--ca", cert]) as proxy:
                proxy.ca = cert
                wait_for("the proxy", proxy.is_ready)
                yield cluster, proxy
