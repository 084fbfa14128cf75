"""Scenarios of rollouts_survive_the_upgrade.sh. Each continues with the cluster that the last one left."""
import contextlib
import itertools
import os
import subprocess
import sys
from pathlib import Path

from fleet import APP, BUILD, KEY, NEVER, run_scenarios, wait, wrapped_program
from fleet_checks import constant_traffic, fail_at_startup, fail_while_baking
from harness.cases import cases_in, check, same

OLD_RELEASE, OLD_LEVEL = Path(os.environ["OLD_RELEASE"]), int(os.environ["OLD_LEVEL"])
HERE = Path(__file__).resolve().parent
COPIES = 4
KVLOAD = BUILD / "tests/integration/kvload"
ACKS = Path("acks")  # the outcome of each write of the load


def old_wrapper(port):
    return [OLD_RELEASE / "raftkv", *wrapped_program(port)[1:]]


def old_python_client(port):
    """The app_client.py in `library` calls the release's library."""
    path = f"{OLD_RELEASE / 'python'}:{HERE / 'library'}:{HERE.parents[1] / 'support'}"
    return ["env", f"PYTHONPATH={path}", "PYTHONSAFEPATH=1", "no_proxy=*", sys.executable,
            HERE.parent / "apps/sample_service.py", str(port)]


def wait_for_writes():
    wanted = ACKS.read_text().count("acknowledged") + 100
    wait("more writes", lambda: ACKS.read_text().count("acknowledged") >= wanted)


@contextlib.contextmanager
def constant_writes(fleet, prefix):
    """Writes through all nodes while the block runs. Afterwards, each has every acknowledged write."""
    urls = [f"http://{node.client}" for node in fleet.cluster.nodes]
    ACKS.write_text("")
    with subprocess.Popen([KVLOAD, "write", "--nodes", ",".join(urls), "--prefix", prefix, "--out", ACKS,
                           "--seconds", "600", "--clients", "4", "--pause-ms", "20"]) as load:
        try:
            wait_for_writes()
            yield
            wait_for_writes()
        finally:
            load.terminate()
    same(load.returncode, 0, "the exit status of the load")
    for url in urls:
        subprocess.run([KVLOAD, "verify", "--node", url, "--in", ACKS], check=True)


def upgrade(fleet, node):
    node.stop()
    wait_for_writes()
    node.program = os.environ["NEW_RAFTKVD"]
    node.start()
    fleet.cluster.wait_until_ready()


def make_leader(fleet, node):
    def leads():
        node.request("POST", f"/v1/operator/raft/transfer-leader?id={node.name}")
        return node.is_leader()
    wait(f"{node.name} to lead", leads)


def feature_level(fleet):
    return fleet.get("/v1/status/node")["feature_level"]


def roll_out(fleet):
    before = len(fleet.starts())
    fleet.set_policy(steps="1,100%")
    with constant_traffic(fleet, healthy_min=len(fleet.copies) - 1):
        release = fleet.change()
        fleet.wait_until_all_run(release)
    same(sorted(fleet.starts()[before:]), [(port, release) for port in sorted(fleet.copies)], "the restarts")


def keep_only(fleet, ports):
    # A copy that is stopped before the leader has seen it recover keeps its slot until ReadyTimeout.
    # Switching would not do, because it omits a holder that reloads its settings without going down.
    wait("all slots to be free", lambda: not fleet.status()["Holders"])
    fleet.stop_copies([port for port in fleet.copies if port not in ports])
    fleet.wait_until_all_run(fleet.stable)


def test_previous_release_holds_a_change_back(fleet):
    fleet.cli("kv", "put", "mail/pool", "1")
    fleet.cli("app", "set", "mail", "--layer", "mail/", "--steps", "1,100%")
    same(fleet.get("/v1/app/mail"), {"pool": "1"})
    fleet.cli("kv", "put", "mail/pool", "0")
    same(fleet.get("/v1/apps/status/mail")["Rollout"]["Version"], 2)
    fleet.cli("app", "abort", "mail")
    check("warning" not in fleet.cli("app", "status", "mail"), "the status of an old server has a warning")


def test_new_leader_drives_rollouts_with_old_followers(fleet):
    first = fleet.cluster.nodes[0]
    with constant_writes(fleet, "first"):
        upgrade(fleet, first)
        make_leader(fleet, first)
    fail_while_baking(fleet, "503-later")
    roll_out(fleet)
    same(feature_level(fleet), OLD_LEVEL, "the feature level")


def test_running_rollout_survives(fleet):
    old_nodes = fleet.cluster.nodes[1:]
    before = len(fleet.starts())
    make_leader(fleet, old_nodes[-1])
    fleet.set_policy(steps="1,100%", bake=NEVER)
    release = fleet.change()
    fleet.wait_for_rollout(State="running", Ready=1)
    version = fleet.rollout()["Version"]
    with constant_writes(fleet, "others"):
        for node in old_nodes:
            upgrade(fleet, node)
        fleet.wait_for_rollout(State="running", Ready=1, Version=version)
        fleet.wait_for_canary(release)
        fleet.set_policy(steps="1,100%", bake="2h")
        wait("the next feature level", lambda: feature_level(fleet) == OLD_LEVEL + 1)
        fleet.wait_for_rollout(State="running", Ready=1, Version=version)
        fleet.set_policy(steps="1,100%")
        fleet.wait_for_rollout(State="succeeded", Failures=0, Version=version)
    fleet.wait_until_all_run(release)
    same(sorted(fleet.starts()[before:]), [(port, release) for port in sorted(fleet.copies)], "the restarts")


def test_change_stays_held_back_across_an_unrelated_write(fleet):
    same(fleet.get("/v1/apps/status/mail")["HeldBack"], ["pool"])
    fleet.cli("kv", "put", "mail/password", "rotated")
    fleet.cli("app", "promote", "mail", "--all")
    same(fleet.get("/v1/app/mail"), {"password": "rotated", "pool": "1"})
    same(fleet.get("/v1/apps/status/mail")["HeldBack"], ["pool"])


def test_old_clients_follow_a_change_and_its_rollback(fleet):
    previous = fleet.stable
    roll_out(fleet)
    with constant_traffic(fleet, healthy_min=COPIES - 1):
        fleet.cli("app", "rollback", APP, "--yes")
        fleet.wait_until_all_run(previous)


def test_old_wrapper_is_the_canary_of_a_bad_change(fleet):
    keep_only(fleet, list(fleet.copies)[::2])
    fail_at_startup(fleet, "crash")


def test_old_python_client_is_the_canary_of_a_bad_change(fleet):
    fleet.command = old_python_client
    keep_only(fleet, [fleet.start_copy(), fleet.start_copy()])
    fail_at_startup(fleet, "reject")


def test_no_member_has_diverged(fleet):
    for node in fleet.cluster.nodes:
        check("event=replica_differs" not in Path(node.log_path).read_text(), f"{node.name} has diverged")


def test_no_member_stores_plaintext(fleet):
    for node in fleet.cluster.nodes:
        node.stop()
        stored = b"".join(path.read_bytes() for path in Path(node.data_dir).rglob("*") if path.is_file())
        check(stored and KEY.encode() not in stored, f"{node.name} stores a key in plaintext")
        node.start()
        fleet.cluster.wait_until_ready()
    fleet.wait_until_all_run(fleet.stable)


programs = itertools.cycle([old_wrapper, old_python_client])
run_scenarios(cases_in(globals()), COPIES, command=lambda port: next(programs)(port))
