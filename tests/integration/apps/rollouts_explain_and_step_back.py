#!/usr/bin/env python3
"""A rollout names the cause of its wait, steps back from harm, and blames no stranger on its candidate."""
import json
from typing import Any

from beating import Process
from harness.cases import check, same
from harness.waiting import wait_for
from running import PAUSED, run_all
from running_shop import Shop, cli, expect


def timeline(shop: Shop) -> Any:
    return shop.api("GET", "apps/timeline/shop/prod")


def expect_cause(shop: Shop, cause: str) -> None:
    expect(lambda: (timeline(shop)["Wait"] or {}).get("Cause"), cause)


def canary_start(shop: Shop, names: str, **policy: Any) -> list[Process]:
    """Starts an instance for each letter. The first becomes the canary of version 2."""
    shop.define(Policy=PAUSED | policy)
    processes = [Process(shop, name).start() for name in names]
    shop.put("b")
    processes[0].apply(processes[0].offer())
    return processes


def test_commands_name_the_cause_of_the_wait(shop: Shop) -> None:
    canary_start(shop, "xy")
    expect_cause(shop, "promotion")
    wait = json.loads(cli("app", "status", "shop/prod", "--json"))["Wait"]
    same((wait["Cause"], wait["NeedsPerson"]), ("promotion", True))
    cli("app", "status", "shop/prod", "--wait", "--timeout=6s", status=1,
        says="shop/prod: waiting: promotion. The rollout has reached a pause step. Continue with")


def test_process_of_another_app_does_not_fail_the_canary_whose_id_it_takes(shop: Shop) -> None:
    _, other = canary_start(shop, "xy", MaxUnavailable="2")
    expect_cause(shop, "promotion")
    shop.api("PUT", "apps/definition/shop/staging", {"Layers": [{"Name": "shop.json"}]})
    shop.api("PUT", "apps/heartbeat/shop/staging?wait=0s",
             {"Instance": "x", "Node": "box", "Incarnation": 2, "Sequence": 1,
              "Status": "critical", "TTL": "1h"})
    same(shop.status()["Rollout"]["Failures"], 0)
    Process(shop, "z").start()  # it replaces the canary
    wait_for("another canary", lambda: other.beat() is not None and shop.status()["Rollout"]["Chosen"] == 1)
    same(shop.rollout(), "paused")


def test_canary_that_takes_the_others_down_is_withdrawn(shop: Shop) -> None:
    canary, *others = canary_start(shop, "xyz", Steps=["1:10m", "100%"], Bake="5s")
    for other in others:
        other.state["Status"] = "critical"
        other.beat()
    trial = others[0]
    candidate = trial.offer()
    expect_cause(shop, "harm")
    trial.beat(Received=candidate, Rejected=candidate, Reason="exited")
    canary.apply(canary.offer())
    expect_cause(shop, "step-back")
    for other in others:
        other.beat(Status="passing")
    canary.apply(canary.offer())
    for other in others:
        other.beat(Status="critical")
    expect(lambda: shop.status()["Rollout"]["Reason"], "harm")
    check("stepped-back" in [event["Kind"] for event in timeline(shop)["Events"]], timeline(shop))
    check("Much of the app went down each time" in cli("app", "status", "shop/prod"),
          "the status lacks the evidence")


def test_step_without_evidence_pauses_until_it_is_promoted(shop: Shop) -> None:
    shop.define(Policy={"Steps": ["1", "pause"], "Bake": "0s", "ReadyTimeout": "5s", "MinRequests": "10",
                        "WarmUp": "0s", "TrafficInterval": "100ms"})
    canary = Process(shop, "x").start()
    shop.put("b")
    canary.apply(canary.offer())
    wait_for("the pause", lambda: shop.status()["Rollout"]["Reason"] == "inconclusive", 180)
    expect_cause(shop, "inconclusive")
    text = cli("app", "status", "shop/prod")
    check("sent no request counts" in text and "raftkv app promote shop/prod" in text, text)
    cli("app", "promote", "shop/prod")
    expect_cause(shop, "promotion")


if __name__ == "__main__":
    run_all(globals())
