#!/usr/bin/env python3
"""Programs start without a quorum, and a canary returns to the stable version without failing its rollout."""
import contextlib
import http.client
import http.server
import json
import os
import threading
import time
import uuid
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from beating import Process
from harness.cases import check, same
from harness.cluster import Cluster, Node
from harness.processes import free_port
from harness.waiting import wait_for, wait_for_value
from running import PAUSED, QUICK, RELOAD, run_all
from running_shop import RAFTKVD, Shop, cached, cli, expect, expect_events, expect_text, text

PATIENT = PAUSED | {"Bake": "1ms"}


@contextlib.contextmanager
def members(shop: Shop, count: int) -> Iterator[list[Node]]:
    """Moves the app to a cluster, whose first member is shop.node."""
    alone = shop.node
    os.mkdir("cluster")
    with Cluster(RAFTKVD, count, ["--election-timeout=2s"], os.path.abspath("cluster")) as cluster:
        shop.node = cluster.nodes[0]
        os.environ["RAFTKV_ADDR"] = ",".join(node.client for node in cluster.nodes)
        shop.put("a")
        shop.define()
        try:
            yield cluster.nodes
        finally:
            for process in shop.processes:
                process.kill()  # a deregistration would wait for a leader
            shop.node = alone


def await_no_leader(node: Node) -> None:
    wait_for("the loss of the leader", lambda: node.request("GET", "/v1/status/leader").body.strip() == b'""')


def test_program_starts_with_the_newest_of_the_members_and_the_cache(shop: Shop) -> None:
    with members(shop, 4) as nodes:
        cli("app", "export-cache", "shop/prod", "old")
        shop.put("b")
        newer = json.loads(cli("app", "export-cache", "shop/prod"))
        newer["Version"] |= {"Number": "10", "ID": str(uuid.uuid4()), "Document": '{"v":"z"}'}
        Path("new").write_text(json.dumps(newer))
        shop.define(Policy=PAUSED)
        shop.put("candidate")
        for node in nodes[1:]:
            node.kill()
        await_no_leader(shop.node)
        await_no_leader(nodes[1].start())  # it cannot apply its log, so it lacks the app
        everybody = "--addr=" + ",".join(node.client for node in nodes[::-1])
        for name in "none", "old", "new":
            cache = [] if name == "none" else [f"--cache={name}"]
            shop.run(everybody, "--timeout=1s", "--ttl=1s", *cache,
                     command=["sh", "-c", f"echo $V >{name}.v"])
        wait_for_value("the starts", lambda: [text(f"{name}.v") for name in ("none", "old", "new")],
                       ["b\n", "b\n", "z\n"], 60)
        heard = f"version 2 from http://{shop.node.client}, which last heard from a leader"
        same(text("log").count(heard), 2)
        same(text("log").count("using the settings that were cached in new"), 1)


def test_rejected_cache_gives_way_to_an_older_version_of_the_same_cluster(shop: Shop) -> None:
    with members(shop, 2) as nodes:
        newer = json.loads(cli("app", "export-cache", "shop/prod"))
        newer["Version"] |= {"Number": "10", "ID": str(uuid.uuid4()), "Document": '{"v":"z"}'}
        Path("ours").write_text(json.dumps(newer))
        Path("foreign").write_text(json.dumps(newer | {"Cluster": uuid.uuid4().hex}))
        nodes[1].kill()
        await_no_leader(shop.node)
        flags = [f"--addr={shop.node.client}", "--timeout=1s", "--ttl=1s", "--validate=[ $V != z ]"]
        shop.run(*flags, "--cache=ours", command=["sh", "-c", "echo $V >started"])
        expect_text("started", "a\n")
        expect_text("log", f"starting with version 1 from http://{shop.node.client}")
        cli("app", "run", "shop/prod", "--port=1", *flags, "--cache=foreign", "--", "true",
            status=1, says="was not started")


def test_exported_cache_works_from_a_secret_volume(shop: Shop) -> None:
    shop.define(Policy=PAUSED)
    shop.put("candidate")
    exported = json.loads(cli("app", "export-cache", "shop/prod"))
    exported["Version"]["SavedAt"] -= 3 * 3600
    os.makedirs("secret/..data")
    Path("secret/..data/cache").write_text(json.dumps(exported))
    os.chmod("secret/..data/cache", 0o444)
    os.symlink("..data/cache", "secret/cache")
    cli("app", "export-cache", "mail", status=1, says="does not exist")
    cli("app", "export-cache", "shop/prod", "secret", status=1, says="cannot write the cache")
    shop.node.kill()
    cli("app", "run", "shop/prod", "--port=1", "--", "true", status=1, says="none are cached")
    shop.run("--cache=secret/cache", "--drain=1ms", *QUICK)
    expect_text("log", "cached in secret/cache 3h00m ago")
    expect_events("start a")
    shop.start_node()
    expect(shop.rollout, "paused")
    expect_events("start a, stop, start candidate")
    cli("app", "promote", "shop/prod", "--all")
    shop.put("a")
    expect(shop.state, "passing 3")
    expect_events("start a, stop, start candidate, stop, start a")
    check("cannot write" not in text("log"), "the wrapper tried to replace the file")


class Proxy(http.server.ThreadingHTTPServer):
    """Forwards requests to the node, and records the limits that the canaries have received."""

    def __init__(self, shop: Shop) -> None:
        super().__init__(("127.0.0.1", 0), Forwarder)
        self.shop, self.flag = shop, f"--addr=127.0.0.1:{self.server_port}"
        self.limits: set[int] = set()
        self.loses_heartbeats = False
        self.losses: list[float] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def pause_with_limits(self, policy: dict[str, Any], *limits: int) -> None:
        """Shortens the ReadyTimeout only after the switch, which can take long on a busy machine."""
        self.shop.put("b")
        expect(self.shop.rollout, "paused")
        self.shop.define(Policy=policy | {"ReadyTimeout": "4s"})
        wait_for("the new limits", lambda: self.limits.issuperset(limits))


class Forwarder(http.server.BaseHTTPRequestHandler):
    server: Proxy

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        is_heartbeat = self.path.startswith("/v1/apps/heartbeat/")
        with contextlib.suppress(OSError, http.client.HTTPException):
            response = self.server.shop.node.request(self.command, self.path, body or None,
                                                     headers=dict(self.headers))
            if is_heartbeat and self.server.loses_heartbeats:
                self.server.losses.append(time.monotonic())
                return
            self.send_response_only(response.status)
            for name, value in response.headers.items():
                self.send_header(name, value)
            self.send_header("Connection", "close")
            self.end_headers()
            self.wfile.write(response.body)
            if is_heartbeat and response.status == 200:
                self.server.limits.add(json.loads(response.body).get("RevertAfterMs", 0))
    do_PUT = do_GET


def canary_loses_its_leader(shop: Shop, switch: str, *flags: str) -> None:
    proxy = Proxy(shop)
    shop.define(Policy=PATIENT)
    shop.serve(proxy.flag, "--ttl=6s", "--drain=1ms", "--cache=cache", *QUICK, *flags)
    expect(cached, "a")
    proxy.pause_with_limits(PATIENT, 4000)
    expect_events(f"start a, {switch} b")
    shop.node.kill()
    expect_events(f"start a, {switch} b, {switch} a")
    expect_text("log", "returning from the candidate to version 1")
    shop.start_node()
    shop.define(Policy=PATIENT)
    expect_events(f"start a, {switch} b, {switch} a, {switch} b")
    expect(lambda: shop.instance()["Progress"], "ready")
    same((shop.rollout(), shop.status()["Rollout"]["Failures"]), ("paused", 0))
    Path("crash-b").write_text("1")
    expect(shop.rollout, "failed")


def test_canary_restarts_with_the_stable_version_and_resumes(shop: Shop) -> None:
    canary_loses_its_leader(shop, "stop, start")


def test_canary_reloads_the_stable_version_and_resumes(shop: Shop) -> None:
    canary_loses_its_leader(shop, "reload", *RELOAD)


def test_crash_without_a_leader_still_fails_the_rollout(shop: Shop) -> None:
    """The second canary reverts later than the first one would, and so serves as the clock."""
    proxy, policy = Proxy(shop), PATIENT | {"Steps": ["2", "pause", "100%"]}
    flags = [proxy.flag, "--ttl=6s", "--drain=1ms", *QUICK]
    shop.define(Policy=policy)
    shop.serve("--id=first", *flags)
    shop.port = free_port()
    shop.run("--id=second", *flags, command=["sh", "-c", "printf $V >>clock; exec tail -f /dev/null"])
    expect_text("clock", "a")
    expect(lambda: shop.status()["Counts"]["Healthy"], 2)
    proxy.pause_with_limits(policy, 4000, 8000)
    expect_events("start a, stop, start b")
    expect_text("clock", "ab")
    shop.node.kill()
    Path("crash-b").write_text("1")
    expect_events("start a, stop, start b, start a")
    os.remove("crash-b")
    wait_for_value("the second canary's revert", lambda: text("clock"), "aba")
    same(text("log").count("returning from the candidate"), 1)
    shop.start_node()
    expect(shop.rollout, "failed")
    same(shop.status()["Rollout"]["Reason"], "exited")
    expect_events("start a, stop, start b, start a")


def test_canary_stays_while_a_leader_answers_its_reads(shop: Shop) -> None:
    proxy = Proxy(shop)
    shop.define(Policy=PATIENT)
    shop.serve(proxy.flag, "--ttl=6s", *RELOAD, *QUICK)
    proxy.pause_with_limits(PATIENT, 4000)
    proxy.loses_heartbeats = True
    wait_for("the end of the ReadyTimeout", lambda: proxy.losses and proxy.losses[-1] > proxy.losses[0] + 6)
    expect_events("start a, reload b")


def test_canaries_revert_and_return_one_at_a_time(shop: Shop) -> None:
    def progress() -> list[str]:
        return sorted(it["Progress"] for it in shop.status()["Instances"])

    def ready_count() -> int:
        for it in fleet:
            if version := it.beat().get("Version"):
                it.apply(version["ID"])
        return progress().count("ready")

    def limits() -> list[int]:
        return sorted(it.beat().get("RevertAfterMs", 0) for it in fleet)
    shop.define(Policy={"Steps": ["2", "pause", "100%", "pause"], "Bake": "1ms", "ReadyTimeout": "100s"})
    fleet = [Process(shop, name).start() for name in "xyz"]
    shop.put("b")
    expect(ready_count, 2)
    expect(shop.rollout, "paused")
    same(limits(), [0, 100_000, 200_000])
    for it in fleet:
        if (candidate := it.state["Applied"]) != it.started:
            it.state |= {"Applied": it.started, "Received": it.started}
            it.beat(f"reverted={candidate}")
    same(progress(), ["", "", "switching"])
    expect(ready_count, 2)
    same(shop.status()["Rollout"]["Failures"], 0)
    cli("app", "promote", "shop/prod")
    expect(ready_count, 3)
    same(limits(), [0, 0, 0])
    fleet[0].beat(Applied=fleet[0].started)  # without the header, this is a crash
    expect(shop.rollout, "failed")


if __name__ == "__main__":
    run_all(globals())
