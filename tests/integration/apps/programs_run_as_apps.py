#!/usr/bin/env python3
"""`raftkv app run` and the guide's Python client, with real programs. Each case has a node of its own."""
import json
import os
import signal
import time
from pathlib import Path

from harness.cases import check, same
from harness.processes import free_port
from harness.waiting import wait_for, wait_for_value
from running import PAUSED, PROBE, QUICK, RELOAD, run_all
from running_shop import PROGRAM, cached, cli, expect, expect_events, expect_text, stop, text

NEVER_PROVEN = ["--min-uptime", "1h"]


def test_stable_version_is_retried_after_a_refused_reload(shop):
    shop.define(Policy={"Steps": ["100%"], "Bake": "1s"})
    # Without a probe, a start that is slow to fail would count as one that has worked.
    shop.serve(*RELOAD, *PROBE, "--cache", "cache", "--min-uptime", "3s")
    expect_text("log", "warning: --signal without --validate")
    Path("refuse-b").touch()
    shop.put("b")
    expect(cached, "b")
    Path("crash-a").write_text("1")
    expect_text("log", "status 1")
    os.remove("crash-a")
    expect(lambda: "{Reason} {Rejected}".format(**shop.instance()), "exited 2")
    os.remove("refuse-b")
    wait_for_value("the retry", shop.state, "passing 2", 30)
    expect_events("start a, reload b, start b, start a, stop, start b")


def test_version_is_validated_again_without_a_policy(shop):
    shop.serve("--validate", "[ $V = a ] || { echo $V >>checked; [ -e fixed ]; }")
    shop.put("b")
    expect(shop.state, "passing 1, invalid 2")
    Path("fixed").touch()
    wait_for_value("the retry", shop.state, "passing 2", 30)
    same(text("checked"), "b\nb\n")


def test_cache_keeps_the_version_that_the_program_started_with(shop):
    flags = [*RELOAD, "--cache", "cache"]
    wrapper = shop.serve(*flags, *QUICK)
    for name in "bc":
        Path(f"refuse-{name}").touch()
        shop.put(name)
        expect(cached, name)
    stop(wrapper)
    wrapper = shop.run(*flags, *NEVER_PROVEN)
    expect(shop.state, "passing 1, exited 3")
    stop(wrapper)
    same(shop.run(*flags, *NEVER_PROVEN, "--no-restart").wait(120), 1)
    shop.run(*flags, *NEVER_PROVEN, "--no-restart")
    expect(shop.state, "passing 1, exited 3")


def test_full_cluster_keeps_the_probe_and_takes_a_rejection(shop):
    shop.node.kill()
    shop.node.flags += ["--max-state-size", "256KiB"]
    shop.start_node()
    shop.serve(*PROBE, *NEVER_PROVEN)
    Path("linger").touch()
    Path("crash-b").write_text("3")
    shop.put("b")
    expect_events("start a, stop")
    shop.api("PUT", "kv/filler", "x" * 200000)
    shop.node.kill()
    shop.node.flags[-1] = "128KiB"
    shop.start_node()
    same(shop.node.request("PUT", "/v1/kv/more", "x").status, 500)
    os.remove("linger")
    expect(shop.state, "passing 1, exited 2")
    same(sorted(it["Type"] for it in shop.checks()), ["tcp", "ttl"])


def test_late_requests_do_not_replace_newer_ones(shop):
    def send(sequence, path, body=None):
        return shop.node.request("PUT", f"/v1/{path}?node={it['Node']}", body,
                                 headers={"X-Raftkv-Sequence": str(sequence)})

    def update(sequence, verb):
        return send(sequence, f"agent/check/{verb}/service:{it['ID']}:heartbeat")

    shop.serve("--ttl", "1h")
    it = shop.instance()
    old = int(update(1, "fail").headers["X-Raftkv-Sequence"])
    shop.put("b")
    expect(shop.state, "passing 2")
    report = {"Instance": it["ID"], "Applied": it["AppliedID"]}
    same((send(old, "apps/report/shop/prod", report).status, update(old, "fail").status), (409, 409))
    same([update(bad, "fail").status for bad in (0, -1, "x")], [400] * 3)
    indexes = {update(old + 1000, "pass").headers["X-Consul-Index"] for _ in range(20)}
    check(len(indexes) < 10, "unchanged updates were logged")
    same((update(old + 999, "fail").status, shop.state()), (409, "passing 2"))
    shop.put("c")  # the wrapper continues above the stored number
    expect(shop.state, "passing 3")


def test_program_that_registers_and_deregisters_itself_keeps_its_candidate(shop):
    shop.define(Policy=PAUSED)
    shop.serve(*PROBE, "--ttl", "3s", "--validate", "echo $V >>checked")
    Path("linger").touch()
    Path("deaf-b").touch()
    shop.put("b")
    expect_events("start a, stop")
    shop.deregister()
    expect(shop.state, "critical 1")
    shop.deregister()
    os.remove("linger")
    expect(shop.state, "critical 2")
    wait_for("a failed probe", lambda: "refused" in str(shop.checks()))
    it = shop.instance()
    for name, own_id in ("own", "own"), ("shop-prod", it["ID"]):
        shop.api("PUT", f"agent/service/register?node={it['Node']}",
                 {"Name": name, "ID": own_id, "Address": "127.0.0.1", "Port": shop.port})
    os.remove("deaf-b")
    expect(shop.rollout, "paused")
    expect_events("start a, stop, start b")
    same(text("checked"), "a\nb\n", "the candidate was never withdrawn")


def test_restore_restarts_one_program_at_a_time(shop):
    def states():
        return sorted(f"{it['Health']} {it['Applied']}" for it in shop.status()["Instances"])

    shop.define(Policy={"Steps": ["100%"], "Bake": "1s"})
    for _ in range(3):
        shop.port = free_port()
        shop.run()
    expect(states, ["passing 1"] * 3)
    expect_text("events", "start a", 3)  # a program that is stopped earlier records nothing
    cli("snapshot", "save", "backup")
    shop.put("b")
    expect(shop.rollout, "succeeded")
    expect_text("events", "start b", 3)
    Path("linger").touch()
    cli("snapshot", "restore", "backup")
    expect(states, ["critical 0", "passing 0", "passing 0"])
    expect_text("events", "stop", 4)
    same(states(), ["critical 0", "passing 0", "passing 0"])
    os.remove("linger")
    expect(states, ["passing 1"] * 3)


def test_settings_become_variables(shop):
    shop.put("a", db={"url": "it's $x\n`y`"}, hosts=[1, 2])
    same(shop.run("--pristine", "--no-restart", command=["cp", "/proc/self/environ", "seen"]).wait(120), 0)
    same(text("seen").split("\0"), ["DB_URL=it's $x\n`y`", "HOSTS=[1,2]", "V=a", ""])


def test_file_has_the_chosen_format(shop):
    for file, flags, form in (("a.yml", [], "yaml"), (".env", [], "env"), ("a.conf", [], "json"),
                              ("a.json", ["--format", "properties"], "properties")):
        same(shop.run("--file", file, *flags, "--no-restart", command=["true"]).wait(120), 0)
        served = shop.node.request("GET", f"/v1/app/shop/prod?format={form}").body.decode()
        same((text(file).strip(), os.stat(file).st_mode & 0o777), (served.strip(), 0o600))


def test_instance_leaves_discovery_before_the_program_stops(shop):
    wrapper = shop.serve("--tag", "blue")
    same([(it["ServiceID"], it["ServiceTags"]) for it in shop.checks()],
         [(f"shop-prod-{shop.port}", ["blue"])])
    Path("linger").touch()
    shop.put("b")
    expect_events("start a, stop")
    same(shop.state(), "critical 1")
    os.remove("linger")
    expect(shop.state, "passing 2")
    expect_events("start a, stop, start b")
    wrapper.send_signal(signal.SIGUSR1)
    expect_text("events", "usr1")
    Path("linger").touch()
    wrapper.terminate()
    expect_text("events", "stop", 2)
    same(shop.checks(), [])
    os.remove("linger")
    same(wrapper.wait(120), 0)


def test_probe_results_of_the_old_process_are_dropped(shop):
    def created():
        return [it["CreateIndex"] for it in shop.checks() if it["Type"] == "tcp"]
    shop.serve(*PROBE, "--check", "tcp")
    before = created()
    shop.put("b")
    expect(shop.state, "passing 2")
    same([index > max(before) for index in created()], [True, True])


def test_hanging_program_is_killed(shop):
    Path("linger").touch()
    shop.serve("--kill-timeout", "300ms")
    shop.put("b")
    expect_text("events", "start b")
    expect(shop.state, "passing 2")


def test_signal_reloads_a_healthy_program_and_restarts_another(shop):
    shop.serve("--file", "s.json", "--signal", "HUP", *PROBE)
    os.chmod("s.json", 0o640)
    with open("s.json") as old:
        shop.put("b")
        expect_events("start a, reload b")
        same((json.load(old), os.stat("s.json").st_mode & 0o777), ({"v": "a"}, 0o640))
    expect(shop.state, "passing 2")
    Path("deaf-b").touch()
    expect(shop.state, "critical 2")
    shop.put("c")
    expect_events("start a, reload b, stop, start c")
    expect(shop.state, "passing 3")


def test_unhandled_reload_signal_is_not_blamed_on_the_version(shop):
    shop.serve("--file", "s.json", "--signal", "USR2")
    shop.put("b")
    expect_events("start a, start b")
    expect(shop.state, "passing 2")


def test_reverted_change_restarts_nothing(shop):
    shop.serve("--debounce", "1h")
    shop.put("b")
    shop.define(Service="store")  # the new registration shows that the wrapper has seen version 2
    wait_for("the new service", lambda: shop.checks("store"))
    shop.put("a")
    expect(shop.state, "passing 3")
    expect_events("start a")


def test_validator_rejects_without_revealing_settings(shop):
    shop.serve("--file", "s.json", "--validate", '! grep secret "$RAFTKV_APP_FILE" >&2')
    shop.put("secret")
    expect(shop.state, "passing 1, invalid 2")
    same(shop.instance()["Detail"], "the validation command exited with status 1")
    check("secret" in text("log") and "secret" not in f"{shop.checks()} {shop.status()}", "the output")
    same([file.read_text() for file in Path().glob("*s.json")], ['{"v":"a"}'])
    shop.put("c")
    expect(shop.state, "passing 3")
    expect_events("start a, stop, start c")


def test_rejection_outlasts_a_rollback_but_does_not_prevent_another_try(shop):
    shop.serve("--validate", "[ $V = a ] || [ -e fixed ]")
    shop.put("b")
    expect(shop.state, "passing 1, invalid 2")
    shop.api("PUT", "apps/rollback/shop/prod")
    shop.define(Service="store")  # the new report shows that the wrapper has seen the rollback
    expect(shop.state, "passing 1, invalid 2")
    Path("fixed").touch()
    shop.api("PUT", "apps/rollback/shop/prod?version=2")
    expect(shop.state, "passing 2")


def test_heartbeats_continue_during_a_validation(shop):
    wrapper = shop.serve("--ttl", "2s", "--validate-timeout", "1h",
                         "--validate", "echo $V >checked; [ $V = a ] || tail -f /dev/null")
    shop.put("b")
    expect_text("checked", "b")
    shop.deregister()
    expect(shop.state, "passing 1")
    same(stop(wrapper), 0)


def test_undeliverable_version_is_rejected(shop):
    shop.serve()
    shop.put("b", db={"url": 1}, db_url=2)
    expect(shop.state, "passing 1, error 2")
    shop.put("c", big="x" * 140000)
    expect(shop.state, "passing 1, error 3")
    same(shop.instance()["Detail"], "BIG does not fit in the environment; use --file")
    same(shop.heartbeat(), ("passing", ""))
    expect_events("start a")


def test_crashing_program_is_critical_and_restarts_with_backoff(shop):
    shop.serve(*NEVER_PROVEN, *PROBE)
    began = time.monotonic()
    Path("crash-a").write_text("7")
    expect_text("log", "status 7", 3)
    os.remove("crash-a")
    expect_text("events", "start a", 4)
    check(time.monotonic() - began >= 0.25 + 0.5 + 1, "the delay did not grow")
    same(shop.heartbeat(), ("critical", "the program exited with status 7"))
    same((shop.state(), shop.instance()["Output"]), ("critical 1", "the program exited with status 7"))
    shop.put("b")
    expect(shop.state, "passing 2")


def test_immediate_exit_shows_its_status(shop):
    command = ["sh", "-c", "[ $V = b ] && exec tail -f /dev/null; exit 5"]
    same(shop.run("--no-restart", command=command).wait(120), 5)
    same(shop.heartbeat(), ("critical", "the program exited with status 5"))
    shop.put("b")
    shop.run("--no-restart", command=command)
    expect(shop.state, "passing 2")
    shop.put("c")
    expect(shop.heartbeat, ("critical", "the program exited with status 5"))


def test_exit_returns_to_the_last_version_that_worked(shop):
    shop.serve("--cache", "cache", *QUICK, *PROBE)
    shop.put("b")
    expect(cached, "b")
    Path("deaf-c").touch()
    shop.put("c")
    expect_text("events", "start c")
    wait_for("a failed probe", lambda: shop.heartbeat()[0] == "passing" and "refused" in str(shop.checks()))
    Path("crash-d").write_text("0")
    shop.put("d")
    expect(shop.state, "passing 2, exited 4")
    expect_events("start a, stop, start b, stop, start c, stop, start d, start b")
    same((cached(), os.stat("cache").st_mode & 0o777), ("b", 0o600))


def test_exit_is_not_blamed_on_a_version_that_worked(shop):
    shop.serve("--cache", "cache", *QUICK)
    shop.put("b")
    expect(cached, "b")
    Path("crash-b").write_text("1")
    expect_text("events", "start b\nstart b")
    os.remove("crash-b")
    expect(shop.state, "passing 2")


def test_new_version_is_retried_if_the_old_one_fails_too(shop):
    shop.serve("--cache", "cache", *NEVER_PROVEN)
    Path("crash-b").write_text("1")
    shop.put("b")
    expect(shop.state, "passing 1, exited 2")
    os.rename("crash-b", "crash-a")
    expect_events("start a, stop, start b, start a, start b")
    same(text("cache"), "")


def test_no_restart_leaves_the_instance_critical(shop):
    wrapper = shop.serve("--no-restart", *NEVER_PROVEN)
    Path("crash-b").write_text("9")
    shop.put("b")
    same(wrapper.wait(120), 9)
    same(shop.state(), "critical 2, exited 2")
    same(shop.heartbeat(), ("critical", "the program exited with status 9"))


def test_missing_app_and_outage_leave_the_program_running(shop):
    shop.serve("--ttl", "3s")
    shop.api("DELETE", "apps/definition/shop/prod")
    expect_text("log", ": 404 ")
    shop.define()
    expect(shop.state, "passing 1")
    shop.node.kill()
    expect_text("log", "cannot read the app", 2)
    shop.start_node()
    shop.put("b")
    expect(shop.state, "passing 2")
    expect_events("start a, stop, start b")


def test_lost_permission_leaves_the_program_running(shop):
    shop.node.kill()
    shop.node.flags += ["--acl", "on"]
    shop.start_node()
    shop.token = cli("acl", "bootstrap", "--insecure-peers")
    rules = 'key "shop.json" {policy="read"} service "shop-prod" {policy="write"}'
    policy = shop.api("PUT", "acl/policy", {"Name": "shop", "Rules": rules})
    token = shop.api("PUT", "acl/token", {"Policies": [{"Name": "shop"}]})["SecretID"]
    flags = ["--token", token, "--cache", "cache", "--ttl", "3s", *QUICK]
    shop.serve(*flags)
    expect(cached, "a")
    for reader, is_hidden in (token, True), (shop.token, False):
        same("node:read" in cli("app", "status", "shop/prod", "--token", reader), is_hidden)
    shop.api("PUT", f"acl/policy/{policy['ID']}", {"Name": "shop", "Rules": ""})
    shop.put("b")
    expect_text("log", "cannot read the app")
    same(shop.run(*flags).wait(120), 1, "the cache must not bypass a denial")
    expect_events("start a")
    shop.api("PUT", f"acl/policy/{policy['ID']}", {"Name": "shop", "Rules": rules})
    expect(shop.state, "passing 2")


def test_cache_bridges_an_outage_and_a_replaced_cluster(shop):
    cli("snapshot", "save", "backup")
    flags = ["--cache", "cache", "--ttl", "3s", *QUICK]
    wrapper = shop.serve(*flags)
    expect(cached, "a")
    stop(wrapper)
    shop.node.kill()
    cli("app", "run", "mail", "--port", "0", *flags, "--", "true", status=1, says="made for another app")
    wrapper = shop.run(*flags)
    expect_text("events", "start a", 2)
    shop.replace_node()
    expect_text("log", "different cluster")
    expect(shop.heartbeat, ("passing", ""))
    stop(wrapper)
    shop.run(*flags)
    expect(shop.heartbeat, ("passing", ""))
    cli("snapshot", "restore", "backup", "--yes")
    expect(shop.state, "passing 1")
    expect_events("start a, stop, start a, stop, start a")


def test_cache_replaces_a_bad_version_at_startup(shop):
    wrapper = shop.serve("--cache", "cache", *QUICK)
    expect(cached, "a")
    Path("crash-b").write_text("1")
    for reason, flags in ("invalid", ["--validate", "[ $V = a ]"]), ("exited", []):
        stop(wrapper)
        shop.put("b")
        wrapper = shop.run("--cache", "cache", *NEVER_PROVEN, *flags)
        expect(shop.state, f"passing 1, {reason} 2")


def check_report_follows_a_restore(shop, state):
    it = shop.instance()
    shop.api("PUT", "apps/report/shop/prod", {"Instance": it["ID"], "Node": it["Node"], "Applied": "",
                                              "Rejected": it["AppliedID"], "Reason": "error"})
    cli("snapshot", "save", "backup")
    cli("snapshot", "restore", "backup")
    expect(shop.state, state)


def test_report_is_repeated_after_a_restore(shop):
    shop.serve()
    check_report_follows_a_restore(shop, "passing 1")
    expect_events("start a")


def test_second_wrapper_takes_over_and_reports(shop):
    first = shop.serve("--validate", "[ $V = a ]")
    shop.put("b")
    expect(shop.state, "passing 1, invalid 2")
    Path("deaf-b").touch()
    shop.run()
    expect_events("start a, start b")
    stop(first)
    expect(shop.state, "passing 2")


def test_crash_during_a_takeover_leaves_the_instance_alone(shop):
    first = shop.serve()
    Path("crash").touch()
    shop.run("--cache", "cache", *QUICK, "--check", f"tcp://127.0.0.1:{shop.port}", "--interval", "1s",
             command=["sh", "-c", "! rm crash && echo up >second && exec tail -f /dev/null"])
    expect_text("second", "up")
    same(shop.heartbeat(), ("passing", ""))
    expect(cached, "a")
    same(first.poll(), None)


def test_candidate_is_never_cached_and_a_late_exit_rejects_it(shop):
    shop.define(Policy=PAUSED)
    shop.serve("--cache", "cache", "--debounce", "1h", *QUICK)
    expect(cached, "a")
    shop.put("b")
    expect(shop.rollout, "paused")
    same(cached(), "a")
    Path("crash-b").write_text("0")
    expect(shop.rollout, "failed")
    wait_for("the return", lambda: shop.instance()["Progress"] == "")
    same((shop.state(), shop.instance()["Detail"]),
         ("passing 1, exited 2", "the program exited with status 0"))
    expect_events("start a, stop, start b, start a")
    shop.put("c")
    expect(shop.rollout, "paused")
    expect(shop.state, "passing 3")
    shop.api("PUT", "apps/promote/shop/prod")
    expect(cached, "c")


def test_paced_switch_is_not_delayed(shop):
    shop.define(Policy={"Steps": ["pause"]})
    shop.serve("--debounce", "1h", "--splay", "1h")
    shop.put("b")
    shop.api("PUT", "apps/promote/shop/prod")
    expect_events("start a, stop, start b")


def check_validation_is_cancelled(shop, action):
    shop.serve("--validate-timeout", "1h", "--validate", "echo $V >checked; [ $V != b ] || tail -f /dev/null")
    shop.put("b")
    expect_text("checked", "b")
    shop.api("PUT", f"apps/{action}/shop/prod")
    expect_text("log", "cancelled")
    shop.put("c")
    expect_events("start a, stop, start c")
    check("version 2" not in text("log"), "the withdrawn version was started or rejected")


def test_abort_cancels_a_validation(shop):
    shop.define(Policy=PAUSED)
    check_validation_is_cancelled(shop, "abort")


def test_rollback_cancels_a_validation(shop):
    check_validation_is_cancelled(shop, "rollback")


def test_orderly_shutdown_does_not_fail_a_rollout(shop):
    shop.define(Policy=PAUSED | {"Bake": "1h"})
    wrapper = shop.serve()
    shop.put("b")
    expect(shop.state, "passing 2")
    stop(wrapper)
    same(shop.checks(), [])
    shop.run()
    expect(shop.state, "passing 2")
    same(shop.rollout(), "running")


def test_candidate_of_a_killed_wrapper_is_rejected(shop):
    shop.define(Policy=PAUSED)
    wrapper = shop.serve()
    Path("linger").touch()
    shop.put("b")
    expect_events("start a, stop")
    wrapper.kill()
    os.remove("linger")
    shop.run(command=["tail", "-f", "/dev/null"])
    expect(shop.rollout, "failed")


def test_mistakes_are_reported_at_once(shop):
    os.mkdir("folder")
    for status, says, words in (
            (2, "--port is missing", "missing -- true"),
            (2, "an app's name", "a//b --port 0 -- true"),
            (2, "--signal requires --file", "shop/prod --port 0 --signal HUP -- true"),
            (2, "--format requires --file", "shop/prod --port 0 --format env -- true"),
            (2, "json, yaml, env or properties", "shop/prod --port 0 --file f --format ini -- true"),
            (2, "different files", "shop/prod --port 0 --file f --cache f -- true"),
            (2, "requires --validate", "shop/prod --port 0 --validate-timeout 1s -- true"),
            (1, "404", "missing --port 0 -- true"),
            (1, "not a regular file", "shop/prod --port 0 --file folder -- true"),
            (1, "cannot write no/f", "shop/prod --port 0 --file no/f -- true"),
            (1, "was not started", "shop/prod --port 0 --validate false -- true"),
            (127, "No such file", "shop/prod --port 0 --min-uptime 1h -- ./typo")):
        cli("app", "run", *words.split(), status=status, says=says)


def test_timeout_waits_for_the_app(shop):
    shop.api("DELETE", "apps/definition/shop/prod")
    shop.run("--timeout", "1h")
    expect_text("log", "retrying")
    shop.define()
    expect_events("start a")


def test_python_client_reloads_and_reports(shop):
    os.environ["RAFTKV_ADDR"] = f"127.0.0.1:{free_port()},{shop.node.client}"
    client = shop.spawn(*PROGRAM, str(shop.port), "client")
    expect(shop.state, "passing 1")
    shop.put("bad")
    expect(shop.state, "passing 1, invalid 2")
    Path("sick").touch()
    shop.put("c")
    expect(shop.state, "critical 3")
    os.remove("sick")
    check_report_follows_a_restore(shop, "passing 3")
    expect_events("reload a, reload c")
    same((stop(client), shop.checks()), (0, []))


def test_python_client_rejects_the_candidate_that_it_died_with(shop):
    shop.define(Policy=PAUSED)
    client = shop.spawn(*PROGRAM, str(shop.port), "client")
    expect(shop.state, "passing 1")
    shop.put("b")
    expect(shop.rollout, "paused")
    client.kill()
    shop.spawn(*PROGRAM, str(shop.port), "client")
    expect(shop.rollout, "failed")
    expect_events("reload a, reload b, reload a, reload a")
    wait_for("the return", lambda: shop.instance()["Progress"] == "")
    same(shop.state(), "passing 1, exited 2")


if __name__ == "__main__":
    run_all(globals())
