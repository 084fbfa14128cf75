"""deploy_tls.py SOURCE -- tests the TLS examples in deploy/. Run by check-deploy from the build directory.

Runs the `raftkv tls` commands in each file's header, then has raftkvd validate each node's settings with the
generated files. A reader yields each node's variables and {path seen by the node: generated file}."""
import os
import pathlib
import re
import subprocess
import sys
import tempfile

import yaml


def systemd_nodes(text):
    installed = {path: made for made, path in re.findall(r"install .* (\S+\.pem) (\S+)", text)}
    credentials = re.findall(r"^LoadCredential=(.*):(.*)", text, re.M)
    yield (dict(re.findall(r"^Environment=(\w+)=(.*)", text, re.M)),
           {"%d/" + name: installed[path] for name, path in credentials})


def compose_nodes(text):
    compose = yaml.safe_load(text)
    for name in yaml.safe_load(read("compose.yaml"))["services"]:
        service = compose["services"][name]
        yield service["environment"], {
            "/run/secrets/" + secret["target"]: compose["secrets"][secret["source"]]["file"]
            for secret in service["secrets"]}


def kubernetes_nodes(text):
    overlay = yaml.safe_load(text)
    pod = yaml.safe_load(overlay["patches"][0]["patch"])["spec"]["template"]["spec"]
    secrets = {secret["name"]: secret["files"] for secret in overlay["secretGenerator"]}
    volumes = {volume["name"]: secrets[volume["secret"]["secretName"]] for volume in pod["volumes"]}
    container = pod["containers"][0]
    yield ({variable["name"]: variable["value"] for variable in container["env"]},
           {f"{mount['mountPath']}/{os.path.basename(made)}": made
            for mount in container["volumeMounts"] for made in volumes[mount["name"]]})


def read(name):
    return pathlib.Path(sys.argv[1], "deploy", name).read_text(encoding="utf-8")


def complaints(command, work, variables=None):
    program, *arguments = command.split()
    ran = subprocess.run([os.path.abspath(program), *arguments], cwd=work, env=variables,
                         capture_output=True, text=True, check=False)
    if ran.returncode != 0 or "level=warn" in ran.stderr:
        yield f"{command}: {ran.stderr.strip()}"


def node_faults(variables, files, work):
    for name in ("RAFTKV_CLIENT_TLS", "RAFTKV_PEER_TLS"):
        if variables.get(name) != "require":
            yield f"{name} is to be require"
    if any(made.endswith("ca-key.pem") for made in files.values()):
        yield "a node gets the CA's key"
    for name, path in variables.items():
        if path.endswith(".pem") and not pathlib.Path(work, files.get(path, "")).is_file():
            yield f"{name}: nothing is at {path}"
    yield from complaints("raftkvd --check-config --node-id n1", work,
                          {name: files.get(value, value) for name, value in variables.items()})


def faults(text, nodes):
    with tempfile.TemporaryDirectory() as work:
        for command in re.findall(r"^# +(raftkv tls .*)", text, re.M):
            yield from complaints(command, work)
        for variables, files in nodes(text):
            yield from node_faults(variables, files, work)


READERS = {"raftkvd-tls.conf": systemd_nodes, "compose-tls.yaml": compose_nodes,
           "kustomization.yaml": kubernetes_nodes}
sys.exit("\n".join(f"check-deploy: {name}: {fault}" for name, nodes in READERS.items()
                   for fault in faults(read(name), nodes)) or 0)
