"""Catalog writes, and the query parameters of catalog listings."""
import wire
from calls import add, add_node, filtered, fresh_case, ids, put, read
from harness.cases import check, same
from registry import case


def two_nodes(site):
    add_node(site, "bar", "10.0.0.1", NodeMeta={"os": "linux"}, Check={"Name": "c", "ServiceID": "w1"},
             Service={"Service": "web", "ID": "w1", "Tags": ["prod"], "Port": 443, "Meta": {"version": "1"}})
    add_node(site, "baz", "10.0.0.2", NodeMeta={"os": "windows"}, Check={"Name": "c", "ServiceID": "w2"},
             Service={"Service": "web", "ID": "w2", "Tags": ["test"], "Port": 80, "Meta": {"version": "2"}})


def nodes(entries):
    return [one["Node"]["Node"] if "Checks" in one else one["Node"] for one in entries]


@case(97, "the datacenter in a body is judged")
def datacenter(site):
    for verb in ("register", "deregister"):
        answer = put(site, f"catalog/{verb}", {"datacenter": "dc2", "node": "bar", "address": "10.0.0.1"})
        answer.is_text(500, "No path to datacenter")


@case(99, "a check in the catalog needs its service")
def orphan(site):
    body = {"Node": "bar", "Address": "10.0.0.1", "Check": {"CheckID": "c", "ServiceID": "x"}}
    put(site, "catalog/register", body).is_text(500, "Unknown service ID 'x' for check ID 'c'")


@fresh_case(100, "a check is called by its name, and critical")
def named(site):
    add_node(site, "bar", check={"name": "c1"})
    [found] = read(site, "health/node/bar")
    same((found["CheckID"], found["Status"]), ("c1", "critical"), "check")


@fresh_case(101, "SkipNodeUpdate keeps the node")
def skipped(site):
    add_node(site, "bar", TaggedAddresses={"wan": "192.0.2.9"})
    add_node(site, "bar", SkipNodeUpdate=True)
    same(read(site, "catalog/node/bar")["Node"]["TaggedAddresses"], {"wan": "192.0.2.9"}, "TaggedAddresses")


@fresh_case(103, "nodes by a filter")
def node_filter(site):
    two_nodes(site)
    same(nodes(filtered(site, "catalog/nodes", 'Node == "bar"')), ["bar"], "nodes")


@fresh_case(104, "services by a filter")
def service_filter(site):
    two_nodes(site)
    same(filtered(site, "catalog/services", '"prod" in ServiceTags'), {"web": ["prod"]}, "services")


@fresh_case(105, "a filter leaves the node")
def node_stays(site):
    two_nodes(site)
    for path, none in (("catalog/node/bar", {}), ("catalog/node-services/bar", [])):
        found = filtered(site, path, 'Service == "x"')
        same((found["Node"]["Node"], found["Services"]), ("bar", none), path)


@case(107, "there is no mesh")
def mesh(site):
    for path in ("catalog/connect/web", "catalog/gateway-services/g"):
        same(read(site, path), [], path)


@fresh_case(108, "every list takes near, cached, stale and merge-central-config; a peer has nothing")
def harmless(site):
    two_nodes(site)
    for path, none in (("catalog/nodes", []), ("catalog/services", {}), ("catalog/service/web", []),
                       ("catalog/node/bar", None), ("health/service/web", []), ("health/checks/web", []),
                       ("catalog/node-services/bar", {"Node": None, "Services": []}),
                       ("health/node/bar", []), ("health/state/critical", []), ("health/connect/web", [])):
        plain = read(site, path)
        answer = site.ask("GET", f"{path}?near=_agent&cached&stale&merge-central-config=1&peer=")
        same((answer.json(), answer.header("X-Cache"), answer.header("X-Consul-Effective-Consistency")),
             (plain, "MISS", "stale"), path)
        same(read(site, f"{path}?peer=p"), none, f"{path} of a peer")


@fresh_case("108a", "every list across nodes takes node-meta")
def node_meta(site):
    two_nodes(site)
    for path in ("catalog/nodes", "catalog/service/web", "health/service/web", "health/checks/web",
                 "health/state/any"):
        same(nodes(read(site, f"{path}?node-meta=os:linux")), ["bar"], path)
    same(read(site, "catalog/services?node-meta=os:linux"), {"web": ["prod"]}, "services")


@fresh_case("108b", "the lists of checks and of members take a filter")
def other_filters(site):
    add(site, checks=[{"name": name, "ttl": "10m"} for name in (site.name, "other")])
    for path in ("health/checks/foo", "health/state/any", f"health/node/{min(site.nodes)}", "agent/checks",
                 "agent/members"):
        same([len(filtered(site, path, f"Name == {name}")) for name in (site.name, "none")], [1, 0], path)


@fresh_case(109, "of several tags an instance has all")
def tags(site):
    add(site, id="both", tags=["bar", "v2"])
    add(site, id="one", tags=["bar"])
    same(ids(read(site, "health/service/foo?tag=bar&tag=v2")), ["both"], "instances")


@case(111, "a member's first check is serfHealth")
def serf(site):
    first = read(site, f"health/node/{site.name}")[0]
    same((first["CheckID"], first["Status"]), ("serfHealth", "passing"), "check")


@case(112, "a filter may end with a blank")
def ingress(site):
    same(filtered(site, "health/ingress/foo", "Node.Node != `` "), [], "gateways")


@case(139, "the services of an unknown node")
def no_node(site):
    same(read(site, "catalog/node-services/none"), {"Node": None, "Services": []}, "answer")


@case(140, "metadata that no node has")
def no_meta(site):
    answer = site.ask("GET", "catalog/services?node-meta=nope:nope")
    check(answer.is_as(200, wire.JSON, b"{}").index >= 1, "index")


@fresh_case(141, "filters with bare words")
def bare_words(site):
    two_nodes(site)
    for path, expression, expected in (
            ("catalog/nodes", "Node == bar or Node == baz", ["bar", "baz"]),
            ("catalog/nodes", "Address == `10.0.0.1`", ["bar"]),
            ("health/service/web", "Service.Meta.version == 2", ["baz"]),
            ("health/service/web", "Node.Meta.os == linux and Service.Meta.version == 1", ["bar"]),
            ("catalog/service/web", "NodeMeta.os != windows", ["bar"]),
            ("catalog/service/web", "ServicePort == 443", ["bar"])):
        same(nodes(filtered(site, path, expression)), expected, expression)


@case(143, "passing is a truth value")
def bad_passing(site):
    site.ask("GET", "health/service/foo?passing=x").is_text(400, "Invalid value for ?passing")
