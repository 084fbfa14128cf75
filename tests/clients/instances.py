"""What the tests of discovery share: web servers to register, and ways to look for them."""
import http.server
import socketserver
import subprocess
import threading

from harness.waiting import wait_for_value


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200 if self.path in ("/", self.server.healthy_path) else 503)
        self.send_header("Content-Length", str(len(self.server.name)))
        self.end_headers()
        self.wfile.write(self.server.name.encode())

    def log_message(self, *_):
        pass


class WebServer(socketserver.ThreadingTCPServer):
    """Answers with its name, for the length of a `with` block: 200 at / and at `healthy_path`, else 503.

    / works while it is unhealthy, so that a proxy can learn of that from the cluster only."""
    daemon_threads = True
    allow_reuse_address = True

    def __init__(self, name, address="127.0.0.1", port=0):
        super().__init__((address, port), Handler)
        self.name, self.healthy_path = name, "/health"
        self.address, self.port = self.server_address
        self.url = f"http://{self.address}:{self.port}"
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def register(self, cluster, service, check):
        cluster.put("agent/service/register", {"Name": service, "ID": self.name, "Address": self.address,
                                               "Port": self.port, "Check": check})


def becomes(look, wanted):
    wait_for_value("a change", look, wanted, 120)


def lookup(tool, port, *words):
    """What dig or kdig prints."""
    return subprocess.run([tool, "@127.0.0.1", "-p", str(port), *words], capture_output=True, text=True,
                          timeout=30, check=False).stdout


def records(tool, port, *words):
    return sorted(filter(None, lookup(tool, port, "+short", *words).splitlines()))
