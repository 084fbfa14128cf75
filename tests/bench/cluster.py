"""What the measurements share: nodes on loopback, what they cost, and a load of writes."""
import re
import subprocess
import sys
import time
import urllib.request

from harness import cluster
from harness.processes import cpu_s


def ask(method, url, body=None, timeout_s=10):
    request = urllib.request.Request(url, data=body, method=method)
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with opener.open(request, timeout=timeout_s) as answer:
        return answer.headers, answer.read()


class Cluster(cluster.Cluster):
    """Nodes n1, n2, ...: those of the start are members, later ones join. `self.leader` is a place."""

    def __init__(self, build, count=3, flags=()):
        self.build = build
        super().__init__(f"{build}/raftkvd", count, ["--log-level", "error", *flags])

    def start(self):
        super().start()
        self.cleanup.callback(lambda: sys.stderr.writelines(node.log() for node in self.nodes))
        self.leader = self.find_leader()

    def join(self):
        """Starts one more node, and returns the running `raftkv member add`."""
        node = self.make_node(len(self.nodes) + 1)
        node.flags += ["--join", self.nodes[self.leader].peer]
        self.nodes.append(node.start())
        return subprocess.Popen([f"{self.build}/raftkv", "member", "add", node.name, node.peer,
                                 "--addr", self.url(self.leader)], stdout=subprocess.DEVNULL)

    def address(self, place):
        return self.nodes[place].host, self.nodes[place].port

    def url(self, place):
        return "http://" + self.nodes[place].client

    def find_leader(self):
        return self.nodes.index(self.wait_for_leader())

    def load(self, seconds, places=None):
        """64 closed-loop writers: acknowledged a second, and microseconds of all servers for each."""
        urls = ",".join(self.url(each) for each in (places or [self.leader]))
        before = cpu_s(self.nodes)
        out = subprocess.run(
            [f"{self.build}/tests/integration/kvload", "write", "--nodes", urls, "--seconds",
             str(seconds), "--clients", "64", "--prefix", f"load-{time.monotonic_ns()}", "--out",
             f"{self.directory}/out"], check=True, capture_output=True, text=True).stdout
        count = int(re.search(r"acknowledged=(\d+)", out)[1])
        return count / seconds, (cpu_s(self.nodes) - before) / count * 1e6
