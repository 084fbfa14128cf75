"""SRV queries for services of ten instances: one node, and unbound with the same records as local-data."""
import os
import re
import statistics
import subprocess

from dns import message, query

from connections import request, send_all
from harness.cases import check
from harness.processes import cpu_s, free_port
from harness.waiting import wait_for
from programs import Registry, running

NAMES = [f"service-{number}.service.consul." for number in range(100)]
HOSTS = range(1, 11)
ROUNDS = 3

# Without the validator it has no trust anchor to update, and it may neither recurse nor ask anybody.
UNBOUND = """server:
    interface: 127.0.0.1@{port}
    outgoing-interface: 127.0.0.1
    do-ip6: no
    do-not-query-address: 0.0.0.0/0
    access-control: 127.0.0.0/8 refuse_non_local
    module-config: "iterator"
    local-zone: "." refuse
    local-zone: "consul." static
    num-threads: 1
    username: ""
    chroot: ""
    pidfile: ""
    directory: "{work}"
    use-syslog: no
    verbosity: 0
"""


def registrations(cluster):
    return [request("PUT", "catalog/register",
                    {"Node": f"host-{host}", "Address": f"127.0.1.{host}",
                     "Service": {"Service": service, "Port": cluster.idle_port},
                     "Check": {"Name": service, "ServiceID": service, "Status": "passing"}})
            for service in (name.split(".")[0] for name in NAMES) for host in HOSTS]


def records(cluster):
    return {f"1 1 {cluster.idle_port} 7f0001{host:02x}.addr.dc1.consul." for host in HOSTS}


def unbound_command(cluster, port):
    data = "".join(f'    local-data: "{name} 0 SRV {each}"\n' for name in NAMES for each in records(cluster))
    return ["unbound", "-d", "-c",
            cluster.write_file("unbound.conf", UNBOUND.format(port=port, work=cluster.directory) + data)]


def serves_all(cluster, port):
    answers = (query.tcp(message.make_query(name, "SRV"), "127.0.0.1", 10, port).answer for name in NAMES)
    return all(answer and set(map(str, answer[0])) == records(cluster) for answer in answers)


def press(server, port, queries, seconds):
    """Answers a second, and the server's microseconds for each. It has the first core, dnsperf the last."""
    cores = sorted(os.sched_getaffinity(0))
    for thread in os.listdir(f"/proc/{server.pid}/task"):
        os.sched_setaffinity(int(thread), cores[:1])
    before_s = cpu_s([server])
    out = subprocess.run(["taskset", "-c", str(cores[-1]), "dnsperf", "-s", "127.0.0.1", "-p", str(port),
                          "-a", "127.0.0.1", "-d", queries, "-e", "-q", "64", "-l", str(seconds)],
                         check=True, capture_output=True, text=True).stdout
    good = re.search(r"Response codes: +NOERROR (\d+) \(100.00%\)\n", out)
    check(good, f"not all answers were good:\n{out}")
    rate = float(re.search(r"Queries per second: +([\d.]+)", out)[1])
    return rate, (cpu_s([server]) - before_s) / int(good[1]) * 1e6


def dns(run):
    port = free_port()
    with Registry(run.build) as cluster, running(unbound_command(cluster, port)) as unbound:
        send_all(cluster, registrations(cluster))
        queries = cluster.write_file("queries", "".join(f"{name} SRV\n" for name in NAMES))
        place = (cluster.leader + 1) % 3
        servers = [(cluster.nodes[place], cluster.dns_ports[place]), (unbound, port)]
        wait_for("the same records at both",
                 lambda: all(serves_all(cluster, at) for _, at in servers), ignore=OSError)
        rounds = [[press(*each, queries, run.seconds / ROUNDS) for each in servers] for _ in range(ROUNDS)]
    for column, results in zip(("RaftKV", "unbound"), zip(*rounds)):
        rate, cost_us = map(statistics.median, zip(*results))
        run.show(f"DNS SRV queries for {len(HOSTS)} instances", column,
                 f"{rate:,.0f}/s, {cost_us:.1f} µs CPU each")
