"""cases.py ADDRESS -- tokens and policies at one node that is bootstrapped; AUDIT names its audit log."""
import gzip
import json
import os
import pathlib
import re
import time

from asker import NAMED, ROOT, Token, ask, done, expect, lacks, read_until, receive, rules, send
from harness.cases import cases_in, run_cases
from harness.waiting import wait_for

AUDIT = pathlib.Path(os.environ["AUDIT"])
REGISTER = "agent/service/register?node=h"
FILTERED = "X-Consul-Results-Filtered-By-ACLs"
NO_ID = "99999999-9999-4999-8999-999999999999"
ANONYMOUS = "acl/token/00000000-0000-0000-0000-000000000002"
MANAGEMENT = "acl/policy/00000000-0000-0000-0000-000000000001"
APP = Token(rules("key_prefix app/ write", "key_prefix app/hid/ deny", "key app/hid/but read", "key ro read"))
WEB = Token(rules("service web write"))
SHOWN = ["app/a", "app/hid/but", "app/z"]
for each in SHOWN + ["app/hid/a", "app/hid/sub/a", "other/a", "ro"]:
    done(ROOT, "PUT", f"kv/{each}", "1")


def op(verb, key):
    return {"KV": {"Verb": verb, "Key": key}}


def index_of(path):
    return ask(ROOT, "GET", path).headers["X-Consul-Index"]


def test_query_counts_before_header_and_header_before_bearer():
    bearer = {"Authorization": f"bearer {WEB}"}
    expect(200, WEB.accessor, None, "GET", "acl/token/self", headers=bearer)
    expect(200, APP.accessor, APP, "GET", "acl/token/self", headers=bearer)
    expect(200, WEB.accessor, APP, "GET", f"acl/token/self?token={WEB}")


def test_nothing_but_the_secret_is_the_secret():
    for wrong in "<hidden>", APP.accessor, APP[:-1], APP + "0", APP[:-1] + "x":
        expect(403, "ACL not found", wrong, "GET", "kv/ro")


def test_secret_is_shown_once_and_survives_an_update():
    read = done(ROOT, "GET", f"acl/token/{APP.accessor}")
    changed = done(ROOT, "PUT", f"acl/token/{APP.accessor}", {**read, "Description": "new"})
    assert changed == done(APP, "GET", "acl/token/self") and changed["SecretID"] == "<hidden>"
    assert changed["ModifyIndex"] > changed["CreateIndex"] == read["CreateIndex"]
    assert APP not in ask(ROOT, "GET", "acl/tokens").text
    assert "Rules" not in ask(ROOT, "GET", "acl/policies").text
    assert APP.encode() not in gzip.decompress(ask(ROOT, "GET", "snapshot").data)


def test_mistakes_are_named():
    for status, part, method, path, body in [
        (500, 'No such ACL policy with name "x"', "PUT", "acl/token", {"Policies": [{"Name": "x"}]}),
        (400, "at most 32", "PUT", "acl/token", {"Policies": [APP.policy] * 33}),
        (400, "Rules is not supported", "PUT", "acl/token", {"Rules": "x"}),
        (400, "SecretID is not a valid UUID", "PUT", "acl/token", {"SecretID": "<hidden>"}),
        (400, "must not be an AccessorID", "PUT", "acl/token", {"SecretID": APP.accessor}),
        (500, "already in use", "PUT", "acl/token", {"SecretID": APP}),
        (500, "already in use", "PUT", "acl/token", {"AccessorID": APP.accessor}),
        (400, "time in the future", "PUT", "acl/token", {"ExpirationTime": "2001-01-01T00:00:00Z"}),
        (400, "duration", "PUT", "acl/token", {"ExpirationTTL": "soon"}),
        (500, "SecretID is not permitted", "PUT", f"acl/token/{APP.accessor}", {"SecretID": WEB}),
        (500, "line 2: expected key", "PUT", "acl/policy", {"Name": "x", "Rules": '\nkeys "" {}'}),
        (500, "must not begin with /", "PUT", "acl/policy",
         {"Name": "slash", "Rules": rules("key_prefix /z deny")}),
        (400, "32768", "PUT", "acl/policy", {"Name": "x", "Rules": " " * 32769}),
        (500, "invalid Name", "PUT", "acl/policy", {"Name": "a b"}),
        (500, "already exists", "PUT", "acl/policy", {"Name": "global-management"}),
        (500, "not permitted", "PUT", MANAGEMENT, {"Name": "global-management"}),
        (500, "not permitted", "DELETE", MANAGEMENT, None),
        (500, "not permitted", "DELETE", ANONYMOUS, None),
        (404, "policy does not exist", "GET", "acl/policy/name/x", None),
        (404, "token does not exist", "DELETE", "acl/token/x", None),
        (400, "no ACL replication", "GET", "acl/replication", None),
        (410, "Endpoint /v1/acl/list for the legacy ACL system was removed in Consul 1.11.",
         "GET", "acl/list", None),
        (400, "peer-tls = require", "PUT", "acl/bootstrap", None),
    ]:
        expect(status, part, ROOT, method, path, body)


def test_token_ends_when_it_expires():
    short = Token(rules("key ro read"), ExpirationTTL="100ms")
    long = Token(rules("key ro read"), ExpirationTime="2999-01-01T02:00:00.5+02:00")
    wait_for("the token to expire", lambda: ask(short, "GET", "kv/ro").text == "ACL not found")
    assert done(long, "GET", "acl/token/self")["ExpirationTime"] == "2999-01-01T00:00:00.500Z"


def test_anonymous_token_has_the_policies_that_exist_and_are_for_here():
    policy = done(ROOT, "PUT", "acl/policy",
                  {"Name": "all", "Rules": rules("key ro read"), "Datacenters": ["far"]})
    done(ROOT, "PUT", ANONYMOUS, {"Policies": [policy]})
    lacks("key:read", "ro", None, "GET", "kv/ro")
    done(ROOT, "PUT", f"acl/policy/{policy['ID']}", {**policy, "Datacenters": ["dc1"]})
    assert FILTERED not in expect(200, '["ro"]', None, "GET", "kv/?keys").headers
    done(ROOT, "DELETE", f"acl/policy/{policy['ID']}")
    lacks("key:read", "ro", None, "GET", "kv/ro")


def test_listings_hide_keys_their_folders_and_their_pages():
    assert [each["Key"] for each in done(APP, "GET", "kv/app/?recurse")] == SHOWN
    assert expect(200, '["app/","ro"]', APP, "GET", "kv/?keys&separator=/").headers[FILTERED] == "true"
    assert FILTERED not in expect(200, "", APP, "GET", "kv/app/z?keys").headers
    assert "X-Raftkv-Continue-After" not in expect(200, "but", APP, "GET", "kv/app/hid/?keys&limit=1").headers
    expect(404, "", APP, "GET", "kv/other/?recurse")


def test_writes_need_all_that_they_touch():
    lacks("key:write", "app/", APP, "DELETE", "kv/app/?recurse")
    lacks("key:write", "app/", APP, "PUT", "txn", [op("delete-tree", "app/")])
    lacks("key:write", "ro", APP, "PUT", "kv/ro?rename=app/mine")
    lacks("key:write", "out", APP, "PUT", "kv/app/a?rename=out")
    lacks("key:read", "other/a", APP, "PUT", "txn", [op("set", "app/n"), op("check-not-exists", "other/a")])
    lacks("key:read", "other/a", APP, "PUT", "txn", [op("get", "other/a")])
    done(APP, "DELETE", "kv/app/tmp/?recurse")


def test_tree_of_a_transaction_is_filtered():
    for more in [], [op("delete", "app/none")]:
        answer = ask(APP, "PUT", "txn", [op("get-tree", "app/")] + more)
        assert [each["KV"]["Key"] for each in json.loads(answer.text)["Results"]] == SHOWN
        assert answer.headers[FILTERED] == "true"


def test_idempotency_keys_are_each_token_s_own():
    other = Token(rules("session_prefix  write"))
    first, second, again = (done(token, "PUT", "session/create", headers={"Idempotency-Key": "k"})
                            for token in (ROOT, other, ROOT))
    assert first == again != second


def test_another_s_service_check_or_host_is_not_taken_over():
    reader = Token(rules("service web write", "service db read"))
    done(ROOT, "PUT", REGISTER, {"Name": "db", "ID": "one", "Check": {"CheckID": "up", "TTL": "1h"}})
    done(WEB, "PUT", REGISTER, {"Name": "web"})
    for path, body in [
        (REGISTER, {"Name": "web", "ID": "one"}),
        (REGISTER, {"Name": "web", "Check": {"CheckID": "up", "TTL": "1h"}}),
        ("agent/check/register?node=h", {"Name": "x", "ServiceID": "one", "TTL": "1h"}),
        ("agent/check/fail/up?node=h", None),
        ("agent/check/deregister/up?node=h", None),
        ("agent/service/deregister/one?node=h", None),
        ("agent/service/maintenance/one?node=h&enable=true", None),
        ("txn", [{"Service": {"Verb": "set", "Node": "h", "Service": {"ID": "one", "Service": "web"}}}]),
        ("txn", [{"Check": {"Verb": "delete", "Check": {"Node": "h", "CheckID": "up"}}}]),
    ]:
        lacks("service:write", "db", reader, "PUT", path, body)
        lacks("service:write", "up" if "up" in f"{path}{body}" else "one", WEB, "PUT", path, body)
    lacks("node:write", "h", WEB, "PUT", "catalog/deregister", {"Node": "h"})
    lacks("node:write", "h", WEB, "PUT", "catalog/register",
          {"Node": "h", "Address": "127.0.0.66", "Service": {"Service": "web"}})
    lacks("service:read", "one", WEB, "PUT", REGISTER, {"Name": "web", "Check": {"AliasService": "one"}})


def test_query_is_executed_with_the_caller_s_rights():
    done(ROOT, "POST", "query", {"Name": "members", "Service": {"Service": "consul"}})
    assert done(ROOT, "GET", "query/members/execute")["Nodes"] != []
    lacks("service:read", "consul", Token(rules("node_prefix  read", "query members read")),
          "GET", "query/members/execute")
    expect(403, "node:read", Token(rules("service_prefix  read")), "GET", "query/members/execute")
    elsewhere = Token(rules("service_prefix  read", "node elsewhere read"))
    assert done(elsewhere, "GET", "query/members/execute")["Nodes"] == []


def test_heartbeats_and_refusals_need_no_entry():
    done(WEB, "PUT", "agent/service/register", {"Name": "web", "Check": {"TTL": "1h"}})
    done(WEB, "PUT", "agent/check/pass/service:web")
    before = int(index_of("snapshot"))
    for _ in range(20):
        done(WEB, "PUT", "agent/check/pass/service:web")
        lacks("key:write", "ro", WEB, "PUT", "kv/ro")
        expect(403, "reset index", None, "PUT", "acl/bootstrap?insecure-peers")
    assert int(index_of("snapshot")) < before + 20  # the node has a few of its own


def test_waiting_readers_share_no_answer_across_policies():
    path = f"kv/app/?keys&index={index_of('kv/app/?keys')}"
    waiting = [(token, send(token, "GET", path)) for token in [ROOT, ROOT, APP, APP] * 4]
    done(ROOT, "PUT", "kv/app/a", "2")
    for token, link in waiting:
        assert ("app/hid/a" in receive(link).text) == (token == ROOT)


def test_waiting_read_follows_its_policy():
    token = Token(rules("key ro read"))
    losing, keeping = (send(each, "GET", f"kv/ro?raw&index={index_of('kv/ro')}") for each in (token, APP))
    done(token, "GET", "kv/ro")
    token.change("")
    assert receive(losing).status == 403
    done(ROOT, "PUT", "kv/ro", "later")
    assert receive(keeping).text == "later"


def test_stream_hides_events_and_ends_with_its_rights():
    for end, reason in (Token.delete, "ACL not found"), (lambda it: it.change(""), "have changed"):
        token = Token(rules("key_prefix w/open read"))
        stream = send(token, "GET", "watch/w/").getresponse()
        read_until(stream, "event: start")
        for method, key in ("PUT", "shut"), ("DELETE", "shut?recurse"), ("PUT", "open"):
            done(ROOT, method, f"kv/w/{key}", token.accessor if method == "PUT" else None)
        assert "shut" not in read_until(stream, "w/open")
        end(token)
        assert reason in stream.read().decode()


def observed(token, method, path, body, name):
    """All that a response shows, with the name that was requested left out."""
    answer = ask(token, method, path.replace("NAME", name), body and json.dumps(body).replace("NAME", name))
    headers = {key: value for key, value in answer.headers.items() if key not in ("Date", "Content-Length")}
    return answer.status, headers, re.sub(r'(id: |"Index":)\d+', "", answer.text.replace(name, "NAME"))


def test_hidden_name_is_answered_like_a_missing_one():
    done(ROOT, "PUT", "catalog/register", {"Node": "cellar", "Address": "127.0.0.6",
                                           "Check": {"CheckID": "cellar", "Name": "c", "Status": "passing"}})
    done(ROOT, "PUT", "coordinate/update", {"Node": "cellar", "Coord": {"Vec": [0] * 8}})
    session = done(ROOT, "PUT", "session/create", {"Node": "cellar", "Checks": []})["ID"]
    done(ROOT, "PUT", REGISTER, {"Name": "cellar", "Check": {"CheckID": "cellar", "TTL": "1h"}})
    done(ROOT, "PUT", REGISTER, {"Name": "the-owner", "ID": "cellar-1"})
    query = done(ROOT, "POST", "query", {"Name": "cellar", "Service": {"Service": "cellar"}})["ID"]
    for path in "event/fire/cellar", "kv/cellar/a", "kv/cellar/b", "kv/later":
        done(ROOT, "PUT", path)
    done(ROOT, "DELETE", "kv/cellar/b")
    done(ROOT, "PUT", "kv/later")
    reads = ["kv/NAME?keys", "kv/NAME/?recurse", "kv/NAME/b?recurse", "kv/NAME/a", "watch/NAME?since=0",
             "catalog/service/NAME", "health/service/NAME", "health/checks/NAME",
             "watch-service/NAME?since=0",
             "catalog/node/NAME", "catalog/node-services/NAME", "health/node/NAME", "coordinate/node/NAME",
             "session/node/NAME", "agent/services?node=NAME", "agent/checks?node=NAME",
             "agent/service/NAME-1?node=h", "agent/health/service/id/NAME-1?node=h",
             "agent/health/service/name/NAME?node=h", "event/list?name=NAME",
             "query/NAME/explain", "query/NAME/execute"]
    others = [("PUT", "txn", [op("get-tree", "NAME")]),
              ("PUT", "txn", [{"Service": {"Verb": "get", "Node": "h", "Service": {"ID": "NAME-1"}}}]),
              ("PUT", "agent/service/deregister/NAME-1?node=h", None),
              ("PUT", "agent/check/deregister/NAME?node=cellar", None)]
    partial = Token(rules(*(f"{each} h read" for each in NAMED)))
    for token in None, Token(""), partial:
        for request in [("GET", path, None) for path in reads] + others:
            hidden, missing = (observed(token, *request, name) for name in ("cellar", "garret"))
            assert hidden == missing and "the-owner" not in hidden[2], (request, hidden, missing)
        for method, path, known in [("GET", "query/NAME", query), ("DELETE", "query/NAME", query),
                                    ("GET", "session/info/NAME", session)]:
            hidden, missing = (observed(token, method, path, None, name) for name in (known, NO_ID))
            assert hidden == missing, (path, hidden, missing)


def test_blocking_read_with_partial_rights_follows_only_readable_keys():
    token = Token(rules("key_prefix b/ read", "key_prefix b/hid/ deny", "key b/hid/but read"))
    done(ROOT, "PUT", "kv/b/a")
    for change in ("PUT", "kv/b/hid/but"), ("DELETE", "kv/b/hid/?recurse"), ("DELETE", "kv/b/a"):
        index = ask(token, "GET", "kv/b/?keys").headers["X-Consul-Index"]
        waiting = send(token, "GET", f"kv/b/?keys&index={index}")
        for hidden in ("PUT", "kv/b/hid/x"), ("DELETE", "kv/b/hid/x"), ("PUT", "kv/b/hid/y"):
            done(ROOT, *hidden)
        assert ask(token, "GET", "kv/b/?keys").headers["X-Consul-Index"] == index
        done(ROOT, *change)
        assert receive(waiting).headers["X-Consul-Index"] == index_of("kv/b/?keys")


def test_parts_of_the_catalog_cover_only_readable_instances():
    def parts(token, which):
        return done(token, "GET", f"health/instances?parts={which}")

    token = Token(rules("service parted read", "node h read"))
    done(ROOT, "PUT", REGISTER, {"Name": "parted"})
    before = parts(token, "all")
    [instance] = before["Instances"]
    part = instance.pop("Part")
    assert [instance] == done(token, "GET", "health/instances")
    assert [at for at, digest in enumerate(before["Digests"]) if digest] == [part]
    done(ROOT, "PUT", REGISTER, {"Name": "unparted"})
    assert parts(token, "none") == {"Instances": [], "Digests": before["Digests"]}
    assert parts(token, f"{part ^ 1},{part}") == parts(token, "all")
    assert parts(token, part ^ 1) == parts(None, "all") == {"Instances": [], "Digests": [0] * 1024}
    done(ROOT, "PUT", REGISTER, {"Name": "parted", "Port": 1})
    assert parts(token, "none")["Digests"][part] != before["Digests"][part]
    for wrong in "", "1024", "1,", "-1", "1x", "9" * 30:
        expect(400, "Invalid parts", token, "GET", f"health/instances?parts={wrong}")


def test_hidden_change_wakes_no_stream_and_no_reader_of_a_service():
    token = Token(rules("key_prefix s/open read", "service loft read", "node_prefix  read"))
    stream = send(token, "GET", "watch/s/").getresponse()
    read_until(stream, "event: start")
    index = ask(token, "GET", "health/service/loft").headers["X-Consul-Index"]
    began = time.monotonic()
    waiting = send(token, "GET", f"health/service/loft?index={index}&wait=300ms")
    done(ROOT, "PUT", REGISTER, {"Name": "attic"})
    receive(waiting)
    assert time.monotonic() - began >= 0.3
    for key in "shut", "shut", "open":
        done(ROOT, "PUT", f"kv/s/{key}")
    assert "keep-alive" not in read_until(stream, "s/open") or time.monotonic() - began > 14


def refusal_is_audited(part, *request):
    """Repeats the request until it is audited, since earlier cases may have hit the rate limit."""
    wait_for("the audit log", lambda: ask(*request) and part in AUDIT.read_text())
    return AUDIT.read_text()


def test_audit_says_who_did_what_and_no_value_or_secret():
    index = ask(None, "PUT", f"kv/app/audit?token={APP}", "the-value").headers["X-Consul-Index"]
    done(APP, "PUT", "txn", [op("delete", "app/t1"), op("get", "ro"), op("delete", "app/t2")])
    refusal_is_audited("status=200 outcome=not-done", APP, "PUT", "kv/app/audit?cas=0")
    ask(ROOT, "DELETE", f"acl/token/{APP}")
    text = refusal_is_audited("outcome=denied index=0 what=put name=the-last", APP, "PUT", "kv/the-last")
    assert (f"accessor={APP.accessor} from=127.0.0.1 method=PUT route=/v1/kv/ status=200 outcome=done "
            f"index={index} what=put name=app/audit\n") in text
    assert "what=delete name=app/t2" in text and "status=200 outcome=not-done" in text
    assert "method=GET route=/v1/snapshot status=200" in text and "method=GET route=/v1/kv/" not in text
    assert text.count("what=check-set name=service:web") == 1
    assert not any(each in text for each in (APP, ROOT, "the-value"))


def test_refusal_has_one_audit_line_with_a_name():
    both = [op("delete", "refused1"), op("delete", "refused2")]
    text = refusal_is_audited("operations=2 what=delete name=refused1", None, "PUT", "txn", both)
    assert "refused2" not in text
    refusal_is_audited("outcome=denied index=0 name=by-nobody", "wrong", "PUT", "kv/by-nobody")


def test_many_refusals_are_counted_and_displace_no_change():
    def some_are_left_out():
        for link in [send(None, "PUT", "kv/flood") for _ in range(100)]:
            receive(link)
        return "event=refusals_left_out count=" in AUDIT.read_text()

    wait_for("omitted entries", some_are_left_out)
    done(ROOT, "PUT", "txn", [op("delete", "in-flood")] * 128)
    wait_for("the audit log", lambda: AUDIT.read_text().count("name=in-flood") == 128)


def test_alias_of_a_free_id_needs_all_services():
    body = {"Name": "web", "ID": "early", "Check": {"AliasService": "later"}}
    lacks("service:read", "later", WEB, "PUT", REGISTER, body)
    done(Token(rules("service web write", "service_prefix  read")), "PUT", REGISTER, body)
    done(Token(rules("service_prefix web write")), "PUT", REGISTER,
         {"Name": "web", "ID": "pair", "Connect": {"SidecarService": {}}})


def test_queries_are_judged_without_case():
    body = {"Name": "dB", "Service": {"Service": "web"}}
    made = done(ROOT, "POST", "query", body)["ID"]
    for name in '"Db"', "Db":
        token = Token(rules("query_prefix  write") + f"query {name} {{ policy = deny }}")
        lacks("query:write", "db", token, "POST", "query", body)
        expect(404, "not found", token, "GET", "query/db/explain")
        assert made not in expect(200, "", token, "GET", "query").text


def test_services_and_nodes_are_authorized_in_any_case():
    token = Token(rules("service_prefix  write", "service bank deny", "service_prefix Pay read",
                        "node_prefix  write", "node Vault deny"))
    for name in "Bank", "BANK", "payroll":
        lacks("service:write", name, token, "PUT", REGISTER, {"Name": name})
    lacks("node:write", "vault", token, "PUT", "catalog/register", {"Node": "vault", "Address": "127.0.0.5"})
    done(token, "PUT", REGISTER, {"Name": "Banker"})
    done(ROOT, "PUT", REGISTER, {"Name": "BanK"})
    lacks("service:read", "BanK", token, "GET", "catalog/service/BanK")
    lacks("service:write", "Web", WEB, "PUT", REGISTER, {"Name": "Web"})


def test_denied_node_is_not_made():
    token = Token(rules("service web write", "node shut deny"))
    lacks("node:write", "shut", token, "PUT", "agent/service/register?node=shut", {"Name": "web"})
    done(token, "PUT", "agent/service/register?node=open", {"Name": "web"})


def test_another_s_ids_block_neither_maintenance_nor_deregistration():
    owner = Token(rules("service db write"))
    for kind in "", "connect-proxy":
        done(WEB, "PUT", REGISTER, {"Name": "web", "ID": "x-sidecar-proxy", "Kind": kind, "Port": 1})
        done(owner, "PUT", REGISTER, {"Name": "db", "ID": "x"})
        done(owner, "PUT", "agent/service/maintenance/x?node=h&enable=true")
        done(owner, "PUT", "agent/service/deregister/x?node=h")
        expect(200, "x-sidecar-proxy", ROOT, "GET", "catalog/node/h")
    lacks("service:write", "x", WEB, "PUT", REGISTER,
          {"Name": "web", "Check": {"CheckID": "_service_maintenance:x", "TTL": "1h"}})


def test_refusal_does_not_name_the_node_of_a_hidden_session():
    session = done(ROOT, "PUT", "session/create")["ID"]
    for verb in "renew", "destroy":
        lacks("session:write", session, WEB, "PUT", f"session/{verb}/{session}")


run_cases(cases_in(globals()))
