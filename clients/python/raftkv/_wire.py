"""The local sockets between the workers of an instance and its reporting process.

Messages are JSON arrays, one on each line.
"""
import contextlib
import hashlib
import json
import os
import socket
import struct
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Literal

from ._fork import halt_outside
from ._session import Options
from ._types import Error

PROTOCOL = 1  # processes with different messages must not meet
LINE_SIZE_MAX = 16 << 20
POLL_S = 0.25
UNANNOUNCED = "the process ended without an orderly stop"

# How a worker leaves: with a known outcome, with an unknown exit status, or as a master before it forks.
Manner = Literal["close", "exit", "preload"]


def address_of(options: Options) -> str:
    """On Linux, the name belongs to the network namespace, like the instance's port, and needs no file.

    Raises OSError if the platform or a sandbox has no local sockets.
    """
    if not hasattr(socket, "send_fds"):
        raise OSError("this platform has no Unix sockets")
    socket.socket(socket.AF_UNIX).close()
    key = [PROTOCOL, os.geteuid(), options.app, options.node, options.instance, options.cluster.addr]
    name = hashlib.sha256(json.dumps(key).encode()).hexdigest()[:24]
    if sys.platform == "linux":
        return f"\0raftkv-{name}"
    directory = Path(tempfile.gettempdir(), f"raftkv-{os.geteuid()}")
    directory.mkdir(mode=0o700, exist_ok=True)
    if (status := directory.lstat()).st_uid != os.geteuid() or status.st_mode & 0o077:
        raise Error(f"{directory} must be a directory that only this user can access")
    return str(directory / name)


def credentials(peer: socket.socket) -> tuple[int, int]:
    """Returns the peer's process ID, or 0 if that is unknown, and its user."""
    if sys.platform != "linux":
        return 0, os.geteuid()  # the directory of the socket keeps other users out
    pid, uid, _ = struct.unpack("iII", peer.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12))
    return pid, uid


def send(peer: socket.socket, *message: object) -> None:
    with contextlib.suppress(OSError):  # the receiving thread notices a closed socket
        # Many programs restore the default action of SIGPIPE.
        peer.sendall(json.dumps(message, default=vars).encode() + b"\n", getattr(socket, "MSG_NOSIGNAL", 0))


def receive(peer: socket.socket) -> Iterator[list[Any]]:
    """Uses no buffered file, whose lock a forked child would inherit."""
    rest, pid = b"", os.getpid()
    with contextlib.suppress(OSError, ValueError, RecursionError):
        while len(rest) < LINE_SIZE_MAX and (data := peer.recv(1 << 16)):
            *lines, rest = (rest + data).split(b"\n")
            yield from map(json.loads, lines)
    halt_outside(pid)


def is_gone(pid: int) -> bool:
    try:
        os.kill(pid, 0)
    except OSError as error:
        return isinstance(error, ProcessLookupError)
    return False


def hang_up(peer: socket.socket) -> None:
    with contextlib.suppress(OSError):
        peer.shutdown(socket.SHUT_RDWR)
