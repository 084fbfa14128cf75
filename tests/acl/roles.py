"""roles.py ADDRESS -- roles, identities, cloning and copied tokens, at one node that is bootstrapped."""
import os
import pathlib
import time
import uuid

from asker import ROOT, Token, ask, done, expect, lacks, read_until, receive, rules, send
from harness.cases import cases_in, run_cases
from harness.waiting import wait_for

READER = Token(rules("key_prefix r/ read"))
done(ROOT, "PUT", "kv/r/a", "1")


def put(kind, **body):
    return done(ROOT, "PUT", f"acl/{kind}", body)


def role_with(**body):
    return put("role", Name=uuid.uuid4().hex, **body)


def listed(path, member="AccessorID"):
    return [each[member] for each in done(ROOT, "GET", f"acl/{path}")]


def test_role_is_read_by_id_and_name_and_survives_an_update():
    role = role_with(Policies=[{"Name": READER.policy["Name"]}],
                     ServiceIdentities=[{"ServiceName": "web", "Datacenters": ["dc1"]}],
                     NodeIdentities=[{"NodeName": "box", "Datacenter": "dc1"}],
                     TemplatedPolicies=[{"TemplateName": "builtin/node", "TemplateVariables": {"Name": "x"}}])
    assert role == done(ROOT, "GET", f"acl/role/{role['ID']}")
    assert role == done(ROOT, "GET", f"acl/role/name/{role['Name']}")
    assert role["NodeIdentities"] == [{"NodeName": "box", "Datacenter": "dc1"}]
    assert role["TemplatedPolicies"] == [{"TemplateID": "00000000-0000-0000-0000-000000000004",
                                          "TemplateName": "builtin/node", "TemplateVariables": {"name": "x"}}]
    answer = expect(200, "", ROOT, "PUT", f"acl/role/{role['ID']}", role)
    assert "X-Raftkv-Warning" not in answer.headers
    again = done(ROOT, "GET", f"acl/role/{role['ID']}")
    assert again == {**role, "ModifyIndex": again["ModifyIndex"]}


def test_identities_grant_their_rules_in_their_datacenter():
    def register(name):
        return "PUT", "agent/service/register?node=h", {"Name": name}
    web = put("token", ServiceIdentities=[{"ServiceName": "web"},
                                          {"ServiceName": "db", "Datacenters": ["far"]}],
              TemplatedPolicies=[{"TemplateName": "builtin/service", "TemplateVariables": {"Name": "api"}}])
    for name in "web", "web-sidecar-proxy", "api":
        done(web["SecretID"], *register(name))
    lacks("service:write", "db", web["SecretID"], *register("db"))
    assert done(web["SecretID"], "GET", "health/service/consul")
    node = put("token", NodeIdentities=[{"NodeName": "mine", "Datacenter": "dc1"},
                                        {"NodeName": "other", "Datacenter": "far"}])["SecretID"]
    done(node, "PUT", "catalog/register", {"Node": "mine", "Address": "127.0.0.3"})
    lacks("node:write", "other", node, "PUT", "catalog/register", {"Node": "other", "Address": "127.0.0.4"})


def test_waiting_read_and_stream_follow_the_role():
    for method in "PUT", "DELETE":
        role = role_with(Policies=[READER.policy])
        token = put("token", Roles=[role])["SecretID"]
        index = expect(200, "", token, "GET", "kv/r/a").headers["X-Consul-Index"]
        waiting = send(token, "GET", f"kv/r/a?index={index}")
        stream = send(token, "GET", "watch/r/").getresponse()
        read_until(stream, "event: start")
        done(ROOT, method, f"acl/role/{role['ID']}", {"Name": role["Name"]} if method == "PUT" else None)
        assert receive(waiting).status == 403
        assert "have changed" in stream.read().decode()


def test_list_waits_for_a_change():
    index = ask(ROOT, "GET", "acl/roles").headers["X-Consul-Index"]
    start = time.monotonic()
    answer = expect(200, "", ROOT, "GET", f"acl/roles?index={index}&wait=100ms")
    # The leader may remove the expired token of an earlier case at any time.
    assert time.monotonic() - start >= 0.09 or answer.headers["X-Consul-Index"] != index
    waiting = send(ROOT, "GET", f"acl/roles?index={index}")
    assert role_with()["ID"] in receive(waiting).text


def test_lists_are_filtered():
    owner = Token("")
    role = role_with(Policies=[owner.policy])
    member = put("token", Roles=[role], ServiceIdentities=[{"ServiceName": "listed"}])["AccessorID"]
    assert listed(f"tokens?policy={owner.policy['ID']}") == [owner.accessor]
    assert listed(f"roles?policy={owner.policy['ID']}", "ID") == [role["ID"]]
    assert listed(f"tokens?role={role['ID']}") == listed("tokens?servicename=listed") == [member]
    assert listed("tokens?authmethod=none") == []


def test_expanded_token_has_each_policy_once():
    roles = [role_with(Policies=[READER.policy]) for _ in range(2)]
    token = done(ROOT, "GET", f"acl/token/{put('token', Roles=roles)['AccessorID']}?expanded=true")
    assert token["ExpandedRoles"] == roles and token["ExpandedPolicies"] == [READER.policy]
    assert token["AgentACLDefaultPolicy"] == "deny"


def test_clone_has_the_same_rights_and_its_own_secret():
    original = put("token", Description="first", Roles=[role_with(Policies=[READER.policy])],
                   ExpirationTTL="1h", Local=True)
    path = f"acl/token/{original['AccessorID']}"
    assert done(ROOT, "PUT", f"{path}/clone", {"Description": "second"})["Description"] == "second"
    clone = done(ROOT, "PUT", f"{path}/clone")
    assert all(clone[each] == original[each] for each in ("Description", "Roles", "ExpirationTime", "Local"))
    done(ROOT, "DELETE", path)
    done(clone["SecretID"], "GET", "kv/r/a")
    expect(404, "does not exist", ROOT, "PUT", f"{path}/clone")


def test_keep_id_copies_objects_with_their_ids_and_secrets():
    policy, role, accessor = (str(uuid.uuid4()) for _ in range(3))
    put("policy?keep-id", ID=policy, Name="builtin/copied", Rules=rules("key r/a read"))
    put("role?keep-id", ID=role, Name="copied", Policies=[{"ID": policy}])
    token = put("token?keep-id", AccessorID=accessor.upper(), SecretID="s3cr3t/+=", Roles=[{"ID": role}],
                CreateTime="2020-01-02T03:04:05Z", AuthMethod="k8s")
    assert token["CreateTime"] == "2020-01-02T03:04:05.000Z"
    assert listed("tokens?authmethod=k8s") == [accessor]
    done("s3cr3t/+=", "GET", "kv/r/a")
    expect(500, "ID or Name already exists", ROOT, "PUT", "acl/role?keep-id", {"ID": role, "Name": "other"})
    expect(500, "Cannot clone", ROOT, "PUT", f"acl/token/{accessor}/clone")
    expect(500, "Cannot change AuthMethod", ROOT, "PUT", f"acl/token/{accessor}", {"AuthMethod": "other"})
    assert done(ROOT, "PUT", f"acl/token/{accessor}", {})["AuthMethod"] == "k8s"


def test_secret_keeps_its_case():
    secret = "AAAAAAAA-BBBB-4CCC-8DDD-EEEEEEEEEEEE"
    assert put("token", SecretID=secret)["SecretID"] == secret
    done(secret, "GET", "acl/token/self")
    expect(403, "ACL not found", secret.lower(), "GET", "acl/token/self")


def test_token_with_too_many_policies_has_no_rights():
    policies = [put("policy", Name=uuid.uuid4().hex) for _ in range(128)]
    roles = [role_with(Policies=policies[at:at + 32]) for at in range(0, 96, 32)] + [role_with()]
    body = {"Policies": [READER.policy], "Roles": roles}
    token = put("token", **body)["SecretID"]
    done(ROOT, "PUT", f"acl/role/{roles[3]['ID']}", {**roles[3], "Policies": policies[97:]})
    done(token, "GET", "kv/r/a")
    done(ROOT, "PUT", f"acl/role/{roles[3]['ID']}", {**roles[3], "Policies": policies[96:]})
    expect(403, "more than 128 policies", token, "GET", "kv/r/a")
    expect(400, "more than 128 policies", ROOT, "PUT", "acl/token", body)


def test_metrics_need_agent_or_operator_read():
    for path in "/metrics", "agent/metrics":
        expect(200, "", Token(rules("agent n1 read")), "GET", path)
        expect(200, "", Token('operator = "read"'), "GET", path)
        expect(403, "operator:read", Token(rules("agent n2 read")), "GET", path)


def test_role_changes_are_audited():
    role = role_with()["ID"]
    done(ROOT, "DELETE", f"acl/role/{role}")
    audit = pathlib.Path(os.environ["AUDIT"])
    wait_for("the audit log", lambda: f"what=acl-delete name={role}" in audit.read_text())
    assert f"what=acl-set name={role}" in audit.read_text()


def test_mistakes_are_named():
    many = [{"ServiceName": f"s{i}"} for i in range(32)]
    node = [{"NodeName": "a", "Datacenter": "dc1"}]
    for status, part, path, body in [
        (500, "invalid Name", "role", {"Name": "a b"}),
        (500, "already exists", "role", {"Name": role_with()["Name"]}),
        (400, "cannot be specified", "role", {"Name": "x", "ID": str(uuid.uuid4())}),
        (500, 'No such ACL role with name "x"', "token", {"Roles": [{"Name": "x"}]}),
        (500, "invalid name", "token", {"ServiceIdentities": [{"ServiceName": 'a" {} acl="write'}]}),
        (500, "invalid name", "token", {"ServiceIdentities": [7]}),
        (500, "missing the datacenter", "token", {"NodeIdentities": [{"NodeName": "a"}]}),
        (400, "32 entries in total", "token", {"ServiceIdentities": many, "NodeIdentities": node}),
        (400, '"builtin/other"', "token", {"TemplatedPolicies": [{"TemplateName": "builtin/other"}]}),
        (500, "disallowed outside of Login", "token", {"AuthMethod": "x"}),
        (400, "not a valid UUID", "token", {"SecretID": "word"}),
        (400, "at most 512 bytes", "token?keep-id", {"SecretID": "anonymous"}),
        (400, "at most 512 bytes", "token?keep-id", {"SecretID": "x" * 513}),
        (400, "at most 512 bytes", "token?keep-id", {"SecretID": "a\0b"}),
        (500, "namespace and partition blocks", "policy", {"Name": "x", "Rules": 'namespace "default" {}'}),
    ]:
        expect(status, part, ROOT, "PUT", f"acl/{path}", body)
    expect(400, "?policy must be an ID", ROOT, "GET", "acl/tokens?policy=name")


run_cases(cases_in(globals()))
