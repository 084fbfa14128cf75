#!/usr/bin/env python3
"""Rollouts to 20 copies keep their guarantees when the leader is killed in each phase."""
from fleet import APP, NEVER, run_scenarios, wait
from fleet_checks import constant_traffic, expect_recovery, fail_by_timeout
from harness.cases import cases_in, same


def test_crash_with_kills_after_the_write_and_while_the_canary_starts(fleet):
    before = len(fleet.starts())
    release = fleet.edit(fault="crash")
    with fleet.holding(release):
        fleet.push()
        fleet.kill_leader()
        fleet.wait_for_canary(release)
        fleet.kill_leader()
        fleet.wait_for_rollout(State="running", Ready=0, Failures=0)
    expect_recovery(fleet, release, before)


def test_later_crash_with_kills_during_the_bake_the_failure_and_the_return(fleet):
    before = len(fleet.starts())
    fleet.set_policy(bake=NEVER)
    release = fleet.change(fault="crash-later")
    fleet.wait_for_rollout(State="running", Ready=1)
    fleet.kill_leader()
    fleet.wait_for_rollout(State="running", Ready=1)
    with fleet.holding(fleet.stable):
        fleet.call(fleet.wait_for_canary(release), "/trigger")
        fleet.kill_leader()
        fleet.wait_for_rollout(State="failed")
        fleet.kill_leader()
    expect_recovery(fleet, release, before)


def test_hang_with_a_kill_before_the_timeout(fleet):
    fail_by_timeout(fleet, "hang", fleet.kill_leader)


def test_closed_port_with_a_kill_before_the_timeout(fleet):
    fail_by_timeout(fleet, "no-listen", fleet.kill_leader)


def test_503_with_a_kill_before_the_timeout(fleet):
    fail_by_timeout(fleet, "503", fleet.kill_leader)


def test_good_change_with_kills_in_a_pause_a_later_step_and_the_rollback(fleet):
    before, previous = len(fleet.starts()), fleet.stable

    def kill_after_restarts(count):
        wait(f"{count} restarts", lambda: len(fleet.starts()) >= before + count)
        fleet.kill_leader()
        same(len(fleet.starts()) - before, count, "the number of restarts")

    fleet.set_policy(steps="1,pause,100%")
    with constant_traffic(fleet, healthy_min=15):
        release = fleet.change()
        fleet.wait_for_rollout(State="paused", Reason="pause")
        kill_after_restarts(1)
        with fleet.holding(release):
            fleet.cli("app", "promote", APP)
            kill_after_restarts(1 + 5)
        fleet.wait_for_rollout(State="succeeded", Failures=0)
        fleet.wait_until_all_run(release)
        with fleet.holding(previous):
            fleet.cli("app", "rollback", APP, "--yes")
            kill_after_restarts(20 + 5)
        fleet.wait_until_all_run(previous)
    same(len(fleet.starts()) - before, 40, "the number of restarts")


run_scenarios(cases_in(globals()), copies=20)
