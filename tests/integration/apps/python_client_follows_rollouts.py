#!/usr/bin/env python3
"""Of 20 programs that use reports instead of heartbeats, a bad setting harms one, and a good one restarts
none."""
import sys
from pathlib import Path

from fleet import run_scenarios
from fleet_checks import constant_traffic, fail_at_startup, fail_by_timeout, fail_while_baking
from harness.cases import cases_in, same

HERE = Path(__file__).resolve().parent
SUPERVISOR = """trap 'kill $!; wait; exit' TERM; until "$@" & wait $!; do :; done"""


def supervised_program(port):
    return ["env", "no_proxy=*", "sh", "-c", SUPERVISOR, "sh",
            sys.executable, HERE / "sample_service.py", str(port)]


def test_program_rejects_the_settings(fleet):
    fail_at_startup(fleet, "reject")
    same(fleet.rollout()["Reason"], "rejected")


def test_program_crashes_at_once(fleet):
    fail_at_startup(fleet, "crash")


def test_program_crashes_later(fleet):
    fail_while_baking(fleet, "crash-later")


def test_program_hangs(fleet):
    fail_at_startup(fleet, "hang")


def test_program_is_never_healthy_and_the_leader_is_killed(fleet):
    fail_by_timeout(fleet, "503", fleet.kill_leader)


def test_program_turns_unhealthy_later(fleet):
    fail_while_baking(fleet, "503-later")


def test_good_change_keeps_every_copy_in_discovery(fleet):
    fleet.set_policy()
    with constant_traffic(fleet, healthy_min=20):
        release = fleet.change()
        fleet.kill_leader()
        fleet.wait_until_all_run(release)


run_scenarios(cases_in(globals()), copies=20, command=supervised_program)
