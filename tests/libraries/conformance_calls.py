"""The second part of the conformance suite: reading, callbacks, stops, counts and starts without a quorum."""
import contextlib
import json
import os
import shutil
import threading
from pathlib import Path

from conformance import (NO_HEARTBEAT_S, Subject, change, expect, expect_failed_start, prepare, refuse, serve,
                         stop_with_cache, try_candidate)
from harness.cases import check, same
from harness.client import Response, try_request
from harness.jwt import Key
from harness.processes import free_port
from harness.waiting import wait_for
from world import World

PASSWORD = 'Tr0ub4dor\\"&3'


def libraries(world: World, *flags: str, count: int = 1, **environment: str) -> list[Subject]:
    subjects = prepare(world, *flags, count=count, only_libraries=True)
    for it in subjects:
        it.environment.update(environment)
    return subjects


def start(subjects: list[Subject], events: str, state: str | None = None) -> None:
    for it in subjects:
        it.start()
    expect(subjects, events, state)


def mark(subjects: list[Subject], name: str) -> None:
    for it in subjects:
        (it.directory / name).touch()


def read(subjects: list[Subject], value: str) -> None:
    start(subjects, value)
    for it in subjects:
        it.expect_exit(0)


def test_read_gets_the_stable_version_and_uses_the_cache(world: World) -> None:
    subjects = libraries(world, MODE="read")
    for it in subjects:
        it.use_relay()
        it.set_policy()
        it.put("b")
    read(subjects, "a")
    for it in subjects:
        same((it.relay.seen(), it.cached()), ([], ["a"]), it.name)
        world.cli("app", "promote", it.name, "--all")
    read(subjects, "b")
    world.node.kill()
    read(subjects, "b")
    world.cluster.start()
    for it in subjects:
        world.api("DELETE", f"apps/definition/{it.name}")
    expect_failed_start(subjects, "404")


def test_follower_gets_only_stable_versions_and_never_registers(world: World) -> None:
    subjects = libraries(world, MODE="follow")
    for it in subjects:
        it.use_relay()
    start(subjects, "a", "")
    refuse(subjects, "b")
    for it in subjects:
        it.tell("critical")
        it.tell("record")
        it.put("b")
        it.expect_log("refused")
        same(it.cached(), ["a"], it.name)
    change(subjects, "c", "a c", "")
    for it in subjects:
        it.set_policy()
        it.put("d")
        it.put("e")
        world.cli("app", "promote", it.name, "--all")
    expect(subjects, "a c e", "")
    stop_with_cache(subjects, "e")
    for it in subjects:
        it.put("f")
        world.cli("app", "promote", it.name, "--all")
    world.node.kill()
    start(subjects, "e")
    world.node.start()
    expect(subjects, "e f", "")
    for it in subjects:
        same(it.relay.seen(), [], it.name)


def test_hanging_callback_is_critical_until_it_returns(world: World) -> None:
    subjects = serve(libraries(world, APPLY_TIMEOUT="1"))
    for it in subjects:
        it.set_policy()
        os.mkfifo(it.directory / "slow")
    change(subjects, "b", "a", "critical 1, error 2")
    for it in subjects:
        it.expect(it.rollout, "failed")
        with open(it.directory / "slow", "w"):
            (it.directory / "slow").unlink()
    expect(subjects, "a b a", "passing 1, error 2")


def test_hanging_callback_does_not_fail_the_next_change(world: World) -> None:
    """Three instances have only one slot, which the hanging canary must give up."""
    subjects = libraries(world, APPLY_TIMEOUT="3")
    for it in subjects:
        for _ in range(3):
            it.port = free_port()
            it.start()
        it.expect(it.state, "passing 1; passing 1; passing 1")
        world.cli("app", "set", it.name, "--steps", "1,100%", "--bake", "1s", "--ready-timeout", "10s")
        os.mkfifo(it.directory / "slow")
        it.put("b")
    with contextlib.ExitStack() as calls:
        for it in subjects:
            calls.enter_context(open(it.directory / "slow", "w"))  # waits for the canary's callback
            (it.directory / "slow").unlink()
            it.put("c")
        for it in subjects:
            it.expect(it.rollout, "succeeded", 90)
            it.expect(lambda: sorted(it.state().split("; ")),
                      ["critical 1, error 2", "passing 3", "passing 3"])
    for it in subjects:
        it.expect(it.state, "passing 3; passing 3; passing 3")


def test_first_callback_has_a_timeout(world: World) -> None:
    subjects = libraries(world, APPLY_TIMEOUT="1")
    for it in subjects:
        os.mkfifo(it.directory / "slow")
    expect_failed_start(subjects, "did not apply")


def test_abnormal_end_of_a_callback_is_a_rejection(world: World) -> None:
    subjects = serve(libraries(world), NO_HEARTBEAT_S)
    mark(subjects, "abort-b")
    change(subjects, "b", "a", "passing 1, invalid 2")
    change(subjects, "c", "a c", "passing 3")


def test_stop_is_reported_when_draining_begins(world: World) -> None:
    subjects = try_candidate(libraries(world))
    for it in subjects:
        it.process.terminate()
    expect(subjects, "a b draining", "")
    for it in subjects:
        it.crash()
    start(subjects, "b", "passing 2")
    for it in subjects:
        same(it.rollout(), "running", it.name)


def test_stop_is_repeated_until_a_node_takes_it(world: World) -> None:
    for it in serve(prepare(world, only_libraries=True), relayed=True):
        def recover(body: bytes) -> bytes:
            stops = sum(request.body["Status"] == "stopped" for request in it.relay.seen())
            it.relay.refusal = Response(500, b"no leader", {}) if stops < 3 else None
            return body

        it.relay.refusal, it.relay.rewrite = Response(429, b"overloaded", {}), recover
        it.stop()
        it.expect(it.state, "")


def test_rejection_names_the_setting_instead_of_its_value(world: World) -> None:
    subjects = serve(libraries(world), relayed=True)
    mark(subjects, "quote-b")
    for it in subjects:
        it.put("b", db={"password": PASSWORD})
    expect(subjects, "a", "passing 1, invalid 2")
    for it in subjects:
        same(it.status()["Instances"][0]["Detail"].count("<db.password>"), 2, it.name)
        it.stop()
        (it.directory / "cache").unlink(missing_ok=True)
    expect_failed_start(subjects, "<db.password>")
    for it in subjects:
        check(PASSWORD[:6] not in it.text("log") + str(it.relay.seen()), f"{it.name} published the password")


def test_middleware_counts_outcomes_but_no_probes(world: World) -> None:
    def get(it: Subject, path: str, agent: str = "browser") -> int:
        return int(try_request(f"127.0.0.1:{it.port}", "GET", path, headers={"User-Agent": agent}).status)

    def expect_counts(it: Subject, *counts: int) -> None:
        names = "Requests", "Errors", "Declined", "Active"
        it.expect(lambda: tuple(map(it.relay.seen()[-1].body.get("Traffic", {}).get, names)), counts)

    for it in serve(libraries(world, COUNTS="1"), relayed=True):
        expect_counts(it, 0, 0, 0, 0)
        wait_for("the server", lambda: get(it, "/healthz") == 200)
        get(it, "/500", "kube-probe/1.30")
        get(it, "/500", "RaftKV Health Check")
        get(it, "/500", "Prometheus/2.42.0")
        for path in "/healthcheck", "/ready", "/readiness", "/liveness", "/health/ready", "/health/live":
            get(it, path)
        for path in "200", "304", "302", "404", "429", "503", "raise":
            get(it, f"/{path}")
        os.mkfifo(it.directory / "slow-request")
        threading.Thread(target=get, args=(it, "/slow")).start()
        with open(it.directory / "slow-request", "w"):
            expect_counts(it, 7, 2, 3, 1)
        expect_counts(it, 8, 2, 3, 0)


def test_local_settings_need_no_cluster(world: World) -> None:
    subjects = libraries(world, MODE="local")
    refuse(subjects, "b")
    for it in subjects:
        it.use_relay()
        (it.directory / "local.json").write_text("[]")
    expect_failed_start(subjects, "local.json")
    for it in subjects:
        (it.directory / "local.json").write_text('{"v": "x"}')
        it.start()
        for command in "push b", "record", "critical", "push c":
            it.tell(command)
        it.stop()
        same((it.events(), it.relay.requests), ("x rejected c", []), it.name)


def test_change_that_needs_a_restart_is_judged_by_the_next_start(world: World) -> None:
    def restart_for(value: str, events: str) -> None:
        mark(subjects, f"restart-{value}")
        change(subjects, value, events, "")
        for it in subjects:
            it.expect_exit(0)
            last = it.relay.seen()[-1].body
            same((last["Status"], last["Received"]), ("stopped", last["Applied"]), it.name)

    subjects = serve(libraries(world), relayed=True)
    for it in subjects:
        it.set_policy()
    restart_for("b", "a restart")
    start(subjects, "b", "passing 2")
    for it in subjects:
        same(it.rollout(), "running", it.name)
        world.cli("app", "promote", it.name, "--all")
    restart_for("c", "b restart")
    refuse(subjects, "c")
    start(subjects, "b", "passing 2, invalid 3")
    for it in subjects:
        it.expect(it.rollout, "failed")


def test_second_login_after_chdir(world: World) -> None:
    subjects = libraries(world, "--acl", "on", RAFTKV_LOGIN_METHOD="pods", RAFTKV_LOGIN_FILE="jwt")
    key = Key("ES256")
    config = {"JWTValidationPubKeys": [key.pem], "BoundAudiences": ["raftkv"]}
    world.api("PUT", "acl/auth-method", {"Name": "pods", "Type": "jwt", "Config": config})
    for it in subjects:
        world.cli("acl", "binding-rule", "create", "pods", "app", it.name)
        (it.directory / "jwt").write_text(key.jwt())
    for it in serve(subjects):
        it.tell("chdir")
    expect(subjects, "a moved")
    for token in world.api("GET", "acl/tokens"):
        if token.get("AuthMethod"):
            world.api("DELETE", f"acl/token/{token['AccessorID']}")
    change(subjects, "b", "a moved b", "passing 2")
    stop_with_cache(subjects, "b")


def test_cache_follows_a_restore_into_a_new_cluster(world: World) -> None:
    subjects = serve(prepare(world))
    stop_with_cache(subjects)
    caches = [it.text("cache") for it in subjects]
    world.cli("snapshot", "save", "backup")
    world.node.kill()
    shutil.rmtree(world.node.data_dir)
    world.cluster.start()
    start(subjects, "a")
    world.api("PUT", "snapshot", Path("backup").read_bytes())
    expect(subjects, "a", "passing 1")
    for it, old in zip(subjects, caches):  # the version is the same, but the cluster is not
        it.expect(lambda: json.loads(it.text("cache"))["Cluster"] != json.loads(old)["Cluster"])
        it.stop()
        world.api("DELETE", f"apps/definition/{it.name}")
        (it.directory / "log").unlink()
    expect_failed_start(subjects, "app")


def test_heartbeats_name_the_first_version(world: World) -> None:
    subjects = serve(libraries(world), relayed=True)
    change(subjects, "b", "a b", "passing 2")
    for it in subjects:
        first = next(request.body["Applied"] for request in it.relay.seen() if request.body["Applied"])
        same(it.relay.seen()[-1].process, f"started={first}", it.name)


def test_start_without_a_quorum_takes_the_newest_stable_version(world: World) -> None:
    subjects = serve(libraries(world, count=3))
    stop_with_cache(subjects)
    for it in subjects:
        it.put("b")
    survivor, *others = world.cluster.nodes
    for it in subjects:
        wait_for("the entry", lambda: b'"b"' in survivor.request("GET", f"/v1/app/{it.name}?stale").body)
    for node in others:
        node.kill()
    wait_for("the loss of the leader", lambda: survivor.request("GET", "/readyz").status == 503)
    for it in subjects:
        it.environment["MODE"] = "read"
    read(subjects, "b")
    for it in subjects:
        it.expect_log("last heard from a leader")
        same(it.cached(), ["a"], it.name)
        del it.environment["MODE"]
    start(subjects, "b")
    for node in others:
        node.start()
    expect(subjects, "b", "passing 2")


def test_exported_cache_beats_an_older_member_and_is_never_replaced(world: World) -> None:
    subjects = libraries(world)
    for it in subjects:
        cluster = world.node.request("GET", f"/v1/app/{it.name}").headers["X-Raftkv-Cluster"]
        version = {"ID": "00000000-0000-4000-8000-000000000007", "Number": "7", "Document": '{"v": "z"}',
                   "SavedAt": 1}
        (it.directory / "exported").write_text(
            json.dumps({"RaftKVAppCache": 1, "App": it.name, "Cluster": cluster, "Version": version}))
        (it.directory / "cache").symlink_to("exported")
        it.use_relay()
        it.relay.refusal = Response(500, b"No cluster leader", {})
    start(subjects, "z")
    for it in subjects:
        it.expect_log("cached version 7, saved")
        it.crash()
    refuse(subjects, "z")
    start(subjects, "a")
    for it in subjects:
        it.relay.refusal = None
        it.relay.requests.clear()
    for it in subjects:
        it.expect(lambda: len(it.relay.seen()) >= 4)
        it.stop()
        same(it.cached(), ["z"], it.name)


def test_canary_without_a_leader_returns_to_the_stable_version(world: World) -> None:
    def add_limit(body: bytes) -> bytes:  # the real limit is the policy's ReadyTimeout
        return json.dumps(json.loads(body) | {"RevertAfterMs": 500}).encode() if b'"Stable"' in body else body

    subjects = libraries(world)
    for it in subjects:
        it.use_relay()
        it.relay.rewrite = add_limit
    for it in try_candidate(subjects):
        it.relay.refusal = Response(500, b"No cluster leader", {})
    expect(subjects, "a b a")
    for it in subjects:
        it.expect(lambda: "reverted=" in it.relay.seen()[-1].process)
        it.relay.refusal = None
    expect(subjects, "a b a b", "passing 2")
    for it in subjects:
        it.expect(lambda: "reverted=" not in it.relay.seen()[-1].process)
        same(it.rollout(), "running", it.name)
        check(not any(request.body.get("Rejected") for request in it.relay.seen()), f"{it.name} rejected it")
