#!/usr/bin/env python3
"""Traefik builds its routes from the catalog and from keys. Needs root."""
from harness.processes import HOST
from instances import WebServer
from programs import call, program, write_json
from scenario import READ_CATALOG, ScenarioCluster, cleanup, expect, launch, main

PORT = 8000


def expect_backends(what, host, wanted):
    """`wanted` has the names of the servers that respond, or the status of an error."""
    def backends():
        responses = [call(PORT, "GET", "/", headers={"Host": host}) for _ in range(8)]
        return {body if status == 200 else status for status, body in responses}
    expect(what, backends, wanted, within=90)


def scenario():
    traefik = program("traefik")
    cluster = ScenarioCluster(True)
    cluster.make_leader(3)
    token = cluster.token("traefik", READ_CATALOG + 'key_prefix "traefik" { policy = "read" }')
    blue, green = (cleanup.enter_context(WebServer(name)) for name in ("blue", "green"))
    tags = ["traefik.enable=true", "traefik.http.routers.shop.rule=Host(`shop.test`)"]
    url_key = "kv/traefik/http/services/docs/loadbalancer/servers/0/url"
    cluster.register("shop", blue, Tags=tags)
    cluster.put(url_key, blue.url)
    cluster.put("kv/traefik/http/routers/docs/rule", "Host(`docs.test`)")
    cluster.put("kv/traefik/http/routers/docs/service", "docs")

    address = cluster.node(1).client
    launch("traefik", [traefik, "--configFile", write_json("traefik.yaml", {
        "global": {"checkNewVersion": False, "sendAnonymousUsage": False},
        "entryPoints": {"web": {"address": f"{HOST}:{PORT}"}},
        "providers": {
            "consul": {"endpoints": [address], "token": token},
            # With this interval, only blocking queries can deliver the changes below.
            "consulCatalog": {"endpoint": {"address": address, "token": token}, "exposedByDefault": False,
                              "watch": True, "refreshInterval": "1h"}}})])
    expect_backends("tags define a route", "shop.test", {"blue"})
    expect_backends("keys define a route", "docs.test", {"blue"})
    cluster.register("shop", green, Tags=tags)
    expect_backends("a new instance gets requests", "shop.test", {"blue", "green"})
    blue.healthy_path = None
    expect_backends("a critical instance gets none", "shop.test", {"green"})

    cluster.kill_leader(3)
    blue.healthy_path = "/health"
    cluster.put(f"agent/service/maintenance/{green.port}?enable=true")
    expect_backends("recovery and maintenance apply after a failover", "shop.test", {"blue"})
    cluster.put(url_key, green.url)
    expect_backends("a changed key applies after a failover", "docs.test", {"green"})
    cluster.api("DELETE", "kv/traefik/http/routers/?recurse")
    expect_backends("deleting its keys removes a route", "docs.test", {404})


if __name__ == "__main__":
    main({"acl": scenario})
