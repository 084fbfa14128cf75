"""Runs a scenario with a real program against three RaftKV nodes, in a network namespace of its own."""
import contextlib
import http.client
import http.server
import os
import re
import shutil
import socketserver
import subprocess
import sys
import tempfile
import threading
import time
import uuid
from collections.abc import Callable

from harness.cases import run_cases, same
from harness.cluster import Cluster, Node
from harness.processes import HOST
from harness.waiting import poll, wait_for_value
from programs import call, enter_network_namespace, environment, kill, program, start

READ_CATALOG = 'service_prefix "" { policy = "read" }\nnode_prefix "" { policy = "read" }\n'
unmet: list[str] = []  # the failed expectations of the current scenario
cleanup = contextlib.ExitStack()


def launch(name, command, **options):
    """Starts a process that is killed at the end of the scenario."""
    process = start(f"{name}.log", command, start_new_session=True, **options)
    cleanup.callback(kill, process)
    return process


def run(*command, **variables):
    return subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300,
                          env=environment(**variables))


def expect(what, probe, wanted=True, within=0, note=""):
    """`probe` is a value, or a function that is polled for up to `within` seconds."""
    began = time.monotonic()
    got = poll(probe, wanted, within) if callable(probe) else probe
    if got == wanted:
        print(f"ok    {what} ({time.monotonic() - began:.1f} s)", flush=True)
    else:
        unmet.append(what)
        print(f"FAIL  {what}: got {got!r:.600}, wanted {wanted!r:.200} {note!s:.600}", flush=True)


class Relay(socketserver.ThreadingTCPServer):
    """Forwards HTTP requests to the port `target()` from the address `source`, so that each program on this
    machine appears to run on a host of its own. `requests` lists (method, path, status, warning)."""
    allow_reuse_address = daemon_threads = True

    def __init__(self, port, target, source):
        super().__init__((HOST, port), RelayHandler)
        self.target, self.source, self.requests = target, source, []
        subprocess.run(["ip", "address", "replace", f"{source}/32", "dev", "lo"], check=True)
        threading.Thread(target=self.serve_forever, daemon=True).start()
        cleanup.callback(self.server_close)
        cleanup.callback(self.shutdown)

    def handle_error(self, *_):
        """A killed node or program breaks connections, which the other side must see."""

    def warnings(self):
        return {(path, warning) for _, path, status, warning in self.requests
                if warning and "ReadableSecrets" not in warning and status != 404}


class RelayHandler(http.server.BaseHTTPRequestHandler):
    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        relay = self.server
        connection = http.client.HTTPConnection(HOST, relay.target(), source_address=(relay.source, 0))
        with contextlib.closing(connection):
            connection.request(self.command, self.path, body, dict(self.headers))
            response = connection.getresponse()
            content = response.read()
        request = self.command, self.path, response.status, response.getheader("X-Raftkv-Warning")
        relay.requests.append(request)
        with open("requests.log", "a") as log:
            print(time.strftime("%T"), relay.source, request, body[:2000], content[:2000], file=log)
        self.send_response_only(response.status)
        for name, value in response.getheaders():
            if name.lower() not in ("content-length", "transfer-encoding", "connection"):
                self.send_header(name, value)
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_PUT = do_POST = do_DELETE = forward


class ScenarioCluster(Cluster):
    """Node i serves HTTP on port 8500 + i and DNS on port 8600 + i."""

    def __init__(self, has_acls, *flags):
        self.has_acls, self.admin, self.dns_token = has_acls, "", str(uuid.uuid4())
        acl = ["--acl", "on", "--dns-token", self.dns_token] if has_acls else []
        super().__init__(program("raftkvd"), 3, ["--busy-poll", "off", *acl, *flags], os.getcwd())
        cleanup.enter_context(self)
        if has_acls:
            self.admin = self.raftkv("acl", "bootstrap", "--insecure-peers").stdout.strip()
            self.token("dns", READ_CATALOG, SecretID=self.dns_token)
        self.wait_for_catalog(token=self.admin)

    def make_node(self, i):
        flags = ["--dns-listen", f"{HOST}:860{i}", "--audit-log", f"audit{i}.log", *self.flags]
        node = Node(self.program, self.directory, i, flags, ports=(8500 + i, 8300 + i))
        node.environment = environment()
        return node

    def node(self, i):
        return self.nodes[i - 1]

    def port(self):
        """The HTTP port of a running node."""
        return self.running()[0].port

    def client_variables(self, token):
        """The environment that points Consul's Go client at n1."""
        return {"CONSUL_HTTP_ADDR": self.node(1).client, "CONSUL_HTTP_TOKEN": token}

    def raftkv(self, *arguments, **variables):
        return run(program("raftkv"), *arguments, RAFTKV_ADDR=f"{HOST}:{self.port()}",
                   RAFTKV_TOKEN=self.admin, **variables)

    def api(self, method, path, body=None, token=None):
        token = self.admin if token is None else token
        return call(self.port(), method, f"/v1/{path}", body, {"X-Consul-Token": token} if token else {})

    def get(self, path):
        return self.api("GET", path)[1]

    def put(self, path, body=None):
        wait_for_value(f"PUT {path}", lambda: self.api("PUT", path, body)[0], 200)

    def make_leader(self, i):
        def transfer():
            if self.wait_for_leader().number != i:
                self.api("POST", f"operator/raft/transfer-leader?id=n{i}")
            return self.wait_for_leader().number
        wait_for_value(f"n{i} to lead", transfer, i)

    def kill_leader(self, i):
        self.make_leader(i)
        self.node(i).kill()

    def token(self, name, rules, **fields):
        """Creates a policy and a token that has it. Returns the secret, which is empty without ACLs."""
        if not self.has_acls:
            return ""
        self.put("acl/policy", {"Name": name, "Rules": rules})
        return self.api("PUT", "acl/token", {"Policies": [{"Name": name}], **fields})[1]["SecretID"]

    def register(self, service, server, **fields):
        """Registers a WebServer with an HTTP check. The instance ID is the server's port."""
        check = {"HTTP": f"{server.url}/health", "Interval": "1s"}
        self.put("agent/service/register",
                 {"Name": service, "ID": str(server.port), "Port": server.port, "Check": check, **fields})

    def srv_ports(self, service):
        records = run("dig", "+short", "+tries=1", f"@{HOST}", "-p", str(self.port() + 100),
                      f"{service}.service.consul", "SRV").stdout
        return sorted(int(port) for port in re.findall(r"^\d+ \d+ (\d+) ", records, re.M))


def as_case(name: str, scenario: Callable[[], None]) -> Callable[[], None]:
    def case() -> None:
        directory = tempfile.mkdtemp(prefix=f"raftkv-{name}-")
        os.chmod(directory, 0o755)
        os.chdir(directory)
        print("==", case.__name__, directory, flush=True)
        unmet.clear()
        try:
            with cleanup:
                scenario()
        finally:
            if not os.environ.get("RK_KEEP"):
                shutil.rmtree(directory, ignore_errors=True)
            same(unmet, [], "failed expectations")  # even if the rest of the scenario was skipped
    case.__name__ = f"{os.path.basename(sys.argv[0])} {name}"
    return case


def main(scenarios):
    """Runs the scenarios that the arguments name, or all. RK_KEEP=1 keeps the logs."""
    enter_network_namespace()
    for name in "raftkvd", "raftkv":  # before the working directory changes
        os.environ[name.upper()] = program(name)
    run_cases([as_case(name, scenarios[name]) for name in sys.argv[1:] or scenarios])
