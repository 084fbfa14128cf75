#!/usr/bin/env python3
"""consul-template renders keys and the catalog. Needs root.

The test uses the consul-template library that is built into Vault Agent.
"""
import pathlib

from harness.processes import HOST
from harness.waiting import wait_for_value
from programs import call, program, write_json
from scenario import READ_CATALOG, ScenarioCluster, expect, launch, main

# The template of each function, and its output before and after the changes.
TEMPLATES = {
    "key": ('{{ key "shop/color" }}', "blue", "green"),
    "keyOrDefault": ('{{ keyOrDefault "shop/size" "unset" }}', "unset", "large"),
    "ls": ('{{ range ls "shop" }}{{ .Key }};{{ end }}', "color;", "color;size;"),
    "tree": ('{{ range tree "shop" }}{{ .Key }};{{ end }}', "color;db/port;", "color;size;"),
    "service": ('{{ range service "prod.web" }}{{ .Node }}:{{ .Port }};{{ end }}', "a:80;", "b:80;"),
    "services": ("{{ range services }}{{ .Name }};{{ end }}", "consul;web;", "consul;db;web;"),
    "nodes": ("{{ range nodes }}{{ .Node }};{{ end }}", "a;b;c;n1;n2;n3;", "a;b;n1;n2;n3;"),
    "node": ('{{ with node "a" }}{{ range .Services }}{{ .ID }};{{ end }}{{ end }}', "web;", "db;web;"),
}


def start_agent(vault, variables):
    """The agent renders nothing until it has logged in to a Vault server."""
    launch("vault", [vault, "server", "-dev", "-dev-no-store-token", "-dev-root-token-id=test",
                     f"-dev-listen-address={HOST}:8200"])
    wait_for_value("Vault", lambda: call(8200, "GET", "/v1/sys/health")[0], 200)
    pathlib.Path("token").write_text("test")
    launch("agent", [vault, "agent", "-config", write_json("agent.json", {
        "vault": {"address": f"http://{HOST}:8200"},
        "auto_auth": {"method": [{"type": "token_file", "config": {"token_file_path": "token"}}]},
        "template": [{"contents": text, "destination": f"{name}.out"}
                     for name, (text, _, _) in TEMPLATES.items()]})], variables=variables)


def scenario():
    vault = program("vault")
    cluster = ScenarioCluster(True)
    cluster.make_leader(3)

    def register(node, service, tag, status):
        cluster.put("catalog/register", {
            "Node": node, "Address": f"{node}.test",
            "Service": {"Service": service, "Tags": [tag], "Port": 80 if service == "web" else 5432},
            "Check": {"Name": service, "ServiceID": service, "Status": status}})

    cluster.put("kv/shop/color", "blue")
    cluster.put("kv/shop/db/port", "5432")
    register("a", "web", "prod", "passing")
    register("b", "web", "prod", "critical")
    register("c", "web", "test", "passing")
    token = cluster.token("template", READ_CATALOG + 'key_prefix "shop" { policy = "read" }')
    start_agent(vault, cluster.client_variables(token))
    for name, (_, before, _) in TEMPLATES.items():
        expect(f"{name} is rendered", pathlib.Path(f"{name}.out").read_text, before, within=45)

    cluster.kill_leader(3)
    cluster.put("kv/shop/color", "green")
    cluster.put("kv/shop/size", "large")
    cluster.api("DELETE", "kv/shop/db/port")
    cluster.put("catalog/deregister", {"Node": "c"})
    register("a", "web", "prod", "critical")
    register("b", "web", "prod", "passing")
    register("a", "db", "prod", "passing")
    for name, (_, _, after) in TEMPLATES.items():  # sooner than the 60 s after which a query times out
        expect(f"{name} is updated after a failover", pathlib.Path(f"{name}.out").read_text, after, within=45)


if __name__ == "__main__":
    main({"acl": scenario})
