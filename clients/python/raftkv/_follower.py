"""The thread that sends an instance's heartbeats."""
import contextlib
import os
import random
import threading
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

from . import _cache
from ._cluster import FAILURES, Cluster, Connection, Interrupted, Response
from ._types import Error, Health, log, parse_version
from ._workers import Worker, Workers

CLOSE_S = 5
GAP_S = 0.05  # between requests, even if the health flaps or a proxy does not wait
RETRY_AFTER_MAX_S = 300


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


class Follower:
    """Any thread may call the public methods."""

    def __init__(self, options: Options) -> None:
        self._options = options
        self._connection = Connection(options.cluster)
        suffix = options.service["Port"] or f"pid{os.getpid()}"
        self._id = options.instance or f"{options.app.replace('/', '-')}-{suffix}"
        try:
            self._cached = _cache.load(Path(options.cache), options.app) if options.cache else None
        except Error as error:
            log.warning("%s: %s", options.app, error)
            self._cached, self._options = None, options._replace(cache="")
        self._has_tried_cache = self._has_given_up = False
        self._workers = Workers(options.app, options.apply_timeout_s, options.ttl_s)
        self._changed = threading.Condition()
        self._incarnation, self._sequence = time.time_ns() // 1_000_000, 0
        self._sent: dict[str, Any] = {}
        self._farewell: dict[str, str] = {}
        self._failures = 0
        self._problem = ""
        self._thread = threading.Thread(target=self._run, name="raftkv-heartbeat", daemon=True)
        self._deadline = threading.Timer(options.timeout_s, self._give_up)
        self._deadline.daemon = True

    def join(self, worker: Worker) -> None:
        with self._changing():
            self._workers.all.append(worker)
            if not self._thread.ident:
                self._deadline.start()
                self._thread.start()

    def answer(self, worker: Worker, error: str) -> None:
        """Reports the result of the worker's callback. `error` is empty if it accepted the version."""
        with self._changing():
            workers = self._workers
            workers.answer(worker, error)
            # After a rejected candidate or cache, the stable version may still work.
            is_last_resort = self._has_given_up and not workers.applied
            if error and (is_last_resort or worker.refused == workers.stable_id):
                problem = f"the program rejected the settings: {error}"
                if workers.applied:
                    worker.offer(problem)
                else:
                    self._give_up(problem)

    def set_health(self, worker: Worker, health: Health, output: str) -> None:
        with self._changing():
            worker.health, worker.output = health, output

    def leave(self, worker: Worker, has_crashed: bool) -> None:
        with self._changing():
            self._workers.leave(worker, has_crashed)

    def close(self, failure: str = "") -> None:
        """After a failure, the instance stays listed as critical, so that a rollout notices it."""
        with self._changed:
            if not self._farewell:
                self._farewell = {"Status": "critical" if failure else "stopped", "Output": failure}
                self._connection.interrupt()
                self._changed.notify_all()
        self._deadline.cancel()
        self._thread.join(CLOSE_S)

    @contextlib.contextmanager
    def _changing(self) -> Iterator[None]:
        with self._changed:
            yield
            self._workers.advance()
            if self._workers.applied:
                self._deadline.cancel()
            if not self._farewell and self._urgent_state() != self._sent:
                self._connection.interrupt()
            self._changed.notify_all()

    def _try_cache(self) -> None:
        with self._changing():
            if self._cached and not (self._has_tried_cache or self._workers.applied or self._workers.trial):
                log.warning("%s: starting with the cached version %d", self._options.app, self._cached.number)
                self._has_tried_cache = True
                self._workers.begin_trial(self._cached)

    def _give_up(self, problem: str = "", may_use_cache: bool = True) -> None:
        """Ends the wait for the first settings, if there still is one."""
        with self._changed:
            self._has_given_up = True
            if may_use_cache:
                self._try_cache()
            if not (self._workers.applied or self._workers.trial):
                late = f"no settings within {self._options.timeout_s:g} s: {self._problem or 'no response'}"
                for worker in self._workers.all:
                    worker.offer(problem or late)

    def _urgent_state(self) -> dict[str, Any]:
        workers = self._workers
        return {"Status": workers.health()[0], "Applied": workers.applied.id if workers.applied else "",
                **workers.rejection}

    def _send(self, timeout_s: float, is_last: bool = False) -> Response:
        options, workers = self._options, self._workers
        with self._changed:
            if self._farewell and not is_last:
                raise Interrupted
            self._connection.is_interrupted = False
            self._sequence += 1
            self._sent = self._urgent_state()
            body = {"Instance": self._id, "Node": options.node, "Service": options.service,
                    "Incarnation": self._incarnation, "Sequence": self._sequence,
                    "TTL": f"{options.ttl_s * 1000:.0f}ms", "Output": workers.health()[1],
                    "Received": workers.received.id if workers.received else "",
                    **self._sent, **self._farewell}
            if (traffic := workers.traffic()).requests:
                body["Traffic"] = dict(zip(("Requests", "Errors", "Seconds"), traffic))
        # A node that is new to this instance may be busy, and need the whole timeout.
        query = "?wait=0s" if is_last or self._failures or self._sequence == 1 else ""
        return self._connection.put(f"/v1/apps/heartbeat/{options.app}{query}", body, timeout_s)

    def _run(self) -> None:
        ttl_s = self._options.ttl_s
        while not self._farewell:
            with self._changing():
                self._workers.expire()
            began = time.monotonic()
            try:
                delay_s = self._handle(self._send(ttl_s / 3 + max(1, ttl_s / 5)))
            except Interrupted:
                delay_s = 0
            except FAILURES as error:
                delay_s = self._fail(str(error) or repr(error))
            with self._changed:
                self._changed.wait_for(lambda: self._farewell, max(delay_s, began + GAP_S - time.monotonic()))
        self._send_farewell()

    def _handle(self, response: Response) -> float:
        """Returns the delay before the next request."""
        if response.status == 200:
            return self._accept(response)
        if response.status == 409:
            successor = response.json().get("NextIncarnation")
            if isinstance(successor, int) and successor != self._incarnation:
                self._incarnation = successor
                return 0
            self._warn(f"another process has the instance ID {self._id}")
            return self._options.ttl_s / 3
        seconds = response.headers.get("Retry-After", "")
        if response.status == 429 and seconds.isdecimal() and not self._workers.applied:
            self._warn("the cluster is overloaded")
            return min(max(int(seconds), 1), RETRY_AFTER_MAX_S)
        if response.status in (404, 405) and "X-Raftkv-Heartbeat" not in response.headers:
            return self._fail(f"the cluster is too old, and needs feature level 10 ({response})")
        # A cache must not hide a deleted app or a revoked token. Another cluster may not be restored yet.
        is_same_cluster = not self._cached or response.headers["X-Raftkv-Cluster"] == self._cached.cluster
        is_refusal = response.status == 400 or (response.status in (403, 404) and is_same_cluster)
        return self._fail(self._connection.explain(response), is_refusal)

    def _accept(self, response: Response) -> float:
        content, headers = response.json(), response.headers
        if "X-Raftkv-Heartbeat" not in headers:
            raise ValueError("the response is not from RaftKV")
        with self._changing():
            if "Version" in content:
                self._workers.receive(parse_version(content, headers.get("X-Raftkv-Cluster", "")))
            self._workers.stable_id = content.get("Stable", "")
            self._failures, self._problem = 0, ""
        if "Version" in content:
            with self._changed:  # most callbacks are quick, which saves a request and a connection
                self._changed.wait_for(lambda: self._farewell or self._urgent_state() != self._sent
                                       or not self._workers.trial, 0.25)
        elif self._sent["Status"] != "critical" and self._sent["Applied"] == self._workers.stable_id:
            self._save()
        return 0

    def _fail(self, problem: str, is_refusal: bool = False) -> float:
        self._warn(f"{self._connection}: {problem}")
        self._connection.next_node()
        self._failures += 1
        if is_refusal:
            self._give_up(self._problem, may_use_cache=False)
        elif self._failures >= len(self._connection.nodes):
            self._try_cache()
        return min(0.125 * (1 << min(self._failures, 9)), self._options.ttl_s / 5) * random.uniform(0.5, 1)

    def _warn(self, problem: str) -> None:
        if problem != self._problem:
            log.warning("%s: %s", self._options.app, problem)
        self._problem = problem

    def _save(self) -> None:
        version = self._workers.fallback
        if self._options.cache and version and version != self._cached:
            if _cache.save(Path(self._options.cache), self._options.app, version):
                self._cached = version

    def _send_farewell(self) -> None:
        for _ in range(len(self._connection.nodes) + 1):  # the first connection may be stale
            with contextlib.suppress(*FAILURES):
                if self._send(2, is_last=True).status < 500:
                    break
            self._connection.next_node()
        else:
            log.warning("%s: cannot report the stop to any node", self._options.app)
        self._connection.close()
