"""User events, network coordinates and prepared queries."""
import uuid

import wire
from calls import add, add_node, done, filtered, fresh_case, ids, put, read
from harness.cases import check, same
from harness.waiting import wait_for
from registry import case

COORD = {"Vec": [0.25, -1e-7, 0, 0, 0, 0, 0, 3], "Error": 1.5, "Adjustment": -0.5, "Height": 0.00001}


@case(113, "an event that is fired has eight members, and is listed")
def fire(site):
    fired = put(site, "event/fire/test").json()
    same(list(fired.items()), [("ID", str(uuid.UUID(fired["ID"]))), ("Name", "test"), ("Payload", None),
                               ("NodeFilter", ""), ("ServiceFilter", ""), ("TagFilter", ""), ("Version", 1),
                               ("LTime", 0)], "event")
    put(site, "event/fire/test", b"\0\xff").json()
    first, second = read(site, "event/list")[-2:]
    same((first["ID"], second["Payload"], second["LTime"]), (fired["ID"], "AP8=", first["LTime"] + 1), "both")
    same(filtered(site, "event/list", f'ID == "{fired["ID"]}"'), [first], "by a filter")


@case(115, "no event has another name")
def other_name(site):
    same(site.ask("GET", "event/list?name=other").is_as(200, wire.JSON, b"[]").index, 1, "index")


@case(116, "the datacenter's coordinates are those of its members")
def datacenters(site):
    [found] = read(site, "coordinate/datacenters")
    same(list(found), ["Datacenter", "AreaID", "Coordinates"], "members")
    same(sorted(one["Node"] for one in found["Coordinates"]), sorted(site.nodes), "nodes")


@case(117, "a coordinate is echoed")
def coordinate(site):
    given = {"Node": site.name, "Segment": "", "Coord": COORD}
    index = site.ask("GET", "coordinate/node/none").is_empty(404).index
    watch = site.watch(f"coordinate/nodes?index={index}")
    watch.sleeps_for(0.02)
    done(site, "coordinate/update", given)
    same(read(site, f"coordinate/node/{site.name}"), [given], "coordinate")
    check(given in watch.result().json(), "it is not in the list")


@case(144, "filters of an event that are refused")
def bad_filters(site):
    put(site, "event/fire/test?tag=t").is_text(500, "Cannot provide tag filter without service filter")
    put(site, "event/fire/test?node=(").text_begins(500, "Invalid node filter: ")


@case(145, "the list of events blocks while its index is the same")
def event_wait(site):
    high, low = divmod(uuid.UUID(put(site, "event/fire/e").json()["ID"]).int, 1 << 64)
    index = high ^ low
    for other in (index - 1, index + 1):
        same(site.watch(f"event/list?name=e&index={other}").result().index, index, "index")
    watch = site.watch(f"event/list?name=e&index={index}&wait=10m")
    check(site.ask("GET", f"event/list?name=e&index={index}&wait=20ms").took_s >= 0.02, "it did not wait")
    put(site, "event/fire/not-e").json()
    watch.sleeps_for(0.02)
    fired = put(site, "event/fire/e").json()
    same(watch.result().json()[-1]["ID"], fired["ID"], "the last event")


def create(site, **members):
    return site.ask("POST", "query", {"Service": {"Service": "foo"}, **members})


@case(147, "a query needs a service, and a name or a session")
def bad_queries(site):
    create(site, Name="q", Service={}).is_text(
        500, "Invalid prepared query: Must provide a Service name to query")
    create(site).is_text(500, "Invalid prepared query: Must be bound to a session")


@fresh_case(148, "a query lists instances that are not critical")
def execute(site):
    for status in ("critical", "passing", "warning"):
        add(site, id=status, check={"ttl": "10m", "status": status})
    create(site, Name="fooquery").json()
    same(sorted(ids(read(site, "query/fooquery/execute")["Nodes"])), ["passing", "warning"], "instances")
    found = read(site, "query/fooquery/execute?limit=1")
    [entry] = found.pop("Nodes")
    check(entry in read(site, "health/service/foo")[1:], str(entry))
    same(found, {"Service": "foo", "DNS": {"TTL": ""}, "Datacenter": "dc1", "Failovers": 0}, "the rest")


@fresh_case("148a", "a query is created, read, explained, replaced and deleted")
def query_life(site):
    made = create(site, Name="fooquery").json()["ID"]
    listed = site.ask("GET", "query")
    expected = {
        "ID": made, "Name": "fooquery", "Session": "", "Token": "",
        "Template": {"Type": "", "Regexp": "", "RemoveEmptyTags": False},
        "Service": {"Service": "foo", "Failover": {"NearestN": 0, "Datacenters": None}, "OnlyPassing": False,
                    "IgnoreCheckIDs": None, "Near": "", "Tags": None, "NodeMeta": None, "ServiceMeta": None,
                    "Connect": False},
        "DNS": {"TTL": ""}, "CreateIndex": listed.index, "ModifyIndex": listed.index}
    same((listed.json(), read(site, f"query/{made}")), ([expected], [expected]), "the query")
    same(read(site, "query/fooquery/explain"), {"Query": expected}, "explained")
    done(site, f"query/{made}", {**expected, "Name": "renamed"})
    same(read(site, "query/renamed/explain")["Query"]["CreateIndex"], listed.index, "CreateIndex")
    index = site.ask("GET", "query/fooquery/explain").is_text(404, "Query not found").index
    watch = site.watch(f"query?index={index}")
    watch.sleeps_for(0.02)
    site.ask("DELETE", f"query/{made}").is_empty(200)
    same(watch.result().json(), [], "queries")


@case(149, "a prepared query that is not there")
def no_query(site):
    site.ask("DELETE", "query/none").is_text(500, "Cannot modify non-existent prepared query: 'none'")
    site.ask("GET", "query/none").is_text(404, "Query not found")


@fresh_case("66a", "a backup brings back events, coordinates and queries", kind="restore")
def restored(site):
    add_node(site, "c1")
    done(site, "coordinate/update", {"Node": "c1", "Coord": COORD})
    put(site, "event/fire/saved").json()
    session = site.session()
    create(site, Name="saved", Session=session).json()
    events, saved = read(site, "event/list"), site.ask("GET", "snapshot").body
    put(site, "event/fire/later").json()
    put(site, f"session/destroy/{session}").is_true()
    done(site, "coordinate/update", {"Node": "c1", "Coord": {**COORD, "Error": 0}})
    done(site, "snapshot", saved)
    wait_for("the query", lambda: site.ask("GET", "query/saved/execute").status == 200, 10)
    same((read(site, "event/list"), read(site, "coordinate/node/c1")[0]["Coord"]), (events, COORD), "both")
    put(site, f"session/destroy/{session}").is_true()
    same(read(site, "query"), [], "queries without their session")


@fresh_case("81a", "an instance's read blocks while its hash is the same")
def hash_wait(site):
    add(site)
    shown = site.watch("agent/service/foo?hash=other").result().json()
    path = f"agent/service/foo?hash={shown['ContentHash']}"
    watch = site.watch(path)
    check(site.ask("GET", f"{path}&wait=20ms").took_s >= 0.02, "it did not wait")
    add(site, id="second")
    watch.sleeps_for(0.02)
    add(site, port=80)
    same(watch.result().json()["Port"], 80, "Port")
    watch = site.watch(f"agent/service/foo?hash={watch.result().json()['ContentHash']}")
    done(site, "agent/service/deregister/foo")
    watch.result().is_text(404, "unknown service ID: foo")
