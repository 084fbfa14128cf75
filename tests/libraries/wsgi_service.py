"""The service of under_gunicorn.py. The files refuse-V, crash-V and hang-V name a worker, or all.

Each worker writes the version that it runs to the file runs-PID.
"""
import os
import threading
from collections.abc import Callable
from pathlib import Path

import raftkv


def apply(settings: raftkv.Settings) -> None:
    def is_told_to(action: str) -> bool:
        path = Path(f"{action}-{settings['v']}")
        return path.exists() and path.read_text() in (str(os.getpid()), "all")

    if is_told_to("refuse"):
        raise ValueError("refused")
    if is_told_to("crash"):
        os._exit(1)
    while is_told_to("hang"):
        threading.Event().wait(0.05)
    with open(f"runs-{os.getpid()}", "a") as runs:
        runs.write(settings["v"])


instance = raftkv.start("shop", apply=apply, ttl=6, apply_timeout=float(os.environ.get("APPLY_TIMEOUT", 600)))


def application(request: dict[str, str], respond: Callable[[str, list[str]], object]) -> list[bytes]:
    path = request["PATH_INFO"]
    if path == "/sick":
        instance.set_health("critical", "sick")
    instance.record(0.5, failed=path == "/fail")
    respond("200 OK", [])
    return [f"{os.getpid()} {instance.settings['v']}".encode()]
