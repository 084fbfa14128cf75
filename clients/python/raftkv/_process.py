"""Connects the instances of this process to its life cycle: fork, SIGTERM and exit."""
import atexit
import contextlib
import os
import signal
import sys
import threading
import traceback
from collections.abc import Callable
from types import FrameType
from typing import TYPE_CHECKING, Any

from . import _fork, _link, _stop_request
from ._types import Error

if TYPE_CHECKING:
    from ._instance import Instance

instances: list[Instance] = []  # those that have not been closed
has_middleware = False
gunicorn_master = 0  # set by the hooks
_forking: set[int] = set()  # the threads in which before_fork() has blocked SIGTERM


def uwsgi() -> Any:
    module = sys.modules.get("uwsgi")
    return module if hasattr(module, "worker_id") else None


def is_gunicorn() -> bool:
    return os.environ.get("SERVER_SOFTWARE", "").startswith("gunicorn/") and "gunicorn.arbiter" in sys.modules


def is_gunicorn_master() -> bool:
    if gunicorn_master or not is_gunicorn():
        return gunicorn_master == os.getpid()
    callers = {it.f_globals.get("__name__") for it, _ in traceback.walk_stack(None)}
    return "gunicorn.arbiter" in callers and "gunicorn.workers.base" not in callers


def server_pid() -> int:
    """Returns a number that all workers of a server share."""
    if uwsgi():
        return int(uwsgi().masterpid()) or os.getpid()
    return os.getppid() if is_gunicorn() and not is_gunicorn_master() else os.getpid()


def is_preloading() -> bool:
    """Whether this is a master that serves nothing, and whose workers will call join_all()."""
    if uwsgi():
        return bool(uwsgi().worker_id() == 0)
    return "raftkv.gunicorn" in sys.modules and is_gunicorn_master()


def may_launch() -> bool:
    """Whether a reporting process can run without the program noticing a child that it did not start."""
    if not _link.find_interpreter():
        return False
    is_init = os.getpid() == 1  # it would adopt that process
    return bool(uwsgi()) or is_gunicorn() or not (is_init or callable(signal.getsignal(signal.SIGCHLD)))


def join_all() -> None:
    """Called in a worker of a master that has preloaded the program."""
    for instance in list(instances):
        instance._ensure_joined()


def prepare_uwsgi() -> None:
    """uWSGI runs neither Python's threads nor its fork handlers by default."""
    if not (server := uwsgi()):
        return
    if not server.has_threads:
        raise Error("uWSGI needs --enable-threads, or its workers would never get new settings")
    previous: Callable[[], object] = getattr(server, "post_fork_hook", lambda: None)

    def after_fork() -> None:
        join_all()
        previous()
    server.post_fork_hook = after_fork


class Termination:
    """Reports the stop, and then does what SIGTERM did before."""

    def __init__(self, previous: Callable[[int, FrameType | None], object] | int) -> None:
        self.previous = previous

    def __call__(self, number: int, frame: FrameType | None) -> None:
        stopping = [it for it in instances if it._role.handles_sigterm]
        for instance in stopping:
            instance._stop("")
        if callable(self.previous):
            self.previous(number, frame)
            return
        # A later handler that calls its predecessor would not have called SIG_DFL, and may want to drain.
        installed: object = signal.getsignal(number)
        if installed is not self:
            return
        if (hub := sys.modules.get("gevent.hub")) and isinstance(hub.getcurrent(), hub.Hub):
            hub.spawn_raw(terminate, stopping)  # the event loop itself cannot wait
        else:
            terminate(stopping)


def terminate(stopping: list[Instance]) -> None:
    try:
        for instance in stopping:
            instance.close()
    finally:
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
        os.kill(os.getpid(), signal.SIGTERM)


def is_sigterm_caught() -> bool:
    """getsignal() does not know the handlers that C code installs, as gevent.signal_handler() does."""
    with contextlib.suppress(OSError, IndexError), open("/proc/self/status", "rb") as status:
        return bool(int(status.read().split(b"SigCgt:")[1].split()[0], 16) >> (signal.SIGTERM - 1) & 1)
    return False


def handle_sigterm() -> None:
    """May be called again after a server has installed its own handler."""
    if threading.current_thread() is not threading.main_thread() or uwsgi():
        return
    previous = signal.getsignal(signal.SIGTERM)
    if previous == signal.SIG_DFL and is_sigterm_caught():
        return
    if previous is not None and previous != signal.SIG_IGN and not isinstance(previous, Termination):
        signal.signal(signal.SIGTERM, Termination(previous))
        if is_gunicorn():  # its workers do not let the signal disturb a request
            signal.siginterrupt(signal.SIGTERM, False)


def restore_sigterm() -> None:
    """A Python handler cannot end a process that is busy in C code, so it must not stay without need."""
    is_needed = any(it._role.handles_sigterm for it in instances)
    if not is_needed and threading.current_thread() is threading.main_thread():
        _stop_request.unwatch_signals()
        if isinstance(handler := signal.getsignal(signal.SIGTERM), Termination):
            signal.signal(signal.SIGTERM, handler.previous)


def before_fork() -> None:
    """Python discards a signal that a new child catches, so SIGTERM must wait until the handler is gone."""
    handler = signal.getsignal(signal.SIGTERM)
    if isinstance(handler, Termination) and handler.previous == signal.SIG_DFL:
        if signal.SIGTERM not in signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM]):
            _forking.add(threading.get_ident())


def unblock_sigterm() -> None:
    if threading.get_ident() in _forking:
        _forking.remove(threading.get_ident())
        signal.pthread_sigmask(signal.SIG_UNBLOCK, [signal.SIGTERM])


def after_fork() -> None:
    """Must not wait: gevent would run the parent's greenlets, and Python ignores a handler's exit in here."""
    _stop_request.forget_in_child()
    if isinstance(handler := signal.getsignal(signal.SIGTERM), Termination):
        signal.signal(signal.SIGTERM, handler.previous)
    unblock_sigterm()
    _forking.clear()
    _fork.close_inherited()
    # The subprocess modules of Python and gevent both fork in a function of this name.
    will_exec = any(it.f_code.co_name == "_execute_child" for it, _ in traceback.walk_stack(sys._getframe()))
    for instance in list(instances):
        instance._inherit(will_exec)


def ends_on_request() -> bool:
    """Whether somebody asked for this exit. gunicorn and uWSGI decide when their workers end."""
    was_interrupted = isinstance(getattr(sys, "last_exc", None), KeyboardInterrupt)
    return was_interrupted or _stop_request.is_recent() or bool(uwsgi()) or is_gunicorn()


def at_exit() -> None:
    _stop_request.unwatch_signals()
    for instance in list(instances):
        instance._exit()


atexit.register(at_exit)
if hasattr(os, "register_at_fork"):
    os.register_at_fork(before=before_fork, after_in_parent=unblock_sigterm, after_in_child=after_fork)
