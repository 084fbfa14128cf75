#!/usr/bin/env python3
"""A client that takes too many connections is refused, the others are served, and raftkv doctor names it."""
import contextlib
import http.client
import itertools
import json
import re
import uuid

from harness.cases import cases_in, check, run_cases, same
from harness.client import TIMEOUT_S
from harness.waiting import wait_for
from patient import Patient

ROOT = "11111111-1111-4111-8111-111111111111"
LIMIT, ADMITTED, SHARE = 400, 350, 311
STREAM = "/v1/watch/quiet/"
CARELESS, OTHER = "127.0.0.77", "127.0.0.78"


class Stage(contextlib.ExitStack):
    def __enter__(self):
        flags = ["--max-connections", str(LIMIT), "--acl", "on", "--acl-default-policy", "allow"]
        self.cluster = self.enter_context(contextlib.closing(Patient(1, flags, RAFTKV_TOKEN=ROOT)))
        self.node = self.cluster.nodes[0].start()
        wait_for("the node", lambda: self.node.request("GET", "/readyz").status == 200)
        self.node.request("PUT", "/v1/acl/bootstrap?insecure-peers", {"BootstrapSecret": ROOT})
        return self

    def put(self, path, body):
        response = self.node.request("PUT", path, body, token=ROOT)
        same(response.status, 200, path)
        return json.loads(response.body or "null")

    def token(self, name):
        return self.put("/v1/acl/token", {"Description": name})["SecretID"]

    def connect(self, source=CARELESS):
        """The connection stays open until the end of the case, even after a refusal."""
        link = http.client.HTTPConnection(self.node.client, timeout=TIMEOUT_S, source_address=(source, 0))
        link.connect()
        self.callback(link.close)
        return link

    def ask(self, path, token="", method="GET", body=None, source=CARELESS, link=None):
        link = link or self.connect(source)
        link.request(method, path, body and json.dumps(body), {"X-Consul-Token": token})
        return self.enter_context(link.getresponse())

    def leak(self, ask):
        """Returns the number of requests before the first refusal."""
        for count in range(10 * LIMIT):
            if (response := ask()).status == 429:
                check(b"holds its share" in response.read(), "the refusal does not name its cause")
                return count
        raise AssertionError("nothing was refused")

    def metric(self, name):
        text = self.node.request("GET", "/metrics", token=ROOT).body.decode()
        return int(re.search(rf"^raftkv_{name} (\d+)$", text, re.M)[1])

    def names(self, evidence):
        return self.cluster.finds("shortage", "warning", "n1", evidence)


def test_leaked_streams_cost_others_at_the_same_address_nothing():
    with Stage() as stage:
        careless, others = stage.token("leaky"), [stage.token("fleet") for _ in range(5)]
        stage.put("/v1/kv/shop.json", {"a": 1})
        stage.put("/v1/apps/definition/shop", {"Layers": [{"Name": "shop.json"}]})
        check(SHARE - 15 <= stage.leak(lambda: stage.ask(STREAM, careless)) <= SHARE, "the share is wrong")
        for token in *others, "":
            same(stage.ask(STREAM, token).status, 200)
        check(stage.leak(lambda: stage.ask(f"{STREAM}?token={careless}", source=OTHER)) <= 15,
              "the token has another share at another address")
        beat = {"Instance": "i", "Node": "box", "Incarnation": 1, "Sequence": 1, "Status": "passing"}
        same(stage.ask("/v1/apps/heartbeat/shop?wait=0s", careless, "PUT", beat).status, 200)
        finding = stage.names(rf"\(token: leaky\) held \d+ of {ADMITTED} connections")
        check(careless not in str(finding), "the finding has the secret")


def test_invented_tokens_count_as_their_address():
    with Stage() as stage:
        stage.leak(lambda: stage.ask("/v1/kv/a", str(uuid.uuid4())))
        same(stage.ask(STREAM, source=OTHER).status, 200)
        stage.names(rf"^{CARELESS} \(token: none\) held 3")


def test_blocking_query_counts_for_its_token_on_a_reused_connection():
    with Stage() as stage:
        careless, other = stage.token("leaky"), stage.token("fleet")
        index = stage.ask("/v1/kv/quiet").headers["X-Consul-Index"]  # a future index waits only 10 s
        for _ in range(250):
            link = stage.connect()
            stage.ask("/v1/kv/a", other, link=link).read()
            link.request("GET", f"/v1/kv/quiet?index={index}&wait=10m", headers={"X-Consul-Token": careless})
        wait_for("the queries", lambda: stage.metric("watchers") == 250)
        check(stage.leak(lambda: stage.ask(STREAM, careless)) <= SHARE - 250, "the queries were not counted")
        same(stage.ask(STREAM, other).status, 200)


def test_essential_requests_are_served_by_a_full_node():
    with Stage() as stage:
        session = stage.put("/v1/session/create", {"TTL": "1h"})["ID"]
        stage.put("/v1/agent/check/register", {"Name": "beat", "TTL": "1h"})
        sources = (f"127.0.{1 + i // 200}.{1 + i % 200}" for i in itertools.count())
        stage.leak(lambda: stage.ask(STREAM, source=next(sources)))
        for _ in range(LIMIT - ADMITTED):
            same(stage.ask(f"/v1/session/renew/{session}", method="PUT").status, 200)
            same(stage.ask("/v1/agent/check/update/beat", "", "PUT", {"Status": "passing"}).status, 200)
            same(stage.ask("/healthz").status, 200)
        stage.names("connections")
        stage.cluster.until("a complete report", lambda report: report["complete"])


def test_silent_connections_make_room():
    with Stage() as stage:
        for _ in range(LIMIT // 4 + 25):
            for _ in range(3):
                stage.connect()
            stage.connect().send(b"GET /v1/kv/a HTTP/1.1\r\n")
            with contextlib.closing(stage.connect()) as link, stage.ask("/v1/kv/a", link=link) as response:
                same(response.status, 404)


def test_largest_holder_gives_way_to_a_growing_client():
    with Stage() as stage:
        left = ADMITTED - stage.leak(lambda: stage.ask(STREAM))

        def watch():
            response = stage.ask(STREAM, source=OTHER)
            return response.status == 200 or response.close()
        for _ in range(left + 10):
            wait_for("room", watch)


run_cases(cases_in(globals()))
