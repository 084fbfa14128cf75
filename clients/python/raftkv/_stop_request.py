"""Remembers that somebody asked this process to stop, because atexit handlers cannot see the exit status.

Signals are observed through the wakeup descriptor. Unlike a handler, it survives a server's signal.signal(),
and it leaves SIGINT's default handler in place, which asyncio.run() checks for.
"""
import contextlib
import math
import os
import signal
import socket
import threading
import time

from ._fork import halt_outside

VALID_S = 60  # a program may survive Ctrl-C, and its later exit is then not the result of that request
END = 0  # no signal has this number

_requested_at = -math.inf
_sockets: tuple[socket.socket, socket.socket] | None = None
_thread: threading.Thread | None = None


def record() -> None:
    global _requested_at
    _requested_at = time.monotonic()


def is_recent() -> bool:
    return time.monotonic() < _requested_at + VALID_S


def watch_signals() -> None:
    """Does nothing outside the main thread, or if the program has a wakeup descriptor of its own."""
    global _sockets, _thread
    with contextlib.suppress(OSError, ValueError):
        # They stay open, because an event loop may save the descriptor and restore it at any later time.
        reader, writer = _sockets = _sockets or socket.socketpair()
        reader.setblocking(True)
        writer.setblocking(False)
        if _replace(-1, writer.fileno()) and not _thread:
            _thread = threading.Thread(target=_read, args=[reader], name="raftkv-signals", daemon=True)
            _thread.start()


def unwatch_signals() -> None:
    """Records the signals that have already arrived. Only the main thread may call it."""
    global _thread
    thread, _thread = _thread, None
    if thread and _sockets:
        with contextlib.suppress(OSError, ValueError):
            _replace(_sockets[1].fileno(), -1)
            _sockets[1].send(bytes([END]))
            thread.join(1)


def forget_in_child() -> None:
    """The child's signals must not reach the parent's thread."""
    global _requested_at, _sockets, _thread
    if _sockets:
        with contextlib.suppress(OSError, ValueError):
            if _replace(_sockets[1].fileno(), -1):
                for it in _sockets:
                    it.close()
            else:
                for it in _sockets:
                    it.detach()
    _requested_at, _sockets, _thread = -math.inf, None, None


def _replace(expected: int, descriptor: int) -> bool:
    """Python can read the wakeup descriptor only by setting it."""
    found = signal.set_wakeup_fd(descriptor, warn_on_full_buffer=False)
    if found != expected:
        signal.set_wakeup_fd(found, warn_on_full_buffer=False)
    return found == expected


def _read(reader: socket.socket) -> None:
    pid = os.getpid()
    with contextlib.suppress(OSError):
        while (data := reader.recv(1)) and data[0] != END:
            if data[0] in (signal.SIGINT, signal.SIGTERM):
                record()
    halt_outside(pid)
