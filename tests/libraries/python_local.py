"""Properties of the Python library that need no cluster."""
import asyncio
import concurrent.futures
import copy
import inspect
import io
import json
import logging.config
import pickle
import random
import threading
import unittest
from collections.abc import Iterator
from typing import Any
from unittest import mock
from urllib.parse import quote

from harness.cases import check, same
from world import World

import raftkv
from raftkv import _fork

raises = unittest.TestCase().assertRaisesRegex


def test_settings_are_ordinary_but_cannot_be_changed(world: World) -> None:
    document = {"version": 1, "disable_existing_loggers": False, "formatters": {"f": {"format": "%(name)s"}},
                "handlers": {"h": {"class": "logging.NullHandler", "formatter": "f"}},
                "loggers": {"shop": {"handlers": ["h"]}}}
    settings: Any = raftkv.read("shop", local=document)
    logging.config.dictConfig(settings)
    same(len(logging.getLogger("shop").handlers), 1)
    for it in settings, copy.copy(settings), copy.deepcopy(settings), pickle.loads(pickle.dumps(settings)):
        same((it, json.loads(json.dumps(it))), (settings, document))
    same(raftkv.thaw(settings), document)
    copy.deepcopy(settings)["handlers"]["h"].clear()
    calls: list[tuple[object, ...]] = [
        ("pop", "h"), ("clear",), ("popitem",), ("update", {}), ("setdefault", 1), ("__delitem__", "h"),
        ("__ior__", {}), ("__setitem__", 1, 1)]
    for method, *arguments in calls:
        raises(TypeError, "thaw", getattr(settings["handlers"], str(method)), *arguments)
    same(raftkv.thaw(settings), document)


def test_no_spelling_of_a_value_is_published(world: World) -> None:
    def reject(settings: raftkv.Settings) -> None:
        if settings:
            raise ValueError(f"too short: {spelling} (pool=5)")

    logging.getLogger("raftkv").addHandler(handler := logging.StreamHandler(log := io.StringIO()))
    logging.getLogger("raftkv").setLevel(logging.DEBUG)
    world.cleanup.callback(logging.getLogger("raftkv").removeHandler, handler)
    world.cleanup.callback(logging.getLogger("raftkv").setLevel, logging.NOTSET)
    generator = random.Random(1)
    with raftkv.start("shop", local={}, apply=reject) as instance:
        for _ in range(60):
            secret = "QZ" + "".join(generator.choices("QZXJ \\\"'é\n%", k=generator.randrange(60))) + "XJ"
            for spelling in (secret, repr(secret), json.dumps(secret), quote(secret), repr(secret.encode()),
                             repr([secret]), secret[:24] + "..." + secret[-23:],
                             secret[:2] + "..." + secret[-2:]):
                with raises(raftkv.Error, r"too short: .*<db\.0\.password>.* \(pool=5\)") as caught:
                    instance.push({"db": [{"password": secret}], "mode": "o"})
                check(not set("QZXJ") & set(str(caught.exception)), f"{secret!r}: {caught.exception}")
        spelling = "QZXJ"
        for password in "QZXJ", "QZXJ/a", "a#QZXJ", "Q%5AXJ":
            raises(raftkv.Error, "<url>", instance.push, {"url": f"postgres://shop:{password}@db/shop"})
    check("Traceback" in log.getvalue() and "QZ" not in log.getvalue(), "the debug log has a secret")


async def reconfigure(settings: raftkv.Settings) -> None:
    if "hang" in settings:
        await asyncio.Event().wait()
    if "exit" in settings:
        raise SystemExit(1)


def test_awaitable_is_awaited_or_refused(world: World) -> None:
    def generate(settings: raftkv.Settings) -> Iterator[None]:
        yield

    async def start_in_a_loop() -> None:
        raftkv.start("shop", local={}, apply=reconfigure)

    with raftkv.start("shop", local={}, apply=lambda it: reconfigure(it), apply_timeout=0.5) as instance:
        raises(raftkv.Error, "SystemExit", instance.push, {"exit": 1})
        raises(raftkv.Error, "did not apply", instance.push, {"hang": 1})
        instance.push({"v": "b"})
        same((instance.settings, instance.snapshot.number), ({"v": "b"}, 2))
    raises(raftkv.Error, "generator", raftkv.start, "shop", local={}, apply=generate)
    raises(raftkv.Error, "start_async", asyncio.run, start_in_a_loop())


def test_async_with_runs_the_callback_in_its_loop(world: World) -> None:
    async def apply(settings: raftkv.Settings) -> None:
        loops.append(asyncio.get_running_loop())
        await reconfigure(settings)

    async def main() -> None:
        async with raftkv.start_async("shop", local={}, apply=apply, apply_timeout=0.5) as instance:
            for cause, settings in {"SystemExit": {"exit": 1}, "did not apply": {"hang": 1}}.items():
                with raises(raftkv.Error, cause):
                    await asyncio.to_thread(instance.push, settings)
            await asyncio.to_thread(instance.push, {"v": "b"})
        same((instance.settings, loops), ({"v": "b"}, [asyncio.get_running_loop()] * 4))

    loops: list[object] = []
    asyncio.run(main())


def test_first_call_times_out_in_any_thread(world: World) -> None:
    def start() -> None:
        raftkv.start("shop", local={}, apply=lambda settings: release.wait(), apply_timeout=0.2)

    release = threading.Event()
    raises(raftkv.Error, "did not apply", start)
    with concurrent.futures.ThreadPoolExecutor() as pool:
        raises(raftkv.Error, "did not apply", pool.submit(start).result)
    release.set()


def test_restart_needs_a_function_and_a_lasting_id(world: World) -> None:
    def apply(settings: raftkv.Settings) -> None:
        raise raftkv.RestartRequired

    restarts: list[int] = []
    with raftkv.start("shop", local={}, apply=apply) as instance:
        raises(raftkv.Error, "no restart function", instance.push, {})
    raises(raftkv.Error, "^restart: pass port or id", raftkv.start, "shop", local={}, restart=print)
    with raftkv.start("shop", local={}, id="a", apply=apply, restart=lambda: restarts.append(1)) as instance:
        instance.push({"v": "b"})
    same((restarts, instance.settings), ([1], {}))


def test_push_to_a_closed_instance_raises(world: World) -> None:
    seen: list[object] = []
    instance = raftkv.start("shop", local={}, apply=seen.append)
    instance.close()
    raises(raftkv.Error, "closed", instance.push, {"v": "b"})
    same((seen, instance.settings), ([{}], {}))


def test_wrong_type_names_the_option(world: World) -> None:
    cluster: Any = raftkv.Cluster
    wrong: dict[str, list[Any]] = {
        "app": [None], "timeout": [None, "5", 0], "cache_file": [5], "local": [["hunter2"], "missing.json"],
        "cluster": ["n1:8500", cluster(addr=["n1"]), cluster(token=b"hunter2")],
        "apply": [5], "apply_timeout": [None, 0], "restart": [True, False],
        "ttl": ["15s", 0.5], "id": [5], "node": [5], "address": [5], "tags": [5, [5]],
        "meta": [["a"], {"a": 1}], "checks": [{"HTTP": "x"}, ["x"], [{"HTTP": object()}]],
        "counts": ["no"], "handle_sigterm": ["no"]}
    calls: list[Any] = [raftkv.read, raftkv.follow, raftkv.start]
    for call in calls:
        for name in wrong.keys() & inspect.signature(call).parameters:
            for value in wrong[name]:
                with raises(raftkv.Error, rf"^{name}\b") as caught:
                    call(**{"app": "shop", "local": {}, name: value})
                check("hunter2" not in str(caught.exception), caught.exception)
    unset: Any = None  # as from os.environ.get()
    raftkv.start("shop", local={}, id=unset, cache_file=unset, cluster=cluster(addr=unset)).close()


def test_asgi_middleware_counts_each_request_once(world: World) -> None:
    async def app(scope: Any, receive: object, send: Any) -> None:
        if scope["path"] == "/gone":
            raise asyncio.CancelledError
        await send({"type": "http.response.start", "status": 404 if scope["path"] == "/missing" else 200})
        await send({"type": "http.response.body", "more_body": scope["path"] == "/broken"})
        if scope["path"] in ("/broken", "/background"):
            raise ValueError

    async def main() -> None:
        scopes = [{"type": "http", "path": f"/{name}", "headers": []}
                  for name in ("", "missing", "broken", "background", "gone", "healthz/", "ping")]
        await asyncio.gather(*(middleware(it, None, asyncio.Queue[object]().put) for it in scopes),
                             return_exceptions=True)

    with raftkv.start("shop", local={}, checks=[{"HTTP": "http://127.0.0.1:1/ping"}]) as instance:
        middleware = raftkv.ASGIMiddleware(app, instance)
        asyncio.run(main())
    same(instance._worker.traffic, (5, 1, mock.ANY, 2, 0))


def test_child_settles_if_gevent_never_patches_queue(world: World) -> None:
    monkey = mock.Mock(is_module_patched=lambda module: module == "_thread")
    modules = {"gevent": monkey, "gevent.monkey": monkey}
    clock = mock.Mock(sleep=mock.Mock(side_effect=[None] * 1000))  # one more call raises an error
    clock.monotonic = lambda: clock.sleep.call_count * _fork.CHILD_DELAY_S
    with mock.patch.multiple(_fork, time=clock, sys=mock.Mock(modules=modules)):
        _fork.let_child_settle()
    check(clock.monotonic() > 2 * _fork.PATCH_DELAY_S, "a slow patch was not awaited")
