"""Checks registered through the agent API: TTL updates, expiry and active probes."""
import contextlib
import http.server
import socket
import threading
import time

import wire
from calls import add, add_check, done, fresh_case, put, read
from harness.cases import check, same
from harness.waiting import wait_for

UNKNOWN = 'Unknown check ID "x". Ensure that the check ID is passed, not the check name.'


def shown(site, name="c"):
    return read(site, "agent/checks")[name]


def attempt(site, **members):
    return put(site, "agent/check/register", members)


def runs_out(site):
    wait_for("the TTL to run out", lambda: shown(site)["Status"] == "critical", 20)


@fresh_case(85, "a TTL check is critical at first, then as it is told")
def told(site):
    add_check(site, ttl="10m")
    same(shown(site)["Status"], "critical", "at first")
    for verb, status in (("pass", "passing"), ("warn", "warning"), ("fail", "critical")):
        done(site, f"agent/check/{verb}/c")
        same(shown(site)["Status"], status, verb)


@fresh_case(87, "a check needs a name, a status that exists, and a kind")
def refused(site):
    attempt(site, ttl="1s").is_text(400, "Missing check name")
    attempt(site, name="c", ttl="1s", status="x").is_text(400, "Bad check status")
    attempt(site, name="c").is_text(400, "Invalid check: TTL must be > 0 for TTL checks")


@fresh_case(88, "a check needs its service")
def orphan(site):
    attempt(site, name="c", ttl="1s", service_id="foo1").is_text(404, 'ServiceID "foo1" does not exist')
    same(read(site, "agent/checks"), {}, "checks")


@fresh_case(89, "a script is refused by default")
def script(site):
    answer = attempt(site, name="c", args=["true"], interval=10)
    answer.text_begins(500, "Scripts are disabled on this agent from remote calls; ")


@fresh_case(91, "a note is shown at once, also without a new status")
def note(site):
    add_check(site, ttl="10m")
    done(site, "agent/check/warn/c")
    done(site, "agent/check/warn/c?note=x")
    same(shown(site)["Output"], "x", "Output")


@fresh_case(92, "a TTL of 100 ms runs out, and no sooner")
def ttl(site):
    add_check(site, ttl="100ms")
    began = time.monotonic()
    done(site, "agent/check/pass/c")
    runs_out(site)
    check(time.monotonic() - began >= 0.099, "too soon, even for a clock of whole milliseconds")


@fresh_case(93, "only a TTL check can be told")
def no_ttl(site):
    put(site, "agent/check/pass/x").is_text(404, UNKNOWN)
    add_check(site, name="x", http=f"http://{site.client}/healthz", interval="10s")
    put(site, "agent/check/pass/x").is_text(500, 'CheckID "x" does not have associated TTL')


@fresh_case(95, "an unknown check cannot be deregistered")
def unknown(site):
    put(site, "agent/check/deregister/x").is_text(404, UNKNOWN)


@fresh_case(96, "an instance's health as a status code")
def health(site):
    path = "agent/health/service/id/foo"
    site.ask("GET", path).json(404)
    add(site)
    same(read(site, path)["AggregatedStatus"], "passing", "without a check")
    for status, code in (("warning", 429), ("critical", 503)):
        add_check(site, name=status, ttl="10m", serviceid="foo", status=status)
        same(site.ask("GET", path).json(code)["AggregatedStatus"], status, "AggregatedStatus")


@fresh_case(133, "a TTL that ran out says the last note")
def last_note(site):
    add_check(site, ttl="20ms")
    for query, output in (("?note=n", "TTL expired (last output before timeout follows): n"),
                          ("", "TTL expired")):
        done(site, f"agent/check/pass/c{query}")
        runs_out(site)
        same(shown(site)["Output"], output, "Output")


class StatusOfPath(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response_only(int(self.path[1:]))
        self.send_header("Content-Length", "4")
        self.end_headers()
        self.wfile.write(b"BODY")


@contextlib.contextmanager
def serving(host):
    with http.server.ThreadingHTTPServer((host, 0), StatusOfPath) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        try:
            yield f"http://{host}:{server.server_port}"
        finally:
            server.shutdown()


@fresh_case(135, "an HTTP check is as its answer says")
def http_check(site):
    with serving(site.host) as url, socket.socket() as deaf:
        deaf.bind((site.host, 0))
        for code in ("200", "429", "500"):
            add_check(site, name=code, http=f"{url}/{code}", interval="1s")
        add_check(site, name="refused", http=f"http://{site.host}:{deaf.getsockname()[1]}/", interval="1s")
        wait_for("all to be run",
                 lambda: all(one["Output"] for one in read(site, "agent/checks").values()), 30)
        found = read(site, "agent/checks")
        for name in found:
            done(site, f"agent/check/deregister/{name}")
    same({name: one["Status"] for name, one in found.items()},
         {"200": "passing", "429": "warning", "500": "critical", "refused": "critical"}, str(found))
    same(found["200"]["Output"], f"HTTP GET {url}/200: 200 OK Output: BODY", "Output")


@fresh_case(136, "a service's health as a word")
def word(site):
    add(site)
    answer = site.ask("GET", "agent/health/service/name/foo?format=text")
    same((answer.status, answer.body, answer.header("X-Consul-Reason")), (200, b"passing", "passing"), "word")
    check(answer.header("Content-Type").startswith("text/plain"), "Content-Type")
    site.ask("GET", "agent/health/service/name/none").is_as(404, wire.JSON, b"[]")


@fresh_case(137, "the health of an unknown instance")
def no_health(site):
    site.ask("GET", "agent/health/service/id/none").is_as(
        404, wire.JSON, b'{"AggregatedStatus":"critical","Service":null,"Checks":null}')
