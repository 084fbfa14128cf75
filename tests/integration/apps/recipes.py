"""Runs the recipes of docs/guides/programs.md with real programs."""
import concurrent.futures
import contextlib
import http.client
import os
import re
import socket
import subprocess
import threading
import time
from collections.abc import Iterator
from pathlib import Path

from harness.cases import check, same
from harness.manual import code_block
from harness.processes import free_port
from harness.waiting import wait_for, wait_for_value
from running import run_all
from running_shop import Shop, cli, text

# The copies share one host here, and may lack the permission for nginx's default folders.
NGINX_EDITS = {
    "listen 8080;": "include /proc/self/cwd/listen.conf;",
    "http {": "http {" + "".join(f"{it}_temp_path tmp;"
                                 for it in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))}
# A request fails if its subprocess gets the stop signal. The slow one outlasts the drain time.
APPLICATION = """import os, subprocess
def app(request, respond):
    if request["PATH_INFO"] == "/slow":
        subprocess.run(["sleep", "3"], check=True)
    respond({"blue": "200 OK", "green": "200 OK"}[os.environ["COLOR"]], [])
    return [os.environ["COLOR"].encode()]
"""


def get(port: int, path: str = "/") -> str:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as connection:
        try:
            connection.request("GET", path)
            response = connection.getresponse()
            return response.read().decode() if response.status == 200 else str(response.status)
        except (OSError, http.client.HTTPException) as error:
            return repr(error)


def commands_of(heading: str) -> list[str]:
    return [code_block("guides/programs.md", f"{heading}, {step}") for step in ("define", "run")]


class Recipe:
    """The running copies of one section of the guide."""

    def __init__(self, shop: Shop, heading: str, app: str, copies: int = 3) -> None:
        self.shop, self.app, self.ports = shop, app, [free_port() for _ in range(copies)]
        define, run = commands_of(heading)
        for old, new in NGINX_EDITS.items():
            define = define.replace(old, new)
        subprocess.run(["sh", "-ec", define], check=True, stdout=subprocess.DEVNULL)
        for port in self.ports:
            os.mkdir(str(port))
            Path(f"{port}/listen.conf").write_text(f"listen 127.0.0.1:{port};")
            Path(f"{port}/shop.py").write_text(APPLICATION)
            command = re.sub("8080|6379", str(port), run).replace("0.0.0.0", "127.0.0.1")
            shop.spawn("sh", "-c", f"cd {port} && exec >&2 {command}")
        self.await_stable()

    def healthy(self) -> list[int]:
        return [it["Service"]["Port"] for it in self.shop.api("GET", f"health/service/{self.app}?passing")]

    def await_stable(self) -> None:
        def states() -> tuple[list[tuple[str, str]], int]:
            instances = self.shop.api("GET", f"apps/status/{self.app}")["Instances"]
            return ([(it["Health"], it["Progress"]) for it in instances],
                    len({it["Applied"] for it in instances}))
        wait_for_value("healthy copies", states, ([("passing", "")] * len(self.ports), 1))

    def change(self, file: str, old: str, new: str, status: int, bake: str) -> None:
        cli("app", "set", self.app, "--bake", bake, "--ready-timeout", "10m")
        Path("config", file).write_text(text(f"config/{file}").replace(old, new))
        cli("kv", "sync", "config", "config", "--yes", "--wait", status=status)
        self.await_stable()

    def good_change(self, file: str, old: str, new: str) -> None:
        self.change(file, old, new, 0, "1s")

    def bad_change(self, file: str, old: str, new: str) -> None:
        """The canary has 5 s to become healthy, however long its validation and its restart have taken."""
        def has_switched() -> bool:
            status = self.shop.api("GET", f"apps/status/{self.app}")
            return any(it["Applied"] > status["Version"] for it in status["Instances"])
        began = time.monotonic()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            sync = pool.submit(self.change, file, old, new, 3, "30s")
            wait_for("the canary", lambda: sync.done() or has_switched(), 120, 0.2)
            cli("app", "set", self.app, "--ready-timeout", f"{int(time.monotonic() - began) + 5}s")
            sync.result()

    @contextlib.contextmanager
    def traffic(self, *paths: str) -> Iterator[set[tuple[int, str]]]:
        """Collects the responses of the copies that are in discovery. No request is retried."""
        responses: set[tuple[int, str]] = set()
        done = threading.Event()

        def call(port: int, path: str) -> None:
            while not done.wait(0.05):
                if port in self.healthy():
                    responses.add((port, get(port, path)))
        with concurrent.futures.ThreadPoolExecutor(len(self.ports) * len(paths)) as pool:
            callers = [pool.submit(call, port, path) for port in self.ports for path in paths]
            try:
                yield responses
            finally:
                done.set()
        for caller in callers:
            caller.result()

    def expect_everywhere(self, body: str) -> None:
        wait_for_value("the responses", lambda: {get(port) for port in self.ports}, {body})


def test_nginx(shop: Shop) -> None:
    recipe = Recipe(shop, "nginx", "proxy")
    with recipe.traffic("/") as responses:
        recipe.good_change("proxy/site.conf", "blue", "green")
        recipe.bad_change("proxy/site.conf", "return", "retrun")
    same({body for _, body in responses}, {"blue", "green"})
    same((text("log").count("restarting"), text("log").count("signalling")), (1, 2))
    with recipe.traffic("/") as responses:
        recipe.bad_change("proxy/site.conf", "retrun 200", "return 500")
    check(len({port for port, body in responses if body != "green"}) <= 1, responses)
    same(text("log").count("for version 4"), 1)
    recipe.expect_everywhere("green")
    # nginx would refuse to reload this, and stay healthy.
    with socket.create_server(("127.0.0.1", 0)) as other:
        recipe.bad_change("proxy/site.conf", "location / { return 500",
                          f"listen 127.0.0.1:{other.getsockname()[1]}; location / {{ return 200")
    recipe.expect_everywhere("green")


def test_gunicorn(shop: Shop) -> None:
    recipe = Recipe(shop, "gunicorn", "web", copies=2)  # each restart takes several seconds
    with recipe.traffic("/", "/slow") as responses:
        recipe.good_change("web/settings.yaml", "blue", "green")
    same({body for _, body in responses}, {"blue", "green"})
    with recipe.traffic("/") as responses:
        recipe.bad_change("web/settings.yaml", "green", "gren")
    check(len({port for port, body in responses if body != "green"}) <= 1, responses)
    same(text("log").count("for version 3"), 1)
    recipe.expect_everywhere("green")


def test_redis(shop: Shop) -> None:
    def ask(*words: str) -> list[str]:
        return [subprocess.check_output(["redis-cli", "-p", str(port), *words], text=True)
                for port in recipe.ports]

    def processes() -> set[str]:
        return set(re.findall(r"run_id:\w+", "".join(ask("info", "server"))))
    recipe = Recipe(shop, "Redis", "cache")
    ask("set", "cart", "full")
    recipe.good_change("cache/redis.conf", "100mb", "200m")
    for old, new in ("200m", "much"), ("much", "1"):  # the first prevents the start, the second all writes
        before = processes()
        recipe.bad_change("cache/redis.conf", old, new)
        same(len(before - processes()), 1)
    same(ask("config", "get", "maxmemory"), ["maxmemory\n200000000\n"] * 3)
    same(ask("get", "cart"), ["full\n"] * 3)


def test_cron_job(shop: Shop) -> None:
    def statuses_with(days: str) -> list[int]:
        cli("kv", "put", "config/cleanup/settings.yaml", f"keep_days: {days}")
        return [subprocess.run(["sh", "-c", run], capture_output=True).returncode for _ in range(3)]
    define, run = commands_of("A cron job")
    subprocess.run(["sh", "-ec", define], check=True, stdout=subprocess.DEVNULL)
    subprocess.run(["touch", "-d", "10 days ago", "reports/old"], check=True)
    shop.api("GET", "app/cleanup")
    same((statuses_with("a week"), os.listdir("reports")), ([1, 0, 0], ["old"]))
    same((statuses_with("7"), os.listdir("reports")), ([0, 0, 0], []))


if __name__ == "__main__":
    run_all(globals())
