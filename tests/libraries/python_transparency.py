"""A program's children and signals behave the same with and without the Python library."""
import os
import random
import signal
import sys

from harness.cases import check, same
from harness.waiting import DEADLINE_FACTOR
from world import HERE, Program, World

TERMINATIONS = ["terminate_process", "terminate_fork", "terminate_from_thread", "terminate_grandchild",
                "terminate_in_c", "terminate_command"]
OTHERS = ["command", "preexec", "fork_while_blocked", "pool", "executor"]


class Subject(Program):
    def __init__(self, world: World, threads: str = "native") -> None:
        world.start()
        super().__init__(world, "shop")
        # Python warns about every fork in a process that has threads.
        self.command = (sys.executable, "-BuWignore::DeprecationWarning", HERE / "transparency_program.py",
                        threads)

    def outcome(self, *words: str) -> tuple[int, str]:
        self.spawn(*self.command, *words)
        return self.process.wait(60 * DEADLINE_FACTOR), self.text("events")

    def compare(self, handler: str, *steps: str) -> None:
        expected = self.outcome("none", handler, *steps)
        same(self.outcome("start", handler, *steps), expected, f"the outcome of {handler} {steps}")
        same(self.text("log"), "")
        self.expect(self.state, "")


def test_child_can_be_terminated_at_once(world: World) -> None:
    Subject(world).compare("default", *TERMINATIONS * 5)


def test_child_inherits_the_signal_state_of_the_program(world: World) -> None:
    Subject(world).compare("default", *OTHERS)


def test_random_sequence_has_the_same_outcome(world: World) -> None:
    steps = random.Random(os.environ.get("SEED", "1")).choices(TERMINATIONS + OTHERS, k=40)
    Subject(world).compare("default", *steps, "sigterm")


def test_program_decides_what_sigterm_does(world: World) -> None:
    shop = Subject(world)
    for handler in "default", "before", "after":
        shop.compare(handler, "sigterm", "terminate_command", "sigterm")
    shop.compare("ignore", "command", "preexec")
    shop.compare("default", "sigterm_in_asyncio")


def test_sigterm_ends_c_code_if_the_handler_is_declined(world: World) -> None:
    shop = Subject(world)
    shop.spawn(sys.executable, "-BSuc", "import itertools, raftkv\n"
               "raftkv.start('shop', handle_sigterm=False); print('ready'); sum(itertools.repeat(0))")
    shop.expect(lambda: shop.text("events"), "ready\n")
    shop.process.terminate()
    shop.expect_exit(-signal.SIGTERM)


def test_gevent_starts_and_terminates_children(world: World) -> None:
    steps = ["command", "preexec", "terminate_command", "terminate_fork"]
    Subject(world, "gevent").compare("default", *steps * 3, "sigterm")


def test_gevent_keeps_its_own_handler(world: World) -> None:
    Subject(world, "gevent").compare("gevent", "sigterm", "sigterm")


def follow_in_a_child(shop: Subject, call: str, step: str = "await_c_in_child") -> None:
    """By default, the child has only the callback, and never uses the instance."""
    steps = "yield_in_child", "await_b", "command", step, "command", "idle"
    shop.spawn(*shop.command, call, "default", *steps)
    if call == "start":
        shop.expect(shop.state, "passing 1")
        shop.set_policy()
    shop.put("b")
    shop.expect((shop.directory / "forked").exists)
    shop.put("c")
    shop.expect((shop.directory / "idle").exists)
    if call == "start":
        shop.expect(shop.state, "passing 3")
    shop.process.terminate()
    shop.expect_exit(-signal.SIGTERM)
    shop.expect(shop.state, "")
    check(call != "start" or shop.rollout() != "failed", "the rollout has failed")
    same(shop.text("log"), "")


def test_child_gets_callbacks_and_fails_no_rollout(world: World) -> None:
    follow_in_a_child(Subject(world), "start")


def test_gevent_child_gets_callbacks_and_fails_no_rollout(world: World) -> None:
    follow_in_a_child(Subject(world, "gevent"), "start")


def test_gevent_child_leaves_the_responses_to_its_parent(world: World) -> None:
    follow_in_a_child(Subject(world, "gevent"), "follow")


def test_child_may_patch_itself_with_gevent(world: World) -> None:
    follow_in_a_child(Subject(world, "late"), "start", "await_c_in_patching_child")


def test_handler_may_use_the_instance_while_a_child_connects(world: World) -> None:
    follow_in_a_child(Subject(world), "start", "await_c_in_interrupted_child")
