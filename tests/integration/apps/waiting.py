"""The cases of app_commands_work.sh for --wait.

A rollout without instances waits, so the cases decide how each one ends.
"""
import contextlib
import json
import os
import pty
import subprocess
import time
import urllib.request
from pathlib import Path

from commands import document, put, run, write
from harness.cases import cases_in, run_cases, same
from harness.waiting import wait_for


class Job:
    def __init__(self, line, stdin=None):
        self.process = subprocess.Popen(f"raftkv {line} --wait --timeout 1m".split(), text=True, stdin=stdin,
                                        stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
        self.output = ""

    def prints(self, text):
        while text not in self.output:
            character = self.process.stderr.read(1)
            assert character, f"no {text!r} in {self.output!r}"
            self.output += character
        return self

    def exits(self, status, text=""):
        self.output += self.process.stderr.read()
        assert self.process.wait() == status and text in self.output, (self.process.returncode, self.output)
        assert "timed out" not in self.output, self.output


def request(path, body=None):
    data = None if body is None else json.dumps(body).encode()
    with urllib.request.urlopen(urllib.request.Request(
            f"http://{os.environ['RAFTKV_ADDR']}/{path}", data, method="GET" if body is None else "PUT",
            headers={"X-Consul-Token": os.environ["RAFTKV_TOKEN"]})) as response:
        return response.read().decode()


def status(app, query=""):
    return json.loads(request(f"v1/apps/status/{app}?{query}"))


def listed_state(app):
    return next(row[4] for row in map(str.split, run("app list").splitlines()) if row[0] == app)


def failures_reach(count):
    wait_for(f"the gauge counts {count} failures",
             lambda: f'raftkv_rollouts{{state="failed"}} {count}\n' in request("metrics"))


def define(app):
    """The job owns the file and the folder under APP/. Other teams own the first and the last layer."""
    write(f"{app}/a.yaml", "{a: 1, b: 1, pool: 1}")
    write(f"{app}/more/c", "1")
    run(f"kv sync {app} {app} --yes")
    put(f"{app}-base/pool", "0")
    put(f"{app}-top/password", "old")
    run(f"app set {app} --layer {app}-base/ --layer {app}/a.yaml --optional-layer {app}/more/ "
        f"--layer {app}-top/ --steps 1,100%")
    document(app)


def sync(app, text="{a: 2, b: 1, pool: 1}", flags=""):
    write(f"{app}/a.yaml", text)
    return Job(f"kv sync {app} {app} --yes {flags}")


def act(action, app):
    document(app)  # waits for the merge
    run(f"app {action} {app}")


def token_for(app):
    run(f"acl policy create {app} -",
        stdin=f'key_prefix "{app}/" {{ policy = "write" }}\napp_prefix "" {{ policy = "read" }}')
    return run(f"acl token create --policy {app}").strip()


@contextlib.contextmanager
def history_disabled():
    run("history disable --yes")
    try:
        yield
    finally:
        run("history enable")


def check_later_changes(app):
    define(app)
    put(f"{app}/more/extra", "old")
    act("promote --all", app)
    job = sync(app, flags=f"--token {token_for(app)}").prints("version 3 is")
    put(f"{app}-top/password", "new")
    put(f"{app}/more/extra", "new")
    put(f"{app}/a.yaml", "{a: 2, b: 1, pool: 1, added: 1}")
    job.prints(f"version {status(app)['Rollout']['Version']} is")
    act("promote --all", app)
    job.exits(0)

    for number, (text, key, value) in enumerate([
            ("{a: 2, b: 1, pool: 1}", "/a.yaml", "{a: 3, b: 1, pool: 1}"),
            ("{a: 2, b: 1, pool: 1}", "/a.yaml", "{a: 1, b: 1, pool: 1}"),
            ("{a: 2, b: 1, pool: 1}", "/more/c", "2"), ("{a: 2, b: 1, pool: 1}", "-top/a", "3"),
            ("{a: 2, pool: 1}", "/a.yaml", "{a: 2, b: 5, pool: 1}"),
            ("{a: 2, b: 1}", "/a.yaml", "{a: 2, b: 1, pool: 1}")]):
        name = f"{app}{number}"
        define(name)
        flags = f"--token {token_for(name)}"
        jobs = [sync(name, text, flags).prints("version 2 is"),
                Job(f"app status {name} {flags}").prints("version 2 is")]
        put(name + key, value)
        for job in jobs:
            job.exits(3, "was overwritten")


def test_later_changes_fail_the_wait_only_if_they_overwrite_its_settings():
    check_later_changes("later")


def test_later_changes_are_also_compared_without_key_history():
    with history_disabled():
        check_later_changes("plain")


def test_overwrite_before_the_first_poll_is_noticed():
    define("early")
    run("app set early --steps none")
    write("early/more/c", "2")
    keyboard, terminal = pty.openpty()
    job = Job("kv sync early early", terminal).prints("Apply these changes?")
    put("early/a.yaml", "a: 9")
    os.write(keyboard, b"yes\n")
    job.exits(3, "early/a.yaml: the key was overwritten")


def test_held_values_and_removals_fail_every_run():
    for app, text in [("value", "{a: 2, b: 1, pool: 1}"), ("name", "{a: 1, pool: 1}"),
                      ("key", "{a: 1, b: 1, pool: 1}")]:
        define(app)
        if app == "key":
            Path("key/more/c").unlink()
        job = sync(app, text, "--delete").prints("version 2 is")
        act("abort", app)
        job.exits(3, "held back")
        sync(app, text, "--delete").exits(3, "held back")
        act("retry", app)
        act("promote --all", app)
        sync(app, text).exits(0)
        act("rollback --yes", app)
        sync(app, text).exits(3, "held back")


def test_settings_of_other_layers_may_be_held_and_stay_hidden():
    define("other")
    put("other-top/password", "bad")
    put("other-top/a", "bad")
    act("abort", "other")
    token = token_for("other")
    sync("other", "{a: 1, b: 1, pool: 1}").exits(0)
    assert "other-top" not in run(f"app status other --wait --json --token {token}", 3, "held back")
    run("app status other --wait", 3, "Settings of other-top/a are held back")


def test_many_held_keys_of_others_do_not_fail_the_wait():
    define("many")
    for i in range(120):
        write(f"others/{i}", "1")
    run("kv sync others many/more/others --yes")
    act("abort", "many")
    job = sync("many").prints("version 3 is")
    act("promote --all", "many")
    job.exits(0)
    write("many/more/others/99", "1")
    sync("many").exits(3, "many/more/others/99 are held back")


def test_only_a_new_failure_ends_the_wait_for_other_apps():
    def commit(**values):
        for app, value in values.items():
            write(f"three/{app}.yaml", f"v: {value}")
        return Job("kv sync three three --yes")

    commit(a=1, b=1, c=1).exits(1, "no app")
    for app in "abc":
        run(f"app set three/{app} --layer three/{app}.yaml --steps 1,100%")
        document(f"three/{app}")
    job = commit(b=2, c=2).prints("three/b: version 2 is")
    act("abort", "three/b")
    job.exits(3)
    job = commit(a=2).prints("three/a: version 2 is")
    for app in "ac":
        act("promote --all", f"three/{app}")
        job.prints(f"three/{app}: version 2 is stable")
    job.exits(3, "three/b.yaml are held back")


def test_removing_the_layer_fails_the_wait():
    define("cut")
    job = sync("cut").prints("version 2 is")
    run("app set cut --layer cut/more/ --steps none --overwrite")
    job.exits(3, "a layer was removed")


def report(app, instance, **fields):
    request(f"v1/apps/report/{app}", {"Instance": instance, **fields})


def set_health(instance, health):
    request(f"v1/agent/check/update/service:{instance}", {"Status": health})


def register(app, count):
    instances = [f"{app}-{i}" for i in range(count)]
    for instance in instances:
        request("v1/agent/service/register",
                {"ID": instance, "Name": app, "Check": {"TTL": "1h", "Status": "passing"}})
        report(app, instance, Applied=status(app)["VersionID"])
    return instances


def canary_of(app):
    return next(one["ID"] for one in status(app)["Instances"] if one["Chosen"])


def test_healthy_and_restarting_instances_are_awaited():
    define("fleet")
    dead, *instances = register("fleet", 4)
    set_health(dead, "critical")
    job = sync("fleet").prints("0 of 1 chosen")
    old, canary = status("fleet")["VersionID"], canary_of("fleet")
    instances.remove(canary)
    set_health(canary, "critical")
    act("promote --all", "fleet")
    new = status("fleet")["VersionID"]
    job.prints("3 instances have yet")
    report("fleet", instances[0], Applied=old, Rejected=new)
    job.prints("2 instances have yet")
    report("fleet", instances[1], Applied=new)
    job.prints("1 instance has yet")
    report("fleet", canary, Applied=new)
    set_health(canary, "passing")
    job.exits(0)


def test_wait_fails_if_all_instances_reject_the_settings():
    define("refuse")
    instances = register("refuse", 2)
    old = status("refuse")["VersionID"]
    job = sync("refuse").prints("0 of 1 chosen")
    act("promote --all", "refuse")
    for instance in instances:
        report("refuse", instance, Applied=old, Rejected=status("refuse")["VersionID"])
    job.exits(3, "no healthy instance runs it")


def test_wait_fails_unless_an_instance_recovers_in_time():
    define("down")
    instances = register("down", 2)
    job = sync("down").prints("0 of 1 chosen")
    for instance in instances:
        set_health(instance, "critical")
    act("promote --all", "down")
    run("app set down --ready-timeout 1s")
    job.exits(3, "no healthy instance runs it")
    run("app set down --ready-timeout 1h")
    job = sync("down").prints("yet to")
    for instance in instances:
        report("down", instance, Applied=status("down")["VersionID"])
        set_health(instance, "passing")
    job.exits(0)


def test_held_setting_fails_the_wait_at_a_pause():
    define("halt")
    run("app set halt --steps 1,pause,100% --bake 1ms")
    put("halt/a.yaml", "{a: 2, b: 1, pool: 1}")
    act("abort", "halt")
    instance, = register("halt", 1)
    job = sync("halt", "{a: 2, b: 2, pool: 1}").prints("0 of 1 chosen")
    report("halt", instance, Applied=status("halt")["Rollout"]["VersionID"])
    set_health(instance, "passing")
    job.exits(3, "halt/a.yaml are held back")


def test_stall_names_its_holders_and_the_remedy():
    define("stall")
    register("stall", 3)
    job = sync("stall").prints("0 of 1 chosen")
    canary = canary_of("stall")
    set_health(canary, "critical")
    act("promote --all", "stall")
    run("app set stall --ready-timeout 1s")
    job.prints("`raftkv app promote stall`")
    assert f"Waits for:  {canary} of node" in run("app status stall")
    assert "\tstalled\t" in run("app list")
    wait_for("the gauge counts the stall", lambda: "raftkv_apps_stalled 1" in request("metrics"))
    hidden = run(f"app status stall --token {token_for('stall')}")
    assert "Stalled:" in hidden and canary not in hidden, hidden
    run("app set stall --ready-timeout 1h")
    request(f"v1/agent/service/deregister/{canary}", {})
    same([(one["ID"], one["Registered"]) for one in status("stall")["Holders"]], [(canary, False)])
    act("rollback --yes", "stall")
    job.exits(3, "held back")


def test_second_attempt_without_an_older_failure_is_followed():
    define("again")
    instance, = register("again", 1)
    old = status("again")["VersionID"]
    put("again-top/password", "bad")
    document("again")
    job = sync("again").prints("version 3 is running at step 1 of 2, with")
    report("again", instance, Applied=old, Rejected=status("again")["Rollout"]["VersionID"])
    job.prints("version 4 is")
    act("promote --all", "again")
    report("again", instance, Applied=status("again")["VersionID"])
    job.exits(0)
    assert "Held back:  password" in run("app status again --wait", 3, "again-top/password are held back")
    failures_reach(1)
    put("again-top/password", "old")
    failures_reach(0)


def test_held_removal_fails_the_wait_after_another_change_has_passed():
    define("part")
    job = sync("part", "{a: 1, pool: 1}").prints("version 2 is")
    act("abort", "part")
    job.exits(3)
    job = sync("part", "{a: 2, pool: 1}").prints("version 3 is")
    act("promote --all", "part")
    job.exits(3, "part/a.yaml are held back")
    same(listed_state("part"), "held")
    sync("part").exits(0)
    same(listed_state("part"), "succeeded")


def test_deferred_change_is_followed():
    define("busy")
    instance, = register("busy", 1)
    run("app set busy --bake 1s --ready-timeout 2s")

    def is_deferred():
        request("v1/kv/busy-top/clock", time.monotonic())
        return status("busy")["Deferred"]

    wait_for("a change is deferred", is_deferred)
    run("app set busy --ready-timeout 1h")
    job = sync("busy").prints("newer changes wait")
    assert "Deferred:" in run("app status busy")
    for _ in range(2):
        act("promote --all", "busy")
    report("busy", instance, Applied=status("busy")["VersionID"])
    job.exits(0)


def test_rollback_is_awaited_only_once_the_keys_are_reverted():
    define("slow")
    put("slow/more/c", "2")
    act("promote --all", "slow")
    instance, = register("slow", 1)
    act("rollback --yes", "slow")
    Job("app status slow").exits(3, "are held back, and 1 instance has yet to switch.")
    put("slow/more/c", "1")
    job = Job("app status slow").prints("is stable, and 1 instance has yet to switch")
    report("slow", instance, Applied=status("slow")["VersionID"])
    set_health(instance, "passing")
    job.exits(0)


def test_failed_rollback_leaves_the_settings_in_effect():
    define("undo")
    old = status("undo")["VersionID"]
    put("undo/more/c", "2")
    act("promote --all", "undo")
    new = status("undo")["VersionID"]
    instance, = register("undo", 1)
    act("rollback --yes", "undo")
    wait_for("the instance has its turn", lambda: status("undo")["Holders"])
    report("undo", instance, Applied=new, Rejected=old)
    wait_for("the rollback fails", lambda: status("undo")["VersionID"] == new)
    assert "the rollback to version 1 failed on undo-0" in run("app status undo --wait")
    failures_reach(1)
    put("undo/more/c", "3")
    failures_reach(0)


def test_restore_of_older_keys_fails_the_wait():
    define("back")
    run("snapshot save back.snap")
    job = sync("back").prints("version 2 is")
    run("snapshot restore back.snap")
    job.exits(3)


run_cases(cases_in(globals()))
