"""Long-running commands keep their TLS connection and resume its session, unless their credentials change."""
import contextlib
import http.server
import select
import shutil
import socket
import socketserver
import ssl
import subprocess
import threading
from pathlib import Path

from fixture import FILES, PATIENCE, RAFTKV, Node, context, members, pair, run, says
from harness.cases import same
from harness.processes import HOST
from harness.waiting import wait_for

PRE_SHARED_KEY = bytes.fromhex("002900020000")  # the extension of a ServerHello that accepts a ticket
PROGRAM = ["--", "sh", "-c", "ls -l /proc/$$/fd; echo value=$v; exec cat"]


class Relay(socketserver.ThreadingTCPServer):
    """Forwards connections to a node, and records whether each one resumed a session."""
    daemon_threads = True

    def __init__(self, node):
        super().__init__((HOST, 0), None)
        self.node, self.links, self.resumed = node, [], []
        self.is_frozen = False
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def finish_request(self, client, _):
        self.links.append(client)
        with contextlib.suppress(OSError), socket.create_connection((HOST, self.node.port)) as server:
            is_first = True
            while data := (source := select.select([client, server], [], [])[0][0]).recv(65536):
                if self.is_frozen:
                    continue
                if source is server and is_first:
                    is_first = False
                    self.resumed.append(PRE_SHARED_KEY in data)
                (client if source is server else server).sendall(data)

    def resumes_after_a_cut(self):
        count = len(self.resumed)
        for link in list(self.links):
            with contextlib.suppress(OSError):
                link.shutdown(socket.SHUT_RDWR)
        return wait_for("a new connection", lambda: self.resumed[count:])[0]


def put(node, path, body):
    same(node.ask(context("old/alice"), f"/v1/{path}", "PUT", body)[0], 200)


def prints(text):
    wait_for(repr(text), lambda: text in Path("out").read_text())


def install(target, *sources):
    Path("next").write_text("".join(Path(source).read_text() for source in sources))
    shutil.move("next", target)


@contextlib.contextmanager
def secured_node():
    with Node(client_tls="require", client_certs="require", **FILES) as node:
        node.ready()
        put(node, "kv/web/v", b"first")
        yield node


@contextlib.contextmanager
def started(node, *words, output="value=", fallback=""):
    install("ca.pem", "old/ca.pem")
    install("me.pem", "old/alice.pem", "old/alice-key.pem")
    with Relay(node) as relay, open("out", "w") as out, subprocess.Popen(
            [RAFTKV, "--addr", f"https://{HOST}:{relay.server_address[1]}{fallback}", "--ca", "ca.pem",
             "--cert", "me.pem", *words], stdin=subprocess.PIPE, stdout=out, stderr=out) as process:
        try:
            prints(output)
            yield relay
        finally:
            process.terminate()
            process.wait(PATIENCE)
            relay.shutdown()
    assert "Sanitizer" not in Path("out").read_text(), Path("out").read_text()


def commands_resume_after_a_lost_connection():
    with secured_node() as node:
        put(node, "apps/definition/web/prod", b'{"Layers": [{"Name": "web/"}]}')
        for words in (["kv", "watch", "web/v"], ["env", "web", *PROGRAM], ["lock", "job", *PROGRAM],
                      ["service", "run", "web", "--port", "0", "--ttl", "3s", *PROGRAM],
                      ["app", "run", "web/prod", "--port", "0", *PROGRAM]):
            with started(node, *words, output="value=" if "--" in words else "start") as relay:
                same(relay.resumed[0], False, words)
                # A cut during a handshake can use up the client's only ticket, so it may take another try.
                wait_for(f"{words} to resume", relay.resumes_after_a_cut, every_s=1)


def connection_is_kept_but_not_inherited():
    with secured_node() as node, started(node, "env", "web", "--debounce", "1ms", *PROGRAM) as relay:
        put(node, "kv/web/v", b"second")
        prints("value=second")
        assert len(relay.resumed) <= 2, relay.resumed  # a child's exit may interrupt one request
        assert "socket:" not in Path("out").read_text()


def changed_credentials_apply_to_the_next_request():
    for files in ("ca.pem", "new/ca.pem"), ("me.pem", "new/alice.pem", "new/alice-key.pem"):
        with secured_node() as node, started(node, "env", "web", *PROGRAM) as relay:
            install(*files)
            put(node, "kv/web/v", b"second")
            prints("raftkv: env: ")
            assert len(relay.resumed) > 1 and not relay.resumed[-1], relay.resumed
            assert "value=second" not in Path("out").read_text()


def changed_key_applies_to_the_next_request():
    """libcurl compares the CA and the certificate before it reuses a connection, but not the key."""
    with secured_node() as node, started(node, "env", "web", *PROGRAM):
        install("me.pem", "old/alice.pem", "new/alice-key.pem")
        put(node, "kv/web/v", b"second")
        prints("its matching key")


def ttl_updates_leave_a_frozen_connection():
    with secured_node() as node, Relay(node) as other:
        with started(node, "service", "run", "web", "--port", "0", "--ttl", "3s", *PROGRAM,
                     fallback=f",https://{HOST}:{other.server_address[1]}") as relay:
            relay.is_frozen = True
            wait_for("a failover", lambda: other.resumed)
        other.shutdown()


class LostResponse(http.server.BaseHTTPRequestHandler):
    """Closes the connection after it has received the first write, and rejects later writes."""
    protocol_version = "HTTP/1.1"

    def do_GET(self):
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}")

    def do_PUT(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        if not self.server.has_write:
            self.server.has_write = self.close_connection = True
        else:
            self.wfile.write(b"HTTP/1.1 500 X\r\nX-Raftkv-Outcome: not-done\r\nContent-Length: 0\r\n\r\n")


def rejected_retry_of_a_write_has_an_unknown_outcome():
    """The lost registration may have been applied, so the command must try to remove it."""
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(*pair("old/n1").values())
    with socketserver.ThreadingTCPServer((HOST, 0), LostResponse) as server:
        server.socket, server.has_write = tls.wrap_socket(server.socket, server_side=True), False
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        done = subprocess.run(
            [RAFTKV, "--addr", f"https://{HOST}:{server.server_address[1]}", "--ca", "old/ca.pem",
             "service", "run", "web", "--port", "0", "--", "true"],
            capture_output=True, text=True, timeout=PATIENCE)
        server.shutdown()
    says(done.stderr, "could not deregister")


def connection_to_a_node_without_a_leader_is_not_kept():
    with Node(client_tls="require", initial_cluster=members(3), **FILES) as node:
        with started(node, "env", "web", "--timeout", "1h", *PROGRAM, output="") as relay:
            wait_for("another connection", lambda: relay.resumed[1:])


run(commands_resume_after_a_lost_connection, connection_is_kept_but_not_inherited,
    changed_credentials_apply_to_the_next_request, changed_key_applies_to_the_next_request,
    ttl_updates_leave_a_frozen_connection, rejected_retry_of_a_write_has_an_unknown_outcome,
    connection_to_a_node_without_a_leader_is_not_kept)
