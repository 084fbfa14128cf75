#!/usr/bin/env python3
"""Repeated bad changes, a promotion that stalls, --now, and a rollback to a version that no longer works. Of
the four copies, one may be unavailable."""
from fleet import APP, SERVICE, run_scenarios, wait
from fleet_checks import constant_traffic
from harness.cases import cases_in, check, same


def test_changes_after_a_bad_one_reuse_its_canary(fleet):
    before = len(fleet.starts())
    with constant_traffic(fleet, healthy_min=3):
        with fleet.holding(fleet.stable):  # the canary cannot recover
            for fault in "crash", "quit", "crash":  # an unchanged fault would be held back
                fleet.wait_for_canary(fleet.change(fault=fault))
                fleet.wait_for_rollout(State="failed")
        fleet.wait_until_all_run(fleet.stable)
    same(len({port for port, _ in fleet.starts()[before:]}), 1, "the number of restarted copies")


def test_stalled_promotion_names_its_holder_until_it_is_written_off(fleet):
    previous = fleet.stable
    fleet.set_policy(steps="pause")
    release = fleet.change(fault="503")
    fleet.wait_for_rollout(State="paused")
    fleet.cli("app", "promote", APP)
    holder = fleet.wait_for_canary(release)
    fleet.set_policy(ready_timeout="2s")
    wait("the stall", lambda: fleet.status()["Stalled"])
    same(fleet.reached(release), {holder})
    check(fleet.cli("app", "status", APP).count(f"{SERVICE}-{holder}") > 1, "the holder is not named")
    fleet.cli("app", "promote", APP)
    wait("a second copy to switch", lambda: len(fleet.reached(release)) > 1)
    fleet.set_policy()
    fleet.cli("app", "rollback", APP, "--yes")
    fleet.wait_until_all_run(previous)


def test_now_switches_all_copies_before_any_has_recovered(fleet):
    fleet.set_policy(steps="pause")
    release = fleet.change()
    fleet.wait_for_rollout(State="paused")
    with fleet.holding(release):
        fleet.cli("app", "promote", APP, "--all", "--now")
        wait("all copies to switch", lambda: fleet.reached(release) == set(fleet.copies))
    fleet.wait_until_all_run(release)


def test_rollback_to_a_version_that_no_longer_starts_is_undone(fleet):
    old = fleet.stable
    fleet.set_policy(steps="100%")
    fleet.wait_until_all_run(fleet.change())
    before = len(fleet.starts())
    with constant_traffic(fleet, healthy_min=3), fleet.holding(old):
        fleet.cli("app", "rollback", APP, "--yes")
        wait("a copy to switch", lambda: len(fleet.starts()) > before)
        fleet.set_policy(ready_timeout="2s")
        fleet.wait_for_rollout(State="failed", Reason="not-ready")
        check("event=rollout_failed" in fleet.cli("app", "status", APP), "no pointer to the log")
        fleet.wait_until_all_run(fleet.stable)
    same([release for _, release in fleet.starts()[before:]], [old, fleet.stable], "the restarts")


run_scenarios(cases_in(globals()), copies=4, nodes=1)
