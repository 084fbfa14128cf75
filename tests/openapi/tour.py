"""Requests for the operations and optional fields that the contract tests and the Consul cases leave out."""
import base64
import contextlib
import http.client
import json
import re
import subprocess
import time

from harness.cases import same
from harness.jwt import Key
from harness.oidc import REDIRECT, Provider
from harness.recording import record_response
from harness.waiting import wait_for


class Tour:
    def __init__(self, cluster):
        """The cluster is new, and has three nodes with ACLs on."""
        self.cluster, self.node, self.token = cluster, cluster.wait_for_leader(), ""
        self.token = self.send("PUT", "acl/bootstrap?insecure-peers")["SecretID"]
        cluster.wait_for_catalog(token=self.token)

    def attempt(self, method, path, body=None, token=None, headers=None):
        response = self.node.request(method, f"/v1/{path}", body, token=token or self.token, headers=headers)
        record_response(method, f"/v1/{path}", response.status, response.headers, response.body)
        return response

    def send(self, method, path, body=None, status=200, token=None, headers=None):
        response = self.attempt(method, path, body, token, headers)
        same(response.status, status, f"{method} {path}: {response.body[:200]}")
        return json.loads(response.body) if response.headers["Content-Type"] == "application/json" else None

    def get(self, *paths):
        for path in paths:
            self.send("GET", path)

    def schemas(self):
        self.send("PUT", "kv/app/%FF", "text")
        self.send("PUT", "schema/app/", {"type": "integer"})
        self.send("PUT", "schema/app/", {"type": "whole"}, 422)
        self.send("PUT", "schema/app/?cas=1", {"type": "number"}, 409)
        self.send("PUT", "kv/app/b", "[]", 422)
        self.send("POST", "schema-check/app/b", "1")
        self.get("schemas", "schema/app/", "schema-check/app/")
        self.send("DELETE", "schema/app/")
        self.send("DELETE", "schema/app/", status=404)
        self.send("GET", "schema/app/", status=404)

    def settings(self):
        self.send("PATCH", "kv/one/a.yaml", {"a": 2}, 404)
        self.send("PUT", "kv/one/a.yaml", "a: 1")
        self.send("PUT", "kv/one/b", "text")
        self.send("PATCH", "kv/one/a.yaml", {"a": 2})
        self.send("PATCH", "kv/one/a.yaml", "a", 400)
        self.send("PATCH", "kv/one/a.yaml", [], 415)
        self.send("PATCH", "kv/one/b", {"a": 2}, 422)
        self.get("kv/one/a.yaml?pointer=/a")
        self.send("GET", "kv/one/b?pointer=/a", status=422)
        self.send("GET", "kv/one/", status=404)
        self.send("GET", "kv/one/b", status=304, headers={"If-None-Match": "*"})
        for method in "GET", "PUT", "PATCH", "DELETE":
            self.send(method, "kv/one/b", {}, 412, headers={"If-Match": '"old"'})

    def secrets(self):
        self.send("PUT", "secret-prefix/vault/")
        self.get("secret-prefixes", "secret-prefix/other/")
        self.send("DELETE", "secret-prefix/vault/")
        self.send("DELETE", "secret-prefix/vault/", status=404)

    def quotas(self) -> None:
        self.send("PUT", "quota/small/", {"MaxSize": 1000, "MaxKeys": 1})
        self.send("PUT", "kv/small/a/1", "1")
        self.send("PUT", "kv/small/a/2", "2", 413)
        self.get("quota", "du/", "du/small/?limit=1")
        self.send("DELETE", "quota/small/")
        self.send("DELETE", "quota/small/", status=404)

    def history(self):
        self.send("PUT", "history/config", {"Enabled": True, "Exclude": ["secrets/"]})
        self.send("PUT", "kv/old/a", "1")
        index = self.send("GET", "kv/old/a")[0]["ModifyIndex"]
        revert = f"history/revert/old/?recurse&to={index}"
        self.send("DELETE", "kv/old/a")
        self.send("PUT", "kv/old/b", "2")
        self.get("history/config", "kv/old/?history&recurse", f"{revert}&restores&limit=1&cas={index}")
        self.send("PUT", revert)
        self.send("DELETE", "history/kv/old/a")
        self.send("GET", f"kv/old/a?at={index}", status=410)
        self.get("log?limit=1000", f"log?since={index}&kind=key,history&limit=1")

    def apps(self):
        definition = {"Layers": [{"Name": "shop.yaml"}, {"Name": "shop/", "Optional": True}],
                      "Policy": {"Steps": ["1", "100%"], "Bake": "1h"}}
        self.send("GET", "app/shop", status=404)
        self.send("PUT", "kv/shop.yaml", "a: {b: 1}\na_b: 2")
        self.send("PUT", "apps/definition/shop", definition)
        self.get("app/shop?format=env&variables&env-separator=__")
        self.send("PUT", "apps/definition/shop?cas=1", definition, 409)
        self.send("PUT", "apps/definition/shop", {"Layers": [{"Name": "none/"}]}, 422)
        self.send("PUT", "kv/shop.yaml", "[", 422)
        self.send("PUT", "apps/definition/shop?dry-run", definition)
        for query in "", "?dry-run":
            self.send("PUT", f"apps/definition/shop2{query}", {**definition, "After": "shop"})
        self.get("apps/status/shop2")
        self.send("DELETE", "apps/definition/shop2")
        self.send("POST", "apps/preview", {"Apps": ["shop"], "Changes": [{"Key": "shop/c", "Value": "MQ=="}]})
        self.get("apps/settings?name=a")
        self.send("GET", "app/shop?format=env", status=422)
        report = {"Instance": "shop", "Applied": self.send("GET", "apps/versions/shop")[0]["ID"]}
        self.send("PUT", "apps/report/shop", report, 404)
        self.send("PUT", "agent/service/register", {"Name": "shop"})
        self.send("PUT", "apps/report/shop", report)
        beat = {"Instance": "beating", "Node": "box", "Incarnation": 1, "Sequence": 1, "Status": "passing"}
        self.send("PUT", "apps/heartbeat/none", beat, 404)
        self.send("PUT", "apps/heartbeat/shop?wait=0s", beat)
        self.send("PUT", "apps/heartbeat/shop", beat | {"Status": "stopped"})
        self.send("PUT", "apps/heartbeat/shop", beat, 409)
        self.get("app/shop", "app/shop?format=yaml", "app/shop?format=properties", "app/shop?explain", "apps",
                 "apps/definition/shop")

    def rollouts(self):
        self.send("PUT", "apps/abort/shop", status=409)
        self.send("PUT", "kv/shop/a_b", "3")
        for method, action in (("PUT", "abort/shop"), ("PUT", "retry/shop"), ("POST", "abort/shop"),
                               ("PUT", "retry/shop"), ("PUT", "promote/shop?all"), ("PUT", "rollback/shop")):
            self.get("apps/status/shop?warnings", "apps/status/shop?at=1&version=1", "apps?at=1",
                     "apps/versions/shop", "apps/traffic/shop", "apps/timeline/shop?expanded", "apps/causes")
            self.send(method, f"apps/{action}")
        self.get("apps/change/shop", "apps/change/shop?version=1", "apps?index=1&wait=1s")
        self.get("apps", "apps/rollback/shop?version=1&secrets=keep", "app/shop?explain&partial")
        self.send("PUT", "apps/freeze/shop?ttl=1h", headers={"X-Raftkv-Message": "outage"})
        self.get("apps/freezes", "apps/status/shop")
        self.send("DELETE", "apps/freeze/shop")
        self.send("DELETE", "apps/freeze/shop", status=404)
        self.send("PUT", "kv/hot.json", {"a": 1})
        definition = {"Layers": [{"Name": "hot.json"}], "Policy": {"Steps": ["1"]}}
        self.send("PUT", "apps/definition/hot", definition)
        self.get("apps/status/hot")
        self.send("PUT", "kv/hot.json", {"a": 2})
        self.get("apps/promote/hot", "apps/hotfix?key=hot.json")
        self.send("PUT", "apps/hotfix/hot?key=hot.json", {"a": 3}, 409)
        self.send("PUT", "apps/hotfix/hot?key=hot.json", {"a": 2})
        self.send("DELETE", "apps/definition/hot")
        self.send("DELETE", "history/kv/shop/a_b")
        self.send("DELETE", "apps/definition/shop")

    def locks(self):
        holder, waiter = (self.send("PUT", "session/create", {"Name": "job"})["ID"] for _ in range(2))
        same(self.send("PUT", f"locks/lock?acquire={holder}&queue=1s"), True)
        same(self.send("PUT", f"kv/lock?acquire={waiter}&queue=10ms"), False)
        self.send("PUT", f"locks/lock?acquire={waiter}&queue=2h", status=400)
        with contextlib.closing(http.client.HTTPConnection(self.node.client)) as waiting:
            waiting.request("PUT", f"/v1/locks/lock?acquire={waiter}&queue=1m&token={self.token}")
            wait_for("the waiter", lambda: "Waiters" in self.send("GET", "locks?prefix=lock")[0])
            self.send("PUT", f"session/destroy/{holder}")
            self.send("PUT", f"locks/pool/.slots/1-of-2?acquire={waiter}&queue=1s")
            self.get("locks", "locks?unheld", "locks?format=grouped")

    def catalog(self):
        self.send("PUT", "catalog/register", {"Node": "host", "Address": "127.0.0.1", "Service": {
            "Service": "db", "SocketPath": "/run/db", "Connect": {"Native": True}}})
        self.get("health/instances", "health/instances?parts=all",
                 "catalog/node-services/host", "catalog/node-services/none",
                 "catalog/connect/db", "catalog/gateway-services/db", "health/connect/db",
                 "health/ingress/db", "dns/service/db", "dns/node/host", "dns/query/none", "dns/zone")
        for status, code in ("passing", 200), ("warning", 429), ("critical", 503):
            self.send("PUT", "agent/service/register",
                      {"Name": status, "Check": {"TTL": "1h", "Status": status}})
            self.get(f"health/service/{status}?expanded")
            for path in f"id/{status}", f"name/{status}", f"name/{status}?format=text":
                self.send("GET", f"agent/health/service/{path}", status=code)

    def acl_object(self, kind, body, id_field="ID"):
        """Creates, updates and reads an object, and returns its path."""
        path = f"acl/{kind}/{self.send('PUT', f'acl/{kind}', body)[id_field]}"
        self.send("PUT", path, body | {"Description": "updated"})
        self.get(path, f"acl/{kind}s")
        return path

    def logins(self):
        def openssl(*arguments, data=None):
            return subprocess.run(["openssl", *arguments], input=data, capture_output=True, check=True,
                                  cwd=self.cluster.directory).stdout

        def encode(data):
            return base64.urlsafe_b64encode(data).rstrip(b"=")

        openssl("genrsa", "-out", "key.pem", "2048")
        claims = {"sub": "job", "aud": "raftkv", "iat": int(time.time()), "exp": int(time.time()) + 3600}
        jwt = b".".join(encode(json.dumps(part).encode()) for part in ({"alg": "RS256"}, claims))
        jwt += b"." + encode(openssl("dgst", "-sha256", "-sign", "key.pem", data=jwt))
        role = self.acl_object("role", {
            "Name": "job", "Policies": [{"Name": "global-management"}],
            "NodeIdentities": [{"NodeName": "host", "Datacenter": "dc1"}],
            "TemplatedPolicies": [{"TemplateName": "builtin/service", "TemplateVariables": {"name": "db"}}]})
        method = self.acl_object("auth-method", {"Name": "ci", "Type": "jwt", "MaxTokenTTL": "1h", "Config": {
            "JWTValidationPubKeys": [openssl("rsa", "-pubout", "-in", "key.pem").decode()],
            "BoundAudiences": ["raftkv"], "ClaimMappings": {"sub": "name"}, "ClockSkewLeeway": "1m"}}, "Name")
        rule = self.acl_object("binding-rule", {"AuthMethod": "ci", "BindType": "role", "BindName": "job"})
        token = self.send("POST", "acl/login", {"AuthMethod": "ci", "BearerToken": jwt.decode()})
        self.get(f"acl/token/{token['AccessorID']}?expanded", "acl/policy/name/global-management")
        self.send("PUT", "acl/machine", {"Node": "worker7"})
        self.send("PUT", "acl/invitation")
        self.send("PUT", "acl/policy", {"Name": "raftkv-unused-invitation"})
        unused = self.send("PUT", "acl/token", {"Policies": [{"Name": "raftkv-unused-invitation"}]})
        self.send("DELETE", "acl/invitation", token=unused["SecretID"])
        self.send("POST", "acl/logout", token=token["SecretID"])
        for path in rule, method, role:
            self.send("DELETE", path)

    def single_sign_on(self):
        provider = Provider(Key("ES256", directory=self.cluster.directory))
        self.acl_object("auth-method", {"Name": "sso", "Type": "oidc", "Config": provider.config}, "Name")
        self.send("PUT", "acl/binding-rule", {"AuthMethod": "sso", "BindType": "node", "BindName": "a"})
        proof = {"AuthMethod": "sso", "ClientNonce": "0123456789abcdef"}
        url = self.send("POST", "acl/oidc/auth-url", {**proof, "RedirectURI": REDIRECT})["AuthURL"]
        self.send("POST", "acl/oidc/callback", {**proof, **provider.authorize(url)})
        self.send("PUT", "acl/config", {"ReadableSecrets": False})
        self.get("internal/ui/oidc-auth-methods", "acl/config")

    def restores(self) -> None:
        backup = self.node.request("GET", "/v1/snapshot", token=self.token).body
        self.send("PUT", "secret-prefix/newer/")
        self.send("PUT", "snapshot/restore", backup)

    def status(self):
        self.get("status/node", "status/stages", "agent/metrics", "agent/metrics?format=prometheus",
                 "agent/version", "operator/usage", "operator/autopilot/state")
        self.get("status/clients", "status/settings", "status/log")
        self.get("status/findings", "status/findings?consistent")
        self.send("PUT", "agent/reencrypt", status=400)
        self.send("PUT", "operator/autopilot/configuration", {"CleanupDeadServers": False})

    def members(self):
        """The new members never start."""
        def change(method, path, body=None):
            wait_for(f"{method} {path}", lambda: self.attempt(method, path, body).status == 200)
            self.get("cluster/members")

        first, second = self.cluster.make_node(4), self.cluster.make_node(5)
        change("POST", "operator/raft/transfer-leader")
        change("POST", "cluster/members", {"name": "n4", "peer_address": first.peer, "learner": True})
        change("PATCH", "cluster/members/n4", {"peer_address": second.peer})
        change("DELETE", "cluster/members/n4")
        change("POST", "cluster/members/replace", {"old": "n1", "name": "n5", "peer_address": first.peer})

    def unknown_token(self, paths):
        for template, methods in paths.items():
            for method in methods if template.startswith("/v1/") else ():
                self.attempt(method.upper(), re.sub(r"\{.*", "none", template[4:]), token="unknown")

    def run(self, paths):
        """`paths` is that section of openapi.yaml."""
        self.unknown_token(paths)
        for step in (self.settings, self.schemas, self.history, self.apps, self.rollouts, self.locks,
                     self.catalog, self.logins, self.single_sign_on, self.secrets, self.quotas,
                     self.restores, self.status,
                     self.members):
            step()
