#!/usr/bin/env python3
"""OpenTofu keeps its state in RaftKV, and manages RaftKV with terraform-provider-consul. Needs root."""
import os
import re
import shutil
from pathlib import Path

from harness.waiting import wait_for
from programs import kill, program
from scenario import ScenarioCluster, expect, launch, main, run

HERE = Path(__file__).resolve().parent


class Tofu:
    def __init__(self, module, variables):
        shutil.copyfile(HERE / module, "main.tf")
        self.variables = variables | {"TF_INPUT": "0", "TF_CLI_ARGS": "-no-color"}

    def run(self, line):
        return run(program("tofu"), *line.split(), **self.variables)

    def expect(self, what, line, status=0):
        result = self.run(line)
        expect(what, result.returncode, status, note=result.stderr or result.stdout[-600:])

    def output(self, name):
        return self.run(f"output -raw {name}").stdout


def backend():
    cluster = ScenarioCluster(True)
    cluster.make_leader(3)
    rules = 'key_prefix "tofu/" { policy = "write" }\nsession_prefix "" { policy = "write" }'
    tofu = Tofu("opentofu-backend.tf", cluster.client_variables(cluster.token("tofu", rules)))
    content, blocked, applying = Path("content"), Path("blocked"), Path("applying")

    def start_blocked_apply(text):
        content.write_text(text)
        blocked.touch()
        applying.unlink(missing_ok=True)
        process = launch("apply", [program("tofu"), "apply", "-auto-approve"], variables=tofu.variables)
        wait_for("the apply to start", applying.exists, 90)
        return process

    def is_locked():
        return "Error acquiring the state lock" in tofu.run("plan").stderr

    tofu.expect("init", "init")
    process = start_blocked_apply("first")
    expect("a second run is locked out", is_locked)
    cluster.kill_leader(3)
    cluster.wait_until_ready()
    expect("the lock survives a failover", "Session" in cluster.get("kv/tofu/state/.lock")[0] and is_locked())
    blocked.unlink()
    expect("the apply stores the state", [process.wait(90), tofu.output("content")], [0, "first"])
    expect("the lock is removed", cluster.get("kv/tofu/?keys"), ["tofu/state"])

    kill(start_blocked_apply("second"))
    blocked.unlink()
    tofu.expect("the lock of a killed run expires", "apply -auto-approve -lock-timeout=120s")

    tofu.expect("a workspace is created", "workspace new large")
    for kilobytes in 700, 3000:
        content.write_text(os.urandom(kilobytes * 500).hex())
        tofu.expect(f"a state of {kilobytes} kB is stored in chunks", "apply -auto-approve")
        expect("the chunks are read back", tofu.output("content") == content.read_text())
    tofu.run("workspace select default")
    expect("the other workspace is unchanged", tofu.output("content"), "second")


def provider_directory():
    """conda-forge installs the provider under plugins/ instead of bin/."""
    prefix = Path(program("tofu")).parents[1]
    for path in prefix.glob("plugins/**/terraform-provider-consul*"):
        os.environ.setdefault("TERRAFORM_PROVIDER_CONSUL", str(path))
    return Path(program("terraform-provider-consul")).parent


def provider():
    Path(".tofurc").write_text(
        f'provider_installation {{\ndev_overrides {{ "hashicorp/consul" = "{provider_directory()}" }}\n}}\n')
    cluster = ScenarioCluster(True)
    cluster.raftkv("acl", "readable-secrets", "on")
    tofu = Tofu("opentofu-provider.tf", cluster.client_variables(cluster.admin))
    paths = ["kv/motd?raw", "kv/shop/revision?raw", "acl/policies", "acl/roles", "acl/tokens",
             "acl/auth-methods", "catalog/nodes", "catalog/services", "query"]

    def expect_stored(revisions):
        stored = {path: re.findall(r"revision-\d", str(cluster.get(path))) for path in paths}
        expect("the cluster matches the configuration", stored, dict.fromkeys(paths, revisions))

    for revision in "revision-1", "revision-2":
        tofu.variables["TF_VAR_revision"] = revision
        tofu.expect(f"apply {revision}", "apply -auto-approve")
        expect_stored([revision])
        expect("a data source reads the service", tofu.output("tag"), revision)
        tofu.expect("the next plan is empty", "plan -detailed-exitcode")
    token = cluster.api("GET", "acl/token/self", token=tofu.output("secret"))[1]
    expect("the secret that was read back works", token["Description"], "revision-2")

    tofu.run("state rm consul_acl_policy.shop")
    tofu.expect("import", f"import consul_acl_policy.shop {cluster.get('acl/policy/name/shop')['ID']}")
    tofu.expect("the plan after the import is empty", "plan -detailed-exitcode")

    cluster.put("kv/shop/revision", "edited")
    cluster.put("catalog/deregister", {"Node": "db1"})
    cluster.api("DELETE", f"query/{cluster.get('query')[0]['ID']}")
    tofu.expect("drift is detected", "plan -detailed-exitcode", status=2)
    tofu.expect("drift is repaired", "apply -auto-approve")
    expect_stored(["revision-2"])
    tofu.expect("destroy", "destroy -auto-approve")
    expect_stored([])


if __name__ == "__main__":
    main({"backend": backend, "provider": provider})
