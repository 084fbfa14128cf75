"""The cases of on_call_actions_work.sh. They share a cluster, so each uses its own apps.

A rollout without instances waits, so the cases decide how each one ends.
"""
import json
import os
import pty
import re
import shlex
import subprocess
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from commands import document, put, run
from harness.cases import cases_in, run_cases, same
from harness.waiting import wait_for


def status(app: str) -> Any:
    return json.loads(run(f"app status {app} --json"))


def define(app: str, flags: str = "") -> None:
    put(f"{app}.yaml", "sale: 1\npool: 1\n")
    put(f"vault/{app}/pin", "revoked")
    run(f"app set {app} --layer {app}.yaml --layer vault/{app}/ {flags}")
    document(app)


def settings(app: str) -> tuple[int, int, str]:
    merged = document(app)
    return merged["sale"], merged["pool"], merged["pin"]


def patch(app: str, words: str, **expected: Any) -> str:
    output: str = run(f"kv patch {app}.yaml {words}", **expected)
    document(app)  # waits for the merge
    return output


def rotate(app: str, pin: str) -> None:
    put(f"vault/{app}/pin", pin)
    document(app)


def token_with(name: str, rules: str) -> str:
    run(f"acl policy create {name} -", stdin=rules)
    token: str = run(f"acl token create --policy {name} --description {name}").strip()
    return token


def test_freeze_defers_only_the_apps_with_its_prefix():
    define("cold")
    define("warm")
    run("app freeze co", 2, "-m")
    run("app freeze 'a b' -m why", 1, "Invalid prefix")
    run("app freeze co -m 'checkout fails'")
    assert "The app is frozen" in run("kv patch cold.yaml pool=2 --dry-run")
    patch("cold", "pool=2", says="is frozen")
    patch("warm", "pool=2")
    same((settings("cold"), settings("warm")), ((1, 1, "revoked"), (1, 2, "revoked")))
    assert "checkout fails" in run("app freezes")
    run("app promote cold")
    same(settings("cold"), (1, 2, "revoked"))
    patch("cold", "pool=3")
    same(settings("cold"), (1, 2, "revoked"))
    assert "`raftkv app unfreeze co` or `raftkv app promote cold`" in run("app status cold")
    run("app unfreeze cold", 1, "exactly this prefix")
    run("app unfreeze co")
    same(settings("cold"), (1, 3, "revoked"))


def test_freeze_warns_if_it_covers_no_app():
    define("typo")
    for prefix, warns in ("tyop", True), ("typo/", True), ("typo", False), ("ty", False):
        done = subprocess.run(["raftkv", "app", "freeze", prefix, "-m", "why"], capture_output=True,
                              text=True, check=True)
        same("nothing is frozen" in done.stderr, warns, prefix)
        run(f"app unfreeze {prefix}")


def test_hurried_promotion_does_not_pass_over_a_waiting_change():
    define("rush", "--steps 1")
    run("app set rush2 --layer rush.yaml --steps 1 --after rush")
    document("rush2")

    def promote_both(pool: int) -> None:
        for app in "rush", "rush2":
            wait_for("a rollout", lambda: (status(app)["Rollout"] or {}).get("State") == "waiting")
            run(f"app promote {app} --all --now")
            same(document(app)["pool"], pool)

    patch("rush", "pool=2")
    promote_both(2)
    run("app freeze rush -m why")
    document("rush")  # the warning comes from this node's state, which may lag
    patch("rush", "pool=3", says="other than hotfixes")
    for app in "rush", "rush2":
        document(app)
        run(f"app promote {app} --all --now", 1, "the app is frozen")
    run("app promote rush2", says="a predecessor is frozen, so shared settings still wait")
    wait_for("the freeze is named", lambda: "rush, which is frozen" in run("app status rush2"))
    run("app promote rush2 --all --now", 1, "waits for a predecessor")
    run("app promote rush")
    wait_for("the next cause", lambda: "rush, which has no instances" in run("app status rush2"))
    promote_both(3)
    run("app unfreeze rush")


def test_promotion_past_a_frozen_predecessor_says_so():
    define("pilot", "--steps 1")
    run("app set fleet --layer pilot.yaml --after pilot")
    document("fleet")
    run("app freeze pilot -m why")
    patch("pilot", "pool=2")
    wait_for("the gate", lambda: "which is frozen" in run("app status fleet"))
    run("app promote fleet", says="starts without being tested there")
    same(document("fleet")["pool"], 2)
    run("app unfreeze pilot")


def test_wait_says_who_froze_and_why():
    def first_line(app: str) -> str:
        with subprocess.Popen(["raftkv", "app", "status", app, "--wait", "--timeout", "60s"], text=True,
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as waiting:
            assert waiting.stderr is not None
            line = waiting.stderr.readline()
            waiting.terminate()
        return line

    define("iced-plain")
    define("iced-running", "--steps 1")
    patch("iced-running", "pool=2")
    token = token_with("carol", 'app_prefix "iced" { policy = "write" }')
    run(f"app freeze iced -m 'checkout fails' --token {token}")
    patch("iced-plain", "pool=2")
    for app, start in ("iced-plain", "the change waits"), ("iced-running", "version 2 is"):
        line = first_line(app)
        assert line.startswith(f"{app}: {start}") and "frozen by carol since" in line, line
        assert line.endswith(": checkout fails\n"), line
    run("app unfreeze iced")


def test_freeze_ends_on_time_under_another_leader():
    define("timed")
    run("app freeze timed -m why --for 1h")
    patch("timed", "pool=2")
    run("leader transfer")
    same(settings("timed"), (1, 1, "revoked"))
    run("app freeze timed -m why --for 2s --overwrite")
    run("leader transfer")
    wait_for("the change", lambda: settings("timed") == (1, 2, "revoked"))
    assert "timed" not in run("app freezes")


def reason_of(prefix: str) -> str | None:
    return {it["Prefix"]: it["Message"] for it in json.loads(run("app freezes --json"))}.get(prefix)


def freezer(name: str) -> str:
    return "--token " + token_with(name, 'app_prefix "" { policy = "write" }')


def test_freeze_shortens_another_only_on_request():
    other = freezer("deployer")
    for prefix in "long", "":
        run(f"app freeze {prefix} -m first --for 2h --overwrite {other}")
        for flags in "--for 2h", "--for 3h", "":
            run(f"app freeze {prefix} -m 'incident{flags}' {flags}")
            for reason in "deploy", f"incident{flags}":
                run(f"app freeze {prefix} -m '{reason}' --for 1h {other}", 1, "already frozen for longer")
            same(reason_of(prefix), f"incident{flags}")
        run(f"app freeze {prefix} -m deploy --for 1h --overwrite {other}")
        same(reason_of(prefix), "deploy")
        run(f"app unfreeze {prefix}")


def test_caller_shortens_its_own_freeze():
    def status_elsewhere(reason: str) -> str:
        return subprocess.check_output(
            ["curl", "-so", "/dev/null", "-w", "%{http_code}", "--interface", "127.0.0.7", "-XPUT",
             "-H", f"X-Consul-Token: {own.split()[1]}", "-H", f"X-Raftkv-Message: {reason}",
             os.environ["RAFTKV_ADDR"].split(",")[0] + "/v1/apps/freeze/own-b?ttl=1s"], text=True)

    own = freezer("migrator")
    run("app freeze own-a -m migration")
    run(f"app freeze own-b -m migration {own}")
    run(f"app freeze own-a -m migration --for 2h {own}", 1, "already frozen for longer")
    run(f"app freeze own-b -m migration --for 2h {own}")
    run(f"app freeze own-b -m settling --for 1h {own}", 0, "replaces a longer freeze")
    same([status_elsewhere("other"), status_elsewhere("settling")], ["409", "200"])
    wait_for("the end of the freeze", lambda: reason_of("own-b") is None)
    run("app unfreeze own-a")


def test_longest_of_simultaneous_freezes_stays():
    tokens = {hours: freezer(f"racer{hours}") for hours in range(6, 0, -1)}

    def freeze(hours: int) -> None:
        subprocess.run(shlex.split(f"raftkv app freeze race -m {hours} --for {hours}h {tokens[hours]}"),
                       capture_output=True)

    with ThreadPoolExecutor(6) as pool:
        list(pool.map(freeze, tokens))
    same(reason_of("race"), "6")
    run("app unfreeze race")


def test_restore_during_a_timed_freeze_keeps_its_end():
    define("thaw")
    run("app freeze saved -m backup --for 2h")
    run("snapshot save thaw.snap")
    run("app unfreeze saved")
    run("app freeze thaw -m incident --for 2h")
    run("app freeze soon -m why --for 2s")
    run("snapshot restore thaw.snap --yes")
    patch("thaw", "pool=2")
    wait_for("the end", lambda: reason_of("soon") is None)
    same(settings("thaw"), (1, 1, "revoked"))
    for prefix in "thaw", "saved":
        run(f"app freeze {prefix} -m why --for 1h {freezer(prefix)}", 1, "already frozen for longer")
        run(f"app freeze {prefix} -m why --for 121m")
        run(f"app unfreeze {prefix}")


def test_restore_keeps_freezes_and_ends_those_of_the_backup():
    run("app freeze lasting -m why")
    run("app freeze brief -m why --for 3s")
    run("snapshot save frozen.snap")
    run("app unfreeze lasting")
    wait_for("the end", lambda: "brief" not in run("app freezes"))
    run("app freeze current -m why")
    run("snapshot restore frozen.snap --yes")
    wait_for("the end", lambda: "brief" not in run("app freezes"))
    run("app unfreeze lasting")
    run("app unfreeze current")


def test_hotfix_reaches_each_user_without_the_pending_change():
    define("hot", "--steps 1,100%")
    put("override.yaml", "sale: 7")
    run("app set hot2 --layer hot.yaml --layer override.yaml --steps 1")
    run("app set hot3 --layer hot.yaml")
    patch("hot", "pool=2")
    run("app freeze hot3 -m why")
    same(patch("hot", "sale=0 --now -m 'switch off'").splitlines(),
         ["hot: the settings are stable", "hot2: takes none of these settings from this key",
          "hot3: the settings are stable"])
    same((settings("hot"), document("hot2")["sale"], document("hot3")["sale"]), ((0, 1, "revoked"), 7, 0))
    candidate = document(f"hot@{status('hot')['Rollout']['Version']}")
    same((candidate["sale"], candidate["pool"]), (0, 2))
    run("app abort hot")
    same((settings("hot"), status("hot")["HeldBack"], status("hot")["Revert"]),
         ((0, 1, "revoked"), ["pool"], []))
    run("app unfreeze hot3")


def test_hotfix_of_a_folder_key_hurries_only_that_key():
    define("flat", "--steps 1")
    run("app set flat2 --layer vault/flat/ --steps 1")
    document("flat2")
    patch("flat", "pool=2")
    put("vault/flat/other", "pending")
    for key, value in ("pin", "off"), ("pin", '{"a": null}\n'), ("db/new.yaml", "a: 1"), ("pin", ""):
        source = "-" if value else "''"
        same(run(f"kv put vault/flat/{key} {source} --now", stdin=value).splitlines(),
             ["flat: the settings are stable", "flat2: the settings are stable"])
        for merged in document("flat"), document("flat2"):
            same((merged["pin"] if key == "pin" else merged["db"]["new.yaml"], "other" in merged),
                 (value, False))
    run("app abort flat")
    same((settings("flat"), status("flat")["HeldBack"]), ((1, 1, ""), ["other", "pool"]))


def test_hotfix_of_a_file_in_a_folder_ships_no_other_change_of_that_file():
    put("files/site.yaml", "sale: 1  # on\npool: 1\n")
    run("app set files --layer files/ --steps 1")
    document("files")
    run("kv patch files/site.yaml sale=0 --now")
    stable = {"site.yaml": "sale: 0  # on\npool: 1\n"}
    same(document("files"), stable)
    for key in "files/site.yaml", "files/new.yaml":
        put(key, "sale: 0  # on\npool: 2\n")
        run(f"kv patch {key} sale=2 --now", 3, "pending change")
        same(document("files"), stable)
    run("kv put files/site.yaml - --now", stdin="sale: 2\npool: 1\n")
    same(document("files"), {"site.yaml": "sale: 2\npool: 1\n"})


def test_hotfix_replaces_a_folder_key_that_a_schema_makes_an_object():
    put("typed/db", '{"host": "a", "port": 1}')
    schema = {"type": "object", "properties": {"db": {"type": "object"}}}
    with open("typed.json", "w") as file:
        json.dump(schema, file)
    run("app set typed --layer typed/ --steps 1 --schema typed.json")
    same(document("typed"), {"db": {"host": "a", "port": 1}})
    run("kv put typed/db - --now", stdin='{"host": "b", "tls": true}')
    same(document("typed"), {"db": {"host": "b", "tls": True}})


def test_hotfix_of_a_whole_value_is_refused_before_the_write():
    define("guarded", "--steps 1")
    token = token_with("pinner", 'key_prefix "vault/guarded/" { policy = "write" }')
    run(f"kv put vault/guarded/pin new --now --token {token}", 1, "app:write")
    run("kv put vault/guarded/pin new --now --cas 1", 1, "nothing was written")
    run("kv put vault/guarded/pin new --now --dry-run", 2, "--now")
    run("kv put guarded.yaml 'sale: 0' --now", 1, "kv patch KEY NAME=VALUE --now")
    run("kv put unused new --now", 1, "nothing was written")
    run("kv get unused", 1)
    same((run("kv get vault/guarded/pin").strip(), run("kv get guarded.yaml")),
         ("revoked", "sale: 1\npool: 1\n"))


def test_hotfix_during_a_freeze_gives_no_warning():
    define("quiet", "--steps 1")
    run("app freeze quiet -m why")
    document("quiet")  # the warning comes from this node's state, which may lag
    patch("quiet", "pool=2", says="is frozen")
    for words, changes in ("patch quiet.yaml sale=0", "sale: 1 -> 0\n"), ("put vault/quiet/pin new", ""):
        done = subprocess.run(shlex.split(f"raftkv kv {words} --now"), text=True, capture_output=True,
                              timeout=60)
        same((done.returncode, done.stdout, done.stderr), (0, "quiet: the settings are stable\n", changes))
    same(settings("quiet"), (0, 1, "new"))
    run("app unfreeze quiet")


def test_status_prints_integers_without_a_fraction():
    define("whole", "--steps 1")
    patch("whole", "pool=2")
    shown = json.loads(run("app status whole --json"), parse_float=str)
    same((shown["Version"], shown["Rollout"]["Version"], "Wait" in shown), (1, 2, True))


def test_restarted_change_keeps_its_own_author():
    def candidate() -> Any:
        number = status("blamed")["Rollout"]["Version"]
        [version] = [it for it in json.loads(run("app log blamed --json")) if it["Number"] == number]
        return (version["Author"] or {}).get("Description"), version["Message"]

    define("blamed", "--steps 1")
    token = token_with("bob", 'key "blamed.yaml" { policy = "write" }')
    patch("blamed", f"pool=2 -m 'larger pool' --token {token}")
    for sale in 0, 5:
        patch("blamed", f"sale={sale} --now -m hotfix")
        same((settings("blamed"), candidate()), ((sale, 1, "revoked"), ("bob", "larger pool")))
    run("app abort blamed")
    patch("blamed", "sale=6 --now -m hotfix")
    run("app retry blamed")
    document("blamed")
    same(candidate(), ("bob", "larger pool"))
    run("app freeze blamed -m why")
    patch("blamed", "pool=3 -m 'never a candidate'")
    patch("blamed", "sale=7 --now -m hotfix")
    run("app unfreeze blamed")
    document("blamed")
    same(candidate(), (None, ""))


def test_hotfix_that_cannot_work_says_so():
    define("denied", "--steps 1")
    token = token_with("writer", 'key "denied.yaml" { policy = "write" }')
    run(f"kv patch denied.yaml sale=0 --now --token {token}", 1, "app:write")
    assert "sale: 1" in run("kv get denied.yaml")
    put("lonely.yaml", "a: 1")
    run("kv patch lonely.yaml a=2 --now", 1, "nothing was written")
    patch("denied", "pin=mine --now", status=3, says="override")


def test_full_promotion_at_a_terminal_shows_settings_and_authors():
    def promote(answer: bytes) -> subprocess.CompletedProcess[str]:
        keyboard, terminal = pty.openpty()
        os.write(keyboard, answer)
        done = subprocess.run(shlex.split("raftkv app promote shown --all"), stdin=terminal, text=True,
                              capture_output=True, timeout=60)
        os.close(keyboard)
        os.close(terminal)
        return done

    define("shown", "--steps 1")
    token = token_with("alice", 'key "shown.yaml" { policy = "write" }')
    patch("shown", f"pool=2 -m 'larger pool' --token {token}")
    patch("shown", "sale=0 -m 'no sale'")
    declined = promote(b"n\n")
    for part in "+pool: 2", "+sale: 0", "alice", "larger pool", "no sale":
        assert part in declined.stdout, declined
    same((declined.returncode, settings("shown")), (1, (1, 1, "revoked")))
    same((promote(b"y\n").returncode, settings("shown")), (0, (0, 2, "revoked")))


def test_advised_rollback_skips_rotations():
    define("kept")
    rotate("kept", "also-revoked")
    run("app rollback kept --secrets keep --yes", 1, "nothing to roll back except secrets")
    for pool in 2, 3:
        patch("kept", f"pool={pool}")
        rotate("kept", f"revoked{pool}")
    rotate("kept", "current")
    for pool in 2, 1:
        run("app rollback kept --secrets keep --yes")
        same(settings("kept"), (1, pool, "current"))
    run("app rollback kept --secrets keep --yes", 1, "except secrets")


def test_advised_rollback_leaves_a_rotation_in_progress_alone():
    define("turning", "--steps 1")
    rotate("turning", "current")
    run("app rollback turning --secrets keep --yes", 1, "changes only secrets")
    assert "nothing but secrets" in run("app rollback turning --yes")
    same(status("turning")["Undo"], "raftkv app retry turning")


def test_rollback_of_a_secret_says_so_and_shows_the_way_back():
    define("plain")
    rotate("plain", "current")
    assert "nothing but secrets" in run("app rollback plain --yes", says="nothing but secrets")
    same((settings("plain"), status("plain")["Revert"]), ((1, 1, "revoked"), []))
    assert "nothing but" not in printed(status("plain")["Undo"].removeprefix("raftkv ") + " --yes")
    same(settings("plain"), (1, 1, "current"))
    assert "Undo" not in status("plain")


def team_token(app: str) -> str:
    return token_with(app, f'app "{app}" {{ policy = "write" }}\nkey "{app}.yaml" {{ policy = "write" }}')


def printed(line: str, status: int = 0) -> str:
    done = subprocess.run(["raftkv", *shlex.split(line)], text=True, capture_output=True, timeout=60)
    assert done.returncode == status, done
    return done.stdout + done.stderr


def assert_no_secret(text: str) -> None:
    assert not re.search(r"\bpin\b|vault|revoked\d|s3cret", text), text


def test_team_that_cannot_read_secrets_is_told_of_their_rollback():
    define("team")
    token = team_token("team")
    rotate("team", "revoked1")
    rotate("team", "s3cret")
    text = printed(f"app rollback team --yes --token {token}")
    for part in "This rollback changes nothing but secrets", "warning: the rollback changes nothing but":
        assert part in text, text
    seen = run(f"app status team --json --token {token}")
    assert_no_secret(text + seen)
    same(settings("team"), (1, 1, "revoked1"))
    run(json.loads(seen)["Undo"].removeprefix("raftkv ") + f" --yes --token {token}")
    same(settings("team"), (1, 1, "s3cret"))


def test_team_that_cannot_read_secrets_keeps_them():
    define("crew")
    token = team_token("crew")
    patch("crew", "pool=2")
    rotate("crew", "s3cret")
    text = printed(f"app rollback crew --secrets keep --yes --token {token}")
    assert "+pool: 1" in text and "keeps the current values of secrets" in text, text
    same(settings("crew"), (1, 1, "s3cret"))
    assert_no_secret(text + printed(f"app rollback crew --secrets keep --yes --token {token}", 1))


def test_refusal_to_keep_secrets_names_them_only_to_their_readers():
    define("strict")
    token = team_token("strict")
    patch("strict", "pool=2")
    rotate("strict", "s3cret")
    with open("strict.json", "w") as file:
        json.dump({"anyOf": [{"properties": {"pool": {"const": 2}}}, {"properties": {"pin": {"const": "x"}}}],
                   "properties": {"pin": {"type": "string"}}}, file)
    run("app set strict --schema strict.json")
    document("strict")
    line = "app rollback strict --secrets keep --yes"
    assert "read permission" not in printed(line, 1)
    text = printed(f"{line} --token {token}", 1)
    assert "cannot keep" in text and "read permission" in text, text
    assert_no_secret(text)


def test_rollback_warning_confirms_no_guess_at_a_secret():
    put("vault/guess/pin", "s3cret")
    put("guess.yaml", "pool: 1")
    run("app set guess --layer vault/guess/ --layer guess.yaml")
    document("guess")
    token = team_token("guess")
    for guess in "wrong", "s3cret":
        patch("guess", f"pin={guess}")
        assert "nothing but" not in printed(f"app rollback guess --to 1 --token {token}", 1)


def test_revert_is_offered_after_a_rollback_that_keeps_secrets():
    define("back")
    for pool in 2, 3:
        patch("back", f"pool={pool}")
        rotate("back", f"pin{pool}")
    for _ in range(2):
        run("app rollback back --secrets keep --yes")
    [command] = status("back")["Revert"]
    run(command.removeprefix("raftkv ") + " --yes")
    same((settings("back"), run("kv get vault/back/pin").strip()), ((1, 1, "pin3"), "pin3"))
    same((status("back")["HeldBack"], status("back")["Revert"]), ([], []))


def test_revert_spares_a_kept_secret_that_was_written_with_a_setting():
    run("secret add pair/pin --yes")
    for name in "pin", "host":
        put(f"pair/{name}", "old")
    run("app set pair --layer pair/")
    document("pair")
    run("txn -", stdin=json.dumps([{"KV": {"Verb": "set", "Key": f"pair/{name}", "Value": "bmV3"}}
                                   for name in ("host", "pin")]))
    document("pair")
    run("app rollback pair --secrets keep --yes")
    [command] = status("pair")["Revert"]
    run(command.removeprefix("raftkv ") + " --yes")
    same((document("pair"), status("pair")["HeldBack"]), ({"host": "old", "pin": "new"}, []))


def test_hotfix_of_a_held_setting_gives_no_warning():
    define("freed", "--steps 1")
    patch("freed", "pool=2 sale=0")
    rotate("freed", "new")
    run("app abort freed")
    document("freed")
    patch("freed", "other=1", says="stay held back")
    run("app abort freed")
    document("freed")
    for words in "patch freed.yaml pool=2 -m why", "put vault/freed/pin new":
        same(printed(f"kv {words} --now").removesuffix("pool: 2 -> 2\n"), "freed: the settings are stable\n")
    same((settings("freed"), status("freed")["HeldBack"]), ((1, 2, "new"), ["other", "sale"]))


def test_deletion_names_the_visible_apps_that_it_breaks():
    put("common.yaml", "pool: 1")
    put("hidden.yaml", "sale: 1")
    for app in "broken-a", "broken-b", "broken-c":
        run(f"app set {app} --layer common.yaml")
    run("app set unseen --layer common.yaml --layer hidden.yaml")
    document("unseen")
    token = token_with("deleter", 'key "common.yaml" { policy = "write" }')
    same(re.findall(r'"(.*?)"', printed(f"kv delete common.yaml --no-strict --token {token}")),
         ["broken-a", "broken-b", "broken-c"])


def test_list_notes_freezes_and_keeps_its_columns():
    define("listed")
    run("app freeze listed -m why")
    assert "\nlisted\tlisted\t1\t0/0\t-\t-\n" in run("app list", says="frozen: listed (see")
    run("app unfreeze listed")
    assert "frozen" not in printed("app list")


def test_revert_spares_a_secret_that_was_written_on_its_own():
    run("secret add mixed/pin --yes")
    run("secret add mixed/token --yes")
    for name in "pin", "token", "host", "pool":
        put(f"mixed/{name}", "old")
    run("app set mixed --layer mixed/ --steps 1")
    document("mixed")
    put("mixed/pin", "new")
    put("mixed/pool", "new")
    run("txn -", stdin=json.dumps([{"KV": {"Verb": "set", "Key": f"mixed/{name}", "Value": "bmV3"}}
                                   for name in ("host", "token")]))
    document("mixed")
    run("app abort mixed")
    for command in status("mixed")["Revert"]:
        run(command.removeprefix("raftkv ") + " --yes")
    same([run(f"kv get mixed/{name}").strip() for name in ("pin", "token", "host", "pool")],
         ["new", "old", "old", "old"])


run("secret add vault/ --yes")
run_cases(cases_in(globals()))
