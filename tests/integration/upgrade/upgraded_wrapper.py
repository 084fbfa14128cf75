"""The cases of wrapper_follows_the_upgrade.sh. RAFTKVD is the previous release."""
import os

import programs_run_as_apps as today
from harness.cases import same
from request_log import RequestLog
from running import PAUSED, PROBE, run_all
from running_shop import Shop, expect, expect_events, expect_text, stop

OLD_LEVEL = int(os.environ["OLD_LEVEL"])
SHARED_CASES = [
    today.test_instance_leaves_discovery_before_the_program_stops,
    today.test_validator_rejects_without_revealing_settings,
    today.test_report_is_repeated_after_a_restore,
    today.test_candidate_is_never_cached_and_a_late_exit_rejects_it,
    today.test_candidate_of_a_killed_wrapper_is_rejected,
    today.test_no_restart_leaves_the_instance_critical,
]


def upgrade(shop: Shop) -> None:
    shop.node.stop()
    shop.node.program = os.environ["NEW_RAFTKVD"]
    shop.start_node()
    expect(lambda: shop.api("GET", "status/node")["feature_level"], OLD_LEVEL + 1)


def test_canary_follows_the_upgrade_without_a_restart(shop: Shop) -> None:
    log = RequestLog(shop.node.client)
    shop.define(Policy=PAUSED)
    shop.serve(log.flag, "--ttl", "3s", *PROBE)
    shop.put("b")
    expect(shop.rollout, "paused")
    created = [it["CreateIndex"] for it in shop.checks()]
    upgrade(shop)
    log.wait_until_idle()
    shop.api("PUT", "apps/promote/shop/prod")
    expect(shop.rollout, "succeeded")
    log.wait_until_idle()
    same((shop.state(), [it["CreateIndex"] for it in shop.checks()]), ("passing 2", created))
    expect_events("start a, stop, start b")


def test_releases_take_an_instance_over_from_each_other(shop: Shop) -> None:
    upgrade(shop)
    log = RequestLog(shop.node.client)
    shop.serve(log.flag, "--ttl", "3s")
    old = shop.spawn(os.environ["OLD_RELEASE"] + "/raftkv", "app", "run", "shop/prod",
                     "--port", str(shop.port), "--", "tail", "-f", "/dev/null")
    expect_text("log", "was taken over")
    stop(old)
    expect_text("log", "was released")
    log.wait_until_idle()
    same(shop.state(), "passing 1")
    expect_events("start a")


if __name__ == "__main__":
    run_all(globals() | {case.__name__: case for case in SHARED_CASES})
