"""Server hooks that tell the library when gunicorn replaces a worker, and when it stops.

Pass `-c python:raftkv.gunicorn`, or put `from raftkv.gunicorn import *` in the configuration file.
"""
import contextlib
import os
import subprocess
import sys
from typing import Any

from . import _link, _process
from ._reporter import STOP
from ._session import CLOSE_S

__all__ = ["on_exit", "post_fork", "post_worker_init", "pre_fork", "worker_exit"]


def _report_stop() -> None:
    if _link.supervised:
        with contextlib.suppress(OSError):
            _link.supervised.entrance.send(STOP)


def _announce_stops(server: Any) -> None:
    """No hook runs when the master begins to drain its workers, which it kills after the graceful timeout."""
    stop = server.stop

    def announce(*arguments: object, **keywords: object) -> None:
        _report_stop()
        stop(*arguments, **keywords)
    server.stop = announce


def pre_fork(server: object, worker: object) -> None:
    if not _process.gunicorn_master:
        _process.gunicorn_master = os.getpid()
        _announce_stops(server)
    _link.supervise()


def post_fork(server: object, worker: object) -> None:
    _process.gunicorn_master = os.getppid()


def post_worker_init(worker: object) -> None:
    """Unlike post_fork, this hook runs after the worker has dropped its privileges."""
    _process.join_all()


def worker_exit(server: object, worker: object) -> None:
    if os.getpid() != _process.gunicorn_master:  # the master calls it for a worker that has vanished
        for instance in list(_process.instances):
            instance.__exit__(*sys.exc_info())  # gunicorn calls the hook while SystemExit propagates


def on_exit(server: object) -> None:
    _report_stop()
    if _link.supervised:
        with contextlib.suppress(subprocess.TimeoutExpired):
            _link.supervised.process.wait(CLOSE_S + 1)
