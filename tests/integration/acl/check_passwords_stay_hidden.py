#!/usr/bin/env python3
"""A token that may only read a service does not see the passwords in its checks."""
import base64
import http.client
import json
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import quote

from harness.cases import cases_in, check, run_cases, same
from harness.cluster import Cluster
from harness.waiting import wait_for

ROOT = "5ec2e75e-0000-4000-8000-000000000000"
SECRET = "swordfish"
GET = {"Check": {"Verb": "get", "Check": {"Node": "outside", "CheckID": "web"}}}
WRITE = {"KV": {"Verb": "set", "Key": "a"}}


class Service(BaseHTTPRequestHandler):
    """Passes only a check that sends all its passwords."""

    def do_GET(self) -> None:
        login = base64.b64encode(f"me:{SECRET}".encode()).decode()
        is_complete = (self.headers["Authorization"] == f"Basic {login}"
                       and self.headers["X-Key"] == SECRET and self.path.endswith(SECRET))
        self.send_response_only(302 if self.path.startswith("/loop") else 200 if is_complete else 401)
        self.send_header("Location", self.path)
        self.end_headers()


def call(token: str, method: str, path: str, body: Any = None) -> str:
    response = NODE.request(method, "/v1/" + path, body, token=token)
    same(response.status, 200, f"{path}: {response.body!r}")
    return str(response.body.decode())


def token_with(name: str, level: str) -> str:
    rules = (f'service "web" {{ policy = "{level}" }} '
             'node_prefix "" { policy = "read" } key "a" { policy = "write" }')
    call(ROOT, "PUT", "acl/policy", {"Name": name, "Rules": rules})
    return str(json.loads(call(ROOT, "PUT", "acl/token", {"Policies": [{"Name": name}]}))["SecretID"])


def definition(path: str) -> dict[str, Any]:
    return {"HTTP": f"http://me:{SECRET}@{TARGET}/{path}?key={SECRET}", "Header": {"X-Key": [SECRET]},
            "Body": SECRET, "Interval": "1s"}


def first_event(token: str) -> str:
    connection = http.client.HTTPConnection(NODE.client, timeout=60)
    connection.request("GET", "/v1/watch-service/web", headers={"X-Consul-Token": token})
    return next(line.decode() for line in connection.getresponse() if b'"outside"' in line)


def test_only_a_writer_sees_the_definition() -> None:
    requests = [("GET", path) for path in ("health/service/web", "health/checks/web", "health/node/outside",
                                           "health/state/any", "agent/checks?node=outside",
                                           "agent/health/service/name/web?node=outside", "query/web/execute")]
    # The second round is served from the cache.
    for request in [*requests, ("PUT", "txn", [GET]), ("PUT", "txn", [GET, WRITE])] * 2:
        check(call(WRITER, *request).count(SECRET) == 4, request)
        shown = call(READER, *request)
        check(SECRET not in shown and "X-Key" in shown, (request, shown))
    check(SECRET in first_event(WRITER) and SECRET not in first_event(READER), "the watch stream")


def test_masked_definition_cannot_be_registered() -> None:
    masked, = json.loads(call(READER, "GET", "health/checks/web"))
    body = {"Node": "outside", "SkipNodeUpdate": True, "Check": masked}
    response = NODE.request("PUT", "/v1/catalog/register", body, token=ROOT)
    check(response.status == 400 and b"<hidden>" in response.body, response)


def test_filter_cannot_probe_a_password() -> None:
    """A filter is applied to the masked entry, and cannot select the definition anyway."""
    path = "/v1/health/checks/web?filter=" + quote(f'Definition.HTTP contains "{SECRET}"')
    same(NODE.request("GET", path, token=READER).status, 400)


def test_output_and_log_have_no_password() -> None:
    def outputs() -> list[str]:
        return [it["Output"] for it in json.loads(call(ROOT, "GET", "health/checks/db"))]

    call(ROOT, "PUT", "agent/service/register",
         {"Name": "db", "Checks": [definition("health"), definition("loop")]})
    passed, failed = wait_for("the results", lambda: all(outputs()) and outputs())
    check(passed.startswith(f"HTTP GET http://<hidden>@{TARGET}/health?<hidden>: 200"), passed)
    check("redirects" in failed and SECRET not in failed + NODE.log(), failed)


def test_migration_copies_the_passwords() -> None:
    with Cluster("raftkvd", 1, ["--acl=on"]) as cluster:
        target, = cluster.nodes
        token = json.loads(target.request("PUT", "/v1/acl/bootstrap?insecure-peers").body)["SecretID"]
        subprocess.run(["raftkv", "migrate", "consul", "--from", NODE.client, "--from-token-file", "-",
                        "--addr", target.client, "--token", token], input=ROOT.encode(), timeout=120)
        same(json.dumps(target.json("/v1/health/checks/web", token=token)).count(SECRET), 4)


with ThreadingHTTPServer(("127.0.0.1", 0), Service) as service, \
        Cluster("raftkvd", 1, ["--acl=on"]) as cluster:
    threading.Thread(target=service.serve_forever, daemon=True).start()
    NODE, TARGET = cluster.nodes[0], f"127.0.0.1:{service.server_address[1]}"
    call("", "PUT", "acl/bootstrap?insecure-peers", {"BootstrapSecret": ROOT})
    READER, WRITER = token_with("reader", "read"), token_with("writer", "write")
    call(ROOT, "PUT", "catalog/register", {
        "Node": "outside", "Address": "127.0.0.1", "Service": {"Service": "web"},
        "Check": {"CheckID": "web", "ServiceID": "web", "Status": "passing",
                  "Definition": definition("health")}})
    call(ROOT, "POST", "query", {"Name": "web", "Service": {"Service": "web"}, "Token": WRITER})
    run_cases(cases_in(globals()))
