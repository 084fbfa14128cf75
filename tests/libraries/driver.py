"""driver.py APP PORT TTL_SECONDS -- the Python subject of the conformance suite. go/main.go is its twin.

It prints the setting `v` of each version that it accepts. While the file refuse-V, quote-V, abort-V or
restart-V exists, it rejects V, quotes its password, leaves the callback abnormally or asks for a restart.
It obeys one command on each line of its input, and stops at the end of the input.

MODE is read, follow or local for the calls that do not register. With COUNTS, it serves HTTP on PORT.
"""
import asyncio
import os
import signal
import socketserver
import sys
import threading
from collections.abc import Callable
from pathlib import Path
from typing import Any
from wsgiref.simple_server import WSGIServer, make_server

import raftkv

HOME = Path.cwd()
has_started = False


class Server(socketserver.ThreadingMixIn, WSGIServer):
    daemon_threads = True


def say(event: str) -> None:
    os.write(1, event.encode() + b"\n")


def apply(settings: raftkv.Settings) -> None:
    def is_told_to(action: str) -> bool:
        return (HOME / f"{action}-{settings['v']}").exists()

    if is_told_to("refuse"):
        raise ValueError("refused\0" + "é" * 2000)
    if is_told_to("quote"):
        raise ValueError("bad value {0!r} in {0}".format(settings["db"]["password"]))
    if is_told_to("abort"):
        raise asyncio.CancelledError
    if is_told_to("restart") and has_started:
        raise raftkv.RestartRequired
    if (HOME / "slow").exists():
        (HOME / "slow").read_text()
    say(settings["v"])


def restart() -> None:
    say("restart")
    os._exit(0)


def handle(request: dict[str, Any], respond: Callable[[str, list[str]], object]) -> list[bytes]:
    name = request["PATH_INFO"][1:]
    if name == "raise":
        raise ValueError("as told")
    if name == "slow":
        (HOME / "slow-request").read_text()
    respond(f"{name if name.isdecimal() else 200} Status", [])
    return []


def obey(it: raftkv.Instance, command: str, *arguments: str) -> None:
    if command == "record":
        it.record(0.25)
        it.record(0.5, failed=True)
    elif command == "chdir":
        os.chdir("/")
        say("moved")
    elif command == "push":
        try:
            it.push({"v": arguments[0]})
        except raftkv.Error:
            say("rejected")
    else:
        it.set_health("critical" if command == "critical" else "passing", "as told")


app, port, ttl = sys.argv[1:]
mode = os.environ.get("MODE")
if mode == "read":
    say(raftkv.read(app, cache_file="cache")["v"])
    sys.exit()
signal.signal(signal.SIGTERM, lambda *_: say("draining"))
options: dict[str, Any] = {"apply": apply, "cache_file": "cache", "restart": restart,
                           "apply_timeout": float(os.environ.get("APPLY_TIMEOUT", 30)),
                           "local": "local.json" if mode == "local" else None}
with (raftkv.follow(app, **options) if mode == "follow" else
      raftkv.start(app, port=int(port), ttl=int(ttl), tags=["blue"], address=os.environ.get("ADDRESS", ""),
                   **options)) as instance:
    has_started = True
    if os.environ.get("COUNTS"):
        server = make_server("127.0.0.1", int(port), raftkv.WSGIMiddleware(handle), Server)
        threading.Thread(target=server.serve_forever, daemon=True).start()
    for line in sys.stdin:
        obey(instance, *line.split())
