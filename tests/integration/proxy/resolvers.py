"""resolvers.py RAFTKVD RAFTKV -- the case of balancers_outlast_the_cluster.sh."""
import contextlib
import http.server
import subprocess
import sys
import threading
import time
from pathlib import Path

from harness.cases import same
from harness.client import try_request
from harness.cluster import Cluster
from harness.manual import code_block
from harness.processes import free_port
from harness.proxy import Proxy
from harness.waiting import pause, wait_for_value

RAFTKVD, RAFTKV = sys.argv[1:]
PAGE = "guides/service-discovery.md"
OUTAGE_S = 120

NGINX = """daemon off; master_process off; pid nginx.pid; events {{}}
http {{
    access_log off;
    client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp;
    uwsgi_temp_path tmp; scgi_temp_path tmp;
    server {{ listen 127.0.0.1:{port}; location / {{ {recipe} }} }}
}}
"""
HAPROXY = """global
    maxconn 100
defaults
    mode http
    timeout connect 20s
    timeout client 20s
    timeout server 20s
frontend front
    bind 127.0.0.1:{port}
    default_backend web
{recipe}
"""


class Backend(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"backend")

    def log_message(self, *_):
        pass


class Programs(contextlib.ExitStack):
    """Each method starts a program, and returns a function that says whether it reaches the backend."""

    def __init__(self, folder, dns_port, backend_port):
        super().__init__()
        self.folder, self.dns_port, self.backend_port = folder, dns_port, backend_port

    def recipe(self, name):
        text = code_block(PAGE, name)
        return text.replace("8600", str(self.dns_port)).replace(":8080", f":{self.backend_port}")

    def start(self, text, *command):
        path = Path(self.folder, f"{free_port()}.conf")
        path.write_text(text)
        process = self.enter_context(subprocess.Popen([word.format(path) for word in command]))
        self.callback(process.kill)

    def nginx(self):
        port = free_port()
        self.start(NGINX.format(port=port, recipe=self.recipe("nginx")),
                   "nginx", "-e", "stderr", "-p", self.folder, "-c", "{}")
        return lambda: reaches(f"127.0.0.1:{port}")

    def haproxy(self, resolvers=None):
        port, recipe = free_port(), self.recipe("haproxy")
        if resolvers:
            recipe = resolvers + recipe[recipe.index("backend web"):]
        self.start(HAPROXY.format(port=port, recipe=recipe), "haproxy", "-q", "-db", "-f", "{}")
        return lambda: reaches(f"127.0.0.1:{port}")

    def dnsmasq(self):
        port = free_port()
        self.start(self.recipe("dnsmasq"), "dnsmasq", "--keep-in-foreground", "--conf-file={}", "--no-resolv",
                   "--no-hosts", "--pid-file=", "--log-facility=-", "--bind-interfaces",
                   "--listen-address=127.0.0.1", f"--port={port}")

        def works():
            address = subprocess.run(["dig", "@127.0.0.1", "-p", str(port), "+short", "web.service.consul"],
                                     capture_output=True, text=True, check=False).stdout.strip()
            return address == "127.0.0.1" and reaches(f"{address}:{self.backend_port}")
        return works


def reaches(address):
    return try_request(address, "GET", "/").body == b"backend"


def failing(probes):
    return [name for name, works in probes.items() if not works()]


def main():
    backend = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Backend)
    threading.Thread(target=backend.serve_forever, daemon=True).start()
    cluster, dns_port = Cluster(RAFTKVD, 3, ["--busy-poll=off"]), free_port()
    on_members = code_block(PAGE, "haproxy-members")
    for node in cluster.nodes:
        address = f"127.0.0.1:{free_port()}"
        node.flags += ["--dns-listen", address]
        on_members = on_members.replace(f"10.0.0.{node.number}:8600", address)
    flags = ["--node=m", f"--dns-listen=127.0.0.1:{dns_port}", f"--members-file={cluster.directory}/members"]
    with cluster, Proxy(RAFTKV, cluster.directory, [cluster.nodes[0].client], flags) as proxy, \
            Programs(cluster.directory, dns_port, backend.server_port) as programs:
        body = {"Node": "b", "Address": "127.0.0.1",
                "Service": {"Service": "web", "Port": backend.server_port}}
        wait_for_value("the instance", lambda: proxy.request("PUT", "/v1/catalog/register", body).status, 200)
        probes = {"HAProxy": programs.haproxy(), "nginx": programs.nginx(), "dnsmasq": programs.dnsmasq(),
                  "HAProxy that asks the members": programs.haproxy(on_members)}
        wait_for_value("the programs", lambda: failing(probes), [])
        for node in cluster.nodes:
            node.kill()
        proxy.stop()
        proxy.__enter__()
        probes |= {"a new HAProxy": programs.haproxy(), "a new nginx": programs.nginx(),
                   "a new dnsmasq": programs.dnsmasq()}
        wait_for_value("the programs after the restart", lambda: failing(probes), [])
        began = time.monotonic()
        while (elapsed := time.monotonic() - began) < OUTAGE_S:
            same(failing(probes), [], f"the programs that fail after {elapsed:.0f} s")
            pause(1)


main()
