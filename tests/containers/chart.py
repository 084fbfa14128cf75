"""The Helm chart agrees with the plain manifests, and gives raftkvd valid settings."""
import itertools
import os
import re
import shutil
import tempfile
import uuid
from pathlib import Path
from typing import Any

import yaml
from harness.cases import Failure, cases_in, check, run_cases, same
from harness.cluster import Cluster, Node
from harness.waiting import wait_for
from sandbox import BUILD, SOURCE, run, skip_without

DEPLOY = SOURCE / "deploy"


def render(name: str = "raftkv", status: int = 0, **values: object) -> str:
    text = yaml.dump({"insecure": True} | values)
    return run("helm", "template", name, DEPLOY / "helm", "-f", "-", text=text, status=status)


def stateful_set(text: str) -> Any:
    return next(item["spec"] for item in yaml.safe_load_all(text) if item["kind"] == "StatefulSet")


def test_plain_manifests_are_up_to_date() -> None:
    check(run(SOURCE / "scripts/render-manifests") == (DEPLOY / "kubernetes.yaml").read_text(),
          "deploy/kubernetes.yaml differs from the chart: run `make update-manifests`")


def test_patches_give_the_same_pods_as_the_chart() -> None:
    patches = {"tls": yaml.safe_load((DEPLOY / "kustomization.yaml").read_text())["patches"][0]["patch"],
               "encryption": (DEPLOY / "kubernetes-encryption.yaml").read_text()}
    for feature, text in patches.items():
        patch = stateful_set(text)["template"]["spec"]
        pod = stateful_set((DEPLOY / "kubernetes.yaml").read_text())["template"]["spec"]
        pod["volumes"] = patch["volumes"]
        for field in ("env", "volumeMounts"):
            pod["containers"][0][field] += patch["containers"][0][field]
        values: dict[str, Any] = {f"{feature}Secret": f"raftkv-{feature}"}
        same(stateful_set(render(**values))["template"]["spec"], pod, feature)


def test_dependency_selects_only_its_own_pods() -> None:
    shutil.copytree(DEPLOY / "helm", "shop/charts/raftkv")
    Path("shop/Chart.yaml").write_text("apiVersion: v2\nname: shop\nversion: 1.0.0\n")
    for label, expected in ("", "shop-raftkv"), ("shop", "shop"):
        text = run("helm", "template", "shop", "shop", "--set=raftkv.admissionPolicy=true",
                   f"--set=raftkv.appLabel={label},raftkv.insecure=true")
        same(set(re.findall(r'app: "(.*)"', text)), {expected})


def test_user_is_chosen_or_assigned() -> None:
    for flag, expected in [("--set=userId=null", "8500"), ("--set=userId=1000650000", "1000650000"),
                           ("--set=userId=assigned", ""), ("--api-versions=security.openshift.io/v1", "")]:
        text = run("helm", "template", "kv", DEPLOY / "helm", "--set=backup.claim=backups,insecure=true",
                   flag)
        same(re.findall(r"(?:runAsUser|runAsGroup|fsGroup): (.*)", text), expected.split() * 6, flag)


def test_last_member_accepts_its_settings() -> None:
    for command in ("tls init", "tls cert node", "encryption init encryption.keys"):
        run(BUILD / "raftkv", *command.split())
    Path("admin.token").write_text(str(uuid.uuid4()))
    name = "n" * 52
    for members, secret in itertools.product((1, 3, 5), ("", "keys")):
        spec = stateful_set(render(name, members=members, tlsSecret=secret, aclSecret=secret,
                                   encryptionSecret=secret, insecure=not secret,
                                   settings={"max-state-size": 200000000}))
        container = spec["template"]["spec"]["containers"][0]
        flags = [flag.replace("$(POD_NAME)", f"{name}-{members - 1}").replace("/var/lib/raftkv/", "")
                 for flag in container["args"]]
        same((spec["replicas"], "".join(flags).count(",") + 1), (members, members))
        variables = [f"{item['name']}={os.path.basename(item['value'])}" for item in container["env"][1:]]
        run("env", "-i", *variables, BUILD / "raftkvd", "--check-config", *flags)


def test_pods_find_each_other_before_the_founding() -> None:
    """No pod is ready before the founding, so neither their start nor their names may depend on readiness."""
    text = render()
    spec = stateful_set(text)
    same(spec["podManagementPolicy"], "Parallel")
    [peers] = [item["spec"] for item in yaml.safe_load_all(text)
               if item["metadata"]["name"] == spec["serviceName"]]
    same((peers["clusterIP"], peers["publishNotReadyAddresses"]), ("None", True))


def test_placement_and_storage_reach_the_pods() -> None:
    placement: dict[str, Any] = {"nodeSelector": {"disk": "ssd"}, "tolerations": [{"key": "a"}, {"key": "b"}],
                                 "imagePullSecrets": [{"name": "pull"}]}
    spec = stateful_set(render(storageClass="fast", storageSize="1Ti", **placement))
    same({field: spec["template"]["spec"][field] for field in placement}, placement)
    claim = spec["volumeClaimTemplates"][0]["spec"]
    same((claim["storageClassName"], claim["resources"]["requests"]["storage"]), ("fast", "1Ti"))


def test_members_spread_over_zones() -> None:
    for choice, expected in ((None, ["ScheduleAnyway"]), ("required", ["DoNotSchedule"]), ("none", [])):
        pod = stateful_set(render(zoneSpread=choice))["template"]
        rules = pod["spec"].get("topologySpreadConstraints", [])
        same([rule["whenUnsatisfiable"] for rule in rules], expected, str(choice))
        for rule in rules:
            same(rule["labelSelector"]["matchLabels"], pod["metadata"]["labels"])


def test_cluster_wide_objects_are_rendered_only_on_request() -> None:
    """Argo CD tells `helm template` which APIs the cluster has."""
    def kinds(*flags: str) -> set[str]:
        text = run("helm", "template", "raftkv", DEPLOY / "helm", "--set=insecure=true", *flags,
                   "--api-versions=admissionregistration.k8s.io/v1/ValidatingAdmissionPolicy")
        return {item["kind"] for item in yaml.safe_load_all(text)}
    namespaced = {"NetworkPolicy", "PodDisruptionBudget", "Service", "StatefulSet"}
    same(kinds(), namespaced)
    same(kinds("--set=admissionPolicy=true") - namespaced,
         {"ValidatingAdmissionPolicy", "ValidatingAdmissionPolicyBinding"})


def cron_job(name: str = "raftkv", **values: Any) -> Any:
    return next(item for item in yaml.safe_load_all(render(name, **values)) if item["kind"] == "CronJob")


def test_backup_job_is_optional_and_no_member() -> None:
    check("CronJob" not in render(), "a CronJob without a claim")
    job = cron_job("n" * 52, backup={"claim": "backups"})
    check(len(job["metadata"]["name"]) <= 52, "Kubernetes rejects the name of the CronJob")
    check("app" not in job["spec"]["jobTemplate"]["spec"]["template"]["metadata"]["labels"],
          "the Services would select the backup pod")
    # A null removes the default, as --reuse-values does for a release of an older chart.
    same(cron_job("n" * 52, backup={"claim": "backups", "schedule": None, "keep": None}), job)


def test_backup_job_with_a_token_names_a_plain_port() -> None:
    text = render(tlsSecret="tls", aclSecret="acl", settings={"client-tls": "off"}, backup={"claim": "kept"})
    check('"http://raftkv-0.raftkv-nodes:8500,' in text, "with a token, the address would mean HTTPS")


def run_backup_job(node: Node, **values: Any) -> list[Path]:
    """Runs the job's script with only its variables and volumes. The first member is down."""
    pod = cron_job(**values)["spec"]["jobTemplate"]["spec"]["template"]["spec"]
    [container] = pod["containers"]
    root = tempfile.mkdtemp(dir=".")
    secrets = {volume["name"]: volume.get("secret") for volume in pod["volumes"]}
    for mount in container["volumeMounts"]:
        folder = root + mount["mountPath"]
        os.makedirs(folder)
        if secret := secrets[mount["name"]]:
            files = [item["key"] for item in secret.get("items", [])] or os.listdir(secret["secretName"])
            for name in files:
                os.chmod(shutil.copy(Path(secret["secretName"], name), folder), secret["defaultMode"])
        else:
            for day in 1, 2, 3:
                Path(folder, f"raftkv-2020010{day}T000000Z.rkb").touch()
    variables = {item["name"]: root * item["value"].startswith("/") + item["value"]
                 for item in container["env"]}
    for number, address in enumerate((f"{node.host}:1", node.client, node.client)):
        variables["RAFTKV_ADDR"] = variables["RAFTKV_ADDR"].replace(f"raftkv-{number}.raftkv-nodes:8500",
                                                                    address)
    check("raftkv" not in variables["RAFTKV_ADDR"], variables["RAFTKV_ADDR"])
    run("env", "-i", f"PATH={BUILD}:{os.defpath}", *map("=".join, variables.items()),
        DEPLOY / os.path.basename(container["command"][0]))
    return sorted(Path(variables["BACKUP_DIR"]).iterdir())


def test_backup_job_saves_and_rotates() -> None:
    run(BUILD / "raftkv", "tls", "init", "--dir", "tls")
    run(BUILD / "raftkv", "tls", "cert", "--dir", "tls", "node")
    os.mkdir("acl")
    Path("acl/admin.token").write_text(str(uuid.uuid4()))
    os.chmod("acl/admin.token", 0o600)
    secured = ("--tls-ca=tls/ca.pem --tls-cert=tls/node.pem --tls-key=tls/node-key.pem --peer-tls=require "
               "--client-tls=require --acl=on --acl-initial-token-file=acl/admin.token ")
    cases: list[tuple[str, dict[str, Any], dict[str, str]]] = [
        ("", {}, {}),
        ("", {"tlsSecret": "tls", "settings": {"client-tls": "off"}}, {}),
        (secured, {"tlsSecret": "tls", "aclSecret": "acl"}, {}),
        (secured + "--client-certs=require",
         {"tlsSecret": "tls", "aclSecret": "revoked", "settings": {"client-certs": "require"}},
         {"tokenSecret": "acl"})]
    for flags, values, backup in cases:
        with Node(BUILD / "raftkvd", tempfile.mkdtemp(dir="."), flags=flags.split()) as node:
            wait_for("the node", node.is_ready)
            old, new = wait_for("a backup, which needs the initial token", lambda: run_backup_job(
                node, backup={"claim": "backups", "keep": 2, **backup}, **values), 10, 0.5, Failure)
        same(old.name, "raftkv-20200103T000000Z.rkb")
        run(BUILD / "raftkv", "snapshot", "verify", new)


def test_restore_job_prepares_the_first_volume() -> None:
    root = os.path.abspath(tempfile.mkdtemp(dir="."))
    os.makedirs(f"{root}/var/lib/raftkv-backups")
    os.makedirs(f"{root}/etc/raftkv/encryption")
    keys = f"{root}/etc/raftkv/encryption/encryption.keys"
    run(BUILD / "raftkv", "encryption", "init", keys)
    flags = [f"--encryption-key-file={keys}"]
    with Cluster(BUILD / "raftkvd", 1, flags) as lost:
        lost.nodes[0].request("PUT", "/v1/kv/kept", "1")
        run(BUILD / "raftkv", "snapshot", "save", f"{root}/var/lib/raftkv-backups/last.rkb",
            "--addr", lost.nodes[0].client)

    values: dict[str, Any] = {"encryptionSecret": "keys", "backup": {"claim": "backups"}}
    objects = {item["kind"]: item for item in yaml.safe_load_all(render(restore="last.rkb", **values))}
    check("StatefulSet" not in objects, "the members start beside the restore")
    members = stateful_set(render(**values))
    claim, [template] = objects["PersistentVolumeClaim"], members["volumeClaimTemplates"]
    same((claim["metadata"]["name"], claim["spec"]), ("data-raftkv-0", template["spec"]))
    notes = claim["metadata"]["annotations"]
    check(notes["helm.sh/resource-policy"] == "keep"
          and "Prune=false" in notes["argocd.argoproj.io/sync-options"], "clearing restore deletes the claim")
    [job] = objects["Job"]["spec"]["template"]["spec"]["containers"]
    [member] = members["template"]["spec"]["containers"]
    for flag in "--data-dir=", "--initial-cluster=":
        same([word for word in job["command"] if word.startswith(flag)],
             [word for word in member["args"] if word.startswith(flag)])

    cluster = Cluster(BUILD / "raftkvd", 3, flags)
    cluster.nodes[0].data_dir = f"{root}/var/lib/raftkv/data"
    line = "\n".join(job["command"][1:]).replace("=/", f"={root}/")
    for number, node in enumerate(cluster.nodes):
        line = line.replace(f"raftkv-{number}.raftkv-nodes:8300", node.peer)
        line = re.sub(f"(?<=[=,])raftkv-{number}", node.name, line)
    run(BUILD / "raftkv", *line.split("\n"))
    with cluster:  # Kubernetes starts all pods at once
        same([node.request("GET", "/v1/kv/kept?raw").body for node in cluster.nodes], [b"1"] * 3)


def test_open_cluster_needs_insecure() -> None:
    tls: dict[str, Any] = {"tlsSecret": "tls"}
    both = tls | {"aclSecret": "acl"}
    values: Any
    for values in ({}, tls, {"restore": "last.rkb", "backup": {"claim": "backups"}},
                   both | {"settings": {"peer-tls": "send"}}, both | {"settings": {"acl": "auto"}},
                   both | {"settings": {"acl-default-policy": "allow"}}):
        error = render(status=1, insecure=None, **values)  # as in a release of an older chart
        check("insecure=true" in error, error)
        render(**values)
    for values in both, tls | {"settings": {"client-certs": "require"}}, tls | {"settings": {"acl": "on"}}:
        check("INSECURE" not in render(insecure=False, **values), f"insecure with {values}")
    run("helm", "template", "raftkv", DEPLOY / "helm", status=1)


def test_bad_values_are_named() -> None:
    cases: dict[str, Any] = {"members": 2, "aclSecret": "acl", "tlsSecrets": "tls", "name": "a.b",
                             "settings": {"busy-poll": False}, "zoneSpread": "yes", "admissionPolicy": "on",
                             "backup": {"keep": 0}, "restore": "last.rkb", "insecure": "no"}
    for field, value in cases.items():
        error = render(status=1, **{field: value})
        check(field in error, error)


skip_without("helm")
with tempfile.TemporaryDirectory() as work:
    os.chdir(work)
    run_cases(cases_in(globals()))
