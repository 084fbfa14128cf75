"""Nodes with a configuration file, certificates and clients, for the TLS tests.

Started by tls_run of tests/integration/lib.sh, in a directory of its own.
"""
import hashlib
import http.client
import json
import os
import socket
import ssl
import subprocess
import sys
from pathlib import Path

from harness import cluster
from harness.cases import run_cases
from harness.processes import HOST, free_port
from harness.waiting import DEADLINE_FACTOR, wait_for

RAFTKVD, RAFTKV = sys.argv[1:3]
PATIENCE = 15 * DEADLINE_FACTOR
PORTS = {number: (free_port(), free_port()) for number in range(1, 5)}
FILES = {"tls_cert": "old/n1.pem", "tls_key": "old/n1-key.pem", "tls_ca": "old/ca.pem"}


def fingerprint(path):
    return hashlib.sha256(ssl.PEM_cert_to_DER_cert(Path(path).read_text())).hexdigest()


def says(text, part):
    assert part in text, f"{text!r:.600} does not say {part!r}"


def command(*words):
    done = subprocess.run(words, capture_output=True, timeout=PATIENCE)
    assert done.returncode == 0, done


def make_ca(name):
    os.mkdir(name)
    command(RAFTKV, "tls", "init", "--dir", name)
    command(RAFTKV, "tls", "cert", "--dir", name, *(f"n{i}={HOST}" for i in range(1, 5)))
    command(RAFTKV, "tls", "cert", "--dir", name, "--client", "alice")


def pair(name):
    return {"tls_cert": f"{name}.pem", "tls_key": f"{name}-key.pem"}


def context(cert=None, ca="old/ca.pem", version=ssl.TLSVersion.TLSv1_3):
    made = ssl.create_default_context(cafile=ca)
    made.maximum_version = version
    if cert:
        made.load_cert_chain(*pair(cert).values())
    return made


def client_hello():
    out = ssl.MemoryBIO()
    try:
        context().wrap_bio(ssl.MemoryBIO(), out, server_hostname=HOST).do_handshake()
    except ssl.SSLWantReadError:
        return out.read()


def connect(port, tls=None, first=b"", source=HOST, session=None):
    link = socket.create_connection((HOST, port), PATIENCE, (source, 0) if source != HOST else None)
    link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    link.sendall(first)
    return tls.wrap_socket(link, server_hostname=HOST, session=session) if tls else link


def send(link, target, method="GET", body=b"", fields=""):
    head = f"{method} {target} HTTP/1.1\r\nHost: {HOST}\r\n{fields}Content-Length: {len(body)}\r\n\r\n"
    link.sendall(head.encode() + body)


def head_of(link):
    response = http.client.HTTPResponse(link)
    response.begin()
    return response


def answer(link):
    response = head_of(link)
    return response.status, response.read()


def ask(link, *request, **more):
    send(link, *request, **more)
    return answer(link)


def is_closed(link):
    try:
        while link.recv(65536):
            pass
    except ConnectionError:
        pass
    return True


class Node(cluster.Node):
    def __init__(self, number=1, **settings):
        super().__init__(RAFTKVD, ".", number, ports=PORTS[number])
        self.settings = {"node_id": self.name, "client_listen": self.client, "peer_listen": self.peer,
                         "http_threads": 2, "log_store": "memory", "data_dir": f"d{number}"}
        self.words = [RAFTKVD, "--config", f"{self.name}.conf"]
        self.configure(**settings)

    def configure(self, **settings):
        self.settings.update(settings)
        lines = (f"{key.replace('_', '-')} = {value}\n" for key, value in self.settings.items())
        Path(f"{self.name}.conf").write_text("".join(lines))

    def command(self):
        return self.words

    def start(self, stdin=None):
        super().start(stdin=stdin)
        self.logs("event=started")
        return self

    def logs(self, *parts):
        wait_for(f"{self.name} logs {parts}",
                 lambda: any(all(part in line for part in parts) for line in self.log().splitlines()))

    def ask(self, tls, *request, **more):
        with connect(self.port, tls) as link:
            return ask(link, *request, **more)

    def ready(self):
        wait_for(f"{self.name} is ready", lambda: self.ask(None, "/readyz")[0] == 200)

    def status(self, tls):
        return json.loads(self.ask(tls, "/v1/status/node")[1])

    def reload(self, tls, **settings):
        self.configure(**settings)
        return self.ask(tls, "/v1/agent/reload", "PUT")


def members(count):
    return ",".join(f"n{i}={HOST}:{PORTS[i][1]}" for i in range(1, count + 1))


def run(*cases):
    make_ca("old")
    make_ca("new")
    Path("both.pem").write_text(Path("old/ca.pem").read_text() + Path("new/ca.pem").read_text())
    run_cases(cases)
