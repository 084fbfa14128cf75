"""Keeps a forked child away from the connections of its parent."""
import os
import socket
import sys
import threading
import traceback
import weakref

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


def is_being_patched() -> bool:
    """A worker may load gevent after the fork. Greenlets deadlock on sockets that are not patched yet."""
    return any(str(it.f_globals.get("__name__")).startswith("gevent.monkey") and "patch" in it.f_code.co_name
               for top in sys._current_frames().values() for it, _ in traceback.walk_stack(top))


class Timer(threading.Timer):
    def run(self) -> None:
        pid = os.getpid()
        super().run()
        halt_outside(pid)  # a thread of the parent that ends in a child prints a KeyError
