"""transparency_program.py THREADS CALL HANDLER STEP... -- the subject of python_transparency.py.

THREADS is native, gevent, or late if a step loads gevent. CALL is start, follow, or none to run without the
library. HANDLER says how the program handles SIGTERM. Each STEP names a function, whose result
is printed.
"""
import sys

if sys.argv[1] == "gevent":
    __import__("gevent.monkey").monkey.patch_all()

import asyncio
import concurrent.futures
import contextlib
import itertools
import multiprocessing
import os
import select
import signal
import subprocess
import threading
from collections.abc import Callable
from pathlib import Path
from signal import SIGTERM
from types import FrameType

FORK = multiprocessing.get_context("fork")
applied: list[str] = []
signals: list[int] = []


def wait_until(condition: Callable[[], object] = bool) -> None:
    while not condition():
        select.select([], [], [], 0.02)


def fork(work: Callable[[], object]) -> int:
    if not (pid := os.fork()):
        work()
        os._exit(0)
    return pid


def status_of(pid: int) -> int:
    return os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])


def signal_state(_: object = None) -> str:
    mask = signal.pthread_sigmask(signal.SIG_BLOCK, [])
    return f"{signal.getsignal(SIGTERM)} {mask} {signal.set_wakeup_fd(-1)}"


def terminate_process() -> object:
    (child := FORK.Process(target=wait_until)).start()
    child.terminate()
    child.join()
    return child.exitcode


def terminate_fork() -> object:
    os.kill(pid := fork(wait_until), SIGTERM)
    return status_of(pid)


def terminate_from_thread() -> object:
    with concurrent.futures.ThreadPoolExecutor() as threads:
        return threads.submit(terminate_fork).result()


def terminate_grandchild() -> object:
    return status_of(fork(lambda: print(terminate_fork())))


def terminate_in_c() -> object:
    reader, writer = os.pipe()
    pid = fork(lambda: os.write(writer, b".") + sum(itertools.repeat(0)))
    os.read(reader, 1)
    os.kill(pid, SIGTERM)
    return status_of(pid)


def yield_in_child() -> object:
    return status_of(fork(lambda: select.select([], [], [], 0.001)))


def terminate_command() -> object:
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE, preexec_fn=os.setsid) as child:
        child.terminate()
        return child.wait()


def command() -> object:
    return subprocess.check_output(["grep", "^Sig[BI]", "/proc/self/status"])


def preexec() -> object:
    def describe() -> None:
        print(signal_state(), len(os.listdir("/proc/self/task")))
    return subprocess.check_output(["true"], preexec_fn=describe)


def fork_while_blocked() -> object:
    signal.pthread_sigmask(signal.SIG_BLOCK, [SIGTERM])
    status_of(fork(lambda: print(signal_state())))
    return signal.pthread_sigmask(signal.SIG_UNBLOCK, [SIGTERM])


def pool() -> object:
    with FORK.Pool(2) as processes:
        return processes.map(signal_state, range(3))


def executor() -> object:
    with concurrent.futures.ProcessPoolExecutor(2, FORK) as processes:
        return list(processes.map(signal_state, range(3)))


def sigterm() -> object:
    count = len(signals)
    os.kill(os.getpid(), SIGTERM)
    wait_until(lambda: len(signals) > count)
    return len(signals)


def sigterm_in_asyncio() -> object:
    async def wait() -> bool:
        asyncio.get_running_loop().add_signal_handler(SIGTERM, (event := asyncio.Event()).set)
        status_of(fork(bool))
        os.kill(os.getpid(), SIGTERM)
        return await event.wait()
    return asyncio.run(wait())


def await_b() -> None:
    wait_until(lambda: "b" in applied)


def await_c_in_child(prepare: Callable[[], object] = bool) -> object:
    def work() -> None:
        prepare()
        Path("forked").touch()
        wait_until(lambda: "c" in applied)
    status = status_of(fork(work))
    wait_until(lambda: "c" in applied)
    return status


def await_c_in_patching_child() -> object:
    def patch_slowly() -> None:
        monkey.patch_thread()
        select.select([], [], [], 0.3)
        monkey.patch_all(thread=False, ssl=False)
    monkey = __import__("gevent", fromlist=["monkey", "events", "threading"]).monkey  # imports are slow
    return await_c_in_child(patch_slowly)


def await_c_in_interrupted_child() -> object:
    """A signal handler uses the instance while the child is connecting."""
    def interrupt(frame: FrameType, event: str, _: object) -> None:
        if frame.f_code is threading.Thread.start.__code__:
            sys.setprofile(None)
            signal.raise_signal(signal.SIGUSR1)

    def connect() -> None:
        signal.signal(signal.SIGUSR1, lambda *_: instance.settings)
        sys.setprofile(interrupt)
        instance.settings
        assert [it.name for it in threading.enumerate()].count("raftkv-apply") <= 1, "connected twice"
    return await_c_in_child(connect)


def idle() -> None:
    Path("idle").touch()
    threading.Event().wait(3600)


def handle(*arguments: object) -> None:
    if callable(previous):
        previous(*arguments)
    signals.append(SIGTERM)


call, handler, *steps = sys.argv[2:]
previous: object = None
with contextlib.ExitStack() as stack:
    if handler in ("before", "ignore"):
        signal.signal(SIGTERM, handle if handler == "before" else signal.SIG_IGN)
    elif handler == "gevent":
        sys.modules["gevent"].signal_handler(SIGTERM, handle)
    if call != "none":
        import raftkv
        instance = getattr(raftkv, call)("shop", apply=lambda it: applied.append(it["v"]))
        stack.enter_context(instance)
    if handler == "after":
        previous = signal.signal(SIGTERM, handle)
    for step in steps:
        print(step, globals()[step]())
