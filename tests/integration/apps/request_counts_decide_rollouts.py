#!/usr/bin/env python3
"""Healthy instances send synthetic request counts to three members, and the leader judges candidates by
them."""
import json
import os
import re
import threading
import time
from datetime import datetime
from pathlib import Path
from typing import Any

from fleet import APP, KEY, Fleet, wait
from harness.build import RAFTKVD, TEST_FLAGS
from harness.cases import cases_in, check, same
from harness.cluster import Cluster

MANIFEST = f"""environments:
  prod:
apps:
  shop:
    layers: [{KEY}]
    steps: [1:0s, 100%:10ms]
    bake: 1h
    max-unavailable: 100%
    min-requests: 200
    error-margin: 10%
    latency-margin: 80%
    decline-margin: 15%
    warm-up: 100ms
    traffic-interval: 100ms
"""
INSTANCES = 4
reached: dict[str, set[int]] = {}  # the instances that have run each release
stopped = threading.Event()


def run_instance(cluster: Cluster, number: int) -> None:
    """Reports 100 more requests with each heartbeat, which behave as its settings say."""
    node = cluster.nodes[number % len(cluster.nodes)]
    counts: dict[str, float] = {"Requests": 0, "Errors": 0, "Declined": 0, "Seconds": 0}
    beat: dict[str, Any] = {"Instance": f"shop-{number}", "Node": "web", "Incarnation": 1, "Sequence": 0,
                            "Status": "passing", "TTL": "10m", "Traffic": counts}
    settings: dict[str, Any] = {}
    while not stopped.wait(0.08):
        beat["Sequence"] += 1
        counts["Requests"] += 100
        counts["Errors"] += settings.get("errors", 1)
        counts["Declined"] += settings.get("declined", 20)
        counts["Seconds"] += settings.get("seconds", 1)
        response = node.request("PUT", f"/v1/apps/heartbeat/{APP}?wait=0s", beat)
        offer = json.loads(response.body) if response.status == 200 else {}
        if "Version" in offer:
            settings = offer["Document"]
            beat["Received"] = beat["Applied"] = offer["Version"]["ID"]
            reached.setdefault(settings["release"], set()).add(number)


def expect_output(output: str, pattern: str) -> None:
    check(re.search(pattern, output), f"expected {pattern} in:\n{output}")


def seconds_of(timestamp: str) -> float:
    return datetime.fromisoformat(timestamp[:19] + "+00:00").timestamp()


def test_errors_stop_at_one_instance_and_every_member_shows_them(fleet: Fleet) -> None:
    release = fleet.change(errors=31)
    expect_output(fleet.cli("app", "status", APP, "--wait", status=3),
                  r"version 2 failed at step 1 of 2: "
                  r"31% of \d+00 requests failed, against 1% with version 1\.")
    same(len(reached[release]), 1, "the instances that ran the candidate")
    for node in fleet.cluster.nodes:
        rollout = node.json(f"/v1/apps/status/{APP}")["Rollout"]
        same((rollout["Reason"], rollout["Traffic"]["State"], rollout["Held"]),
             ("traffic", "errors", True), "verdict")
        series = node.json(f"/v1/apps/traffic/{APP}")
        last = series["Intervals"][-1]
        same((series["Version"], last["Candidate"]["ErrorRate"], last["Stable"]["Latency"]),
             (2, 0.31, 0.01), "series")
        same(node.request("GET", "/v1/apps/traffic/other").status, 404, "the status for an unknown app")


def test_good_change_waits_for_its_requests(fleet: Fleet) -> None:
    fleet.cli("app", "set", APP, "--min-requests", "1000000")
    release = fleet.change()
    pattern = r"Waiting until the candidate has served 1000000 requests\.\nTraffic: +\d{4,} requests"
    wait("the status to show the requests", lambda: re.search(pattern, fleet.cli("app", "status", APP)))
    fleet.cli("app", "set", APP, "--min-requests", "200")
    expect_output(fleet.cli("app", "status", APP, "--wait"),
                  r"Traffic: +\d+ requests took 10 ms on average and 1% failed, "
                  r"against 10 ms and 1% with version 1( before the change)?\.")
    same(len(reached[release]), INSTANCES, "the instances that ran the candidate")


def test_every_member_explains_the_wait(fleet: Fleet) -> None:
    fleet.cli("app", "set", APP, "--min-requests", "1000000")
    fleet.change()
    path = f"/v1/apps/timeline/{APP}"
    first = fleet.cluster.nodes[0]
    wait("the cause", lambda: (first.json(path)["Wait"] or {}).get("Cause") == "bake")
    for node in fleet.cluster.nodes:
        timeline = node.json(path + "?expanded")
        last = timeline["Events"][-1]
        same((timeline["Wait"]["Cause"], timeline["Wait"]["MayBeOlder"], timeline["Incomplete"]),
             ("bake", False, ""), "wait")
        same((last["Kind"], last["Version"], last["Instances"][0]["Node"]), ("chosen", 4, "web"), "event")
        age_s = time.time() - seconds_of(timeline["Wait"]["Since"])
        check(abs(age_s) < 600, "Since is not a wall-clock time")
        check("shop-" not in json.dumps(node.json(path)), "an instance is named without ?expanded")
    expect_output(fleet.cli("app", "status", APP),
                  r"Waiting: +bake, since \S+Z\n.*requests allow a verdict.\n"
                  r"To do: +Nothing.\n"
                  r"Timeline: +\S+Z  The rollout of version 4 started.\n.*\n"
                  r" +\S+Z  Chose shop-\d on web.\n")
    logs = "".join(log.read_text() for log in Path().rglob("*.log"))
    expect_output(logs, rf"event=rollout_waiting app={APP} version=4 cause=bake detail=.* advice=")
    expect_output(logs, rf"event=rollout_progress app={APP} version=3 kind=passed step=2 ")


def test_new_leader_finds_a_slow_candidate(fleet: Fleet) -> None:
    fleet.cli("app", "set", APP, "--warm-up", "1h", "--min-requests", "200")
    release = fleet.change(seconds=5)
    fleet.wait_for_rollout(State="running", Ready=1)
    fleet.kill_leader()
    pattern = r"Waiting: .*\n.*\nTo do: .*\nTimeline: +\(earlier events were lost in a change of leader"
    wait("the new leader to admit the gap", lambda: re.search(pattern, fleet.cli("app", "status", APP)))
    fleet.cli("app", "set", APP, "--warm-up", "0s")
    expect_output(fleet.cli("app", "status", APP, "--wait", status=3),
                  r"failed at step 1 of 2: \d+ requests took 50 ms on average, "
                  r"against 10 ms with version 3\.")
    same(len(reached[release]), 1, "the instances that ran the candidate")


def test_counts_without_times_show_no_latency(fleet: Fleet) -> None:
    fleet.change(seconds=0)
    expect_output(fleet.cli("app", "status", APP, "--wait"),
                  r"Traffic: +1% of \d+ requests failed, against 1% with version 3( before the change)?\.")


def test_intended_redirects_pass_with_a_higher_margin(fleet: Fleet) -> None:
    release = fleet.change(seconds=0, declined=90)
    expect_output(fleet.cli("app", "status", APP, "--wait", status=3),
                  r"90% of \d+ requests got a redirect or a client error, against 20% with version \d+\. "
                  r"If that is intended, raise DeclineMargin")
    same(len(reached[release]), 1, "the instances that ran the candidate")
    fleet.cli("app", "set", APP, "--decline-margin", "100%")
    fleet.cli("app", "retry", APP)
    fleet.cli("app", "status", APP, "--wait")
    same(len(reached[release]), INSTANCES, "the instances that ran the candidate")


def test_invalid_counts_are_refused(fleet: Fleet) -> None:
    for field, value in (("Declined", -1), ("Active", "7"), ("Source", 1), ("SourceState", "broken")):
        response = fleet.cluster.nodes[0].request("PUT", f"/v1/apps/heartbeat/{APP}?wait=0s", {
            "Instance": "other", "Node": "web", "Incarnation": 1, "Sequence": 1, "Status": "passing",
            "Traffic": {field: value}})
        same((response.status, f"Traffic.{field}" in response.body.decode()), (400, True), field)


def test_status_without_a_leader_says_that_the_timeline_is_missing(fleet: Fleet) -> None:
    for node in fleet.cluster.nodes[1:]:
        node.kill()
    pattern = r"Rollout: .*\n(.*\n)*Timeline: +unavailable"
    wait("the leader to be gone", lambda: re.search(pattern, fleet.cli("app", "status", APP, "--stale")))
    for node in fleet.cluster.nodes[1:]:
        node.start()
    fleet.cluster.wait_until_ready()


def main() -> None:
    with Cluster(RAFTKVD, 3, TEST_FLAGS, os.getcwd()) as cluster:
        cluster.wait_for_catalog()
        fleet = Fleet(cluster, None)
        fleet.change()
        Path("apps.yaml").write_text(MANIFEST)
        fleet.cli("app", "apply", "apps.yaml", "--yes")
        for number in range(INSTANCES):
            threading.Thread(target=run_instance, args=(cluster, number), daemon=True).start()
        try:
            wait("all instances to be healthy", lambda: fleet.status()["Counts"]["Healthy"] == INSTANCES)
            for scenario in cases_in(globals()):
                scenario(fleet)
                print(f"PASS: {scenario.__name__}", flush=True)
        finally:
            stopped.set()


main()
