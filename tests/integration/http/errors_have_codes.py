#!/usr/bin/env python3
"""Real nodes send every error code that the source, the manual and openapi.yaml list, also as
application/problem+json."""
import contextlib
import http.client
import json
import re
import signal
import subprocess
import tempfile
from pathlib import Path

from harness.build import RAFTKV, RAFTKVD
from harness.cases import cases_in, check, run_cases, same
from harness.client import TIMEOUT_S
from harness.cluster import Cluster
from harness.waiting import wait_for

SOURCE = str(Path(__file__).resolve().parents[3])
HEADER = "X-Raftkv-Error"
PROBLEM = "application/problem+json"
MEMBERS = "/v1/cluster/members"
provoked = {("disk-full", 500)}  # by storage/full_disks.py, which needs root to mount small disks


def record(response, status, code):
    same((response.status, response.headers.get_all(HEADER)), (status, [code]), str(response)[:300])
    provoked.add((code, status))


def expect(node, status, code, method, path, body=None, headers=None, token=""):
    """Provokes the error in both formats, and returns its usual response."""
    def send(method, accept):
        response = node.request(method, path, body, headers={"Accept": accept, **(headers or {})},
                                token=token)
        record(response, status, code)
        return response

    usual, converted = send(method, "*/*"), send(method, PROBLEM)
    same(converted.headers.get_all("Content-Type"), [PROBLEM], path)
    problem = json.loads(converted.body)
    check(problem.pop("title"), "the title is empty")
    wanted = {"type": "about:blank", "status": status, "code": code}
    if usual.headers["Content-Type"] == "application/json":
        wanted["data"] = json.loads(usual.body)
    elif usual.body:
        wanted["detail"] = usual.body.decode(errors="replace")
    same(problem, wanted, path)
    if method == "GET":
        same(send("HEAD", PROBLEM).headers["Content-Length"], str(len(converted.body)), f"HEAD {path}")
    return usual


def must(node, method, path, body=None, **options):
    response = node.request(method, path, body, **options)
    same((response.status, response.headers.get(HEADER)), (200, None), f"{path}: {response.body[:200]}")
    return response


def raftkv(*words):
    subprocess.run([RAFTKV, *words], check=True, stdout=subprocess.DEVNULL, timeout=TIMEOUT_S)


@contextlib.contextmanager
def single(*flags):
    with Cluster(RAFTKVD, 1, flags) as cluster:
        yield cluster.nodes[0]


def test_lock_with_a_lost_session():
    with single() as node:
        session = json.loads(must(node, "PUT", "/v1/session/create", {"NodeChecks": []}).body)["ID"]
        must(node, "PUT", f"/v1/session/destroy/{session}")
        expect(node, 500, "invalid-session", "PUT", f"/v1/kv/lock?acquire={session}")


def test_missing_key_has_an_empty_body():
    with single() as node:
        must(node, "PUT", "/v1/kv/billing/db", "{}")
        for target in ("billing", "billing/", "billing?raw", "billing?index=1", "billing?pointer=/a",
                       "x?recurse", "x?keys"):
            same(expect(node, 404, "key-not-found", "GET", f"/v1/kv/{target}").body, b"", target)
        expect(node, 404, "key-not-found", "PATCH", "/v1/kv/billing", {})
        # This response is cached, and large enough to be compressed.
        expect(node, 404, "not-found", "GET", "/v1/kv/billing/db?index=1&pointer=/" + "a" * 5000, None,
               {"Accept-Encoding": "gzip"})
        raftkv("lock", "--addr", node.client, "billing", "--", "true")
        raftkv("kv", "delete", "--addr", node.client, "--dry-run", "absent")


def test_invalid_requests():
    with single() as node:
        must(node, "PUT", "/v1/history/config", {"Enabled": True})
        must(node, "PUT", "/v1/schema/typed/", {"type": "object"})
        expect(node, 400, "bad-request", "GET", "/v1/kv/a%00")
        expect(node, 401, "acl-disabled", "GET", "/v1/acl/tokens")
        expect(node, 403, "forbidden", "PUT", "/v1/kv/a", "", {"Origin": "http://other.example"})
        expect(node, 404, "unknown-path", "GET", "/v1/nothing")
        expect(node, 404, "key-not-found", "GET", "/v1/kv/a?history")
        expect(node, 405, "method-not-allowed", "POST", "/v1/kv/a")
        expect(node, 409, "conflict", "PUT", "/v1/txn", [{"KV": {"Verb": "cas", "Key": "a", "Index": 1}}])
        index = must(node, "PUT", "/v1/kv/erased", "old").headers["X-Consul-Index"]
        must(node, "PUT", "/v1/kv/erased", "new")
        must(node, "DELETE", "/v1/history/kv/erased")
        expect(node, 410, "gone", "GET", f"/v1/kv/erased?at={index}")
        expect(node, 412, "precondition-failed", "PUT", "/v1/kv/a", "", {"If-Match": "*"})
        expect(node, 413, "too-large", "PUT", "/v1/kv/a", None, {"Content-Length": str(1 << 30)})
        expect(node, 413, "transaction-too-large", "PUT", "/v1/txn",
               [{"KV": {"Verb": "get", "Key": "a"}}] * 5000)
        must(node, "PUT", "/v1/quota/small/", {"MaxSize": 1})
        expect(node, 413, "quota-exceeded", "PUT", "/v1/kv/small/a", "")
        expect(node, 422, "unprocessable", "PUT", "/v1/kv/typed/a", "[]")


def test_writes_that_need_a_confirmation():
    with single() as node:
        must(node, "PUT", "/v1/kv/vault/a.yaml", "a: 1")
        must(node, "PUT", "/v1/apps/definition/shop", {"Layers": [{"Name": "vault/a.yaml"}]})
        must(node, "PUT", "/v1/secret-prefix/vault/")
        expect(node, 422, "breaks-app", "DELETE", "/v1/kv/vault/a.yaml")
        expect(node, 422, "exposes-secret", "PUT", "/v1/kv/vault/a.yaml?rename=a.yaml")
        must(node, "PUT", "/v1/history/config", {"Enabled": True, "MaxSize": 1 << 20})
        for name in "abc":
            must(node, "PUT", f"/v1/kv/{name}", "x" * 400_000)
        expect(node, 422, "irreversible-delete", "DELETE", "/v1/kv/?recurse")


def test_accept_selects_the_format():
    selecting = [PROBLEM.upper(), f"text/html , {PROBLEM} ; Q=0.001", f"*/*,{PROBLEM};q=0.5",
                 f"text/plain,,{PROBLEM}",
                 f'{PROBLEM};a="\\";q=0"', f"text/html;q=0,{PROBLEM};"]
    others = ["", "application/*", "application/json", f"{PROBLEM};q=0", f"{PROBLEM};a=b; Q=0.000, */*",
              f"{PROBLEM}x",
              f"text/plain,{PROBLEM};q=0.9", f'text/html;a=",{PROBLEM},"', f"{PROBLEM};q=", '"\\']
    with single() as node:
        for accept in selecting + others:
            headers = node.request("GET", "/v1/nothing", headers={"Accept": accept}).headers
            same(headers["Content-Type"] == PROBLEM, accept in selecting, accept)
            same("Accept" in headers.get_all("Vary"), accept in selecting, f"Vary for {accept}")
        same(must(node, "PUT", "/v1/kv/a", headers={"Accept": PROBLEM}).body, b"true")


def test_denials():
    with single("--acl", "on") as node:
        must(node, "PUT", "/v1/acl/bootstrap?insecure-peers")
        expect(node, 403, "acl-already-bootstrapped", "PUT", "/v1/acl/bootstrap?insecure-peers")
        for method in ("GET", "PUT"):
            expect(node, 403, "token-not-found", method, "/v1/kv/a", token="unknown")
            denial = expect(node, 403, "permission-denied", method, "/v1/kv/ACL%20not%20found%ff%22%5c")
            check(b"\xff" in denial.body, "the text must contain invalid UTF-8")
        expect(node, 403, "app-not-readable", "GET", "/v1/app/shop")
        expect(node, 403, "auth-method-not-found", "POST", "/v1/acl/login",
               {"AuthMethod": "none", "BearerToken": "a.b.c"})


def test_denied_restore_has_the_same_code_at_any_size():
    with single("--acl", "on", "--max-request-size", "1024", "--max-value-size", "1024") as node:
        must(node, "PUT", "/v1/acl/bootstrap?insecure-peers")
        for backup in ("x", "x" * 2000):
            expect(node, 403, "permission-denied", "PUT", "/v1/snapshot", backup)
            expect(node, 403, "token-not-found", "PUT", "/v1/snapshot", backup, token="unknown")


def test_followers_relay_the_codes_of_the_leader():
    with Cluster(RAFTKVD, 1) as newer:
        node, = newer.nodes
        highest = node.json("/v1/status/node")["feature_level_max"]
        wait_for("the highest level", lambda: node.json("/v1/status/node")["feature_level"] == highest)
        newer_backup = node.request("GET", "/v1/snapshot").body
    flags = ["--feature-level-max", str(highest - 1), "--max-state-size", "65536"]
    with Cluster(RAFTKVD, 3, flags) as cluster:
        def everywhere(*case):
            for node in cluster.nodes:  # an election may interrupt an attempt
                wait_for(f"{case[1]} from {node.name}", lambda: expect(node, *case), ignore=(AssertionError,))

        first, absent = cluster.nodes[0], cluster.make_node(4)
        everywhere(500, "feature-level-too-low", "PUT", "/v1/snapshot", newer_backup)
        everywhere(409, "member-name-in-use", "POST", MEMBERS, {"name": "n1", "peer_address": absent.peer})
        everywhere(409, "member-still-running", "POST", f"{MEMBERS}/replace",
                   {"old": "n1", "name": "n4", "peer_address": first.peer})
        replacement = {"old": "n1", "name": "n4", "peer_address": absent.peer}
        wait_for("the change", lambda: first.request("POST", f"{MEMBERS}/replace", replacement).status == 200)
        everywhere(409, "member-change-in-flight", "POST", MEMBERS,
                   {"name": "n5", "peer_address": cluster.make_node(5).peer})
        first.request("PUT", "/v1/kv/large", "x" * 100_000)
        everywhere(500, "state-full", "PUT", "/v1/kv/larger", "x" * 100_000)
        everywhere(500, "state-full", "PUT", "/v1/txn", [{"KV": {"Verb": "set", "Key": "b"}}])
        everywhere(500, "server-error", "PUT", "/v1/kv/a?dc=elsewhere")


def test_node_without_a_leader():
    with contextlib.closing(Cluster(RAFTKVD, 3)) as cluster:
        node = cluster.nodes[0].start()
        wait_for("the node", lambda: node.check_alive() or node.request("GET", "/healthz").status == 200)
        record(node.request("GET", "/readyz"), 503, "unavailable")
        record(node.request("PUT", "/v1/kv/a"), 500, "no-leader")


def test_node_that_waits_for_a_snapshot():
    with Cluster(RAFTKVD, 3, ["--trailing-entries", "0", "--snapshot-rate", "64KiB"]) as cluster:
        late, *others = cluster.nodes
        late.stop()
        for number in range(12):
            wait_for("a write", lambda: others[0].request("PUT", f"/v1/kv/{number}", "x" * 500_000)[0] == 200)
        for node in others:
            node.process.send_signal(signal.SIGUSR1)
            wait_for("a snapshot", lambda: "event=taken" in node.log())
        late.start()

        def refusal():
            check(not late.is_ready(), "the node is ready without its data")
            response = late.request("GET", "/v1/kv/0?max_stale=1h")
            return response.status != 0 and response.headers[HEADER] != "no-leader" and response

        record(wait_for("a response", refusal), 500, "node-unavailable")


def test_too_many_connections():
    with single("--max-connections", "16") as node, contextlib.ExitStack() as links:
        def refusal():
            link = links.enter_context(contextlib.closing(http.client.HTTPConnection(node.client)))
            link.request("GET", "/v1/watch/a")
            response = link.getresponse()
            return response.status != 200 and response

        record(wait_for("a refused connection", refusal), 429, "too-many-requests")


def test_plain_http_to_a_tls_port():
    with tempfile.TemporaryDirectory() as folder:
        raftkv("tls", "init", "--dir", folder)
        raftkv("tls", "cert", "--dir", folder, "n1=127.0.0.1")
        with single("--client-tls", "require", "--tls-ca", f"{folder}/ca.pem", "--tls-cert",
                    f"{folder}/n1.pem",
                    "--tls-key", f"{folder}/n1-key.pem") as node:
            expect(node, 400, "tls-required", "GET", "/v1/kv/a")


def test_refused_backups():
    def backup(*flags):
        with single(*flags) as node:
            must(node, "PUT", "/v1/kv/large", "x" * 200_000)
            return must(node, "GET", "/v1/snapshot").body

    with tempfile.TemporaryDirectory() as folder, single("--max-state-size", "65536") as node:
        raftkv("encryption", "init", f"{folder}/keys")
        expect(node, 413, "backup-too-large", "PUT", "/v1/snapshot", backup())
        expect(node, 500, "backup-key-missing", "PUT", "/v1/snapshot",
               backup("--encryption-key-file", f"{folder}/keys"))
    with single("--backup-dir", "/dev/null") as node:
        expect(node, 500, "undo-not-saved", "PUT", "/v1/snapshot", must(node, "GET", "/v1/snapshot").body)


def test_every_listed_code_was_provoked():
    def find(pattern, path):
        return re.findall(pattern, Path(SOURCE, path).read_text())

    rows = find(r"\| `([a-z-]+)` \| (\d+)", "docs/reference/errors.md")
    manual = {(code, int(status)) for code, status in rows}
    table = find(r'X\(ERROR_\w+, "(.*?)"', "src/base/net/error_code.h")
    document = re.findall(r"- (\S+)", find(r"(?s)\n    ErrorCode:.*?enum:((?:\s+- \S+)+)", "openapi.yaml")[0])
    same(manual ^ provoked, set(), "differences between the manual and the provoked codes")
    same(sorted(table), sorted(code for code, _ in provoked), "the table")
    same(sorted(document), sorted(table), "openapi.yaml")


run_cases(cases_in(globals()))
