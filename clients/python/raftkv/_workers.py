"""Keeps the workers of an instance on one version. A worker is a process that has the settings.

A version is on trial until every worker has accepted it. If one rejects it, the others return to the applied
version. This module does no I/O, and its caller holds a lock.
"""
import math
import random
import time
from collections.abc import Callable
from dataclasses import dataclass

from ._types import HEALTHS, Health, Offer, Traffic, Version, clip, log

RETRY_MIN_S, RETRY_MAX_S = 10, 600
CANCEL_S = 1  # a cancelled coroutine needs a moment to end


@dataclass(eq=False)
class Worker:
    offer: Callable[[Offer], None]  # must not block
    name: str = ""
    health: Health = "passing"
    output: str = ""
    traffic: Traffic | None = None  # None unless the program counts requests
    is_forked: bool = False  # it inherited the instance from another worker
    running: str = ""  # these three are IDs of versions
    applying: str = ""
    refused: str = ""
    applying_since: float = 0
    starting_until: float = 0  # set until the worker first becomes healthy
    silent_at: float = math.inf


class Workers:
    def __init__(self, app: str, apply_timeout_s: float, vacancy_s: float) -> None:
        self.all: list[Worker] = []
        self.received: Version | None = None
        self.trial: Version | None = None
        self.applied: Version | None = None
        self.fallback: Version | None = None  # the last applied version that was stable
        self.stable_id = ""
        self.started_id = ""  # the first applied version
        self.reverted_id = ""  # the candidate that the instance left because there was no leader
        self.is_reverting = self.awaits_port = False
        self.rejection: dict[str, str] = {}
        self._app, self._apply_timeout_s, self._vacancy_s = app, apply_timeout_s, vacancy_s
        self._retry_at = self._vacancy_ends_at = 0.0
        self._retry_s = RETRY_MIN_S
        self._departed: Traffic | None = None
        self._last_health: tuple[Health, str] = ("critical", "")

    def join(self, worker: Worker) -> None:
        worker.applying_since = time.monotonic()
        worker.starting_until = worker.applying_since + self._apply_timeout_s
        self.all.append(worker)

    def revert(self, candidate: Version, stable: Version) -> None:
        if self.rejection:  # the next leader must still receive it
            self.begin_trial(stable)
        else:
            self.receive(stable)
            self.reverted_id = candidate.id
        self.is_reverting = True

    def receive(self, version: Version) -> None:
        self.received, self.rejection, self.is_reverting = version, {}, False
        if self.applied and self.applied.id == version.id:  # a hanging worker must not get it rejected
            self.applied, self.trial = version, None
        else:
            self.begin_trial(version)

    def begin_trial(self, version: Version) -> None:
        self.trial = version
        for worker in self.all:
            worker.refused = ""

    def answer(self, worker: Worker, error: str) -> None:
        version_id, worker.applying = worker.applying, ""
        if error:
            worker.refused = version_id
            is_late = time.monotonic() >= worker.applying_since + self._apply_timeout_s
            self._reject(version_id, "error" if is_late else "invalid",
                         f"{worker.name}: {error}" if len(self.all) > 1 else error)
        else:
            worker.running, worker.refused = version_id, ""

    def leave(self, worker: Worker, has_crashed: bool) -> None:
        if worker.running:
            self._last_health = self.health()
            self._vacancy_ends_at = time.monotonic() + (0 if has_crashed else self._vacancy_s)
        self.all.remove(worker)
        if worker.traffic:
            self._departed = worker.traffic._replace(active=0).plus(self._departed or Traffic())
        if has_crashed:
            self.blame(worker)

    def blame(self, worker: Worker) -> None:
        version_id = worker.applying or worker.running
        if not (self.fallback and self.fallback.id == version_id):
            self._reject(version_id, "exited", f"{worker.name} died")

    def expire(self) -> None:
        """Handles the deadlines."""
        now = time.monotonic()
        for worker in self._late():
            if self.trial and self.applied and worker.applying == self.trial.id:
                self._reject(self.trial.id, "error", self._lateness(worker))
        if not self.trial and now >= self._retry_at:  # the cause of a rejection may have been temporary
            if self.applied and self.rejection.get("Rejected") == self.stable_id:
                self.received, self.rejection = self.applied, {}  # it is offered again at the next turn
            for worker in self.all:
                worker.refused = ""

    def advance(self) -> None:
        """Draws the consequences of the other methods."""
        if self.trial and {(it.running, it.applying) for it in self.all} == {(self.trial.id, "")}:
            log.info("%s: applied version %d", self._app, self.trial.number)
            self.applied, self.trial, self._retry_s = self.trial, None, RETRY_MIN_S
            self.started_id, self.is_reverting = self.started_id or self.applied.id, False
        if self.applied and self.applied.id == self.stable_id:
            self.fallback = self.applied
        wanted = self.trial or self.applied
        for worker in self.all:
            if worker.running and worker.health != "critical":
                worker.starting_until = 0
            if wanted and not worker.applying and wanted.id not in (worker.running, worker.refused):
                worker.applying, worker.applying_since = wanted.id, time.monotonic()
                worker.offer(wanted)

    def health(self) -> tuple[Health, str]:
        now = time.monotonic()
        serving = [worker for worker in self.all if worker.running]
        independent = [worker for worker in serving if not worker.is_forked]
        if not independent:  # requests queue up while gunicorn replaces its workers, so none fails
            problem = "the main process has ended" if serving else "no worker has settings"
            return self._last_health if now < self._vacancy_ends_at else ("critical", problem)
        if all(now >= worker.silent_at for worker in independent):
            return "critical", "the program does not respond"
        for worker in serving:
            if worker.applying and now >= worker.applying_since + self._apply_timeout_s + CANCEL_S:
                return "critical", f"the callback of {self._name(worker)} hangs"
            if self.applied and worker.refused == self.applied.id:
                return "critical", f"{self._name(worker)} cannot return to version {self.applied.number}"
        # A replacement that is still warming up must not make the running workers look unhealthy.
        started = [worker for worker in serving if now >= worker.starting_until]
        worst = max(started or serving, key=lambda worker: HEALTHS.index(worker.health))
        if self.awaits_port and worst.health != "critical":
            return "critical", "the port is not open yet"
        return worst.health, worst.output

    def reported_rejection(self) -> dict[str, str]:
        """A call that hangs is charged to its own version, and not to a later one that waits for it."""
        wanted = [it.id for it in (self.trial, self.applied) if it]
        for worker in self._late():
            if self.applied and not self.rejection and worker.applying not in wanted:
                return {"Rejected": worker.applying, "Reason": "error", "Detail": self._lateness(worker)}
        return self.rejection

    def traffic(self) -> Traffic | None:
        total = self._departed
        for worker in self.all:
            if worker.traffic:
                total = worker.traffic.plus(total or Traffic())
        return total

    def _late(self) -> list[Worker]:
        now = time.monotonic()
        return [it for it in self.all if it.applying and now >= it.applying_since + self._apply_timeout_s]

    def _lateness(self, worker: Worker) -> str:
        return f"{self._name(worker)} did not apply it within {self._apply_timeout_s:g} s"

    def _name(self, worker: Worker) -> str:
        return worker.name if len(self.all) > 1 else "the program"

    def _reject(self, version_id: str, reason: str, detail: str) -> None:
        if self.trial and self.trial.id == version_id:
            version, self.trial = self.trial, None
        elif self.applied and self.applied.id == version_id:
            version, self.applied = self.applied, self.fallback or self.applied
        else:
            return
        log.warning("%s: rejected version %d: %s", self._app, version.number, detail)
        if self.is_reverting and version == self.received:  # the instance stays on the candidate
            self.received, self.reverted_id, self.is_reverting = self.applied, "", False
        elif not self.rejection or version == self.received:
            self.rejection = {"Rejected": version_id, "Reason": reason, "Detail": clip(detail)}
        self._retry_at = time.monotonic() + self._retry_s * random.uniform(1, 2)
        self._retry_s = min(2 * self._retry_s, RETRY_MAX_S)
