"""apps.py ADDRESS -- permissions and cached responses of apps at a bootstrapped node; AUDIT names its log."""
import gzip
import json
import os
import pathlib

from asker import ROOT, Token, ask, done, expect, receive, rules, send
from harness.cases import cases_in, run_cases
from harness.waiting import wait_for

AUDIT = pathlib.Path(os.environ["AUDIT"])
PROGRAM = Token(rules("key_prefix cfg/ read", "key_prefix sec/ read", "service_prefix  write"))
WATCHER = Token(rules("app_prefix  read", "key_prefix cfg/ read"))
WRITER = Token(rules("key_prefix cfg/ write", "service other write"))


def define(name, token=ROOT, **more):
    done(ROOT, "PUT", f"kv/cfg/{name}.yaml", "port: 1")
    done(ROOT, "PUT", f"kv/sec/{name}/password", "hunter2")
    done(token, "PUT", f"apps/definition/{name}",
         {"Layers": [{"Name": f"cfg/{name}.yaml"}, {"Name": f"sec/{name}/"}], **more},
         headers={"X-Raftkv-Message": "add the password"})
    return expect(200, "hunter2", ROOT, "GET", f"app/{name}").headers


def start_instance(app, instance, status="passing"):
    done(PROGRAM, "PUT", "agent/service/register",
         {"Name": app, "ID": instance, "Check": {"TTL": "1h", "Status": status}})
    version = ask(PROGRAM, "GET", f"app/{app}").headers["X-Raftkv-App-Version-Id"]
    done(PROGRAM, "PUT", f"apps/report/{app}", {"Instance": instance, "Applied": version})


def test_hidden_app_looks_like_a_missing_one():
    def responses():
        reads = "app/vip", "app/vip?index=999999999", "apps/status/vip", "apps/versions/vip", "apps?key=sec/"
        answers = [ask(WRITER, "GET", path) for path in (*reads, "apps/definition/vip", "apps/rollback/vip")]
        answers += [ask(WRITER, "GET", f"apps/{part}/vip") for part in ("traffic", "timeline", "change")]
        answers += [ask(WRITER, "PUT", f"apps/{verb}/vip", {"Instance": "a"}) for verb in ("report", "abort")]
        return [(each.status, each.text, sorted(each.headers)) for each in answers]

    before = responses()
    define("vip")
    assert responses() == before


def test_cached_document_is_private_and_needs_permission():
    unchanged = {"If-None-Match": define("cached")["ETag"]}
    for _ in range(20):  # each HTTP thread has its own cache
        for status, headers in (200, {}), (304, unchanged):
            answer = expect(status, "", PROGRAM, "GET", "app/cached", headers=headers)
            assert answer.headers["Cache-Control"] == "private"
            answer = expect(403, "key:read", WATCHER, "GET", "app/cached", headers=headers)
            assert "ETag" not in answer.headers and len(answer.headers.get_all("X-Raftkv-Cluster")) == 1


def test_large_document_is_compressed():
    define("large")
    done(ROOT, "PUT", "kv/sec/large/text", "x" * 50000)
    answer = ask(PROGRAM, "GET", "app/large", headers={"Accept-Encoding": "gzip"})
    assert json.loads(gzip.decompress(answer.data))["text"] == "x" * 50000


def test_blocked_readers_are_authorized_for_the_new_version():
    index = define("grow")["X-Consul-Index"]
    links = [send(token, "GET", f"app/grow?index={index}") for token in (ROOT, PROGRAM)]
    done(ROOT, "PUT", "kv/top.yaml", "pin: 1234")
    done(ROOT, "PUT", "apps/definition/grow", {"Layers": [{"Name": "top.yaml"}]})
    assert receive(links[0]).status == 200 and "pin" not in receive(links[1]).text
    expect(403, "key:read", PROGRAM, "GET", "app/grow")
    expect(200, "hunter2", PROGRAM, "GET", "app/grow?version=1")


def test_unreadable_version_has_no_author_message_or_size():
    define("log")
    assert done(PROGRAM, "GET", "apps/versions/log")[0]["Message"] == "add the password"
    assert done(WATCHER, "GET", "apps/traffic/log")["Intervals"] == []
    version = done(WATCHER, "GET", "apps/versions/log")[0]
    assert [version[name] for name in ("Readable", "Author", "Message", "Size")] == [False, None, "", 0]
    assert version["Layers"][1] == {"Name": "", "Optional": False, "Hidden": True}


def test_masking_confirms_no_guess_at_a_secret():
    define("guess")
    guesser = Token(rules("service_prefix  write", "app_prefix  read"))
    start_instance("guess", "guess")
    done(ROOT, "PUT", "secret-prefix/sec/guess/")
    identity = {"TemplateName": "builtin/app", "TemplateVariables": {"name": "guess"}}
    instance = Token(rules("service guess write"), TemplatedPolicies=[identity])
    for token, stored in (ROOT, "(secret)"), (guesser, "hunter2"), (instance, "(secret)"):
        done(token, "PUT", "apps/report/guess", {"Instance": "guess", "Detail": "hunter2"})
        assert done(ROOT, "GET", "apps/status/guess")["Instances"][0]["Detail"] == stored
    done(ROOT, "DELETE", "secret-prefix/sec/guess/")


def test_timeline_names_instances_only_if_all_are_visible():
    define("told")
    assert done(WATCHER, "GET", "apps/timeline/told")["Events"] == []
    expect(403, "service:read", WATCHER, "GET", "apps/timeline/told?expanded")
    some = Token(rules("app_prefix  read", "service told read", "node_prefix n read"))
    expect(403, "node:read", some, "GET", "apps/timeline/told?expanded")
    every = Token(rules("app_prefix  read", "service told read", "node_prefix  read"))
    done(every, "GET", "apps/timeline/told?expanded")


def test_metrics_name_only_the_services_that_the_token_may_read():
    for name in "green", "grey":
        done(ROOT, "PUT", "agent/service/register", {"Name": name, "Check": {"TTL": "1h"}})
    wait_for("the series", lambda: 'down{service_name="grey"' in ask(ROOT, "GET", "/metrics").text)
    for path in "/metrics", "agent/metrics":
        for shown, hidden in ("green", "grey"), ("grey", "green"):
            team = Token(rules("agent_prefix  read", f"service {shown} read"))
            assert f'"{hidden}"' not in expect(200, f'"{shown}"', team, "GET", path).text
        totals = expect(200, "raftkv_services_down", Token('operator = "read"'), "GET", path)
        assert "service_name" not in totals.text
    for name in "green", "grey":
        done(ROOT, "PUT", f"agent/service/deregister/{name}")


def test_metrics_and_causes_name_only_what_the_token_may_read():
    for name in "red", "blue":
        define(name)
        done(ROOT, "DELETE", f"kv/sec/{name}/password?strict=false", headers={"X-Raftkv-Message": "tidy up"})
    wait_for("the series", lambda: 'app_name="blue"' in ask(ROOT, "GET", "/metrics").text)
    team = Token(rules("agent_prefix  read", "app red read"))
    for path in "/metrics", "agent/metrics", "apps/causes":
        assert '"blue"' not in expect(200, '"red"', team, "GET", path).text
        assert '"red"' not in expect(200, "", Token('operator = "read"'), "GET", path).text
    [cause] = done(team, "GET", "apps/causes")
    assert (cause["Keys"], cause["Author"], cause["Message"]) == ([], None, "")
    assert done(PROGRAM, "GET", "apps/causes")[0]["Message"] == "tidy up"
    for name in "red", "blue":
        done(ROOT, "DELETE", f"apps/definition/{name}")


def test_search_masks_secrets_and_skips_hidden_layers():
    def found(token, name):
        settings = done(token, "GET", f"apps/settings?name={name}")["Settings"]
        return [(it["Path"], it["Value"], it["Partial"]) for it in settings if it["App"] == "sought"]

    define("sought")
    done(ROOT, "PUT", "kv/sec/sought/port", "2")
    expect(200, '"2"', ROOT, "GET", "app/sought")
    assert found(PROGRAM, "OR") == [("password", '"hunter2"', False), ("port", '"2"', False)]
    assert found(WATCHER, "or") == [("port", "1", True)]
    assert found(WRITER, "or") == found(Token(rules("app_prefix  read")), "or") == []
    done(ROOT, "PUT", "secret-prefix/sec/sought/pass")
    assert found(ROOT, "or") == [("password", "(secret)", False), ("port", '"2"', False)]
    done(ROOT, "DELETE", "secret-prefix/sec/sought/pass")
    done(ROOT, "DELETE", "apps/definition/sought")


def test_rejected_write_reveals_nothing_of_other_layers():
    define("strict", Schema=json.dumps({"dependentRequired": {"password": ["port"]}}))
    expect(422, '"App":"strict"', ROOT, "PUT", "kv/cfg/strict.yaml", "{}")
    text = expect(422, "would break an app", WRITER, "PUT", "kv/cfg/strict.yaml", "{}").text
    assert "port" not in text and "password" not in text and "App" not in text, text
    expect(422, '"Line":2', WRITER, "PUT", "kv/cfg/strict.yaml", "port: 1\nport: 2")


def test_definer_cannot_veto_writes_to_a_folder_that_it_may_not_write():
    define("veto", Token(rules("app veto write", "key_prefix  write", "key sec/veto/password read")))
    expect(422, "would break", WRITER, "PUT", "kv/cfg/veto.yaml", "[")
    answer = expect(200, "true", Token(rules("key_prefix sec/ write")), "PUT", "kv/sec/veto/a//b", "1")
    assert answer.headers["X-Raftkv-Warning"] == "the write breaks an app, which keeps its last good version"


def test_forget_counts_hidden_apps_without_naming_them():
    define("kept")
    for name in "kep", "kept2":
        done(ROOT, "PUT", f"apps/definition/{name}", {"Layers": [{"Name": "cfg/kept.yaml"}]})
        done(ROOT, "GET", f"app/{name}")
    done(WRITER, "DELETE", "kv/cfg/kept.yaml?strict=false")
    assert done(WRITER, "DELETE", "history/kv/cfg/kept.yaml") == {
        "KeptAppVersions": [{"App": "kep", "Version": 1}, {"App": "kept2", "Version": 1}],
        "KeptAppVersionsCount": 3}


def test_candidate_and_failed_instance_are_shown_only_to_their_readers():
    def served(instance, token=PROGRAM):
        return done(token, "GET", f"app/staged?instance={instance}")["password"]

    define("staged", Policy={"Steps": ["1", "100%"], "ReadyTimeout": "1h"})
    start_instance("staged", "canary")
    start_instance("staged", "sick", "critical")
    done(ROOT, "PUT", "kv/sec/staged/password", "wrong")
    wait_for("the candidate", lambda: served("canary") == "wrong")
    for _ in range(20):
        assert [served(each) for each in ("canary", "sick", "new")] == ["wrong", "hunter2", "hunter2"]
    assert served("canary", Token(rules("key_prefix  read"))) == "hunter2"
    candidate = done(WATCHER, "GET", "apps/status/staged")["Rollout"]["VersionID"]
    done(PROGRAM, "PUT", "apps/report/staged", {"Instance": "canary", "Rejected": candidate, "Detail": "why"})
    wait_for("the failure", lambda: done(WATCHER, "GET", "apps/status/staged")["Rollout"]["Held"])
    full, limited = (ask(token, "GET", "apps/status/staged").text for token in (ROOT, WATCHER))
    for part in '"Instance":"canary"', '"ID":"sick"', '"password"', "kv revert", '"why"':
        assert part in full and part not in limited, (part, full, limited)
    assert '"Instances":2' in limited


def test_assignment_wakes_only_its_instance():
    define("woken", Policy={"Steps": ["pause", "1"], "ReadyTimeout": "1h"})
    start_instance("woken", "first")
    start_instance("woken", "second")
    done(ROOT, "PUT", "kv/sec/woken/password", "new")
    index = ask(PROGRAM, "GET", "app/woken").headers["X-Consul-Index"]
    second, first = (send(PROGRAM, "GET", f"app/woken?instance={each}&index={index}")
                     for each in ("second", "first"))
    done(ROOT, "PUT", "apps/promote/woken")
    assigned = receive(first)
    assert '"new"' in assigned.text
    done(ROOT, "PUT", "apps/abort/woken")
    assert int(receive(second).headers["X-Consul-Index"]) > int(assigned.headers["X-Consul-Index"])


def test_held_back_settings_are_named_only_from_readable_layers():
    done(ROOT, "PUT", "kv/cfg/both/port", "1")
    done(ROOT, "PUT", "kv/sec/both/pin", "1")
    for name, folders in ("gained", ["cfg", "sec"]), ("lost", ["sec", "cfg"]):
        for folder in folders:
            done(ROOT, "PUT", f"apps/definition/{name}", {"Layers": [{"Name": f"{folder}/both/"}]})
            done(ROOT, "GET", f"app/{name}")
        done(ROOT, "PUT", f"apps/rollback/{name}")
        assert done(PROGRAM, "GET", f"apps/status/{name}")["HeldBack"] == ["pin", "port"]
        assert done(WATCHER, "GET", f"apps/status/{name}")["HeldBack"] == ["port"]
    # The new version of "lost" has a value from a layer that its definition lacks.
    assert "pin" not in ask(WRITER, "PUT", "kv/cfg/both/more", "1").headers["X-Raftkv-Warning"]
    assert done(PROGRAM, "GET", "app/lost") == {"more": "1", "pin": "1"}
    assert ask(WATCHER, "GET", "app/lost").status == 403


def test_definition_does_not_reveal_a_hidden_service():
    done(ROOT, "PUT", "agent/service/register", {"Name": "payroll"})
    define("probe", Service="payroll")
    for token, count in (ROOT, 1), (WATCHER, 0):
        assert done(token, "GET", "apps/status/probe")["Counts"]["Instances"] == count


def test_actions_are_audited_even_if_they_are_denied():
    def is_audited(*parts):
        return any(all(part in line for part in parts) for line in AUDIT.read_text().splitlines())

    owner = Token(rules("app audited write"))
    define("audited", Policy={"Steps": ["100%"]})
    done(ROOT, "PUT", "kv/cfg/audited.yaml", "port: 2")
    for action, query in ("abort", ""), ("retry", ""), ("promote", "?all"), ("rollback", ""):
        done(owner, "GET", "apps/status/audited")  # waits for the merge
        for token, status in (WATCHER, 403), (owner, 200):
            expect(status, "", token, "PUT", f"apps/{action}/audited{query}")
            wait_for(action, lambda: is_audited(token.accessor, f"status={status}", f"what=app-{action}",
                                                "name=audited"))


def test_freeze_needs_all_names_with_its_prefix_and_is_audited():
    def is_audited(what):
        lines = AUDIT.read_text().splitlines()
        return any(f"what={what}" in line and team.accessor in line for line in lines)

    team = Token(rules("app_prefix icy write"))
    reason = {"X-Raftkv-Message": "outage"}
    define("icy")
    for prefix in "", "ic", "other":
        expect(403, "app:write", team, "PUT", f"apps/freeze/{prefix}", headers=reason)
    done(team, "PUT", "apps/freeze/icy", headers=reason)
    assert done(Token(rules("app other read")), "GET", "apps/freezes") == []
    assert done(team, "GET", "apps/freezes")[0]["Author"]["AccessorID"] == team.accessor
    done(ROOT, "PUT", "kv/cfg/icy.yaml", "port: 2")
    assert done(team, "GET", "apps/status/icy")["Deferred"]
    expect(403, "app:write", WATCHER, "PUT", "apps/promote/icy")
    done(team, "PUT", "apps/promote/icy")
    expect(403, "app:write", WATCHER, "DELETE", "apps/freeze/icy")
    done(team, "DELETE", "apps/freeze/icy")
    for what in "app-freeze", "app-pass-freeze", "app-unfreeze":
        wait_for(what, lambda: is_audited(what))


run_cases(cases_in(globals()))
