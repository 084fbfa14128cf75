"""The behavior that both libraries and `raftkv app run` must have.

Each scenario takes all subjects through the same steps. SUBJECTS selects among python, go and wrapper.
"""
import copy
import json
import os
import queue
import re
import shutil
import signal
import socket
import sys
import time
from pathlib import Path

from harness.cases import check, same, setting
from harness.client import Response
from harness.jwt import Key
from harness.waiting import wait_for
from world import HERE, Program, World, kill_group, run

SUBJECTS = setting("SUBJECTS", "python go wrapper" if shutil.which("go") else "python wrapper").split()
NO_HEARTBEAT_S = 3600  # with this TTL, whatever a test sees was sent at once
WRAPPED = "echo $$ >pid; echo $V; exec setpriv --pdeathsig KILL tail -f /dev/null"


class Subject(Program):
    def start(self, ttl_s: int = 3) -> None:
        driver = [sys.executable, "-BS", f"{HERE}/driver.py"] if self.name == "python" else ["go-driver"]
        self.spawn(*driver, self.name, str(self.port), str(ttl_s))

    def tell(self, command: str) -> None:
        assert self.process.stdin
        self.process.stdin.write(command.encode() + b"\n")

    def stop(self) -> None:
        assert self.process.stdin
        self.process.stdin.close()
        self.expect_exit(0)

    def crash(self) -> None:
        kill_group(self.process)

    def events(self) -> str:
        return " ".join(self.text("events").split())

    def cached(self) -> list[str]:
        return re.findall(r'"v\\?": ?\\?"(\w+)', self.text("cache"))[:1]


class Wrapper(Subject):
    def start(self, ttl_s: int = 3) -> None:
        checks = ["--check=cmd:! grep -qs critical health", "--interval=1s"] if self.text("health") else []
        address = ["--address", self.environment["ADDRESS"]] if "ADDRESS" in self.environment else []
        self.spawn("raftkv", "app", "run", self.name, f"--port={self.port}", f"--ttl={ttl_s}s", "--tag=blue",
                   "--cache=cache", "--validate=test ! -e refuse-$V", "--no-restart", "--debounce=10ms",
                   "--drain=0s", "--min-uptime=200ms", *checks, *address, "--", "sh", "-c", WRAPPED)

    def tell(self, command: str) -> None:
        (self.directory / "health").write_text(command)

    def stop(self) -> None:
        self.process.terminate()
        self.expect(lambda: self.process.poll() is not None)

    def crash(self) -> None:
        os.kill(int(self.text("pid")), signal.SIGKILL)
        self.expect(lambda: self.process.poll() is not None)


def prepare(world: World, *flags: str, count: int = 1, only_libraries: bool = False) -> list[Subject]:
    world.start(*flags, count=count)
    return [(Wrapper if name == "wrapper" else Subject)(world, name)
            for name in SUBJECTS if not (only_libraries and name == "wrapper")]


def expect(subjects: list[Subject], events: str, state: str | None = None) -> None:
    for it in subjects:
        it.expect(it.events, events, 40)
        if state is not None:
            it.expect(it.state, state)


def serve(subjects: list[Subject], ttl_s: int = 3, relayed: bool = False) -> list[Subject]:
    for it in subjects:
        if relayed:
            it.use_relay()
        it.start(ttl_s)
    expect(subjects, "a", "passing 1")
    return subjects


def change(subjects: list[Subject], value: str, events: str, state: str) -> None:
    for it in subjects:
        it.put(value)
    expect(subjects, events, state)


def refuse(subjects: list[Subject], value: str) -> None:
    for it in subjects:
        (it.directory / f"refuse-{value}").touch()


def try_candidate(subjects: list[Subject]) -> list[Subject]:
    for it in subjects:
        it.set_policy()
    change(serve(subjects, 6), "b", "a b", "passing 2")
    return subjects


def stop_with_cache(subjects: list[Subject], value: str = "a") -> None:
    for it in subjects:
        it.expect(it.cached, [value])
        it.stop()


def expect_failed_start(subjects: list[Subject], cause: str) -> None:
    for it in subjects:
        it.start()
    for it in subjects:
        it.expect_log(cause)
        it.expect(lambda: it.process.poll() in (1, 2))
        same(it.events(), "", it.name)


def test_rejected_stable_version_is_tried_again(world: World) -> None:
    subjects = serve(prepare(world))
    refuse(subjects, "b")
    change(subjects, "b", "a", "passing 1, invalid 2")
    for it in subjects:
        (it.directory / "refuse-b").unlink()
    expect(subjects, "a b", "passing 2")


def test_loss_of_each_node(world: World) -> None:
    subjects = serve(prepare(world, count=3))
    for number, node in enumerate(world.cluster.nodes, 2):
        node.kill()
        change(subjects, "abcd"[number - 1], " ".join("abcd"[:number]), f"passing {number}")
        node.start()
        world.cluster.wait_until_ready()


def test_node_that_hangs(world: World) -> None:
    subjects = prepare(world)
    spares = []
    for it in subjects:
        it.use_relay()
        spares.append(it.relay)
        it.use_relay()
        it.environment["RAFTKV_ADDR"] += "," + spares[-1].address
    for it, spare in zip(serve(subjects), spares):
        used = max(it.relay, spare, key=lambda relay: [request.at for request in relay.seen()[-1:]])
        used.rewrite = lambda _: queue.SimpleQueue[bytes]().get()
    change(subjects, "b", "a b", "passing 2")


def test_start_reload_and_orderly_stop(world: World) -> None:
    subjects = serve(prepare(world), NO_HEARTBEAT_S)
    change(subjects, "b", "a b", "passing 2")
    for it in subjects:
        it.put("ü", **{f"padding{n}": "x" * 50000 for n in range(8)})
    expect(subjects, "a b ü", "passing 3")
    for it in subjects:
        service = world.api("GET", f"health/service/{it.name}?passing")[0]["Service"]
        same((service["ID"], service["Port"], service["Tags"]), (f"{it.name}-{it.port}", it.port, ["blue"]))
        it.stop()
        same(it.state(), "", it.name)


def test_instance_waits_for_its_port(world: World) -> None:
    subjects = prepare(world)
    for kind in socket.SOCK_STREAM, socket.SOCK_DGRAM:
        for it in subjects:
            it.environment["RAFTKV_PORT_WAIT"] = "3600"
            it.start(NO_HEARTBEAT_S)
        later = Wrapper(world, f"later{kind:d}")  # every instance is critical for a moment
        later.environment["RAFTKV_PORT_WAIT"] = "1"
        serve([later], NO_HEARTBEAT_S)
        for it in subjects:
            it.expect(it.state, "critical 1")
            with socket.socket(type=kind) as server:
                server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                server.bind(("127.0.0.1", it.port))
                if kind == socket.SOCK_STREAM:
                    server.listen()
                it.expect(it.state, "passing 1")
            it.stop()


def test_port_of_another_machine_is_not_awaited(world: World) -> None:
    subjects = prepare(world)
    for wait, warns in ("", False), ("1", True):
        for it in subjects:
            it.environment.update(ADDRESS="192.0.2.7", RAFTKV_PORT_WAIT=wait)
            it.start(NO_HEARTBEAT_S)
        for it in subjects:
            it.expect(it.state, "passing 1")
            it.stop()
            same("nothing listens" in it.text("log"), warns, it.name)


def test_wait_for_the_port_is_limited(world: World) -> None:
    subjects = prepare(world)
    for it in subjects:
        it.environment["RAFTKV_PORT_WAIT"] = "1"
    for it in serve(subjects, NO_HEARTBEAT_S):
        it.expect_log("nothing listens")


def test_maintenance_survives_a_restart(world: World) -> None:
    for it in serve(prepare(world), NO_HEARTBEAT_S):
        node = world.api("GET", f"catalog/service/{it.name}")[0]["Node"]
        path = f"agent/service/maintenance/{it.name}-{it.port}?node={node}"
        world.api("PUT", path + "&enable=true&keep")
        it.stop()
        it.start(NO_HEARTBEAT_S)
        it.expect(it.state, "maintenance 1")
        it.expect_log("starts in maintenance")
        world.api("PUT", path + "&enable=false")
        it.expect(it.state, "passing 1")


def test_rejection_fails_the_rollout(world: World) -> None:
    subjects = serve(prepare(world), NO_HEARTBEAT_S)
    refuse(subjects, "b")
    for it in subjects:
        it.set_policy()
    change(subjects, "b", "a", "passing 1, invalid 2")
    for it in subjects:
        it.expect(it.rollout, "failed")
    change(subjects, "c", "a c", "passing 3")


def test_health_is_sent_at_once(world: World) -> None:
    subjects = prepare(world)
    for it in subjects:
        (it.directory / "health").write_text("passing")
    serve(subjects, NO_HEARTBEAT_S)
    for health in "critical", "passing", "critical":
        for it in subjects:
            it.tell(health)
        expect(subjects, "a", f"{health} 1")


def test_crash_with_the_candidate_fails_the_rollout(world: World) -> None:
    subjects = try_candidate(prepare(world))
    for it in subjects:
        it.crash()
        it.start()
    for it in subjects:
        it.expect(it.rollout, "failed")
        it.expect(lambda: it.state().startswith("passing 1"))
    expect(subjects, "a")


def test_orderly_stop_with_the_candidate_blames_nothing(world: World) -> None:
    subjects = try_candidate(prepare(world))
    for it in subjects:
        it.stop()
        it.start()
    for it in subjects:
        it.expect(it.state, "passing 2")
        check(it.rollout() != "failed", f"{it.name} failed the rollout")


def test_outage_with_a_cache(world: World) -> None:
    subjects = serve(prepare(world))
    stop_with_cache(subjects)
    for it in subjects:
        same((it.directory / "cache").stat().st_mode & 0o777, 0o600, it.name)
        it.put("b")
    world.node.kill()
    for it in subjects:
        it.start()
    expect(subjects, "a")
    world.node.start()
    expect(subjects, "a b", "passing 2")


def test_candidate_is_cached_only_after_its_promotion(world: World) -> None:
    subjects = prepare(world)
    for it in subjects:
        it.use_relay()
    counts = [len(it.relay.seen()) for it in try_candidate(subjects)]
    for it, count in zip(subjects, counts):
        it.expect(lambda: len(it.relay.seen()) >= count + 2)
        check(it.cached() != ["b"], f"{it.name} cached a candidate")
        world.cli("app", "promote", it.name, "--all")
    stop_with_cache(subjects, "b")


def test_start_with_a_rejected_version_needs_the_cache(world: World) -> None:
    subjects = serve(prepare(world))
    stop_with_cache(subjects)
    refuse(subjects, "b")
    for it in subjects:
        it.put("b")
        it.start()
    expect(subjects, "a", "passing 1, invalid 2")
    stop_with_cache(subjects)
    refuse(subjects, "a")
    expect_failed_start(subjects, "reject")


def test_cache_bridges_a_replaced_cluster_but_not_a_deleted_app(world: World) -> None:
    subjects = serve(prepare(world))
    stop_with_cache(subjects)
    for it in subjects:
        world.api("DELETE", f"apps/definition/{it.name}")
    expect_failed_start(subjects, "app")
    world.node.kill()
    shutil.rmtree(world.node.data_dir)
    world.cluster.start()
    for it in subjects:
        it.start()
    expect(subjects, "a")
    for it in subjects:
        it.define("b")
    expect(subjects, "a b", "passing 1")


def test_restore(world: World) -> None:
    subjects = serve(prepare(world))
    world.cli("snapshot", "save", "backup")
    change(subjects, "b", "a b", "passing 2")
    world.api("PUT", "snapshot", Path("backup").read_bytes())
    expect(subjects, "a b a", "passing 1")
    change(subjects, "c", "a b a c", "passing 2")


def test_deregistration_is_repaired(world: World) -> None:
    subjects = serve(prepare(world))
    for it in subjects:
        world.api("PUT", "agent/service/deregister/{ID}?node={Node}".format(**it.status()["Instances"][0]))
    expect(subjects, "a", "passing 1")


def test_duplicate_id_belongs_to_the_newer_process(world: World) -> None:
    older = serve(prepare(world))
    newer = [copy.copy(it) for it in older]
    for it in newer:
        it.directory = Path(f"{it.name}-newer")
        it.directory.mkdir()
        it.environment = dict(it.environment)
        it.use_relay()  # with the same RAFTKV_ADDR, two Python processes would form one instance
    serve(newer, NO_HEARTBEAT_S)
    for it in older:
        it.expect_log("another")
        registration = world.api("GET", f"catalog/service/{it.name}")[0]["CreateIndex"]
        it.stop()
        same(world.api("GET", f"catalog/service/{it.name}")[0]["CreateIndex"], registration, it.name)
    change(newer, "b", "a b", "passing 2")


def test_tls(world: World) -> None:
    for words in ["init"], ["cert", "n1"], ["init", "--dir=other"]:
        run("raftkv", "tls", *words)
    subjects = prepare(world)
    world.node.kill()
    world.node.flags += ["--tls-ca=ca.pem", "--tls-cert=n1.pem", "--tls-key=n1-key.pem",
                         "--client-tls=require", "--client-certs=require"]
    world.node.start()
    flags = ["--ca=ca.pem", "--cert=n1.pem", "--key=n1-key.pem"]
    wait_for("the node", lambda: world.cli("app", "list", *flags), ignore=AssertionError)
    expect_failed_start(subjects, "RAFTKV_CA")
    for it in subjects:
        (it.directory / "log").unlink()
        it.environment.update(RAFTKV_CA="../other/ca.pem", RAFTKV_CERT="../n1.pem",
                              RAFTKV_KEY="../n1-key.pem")
        it.start()
    for it in subjects:
        it.expect_log("certificate")
        it.expect_log("RAFTKV_CA")
        same(it.events(), "", it.name)
        kill_group(it.process)
        it.environment["RAFTKV_CA"] = "../ca.pem"
        it.start(NO_HEARTBEAT_S)
    expect(subjects, "a")
    for it in subjects:
        world.cli("kv", "put", f"{it.name}.json", '{"v": "b"}', *flags)
    expect(subjects, "a b")
    for it in subjects:
        it.stop()
        same(json.loads(world.cli("app", "status", it.name, "--json", *flags))["Instances"], [], it.name)


def test_token(world: World) -> None:
    subjects = prepare(world, "--acl", "on")
    expect_failed_start(subjects, "denied")
    for it in subjects:
        it.expect_log("RAFTKV_TOKEN_FILE")
        token = json.loads(world.cli("acl", "token", "create", "--app", it.name, "--json"))["SecretID"]
        (it.directory / "token").write_text(token + "\r\n")
        it.environment["RAFTKV_TOKEN_FILE"] = token
    expect_failed_start(subjects, "o such")
    for it in subjects:
        check(it.text("token").strip() not in it.text("log"), f"{it.name} logged a misplaced token")
        it.environment["RAFTKV_TOKEN"] = it.text("token")
    for it in serve(subjects):
        it.stop()
        it.environment.update(RAFTKV_TOKEN="", RAFTKV_TOKEN_FILE="token")
    serve(subjects)


def test_login_renewal_and_expiry(world: World) -> None:
    def tokens() -> list[str]:
        return [it["AccessorID"] for it in world.api("GET", "acl/tokens") if it.get("AuthMethod")]

    def rotate_key(path: str) -> None:
        key = Key("ES256")
        config = {"JWTValidationPubKeys": [key.pem], "BoundAudiences": ["raftkv"]}
        world.api("PUT", path, {"Name": "pods", "Type": "jwt", "Config": config})
        Path("jwt").write_text(key.jwt())

    def shorten_lifetime(body: bytes) -> bytes:  # a real token lives for at least a minute
        times = {"CreateTime": "2020-01-01T00:00:00.5Z", "ExpirationTime": "2020-01-01T00:00:02.5Z"}
        return json.dumps(json.loads(body) | times).encode() if b"SecretID" in body else body

    subjects = prepare(world, "--acl", "on")
    rotate_key("acl/auth-method")
    for it in subjects:
        world.cli("acl", "binding-rule", "create", "pods", "app", it.name)
        it.environment.update(RAFTKV_LOGIN_METHOD="pods", RAFTKV_LOGIN_FILE="../jwt")
    serve(subjects, relayed=True)
    rotate_key("acl/auth-method/pods")
    for accessor in tokens():
        world.api("DELETE", f"acl/token/{accessor}")
    change(subjects, "b", "a b", "passing 2")
    for it in subjects:
        it.stop()
    same(tokens(), [], "the tokens after the logouts")
    for it in subjects:
        it.relay.requests.clear()
        it.relay.rewrite = shorten_lifetime
        it.start()
    for it in subjects:
        it.expect(lambda: len(it.relay.seen("/acl/login")) >= 2)
        check("eyJ" not in it.text("log"), f"{it.name} logged a JWT")


def test_newcomer_obeys_retry_after(world: World) -> None:
    subjects = prepare(world)
    for it in subjects:
        it.use_relay()
        it.relay.refusal = Response(429, b"overloaded", {"Retry-After": "3", "X-Raftkv-Heartbeat": "1"})
        it.start()
    for it in subjects:
        wait_for(f"a heartbeat of {it.name}", it.relay.seen)
        it.relay.refusal = None
    expect(subjects, "a", "passing 1")
    for it in subjects:
        it.expect(lambda: len(it.relay.seen()) >= 2)
        first, second = it.relay.seen()[:2]
        check(second.at - first.at >= 2.9, f"{it.name} returned after {second.at - first.at:.1f} s")
        check(all(request.at > second.at for request in it.relay.seen("/register")), f"{it.name} registered")


def test_running_library_ignores_retry_after(world: World) -> None:
    for it in serve(prepare(world, only_libraries=True), relayed=True):
        it.relay.refusal = Response(429, b"overloaded", {"Retry-After": "300"})
        it.expect_log("overloaded")
        it.relay.refusal = None
        change([it], "b", "a b", "passing 2")


def test_idle_instance_sends_one_request_for_each_heartbeat(world: World) -> None:
    subjects = serve(prepare(world), 6, relayed=True)
    for it in subjects:
        it.expect(lambda: time.monotonic() - it.relay.requests[-1].at > 0.7)
        it.relay.requests.clear()
    for it in subjects:
        it.expect(lambda: len(it.relay.requests) >= 3)
        requests = it.relay.requests[:3]
        same(it.relay.seen()[:3], requests, it.name)
        check(requests[2].at - requests[0].at > 2.5, f"{it.name} is too eager: {requests}")
        same(requests[2].body["Sequence"] - requests[0].body["Sequence"], 2, it.name)
        check(len({request.port for request in requests}) < 3, f"{it.name} does not keep its connection")


def test_library_sends_cumulative_counts(world: World) -> None:
    subjects = serve(prepare(world, only_libraries=True), relayed=True)
    for n in 1, 2:
        for it in subjects:
            it.tell("record")
        for it in subjects:
            check("Traffic" not in it.relay.seen()[0].body, f"{it.name} invented counts")
            it.expect(lambda: it.relay.seen()[-1].body["Traffic"],
                      {"Requests": 2 * n, "Errors": n, "Seconds": 0.75 * n, "Declined": 0, "Active": 0})
    change(subjects, "b", "a b", "passing 2")


def test_library_beats_during_a_slow_callback(world: World) -> None:
    subjects = serve(prepare(world, only_libraries=True), relayed=True)
    for it in subjects:
        os.mkfifo(it.directory / "slow")
        it.relay.requests.clear()
        it.put("b")
    for it in subjects:
        with open(it.directory / "slow", "w"):
            it.expect(lambda: len(it.relay.seen()) >= 3)
            it.expect(it.state, "passing 1")
            (it.directory / "slow").unlink()
            it.put("c")
    expect(subjects, "a b c", "passing 3")


def test_library_waits_at_a_wrong_path_and_spares_a_foreign_file(world: World) -> None:
    subjects = prepare(world, only_libraries=True)
    for it in subjects:
        (it.directory / "cache").write_text("precious")
        it.use_relay()
        it.relay.refusal = Response(404, b"", {})
        it.start()
    for it in subjects:
        it.expect_log("its path prefix")
        it.relay.refusal = None
    expect(subjects, "a", "passing 1")
    for it in subjects:
        it.expect(lambda: sum(bool(request.body["Applied"]) for request in it.relay.seen()) >= 3)
        same(it.text("cache"), "precious", it.name)
