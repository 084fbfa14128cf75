"""The process that reports for all of gunicorn's workers, and a worker's link to it.

A thread in the master would not do, because a worker could be forked while that thread holds a lock of the
resolver or of OpenSSL. Workers inherit a datagram socket, through which each passes one end of a new socket
pair. No other process can connect. Messages are JSON arrays, one on each line.
"""
import contextlib
import json
import logging
import os
import queue
import signal
import socket
import threading
from collections.abc import Iterator
from typing import Any

from ._cluster import Cluster
from ._follower import Follower, Options
from ._types import Error, Health, Traffic, Version, log
from ._workers import Worker

LINE_SIZE_MAX = 16 << 20
POLL_S = 0.25


def send(peer: socket.socket, *message: object) -> None:
    with contextlib.suppress(OSError):  # the receiving thread notices a closed socket
        peer.sendall(json.dumps(message, default=vars).encode() + b"\n")


def receive(peer: socket.socket) -> Iterator[list[Any]]:
    with contextlib.suppress(OSError), peer.makefile("rb") as lines:
        while (line := lines.readline(LINE_SIZE_MAX)).endswith(b"\n"):
            yield json.loads(line)


def hang_up(peer: socket.socket) -> None:
    with contextlib.suppress(OSError):
        peer.shutdown(socket.SHUT_RDWR)


class Link:
    """Stands in for the Follower in a worker."""

    def __init__(self, entrance: socket.socket, options: Options) -> None:
        self._entrance, self._options = entrance, options
        self._sending = threading.RLock()
        self._closed = threading.Event()
        self._threads = [threading.Thread(target=target, name="raftkv-link", daemon=True)
                         for target in (self._receive_offers, self._send_counts)]

    def join(self, worker: Worker) -> None:
        self._worker = worker
        self._peer, other = socket.socketpair()
        self._peer.settimeout(None)  # the program may have set a default
        with other:
            socket.send_fds(self._entrance, [b"."], [other.fileno()])
        self._send(os.getpid(), self._options, worker.health, worker.output)
        for thread in self._threads:
            thread.start()

    def answer(self, worker: Worker, error: str) -> None:
        self._send("traffic", *worker.traffic)  # these requests belong to the previous version
        self._send("answer", error)

    def set_health(self, worker: Worker, health: Health, output: str) -> None:
        self._send("health", health, output)

    def close(self, failure: str = "") -> None:
        self._closed.set()
        self._send("traffic", *self._worker.traffic)
        if not failure:
            self._send("leave")
        hang_up(self._peer)
        for thread in self._threads:
            thread.join()
        self._peer.close()

    def _send(self, *message: object) -> None:
        with self._sending:
            send(self._peer, *message)

    def _receive_offers(self) -> None:
        for offer, in receive(self._peer):
            self._worker.offer(offer if isinstance(offer, str) else Version(*offer))
        if not self._closed.is_set():
            problem = "the reporting process has ended; SIGHUP makes gunicorn start another"
            log.warning("%s: %s", self._options.app, problem)
            self._worker.offer(problem)

    def _send_counts(self) -> None:
        sent = Traffic()
        while not self._closed.wait(POLL_S):
            if sent != self._worker.traffic:
                sent = self._worker.traffic
                self._send("traffic", *sent)


class Server:
    def __init__(self) -> None:
        self._followers: dict[tuple[str, str, object], Follower] = {}
        self._lock = threading.Lock()

    def serve(self, peer: socket.socket) -> None:
        with peer:
            peer.settimeout(None)
            messages = receive(peer)
            if not (greeting := next(messages, None)):
                return
            pid, fields, health, output = greeting
            options = Options._make([*fields[:-1], Cluster(**fields[-1])])
            offers: queue.SimpleQueue[Version | str] = queue.SimpleQueue()
            worker = Worker(offers.put, f"worker {pid}", health, output)
            try:
                follower = self._join(options, worker)
            except Error as error:
                return send(peer, str(error))
            sender = threading.Thread(target=send_offers, args=(peer, pid, offers), daemon=True)
            sender.start()
            follower.leave(worker, has_crashed=not relay(messages, follower, worker))
            offers.put("")
            sender.join()

    def close(self, failure: str) -> None:
        with self._lock:
            for follower in self._followers.values():
                follower.close(failure)

    def _join(self, options: Options, worker: Worker) -> Follower:
        key = (options.app, options.node, options.instance or options.service["Port"])
        with self._lock:
            if key not in self._followers:
                self._followers[key] = Follower(options)
            self._followers[key].join(worker)
            return self._followers[key]


def relay(messages: Iterator[list[Any]], follower: Follower, worker: Worker) -> bool:
    """Returns whether the worker left in an orderly way."""
    for kind, *arguments in messages:
        if kind == "answer":
            follower.answer(worker, *arguments)
        elif kind == "health":
            follower.set_health(worker, *arguments)
        elif kind == "traffic":
            worker.traffic = max(worker.traffic, Traffic(*arguments))  # several threads send counts
        elif kind == "leave":
            return True
    return False


def send_offers(peer: socket.socket, pid: int, offers: queue.SimpleQueue[Version | str]) -> None:
    """Has a thread of its own, because a stopped worker does not read."""
    while True:
        try:
            if not (offer := offers.get(timeout=1)):
                return
            send(peer, offer)
        except queue.Empty:
            try:
                os.kill(pid, 0)
            except ProcessLookupError:  # a child of the dead worker keeps the socket open
                return hang_up(peer)


def main(descriptor: int, master: int) -> None:
    logging.basicConfig(level=logging.INFO, datefmt="%Y-%m-%d %H:%M:%S %z",
                        format="[%(asctime)s] [%(process)d] [%(levelname)s] raftkv: %(message)s")
    stopping = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    server, entrance = Server(), socket.socket(fileno=descriptor)
    entrance.settimeout(POLL_S)
    while not stopping.is_set() and os.getppid() == master:
        with contextlib.suppress(TimeoutError):
            for peer in socket.recv_fds(entrance, 1, 1)[1]:
                threading.Thread(target=server.serve, args=(socket.socket(fileno=peer),), daemon=True).start()
    server.close("" if stopping.is_set() else "gunicorn's master died")
