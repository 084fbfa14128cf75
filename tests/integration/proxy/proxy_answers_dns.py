#!/usr/bin/env python3
"""A proxy answers DNS as a member does, and saves its lookups for a restart during an outage. SEED selects
the sequence."""
import contextlib
import http.server
import json
import os
import random
import socket
import struct
import subprocess
import threading
import time
from pathlib import Path

import dns.message
import dns.query
import dns.rcode
import dns.rdatatype
import dns.rrset

from harness.build import RAFTKV, RAFTKVD
from harness.cases import cases_in, check, run_cases, same, setting
from harness.client import try_request
from harness.cluster import Cluster
from harness.processes import free_port, is_sanitized, resident_kib
from harness.proxy import Proxy
from harness.waiting import pause, wait_for, wait_for_value

ROOT, MACHINE, PROGRAM = (f"5ec2e75e-0000-4000-8000-00000000000{digit}" for digit in "012")
READ_ALL = 'service_prefix "" {policy="read"} node_prefix "" {policy="read"}'
WEB, LOOKUP = "web.service.consul", "/v1/health/service/web"
FOUND, FAILED = ["NOERROR", "A 10.0.0.1"], ["SERVFAIL"]


class Passage(http.server.BaseHTTPRequestHandler):
    """Stands between the proxy and the node, records the requests, and can hold them back."""
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        self.server.world.connections += 1
        with contextlib.suppress(OSError):
            super().handle()

    def do_GET(self):
        world = self.server.world
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if "slow" in self.path:
            world.release.wait()
        got = try_request(world.node.client, self.command, self.path, body or None, dict(self.headers))
        status = 404 if world.is_old and self.path.startswith("/v1/dns/") else got.status
        world.seen.append((self.path, status))
        self.close_connection = status == 0
        if status:
            self.send_response_only(status)
            for name, value in got.headers.items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(got.body)

    do_PUT = do_GET

    def log_message(self, *_):
        pass


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 256


class World(contextlib.ExitStack):
    """A node with ACLs and DNS, and a proxy whose default token is the node's DNS token."""

    def __init__(self, *flags, proxy_flags=()):
        super().__init__()
        self.seen, self.connections, self.release, self.is_old = [], 0, threading.Event(), False
        passage = Server(("127.0.0.1", 0), Passage)
        passage.world, address = self, f"127.0.0.1:{passage.server_port}"
        threading.Thread(target=passage.serve_forever, daemon=True).start()
        self.port, self.member_port = free_port(), free_port()
        self.cluster = self.enter_context(Cluster(RAFTKVD, 1, [
            "--busy-poll=off", "--acl=on", f"--dns-token={MACHINE}", f"--client-advertise={address}",
            f"--dns-listen=127.0.0.1:{self.member_port}", *flags]))
        self.callback(self.release.set)
        self.node, self.folder = self.cluster.nodes[0], Path(self.cluster.directory)
        self.bootstrap()
        self.register("web")
        (self.folder / "token").write_text(MACHINE)
        self.file = self.folder / "members.lookups"
        self.proxy = self.enter_context(Proxy(RAFTKV, self.folder, [address], [
            f"--dns-listen=127.0.0.1:{self.port}", f"--default-token-file={self.folder}/token",
            f"--members-file={self.folder}/members", *proxy_flags]))
        wait_for_value("the first answer", lambda: self.ask(WEB), FOUND, 20)

    def bootstrap(self):
        self.put("acl/bootstrap?insecure-peers", {"BootstrapSecret": ROOT}, token="")
        self.policy = self.put("acl/policy", {"Name": "dns", "Rules": READ_ALL})["ID"]
        self.accessors = {each: self.put("acl/token", {"SecretID": each, "Policies": [{"Name": "dns"}]})[
            "AccessorID"] for each in (MACHINE, PROGRAM)}

    def put(self, path, body=None, method="PUT", token=ROOT):
        got = self.node.request(method, f"/v1/{path}", body, token=token)
        same(got.status, 200, f"{path}: {got.body}")
        return json.loads(got.body or "null")

    def register(self, service, address="10.0.0.1"):
        self.put("catalog/register", {"Node": service, "Address": address, "Service": {"Service": service}})

    def ask(self, name, kind="A", port=None, send=dns.query.udp):
        return lines_of(send(query(name, kind), "127.0.0.1", port=port or self.port, timeout=60))

    def expect(self, name, lines):
        """On a busy machine, the first query for a name can time out."""
        wait_for_value(name, lambda: self.ask(name), lines)

    def restart_proxy(self):
        if self.proxy.process:
            self.proxy.stop()
        self.proxy.__enter__()

    def requests_for(self, word):
        return [status for path, status in self.seen if word in path]


def query(name, kind="A"):
    return dns.message.make_query(name, kind, use_edns=0, payload=4096)


def lines_of(answer):
    """A TTL of 0 is left out."""
    return [dns.rcode.to_text(answer.rcode()), *sorted(
        f"{dns.rdatatype.to_text(records.rdtype)} {record}" + (f" ttl {records.ttl}" if records.ttl else "")
        for records in answer.answer + answer.additional for record in records)]


def upstream(server):
    """Gives every host name one address."""
    with contextlib.suppress(OSError):
        while True:
            data, peer = server.recvfrom(4096)
            answer = dns.message.make_response(asked := dns.message.from_wire(data))
            if asked.question[0].rdtype == dns.rdatatype.A:
                answer.answer.append(dns.rrset.from_text(asked.question[0].name, 60, "IN", "A", "10.9.9.9"))
            server.sendto(answer.to_wire(), peer)


def change_at_random(world, chance, queries):
    node, service = chance.choice(["h1", "H2", "h.3"]), chance.choice(["api", "API", "db"])
    choice = chance.random()
    if choice < 0.7:
        world.put("catalog/register", {
            "Node": node, "Address": f"10.1.0.{chance.randrange(1, 4)}",
            "NodeMeta": {"os": chance.choice("aé")},
            "TaggedAddresses": chance.choice([{}, {"lan_ipv6": "fd00::1"}]),
            "Service": {"Service": service, "Port": chance.randrange(1, 4), "Tags": chance.sample("abC", 2),
                        "Address": chance.choice(["", "10.2.0.1", "fd00::2"]),
                        "Weights": {"Passing": chance.randrange(1, 9), "Warning": 1},
                        "Meta": {"dns-priority": chance.choice("12x")}},
            "Check": {"Name": service, "ServiceID": service,
                      "Status": chance.choice(["passing", "passing", "warning", "critical"])}})
    elif choice < 0.8:
        world.put("catalog/deregister", {"Node": node})
    elif choice < 0.9:
        world.put(f"query/{queries}", {"Name": "q", "DNS": {"TTL": chance.choice(["", "0s", "9s"])},
                                       "Service": {"Service": service, "Tags": chance.choice([[], ["!a"]])}})
    else:
        hidden = chance.choice(["", 'service "db" {policy="deny"}', 'node "h1" {policy="deny"}'])
        world.put(f"acl/policy/{world.policy}", {"Name": "dns", "Rules": f"{READ_ALL} {hidden}"})


def test_answers_equal_those_of_a_member_after_random_changes():
    seed = int(setting("SEED", 1))
    chance = random.Random(seed)
    names = [f"{name}.consul" for name in (
        "api.service", "Api.service.east", "c.api.service", "_api._b", "_db._tcp.service", "db.service.dc1",
        "q.query", "_q._tcp.query", "none.query", "h1.node", "h2.node.east", "h.3.node", "none.node", "ns",
        "0a010001.addr.east", "service", "east", "far.service", "alias.service", "_._tcp.service",
        r"a/\.\./%2f?&#\032\255.service", r"\255&x=\000.web.service", r"\..node", "x" * 63 + ".query")]
    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.bind(("127.0.0.1", 0))
        threading.Thread(target=upstream, args=[server], daemon=True).start()
        with World("--datacenter=east", f"--dns-recursors=127.0.0.1:{server.getsockname()[1]}") as world:
            world.register("far", "db.example.test")
            world.register("alias", "far.service.consul")
            queries = world.put("query", {"Name": "q", "Service": {"Service": "api"}}, "POST")["ID"]

            def differences(send):
                pairs = {(name, kind): (world.ask(name, kind, send=send),
                                        world.ask(name, kind, world.member_port, send))
                         for name in [*names, "consul"] for kind in ("A", "AAAA", "SRV", "TXT", "NS")}
                return {asked: pair for asked, pair in pairs.items() if pair[0] != pair[1]}
            for step in range(8):
                for _ in range(5):
                    change_at_random(world, chance, queries)
                send = dns.query.tcp if step % 2 else dns.query.udp
                wait_for_value(f"equal answers with SEED={seed}", lambda: differences(send), {}, 10)
            check("A 10.9.9.9" in world.ask("alias.service.consul"), "the recursor was not used")
            same(world.ask("1.0.0.10.in-addr.arpa", "PTR"), ["REFUSED"])
            same(world.ask("example.test"), ["REFUSED"])
            same(world.node.json("/v1/dns/zone")["Recursors"], [], "the recursors for an anonymous caller")


def test_the_settings_of_the_members_apply():
    with World("--dns-only-passing=yes") as world:
        world.put("catalog/register", {"Node": "w", "Address": "10.0.0.2", "Service": {"Service": "tired"},
                                       "Check": {"Name": "c", "ServiceID": "tired", "Status": "warning"}})
        world.expect("tired.service.consul", ["NXDOMAIN"])
        world.node.stop()
        world.node.flags[world.node.flags.index("--dns-only-passing=yes")] = "--dns-ttl=7s"
        world.node.start()
        world.expect("tired.service.consul", ["NOERROR", "A 10.0.0.2 ttl 7"])


def test_steady_queries_cost_few_requests_and_see_a_change_within_a_second():
    with World() as world:
        world.seen.clear()
        began = time.monotonic()
        while len(world.requests_for("web")) < 2:
            same(world.ask(WEB), FOUND)
            pause(0.002)
        check(time.monotonic() - began > 0.6, "the requests follow each other too soon")
        same(set(world.requests_for("web")), {204}, "the statuses for an unchanged service")
        world.register("web", "10.0.0.2")
        changed = time.monotonic()
        world.expect(WEB, ["NOERROR", "A 10.0.0.2"])
        check(not setting("RK_BENCH", "") or time.monotonic() - changed < 1, "the change took over a second")
        # A name that was not asked for a while gets its old answer only if the member is slow.
        world.register("web", "10.0.0.3")
        pause(4)
        began = time.monotonic()
        lines = world.ask(WEB)
        check(lines == ["NOERROR", "A 10.0.0.3"] or time.monotonic() - began > 0.7, "it has not waited")


def test_a_slow_lookup_delays_no_other_query_and_ends_in_servfail():
    with World() as world:
        world.register("db")
        for kind, send, receive in ((socket.SOCK_DGRAM, lambda link, asked: link.send(asked.to_wire()),
                                     dns.query.receive_udp),
                                    (socket.SOCK_STREAM, dns.query.send_tcp, dns.query.receive_tcp)):
            with socket.socket(type=kind) as link:
                link.connect(("127.0.0.1", world.port))
                link.settimeout(60)
                for name in f"slow{kind}", "db":
                    send(link, query(f"{name}.service.consul"))
                if kind == socket.SOCK_STREAM:
                    link.shutdown(socket.SHUT_WR)
                same([lines_of(receive(link)[0]) for _ in range(2)], [FOUND, FAILED])


def test_random_names_use_bounded_resources_and_displace_nothing():
    with World() as world, socket.socket(type=socket.SOCK_DGRAM) as link:
        link.connect(("127.0.0.1", world.port))
        template = query("slow-0000000.service.consul").to_wire()
        before_kib = resident_kib(world.proxy.process)
        for number in range(30000):
            link.send(template.replace(b"0000000", b"%07d" % number))
            if number % 100 == 0:
                same(world.ask(WEB), FOUND, "the answer during the flood")
        world.register("web", "10.0.0.2")
        world.expect(WEB, ["NOERROR", "A 10.0.0.2"])
        world.register("new")
        world.expect("new.service.consul", FOUND)
        sockets = len(os.listdir(f"/proc/{world.proxy.pid}/fd"))
        check(sockets < 100, f"{sockets} descriptors are open")
        grown_kib = resident_kib(world.proxy.process) - before_kib
        check(is_sanitized(RAFTKV) or grown_kib < 20 << 10, f"the proxy has grown by {grown_kib} KiB")
        world.release.set()
        world.expect("none.service.consul", ["NXDOMAIN"])
        world.restart_proxy()
        check(b'"Nodes":[]' not in world.file.read_bytes(), "a name that does not exist was stored")


def test_without_an_answer_it_says_servfail():
    with World() as world:
        world.expect("none.service.consul", ["NXDOMAIN"])
        world.is_old = True
        same(world.ask("other.service.consul"), FAILED)
        wait_for("the advice", lambda: "upgrade the members" in world.proxy.log())
        same(world.ask(WEB), FOUND)
        world.node.kill()
        world.expect("none.service.consul", FAILED)
        for name in "new.service", "new.query", "new.node", "v1.web.service":
            same(world.ask(f"{name}.consul"), FAILED, name)
        same(world.ask(WEB), FOUND)


def test_missing_permissions_are_logged_and_a_deleted_token_loses_its_answers():
    with World() as world:
        world.put(f"acl/policy/{world.policy}",
                  {"Name": "dns", "Rules": READ_ALL + ' service "db" {policy="deny"}'})
        world.expect("db.service.consul", ["NXDOMAIN"])
        wait_for("the reason", lambda: "db gets NXDOMAIN, because the default token" in world.proxy.log())
        world.put(f"acl/token/{world.accessors[MACHINE]}", method="DELETE")
        world.expect(WEB, FAILED)
        world.node.kill()
        world.restart_proxy()
        same(world.ask(WEB), FAILED)


def test_it_listens_only_on_loopback_and_serves_http_if_the_port_is_taken():
    for address in "0.0.0.0:8600", ":8600", "10.0.0.1:53", "127.0.0.1", "yes":
        for flags, variable in ([f"--dns-listen={address}"], ""), ([], address):
            ran = subprocess.run([RAFTKV, "proxy", "--addr=127.0.0.1:1", "--dry-run", *flags], text=True,
                                 env=os.environ | {"RAFTKV_PROXY_DNS_LISTEN": variable}, capture_output=True)
            same((ran.returncode, "expected a loopback address" in ran.stderr), (2, True), ran.stderr)
    with World() as world:
        for kind in socket.SOCK_DGRAM, socket.SOCK_STREAM:
            world.proxy.stop()
            with socket.socket(type=kind) as other:
                other.bind(("127.0.0.1", world.port))
                if kind == socket.SOCK_STREAM:
                    other.listen()
                world.restart_proxy()
                wait_for("the warning", lambda: "serving HTTP but not DNS" in world.proxy.log())
                same(world.proxy.request("GET", LOOKUP).status, 200)
        world.proxy.flags.remove(f"--dns-listen=127.0.0.1:{world.port}")
        (world.folder / "proxy.env").write_text("RAFTKV_PROXY_DNS_LISTEN=off\r\n")
        world.restart_proxy()
        check("serving HTTP but not DNS" in world.proxy.log(), "an invalid setting is not reported")


def test_saved_answers_outlast_a_crash_and_hold_no_secrets():
    with World() as world:
        world.put("kv/the-key", "the-value")
        same(world.proxy.request("GET", "/v1/kv/the-key?raw", token=ROOT).body, b"the-value")
        definition = {"Name": "q", "Token": ROOT, "Service": {"Service": "web"}}
        query_id = world.put("query", definition, "POST")["ID"]
        world.expect(f"{query_id}.query.consul", FOUND)
        world.register("the-last")
        asked = [(LOOKUP, ""), (f"{LOOKUP}?passing", PROGRAM),
                 (f"/v1/health/service/the-last?token={ROOT}", "")]
        bodies = [world.proxy.request("GET", path, token=token).body for path, token in asked]
        world.node.kill()
        wait_for("the file", lambda: world.file.exists() and b"the-last" in world.file.read_bytes())
        world.proxy.kill()
        same(world.file.stat().st_mode & 0o777, 0o600)
        for secret in ROOT, MACHINE, PROGRAM, query_id, "the-key", "the-value":
            check(secret.encode() not in world.file.read_bytes(), f"the file has {secret}")
        pause(1)
        for _ in range(2):
            world.restart_proxy()
            same((world.ask(WEB), world.ask(WEB, send=dns.query.tcp)), (FOUND, FOUND))
            for (path, token), body in zip(asked, bodies):
                got = world.proxy.request("GET", path, token=token)
                same((got.status, got.body, got.headers["X-Cache"]), (200, body, "HIT"), path)
                check(int(got.headers["Age"]) >= 1, "the age has begun anew")
        for path, token in (LOOKUP, PROGRAM), (f"{LOOKUP}?max_stale=1s", ""), (f"{LOOKUP}?consistent", ""):
            same(world.proxy.request("GET", path, token=token).status, 500, path)


def crc32c(data):
    value = 0xffffffff
    for byte in data:
        value ^= byte
        for _ in range(8):
            value = value >> 1 ^ (0x82f63b78 if value & 1 else 0)
    return value ^ 0xffffffff


def written_earlier(contents, hours):
    at = len("raftkv-lookups 1\n") + 4 + 32
    written_ms = struct.unpack_from("<Q", contents, at)[0] - int(hours * 3600000)
    contents = contents[:at] + struct.pack("<Q", written_ms) + contents[at + 8:-4]
    return contents + struct.pack("<I", crc32c(contents))


def test_a_file_that_is_damaged_or_too_old_is_not_used():
    with World() as world:
        same(world.proxy.request("GET", LOOKUP).status, 200)
        world.node.kill()
        world.proxy.stop()
        good = world.file.read_bytes()

        def start_with(contents):
            world.proxy.kill()
            world.file.write_bytes(contents)
            world.restart_proxy()
        for contents in b"", good[:19], good[:-1], good.replace(b"10.0.0.1", b"10.0.0.7"), b"\0" * len(good):
            start_with(contents)
            wait_for("the reason", lambda: "it is damaged" in world.proxy.log())
        same(world.ask(WEB), FAILED)
        start_with(written_earlier(good, -1))
        same(world.ask(WEB), FOUND, "with a clock that is behind")
        start_with(written_earlier(good, 71.9))
        same((world.ask(WEB), int(world.proxy.request("GET", LOOKUP).headers["Age"]) // 3600), (FOUND, 71))
        start_with(written_earlier(good, 72))
        same(world.ask(WEB), FAILED)
        start_with(written_earlier(good, 72 - 15 / 3600))
        world.expect(WEB, FAILED)
        same(world.proxy.request("GET", LOOKUP).status, 500)


def test_answers_of_another_cluster_are_not_used():
    with World() as world:
        world.proxy.stop()
        foreign = world.file.read_bytes()
        world.node.kill()
        world.node.data_dir += "-new"
        world.cluster.start()
        world.bootstrap()
        world.restart_proxy()
        wait_for("the reason", lambda: "dropping the saved lookups" in world.proxy.log())
        world.node.kill()
        same(world.ask(WEB), FAILED)
        world.proxy.stop()
        world.file.write_bytes(foreign)
        world.restart_proxy()
        wait_for("the reason", lambda: "it is from another cluster" in world.proxy.log())
        same(world.ask(WEB), FAILED)


def test_the_file_is_written_rarely_and_a_failed_write_delays_nothing():
    with World() as world:
        versions, began = set(), time.monotonic()
        for number in range(2, 7):
            world.register("web", f"10.0.0.{number}")
            while world.proxy.request("GET", f"{LOOKUP}?tag={time.monotonic()}").status == 200 and \
                    world.ask(WEB) != ["NOERROR", f"A 10.0.0.{number}"]:
                versions.add(world.file.exists() and world.file.stat().st_mtime_ns)
        check(2 ** (len(versions) - 3) <= time.monotonic() - began, f"{len(versions)} versions of the file")
        world.proxy.stop()
        world.file.unlink()
        world.file.mkdir()
        world.restart_proxy()
        world.expect(WEB, ["NOERROR", "A 10.0.0.6"])
        wait_for("the error", lambda: f"cannot write {world.file}" in world.proxy.log())
        world.file.rmdir()
        wait_for("the next attempt", world.file.exists)


def test_a_named_proxy_keeps_its_answer_while_checks_recover_from_an_outage():
    with World(proxy_flags=["--node=m"]) as world:
        world.proxy.stop()
        world.put("catalog/deregister", {"Node": "web"})
        world.node.kill()
        world.restart_proxy()
        pause(5)  # a shorter gap is no outage
        world.cluster.start()
        world.expect("none.service.consul", ["NXDOMAIN"])
        same(world.ask(WEB), FOUND)
        world.register("web", "10.0.0.2")
        world.expect(WEB, ["NOERROR", "A 10.0.0.2"])


def test_a_running_proxy_does_not_save_the_answers_of_its_former_cluster():
    with World() as world:
        world.node.kill()
        world.node.data_dir += "-new"
        world.cluster.start()
        world.bootstrap()
        world.register("db")
        wait_for("the switch", lambda: "dropping the saved lookups" in world.proxy.log())
        world.expect("db.service.consul", FOUND)
        world.node.kill()
        world.restart_proxy()
        same((world.ask("db.service.consul"), world.ask(WEB)), (FOUND, FAILED))


def test_saved_answers_follow_the_cluster_and_not_the_first_address():
    with World() as world:
        world.proxy.stop()
        member, retired = world.proxy.flags[1], f"127.0.0.1:{free_port()}"
        (world.folder / "members").unlink()
        world.proxy.flags[1] = f"{retired},{member}"
        world.restart_proxy()
        world.expect(WEB, FOUND)
        world.node.kill()
        for addresses, expected in (member, FOUND), (f"127.0.0.1:{free_port()}", FAILED):
            world.proxy.flags[1] = addresses
            world.restart_proxy()
            same(world.ask(WEB), expected)


def test_names_under_a_template_do_not_displace_other_answers():
    with World() as world:
        world.put("query", {"Name": "geo", "Template": {"Type": "name_prefix_match"},
                            "Service": {"Service": "web"}}, "POST")
        same(world.proxy.request("GET", LOOKUP).status, 200)
        for number in range(4200):
            world.expect(f"geo{number}.query.consul", FOUND)
        world.node.kill()
        same((world.ask(WEB), world.proxy.request("GET", LOOKUP).status), (FOUND, 200))


def test_dns_leaves_the_machine_its_rate_of_requests():
    with World("--max-requests-per-client=30") as world:
        for number in range(200):
            world.expect(f"none{number}.service.consul", ["NXDOMAIN"])
        same([path for path, status in world.seen if status == 429], [])


run_cases(cases_in(globals()))
