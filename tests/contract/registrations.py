"""Valid and invalid service registrations through the agent API."""
import json
import socket

import wire
from calls import add, done, filtered, fresh_case, ids, put, read, register
from harness.cases import check, same
from harness.waiting import wait_for

FOO = {"ID": "foo", "Service": "foo", "Tags": [], "Meta": {}, "Port": 0, "Address": "",
       "Weights": {"Passing": 1, "Warning": 1}, "EnableTagOverride": False, "Datacenter": "dc1"}
UNKNOWN = 'Unknown service ID "x". Ensure that the service ID is passed, not the service name.'


def shown(site, instance="foo"):
    return read(site, "agent/services")[instance]


@fresh_case(69, "an instance has exactly these members")
def members(site):
    add(site)
    expected = json.dumps({"foo": FOO}, separators=(",", ":"))
    site.ask("GET", "agent/services").is_as(200, wire.JSON, expected.encode())


@fresh_case(71, "an instance's address makes no node")
def address(site):
    add(site, address="10.10.10.1")
    same(shown(site)["Address"], "10.10.10.1", "Address")
    done(site, "agent/service/deregister/foo")
    same([node["Node"] for node in read(site, "catalog/nodes")], sorted(site.nodes), "nodes")


@fresh_case(72, "tagged addresses are as given")
def tagged(site):
    add(site, tagged_addresses={"lan": {"address": "10.10.10.1", "port": 80},
                                "wan": {"address": "192.0.2.1", "port": 81}})
    same(shown(site)["TaggedAddresses"],
         {"lan": {"Address": "10.10.10.1", "Port": 80}, "wan": {"Address": "192.0.2.1", "Port": 81}}, "both")


@fresh_case(73, "enabletagoverride in lower case")
def override(site):
    add(site, enabletagoverride=True)
    same(shown(site)["EnableTagOverride"], True, "EnableTagOverride")


def refused(number, what, status, *rows):
    @fresh_case(number, f"a registration is refused: {what}")
    def run(site):
        for given, text in rows:
            register(site, **given).is_text(status, text)
        same(read(site, "agent/services"), {}, "services")


refused(75, "name, address, status", 400,
        ({"name": None}, "Missing service name"), ({"address": "0.0.0.0"}, "Invalid service address"),
        ({"check": {"ttl": "1s", "status": "x"}}, "Status for checks must 'passing', 'warning', 'critical'"))
refused(76, "weights, metadata", 400,
        ({"weights": {"passing": 0}}, "Invalid Weights: Passing must be greater than 0"),
        ({"meta": {"a.b": "v"}},
         "Invalid Service Meta: Couldn't load metadata pair ('a.b', 'v'): Key contains invalid characters"))
refused(77, "no interval", 400,
        ({"check": {"http": "http://127.0.0.1/"}},
         "Invalid check: Interval must be > 0 for Script, HTTP, H2PING, TCP, UDP or OSService checks"))
refused(128, "a name as lan_ipv4", 500,
        ({"TaggedAddresses": {"lan_ipv4": {"Address": "name"}}},
         'Service tagged address "lan_ipv4" must be a valid ipv4 address'))
refused(129, "a warning after critical", 400,
        ({"check": {"ttl": "1s", "FailuresBeforeWarning": 3, "FailuresBeforeCritical": 2}},
         "Invalid check: FailuresBeforeWarning can't be higher than FailuresBeforeCritical"))
refused("75a", "a name of 5,000 characters, 10,000 tags, ports out of range, a NUL in a tag", 400,
        ({"name": "n" * 5000}, "Request decode failed: Name is too long"),
        ({"id": "i" * 5000}, "Request decode failed: ID must be a string within the length limit"),
        ({"tags": [f"t{i}" for i in range(10000)]}, "Request decode failed: Tags is too long"),
        ({"tags": [""] * 10000}, "Request decode failed: Tags is too long"),
        ({"tags": ["a\0"]}, "Request decode failed: Tags must contain only strings"),
        ({"port": 65536}, "Request decode failed: Port is out of range"),
        ({"port": -1}, "Request decode failed: Port must be a whole number that is not negative"))


@fresh_case("75b", "control characters in tags stay text")
def control(site):
    tag = 'a\r\n\nevent: "x"\x1b[2J\x01'
    add(site, tags=[tag])
    answer = site.ask("GET", f"health/service/foo?tag={wire.quote(tag)}")
    same(answer.json()[0]["Service"]["Tags"], [tag], "Tags")
    check(min(answer.body) >= 0x20, f"{answer}: not escaped")


@fresh_case("75c", "an ID with /, # and % is decoded once")
def odd_id(site):
    for instance in ("a/#%2F%", "a/#/%"):
        add(site, id=instance, check={"ttl": "10m"})
    done(site, "agent/check/pass/service:a/%23%252F%25")
    same(ids(read(site, "health/service/foo?passing")), ["a/#%2F%"], "passing")
    done(site, "agent/service/deregister/a%2F%23%252F%25")
    same(list(read(site, "agent/services")), ["a/#/%"], "services")


def send_and_leave(site, name, missing):
    body = json.dumps({"name": name, "check": {"ttl": "10m"}})
    head = f"PUT /v1/agent/service/register HTTP/1.1\r\nHost: h\r\nContent-Length: {len(body) + missing}"
    with socket.create_connection((site.host, site.port), timeout=20 * wire.SLOW) as connection:
        connection.sendall(f"{head}\r\n\r\n{body}".encode())


@fresh_case("75d", "a caller that is cut off has registered nothing, or all")
def cut_off(site):
    send_and_leave(site, "half", missing=1)
    send_and_leave(site, "whole", missing=0)
    same(list(wait_for("the instance", lambda: read(site, "agent/services"), 10)), ["whole"], "services")
    same(list(read(site, "agent/checks")), ["service:whole"], "checks")


@fresh_case(79, "checks stay until they are replaced")
def replaced(site):
    add(site, check={"ttl": "10m"})
    add(site)
    same(list(read(site, "agent/checks")), ["service:foo"], "checks")
    done(site, "agent/service/register?replace-existing-checks=true", {"name": "foo"})
    same(read(site, "agent/checks"), {}, "checks")


@fresh_case(80, "an unknown instance cannot be deregistered")
def unknown(site):
    put(site, "agent/service/deregister/x").is_text(404, UNKNOWN)


@fresh_case(81, "one instance, with its hash")
def one(site):
    add(site)
    answer = site.ask("GET", "agent/service/foo")
    same(answer.json(), {**FOO, "ContentHash": answer.header("X-Consul-Contenthash")}, "instance")
    site.ask("GET", "agent/service/none").is_text(404, "unknown service ID: none")


@fresh_case(83, "maintenance keeps its first reason")
def reason(site):
    add(site)
    for why in "ab":
        done(site, f"agent/service/maintenance/foo?enable=true&reason={why}")
    same(read(site, "agent/checks")["_service_maintenance:foo"]["Notes"], "a", "Notes")


@fresh_case(84, "maintenance of a node without a reason")
def no_reason(site):
    done(site, "agent/maintenance?enable=true")
    found = read(site, "agent/checks")["_node_maintenance"]
    same((found["Name"], found["Type"]), ("Node Maintenance Mode", "maintenance"), "check")
    same(found["Notes"], "Maintenance mode is enabled for this node, but no reason was provided. "
         "This is a default message.", "Notes")


@fresh_case(120, "a sidecar comes and goes with its instance")
def sidecar(site):
    add(site, tags=["t"], port=80, connect={"sidecar_service": {}})
    name = "foo-sidecar-proxy"
    same(shown(site, name),
         {**FOO, "Kind": "connect-proxy", "ID": name, "Service": name, "Tags": ["t"]}, name)
    done(site, "agent/service/deregister/foo")
    same((read(site, "agent/services"), read(site, "agent/checks")), ({}, {}), "what is left")


@fresh_case(121, "Patroni registers again in another role")
def patroni(site):
    for role, path in (("replica", "healthz"), ("master", "readyz")):
        add(site, id="batman/pg1", tags=[role], check={
            "http": f"http://{site.client}/{path}", "interval": "5s",
            "DeregisterCriticalServiceAfter": "150.0s"})
        same(shown(site, "batman/pg1")["Tags"], [role], "Tags")


@fresh_case(123, "Consul's fields without effect, and unknown fields without a value, are ignored")
def ignored(site):
    add(site, Script="", Connect={"Proxy": {"Command": ["x"]}})
    same(read(site, "agent/services"), {"foo": FOO}, "services")


@fresh_case(124, "null and {} are no checks")
def no_checks(site):
    add(site, Check=None, Checks=None)
    add(site, check={})
    same(read(site, "agent/checks"), {}, "checks")


@fresh_case(125, "Check is numbered before Checks")
def numbered(site):
    add(site, Checks=[{"ttl": "10m", "notes": "many"}], Check={"ttl": "10m", "notes": "one"})
    same({key: found["Notes"] for key, found in read(site, "agent/checks").items()},
         {"service:foo:1": "one", "service:foo:2": "many"}, "checks")


@fresh_case(127, "a check may pass from the start")
def passing(site):
    add(site, check={"ttl": "10m", "status": "passing"})
    same(ids(read(site, "health/service/foo?passing")), ["foo"], "passing")


@fresh_case(131, "the host's instances by a filter")
def by_filter(site):
    add(site, "a", tags=["foo"])
    add(site, "b")
    same(list(filtered(site, "agent/services", "foo in Tags")), ["a"], "services")


@fresh_case(132, "maintenance that is refused")
def bad_maintenance(site):
    for rest, status, text in (("?enable=true", 400, "Missing service ID"),
                               ("x", 400, "Missing value for enable"),
                               ("x?enable=x", 400, 'Invalid value for enable: "x"'),
                               ("x?enable=true", 404, UNKNOWN)):
        put(site, f"agent/service/maintenance/{rest}").is_text(status, text)
