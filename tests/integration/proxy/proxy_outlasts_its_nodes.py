#!/usr/bin/env python3
"""Clients of a proxy keep working while real nodes are killed, frozen and restarted. SEED selects the
sequence."""
import collections
import concurrent.futures
import contextlib
import functools
import http.client
import json
import random
import subprocess
import threading
from pathlib import Path

from harness.build import RAFTKV, RAFTKVD
from harness.cases import cases_in, check, run_cases, same, setting
from harness.cluster import Cluster
from harness.proxy import Proxy, tls_cluster_with_proxy
from harness.waiting import wait_for

LOOKUP = "/v1/health/service/"
proxied_cluster = functools.partial(tls_cluster_with_proxy, RAFTKVD, RAFTKV)


def node_in_use(cluster, proxy):
    name = proxy.json("/v1/status/node")["node"]
    return next(node for node in cluster.nodes if node.name == name)


def register(proxy, name, number=1):
    body = {"Node": f"host{number}", "Address": "127.0.0.1", "Service": {"Service": name, "Port": number}}
    wait_for("the registration", lambda: proxy.request("PUT", "/v1/catalog/register", body).status == 200)


class Clients:
    """Each method is one step of a client."""

    def __init__(self, proxy):
        self.proxy, self.steps, self.stop = proxy, collections.Counter(), threading.Event()
        self.acknowledged, self.index, self.outcomes = 0, 1, {}

    def run(self, step):
        while not self.stop.wait(0.02):
            step()
            self.steps[step] += 1

    def ask(self, method, path, body=None, **options):
        got = self.proxy.request(method, path, body, **options)
        same(got.status, 200, f"{method} {path}: {got.body}")
        return got

    def write_with_key(self):
        number = self.acknowledged + 1
        self.ask("PUT", "/v1/kv/counter", str(number), headers={"Idempotency-Key": f"key{number}"})
        self.acknowledged = number

    def create(self):
        """A second application would fail its condition."""
        key = f"made/{len(self.outcomes)}"
        got = self.proxy.request("PUT", f"/v1/kv/{key}?cas=0", "x")
        self.outcomes[key] = got.body.decode() if got.status == 200 else got.headers["X-Raftkv-Outcome"]

    def read(self):
        least = self.acknowledged
        check(int(self.ask("GET", "/v1/kv/counter?raw").body) >= least, "a key was stale")

    def watch(self):
        index = int(self.ask("GET", f"/v1/kv/counter?index={self.index}").headers["X-Consul-Index"])
        check(index >= self.index, "the index went back")
        self.index = index

    def look_up(self):
        same(len(json.loads(self.ask("GET", LOOKUP + "db").body)), 1)


def test_losing_one_node_fails_no_request_and_doubles_no_write():
    seed = int(setting("SEED", 1))
    print(f"SEED={seed}")
    faults = [(fault, whom) for fault in ("kill", "pause", "stop") for whom in ("used", "leader")]
    random.Random(seed).shuffle(faults)
    with concurrent.futures.ThreadPoolExecutor(5) as pool, proxied_cluster() as (cluster, proxy):
        register(proxy, "db")
        clients = Clients(proxy)
        clients.write_with_key()
        steps = clients.write_with_key, clients.create, clients.read, clients.watch, clients.look_up
        runs = [pool.submit(clients.run, step) for step in steps]

        def wait_for_all(what):
            before = clients.steps.copy()
            wait_for(what, lambda: [run.result() for run in runs if run.done()]
                     or all(clients.steps[step] > before[step] + 5 for step in steps), 60)
        try:
            for fault, whom in faults:
                node = node_in_use(cluster, proxy) if whom == "used" else cluster.wait_for_leader()
                getattr(node, fault)()
                wait_for_all(f"the clients after {fault} of the {whom} node")
                node.resume() if fault == "pause" else node.start()
                cluster.wait_until_ready()
                wait_for_all("the clients of the whole cluster")
        finally:
            clients.stop.set()
        runs[1].result()
        made = set(proxy.json("/v1/kv/made/?keys"))
        for key, outcome in clients.outcomes.items():
            same((outcome, key in made), ("true", True), key)


def test_waits_leave_a_frozen_node():
    with concurrent.futures.ThreadPoolExecutor() as pool, proxied_cluster() as (cluster, proxy):
        proxy.request("PUT", "/v1/kv/a", "old")
        index = proxy.request("GET", "/v1/kv/a").headers["X-Consul-Index"]
        query = pool.submit(proxy.request, "GET", f"/v1/kv/a?raw&index={index}")
        connection = http.client.HTTPConnection(proxy.client, timeout=60)
        connection.request("GET", "/v1/watch/a")
        stream = connection.getresponse()
        check(stream.readline(), "the stream is empty")
        node_in_use(cluster, proxy).pause()
        with contextlib.suppress(http.client.IncompleteRead):
            stream.read()
        wait_for("the write", lambda: cluster.awake()[0].request("PUT", "/v1/kv/a", "new").status == 200)
        same(query.result()[:2], (200, b"new"))


def test_lookups_outlast_the_cluster():
    with concurrent.futures.ThreadPoolExecutor() as pool, proxied_cluster() as (cluster, proxy):
        first, second, last = cluster.nodes
        register(proxy, "db")
        register(proxy, "web", 2)
        index = proxy.request("GET", LOOKUP + "db").headers["X-Consul-Index"]
        query = pool.submit(proxy.request, "GET", f"{LOOKUP}db?index={index}", timeout=600)
        wait_for("the copy", lambda: last.json(LOOKUP + "web"))
        first.kill()
        second.kill()
        # At first, only the member knows web. In the end, it has restarted and serves nothing.
        for fault in (lambda: None), last.pause, last.kill, last.start:
            fault()
            strict = [pool.submit(proxy.request, "GET", path)
                      for path in ("/v1/kv/a", "/v1/kv/a?index=1", LOOKUP + "db?consistent")]
            for name in "web", "db":
                got = proxy.request("GET", LOOKUP + name)
                same((got.status, got.headers["X-Cache"], "Age" in got.headers), (200, "HIT", True), got.body)
                same(json.loads(got.body)[0]["Service"]["Service"], name)
            same([each.result().status for each in strict], [500] * 3)
            check(not query.done(), "the waiting query has ended")
        first.start()
        register(proxy, "db", 3)
        same(len(json.loads(query.result().body)), 2)


def test_a_replaced_ca_is_used_without_a_restart():
    with proxied_cluster() as (cluster, first):
        ca = Path(first.ca).with_name("replaced.pem")
        other = subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=x",
                                "-keyout", "/dev/null"], check=True, capture_output=True).stdout
        ca.write_bytes(Path(first.ca).read_bytes())
        with Proxy(RAFTKV, ca.parent, [cluster.nodes[0].client], ["--ca", str(ca)]) as proxy:
            wait_for("the proxy", proxy.is_ready)
            ca.write_bytes(other)
            wait_for("distrust", lambda: not proxy.is_ready())
            ca.write_bytes(Path(first.ca).read_bytes())
            wait_for("trust", proxy.is_ready)


def test_web_pages_are_judged_as_at_a_node():
    with Cluster(RAFTKVD, 1, ["--allowed-origins=https://app.example"]) as cluster, \
            Proxy(RAFTKV, cluster.directory, [cluster.nodes[0].client]) as proxy:
        for headers, status in [
            ({"Origin": f"http://{proxy.client}"}, 200), ({"Origin": "https://app.example"}, 200),
            ({"Origin": "https://other.example"}, 403), ({"Sec-Fetch-Site": "cross-site"}, 403),
            ({"Origin": "http://rebound.example", "Host": "rebound.example"}, 403),
        ]:
            same(proxy.request("PUT", "/v1/kv/a", "x", headers=headers).status, status, str(headers))
        for headers, status in [
            ({}, 200), ({"Accept-Language": "*", "Sec-Fetch-Mode": "cors"}, 200),
            ({"Accept-Language": "en"}, 403),
        ]:
            response = proxy.request("GET", "/v1/kv/a", headers=headers | {"Host": "a.example"})
            same(response.status, status, str(headers))


run_cases(cases_in(globals()))
