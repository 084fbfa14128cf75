"""`raftkv reload` covers the whole cluster, and `raftkv status` shows the CAs of each member."""
import contextlib
import json
import os
import signal
import subprocess
from pathlib import Path

from fixture import PATIENCE, RAFTKV, Node, fingerprint, members, pair, run, says
from harness.cases import same
from harness.waiting import wait_for


def raftkv(nodes, *words, status=0):
    done = subprocess.run([RAFTKV, *words], capture_output=True, text=True, timeout=4 * PATIENCE,
                          env=dict(os.environ, RAFTKV_ADDR=",".join(node.client for node in nodes)))
    same(done.returncode, status, done)
    return done


@contextlib.contextmanager
def three_members(**settings):
    with contextlib.ExitStack() as stack:
        nodes = [Node(i, initial_cluster=members(3), tls_ca="old/ca.pem", **pair(f"old/n{i}"), **settings)
                 for i in (1, 2, 3)]
        for node in nodes:
            stack.callback(node.start().kill)
        for node in nodes:
            node.ready()
        wait_for("all client addresses", lambda: all(
            member["client_address"] for node in nodes for member in node.json("/v1/cluster/members") or []))
        yield nodes


def ca_is_rotated_through_one_address():
    def shown():
        rows = json.loads(raftkv(nodes[:1], "status", "--json").stdout)
        return [row["reachable"] and (
            row["tls"]["peer_issuer"]["fingerprint"], row["tls"]["client_issuer"]["fingerprint"],
            [ca["fingerprint"] for ca in row["tls"]["trusted_cas"]]) for row in rows]

    old, new = fingerprint("old/ca.pem"), fingerprint("new/ca.pem")
    with three_members(peer_tls="require", client_tls="accept") as nodes:
        for signer, bundle, expected in (("old", "both.pem", (old, old, [old, new])),
                                         ("new", "both.pem", (new, new, [old, new])),
                                         ("new", "new/ca.pem", (new, new, [new]))):
            for node in nodes:
                node.configure(tls_ca=bundle, **pair(f"{signer}/{node.name}"))
            done = raftkv(nodes[:1], "reload")
            same(done.stdout, "".join(f"http://{node.client}: reloaded\n" for node in nodes))
            same(done.stderr, "")
            wait_for(f"the CAs {expected}", lambda: shown() == [expected] * 3)

        nodes[0].configure(tls_ca="both.pem")
        nodes[1].configure(tls_ca="both.pem")
        says(raftkv([], "reload", "--addr", nodes[0].client).stderr, "not reloaded: n2, n3; pass --all")
        wait_for("a change on n1", lambda: shown() == [(new, new, [old, new])] + [(new, new, [new])] * 2)

        nodes[1].configure(tls_ca="absent.pem")
        says(raftkv([], "reload", "--all", "--addr", nodes[0].client, status=1).stderr, "not reloaded: n2\n")
        nodes[1].kill()
        nodes[2].kill()
        done = raftkv(nodes[:1], "reload", status=3)
        same(done.stdout, f"http://{nodes[0].client}: reloaded\n")
        says(done.stderr, "not reloaded: n2, n3\n")
        table = " ".join(raftkv(nodes[:1], "status").stdout.split())
        says(table, f"n1 {new[:8]} {new[:8]} {old[:8]},{new[:8]} n2 unknown unknown")
        says(table, "the member did not respond")


def members_that_cannot_be_listed_are_counted():
    with three_members(acl="on", peer_tls="accept") as nodes:
        root = raftkv(nodes, "acl", "bootstrap", "--insecure-peers").stdout.strip()
        Path("agent.hcl").write_text('agent_prefix "" { policy = "write" }')
        raftkv(nodes, "acl", "policy", "create", "agent", "agent.hcl", "--token", root)
        token = json.loads(raftkv(nodes, "acl", "token", "create", "--policy", "agent", "--json",
                                  "--token", root).stdout)["SecretID"]
        wait_for("the token", lambda: all(node.json(f"/v1/agent/self?token={token}") for node in nodes))
        same(raftkv(nodes, "reload", "--token", token).stderr, "")
        says(raftkv([*nodes[:2], nodes[0]], "reload", "--token", token, status=3).stderr,
             "may have been missed")


def settings_that_need_a_restart_are_named():
    changed = {"datacenter": "dc2", "trusted_proxies": "127.0.0.9", "allowed_hosts": "a.example",
               "election_timeout": "3s", "dns_only_passing": "yes", "dns_recursors": "127.0.0.9",
               "max_state_size": "5GiB", "log_level": "warn"}
    with Node(max_state_size="1GiB", max_connections=1000000) as node:
        node.ready()
        same(raftkv([node], "reload").stderr, "")
        original = dict(node.settings)
        node.configure(**changed, client_tls="accept", **pair("old/n1"))
        names = ", ".join(key.replace("_", "-") for key in changed)
        for _ in range(2):
            same(raftkv([node], "reload").stderr,
                 f"raftkv: reload: warning: n1 needs a restart to apply {names}\n")
        Node(**original, dns_ttl="7s")
        node.process.send_signal(signal.SIGHUP)
        node.logs("event=restart_needed", "settings=dns-ttl ")


run(ca_is_rotated_through_one_address, members_that_cannot_be_listed_are_counted,
    settings_that_need_a_restart_are_named)
