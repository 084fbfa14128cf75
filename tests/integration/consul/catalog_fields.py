"""catalog_fields.py RAFTKV ADDRESS DIRECTORY: the cases of catalog_fields_reach_every_view.sh.

The fields are read from the table in the source, so a new row is tested automatically."""
import json
import pathlib
import re
import subprocess
import sys
import urllib.parse

from harness.client import request
from mock_consul import Consul, write_snapshot

RAFTKV, ADDRESS, WORK = sys.argv[1:]
TOP = pathlib.Path(__file__).resolve().parents[3]
TABLE = (TOP / "src/registry/fields.h").read_text().replace("\\\n", "")
LAST_TAGS = {"NODE": 5, "SERVICE": 13, "CHECK": 37}  # the highest tags that have a feature level


def sample(group, duration="{}s".format):
    """Gives each field of a list a value that is not its default, and that depends on its tag."""
    line, = re.findall(rf"#define REGISTRY_{group}_FIELDS\(X\)(.*)", TABLE)
    rows = re.findall(r'X\(\w+,\s+(\d+),\s+(\w+),[^,]+,\s+"(\w+)"', line)
    assert len(rows) == line.count("X("), f"cannot read every row of {group}"
    return {name: {"TEXT": f"text-{tag}", "OUTPUT": f"output-{tag}", "ADDRESS": f"127.0.0.{tag}",
                   "NUMBER": int(tag), "FLAG": True, "DURATION": duration(int(tag)), "STATUS": "warning",
                   "LIST": [f"b{tag}", "a"], "HEADER": {"A": ["1", "2"], "B": [tag]},
                   "META": {"a": "1", "b": tag}, "ADDRESSES": {"wan": f"127.0.1.{tag}"},
                   "PORTS": [{"Name": name, "Port": 3, "Default": name == "a"} for name in "ba"],
                   "ENDPOINTS": {"wan": {"Address": f"127.0.1.{tag}", "Port": 1}}}[kind]
            for tag, kind, name in rows}


NODE = dict(sample("NODE"), Node="host", ID="aaaaaaaa-0000-0000-0000-000000000001")
META = {"rack": "r1"}
SERVICE = dict(sample("SERVICE"), ID="web-1", Weights=sample("WEIGHTS"), Connect=sample("CONNECT"))
CHECK = dict(sample("CHECK"), Node="host", CheckID="check-1", ServiceID="web-1")
# The only target is the node itself. A Definition has its TTL in nanoseconds.
FIXED = dict(dict.fromkeys(["TCP", "UDP", "GRPC", "H2PING"], ADDRESS), HTTP=f"http://{ADDRESS}/healthz",
             TTL=3600 * 10**9)
DEFINITION = dict(sample("DEFINITION", "{}h0m0s".format), **FIXED)


def call(method, path, body=None, **query):
    status, content, _ = request(ADDRESS, method, f"/v1/{path}?{urllib.parse.urlencode(query)}", body)
    assert status == 200, (path, query, status, content)
    return json.loads(content)


def run(*arguments, text=""):
    result = subprocess.run([RAFTKV, "--addr", ADDRESS, *arguments], input=text,
                            capture_output=True, text=True)
    assert result.returncode == 0, result
    return result.stdout


def objects(value):
    if isinstance(value, dict):
        yield value
    if isinstance(value, (dict, list)):
        for child in value.values() if isinstance(value, dict) else value:
            yield from objects(child)


def missing(response, fields):
    """The names of the fields that the most similar object in the response lacks."""
    return min(([name for name in fields if each.get(name) != fields[name]]
                for each in objects([response, {}])), key=len)


def conditions(prefix, fields):
    for name, value in fields.items():
        if isinstance(value, dict):
            yield from conditions(f"{prefix}{name}.", value)
        elif isinstance(value, list) and isinstance(value[0], dict):
            yield from conditions(f"{prefix}{name}.", value[0])
        elif isinstance(value, list):
            yield f'"{value[0]}" in {prefix}{name}'
        else:
            yield f"{prefix}{name} == {json.dumps(value)}"


def expect(path, fields, selector=None, **query):
    """`selector` is the prefix of the fields in a filter, or None if they cannot be filtered."""
    absent = missing(call("GET", path, **query), fields)
    assert not absent, f"{path} lacks {absent}"
    if selector is not None:
        condition = " and ".join(conditions(selector, fields))
        assert not missing(call("GET", path, **query, filter=condition), fields), (path, condition)
        assert missing(call("GET", path, **query, filter=f"not ({condition})"), fields), (path, condition)


def expect_service(service):
    named = dict(service, Service="web")
    expect("catalog/node/host", named, "")
    expect("catalog/node-services/host", named, "")
    expect("health/service/web", named, "Service.")
    expect("agent/services", named, "", node="host")
    expect("agent/service/web-1", named, node="host")
    expect("catalog/service/web", {"Service" + k: v for k, v in dict(service, Name="web").items()}, "")


def expect_everything(service):
    expect_service(service)
    for path, selector in ("catalog/nodes", ""), ("catalog/node/host", None), ("health/service/web", "Node."):
        expect(path, dict(NODE, Meta=META), selector)
    expect("catalog/service/web", dict(NODE, NodeMeta=META), "")
    expect("agent/checks", CHECK, "", node="host")
    for path in "health/node/host", "health/checks/web", "health/state/any", "health/service/web":
        expect(path, CHECK, "Checks." if "service" in path else "")
        expect(path, DEFINITION)


def registration_stores_every_field():
    call("PUT", "catalog/register", dict(NODE, NodeMeta=META, Service=dict(SERVICE, Service="web"),
                                         Check=dict(CHECK, Definition=DEFINITION)))
    expect_everything(SERVICE)


def default_of_the_named_ports_becomes_the_port():
    call("PUT", "catalog/register", NODE)
    for port in 80, 256, 65535:
        ports = [{"Name": "admin", "Port": 9, "Default": False}, {"Name": "a", "Port": port, "Default": True}]
        service = {"ID": "web-1", "Service": "web", "Ports": ports}
        call("PUT", "txn", [{"Service": {"Verb": "set", "Node": "host", "Service": service}}])
        expect_service({"Port": port, "Ports": ports})


def migrate(origin):
    output = run("migrate", "consul", "--from", origin)
    assert "left out" not in output, output
    expect_everything({name: value for name, value in SERVICE.items() if name != "Kind"})


MIGRATED = dict(SERVICE, Service="web", Kind="")  # a service with a Kind is a proxy, which is left out


def migration_from_a_server_copies_every_field():
    source = Consul()
    source.nodes, source.checks = [dict(NODE, Meta=META)], [dict(CHECK, Definition=DEFINITION)]
    source.services = [{"Node": NODE, "Service": MIGRATED}]
    migrate(source.url)


def migration_from_a_snapshot_copies_every_field():
    definition = dict(sample("DEFINITION", lambda hours: hours * 3600 * 10**9), **FIXED)
    parts = {}, {"Service": MIGRATED}, {"Check": dict(CHECK, Definition=definition)}
    write_snapshot(WORK + "/fields.snap", [(0, dict(NODE, NodeMeta=META, **part)) for part in parts])
    migrate(WORK + "/fields.snap")


def definition_file_sets_every_field():
    command = "service", "register", "--node", "host", "--file", "-"
    service = dict(SERVICE, Address="localhost")  # an IP address would be added to the TaggedAddresses
    run(*command, text=json.dumps({"service": dict(service, Name="web")}))
    expect_service(service)
    probe = {**sample("CHECK"), **sample("DEFINITION")}
    for unsupported in "Output", "UDP", "H2PING", "H2PingUseTLS", "OSService":
        del probe[unsupported]
    # These kinds of check exclude a probe and each other.
    others = [{"Name": names[0], **{name: probe.pop(name) for name in names}}
              for names in (["TTL"], ["AliasNode", "AliasService"])]
    requests = json.loads(run(*command, "--dry-run", "--json", text=json.dumps({"checks": [probe, *others]})))
    probe["Args"] = probe.pop("ScriptArgs")
    for check in probe, *others:
        assert not missing(requests, check), (check, requests)


def every_field_is_documented():
    words = set(re.findall(r"\w+", (TOP / "openapi.yaml").read_text()))
    absent = {*NODE, *SERVICE, *SERVICE["Weights"], *SERVICE["Connect"], *CHECK, *DEFINITION} - words
    assert not absent, f"openapi.yaml lacks {absent}"


def every_tag_has_a_feature_level():
    for kind, last in LAST_TAGS.items():
        tags = sorted(map(int, re.findall(rf"X\({kind}_\w+,\s+(\d+)", TABLE)))
        assert tags == list(range(1, last + 1)), f"a new {kind} tag needs a feature level"


for case in (registration_stores_every_field, migration_from_a_server_copies_every_field,
             migration_from_a_snapshot_copies_every_field, definition_file_sets_every_field,
             default_of_the_named_ports_becomes_the_port,
             every_tag_has_a_feature_level, every_field_is_documented):
    print(" ", case.__name__, flush=True)
    call("PUT", "catalog/deregister", {"Node": "host"})
    case()
