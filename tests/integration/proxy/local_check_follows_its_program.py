#!/usr/bin/env python3
"""A proxy with --local-checks reports its program's health to a cluster, and keeps a dead machine's instance
out of lookups. proxy_runs_local_checks has the cases that need network namespaces."""
import socket

from harness.build import RAFTKV, RAFTKVD
from harness.cases import cases_in, run_cases, same
from harness.cluster import Cluster
from harness.proxy import Proxy
from harness.waiting import wait_for, wait_for_value


def test_lookups_follow_the_program_while_its_proxy_runs() -> None:
    with Cluster(RAFTKVD, 3, ["--busy-poll=off"]) as cluster:
        def offered() -> list[int]:
            return [len(node.json("/v1/health/service/web?passing")) for node in cluster.nodes]

        flags = ["--node=m", f"--members-file={cluster.directory}/m", "--local-checks"]
        with Proxy(RAFTKV, cluster.directory, [node.client for node in cluster.nodes], flags) as proxy:
            wait_for("the checks", lambda: "running this machine's checks" in proxy.log())
            with socket.create_server(("127.0.0.1", 0)) as program:
                port = program.getsockname()[1]
                body = {"Name": "web", "Port": port, "Check": {"TCP": f"127.0.0.1:{port}", "Interval": "1s"}}
                same(proxy.request("PUT", "/v1/agent/service/register", body).status, 200)
                wait_for_value("the running program", offered, [1, 1, 1])
            wait_for_value("the stopped program", offered, [0, 0, 0])
            with socket.create_server(("127.0.0.1", port)):
                wait_for_value("the restarted program", offered, [1, 1, 1])
                proxy.kill()  # a check that the members ran would go on passing
                wait_for_value("the dead machine", offered, [0, 0, 0], 60)
                proxy.start()
                wait_for_value("the machine's return", offered, [1, 1, 1], 60)


run_cases(cases_in(globals()))
