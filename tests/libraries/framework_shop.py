"""The package `shop` that the recipes of docs/guides/programs.md expect.

Each process appends its versions to the file runs-PID. It accepts the version `bad`, and is then unhealthy.
"""
import os
from collections.abc import Callable

import raftkv
from raftkv._process import instances

current = ""


def reconfigure(settings: raftkv.Settings) -> None:
    global current
    current = settings["v"]
    with open(f"runs-{os.getpid()}", "a") as runs:
        print(current, file=runs)
    for instance in instances:
        instance.set_health("critical" if current == "bad" else "passing")


def handle_request(request: object, respond: Callable[[str, list[str]], object]) -> list[bytes]:
    respond("200 OK", [])
    return [current.encode()]
