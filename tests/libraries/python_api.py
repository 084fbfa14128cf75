"""Properties of the Python library that only its own process can observe."""
import contextlib
import functools
import math
import operator
import os
import signal
import sys
import threading
import unittest
from typing import Any
from unittest import mock

from harness.cases import same
from harness.processes import free_port
from world import Program, World

import raftkv

raises = unittest.TestCase().assertRaisesRegex


def test_bad_options_name_their_cause(world: World) -> None:
    world.start()
    Program(world, "shop")
    os.mkfifo("pipe")

    def cluster(**fields: str) -> dict[str, Any]:
        return {"cluster": raftkv.Cluster(**{"addr": world.address} | fields)}

    cases: dict[str, dict[str, Any]] = {
        "name of an app": {"app": "shop?x"}, "404": {"app": "cart"}, "port": {"port": "80"},
        "ttl": {"ttl": math.nan}, "tags": {"tags": "blue"}, "health": {"health": "fine"},
        "400": {"checks": [{"Interval": "soon"}]},
        "rejected the settings: KeyError": {"apply": operator.itemgetter("missing")},
        "RAFTKV_ADDR": cluster(addr="127.0.0.1:x"), "RAFTKV_CA": cluster(ca="missing"),
        "needs its certificate": cluster(key="key"), "RAFTKV_TOKEN:": cluster(token="a\nb"),
        "regular file": cluster(token_file="pipe"), "set both": cluster(login_method="pods"),
        "no settings within 0.5 s": cluster(addr=f"127.0.0.1:{free_port()}") | {"timeout": 0.5}}
    for cause, options in cases.items():
        with raises(raftkv.Error, cause):
            raftkv.start(options.pop("app", "shop"), **cluster() | options)
    with mock.patch.dict(os.environ, RAFTKV_ADDR=""), raises(raftkv.Error, "RAFTKV_ADDR is empty"):
        raftkv.start("shop", timeout=0.5)


def test_library_leaves_the_process_alone(world: World) -> None:
    def handlers() -> object:
        return list(map(signal.getsignal, signal.valid_signals()))

    world.start()
    shop, before = Program(world, "shop"), handlers()
    shop.put("a", hosts=[{"password": "hunter2"}])
    with raftkv.start("shop", cluster=raftkv.Cluster(addr=world.address), health="warning",
                      handle_sigterm=False,
                      apply=lambda settings: settings["v"] == "b" and sys.exit(1)) as instance:
        same(handlers(), before)
        first = instance.snapshot
        for container in first.settings, first.settings["hosts"], first.settings["hosts"][0]:
            raises(TypeError, "assignment", operator.setitem, container, 0, 0)
        if not (child := os.fork()):
            instance.close()
            os._exit(0)
        os.waitpid(child, 0)
        instance.record(math.nan)
        shop.put("b")
        shop.expect(shop.state, "warning 2, invalid 3")
        same(instance.snapshot, first)
        shop.put("c")
        shop.expect(shop.state, "warning 4")
    same((first.settings["v"], instance.settings["v"], "hunter2" in repr(first)), ("a", "c", False))
    shop.expect(lambda: [it for it in threading.enumerate() if it.name.startswith("raftkv")], [])


def test_without_unix_sockets_a_child_says_that_it_cannot_follow(world: World) -> None:
    world.start()
    shop = Program(world, "shop")
    with mock.patch("socket.AF_UNIX", 9999), \
            raftkv.start("shop", cluster=raftkv.Cluster(addr=world.address)) as instance:
        shop.put("b")
        shop.expect(shop.state, "passing 2")
        if not (child := os.fork()):
            with contextlib.suppress(raftkv.Error):
                os._exit(len(instance.settings))
            os._exit(0)
        same(os.waitpid(child, 0)[1], 0)
    same(shop.state(), "")


def test_exception_is_not_an_orderly_stop(world: World) -> None:
    world.start()
    shop = Program(world, "shop")
    with raises(KeyError, "pool"), raftkv.start("shop", cluster=raftkv.Cluster(addr=world.address)) as it:
        it.settings["pool"]
    same(shop.state(), "critical 1")


def test_cache_is_tried_if_the_node_hangs_until_the_deadline(world: World) -> None:
    world.start()
    shop = Program(world, "shop")
    start = functools.partial(raftkv.start, "shop", cache_file="cache",
                              cluster=raftkv.Cluster(addr=world.address))
    with start(ttl=3):
        shop.expect(lambda: os.path.exists("cache"))
    world.node.pause()
    with raises(raftkv.Error, "rejected"):
        start(timeout=0.2, apply=operator.itemgetter("missing"))
    with start(timeout=0.2) as instance:
        same(instance.settings["v"], "a")
        world.node.resume()
