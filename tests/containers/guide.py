"""Follows docs/guides/kubernetes.md with a real API server. Each case continues from the one before it."""
import os
import re
import shutil
import threading
import traceback
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import control_plane
from harness.cases import Failure, cases_in, check, run_cases, same
from harness.manual import code_block
from harness.waiting import pause, wait_for, wait_for_value
from kubelet_model import Kubelet, fetch
from sandbox import BUILD, SOURCE, bundle_client, enter, run

PAGE = (SOURCE / "docs/guides/kubernetes.md").read_text()
INSTALL, LOGIN, DEPLOYMENT, DEPLOY, GOOD_CHANGE, BAD_CHANGE = (
    code_block("guides/kubernetes.md", name)
    for name in ("install", "login", "deployment", "deploy", "good-change", "bad-change"))
[REPLACE] = re.findall(r"`(raftkv member replace .*?)`", PAGE)
UPGRADE = "helm upgrade raftkv deploy/helm -n raftkv --reuse-values "


def shell(script: str, status: int = 0) -> str:
    return run("bash", "-eo", "pipefail", "-c", script, status=status)


def save_logs() -> None:
    (BUILD / "kubernetes.log").write_text(shell("tail -n 200 *.log"))


def abort(failure: threading.ExceptHookArgs) -> None:
    """Without this, kubectl and helm would wait for a failed pod until they time out."""
    print(failure.thread, *traceback.format_exception(failure.exc_value), sep="\n", flush=True)
    save_logs()
    os._exit(1)


def responses() -> list[str | None]:
    """Sends a request to each pod that a Service would use."""
    return [fetch(pod.address, 8080) for pod in kubelet.running("prod") if pod.is_ready]


def under_traffic(action: Callable[[], object], ready_min: int) -> None:
    with ThreadPoolExecutor() as executor:
        result = executor.submit(action)
        while not result.done():
            got = responses()
            check(all(got) and len(got) >= ready_min, f"the ready pods responded with {got}")
            pause(0.1)
        result.result()


def wait_until_serving(value: str) -> None:
    wait_for_value("the pods", responses, [value] * 3)
    script = "raftkv app status shop/prod --json | jq -e '.Counts.Healthy == 3'"
    wait_for("three healthy instances", lambda: shell(script), every_s=0.5, ignore=Failure)


def test_chart_installs_a_secured_cluster() -> None:
    shell(INSTALL)
    os.environ.update(RAFTKV_ADDR="https://raftkv-clients.raftkv.svc:8500", RAFTKV_CA="ca.pem",
                      RAFTKV_TOKEN_FILE="admin.token")
    wait_for("the token", lambda: shell("raftkv acl token list"), every_s=0.5, ignore=Failure)
    shell("raftkv kv put marker unmistakable")
    shell("grep -r unmistakable volumes", status=1)
    error = shell("env -u RAFTKV_TOKEN_FILE raftkv kv get marker", status=1)
    check("denied" in error, error)


def test_deployment_logs_in_and_serves() -> None:
    shell(LOGIN + DEPLOY)
    wait_until_serving("10")


def test_good_change_fails_no_request() -> None:
    under_traffic(lambda: shell(GOOD_CHANGE), ready_min=2)
    wait_until_serving("20")


def test_bad_change_reaches_one_pod() -> None:
    under_traffic(lambda: shell(BAD_CHANGE, status=3), ready_min=2)
    wait_until_serving("20")
    same(sum("starting with many" in log.read_text() for log in Path().glob("pod-shop-*.log")), 1)


def test_new_pods_get_the_stable_version_and_old_ones_deregister() -> None:
    script = "kubectl -n prod rollout restart deployment shop; kubectl -n prod rollout status deployment shop"
    under_traffic(lambda: shell(script), ready_min=2)
    wait_for_value("the old pods to stop", lambda: len(kubelet.running("prod")), 3)
    wait_until_serving("20")
    same(shell("raftkv app status shop/prod --json | jq '.Instances | length'"), "3\n")


def test_upgrade_replaces_the_members_but_refuses_to_resize() -> None:
    error = shell(UPGRADE + "--set members=1", status=1)
    check("members must stay 3" in error, error)
    before = kubelet.running("raftkv")
    under_traffic(lambda: shell(UPGRADE + "--set settings.busy-poll=off --wait"), ready_min=3)
    check(not any(pod.is_alive() for pod in before), "a member was not replaced")
    wait_until_serving("20")


def test_pods_stay_ready_without_the_cluster() -> None:
    shell("kubectl -n raftkv scale statefulset raftkv --replicas 0")
    wait_for_value("the members to stop", lambda: kubelet.running("raftkv"), [])
    under_traffic(lambda: pause(16), ready_min=3)  # longer than the TTL and the probes' thresholds
    shell("kubectl -n raftkv scale statefulset raftkv --replicas 3")
    wait_until_serving("20")


def test_member_with_a_lost_volume_is_replaced() -> None:
    shell("kubectl -n raftkv rollout status statefulset raftkv")
    shell("kubectl -n raftkv scale statefulset raftkv --replicas 2")
    wait_for_value("the member to stop", lambda: len(kubelet.running("raftkv")), 2)
    shutil.rmtree("volumes/raftkv-2")
    shell("kubectl -n raftkv scale statefulset raftkv --replicas 3")
    wait_for("the replacement", lambda: shell(f"{REPLACE} 2>&1"), every_s=1, ignore=Failure)
    wait_for_value("ready members", lambda: sum(pod.is_ready for pod in kubelet.running("raftkv")), 3)


def test_other_sizes_and_the_plain_manifests_are_accepted() -> None:
    shell("kubectl -n prod apply -f deploy/kubernetes.yaml --dry-run=server --warnings-as-errors")
    for members in (1, 5):
        shell(f"helm install size{members} deploy/helm -n raftkv --set members={members},insecure=true "
              "--wait")
        wait_for_value("ready members", lambda: sum(pod.is_ready for pod in kubelet.pods[-members:]), members)


enter("helm", "kubectl", "kube-apiserver", "kube-controller-manager", "etcd", "bwrap", "pgrep")
bundle_client("images/raftkv/raftkv")
shutil.copy(BUILD / "raftkvd", "images/raftkv")
Path("images/shop/raftkv").mkdir(parents=True)
shutil.copy(SOURCE / "tests/containers/shop.py", "images/shop/shop")
shutil.copytree(SOURCE / "deploy", "deploy")
Path("shop.yaml").write_text(DEPLOYMENT)
threading.excepthook = abort
try:
    control_plane.start()
    kubelet = Kubelet()
    kubelet.start()
    run_cases(cases_in(globals()))
finally:
    save_logs()
