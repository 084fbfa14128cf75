"""migration.py RAFTKV ADDRESS DIRECTORY GROUP: the cases of consul_is_migrated.sh.

The cases of a group run in order against one new cluster."""
import base64
import json
import os
import signal
import subprocess
import sys

from harness.client import request
from harness.waiting import DEADLINE_FACTOR, wait_for
from mock_consul import MANAGEMENT, Consul, Proxy, write_snapshot

RAFTKV, ADDRESS, WORK, GROUP = sys.argv[1:]
DATA = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "data", "consul")
SNAPSHOT = os.path.join(DATA, "consul.snap")
SOURCE_TOKEN, TARGET_TOKEN = "test-management-token", "cccccccc-0000-0000-0000-000000000001"
APP_ACCESSOR, APP_SECRET = "aaaaaaaa-0000-0000-0000-000000000001", "bbbbbbbb-0000-0000-0000-000000000001"
ANONYMOUS = "00000000-0000-0000-0000-000000000002"
# The record types of a snapshot.
REGISTRATION, KEY, LEGACY_TOKEN, TOKEN, POLICY, ROLE, RULE, METHOD = 0, 2, 4, 17, 19, 23, 25, 27
source, target, children = Consul(), Proxy(ADDRESS), []


def call(method, path, body=None, token=TARGET_TOKEN):
    status, content, _ = request(ADDRESS, method, "/v1/" + path, body, token=token)
    return status, json.loads(content) if status == 200 else content


def get(path):
    status, body = call("GET", path)
    assert status == 200, (path, status, body)
    return body


def keys():
    status, body = call("GET", "kv/?recurse")
    return {each["Key"]: base64.b64decode(each["Value"] or "") for each in body} if status == 200 else {}


def uuid(number):
    return f"dddddddd-0000-0000-0000-{number:012}"


def environment(token):
    return dict({k: v for k, v in os.environ.items() if not k.startswith(("CONSUL_", "RAFTKV_"))},
                TMPDIR=WORK,
                RAFTKV_ADDR=target.url, RAFTKV_TOKEN=TARGET_TOKEN, CONSUL_HTTP_TOKEN=token)


def migrate(status, origin, *flags, says=(), token=SOURCE_TOKEN):
    result = subprocess.run([RAFTKV, "migrate", "consul", "--from", origin, *flags], env=environment(token),
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, encoding="utf-8",
                            errors="replace")
    assert result.returncode == status, (result.returncode, result.stdout)
    for text in says:
        assert text in result.stdout, (text, result.stdout)
    for secret in (SOURCE_TOKEN, TARGET_TOKEN, APP_SECRET, "test-legacy-token", "test-query-token", "\x1b"):
        assert secret not in result.stdout, result.stdout
    return result.stdout


def migrate_without_writes(*arguments, **options):
    first = len(target.requests)
    output = migrate(*arguments, **options)
    assert {method for method, _, _ in target.requests[first:]} <= {"GET"}, output
    return output


def snapshot(*records):
    write_snapshot(WORK + "/made.snap", records)
    return WORK + "/made.snap"


def refuse(origin, *flags, says):
    migrate_without_writes(1, origin, *flags, says=[says, "nothing was written", "--allow-weaker-acls"])


def check_objects():
    """The objects of consul.snap and api.json."""
    assert call("GET", "acl/token/self", token=APP_SECRET)[1]["AccessorID"] == APP_ACCESSOR
    assert get("acl/token/" + APP_ACCESSOR)["ServiceIdentities"] == [{"ServiceName": "db",
                                                                      "Datacenters": ["dc1"]}]
    assert call("GET", "acl/tokens", token=SOURCE_TOKEN)[0] == 200
    assert call("PUT", "kv/other", b"", APP_SECRET)[0] == 403
    assert call("PUT", "kv/app/by-legacy", b"", "test-legacy-token")[0] == 200
    assert call("DELETE", "kv/app/by-legacy", b"", "test-legacy-token")[0] == 200
    assert call("PUT", "kv/other", b"", "test-legacy-token")[0] == 403
    for kind, objects in (("acl/policies", source.policies), ("acl/roles", source.roles),
                          ("query", source.queries)):
        assert {each["ID"] for each in objects} <= {each["ID"] for each in get(kind)}, kind
    instance, = get("health/service/db")
    assert (instance["Service"]["Port"], instance["Service"]["Tags"]) == (5432, ["primary", "zürich"])
    assert {"db-tcp", "disk"} <= {each["CheckID"] for each in instance["Checks"]}
    assert get("catalog/service/web") == [] and get("catalog/node/server-1") is None


# -- a snapshot --

def damaged_snapshot_changes_nothing():
    with open(SNAPSHOT, "rb") as file:
        good = file.read()
    for content in (b"", good[:len(good) // 2], good[:-1], good[:-6] + bytes([good[-6] ^ 1]) + good[-5:],
                    b"[]"):
        with open(WORK + "/bad.snap", "wb") as file:
            file.write(content)
        migrate_without_writes(2, WORK + "/bad.snap", says=["bad.snap: ", "nothing was written"])


def dry_run_writes_nothing():
    totals = json.loads(migrate_without_writes(0, SNAPSHOT, "--dry-run", "--json").splitlines()[-1])
    assert totals["DryRun"] and totals["Keys"]["Copied"] == 6 and totals["Roles"]["Copied"] == 1, totals


def interrupted_migration_continues():
    target.before = lambda method, path: method == "PUT" and "acl/token" in path and (503, {}, b"stopping")
    migrate(1, SNAPSHOT, says=["run the command again"])
    target.before = None
    output = migrate(0, SNAPSHOT, says=["left out: node server-1", "left out: auth method cluster",
                                        "left out: intention", "left out: locks", "complete and verified"])
    assert "left out: field" not in output, output
    check_objects()
    assert sorted(keys()) == ["app/binary", "app/config", "app/empty", "app/grüße", "app/large", "app/leader"]
    assert keys()["app/binary"] == b"\0\xff\xfebinary" and get("kv/app/binary")[0]["Flags"] == 2**64 - 1
    assert get("kv/app/leader")[0]["Flags"] == 42 and "Session" not in get("kv/app/leader")[0]


def second_run_writes_nothing():
    migrate_without_writes(0, SNAPSHOT)


def schema_violation_names_key_position_and_rule() -> None:
    call("DELETE", "kv/app/config")
    assert call("PUT", "schema/app/config", {"properties": {"port": {"maximum": 80}}})[0] == 200
    migrate(1, SNAPSHOT, says=["raftkv: migrate consul: app/config: line 1, column 10: /port: ",
                               '(rule "maximum" of the schema for "app/config"); '])
    assert call("DELETE", "schema/app/config")[0] == 200
    migrate(0, SNAPSHOT)


def differences_need_overwrite():
    policy = get("acl/policy/name/app")
    call("PUT", "kv/app/config", b"changed")
    call("PUT", "kv/app/empty?flags=1", b"")
    call("PUT", "kv/own", b"own")
    call("PUT", "acl/policy/" + policy["ID"], dict(policy, Rules='operator = "read"'))
    call("PUT", "catalog/register", {"Node": "db-1", "SkipNodeUpdate": True,
                                     "Service": {"ID": "db-primary", "Service": "db", "Port": 1}})
    call("DELETE", "acl/token/" + APP_ACCESSOR)
    migrate_without_writes(3, SNAPSHOT, says=[
        "conflict: key app/config", "conflict: key app/empty", "differs in Rules",
        "conflict: service db-1/db-primary",
        f"failed: token {APP_ACCESSOR} (app): it depends on policy", "note: key own"])
    migrate_without_writes(0, SNAPSHOT, "--overwrite", "--dry-run", says=["key app/config: would overwrite"])
    migrate(0, SNAPSHOT, "--overwrite", says=["key app/config: overwriting"])
    assert keys()["app/config"] == b'{"port": 8080}' and keys()["own"] == b"own"
    assert get("acl/policy/name/app")["Rules"] == policy["Rules"]
    check_objects()


def other_secret_is_a_difference():
    token = get("acl/token/" + APP_ACCESSOR)
    call("DELETE", "acl/token/" + APP_ACCESSOR)
    assert call("PUT", "acl/token", dict(token, SecretID=uuid(1)))[0] == 200
    migrate_without_writes(3, SNAPSHOT, says=["differs in SecretID"])
    migrate_without_writes(3, SNAPSHOT, "--overwrite", says=["differs in SecretID"])


def other_namespaces_and_partitions_of_a_snapshot_are_listed():
    def key(name, value, namespace, partition="default"):
        return KEY, {"Key": name, "Value": value, "Namespace": namespace, "Partition": partition}

    node = {"Node": "ent", "Address": "127.0.0.4"}
    migrate(0, snapshot(
        (REGISTRATION, dict(node, Partition="default")),
        (REGISTRATION, dict(node, Partition="eu", Service={"ID": "foreign", "Service": "foreign"})),
        key("ent/z", "x", "admin"), key("ent/a", "1", "default"), key("ent/a", "x", "default", "eu"),
        key("ent/b", "2", "default"), key("ent/b", "x", "hr"), key("ent/c", "x", "hr")),
        says=["left out: key in namespace admin: 1 in", "left out: key in partition eu: 1 in",
              "left out: key in namespace hr: 2 in", "left out: service in partition eu: 1 in"])
    assert {k: v for k, v in keys().items() if k.startswith("ent/")} == {"ent/a": b"1", "ent/b": b"2"}
    assert not get("catalog/node/ent")["Services"]


def fields_are_copied_or_listed():
    def service(name, **fields):
        return REGISTRATION, dict(node, Service=dict(fields, ID=name, Service=name, Namespace="default"))

    def ports(default):
        return [{"Name": f"p{i}", "Port": 7000 + i, "Default": i == default} for i in range(3)]

    node = {"Node": "modern", "Address": "127.0.0.5", "Locality": {"Region": "eu"}}
    path = snapshot(
        (REGISTRATION, node), *(service(f"multi{i}", Port=0, Ports=ports(i)) for i in range(3)),
        service("native", Port=1, Connect={"Native": True}, Empty={"List": [], "Text": ""}),
        (REGISTRATION, dict(node, Check={"Node": "modern", "CheckID": "c", "Name": "c", "Type": "ttl"})),
        (POLICY, {"ID": uuid(70), "Name": "future", "Future": True, "Later": "x"}))
    for flags in (["--dry-run"], [], []):
        output = migrate(0, path, *flags)
        assert [line.split(": ")[1] for line in output.splitlines() if line.startswith("left out")] == [
            f"field Future of policy {uuid(70)} (future)", f"field Later of policy {uuid(70)} (future)",
            "field Locality of node modern", "field Type of check modern/c"], output
    services = get("catalog/node/modern")["Services"]
    assert [services[f"multi{i}"]["Port"] for i in range(3)] == [7000, 7001, 7002]
    assert services["native"]["Connect"] == {"Native": True}
    method = {"Name": "scoped", "Type": "jwt", "NamespaceRules": [{"BindNamespace": "hr"}]}
    path = snapshot((REGISTRATION, node), service("none", Ports=ports(None)), (METHOD, method))
    migrate_without_writes(3, path, says=["modern/none: none of its Ports", "its NamespaceRules"])


def rules_and_templates_of_current_consul_are_copied():
    names = ["builtin/dns", "builtin/nomad-client", "builtin/nomad-server"]
    rules = 'identity_prefix "" { policy = "read" intentions = "read" } key_prefix "" { policy = "Read" }'
    path = snapshot(
        *((TOKEN, {"AccessorID": uuid(80 + i), "SecretID": name, "TemplatedPolicies": [
            {"TemplateID": uuid(i), "TemplateName": name, "TemplateVariables": {"Name": ""}}]})
          for i, name in enumerate(names)),
        (TOKEN, {"AccessorID": uuid(83), "SecretID": "reader", "Policies": [{"ID": uuid(84)}]}),
        (POLICY, {"ID": uuid(84), "Name": "builtin/global-read-only", "Rules": rules}))
    migrate(0, path)
    assert all("db" in call("GET", "catalog/services", token=name)[1] for name in names)
    assert call("GET", "kv/own", token="reader")[0] == 200
    migrate_without_writes(0, path)


def nested_fields_are_copied_or_listed():
    node = {"Node": "nested", "Address": "127.0.0.1"}
    service = {"ID": "s", "Service": "s", "Connect": {"Native": True, "SidecarService": {"Port": 1}},
               "Weights": {"Future": 3, "Passing": 2, "Warning": 0}}
    check = {"Node": "nested", "CheckID": "c", "Name": "c",
             "Definition": {"SessionName": "x", "Timeout": 1500000, "Later": True, "Unset": ""}}
    parts = {}, {"Service": service}, {"Check": check}
    path = snapshot(*((REGISTRATION, dict(node, **part)) for part in parts))
    for flags in (["--dry-run"], [], []):
        output = migrate(0, path, *flags)
        assert [line.split()[3] for line in output.splitlines() if line.startswith("left out")] == [
            "Weights.Future", "Connect.SidecarService", "Definition.SessionName", "Definition.Later"], output
    assert get("health/node/nested")[0]["Definition"] == {"Timeout": "1.5ms"}
    assert get("catalog/service/s")[0]["ServiceWeights"] == {"Passing": 2, "Warning": 0}


def rights_for_another_datacenter_do_not_take_effect():
    def copy(status, record):
        nodes = [(REGISTRATION, {"Node": f"in-{name}", "Address": "127.0.0.1", "Datacenter": name})
                 for name in ("", "prod")]
        output = migrate(status, snapshot(*nodes, record), "--dry-run")
        assert ("would gain access" in output) == (status == 3), output

    token, everywhere = {"AccessorID": uuid(90), "SecretID": "scoped"}, {"ServiceName": "all"}
    for status, names in (3, ["dc1", "x"]), (3, ["x", "dc1"]), (0, ["dc1", "prod"]), (0, ["x"]):
        scoped = {"ServiceName": "web", "Datacenters": names}
        copy(status, (POLICY, {"ID": uuid(91), "Name": "scoped", "Datacenters": names}))
        copy(status, (TOKEN, dict(token, ServiceIdentities=[scoped, everywhere])))
        copy(status, (ROLE, {"ID": uuid(92), "Name": "scoped", "ServiceIdentities": [everywhere, scoped]}))
    copy(3, (TOKEN, dict(token, NodeIdentities=[{"NodeName": "n", "Datacenter": "dc1"}])))
    copy(3, (TOKEN, dict(token, TemplatedPolicies=[{"TemplateName": "builtin/dns", "Datacenters": ["dc1"]}])))


def binding_rules_wait_for_their_policies_and_roles():
    """Otherwise a login would get the target's policy of the same name, or miss a deny rule."""
    assert call("PUT", "acl/policy", {"Name": "team-a", "Rules": 'acl = "write"'})[0] == 200
    records = [(POLICY, {"ID": uuid(100), "Name": "team-a"}), (POLICY, {"ID": uuid(101), "Name": "plain"}),
               (ROLE, {"ID": uuid(102), "Name": "crew", "Policies": [{"ID": uuid(100)}]})]
    config = {"JWKSURL": source.url + "/jwks", "BoundAudiences": ["a"], "ClaimMappings": {"sub": "name"}}
    methods = {"first": ["policy team-a", "policy plain"], "last": ["service web", "role crew"],
               "template": ["policy team-${value.name}"],
               "good": ["policy team", "service team-a", "role x-${value.name}",
                        "policy builtin/global-read-only"]}
    for method, rules in methods.items():
        records.append((METHOD, {"Name": method, "Type": "jwt", "Config": config}))
        for kind, name in map(str.split, rules):
            records.append((RULE, {"ID": uuid(110 + len(records)), "AuthMethod": method, "BindType": kind,
                                   "BindName": name}))
    migrate(3, snapshot(*records), says=[f"it depends on role {uuid(102)}"])
    copied = get("acl/binding-rules")
    assert [rule["AuthMethod"] for rule in copied] == ["good"] * 4, copied
    assert "builtin-global-read-only" in [rule["BindName"] for rule in copied]


def asterisk_in_a_rule_is_pointed_out():
    rules = 'key "a" { policy = "read" } key_prefix "app/*" { policy = "deny" }'
    token = {"AccessorID": uuid(85), "SecretID": "old", "Rules": 'node "*" { policy = "read" }'}
    path = snapshot((TOKEN, token), (POLICY, {"ID": uuid(86), "Name": "star", "Rules": rules}))
    for flags in (["--dry-run"], []):
        migrate(0, path, *flags, says=[f'{uuid(86)} (star): the * in key_prefix "app/*" is literal',
                                       f'(legacy-{uuid(85)}): the * in node_prefix "*"'])
    result = subprocess.run([RAFTKV, "acl", "policy", "update", "star", "-"], input=rules,
                            env=environment(""), capture_output=True, text=True, check=True)
    assert 'warning: "*" in a rule for key_prefix is literal' in result.stderr, result.stderr


def bad_command_lines_are_rejected():
    migrate(2, SNAPSHOT, "--follow", says=["need a URL"])
    migrate(2, source.url, "--follow", "--dry-run", says=["cannot be combined"])
    migrate(2, WORK + "/missing.snap", says=["No such file"])
    migrate(2, f"http://user:{SOURCE_TOKEN}@127.0.0.1:1", says=["--from: expected"])


# -- a running Consul --

def same_cluster_is_refused():
    first = len(target.requests)
    migrate(1, target.url, says=["the same cluster"])
    migrate(1, "http://" + ADDRESS, says=["the same cluster"])
    migrate(1, target.url, "--addr", source.url, says=["not a member of a RaftKV cluster"])
    assert not any(token for _, _, token in target.requests[first:] + source.requests)


def partial_view_is_refused():
    source.change({"a": b"1", "b": (b"2", 2**64 - 1)})
    source.policies.append({"ID": uuid(2), "Name": "no-b", "Rules": 'key "b" { policy = "deny" }'})
    source.tokens.append({"AccessorID": uuid(3), "SecretID": uuid(4),
                          "Policies": [{"ID": MANAGEMENT}, {"ID": uuid(2)}]})
    migrate_without_writes(1, source.url, token=APP_SECRET, says=["not a management token"])
    migrate_without_writes(1, source.url, token="", says=["got no token"])
    migrate_without_writes(1, source.url, token=uuid(4), says=["deny rule"])
    for source.fault, text in (("filtered", "ACLs hide part"), ("cut off", "incomplete"),
                               ("not found", "404")):
        migrate_without_writes(1, source.url, says=[text, "nothing was written"])
    source.fault = None


def everything_is_copied():
    source.change({f"many/{i:04}": b"%d" % i for i in range(1000)})  # more than the target's max-txn-ops
    source.change({"large/%d" % i: bytes([i]) * 512 * 1024 for i in range(3)})
    next(each for each in source.tokens if each["AccessorID"] == ANONYMOUS)["Policies"] = [
        {"ID": uuid(5)}, {"ID": uuid(999), "Name": "deleted"}]
    source.policies.append({"ID": uuid(5), "Name": "public", "Rules": 'key "a" { policy = "read" }'})
    source.methods.append({"Name": "nomad", "Type": "jwt", "MaxTokenTTL": "1h0m0s", "Config": {
        "JWKSURL": source.url + "/jwks", "BoundAudiences": ["consul.io"], "ClaimMappings": {"job": "job"}}})
    source.rules.append({"ID": uuid(6), "AuthMethod": "nomad", "BindType": "service",
                         "BindName": "${value.job}"})
    source.tokens += [
        {"AccessorID": uuid(7), "SecretID": uuid(8), "AuthMethod": "nomad", "Local": True,
         "CreateTime": "2020-01-02T03:04:05Z", "ExpirationTime": "2099-01-01T02:00:00.123456789+02:00"},
        {"AccessorID": uuid(9), "SecretID": uuid(10), "ExpirationTime": "2020-01-01T00:00:00Z"}]
    peer = {"Node": "imported", "Address": "127.0.0.2", "PeerName": "other"}
    source.nodes += [peer, {"Node": "bare", "Address": "127.0.0.3"}]
    source.services += [{"Node": peer, "Service": {"ID": "far", "Service": "far", "PeerName": "other"}},
                        {"Node": {"Node": "bare"},
                         "Service": {"ID": "gw", "Service": "gw", "Kind": "mesh-gateway"}}]
    with open(WORK + "/source.token", "w") as file:
        file.write(SOURCE_TOKEN + "\n")
    migrate(0, source.url, "--from-token-file", WORK + "/source.token", token=APP_SECRET,
            says=[f"left out: token {uuid(9)}: it has expired", "of a peer", "left out: service bare/gw"])
    check_objects()
    assert keys() == {key: value for key, (value, _) in source.keys.items()}
    assert get("kv/b")[0]["Flags"] == 2**64 - 1
    assert call("GET", "kv/a", token="")[0] == 200 and call("GET", "kv/b", token="")[0] == 403
    assert get("acl/binding-rule/" + uuid(6))["BindName"] == "${value.job}"
    token = get("acl/token/" + uuid(7))
    assert token["AuthMethod"] == "nomad" and token["ExpirationTime"].startswith("2099-01-01T00:00:00"), token
    assert get("catalog/node/imported") is None and not get("catalog/node/bare")["Services"]
    migrate_without_writes(0, source.url)


def legacy_rules_become_prefix_rules():
    cases = ['# key\nkey$ "key" { policy = "read" } /* node */ operator = "read"\n'
             '"node$" "a\\"}" { policy = "read" }',
             '{"operator": "read", "key$": {"service": {"policy": "read"}}, '
             '"service$": {"": {"policy": "read"}}}']
    source.tokens += [{"AccessorID": uuid(20 + i), "SecretID": f"legacy-{i}", "Rules": rules.replace("$", "")}
                      for i, rules in enumerate(cases)]
    migrate(0, source.url)
    for i, rules in enumerate(cases):
        assert get("acl/policy/" + uuid(20 + i))["Rules"] == rules.replace("$", "_prefix")


def legacy_management_token_ignores_its_rules():
    source.tokens.append({"AccessorID": uuid(22), "SecretID": "legacy-2", "Policies": [{"ID": MANAGEMENT}],
                          "Rules": 'key "" { policy = "deny" }'})
    migrate(0, source.url)
    assert call("GET", "kv/b", token="legacy-2")[0] == 200


def templated_policy_in_the_spelling_of_a_snapshot_is_verified():
    template = {"TemplateName": "builtin/service", "TemplateVariables": {"Name": "web"}}
    source.tokens.append({"AccessorID": uuid(40), "SecretID": uuid(41), "TemplatedPolicies": [template]})
    migrate(0, source.url)
    assert get(f"acl/token/{uuid(40)}")["TemplatedPolicies"][0]["TemplateVariables"] == {"name": "web"}
    migrate_without_writes(0, source.url)


def case_of_accessors_and_node_names_is_ignored():
    source.tokens.append({"AccessorID": uuid(23).upper(), "SecretID": uuid(24).upper()})
    source.checks.append({"Node": "BARE", "CheckID": "loud", "Name": "loud", "Status": "critical"})
    migrate(0, source.url)
    assert call("GET", "acl/token/self", token=uuid(24).upper())[1]["AccessorID"] == uuid(23)
    assert [each["CheckID"] for each in get("health/node/bare")] == ["loud"]
    migrate_without_writes(0, source.url)


def revoked_token_is_reported():
    source.tokens.pop()
    migrate_without_writes(0, source.url, says=[f"note: token {uuid(23)}: exists only in the target"])


def secret_of_the_source_token_is_compared():
    token = {"AccessorID": uuid(25), "Policies": [{"ID": MANAGEMENT}]}
    assert call("PUT", "acl/token", token)[0] == 200
    source.tokens.append(dict(token, SecretID=uuid(26)))
    migrate_without_writes(3, source.url, token=uuid(26), says=["differs in SecretID"])
    source.tokens.pop()


def other_namespaces_and_partitions_are_listed():
    default = {"Name": "default", "ACLs": {"PolicyDefaults": []}}
    lists = {"/v1/namespaces": [{"Name": "admin"}, default, {"Name": "hr"}],
             "/v1/partitions": [{"Name": "default"}, {"Name": "eu"}], "/v1/config/http-route": [{}, {}]}
    source.before = lambda _, path: path in lists and (200, {}, json.dumps(lists[path]).encode())
    source.scopes = {"a": {"Namespace": "default", "Partition": "default"}, "far": {"Partition": "eu"}}
    source.change({"far": b"1"})
    output = migrate_without_writes(0, source.url, says=[
        "left out: namespace admin:", "left out: namespace hr:", "left out: partition eu:",
        "left out: config entry: 2 in", "left out: key in partition eu: 1 in"])
    assert "default" not in output and "left out: field" not in output, output
    default["ACLs"]["PolicyDefaults"].append({"ID": uuid(2)})
    migrate_without_writes(3, source.url, says=["failed: namespace default: its default policies"])
    source.change({"far": None})


def failed_listing_of_what_is_left_out_is_reported():
    errors = {"/v1/connect/intentions": b"Connect must be enabled in order to use this endpoint",
              "/v1/config/mesh": b"invalid config entry kind: mesh"}
    source.before = lambda _, path: path in errors and (500, {}, errors[path])
    migrate(0, source.url)
    errors["/v1/namespaces"] = b"internal error"
    migrate(3, source.url, says=["failed: namespace: cannot list what is left out", "internal error"])
    source.before = lambda _, path: path == "/v1/partitions" and (200, {}, b"{}")
    migrate(3, source.url, says=["failed: partition: cannot list what is left out", "is not a list"])
    source.before = None


def rate_limits_and_elections_are_waited_for():
    def fail_first(failures):
        def before(method, path):
            waiting = failures.get(f"{method} {path.split('?')[0]}")
            return waiting and waiting.pop()
        return before

    limited = (429, {}, b"rate limit exceeded, try again later")
    leaderless = (500, {}, b"rpc error making call: No cluster leader")
    reads = {"GET /v1/kv/": [limited, leaderless, (502, {}, b"")], "GET /v1/status/node": [limited],
             "GET /v1/acl/tokens": [leaderless] * 5, "GET /v1/session/list": [leaderless]}
    writes = {"PUT /v1/acl/policy": [limited, (500, {"X-Raftkv-Outcome": "not-done"}, b"No cluster leader")],
              "PUT /v1/txn": [limited], "GET /v1/acl/token/self": [limited]}
    source.before, target.before = fail_first(reads), fail_first(writes)
    source.change({"patient": b"1"})
    source.policies.append({"ID": uuid(71), "Name": "patient", "Rules": ""})
    migrate(0, source.url)
    assert not any(reads.values()) and not any(writes.values()), (reads, writes)
    assert keys()["patient"] == b"1" and get("acl/policy/" + uuid(71))
    source.before = target.before = None


def rights_are_never_widened():
    wider = ['acl = "write"', 'operator = "read" key_prefix "" { policy = "write" }',
             '{"key": {"a": {"policy": "read"}}, "acl": "write"}']
    tokens = [{"AccessorID": uuid(60 + i), "SecretID": f"wider-{i}", "Rules": rules}
              for i, rules in enumerate(wider)]
    tokens.append({"AccessorID": uuid(63), "SecretID": "wider-3", "Policies": [{"ID": uuid(64)}]})
    source.tokens += tokens
    source.policies.append({"ID": uuid(64), "Name": "scoped", "Datacenters": ["old"],
                            "Rules": 'key "a" { policy = "deny" }'})
    source.nodes[0]["Datacenter"] = "old"
    migrate_without_writes(3, source.url, says=["Consul ignores some", "(scoped): its Datacenters lack"])
    source.nodes[0]["Datacenter"] = "dc1"
    del source.tokens[-len(tokens):], source.policies[-1]


def lost_writes_fail_the_verification():
    source.change({"lost": b"1"})
    source.policies.append({"ID": uuid(30), "Name": "lost", "Rules": ""})
    target.before = lambda method, _: method == "PUT" and (200, {}, b"{}")
    migrate(3, source.url, says=["failed: key lost", f"failed: policy {uuid(30)}"])
    target.before = None


def concurrent_write_is_not_overwritten():
    def write_first(_, path):
        if path == "/v1/txn":
            target.before = None
            call("PUT", "kv/raced", b"theirs")

    source.change({"raced": b"ours"})
    target.before = write_first
    migrate(3, source.url, says=["conflict: key raced"])
    assert keys()["raced"] == b"theirs" and keys()["lost"] == b"1"
    source.change({"raced": None})


def failures_are_listed():
    source.change({"bad\x1bname": b"", "huge": b"x" * (3 << 20), "lossy\ufffd": b"", "fine": b"1"})
    call("PUT", "acl/policy", {"Name": "taken"})
    source.policies += [{"ID": uuid(40), "Name": "invalid", "Rules": "nonsense"},
                        {"ID": uuid(41), "Name": "taken"}]
    source.tokens += [{"AccessorID": uuid(42), "SecretID": "<hidden>"},
                      {"AccessorID": uuid(43), "SecretID": uuid(44),
                       "Policies": [{"ID": uuid(5)}, {"ID": uuid(40)}]}]
    migrate(3, source.url, says=[
        "control character", "key huge: the value is larger", "not UTF-8", "hides its secret",
        "(invalid): the target rejected it", "(taken): the target uses this name",
        f"failed: token {uuid(43)}: it depends on", "incomplete"])
    assert keys()["fine"] == b"1" and call("GET", "acl/token/self", token=uuid(44))[0] == 403


def tls_settings_stay_apart():
    for arguments in (["init"], ["cert", "consul=127.0.0.1"], ["cert", "--client", "client"]):
        subprocess.run([RAFTKV, "tls", *arguments, "--dir", WORK], check=True, stdout=subprocess.DEVNULL)
    secured = Consul(WORK)
    secured.change({"secured": b"1"})
    files = {"ca": WORK + "/ca.pem", "cert": WORK + "/client.pem", "key": WORK + "/client-key.pem"}
    migrate(1, secured.url, *(f"--{flag}={path}" for flag, path in files.items()), says=["--from-ca"])
    migrate(0, secured.url, *(f"--from-{flag}={path}" for flag, path in files.items()))
    assert keys()["secured"] == b"1"


def source_gets_only_reads_and_tokens_stay_apart():
    assert {method for method, _, _ in source.requests} == {"GET"}
    assert TARGET_TOKEN not in {token for _, _, token in source.requests}
    assert {path for _, path, token in target.requests if token == SOURCE_TOKEN} == {"/v1/acl/token/self"}


# -- a target that is less strict than the source --

def open_target_is_refused():
    source.change({"secret": b"1"})
    refuse(source.url, says="the source's default ACL policy is deny, but the target's member n1 allows")
    refuse(source.url, "--dry-run", says="acl-default-policy = deny")
    refuse(SNAPSHOT, says="does not record their default policy")


def unknown_default_policy_counts_as_deny():
    client_agent = {"Config": {"Server": False}, "DebugConfig": {"ACLDefaultPolicy": "allow"}}
    for source.agent in (None, {}, client_agent):
        refuse(source.url, says="does not reveal")
    source.agent = {"DebugConfig": {"ACLResolverSettings": {"ACLDefaultPolicy": "allow"}}}
    source.before = lambda _, path: "?expanded" in path and (200, {}, b'{"AgentACLDefaultPolicy": "deny"}')
    refuse(source.url, says="default ACL policy is deny")
    source.before = None


def data_waits_for_the_denials_of_the_anonymous_token():
    policy = {"ID": uuid(1), "Name": "closed", "Rules": 'key "secret" { policy = "deny" } nonsense'}
    source.policies.append(policy)
    next(each for each in source.tokens if each["AccessorID"] == ANONYMOUS)["Policies"] = [{"ID": uuid(1)}]
    migrate(1, source.url, says=["the anonymous token cannot be copied"])
    assert keys() == {} and get("catalog/node/db-1") is None and get("query") == []
    policy["Rules"] = 'key "secret" { policy = "deny" }'
    migrate(0, source.url)
    assert keys() == {"secret": b"1"} and call("GET", "kv/secret", token="")[0] == 403


def key_list_policy_is_refused():
    responses = {f"/v1/acl/token/{ANONYMOUS}?expanded": (200, {}, b'{"AgentACLDefaultPolicy": "allow"}'),
                 "/v1/agent/self": (403, {}, b"blocked by a proxy")}
    source.before = lambda _, path: responses.get(path)
    refuse(source.url, says="cannot tell whether the source has enable_key_list_policy")
    source.before = None
    source.agent["DebugConfig"]["ACLEnableKeyListPolicy"] = True
    refuse(source.url, says="the source has enable_key_list_policy")
    migrate(0, source.url, "--allow-weaker-acls", says=["note: ACLs: the source has enable_key_list_policy"])


def flag_accepts_an_open_target():
    migrate(3, SNAPSHOT, "--allow-weaker-acls", says=["note: ACLs: the snapshot has ACLs"])
    assert "app/config" in keys()


def every_member_must_be_strict():
    members = get("cluster/members")
    other, status = Proxy(ADDRESS), get("status/node")
    strict = Proxy(ADDRESS)
    strict.before = lambda *_: (200, {}, json.dumps(dict(status, node="n2")).encode())
    members.append({"name": "n2", "client_address": strict.url[len("http://"):]})
    faults = (({"acl": {"enabled": False}}, "member n3 does not enforce ACLs"),
              ({"acl": {"enabled": True, "default_policy": "allow"}}, "member n3 allows by default"),
              ({"cluster_id": "another"}, "member n3 are unknown"), ({"node": "n2"}, "member n3 are unknown"))
    for place, (change, text) in enumerate(faults):
        listed = members.copy()
        listed.insert(place, {"name": "n3", "client_address": other.url[len("http://"):]})
        target.before = lambda _, path: "cluster/members" in path and (200, {}, json.dumps(listed).encode())
        other.before = lambda *_: (200, {}, json.dumps({**status, "node": "n3", **change}).encode())
        refuse(SNAPSHOT, says=text)
    other.before = lambda *_: (503, {}, b"")
    refuse(SNAPSHOT, says="member n3 are unknown")
    other.before = lambda *_: (200, {}, json.dumps(dict(status, node="n3")).encode())
    migrate(0, SNAPSHOT, "--dry-run")
    assert not any(token for _, _, token in other.requests)
    target.before = None


def unreadable_settings_of_the_target_are_refused():
    for part in ("cluster/members", ANONYMOUS):
        target.before = lambda _, path: part in path and (403, {}, b"Permission denied")
        refuse(SNAPSHOT, says="403 Permission denied")
    target.before = None


def permissions_of_the_anonymous_token_are_refused():
    policy = call("PUT", "acl/policy", {"Name": "all", "Rules": 'key_prefix "" { policy = "read" }'})[1]
    assert call("PUT", "acl/token/" + ANONYMOUS, {"Policies": [policy]})[0] == 200
    refuse(SNAPSHOT, says="anonymous token has permissions that differ")
    refuse(snapshot((POLICY, {"ID": MANAGEMENT})), "--overwrite", says="anonymous token has perm")
    migrate(0, SNAPSHOT, "--overwrite", "--dry-run")
    assert call("DELETE", "acl/policy/" + policy["ID"])[0] == 200


# -- following --

def follow(*flags):
    with open(WORK + "/follow.log", "w") as file:
        children.append(subprocess.Popen([RAFTKV, "migrate", "consul", "--from", source.url, "--follow",
                                          *flags],
                                         env=environment(""), stdout=file, stderr=subprocess.STDOUT))
    wait_for("the first pass", lambda: "following the source" in log())


def log():
    with open(WORK + "/follow.log", encoding="utf-8") as file:
        return file.read()


def change_and_wait(changes):
    source.change(changes)
    wait_for("the next pass", lambda: f"at index {source.index}:" in log())


def stop(status):
    children[-1].send_signal(signal.SIGTERM)
    assert children[-1].wait(30 * DEADLINE_FACTOR) == status, log()


def changes_and_deletions_are_followed():
    call("PUT", "kv/own", b"own")
    source.change({key: b"1" for key in "abcdef"})
    follow("--overwrite")
    change_and_wait({"a": b"2", "b": None, "g": b"1"})
    assert keys() == {"a": b"2", "c": b"1", "d": b"1", "e": b"1", "f": b"1", "g": b"1", "own": b"own"}


def writes_of_others_are_kept():
    for key in "cdh":
        call("PUT", "kv/" + key, b"theirs")
    call("DELETE", "kv/e")
    call("PUT", "kv/f?acquire=" + call("PUT", "session/create", {})[1]["ID"], b"1")
    change_and_wait({"c": b"2", "d": None, "e": b"2", "f": None, "h": b"2"})
    assert [keys().get(key) for key in "cdefh"] == [b"theirs", b"theirs", None, b"1", b"theirs"]
    assert all(f"conflict: key {key}:" in log() for key in "cdefh"), log()


def failed_reads_delete_nothing():
    before = keys()
    for source.fault, text in (("filtered", "ACLs hide part"), ("cut off", "is incomplete; retrying"),
                               ("not found", ": 404"), ("down", "rpc error")):
        source.change({})
        wait_for(text, lambda: text in log())
        assert keys() == before
    source.fault = None
    change_and_wait({"a": b"3"})
    assert keys() == dict(before, a=b"3")


def outage_of_the_target_is_survived():
    def fail_after_a_write(method, _):
        if method == "PUT":
            target.before = lambda *_: (500, {}, b"storage failed")

    target.before = fail_after_a_write
    source.change({"a": b"4"})
    wait_for("a retry", lambda: "storage failed; retrying" in log())
    source.change({"a": b"5"})
    target.before = None
    wait_for("the new value", lambda: keys()["a"] == b"5")


def signal_starts_a_final_pass():
    source.queries.append({"ID": uuid(50), "Name": "late", "Service": {"Service": "db"}})
    source.change({"last": b"1", "g": None}, step=0)  # wakes no blocking query
    stop(3)
    assert keys()["last"] == b"1" and "g" not in keys() and keys()["c"] == b"theirs"
    assert get("query")[0]["ID"] == uuid(50)


def clean_cut_over_succeeds():
    follow("--overwrite")
    change_and_wait(dict.fromkeys(source.keys))
    stop(0)
    assert sorted(keys()) == ["d", "f", "own"]


def failed_final_pass_is_an_error():
    source.change({"a": b"1"})
    follow()
    source.fault = "down"
    stop(1)
    source.fault = None
    assert "the final pass failed" in log()


def replaced_source_deletes_nothing():
    follow()
    source.change({"a": None}, step=-50)
    assert children[-1].wait(30 * DEADLINE_FACTOR) == 1 and "index went back" in log() and "a" in keys()
    assert {method for method, _, _ in source.requests} == {"GET"}


def client_agent_cannot_hide_the_acls_of_its_servers():
    agent, source.agent = source.agent, {"Config": {"Server": False}}
    source.before = lambda _, path: path == "/v1/agent/members" and (200, {}, json.dumps(members).encode())
    for status, modes in (1, "100"), (1, "020"), (1, ["0", None]), (1, ""), (0, "00"):
        members = [{"Tags": {"role": "node"}}] + [{"Tags": {"role": "consul", "acls": it}} for it in modes]
        output = migrate_without_writes(status, source.url)
        assert ("name a Consul server" in output) == (status == 1), output
    source.agent, source.before = agent, None


def acls_need_a_target_with_acls():
    source.load(os.path.join(DATA, "api.json"))
    refuse(source.url, says="member n1 does not enforce ACLs")
    source.agent = {"DebugConfig": {"ACLDefaultPolicy": "allow"}}
    refuse(source.url, says="the source has ACLs, but")
    key = (KEY, {"Key": "plain", "Value": "1"})
    for records in ([key, (LEGACY_TOKEN, {})], [(POLICY, {"ID": MANAGEMENT}), key],
                    [key, (TOKEN, {"SecretID": "s", "Namespace": "hr"}), (REGISTRATION, {"Node": "n"})]):
        refuse(snapshot(*records), says="does not enforce ACLs")
    migrate(0, snapshot(key))
    migrate(3, SNAPSHOT, "--allow-weaker-acls", says=["ACLs are disabled in the target"])


GROUPS = {
    "snapshot": [damaged_snapshot_changes_nothing, dry_run_writes_nothing, every_member_must_be_strict,
                 unreadable_settings_of_the_target_are_refused,
                 permissions_of_the_anonymous_token_are_refused, interrupted_migration_continues,
                 second_run_writes_nothing, schema_violation_names_key_position_and_rule,
                 differences_need_overwrite, other_secret_is_a_difference,
                 other_namespaces_and_partitions_of_a_snapshot_are_listed, fields_are_copied_or_listed,
                 rules_and_templates_of_current_consul_are_copied, asterisk_in_a_rule_is_pointed_out,
                 nested_fields_are_copied_or_listed, rights_for_another_datacenter_do_not_take_effect,
                 binding_rules_wait_for_their_policies_and_roles, bad_command_lines_are_rejected],
    "live": [same_cluster_is_refused, partial_view_is_refused, everything_is_copied,
             legacy_rules_become_prefix_rules, legacy_management_token_ignores_its_rules,
             templated_policy_in_the_spelling_of_a_snapshot_is_verified,
             case_of_accessors_and_node_names_is_ignored, revoked_token_is_reported,
             secret_of_the_source_token_is_compared, other_namespaces_and_partitions_are_listed,
             failed_listing_of_what_is_left_out_is_reported, rate_limits_and_elections_are_waited_for,
             rights_are_never_widened,
             lost_writes_fail_the_verification, concurrent_write_is_not_overwritten, failures_are_listed,
             tls_settings_stay_apart, source_gets_only_reads_and_tokens_stay_apart],
    "open": [open_target_is_refused, unknown_default_policy_counts_as_deny,
             data_waits_for_the_denials_of_the_anonymous_token, key_list_policy_is_refused,
             flag_accepts_an_open_target],
    "follow": [changes_and_deletions_are_followed, writes_of_others_are_kept, failed_reads_delete_nothing,
               outage_of_the_target_is_survived, signal_starts_a_final_pass, clean_cut_over_succeeds,
               failed_final_pass_is_an_error, replaced_source_deletes_nothing,
               client_agent_cannot_hide_the_acls_of_its_servers, acls_need_a_target_with_acls],
}

if GROUP != "follow":
    source.load(os.path.join(DATA, "api.json"))
    assert call("PUT", "acl/bootstrap?insecure-peers", {"BootstrapSecret": TARGET_TOKEN}, token="")[0] == 200
try:
    for case in GROUPS[GROUP]:
        print(" ", case.__name__, flush=True)
        case()
finally:
    for child in children:
        child.kill()
        child.wait()
