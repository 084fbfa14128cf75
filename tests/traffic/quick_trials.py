"""The cases of traffic_reveals_bad_changes.sh."""
import http.server
import socket
import sys
import threading
from pathlib import Path

from harness.cases import check, same
from harness.waiting import wait_for
from request_log import HEARTBEAT, RequestLog
from running import run_all
from running_shop import Shop, cli, expect, expect_text, text
from trial import GOOD, gunicorn, under_traffic


def expect_status(phrase: str) -> None:
    wait_for(f"{phrase} in the status", lambda: phrase in cli("app", "status", "shop/prod"))


def test_errors_behind_a_passing_check_stop_at_one_copy(shop: Shop) -> None:
    with under_traffic(shop, gunicorn, 3) as trial:
        trial.expect_stopped("errors", error_rate=0.6)
        trial.expect_passed("good")
        expect_status("counting requests in http_request_duration_seconds")
    check("keep decreasing" not in text("log"), "shared counters were distrusted")


def test_refusals_fail_the_only_copy(shop: Shop) -> None:
    with under_traffic(shop, gunicorn, 1) as trial:
        trial.expect_passed("good")  # its requests are the baseline
        trial.expect_stopped("declined", refusal_rate=1)
        same(shop.status()["Rollout"]["Traffic"]["AgainstBaseline"], True)


def test_counters_per_worker_approve_nothing(shop: Shop) -> None:
    with under_traffic(shop, gunicorn, 2, per_worker=1) as trial:
        expect_text("log", "each worker process seems to have its own", 2)
        shop.put("next", **GOOD, per_worker=1)
        wait_for("the canary", lambda: trial.copies_that_served("next"))
        expect(lambda: shop.status()["Rollout"]["Traffic"]["State"], "unreadable")
        expect_status("sends no request counts: the counters keep decreasing")
        same((shop.rollout(), shop.api("GET", "apps/traffic/shop/prod")["Requests"]), ("running", 0))


def test_each_fault_of_the_endpoint_is_explained(shop: Shop) -> None:
    shop.run("--metrics=http:/m", "--ttl=1s", "--min-uptime=1ms",
             command=[sys.executable, "-m", "http.server", "--bind=127.0.0.1", str(shop.port)])
    expect_text("log", "HTTP status 404")
    for body, message in (("up 1", "no known request metric"), ("#\nhttp_requests_total{", "line 2 of"),
                          ("http_requests_total 1", "no HTTP status label"), ("#" * (17 << 20), "16 MiB"),
                          ("<html>", "not in the Prometheus text format"),
                          ('http_requests_total{code="200"} 1', "counting requests in http_requests_total")):
        Path("new").write_text(body)
        Path("new").replace("m")
        expect_text("log", message)
    same(text("log").count("HTTP status 404"), 1)


class Redirector(http.server.BaseHTTPRequestHandler):
    """Redirects everything but /final to `location`."""
    location = ""
    paths: list[str] = []

    def do_GET(self) -> None:
        self.paths.append(self.path)
        self.send_response(200 if self.path == "/final" else 307)
        self.send_header("Location", self.location)
        self.end_headers()
        self.wfile.write(b'http_requests_total{code="200",path="/a"} 1')

    def log_message(self, *_: object) -> None:
        pass


def test_redirects_are_followed_only_on_the_same_host(shop: Shop) -> None:
    with http.server.HTTPServer(("127.0.0.1", 0), Redirector) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        port = server.server_port
        Redirector.location = "/again"
        shop.serve(f"--metrics=http://127.0.0.1:{port}/m", "--ttl=1s", "--min-uptime=1ms")
        expect_text("log", "it redirects too often")
        for location, message in ((f"http://localhost:{port}/final", "it redirects to another host"),
                                  (f"ftp://127.0.0.1:{port}/final", "it redirects to another protocol")):
            Redirector.location = location
            expect_text("log", message)
        check("/final" not in Redirector.paths, "a forbidden redirect was followed")
        Redirector.location = "/final"
        expect_text("log", "metrics: counting requests in http_requests_total")
        Redirector.paths.clear()
        wait_for("more scrapes", lambda: Redirector.paths.count("/final") > 5)
        same(text("log").count("counting requests"), 1)
        server.shutdown()


def test_lasting_refusal_of_heartbeats_is_logged_once(shop: Shop) -> None:
    log = RequestLog(shop.node.client)
    shop.serve(log.flag, "--ttl=3s")
    log.wait_until_idle()
    log.requests.clear()
    log.refused = HEARTBEAT
    expect_text("log", "keeps refusing heartbeats")
    wait_for("another refusal", lambda: sum(it.startswith(HEARTBEAT) for it in log.requests) > 3)
    log.refused = None
    expect_text("log", "accepts heartbeats again")
    same((text("log").count("keeps refusing"), text("log").count("400 bad field")), (1, 1))


def test_hanging_endpoint_delays_neither_a_switch_nor_a_stop(shop: Shop) -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(60)
        wrapper = shop.serve(f"--metrics=http://127.0.0.1:{listener.getsockname()[1]}/", "--drain=0s")
        with listener.accept()[0]:
            shop.put("b")
            expect(shop.state, "passing 2")
            wrapper.terminate()
            wait_for("the exit, before the scrape times out", lambda: wrapper.poll() is not None, 5)


def test_bad_flags_name_their_cause(_shop: Shop) -> None:
    for flags, message in (("--port=1 --metrics=/metrics", "expected http:/PATH"),
                           ("--port=1 --metrics=http:///m", "no host"),
                           ("--port=0 --metrics=http:/m", "needs --port"),
                           ("--job --metrics=http://localhost/m", "a job serves no"),
                           ("--port=1 --metrics-select=a", "require this flag"),
                           ("--port=1 --metrics=http:/m --metrics-errors=a{b=c}", "errors: expected NAME")):
        cli("app", "run", "shop/prod", *flags.split(), "--", "true", status=2, says=message)


if __name__ == "__main__":
    run_all(globals())
