"""The cases of people_are_told.sh. Usage: notifications.py GUIDE

A rollout without instances waits, so the cases decide how each one ends.
"""
import contextlib
import http.client
import http.server
import json
import os
import queue
import re
import select
import signal
import subprocess
import sys
import threading
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from commands import document, put, run
from harness.cases import cases_in, check, run_cases, same

GUIDE = Path(sys.argv.pop(1))
DEADLINE_S = 60


def send(method: str, path: str, body: object = None) -> http.client.HTTPConnection:
    connection = http.client.HTTPConnection(os.environ["RAFTKV_ADDR"], timeout=DEADLINE_S)
    connection.request(method, "/v1/" + path, None if body is None else json.dumps(body),
                       {"X-Consul-Token": os.environ["RAFTKV_TOKEN"]})
    return connection


def call(method: str, path: str, body: object = None) -> http.client.HTTPResponse:
    response = send(method, path, body).getresponse()
    same(response.status, 200, path)
    return response


def define(app: str, flags: str = "--steps 1,100%") -> None:
    put(f"{app}.yaml", "{db: {pool: 20}, color: blue}")
    run(f"app set {app} --layer {app}.yaml {flags}")
    document(app)


def change(app: str, pool: int, flags: str = "") -> None:
    put(f"{app}.yaml", f"{{db: {{pool: {pool}}}, color: blue}}", flags)
    document(app)


def report(app: str, rejected: int = 0) -> None:
    ids = {each["Number"]: each["ID"] for each in json.load(call("GET", f"apps/versions/{app}"))}
    rejection = {"Rejected": ids[rejected], "Detail": "pool 7777 is wrong"} if rejected else {}
    call("PUT", f"apps/report/{app}", {"Instance": app, "Applied": ids[1]} | rejection)


class Watch:
    def __init__(self, process: "subprocess.Popen[str]") -> None:
        self.process = process
        self.lines: queue.Queue[str] = queue.Queue()
        threading.Thread(target=self.read, daemon=True).start()

    def read(self) -> None:
        for line in self.process.stdout or ():
            self.lines.put(line)

    def expect(self, kind: str, version: int, **fields: object) -> Any:
        line = self.lines.get(timeout=DEADLINE_S)
        event = json.loads(line)
        wanted = {"Event": kind, "Version": version} | fields
        same({name: event[name] for name in wanted}, wanted, line)
        check("7777" not in line and "hunter2" not in line, f"a value is shown: {line}")
        return event


@contextlib.contextmanager
def watching(*words: str, **variables: str) -> Iterator[Watch]:
    process = subprocess.Popen(["raftkv", "app", "watch", *words], stdout=subprocess.PIPE, text=True,
                               stderr=subprocess.PIPE, env=os.environ | variables)
    try:
        check(process.stderr is not None and "watching" in process.stderr.readline(), "the watch has begun")
        yield Watch(process)
    finally:
        process.send_signal(signal.SIGCONT)
        process.terminate()
        status = process.wait(DEADLINE_S)
    same(status, -signal.SIGTERM, "the exit status")


def test_list_blocks_until_an_app_changes() -> None:
    define("list", "")
    for action in ("kv put list.yaml 'a: 1'", "app set list --steps 1,100%", "app delete list --yes"):
        index = int(call("GET", "apps").headers["X-Consul-Index"])
        while (now := int(call("GET", f"apps?index={index}&wait=100ms").headers["X-Consul-Index"])) != index:
            index = now
        blocked = send("GET", f"apps?index={index}&wait=5m")
        put("unrelated", action)
        check(not select.select([blocked.sock], [], [], 0.1)[0], "the query has not blocked")
        run(action)
        check(int(blocked.getresponse().headers["X-Consul-Index"]) > index, action)


def test_each_outcome_is_reported_once() -> None:
    define("shop")
    define("other")
    with watching("shop") as watch:
        change("other", 1)
        change("shop", 7777, "-m 'more connections'")
        event = watch.expect("started", 2, App="shop", Message="more connections", Settings=["db.pool"],
                             Partial=False)
        same(event["Author"]["Address"], "127.0.0.1")
        check("app promote shop" in watch.expect("waiting", 2, Reason="no-instances")["Advice"], "no advice")
        run("app promote shop --all")
        watch.expect("succeeded", 2, Settings=["db.pool"])
        run("app rollback shop --yes")
        watch.expect("rolled-back", 2, Settings=["db.pool"])
        define("shop2", "")
        watch.expect("applied", 1, App="shop2")
        change("shop2", 7777)
        watch.expect("applied", 2, App="shop2", Settings=["db.pool"])


def test_old_events_are_not_repeated_after_two_rollbacks() -> None:
    define("twice")
    change("twice", 1)
    with watching("twice") as watch:
        watch.expect("waiting", 2)
        run("app promote twice --all")
        watch.expect("succeeded", 2)
        run("app rollback twice --yes")
        watch.expect("rolled-back", 2)
        run("app rollback twice --to 2 --yes")
        watch.expect("rolled-back", 1)
        change("twice", 2)
        watch.expect("started", 3)


def test_rollouts_between_two_reads_are_not_lost() -> None:
    define("fast", "--steps 1,100% --bake 1h")
    call("PUT", "agent/service/register", {"Name": "fast", "Check": {"TTL": "1h", "Status": "passing"}})
    report("fast")

    def wait_until(condition: str) -> None:
        index = "0"
        while True:
            response = call("GET", f"apps?key=fast.yaml&index={index}")
            index, rollout = response.headers["X-Consul-Index"], json.load(response)[0]["Rollout"]
            if condition == ("chosen" if rollout["Chosen"] and rollout["State"] == "running"
                             else rollout["State"]):
                return

    with watching("fast") as watch:
        change("fast", 7777, "-m bad")
        watch.expect("started", 2)
        watch.process.send_signal(signal.SIGSTOP)
        wait_until("chosen")
        report("fast", rejected=2)
        wait_until("failed")
        change("fast", 3)
        wait_until("chosen")
        run("app abort fast")
        change("fast", 4)
        run("app promote fast --all")
        watch.process.send_signal(signal.SIGCONT)
        watch.expect("failed", 2, Reason="rejected", Message="bad")
        for kind, version in ("started", 3), ("aborted", 3), ("started", 4), ("succeeded", 4):
            watch.expect(kind, version)


def test_hotfix_is_reported_beside_the_pending_change() -> None:
    define("hot")
    change("hot", 7777)
    with watching("hot") as watch:
        watch.expect("waiting", 2)
        run("kv patch hot.yaml color=red --now -m urgent")
        kinds = []
        while (hotfix := json.loads(watch.lines.get(timeout=DEADLINE_S)))["Event"] != "succeeded":
            kinds.append(hotfix["Event"])
        # The write may have become a candidate before the hotfix arrived.
        same([kind for kind in kinds if kind not in ("started", "waiting")],
             ["replaced"] * (1 + kinds.count("started")))
        same((hotfix["Settings"], hotfix["Message"], hotfix["Reason"]), (["color"], "urgent", "requested"))
        watch.expect("started", hotfix["Version"] + 1, Settings=["db.pool"])


def test_freeze_is_reported_as_a_wait() -> None:
    define("cold", "--steps 1,100% --bake 1h")
    call("PUT", "agent/service/register", {"Name": "cold", "Check": {"TTL": "1h", "Status": "passing"}})
    report("cold")
    with watching("cold") as watch:
        change("cold", 7777)
        watch.expect("started", 2)
        run("app freeze cold -m incident")
        watch.expect("waiting", 2, Reason="frozen")


def test_token_learns_only_about_its_layers() -> None:
    put("vault/password", "old")
    define("part", "--layer vault/")
    run("acl policy create notifier -",
        stdin='app_prefix "" { policy = "read" }\nkey_prefix "part" { policy = "read" }')
    token = json.loads(run("acl token create --policy notifier --json"))["SecretID"]
    with watching("part", RAFTKV_TOKEN=token) as watch:
        change("part", 7777, "-m public")
        watch.expect("applied", 2, Message="public", Settings=["db.pool"], Partial=True)
        put("vault/password", "hunter2", "-m private")
        watch.expect("applied", 3, Message="", Author=None, Settings=[], Partial=True)


def test_script_of_the_guide_posts_to_a_webhook_that_fails_once() -> None:
    posts: queue.Queue[Any] = queue.Queue()
    statuses = [503]

    class Webhook(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            posts.put(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_response(statuses.pop() if statuses else 200)
            self.end_headers()

    script = re.search(r"cat >notify.sh <<'EOF'\n(.*?)^EOF", GUIDE.read_text(), re.S | re.M)
    assert script
    Path("notify.sh").write_text(script[1])
    server = http.server.HTTPServer(("127.0.0.1", 0), Webhook)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    define("chat")
    change("chat", 7777, """-m '<!channel> "$(id)" & more'""")
    with watching("chat", "--", "sh", "notify.sh", WEBHOOK_URL=f"http://127.0.0.1:{server.server_port}/"):
        first = posts.get(timeout=DEADLINE_S)
        run("app abort chat")
        same(posts.get(timeout=DEADLINE_S), first, "the repeated post")
        for part in "chat version 2: waiting", "db.pool", '&lt;!channel&gt; "$(id)" &amp; more':
            check(part in first["text"], f"no {part} in {first}")
        check("chat version 2: aborted" in posts.get(timeout=DEADLINE_S)["text"], "the next event")
    server.shutdown()


def test_bad_usage_ends_the_watch() -> None:
    define("usage")
    change("usage", 1)
    run("app watch a b", status=2)
    run("app watch --command-timeout 1s", status=2)
    run("app watch usage -- ./missing", status=127)
    run("app watch --token 99999999-9999-4999-8999-999999999999", status=1)


run_cases(cases_in(globals()))
