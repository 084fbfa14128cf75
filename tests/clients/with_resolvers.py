"""dig and kdig, at a node and through a dnsmasq that forwards .consul."""
from harness.processes import free_port
from instances import becomes, lookup, records
from programs import running


def register(cluster, service, number, address, status="passing"):
    cluster.put("catalog/register",
                {"Node": f"{service}-{number}", "Address": address,
                 "Service": {"Service": service, "Port": cluster.idle_port, "Tags": [f"v{number}"]},
                 "Check": {"Name": "up", "ServiceID": service, "Status": status}})


def reads_every_kind_of_answer(cluster, tool, port, service):
    name = f"{service}.service.consul"
    register(cluster, service, 1, "::1")
    register(cluster, service, 2, "127.0.1.2", "critical")
    register(cluster, service, 3, "127.0.1.3")
    becomes(lambda: records(tool, port, name, "A"), ["127.0.1.3"])
    assert records(tool, port, name, "AAAA", "+tcp") == ["::1"]
    target = "7f000103.addr.dc1.consul."
    tagged = records(tool, port, f"_{service}._v3.service.consul", "SRV")
    assert tagged == [f"1 1 {cluster.idle_port} {target}"]
    assert records(tool, port, target, "A") == ["127.0.1.3"]
    assert "status: NOERROR" in lookup(tool, port, f"v3.{name}", "AAAA")
    assert "status: NXDOMAIN" in lookup(tool, port, f"v2.{name}", "A")
    assert "status: REFUSED" in lookup(tool, port, "elsewhere.test", "A")


def gets_a_long_answer_whole(cluster, tool, port, service):
    """40 records exceed these tools' UDP size limit, so they must retry over TCP."""
    for number in range(1, 41):
        register(cluster, service, number, f"127.0.2.{number}")
    becomes(lambda: records(tool, port, f"{service}.service.consul", "SRV"),
            [f"1 1 {cluster.idle_port} 7f0002{number:02x}.addr.dc1.consul." for number in range(1, 41)])


def test_dig_reads_short_and_long_answers(cluster):
    reads_every_kind_of_answer(cluster, "dig", cluster.dns_ports[0], "dig")
    gets_a_long_answer_whole(cluster, "dig", cluster.dns_ports[0], "dig-many")


def test_kdig_reads_short_and_long_answers(cluster):
    reads_every_kind_of_answer(cluster, "kdig", cluster.dns_ports[1], "kdig")
    gets_a_long_answer_whole(cluster, "kdig", cluster.dns_ports[1], "kdig-many")


def test_dnsmasq_forwards_consul_and_keeps_nothing_stale(cluster):
    port = free_port()
    with running(["dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null", "--no-resolv", "--no-hosts",
                  "--pid-file=", f"--log-facility={cluster.directory}/dnsmasq.log",
                  "--bind-interfaces", "--listen-address=127.0.0.1", f"--port={port}",
                  f"--server=/consul/127.0.0.1#{cluster.dns_ports[2]}"]):
        reads_every_kind_of_answer(cluster, "dig", port, "masq")
        gets_a_long_answer_whole(cluster, "dig", port, "masq-many")
        register(cluster, "masq", 2, "127.0.1.2")
        register(cluster, "masq", 3, "127.0.1.3", "critical")
        becomes(lambda: records("dig", port, "masq.service.consul", "A"), ["127.0.1.2"])
        assert records("dig", port, "v2.masq.service.consul", "A") == ["127.0.1.2"]
