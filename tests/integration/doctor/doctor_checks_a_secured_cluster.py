#!/usr/bin/env python3
"""raftkv doctor finds a secured cluster healthy, names its weaknesses, and respects ACLs. The cluster has
TLS, ACLs that deny by default, and encryption."""
import json
import os
import shutil
import socket
import struct
from pathlib import Path

from harness.cases import cases_in, check, run_cases, same
from harness.processes import HOST, free_port
from harness.waiting import wait_for
from patient import SHIM, Patient, Shim, kinds, needs_shim

MARKER = "hidden-app-marker"


class Secured(Patient):
    def __init__(self):
        super().__init__(flags=["--tls-ca", "ca.pem", "--client-tls", "require", "--peer-tls", "require",
                                "--acl", "on"], RAFTKV_CA="ca.pem")
        self.environment["RAFTKV_ADDR"] = ",".join(f"https://{node.client}" for node in self.nodes)
        self.a_year_ago("tls init")
        for words in ("tls cert n1 n2 n3", "encryption init keys"):
            self.must(words)
        for node in self.nodes:
            shutil.copy("keys", f"{node.name}.keys")
            node.flags += ["--tls-cert", f"{node.name}.pem", "--tls-key", f"{node.name}-key.pem",
                           "--encryption-key-file", f"{node.name}.keys"]

    def a_year_ago(self, words):
        Shim("past").wall(-365 * 86400 * 10**6)
        same(self.run(words, LD_PRELOAD=SHIM, RK_SHIM="past").returncode, 0)

    def token(self, name, rules):
        self.must(f"acl policy create {name} -", rules)
        return self.must(f"acl token create --policy {name} --description {name}").strip()


def query_dns(port):
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as client:
        header = struct.pack(">6H", 1, 0, 1, 0, 0, 0)
        client.sendto(header + b"\3web\7service\6consul\0\0\1\0\1", (HOST, port))


def test_new_cluster_is_healthy_before_and_after_its_first_backup(cluster):
    cluster.environment["RAFTKV_TOKEN"] = cluster.must("acl bootstrap").strip()
    cluster.is_healthy()
    cluster.follow(cluster.finds("no-backup", "notice"), "snapshot save")
    cluster.finds("no-backup", "notice", evidence="cannot tell whether it was kept")
    expected = {"no-backup", "slow-disk"}  # the disk of the test machine may be slow enough for a notice
    cluster.until("notices", lambda report: report["healthy"] and kinds(report) <= expected, cluster.write)


def test_key_files(cluster):
    os.chmod("n2.keys", 0o644)
    os.rename("n3.keys", "moved.keys")
    cluster.finds("key-readable", "critical", "n2")
    finding = cluster.finds("key-missing", "critical", "n3")
    cluster.all_commands_show(finding)
    cluster.restart(cluster.nodes[0], "--max-txn-ops", "7")
    remedy = cluster.finds("settings-differ", "warning")["remedy"]
    check(remedy.startswith("First restore the missing key files."), remedy)
    cluster.restart(cluster.nodes[0])
    os.chmod("n2.keys", 0o640)
    os.rename("moved.keys", "n3.keys")
    cluster.is_healthy()


def test_unfinished_key_rotation(cluster):
    cluster.must("encryption rotate n2.keys")
    cluster.must("reload --all")
    finding = cluster.finds("keys-differ", "warning")
    for name in ("n1", "n3"):
        shutil.copy("n2.keys", f"{name}.keys")
    cluster.follow(finding, "reload")
    cluster.is_healthy()


def test_member_with_weaker_settings(cluster):
    n3 = cluster.nodes[2]
    cluster.restart(n3, "--encryption-mode", "decrypt", "--acl-default-policy", "allow")
    cluster.finds("plaintext", "critical", "n3")
    cluster.finds("acls-allow", "critical", "n3")
    cluster.restart(n3)
    cluster.is_healthy()


def test_expiring_certificate_is_renewed(cluster):
    needs_shim()
    cluster.a_year_ago("tls renew n1 --days 460")
    cluster.a_year_ago("tls renew n2 --days 450")
    cluster.must("tls renew n3 --days 5")
    cluster.must("reload --all")
    finding = cluster.finds("certificate-expiring", "warning", "n2", "expires in 8[45] days")
    cluster.follow(finding, "tls renew", "reload")
    cluster.is_healthy()
    cluster.must("tls renew n3")
    cluster.must("reload --all")


def test_dns_without_a_token_and_with_too_weak_a_token(cluster):
    n2, port = cluster.nodes[1], free_port()
    cluster.restart(n2, "--dns-listen", f"{HOST}:{port}")
    cluster.finds("dns-no-token", "warning", "n2")
    Path("dns.token").write_text(cluster.token("dns", 'node_prefix "" { policy = "read" }'))
    cluster.restart(n2, "--dns-listen", f"{HOST}:{port}", "--dns-token-file", "dns.token")
    cluster.is_healthy()
    cluster.finds("dns-denied", "warning", "n2", meanwhile=lambda: query_dns(port))
    cluster.must("acl policy update dns -",
                 'node_prefix "" { policy = "read" }\nservice_prefix "" { policy = "read" }')
    cluster.is_healthy()


def test_findings_reveal_only_what_the_token_may_read(cluster):
    for name in (MARKER, "visible"):
        cluster.must(f"kv put {name}.yaml 'a: 1'")
        cluster.must(f"app set {name} --layer {name}.yaml")
        cluster.must(f"kv delete {name}.yaml --no-strict")
    cluster.finds("app-broken", "warning")
    operator = cluster.token("operator", 'operator = "read"\napp "visible" { policy = "read" }')
    cluster.finds("apps-unnamed", "warning", evidence="^1 of", RAFTKV_TOKEN=operator)
    same(cluster.finds("app-broken", "warning", RAFTKV_TOKEN=operator)["subject"], "visible")
    for words in ("doctor", "top", "status"):
        result = cluster.run(words, RAFTKV_TOKEN=operator)
        check(MARKER not in result.stdout + result.stderr, result)
    for name in (MARKER, "visible"):
        cluster.must(f"kv put {name}.yaml 'a: 1'")
    cluster.is_healthy()
    for token in (operator, cluster.token("nothing", 'key "a" { policy = "read" }')):
        cluster.until("an incomplete check", lambda report: not report["problems"] and not report["complete"],
                      cluster.write, RAFTKV_TOKEN=token)


def test_bundle_has_the_findings(cluster):
    os.chmod("n1.keys", 0o644)
    cluster.finds("key-readable", "critical", "n1")
    result = cluster.run("doctor --bundle bundle.json")
    check(result.returncode == 1 and "n1 has a world-readable" in result.stdout, result)
    check("key-readable" in Path("bundle.json").read_text(), "the bundle lacks the finding")
    check("key-readable" in json.dumps(json.loads(cluster.run("doctor --bundle -").stdout)), "on stdout")
    os.chmod("n1.keys", 0o600)
    cluster.is_healthy()
    same(cluster.run("doctor --bundle missing/bundle.json").returncode, 1)


def test_bundle_omits_the_token_of_a_heavy_client(cluster):
    for number in range(10):  # a busy machine starts too few processes to reach the rate with one value each
        cluster.must(f"kv put big/{number} -", "x" * 500000)
    reader = cluster.token(MARKER, 'key_prefix "big/" { policy = "read" }')

    def bundle_with_the_finding():
        for _ in range(10):
            cluster.run("kv export big/", RAFTKV_TOKEN=reader)
        output = cluster.run("doctor --bundle bundle.json").stdout
        return f"(token: {MARKER})" in output and Path("bundle.json").read_text()
    bundle = wait_for("a heavy client", bundle_with_the_finding)
    check("heavy-client" in bundle and MARKER not in bundle, "the bundle has the token's description")
    nothing = cluster.token("no-operator", 'key "a" { policy = "read" }')
    check("healthy" not in cluster.run("top", RAFTKV_TOKEN=nothing).stdout, "top has checked no member")


def test_survivor_that_cannot_verify_tokens_still_says_why(cluster):
    for node in cluster.nodes:
        node.kill()
    cluster.nodes[0].start()
    cluster.finds("not-ready", "critical", "n1", "no leader is known")


with Secured() as secured:
    run_cases(cases_in(globals()), secured)
