#!/usr/bin/env python3
"""The first canary proves that a version can start, and the status shows missing starts and late exits."""
import os
from pathlib import Path

from beating import Process
from harness.cases import check, same
from harness.processes import free_port
from harness.waiting import wait_for
from running import PAUSED, PROBE, RELOAD, run_all
from running_shop import Shop, cli, expect, expect_events, expect_text, stop, text

QUICK_STEPS = {"Steps": ["1", "100%"], "Bake": "200ms", "ReadyTimeout": "10m"}


def expect_runs(shop: Shop, start: str, exits: int) -> None:
    def runs() -> tuple[str, int]:
        found = shop.status()["Runs"]
        return found["Start"], found["Exits"]
    expect(runs, (start, exits))


def test_only_the_first_canary_is_restarted(shop: Shop) -> None:
    shop.define(Policy=QUICK_STEPS)
    for name in "xy":
        shop.port = free_port()
        shop.run("--file", f"{name}.json", "--signal", "HUP", "--restart-canary", "--drain=1ms", *PROBE)
    expect(lambda: shop.status()["Counts"]["Healthy"], 2)
    shop.put("b")
    expect(shop.rollout, "succeeded")
    expect_events("start a, start a, stop, start b, reload b")
    expect_runs(shop, "started", 0)
    os.remove("events")
    Path("refuse-c").touch()  # a reload would leave the program healthy
    shop.define(Policy=QUICK_STEPS | {"Bake": "10m"})
    shop.put("c")
    expect(shop.rollout, "failed")
    expect_events("stop, start c, start b")
    expect_runs(shop, "started", 0)
    cli("app", "run", "shop/prod", "--port=0", "--restart-canary", "--", "true", status=2, says="--signal")


def test_status_says_that_a_version_was_only_reloaded(shop: Shop) -> None:
    wrapper = shop.serve(*RELOAD)
    expect_runs(shop, "started", 0)
    shop.put("b")
    expect_runs(shop, "reloaded-only", 0)
    check("no instance has started with version 2" in cli("app", "status", "shop/prod"), "no warning")
    shop.put("a")  # the settings of version 1
    expect(shop.state, "passing 3")
    expect_runs(shop, "started", 0)
    shop.put("c")
    expect_runs(shop, "reloaded-only", 0)
    stop(wrapper)
    shop.run(*RELOAD)
    expect_runs(shop, "started", 0)
    check("Unproven" not in cli("app", "status", "shop/prod"), "the warning has stayed")


def test_start_counts_only_if_the_instance_becomes_healthy(shop: Shop) -> None:
    first = Process(shop, "first").start()
    shop.put("b")
    first.apply(first.offer())
    sick = Process(shop, "sick")
    sick.state["Status"] = "critical"
    sick.start()
    expect_runs(shop, "reloaded-only", 0)
    sick.state["Status"] = "passing"
    sick.apply(sick.started)
    expect_runs(shop, "started", 0)


def test_exits_after_the_promotion_are_shown_with_the_way_back(shop: Shop) -> None:
    shop.define(Policy=QUICK_STEPS)
    wrapper = shop.serve("--drain=1ms", "--min-uptime=1ms")
    shop.put("b")
    expect(shop.rollout, "succeeded")
    expect_runs(shop, "started", 0)
    Path("crash-b").write_text("1")
    expect_text("log", "exited with status 1", 2)
    os.remove("crash-b")
    expect(lambda: shop.instance()["Health"], "passing")
    exits = text("log").count("exited with status 1")
    expect_runs(shop, "started", exits)
    status = cli("app", "status", "shop/prod")
    for part in "succeeded, but instances have exited since", f"Exits:      {exits} since version 2":
        check(part in status, status)
    cli("app", "list", says="exits with the stable version: shop/prod (see")
    stop(wrapper)
    shop.run("--drain=1ms")
    expect(shop.state, "passing 2")
    expect_runs(shop, "started", exits)
    cli(*status.split("If the version is the cause: raftkv ")[1].splitlines()[0].split(), "--yes")
    same(cli("app", "get", "shop/prod", "--format=env").replace('"', "").replace("'", ""), "V=a")
    same(shop.status()["Runs"]["Exits"], 0)


def test_killed_wrapper_counts_as_an_exit(shop: Shop) -> None:
    wrapper = shop.serve()
    wrapper.kill()
    wrapper.wait()
    shop.port, instance = free_port(), shop.instance()["ID"]
    shop.run("--id", instance)
    expect_runs(shop, "started", 1)


def test_each_exit_counts_once_and_only_for_the_stable_version(shop: Shop) -> None:
    shop.define(Policy=PAUSED)
    Process(shop, "it").start()
    it = Process(shop, "it", 2).start()
    expect_runs(shop, "started", 1)
    it.beat(Status="stopped")
    it = Process(shop, "it", 3).start()
    for _ in range(3):
        it.beat(f"exits=1,exited={it.started}, later=x")
    expect_runs(shop, "started", 2)
    cli("snapshot", "save", "backup")
    shop.put("b")
    it.apply(it.offer())
    Process(shop, "it", 4).beat()
    expect(shop.rollout, "failed")
    expect_runs(shop, "started", 2)
    cli("app", "delete", "shop/prod", "--yes")
    shop.define()
    expect_runs(shop, "unknown", 0)
    cli("snapshot", "restore", "backup")
    expect_runs(shop, "started", 2)
    for header in "started=1", "exits=-1", "exits=9007199254740992", "reverted", "exited=" + "a" * 500:
        check("X-Raftkv-Process" in it.beat(header, 400), header)


def test_backups_load_after_evictions_and_after_a_deletion(shop: Shop) -> None:
    it = Process(shop, "it").start()
    for number in range(25):
        shop.put(f"v{number}")
        it.apply(it.offer())
    check(len(shop.api("GET", "apps/versions/shop/prod")) < 25, "no version was evicted")
    it.beat(f"exits=1,exited={it.state['Applied']}")
    cli("snapshot", "save", "evicted")
    cli("app", "delete", "shop/prod", "--yes")
    cli("snapshot", "save", "deleted")
    cli("snapshot", "restore", "deleted")
    cli("snapshot", "restore", "evicted")
    expect_runs(shop, "reloaded-only", 1)


def test_process_that_stops_for_a_version_is_judged_by_its_next_start(shop: Shop) -> None:
    shop.define(Policy=PAUSED | {"Bake": "1ms"})
    it = Process(shop, "it").start()
    for incarnation, name in enumerate("bcd", 2):
        shop.put(name)
        candidate = it.offer()
        it.beat(Status="stopped")
        it = Process(shop, "it", incarnation).start()
        same(it.started, candidate)
        wait_for("the pause", lambda: shop.rollout() == "paused")
        cli("app", "promote", "shop/prod")
        expect(shop.rollout, "succeeded")
        expect_runs(shop, "started", 0)


if __name__ == "__main__":
    run_all(globals())
