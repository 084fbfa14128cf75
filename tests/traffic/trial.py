"""Copies of an instrumented server under steady traffic, and changes of their settings."""
import contextlib
import http.client
import random
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

from harness.cases import same
from harness.processes import free_port
from harness.waiting import wait_for
from running_shop import Shop, cli

HERE = Path(__file__).resolve().parent
GOOD = {"delay_ms": 20, "error_rate": 0.005}
POLICY = ["--steps=1,100%", "--bake=500ms", "--max-unavailable=50%", "--min-requests=50",
          "--traffic-interval=300ms", "--warm-up=500ms", "--ready-timeout=5m"]
UNFINISHED = ("running", "waiting", "paused")  # a stall of the machine pauses a rollout for a while
CLIENTS_PER_COPY = 2
THINK_S = 0.1
Program = Callable[[int], list[str]]  # from a port to the flags and the command of `app run`


def gunicorn(port: int) -> list[str]:
    return ["--check=http:/healthz", "--metrics=http:/metrics", "--",
            "env", f"SETTINGS={port}.json", "gunicorn", "--preload", "--workers=3",
            f"--bind=127.0.0.1:{port}", f"--pythonpath={HERE}", "--log-level=warning", "shop:app"]


class Trial:
    def __init__(self, shop: Shop, copies: int) -> None:
        self.shop = shop
        self.ports = [free_port() for _ in range(copies)]
        self.served: dict[int, set[str]] = {port: set() for port in self.ports}  # the releases of each copy
        self.done = threading.Event()

    def request_until_done(self, port: int, seed: int) -> None:
        dice = random.Random(seed)
        while not self.done.wait(dice.expovariate(1 / THINK_S)):
            connection = http.client.HTTPConnection("127.0.0.1", port, timeout=10)
            with contextlib.closing(connection), contextlib.suppress(OSError, http.client.HTTPException):
                connection.request("GET", f"/items/{dice.getrandbits(48)}")
                self.served[port].add(connection.getresponse().read().decode())

    def copies_that_served(self, release: str) -> int:
        return sum(release in releases for releases in self.served.values())

    def settle(self) -> None:
        def is_settled() -> bool:
            instances = [(it["Health"], it["Applied"]) for it in self.shop.status()["Instances"]]
            return bool(instances) and instances == [("passing", instances[0][1])] * len(self.ports)
        wait_for("healthy copies with one version", is_settled, 300, 0.2)

    def change(self, release: str, **settings: float) -> Any:
        """Returns the rollout once it has ended."""
        before, started = self.shop.status().get("Rollout") or {}, time.monotonic()

        def ended() -> Any:
            rollout = self.shop.status().get("Rollout") or {}
            is_new = rollout.get("Version") != before.get("Version")
            return is_new and rollout["State"] not in UNFINISHED and rollout
        self.shop.put(release, **GOOD | settings)
        rollout = wait_for(f"the rollout of {release}", ended, 180, 0.2)
        print(f"{release}: {rollout['State']} after {time.monotonic() - started:.0f} s.",
              rollout["Message"], flush=True)
        self.settle()
        return rollout

    def expect_stopped(self, verdict: str, **settings: float) -> None:
        rollout = self.change(verdict, **settings)
        same((rollout["State"], rollout["Reason"]), ("failed", "traffic"), rollout)
        same((rollout["Traffic"]["State"], self.copies_that_served(verdict)), (verdict, 1))

    def expect_passed(self, release: str) -> None:
        rollout = self.change(release)
        same(rollout["State"], "succeeded", rollout)
        wait_for(f"{release} from every copy", lambda: self.copies_that_served(release) == len(self.ports))


@contextlib.contextmanager
def under_traffic(shop: Shop, program: Program, copies: int, **settings: float) -> Iterator[Trial]:
    trial = Trial(shop, copies)
    shop.put("first", **GOOD | settings)
    cli("app", "set", "shop/prod", *POLICY)
    for port in trial.ports:
        shop.spawn("raftkv", "app", "run", "shop/prod", f"--port={port}", "--ttl=2s", "--interval=1s",
                   "--drain=0s", f"--file={port}.json", *program(port))
    trial.settle()
    clients = [threading.Thread(target=trial.request_until_done, args=(port, seed))
               for seed, port in enumerate(trial.ports * CLIENTS_PER_COPY)]
    for client in clients:
        client.start()
    try:
        yield trial
    finally:
        trial.done.set()
        for client in clients:
            client.join()
