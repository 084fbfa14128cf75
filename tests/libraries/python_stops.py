"""A requested stop of a program that never calls close() is orderly, and a crash still counts."""
import os
import signal
import sys

from harness.cases import same
from world import Program, World

PRELUDE = """
import asyncio, multiprocessing, os, select, signal, sys, raftkv
signal.signal(signal.SIGINT, signal.default_int_handler)
def serve():
    print("ready", flush=True)
    while not select.select([0], [], [], 0.1)[0]:
        pass
def serve_until_interrupted():
    try:
        serve()
    except KeyboardInterrupt:
        pass
"""
START = 'raftkv.start("shop", id="web")\n'
OWN_HANDLER = "signal.signal(signal.SIGTERM, lambda *_: sys.exit()); serve()"
# As in Hypercorn, the master receives the signal, and its worker only sees an event.
MASTER = """
async def app(scope, receive, send):
    await receive()
def work(event):
    async def receive():
        print("ready", flush=True)
        event.wait()
        {ending}
    raftkv.start("shop", id="web")
    asyncio.run(raftkv.ASGIMiddleware(app)(dict(type="lifespan"), receive, None))
if __name__ == "__main__":
    context = multiprocessing.get_context("spawn")
    event = context.Event()
    signal.signal(signal.SIGTERM, lambda *_: event.set())
    worker = context.Process(target=work, args=[event])
    worker.start()
    worker.join()
    sys.exit(worker.exitcode)
"""
ORDERLY, CRASHED = "", "critical 1"


def check_endings(world: World, *cases: tuple[str, int, int, str]) -> None:
    """Each case has a program, a signal for it or 0, its exit status, and the state that it leaves."""
    world.start()
    for index, (code, number, status, state) in enumerate(cases):
        shop = Program(world, f"shop{index}")
        (shop.directory / "main.py").write_text((PRELUDE + code).replace('"shop"', repr(shop.name)))
        shop.spawn(sys.executable, "-BS", "main.py")
        shop.expect(lambda: shop.text("events"), "ready\n")
        shop.expect(shop.state, "passing 1")
        if number:
            os.kill(shop.process.pid, number)
        else:
            assert shop.process.stdin
            shop.process.stdin.close()
        shop.expect_exit(status)
        shop.expect(shop.state, state)


def test_signal_that_the_server_handles_is_orderly(world: World) -> None:
    check_endings(world, (START + "serve_until_interrupted()", signal.SIGINT, 0, ORDERLY),
                  (START + "serve()", signal.SIGINT, -signal.SIGINT, ORDERLY),
                  (START + OWN_HANDLER, signal.SIGTERM, 0, ORDERLY))


def test_worker_without_a_signal_learns_of_the_stop_from_the_lifespan(world: World) -> None:
    endings = ('return dict(type="lifespan.shutdown")', 0, ORDERLY), ("sys.exit(3)", 3, CRASHED), \
        ("raise KeyError", 1, CRASHED)
    check_endings(world, *((MASTER.format(ending=ending), signal.SIGTERM, status, state)
                           for ending, status, state in endings))


def test_crash_still_counts(world: World) -> None:
    check_endings(world, (START + "serve(); sys.exit(3)", 0, 3, CRASHED),
                  (START + "serve()", signal.SIGKILL, -signal.SIGKILL, CRASHED),
                  (START + "serve_until_interrupted(); raise KeyError", signal.SIGINT, 1, CRASHED))


def test_unrelated_signal_excuses_no_exit(world: World) -> None:
    survived = "raftkv._stop_request.VALID_S = 0; serve_until_interrupted(); sys.exit(3)"
    other = "signal.signal(signal.SIGUSR1, lambda *_: sys.exit(3)); serve()"
    child = "os.fork() or signal.raise_signal(signal.SIGINT); os.wait(); serve(); sys.exit(3)"
    check_endings(world, (START + survived, signal.SIGINT, 3, CRASHED),
                  (START + other, signal.SIGUSR1, 3, CRASHED), (START + child, 0, 3, CRASHED))


def test_program_keeps_its_sigint_handler_and_its_wakeup_descriptor(world: World) -> None:
    world.start()
    shop = Program(world, "shop")
    shop.spawn(sys.executable, "-BSc", PRELUDE + """
with raftkv.start("shop"):
    assert signal.getsignal(signal.SIGINT) is signal.default_int_handler
assert signal.set_wakeup_fd(-1) == -1
async def main():
    asyncio.get_running_loop().add_signal_handler(signal.SIGUSR1, (event := asyncio.Event()).set)
    with raftkv.start("shop"):
        signal.raise_signal(signal.SIGUSR1)
        await event.wait()
asyncio.run(main())
""")
    shop.expect_exit(0)
    same(shop.text("log"), "")
