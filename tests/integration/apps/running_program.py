"""The program of running_shop.py. Usage: running_program.py PORT [client]

It appends what happens to the file `events`. The setting `v` names a version, and files steer the program:
it exits with the status in crash-V, does not listen while deaf-V exists
and delays its exit while `linger` exists. While refuse-V exists, it neither reloads V nor starts with it.
"""
import json
import os
import signal
import socket
import sys
from pathlib import Path

SIGNALS = {signal.SIGHUP, signal.SIGTERM, signal.SIGUSR1}


def record(event):
    with open("events", "a") as events:
        events.write(event + "\n")


def load(event):
    file = os.environ.get("RAFTKV_APP_FILE")
    name = json.loads(Path(file).read_text())["v"] if file else os.environ["V"]
    record(f"{event} {name}")
    return name


def serve():
    signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)
    name, listener, is_stopping = load("start"), None, False
    if os.path.exists(f"refuse-{name}"):
        sys.exit(1)
    while not is_stopping or os.path.exists("linger"):
        try:
            sys.exit(int(Path(f"crash-{name}").read_text()))
        except (OSError, ValueError):
            pass
        if os.path.exists(f"deaf-{name}"):
            listener = None
        elif not listener:
            listener = socket.create_server(("127.0.0.1", int(sys.argv[1])), backlog=1000)
        if info := signal.sigtimedwait(SIGNALS, 0.03):
            if info.si_signo == signal.SIGHUP:
                loaded = load("reload")
                name = name if os.path.exists(f"refuse-{loaded}") else loaded
            else:
                is_stopping = info.si_signo == signal.SIGTERM
                record("stop" if is_stopping else "usr1")


def apply(settings):
    if settings["v"] == "bad":
        raise ValueError("v is bad")
    record(f"reload {settings['v']}")


if sys.argv[2:]:
    from app_client import follow
    follow("shop/prod", int(sys.argv[1]), apply, lambda: not os.path.exists("sick"))
else:
    serve()
