"""The requests that routes.py measures, and the routes that it leaves out.

A path that does not begin with a slash is below /v1. In paths and bodies, `$n` is a number that is new for
each sample, and other variables are in `Server.names`. The steps in `before` are not measured. The strings in
the response to such a step become variables, such as `$ID`. A JSON string "#$n" becomes a number.

Most routes have a case for an object of constant size (`few/`, `web`, `box`, `shop`), which reveals a scan of
its surroundings, and one for an object that grows (`many/`, `wide`, `crowded`, `fleet`), which reveals work
that is more than linear."""
from collections.abc import Callable, Iterator, Sequence
from typing import Any, NamedTuple

from harness.oidc import REDIRECT
from routes_server import SLOW_POLICY, Request, Server, beat, put

Step = tuple[str, Any] | Callable[[Server], None]


class Case(NamedTuple):
    request: str
    body: Any = b""
    before: Sequence[Step] = ()
    status: int = 200
    work: str = ""  # why the work grows with the cluster although the request and the response do not
    note: str = ""  # distinguishes cases with the same request
    token: str = ""
    until: bytes | None = None  # the end of the part of a stream that is measured
    is_empty: bool = False  # whether a response such as [] is expected


MEMBERSHIP = "needs other nodes; million_keys.py measures how the state is copied to a new member"
EXCLUDED = {
    "POST /v1/cluster/members": MEMBERSHIP,
    "POST /v1/cluster/members/replace": MEMBERSHIP,
    "PATCH /v1/cluster/members/": MEMBERSHIP,
    "DELETE /v1/cluster/members/": MEMBERSHIP,
    "DELETE /v1/operator/raft/peer": MEMBERSHIP,
    "POST /v1/operator/raft/transfer-leader": "needs a second voter",
    "POST /v1/cluster/members/repair": "needs a member that has diverged",
    "PUT /v1/acl/bootstrap": "succeeds once in the life of a cluster",
    "PUT /v1/agent/reencrypt": "rewrites the data files in the background, and this node has none",
}

# The values of Case.work.
FILTER = "evaluates a general filter for each item"
DRAW = "draws at random among all instances that pass the query's filters and their checks"
EVENTS = "searches the newest events, of which at most 256 are kept"
VALIDATION = "validates a page of the stored values"
FORGET = "searches the buffer of recent changes for the erased values; that buffer has at most 4 MiB"
RESTRICTION = "evaluates the rules of each policy, role and token, and the layers of each app"
NODE_CHECK = "changes the health of each instance on the node"
SUMMARY = "groups the conditions of all apps"
SEARCH = "searches the document of each app"
DOCUMENT = "merges or checks the whole document, which has a setting for each key of the folder"
HOST_NAMES = "compares the name with that of each catalog node, ignoring case, when a machine joins"
KEPT_MAINTENANCE = "checks for each service whether all of its instances are in maintenance"
UNREPORTED = "finds the instances of the shared service that report to no app"


def gets(*paths: str, **options: Any) -> list[Case]:
    return [Case(f"GET {path}", **options) for path in paths]


def step(request: str, body: Any = b"") -> Step:
    return request, body


def keys() -> Iterator[Case]:
    yield from gets("kv/few/1", "kv/busy", "kv/config/rare.yaml?pointer=/rare", "kv/many/?keys&separator=/",
                    "kv/many/?recurse&limit=10", "kv/many/?keys&limit=10&start-after=many/3",
                    "kv/busy?history", "kv/busy?history&limit=5", "kv/many/1/1?at=$first",
                    "kv/many/?history&recurse&limit=10", "kv/many/?recurse&at=$first&limit=10",
                    "kv/?keys&separator=/", "history/config", "locks", "schemas", "schema/few/",
                    "secret-prefixes", "locks?unheld", "du/")
    yield Case("GET quota", before=[step("PUT quota/limited/", {"MaxKeys": 10})])
    for tree in "few/", "many/":
        yield from gets(f"kv/{tree}?recurse", f"kv/{tree}?keys", f"kv/{tree}?recurse&at=$first",
                        f"kv/{tree}?history&recurse", f"history/revert/{tree}?recurse&to=$first")
        work = VALIDATION if tree == "many/" else ""
        yield Case(f"GET schema-check/{tree}", work=work)
        yield Case(f"GET watch/{tree}", until=b"event: start")
        yield Case(f"PUT kv/{tree}new-$n", '"$n"')
        yield Case(f"DELETE kv/{tree}old", before=[step(f"PUT kv/{tree}old", '"$n"')])
        yield Case(f"PUT schema/{tree}", {"type": "string", "title": "$n"}, work=work)
    yield from gets("kv/gone/?recurse", "kv/gone/1", status=404)
    yield Case("PUT kv/busy", "$n")
    yield Case("PUT kv/expiring?ttl=1h", "$n")
    yield Case("PUT kv/held-$n?acquire=$session")
    yield Case("PUT locks/free-$n?acquire=$session&queue=1s")
    yield Case("PUT kv/held?release=$session", before=[step("PUT kv/held?acquire=$session")])
    yield Case("PUT kv/from?rename=renamed-$n", before=[step("PUT kv/from", "1")])
    yield Case("PATCH kv/loose.json", {"a": "$n"}, [step("PUT kv/loose.json", "{}")])
    yield Case("DELETE kv/tree/?recurse", before=[step("PUT txn", [put("tree/a", "1"), put("tree/b", "1")])])
    yield Case("PUT txn", [put("many/0/0", '"$n"'), {"KV": {"Verb": "get-tree", "Key": "few/1"}}])
    yield Case("PUT history/revert/few/?recurse&to=$first", before=[step("PUT kv/few/1", '"$n"')])
    yield Case("PUT history/revert/many/1/1?to=$first", before=[step("PUT kv/many/1/1", '"$n"')])
    yield Case("DELETE history/kv/erased",
               before=[step("PUT kv/erased", "1"), step("DELETE kv/erased")], work=FORGET)
    yield Case("PUT history/config", {"MaxAge": "1${n}h"})
    yield Case("POST schema-check/many/a", '"text"')
    yield Case("DELETE schema/brief/", before=[step("PUT schema/brief/", {"type": "string"})])
    yield Case("GET secret-prefix/other/", work=RESTRICTION)
    yield Case("PUT secret-prefix/brief/",
               before=[step("PUT secret-prefix/brief/"), step("DELETE secret-prefix/brief/")])
    yield Case("DELETE secret-prefix/brief/", before=[step("PUT secret-prefix/brief/")])
    yield Case("PUT quota/brief/", {"MaxKeys": 10})
    yield Case("DELETE quota/brief/", before=[step("PUT quota/brief/", {"MaxKeys": 10})])


def sessions() -> Iterator[Case]:
    body = {"Node": "node-1", "Checks": ["own-1"], "TTL": "24h"}
    yield from gets("session/info/$session", "session/list", "session/node/box", "session/node/n1")
    yield Case("PUT session/create", body)
    yield Case("PUT session/renew/$session")
    yield Case("PUT session/destroy/$ID",
               before=[step("PUT session/create", body), step("PUT kv/brief-$n?acquire=$ID")])


def catalog_reads() -> Iterator[Case]:
    yield from gets("catalog/datacenters", "catalog/nodes", "catalog/services", "health/instances",
                    "health/state/any", "health/state/passing", "health/state/warning",
                    "health/state/critical", "coordinate/datacenters", "coordinate/nodes",
                    "coordinate/node/box", "event/list", "query", "query/$query",
                    "query/web/execute", "query/web/explain", "query/query-0/execute", "operator/usage")
    yield Case("GET event/list?name=event-0", work=EVENTS)
    yield Case("GET query/query-0/execute?limit=3", work=DRAW)
    yield from gets("catalog/nodes?node-meta=rack:box", "catalog/nodes?filter=Node==box",
                    "catalog/services?node-meta=rack:box",
                    "health/service/wide?filter=Node.Node==%22node-1%22", work=FILTER)
    for service in "web", "wide":
        yield from gets(f"catalog/service/{service}", f"health/service/{service}?passing&tag=all",
                        f"health/checks/{service}")
        yield from gets(f"catalog/connect/{service}", f"catalog/gateway-services/{service}",
                        f"health/connect/{service}", f"health/ingress/{service}", is_empty=True)
        yield Case(f"GET watch-service/{service}", until=b"event: listed")
    for node in "box", "crowded":
        yield from gets(f"catalog/node/{node}", f"catalog/node-services/{node}", f"health/node/{node}",
                        f"agent/services?node={node}", f"agent/checks?node={node}",
                        f"agent/service/web?node={node}", f"agent/health/service/id/web?node={node}")
    yield Case("GET agent/health/service/name/web?node=crowded")


def agent_writes(node: str) -> Iterator[Case]:
    at = f"node={node}"
    service = {"ID": "brief", "Name": "wide", "Meta": {"n": "$n"}, "Check": {"TTL": "24h"}}
    its_check = {"Name": "extra", "ServiceID": "web", "TTL": "24h", "Status": "passing", "Notes": "$n"}
    register, deregister = f"PUT agent/service/register?{at}", f"PUT agent/service/deregister/brief?{at}"
    yield Case(register, service, [step(register, service), step(deregister)])
    yield Case(f"{register}&replace-existing-checks", service)
    yield Case(deregister, before=[step(register, service)])
    yield Case(f"PUT agent/check/register?{at}", its_check)
    yield Case(f"PUT agent/check/deregister/extra?{at}",
               before=[step(f"PUT agent/check/register?{at}", its_check)])
    for verb, other in ("warn", "pass"), ("fail", "pass"), ("pass", "fail"):
        yield Case(f"PUT agent/check/{verb}/service:web?{at}",
                   before=[step(f"PUT agent/check/{other}/service:web?{at}")])
    yield Case(f"PUT agent/check/update/service:web?{at}", {"Status": "passing", "Output": "$n"})
    for path, work in ("service/maintenance/web", ""), ("maintenance", NODE_CHECK):
        switch = f"PUT agent/{path}?{at}&enable"
        yield Case(f"{switch}=false", before=[step(f"{switch}=true")],
                   work=work if node == "crowded" else "")
    entry = {"Node": node, "SkipNodeUpdate": True, "Address": "127.0.0.1",
             "Service": {"ID": "listed", "Service": "wide", "Meta": {"n": "$n"}}}
    yield Case("PUT catalog/register", entry, note=f"on {node}")
    yield Case("PUT catalog/deregister", {"Node": node, "ServiceID": "listed"},
               [step("PUT catalog/register", entry)], note=f"on {node}")


def catalog_writes() -> Iterator[Case]:
    yield from agent_writes("box")
    yield from agent_writes("crowded")
    entry = {"Node": "brief", "Address": "127.0.0.2", "Service": {"Service": "wide"}}
    yield Case("PUT catalog/deregister", {"Node": "brief"}, [step("PUT catalog/register", entry)],
               note="a node")
    for service in "web", "wide":
        path = f"PUT catalog/maintenance/{service}"
        yield Case(f"{path}?enable=true", before=[step(f"{path}?enable=false")])
        yield Case(f"{path}?enable=false", before=[step(f"{path}?enable=true")])
    yield Case("PUT event/fire/deploy", "$n")
    yield Case("PUT coordinate/update", {"Node": "box", "Coord": {"Vec": [1] * 8}})
    query = {"Name": "brief-$n", "Service": {"Service": "wide"}}
    yield Case("POST query", query)
    yield Case("PUT query/$query", {"Name": "web", "Service": {"Service": "web"}, "DNS": {"TTL": "${n}s"}})
    yield Case("DELETE query/$ID", before=[step("POST query", query)])


def authorize(server: Server) -> None:
    server.names |= server.provider.authorize(server.names["AuthURL"])


def acl() -> Iterator[Case]:
    yield from gets("acl/token/self", "acl/token/$token", "acl/token/$token?expanded", "acl/tokens",
                    "acl/tokens?policy=$policy", "acl/tokens?role=$role", "acl/tokens?authmethod=ci",
                    "acl/tokens?servicename=one", "acl/policy/$policy", "acl/policy/name/one", "acl/policies",
                    "acl/role/$role", "acl/role/name/one", "acl/roles", "acl/roles?policy=$policy",
                    "acl/auth-method/ci", "acl/auth-methods", "acl/binding-rule/$rule", "acl/binding-rules",
                    "acl/config", "internal/ui/oidc-auth-methods")
    links = {"Policies": [{"Name": "team-0"}]}
    config = {"JWTValidationPubKeys": ["$pem"], "BoundAudiences": ["raftkv"]}
    kinds: list[tuple[str, str, dict[str, Any]]] = [
        ("token", "$AccessorID", links),
        ("policy", "$ID", {"Name": "brief-$n", "Rules": 'key "a" { policy = "read" }'}),
        ("role", "$ID", {"Name": "brief-$n", **links}),
        ("auth-method", "$Name", {"Name": "brief-$n", "Type": "jwt", "Config": config}),
        ("binding-rule", "$ID", {"AuthMethod": "sso", "BindType": "role", "BindName": "one"})]
    for kind, name, body in kinds:
        create = [step(f"PUT acl/{kind}", body)]
        yield Case(f"PUT acl/{kind}", body)
        yield Case(f"PUT acl/{kind}/{name}", body | {"Description": "updated"}, create)
        yield Case(f"DELETE acl/{kind}/{name}", before=create)
    login = {"AuthMethod": "ci", "BearerToken": "$jwt"}
    yield Case("POST acl/login", login)
    yield Case("POST acl/logout", before=[step("POST acl/login", login)], token="$SecretID")
    proof = {"AuthMethod": "sso", "ClientNonce": "0123456789abcdef"}
    yield Case("POST acl/oidc/auth-url", proof | {"RedirectURI": REDIRECT})
    yield Case("POST acl/oidc/callback", proof | {"State": "$State", "Code": "$Code"},
               [step("POST acl/oidc/auth-url", proof | {"RedirectURI": REDIRECT}), authorize])
    yield Case("PUT acl/machine", {"Node": "machine-$n"}, work=HOST_NAMES)
    yield Case("PUT acl/invitation")
    yield Case("DELETE acl/invitation", status=409)
    yield Case("PUT acl/config", {"ReadableSecrets": False})
    for method in "GET", "PUT", "POST", "DELETE":
        yield Case(f"{method} acl/replication", status=400)
    yield Case("PUT agent/token/default", status=400)


def app_reads() -> Iterator[Case]:
    yield from gets("apps", "apps?key=config/rare.yaml", "apps/freezes",
                    "apps/settings?name=common", "apps/hotfix?key=config/rare.yaml",
                    "apps/hotfix?key=config/common.yaml", "app/folder", "app/folder?explain")
    yield Case("GET apps/causes", work=SUMMARY)
    yield Case("GET apps/settings?name=rare", work=SEARCH)
    yield Case("GET apps/status/folder?warnings", work=DOCUMENT)
    for key, app, work in ("rare", "shop", ""), ("common", "pooled-1", UNREPORTED):
        change = {"Key": f"config/{key}.yaml", "Value": "YjogMQ=="}
        yield Case("POST apps/preview", {"Apps": [app], "Changes": [change]}, note=app, work=work)
    for app in "shop", "member", "fleet":
        yield from gets(f"app/{app}", f"app/{app}?explain", f"apps/definition/{app}", f"apps/versions/{app}",
                        f"apps/change/{app}", f"apps/timeline/{app}", f"apps/traffic/{app}")
        yield Case(f"GET apps/status/{app}", work=UNREPORTED if app == "member" else "")


def app_writes(app: str) -> Iterator[Case]:
    key = f"config/{app}.yaml"
    merged = step(f"GET apps/status/{app}")
    change = [step(f"PUT kv/{key}", "a: 1$n"), merged]
    promoted = [*change, step(f"PUT apps/promote/{app}?all"), merged]
    first = beat(f"{app}-0", f"host-{app}-0", "") | {"Incarnation": 2, "Sequence": "#$n", "Output": "$n"}
    del first["Received"], first["Applied"]
    yield Case(f"PUT apps/heartbeat/{app}?wait=0s", first)
    yield Case(f"PUT apps/report/{app}?node=host-{app}-0", {"Instance": f"{app}-0", "Detail": "$n"})
    yield Case(f"PUT kv/{key}", "a: 1$n")
    yield Case(f"GET apps/promote/{app}", before=change)
    yield Case(f"PUT apps/abort/{app}", before=change)
    yield Case(f"POST apps/abort/{app}", before=change)
    yield Case(f"PUT apps/retry/{app}", before=[*change, step(f"PUT apps/abort/{app}"), merged])
    yield Case(f"PUT apps/promote/{app}?all", before=change)
    yield Case(f"PUT apps/hotfix/{app}?key={key}", {"a": "#1$n"}, change)
    yield Case(f"GET apps/rollback/{app}", before=promoted)
    yield Case(f"PUT apps/rollback/{app}", before=promoted)
    yield Case(f"PUT apps/freeze/{app}", before=[step(f"PUT apps/freeze/{app}"),
                                                 step(f"DELETE apps/freeze/{app}")])
    yield Case(f"DELETE apps/freeze/{app}", before=[step(f"PUT apps/freeze/{app}")])


def apps() -> Iterator[Case]:
    yield from app_reads()
    for app in "shop", "member", "fleet":
        yield from app_writes(app)
    yield Case("PUT kv/folder/setting-0", "$n", work=DOCUMENT)
    definition = {"Service": "pool", "Layers": [{"Name": "config/common.yaml"}], "Policy": SLOW_POLICY}
    define, delete = "PUT apps/definition/brief", "DELETE apps/definition/brief"
    yield Case(define, definition, [step(define, definition), step(delete)])
    yield Case(f"{define}?dry-run", definition, work=UNREPORTED)
    yield Case(delete, before=[step(define, definition), step("GET app/brief")])


def back_up(server: Server) -> None:
    server.backup = server.backup or server.exchange(Request("GET", "/v1/snapshot"))[1]


def cluster() -> Iterator[Case]:
    yield from gets("log?limit=10", "dns/service/web", "dns/service/wide")
    yield from gets("/", "/ui/", "/openapi.yaml", "/healthz", "/readyz", "/metrics", "agent/metrics",
                    "agent/self", "agent/members", "agent/version", "status/leader", "status/peers",
                    "status/node", "status/stages", "status/clients", "status/settings",
                    "status/log", "cluster/members", "operator/raft/configuration", "snapshot",
                    "operator/autopilot/configuration", "operator/autopilot/health",
                    "operator/autopilot/state")
    yield Case("GET status/findings", work=KEPT_MAINTENANCE)
    yield Case("GET agent/monitor", until=b"")
    yield Case("PUT agent/join/$peer")
    yield Case("PUT agent/leave", status=400)
    yield Case("PUT agent/force-leave/n1", status=400)
    yield Case("PUT agent/reload")
    yield Case("PUT operator/autopilot/configuration", {"CleanupDeadServers": False})
    for path in "snapshot", "snapshot/restore":
        yield Case(f"PUT {path}", lambda server: server.backup, [back_up])


# The restores come last, because they replace the state.
CASES = [*keys(), *sessions(), *catalog_reads(), *catalog_writes(), *acl(), *apps(), *cluster()]
