"""Machines are network namespaces with a link to a router, which is the namespace of this process.

The router silently drops what it cannot deliver. Nothing uses ARP, because all namespaces share one small
table of neighbours, which many trials at once would fill."""
import itertools
import os
import subprocess
from pathlib import Path

from harness import machines
from harness.cluster import Cluster, Node
from harness.proxy import Proxy

ROUTER, ROUTER_MAC, MACHINE_MAC = "10.0.255.254", "02:00:00:00:00:01", "02:00:00:00:00:02"
MEMBERS = [f"10.0.0.{number}:8500" for number in (1, 2, 3)]
ADDRESSES = (f"10.0.{number // 250}.{number % 250 + 1}" for number in itertools.count())


def ip(*commands):
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


def router_start():
    ip("link set lo up", f"address add {ROUTER} dev lo", "route add blackhole 10.0.0.0/16")
    for name in "ip_forward", "conf/all/rp_filter":  # a machine without a route cannot send either
        Path("/proc/sys/net/ipv4", name).write_text("1")


class Machine(machines.Machine):
    """`label` is unique. `name` is the host name and the proxy's name, which a clone shares.
    The `kind` is plain, proxy, or local for a proxy that runs the checks."""

    def __init__(self, label, name, raftkv=None, kind="plain"):
        super().__init__(name)
        self.label, self.raftkv, self.kind = label, raftkv, kind
        self.has_proxy = kind != "plain"
        self.address, self.disk, self.proxy = next(ADDRESSES), Path(label).absolute(), None
        self.is_on, self.is_online = False, False
        self.disk.mkdir()

    def boot(self):
        super().boot()
        ip(f"link add {self.label} address {ROUTER_MAC} up type veth peer name eth0 address {MACHINE_MAC} "
           f"netns {self.path('net')}")
        self.is_on = True
        self.configure()
        if self.has_proxy:
            flags = ["--node", self.name, "--members-file", str(self.disk / "members")]
            flags += ["--local-checks"] * (self.kind == "local")
            self.proxy = Proxy(self.raftkv, self.disk, MEMBERS, flags)
            self.proxy.client, self.proxy.log_path = "127.0.0.1:8500", f"{self.label}.log"
            del self.proxy.environment["RK_LOOPBACK_ONLY"]  # as for the members
            with self.entered():
                self.proxy.__enter__()

    def configure(self):
        self.connect()
        with self.entered():
            ip("link set eth0 up", "address flush dev eth0",
               f"address add {self.address} dev eth0", f"route replace default via {ROUTER} dev eth0 onlink",
               f"neighbour replace {ROUTER} lladdr {ROUTER_MAC} dev eth0")

    def connect(self):
        ip(f"route add {self.address} dev {self.label}",
           f"neighbour replace {self.address} lladdr {MACHINE_MAC} dev {self.label}")
        self.is_online = True

    def disconnect(self):
        ip(f"route flush dev {self.label}")
        self.is_online = False

    def drop_connections(self):
        """The router discards the packets of the open connections to members, like a restarted firewall."""
        with self.entered():
            sockets = subprocess.check_output("ss -Htn dst 10.0.0.0/16:8500".split(), text=True)
        ends = {tuple(line.split()[3].split(":")) for line in sockets.splitlines()}
        ip(*(f"rule add from {address} ipproto tcp sport {port} blackhole" for address, port in ends))

    def halt(self):
        """The link goes first, so that no peer sees a connection close."""
        ip(f"link delete {self.label}")
        self.is_on, self.is_online, self.namespaces = False, False, {}
        if self.proxy:
            self.proxy.check_alive()
            self.proxy.kill()

    def environment(self, is_direct=False):
        addresses = self.proxy.client if self.has_proxy and not is_direct else ",".join(MEMBERS)
        return ({"PATH": os.environ["PATH"], "RAFTKV_ADDR": addresses, "RAFTKV_CLIENT_ENV": "/dev/null"}
                | {name: value for name, value in os.environ.items() if name.endswith("SAN_OPTIONS")}
                | ({"RAFTKV_PROXY_NODE": self.name} if self.has_proxy else {}))


class Member(Node):
    def __init__(self, program, directory, number):
        self.machine = Machine(f"n{number}", f"n{number}")
        self.machine.boot()
        flags = ["--busy-poll=off", "--http-threads=1", "--election-timeout=2s", "--heartbeat-interval=200ms",
                 f"--dns-listen={self.machine.address}:8600", "--check-targets=10.0.0.0/16"]
        super().__init__(program, directory, number, flags, self.machine.address, (8500, 8300))
        del self.environment["RK_LOOPBACK_ONLY"]  # the router reaches nothing else

    def start(self):
        with self.machine.entered():
            return super().start()


class Members(Cluster):
    def make_node(self, number):
        return Member(self.program, self.directory, number)
