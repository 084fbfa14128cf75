"""The cases of predecessors_go_first.sh. They share a cluster, so each uses its own apps."""
import http.client
import json
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from commands import definition, document, put, run, write
from harness.cases import cases_in, run_cases, same
from harness.waiting import wait_for


def request(path: str, body: object = None) -> tuple[http.client.HTTPResponse, bytes]:
    connection = http.client.HTTPConnection(os.environ["RAFTKV_ADDR"], timeout=60)
    connection.request("GET" if body is None else "PUT", f"/v1/{path}",
                       None if body is None else json.dumps(body),
                       {"X-Consul-Token": os.environ["RAFTKV_TOKEN"]})
    response = connection.getresponse()
    content = response.read()
    connection.close()
    return response, content


def send(path: str, body: object) -> None:
    wait_for(f"PUT {path} succeeds", lambda: request(path, body)[0].status == 200)


def status(app: str, flags: str = "") -> Any:
    return json.loads(run(f"app status {app} --json {flags}"))


class Instance:
    """Stands for a program that exits unless the setting `pool` is a number."""

    def __init__(self, app: str, number: int) -> None:
        service = app.replace("/", "-")
        self.app, self.id = app, f"{service}-{number}"
        self.offered = self.applied = ""
        self.settings: dict[str, object] = {}
        self.has_crashed = False
        send("agent/service/register", {"ID": self.id, "Name": service, "Check": {"TTL": "1h"}})

    def turn(self) -> None:
        response, content = request(f"app/{self.app}?instance={self.id}")
        if response.status != 200 or response.headers["X-Raftkv-App-Version-Id"] == self.offered:
            return
        self.offered, settings = response.headers["X-Raftkv-App-Version-Id"], json.loads(content)
        rejection = {}
        if isinstance(settings["pool"], int):
            self.applied, self.settings = self.offered, settings
        else:
            self.has_crashed, rejection = True, {"Rejected": self.offered, "Reason": "exited"}
        send(f"apps/report/{self.app}", {"Instance": self.id, "Applied": self.applied, **rejection})
        send(f"agent/check/update/service:{self.id}", {"Status": "passing"})


def test_typo_in_a_layer_of_90_apps_reaches_one_instance() -> None:
    put("fleet.yaml", "{pool: 1, log: info}")
    teams = [f"team{i}" for i in range(45)]
    run("app apply - --yes", stdin=json.dumps({
        "defaults": {"layers": ["fleet.yaml"], "steps": [1, "100%"], "bake": "1ms",
                     "after": "pilot/staging"},
        "environments": {"prod": {"after": "{app}/staging"}, "staging": None},
        "apps": {**dict.fromkeys(teams), "pilot": {"environments": ["staging"]}}}))
    apps = [f"{team}/{environment}" for team in teams for environment in ("staging", "prod")]
    with ThreadPoolExecutor(8) as pool:
        fleet = list(pool.map(Instance, apps + ["pilot/staging"] * 3, range(93)))

        def all_run(settings: dict[str, object]) -> bool:
            list(pool.map(Instance.turn, fleet))
            return all(instance.settings == settings for instance in fleet)

        def count(state: str) -> int:
            gates = [app.get("Gate", {}) for app in json.loads(run("app list --json"))]
            return sum((gate.get("State"), gate.get("App")) == (state, "pilot/staging") for gate in gates)

        wait_for("all have started", lambda: all_run({"pool": 1, "log": "info"}))
        put("fleet.yaml", "{pool: 1O, log: info}")
        wait_for("all wait", lambda: count("waiting") == 90)
        run("leader transfer")
        wait_for("all hold the typo", lambda: all_run({"pool": 1, "log": "info"}) and count("held") == 90)
        put("fleet.yaml", "{pool: 1O, log: debug}")
        wait_for("another change passes it", lambda: all_run({"pool": 1, "log": "debug"}))
        put("fleet.yaml", "{pool: 10, log: debug}")
        wait_for("the fix arrives", lambda: all_run({"pool": 10, "log": "debug"}))
    same([instance.app for instance in fleet if instance.has_crashed], ["pilot/staging"])


def define(name: str) -> None:
    """The apps have no instances, so the cases decide how rollouts end."""
    put(f"{name}/all.yaml", "{a: 1, b: 1}")
    put(f"{name}-own/b", "override")
    run(f"app set {name}/staging --layer {name}/all.yaml --layer {name}-own/ --steps 1")
    run(f"app set {name}/prod --layer {name}/all.yaml --after {name}/staging")
    document(f"{name}/staging")
    document(f"{name}/prod")


def test_preview_status_and_wait_show_the_predecessor() -> None:
    define("shown")
    write("shown/all.yaml", "{a: 2, b: 2}")
    preview = run("kv sync shown shown --dry-run")
    assert "Untested by any predecessor: b\n  The change would wait for a predecessor." in preview, preview
    run("kv sync shown shown --yes")
    text = "waits until it is stable in shown/staging, which has no instances: a\nUntested:   b\n"
    wait_for("the status names the cause", lambda: text in run("app status shown/prod"))
    with subprocess.Popen("raftkv app status shown/prod --wait --timeout 1m".split(), text=True,
                          stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as job:
        assert job.stderr and "waits until it is stable" in job.stderr.readline()
        document("shown/staging")
        run("app promote shown/staging --all")
        same(job.wait(), 0)
    same(document("shown/prod"), {"a": 2, "b": 2})


def test_wait_fails_when_somebody_has_to_act() -> None:
    define("stuck")
    put("stuck/all.yaml", "{a: 2, b: 1}")
    document("stuck/staging")
    run("app abort stuck/staging")
    run("app status stuck/prod --wait", 3, "held back in stuck/staging")
    same(status("stuck/prod")["HeldBack"], ["a"])
    run("app delete stuck/staging --yes")
    run("app status stuck/prod --wait", 3, "stuck/staging, which does not exist")
    run("app set stuck/staging --layer stuck/all.yaml --steps 1")
    run("app status stuck/prod --wait", 3, "has yet to complete a rollout")
    run("app promote stuck/prod")
    same(document("stuck/prod"), {"a": 2, "b": 1})
    run("app set stuck/prod --after none")
    assert "Gate" not in status("stuck/prod")


def test_inherited_hold_is_not_explained_by_an_old_rollout() -> None:
    def abort(app: str, key: str, value: str) -> None:
        put(key, value)
        document(app)
        run(f"app abort {app}")

    def shown() -> tuple[str, bool]:
        text = run("app status old/prod")
        row = next(line for line in run("app list").splitlines() if line.startswith("old/prod"))
        return row.split()[4], "\nRollout:" in text

    define("old")
    put("old/prod.yaml", "c: 1")
    run("app set old/prod --layer old/all.yaml --layer old/prod.yaml")
    document("old/prod")
    run("app set old/prod --steps 1")
    abort("old/prod", "old/prod.yaml", "c: 2")
    abort("old/staging", "old/all.yaml", "{a: 2, b: 1}")
    wait_for("both are held", lambda: status("old/prod")["HeldBack"] == ["a", "c"])
    same(shown(), ("aborted", True))
    put("old/prod.yaml", "c: 1")
    wait_for("only the inherited hold is left", lambda: status("old/prod").get("OnlyInherited"))
    same(shown(), ("held", False))


def test_hidden_predecessor_is_neither_revealed_nor_lost() -> None:
    define("acl")
    run("acl policy create prod -",
        stdin='key_prefix "acl/" { policy = "write" } app "acl/prod" { policy = "write" }')
    token = "--token " + run("acl token create --policy prod").strip()
    write("acl/all.yaml", "{a: 2, b: 2}")
    assert "Untested" not in run(f"kv sync acl acl --dry-run {token}")
    run("kv sync acl acl --yes")
    gate = status("acl/prod", token)["Gate"]
    same([gate[name] for name in ("State", "Reason", "Settings", "Untested")], ["waiting", "", [], []])
    for command in "status acl/prod", "show acl/prod", "list", "set acl/prod --steps 1":
        assert "staging" not in run(f"app {command} --json {token}"), command
    same(definition("acl/prod")["After"], "acl/staging")
    run("app set acl/prod --after none")
    for name in "acl/staging", "acl/absent":
        run(f"app set acl/prod --after {name} {token}", 1, "does not exist or is hidden")


def test_unusable_predecessors_are_refused() -> None:
    define("bad")
    for name, problem in (("bad/absent", "does not exist"), ("bad/prod", "no rollout policy"),
                          ("a//b", "must be the name of an app")):
        run(f"app set bad/new --layer bad/all.yaml --after {name}", 1, problem)
    for name in "bad/staging", "bad/prod":
        run(f"app set bad/staging --after {name}", 1, "cycle")


def test_concurrent_definitions_form_no_cycle() -> None:
    def follow(name: str, after: str) -> int:
        body = {"Layers": [{"Name": "race/", "Optional": True}], "Policy": {"Steps": ["1"]}, "After": after}
        return request(f"apps/definition/{name}", body)[0].status

    with ThreadPoolExecutor(2) as pool:
        for _ in range(10):
            same(list(pool.map(follow, "xy", ["", ""])), [200, 200])
            same(sorted(pool.map(follow, "xy", "yx")), [200, 422])


def test_manifest_is_checked_whole_and_can_reverse_a_chain() -> None:
    def apply(apps: str, exit_status: int = 0, says: str = "") -> str:
        text = "defaults: {layers: [optional: m/], steps: 1}\napps: " + apps
        return str(run("app apply - --yes", exit_status, says, text))

    apply("{m1: {after: m2}, m2: {after: m1}}", 2, "cycle")
    apply("{m1: {after: m2}, m2: {steps: none}}", 2, "has no `steps`")
    apply("{m1: {}, m2: {after: m3}}", 1, "no app was changed")
    assert "+after: m2" in apply("{m1: {after: m2}, m2: {}}")
    apply("{m2: {after: m1}, m1: {}}")
    same(apply("{m2: {after: m1}, m1: {}}"), "No changes.\n")


run_cases(cases_in(globals()))
