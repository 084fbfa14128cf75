"""A TCP load balancer in front of a node, which can delay, throttle and lose all requests except probes."""
import contextlib
import re
import socket
import threading

from harness.cluster import Cluster
from harness.proxy import Proxy
from harness.waiting import wait_for


class Balancer:
    def __init__(self):
        self.listener = socket.create_server(("127.0.0.1", 0), backlog=256)
        self.address = f"127.0.0.1:{self.listener.getsockname()[1]}"
        self.delayed, self.release = None, threading.Event()  # requests with these bytes wait for the event
        self.held = set()  # the proxy's ports of those requests, until the node responds
        self.bytes_per_second = None
        self.targets, self.clients, self.forgotten = [], [], set()
        self.lost_count = self.probes_count = 0

    def forget_connections(self):
        self.forgotten = set(self.clients)

    def serve(self, node):
        with contextlib.suppress(OSError):
            while True:
                client, (_, port) = self.listener.accept()
                server = socket.create_connection((node.host, node.port))
                self.clients.append(client)
                for ends in (client, server, port, True), (server, client, port, False):
                    threading.Thread(target=self.copy, args=ends, daemon=True).start()

    def copy(self, source, sink, port, is_request):
        sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with contextlib.suppress(OSError):
            while data := source.recv(10000):
                if not is_request:
                    self.held.discard(port)
                elif b"/v1/status/node" in data:
                    self.probes_count += 1
                elif not self.admit(source, port, data):
                    continue
                sink.sendall(data)
                if self.bytes_per_second:
                    threading.Event().wait(len(data) / self.bytes_per_second)
        if not is_request:
            self.held.discard(port)
        with contextlib.suppress(OSError):
            sink.shutdown(socket.SHUT_WR)

    def admit(self, client, port, data):
        if client in self.forgotten:
            self.lost_count += 1
            return False
        self.targets += re.findall(rb"^[A-Z]+ (\S+) HTTP", data)
        if self.delayed and self.delayed in data:
            self.held.add(port)
            self.release.wait(120)
        return True


@contextlib.contextmanager
def balanced(raftkvd, raftkv, advertised=None):
    """Yields a node, a balancer, and a proxy that reaches the node only through it."""
    balancer = Balancer()
    flags = ["--busy-poll=off", f"--client-advertise={advertised or balancer.address}"]
    with balancer.listener, Cluster(raftkvd, 1, flags) as cluster:
        threading.Thread(target=balancer.serve, args=cluster.nodes, daemon=True).start()
        with Proxy(raftkv, cluster.directory, [balancer.address]) as proxy:
            wait_for("the probe", lambda: "using http" in proxy.log())
            yield cluster.nodes[0], balancer, proxy
