"""Updates of the chart stop no second member. The controllers are real; the test sets pod readiness."""
import json
import shutil
from pathlib import Path
from typing import Any

import control_plane
from control_plane import request
from harness.cases import Failure, cases_in, check, run_cases, same
from harness.waiting import wait_for, wait_for_value
from sandbox import SOURCE, enter, run

CHART = SOURCE / "deploy/helm"
CHANGE = "--set=settings.log-level=debug"
POLICY = "--set=admissionPolicy=true"
OWNER = "--kube-as-user=owner"  # has permissions only in the namespace


def kubectl(command: str, status: int = 0) -> str:
    return run("kubectl", *command.split(), status=status)


class Release:
    def __init__(self, name: str, *flags: str, members: int = 3, chart: Path = CHART) -> None:
        self.name, self.members = name, members
        run("helm", "install", name, chart, f"--set=members={members},insecure=true", *flags)
        wait_for_value("the pods", lambda: len(self.pods()), members)
        self.seen = self.pods()
        for number in range(members):
            self.set_ready(number, True)

    def pods(self) -> dict[int, str]:
        items = request(f"namespaces/default/pods?labelSelector=app={self.name}")["items"]
        return {int(item["metadata"]["name"][-1]): item["metadata"]["uid"] for item in items}

    def set_ready(self, number: int, is_ready: bool) -> None:
        status = {"phase": "Running", "conditions": [{"type": "Ready", "status": str(is_ready)}]}
        request(f"namespaces/default/pods/{self.name}-{number}/status", "PATCH", {"status": status})

    def upgrade(self, *flags: str, status: int = 0) -> str:
        return run("helm", "upgrade", self.name, CHART, "--reuse-values", *flags, status=status)

    def replaced(self) -> list[int]:
        return [number for number, uid in self.pods().items() if uid != self.seen[number]]

    def expect_replacements(self, *numbers: int) -> None:
        """Exactly these pods are replaced, each after the one before it has become ready."""
        for number in numbers:
            wait_for_value("the replaced pods", self.replaced, [number], 30)
            self.seen[number] = self.pods()[number]
            self.set_ready(number, True)

    def expect_protected(self, number: int) -> None:
        """Also waits until the API server has loaded the policy and the pods' status."""
        command = f"delete pod {self.name}-{number} --dry-run=server"
        error = wait_for("the policy", lambda: kubectl(command, status=1), every_s=0.3, ignore=Failure)
        check("is not ready" in error, error)

    def expect_update_waits_at(self, number: int) -> None:
        def was_denied() -> bool:
            events: Any = request(f"namespaces/default/events?fieldSelector=involvedObject.name={self.name}")
            return any(f"deleting {self.name}-{number} could" in item["message"] for item in events["items"])
        wait_for("the controller's attempt", was_denied, every_s=0.3)
        same((self.replaced(), len(self.pods())), ([], self.members), "replaced and existing pods")


def test_upgrade_is_refused_if_it_would_stop_a_second_member() -> None:
    release = Release("refused", OWNER, members=5)
    for down in 0, 3:
        release.set_ready(down, False)
        error = release.upgrade(OWNER, CHANGE, status=1)
        check(f"refused-{down} is not ready" in error, error)
        release.set_ready(down, True)
    same(release.replaced(), [])
    release.upgrade(OWNER, CHANGE)
    release.expect_replacements(4, 3, 2, 1, 0)


def test_second_upgrade_is_refused_while_the_first_replaces_a_lower_pod() -> None:
    release = Release("twice", OWNER)
    release.upgrade(OWNER, CHANGE)
    release.expect_replacements(2)
    wait_for_value("the replaced pods", release.replaced, [1], 30)
    error = release.upgrade(OWNER, "--set=settings.log-level=warn", status=1)
    check("twice-1 is not ready" in error, error)
    release.expect_replacements(1, 0)


def test_upgrade_repairs_the_highest_pod_or_a_cluster_without_quorum() -> None:
    release = Release("highest", POLICY)
    release.set_ready(2, False)
    release.upgrade(CHANGE)
    release.expect_replacements(2, 1, 0)
    for number in range(3):
        release.set_ready(number, False)
    release.upgrade("--set=settings.log-level=warn")
    wait_for_value("the replaced pods", release.replaced, [2], 30)


def test_lower_pod_is_repaired_as_the_guide_says() -> None:
    release = Release("lower", POLICY)
    release.set_ready(0, False)
    kubectl('patch statefulset lower -p {"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}')
    release.upgrade(CHANGE)
    kubectl("delete pod lower-0")
    release.expect_replacements(0)
    check("log-level=debug" in kubectl("get pod lower-0 -o json"), "the pod has the old settings")
    kubectl('patch statefulset lower -p {"spec":{"updateStrategy":null}}')
    release.expect_replacements(2, 1)


def test_restart_waits_for_a_member_that_is_or_goes_down() -> None:
    release = Release("restart", POLICY)
    release.set_ready(0, False)
    release.expect_protected(2)
    kubectl("rollout restart statefulset restart")
    release.expect_update_waits_at(2)
    release.set_ready(0, True)
    wait_for_value("the replaced pods", release.replaced, [2], 30)
    release.set_ready(0, False)
    release.expect_replacements(2)
    release.expect_update_waits_at(1)
    release.set_ready(0, True)
    release.expect_replacements(1, 0)


def test_policy_allows_deliberate_and_unrelated_deletions() -> None:
    release, neighbor = Release("labeled", POLICY), Release("neighbor", members=1)
    release.set_ready(0, False)
    release.expect_protected(1)
    kubectl("delete pod neighbor-0")
    neighbor.expect_replacements(0)
    kubectl("label pod labeled-1 raftkv/allow-deletion=true")
    kubectl("delete pod labeled-1")
    release.expect_replacements(1)
    release.expect_protected(1)


def test_terminating_member_counts_as_down_and_can_be_removed() -> None:
    release = Release("leaving", POLICY)
    # Only a pod on a node has a grace period.
    request("namespaces/default/pods/leaving-0/binding", "POST",
            {"metadata": {"name": "leaving-0"}, "target": {"name": "node"}})
    kubectl("delete pod leaving-0 --wait=false")
    release.expect_protected(2)
    check("leaving-0 is not ready" in release.upgrade(CHANGE, status=1), "the wrong reason")
    release.set_ready(1, False)
    kubectl("delete pod leaving-0 --force")
    release.expect_replacements(0)


def test_members_start_only_after_the_restore_has_succeeded() -> None:
    run("helm", "install", "rebuilt", CHART, "--set=insecure=true,backup.claim=backups,restore=last.rkb")
    clear = "helm", "upgrade", "rebuilt", CHART, "--reuse-values", "--set=restore="
    error = run(*clear, status=1)
    check("has not succeeded" in error, error)
    kubectl("""patch job rebuilt-restore --subresource=status -p {"status":{"succeeded":1}}""")
    run(*clear)
    kubectl("get statefulset/rebuilt pvc/data-rebuilt-0")


def test_older_release_is_upgraded_without_cluster_wide_permissions() -> None:
    old = Path(shutil.copytree(CHART, "old"))
    for name in "admission.yaml", "backup.yaml":
        (old / "templates" / name).unlink()
    (old / "values.yaml").write_text((old / "values.yaml").read_text().partition("# Spreading")[0])
    release = Release("older", OWNER, chart=old)
    notes = release.upgrade(OWNER, CHANGE, "--set=backup.claim=backups")
    check("no admission policy" in notes, notes)
    release.expect_replacements(2, 1, 0)
    same(json.loads(kubectl("get cronjob older-backup -o json"))["spec"]["schedule"], "17 3 * * *")
    run("helm", "upgrade", "older", CHART, OWNER, CHANGE, "--set=insecure=true")

    release.upgrade(POLICY)
    release.set_ready(0, False)
    release.expect_protected(1)


enter("helm", "kubectl", "kube-apiserver", "kube-controller-manager", "etcd")
control_plane.start()
kubectl("label namespace default pod-security.kubernetes.io/enforce=restricted")
kubectl("create rolebinding owner --clusterrole=cluster-admin --user=owner")
run_cases(cases_in(globals()))
