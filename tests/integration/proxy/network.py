"""network.py RAFTKVD RAFTKV -- the cases of proxy_copes_with_firewalls_and_dns.sh."""
import concurrent.futures
import socket
import subprocess
import sys
import threading
import time

from balancer import balanced
from harness.cases import cases_in, check, run_cases_together, same
from harness.waiting import wait_for

RAFTKVD, RAFTKV = sys.argv[1:]


def test_a_write_that_cannot_be_repeated_fails_when_its_connection_dies():
    with concurrent.futures.ThreadPoolExecutor() as pool, balanced(RAFTKVD, RAFTKV) as (_, balancer, proxy):
        balancer.delayed = b"/acl/policy"
        write = pool.submit(proxy.request, "PUT", "/v1/acl/policy", {}, timeout=20)
        wait_for("the write", lambda: balancer.held)
        rule = f"priority 1 ipproto tcp sport {min(balancer.held)} blackhole"
        subprocess.run(["ip", "rule", "add", *rule.split()], check=True)
        same((write.result().status, write.result().headers.get("X-Raftkv-Outcome")), (500, "unknown"))


def test_an_idle_proxy_rarely_looks_up_a_name_that_does_not_exist():
    queries = []

    def refuse(resolver):
        while True:
            query, client = resolver.recvfrom(512)
            if query.endswith(b"\6absent\4test\0\0\1\0\1"):  # for IPv4
                queries.append(query)
            resolver.sendto(query[:2] + b"\x85\x83" + query[4:], client)

    resolver = socket.socket(type=socket.SOCK_DGRAM)
    resolver.bind(("127.0.0.1", 53))
    threading.Thread(target=refuse, args=[resolver], daemon=True).start()
    with balanced(RAFTKVD, RAFTKV, "absent.test:8500") as (_, balancer, proxy):
        wait_for("the first lookup", lambda: queries)
        began, queries_count, probes_count = time.monotonic(), len(queries), balancer.probes_count
        wait_for("the probes", lambda: balancer.probes_count >= probes_count + 5)
        # While a busy machine delays a probe, no member is ready, and lookups are frequent on purpose.
        is_rare = len(queries) - queries_count <= 1 + (time.monotonic() - began) / 10
        check(is_rare or "no node is ready" in proxy.log(), f"{len(queries)} lookups")


run_cases_together(cases_in(globals()))
