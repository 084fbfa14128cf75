"""The workers of a real gunicorn form one instance."""
import os
import signal
from pathlib import Path

from harness.cases import check, same
from harness.client import request
from harness.waiting import wait_for
from world import Program, World, need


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
                  {"Requests": 20, "Errors": 5, "Seconds": 10})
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
    server.expect(server.state, "passing 1, error 2")
    server.relay.requests.clear()
    server.expect(lambda: len(server.relay.seen()) >= 3)
    same(server.state(), "passing 1, error 2", "the state after the return")
    os.kill(stopped, signal.SIGCONT)
    (server.directory / "hang-b").write_text("")
    server.expect(lambda: list(server.histories().values()), ["aba"] * 3)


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


def test_killed_reporter_is_replaced_and_ends_with_a_killed_master(world: World) -> None:
    server = Server(world).serve()
    reporter, = server.children() - set(server.histories())
    os.kill(reporter, signal.SIGKILL)
    server.expect_log("the reporting process has ended")
    same(server.get()[1], "a")
    server.put("b")
    server.replace_workers()
    server.expect(lambda: list(server.histories().values()), ["b"] * 3)
    os.killpg(server.process.pid, signal.SIGKILL)
    wait_for("the last report", lambda: any("master died" in it.body["Output"] for it in server.relay.seen()))


def test_failed_start_names_its_cause(world: World) -> None:
    server = Server(world)
    server.launch("--workers=1")
    server.expect_log("gunicorn needs `-c python:raftkv.gunicorn`")
    server.expect_exit(3)
    (server.directory / "gunicorn.conf.py").write_text("from raftkv.gunicorn import *\n")
    (server.directory / "refuse-a").write_text("all")
    server.launch("--workers=1")
    server.expect_log("the program rejected the settings: ValueError: refused")
    server.expect_exit(3)
