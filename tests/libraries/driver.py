"""driver.py APP PORT TTL_SECONDS -- the Python subject of conformance.py. go/main.go is its twin.

It prints the setting `v` of each version that it accepts, and rejects V while the file refuse-V exists.
It obeys one command on each line of its input, and stops at the end of the input.
"""
import os
import sys

import raftkv


def apply(settings: raftkv.Settings) -> None:
    if os.path.exists(f"refuse-{settings['v']}"):
        raise ValueError("refused\0" + "é" * 2000)
    if os.path.exists("slow"):
        with open("slow") as pipe:
            pipe.read()
    print(settings["v"], flush=True)


app, port, ttl = sys.argv[1:]
with raftkv.start(app, port=int(port), ttl=int(ttl), apply=apply, cache_file="cache", tags=["blue"]) as it:
    for command in map(str.strip, sys.stdin):
        if command == "record":
            it.record(0.25)
            it.record(0.5, failed=True)
        else:
            it.set_health("critical" if command == "critical" else "passing", "as told")
