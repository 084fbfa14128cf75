"""The cases of step_back_survives_the_upgrade.sh. Usage: upgraded_step_back.py OLD_RAFTKVD [CASE...]"""
import os

from harness.cases import same
from harness.waiting import wait_for_value
from running import run_all
from waits import canary_start, expect_cause, timeline


def upgrade_after_step_back(shop):
    """Returns the canary, which runs the stable version again, and two instances that are down."""
    canary, *others = canary_start(shop, "xyz", Steps=["1", "pause"], Bake="5s")
    for other in others:
        other.state["Status"] = "critical"
        other.beat()
    cure = others[0].offer()
    others[0].beat(Received=cure, Rejected=cure, Reason="exited")
    canary.apply(canary.offer())
    expect_cause(shop, "step-back")
    shop.node.stop()
    shop.node.program = os.environ["NEW_RAFTKVD"]
    shop.start_node()
    expect_cause(shop, "step-back")
    return canary, *others


def live_until(shop, processes, is_well, probe, wanted):
    def beat():
        for process in processes:
            process.state["Status"] = "passing" if is_well(process) else "critical"
            if version := process.beat().get("Version"):
                process.apply(version["ID"])
        return probe()
    wait_for_value("the rollout", beat, wanted, 60)


def test_good_change_finishes_when_the_outage_ends(shop):
    processes = upgrade_after_step_back(shop)
    live_until(shop, processes, lambda _: True, lambda: (timeline(shop)["Wait"] or {}).get("Cause"),
               "promotion")
    shop.api("PUT", "apps/promote/shop/prod")
    same(shop.api("GET", "app/shop/prod"), {"v": "b"})


def test_harmful_change_fails_at_its_second_try(shop):
    canary, *_ = processes = upgrade_after_step_back(shop)
    live_until(shop, processes, lambda it: it is canary or canary.state["Applied"] == canary.started,
               lambda: shop.status()["Rollout"]["Reason"], "harm")
    same(shop.api("GET", "app/shop/prod"), {"v": "a"})


if __name__ == "__main__":
    run_all(globals())
