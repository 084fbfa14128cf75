#!/usr/bin/env python3
"""What a proxy sends, repeats, stores and refuses, as mock nodes see it."""
import collections
import concurrent.futures
import contextlib
import http.client
import http.server
import json
import random
import subprocess
import tempfile
import threading
import time
from pathlib import Path

from harness.build import RAFTKV
from harness.cases import cases_in, check, run_cases, same
from harness.proxy import Proxy
from harness.waiting import wait_for

LOOKUP = "/v1/health/service/"
Seen = collections.namedtuple("Seen", "node method target headers body")


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        node, world = self.server, self.server.world
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if node.is_down:
            answer = None
        elif self.path == "/v1/status/node":
            node.probes += 1
            text = json.dumps({"ready": node.is_ready, "leader": "n1", "cluster_id": node.cluster,
                               "client_addresses": [each.address for each in world.listed]})
            answer = 200, text, node.headers
        else:
            seen = Seen(node, self.command, self.path, self.headers, body)
            world.seen.append(seen)
            answer = world.respond(seen)
        self.close_connection = answer is None
        if answer:
            status, text, headers = answer
            self.send_response(status)
            for name, value in ({"Content-Length": len(text), "X-Consul-Index": 7} | headers).items():
                self.send_header(name, value)
            self.end_headers()
            self.wfile.write(text.encode())
            self.close_connection = "Content-Length" in headers

    do_PUT = do_DELETE = do_GET

    def log_message(self, *_):
        pass


class MockNode(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, world):
        super().__init__(("127.0.0.1", 0), Handler)
        self.world, self.cluster, self.is_down, self.probes = world, "ours", False, 0
        self.is_ready, self.headers = True, {}  # of its status
        self.address = f"127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        pass  # the proxy has hung up


class World(contextlib.ExitStack):
    """respond(seen) returns the status, text and headers, or None to close the connection."""

    def __init__(self, count=2):
        super().__init__()
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.nodes = self.listed = [MockNode(self) for _ in range(count)]
        self.seen = []
        self.respond = lambda seen: (200, f"for {seen.headers['X-Consul-Token']}", {})

    def proxy(self, *flags, wrapper=()):
        proxy = Proxy(RAFTKV, self.folder, [self.nodes[0].address], flags)
        proxy.wrapper = list(wrapper)
        self.enter_context(proxy)
        wait_for("the first probe", lambda: "using" in proxy.log())
        return proxy

    def file(self, name, text):
        (self.folder / name).write_text(text)
        return str(self.folder / name)

    def script(self, *answers):
        """The last answer is repeated."""
        self.seen = []
        self.respond = lambda _: answers[min(len(self.seen), len(answers)) - 1]

    def go_down(self):
        for node in self.nodes:
            node.is_down = True


def error(status, code, outcome=None):
    return status, code, {"X-Raftkv-Error": code} | ({"X-Raftkv-Outcome": outcome} if outcome else {})


def statuses(proxy, requests):
    """Sends GET requests, given as (path, headers), at the same time."""
    with concurrent.futures.ThreadPoolExecutor(len(requests)) as pool:
        return list(pool.map(lambda each: proxy.request("GET", each[0], headers=each[1]).status, requests))


def test_the_proxy_says_that_it_has_not_decided_on_its_name():
    with World() as world:
        world.respond = lambda seen: (200, "{}", {}) if "agent/self" in seen.target else None
        proxy = world.proxy("--node=m")

        def pending():
            return proxy.request("GET", "/v1/agent/self").headers.get("X-Raftkv-Name-Pending")
        wait_for("the header", lambda: pending() == "m")
        world.respond = lambda seen: (200, "{}", {})
        wait_for("the decision", lambda: pending() is None)
        own = [seen for seen in world.seen if seen.method == "PUT"]
        same({seen.headers["X-Raftkv-Relayed"] for seen in own}, {None}, "its own requests")


def test_a_write_is_repeated_only_if_it_cannot_be_applied_twice():
    done, keyed = (200, "true", {}), {"Idempotency-Key": "k"}
    not_done, unknown = error(500, "no-leader", "not-done"), error(500, "server-error", "unknown")
    with World() as world:
        proxy = world.proxy()
        for path, headers, answers, expected in [
            ("kv/a", {}, [None, done], (500, "unknown", 1)),  # on a kept connection, where libcurl repeats
            ("kv/a", {}, [unknown, done], (500, "unknown", 1)),
            ("kv/a", {}, [error(500, "no-leader"), done], (500, None, 1)),
            ("kv/a", {}, [not_done, done], (200, None, 2)),
            ("kv/a", {}, [not_done, None, done], (500, "unknown", 2)),
            ("kv/a", keyed, [None, done], (200, None, 2)),
            ("kv/a", keyed, [unknown, done], (200, None, 2)),
            ("kv/a", keyed, [unknown, error(403, "forbidden", "not-done")], (403, "unknown", 2)),
            ("kv/a", keyed, [None, error(403, "forbidden", "not-done")], (403, "unknown", 2)),
            ("session/renew/x", {}, [None, done], (200, None, 2)),
        ]:
            world.script(*answers)
            got = proxy.request("PUT", "/v1/" + path, "value", headers=headers)
            same((got.status, got.headers["X-Raftkv-Outcome"], len(world.seen)), expected, str(answers))
            same({seen.body for seen in world.seen}, {b"value"})
        world.go_down()
        wait_for("the outage", lambda: proxy.request("GET", "/readyz").status == 503)
        same(proxy.request("PUT", "/v1/kv/a", "value").headers["X-Raftkv-Outcome"], "not-done")


def test_a_response_that_is_cut_off_never_looks_complete():
    large = random.Random(1).randbytes(10 << 20).hex()
    with World() as world:
        proxy = world.proxy()
        world.script((200, "half", {"Content-Length": 8}), (200, "complete", {}))
        same(proxy.request("GET", "/v1/kv/a").body, b"complete")
        world.script((200, large, {}))
        check(proxy.request("GET", "/v1/snapshot").body == large.encode(), "a large body has changed")
        world.script((200, large, {"Content-Length": len(large) + 1}))
        same(proxy.request("GET", "/v1/snapshot").status, 0)


def test_requests_arrive_unchanged_and_from_this_machine():
    with World() as world:
        proxy = world.proxy()
        proxy.request("PUT", "/v1/kv/a/../b//%2F#c?x=%20+&y", b"\0\xff", headers={
            "X-Forwarded-For": "10.9.9.9", "Forwarded": "for=10.9.9.9", "Accept": "a/b", "If-Match": ""})
        seen, = world.seen
        same((seen.target, seen.body), ("/v1/kv/a/../b//%2F%23c?x=%20+&y", b"\0\xff"))
        names = "X-Forwarded-For", "Forwarded", "Content-Type", "Accept", "If-Match", "X-Raftkv-Relayed"
        same([seen.headers[name] for name in names], [None, None, None, "a/b", "", "1"])
        world.script(error(409, "a-future-code"))
        same(proxy.request("GET", "/v1/kv/a").headers.get_all("X-Raftkv-Error"), ["a-future-code"])


def test_only_the_default_token_is_added_and_only_for_local_programs():
    with World() as world:
        root = world.file("root", "management")
        defaults = world.file("env", f"RAFTKV_ADDR={world.nodes[0].address}\nRAFTKV_TOKEN_FILE={root}\n")
        for variable in f"RAFTKV_CLIENT_ENV={defaults}", "RAFTKV_TOKEN=management":
            same(world.proxy(wrapper=["env", variable]).request("GET", "/v1/kv/a").body, b"for None")
        proxy = world.proxy("--default-token-file", world.file("token", "first\n"))
        for query, headers, expected in [
            ("", {}, "first"), ("?token=", {"X-Consul-Token": ""}, "first"),
            ("", {"Host": "localhost"}, "first"), ("", {"X-Consul-Token": "own"}, "own"),
            ("?t%6fken=own", {}, None), ("", {"Authorization": "bearer own"}, None),
            ("", {"Origin": "http://page.example"}, None), ("", {"Sec-Fetch-Site": "cross-site"}, None),
        ]:
            same(proxy.request("GET", "/v1/kv/a" + query, headers=headers).body.decode(), f"for {expected}")
        for host in "rebound.example:8500", "0.0.0.0:8500":
            same(proxy.request("GET", "/v1/kv/a", headers={"Host": host}).status, 403, host)
        proxy.request("GET", LOOKUP + "db")
        world.file("token", "second")
        same(proxy.request("GET", "/v1/kv/a").body, b"for second")
        world.go_down()
        same(proxy.request("GET", LOOKUP + "db").body, b"for first")


def test_stored_answers_belong_to_their_tokens_until_a_refusal():
    with World() as world:
        proxy = world.proxy()
        pairs = [(token, name) for token in ("a", "b", "c", "") for name in ("db", "web")]
        for token, name in pairs:
            same(proxy.request("GET", LOOKUP + name, token=token).status, 200)
        for token, path, code in [("a", "/v1/kv/x", "token-not-found"),
                                  ("b", LOOKUP + "db", "permission-denied"),
                                  ("c", "/v1/query/q/execute", "token-not-found"),
                                  ("c", "/v1/kv/x", "permission-denied")]:
            world.script(error(403, code))
            same(proxy.request("GET", path, token=token).status, 403)
        world.go_down()
        for token, name in pairs[3:]:
            same(proxy.request("GET", LOOKUP + name, token=token).body.decode(), f"for {token or None}")
        refused = [(LOOKUP + name, {"X-Consul-Token": token}) for token, name in [*pairs[:3], ("d", "db")]]
        refused += [(LOOKUP + "db?token=d", {}), (LOOKUP + "db", {"Authorization": "Bearer d"})]
        same(statuses(proxy, refused), [500] * 6)


def test_default_token_shares_no_stored_answer_with_another():
    with World() as world:
        proxy = world.proxy("--default-token-file", world.file("token", "default"))
        own = {"X-Consul-Token": "own"}
        stored = [(LOOKUP + "db", {}), (LOOKUP + "web", own)]
        same(statuses(proxy, stored), [200, 200])
        world.go_down()
        same(statuses(proxy, [*stored, (LOOKUP + "db", own), (LOOKUP + "web", {})]), [200, 200, 500, 500])


def test_only_lookups_become_stale_and_only_within_their_limits():
    strict = [("/v1/kv/a", {}), ("/v1/session/list", {}), (LOOKUP + "db?consistent", {}),
              (LOOKUP + "db?max_stale=5s", {}), (LOOKUP + "db", {"Cache-Control": "max-age=5"})]
    lenient = [(LOOKUP + "db?max_stale=1h", {}), ("/v1/catalog/services", {}),
               ("/v1/query/q/execute?index=7", {}),
               (LOOKUP + "db", {"Cache-Control": "max-age=5, stale-if-error=3600"})]
    with World() as world:
        proxy = world.proxy()
        world.script((200, "[]", {"Age": 60}))
        same(statuses(proxy, strict + lenient), [200] * 9)
        command = [RAFTKV, "service", "instances", "db", "--addr", proxy.client]
        subprocess.run(command, capture_output=True, timeout=60)
        world.go_down()
        same(statuses(proxy, [(LOOKUP + "db?passing", {}), *strict, *lenient]), [500] * 6 + [200] * 4)
        headers = proxy.request("GET", LOOKUP + "db?index=6").headers
        same((headers["X-Cache"], headers["X-Consul-Knownleader"]), ("HIT", "false"))
        check(int(headers["Age"]) >= 62, f"the age is {headers['Age']}")
        ran = subprocess.run(command, capture_output=True, text=True, timeout=60)
        check("out of date" in ran.stderr, ran.stderr)
        began = time.monotonic()
        same(proxy.request("GET", LOOKUP + "db?index=7&wait=3s").status, 200)
        check(time.monotonic() - began > 2.9, "the query did not wait")


def test_a_stale_member_does_not_turn_a_lookup_back():
    with World() as world:
        proxy = world.proxy()
        world.script((200, "new", {}), (200, "old", {"Age": 600, "X-Consul-Index": 5}),
                     (200, "restored", {"X-Consul-Index": 3}))
        same([proxy.request("GET", LOOKUP + "db").body for _ in range(3)], [b"new", b"new", b"restored"])


def test_a_full_cache_keeps_what_is_in_use():
    with World() as world:
        proxy = world.proxy()
        world.script((200, "x" * (1 << 20), {}))
        for number in range(40):
            for name in "db", f"other{number}":
                same(proxy.request("GET", LOOKUP + name).status, 200)
        world.go_down()
        same(statuses(proxy, [(LOOKUP + name, {}) for name in ("db", "other39", "other0")]), [200, 200, 500])


def test_leaked_watches_leave_room_and_are_freed():
    with World(1) as world:
        proxy, released = world.proxy(wrapper=["prlimit", "--nofile=80"]), threading.Event()
        world.callback(released.set)
        world.respond = lambda seen: ("held" not in seen.target or released.wait()) and (200, "", {})
        watches = [http.client.HTTPConnection(proxy.client) for _ in range(10)]
        for watch in watches:
            watch.request("GET", "/v1/kv/held?index=7")
        wait_for("the watches", lambda: len(world.seen) >= 10)
        same(statuses(proxy, [("/v1/kv/a?index=1", {}), (LOOKUP + "db", {})]), [429, 200])
        watches[0].close()
        wait_for("room", lambda: proxy.request("GET", "/v1/kv/a?index=1").status == 200)


def test_finished_streams_free_their_places():
    with World(1) as world:
        proxy = world.proxy(wrapper=["prlimit", "--nofile=80"])
        same({proxy.request("GET", "/v1/watch/a").status for _ in range(30)}, {200})


def test_each_encoding_has_its_own_stored_answer():
    with World() as world:
        proxy = world.proxy()
        world.respond = lambda seen: (200, seen.headers["Accept-Encoding"], {})
        for _ in range(2):
            for name in "gzip", "identity":
                same(proxy.request("GET", LOOKUP + "db", headers={"Accept-Encoding": name})[1], name.encode())
            world.go_down()


def test_the_end_of_an_outage_empties_no_lookup_of_a_named_proxy():
    healthy, failed, drained = (json.dumps([{"Checks": [{"Status": status, "Type": kind}]}]) for status, kind
                                in [("passing", "ttl"), ("critical", "ttl"), ("critical", "maintenance")])
    with World(1) as world:
        proxies = proxy, draining, unnamed = [world.proxy("--node=a"), world.proxy("--node=b"), world.proxy()]
        world.script((200, healthy, {}))
        for each in proxies:
            each.request("GET", LOOKUP + "db")
        world.go_down()
        wait_for("the outage", lambda: not any(each.is_ready() for each in proxies))
        proxy.request("GET", LOOKUP + "db?index=7&wait=5s")
        world.nodes[0].is_down = False
        wait_for("its end", lambda: all(each.is_ready() for each in proxies))
        for query, sent, expected in [("", "[]", healthy), ("", failed, healthy), ("?consistent", "[]", "[]"),
                                      ("", drained, drained), ("", "[]", "[]")]:
            world.script((200, sent, {}))
            same(proxy.request("GET", LOOKUP + "db" + query).body.decode(), expected)
        draining.request("PUT", "/v1/agent/service/maintenance/db?enable=true")
        same([each.json(LOOKUP + "db") for each in (draining, unnamed)], [[], []])


def test_a_transaction_that_only_reads_waits_for_no_write():
    with concurrent.futures.ThreadPoolExecutor() as pool, World(1) as world:
        proxy, release = world.proxy(), threading.Event()
        world.callback(release.set)

        def respond(seen):
            if len(world.seen) == 1:
                return error(500, "no-leader", "not-done")
            if b"set" in seen.body:
                release.wait(120)
            return 200, "{}", {}
        world.respond = respond
        reads = [{"KV": {"verb": verb}, "Node": None} for verb in ("get-tree", "check-index")]
        pool.submit(proxy.request, "PUT", "/v1/txn", [{"KV": {"Verb": "set"}}, *reads])
        wait_for("the delayed write", lambda: len(world.seen) == 2)
        same(proxy.request("PUT", "/v1/txn?stale", reads, timeout=40).status, 200)
        release.set()


def test_a_write_gets_a_key_only_if_the_next_member_can_use_it():
    for upgraded in 1, 2:
        with World(3) as world:
            for node in world.nodes[:upgraded]:
                node.headers = {"X-Raftkv-Cluster-Time": 1}
            proxy = world.proxy()
            wait_for("the probes", lambda: world.nodes[0].probes > 1 and world.nodes[1].probes)
            wait_for(f"the write with {upgraded} upgraded", lambda: proxy.request("PUT", "/v1/kv/a", "x")
                     and ("Idempotency-Key" in world.seen[-1].headers) == (upgraded == 2))


def test_members_are_learned_and_kept_and_strangers_get_nothing():
    with World(3) as world:
        first, second, third = world.nodes
        kept = world.folder / "members"
        world.listed = [first, second]
        proxy = world.proxy("--members-file", str(kept))
        wait_for("the list", lambda: second.address in kept.read_text(), ignore=OSError)
        first.is_down, world.listed = True, [third]
        wait_for("the new member", lambda: f"using http://{third.address}" in proxy.log())
        first.is_down, first.cluster, second.is_down = False, "theirs", True
        restarted = world.proxy("--members-file", str(kept))
        wait_for("the refusal", lambda: f"{first.address}: it is not a member" in restarted.log())
        same(restarted.request("GET", "/v1/kv/a").status, 200)
        same({seen.node for seen in world.seen}, {third})
        proxy.pause()
        probes = third.probes
        wait_for("further probes", lambda: third.probes > probes + 2)
        third.is_down, world.listed = True, [first]
        same(restarted.request("GET", "/v1/kv/a").status, 500)
        proxy.resume()
        first.cluster = "rebuilt from a backup"
        wait_for("the new cluster", lambda: restarted.request("GET", "/v1/kv/a").status == 200)


def test_members_are_learned_from_a_node_that_is_not_ready():
    with World() as world:
        world.nodes[0].is_ready = False
        same(world.proxy().request("GET", "/v1/kv/a").status, 200)
        same([seen.node for seen in world.seen], [world.nodes[1]])


def test_dry_run_only_checks_the_settings():
    with World(1) as world:
        node, token = world.nodes[0].address, "--default-token-file=" + world.file("token", "secret")
        for flags, status, text in [
            (["--addr", node], 0, ""), (["--addr", f"http://{node}", token], 0, ""),
            (["--addr", f"https://{node}", token, "--node=a", "--local-checks"], 0, ""),
            (["--addr", node, token], 2, "without a scheme"), (["--addr", node, "--node=a b"], 2, "letters"),
        ]:
            ran = subprocess.run([RAFTKV, "--dry-run", "proxy", "--listen", node, *flags],
                                 capture_output=True, text=True, timeout=60)
            same((ran.returncode, text in ran.stderr), (status, True), ran.stderr)


def test_a_request_inherits_nothing_from_the_one_before():
    rng = random.Random(126)
    with World(1) as world:
        proxy = world.proxy()
        for number in range(200):
            method = rng.choice(["GET", "PUT", "DELETE"])
            body = "x" * rng.choice([0, 5, 3000]) if method == "PUT" else ""
            token = rng.choice([None, f"t{number}"])
            headers = {"X-Consul-Token": token} if token else {}
            answer = proxy.request(method, f"/v1/kv/{number}", body, headers=headers)
            seen = world.seen[-1]
            same((seen.method, seen.target, seen.body.decode(), answer.body.decode()),
                 (method, f"/v1/kv/{number}", body, f"for {token}"))


def test_mistakes_are_named():
    with World(1) as world:
        node = world.nodes[0].address
        for flags, status, text in [
            (["--listen=0.0.0.0:1"], 2, "loopback"), (["--token=x"], 2, "--default-token-file"),
            (["--node=a b"], 2, "letters"),
            (["--default-token-file", world.file("empty", "")], 2, "empty"), ([], 1, "already in use"),
        ]:
            ran = subprocess.run([RAFTKV, "proxy", "--addr", node, "--listen", node, *flags],
                                 capture_output=True, text=True, timeout=60)
            same((ran.returncode, text in ran.stderr), (status, True), ran.stderr)
        proxy = world.proxy("--members-file", world.file("other", "precious"))
        with Proxy(RAFTKV, world.folder, [proxy.client]) as chained:
            wait_for("the cause", lambda: b"belongs to a proxy" in chained.request("GET", "/readyz").body)
        same((world.folder / "other").read_text(), "precious")


run_cases(cases_in(globals()))
