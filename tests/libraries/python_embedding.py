"""The reporting process and the SIGTERM handler do not disturb the program that uses the Python library."""
import contextlib
import json
import os
import signal
import socket
import subprocess
import sys
import unittest
from pathlib import Path

from harness.cases import check, same
from harness.waiting import DEADLINE_FACTOR, wait_for
from world import Program, World, reporter_of, run

import raftkv
from raftkv._reporter import STRANGERS_MAX

NOBODY = 65534
FORKING = """
import os, signal, sys, threading, raftkv
{preparation}
with raftkv.start("shop") as instance:
    signal.signal(signal.SIGCHLD, signal.SIG_DFL)
    if not os.fork():
        while instance.settings["v"] != "b":
            threading.Event().wait(0.05)
        os._exit(0)
    os.wait()
    try:
        sys.exit(f"another child: {{os.waitpid(-1, os.WNOHANG)}}")
    except ChildProcessError:
        pass
"""
CHAINING = """
import signal, sys, raftkv
def drain(*arguments):
    if callable(previous):
        previous(*arguments)
    print("draining", flush=True)
raftkv.start("shop")
previous = signal.signal(signal.SIGTERM, drain)
print("ready", flush=True)
sys.stdin.read()
"""
UNPRIVILEGED = f"""
import os, sys, raftkv
raftkv.follow("shop", apply=lambda it: os.getuid() and print(it["v"]))
if not os.fork():
    os.setuid({NOBODY})
    print("forked")
sys.stdin.read()
"""


def prepare(world: World) -> Program:
    world.start()
    return Program(world, "shop")


def start(world: World) -> raftkv.Instance:
    return world.cleanup.enter_context(raftkv.start("shop", cluster=raftkv.Cluster(addr=world.address)))


def follow_in_a_child(shop: Program, preparation: str = "", launcher: tuple[str, ...] = ()) -> None:
    """The program fails if it finds another child than its own."""
    shop.put("a")
    shop.spawn(*launcher, sys.executable, "-BSc", FORKING.format(preparation=preparation))
    shop.expect(lambda: shop.state().startswith("passing"))
    shop.put("b")
    shop.expect_exit(0)
    shop.expect(shop.state, "")


def test_program_finds_only_its_own_children(world: World) -> None:
    shop = prepare(world)
    follow_in_a_child(shop)
    follow_in_a_child(shop, "signal.signal(signal.SIGCHLD, lambda *_: sys.exit('SIGCHLD'))")


def test_process_1_finds_only_its_own_children(world: World) -> None:
    launcher = "unshare", "--map-current-user", "--pid", "--kill-child"
    if subprocess.run([*launcher, "true"], stderr=subprocess.DEVNULL).returncode:
        raise unittest.SkipTest("needs user namespaces")
    follow_in_a_child(prepare(world), launcher=launcher)


def test_children_follow_where_no_interpreter_can_start(world: World) -> None:
    shop = prepare(world)
    (shop.directory / "python").symlink_to("/bin/false")
    follow_in_a_child(shop, "sys.frozen = True")
    follow_in_a_child(shop, "sys.executable = os.path.abspath('python')")
    shop.expect_log("the reporting process cannot start: it exited with status 1")


def test_reporter_holds_no_pipe_and_close_removes_the_handler(world: World) -> None:
    prepare(world)
    instance = start(world)
    same([str(Path(f"/proc/{reporter_of(os.getpid())}/fd/{it}").readlink()) for it in (1, 2)],
         ["/dev/null"] * 2)
    instance.close()
    same(signal.getsignal(signal.SIGTERM), signal.SIG_DFL)


def test_later_handler_can_call_its_predecessor_and_still_drain(world: World) -> None:
    shop = prepare(world)
    shop.spawn(sys.executable, "-BSc", CHAINING)
    shop.expect(lambda: shop.text("events").split(), ["ready"])
    shop.process.terminate()
    shop.expect(lambda: shop.text("events").split(), ["ready", "draining"])
    shop.expect(shop.state, "")
    assert shop.process.stdin
    shop.process.stdin.close()
    shop.expect_exit(0)


def test_stop_survives_the_death_of_the_reporter(world: World) -> None:
    shop, instance = prepare(world), start(world)
    shop.expect(shop.state, "passing 1")
    os.kill(reporter := reporter_of(os.getpid()), signal.SIGSTOP)
    instance.close()
    os.kill(reporter, signal.SIGKILL)
    shop.expect(shop.state, "")


def test_child_of_another_user_follows_with_the_credentials_of_its_parent(world: World) -> None:
    if os.geteuid() != 0:
        raise unittest.SkipTest("needs root")
    for words in ["init"], ["cert", "n1"]:
        run("raftkv", "tls", *words)
    world.start("--acl", "on")
    shop = Program(world, "shop")
    world.node.kill()
    world.node.flags += ["--tls-ca=ca.pem", "--tls-cert=n1.pem", "--tls-key=n1-key.pem",
                         "--client-tls=require", "--client-certs=require"]
    world.node.start()
    flags = ["--ca=ca.pem", "--cert=n1.pem", "--key=n1-key.pem"]
    wait_for("the node", lambda: world.cli("app", "list", *flags), ignore=AssertionError)
    Path("token").write_text(world.token)  # only root may enter this directory
    shop.environment.update(RAFTKV_CA="../ca.pem", RAFTKV_CERT="../n1.pem", RAFTKV_KEY="../n1-key.pem",
                            RAFTKV_TOKEN_FILE="../token")
    shop.spawn(sys.executable, "-BSuc", UNPRIVILEGED)
    shop.expect(lambda: shop.text("events").split(), ["forked"])
    world.cli("kv", "put", "shop.json", '{"v": "b"}', *flags)
    shop.expect(lambda: shop.text("events").split(), ["forked", "b"])


def connect_as_nobody(address: str) -> socket.socket:
    peer = socket.socket(socket.AF_UNIX)
    os.seteuid(NOBODY)
    try:
        peer.connect(address)
    finally:
        os.seteuid(0)
    peer.settimeout(5 * DEADLINE_FACTOR)
    return peer


def test_another_user_can_neither_join_nor_report(world: World) -> None:
    try:
        os.seteuid(NOBODY)
        os.seteuid(0)
    except OSError:
        raise unittest.SkipTest("needs root") from None
    shop, instance = prepare(world), start(world)
    assert instance._rendezvous
    address = instance._rendezvous.address
    greeting = {"options": instance._options, "pid": 1, "family": [1, 1], "is_forked": False, "started": "",
                "state": ["passing", "", None], "running": None, "ends_silently": False, "applying": ""}
    for key, response in (instance._rendezvous.key, b'["welcome"'), ("", b""), ("0" * 64, b""):
        with connect_as_nobody(address) as peer:
            peer.sendall(json.dumps([greeting | {"key": key}], default=vars).encode() + b"\n")
            same(peer.recv(10), response)
    with contextlib.ExitStack() as stack:
        idle = [stack.enter_context(connect_as_nobody(address)) for _ in range(STRANGERS_MAX + 1)]
        idle[-1].settimeout(5)  # less than the time for a greeting
        same(idle[-1].recv(1), b"")
        shop.put("b")
        shop.expect(shop.state, "passing 2")
    instance.close()
    shop.expect(shop.state, "")

    with socket.socket(socket.AF_UNIX) as listener:
        shop.expect(lambda: address[1:] in Path("/proc/net/unix").read_text(), False)
        os.seteuid(NOBODY)
        listener.bind(address)
        listener.listen()
        os.seteuid(0)
        unittest.TestCase().assertRaisesRegex(raftkv.Error, "belongs to another user", start, world)
        with listener.accept()[0] as peer:
            check(not peer.recv(1), "the worker has sent its options, which may contain a token")
