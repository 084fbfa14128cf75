#!/usr/bin/env python3
"""proxy.py BUILD -- measures what `raftkv proxy` adds to a read, its memory, and its time to leave a node."""
import http.client
import ssl
import statistics
import subprocess
import sys
import time

from harness.cases import same
from harness.processes import resident_kib
from harness.proxy import tls_cluster_with_proxy
from harness.waiting import pause

PATH = "/v1/health/service/consul"


def read(connection):
    connection.request("GET", PATH)
    response = connection.getresponse()
    response.read()
    same(response.status, 200)


def curl(*words):
    subprocess.run(["curl", "-sSf", "--noproxy", "*", "-o", "/dev/null", *words], check=True)


def timed_ms(action):
    began = time.perf_counter()
    action()
    return (time.perf_counter() - began) * 1000


def compare(what, count, direct, proxied):
    pairs = [(timed_ms(direct), timed_ms(proxied)) for _ in range(count)]
    print(f"| {what} |", *(f"{statistics.median(times):.2f} ms |" for times in zip(*pairs)))


def memory(what, proxy):
    total, own = (resident_kib(proxy.process, field) / 1024 for field in ("VmRSS", "RssAnon"))
    print(f"| Resident memory, {what} | | {total:.1f} MiB ({own:.1f} without shared code) |")


def measure(cluster, proxy, cert):
    def used():
        name = proxy.json("/v1/status/node")["node"]
        return next(node for node in cluster.nodes if node.name == name)

    print("| | Directly, with TLS | Through the proxy |\n|---|---:|---:|")
    node = used()
    memory("idle", proxy)
    node.request("PUT", "/v1/kv/a", "1")
    index = node.request("GET", "/v1/kv/a").headers["X-Consul-Index"]
    waits = [http.client.HTTPConnection(proxy.client) for _ in range(100)]
    for wait in waits:
        wait.request("GET", f"/v1/kv/a?index={index}")
    direct = http.client.HTTPSConnection(node.client, context=ssl.create_default_context(cafile=cert))
    proxied = http.client.HTTPConnection(proxy.client)
    compare("A lookup on a kept connection", 5000, lambda: read(direct), lambda: read(proxied))
    compare("One curl", 200, lambda: curl("--cacert", cert, f"https://{node.client}{PATH}"),
            lambda: curl(proxy.client + PATH))
    memory("with 100 waiting queries", proxy)
    for fault, name in ("kill", "killed"), ("pause", "frozen"):
        times = []
        for _ in range(5):
            getattr(node := used(), fault)()
            times.append(timed_ms(lambda: read(proxied)))
            node.resume() if fault == "pause" else node.start()
            cluster.wait_until_ready()
            pause(1.5)
        print(f"| The first lookup after its node is {name}, slowest of 5 | | {max(times):.0f} ms |")


def main(build):
    with tls_cluster_with_proxy(f"{build}/raftkvd", f"{build}/raftkv") as (cluster, proxy):
        measure(cluster, proxy, proxy.ca)


main(sys.argv[1])
