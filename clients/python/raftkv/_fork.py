"""Keeps a forked child away from the connections of its parent."""
import os
import socket
import sys
import threading
import time
import weakref

CHILD_DELAY_S = 0.05  # lets a forked child exit, exec or close its descriptors before the library opens any
PATCH_DELAY_S = 1  # a child that has imported gevent may be about to patch itself
PATCH_LIMIT_S = 10  # once it has begun; a program may leave `queue` unpatched

# A forked child that kept these sockets would hide the death of its parent, or of the reporting process.
private_sockets: weakref.WeakSet[socket.socket] = weakref.WeakSet()


def close_inherited() -> None:
    for it in list(private_sockets):
        getattr(it, "_real_close", it.close)()  # close() does nothing while an HTTP response is being read
    private_sockets.clear()


def halt_outside(pid: int) -> None:
    """Never returns in a child of that process. Unlike real threads, those of gevent survive a fork."""
    if os.getpid() != pid:
        threading.Event().wait()


def let_child_settle() -> None:
    """Also waits for monkey-patching, because greenlets deadlock on a queue that is not patched yet."""
    def is_patched(module: str) -> bool:
        return getattr(sys.modules.get("gevent.monkey"), "is_module_patched", lambda _: False)(module)

    began = time.monotonic()
    time.sleep(CHILD_DELAY_S)
    while "gevent" in sys.modules and not is_patched("queue") and \
            time.monotonic() - began < (PATCH_LIMIT_S if is_patched("_thread") else PATCH_DELAY_S):
        time.sleep(CHILD_DELAY_S)


def await_threads(older: list[threading.Thread], timeout_s: float) -> None:
    """Waits for the library's newer threads, which have been told to stop.

    uWSGI does not reset Python's global lock after a fork, so a worker hangs if one of them still holds it.
    """
    threads, deadline = threading.enumerate(), time.monotonic() + timeout_s
    if any(it.name == "raftkv-reporter" for it in threads):  # it stays, and so do its own threads
        return
    for it in threads:
        if it not in older and (isinstance(it, Timer) or it.name.startswith("raftkv-")):
            it.join(max(0, deadline - time.monotonic()))


class Timer(threading.Timer):
    def run(self) -> None:
        pid = os.getpid()
        super().run()
        halt_outside(pid)  # a thread of the parent that ends in a child prints a KeyError
