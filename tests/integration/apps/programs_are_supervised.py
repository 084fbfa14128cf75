#!/usr/bin/env python3
"""How `raftkv app run` stops, checks and names its program. Each case has a node of its own."""
import contextlib
import os
import signal
import socket
import subprocess
import sys
import time
import unittest
from pathlib import Path

from harness.cases import check, same
from harness.processes import free_port
from harness.waiting import wait_for
from request_log import HEARTBEAT, RequestLog
from running import PAUSED, RELOAD, run_all
from running_shop import Shop, cli, expect, expect_events, expect_text, stop, text

SERVER_WITH_HELPER = """
trap 'echo quit >>events; kill -0 $! && echo done >>events; exit 7' QUIT
(trap 'echo helper stops >>events; exit' TERM; echo start $V >>events; tail -f /dev/null & wait) &
wait
"""
SLOW_SERVER = """
import http.server, sys
from harness.waiting import pause
class Handler(http.server.SimpleHTTPRequestHandler):
    def do_GET(self):
        pause(0.3)
        super().do_GET()
http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
"""


class Probes:
    """The client of a --probe-listen address."""

    def __init__(self) -> None:
        self.address = ("127.0.0.1", free_port())
        self.flag = f"--probe-listen=127.0.0.1:{self.address[1]}"

    def status(self, request: str) -> int:
        with socket.create_connection(self.address, 10) as line:
            line.sendall(f"{request} HTTP/1.1\r\nHost: pod\r\n\r\n".encode())
            return int(line.makefile().read().split()[1])

    def live_and_ready(self) -> tuple[int, int]:
        return self.status("GET /livez"), self.status("GET /readyz")


def children(pid: int) -> list[str]:
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if b"\nPPid:\t%d\n" % pid in (process / "status").read_bytes():
                found.append(process.name)
    return found


def test_check_that_hangs_times_out(shop: Shop) -> None:
    shop.run("--min-uptime=1ms", "--check=cmd:trap '' TERM; tail -f /dev/null")
    wait_for("the timeout", lambda: "check 1 timed out" in text("log"), 60)
    expect(shop.heartbeat, ("critical", "check 1 timed out"))


def test_stop_signal_spares_descendants_until_the_program_has_exited(shop: Shop) -> None:
    wrapper = shop.run("--stop-signal=QUIT", command=["sh", "-c", SERVER_WITH_HELPER])
    expect_events("start a")
    shop.put("b")
    expect_events("start a, quit, done, helper stops, start b")
    os.remove("events")
    same(stop(wrapper), 7)
    expect_events("quit, done, helper stops")


def test_program_that_ignores_its_stop_signal_is_killed(shop: Shop) -> None:
    shop.serve("--stop-signal=WINCH", "--kill-timeout=200ms")
    shop.put("b")
    expect_events("start a, start b")


def test_drain_precedes_a_restart_and_a_shutdown(shop: Shop) -> None:
    wrapper = shop.serve("--drain=1s")
    began = time.monotonic()
    shop.put("b")
    expect_events("start a, stop, start b")
    check(time.monotonic() - began >= 1, "the restart did not wait")
    began = time.monotonic()
    same(stop(wrapper), 0)
    check(time.monotonic() - began >= 1, "the shutdown did not wait")


def test_drain_ends_with_a_withdrawn_version_or_a_second_signal(shop: Shop) -> None:
    probes = Probes()
    wrapper = shop.serve("--drain=1h", probes.flag)
    shop.put("b")
    expect(probes.live_and_ready, (200, 503))
    same(shop.state(), "critical 1")
    shop.put("a")
    expect(probes.live_and_ready, (200, 200))
    wrapper.terminate()
    expect(shop.checks, [])
    same(probes.live_and_ready(), (200, 503))
    wrapper.send_signal(signal.SIGUSR1)
    expect_events("start a, usr1")
    same(stop(wrapper), 0)


def test_command_checks_stay_on_the_host(shop: Shop) -> None:
    shop.serve("--check=cmd:[ $V = a ]", "--check=tcp", "--address=127.0.0.1", "--interval=200ms",
               "--check=cmd:[ ! -e sick ] || { echo hunter2 >&2; exit 3; }", "--validate=[ $V = a ]")
    shop.put("b")  # the checks must not get the validator's variables
    expect(shop.state, "passing 1, invalid 2")
    Path("sick").touch()
    expect(shop.heartbeat, ("critical", "check 3 exited with status 3"))
    same(sorted(it["Type"] for it in shop.checks()), ["tcp", "ttl"])
    check("hunter2" in text("log") and "hunter2" not in str([shop.checks(), shop.status()]), "the output")
    os.remove("sick")
    expect(shop.state, "passing 1, invalid 2")
    expect_events("start a")


def test_reload_is_checked_before_it_is_reported(shop: Shop) -> None:
    shop.define(Policy=PAUSED)
    shop.serve(*RELOAD, "--interval=1h", '--check=cmd:! grep -q bad "$RAFTKV_APP_FILE"')
    shop.put("bad")
    wait_for("the report", lambda: shop.instance()["Applied"] == 2)
    same(shop.state(), "critical 2")
    cli("app", "abort", "shop/prod")
    expect_events("start a, reload bad, stop, start a")
    expect(shop.state, "passing 1")


def test_hanging_check_ends_with_its_program(shop: Shop) -> None:
    shop.run("--check=cmd:[ $V = b ] || { echo $$ >pid; exec tail -f /dev/null; }")
    expect_text("pid", "\n")
    expect(shop.state, "critical 1")
    shop.put("b")
    expect(shop.state, "passing 2")
    check(not os.path.exists(f"/proc/{int(text('pid'))}"), "the check is still running")


def test_probes_follow_a_slow_restart_without_the_cluster(shop: Shop) -> None:
    probes = Probes()
    shop.serve(probes.flag, "--interval=100ms")
    Path("deaf-b").touch()
    shop.put("b")
    expect(shop.state, "critical 2")
    shop.node.kill()
    same(probes.live_and_ready(), (200, 503))
    os.remove("deaf-b")
    expect(probes.live_and_ready, (200, 200))
    Path("deaf-b").touch()
    expect(probes.live_and_ready, (503, 503))
    shop.start_node()


def test_probes_follow_the_program_while_the_nodes_are_silent(shop: Shop) -> None:
    probes = Probes()
    Path("up").touch()
    with contextlib.ExitStack() as stack:
        silent = [stack.enter_context(socket.create_server(("127.0.0.1", 0))) for _ in range(4)]
        nodes = ",".join([shop.node.client, *(f"127.0.0.1:{it.getsockname()[1]}" for it in silent)])
        shop.run(probes.flag, f"--addr={nodes}", "--check=http:/up", "--address=127.0.0.1", "--interval=1s",
                 command=[sys.executable, "-c", SLOW_SERVER, str(shop.port)])
        expect(shop.state, "passing 1")
        shop.node.pause()
        stack.callback(shop.node.resume)
        os.remove("up")
        expect(probes.live_and_ready, (503, 503))
        Path("up").touch()
        expect(probes.live_and_ready, (200, 200))
    check("got no response" not in text("log"), "the outage failed a check")


def test_probes_run_http_checks_and_outlast_idle_clients(shop: Shop) -> None:
    probes = Probes()
    shop.run(probes.flag, "--check=http:/up", "--address=127.0.0.1", "--interval=200ms",
             command=[sys.executable, "-m", "http.server", "-b", "127.0.0.1", str(shop.port)])
    expect_text("log", "404", 3)
    same(probes.live_and_ready(), (200, 503))
    Path("up").touch()
    expect(probes.live_and_ready, (200, 200))
    with contextlib.ExitStack() as stack:
        for size in range(0, 10000, 200):
            stack.enter_context(socket.create_connection(probes.address)).sendall(b"x" * size)
        same([probes.status(it) for it in ("HEAD /readyz?verbose", "GET /livezz", "GET", "PUT /livez")],
             [200, 404, 404, 501])
    cli("app", "run", "shop/prod", "--port=0", probes.flag, "--", "true", status=1, says="already in use")


def test_workers_get_the_lowest_free_id(shop: Shop) -> None:
    def ids() -> list[str]:
        return sorted(it["ServiceID"].removeprefix("shop-prod-") for it in shop.checks()
                      if it["Status"] == "passing")

    shop.port = 0
    first = shop.serve()
    for _ in range(2):
        shop.run()
    expect(ids, ["0", "0.2", "0.3"])
    stop(first)
    shop.run("--ttl=3s")
    expect(ids, ["0", "0.2", "0.3"])
    check("already registered" not in text("log"), "a worker took another one's ID")
    shop.run("--id=shop-prod-0")  # holds no lock, like a worker in another container
    expect(ids, ["0", "0.2", "0.3", "0.4"])
    shop.put("b")
    expect(lambda: [it["Applied"] for it in shop.status()["Instances"]], [2] * 4)
    expect(lambda: (text("events").count("start a"), text("events").count("start b")), (5, 4))


def test_successor_keeps_the_id_while_the_old_program_exits(shop: Shop) -> None:
    shop.port, probes = 0, Probes()
    Path("linger").touch()
    shop.serve().terminate()
    expect_events("start a, stop")
    second = shop.run(probes.flag)
    expect_events("start a, stop, start a")
    second.kill()
    second.wait()
    shop.run(probes.flag)
    expect_text("events", "start a", 3)
    check("another worker" not in text("log"), "a successor got a new ID")


def test_pid_1_reaps_orphans_and_forwards_signals(shop: Shop) -> None:
    container = ["unshare", "--pid", "--kill-child", "--mount-proc"]
    if subprocess.run([*container, "true"], capture_output=True).returncode != 0:
        raise unittest.SkipTest("cannot create a PID namespace")
    outer = shop.spawn(*container, "raftkv", "app", "run", "shop/prod", "--port=0", "--stop-signal=QUIT",
                       "--", "sh", "-c", SERVER_WITH_HELPER)
    try:
        expect_events("start a")
        init = int(children(outer.pid)[0])
        subprocess.run(["nsenter", "-t", str(init), "-p", "sh", "-c", "true & true & exec true"], check=True)
        expect(lambda: len(children(init)), 1)
        os.kill(init, signal.SIGTERM)
        same((outer.wait(60), shop.checks()), (7, []))
    finally:
        outer.kill()


def test_bad_flags_name_their_cause(_shop: Shop) -> None:
    addresses = "8081", ":0", ":65536", "host:1", "::1", "[:1", "[]:1", ""
    for flag, message in (("--check=cmd: ", "is empty"), ("--stop-signal=KILL", "one of HUP"),
                          ("--drain=-1s", "not a time"), ("--probe-listen=[::1]:80", "different ports"),
                          *((f"--probe-listen={it}", "such as :8081") for it in addresses)):
        cli("app", "run", "shop/prod", "--port=80", flag, "--", "true", status=2, says=message)
    cli("service", "register", "web", "--check=cmd:true", status=2, says="only `raftkv app run`")


def test_program_gets_only_inherited_sockets(shop: Shop) -> None:
    with socket.socket() as inherited:
        done = subprocess.run(["raftkv", "app", "run", "shop/prod", f"--port={shop.port}", "--no-restart",
                               "--metrics=http:/metrics", "--", "find", "/dev/fd/", "-lname", "socket:*"],
                              input="", capture_output=True, text=True, timeout=120,
                              pass_fds=[inherited.fileno()])
        same(done.stdout.split(), [f"/dev/fd/{inherited.fileno()}"], done.stderr)


def test_idle_instance_sends_only_heartbeats(shop: Shop) -> None:
    log = RequestLog(shop.node.client)
    shop.define(Policy=PAUSED)
    shop.serve(log.flag, "--ttl", "3s")
    shop.put("b")
    expect(shop.rollout, "paused")
    log.wait_until_idle()
    shop.api("PUT", "apps/promote/shop/prod")
    expect(shop.rollout, "succeeded")
    same([it for it in log.requests if "/report/" in it or "/check/" in it], [])
    shop.deregister()
    expect_text("log", "is registered again")
    log.wait_until_idle()
    same(shop.state(), "passing 2")


def test_instance_outlasts_a_proxy_that_drops_waiting_heartbeats(shop: Shop) -> None:
    log = RequestLog(shop.node.client)
    log.dropped = HEARTBEAT + "1s"
    shop.serve(log.flag, "--ttl", "3s")
    wait_for("further attempts", lambda: log.requests.count(HEARTBEAT + "1s") >= 4, 30)
    same(shop.state(), "passing 1")
    shop.put("b")
    expect(shop.state, "passing 2")


def test_instance_leaves_a_hung_node_and_waits_for_a_slow_handshake(shop: Shop) -> None:
    cli("tls", "init")
    cli("tls", "cert", "n=127.0.0.1")
    shop.node.stop()
    shop.node.flags += ["--tls-ca=ca.pem", "--tls-cert=n.pem", "--tls-key=n-key.pem", "--client-tls=accept"]
    shop.start_node()
    first, second = RequestLog(shop.node.client), RequestLog(shop.node.client)
    second.delay_s = 2.2
    shop.serve(f"{first.flag},127.0.0.1:{second.server_address[1]}", "--ca=ca.pem", "--ttl=9s")
    first.is_hung = True
    shop.put("b")
    wait_for("the new version", lambda: shop.state() == "passing 2", 40)


if __name__ == "__main__":
    run_all(globals())
