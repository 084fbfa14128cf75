"""nginx and HAProxy, which know of instances through DNS alone and check none themselves."""
import contextlib
import urllib.error

from cluster import ask
from harness.processes import free_port
from instances import WebServer, becomes
from programs import running

PASSING = {"TTL": "10m", "Status": "passing"}

NGINX = """daemon off;
master_process off;
pid nginx.pid;
error_log stderr crit;
events {{}}
http {{
    access_log off;
    client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp;
    uwsgi_temp_path tmp; scgi_temp_path tmp;
    resolver {resolvers} valid=1s;
    server {{
        listen 127.0.0.1:{port};
        # Only a name in a variable is resolved again.
        set $site site.service.consul;
        location / {{ proxy_pass http://$site:{site_port}; }}
    }}
}}
"""

HAPROXY = """global
    maxconn 100
defaults
    mode http
    timeout connect 10s
    timeout client 10s
    timeout server 10s
resolvers raftkv
    nameserver n1 127.0.0.1:{dns[0]}
    nameserver n2 127.0.0.1:{dns[1]}
    nameserver n3 127.0.0.1:{dns[2]}
    accepted_payload_size 8192
    timeout resolve 100ms
    timeout retry 100ms
    hold valid 100ms
    hold nx 100ms
listen {service}
    bind 127.0.0.1:{port}
    balance roundrobin
    default-server resolvers raftkv init-addr none resolve-opts allow-dup-ip resolve-prefer ipv4
    server-template instance 16 _{service}._tcp.service.consul
"""


def who_answers(port):
    """The names of the instances that 20 requests reach, and the statuses of those that reach none."""
    def one():
        try:
            return ask("GET", f"http://127.0.0.1:{port}/")[1].decode()
        except urllib.error.HTTPError as error:
            return error.code

    return {one() for _ in range(20)}


def test_nginx_follows_a_service_to_another_address(cluster):
    port, site_port = free_port(), free_port()
    resolvers = " ".join(f"127.0.0.1:{each}" for each in cluster.dns_ports)
    path = cluster.write_file("nginx.conf", NGINX.format(resolvers=resolvers, port=port, site_port=site_port))
    with WebServer("blue", "127.0.0.1", site_port) as blue, \
            WebServer("green", "127.0.0.2", site_port) as green, \
            running(["nginx", "-e", "stderr", "-p", cluster.directory, "-c", path]):
        blue.register(cluster, "site", PASSING)
        becomes(lambda: who_answers(port), {"blue"})
        green.register(cluster, "site", PASSING)
        cluster.put("agent/check/fail/service:blue")
        becomes(lambda: who_answers(port), {"green"})
        for name in ("blue", "green"):
            cluster.put(f"agent/service/deregister/{name}")


@contextlib.contextmanager
def haproxy(cluster, service):
    """Runs HAProxy and yields a function that returns the instances reachable through it."""
    port = free_port()
    text = HAPROXY.format(dns=cluster.dns_ports, service=service, port=port)
    with running(["haproxy", "-q", "-db", "-f", cluster.write_file("haproxy.cfg", text)]):
        yield lambda: who_answers(port)


def test_haproxy_follows_an_instance_that_comes_fails_and_goes(cluster):
    with WebServer("old") as old, WebServer("new") as new, haproxy(cluster, "web") as reached:
        old.register(cluster, "web", PASSING)
        becomes(reached, {"old"})
        new.register(cluster, "web", {"HTTP": f"{new.url}/health", "Interval": "1s"})
        becomes(reached, {"old", "new"})
        new.healthy_path = None
        becomes(reached, {"old"})
        new.healthy_path = "/health"
        becomes(reached, {"old", "new"})
        cluster.put("agent/service/deregister/new")
        becomes(reached, {"old"})
        cluster.put("agent/service/deregister/old")
        becomes(reached, {503})


def test_haproxy_follows_twelve_instances_past_a_killed_leader(cluster):
    """Twelve instances do not fit into a 512-byte DNS response."""
    names = {f"api-{number}" for number in range(12)}
    with contextlib.ExitStack() as servers, haproxy(cluster, "api") as reached:
        for name in names:
            servers.enter_context(WebServer(name)).register(cluster, "api", PASSING)
        becomes(reached, names)
        cluster.nodes[cluster.leader].kill()
        assert reached() <= names
        cluster.leader = cluster.find_leader()
        cluster.put("agent/check/fail/service:api-0")
        becomes(reached, names - {"api-0"})
