"""bodies.py ADDRESS RAFTKVD -- the cases of bodies_share_one_budget.sh. Reads the output of list_routes."""
import contextlib
import http.client
import itertools
import json
import re
import select
import socket
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness.cases import cases_in, check, run_cases, same
from harness.client import TIMEOUT_S, request
from harness.cluster import Cluster
from harness.waiting import wait_for, wait_for_value

ADDRESS = sys.argv[1]
ROOT = "11111111-1111-4111-8111-111111111111"
KIB, MIB = 1 << 10, 1 << 20
SPACES = memoryview(b" " * (8 * MIB))
IGNORED = "the request body is ignored"
# The limits of docs/reference/limits.md. The first pattern that matches applies; None is max-request-size.
LIMITS = {"kv/|apps/hotfix": 512 * KIB, "txn|history/revert|schema|apps/": None, "history/config": 2098176,
          "acl/(login|oidc)": 40 * KIB, "query|coordinate|acl/config": 32 * KIB, "acl/": 256 * KIB,
          "session|cluster/members": 64 * KIB, "event": 4 * KIB, "": 512 * KIB}
SEQUENCES = itertools.count(1)
ROUTES = [(method, path, rest) for method, path, rest, *_ in (line.split(",") for line in sys.stdin)]


def call(method, path, body=None, token=ROOT):
    return request(ADDRESS, method, path, body, token=token)


def metric(name, address=ADDRESS):
    text = request(address, "GET", "/metrics", token=ROOT).body.decode()
    return int(re.search(rf"^raftkv_{name} (\d+)$", text, re.M)[1])


def wait_for_empty_budget():
    wait_for_value("the memory of bodies", lambda: metric("http_body_bytes"), 0, 10)


def example(path, rest):
    return path + ("x" if rest else "")


def padded(size):
    return b"{}" + SPACES[:size - 2]


class Upload(socket.socket):
    """A request that has sent all of its body except for the last byte."""

    def __init__(self, method, target, size, is_chunked=False, token="", start=b""):
        super().__init__()
        host, port = ADDRESS.split(":")
        self.settimeout(TIMEOUT_S)
        self.connect((host, int(port)))
        self.name, self.end = f"{method} {target}", b" \r\n0\r\n\r\n" if is_chunked else b" "
        framing = (f"Transfer-Encoding: chunked\r\n\r\n{size:x}" if is_chunked
                   else f"Content-Length: {size}\r\n")
        self.sendall(f"{self.name} HTTP/1.1\r\nHost: {ADDRESS}\r\nX-Consul-Token: {token}\r\n"
                     f"{framing}\r\n".encode() + start)
        self.sendall(SPACES[:size - len(start) - 1])

    def has_response(self):
        poll = select.poll()
        poll.register(self, select.POLLIN)
        return bool(poll.poll(0))

    def finish(self):
        if not self.has_response():
            self.sendall(self.end)
        return self

    def response(self):
        with contextlib.closing(http.client.HTTPResponse(self)) as response:
            response.begin()
            # A stream never ends.
            return response.status, b"" if response.chunked else response.read(), response.headers


def check_small_requests():
    same(call("PUT", "/v1/kv/small", "x" * 4000).body, b"true")
    same(call("GET", "/healthz").status, 200)
    first_heartbeat("small")
    check(metric("http_body_bytes") <= metric("http_max_body_bytes"), "the budget is exceeded")


def heartbeat(instance):
    return {"Instance": instance, "Node": "box", "Incarnation": 1, "Sequence": next(SEQUENCES),
            "Status": "passing", "TTL": "1h"}


def first_heartbeat(instance):
    """On a busy machine, the node defers new instances."""
    def attempt():
        response = call("PUT", "/v1/apps/heartbeat/shop?wait=0s", heartbeat(instance))
        is_deferred = response.status == 429 and int(response.headers["Retry-After"]) > 1
        return not is_deferred and response

    response = wait_for(f"the admission of {instance}", attempt, 90)
    same(response.status, 200, response.body)
    return json.loads(response.body)


def documented_bodies():
    """The operations that have a requestBody in openapi.yaml."""
    found = set()
    for line in (Path(__file__).resolve().parents[2] / "openapi.yaml").read_text().splitlines():
        if match := re.fullmatch(r"  (/[^{]*)(\{.*\})?:", line):
            path = match[1]
        elif match := re.fullmatch(r"    ([a-z]+):", line):
            method = match[1].upper()
        elif line.startswith("      requestBody:"):
            found.add((method, path))
    return found


def test_every_route_has_a_limit_that_suits_it():
    """A route that uses its body must not discard it, and a route that ignores it must accept it."""
    check(len(ROUTES) > 100, "the route table is missing")
    uses_body = documented_bodies() - {("PUT", "/v1/snapshot"), ("PUT", "/v1/snapshot/restore")}
    for method, path, rest in ROUTES:
        # Without a token, no request has an effect.
        with Upload(method, example(path, rest), 3 * MIB) as upload:
            status, text, _ = upload.finish().response()
        if (method, path) not in uses_body:
            with Upload(method, example(path, rest), 2, start=b"x") as upload:
                same(status, upload.finish().response()[0], upload.name)
            continue
        limit = next(size for pattern, size in LIMITS.items() if re.match(f"/v1/({pattern})", path))
        named = re.match(rb"Request body\(3145728 bytes\) too large, max size: (\d+) bytes", text)
        same(named and int(named[1]), limit, f"the limit of {upload.name}")
        size = limit or MIB
        with Upload(method, example(path, rest), size, True, ROOT):
            wait_for(f"{upload.name} to be buffered", lambda: metric("http_body_bytes") >= size - 1, 10)
        wait_for_empty_budget()
        check(call(method, example(path, rest), padded(size)).status != 413, f"{upload.name}: 413")


def test_values_and_transactions_keep_their_limits_and_texts():
    for is_chunked in False, True:
        def send(target, size, start=b""):
            with Upload("PUT", target, size, is_chunked, ROOT, start) as upload:
                return upload.finish().response()[:2]
        same(send("/v1/kv/large", 512 * KIB), (200, b"true"))
        same(send("/v1/kv/large", 512 * KIB + 1), (413, b"Request body(524289 bytes) too large, max size: "
                                                        b"524288 bytes. Value exceeds 524288 byte limit"))
        operation = {"KV": {"Verb": "set", "Key": "large", "Value": "AAAA" * 170_000}}
        same(send("/v1/txn", 8 * MIB, json.dumps([operation] * 2).encode())[0], 200)
        wait_for_empty_budget()


def test_discarded_body_still_causes_its_warning_or_refusal():
    for body, warning in (b"{}", None), (b"null", None), (b"x", IGNORED), (b"x" * MIB, IGNORED):
        for framed in lambda text: text, lambda text: iter([text]):
            response = call("GET", "/v1/catalog/services", framed(body))
            same((response.status, response.headers["X-Raftkv-Warning"]), (200, warning))
            same(call("DELETE", "/v1/kv/missing", framed(body)).status, 400 if warning else 200)


def test_stalled_uploads_to_every_route_leave_room_for_small_requests():
    with contextlib.ExitStack() as stack:
        uploads = [stack.enter_context(Upload(method, example(path, rest), size, is_chunked))
                   for method, path, rest in ROUTES for size, is_chunked in ((MIB, False), (500 * KIB, True))]
        check_small_requests()
        for upload in uploads:
            status = upload.finish().response()[0]
            check(status < 500 or status == 501, f"{upload.name}: {status}")
    wait_for_empty_budget()


def test_upload_over_the_budget_gets_429():
    if metric("http_max_body_bytes") > 16 * MIB:
        raise unittest.SkipTest("the node's memory is not limited")
    token = {"Policies": [{"Name": "global-management"}]}
    careless = json.loads(call("PUT", "/v1/acl/token", token).body)["SecretID"]
    with contextlib.ExitStack() as stack:
        uploads = [stack.enter_context(Upload("PUT", "/v1/txn", 3 * MIB, i % 2 == 1, careless))
                   for i in range(80)]
        wait_for("the refusals", lambda: sum(map(Upload.has_response, uploads)) >= 77)
        check(metric("http_body_bytes") >= 3 * MIB, "no upload is left")
        same(call("PUT", "/v1/kv/large", padded(100 * KIB)).body, b"true")
        shortages = json.loads(call("GET", "/v1/status/clients").body)["shortages"]
        same([it["resource"] for it in shortages], ["body-bytes"])
        check_small_requests()
        for upload in filter(Upload.has_response, uploads):
            status, _, headers = upload.response()
            same((status, headers["Retry-After"], headers["X-Raftkv-Outcome"]), (429, "1", "not-done"))
    wait_for_empty_budget()
    same(call("PUT", "/v1/kv/large", padded(512 * KIB)).body, b"true")


def test_denied_uploads_are_not_buffered():
    threads = int(json.loads(call("GET", "/v1/status/settings").body)["http-threads"])
    targets = ("/v1/txn", 3 * MIB), ("/v1/kv/denied", 500 * KIB)
    for token, is_chunked in itertools.product(("", ROOT.replace("1", "2")), (False, True)):
        with contextlib.ExitStack() as stack:
            uploads = [stack.enter_context(Upload("PUT", target, size, is_chunked, token))
                       for target, size in targets * 6]
            check(metric("http_body_bytes") <= threads * MIB + 12 * 16 * KIB, "the bodies are buffered")
            same({upload.finish().response()[0] for upload in uploads}, {403})
    wait_for_empty_budget()


def test_discarded_upload_has_no_effect_if_its_token_appears():
    secret = ROOT.replace("1", "3")
    operations = json.dumps([{"KV": {"Verb": "set", "Key": "late", "Value": "AAAA"}}]).encode()
    with Upload("PUT", "/v1/txn", 8 * MIB, False, secret, operations) as upload:
        token = {"SecretID": secret, "Policies": [{"Name": "global-management"}]}
        same(call("PUT", "/v1/acl/token", token).status, 200)
        outcome = upload.finish().response()[0], call("GET", "/v1/kv/late").status
    # With large socket buffers, a busy node may read the head only after it has learned of the token.
    check(outcome in ((429, 404), (200, 200)), str(outcome))


def test_concurrent_large_writes_succeed_or_get_429():
    with ThreadPoolExecutor(48) as pool:
        statuses = set(pool.map(lambda _: call("PUT", "/v1/kv/large", padded(512 * KIB)).status, range(96)))
    same(statuses - {429}, {200})
    wait_for_empty_budget()


def test_queued_write_is_charged_for_its_log_entry():
    """The node has no majority, so the write waits for a leader."""
    with contextlib.closing(Cluster(sys.argv[2], 2, ["--election-timeout", "10s"])) as cluster:
        node = cluster.nodes[0].start()
        wait_for("the node", lambda: node.request("GET", "/metrics").status == 200)
        with contextlib.closing(http.client.HTTPConnection(node.client)) as connection:
            connection.request("PUT", "/v1/kv/queued", padded(500 * KIB))
            wait_for("the charge", lambda: metric("http_body_bytes", node.client) >= 1000 * KIB, 5)


def test_waiting_queries_keep_no_body():
    # A query with a future index would release its body by returning after 10 s.
    index = json.loads(call("GET", "/v1/status/node").body)["last_applied"]
    with contextlib.ExitStack() as stack:
        for method, path, rest in ROUTES:
            if method == "GET":
                target = example(path, rest) + f"?index={index}&wait=5m"
                for size in 4 * KIB, MIB:
                    stack.enter_context(Upload(method, target, size, False, ROOT)).finish()
        wait_for("the queries", lambda: metric("watchers") >= 40)
        wait_for_empty_budget()
        check(metric("watchers") >= 40, "the queries have returned")


def test_waiting_heartbeats_keep_no_body():
    """An instance passes once the heartbeat that names its version has been applied."""
    def passing():
        instances = json.loads(call("GET", "/v1/health/service/shop?passing").body)
        return {instance["Service"]["ID"] for instance in instances}

    with contextlib.ExitStack() as stack:
        for i in range(8):
            offer = first_heartbeat(f"i{i}")["Stable"]
            body = json.dumps(heartbeat(f"i{i}") | {"Received": offer, "Applied": offer}).encode()
            size = 6 * MIB if i < 4 else KIB
            upload = stack.enter_context(Upload("PUT", "/v1/apps/heartbeat/shop", size, False, ROOT, body))
            upload.finish()
            wait_for("the heartbeat", lambda i=i: f"i{i}" in passing())
            wait_for_empty_budget()
            check(not upload.has_response(), "the heartbeat does not wait")


same(call("PUT", "/v1/acl/bootstrap?insecure-peers", {"BootstrapSecret": ROOT}, "").status, 200)
same(call("PUT", "/v1/kv/shop.json", {"a": 1}).status, 200)
same(call("PUT", "/v1/apps/definition/shop", {"Layers": [{"Name": "shop.json"}]}).status, 200)
run_cases(cases_in(globals()))
