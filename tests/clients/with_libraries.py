"""py-consul, npm consul and Patroni. Each step goes to another node, as behind a load balancer."""
import concurrent.futures
import os
import subprocess

import consul

from instances import WebServer, becomes, records
from patroni_store import PatroniStore

HERE = os.path.dirname(os.path.abspath(__file__))


def clients(cluster):
    return [consul.Consul(*cluster.address(place)) for place in range(3)]


def passing(client, service, **options):
    return [entry["Service"]["ID"] for entry in client.health.service(service, passing=True, **options)[1]]


def test_python_registers_sends_heartbeats_and_deregisters(cluster):
    a, b, c = clients(cluster)
    assert a.agent.service.register("cart", "cart-1", tags=["v1"], check=consul.Check.ttl("10m"))
    assert passing(b, "cart") == [] and c.catalog.services()[1]["cart"] == ["v1"]
    assert b.agent.check.ttl_pass("service:cart-1", notes="all well")
    assert passing(c, "cart", tag="v1") == ["cart-1"] and passing(c, "cart", tag="v2") == []
    assert a.health.checks("cart")[1][0]["Output"] == "all well"
    assert c.agent.service.deregister("cart-1") and a.catalog.service("cart")[1] == []
    assert not b.agent.check.ttl_pass("service:cart-1")


def test_python_sees_a_silent_instance_expire(cluster):
    a, b, c = clients(cluster)
    assert a.agent.service.register("mute", check=consul.Check.ttl("100ms"))
    assert b.agent.check.ttl_pass("service:mute")
    becomes(lambda: [(check["Status"], check["Output"]) for check in c.health.checks("mute")[1]],
            [("critical", "TTL expired")])


def test_python_waits_for_an_instance_and_takes_it_into_maintenance(cluster):
    a, b, c = clients(cluster)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        blocked = pool.submit(passing, a, "mail", index=a.health.service("mail")[0], wait="150s")
        assert b.agent.service.register("mail")
        assert blocked.result(timeout=120) == ["mail"]
    assert c.agent.service.maintenance("mail", "true", "upgrade") and passing(a, "mail") == []
    assert a.agent.service.maintenance("mail", "false") and passing(b, "mail") == ["mail"]


def test_python_has_a_port_checked(cluster):
    a, b, _ = clients(cluster)
    with WebServer("queue") as server:
        assert a.agent.service.register("queue", check=consul.Check.tcp(server.address, server.port, "1s"))
        becomes(lambda: passing(b, "queue"), ["queue"])
        assert b.agent.service.deregister("queue")


def test_python_registers_an_external_service(cluster):
    a, b, c = clients(cluster)
    assert a.catalog.register("outside", "127.0.3.1", service={"Service": "search"})
    assert [entry["Address"] for entry in b.catalog.service("search")[1]] == ["127.0.3.1"]
    assert c.catalog.deregister("outside") and a.catalog.service("search")[1] == []


def test_python_loses_its_lock_with_its_health(cluster):
    a, b, c = clients(cluster)
    assert a.agent.service.register("cron", check=consul.Check.ttl("10m"))
    assert a.agent.check.ttl_pass("service:cron")
    assert b.kv.put("cron/leader", "me", acquire=b.session.create(checks=["service:cron"]))
    assert c.agent.check.ttl_fail("service:cron")
    assert "Session" not in a.kv.get("cron/leader")[1]


def npm_recipe(cluster, recipe):
    ports = [str(cluster.address(place)[1]) for place in range(3)]
    subprocess.run(["node", f"{HERE}/services.js", recipe, *ports], check=True, timeout=120)


def test_npm_registers_sends_heartbeats_and_deregisters(cluster):
    npm_recipe(cluster, "heartbeats")


def test_npm_watches_an_instance_with_an_http_check(cluster):
    npm_recipe(cluster, "watch")


class PatroniMember(PatroniStore):
    """`server` stands in for Patroni's REST API and for PostgreSQL."""

    def __init__(self, url, server):
        super().__init__({"url": url, "scope": "batman", "name": server.name, "ttl": 120, "retry_timeout": 10,
                          "register_service": True, "service_check_interval": "1s"})
        self.server = server

    def announce(self, role, state="running"):
        """Performs one iteration of Patroni's main loop."""
        self.server.healthy_path = f"/{role}"
        self.get_cluster()
        assert self.touch_member({"role": role, "state": state, "api_url": f"{self.server.url}/patroni",
                                  "conn_url": f"postgres://127.0.0.1:{self.server.port}/postgres"})


def test_patroni_moves_the_name_of_the_primary_in_a_switchover(cluster):
    def ports_by_role():
        return [[int(record.split()[2])
                 for record in records("dig", cluster.dns_ports[2], f"{role}.batman.service.consul", "SRV")]
                for role in ("primary", "replica")]

    with WebServer("pg1") as one, WebServer("pg2") as two, \
            PatroniMember(cluster.url(0), one) as first, PatroniMember(cluster.url(1), two) as second:
        first.announce("master")
        second.announce("replica")
        becomes(ports_by_role, [[one.port], [two.port]])
        first.announce("replica")
        second.announce("master")
        becomes(ports_by_role, [[two.port], [one.port]])
        first.announce("replica", "stopped")
        second.announce("master", "stopped")
        assert cluster.get("catalog/service/batman") == []
