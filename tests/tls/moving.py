"""Three plain members move to TLS and then to another CA, node by node, while clients write through each."""
import contextlib
import json
import pathlib
import signal
import textwrap
import threading

from fixture import Node, ask, connect, context, members, pair, run
from harness.cases import same
from harness.processes import HOST
from harness.waiting import wait_for

# So long that a busy machine causes no election, in which a write may fail for reasons of its own.
COMMON = {"election_timeout": "4s", "busy_poll": "off", "trailing_entries": 0, "log_store": "sqlite"}


class Writer(threading.Thread):
    """Never writes anything twice. Connects anew after every third write."""

    def __init__(self, node):
        super().__init__(daemon=True)
        self.node, self.tls, self.keys, self.goes_on, self.has_failed = node, None, [], True, True
        self.start()

    def run(self):
        while self.goes_on:
            with connect(self.node.port, self.tls) as link:
                for _ in range(3):
                    key = f"load/{self.name}/{len(self.keys)}"
                    same(ask(link, f"/v1/kv/{key}", "PUT", b"value"), (200, b"true"))
                    self.keys.append(key)
        self.has_failed = False


def all_go_on(writers):
    for writer, count in [(writer, len(writer.keys)) for writer in writers]:
        wait_for("more writes", lambda: len(writer.keys) > count + 3 or not writer.is_alive())
        assert writer.is_alive(), "a write failed"


def step(nodes, writers, signer, **settings):
    for node in nodes:
        count = node.log().count("event=reloaded")
        node.configure(**pair(f"{signer}/{node.name}"), **settings)
        node.process.send_signal(signal.SIGHUP)
        wait_for("the reload", lambda: node.log().count("event=reloaded") > count)
        all_go_on(writers)


def clients_use(writers, tls):
    for writer in writers:
        writer.tls = tls
    all_go_on(writers)


def indent(*paths):
    """Indents PEM files as if copied from YAML. GnuTLS accepts that, but OpenSSL does not."""
    for path in map(pathlib.Path, paths):
        path.write_text(textwrap.indent(path.read_text(), "  "))


def move(nodes):
    writers = [Writer(node) for node in nodes * 2]
    step(nodes, writers, "old", tls_ca="old/ca.pem", peer_tls="accept", client_tls="accept")
    clients_use(writers, context("old/alice", "both.pem"))
    step(nodes, writers, "old", peer_tls="send", client_certs="want")
    step(nodes, writers, "old", peer_tls="require", client_tls="require", client_certs="require")
    indent("both.pem", *(path for node in nodes for path in pair(f"new/{node.name}").values()))
    step(nodes, writers, "old", tls_ca="both.pem")
    step(nodes, writers, "new")
    clients_use(writers, context("new/alice", "new/ca.pem"))
    step(nodes, writers, "new", tls_ca="new/ca.pem")
    for writer in writers:
        writer.goes_on = False
        writer.join()
        assert not writer.has_failed
    return sorted(key for writer in writers for key in writer.keys)


def newcomer_gets_a_snapshot(stack, nodes, tls):
    for node in nodes:
        node.process.send_signal(signal.SIGUSR1)
        node.logs("sub=snapshot event=taken")
    follower = next(node for node in nodes if node.status(tls)["role"] == "follower")
    new = stack.enter_context(Node(4, join=f"{HOST}:{follower.peer_port}", peer_tls="require",
                                   client_tls="require", tls_ca="new/ca.pem", **pair("new/n4"), **COMMON))
    member = json.dumps({"name": "n4", "peer_address": f"{HOST}:{new.peer_port}"}).encode()
    same(follower.ask(tls, "/v1/cluster/members", "POST", member)[0], 200)
    new.logs("sub=snapshot event=installed")
    new.ready()
    return new


def no_write_fails():
    tls = context("new/alice", "new/ca.pem")
    with contextlib.ExitStack() as stack:
        nodes = [stack.enter_context(Node(i, initial_cluster=members(3), **COMMON)) for i in (1, 2, 3)]
        for node in nodes:
            node.ready()
        keys = move(nodes)
        for node in nodes + [newcomer_gets_a_snapshot(stack, nodes, tls)]:
            same(json.loads(node.ask(tls, "/v1/kv/load/?keys")[1]), keys)
            same(node.status(tls)["tls"]["peer"], "require")
        print(f"  {len(keys)} writes through 18 reloads, none failed")


run(no_write_fails)
