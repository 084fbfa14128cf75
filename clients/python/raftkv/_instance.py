"""The program's side: the callback, the snapshot and the request counts."""
import _thread
import contextlib
import json
import logging
import math
import os
import queue
import sys
import threading
import time
import traceback
from collections.abc import Callable
from typing import NamedTuple

from . import _fork, _link, _process, _stop_request
from ._callback import Callback, Overdue
from ._heartbeats import Heartbeats
from ._link import Link, Rendezvous
from ._local import Local, LocalSource, local_version
from ._reader import Reader
from ._redact import redact
from ._session import CLOSE_S, Options, Session
from ._types import (HEALTHS, Error, Health, Notice, Offer, RestartRequired, Settings, Snapshot, Traffic,
                     Version, clip, log)
from ._wire import UNANNOUNCED, address_of
from ._workers import Worker


class Role(NamedTuple):
    """How a process takes part in an app."""
    registers: bool = False
    handles_sigterm: bool = False
    restart: Callable[[], object] | None = None


class Instance:
    """The result of start() or follow(). All threads and forked children may use it."""
    _snapshot: Snapshot
    _source: Session | Link | LocalSource

    def __init__(self, options: Options, callback: Callback, role: Role, local: Local | None) -> None:
        self._options, self._callback, self._role = options, callback, role
        self._local = None if local is None else local_version(local, 1)
        self._rendezvous: Rendezvous | None = None
        self._worker = Worker(lambda offer: None)
        self._version: Version | None = None
        self._pid = 0  # the process that has a source
        self._ready_pid = 0  # the process whose snapshot is current
        self._child_pid = 0  # the forked child that may continue with the inherited snapshot
        self._master_pid = 0  # the process that preloaded the instance, until a worker joins
        self._is_closed = False
        self._locks: dict[tuple[int, str], threading.RLock] = {}

    @property
    def snapshot(self) -> Snapshot:
        """The last accepted version. Read it once for each request to get consistent values.

        Raises Error in a forked child that cannot follow the app.
        """
        self._ensure_joined()
        return self._snapshot

    @property
    def settings(self) -> Settings:
        return self.snapshot.settings

    def set_health(self, health: Health, output: str = "") -> None:
        """A change of `health` is sent at once, and one of `output` with the next heartbeat."""
        check_health(health)
        self._ensure_joined()
        if self._pid == os.getpid():
            self._source.set_health(self._worker, health, clip(output))
        else:
            self._worker.health, self._worker.output = health, clip(output)

    def record(self, seconds: float, failed: bool = False, status: int = 0) -> None:
        """Counts a request that the program served, so that rollouts can compare versions.

        An HTTP `status` of 5xx counts as failed. 4xx, and 3xx other than 304, count as declined.
        """
        failed = failed or status >= 500
        is_declined = not failed and status >= 300 and status != 304
        seconds = float(seconds) if 0 < seconds < math.inf else 0.0
        self._count(Traffic(1, int(failed), seconds, int(is_declined)))

    def push(self, settings: Local) -> None:
        """Applies a version to an instance that was started with `local`.

        Raises Error on a rejection, and if the instance is closed.
        """
        if not self._local:
            raise Error("push() needs an instance that was started with local=")
        if self._is_closed:
            raise Error(f"{self._options.app}: push() was called on a closed instance")
        with self._lock("apply"):
            error = self._try(local_version(settings, self._snapshot.number + 1), self._callback.call)
        if isinstance(error, RestartRequired) and self._role.restart:
            self._role.restart()
        elif error:
            raise Error(f"{self._options.app}: the program rejected the settings: {self._rejection}")

    def close(self) -> None:
        """Reports an orderly stop, which takes a few seconds at most. The settings remain readable.

        The instance is deregistered when the last process that called start() has closed it.
        """
        self._close("")

    def __enter__(self) -> Instance:
        return self

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        self._close(failure_of(error))

    def _lock(self, purpose: str) -> threading.RLock:
        key = os.getpid(), purpose  # a child may inherit a lock that another thread holds
        return self._locks.get(key) or self._locks.setdefault(key, threading.RLock())

    def _count(self, traffic: Traffic) -> None:
        self._ensure_joined()
        with self._lock("count"):
            self._worker.traffic = traffic.plus(self._worker.traffic or Traffic())

    def _start(self) -> None:
        if not self._local and self._role.registers:
            try:
                self._rendezvous = Rendezvous(address_of(self._options), _process.may_launch())
            except OSError as error:
                log.warning("%s: this instance must be a single process: %s", self._options.app, error)
        is_preloading = not self._local and _process.is_preloading()
        health = self._worker.health, self._worker.output
        if is_preloading:
            self._worker.health, self._worker.output = "critical", "no worker has started"
            if self._rendezvous and _process.is_gunicorn():
                _link.supervise()
        older = threading.enumerate()
        self._join(is_forked=False, follows=not is_preloading)
        if is_preloading:  # a master must have no threads when it forks
            if isinstance(self._source, Link):
                self._source.stop("", "preload")
            else:
                self._source.stop()
            self._source.wait()
            _fork.await_threads(older, CLOSE_S)
            self._pid, self._ready_pid, self._master_pid = 0, 0, os.getpid()
            self._worker.health, self._worker.output = health
        _process.instances.append(self)

    def _connect(self, is_forked: bool, running: Version | None) -> None:
        if self._local:
            self._source = LocalSource(self._local)
        elif not self._role.registers:
            self._source = Reader(self._options)
        elif self._rendezvous:
            self._source = Link(self._options, self._rendezvous, ends_silently=bool(_process.uwsgi()))
        elif is_forked:
            raise Error(f"{self._options.app}: a forked child cannot follow without a Unix socket")
        else:
            self._source = Heartbeats(self._options)
        self._offers: queue.SimpleQueue[Offer] = queue.SimpleQueue()
        last = self._worker
        self._worker = Worker(self._offers.put, "", last.health, last.output, last.traffic and Traffic(),
                              is_forked)
        self._pid = os.getpid()
        self._source.join(self._worker, running)

    def _join(self, is_forked: bool, follows: bool = True) -> None:
        """Waits for the version that the instance runs."""
        self._connect(is_forked, None)
        try:
            while True:
                offer = self._next_offer()
                if not (error := self._try(offer, self._callback.call_first)):
                    break
                if isinstance(error, Overdue) or self._local:
                    raise Error(f"{self._options.app}: the program rejected the settings: {self._rejection}")
                if isinstance(error, KeyboardInterrupt):
                    raise error
        except BaseException as error:
            self._source.stop(failure_of(error))
            self._source.wait()
            self._pid = 0
            raise
        self._ready_pid = os.getpid()
        if follows and not self._local:
            self._follow()

    def _next_offer(self) -> Version:
        options = self._options
        try:  # the source gives up sooner, unless it hangs or waits for another worker
            offer = self._offers.get(timeout=options.timeout_s + CLOSE_S)
        except queue.Empty:
            offer = f"no settings within {options.timeout_s:g} s"
        if not isinstance(offer, Version):
            raise Error(f"{options.app}: {offer if isinstance(offer, str) else 'the instance has stopped'}")
        return offer

    def _follow(self) -> None:
        self._applier = threading.Thread(target=self._run, name="raftkv-apply", daemon=True)
        self._applier.start()
        if self._role.handles_sigterm and not self._worker.is_forked:
            _process.handle_sigterm()
            if not (_process.uwsgi() or _process.is_gunicorn()):
                _stop_request.watch_signals()
        time.sleep(0)  # gevent 22 prints a traceback if a fork directly follows the start of a thread

    def _ensure_joined(self) -> None:
        """Connects a forked child, even if the fork ran no handler."""
        pid = os.getpid()
        if self._ready_pid == pid or self._is_closed or self._local:
            return
        # Without a master, uWSGI makes the loading process a worker.
        is_master = self._master_pid == pid and (not _process.uwsgi() or _process.is_preloading())
        if not is_master and self._callback.caller != threading.get_ident():
            with self._lock("apply"):
                if self._pid == pid:
                    return
                if self._child_pid == pid:
                    self._connect(is_forked=True, running=self._version)
                    self._follow()
                    self._ready_pid = pid
                else:
                    self._join(is_forked=not self._master_pid)
                    self._master_pid = 0
                if self._is_closed:  # by another thread, which found no source to stop
                    self._source.stop()

    def _inherit(self, will_exec: bool) -> None:
        """Runs inside fork(), so it must not wait, as Thread.start() would."""
        if self._ready_pid and not (self._is_closed or self._local):
            callback = self._callback
            # The event loop stays in the parent, and a callback that forks would fork again in the child.
            if callback.loop or callback.caller == threading.get_ident():
                self._callback = Callback(None, callback.timeout_s)
            callback.caller, self._child_pid = 0, os.getpid()
            if not will_exec:
                _thread.start_new_thread(self._join_later, ())

    def _join_later(self) -> None:
        """A child that relies on the callback may never use the instance."""
        _fork.let_child_settle()
        with contextlib.suppress(RuntimeError):  # an exiting interpreter starts no thread
            try:
                self._ensure_joined()
            except Error as error:
                return log.error("%s", error)
            self._applier.join()  # if gevent was loaded after the fork, the greenlets need this thread

    def _stop(self, failure: str) -> None:
        """Does not wait, so a signal handler may call it."""
        if not self._is_closed:
            self._is_closed = True
            if self._pid == os.getpid():
                self._source.stop(failure)
                self._offers.put(Notice.STOPPED)

    def _close(self, failure: str) -> None:
        self._stop(failure)
        if self._pid == os.getpid():
            self._source.wait()
        _process.instances[:] = [it for it in _process.instances if it is not self]
        _process.restore_sigterm()

    def _exit(self) -> None:
        """The interpreter is exiting with an unknown status, and the program has not closed the instance."""
        if self._pid != os.getpid():
            return
        has_failed = hasattr(sys, "last_exc") and not isinstance(sys.last_exc, KeyboardInterrupt)
        if self._is_closed or not self._role.registers or (_process.ends_on_request() and not has_failed):
            self.close()
        elif isinstance(self._source, Link):
            self._source.stop(UNANNOUNCED, "close" if has_failed else "exit")
            self._source.wait()

    def _run(self) -> None:
        while not isinstance(offer := self._offers.get(), Notice):
            if isinstance(offer, Version) and not self._is_closed:
                self._try(offer, self._callback.call)
        if offer is Notice.RESTART and self._role.restart and not (self._is_closed or self._worker.is_forked):
            log.warning("%s: stopping, because the next version needs a restart", self._options.app)
            self.close()
            self._role.restart()

    def _try(self, version: Version,
             call: Callable[[Settings], BaseException | None]) -> BaseException | None:
        snapshot = version.snapshot()
        error = call(snapshot.settings)
        if isinstance(error, RestartRequired) and not self._version:  # the process has just started
            error = None
        if error:
            self._rejection = self._describe(error, version)
        else:
            self._version, self._snapshot, self._rejection = version, snapshot, ""
        needs_restart = isinstance(error, RestartRequired) and self._role.restart is not None
        if self._source.answer(self._worker, self._rejection, needs_restart):
            self._offers.put(Notice.RESTART)
        return error

    def _describe(self, error: BaseException, version: Version) -> str:
        if isinstance(error, RestartRequired):
            return "the version needs a restart, but " + \
                ("none is possible" if self._role.restart else "the program passed no restart function")
        documents = [json.loads(it.document) for it in (version, self._version) if it]
        if log.isEnabledFor(logging.DEBUG):
            log.debug("%s: the callback failed\n%s", self._options.app,
                      redact("".join(traceback.format_exception(error)), *documents))
        try:
            text = str(error)
        except Exception:
            text = "(unprintable)"
        if isinstance(error, Overdue):
            return text
        return clip(f"{type(error).__name__}: {redact(text, *documents)}")


def failure_of(error: BaseException | None) -> str:
    has_failed = error.code if isinstance(error, SystemExit) else isinstance(error, Exception)
    return f"the program ended with {type(error).__name__}" if has_failed else ""


def check_health(health: str) -> None:
    if health not in HEALTHS:
        raise Error(f"health: expected passing, warning or critical, not {health!r}")
