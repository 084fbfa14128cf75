"""A worker's connection to the reporting process, which it starts if there is none."""
import contextlib
import errno
import os
import queue
import socket
import subprocess
import sys
import threading
import time
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

from ._fork import halt_outside, private_sockets
from ._reporter import report_in_thread
from ._session import CLOSE_S, Options
from ._types import Error, Health, Notice, Traffic, Version, log
from ._wire import POLL_S, Manner, credentials, hang_up, receive, send
from ._workers import Worker

PROGRAM = """import sys
sys.path.append(sys.argv[1])
from raftkv._reporter import main
main(int(sys.argv[2]))"""
RETRY_MIN_S, RETRY_MAX_S = 0.01, 2


class Launch(NamedTuple):
    process: subprocess.Popen[bytes]
    entrance: socket.socket


supervised: Launch | None = None  # the reporting process of gunicorn's master


def find_interpreter() -> str:
    """Under uWSGI and other embedding servers, sys.executable is the server."""
    if getattr(sys, "frozen", False):
        return ""
    paths = sys.executable or "", "{}/bin/python{}.{}".format(sys.base_exec_prefix, *sys.version_info)
    return next((it for it in paths
                 if Path(it).name.lower().startswith(("python", "pypy")) and os.access(it, os.X_OK)), "")


def launch(supervisor: int = 0) -> Launch:
    """Starts a reporting process in a session of its own, so that it can still deregister after Ctrl-C."""
    if not (interpreter := find_interpreter()):
        raise Error("there is no Python interpreter to run")
    entrance, other = socket.socketpair(type=socket.SOCK_DGRAM)
    library = str(Path(__file__).resolve().parents[1])
    words = [interpreter, "-BIS", "-c", PROGRAM, library, str(supervisor)]
    with other:
        return Launch(subprocess.Popen(words, stdin=other.fileno(), stdout=subprocess.DEVNULL, cwd="/",
                                       start_new_session=True), entrance)


def supervise() -> None:
    """Starts a reporting process that has the privileges of this master, and outlives its workers."""
    global supervised
    if not supervised or supervised.process.poll() is not None:
        if supervised:
            supervised.entrance.close()
        supervised = None
        with contextlib.suppress(Error, OSError):  # a worker will try again, and log the cause
            supervised = launch(os.getpid())


def hand_over(listener: socket.socket, may_launch: bool) -> None:
    message = [str(os.geteuid()).encode()], [listener.fileno()]
    if supervised:
        with contextlib.suppress(OSError):  # it has died
            socket.send_fds(supervised.entrance, *message)
            return
    if may_launch:
        try:
            process, entrance = launch()
            with entrance, contextlib.suppress(ConnectionError):  # its status says more
                socket.send_fds(entrance, *message)
            if status := process.wait():
                raise Error(f"it exited with status {status}")
            return
        except (Error, OSError) as error:
            log.warning("reporting from a thread, because the reporting process cannot start: %s", error)
    report_in_thread(listener.dup())


@dataclass
class Rendezvous:
    """Where an instance's workers meet. Forked children inherit it."""
    address: str
    may_launch: bool  # otherwise a thread of a worker does the work of the reporting process
    key: str = ""


class Link:
    """Stands in for the Session in a worker. Signal handlers may call stop()."""

    def __init__(self, options: Options, rendezvous: Rendezvous, ends_silently: bool) -> None:
        self._options, self._rendezvous, self._ends_silently = options, rendezvous, ends_silently
        self._outbox: queue.SimpleQueue[tuple[Any, ...]] = queue.SimpleQueue()
        self._sending = threading.Lock()  # orders the greeting and the other messages
        self._peer: socket.socket | None = None
        self._applying: Version | None = None
        self._counted = Traffic()  # by earlier reporting processes
        self._pid = os.getpid()
        self._is_closed = False
        self._farewell: tuple[str, str, Manner] | None = None
        self._is_dismissed = False  # the reporting process knows that this worker has left
        self._has_left = threading.Event()
        self._threads = [threading.Thread(target=target, name="raftkv-link", daemon=True)
                         for target in (self._stay_connected, self._send_all)]

    def join(self, worker: Worker, running: Version | None) -> None:
        self._worker, self._running, self._started_id = worker, running, ""
        self._family = [os.getppid(), os.getpgrp()]
        for thread in self._threads:
            thread.start()

    def answer(self, worker: Worker, error: str, needs_restart: bool = False) -> bool:
        self._outbox.put(("answer", error, needs_restart))
        return False  # all workers get a notice instead

    def set_health(self, worker: Worker, health: Health, output: str) -> None:
        is_urgent, worker.health, worker.output = health != worker.health, health, output
        if is_urgent and self._outbox.empty():
            self._outbox.put(())

    def stop(self, failure: str = "", manner: Manner = "close") -> None:
        self._farewell = "leave", failure, manner
        self._is_closed = True
        self._outbox.put(self._farewell)

    def wait(self) -> None:
        if self._threads[0].is_alive():  # a child may close while it is connecting
            self._threads[0].join(CLOSE_S + 1)

    def _state(self) -> list[object]:
        worker = self._worker
        return [worker.health, worker.output, worker.traffic and worker.traffic.since(self._counted)]

    def _send_all(self) -> None:
        sent, sent_at = None, 0.0
        while not self._has_left.is_set():
            try:
                message = self._outbox.get(timeout=POLL_S)
            except queue.Empty:
                message = ()
            halt_outside(self._pid)
            with self._sending:
                is_due = time.monotonic() > sent_at + self._options.ttl_s / 3
                if self._peer and (is_due or self._state() != sent):
                    sent, sent_at = self._state(), time.monotonic()
                    send(self._peer, "state", *sent)
                if self._peer and message:
                    send(self._peer, *message)
                match message:
                    case ("answer", "", _) if self._applying:
                        self._running, self._applying = self._applying, None
                        self._started_id = self._started_id or self._running.id
                    case ("answer", *_):
                        self._applying = None
                    case ("leave", *_):
                        self._has_left.set()

    def _stay_connected(self) -> None:
        delay_s, problem = RETRY_MIN_S, ""
        while not self._is_closed:
            try:
                if self._converse():
                    delay_s, problem = RETRY_MIN_S, ""
                    if not self._is_closed:
                        log.warning("%s: the reporting process has ended; reconnecting", self._options.app)
                        continue
            except (Error, OSError) as error:
                if not self._running and not isinstance(error, ConnectionError):
                    return self._worker.offer(f"cannot reach the reporting process: {error}")
                if delay_s == RETRY_MAX_S and problem != (problem := str(error)):
                    log.error("%s: this process gets no new settings, because it cannot reach the reporting "
                              "process: %s", self._options.app, problem)
            if not self._is_closed:
                self._has_left.wait(delay_s)
            delay_s = min(2 * delay_s, RETRY_MAX_S)
        if self._owes_farewell():
            try:
                self._converse()
            except (Error, OSError, RuntimeError) as error:  # an exiting interpreter starts no thread
                log.warning("%s: cannot report the stop: %s", self._options.app, error)

    def _owes_farewell(self) -> bool:
        """A stop that coincides with the end of the reporting process must not look like a crash."""
        return bool(self._running) and not (self._is_dismissed or self._worker.is_forked)

    def _start_reporter(self) -> None:
        address = self._rendezvous.address
        with socket.socket(socket.AF_UNIX) as listener:
            private_sockets.add(listener)
            try:
                if not address.startswith("\0"):
                    Path(address).unlink(missing_ok=True)
                listener.bind(address)
                listener.listen(socket.SOMAXCONN)
                hand_over(listener, self._rendezvous.may_launch)
            except OSError as error:
                if error.errno != errno.EADDRINUSE:  # another worker was quicker
                    raise

    def _converse(self) -> bool:
        """Returns whether the reporting process had accepted this worker."""
        halt_outside(self._pid)
        with socket.socket(socket.AF_UNIX) as peer:
            private_sockets.add(peer)
            try:
                peer.settimeout(None)  # the program may have set a default
                if peer.connect_ex(self._rendezvous.address):
                    if not self._worker.is_forked:  # a child must not revive an instance that has stopped
                        self._start_reporter()
                    peer.connect(self._rendezvous.address)
                if credentials(peer)[1] not in (0, os.geteuid()):
                    raise Error("its socket belongs to another user")
                return self._greet(peer) and self._receive_all(peer)
            finally:
                hang_up(peer)
                with self._sending:
                    self._peer = None

    def _greet(self, peer: socket.socket) -> bool:
        with self._sending:
            if self._is_closed and not self._owes_farewell():
                return False
            self._peer = peer
            send(peer, {"options": self._options, "key": self._rendezvous.key, "pid": os.getpid(),
                        "family": self._family, "is_forked": self._worker.is_forked, "state": self._state(),
                        "running": self._running, "started": self._started_id,
                        "ends_silently": self._ends_silently,
                        "applying": self._applying.id if self._applying else ""})
            if self._farewell:
                send(peer, *self._farewell)
            return True

    def _receive_all(self, peer: socket.socket) -> bool:
        is_welcome = False
        for message in receive(peer):
            match message:
                case ["welcome", key]:
                    is_welcome, self._rendezvous.key = True, key
                case ["version", fields]:
                    self._applying = Version(*fields)
                    self._worker.offer(self._applying)
                case ["problem", problem]:
                    self._worker.offer(problem)
                case ["goodbye"]:
                    self._is_dismissed = True
                case ["notice", name]:
                    self._is_dismissed = True
                    self.stop()
                    self._worker.offer(Notice[name])
                case ["log", level, text]:
                    log.log(level, "%s", text)
        if is_welcome:
            self._counted = self._worker.traffic or Traffic()
        return is_welcome
