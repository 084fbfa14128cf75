#!/usr/bin/env python3
"""One request registers an instance, keeps it alive and brings it its versions, on a secured cluster of three
nodes."""
import contextlib
import http.client
import itertools
import json
import os
import re
import signal
import socket
import subprocess
from concurrent.futures import Future, ThreadPoolExecutor
from pathlib import Path
from typing import Any

from harness.build import RAFTKVD, TEST_FLAGS
from harness.cases import cases_in, check, run_cases, same
from harness.cluster import Cluster
from harness.manual import code_block
from harness.waiting import wait_for

ROOT = "11111111-1111-4111-8111-111111111111"
TURNS, POOL = itertools.count(), ThreadPoolExecutor()


def send(method: str, path: str, body: Any = None, status: int = 200, token: str = ROOT) -> Any:
    """Uses the nodes in turn, and retries during an election."""
    def attempt() -> Any:
        nodes = cluster.running()
        response = nodes[next(TURNS) % len(nodes)].request(method, f"/v1/{path}", body, token=token)
        return response if response.status == status or response.status not in (0, 500) else None
    response = wait_for(path, attempt)
    same(response.status, status, f"{path}: {response.body}")
    if "heartbeat" in path:
        same(response.headers["X-Raftkv-Heartbeat"], "1")
        same(len(response.headers.get_all("X-Raftkv-Cluster")), 1)
    is_json = response.headers["Content-Type"] == "application/json"
    return json.loads(response.body) if is_json else response.body


def audited(text: str) -> list[str]:
    """Returns the status, outcome and operation of the audit records that have the text."""
    return sorted(" ".join(re.findall(r" (?:status|outcome|what)=(\S+)", line)) for node in cluster.nodes
                  for line in node.log().splitlines() if "event=request" in line and text in line)


def log_position() -> tuple[int, int]:
    status = cluster.wait_for_leader().json("/v1/status/node")
    return status["term"], status["commit_index"]


def is_waiting() -> bool:
    return any(b"\nraftkv_watchers 1\n" in node.request("GET", "/metrics", token=ROOT).body
               for node in cluster.nodes)


def token_with(name: str, rules: str) -> str:
    send("PUT", "acl/policy", {"Name": name, "Rules": rules})
    return str(send("PUT", "acl/token", {"Policies": [{"Name": name}]})["SecretID"])


class App:
    def __init__(self, name: str, bake: str = "1h") -> None:
        self.name, self.bake = name, bake
        self.push(1)
        self.define(name)
        identity = {"TemplateName": "builtin/app", "TemplateVariables": {"Name": name}}
        self.token = send("PUT", "acl/token", {"TemplatedPolicies": [identity]})["SecretID"]

    def define(self, service: str) -> None:
        self.service = service
        send("PUT", f"apps/definition/{self.name}", {
            "Layers": [{"Name": f"{self.name}/a.json"}], "Service": service,
            "Policy": {"Steps": ["1", "100%"], "Bake": self.bake, "ReadyTimeout": "1h"}})

    def push(self, value: object) -> None:
        send("PUT", f"kv/{self.name}/a.json", {"v": value})

    def status(self) -> Any:
        return send("GET", f"apps/status/{self.name}")

    def wait_for(self, state: str) -> None:
        wait_for(f"the state {state}", lambda: self.status()["Rollout"]["State"] == state)

    def health(self) -> list[str]:
        return [row["Status"] for row in send("GET", f"health/checks/{self.service}")]


class Process:
    def __init__(self, app: App, **fields: Any) -> None:
        self.app, self.token = app, app.token
        self.state = {"Instance": app.name, "Node": "box", "Incarnation": 100, "Sequence": 0,
                      "Status": "passing", "TTL": "1h"} | fields

    def beat(self, status: int = 200, wait: str = "0s", **once: Any) -> Any:
        self.state["Sequence"] += "Sequence" not in once
        path = f"apps/heartbeat/{self.app.name}?wait={wait}"
        return send("PUT", path, self.state | once, status, self.token)

    def poll(self) -> Future[Any]:
        """Returns once a node holds the request."""
        future = POOL.submit(self.beat, wait="1h")
        wait_for("the wait", is_waiting)
        return future

    def adopt(self, offer: Any) -> None:
        self.state |= {"Received": offer["Version"]["ID"], "Applied": offer["Version"]["ID"]}

    def start(self) -> "Process":
        self.adopt(self.beat(wait="1h"))
        self.beat()
        return self


def test_first_request_registers_and_returns_the_document() -> None:
    app = App("first")
    it = Process(app, Service={"Port": 80, "Tags": ["blue"], "Meta": {"a": "1", "z": "2"}})
    offer = it.beat(wait="1h")
    same(offer, {"Stable": offer["Stable"], "Service": "first", "Document": {"v": 1},
                 "Version": {"ID": offer["Stable"], "Number": 1, "Stage": "stable"}})
    same(app.health(), ["critical"])
    it.adopt(offer)
    same(it.beat(wait="50ms"), {"Stable": offer["Stable"]})
    row = send("GET", "health/service/first?passing")[0]["Service"]
    same((row["Port"], row["Tags"], row["Meta"]), (80, ["blue"], {"a": "1", "raftkv-app": "first", "z": "2"}))
    it.beat(TTL="100ms")
    wait_for("the TTL to expire", lambda: app.health() == ["critical"])
    it.beat()
    same(app.health(), ["passing"])


def test_idle_heartbeats_write_nothing() -> None:
    it = Process(App("idle")).start()

    def is_quiet() -> bool:
        before = log_position()
        for i in range(9):
            it.beat(Traffic={"Requests": i, "Errors": 0, "Seconds": i / 3})
        return log_position() == before
    wait_for("nine heartbeats without an entry", is_quiet)


def test_rollout_wakes_the_request_and_asks_for_evidence_at_once() -> None:
    app = App("good", bake="100ms")
    it = Process(app).start()
    waiting = it.poll()
    app.push(2)
    same((waiting.result()["Version"]["Stage"], waiting.result()["Document"]), ("candidate", {"v": 2}))
    it.adopt(waiting.result())
    it.beat(wait="1h", Traffic={"Requests": 1})
    it.beat()
    app.wait_for("succeeded")
    same(it.beat(), {"Stable": it.state["Applied"]})


def test_abandoned_request_ends() -> None:
    it = Process(App("gone")).start()
    for node in cluster.nodes:
        with contextlib.closing(http.client.HTTPConnection(node.client)) as link:
            link.request("PUT", "/v1/apps/heartbeat/gone", json.dumps(it.state), {"X-Consul-Token": ROOT})
            wait_for("the wait", is_waiting)
        wait_for("the end of the wait", lambda: not is_waiting())
        for port in range(1, 6):  # these are abandoned during their write
            body = it.state | {"Instance": f"gone-{node.name}", "Service": {"Port": port}}
            with contextlib.closing(http.client.HTTPConnection(node.client)) as link:
                link.request("PUT", "/v1/apps/heartbeat/gone?wait=0s", json.dumps(body),
                             {"X-Consul-Token": ROOT})
    it.beat()


def test_revocation_ends_the_wait() -> None:
    it = Process(App("revoked")).start()
    accessor = send("GET", "acl/token/self", token=it.token)["AccessorID"]
    waiting = POOL.submit(it.beat, 403, "1h")
    wait_for("the wait", is_waiting)
    send("DELETE", f"acl/token/{accessor}")
    same(waiting.result(), b"ACL not found")
    wait_for("the audit record", lambda: "403 denied app-offer" in audited("name=revoked"))


def test_crashed_canary_fails_the_rollout_and_its_successor_gets_the_stable_version() -> None:
    app = App("crash")
    old = Process(app).start()
    app.push(2)
    old.beat(wait="1h")
    new = Process(app, Incarnation=101).start()
    same(new.state["Applied"], old.state["Applied"])
    app.wait_for("failed")
    same((app.status()["Rollout"]["Reason"], app.status()["Instances"][0]["Rejected"]), ("exited", 2))


def test_ended_incarnation_changes_nothing() -> None:
    app = App("ended")
    old, new = Process(app).start(), Process(app, Incarnation=200).start()
    same(list(old.beat(409, Status="stopped")), ["Error"])
    same(Process(app, Incarnation=5).beat(409)["NextIncarnation"], 201, "after a step of the clock")
    same(app.health(), ["passing"])
    for _ in range(2):
        same(new.beat(wait="1h", Status="stopped"), {})
    new.beat(409)
    same((old.beat(409)["NextIncarnation"], app.health()), (201, []))
    old.beat(Incarnation=201)
    same(app.health(), ["passing"])


def test_highest_incarnation_does_not_reserve_the_id() -> None:
    app = App("highest")
    Process(app, Incarnation=2 ** 53 - 1).beat(Status="stopped")
    Process(app).start()
    same(app.health(), ["passing"])


def test_absurd_latency_does_not_end_the_heartbeats() -> None:
    it = Process(App("slow"), Traffic={"Requests": 1, "Seconds": 1e300}).start()
    same(it.app.health(), ["passing"])


def test_heartbeat_repairs_what_other_routes_change() -> None:
    app = App("mixed")
    it = Process(app).start()
    for path in "service/deregister/mixed", "check/deregister/service:mixed", "check/fail/service:mixed":
        send("PUT", f"agent/{path}?node=box")
        it.beat()
        same((app.health(), app.status()["Instances"][0]["Applied"]), (["passing"], 1), path)
    waiting = it.poll()
    app.define("renamed")
    waiting.result()
    it.beat()
    same((app.health(), send("GET", "health/checks/mixed")), (["passing"], []))


def test_instances_outlive_their_app() -> None:
    app, other = App("deleted"), App("stranger")
    it = Process(app).start()
    send("DELETE", "apps/definition/deleted")
    for _ in cluster.nodes:
        send("GET", "apps/definition/deleted", status=404)
    Process(app, Instance="newcomer").beat(404)
    writer = token_with("deleted", 'service "deleted" { policy = "write" }')
    for it.token, status in (app.token, "warning"), (writer, "passing"):
        it.beat(404, Status=status)
        same(app.health(), [status])
    it.token = other.token
    for status in "critical", "stopped":
        it.beat(403, Status=status)
    it.token = app.token
    it.beat(Status="stopped")
    same(app.health(), [])


def test_client_may_register_itself() -> None:
    app = App("own")
    it = Process(app, Check={"ID": "mine", "Notes": "a"})
    it.beat(409)
    send("PUT", "agent/service/register?node=box",
         {"Name": "own", "Check": {"CheckID": "mine", "Notes": "a", "TTL": "1h"}})
    same(sorted(it.beat()), ["Service", "Stable", "Version"])
    it.start().beat(409, Check={"ID": "mine", "Notes": "b"}, Status="critical")
    same(app.health(), ["passing"])
    app.push(2)
    it.adopt(wait_for("the candidate", lambda: "Version" in (offer := it.beat()) and offer))
    it.beat()
    promotion = POOL.submit(wait_for, "the promotion",
                            lambda: it.beat(wait="1h")["Stable"] == it.state["Applied"])
    wait_for("the wait", is_waiting)
    send("PUT", "apps/promote/own?all&now")
    promotion.result(30)


def test_restart_resets_the_probes() -> None:
    def created() -> int:
        return int(send("GET", "health/checks/probed")[1]["CreateIndex"])
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
        probe = {"TCP": f"127.0.0.1:{port}", "Interval": "1h"}
        it = Process(App("probed"), Service={"Port": port, "Checks": [probe]}).start()
        wait_for("the probe to pass", lambda: send("GET", "health/checks/probed")[1]["Status"] == "passing")
        before = created()
        it.beat(Status="critical")
        same(created(), before)
        it.beat(Restarts=1)
        check(created() > before, "the probe was not reset")


def test_token_reaches_only_its_own_app() -> None:
    victim, other = Process(App("victim")).start(), App("other")
    for status in "critical", "stopped":
        Process(other, Instance="victim", Incarnation=999, Status=status).beat(403)
    it = Process(victim.app, Instance="second")
    for it.token in "", other.token, token_with("blind", 'service "victim" { policy = "write" }'):
        it.beat(403)
    same(victim.app.health(), ["passing"])
    victim.token = it.token
    victim.beat(403, Received="")


def test_denied_heartbeat_registers_nothing() -> None:
    app = App("cached")
    stable = app.status()["VersionID"]
    send("PUT", "kv/unmerged/a.json", "[")
    send("PUT", "apps/definition/unmerged", {"Layers": [{"Name": "unmerged/a.json"}], "Service": "cached"})
    it = Process(app, Instance="denied")
    it.token = token_with("cached", 'service "cached" { policy = "write" }')
    it.beat(403)
    it.beat(403, Applied=stable)
    it.beat(403, Applied=stable, Received=ROOT)
    send("PUT", "apps/heartbeat/unmerged", it.state, 403, it.token)
    same(app.health(), [])
    wait_for("the audit records", lambda: len(audited("name=denied")) >= 4)
    same([record.split()[:2] for record in audited("name=denied")], [["403", "denied"]] * 4)


def test_running_instance_outlives_its_permission_to_read() -> None:
    app = App("grown")
    it = Process(app, Applied=app.status()["VersionID"], Received=app.status()["VersionID"])
    it.token = token_with("grown", 'service "grown" { policy = "write" }')
    registration = it.poll()
    app.push(2)
    check("Version" not in registration.result(), "the token got a version that it may not read")
    it.beat(403, Status="warning")
    it.beat(403, Incarnation=200, Service={"Port": 9})
    same((app.health(), send("GET", "catalog/service/grown")[0]["ServicePort"]), (["warning"], 0))
    wait_for("the audit record", lambda: "403 denied app-offer" in audited("name=grown"))


def test_audit_log_has_changes_and_deliveries_of_secrets() -> None:
    def lines(text: str) -> int:
        return sum(text in line and "name=audited" in line
                   for node in cluster.nodes for line in node.log().splitlines())
    send("PUT", "secret-prefix/audited/")
    it = Process(App("audited")).start()
    for _ in range(20):
        it.beat()
    it.beat(Status="stopped")
    wait_for("the audit log", lambda: lines("what=deregister") and lines("secret_read") == 1
             and 2 <= lines("what=app-heartbeat") < 10)


def test_bad_requests_name_their_field() -> None:
    it = Process(App("bad"))
    faults: list[tuple[str, Any]] = [
        ("Node", ""), ("Instance", 5), ("Incarnation", 2 ** 53), ("Sequence", 0), ("Status", "up"),
        ("TTL", "1ms"), ("Received", "1"), ("Restarts", -1), ("Service", []),
        ("Traffic", {"Seconds": -1})]
    for name, value in faults:
        check(name.encode() in it.beat(400, **{name: value}), name)
    it.beat(400, Service={"Port": 70000})
    it.beat(400, Service={"Check": {"CheckID": "service:bad", "TTL": "1s"}})
    send("PUT", "apps/heartbeat/missing", it.state, 404)
    same(it.app.health(), [])


def test_unknown_field_keeps_the_instance_in_service() -> None:
    it = Process(App("newer")).start()
    it.beat(Later="x", Traffic={"Later": 1})
    same(it.app.health(), ["passing"])


def test_loop_in_the_manual() -> None:
    app = App("shell", bake="100ms")
    for name, text in ("apply", "grep -v bad > new && mv new settings"), ("healthy", "true"):
        Path(name).write_text(f"#!/bin/sh\n{text}\n")
        Path(name).chmod(0o755)
    script = code_block("reference/heartbeats.md", "client")
    environment = dict(os.environ, RAFTKV_ADDR=cluster.nodes[0].client, RAFTKV_TOKEN=app.token, no_proxy="*")
    with subprocess.Popen(["setpriv", "--pdeathsig", "KILL", "sh", "-c", script, "sh", "shell", "8080"],
                          env=environment, start_new_session=True) as loop:
        try:
            wait_for("the instance", lambda: app.health() == ["passing"])
            for value, state in ("bad", "failed"), ("good", "succeeded"):
                app.push(value)
                app.wait_for(state)
            wait_for("the wait", is_waiting)
        finally:
            os.killpg(loop.pid, signal.SIGTERM)
    same((json.loads(Path("settings").read_text()), app.health()), ({"v": "good"}, []))


def test_restored_version_is_offered_to_one_instance_at_a_time() -> None:
    app = App("restored")
    fleet = [Process(app, Instance=f"r{i}").start() for i in range(3)]
    backup = send("GET", "snapshot")
    app.push(2)
    app.wait_for("running")
    send("PUT", "apps/promote/restored?all&now")
    for it in fleet:
        it.start().beat()
    waiting = fleet[0].poll()
    send("PUT", "snapshot", backup)
    same(list(waiting.result()), ["Stable"])
    offers = wait_for("a turn", lambda: [offer for offer in map(Process.beat, fleet) if "Version" in offer])
    same([offer["Document"] for offer in offers], [{"v": 1}])


def test_late_copy_is_harmless_under_the_next_leader() -> None:
    app = App("late")
    it = Process(app).start()
    leader = cluster.wait_for_leader()
    waiting = POOL.submit(leader.request, "PUT", "/v1/apps/heartbeat/late", it.state | {"Sequence": 4},
                          token=app.token)
    wait_for("the wait", is_waiting)
    leader.stop()
    same(waiting.result().status, 200, "the response of a stopping node")
    it.beat(409, Sequence=3, Status="critical")
    same(app.health(), ["passing"])


with Cluster(RAFTKVD, 3, [*TEST_FLAGS, "--acl", "on", "--audit-log", "-"], os.getcwd()) as cluster:
    send("PUT", "acl/bootstrap?insecure-peers", {"BootstrapSecret": ROOT}, token="")
    run_cases(cases_in(globals()))
