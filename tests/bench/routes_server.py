"""A server whose CPU time routes.py measures, and the objects that it is filled with."""
import base64
import contextlib
import http.client
import json
import os
import re
import uuid
from collections.abc import Iterable
from pathlib import Path
from typing import Any, NamedTuple

from harness.cases import check, same
from harness.cluster import Cluster
from harness.jwt import Key
from harness.oidc import Provider
from harness.waiting import wait_for

MANAGEMENT_TOKEN = str(uuid.uuid4())
ALL_RIGHTS = json.dumps({"acl": "write", "operator": "write"} | {
    f"{resource}_prefix": {"": {"policy": "write"}}
    for resource in ("key", "session", "service", "node", "agent", "event", "query", "app")})
TXN_OPS = 500
SLOW_POLICY = {"Steps": ["1", "100%"], "Bake": "1h", "ReadyTimeout": "1h"}
# Without a disk, busy polling and snapshots, the threads run only when a request gives them work.
FLAGS = ["--acl", "on", "--acl-default-policy", "deny", "--log-store", "memory", "--busy-poll", "off",
         "--http-threads", "1", "--snapshot-entries", "10000000", "--log-level", "error",
         "--insecure"]


class Request(NamedTuple):
    method: str
    path: str
    body: bytes = b""
    token: str = MANAGEMENT_TOKEN


def encode(body: Any) -> bytes:
    if isinstance(body, bytes):
        return body
    return (body if isinstance(body, str) else json.dumps(body)).encode()


def read(path: str) -> bytes:
    """Several times as fast as Path.read_bytes(), which would dominate the benchmark's own CPU time."""
    descriptor = os.open(path, os.O_RDONLY)
    try:
        return os.read(descriptor, 4096)
    finally:
        os.close(descriptor)


class Server(Cluster):
    """One node with ACLs. `names` has the values of the variables in the requests of routes_cases.py."""

    def __init__(self, program: str, scale: int, provider: Provider) -> None:
        super().__init__(program, 1, FLAGS)
        token_file = Path(self.directory, "token")
        token_file.touch(0o600)
        token_file.write_text(MANAGEMENT_TOKEN)
        self.node, self.scale, self.provider = self.nodes[0], scale, provider
        self.node.flags += ["--acl-initial-token-file", str(token_file)]
        self.connection = http.client.HTTPConnection(self.node.client, timeout=120)
        self.cleanup.callback(self.connection.close)
        self.names = {"peer": self.node.peer}
        self.tokens: list[str] = []
        self.backup = b""
        self.thread_cpu_ns: dict[str, int] = {}

    def exchange(self, request: Request, until: bytes | None = None) -> tuple[int, bytes]:
        """Returns the status and the body. A stream is read until it contains `until`."""
        headers = {"X-Consul-Token": request.token}
        if "/freeze/" in request.path:
            headers["X-Raftkv-Message"] = "a freeze needs a reason"
        self.connection.request(request.method, request.path, request.body or None, headers)
        response = self.connection.getresponse()
        if until is None or response.status != 200:
            return response.status, response.read()
        body, searched = bytearray(), 0
        with contextlib.closing(self.connection), response:
            while body.find(until, searched) < 0:
                searched = max(0, len(body) - len(until))
                part = response.read1()
                check(part, f"the stream {request.path} has ended early")
                body += part
        return response.status, bytes(body)

    def call(self, method: str, path: str, body: Any = b"") -> Any:
        status, text = self.exchange(Request(method, f"/v1/{path}", encode(body)))
        same(status, 200, f"the status of {method} {path} ({text[:300]!r})")
        return json.loads(text or "null")

    def transact(self, operations: Iterable[dict[str, Any]]) -> None:
        listed = list(operations)
        for first in range(0, len(listed), TXN_OPS):
            self.call("PUT", "txn", listed[first:first + TXN_OPS])

    def idle_cpu_ns(self) -> int:
        """Waits until no thread runs, and returns the CPU time of all threads. The wait includes the work
        that follows a response, and the kernel updates a thread's time when the thread stops running."""
        def is_idle() -> bool:
            before, runs = dict(self.thread_cpu_ns), False
            for thread in os.listdir(threads):
                with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has exited
                    runs |= read(f"{threads}/{thread}/stat").rsplit(b")", 1)[1].startswith(b" R")
                    self.thread_cpu_ns[thread] = int(read(f"{threads}/{thread}/schedstat").split()[0])
            return not runs and self.thread_cpu_ns == before

        threads = f"/proc/{self.node.pid}/task"
        wait_for("the server to be idle", lambda: is_idle() or is_idle(), 60, every_s=0.001)
        return sum(self.thread_cpu_ns.values())

    def cache_hits(self) -> int:
        metrics = self.exchange(Request("GET", "/metrics"))[1]
        return int(re.findall(rb"\nraftkv_response_cache_hits_total (\d+)", metrics)[0])


def put(key: str, value: str) -> dict[str, Any]:
    return {"KV": {"Verb": "set", "Key": key, "Value": base64.b64encode(value.encode()).decode()}}


def fill_keys(server: Server) -> None:
    server.call("PUT", "history/config", {"Enabled": True, "MaxVersions": 0, "MaxSize": 256 << 20})
    for version in "first", "second":
        server.transact(put(f"few/{number}", f'"{version}"') for number in range(5))
        server.transact(put(f"many/{number % 5}/{number}", f'"{version}"')
                        for number in range(2000 * server.scale))
        server.call("PUT", "kv/mark", version)
        server.names[version] = str(server.call("GET", "kv/mark")[0]["ModifyIndex"])
    for number in range(100 * server.scale):
        server.call("PUT", "kv/busy", str(number))
    server.transact(put(f"gone/{number}", "1") for number in range(1000 * server.scale))
    server.call("DELETE", "kv/gone/?recurse")
    for prefix in "few/", "many/", *(f"typed-{number}/" for number in range(10 * server.scale)):
        server.call("PUT", f"schema/{prefix}", {"type": "string"})
    for number in range(10 * server.scale):
        server.call("PUT", f"secret-prefix/vault-{number}/")


def host(node: str, number: int) -> dict[str, Any]:
    address = f"127.1.{number // 250}.{number % 250 + 1}"
    return {"Node": {"Verb": "set", "Node": {"Node": node, "Address": address, "Meta": {"rack": node}}}}


def instance(node: str, service: str, name: str, status: str = "passing") -> list[dict[str, Any]]:
    definition = {"ID": name, "Service": service, "Tags": ["all"]}
    its_check = {"Node": node, "CheckID": name, "Name": name, "ServiceID": name, "Status": status}
    return [{"Service": {"Verb": "set", "Node": node, "Service": definition}},
            {"Check": {"Verb": "set", "Check": its_check}}]


def fill_catalog(server: Server) -> None:
    """Services and nodes grow in number. The service `wide` and the node `crowded` grow in size.

    The list of all instances stays below 8 MiB. A larger response is rendered in part a second time, which
    would look like growth that is more than linear."""
    count = 100 * server.scale
    nodes = [f"node-{number}" for number in range(count)]
    operations = [host(node, number) for number, node in enumerate([*nodes, "box", "crowded"])]
    for number, node in enumerate(nodes):
        for place in range(3):
            operations += instance(node, f"service-{(number + place) % count}", f"own-{place}")
            operations += instance(node, "wide", f"wide-{place}")
        operations += instance("crowded", f"service-{number}", f"guest-{number}")
    for place, status in enumerate(("passing", "passing", "warning", "critical")):
        operations += instance("box", "web", f"web-{place}", status)
    server.transact(operations)
    server.call("PUT", "agent/service/register?node=box",
                {"Name": "web", "Tags": ["all"], "Check": {"TTL": "24h", "Status": "passing"}})
    server.call("PUT", "agent/service/register?node=crowded",
                {"Name": "web", "Tags": ["all"], "Check": {"TTL": "24h", "Status": "passing"}})
    for number, node in enumerate(["box", *nodes]):
        server.call("PUT", "coordinate/update", {"Node": node, "Coord": {"Vec": [0] * 8}})
        if number % 5 == 0:
            server.call("POST", "query", {"Name": f"query-{number}", "Service": {"Service": "wide"}})
            server.call("PUT", f"event/fire/event-{number}")
    server.names["query"] = server.call("POST", "query", {"Name": "web", "Service": {"Service": "web"}})["ID"]


def fill_sessions(server: Server) -> None:
    locks = []
    for number in range(1000 * server.scale):
        node = f"node-{number // 10}"
        session = server.call("PUT", "session/create", {"Node": node, "Checks": ["own-0"], "TTL": "24h"})
        locks.append({"KV": {"Verb": "lock", "Key": f"locks/{number}", "Session": session["ID"]}})
    server.transact(locks)
    server.call("PUT", "session/create", {"Node": "n1"})
    body = {"Node": "box", "Checks": [], "TTL": "24h"}
    server.names["session"] = server.call("PUT", "session/create", body)["ID"]


def fill_acl(server: Server, key: Key) -> None:
    for name in "one", *(f"team-{number}" for number in range(50 * server.scale)):
        rules = f'key_prefix "{name}/" {{ policy = "write" }}'
        policy = server.call("PUT", "acl/policy", {"Name": name, "Rules": rules})
        role = server.call("PUT", "acl/role", {"Name": name, "Policies": [{"Name": name}]})
        grants = {"Policies": [{"Name": name}], "Roles": [{"Name": name}],
                  "ServiceIdentities": [{"ServiceName": name}]}
        tokens = [server.call("PUT", "acl/token", grants) for _ in range(3 if name == "one" else 20)]
        if name == "one":
            server.names |= {"policy": policy["ID"], "role": role["ID"], "token": tokens[0]["AccessorID"]}
    config = {"JWTValidationPubKeys": [key.pem], "BoundAudiences": ["raftkv"]}
    server.names |= {"jwt": key.jwt(), "pem": json.dumps(key.pem)[1:-1]}
    server.call("PUT", "acl/auth-method", {"Name": "sso", "Type": "oidc", "Config": server.provider.config})
    server.call("PUT", "acl/auth-method", {"Name": "ci", "Type": "jwt", "Config": config})
    for method in "sso", "ci":
        rule = {"AuthMethod": method, "BindType": "role", "BindName": "one"}
        server.names["rule"] = server.call("PUT", "acl/binding-rule", rule)["ID"]
    server.call("POST", "acl/login", {"AuthMethod": "ci", "BearerToken": server.names["jwt"]})


def make_tokens(server: Server, count: int) -> None:
    """Tokens with different rules do not share cached responses. These are not management tokens either,
    for which some permission checks are skipped."""
    server.call("PUT", "acl/policy", {"Name": "all", "Rules": ALL_RIGHTS})
    for number in range(count):
        grants = {"Policies": [{"Name": "all"}], "ServiceIdentities": [{"ServiceName": f"caller-{number}"}]}
        server.tokens.append(server.call("PUT", "acl/token", grants)["SecretID"])


def beat(name: str, node: str, version: str) -> dict[str, Any]:
    return {"Instance": name, "Node": node, "Incarnation": 1, "Sequence": 1, "Status": "passing",
            "TTL": "24h", "Received": version, "Applied": version}


def add_app(server: Server, app: str, service: str, layers: list[str], instances: int) -> None:
    server.call("PUT", f"kv/config/{app}.yaml", "a: 0")
    definition = {"Service": service, "Policy": SLOW_POLICY,
                  "Layers": [{"Name": name} for name in (*layers, f"config/{app}.yaml")]}
    server.call("PUT", f"apps/definition/{app}", definition)
    server.call("GET", f"app/{app}")
    version = server.call("GET", f"apps/versions/{app}")[0]["ID"]
    for number in range(instances):
        body = beat(f"{app}-{number}", f"host-{app}-{number}", version)
        server.call("PUT", f"apps/heartbeat/{app}?wait=0s", body)


def fill_apps(server: Server) -> None:
    """Apps grow in number, and share a layer. Half of them also share a service. The app `fleet` grows in
    instances, and the app `folder` in keys."""
    server.call("PUT", "kv/config/common.yaml", "common: 1")
    for number in range(25 * server.scale):
        add_app(server, f"solo-{number}", f"solo-{number}", ["config/common.yaml"], 1)
        add_app(server, f"pooled-{number}", "pool", ["config/common.yaml"], 1)
        if number % 5 == 0:
            server.call("PUT", f"kv/config/pooled-{number}.yaml", "a: 1")
            server.call("DELETE", f"kv/config/solo-{number}.yaml?strict=false")
    server.call("PUT", "kv/config/rare.yaml", "rare: 1")
    add_app(server, "shop", "shop", ["config/rare.yaml"], 3)
    add_app(server, "fleet", "fleet", [], 100 * server.scale)
    add_app(server, "member", "pool", [], 1)
    server.transact(put(f"folder/setting-{number}", "1") for number in range(200 * server.scale))
    add_app(server, "folder", "folder", ["folder/"], 0)
    server.call("PUT", "apps/freeze/solo-1")


def fill(server: Server, key: Key, tokens: int) -> None:
    server.wait_for_catalog(token=MANAGEMENT_TOKEN)
    fill_keys(server)
    fill_catalog(server)
    fill_sessions(server)
    fill_acl(server, key)
    fill_apps(server)
    make_tokens(server, tokens)
    server.connection.close()  # it would time out while the other server is filled
