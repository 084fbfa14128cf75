"""The cases of dry_runs_preview_apps.sh. They share a cluster, so each uses its own prefix."""
import base64
import json
import os
import random
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from commands import document, put, run, write
from harness.cases import cases_in, run_cases, same
from harness.client import request
from harness.waiting import wait_for_value


def send(method: str, path: str, body: object = None, status: int = 200) -> Any:
    response = request(os.environ["RAFTKV_ADDR"], method, "/v1/" + path, body,
                       token=os.environ["RAFTKV_TOKEN"])
    same(response.status, status, response.body.decode())
    return json.loads(response.body or "null") if status == 200 else response.body.decode()


def define(app: str, *layers: str, **fields: object) -> None:
    send("PUT", f"apps/definition/{app}", {"Layers": [{"Name": it} for it in layers], **fields})


def sync(folder: str, flags: str = "--yes", status: int = 0, says: str = "") -> str:
    return str(run(f"kv sync {folder} {folder} {flags}", status, says))


def entries(output: str) -> dict[str, Any]:
    return {" ".join(app["Name"] for app in entry["Apps"]): entry
            for entry in json.loads(output)["Preview"]["Entries"]}


def preview(folder: str, flags: str = "", status: int = 0) -> dict[str, Any]:
    return entries(sync(folder, f"--dry-run --json --show-values {flags}", status))


def changes(entry: dict[str, Any]) -> dict[str, tuple[str | None, str | None]]:
    return {it["Path"]: (it.get("Before"), it.get("After")) for it in entry.get("Settings", [])}


def reader(prefix: str) -> str:
    run(f"acl policy create {prefix} -",
        stdin=f'key_prefix "{prefix}/" {{ policy = "read" }}\napp_prefix "{prefix}" {{ policy = "read" }}')
    return f"--token {run(f'acl token create --policy {prefix}').strip()}"


POOL = json.dumps({"properties": {"pool": {"minimum": 1}}})


def test_apps_with_the_same_change_share_an_entry() -> None:
    write("same/all.yaml", "db: {pool: 1.10}\nold: x")
    write("same/own.yaml", "db: {pool: 9}\nold: null\nnew: 0")
    sync("same")
    define("same/a", "same/all.yaml", Policy={"Steps": ["1", "100%"]})
    define("same/b", "same/all.yaml")
    define("same/overridden", "same/all.yaml", "same/own.yaml")
    for number in 1, 2:
        send("PUT", "agent/service/register", {"Name": "same-a", "ID": f"a{number}"})
    write("same/all.yaml", "db: {pool: 1.20}\nnew: [y]")
    same(sync("same", "--dry-run --strict " + reader("same")).split("\n\n")[1].splitlines(), [
        "App same/a (0 instances, rollout policy)", "App same/b (0 instances, no rollout policy)",
        "  ~ db.pool: 1.10 -> 1.20", '  + new: ["y"]', '  - old: "x"'])
    same(preview("same")["same/a same/b"]["Apps"][0], {"Name": "same/a", "Instances": 2, "HasPolicy": True})
    assert "1.20" not in sync("same", "--dry-run --json")


def test_previews_predict_documents_and_rejections() -> None:
    draw = random.Random(1)
    values = {"a": 1, "b": 1, "pool": 1}
    write("model/a.json", json.dumps(values))
    sync("model")
    define("model", "model/a.json", Schema=POOL)
    seen = set()
    for step in range(30):
        before = document("model")
        values[draw.choice(list(values))] = draw.randrange(4)
        write("model/a.json", json.dumps(values, indent=step))
        status = int(values["pool"] == 0)
        entry = preview("model", status=status).get("model", {})
        sync("model", status=status)
        after = document("model")
        same(changes(entry),
             {it: (str(before[it]), str(after[it])) for it in after if before[it] != after[it]})
        if status == 0:
            same(entry.get("HeldBack", []), [it for it in after if after[it] != values[it]])
        seen.add((entry.get("Outcome"), bool(entry.get("HeldBack"))))
        values["pool"] = values["pool"] or 1
        if before != after and draw.random() < 0.4:
            run("app rollback model --yes")
    assert seen >= {("rejected", False), ("changed", False), ("changed", True), ("unchanged", True)}, seen


def test_strict_sync_writes_nothing_if_apps_would_break() -> None:
    for name in "ab":
        write(f"strict/{name}.yaml", "pool: 1")
        sync("strict")
        define(f"strict/{name}", f"strict/{name}.yaml")
    for flags in "--dry-run", "--yes", "--yes --batches":
        sync("strict", f"--expand --delete --strict {flags}", 1, "would break 2 apps")
    sync("strict", "--delete --check")
    same([it["Outcome"] for it in preview("strict", "--expand --delete --no-strict").values()],
         ["broken"] * 2)
    sync("strict", "--expand --delete --yes --no-strict", says="App strict/b")
    write("strict/b.yaml", "[")
    same([it["Outcome"] for it in preview("strict", "--strict").values()], ["repaired", "still-broken"])


def test_plan_that_exceeds_a_request_is_evaluated_whole() -> None:
    schema = json.dumps({"dependentRequired": {"first": ["last"], "last": ["first"]}})
    for number in range(6):
        put(f"large/{number}.yaml", "{}")
        write(f"large/{number}.yaml", "first: 1\n#" + "x" * 100_000)
        put(f"large/z{number}/other", "1")
        write(f"large/z{number}/last", "")
        define(f"large/{number}", f"large/{number}.yaml", f"large/z{number}/", Schema=schema)
    [entry] = preview("large", "--batches").values()
    same((len(entry["Apps"]), changes(entry)), (6, {"first": (None, "1"), "last": (None, '""')}))
    Path("large/z5/last").unlink()
    sync("large", "--batches --yes", 1, "App large/5")
    same(document("large/0"), {"other": "1"})


def test_dry_run_knows_the_limits_of_the_server() -> None:
    for number in range(65):
        write(f"limits/{number}", "")
    sync("limits", "--dry-run", 1, "max-txn-ops (64)")
    sync("limits", "--dry-run --batches")
    write("limits/7", "x" * 140_000)
    sync("limits", "--dry-run --batches", 1, "limits/7: exceeds max-value-size")


def test_secrets_are_masked() -> None:
    write("vault/masked/db/pin", "hunter1")
    write("masked/a.yaml", "db: {host: h}")
    sync("vault/masked")
    sync("masked")
    define("masked", "vault/masked/", "masked/a.yaml")
    write("vault/masked/db/pin", "hunter2")
    same(changes(preview("vault/masked")["masked"]), {"db.pin": ("(secret)", "(secret)")})
    write("masked/a.yaml", "db: none")
    same(changes(preview("masked")["masked"]), {"db": ("(secret)", '"none"')})
    put("vault/file/a.yaml", "{}")
    define("masked/file", "vault/file/a.yaml")
    write("vault/file/a.yaml", "pin: *hunter3")
    assert "hunter" not in sync("vault/file", "--dry-run", 1)


def test_unreadable_value_changes_no_preview() -> None:
    put("part/a.yaml", "pool: 3")
    index = send("GET", "kv/part/a.yaml")[0]["ModifyIndex"]
    put("part/a.yaml", "pool: 2")
    put("vault/part.yaml", "{}")
    define("part", "part/a.yaml", "vault/part.yaml", Schema=POOL)
    define("hidden", "part/a.yaml", "vault/part.yaml")
    token = reader("part")

    def previews() -> list[str]:
        outputs = [run(f"kv revert part/a.yaml --to {index} --dry-run {token}")]
        for text, status in ("pool: 0\nmax-size: 1", 0), ("pool: [", 1):
            write("part/a.yaml", text)
            outputs.append(sync("part", f"--dry-run --strict --json --show-values {token}", status))
        return outputs

    first = previews()
    assert "pool: 2 -> 3" in first[0] and "Schema: not checked" in first[0], first
    assert "hidden" not in "".join(first) and json.loads(first[1])["Preview"]["Filtered"], first
    for command in ("kv put vault/part.yaml 'pool: 7'", "kv put vault/part.yaml 'maxSize: #fff'",
                    "app rollback part --yes", "kv delete vault/part.yaml --no-strict"):
        run(command)
        document("part")
        same(previews(), first, command)


def test_layer_with_an_unreadable_part_is_reported() -> None:
    run("secret add inner/keys/ --yes")
    put("inner/a", "1")
    define("inner", "inner/")
    write("inner/a", "2")
    entry = preview("inner", reader("inner"))["inner"]
    same((entry["Partial"], entry["Settings"]), (True, []))


def test_new_warnings_are_shown() -> None:
    put("warn/a.yaml", "a: 1")
    define("warn/a", "warn/a.yaml")
    define("warn/b", "warn/a.yaml")
    write("warn/a.yaml", "a: 1\ncolor: #fff")
    sync("warn", "--dry-run --strict", says="warning: warn/a.yaml: line 2")
    sync("warn")
    write("warn/a.yaml", "a: 2\ncolor: #fff")
    same(json.loads(sync("warn", "--dry-run --json"))["Preview"]["Warnings"], [])


def test_changed_order_is_shown() -> None:
    put("order/a.yaml", "routes: {api: 1, all: 2}")
    define("order/kept", "order/a.yaml", KeepOrder=True)
    define("order/sorted", "order/a.yaml")
    write("order/a.yaml", "routes: {all: 2, api: 1}")
    same({name: changes(it) for name, it in preview("order").items()},
         {"order/kept": {"routes.(order)": ('["api","all"]', '["all","api"]')}})


def test_revert_is_previewed() -> None:
    indexes = []
    for key, value in ("other", ""), ("a.yaml", "pool: 0"), ("a.yaml", "pool: 1"), ("a.yaml", "pool: 2"):
        put(f"back/{key}", value)
        indexes.append(send("GET", f"kv/back/{key}")[0]["ModifyIndex"])
    define("back", "back/a.yaml", Schema=POOL)
    for index, status, outcome in zip(indexes, (1, 1, 0), ("broken", "rejected", "changed")):
        entry = entries(run(f"kv revert back --recurse --to {index} --dry-run --json", status))["back"]
        same(entry["Outcome"], outcome)
    same(changes(entry), {"pool": ("2", "1")})
    run(f"kv revert back --recurse --to {indexes[0]} --strict --yes", 1, "App back")
    run("kv get back/a.yaml")


def test_key_is_absent_at_an_index_before_its_creation() -> None:
    def preview_at(index: int, *keys: str) -> tuple[str, str, dict[str, Any]]:
        body = {"Apps": ["young"], "Changes": [{"Key": f"young/{key}", "At": index} for key in keys]}
        entry = send("POST", "apps/preview", body)["Apps"][0]
        return entry["Outcome"], entry["Fault"], changes(entry)

    def store(key: str, value: str) -> int:
        put(f"young/{key}", value)
        return int(send("GET", f"kv/young/{key}")[0]["ModifyIndex"])

    start = store("folder/old", "1")
    created = store("a.yaml", "pool: 1")
    store("folder/new", "1")
    store("folder/new", "2")
    first_life = store("folder/again", "1")
    send("DELETE", "kv/young/folder/again")
    second_life = store("folder/again", "2")
    define("young", "young/a.yaml", "young/folder/")
    same(preview_at(start, "folder/old", "folder/new", "folder/again"),
         ("changed", "", {"new": ('"2"', None), "again": ('"2"', None)}))
    same(preview_at(first_life, "folder/again"), ("changed", "", {"again": ('"2"', '"1"')}))
    same(preview_at(second_life - 1, "folder/again"), ("changed", "", {"again": ('"2"', None)}))
    same(preview_at(start, "folder/never"), ("unchanged", "", {}))
    same(preview_at(created, "a.yaml"), ("unchanged", "", {}))
    same(preview_at(created - 1, "a.yaml"), ("broken", "missing-layer", {}))
    # The cluster agrees: it accepts the confirmed deletion, and the app breaks.
    run(f"kv revert young/a.yaml --to {created - 1} --yes --no-strict")
    same(send("GET", "apps/status/young")["Fault"], "missing-layer")


def test_apply_is_previewed() -> None:
    put("def/1.yaml", "a: 1")
    put("def/2.yaml", "a: 2")
    for name in "bad", "one", "two", "paced":
        define(name, "def/1.yaml", Policy={"Steps": ["1", "100%"]} if name == "paced" else None)
        document(name)
    put("def/1.yaml", "a: 3")
    document("paced")
    manifest = """{defaults: {layers: [def/2.yaml]}, apps: {bad: {layers: [gone/]}, one: {}, two: {}, new: {},
                   paced: {layers: [def/1.yaml], steps: none}}}"""
    found = entries(run("app apply - --dry-run --json", 1, stdin=manifest))
    same(found.pop("bad")["Outcome"], "rejected")
    same({name: changes(it)["a"] for name, it in found.items()},
         {"one two": ("3", "2"), "new": (None, "2"), "paced": ("1", "3")})


def test_apply_is_previewed_with_a_read_only_token() -> None:
    put("pull/1.yaml", "a: 1")
    put("pull/2.yaml", "a: 2")
    put("vault/pull.yaml", "a: 3")
    define("pull", "pull/1.yaml")
    define("pull-part", "pull/1.yaml", "vault/pull.yaml")
    token = reader("pull")
    manifest = """apps: {pull: {layers: [pull/2.yaml]},
                         pull-part: {layers: [pull/1.yaml, vault/pull.yaml], steps: [1, 100%]}}"""
    found = entries(run(f"app apply - --dry-run --json {token}", stdin=manifest))
    same({name: (it["Partial"], changes(it)) for name, it in found.items()},
         {"pull": (False, {"a": ("1", "2")}), "pull-part": (True, {})})
    put("vault/pull.yaml", "b: 4")
    same(entries(run(f"app apply - --dry-run --json {token}", stdin=manifest)), found)
    run(f"app apply - --dry-run {token}", 1, "would break", stdin="apps: {pull: {layers: [pull/gone/]}}")
    run(f"app apply - --yes {token}", 1, "Permission denied", stdin=manifest)


def test_long_value_is_truncated_between_characters() -> None:
    put("long/a", "")
    define("long", "long/")
    write("long/a", "\u00e9" * 10_000)
    same(changes(preview("long")["long"]), {"a": ('""', '"' + "\u00e9" * 8191 + "...")})


def test_setting_of_a_failed_rollout_stays_held_back() -> None:
    put("failed/a.yaml", "{a: 1, b: 1}")
    define("failed", "failed/a.yaml", Policy={"Steps": ["1", "100%"], "Bake": "1h"})
    document("failed")
    send("PUT", "agent/service/register", {"Name": "failed", "Check": {"TTL": "1h", "Status": "passing"}})
    report = {"Instance": "failed", "Applied": send("GET", "apps/status/failed")["VersionID"]}
    send("PUT", "apps/report/failed", report)
    write("failed/a.yaml", "{a: 2, b: 1}")
    sync("failed")
    wait_for_value("the candidate", lambda: send("GET", "app/failed?instance=failed")["a"], 2)
    candidate = send("GET", "apps/versions/failed")[0]["ID"]
    send("PUT", "apps/report/failed", {**report, "Rejected": candidate, "Reason": "error"})
    wait_for_value("the failure", lambda: send("GET", "apps/status/failed")["Rollout"]["State"], "failed")
    write("failed/a.yaml", "{a: 2, b: 2}")
    entry = preview("failed")["failed"]
    same((changes(entry), entry["HeldBack"]), ({"b": ("1", "2")}, ["a"]))
    write("failed/a.yaml", "{a: 3, b: 1}")
    entry = preview("failed")["failed"]
    same((changes(entry), entry["HeldBack"]), ({"a": ("1", "3")}, []))


def test_invalid_requests_are_refused() -> None:
    for change, status, cause in [
            ({"Key": "a"}, 400, "one of"), ({"Key": "a", "Value": "", "Delete": True}, 400, "one of"),
            ({"Key": "a", "Value": "?"}, 400, "base64"), ({"Key": "/", "Delete": True}, 400, "Key"),
            ({"Key": "a" * 70_000, "At": 1}, 400, "Key"), (1, 400, "Key"), ({"Key": "a", "At": 0}, 400, "At"),
            ({"Key": "a", "At": 1 << 60}, 410, "history")]:
        assert cause in send("POST", "apps/preview", {"Apps": [], "Changes": [change]}, status)
    for apps in None, [1], ["a//b"], ["a"] * 1001:
        assert "Apps" in send("POST", "apps/preview", {"Apps": apps, "Changes": []}, 400)


def test_preview_applies_a_patch_to_the_stored_value() -> None:
    def patches(*texts: str, key: str = "patch/a.yaml", status: int = 200) -> Any:
        changes = [{"Key": key, "Patch": base64.b64encode(it.encode()).decode()} for it in texts]
        return send("POST", "apps/preview", {"Apps": ["patch"], "Changes": changes}, status)

    put("patch/a.yaml", "db: {pool: 1, host: a}\nold: 1")
    put("patch/b.env", "A=1")
    define("patch", "patch/a.yaml")
    [app] = patches('{"db": {"pool": 1.10}, "old": null}')["Apps"]
    same([(it["Path"], it.get("After")) for it in app["Settings"]], [("db.pool", "1.10"), ("old", None)])
    same(send("GET", "app/patch")["db"]["pool"], 1)
    for texts in ["[]"], ["{"], [""], ["{}", "{}"]:
        assert "Patch" in patches(*texts, status=400)
    patches("{}", key="patch/missing.yaml", status=404)
    patches('{"a": []}', key="patch/b.env", status=422)


def test_search_is_sorted_and_bounded() -> None:
    put("find/a.yaml", f"db: {{Needle: 1.10}}\nneedle: {'é' * 600}\nother: needle\nneedle2: 1")
    put("find/b.yaml", "needle2: null\n" + "".join(f"hay{number}: 1\n" for number in range(500)))
    for name in "find/b", "find/a":
        define(name, "find/a.yaml", "find/b.yaml")
        send("GET", f"app/{name}")
    same([(it["App"], it["Path"], it["Value"]) for it in send("GET", "apps/settings?name=nEEd")["Settings"]],
         [(app, *it) for app in ("find/a", "find/b")
          for it in (("db.Needle", "1.10"), ("needle", '"' + "é" * 511 + "..."))])
    same(len(send("GET", "apps/settings?name=db.need")["Settings"]), 2)
    for is_truncated in False, True:
        result = send("GET", "apps/settings?name=hay")
        same((len(result["Settings"]), result["Truncated"]), (1000, is_truncated))
        define("find/c", "find/b.yaml")
        send("GET", "app/find/c")
    for query in "", "?name=", "?name=" + "a" * 257:
        assert "name" in send("GET", f"apps/settings{query}", status=400)


def test_preview_of_1000_apps_causes_no_election() -> None:
    text = "".join(f"s{number}: {number}\n" for number in range(100))
    put("many/a.yaml", text)
    with ThreadPoolExecutor(16) as pool:
        list(pool.map(lambda number: define(f"many/{number}", "many/a.yaml"), range(1000)))
    term = send("GET", "status/node")["term"]
    write("many/a.yaml", text + "new: 1")
    leader = next(it for it in os.environ["MEMBERS"].split()
                  if json.loads(request(it, "GET", "/v1/status/node").body)["role"] == "leader")
    [names] = preview("many", f"--addr {leader}")
    same(names.split(), sorted(f"many/{number}" for number in range(1000)))
    same(send("GET", "status/node")["term"], term)


run("secret add vault/ --yes")
run_cases(cases_in(globals()))
