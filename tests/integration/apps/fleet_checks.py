"""The two guarantees of a rollout: a bad change harms one copy, and a good change causes no outage."""
import concurrent.futures
import contextlib
import threading

from fleet import KEY, NEVER, SERVICE
from harness.cases import check, same
from harness.waiting import pause


def expect_recovery(fleet, release, starts_before):
    """The rollout fails because of its canary, which recovers. No other copy is restarted."""
    fleet.wait_for_rollout(State="failed")
    fleet.wait_until_all_run(fleet.stable)
    canary = fleet.wait_for_canary(release)
    same({port for port, _ in fleet.starts()[starts_before:]}, {canary}, "the restarted copies")
    status = fleet.status()
    same(status["Rollout"]["Instance"], f"{SERVICE}-{canary}", "the instance that failed")
    check("fault" in status["HeldBack"], f"the settings that are held back: {status['HeldBack']}")
    same(fleet.get(f"/v1/kv/{KEY}?raw")["release"], release, "the release in the key")


def fail_at_startup(fleet, fault):
    """The canary reports the fault, so the rollout must fail without a timeout."""
    before = len(fleet.starts())
    fleet.set_policy()
    expect_recovery(fleet, fleet.change(fault=fault), before)


def fail_while_baking(fleet, fault):
    before = len(fleet.starts())
    fleet.set_policy(bake=NEVER)
    release = fleet.change(fault=fault)
    fleet.wait_for_rollout(State="running", Ready=1)
    # A check that fails while the leader is stalled gets another ready timeout.
    fleet.set_policy(bake=NEVER, ready_timeout="20s")
    fleet.call(fleet.wait_for_canary(release), "/trigger")
    expect_recovery(fleet, release, before)


def fail_by_timeout(fleet, fault, while_switching=lambda: None):
    """The bake time is shorter than the timeout, so a step that passed without evidence would spread the
    fault. The timeout is set once the canary has started, which can take long on a busy machine."""
    before = len(fleet.starts())
    fleet.set_policy()
    release = fleet.change(fault=fault)
    fleet.wait_for_canary(release)
    fleet.set_policy(ready_timeout="4s")
    while_switching()
    expect_recovery(fleet, release, before)


@contextlib.contextmanager
def constant_traffic(fleet, healthy_min):
    """Looks up the service and calls its instances while the block runs. A call may fail only if the
    instance's checks have changed since the lookup."""
    done = threading.Event()

    def run():
        rounds = 0
        while not done.is_set():
            found = fleet.discover()
            check(len(found) >= healthy_min, f"a lookup found only {len(found)} healthy instances")
            for port, checks in found.items():
                check(fleet.call(port) or fleet.discover().get(port) != checks,
                      f"copy {port} is in discovery but does not respond: {checks}")
            rounds += 1
            pause(0.1)
        return rounds

    with concurrent.futures.ThreadPoolExecutor() as pool:
        traffic = pool.submit(run)
        try:
            yield
        finally:
            done.set()
        check(traffic.result() > 0, "no lookup was made")
