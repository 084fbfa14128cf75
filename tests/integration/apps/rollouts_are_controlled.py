#!/usr/bin/env python3
"""Waiting for, promoting, aborting, retrying and rolling back a rollout, repeating a sync, and restoring a
backup."""
import shlex
import time

from fleet import APP, KEY, NEVER, SERVICE, run_scenarios, wait
from harness.cases import cases_in, check, same

SYNC = ("kv", "sync", "config", "config", "--yes")


def pause_at_the_canary(fleet):
    fleet.set_policy(steps="1,pause,100%")
    release = fleet.change()
    fleet.wait_for_rollout(State="paused", Reason="pause")
    return release, fleet.wait_for_canary(release)


def test_sync_waits_for_each_step_to_bake(fleet):
    fleet.set_policy(steps="1,100%", bake="3s")
    release, began = fleet.edit(), time.monotonic()
    fleet.cli(*SYNC, "--wait")
    check(time.monotonic() - began >= 6, "two steps took less than twice the bake time")
    same(fleet.rollout()["State"], "succeeded")
    same(fleet.reached(release), set(fleet.copies))
    fleet.cli("app", "status", APP, "--wait")
    fleet.wait_until_all_run(release)


def test_failed_content_is_held_back_until_the_keys_are_reverted(fleet):
    release = fleet.edit(fault="crash")
    outputs = [fleet.cli(*SYNC, "--wait", status=3), fleet.cli("app", "status", APP, "--wait", status=3)]
    for output in outputs:
        check(f"{SERVICE}-{fleet.wait_for_canary(release)}" in output, f"the instance is not named: {output}")
    fleet.wait_until_all_run(fleet.stable)
    starts, failed = fleet.starts(), fleet.rollout()["VersionID"]

    fleet.cli(*SYNC, "--wait", status=3)
    fleet.push()
    fleet.wait_for_rollout(State="failed", VersionID=failed, Held=True)

    for command in fleet.status()["Revert"]:
        fleet.cli(*shlex.split(command)[1:], "--yes")
    same(fleet.get(f"/v1/kv/{KEY}?raw")["release"], fleet.stable, "the release in the key")
    same(fleet.status()["HeldBack"], [])
    fleet.cli("app", "status", APP, "--wait")

    # The directory still has the bad setting.
    fleet.cli(*SYNC, "--keep-rollbacks", "--wait", status=3)
    same(fleet.rollout()["VersionID"], failed, "the version of the last rollout")
    same(fleet.starts(), starts, "the starts")


def test_abort_retry_promote_and_rollback(fleet):
    previous = fleet.stable
    release, _ = pause_at_the_canary(fleet)
    fleet.cli("app", "abort", APP)
    fleet.cli("app", "status", APP, "--wait", status=3)
    fleet.wait_until_all_run(previous)
    fleet.cli("app", "promote", APP, status=1)

    fleet.cli("app", "retry", APP)
    fleet.wait_for_rollout(State="paused", Reason="pause")
    same([fleet.call(port) for port in fleet.copies].count(release), 1, "copies with the candidate")
    fleet.cli("app", "promote", APP)
    fleet.cli("app", "status", APP, "--wait")
    fleet.wait_until_all_run(release)

    output = fleet.cli("app", "rollback", APP, "--yes")
    check(previous in output, f"the restored setting is not shown: {output}")
    fleet.push()
    fleet.wait_until_all_run(previous)
    same(fleet.status()["HeldBack"], ["release"])


def test_new_copy_gets_the_stable_version_and_a_stopped_canary_is_replaced(fleet):
    fleet.set_policy(bake=NEVER)
    release = fleet.change()
    fleet.wait_for_rollout(State="running", Ready=1)
    port = fleet.start_copy()
    same(wait("the new copy", lambda: fleet.call(port)), fleet.stable)
    fleet.stop_copies([fleet.wait_for_canary(release)])
    wait("a second canary", lambda: len(fleet.reached(release)) == 2)
    fleet.wait_for_rollout(State="running", Ready=1, Failures=0)
    fleet.put(f"/v1/kv/{KEY}", {"release": fleet.stable})
    fleet.wait_for_rollout(State="cancelled")
    fleet.wait_until_all_run(fleet.stable)


def test_new_change_takes_over_the_canary(fleet):
    _, first = pause_at_the_canary(fleet)
    _, second = pause_at_the_canary(fleet)
    same(second, first, "the canary")
    fleet.cli("app", "abort", APP)
    fleet.wait_until_all_run(fleet.stable)


def test_fix_reaches_copies_that_are_all_unhealthy(fleet):
    fleet.set_policy(steps="1,100%")
    fleet.wait_until_all_run(fleet.change(fault="503-later"))
    for port in fleet.copies:
        fleet.call(port, "/trigger")
    wait("all copies to be critical", lambda: not fleet.discover())
    fleet.wait_until_all_run(fleet.change())


def test_restore_cancels_the_rollout_and_tries_its_content_again(fleet):
    previous = fleet.stable
    release, _ = pause_at_the_canary(fleet)
    cancelled = fleet.rollout()["VersionID"]
    fleet.cli("snapshot", "save", "backup")
    fleet.cli("app", "promote", APP)
    fleet.wait_until_all_run(release)
    fleet.cli("snapshot", "restore", "backup")
    fleet.wait_for_rollout(State="paused", Reason="pause", Failures=0, Held=False)
    check(fleet.rollout()["VersionID"] != cancelled, "the rollout in the backup has continued")
    wait("two copies to return", lambda: [fleet.call(port) for port in fleet.copies].count(previous) == 2)
    fleet.cli("app", "promote", APP)
    fleet.wait_until_all_run(release)


run_scenarios(cases_in(globals()), copies=3, nodes=1)
