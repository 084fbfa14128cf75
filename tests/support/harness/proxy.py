"""Starts and stops `raftkv proxy`."""
from .cluster import Node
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
