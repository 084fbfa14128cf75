"""Loads one server with writes, reads or lookups."""
import os
import subprocess
from pathlib import Path

from harness.cases import check

LOOKUP = "/v1/health/service/web?passing"
PATHS = {"put": "", "get": "/v1/kv/bench/key-%06d?raw&consistent", "list": LOOKUP}


def generate(address: str, etcd_load: str | None, operation: str, clients: int,
             seconds: int) -> tuple[float, float]:
    """Returns the requests per second, and their p99 in ms. Uses wrk, unless `etcd_load` is given."""
    if etcd_load:
        command = [etcd_load, f"-endpoint={address}", f"-clients={clients}", f"-op={operation}",
                   f"-seconds={seconds}"]
    else:
        script = Path(__file__).with_name("put.lua" if operation == "put" else "get.lua")
        command = ["wrk", "-t1", f"-c{clients}", f"-d{seconds}s", "--timeout=5s", f"-s{script}",
                   f"http://{address}"]
    output = subprocess.check_output(command, env=os.environ | {"GET_PATH": PATHS[operation]})
    rate, _, p99_ms, failed = map(float, output.split()[-4:])
    check(rate > 0 and failed == 0, f"{' '.join(command)}: {failed:.0f} requests failed")
    return rate, p99_ms
