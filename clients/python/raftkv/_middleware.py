"""WSGI and ASGI middleware that counts requests, so that rollouts can compare versions."""
import time
from collections.abc import Awaitable, Callable, Collection, Iterable, Iterator
from typing import Any
from urllib.parse import urlsplit

from . import _process, _stop_request
from ._instance import Instance
from ._types import Error, Traffic

PROBE_PATHS = ("/health", "/healthz", "/healthcheck", "/health-check", "/health_check", "/livez", "/readyz",
               "/ready", "/readiness", "/liveness", "/health/ready", "/health/live", "/metrics")
PROBE_AGENTS = ("kube-probe/", "ELB-HealthChecker/", "GoogleHC/", "Prometheus/", "Consul Health Check",
                "RaftKV Health Check")
ABANDONED = 499  # the status of a request whose client left before the response


class Measurement:
    def __init__(self, instances: list[Instance]) -> None:
        self._instances, self.status = instances, ABANDONED
        for instance in instances:
            instance._count(Traffic(active=1))
        self._began = time.monotonic()

    def finish(self, failed: bool = False) -> None:
        """Only the first call counts."""
        instances, self._instances = self._instances, []
        for instance in instances:
            instance.record(time.monotonic() - self._began, failed, self.status)
            instance._count(Traffic(active=-1))


class Middleware:
    def __init__(self, app: Any, instance: Instance | None = None,
                 probes: Collection[str] = PROBE_PATHS) -> None:
        """Counts for `instance`, or else for every instance that this process has started or will start.

        Requests for the paths in `probes` or for the instance's own HTTP checks are not counted.
        """
        if isinstance(probes, str):
            raise Error("probes: expected a list of paths")
        self.app, self._instance, self._probes = app, instance, {it.rstrip("/") for it in probes}
        _process.has_middleware |= not instance
        for it in self._instances():
            it._count(Traffic())

    def _instances(self) -> list[Instance]:
        return [self._instance] if self._instance else list(_process.instances)

    def _measure(self, path: str, agent: str) -> Measurement:
        path = path.rstrip("/")
        if path in self._probes or agent.startswith(PROBE_AGENTS):
            return Measurement([])
        return Measurement([it for it in self._instances() if path not in checked_paths(it)])


def checked_paths(instance: Instance) -> Iterator[str]:
    """A check of / does not hide the home page. RaftKV's own probes are still recognized by their agent."""
    for check in instance._options.service.get("Checks", ()):
        if path := urlsplit(check.get("HTTP") or "").path.rstrip("/"):
            yield path


class Body:
    """A WSGI response, whose request lasts until the server closes it."""

    def __init__(self, chunks: Iterable[bytes], measurement: Measurement) -> None:
        self._chunks, self._measurement = chunks, measurement

    def __iter__(self) -> Iterator[bytes]:
        try:
            for chunk in self._chunks:  # `yield from` would close the chunks a second time
                yield chunk
        except Exception:
            self._measurement.finish(failed=True)
            raise

    def close(self) -> None:
        self._measurement.finish()
        if close := getattr(self._chunks, "close", None):
            close()


class WSGIMiddleware(Middleware):
    def __call__(self, environ: dict[str, Any], start_response: Callable[..., Any]) -> Iterable[bytes]:
        measurement = self._measure(environ.get("PATH_INFO", ""), environ.get("HTTP_USER_AGENT", ""))

        def respond(status: str, *others: Any, **keywords: Any) -> Any:
            measurement.status = int(status[:3])
            return start_response(status, *others, **keywords)

        try:
            chunks: Iterable[bytes] = self.app(environ, respond)
        except BaseException:
            measurement.finish(failed=True)
            raise
        # The server must still recognize a list, for its length, and a file, for sendfile().
        is_file = type(chunks) is environ.get("wsgi.file_wrapper") or hasattr(chunks, "fileno")
        if is_file or isinstance(chunks, list):
            measurement.finish()
            return chunks
        return Body(chunks, measurement)


class ASGIMiddleware(Middleware):
    _has_run = False

    async def __call__(self, scope: Any, receive: Any, send: Callable[[Any], Awaitable[None]]) -> None:
        if not self._has_run:  # by now the server has replaced the handler of an earlier start()
            self._has_run = True
            if any(it._role.handles_sigterm for it in self._instances()):
                _process.handle_sigterm()

        async def watch_lifespan() -> Any:
            message = await receive()
            if message["type"] == "lifespan.shutdown":  # a master may stop its workers without a signal
                _stop_request.record()
            return message

        if scope["type"] != "http":
            await self.app(scope, watch_lifespan if scope["type"] == "lifespan" else receive, send)
            return
        agent = next((value for name, value in scope["headers"] if name == b"user-agent"), b"")
        measurement = self._measure(scope["path"], agent.decode("latin-1"))

        async def forward(message: Any) -> None:
            if message["type"] == "http.response.start":
                measurement.status = message["status"]
            elif message["type"] == "http.response.body" and not message.get("more_body"):
                measurement.finish()  # background tasks are not part of the request
            await send(message)

        try:
            await self.app(scope, receive, forward)
        except Exception:
            measurement.finish(failed=True)
            raise
        finally:
            measurement.finish()
