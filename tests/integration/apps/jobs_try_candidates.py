#!/usr/bin/env python3
"""`raftkv app run --job`. Each case has a node of its own."""
import fcntl

from harness.cases import same
from running import run_all
from running_shop import cli, expect, expect_events, expect_text, stop, text

POLICY = {"Steps": ["1", "100%"], "Bake": "1h"}
RUN = ["app", "run", "shop/prod", "--job"]
JOB = ["--", "sh", "-c", 'echo "$V"; [ "$V" != bad ] || exit 7']
LINGERING = 'echo "start $V" >>events; until flock linger true; do :; done; echo "end $V" >>events'


def run(*flags, **expected):
    return cli(*RUN, *flags, *JOB, **expected)


def linger(shop, script=LINGERING, ttl="30s"):
    shop.gate = open("linger", "w")  # the job ends when this is closed
    fcntl.flock(shop.gate, fcntl.LOCK_EX)
    return shop.spawn("raftkv", *RUN, "--ttl", ttl, "--", "sh", "-c", script)


def test_each_successful_run_passes_a_step(shop):
    shop.define(Policy=POLICY)
    same(run(), "a")
    shop.put("b")
    same((run(), shop.api("GET", "app/shop/prod")["v"]), ("b", "a"))
    same((run(), shop.rollout(), shop.checks()), ("b", "succeeded", []))


def test_bad_change_fails_one_run(shop):
    shop.define(Policy=POLICY)
    shop.put("bad")
    same(run(status=7, says="the job exited with status 7"), "bad")
    same((shop.rollout(), run(), shop.checks()), ("failed", "a", []))


def test_invalid_candidate_costs_no_run(shop):
    shop.define(Policy=POLICY)
    shop.put("bad")
    same((run("--validate", '[ "$V" != bad ]'), shop.rollout()), ("a", "failed"))


def test_fix_replaces_an_invalid_stable_version(shop):
    shop.define(Policy=POLICY)
    shop.put("b")
    same(run("--validate", '[ "$V" = b ]'), "b")


def test_no_change_interrupts_a_run_or_reaches_another(shop):
    shop.define(Policy={"Steps": ["100%"], "Bake": "0s"})
    shop.put("b")
    first = linger(shop)
    expect_events("start b")
    same(run(), "a")
    shop.put("c")
    same(run(), "a")
    shop.gate.close()
    same((first.wait(30), text("events")), (0, "start b\nend b\n"))
    same(shop.api("GET", "app/shop/prod")["v"], "a")
    same((run(), shop.rollout()), ("c", "succeeded"))


def test_killed_run_fails_the_rollout(shop):
    shop.define(Policy=POLICY | {"ReadyTimeout": "3s"})
    shop.put("b")
    first = linger(shop, ttl="2s")
    expect(shop.state, "passing 2")
    first.kill()
    expect(shop.rollout, "failed")


def test_run_that_is_cut_short_proves_nothing(shop):
    shop.define(Policy={"Steps": ["1"]})
    shop.put("b")
    first = linger(shop, "trap 'exit 0' TERM; " + LINGERING)
    expect_events("start b")
    stop(first)
    expect(shop.rollout, "waiting")


def test_run_sends_heartbeats_while_it_stops(shop):
    shop.define(Policy=POLICY)
    shop.put("b")
    first = linger(shop, "trap 'echo stopping >>events' TERM; " + LINGERING, ttl="3s")
    expect_events("start b")
    first.terminate()
    expect_events("start b, stopping")
    shop.api("PUT", "agent/check/warn/{CheckID}?node={Node}".format(**shop.checks()[0]))
    expect(shop.heartbeat, ("passing", ""))


def test_run_in_a_backup_does_not_hold_the_candidate(shop):
    shop.define(Policy={"Steps": ["1"]})
    shop.put("b")
    first = linger(shop)
    expect_events("start b")
    cli("snapshot", "save", "backup")
    shop.gate.close()
    same(first.wait(30), 0)
    cli("snapshot", "restore", "backup")
    same((run(), shop.rollout()), ("b", "succeeded"))


def test_run_that_outlasts_its_policy_is_not_taken_for_a_server(shop):
    shop.define(Policy=POLICY)
    shop.put("b")
    linger(shop)
    expect_events("start b")
    shop.define(Policy=None)
    shop.define(Policy={"Steps": ["1"]})
    shop.put("c")
    same((run(), shop.rollout()), ("c", "succeeded"))


def test_wait_ends_with_the_deciding_run(shop):
    shop.define(Policy={"Steps": ["1"]})
    for number, value, status, outcome in ((2, "b", 0, 0), (3, "bad", 7, 3)):
        shop.put(value)
        waiter = shop.spawn("raftkv", "app", "status", "shop/prod", "--wait")
        expect_text("log", f"version {number}")
        same((waiter.poll(), run(status=status), waiter.wait(30)), (None, value, outcome))


def test_job_beside_a_server_gets_the_stable_version(shop):
    shop.define(Policy=POLICY)
    shop.serve()
    shop.put("b")
    expect(shop.state, "passing 2")
    same((run(), len(shop.status()["Instances"])), ("a", 1))


def test_app_identity_suffices(shop):
    shop.node.kill()
    shop.node.flags += ["--acl", "on"]
    shop.start_node()
    shop.token = cli("acl", "bootstrap", "--insecure-peers")
    shop.define(Policy={"Steps": ["1"]})
    token = cli("acl", "token", "create", "--app", "shop/prod", "--token", shop.token)
    shop.put("b")
    same((run("--token", token), shop.rollout(), shop.checks()), ("b", "succeeded", []))


def test_cache_serves_during_an_outage(shop):
    run("--cache", "cache")
    shop.node.kill()
    same(run("--cache", "cache", "--timeout", "0s"), "a")
    shop.start_node()


def test_flags_of_servers_are_refused(_shop):
    for flags in (["--port", "80"], ["--id", "x"], ["--check", "tcp"], ["--file", "f", "--signal", "HUP"]):
        run(*flags, status=2, says="--job")


if __name__ == "__main__":
    run_all(globals())
