"""Runs the recipes of docs/guides/programs.md with the real servers, as two instances of one app."""
import copy
import os
import re
import shutil
import signal
import threading
from collections.abc import Callable
from pathlib import Path

from harness.cases import check, same
from harness.client import try_request
from harness.processes import free_port
from harness.waiting import wait_for
from world import CLIENTS, HERE, Program, World, is_alive, need, run

GUIDE = CLIENTS.parent / "docs/guides/programs.md"
START_S = 90
DJANGO = {"secret_key": "x" * 50,
          "databases": {"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "db"}}}
ADDITIONS = {  # the program's own work, which returns the setting `v`
    "urls.py": "import shop\n"
               "from django import http, urls\n"
               "urlpatterns = [urls.path('', lambda request: http.HttpResponse(shop.current))]\n",
    "api.py": "@app.get('/', response_class=fastapi.responses.PlainTextResponse)\n"
              "def home(request: fastapi.Request): return request.state.raftkv.settings['v']\n"
              "@app.get('/slow')\n"
              "def slow(): open('slow').read()\n",
    "tasks.py": "@app.task\n"
                "def work():\n"
                "    with open('result', 'w') as file: file.write(app.raftkv.settings['v'])\n"}
IN_A_WITH_BLOCK = """
import os, fastapi, raftkv, uvicorn, shop.api
app, port = fastapi.FastAPI(), int(os.environ["PORT"])
app.get("/slow")(shop.api.slow)
with raftkv.start("shop", port=port) as instance:
    app.get("/")(lambda: fastapi.Response(instance.settings["v"]))
    uvicorn.run(raftkv.ASGIMiddleware(app), port=port)
"""
SLOW_THREADS = """
import threading, time
def linger(frame, event, _, delays=[0.4, 0.8, 1.2]):  # the first thread to finish is the last to end
    if event == "return" and frame.f_code.co_name == "run" and delays:
        until = time.monotonic() + delays.pop()
        while time.monotonic() < until: pass
threading.setprofile(linger)
"""
PYDANTIC = """
import pydantic, pydantic_settings, raftkv
class Config(pydantic_settings.BaseSettings):
    hosts: list[str]
    db: dict[str, int]
    password: pydantic.SecretStr = pydantic.Field(min_length=80)
good = {"hosts": ["h"], "db": {"pool": 1}, "password": "x" * 80}
instance = raftkv.start("shop", local=good, apply=lambda settings: Config(**settings))
for bad in good | {"password": "QZ"}, good | {"password": "QZXJ" * 19}, {"password": "QZXJ" * 20}:
    try:
        instance.push(bad)
        raise SystemExit("accepted")
    except raftkv.Error as error:
        assert "<password>" in str(error) and not set("QZXJ") & set(str(error)), error
"""


class Server(Program):
    command = ""

    def install(self, title: str, number: int) -> "Server":
        it = copy.copy(self)
        it.directory, it.port = Path(f"host{number}"), free_port()
        it.environment = self.environment | {"PORT": str(it.port), "NAME": f"worker{number}",
                                             "PYTHONPATH": f"{CLIENTS}/python:."}
        (package := it.directory / "shop").mkdir(parents=True)
        shutil.copyfile(HERE / "framework_shop.py", package / "__init__.py")
        section = GUIDE.read_text().split(f"\n### {title}\n")[1].split("\n### ")[0]
        section = section.replace("shop/prod", "shop")
        files = dict(re.findall(r"```python\n# shop/(\S+)\n(.*?)```", section, re.S))
        for name in {*files, "urls.py"}:
            (package / name).write_text(files.get(name, "") + ADDITIONS.get(name, ""))
        it.command, = re.findall(r"```sh\n(.*?)\n```", section, re.S)
        return it

    def launch(self) -> None:
        for path in self.directory.glob("runs-*"):
            path.unlink()
        self.spawn("sh", "-c", f"exec {self.command}")

    def histories(self) -> dict[int, list[str]]:
        """Omits the master, which may have loaded the program."""
        return {pid: it.read_text().split() for it in self.directory.glob("runs-*")
                if (pid := int(it.name[5:])) != self.process.pid and is_alive(pid)}

    def runs(self) -> list[str]:
        return [word for history in self.histories().values() for word in history[-1:]]

    def run(self, *words: str) -> None:
        run(*words, cwd=self.directory, env=os.environ | self.environment)

    def get(self) -> str:
        return str(try_request(f"127.0.0.1:{self.port}", "GET", "/").body.decode())


def python() -> Path:
    """Returns the interpreter that has the packages of frameworks.txt."""
    need("uvicorn")
    return Path(shutil.which("uvicorn") or "").with_name("python3")


def prepare(world: World, title: str, program: str) -> list[Server]:
    need(program)
    world.start()
    app = Server(world, "shop")
    app.put("a", **DJANGO)
    return [app.install(title, number) for number in (1, 2)]


def start(servers: list[Server], work: Callable[[Server], str]) -> None:
    for it in servers:
        it.launch()
    for it in servers:
        it.expect(lambda: work(it), "a", START_S)
    servers[0].expect(servers[0].state, "passing 2; passing 2", START_S)
    servers[0].set_policy()


def try_candidate(servers: list[Server], value: str) -> Server:
    servers[0].put(value, **DJANGO)
    canary: Server = wait_for("a canary", lambda: next((it for it in servers if value in it.runs()), None))
    canary.expect(canary.runs, [value] * 3, START_S)
    canary.expect(lambda: sorted(canary.state().split("; ")), ["passing 2", "passing 3"])
    return canary


def go_through_rollouts(servers: list[Server], work: Callable[[Server], str] = Server.get,
                        command: tuple[str, ...] = ()) -> None:
    start(servers, work)
    canary = try_candidate(servers, "good")
    if command:
        canary.run(*command)
    canary.process.terminate()
    wait_for("the stop", lambda: canary.process.poll() is not None, START_S)
    canary.expect(lambda: len(canary.status()["Instances"]), 1)
    canary.launch()
    canary.expect(lambda: work(canary), "good", START_S)
    canary.expect(lambda: sorted(canary.state().split("; ")), ["passing 2", "passing 3"])
    same(canary.rollout(), "running", "the rollout after a deployment")

    canary.world.cli("app", "promote", "shop", "--all")
    for it in servers:
        it.expect(lambda: work(it), "good")
    canary.expect(canary.state, "passing 3; passing 3")
    canary.put("better", **DJANGO)
    canary.world.cli("app", "promote", "shop", "--all")
    for it in servers:
        it.expect(it.runs, ["better"] * 3)
    canary.expect(canary.state, "passing 4; passing 4")

    canary.put("bad", **DJANGO)
    canary.expect(lambda: sorted(canary.state().split("; ")), ["critical 5", "passing 4"], START_S)
    canary.world.cli("app", "set", "shop", "--ready-timeout=5s")  # instead of waiting for a minute
    canary.expect(canary.rollout, "failed", START_S)
    for it in servers:
        it.expect(it.runs, ["better"] * 3)
    same(sum("bad" in str(it.histories()) for it in servers), 1, "instances that ran the bad change")
    for it in servers:
        check("Traceback" not in it.text("log"), "an exception was logged")


def test_settings_work_with_pydantic(world: World) -> None:
    run(python(), "-c", PYDANTIC)


def test_django(world: World) -> None:
    go_through_rollouts(prepare(world, "Django", "django-admin"),
                        command=("django-admin", "migrate", "--settings=shop.settings"))


def test_fastapi(world: World) -> None:
    go_through_rollouts(prepare(world, "FastAPI", "uvicorn"))


def test_uvicorn_reports_its_stop_while_it_drains(world: World) -> None:
    server = prepare(world, "FastAPI", "uvicorn")[0]
    os.mkfifo(server.directory / "slow")
    for command in server.command.replace("--workers 3", ""), f"{python()} -c '{IN_A_WITH_BLOCK}'":
        server.command = command
        server.launch()
        server.expect(server.get, "a", START_S)
        server.expect(server.state, "passing 2")
        threading.Thread(target=try_request, args=(f"127.0.0.1:{server.port}", "GET", "/slow")).start()
        with open(server.directory / "slow", "w"):
            server.process.terminate()
            server.expect(server.state, "")
            same(server.process.poll(), None, "the exit status during the request")
        server.process.wait()


def test_celery(world: World) -> None:
    def work(server: Server) -> str:
        server.run("celery", "-A", "shop.tasks", "call", "shop.tasks.work")
        return server.text("result")

    need("redis-server")
    servers = prepare(world, "Celery", "celery")
    broker = Program(world, "broker")
    broker.spawn("redis-server", "--bind", "127.0.0.1", "--port", str(broker.port))
    for number, it in enumerate(servers):
        it.environment.update(CELERY_BROKER_URL=f"redis://127.0.0.1:{broker.port}/{number}", C_FORCE_ROOT="1")
    go_through_rollouts(servers, work)


def test_uwsgi(world: World) -> None:
    servers = prepare(world, "uWSGI", "uwsgi")
    servers[1].command += " --lazy-apps"
    go_through_rollouts(servers)


def test_uwsgi_master_has_no_thread_left_when_it_forks(world: World) -> None:
    """uWSGI does not reset Python's global lock in a worker, which hangs if such a thread held it."""
    server = prepare(world, "uWSGI", "uwsgi")[0]
    module = server.directory / "shop/server.py"
    module.write_text(f"{SLOW_THREADS}{module.read_text()}print('threads:', threading.active_count())\n")
    server.launch()
    server.expect(server.runs, ["a"] * 3)
    server.expect_log("threads: 1\n")


def test_uwsgi_worker_that_dies_counts_only_if_it_is_replaced(world: World) -> None:
    server = prepare(world, "uWSGI", "uwsgi")[0]
    server.command += " --worker-reload-mercy=1 --reload-mercy=1"
    server.set_policy()
    server.launch()
    server.expect(server.runs, ["a"] * 3, START_S)
    server.put("b")
    server.expect(server.state, "passing 3")
    os.kill(min(server.histories()), signal.SIGSTOP)  # like a worker with a long request
    server.process.terminate()
    server.expect(server.state, "")
    server.process.wait()
    server.use_relay()
    server.launch()
    server.expect(server.runs, ["b"] * 3, START_S)
    same(server.rollout(), "running")
    same(len({it.body["Incarnation"] for it in server.relay.seen()}), 1, "incarnations")
    os.kill(min(server.histories()), signal.SIGKILL)
    server.expect(server.state, "passing 2, exited 3")
