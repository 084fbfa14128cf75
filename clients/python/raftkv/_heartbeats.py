"""Registers an instance, and reports its state. See docs/reference/heartbeats.md."""
import math
import os
import threading
import time

from . import _port
from ._cluster import FAILURES, Response
from ._fork import halt_outside
from ._session import CLOSE_S, Options, Session
from ._types import log, parse_version

FAREWELL_S, FAREWELL_GAP_S = 2, 0.25


class Heartbeats(Session):
    def __init__(self, options: Options) -> None:
        super().__init__(options)
        self._incarnation, self._sequence = time.time_ns() // 1_000_000, 0
        self._farewell: dict[str, str] = {}
        self._revert_after_s = self._leaderless_since = math.inf
        self._has_sent_revert = False
        self._warning = ""

    def stop(self, failure: str = "") -> None:
        """After a failure, the instance stays listed as critical, so that a rollout notices it."""
        with self._changed:
            if not self._is_closed:
                self._farewell = {"Status": "critical" if failure else "stopped", "Output": failure}
            super().stop()

    def abandon(self) -> None:
        """Stops without a report, because another session will continue the instance."""
        super().stop()

    def _run(self) -> None:
        service = self._options.service
        port = service["Port"]
        # An instance that continues an earlier session may already have callers.
        is_starting = port and not (service["Checks"] or self._workers.applied or _port.is_open(port))
        if is_starting and (limit_s := _port.wait_s(service["Address"])):
            self._workers.awaits_port = True
            threading.Thread(target=self._await_port, args=(port, limit_s), name="raftkv-port",
                             daemon=True).start()
        super()._run()

    def _await_port(self, port: int, limit_s: int) -> None:
        pid, began = os.getpid(), time.monotonic()
        while not (self._is_closed or _port.is_open(port)):
            if not self._workers.applied:  # the program cannot listen before start() returns
                began = time.monotonic()
            elif time.monotonic() - began >= limit_s:
                log.warning("%s: nothing listens on port %d here, but the instance is now offered to callers;"
                            " pass checks, or set RAFTKV_PORT_WAIT", self._options.app, port)
                break
            time.sleep(_port.POLL_S)
            halt_outside(pid)
        with self._changing():
            self._workers.awaits_port = False

    def _send(self, timeout_s: float, is_last: bool = False) -> Response:
        options, workers = self._options, self._workers
        with self._changed:
            self._begin_request(is_last)
            self._sequence += 1
            body = {"Instance": options.instance, "Node": options.node, "Service": options.service,
                    "Incarnation": self._incarnation, "Sequence": self._sequence,
                    "TTL": f"{options.ttl_s * 1000:.0f}ms", "Output": workers.health()[1],
                    "Received": workers.received.id if workers.received else "",
                    **self._sent, **self._farewell}
            if traffic := workers.traffic():
                body["Traffic"] = {name.title(): max(count, 0) for name, count in traffic._asdict().items()}
            facts = {"started": workers.started_id, "reverted": workers.reverted_id}
            process = ", ".join(f"{name}={value}" for name, value in facts.items() if value)
            self._has_sent_revert = not workers.is_reverting
        # A node that is new to this instance may be busy, and need the whole timeout.
        query = "?wait=0s" if is_last or self._failures or self._sequence == 1 else ""
        return self._connection.request("PUT", f"/v1/apps/heartbeat/{options.app}{query}", body, timeout_s,
                                        {"X-Raftkv-Process": process} if process else {})

    def _handle(self, response: Response) -> float:
        if response.status < 500:
            self._leaderless_since = math.inf
        if response.status == 200:
            return self._accept(response)
        if response.status == 409:
            successor = response.json().get("NextIncarnation")
            if isinstance(successor, int) and successor != self._incarnation:
                self._incarnation = successor
                return 0
            self._warn(f"another process has the instance ID {self._options.instance}")
            return self._options.ttl_s / 3
        return self._handle_error(response)

    def _accept(self, response: Response) -> float:
        content, headers = response.json(), response.headers
        if "X-Raftkv-Heartbeat" not in headers:
            raise ValueError("the response is not from RaftKV")
        if (warning := headers.get("X-Raftkv-Warning", "")) not in ("", self._warning):
            log.warning("%s: %s", self._options.app, warning)
        self._warning = warning
        cluster = headers.get("X-Raftkv-Cluster", "")
        version = parse_version(content, cluster) if "Version" in content else None
        revert_after_ms = content.get("RevertAfterMs")
        self._revert_after_s = revert_after_ms / 1000 if isinstance(revert_after_ms, int) else math.inf
        if self._has_sent_revert:
            self._workers.reverted_id = ""
        self._succeed(version, content.get("Stable", ""))
        is_stable = self._sent["Applied"] == self._workers.stable_id
        if is_stable and not version and self._sent["Status"] != "critical":
            self._save()
        return 0

    def _fail(self, problem: str, is_refusal: bool = False, status: int = 0) -> float:
        delay_s = super()._fail(problem, is_refusal, status)
        if not 0 < status < 500:
            self._leaderless_since = min(self._leaderless_since, time.monotonic())
            if time.monotonic() >= self._leaderless_since + self._revert_after_s:
                self._revert()
        return delay_s

    def _revert(self) -> None:
        """Nobody could withdraw a harmful candidate while there is no leader."""
        workers = self._workers
        candidate, stable = workers.applied, workers.fallback
        if not candidate or candidate.id == workers.stable_id or workers.trial or self._is_closed:
            return
        if not stable or stable.id != workers.stable_id:
            self._read_stale()
            stable = next((it.version for it in self._spares()), stable)
        with self._changing():
            if stable and stable.id != candidate.id and workers.applied == candidate:
                log.warning("%s: no leader for %g s: returning from the candidate %d to version %d",
                            self._options.app, self._revert_after_s, candidate.number, stable.number)
                self._revert_after_s = math.inf
                workers.revert(candidate, stable)

    def _finish(self) -> None:
        if not self._farewell:
            return
        connection, problem = self._connection, ""
        connection.nodes_tried, deadline = 0, time.monotonic() + CLOSE_S - FAREWELL_GAP_S
        # The first connection may be stale, so its node gets a second try.
        while connection.nodes_tried <= len(connection.nodes) and (left_s := deadline - time.monotonic()) > 0:
            try:
                response = self._send(min(FAREWELL_S, left_s), is_last=True)
                if response.status in (200, 404, 409):  # with the last two, there is nothing to deregister
                    return
                problem = connection.explain(response)
                if response.status == 429 or response.status >= 500:  # an unreported stop counts as a crash
                    connection.nodes_tried = 0
                    time.sleep(FAREWELL_GAP_S)
            except FAILURES as error:
                problem = str(error)
            connection.next_address()
        log.warning("%s: cannot report the stop to any node: %s", self._options.app, problem)
