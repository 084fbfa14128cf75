"""Keeps a forked child away from the connections of its parent."""
import os
import socket
import threading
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
