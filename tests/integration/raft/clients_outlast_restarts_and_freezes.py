#!/usr/bin/env python3
"""Busy clients see no failure in a rolling restart, and a frozen leader neither holds up nor doubles their
writes."""
import itertools
import os
import threading
from concurrent.futures import ThreadPoolExecutor

from harness.build import RAFTKVD
from harness.cases import cases_in, run_cases, same
from harness.cluster import Cluster
from harness.waiting import wait_for

# A graceful stop resets some new connections unless the node may attach a socket filter.
os.environ["RK_CAPABILITIES"] = "net_admin"
# A busy machine must not cause elections, which would leave outcomes unknown.
FLAGS = ["--election-timeout", "2s"]


def send(nodes, first, *request):
    """Moves on to the next node only after a refused connection."""
    for node in nodes[first:] + nodes:
        response = node.request(*request)
        if b"ConnectionRefusedError" not in response.body:
            break
    return response


def test_rolling_restart():
    with Cluster(RAFTKVD, 3, FLAGS) as cluster, ThreadPoolExecutor(9) as pool:
        nodes, done = cluster.nodes, threading.Event()
        same(nodes[0].request("PUT", "/v1/kv/quiet", "1").status, 200)
        index = nodes[0].request("GET", "/v1/kv/quiet").headers["X-Consul-Index"]

        def write_and_read(number):
            for count in itertools.takewhile(lambda _: not done.wait(0.02), itertools.count()):
                same(send(nodes, number % 3, "PUT", f"/v1/kv/k{number}", str(count))[:2], (200, b"true"))
                same(send(nodes, count % 3, "GET", f"/v1/kv/k{number}?raw")[:2], (200, b"%d" % count))

        def watch(first):
            while not done.is_set():
                same(send(nodes, first, "GET", f"/v1/kv/quiet?raw&index={index}&wait=1s")[:2], (200, b"1"))

        clients = [pool.submit(write_and_read, number) for number in range(6)]
        clients += [pool.submit(watch, first) for first in range(3)]
        try:
            for node in nodes:
                node.stop()
                node.start()
                cluster.wait_until_ready()
        finally:
            done.set()
        for client in clients:
            client.result()


def test_frozen_leader():
    with Cluster(RAFTKVD, 3, FLAGS) as cluster, ThreadPoolExecutor(40) as pool:
        leader = cluster.wait_for_leader()
        others = [node for node in cluster.nodes if node is not leader]
        leader.pause()

        def create(number):
            return others[number % 2].request("PUT", f"/v1/kv/k/{number}?cas=0", "1",
                                              headers={"Idempotency-Key": f"key-{number}"})[:2]

        same(set(pool.map(create, range(40))), {(200, b"true")}, "the responses")
        created = others[0].json("/v1/kv/k/?recurse")
        same(len(created), 40, "the number of keys")
        leader.resume()
        same(wait_for("the former leader", lambda: leader.json("/v1/kv/k/?recurse")), created)


run_cases(cases_in(globals()))
