"""The process that sends the heartbeats for all workers of an instance.

A thread in one of the workers is only the fallback. It ends whenever that worker is recycled, and the worker
could fork while the thread holds a lock of the resolver or of OpenSSL.

The first worker binds the instance's local socket, and passes it to this process through the datagram socket
on its standard input. If this process dies, the workers do that again, and tell the new one what they run.
"""
import contextlib
import logging
import os
import queue
import secrets
import selectors
import signal
import socket
import threading
import time
from dataclasses import dataclass, field
from typing import Any

from ._cluster import Cluster
from ._fork import halt_outside, private_sockets
from ._heartbeats import Heartbeats
from ._session import Options
from ._types import Error, Notice, Offer, Traffic, Version, log
from ._wire import POLL_S, UNANNOUNCED, Manner, credentials, hang_up, is_gone, receive, send
from ._workers import Worker

STOP = b"stop"  # from a supervisor; a datagram with a socket has the ID of the sender's user instead
GREETING_S = 10
STRANGERS_MAX = 8  # connections of other users that have yet to present the key


@dataclass(eq=False)
class Member:
    """The connection of a worker."""
    peer: socket.socket
    options: Options
    pid: int
    family: list[int]  # its parent and its process group, which the workers of one server share
    outbox: queue.SimpleQueue[tuple[object, ...]] = field(default_factory=queue.SimpleQueue)

    def __post_init__(self) -> None:
        self.worker = Worker(self.offer)

    def offer(self, offer: Offer) -> None:
        if isinstance(offer, Notice):
            self.outbox.put(("notice", offer.name))
        else:
            self.outbox.put(("problem" if isinstance(offer, str) else "version", offer))

    def send_all(self) -> None:
        """Has a thread of its own, because a stopped worker does not read."""
        pid = credentials(self.peer)[0]
        while True:
            try:
                if not (message := self.outbox.get(timeout=1)):
                    return hang_up(self.peer)
                send(self.peer, *message)
            except queue.Empty:
                if is_gone(pid):  # a child of the dead worker keeps the socket open
                    return hang_up(self.peer)


class Group:
    """The workers of one instance."""

    def __init__(self, listener: socket.socket, uid: int, supervisor: int) -> None:
        self.listener, self._users = listener, {0, os.geteuid(), uid}
        self._supervisor = supervisor  # replaces workers, so the instance outlives them
        self._key = secrets.token_hex()  # admits a worker or its child after a change of user
        self._strangers = threading.Semaphore(STRANGERS_MAX)
        self._lock = threading.RLock()
        self._members: list[Member] = []
        self._session: Heartbeats | None = None
        self._options: Options | None = None
        self._failure = ""
        self._preloader = 0  # a master whose first worker has yet to join
        self._vanished: Member | None = None
        self._ends_at = time.monotonic() + GREETING_S  # if no worker joins
        self.connected: list[Member] = []  # also has those that wait for the end of the session
        self.has_ended = False

    def accept(self) -> None:
        peer = self.listener.accept()[0]
        private_sockets.add(peer)
        is_trusted = credentials(peer)[1] in self._users
        if is_trusted or self._strangers.acquire(blocking=False):
            threading.Thread(target=self._serve, args=[peer, is_trusted], daemon=True).start()
        else:
            peer.close()

    def _serve(self, peer: socket.socket, is_trusted: bool) -> None:
        with peer:
            peer.settimeout(GREETING_S)
            first = next(messages := receive(peer), None)
            if not is_trusted:
                self._strangers.release()
            match first:
                case [dict(greeting)] if is_trusted or greeting.get("key") == self._key:
                    peer.settimeout(None)
                case _:
                    return
            *fields, cluster = greeting["options"]
            member = Member(peer, Options._make([*fields, Cluster(**cluster)]), greeting["pid"],
                            greeting["family"])
            sender = threading.Thread(target=member.send_all, daemon=True)
            sender.start()
            self.connected.append(member)
            if session := self._join(member, greeting):
                for message in messages:
                    if message[0] == "leave":
                        with self._lock:
                            if not self.has_ended:
                                member.outbox.put(("goodbye",))
                            self._leave(member, *message[1:])
                        break
                    self._handle(session, member, message)
                else:
                    self._lose(member, greeting["ends_silently"])
            member.outbox.put(())
            sender.join()
            self.connected.remove(member)

    def expire(self) -> None:
        if self._session:
            self._session.expire()
        if not self._members and not (self._session and self._supervisor):
            with self._lock:
                is_late = is_gone(self._preloader) if self._session else time.monotonic() >= self._ends_at
                if is_late and not self._members:
                    self._failure = "no worker has started"
                    self._end(Notice.STOPPED)

    def release(self, failure: str) -> None:
        """The supervisor has begun to stop its workers, or has died."""
        with self._lock:
            supervisor, self._supervisor, self._failure = self._supervisor, 0, failure
            others = [it for it in self._members if it.family[0] != supervisor and not it.worker.is_forked]
            if others:  # they belong to a new server, which has a reporting process of its own
                for member in set(self._members) - set(others):
                    member.offer(Notice.STOPPED)
            self._end(None if others else Notice.STOPPED)

    def _join(self, member: Member, greeting: dict[str, Any]) -> Heartbeats | None:
        with self._lock:
            if self.has_ended:
                return None
            try:
                self._session = self._session or Heartbeats(member.options)
            except Error as error:
                member.offer(str(error))
                self._end(None)
                return None
            self._options = self._options or member.options
            worker = member.worker
            worker.name, worker.is_forked = f"worker {member.pid}", greeting["is_forked"]
            worker.applying = greeting["applying"]
            self._members.append(member)
            member.outbox.put(("welcome", self._key))
            self._handle(self._session, member, ["state", *greeting["state"]])
            running = greeting["running"] and Version(*greeting["running"])
            if self._vanished and self._vanished.family == member.family and not worker.is_forked:
                self._session.blame(self._vanished.worker)
                self._vanished = None
            self._session.join(worker, running, greeting["started"])
            return self._session

    def _handle(self, session: Heartbeats, member: Member, message: list[Any]) -> None:
        worker = member.worker
        worker.silent_at = time.monotonic() + member.options.ttl_s + POLL_S
        match message:
            case ["state", health, output, traffic]:
                worker.traffic = traffic and Traffic(*traffic)
                session.set_health(worker, health, output)
            case ["answer", error, needs_restart]:
                with self._lock:
                    if session.answer(worker, error, needs_restart):
                        self._failure = ""
                        self._end(Notice.RESTART)

    def _lose(self, member: Member, ends_silently: bool) -> None:
        """uWSGI kills its busy workers when it stops, so only a replacement shows that one has crashed."""
        with self._lock:
            if is_open := ends_silently and not (member.worker.applying or member.worker.is_forked):
                self._vanished = member
            self._leave(member, "" if is_open else UNANNOUNCED, "close")

    def _leave(self, member: Member, failure: str, manner: Manner) -> None:
        with self._lock:
            if self.has_ended or not self._session:
                return
            oldest = next((it for it in self._members if not it.worker.is_forked), member)
            self._members.remove(member)
            independent = [it for it in self._members if not it.worker.is_forked]
            # A forked child ends without a word. Another family is a management command or a second server.
            is_harmless = member.worker.is_forked or member.family != oldest.family or \
                (manner == "exit" and member is not oldest)
            if not member.worker.is_forked:
                self._failure = failure
            if manner == "preload":  # a stop would count against the candidate
                self._preloader = member.pid
            elif not (self._supervisor or independent or (self._failure and self._members)):
                return self._end(Notice.STOPPED)
            self._session.leave(member.worker, has_crashed=bool(failure) and not is_harmless)
            if independent and all(it.options != self._options for it in independent):
                self._end(None)  # a deployment has changed the registration or the credentials

    def _end(self, notice: Notice | None) -> None:
        """Without a notice, the workers continue the instance with a new group.

        The socket stays bound until the stop is reported, or a successor's start would look like a crash.
        """
        if self.has_ended:
            return
        if self._session:
            if notice:
                self._session.stop(self._failure)
            else:
                self._session.abandon()
            self._session.wait()
        self.has_ended = True
        hang_up(self.listener)
        for member in self._members:
            if notice:
                member.offer(notice)
            member.outbox.put(())


class Reporter(logging.Handler):
    """Also passes log records to a worker, so that they reach the program's own handlers."""

    def __init__(self, entrance: socket.socket | None, supervisor: int) -> None:
        super().__init__()
        self._entrance, self._supervisor = entrance, supervisor
        self._groups: list[Group] = []

    def emit(self, record: logging.LogRecord) -> None:
        if members := [member for group in self._groups for member in group.connected]:
            if members[0].outbox.qsize() < 1000:
                members[0].outbox.put(("log", record.levelno, record.getMessage()))
        elif record.levelno >= logging.WARNING:
            with contextlib.suppress(OSError):
                os.write(2, f"raftkv: {record.getMessage()}\n".encode())

    def add(self, listener: socket.socket, uid: int) -> None:
        private_sockets.add(listener)
        listener.setblocking(False)
        self._groups.append(Group(listener, uid, self._supervisor))

    def run(self) -> None:
        pid = os.getpid()
        while self._supervisor or self._groups:
            with selectors.PollSelector() as selector:  # select() fails in a worker with many open files
                if self._entrance:
                    selector.register(self._entrance, selectors.EVENT_READ, self.receive)
                for group in self._groups:
                    if not group.has_ended:
                        selector.register(group.listener, selectors.EVENT_READ, group.accept)
                for ready, _ in selector.select(POLL_S):
                    with contextlib.suppress(OSError):
                        ready.data()
            halt_outside(pid)
            if self._supervisor and os.getppid() != self._supervisor:
                self._release("gunicorn's master died")
            for group in self._groups:
                group.expire()
                if group.has_ended:
                    group.listener.close()
            self._groups = [it for it in self._groups if it.connected or not it.has_ended]

    def receive(self) -> None:
        assert self._entrance
        message, descriptors, _, _ = socket.recv_fds(self._entrance, 32, 1)
        for descriptor in descriptors:
            self.add(socket.socket(fileno=descriptor), int(message))
        if message == STOP:
            self._release("")

    def _release(self, failure: str) -> None:
        if self._supervisor:
            self._supervisor = 0
            for group in self._groups:
                group.release(failure)


def report_in_thread(listener: socket.socket) -> None:
    reporter = Reporter(None, 0)
    reporter.add(listener, os.geteuid())
    threading.Thread(target=reporter.run, name="raftkv-reporter", daemon=True).start()


def main(supervisor: int) -> None:
    # systemd signals every process of a service, and this one must still report the stop.
    for number in signal.SIGTERM, signal.SIGINT, signal.SIGHUP:
        signal.signal(number, signal.SIG_IGN)
    if not supervisor:
        os.dup2(1, 2)  # /dev/null: whoever reads the program's stderr must see its end
        if os.fork():  # the program must not find a child that it did not start
            os._exit(0)
    entrance = socket.socket(fileno=0)
    entrance.settimeout(GREETING_S)
    reporter = Reporter(entrance, supervisor)
    log.addHandler(reporter)
    log.setLevel(logging.INFO)
    threading.excepthook = lambda it: log.error("the reporting process has failed: %r", it.exc_value)
    if not supervisor:
        reporter.receive()
    reporter.run()
