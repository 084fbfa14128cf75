"""The cases of traffic_reveals_bad_changes.sh. Usage: quick_trials.py RAFTKVD [CASE...]"""
import shutil
import socket
import sys
import unittest
from importlib.util import find_spec
from pathlib import Path

from harness.cases import check, same
from harness.waiting import wait_for
from running import run_all
from running_shop import Shop, cli, expect, expect_text, stop, text
from trial import GOOD, gunicorn, under_traffic


def require_gunicorn() -> None:
    if not (shutil.which("gunicorn") and find_spec("prometheus_client")):
        raise unittest.SkipTest("needs gunicorn and python3-prometheus-client")


def test_errors_behind_a_passing_check_stop_at_one_copy(shop: Shop) -> None:
    require_gunicorn()
    with under_traffic(shop, gunicorn, 3) as trial:
        trial.expect_stopped("errors", error_rate=0.6)
        trial.expect_passed("good")
    check("keep decreasing" not in text("log"), "shared counters were distrusted")


def test_counters_per_worker_approve_nothing(shop: Shop) -> None:
    require_gunicorn()
    with under_traffic(shop, gunicorn, 2, per_worker=1) as trial:
        expect_text("log", "each worker process seems to have its own", 2)
        shop.put("next", **GOOD, per_worker=1)
        wait_for("the canary", lambda: trial.copies_that_served("next"))
        expect(lambda: shop.status()["Rollout"]["Traffic"]["State"], "missing")
        same((shop.rollout(), shop.api("GET", "apps/traffic/shop/prod")["Requests"]), ("running", 0))


def test_each_fault_of_the_endpoint_is_explained(shop: Shop) -> None:
    shop.run("--metrics=http:/m", "--ttl=1s", "--min-uptime=1ms",
             command=[sys.executable, "-m", "http.server", "--bind=127.0.0.1", str(shop.port)])
    expect_text("log", "HTTP status 404")
    for body, message in (("up 1", "no known request metric"), ("#\nhttp_requests_total{", "line 2 of"),
                          ("http_requests_total 1", "no HTTP status label"), ("#" * (17 << 20), "16 MiB"),
                          ('http_requests_total{code="200"} 1', "available now")):
        Path("new").write_text(body)
        Path("new").replace("m")
        expect_text("log", message)
    same(text("log").count("HTTP status 404"), 1)


def test_hanging_endpoint_delays_neither_a_switch_nor_a_stop(shop: Shop) -> None:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(60)
        wrapper = shop.serve(f"--metrics=http://127.0.0.1:{listener.getsockname()[1]}/", "--drain=0s")
        with listener.accept()[0]:
            shop.put("b")
            expect(shop.state, "passing 2")
            wrapper.terminate()
            wait_for("the exit, before the scrape times out", lambda: wrapper.poll() is not None, 5)


def test_old_cluster_causes_one_warning(shop: Shop) -> None:
    shop.node.flags.append("--feature-level-max=9")
    shop.replace_node()
    shop.put("a")
    shop.define()
    stop(shop.serve("--metrics=http:/"))
    same(text("log").count("--metrics has no effect"), 1)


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
