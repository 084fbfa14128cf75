"""Server hooks that make all of gunicorn's workers one instance.

Pass `-c python:raftkv.gunicorn`, or put `from raftkv.gunicorn import *` in the configuration file.
"""
import contextlib
import os
import socket
import subprocess
import sys
from pathlib import Path

from ._follower import CLOSE_S
from ._instance import Instance
from ._reporter import Link
from ._types import Error

__all__ = ["on_exit", "post_fork", "post_worker_init", "pre_fork", "worker_exit"]

_PROGRAM = """import sys
sys.path.append(sys.argv[1])
from raftkv._reporter import main
main(*map(int, sys.argv[2:]))"""

_instances: list[Instance] = []
_reporter: subprocess.Popen[bytes] | None = None
_entrance: socket.socket | None = None
_master = 0
_is_worker = False


def _start_reporter() -> None:
    global _reporter, _entrance, _master
    if _reporter and _reporter.poll() is None:
        return
    _master = os.getpid()
    _entrance, other = socket.socketpair(type=socket.SOCK_DGRAM)
    with other:  # in a session of its own, so that it can still deregister after Ctrl-C
        arguments = map(str, (Path(__file__).parents[1], other.fileno(), _master))
        _reporter = subprocess.Popen([sys.executable, "-BIS", "-c", _PROGRAM, *arguments],
                                     stdin=subprocess.DEVNULL, pass_fds=[other.fileno()],
                                     start_new_session=True)


def _join(instance: Instance) -> None:
    if not _entrance:
        raise Error("gunicorn's pre_fork hook must call raftkv.gunicorn.pre_fork")
    instance._start(Link(_entrance, instance._options))
    if _is_worker:
        instance._continue_in_background()


def adopt(instance: Instance) -> None:
    """Called by start()."""
    if _is_worker:
        _join(instance)
    elif _master in (0, os.getpid()):  # with --preload, the master needs settings but serves nothing
        _start_reporter()
        health, instance._health = instance._health, ("critical", "no worker has started")
        _join(instance)
        instance.close()
        instance._health = health
    else:
        raise Error("gunicorn's post_fork hook must call raftkv.gunicorn.post_fork")
    _instances.append(instance)


def pre_fork(server: object, worker: object) -> None:
    _start_reporter()


def post_fork(server: object, worker: object) -> None:
    global _is_worker
    _is_worker = True


def post_worker_init(worker: object) -> None:
    """Unlike post_fork, this hook runs after the worker has dropped its privileges."""
    for instance in _instances:
        if not instance._pid:
            _join(instance)


def worker_exit(server: object, worker: object) -> None:
    for instance in _instances:
        instance.__exit__(*sys.exc_info())  # gunicorn calls the hook while SystemExit propagates


def on_exit(server: object) -> None:
    if _reporter:
        _reporter.terminate()
        with contextlib.suppress(subprocess.TimeoutExpired):
            _reporter.wait(CLOSE_S + 1)
