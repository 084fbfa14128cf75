"""Cases 54 to 61 and 119: catalog, services and checks."""
import time

import wire
from calls import add_node, done, fresh_case, ids, read
from harness.cases import check, same
from harness.waiting import wait_for
from registry import case


@case(54, "a fresh cluster's catalog has its own entries only")
def fresh(site):
    services = site.ask("GET", "catalog/services")
    check(services.index >= 1, "index")
    services.is_as(200, wire.JSON, b'{"consul":[]}')
    site.ask("GET", "agent/services").is_as(200, wire.JSON, b"{}")
    site.ask("GET", "agent/checks").is_as(200, wire.JSON, b"{}")
    state = site.ask("GET", "health/state/any")
    check(state.index >= 1, "index")
    same([(shown["ServiceID"], shown["CheckID"]) for shown in state.json()],
         [("", "serfHealth")] * len(site.nodes), "checks")


@case(55, "instances, passing and by tag, as their TTL checks pass and lapse")
def instances(site):
    try:
        done(site, "agent/service/register",
             {"name": "foo", "id": "foo:1", "check": {"ttl": "10m"}, "tags": ["t1"]})
        done(site, "agent/service/register", {"name": "foo", "id": "foo:2", "check": {"ttl": "100ms"}})
        same(ids(read(site, "health/service/foo")), ["foo:1", "foo:2"], "instances")
        site.ask("GET", "health/service/foo?passing=1").is_as(200, wire.JSON, b"[]")
        passed = time.monotonic()
        for instance in ("foo:1", "foo:2"):
            done(site, f"agent/check/pass/service:{instance}")
        both = ids(read(site, "health/service/foo?passing=1"))
        check(both == ["foo:1", "foo:2"] or time.monotonic() - passed > 0.1, f"passing: {both}")
        wait_for("foo:2 to lapse", lambda: ids(read(site, "health/service/foo?passing=1")) == ["foo:1"], 5)
        same(ids(read(site, "health/service/foo?tag=t1")), ["foo:1"], "by tag")
    finally:  # the other cases begin with none
        for instance in ("foo:1", "foo:2"):
            done(site, f"agent/service/deregister/{instance}")
    site.ask("GET", "health/service/foo").is_as(200, wire.JSON, b"[]")


@case(56, "a check's status and output as they are reported")
def statuses(site):
    done(site, "agent/check/register", {"name": "c56", "ttl": "60s"})
    for path, body, status, output in (("pass/c56?note=all+ok", None, "passing", "all ok"),
                                       ("warn/c56", None, "warning", ""), ("fail/c56", None, "critical", ""),
                                       ("update/c56", {"Status": "critical", "Output": "x"}, "critical", "x")):
        done(site, f"agent/check/{path}", body)
        shown = site.ask("GET", "agent/checks").json()["c56"]
        same((shown["Status"], shown["Output"]), (status, output), path)
    done(site, "agent/check/deregister/c56")


@case(57, "a check of a service that is not there is refused")
def orphan(site):
    site.ask("PUT", "agent/check/register", {"name": "c57", "ttl": "60s", "serviceid": "absent"}).is_text(
        404, 'ServiceID "absent" does not exist')
    site.ask("GET", "agent/checks").is_as(200, wire.JSON, b"{}")


@case(58, "maintenance of a node and of a service")
def maintenance(site):
    done(site, "agent/maintenance?enable=true&reason=test")
    shown = site.ask("GET", "agent/checks").json()["_node_maintenance"]
    same((shown["Status"], shown["Notes"]), ("critical", "test"), "check")
    done(site, "agent/maintenance?enable=false")
    site.ask("GET", "agent/checks").is_as(200, wire.JSON, b"{}")
    done(site, "agent/service/register", {"name": "foo"})
    done(site, "agent/service/maintenance/foo?enable=true&reason=test")
    same(site.ask("GET", "agent/checks").json()["_service_maintenance:foo"]["Notes"], "test", "Notes")
    done(site, "agent/service/deregister/foo")
    site.ask("GET", "agent/checks").is_as(200, wire.JSON, b"{}")
    site.ask("PUT", "agent/maintenance").is_text(400, "Missing value for enable")


@case(59, "ids of services with characters of their own")
def odd_ids(site):
    for name, path in (("app#127.0.0.1#3000", "app%23127.0.0.1%233000"), ("batman/pg1", "batman/pg1"),
                       ("batman/pg1", "batman%2Fpg1")):
        done(site, "agent/service/register", {"name": "c59", "id": name})
        same(list(site.ask("GET", "agent/services").json()), [name], "services")
        done(site, f"agent/service/deregister/{path}")
        site.ask("GET", "agent/services").is_as(200, wire.JSON, b"{}")


def put_catalog(site, path, **body):
    site.ask("PUT", f"catalog/{path}", body).is_true()


@case(60, "nodes and services in the catalog")
def catalog(site):
    put_catalog(site, "register", Node="c1", Address="10.0.0.1", Service={"Service": "s1"},
                Check={"Name": "c1", "ServiceID": "s1"})
    put_catalog(site, "register", Node="c1", Address="10.0.0.1", Service={"Service": "s2"})
    put_catalog(site, "register", Node="c2", Address="10.0.0.2", Service={"Service": "s1", "Tags": ["master"]})
    same(site.ask("GET", "catalog/services").json(), {"s1": ["master"], "s2": [], "consul": []}, "services")
    same([found["Node"] for found in site.ask("GET", "catalog/service/s1?tag=master").json()], ["c2"], "by tag")
    same(sorted(site.ask("GET", "catalog/node/c1").json()["Services"]), ["s1", "s2"], "services of a node")
    site.ask("GET", "catalog/node/c3").is_as(200, wire.JSON, b"null")
    put_catalog(site, "deregister", Node="c2", ServiceID="s1")
    same([node["Node"] for node in site.ask("GET", "catalog/nodes").json()], sorted(["c1", "c2"] + site.nodes), "nodes")
    for node in ("c1", "c2"):
        put_catalog(site, "deregister", Node=node)


@case("60a", "every node is in the catalog, with the service consul and its serfHealth")
def own_entries(site):
    nodes = site.ask("GET", "catalog/nodes")
    check(nodes.index >= 1, "index")
    same([node["Node"] for node in nodes.json()], sorted(site.nodes), "nodes in order")
    for node in nodes.json():
        check(node["Address"] and node["Datacenter"] == "dc1" and node["CreateIndex"] >= 1, str(node))
    found = site.ask("GET", "catalog/service/consul").json()
    same([(one["Node"], one["ServiceID"], one["ServiceTags"]) for one in found],
         [(name, "consul", []) for name in sorted(site.nodes)], "instances of consul")
    site.ask("GET", "catalog/service/none").is_as(200, wire.JSON, b"[]")
    same(list(site.ask("GET", f"catalog/node/{site.name}").json()["Services"]), ["consul"], "services of a node")
    site.ask("GET", "catalog/node/c3").is_as(200, wire.JSON, b"null")
    first = site.ask("GET", f"health/node/{site.name}").json()[0]
    same((first["CheckID"], first["Name"], first["Status"]), ("serfHealth", "Serf Health Status", "passing"), "check")
    site.ask("GET", "health/checks/consul").is_as(200, wire.JSON, b"[]")


@fresh_case(61, "catalog and health list the instances of a service in one order")
def registered_order(site):
    pairs = [("c2", "a"), ("c10", "b"), ("c1", "z"), ("c10", "a")]
    for node, instance in pairs:
        add_node(site, node, Service={"Service": "web", "ID": instance})
    same([(one["Node"], one["ServiceID"]) for one in read(site, "catalog/service/web")], sorted(pairs), "catalog")
    same([(one["Node"]["Node"], one["Service"]["ID"]) for one in read(site, "health/service/web")],
         sorted(pairs), "health")


@case("61c", "the members' own instances are in one order too")
def one_order(site):
    catalogued = site.ask("GET", "catalog/service/consul").json()
    healthy = site.ask("GET", "health/service/consul").json()
    same([(one["Node"], one["ServiceID"]) for one in catalogued],
         [(one["Node"]["Node"], one["Service"]["ID"]) for one in healthy], "instances")
    same(len(catalogued), len(site.nodes), "instances")
    same([[shown["CheckID"] for shown in one["Checks"]] for one in healthy], [["serfHealth"]] * len(site.nodes),
         "checks of each")


@case(119, "usage counts what the catalog holds")
def usage(site):
    shown = site.ask("GET", "operator/usage?global=true&stale=true")
    same((shown.json()["KnownLeader"], shown.json()["Index"]), (True, shown.index), "leader, Index")
    same(shown.json()["Usage"]["dc1"]["Nodes"], len(site.ask("GET", "catalog/nodes?stale").json()), "Nodes")
