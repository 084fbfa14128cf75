"""old_rules.py ADDRESS TOKEN FUNCTION -- sends the requests of one recording of record-old-rules.sh."""
import json
import sys
from random import Random

from harness.client import request
from harness.waiting import pause, wait_for

ADDRESS, TOKEN, FUNCTION = sys.argv[1:]
SESSION_LOCKS_MAX, FREEZES_MAX, APP_VERSIONS_MAX = 2048, 64, 20
MESSAGE = {"X-Raftkv-Message": "recorded"}


def attempt(method, path, body=None, headers=None):
    return request(ADDRESS, method, "/v1/" + path, body, headers, token=TOKEN)


def send(method, path, body=None, headers=None):
    response = attempt(method, path, body, headers)
    assert response.status == 200, (method, path, response.status, response.body)
    return response


def put(path, body=None, headers=None):
    return send("PUT", path, body, headers)


def get(path):
    return json.loads(send("GET", path).body)


def sessions_with_locks(fields):
    """Of two sessions, the one that ends first holds as many locks as one entry may release."""
    first = min(json.loads(put("session/create", fields).body)["ID"] for _ in range(2))
    for start in range(0, SESSION_LOCKS_MAX, 64):
        put("txn", [{"KV": {"Verb": "lock", "Key": f"locks/{n}", "Session": first}}
                    for n in range(start, start + 64)])


def locks():
    """Below level 6, the locks of deleted keys count when the sessions of a failed member end."""
    sessions_with_locks({"Node": "n3", "Checks": ["serfHealth"]})
    send("DELETE", "kv/locks/?recurse")


def eviction():
    put("history/config", {"Enabled": True, "MaxSize": 16384})
    for value in "12":
        put("kv/config/quiet", value)
    for n in range(400):
        put(f"kv/busy-{n % 40}/key", str(n) * 20)


def keys():
    put("history/config", {"Enabled": True})

    # The history of an excluded prefix is evicted record by record.
    for n in range(6):
        put(f"kv/cache/{n % 2}", str(n))
    put("history/config", {"Exclude": ["cache/"]})

    # A check that RaftKV declines to run gets its instance displaced.
    node = {"Node": "host", "Address": "192.0.2.1"}
    put("catalog/register", node | {"Service": {"Service": "declined", "Port": 80}, "Check": {
        "Name": "udp", "ServiceID": "declined", "Output": "down", "Definition": {"UDP": "127.0.0.1:1"}}})
    put("catalog/register", node | {"Service": {"Service": "successor", "Port": 80}})

    # All sessions of a failed check end in the same entry.
    check = {"CheckID": "tie", "Name": "tie"}
    put("catalog/register", node | {"Check": check | {"Status": "passing"}})
    sessions_with_locks({"Node": "host", "Checks": ["tie"]})
    put("catalog/register", node | {"Check": check | {"Status": "critical"}})


class App:
    """An app with the layer NAME.json. Its instances have TTL checks and send reports."""

    def __init__(self, name, instances="", **policy):
        self.name = name
        self.applied = {}
        self.sequence = 0
        policy = {"Steps": ["1", "100%"], "Bake": "168h", "ReadyTimeout": "168h"} | policy
        self.definition = {"Layers": [{"Name": name + ".json"}], "Policy": policy}
        put(f"kv/{name}.json", {"pool": 1})
        put("apps/definition/" + name, self.definition)
        send("GET", "app/" + name)
        for instance in instances:
            self.register(instance)
            self.report(instance)

    def change(self, document):
        put(f"kv/{self.name}.json", document)
        attempt("GET", "app/" + self.name)

    def control(self, action, query=""):
        return attempt("PUT", f"apps/{action}/{self.name}{query}")

    def register(self, instance, status="passing", **fields):
        put("agent/service/register", {"Name": self.name, "ID": f"{self.name}-{instance}",
                                       "Check": {"TTL": "24h", "Status": status}} | fields)

    def deregister(self, instance):
        attempt("PUT", f"agent/service/deregister/{self.name}-{instance}")

    def check(self, instance, verb):
        attempt("PUT", f"agent/check/{verb}/service:{self.name}-{instance}")

    def offer(self, instance):
        return attempt("GET", f"app/{self.name}?instance={self.name}-{instance}").headers

    def wait_for_offer(self, instance, number):
        wait_for(f"version {number} for {self.name}-{instance}",
                 lambda: self.offer(instance)["X-Raftkv-App-Version"] == str(number))

    def report(self, instance, version=None, **fields):
        """Reports `version` as applied, or else the version that is offered."""
        self.applied[instance] = version or self.offer(instance)["X-Raftkv-App-Version-Id"]
        attempt("PUT", "apps/report/" + self.name,
                {"Instance": f"{self.name}-{instance}", "Applied": self.applied[instance]} | fields)

    def reject(self, instance):
        self.report(instance, self.applied.get(instance),
                    Rejected=self.offer(instance)["X-Raftkv-App-Version-Id"], Reason="invalid")

    def accept(self, instance, number):
        self.wait_for_offer(instance, number)
        self.report(instance)
        self.check(instance, "pass")

    def beat(self, instance, status="passing", incarnation=1, **fields):
        """Sends a heartbeat, and applies the version in its response."""
        self.sequence += 1
        applied = self.applied.get(instance, "")
        response = attempt("PUT", f"apps/heartbeat/{self.name}?wait=0s", {
            "Instance": f"{self.name}-{instance}", "Node": "box", "TTL": "24h", "Incarnation": incarnation,
            "Sequence": self.sequence, "Status": status, "Received": applied, "Applied": applied} | fields)
        if response.status == 200:
            self.applied[instance] = (json.loads(response.body).get("Version") or {}).get("ID", applied)

    def wait_for_state(self, state):
        wait_for(f"{self.name} to be {state}",
                 lambda: get("apps/status/" + self.name)["Rollout"]["State"] == state)


def before_forget():
    put("history/config", {"Enabled": True})
    put("kv/first", "1")
    put("kv/forgot/pool", "1")
    has_apps = attempt("PUT", "apps/definition/forgot", {"Layers": [{"Name": "forgot/"}]}).status == 200
    for method in "GET", "PUT", "DELETE":
        attempt(method, "kv/forgot/password")
        if has_apps:
            send("GET", "app/forgot")


def switching_app(name):
    """Returns an app whose only instance has its turn to switch to the new stable version."""
    app = App(name, "a")
    app.change({"pool": 2})
    app.control("promote", "?all")
    app.wait_for_offer("a", 2)
    return app


def apps_9():
    # A retry makes a version although the layer is missing.
    app = App("retried")
    app.change({"pool": 2})
    app.control("abort")
    send("DELETE", "kv/retried.json")
    attempt("GET", "app/retried")
    app.control("retry")

    # A rollback after a failed rollout withdraws the stable version.
    app = App("failed", "a")
    app.change({"pool": 2})
    app.control("promote", "?all")
    app.accept("a", 2)
    app.change({"pool": 3})
    app.wait_for_offer("a", 3)
    app.reject("a")
    app.wait_for_state("failed")
    app.control("rollback")

    # The previous stable version is evicted like any other.
    app = App("evicted")
    app.change({"pool": 2})
    app.control("promote", "?all")
    for n in range(APP_VERSIONS_MAX + 2):
        app.change({"pool": 3 + n})

    # A passing check makes a ready canary lapse while another check is critical.
    app = App("lapsed", "a")
    app.check("a", "warn")
    app.change({"pool": 2})
    app.wait_for_offer("a", 2)
    app.report("a")
    app.check("a", "warn")
    put("agent/check/register", {"Name": "second", "ServiceID": "lapsed-a", "TTL": "24h"})
    app.check("a", "pass")

    # An instance keeps its turn when it takes a rejection back.
    app = switching_app("undecided")
    app.reject("a")
    app.report("a", app.applied["a"])

    # An instance keeps its turn when it recovers with its old version.
    app = App("recovered", "a")
    app.check("a", "fail")
    app.change({"pool": 2})
    app.control("promote", "?all")
    app.wait_for_offer("a", 2)
    app.check("a", "pass")

    # An instance is displaced although its TTL has not expired.
    app = App("displaced")
    app.register("a", Port=80)
    app.check("a", "fail")
    app.register("b", Port=80)


def apps_10():
    # After a restore, one holder recovers with its old version and keeps its turn. Another one has a
    # rejection in the backup, which frees its slot.
    recovering, rejecting = switching_app("recovering"), switching_app("rejecting")
    rejecting.reject("a")
    backup = send("GET", "snapshot").body
    rejecting.report("a", rejecting.applied["a"])
    rejecting.wait_for_offer("a", 2)
    put("snapshot", backup)
    recovering.check("a", "fail")
    recovering.check("a", "pass")

    # A rollback finds a pending version that is like its target, while a setting is held back.
    app = App("pending")
    app.change({"pool": 2})
    app.control("promote", "?all")
    app.change({"pool": 2, "queue": 1})
    app.control("abort")
    app.change({"pool": 1, "queue": 1})
    app.control("rollback", "?version=1")

    # A promotion succeeds although the change waits for a predecessor.
    first, second = App("first"), App("second")
    second.change({"pool": 1, "own": 1})
    second.control("promote", "?all")
    put("apps/definition/second",
        second.definition | {"Layers": [{"Name": "first.json"}, {"Name": "second.json"}], "After": "first"})
    first.change({"pool": 1, "shared": 1})
    wait_for("the gate", lambda: (get("apps/status/second").get("Gate") or {}).get("State") == "waiting")
    second.control("promote", "?all&now")

    # The displacement of a failed instance excuses the canary's stops.
    app = App("excused", "a")
    app.change({"pool": 2})
    app.wait_for_offer("a", 2)
    app.register("b", Port=80, Check={"TTL": "1s", "Status": "passing"})
    app.report("b")
    wait_for("the TTL to expire",
             lambda: any(it["Status"] == "critical" for it in get("health/checks/excused")))
    app.register("c", Port=80)

    # Another app takes over the ID of a canary.
    app, other = App("taken"), App("taker")
    for _ in range(2):
        app.beat("a")
    app.change({"pool": 2})
    wait_for("the canary", lambda: app.beat("a") or get("apps/status/taken")["Rollout"]["Ready"] == 1)
    other.beat("a", Instance="taken-a", incarnation=2)

    # A canary that was down when it was chosen starts again, which counts as an exit with the candidate.
    app = App("down")
    for status in "passing", "passing", "critical":
        app.beat("a", status)
    app.change({"pool": 2})
    wait_for("the canary", lambda: get("apps/status/down")["Instances"][0]["Target"] == 2)
    app.applied.clear()
    app.beat("a", "critical", incarnation=2)


def freezes():
    put("apps/freeze/shortened", headers=MESSAGE)
    put("apps/freeze/shortened?ttl=24h", headers=MESSAGE)
    for n in range(FREEZES_MAX - 1):
        put(f"apps/freeze/app-{n}", headers=MESSAGE)
    attempt("PUT", "apps/freeze/", headers=MESSAGE)  # the freeze of all apps counts towards the limit
    send("DELETE", "apps/freeze/app-0")
    put("apps/freeze/", headers=MESSAGE)
    attempt("PUT", "apps/freeze/app-0", headers=MESSAGE)


def roles():
    """A standby is displaced by another role of its server."""
    node = {"Node": "host", "Address": "192.0.2.1"}
    service = {"Service": "db", "Port": 5432}
    put("catalog/register", node | {"Service": service | {"ID": "standby"}, "Check": {
        "Name": "role", "ServiceID": "standby", "Output": "HTTP GET /: 503",
        "Definition": {"HTTP": "http://192.0.2.1/"}}})
    put("catalog/register", node | {"Service": service | {"ID": "other", "Tags": ["replica"]}})


def random():
    """Instances come, go, fail and recover, while an operator changes, rolls back and restores apps."""
    dice = Random(1)
    apps = [App("slow", "abc"), App("quick", "abcd", Steps=["1", "50%", "100%"], Bake="0s")]
    backups = [send("GET", "snapshot").body]
    actions = [
        (30, lambda app, it: (app.report(it), app.check(it, "pass"))),
        (8, lambda app, it: app.report(it)),
        (6, lambda app, it: app.report(it, app.applied[it])),
        (5, lambda app, it: app.reject(it)),
        (10, lambda app, it: app.check(it, "fail")),
        (12, lambda app, it: app.check(it, "pass")),
        (5, lambda app, it: app.deregister(it)),
        (10, lambda app, it: (app.register(it, dice.choice(["passing", "critical"])), app.report(it))),
        (8, lambda app, it: app.change({"pool": dice.randrange(3), "queue": dice.randrange(2)})),
        (3, lambda app, it: app.control("promote", "?all")),
        (3, lambda app, it: app.control("rollback")),
        (2, lambda app, it: app.control(dice.choice(["abort", "retry", "promote"]))),
        (0.5, lambda app, it: backups.append(send("GET", "snapshot").body)),
        (0.5, lambda app, it: put("snapshot", backups[-1])),
    ]
    for _ in range(800):
        app = dice.choice(apps)
        action = dice.choices([it for _, it in actions], [weight for weight, _ in actions])[0]
        action(app, dice.choice(sorted(app.applied)))
        pause(0.02)  # gives the planner a chance, but nothing depends on it


globals()[FUNCTION]()
