"""The functions that open an app."""
import asyncio
import contextlib
import contextvars
import json
import os
import re
import socket
from collections.abc import AsyncIterator, Callable, Iterable, Mapping, Sequence
from typing import Any

from . import _process
from ._callback import Callback
from ._cluster import Cluster, resolve
from ._instance import Instance, Role, check_health
from ._local import Local
from ._session import Options
from ._types import Error, Health, Settings, Traffic, check_type

TTL_S = 15
DAY_S = 86400
_loop: contextvars.ContextVar[asyncio.AbstractEventLoop | None] = contextvars.ContextVar("loop", default=None)


def make_options(app: str, ttl: float, timeout: float, apply_timeout: float,
                 cache_file: str | os.PathLike[str], cluster: Cluster) -> Options:
    check_type("app", app, str, "the name of an app, such as shop/prod")
    if not re.fullmatch(r"[\w.-]+(/[\w.-]+)*", app, re.ASCII):
        raise Error(f"expected the name of an app, such as shop/prod, not {app!r}")
    for name, seconds in {"ttl": ttl, "timeout": timeout, "apply_timeout": apply_timeout}.items():
        check_type(name, seconds, (int, float), "a number of seconds")
        if not 0 < seconds <= DAY_S:
            raise Error(f"{name}: expected more than 0 and at most {DAY_S} seconds, not {seconds}")
    if ttl < 1:
        raise Error(f"ttl: expected at least 1 second, not {ttl}")
    check_type("cache_file", cache_file or "", (str, os.PathLike), "a path")
    return Options(app, "", "", {}, ttl, timeout, apply_timeout,
                   os.path.abspath(cache_file) if cache_file else "", resolve(cluster))


def check_functions(**functions: object) -> None:
    for name, function in functions.items():
        if function is not None:
            check_type(name, function, Callable, "a function")


def make_list(name: str, items: Iterable[object], kind: type, expected: str) -> list[object]:
    if isinstance(items, (str, Mapping)) or not isinstance(items, Iterable):
        raise Error(f"{name}: expected a list, not {type(items).__name__}")
    for item in (result := list(items)):
        check_type(name, item, kind, f"each item to be {expected}")
    return result


def make_service(port: int, address: str, tags: Sequence[str], meta: Mapping[str, str],
                 checks: Sequence[Mapping[str, Any]]) -> dict[str, Any]:
    if not isinstance(port, int) or not 0 <= port <= 65535:
        raise Error(f"port: expected an integer from 0 to 65535, not {port!r}")
    check_type("meta", meta, Mapping, "a dictionary")
    for key, value in meta.items():
        check_type(f"meta[{key!r}]", value, str, "a string")
    service = {"Port": port, "Address": address, "Tags": make_list("tags", tags, str, "a string"),
               "Meta": dict(meta)}
    try:
        text = json.dumps(make_list("checks", checks, Mapping, "a dictionary"), default=dict)
    except (TypeError, ValueError):
        raise Error("checks: expected only values that JSON can represent") from None
    return service | {"Checks": json.loads(text)}


def make_callback(apply: Callable[[Settings], object] | None, timeout_s: float) -> Callback:
    loop = _loop.get()
    _loop.set(None)  # the callback inherits this context, and may open another app
    return Callback(apply, timeout_s, loop if apply else None)


def read(app: str, *, cache_file: str | os.PathLike[str] = "", timeout: float = 20,
         cluster: Cluster = Cluster(), local: Local | None = None) -> Settings:
    """Returns the stable version of `app`. The process does not register, and no thread remains.

    Raises Error if an option is invalid, the cluster refuses the read, or `timeout` passes.
    """
    options = make_options(app, TTL_S, timeout, timeout, cache_file, cluster)
    with Instance(options, Callback(None, timeout), Role(), local) as instance:
        instance._join(is_forked=False, follows=False)
    return instance.settings


def follow(app: str, *, apply: Callable[[Settings], object] | None = None,
           cache_file: str | os.PathLike[str] = "", timeout: float = 20, apply_timeout: float = 30,
           restart: Callable[[], object] | None = None, cluster: Cluster = Cluster(),
           local: Local | None = None) -> Instance:
    """Waits for the stable version of `app`, and follows it in the background without registering.

    The options are those of start(). A rejection is only logged, and health and counts go nowhere.
    """
    options = make_options(app, TTL_S, timeout, apply_timeout, cache_file, cluster)
    check_functions(apply=apply, restart=restart)
    if local is None:
        _process.prepare_uwsgi()
    instance = Instance(options, make_callback(apply, apply_timeout), Role(restart=restart), local)
    instance._start()
    return instance


def start(app: str, *, port: int = 0, apply: Callable[[Settings], object] | None = None,
          cache_file: str | os.PathLike[str] = "", health: Health = "passing", id: str = "", node: str = "",
          address: str = "", tags: Sequence[str] = (), meta: Mapping[str, str] | None = None,
          checks: Sequence[Mapping[str, Any]] = (), ttl: float = TTL_S, timeout: float = 20,
          apply_timeout: float = 30, cluster: Cluster = Cluster(), counts: bool = False,
          restart: Callable[[], object] | None = None, handle_sigterm: bool = True,
          local: Local | None = None) -> Instance:
    """Registers an instance of `app`, waits for its first settings, and follows it in the background.

    Processes on one host that pass the same `port` or `id` form one instance with their forked children.

    `apply` receives each version before it becomes Instance.settings, and raises an exception to reject it.
    The exception's text is sent to the cluster. Calls never overlap. Times are in seconds.

    Raises Error if an option is invalid, the cluster refuses the instance, or a timeout passes.
    """
    options = make_options(app, ttl, timeout, apply_timeout, cache_file, cluster)
    for name, text in {"id": id, "node": node, "address": address}.items():
        check_type(name, text or "", str, "a string")
    for name, flag in {"counts": counts, "handle_sigterm": handle_sigterm}.items():
        check_type(name, flag, int, "True or False")
    service = make_service(port, address, tags, meta or {}, checks or ())
    check_functions(apply=apply, restart=restart)
    if restart and not (id or port):
        raise Error("restart: pass port or id too, or the next process would have another instance ID")
    check_health(health)
    if local is None:
        _process.prepare_uwsgi()
    suffix = port or f"pid{_process.server_pid()}"
    options = options._replace(instance=id or f"{app.replace('/', '-')}-{suffix}",
                               node=node or socket.gethostname(), service=service)
    role = Role(True, handle_sigterm and local is None, restart)
    instance = Instance(options, make_callback(apply, apply_timeout), role, local)
    instance._worker.health = health
    instance._worker.traffic = Traffic() if counts or _process.has_middleware else None
    instance._start()
    return instance


def asynchronous[**Arguments](function: Callable[Arguments, Instance]) \
        -> Callable[Arguments, contextlib.AbstractAsyncContextManager[Instance]]:
    def discard(opening: asyncio.Future[Instance]) -> None:
        if not opening.cancelled() and not opening.exception():
            opening.result().close()

    @contextlib.asynccontextmanager
    async def manage(*arguments: Arguments.args, **options: Arguments.kwargs) -> AsyncIterator[Instance]:
        """For `async with`. It does not block the event loop, and runs `apply` in that loop."""
        loop, context = asyncio.get_running_loop(), contextvars.copy_context()
        context.run(_loop.set, loop)
        opening = loop.run_in_executor(None, lambda: context.run(function, *arguments, **options))
        try:
            instance = await asyncio.shield(opening)
        except asyncio.CancelledError:
            opening.add_done_callback(discard)
            raise
        if instance._role.handles_sigterm:
            _process.handle_sigterm()
        failure: BaseException | None = None
        try:
            yield instance
        except BaseException as error:
            failure = error
            raise
        finally:
            await asyncio.to_thread(instance.__exit__, None, failure, None)
    return manage


start_async = asynchronous(start)
follow_async = asynchronous(follow)
