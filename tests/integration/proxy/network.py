"""network.py RAFTKVD RAFTKV -- the cases of proxy_copes_with_firewalls_and_dns.sh."""
import concurrent.futures
import subprocess
import sys

from balancer import balanced
from harness.cases import cases_in, run_cases_together, same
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


run_cases_together(cases_in(globals()))
