"""table.py ADDRESS < ROUTES -- requests every route with every kind of token and prints the results.

New routes are included automatically, and fail until their request exercises the protected resource."""
import functools
import json
import re
import sys

from asker import NAMED, ROOT, Token, ask, bootstrap, done, send
from harness.waiting import wait_for

OPEN = (r"GET /(|ui/|openapi.yaml|healthz|readyz|v1/agent/version|v1/catalog/datacenters)"
        r"|GET /v1/status/(leader|peers|node|stages)"
        r"|\w+ /v1/(acl/|acl/bootstrap|acl/login|acl/oidc/.*|internal/ui/oidc-auth-methods|agent/token/)")
# Deliberately duplicates the route table, to catch mistakes in it.
FIXED = {"GET /v1/history/config": "operator:read", "PUT /v1/history/config": "operator:write",
         "GET /v1/history/revert/": "key:read", "(PUT|DELETE) /v1/history/(revert|kv)/": "key:write",
         r"\w+ /v1/snapshot.*": "acl:write", r"(PUT|DELETE) /v1/acl/(token|policy|role).*": "acl:write",
         "PUT /v1/acl/config": "acl:write", "PUT /v1/locks/": "key:write",
         r"GET /v1/acl/(config|tokens|token/|polic.*|role.*)": "acl:read",
         r"GET /(v1/operator/.*|v1/cluster/.*|.*metrics)": "operator:read",
         "GET /v1/status/(clients|findings|log|settings)": "operator:read",
         r"(?!GET)\w+ /v1/(operator|cluster)/.*": "operator:write", "PUT /v1/agent/reload": "agent:write",
         "PUT /v1/agent/reencrypt": "operator:write",
         r"(PUT|DELETE) /v1/(schema|quota)/": "operator:write", "GET /v1/app.*": "app:read",
         "GET /v1/secret-prefix/": "acl:read", "(PUT|DELETE) /v1/secret-prefix/": "acl:write",
         "PUT /v1/apps/(report|heartbeat)/": "service:write", "POST /v1/apps/preview": "app:read",
         r"(?!GET)\w+ /v1/apps/(?!report|heartbeat|preview).*": "app:write"}
# Patterns that may appear in a response only if the token can read the resource.
MARKS = {"key": "the-key", "session": "the-session", "service": 'the-tag|"Priority":1,', "event": "the-event",
         "query": "the-query", "node": r'node-note|127\.0\.0\.9|"Coord":\{|\[\{"Name":"n1","Addr"'}
NOBODY = "99999999-9999-4999-8999-999999999999"
SERVICE = {"ID": "web", "Tags": ["the-tag"]}
CHECK = {"ID": "beat", "Name": "beat", "ServiceID": "web", "TTL": "1h", "Status": "passing"}
QUERY = {"Name": "the-query", "Service": {"Service": "web"}}
BODIES = {
    "apps/definition/": {"Layers": [{"Name": "the-key/", "Optional": True}], "Service": "web"},
    "apps/heartbeat/": {"Instance": "beating", "Node": "box", "Incarnation": 1, "Sequence": 1,
                        "Status": "stopped"},
    "apps/preview": {"Apps": ["the-app"], "Changes": []},
    "apps/report/": {"Instance": "web"},
    "history/config": {"Enabled": True},
    "quota/": {"MaxKeys": 1000},
    "txn": [{"KV": {"Verb": "set", "Key": "the-key"}}],
    "agent/service/register": {**SERVICE, "Name": "web"},
    "agent/check/register": CHECK,
    "agent/check/update/": {"Status": "passing"},
    "catalog/register": {"Node": "box", "Address": "127.0.0.9", "Service": {**SERVICE, "Service": "web"}},
    "catalog/deregister": {"Node": "box", "ServiceID": "web"},
    "coordinate/update": {"Node": "box", "Coord": {"Vec": [0] * 8}},
    "query": {**QUERY, "Name": "another"},
    "query/": QUERY,
}


def query_of(method, path):
    """A write refuses the parameters that it does not take."""
    if method == "GET":
        return "node=box&since=0&enable=true&to=1"
    takers = {"node=box": "agent/(service|check|maintenance)|apps/report", "enable=true": "maintenance",
              "to=1": "history/revert"}
    return "&".join(["dc=dc1", *(query for query, paths in takers.items() if re.search(paths, path))])


def register():
    for path in "catalog/register", "agent/check/register", "coordinate/update":
        done(ROOT, "PUT", f"{path}?{query_of('PUT', path)}", BODIES[path])


def furnish():
    """Creates the objects that the routes operate on. Returns the path suffixes that name them."""
    register()
    done(ROOT, "PUT", "agent/check/register?node=box", {"Name": "own", "TTL": "1h", "Notes": "node-note"})
    session = done(ROOT, "PUT", "session/create", {"Name": "the-session", "Node": "box", "Checks": []})["ID"]
    done(ROOT, "PUT", f"kv/the-key?acquire={session}")
    done(ROOT, "PUT", "event/fire/the-event")
    done(ROOT, "PUT", "schema/the-key", {"type": "object"})  # which the key violates
    done(ROOT, "PUT", "apps/definition/the-app", BODIES["apps/definition/"])
    done(ROOT, "PUT", "kv/sought.yaml", "sought: 1")
    done(ROOT, "PUT", "kv/the-key-folder/a", "{}")  # for du
    done(ROOT, "PUT", "apps/definition/sought", {"Layers": [{"Name": "sought.yaml"}]})
    done(ROOT, "GET", "app/sought")
    done(ROOT, "PUT", "kv/the-key.yaml", "{}")
    done(ROOT, "PUT", "apps/definition/broken", {"Layers": [{"Name": "the-key.yaml"}]})
    done(ROOT, "DELETE", "kv/the-key.yaml?strict=false")
    wait_for("a cause", lambda: done(ROOT, "GET", "apps/causes"))
    done(ROOT, "PUT", "apps/freeze/broken", headers={"X-Raftkv-Message": "why"})
    return {"": "", "app": "the-app", "key": "the-key", "prefix": "the-key",
            "session": session, "service": "web",
            "lookup": "service/consul",
            "check": "beat", "node-name": "box", "state": "any", "event": "the-event",
            "query": done(ROOT, "POST", "query", QUERY)["ID"]}


@functools.cache
def token_with(others, **levels):
    every = {name: levels.get(name, others) for name in NAMED + ("app", "acl", "operator")}
    return Token(json.dumps(dict((f"{name}_prefix", {"": {"policy": level}})
                                 if name in NAMED + ("app",) else (name, level)
                                 for name, level in every.items() if level)))


def tokens_for(scope, resource, level):
    """Tokens that are denied come first, because the others may delete the target object."""
    beside = {"node": "read"} if scope in ("each", "lookup") and resource == "service" else {}
    return {"unknown": NOBODY, "anonymous": None, "empty": token_with(None),
            "denied": token_with("write", **{resource: "deny"}),
            "lesser": token_with("write", **{resource: "read" if level == "write" else None}),
            "least": token_with(None, **{resource: level}, **beside), "management": ROOT}


def try_route(token, method, target, body=None):
    """The log stream of agent/monitor never ends, so only its status is read."""
    if "agent/monitor" not in target:
        return ask(token, method, target, body)
    link = send(token, method, target, body)
    answer = link.getresponse()
    answer.text = ""
    link.close()
    return answer


def verdict(answer, scope, resource):
    if answer.status == 403 and not re.search("bootstrap|auth method|via login", answer.text):
        return "no"
    if (scope, resource) == ("each", "app"):
        is_empty = answer.text.startswith(("[]", '{"Apps":[]', '{"Settings":[]'))
        return "yes" if answer.status == 200 and not is_empty else "no"
    return "no" if scope == "each" and not re.search(MARKS[resource], answer.text) else "yes"


def faults_of(rests, method, path, rest, scope, resource, level):
    name = {"/v1/secret-prefix/": "unused/", "/v1/du/": ""}.get(path, rests.get(rest, NOBODY))
    target = f"{path}{name}?{query_of(method, path)}"
    body = None if method == "GET" else BODIES.get(path[len("/v1/"):])
    route, row = f"{method} {path}", []
    if "deregister" in path:
        register()
    if (scope == "open") != bool(re.fullmatch(OPEN, route)) or any(
            re.fullmatch(each, route) and need != f"{resource}:{level}" for each, need in FIXED.items()):
        yield "has another permission than it should"
    tokens = tokens_for(scope, resource, level)
    if path.endswith("metrics"):  # agent:read suffices too
        tokens["denied"] = token_with("write", operator="deny", agent="deny")
        tokens["lesser"] = token_with("write", operator=None, agent=None)
    if path.endswith("catalog/deregister"):  # node:write suffices too
        tokens["denied"] = token_with("write", service="deny", node="deny")
        tokens["lesser"] = token_with("write", service="read", node="read")
    if (scope, resource) == ("each", "app"):  # key:read on the layers suffices too
        tokens["denied"] = token_with("write", app="deny", key="deny")
        tokens["lesser"] = token_with("write", app=None, key=None)
    if route == "GET /v1/app/":  # only the layers count
        tokens["lesser"] = token_with("write", key=None)
        tokens["least"] = token_with(None, key="read")
    if route == "GET /v1/apps/settings":
        target += "&name=sought"
        tokens["least"] = token_with(None, key="read")
    if route == "PUT /v1/apps/definition/":
        tokens["least"] = token_with(None, app="write", key="read")
    if route == "GET /v1/apps/hotfix":
        target += "&key=the-key/a"
        tokens["least"] = token_with(None, app="write", key="read")
    if route == "PUT /v1/locks/":
        target += f"&acquire={rests['session']}&queue=1ms"
    if path.endswith("logout"):  # it needs a secret
        del tokens["anonymous"]
    for kind, token in tokens.items():
        answer = try_route(None, method, f"{target}&token={token or ''}", body)
        may = scope == "open" or kind in ("least", "management") or (scope == "token" and kind != "unknown")
        row.append(f"{kind}={verdict(answer, scope, resource)}")
        if row[-1].endswith("yes") != may or answer.headers["X-Consul-Default-Acl-Policy"] != "deny":
            yield f"{kind}: {answer.status} {answer.text[:200]}"
        if method == "GET" and scope != "open" and not re.search("private|no-store",
                                                                 answer.headers["Cache-Control"] or ""):
            yield f"{kind}: a shared cache may store the response"
    print(f"{route:46} {scope:8} {f'{resource}:{level}' if level else '':15}", *row)
    for hidden, mark in MARKS.items() if method == "GET" else ():
        answer = try_route(token_with("write", **{hidden: "deny"}), method, target)
        if answer.status != 403 and re.search(mark, answer.text):
            yield f"shows a {hidden} that is denied: {answer.text[:200]}"


def main():
    routes = [line.rstrip("\n").split(",") for line in sys.stdin]
    routes.sort(key=lambda row: (row[0] != "GET",
                                 row[0] == "DELETE" or bool(re.search("dereg|destroy", row[1]))))
    assert len(routes) > 100
    bootstrap()
    wait_for("the catalog", lambda: done(ROOT, "GET", "health/service/consul?passing"))
    rests = furnish()
    faults = [f"FAULT {row[0]} {row[1]} {fault}" for row in routes for fault in faults_of(rests, *row)]
    sys.exit("\n".join(faults) or 0)


main()
