"""The thread that gets an app's versions from the cluster, or from elsewhere during an outage.

Heartbeats and Reader add the requests.
"""
import abc
import contextlib
import random
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

from . import _cache
from ._cluster import FAILURES, Cluster, Connection, Interrupted, Response
from ._fork import Timer
from ._types import Error, Health, Version, log, parse_version
from ._workers import Worker, Workers

CLOSE_S = 5
GAP_S = 0.05  # between requests, even if the health flaps or a proxy does not wait
RETRY_AFTER_MAX_S = 300
LAST_CONTACT_MAX_MS = 10**12  # a member that has had no leader since its start reports more


class Options(NamedTuple):
    app: str
    instance: str
    node: str
    service: dict[str, Any]
    ttl_s: float
    timeout_s: float
    apply_timeout_s: float
    cache: str
    cluster: Cluster


class Spare(NamedTuple):
    """A stable version that may be outdated."""
    version: Version
    description: str


def parse_document(response: Response) -> Version:
    """Reads the response to GET /v1/app/APP."""
    headers = response.headers
    if "X-Raftkv-App-Version-Id" not in headers:
        raise ValueError("the response is not from RaftKV")
    version = {"ID": headers["X-Raftkv-App-Version-Id"],
               "Number": int(headers.get("X-Raftkv-App-Version", ""))}
    return parse_version({"Version": version, "Document": response.json()},
                         headers.get("X-Raftkv-Cluster", ""))


def ago(seconds: float) -> str:
    size, unit = next((it for it in ((86400, "d"), (3600, "h"), (60, "m")) if seconds >= 2 * it[0]), (1, "s"))
    return f"{max(seconds, 0) // size:.0f}{unit} ago"


class Session(abc.ABC):
    """Any thread may call the public methods."""

    def __init__(self, options: Options) -> None:
        self._options = options
        self._connection = Connection(options.cluster)
        try:
            self._cached = _cache.load(Path(options.cache), options.app) if options.cache else None
        except Error as error:
            log.warning("%s: %s", options.app, error)
            self._cached, self._options = None, options._replace(cache="")
        self._stale: list[Spare] = []
        self._tried: set[str] = set()
        self._has_given_up = self._is_closed = False
        self._workers = Workers(options.app, options.apply_timeout_s, options.ttl_s)
        self._changed = threading.Condition()
        self._sent: dict[str, Any] = {}
        self._failures = 0
        self._problem = ""
        self._began = time.monotonic()
        self._thread = threading.Thread(target=self._run, name="raftkv-session", daemon=True)
        self._deadline = Timer(options.timeout_s, self._give_up)
        self._deadline.daemon = True

    def join(self, worker: Worker, running: Version | None = None, started_id: str = "") -> None:
        """A worker that passes the version that it runs continues the instance of an earlier session."""
        with self._changing():
            workers = self._workers
            workers.join(worker)
            if running:
                worker.running = running.id
                if not (workers.applied or workers.received):
                    workers.applied = workers.received = running
                    workers.started_id = started_id
            if not self._thread.ident:
                self._deadline.start()
                self._thread.start()

    def answer(self, worker: Worker, error: str, needs_restart: bool = False) -> bool:
        """Reports the result of the worker's callback. `error` is empty if it accepted the version.

        Returns whether the caller must close the session and restart the program.
        """
        with self._changing():
            workers = self._workers
            wanted = workers.trial or workers.applied
            # Without a leader, nobody would learn that the stop was orderly.
            if needs_restart and wanted and wanted.id == worker.applying and not workers.is_reverting:
                workers.received = workers.applied  # otherwise the stop would count against the new version
                return True
            workers.answer(worker, error)
            # After a rejected candidate or cache, the stable version may still work.
            is_last_resort = self._has_given_up and not workers.applied
            if error and (is_last_resort or worker.refused == workers.stable_id):
                problem = f"the program rejected the settings: {error}"
                if workers.applied:
                    worker.offer(problem)
                else:
                    self._give_up(problem)
            return False

    def set_health(self, worker: Worker, health: Health, output: str) -> None:
        with self._changing():
            worker.health, worker.output = health, output

    def leave(self, worker: Worker, has_crashed: bool) -> None:
        with self._changing():
            self._workers.leave(worker, has_crashed)

    def blame(self, worker: Worker) -> None:
        """A worker that has left turns out to have crashed."""
        with self._changing():
            self._workers.blame(worker)

    def expire(self) -> None:
        with self._changing():
            self._workers.expire()

    def stop(self, failure: str = "") -> None:
        """Begins to close the session."""
        with self._changed:
            if not self._is_closed:
                self._is_closed = True
                self._connection.interrupt()
                self._changed.notify_all()
        self._deadline.cancel()

    def wait(self) -> None:
        if self._thread.is_alive():
            self._thread.join(CLOSE_S)

    @abc.abstractmethod
    def _send(self, timeout_s: float) -> Response:
        """Sends the next request. It must call _begin_request() first."""

    @abc.abstractmethod
    def _handle(self, response: Response) -> float:
        """Returns the delay before the next request."""

    @abc.abstractmethod
    def _finish(self) -> None:
        """Runs in the session's thread after stop()."""

    @contextlib.contextmanager
    def _changing(self) -> Iterator[None]:
        with self._changed:
            yield
            self._workers.advance()
            if self._workers.applied:
                self._deadline.cancel()
            if not self._is_closed and self._urgent_state() != self._sent:
                self._connection.interrupt()
            self._changed.notify_all()

    def _urgent_state(self) -> dict[str, Any]:
        workers = self._workers
        return {"Status": workers.health()[0], "Applied": workers.applied.id if workers.applied else "",
                **workers.reported_rejection()}

    def _begin_request(self, is_last: bool = False) -> None:
        with self._changed:
            if self._is_closed and not is_last:
                raise Interrupted
            self._connection.is_interrupted = False
            self._sent = self._urgent_state()

    def _run(self) -> None:
        options = self._options
        while not self._is_closed:
            self.expire()
            began, timeout_s = time.monotonic(), options.ttl_s / 3 + max(1, options.ttl_s / 5)
            if not (self._workers.applied or self._workers.received):  # leaves time for stale reads
                timeout_s = min(timeout_s, max(1, options.timeout_s / 2))
            try:
                delay_s = self._handle(self._send(timeout_s))
            except Interrupted:
                delay_s = 0
            except FAILURES as error:
                delay_s = self._fail(str(error) or repr(error))
            delay_s = max(delay_s, began + GAP_S - time.monotonic())
            with self._changed:
                self._changed.wait_for(lambda: self._is_closed, delay_s)
        self._finish()
        self._connection.close()

    def _succeed(self, version: Version | None, stable_id: str) -> None:
        with self._changing():
            if version:
                self._workers.receive(version)
            self._workers.stable_id = stable_id
            self._failures, self._problem, self._connection.nodes_tried = 0, "", 0
        if version:
            with self._changed:  # most callbacks are quick, which saves a request and a connection
                self._changed.wait_for(lambda: self._is_closed or self._urgent_state() != self._sent
                                       or not self._workers.trial, 0.25)

    def _handle_error(self, response: Response) -> float:
        seconds = response.headers.get("Retry-After", "")
        # A full node asks for one second, and another node may have room. A longer time defers a newcomer.
        if response.status == 429 and seconds.isdecimal() and int(seconds) > 1 and not self._workers.applied:
            self._warn("the cluster is overloaded")
            return min(int(seconds), RETRY_AFTER_MAX_S)
        is_from_node = any(name.lower().startswith(("x-raftkv-", "x-consul-")) for name in response.headers)
        if response.status in (404, 405) and not is_from_node:
            return self._fail(f"{response} (RAFTKV_ADDR or its path prefix is wrong)")
        # A cache must not hide a deleted app or a revoked token. Another cluster may not be restored yet.
        is_same_cluster = self._cached_cluster() in ("", response.headers["X-Raftkv-Cluster"])
        is_refusal = response.status == 400 or (response.status in (403, 404) and is_same_cluster)
        return self._fail(self._connection.explain(response), is_refusal, response.status)

    def _fail(self, problem: str, is_refusal: bool = False, status: int = 0) -> float:
        """`status` is that of the response, if there was one."""
        self._warn(f"{self._connection}: {problem}")
        self._connection.next_address()
        self._failures += 1
        is_overdue = time.monotonic() >= self._began + self._options.timeout_s / 2
        if is_refusal:
            self._give_up(self._problem, may_use_spare=False)
        elif is_overdue or self._connection.nodes_tried >= len(self._connection.nodes):
            if not (self._workers.applied or self._workers.trial or self._is_closed):
                self._read_stale()
                self._try_spare()
        return min(0.125 * (1 << min(self._failures, 9)), self._options.ttl_s / 5) * random.uniform(0.5, 1)

    def _warn(self, problem: str) -> None:
        if problem != self._problem:
            log.warning("%s: %s", self._options.app, problem)
        self._problem = problem

    def _cached_cluster(self) -> str:
        return self._cached.version.cluster if self._cached else ""

    def _read_stale(self) -> None:
        found = []
        for address, response in self._connection.read_everywhere(f"/v1/app/{self._options.app}?stale"):
            with contextlib.suppress(ValueError):
                version = parse_document(response)
                if response.status == 200 and self._cached_cluster() in ("", version.cluster):
                    age_ms = int(response.headers.get("X-Consul-Lastcontact", LAST_CONTACT_MAX_MS))
                    contact = "has not heard from a leader since its start"
                    if age_ms < LAST_CONTACT_MAX_MS:
                        contact = f"last heard from a leader {ago(age_ms / 1000)}"
                    found.append(Spare(version, f"version {version.number} from {address}, which {contact}"))
        self._stale = [max(found, key=lambda it: it.version.number)] if found else []

    def _spares(self) -> list[Spare]:
        """Returns the newest first."""
        spares = list(self._stale)
        if self._cached:
            version, saved_at, _ = self._cached
            description = f"the cached version {version.number}, saved {ago(time.time() - saved_at)}"
            spares.insert(0, Spare(version, description))
        return sorted(spares, key=lambda it: -it.version.number)

    def _try_spare(self) -> None:
        with self._changing():
            for version, description in self._spares():
                if not (version.id in self._tried or self._workers.applied or self._workers.trial):
                    log.warning("%s: starting with %s", self._options.app, description)
                    self._tried.add(version.id)
                    self._workers.begin_trial(version)

    def _give_up(self, problem: str = "", may_use_spare: bool = True) -> None:
        """Ends the wait for the first settings, if there still is one."""
        with self._changed:
            self._has_given_up = True
            if may_use_spare:
                self._try_spare()
            if not (self._workers.applied or self._workers.trial):
                late = f"no settings within {self._options.timeout_s:g} s: {self._problem or 'no response'}"
                for worker in self._workers.all:
                    worker.offer(problem or late)

    def _save(self) -> None:
        version, cached = self._workers.fallback, self._cached
        is_settled = cached and (cached.is_exported or cached.version == version)
        if self._options.cache and version and not is_settled:
            if _cache.save(Path(self._options.cache), self._options.app, version):
                self._cached = _cache.Cached(version, time.time())
