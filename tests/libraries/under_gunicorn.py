"""The workers of a real gunicorn form one instance."""
import os
import shutil
import signal
import unittest
from pathlib import Path

from harness.cases import check, same
from harness.client import request
from harness.waiting import wait_for
from world import CLIENTS, HERE, Program, World, need, reporter_of


class Server(Program):
    def __init__(self, world: World) -> None:
        need("gunicorn")
        world.start()
        super().__init__(world, "shop")
        self.use_relay()

    def launch(self, *flags: str) -> None:
        self.spawn("gunicorn", f"--bind=127.0.0.1:{self.port}", "--workers=3", *flags, "wsgi_service")

    def serve(self, *flags: str) -> "Server":
        self.launch("--config=python:raftkv.gunicorn", *flags)
        self.settle("a", "passing 1")
        return self

    def children(self) -> set[int]:
        pid = self.process.pid
        return set(map(int, Path(f"/proc/{pid}/task/{pid}/children").read_text().split()))

    def histories(self) -> dict[int, str]:
        return {pid: text for pid in self.children() if (text := self.text(f"runs-{pid}"))}

    def settle(self, value: str, state: str, without: object = None) -> None:
        self.expect(self.state, state)
        self.expect(lambda: [it[-1] for pid, it in self.histories().items() if pid != without], [value] * 3)

    def get(self, path: str = "/") -> list[str]:
        return str(request(f"127.0.0.1:{self.port}", "GET", path).body.decode()).split()

    def tell_one(self, action: str) -> int:
        pid = min(self.histories())
        (self.directory / action).write_text(str(pid))
        return pid

    def replace_workers(self) -> None:
        old = set(self.histories())
        self.process.send_signal(signal.SIGHUP)
        self.expect(lambda: old & self.children(), set())

    def try_candidate(self) -> None:
        self.set_policy()
        self.put("b")
        self.settle("b", "passing 2")


def life_cycle(server: Server) -> None:
    server.tell_one("refuse-b")
    server.put("b")
    server.expect(lambda: sorted(server.histories().values()), ["a", "aba", "aba"])
    server.expect(server.state, "passing 1, invalid 2")
    server.set_policy()
    server.put("c")
    server.settle("c", "passing 3")
    server.replace_workers()
    server.settle("c", "passing 3")
    same({server.get()[1] for _ in range(9)}, {"c"})
    same(len({it.body["Incarnation"] for it in server.relay.seen()}), 1, "incarnations")
    server.process.terminate()
    server.expect_exit(0)
    same(server.state(), "")
    check(server.rollout() != "failed", "an orderly stop failed the rollout")
    check("Traceback" not in server.text("log"), "an exception was logged")


def test_rejection_reload_hup_and_stop(world: World) -> None:
    life_cycle(Server(world).serve())


def test_rejection_reload_hup_and_stop_with_preload_and_threads(world: World) -> None:
    life_cycle(Server(world).serve("--preload", "--threads=2"))


def test_recycled_workers_keep_their_counts_and_blame_nothing(world: World) -> None:
    server = Server(world).serve("--preload", "--max-requests=3")
    server.try_candidate()
    responses = [server.get("/" if n % 4 else "/fail") for n in range(20)]
    same({value for _, value in responses}, {"b"})
    server.expect(lambda: server.relay.seen()[-1].body["Traffic"],
                  {"Requests": 20, "Errors": 5, "Seconds": 10, "Declined": 0, "Active": 0})
    server.settle("b", "passing 2")


def test_death_of_a_worker_counts_only_against_a_new_version(world: World) -> None:
    server = Server(world).serve()
    os.kill(victim := min(server.histories()), signal.SIGKILL)
    server.settle("a", "passing 1", without=victim)
    server.try_candidate()
    os.kill(min(server.histories()), signal.SIGKILL)
    server.settle("a", "passing 1, exited 2")
    server.expect(server.rollout, "failed")
    (server.directory / "crash-c").write_text("all")
    server.put("c")
    server.settle("a", "passing 1, exited 3")


def test_new_worker_can_still_reject_the_candidate(world: World) -> None:
    server = Server(world).serve()
    server.try_candidate()
    (server.directory / "refuse-b").write_text("all")
    server.replace_workers()
    server.settle("a", "passing 1, invalid 2")


def test_hanging_workers_hold_nobody_up(world: World) -> None:
    server = Server(world)
    server.environment["APPLY_TIMEOUT"] = "1"
    server.serve().set_policy()
    os.kill(stopped := max(server.histories()), signal.SIGSTOP)
    server.tell_one("hang-b")
    server.put("b", padding="x" * 450000)  # more than a socket's buffer
    server.expect(lambda: sorted(server.histories().values()), ["a", "a", "aba"])
    server.expect(server.state, "critical 1, error 2")
    server.relay.requests.clear()
    server.expect(lambda: len(server.relay.seen()) >= 3)
    same(server.state(), "critical 1, error 2", "the state after the return")
    os.kill(stopped, signal.SIGCONT)
    (server.directory / "hang-b").write_text("")
    server.expect(lambda: list(server.histories().values()), ["aba"] * 3)
    server.expect(server.state, "passing 1, error 2")


def test_worst_worker_decides_the_health(world: World) -> None:
    server = Server(world).serve()
    sick = int(server.get("/sick")[0])
    server.expect(server.state, "critical 1")
    os.kill(sick, signal.SIGTERM)
    server.settle("a", "passing 1", without=sick)
    server.tell_one("refuse-b")
    (server.directory / "refuse-a").write_text("all")
    server.put("b")
    server.expect(server.state, "critical 1, invalid 2")


def test_killed_reporter_is_replaced(world: World) -> None:
    server = Server(world).serve()
    os.kill(reporter_of(recycled := min(server.histories())), signal.SIGKILL)
    server.expect_log("the reporting process has ended")
    os.kill(recycled, signal.SIGTERM)
    server.put("b")
    server.settle("b", "passing 2", without=recycled)
    server.process.terminate()
    server.expect_exit(0)
    server.expect(server.state, "")


def test_killed_master_is_a_failure(world: World) -> None:
    server = Server(world).serve()
    os.killpg(server.process.pid, signal.SIGKILL)
    wait_for("the last report", lambda: any("master died" in it.body["Output"] for it in server.relay.seen()))


def test_stop_is_reported_before_the_graceful_timeout(world: World) -> None:
    server = Server(world).serve("--graceful-timeout=600")
    server.try_candidate()
    os.kill(stuck := min(server.histories()), signal.SIGSTOP)
    server.process.terminate()
    server.expect(server.state, "")
    os.kill(stuck, signal.SIGKILL)
    server.expect_exit(0)
    server.launch("--config=python:raftkv.gunicorn")
    server.settle("b", "passing 2")
    same(server.rollout(), "running")


def test_workers_of_another_user_need_no_access_to_the_token(world: World) -> None:
    if os.geteuid() != 0:
        raise unittest.SkipTest("needs root")
    server = Server(world)
    for directory, mode in (Path(), 0o755), (server.directory, 0o777):
        directory.chmod(mode)
    shutil.copytree(CLIENTS / "python/raftkv", server.directory / "raftkv")
    shutil.copy(HERE / "wsgi_service.py", server.directory)
    (server.directory / "token").write_text("secret")
    (server.directory / "token").chmod(0o600)
    server.environment.update(RAFTKV_TOKEN_FILE="token", PYTHONPATH=".")
    for number, flags in enumerate([["--threads=1"], ["--preload"]], 1):
        server.launch("--config=python:raftkv.gunicorn", "--user=nobody", *flags)
        server.expect(server.state, f"passing {number}")
        server.put(value := "bc"[number - 1])
        server.settle(value, f"passing {number + 1}")
        server.process.terminate()
        server.expect_exit(0)


def test_workers_need_no_hooks(world: World) -> None:
    server = Server(world)
    for number, flags in enumerate([["--threads=1"], ["--preload"]], 1):
        server.launch("--max-requests=1", *flags)
        server.expect(server.state, f"passing {number}")
        if "--preload" in flags:  # the master alone makes the instance pass
            wait_for("three connected workers", lambda: len(list(map(reporter_of, server.children()))) == 3,
                     ignore=(AssertionError, OSError))
        server.put(value := f"v{number}")
        server.expect(server.state, f"passing {number + 1}")
        same({server.get()[1] for _ in range(4)}, {value})
        server.process.terminate()
        server.expect_exit(0)
        server.expect(server.state, "")


def test_failed_start_names_its_cause(world: World) -> None:
    server = Server(world)
    (server.directory / "gunicorn.conf.py").write_text("from raftkv.gunicorn import *\n")
    (server.directory / "refuse-a").write_text("all")
    server.launch("--workers=1")
    server.expect_log("the program rejected the settings: ValueError: refused")
    server.expect_exit(3)
