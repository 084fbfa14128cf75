"""Compares the nodes' CPU time under TLS and plain HTTP, on the same nodes in one run."""
import contextlib
import json
import re
import resource
import ssl
import statistics
import subprocess
import sys
from pathlib import Path

from fixture import FILES, Node, answer, ask, client_hello, connect, context, is_closed, members, run, send
from harness.cases import same
from harness.processes import HOST, resident_kib
from harness.waiting import pause

MANY = 10000
SCRIPTS = Path(__file__).parent.parent / "bench"


def cpu_us(*nodes):
    threads = (path for node in nodes for path in Path(f"/proc/{node.pid}/task").glob("*/schedstat"))
    return sum(int(path.read_text().split()[0]) for path in threads) / 1000


def resident_mib(node):
    return resident_kib(node) // 1024


def sample_after(seconds, leader, nodes):
    pause(seconds)
    counts = re.findall(rb'requests_total.*"/v1/kv/",code="200"} (\d+)', leader.ask(None, "/metrics")[1])
    return cpu_us(*nodes), sum(map(int, counts))


def cost_us(nodes, scheme, script):
    """Measures keep-alive requests. The first second, which includes the handshakes, is excluded."""
    leader = next(node for node in nodes if node.status(None)["role"] == "leader")
    with subprocess.Popen(["wrk", "-t1", "-c64", "-d3s", "-s", SCRIPTS / f"{script}.lua",
                           f"{scheme}://{HOST}:{leader.port}"], stdout=subprocess.PIPE) as load:
        first, last = sample_after(1, leader, nodes), sample_after(1.9, leader, nodes)
        same(load.stdout.read().split()[-1], b"0")
    return (last[0] - first[0]) / (last[1] - first[1])


def measure(nodes):
    costs = {}
    for scheme, mode in (("http", "accept"), ("https", "send")) * 3:
        for node in nodes:
            node.ready()
            same(node.reload(None, peer_tls=mode)[0], 200)
        for script in ("put", "get"):
            costs.setdefault((script, scheme), []).append(cost_us(nodes, scheme, script))
    return {key: statistics.median(values) for key, values in costs.items()}


def requests_stay_within_their_budget():
    settings = {"client_tls": "accept", "peer_tls": "accept", "log_store": "sqlite", "http_threads": 1}
    with contextlib.ExitStack() as stack:
        costs = measure([stack.enter_context(Node(i, initial_cluster=members(3), **settings, **FILES))
                         for i in (1, 2, 3)])
    over = []
    for script, budget in (("get", 2), ("put", 1.5)):
        plain, secure = costs[script, "http"], costs[script, "https"]
        print(f"{script}: {plain:.1f} us plain, {secure:.1f} us under TLS: "
              f"{secure / plain:.2f} times, at most {budget}")
        over += [script] * (secure > plain * budget)
    same(over, [])


def many_readers_wait():
    tls, readers = context(), []
    tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE  # or the client takes most of the time
    with Node(client_tls="require", **FILES) as node, connect(node.port, tls) as writer:
        node.ready()
        ask(writer, "/v1/kv/key", "PUT", b"before")
        index = json.loads(ask(writer, "/v1/kv/key")[1])[0]["ModifyIndex"]
        for _ in range(MANY):
            readers.append(connect(node.port, tls))
            send(readers[-1], f"/v1/kv/key?raw&index={index}")
        before, size = cpu_us(node), resident_mib(node)
        node.ask(tls, "/v1/kv/key", "PUT", b"after")
        same({answer(reader) for reader in readers}, {(200, b"after")})
        print(f"{MANY} waiting readers: {size} MiB, answered with {(cpu_us(node) - before) / 1000:.0f} ms")
        readers.clear()


def hold_half_handshakes(node, what, first):
    halves = []
    for i in range(MANY):
        halves.append(connect(node.port, first=first))
        if i % 1000 == 999:
            same(node.ask(context(), "/healthz")[0], 200)
    before = cpu_us(node)
    pause(1)
    share = (cpu_us(node) - before) / 1e6
    print(f"{MANY} times {what}: {resident_mib(node)} MiB, then {share:.1%} of a core")
    assert share < 0.15 and is_closed(halves[0])


def half_handshakes_cost_little():
    with Node(client_tls="require", http_threads=1, **FILES) as node:
        hold_half_handshakes(node, "half a ClientHello", client_hello()[:100])
        hold_half_handshakes(node, "a ClientHello and no more", client_hello())
        node.logs("too many TLS handshakes are in progress")


resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
if sys.argv[-1] == "many":
    run(many_readers_wait, half_handshakes_cost_little)
else:
    run(requests_stay_within_their_budget)
