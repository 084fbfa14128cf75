"""Keeps the workers of an instance on one version. A program without gunicorn is a single worker.

A version is on trial until every worker has accepted it. If one rejects it, the others return to the applied
version. This module does no I/O, and its caller holds a lock.
"""
import random
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import reduce

from ._types import HEALTHS, Health, Traffic, Version, clip, log

RETRY_MIN_S, RETRY_MAX_S = 10, 600


@dataclass(eq=False)
class Worker:
    offer: Callable[[Version | str], None]  # must not block; a string says why there are no settings
    name: str = ""
    health: Health = "passing"
    output: str = ""
    traffic: Traffic = Traffic()
    running: str = ""  # these three are IDs of versions
    applying: str = ""
    refused: str = ""


class Workers:
    def __init__(self, app: str, apply_timeout_s: float, vacancy_s: float) -> None:
        self.all: list[Worker] = []
        self.received: Version | None = None
        self.trial: Version | None = None
        self.applied: Version | None = None
        self.fallback: Version | None = None  # the last applied version that was stable
        self.stable_id = ""
        self.rejection: dict[str, str] = {}
        self._app, self._apply_timeout_s, self._vacancy_s = app, apply_timeout_s, vacancy_s
        self._trial_ends_at = self._retry_at = self._vacancy_ends_at = 0.0
        self._retry_s = RETRY_MIN_S
        self._departed = Traffic()
        self._last_health: tuple[Health, str] = ("critical", "")

    def receive(self, version: Version) -> None:
        self.received, self.rejection = version, {}
        if self.applied and self.applied.id == version.id:  # a hanging worker must not get it rejected
            self.applied, self.trial = version, None
        else:
            self.begin_trial(version)

    def begin_trial(self, version: Version) -> None:
        self.trial, self._trial_ends_at = version, time.monotonic() + self._apply_timeout_s
        for worker in self.all:
            worker.refused = ""

    def answer(self, worker: Worker, error: str) -> None:
        version_id, worker.applying = worker.applying, ""
        if error:
            worker.refused = version_id
            self._reject(version_id, "invalid", f"{worker.name}: {error}" if worker.name else error)
        else:
            worker.running, worker.refused = version_id, ""

    def leave(self, worker: Worker, has_crashed: bool) -> None:
        if worker.running:
            self._last_health = self.health()
            self._vacancy_ends_at = time.monotonic() + (0 if has_crashed else self._vacancy_s)
        self.all.remove(worker)
        self._departed = self._departed.plus(worker.traffic)
        version_id = worker.applying or worker.running
        if has_crashed and not (self.fallback and self.fallback.id == version_id):
            self._reject(version_id, "exited", f"{worker.name} died")

    def expire(self) -> None:
        """Handles the deadlines. It is called before each heartbeat."""
        now = time.monotonic()
        late = [worker.name or "the program" for worker in self.all if worker.applying]
        if self.trial and self.applied and late and now >= self._trial_ends_at:
            detail = f"{late[0]} did not apply it within {self._apply_timeout_s:g} s"
            self._reject(self.trial.id, "error", detail)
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
        if self.applied and self.applied.id == self.stable_id:
            self.fallback = self.applied
        wanted = self.trial or self.applied
        for worker in self.all:
            if wanted and not worker.applying and wanted.id not in (worker.running, worker.refused):
                worker.applying = wanted.id
                worker.offer(wanted)

    def health(self) -> tuple[Health, str]:
        serving = [worker for worker in self.all if worker.running]
        if not serving:  # requests queue up while gunicorn replaces its workers, so none fails
            is_brief = time.monotonic() < self._vacancy_ends_at
            return self._last_health if is_brief else ("critical", "no worker has settings")
        for worker in serving:
            if self.applied and worker.refused == self.applied.id:
                return "critical", f"{worker.name} cannot return to version {self.applied.number}".strip()
        worst = max(serving, key=lambda worker: HEALTHS.index(worker.health))
        return worst.health, worst.output

    def traffic(self) -> Traffic:
        return reduce(Traffic.plus, (worker.traffic for worker in self.all), self._departed)

    def _reject(self, version_id: str, reason: str, detail: str) -> None:
        if self.trial and self.trial.id == version_id:
            version, self.trial = self.trial, None
        elif self.applied and self.applied.id == version_id:
            version, self.applied = self.applied, self.fallback or self.applied
        else:
            return
        log.warning("%s: rejected version %d: %s", self._app, version.number, detail)
        if not self.rejection or version == self.received:
            self.rejection = {"Rejected": version_id, "Reason": reason, "Detail": clip(detail)}
        self._retry_at = time.monotonic() + self._retry_s * random.uniform(1, 2)
        self._retry_s = min(2 * self._retry_s, RETRY_MAX_S)
