"""The program's side: the callback, the snapshot and the request counts."""
import inspect
import json
import math
import os
import queue
import re
import socket
import sys
import threading
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ._cluster import Cluster, resolve
from ._follower import Follower, Options
from ._reporter import Link
from ._types import HEALTHS, Error, Health, Settings, Snapshot, Traffic, Version, clip, log
from ._workers import Worker


class Instance:
    """A running instance of an app, as returned by start(). All threads may use it."""
    _snapshot: Snapshot

    def __init__(self, options: Options, apply: Callable[[Settings], object] | None, health: Health) -> None:
        self._options, self._apply = options, apply
        self._health = (health, "")

    @property
    def snapshot(self) -> Snapshot:
        """The last accepted version. Read it once for each request to get consistent values."""
        return self._snapshot

    @property
    def settings(self) -> Settings:
        return self._snapshot.settings

    def set_health(self, health: Health, output: str = "") -> None:
        """A change of `health` is sent at once, and one of `output` with the next heartbeat."""
        check_health(health)
        self._health = (health, clip(output))
        if self._pid == os.getpid():
            self._reporter.set_health(self._worker, *self._health)

    def record(self, seconds: float, failed: bool = False) -> None:
        """Counts a request that the program served, so that rollouts can compare versions."""
        if self._pid == os.getpid():
            request = Traffic(1, 1 if failed else 0, float(seconds) if 0 < seconds < math.inf else 0.0)
            with self._counting:
                self._worker.traffic = self._worker.traffic.plus(request)

    def close(self) -> None:
        """Deregisters the instance, which takes at most five seconds. The settings remain readable."""
        self._stop("")

    def __enter__(self) -> "Instance":
        return self

    def __exit__(self, kind: object, error: BaseException | None, traceback: object) -> None:
        has_failed = error.code if isinstance(error, SystemExit) else isinstance(error, Exception)
        self._stop(f"the program ended with {type(error).__name__}" if has_failed else "")

    def _start(self, reporter: Follower | Link) -> None:
        self._reporter, self._pid, self._counting = reporter, os.getpid(), threading.Lock()
        self._offers: queue.SimpleQueue[Version | str] = queue.SimpleQueue()
        self._worker = Worker(self._offers.put, "", *self._health)
        reporter.join(self._worker)
        try:
            while True:  # in the caller's thread, which may hold import locks that the callback needs
                if isinstance(offer := self._offers.get(), str):
                    raise Error(f"{self._options.app}: {offer}")
                if self._try(offer):
                    return
        except BaseException as error:
            self.__exit__(None, error, None)
            raise

    def _continue_in_background(self) -> None:
        threading.Thread(target=self._run, name="raftkv-apply", daemon=True).start()

    def _stop(self, failure: str) -> None:
        if self._pid == os.getpid():  # a forked child does not speak for the instance
            self._pid = 0
            self._offers.put("closed")
            self._reporter.close(failure)

    def _run(self) -> None:
        while (offer := self._offers.get()) and self._pid:
            if isinstance(offer, Version):
                self._try(offer)

    def _try(self, version: Version) -> bool:
        failure = ""
        try:
            snapshot = version.snapshot()
            if self._apply:
                self._apply(snapshot.settings)
            self._snapshot = snapshot
        except (Exception, SystemExit) as error:
            log.debug("%s: the callback failed", self._options.app, exc_info=True)
            failure = clip(f"{type(error).__name__}: {error}")
        self._reporter.answer(self._worker, failure)
        return not failure


def check_health(health: str) -> None:
    if health not in HEALTHS:
        raise Error(f"health: expected passing, warning or critical, not {health!r}")


def start(app: str, *, port: int = 0, apply: Callable[[Settings], object] | None = None,
          cache_file: str | os.PathLike[str] = "", health: Health = "passing", id: str = "", node: str = "",
          address: str = "", tags: Sequence[str] = (), meta: Mapping[str, str] | None = None,
          checks: Sequence[Mapping[str, Any]] = (), ttl: float = 15, timeout: float = 20,
          apply_timeout: float = 30, cluster: Cluster = Cluster()) -> Instance:
    """Registers an instance of `app`, waits for its first settings, and follows it in the background.

    `apply` receives each version before it becomes Instance.settings, and raises an exception to reject it.
    The exception's text is sent to the cluster. Calls never overlap. Times are in seconds.

    Raises Error if an option is invalid, the cluster refuses the instance, or `timeout` passes.
    """
    if not re.fullmatch(r"[\w.-]+(/[\w.-]+)*", app, re.ASCII):
        raise Error(f"expected the name of an app, such as shop/prod, not {app!r}")
    if not isinstance(port, int) or not 0 <= port <= 65535:
        raise Error(f"port: expected an integer from 0 to 65535, not {port!r}")
    if ttl < 1 or not all(0 < seconds <= 86400 for seconds in (ttl, timeout, apply_timeout)):
        raise Error("ttl must be at least a second, timeouts must be positive, and none may exceed a day")
    if isinstance(tags, str):
        raise Error("tags: expected a list of strings")
    if inspect.iscoroutinefunction(apply):
        raise Error("apply: expected an ordinary function, because nothing would await a coroutine")
    check_health(health)
    service = {"Port": port, "Address": address, "Tags": list(tags), "Meta": meta or {}, "Checks": checks}
    options = Options(app, id, node or socket.gethostname(),
                      json.loads(json.dumps(service, default=dict)), ttl, timeout, apply_timeout,
                      os.path.abspath(cache_file) if cache_file else "", resolve(cluster))
    result = Instance(options, apply, health)
    if os.environ.get("SERVER_SOFTWARE", "").startswith("gunicorn/") and "gunicorn.arbiter" in sys.modules:
        if "raftkv.gunicorn" not in sys.modules:
            raise Error("gunicorn needs `-c python:raftkv.gunicorn`, or `from raftkv.gunicorn import *` "
                        "in its configuration file, so that its workers form one instance")
        sys.modules["raftkv.gunicorn"].adopt(result)
    else:
        result._start(Follower(options))
        result._continue_in_background()
    return result
