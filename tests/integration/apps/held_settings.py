"""The cases of settings_are_held_back.sh. They share a node, so each uses its own app."""
import json
import subprocess
from pathlib import Path

from commands import document, put, run
from harness.cases import cases_in, run_cases, same


def define(app, flags=""):
    run(f"kv put {app}/mode good")
    run(f"kv put vault/{app}/pin revoked")
    run(f"app set {app} --layer {app}/ --layer vault/{app}/ {flags}")
    document(app)


def change(app, key, value, says=""):
    run(f"kv put {key} {value}", says=says)
    return document(app)


def break_and_rotate(app, flags=""):
    define(app, flags)
    change(app, f"{app}/mode", "bad")
    change(app, f"vault/{app}/pin", "current")


def test_held_setting_is_named_and_stays_masked():
    define("named")
    change("named", "vault/named/pin", "typo")
    run("app rollback named --yes")
    same(change("named", "named/mode", "new", "stay held back: pin"), {"mode": "new", "pin": "revoked"})
    status = json.loads(run("app status named --json"))
    same((status["HeldBack"], status["Rollout"]["Held"], status["Revert"]), (["pin"], True, []))
    explanation = run("app get named --explain")
    assert explanation.endswith("held back, for: pin\n") and "revoked" not in explanation, explanation
    run("app retry named")
    same(document("named"), {"mode": "new", "pin": "typo"})


def test_rollback_keeps_a_rotated_secret():
    break_and_rotate("kept")
    preview = run("app rollback kept --to 1", 1, "--yes")
    assert '+mode: "good"' in preview and "+pin" not in preview and "--secrets): pin\n" in preview, preview
    run("app rollback kept --to 1 --yes", says="current values of secrets: pin")
    same(document("kept@4"), {"mode": "good", "pin": "current"})
    run("app rollback kept --yes", 1, "no earlier version")
    same(change("kept", "vault/kept/pin", "next"), {"mode": "good", "pin": "next"})


def test_secret_that_changed_with_other_settings_is_kept_only_on_request():
    for app, flags, pin in ("moved", "", "revoked"), ("forced", "--secrets keep", "current"):
        define(app)
        run(f"kv put {app}2/mode bad")
        run(f"kv put vault/{app}2/pin current")
        run(f"app set {app} --layer {app}2/ --layer vault/{app}2/ --overwrite")
        run(f"app rollback {app} --yes {flags}")
        same(document(app), {"mode": "good", "pin": pin})
        assert pin not in run(f"app get {app} --explain")


def test_rotation_after_an_aborted_change_counts_as_separate():
    define("paced", "--steps 1")
    for key, value, action in (("paced/mode", "bad", "promote --all"), ("paced/other", "1", "abort"),
                               ("vault/paced/pin", "current", "promote --all --now")):
        change("paced", key, value)
        run(f"app {action} paced")
    run("app rollback paced --to 1 --now --yes")
    same(document("paced"), {"mode": "good", "pin": "current"})
    same(json.loads(run("app status paced --json"))["HeldBack"], ["mode", "other"])


def test_kept_secret_must_pass_the_schema():
    forbidden = {"properties": {"mode": {"const": "good"}, "pin": {"const": "current"}}}
    Path("schema.json").write_text(json.dumps({"not": forbidden}))
    break_and_rotate("strict", "--schema schema.json")
    run("app rollback strict --to 1 --yes", 1, "violates the schema")
    run("app rollback strict --to 1 --yes --secrets restore")
    same(document("strict"), {"mode": "good", "pin": "revoked"})


def test_invalid_flags_are_refused():
    run("app rollback any --secrets maybe", 2, "keep or restore")
    run("app promote any --now", 2, "needs --all")


def test_refused_rollback_does_not_claim_to_keep_secrets():
    define("refused", "--steps 1")
    for key, action in ("refused/mode", "abort"), ("vault/refused/pin", "promote --all"):
        change("refused", key, "new")
        run(f"app {action} refused")
    errors = subprocess.getoutput("raftkv app rollback refused --to 2 --yes 2>&1 >/dev/null")
    assert "never been stable" in errors and "keeps" not in errors, errors


def test_rollback_keeps_a_secret_at_the_quota():
    put("full/padding", "x" * 20000)
    break_and_rotate("full")
    for i in range(100):
        if "max-state-size" in subprocess.getoutput(f"raftkv kv put filler/{i} {'x' * 15000}"):
            break
    put("filler/last", "x" * 15000, status=1, says="max-state-size")
    run("app rollback full --to 1 --yes")
    same([document("full")[name] for name in ("mode", "pin")], ["good", "current"])
    run("kv delete filler/ --recurse --yes")


run("secret add vault/ --yes")
run_cases(cases_in(globals()))
