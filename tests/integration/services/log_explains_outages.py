#!/usr/bin/env python3
"""Each member's log tells when and why a service was down or a lock was lost, and tells it once."""
import http.client
import http.server
import json
import shlex
import socket
import subprocess
import threading
from datetime import datetime, timezone
from pathlib import Path

from harness.build import RAFTKVD
from harness.cases import cases_in, check, run_cases_together, same
from harness.cluster import Cluster, Node
from harness.manual import code_block
from harness.processes import free_port
from harness.waiting import wait_for, wait_for_value

FLAGS = ["--busy-poll=off", "--health-timeout=10m"]
SECRET = "s3cret"  # is in every check output, key and session name


def put(node: Node, path: str, body: object = None) -> str:
    got = node.request("PUT", "/v1/" + path, body)
    same(got.status, 200, f"{path}: {got.body}")
    return got.body.decode()


def register(node: Node, service: str, host: str = "h", **definition: object) -> None:
    put(node, f"agent/service/register?node={host}",
        {"Name": service, "Check": {"Status": "passing", **(definition or {"TTL": "1h"})}})


def lines_in(text: str, *events: str) -> list[dict[str, str]]:
    return [dict(word.split("=", 1) for word in shlex.split(line)) for line in text.splitlines()
            if any(f" event={event} " in line for event in events)]


def stories_in(text: str) -> dict[str, str]:
    """Returns the causes of each service's lines. A minus marks those of service_down."""
    causes: dict[str, list[str]] = {}
    for line in lines_in(text, "service_down", "service_up"):
        sign = "-" if line["event"] == "service_down" else ""
        causes.setdefault(line["service"], []).append(sign + line["cause"] + line.get("status", ""))
    return {service: " ".join(words) for service, words in causes.items()}


def whole_log(node: Node) -> str:
    return Path(node.log_path).read_text("utf-8")


def expect(nodes: list[Node], stories: dict[str, str]) -> None:
    for node in nodes:
        wait_for_value(f"the log of {node.name}", lambda: stories_in(whole_log(node)), stories, 30)
        check(SECRET not in whole_log(node), f"{node.name} has logged an output or a key")


def lock(node: Node, keys: list[str], **fields: object) -> str:
    session = json.loads(put(node, "session/create", {"Name": SECRET, **fields}))["ID"]
    for key in keys:
        same(put(node, f"kv/{SECRET}/{key}?acquire={session}").strip(), "true")
    return session


class Failing(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_error(500, SECRET)

    def log_message(self, *_: object) -> None:
        pass


def test_every_member_names_the_cause() -> None:
    with Cluster(RAFTKVD, 3, FLAGS) as cluster, socket.create_server(("127.0.0.1", 0)) as mute, \
            http.server.ThreadingHTTPServer(("127.0.0.1", 0), Failing) as failing:
        threading.Thread(target=failing.serve_forever, daemon=True).start()
        node = cluster.nodes[0]
        register(node, "closed", TCP=f"127.0.0.1:{free_port()}", Interval="1s")
        register(node, "mute", HTTP=f"http://127.0.0.1:{mute.getsockname()[1]}/", Interval="1s", Timeout="1s")
        register(node, "broken", HTTP=f"http://127.0.0.1:{failing.server_port}/", Interval="1s")
        register(node, "silent", TTL="100ms")
        for service in "flap", "drained", "gone", "pair":
            register(node, service)
        register(node, "pair", "other")
        put(node, f"agent/check/fail/service:flap?node=h&note={SECRET}")
        put(node, "agent/check/warn/service:flap?node=h")
        for enable in "true", "false":
            put(node, f"agent/service/maintenance/drained?node=h&enable={enable}&reason={SECRET}")
        put(node, "agent/service/deregister/gone?node=h")
        register(node, "gone")
        put(node, "agent/service/deregister/pair?node=h")
        for service, check_id, owner in [("hosted", "serfHealth", ""), ("dead", "_raftkv_dead:dead", "dead")]:
            for status in "passing", "critical":
                put(node, "catalog/register",
                    {"Node": service, "Address": "127.0.0.1", "Service": {"Service": service},
                     "Check": {"CheckID": check_id, "Name": "c", "ServiceID": owner, "Status": status,
                               "Output": "TTL expired"}})
        expect(cluster.nodes, {
            "closed": "registered -refused", "mute": "registered -timeout", "pair": "registered",
            "broken": "registered -status_code500", "silent": "registered -ttl_expired",
            "flap": "registered -check_failed recovered", "drained": "registered -drain recovered",
            "gone": "registered -deregistered registered", "hosted": "registered -host_failed",
            "dead": "registered -machine_dead"})
        failing.shutdown()

        search = code_block("operations/on-call.md", "outage-search").replace("=web ", "=flap ")
        journal = f"journalctl() {{ cat {shlex.quote(str(node.log_path))}; }}\n"
        found = subprocess.check_output(["bash", "-c", journal + search], text=True)
        same(stories_in(found), {"flap": "registered -check_failed recovered"}, "the manual's search")
        line = lines_in(found, "service_down")[0]
        same([line["host"], line["instance"], line["check"]], ["h", "flap", "service:flap"])
        age = datetime.now(timezone.utc) - datetime.strptime(line["at"], "%Y-%m-%dT%H:%M:%S.%f%z")
        check(-5 < age.total_seconds() < 300, f"the time is wrong: {line}")


def test_sessions_that_lose_locks_are_logged_once() -> None:
    with Cluster(RAFTKVD, 3, [*FLAGS, "--session-ttl-min=1s"]) as cluster:
        cluster.wait_for_catalog()
        node = cluster.nodes[0]
        for host in "failed", "unchecked", "removed":
            put(node, "catalog/register", {"Node": host, "Address": "127.0.0.1",
                                           "Check": {"Name": "c", "Status": "passing"}})
        lock(node, [], Node="failed", NodeChecks=["c"])
        put(node, "session/destroy/" + lock(node, ["destroyed"]))
        wanted = {lock(node, ["a", "b"], Node="failed", NodeChecks=["c"]): "check_failed 2",
                  lock(node, ["c"], Node="unchecked", NodeChecks=["c"]): "check_failed 1",
                  lock(node, ["d"], Node="removed", NodeChecks=[], Behavior="delete"): "node_removed 1",
                  lock(node, ["e"], TTL="2s"): "ttl_expired 1"}
        put(node, "catalog/register", {"Node": "failed", "Address": "127.0.0.1", "Check": {"Name": "c"}})
        put(node, "catalog/deregister", {"Node": "unchecked", "CheckID": "c"})
        put(node, "catalog/deregister", {"Node": "removed"})

        def lost(member: Node) -> list[tuple[str, str]]:
            return sorted((line["session"], f"{line['cause']} {line['locks']}")
                          for line in lines_in(whole_log(member), "locks_lost"))
        for member in cluster.nodes:
            wait_for_value("the sessions", lambda: lost(member), sorted(wanted.items()), 30)
        node.kill()
        node.start()
        cluster.wait_until_ready()
        same(lost(node), sorted(wanted.items()), "after a restart")
        expect(cluster.nodes, {})


def test_restarts_and_elections_repeat_nothing() -> None:
    with Cluster(RAFTKVD, 3, FLAGS) as cluster:
        leader = cluster.wait_for_leader()
        for service in "up", "down", "missed":
            register(leader, service)
        put(leader, "agent/check/fail/service:down?node=h")
        stories = {"up": "registered", "down": "registered -check_failed", "missed": "registered"}
        expect(cluster.nodes, stories)
        leader.kill()
        put(cluster.wait_for_leader(), "agent/check/fail/service:missed?node=h")
        leader.start()
        cluster.wait_until_ready()
        put(leader, "agent/check/fail/service:up?node=h")
        put(leader, "agent/check/pass/service:down?node=h")
        expect(cluster.nodes, {"up": "registered -check_failed", "missed": "registered -check_failed",
                               "down": "registered -check_failed recovered"})


def test_snapshots_repeat_nothing() -> None:
    with Cluster(RAFTKVD, 3, [*FLAGS, "--snapshot-entries=64", "--trailing-entries=16"]) as cluster:
        leader = cluster.wait_for_leader()
        follower = next(node for node in cluster.nodes if node is not leader)
        for service in "up", "down":
            register(leader, service)
        put(leader, "agent/check/fail/service:down?node=h")
        expect(cluster.nodes, {"up": "registered", "down": "registered -check_failed"})
        follower.kill()
        for i in range(400):
            put(leader, f"kv/{i}", "x")
        follower.start()
        wait_for("the snapshot", lambda: "event=installed" in follower.log())
        follower.stop()
        follower.start()
        cluster.wait_until_ready()
        put(leader, "agent/check/fail/service:up?node=h")
        put(leader, "agent/check/pass/service:down?node=h")
        expect(cluster.nodes, {"up": "registered -check_failed",
                               "down": "registered -check_failed recovered"})


def test_restore_logs_only_what_it_changes() -> None:
    with Cluster(RAFTKVD, 1, FLAGS) as cluster:
        node = cluster.nodes[0]
        for service in "same", "returns", "fails":
            register(node, service)
        put(node, "agent/check/fail/service:fails?node=h")
        connection = http.client.HTTPConnection(node.client, timeout=60)
        connection.request("GET", "/v1/snapshot")
        backup = connection.getresponse().read()
        put(node, "agent/check/pass/service:fails?node=h")
        put(node, "agent/service/deregister/returns?node=h")
        register(node, "later")
        connection.request("PUT", "/v1/snapshot?keep-services=false", backup)
        same(connection.getresponse().status, 200, "the restore")
        connection.close()
        stories = {"same": "registered", "returns": "registered -deregistered restore",
                   "fails": "registered -check_failed recovered -restore", "later": "registered -restore"}
        expect([node], stories)
        node.stop()
        node.start()
        cluster.wait_until_ready()
        put(node, "agent/service/deregister/same?node=h")
        expect([node], {**stories, "same": "registered -deregistered"})


run_cases_together(cases_in(globals()))
