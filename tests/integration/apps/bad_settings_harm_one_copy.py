#!/usr/bin/env python3
"""Of 20 copies under `raftkv app run`, a bad setting harms one, and a good one leaves at least 15 in
discovery."""
from fleet import APP, run_scenarios
from fleet_checks import constant_traffic, fail_at_startup, fail_by_timeout, fail_while_baking
from harness.cases import cases_in, same


def test_program_crashes_at_once(fleet):
    fail_at_startup(fleet, "crash")


def test_program_exits_with_status_0(fleet):
    fail_at_startup(fleet, "quit")


def test_program_crashes_later(fleet):
    fail_while_baking(fleet, "crash-later")


def test_program_hangs(fleet):
    fail_by_timeout(fleet, "hang")


def test_program_never_listens(fleet):
    fail_by_timeout(fleet, "no-listen")


def test_program_returns_503(fleet):
    fail_by_timeout(fleet, "503")


def test_program_returns_503_later(fleet):
    fail_while_baking(fleet, "503-later")


def test_good_change_causes_no_outage(fleet):
    before = len(fleet.starts())
    fleet.set_policy()
    with constant_traffic(fleet, healthy_min=15):
        release = fleet.change(startup_ms=300)
        fleet.wait_for_rollout(State="succeeded", Failures=0)
        fleet.wait_until_all_run(release)
    same(sorted(fleet.starts()[before:]), [(port, release) for port in sorted(fleet.copies)], "the restarts")


def test_promotion_and_rollback_cause_no_outage(fleet):
    previous = fleet.stable
    fleet.set_policy(steps="1,pause,100%")
    with constant_traffic(fleet, healthy_min=15):
        release = fleet.change(startup_ms=300)
        fleet.wait_for_rollout(State="paused", Reason="pause")
        fleet.cli("app", "promote", APP, "--all")
        fleet.wait_until_all_run(release)
        fleet.cli("app", "rollback", APP, "--yes")
        fleet.wait_until_all_run(previous)


run_scenarios(cases_in(globals()), copies=20)
