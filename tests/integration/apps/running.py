"""Runs cases of `raftkv app run`, each with its own directory and Shop."""
import concurrent.futures
import functools
import os
import tempfile
from pathlib import Path

from harness.cases import cases_in, check, run_cases
from running_shop import Shop, stop, text

PROBE = ["--address", "127.0.0.1", "--check", "tcp", "--interval", "1s"]
QUICK = ["--min-uptime", "200ms"]
RELOAD = ["--file", "s.json", "--signal", "HUP"]
PAUSED = {"Steps": ["1", "pause", "100%"], "Bake": "1s", "ReadyTimeout": "10m"}


def run_alone(case):
    with tempfile.TemporaryDirectory() as directory:
        os.chdir(directory)
        shop = Shop()
        try:
            shop.start_node()
            shop.put("a")
            shop.define()
            case(shop)
            shop.node.check_alive()
        except Exception:
            print(f"--- {case.__name__}\n{text('events')}{text('log')}", flush=True)
            raise
        finally:
            Path("linger").unlink(missing_ok=True)
            for process in shop.processes:
                stop(process)
            shop.node.kill()
        check("Sanitizer" not in text("log"), text("log"))


def started(pool, case):
    future = pool.submit(run_alone, case)
    return functools.wraps(case)(lambda: future.result())


def run_all(names):
    with concurrent.futures.ProcessPoolExecutor(3) as workers:
        run_cases([started(workers, case) for case in cases_in(names)])
