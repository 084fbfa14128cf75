"""Processes that share a port, and their children, form one instance without the hooks of any server."""
import contextlib
import os
import signal
import sys
from pathlib import Path

from harness.cases import same
from raftkv._types import Version
from raftkv._workers import Worker, Workers
from world import HERE, Program, World, is_alive, reporter_of

WORKERS = 'for n in 1 2 3; do "$@" & done; wait'


class Service(Program):
    def __init__(self, world: World) -> None:
        world.start()
        super().__init__(world, "shop")
        self.command = [sys.executable, "-BS", f"{HERE}/forking_service.py", str(self.port)]

    def launch(self, *words: str) -> None:
        def kill_children(group: int) -> None:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(group, signal.SIGKILL)
        self.spawn(*words)
        self.world.cleanup.callback(kill_children, self.process.pid)

    def versions(self) -> dict[int, str]:
        return {pid: it.read_text() for it in self.directory.glob("runs-*")
                if is_alive(pid := int(it.name[5:]))}

    def settle(self, values: str, state: str) -> None:
        self.expect(lambda: "".join(self.versions().values()), values)
        self.expect(self.state, state)

    def try_candidate(self, count: int) -> None:
        self.settle("a" * count, "passing 1")
        self.set_policy()
        self.put("b")
        self.settle("b" * count, "passing 2")


def test_forked_children_follow_and_can_reject(world: World) -> None:
    service = Service(world)
    service.launch(*service.command, "os")
    service.try_candidate(3)
    first, second = set(service.versions()) - {service.process.pid}
    os.kill(first, signal.SIGTERM)
    service.settle("bb", "passing 2")
    (service.directory / "refuse-c").write_text(str(second))
    service.put("c")
    service.expect(service.rollout, "failed")
    service.settle("aa", "passing 1")
    service.process.kill()
    service.settle("a", "critical 1")


def test_fork_without_handlers_is_noticed_and_sigterm_is_orderly(world: World) -> None:
    service = Service(world)
    service.launch(*service.command, "libc")
    service.try_candidate(3)
    reporter = reporter_of(service.process.pid)
    service.process.terminate()
    service.expect_exit(-signal.SIGTERM)
    same(service.state(), "")
    service.expect(lambda: is_alive(reporter), False)


def test_separate_workers_survive_their_reporter_and_their_death_counts(world: World) -> None:
    service = Service(world)
    service.use_relay()
    service.launch("sh", "-c", WORKERS, "sh", *service.command)
    service.try_candidate(3)
    os.kill(reporter_of(min(service.versions())), signal.SIGKILL)
    service.expect(lambda: len({it.body["Incarnation"] for it in service.relay.seen()}), 2)
    service.settle("bbb", "passing 2")
    service.put("c")
    service.settle("ccc", "passing 3")
    os.kill(max(service.versions()), signal.SIGKILL)
    service.settle("aa", "passing 1, exited 3")
    for number, health in (signal.SIGSTOP, "critical"), (signal.SIGCONT, "passing"):
        os.killpg(service.process.pid, number)
        service.expect(service.state, f"{health} 1, exited 3")


def test_overlap_blames_nothing_and_the_successor_decides_the_registration(world: World) -> None:
    service = Service(world)
    service.launch(*service.command)
    old = service.process
    service.try_candidate(1)
    for end in lambda: Path(f"shop/exit-{service.process.pid}").touch(), lambda: service.process.kill():
        service.launch(*service.command)
        service.settle("bb", "passing 2")
        end()
        service.settle("b", "passing 2")
    service.environment["TAGS"] = "green"
    service.launch(*service.command)
    service.settle("bb", "passing 2")
    old.terminate()
    service.expect(lambda: world.api("GET", "catalog/service/shop")[0]["ServiceTags"], ["green"])
    service.settle("b", "passing 2")
    same(service.rollout(), "running")


def test_restart_stops_every_worker(world: World) -> None:
    service = Service(world)
    (service.directory / "restart-b").touch()
    service.launch("sh", "-c", WORKERS, "sh", *service.command)
    service.settle("aaa", "passing 1")
    service.set_policy()
    service.put("b")
    service.settle("", "")
    service.launch("sh", "-c", WORKERS, "sh", *service.command)
    service.settle("bbb", "passing 2")
    same(service.rollout(), "running")


def test_another_worker_takes_over_from_a_reporting_thread(world: World) -> None:
    service = Service(world)
    frozen = f"import runpy, sys; sys.frozen = True; runpy.run_path({service.command[2]!r})"
    service.command[1:3] = "-BSc", frozen
    service.launch(*service.command)
    first = service.process
    service.try_candidate(1)
    same(reporter_of(first.pid), first.pid)
    service.launch(*service.command)
    service.settle("bb", "passing 2")
    first.terminate()
    service.settle("b", "passing 2")
    same(service.rollout(), "running")
    service.put("c")
    service.settle("c", "passing 3")
    service.process.terminate()
    service.settle("", "")


def test_revert_keeps_the_death_of_a_worker_that_started_with_the_candidate(world: World) -> None:
    stable, candidate = Version("id1", 1, "{}", ""), Version("id2", 2, "{}", "")
    for error, applied in ("", stable), ("refused", candidate):
        workers, survivor, victim = Workers("shop", 60, 60), Worker(lambda _: None), Worker(lambda _: None)
        workers.stable_id = stable.id
        workers.join(survivor)
        workers.join(victim)
        workers.receive(candidate)
        workers.advance()
        for worker in survivor, victim:
            workers.answer(worker, "")
        workers.advance()
        workers.leave(victim, has_crashed=True)
        workers.revert(candidate, stable)
        workers.advance()
        workers.answer(survivor, error)
        workers.advance()
        same((workers.applied, workers.received, workers.reverted_id), (applied, candidate, ""))
        same((workers.rejection.get("Rejected"), workers.rejection.get("Reason")), (candidate.id, "exited"))
