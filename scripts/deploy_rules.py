"""deploy_rules.py SOURCE VERSION -- checks the files in deploy/ against each other and the program.

Run by check-deploy. Each rule is a function that yields its violations."""
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator

import yaml

STOP_SECONDS = 5  # a node takes at most so long to end
CHECK_SECONDS = 2  # and `raftkv status --check`, to say something


def read(name):
    with open(os.path.join(sys.argv[1], name), encoding="utf-8") as file:
        return file.read()


def seconds(text):
    number, unit = re.fullmatch(r"([0-9.]+)(ms|s|m)", text).groups()
    return float(number) * {"ms": 0.001, "s": 1, "m": 60}[unit]


# -- the build's context --


def pattern(line):
    """Compiles a .dockerignore line. As in Docker, it matches a path or any of its parent directories."""
    parts = {"**/": "(?:.*/)?", "**": ".*", "*": "[^/]*", "?": "[^/]"}
    found = re.findall(r"\*\*/|\*\*|\*|\?|[^*?]+", line)
    return re.compile("".join(parts.get(part, re.escape(part)) for part in found) + "(?:/.*)?")


def ignored():
    lines = [line.strip() for line in read(".dockerignore").splitlines()]
    rules = [pattern(line) for line in lines if line and not line.startswith("#")]
    return lambda path: any(rule.fullmatch(path) for rule in rules)


def files(top):
    for where, _, names in os.walk(top):
        for name in names:
            yield os.path.relpath(os.path.join(where, name), top)


def built():
    """Returns the files that an in-tree build would create, judging by this out-of-tree build."""
    if os.path.exists("configure.ac"):
        return []
    made = ["config.h", "config.log", "config.status", "stamp-h1", "Makefile", "raftkv", "raftkvd"]
    return made + ["src/" + path for path in files("src")]


def context_has_sources_only():
    is_ignored = ignored()
    if not is_ignored("deploy/tls/ca-key.pem"):
        yield ".dockerignore lets the keys in deploy/tls in"
    for path in built():
        if not is_ignored(path):
            yield f".dockerignore lets {path} in, which a build makes"
            break
    for path in files(os.path.join(sys.argv[1], "src")):
        if path.endswith((".c", ".h", ".am")) and is_ignored("src/" + path):
            yield f".dockerignore keeps src/{path} out"
    if "\n!" in read(".dockerignore"):
        yield ".dockerignore has an exception, which buildah may not apply"
    lists = ["tests/" + path for path in files(os.path.join(sys.argv[1], "tests")) if path.endswith(".am")]
    for path in ("configure.ac", "Makefile.am", "etc/raftkv.conf", *lists):
        if is_ignored(path):
            yield f".dockerignore keeps {path} out"


# -- containers --


def images_are_of_this_version():
    for name in ("Dockerfile", "compose.yaml", "kubernetes.yaml", "helm/values.yaml"):
        tags = re.findall(r"(?:image: |-t )raftkv(\S*)", read("deploy/" + name))
        if not tags or set(tags) != {":" + sys.argv[2]}:
            yield f"{name}: the image is to be raftkv:{sys.argv[2]}, not {tags}"
    chart = yaml.safe_load(read("deploy/helm/Chart.yaml"))
    if {chart["version"], chart["appVersion"]} != {sys.argv[2]}:
        yield f"helm/Chart.yaml: both versions must be {sys.argv[2]}"


def health_check_has_time():
    check = re.search(r"HEALTHCHECK (.*) CMD (.*)", read("deploy/Dockerfile"))
    if "raftkv status --check" not in check[2]:
        yield "Dockerfile: the health check does not ask for a quorum"
    if seconds(re.search(r"--timeout=(\S+)", check[1])[1]) <= CHECK_SECONDS:
        yield "Dockerfile: the health check is cut off before it can say why"


def health_check_finds_the_node() -> Iterator[str]:
    command = read("deploy/Dockerfile").split("\nHEALTHCHECK ")[1].split(" CMD ")[1].splitlines()[0]
    with tempfile.TemporaryDirectory() as folder:
        for name, text in ("raftkv", '#!/bin/sh\nprintf %s "$RAFTKV_ADDR"'), ("set.env", "RAFTKV_ADDR=n1"):
            with open(os.path.join(folder, name), "w", encoding="utf-8") as file:
                file.write(text)
        os.chmod(os.path.join(folder, "raftkv"), 0o755)
        for listen, others, expected in (
                ("0.0.0.0:8501", {}, "127.0.0.1:8501"), ("[::]:8501", {}, "127.0.0.1:8501"),
                (":8501", {}, "127.0.0.1:8501"), ("", {}, "127.0.0.1:8500"),
                ("10.0.0.1:8501", {}, "10.0.0.1:8501"), ("[fd00::1]:8501", {}, "[fd00::1]:8501"),
                (":8501", {"RAFTKV_ADDR": "https://n1"}, "https://n1"),
                (":8501", {"RAFTKV_CLIENT_ENV": folder + "/set.env"}, "")):
            variables = {"PATH": f"{folder}:{os.environ['PATH']}", "RAFTKV_CLIENT_LISTEN": listen,
                         "RAFTKV_CLIENT_ENV": os.devnull, **others}
            used = subprocess.run(["sh", "-c", command], env=variables, capture_output=True, text=True).stdout
            if used != expected:
                yield f"Dockerfile: with {listen} and {others}, the health check connects to {used!r}"


def compose_comes_back():
    for name, service in yaml.safe_load(read("deploy/compose.yaml"))["services"].items():
        if service["restart"] not in ("always", "unless-stopped"):
            yield f"compose.yaml: {name} stays down after a reboot"
        if service["pull_policy"] != ("build" if "build" in service else "never"):
            yield f"compose.yaml: {name} may run somebody else's image"
        if seconds(service["stop_grace_period"]) <= STOP_SECONDS:
            yield f"compose.yaml: {name} is killed before it has answered"


def compose_publishes_only_on_loopback() -> Iterator[str]:
    for name, service in yaml.safe_load(read("deploy/compose.yaml"))["services"].items():
        if service["environment"].get("RAFTKV_INSECURE") != "yes":
            yield f"compose.yaml: {name} does not start without RAFTKV_INSECURE"
        if not all(port.startswith("127.0.0.1:") for port in service["ports"]):
            yield f"compose.yaml: {name} publishes an unprotected port to other machines"


def compose_builds_image_once() -> Iterator[str]:
    services = yaml.safe_load(read("deploy/compose.yaml"))["services"].values()
    for image in {service["image"] for service in services}:
        count = sum("build" in service for service in services if service["image"] == image)
        if count != 1:
            yield f"compose.yaml: {count} services build {image}; exactly one must"


def image_has_ca_certificates() -> Iterator[str]:
    last_stage = read("deploy/Dockerfile").split("\nFROM ")[-1]
    if not re.search(r"apt-get install[^&#]* ca-certificates\s", last_stage):
        yield "Dockerfile: HTTPS health checks need ca-certificates in the final image"


# -- Kubernetes --


def stateful_set():
    documents = yaml.safe_load_all(read("deploy/kubernetes.yaml"))
    return next(document["spec"] for document in documents if document["kind"] == "StatefulSet")


def pod_ends_in_time():
    pod = stateful_set()["template"]["spec"]
    pause = int(pod["containers"][0]["lifecycle"]["preStop"]["exec"]["command"][1])
    if pause < 3:
        yield "kubernetes.yaml: a pod ends before its address is taken out of the service"
    if pod["terminationGracePeriodSeconds"] <= pause + STOP_SECONDS:
        yield "kubernetes.yaml: a pod is killed before it has answered"


def probes_fit():
    container = stateful_set()["template"]["spec"]["containers"][0]
    for probe, path in (("startup", "/healthz"), ("liveness", "/healthz"), ("readiness", "/readyz")):
        rule = container[probe + "Probe"]
        if rule["httpGet"]["path"] != path:
            yield f"kubernetes.yaml: the {probe} probe is to ask {path}"
        if rule["timeoutSeconds"] > rule["periodSeconds"]:
            yield f"kubernetes.yaml: the {probe} probe takes longer than its period"
    if container["startupProbe"]["failureThreshold"] * container["startupProbe"]["periodSeconds"] < 600:
        yield "kubernetes.yaml: a node that reads a large state is restarted before it has"


def names_are_those_of_the_pods():
    spec = stateful_set()
    flags = spec["template"]["spec"]["containers"][0]["args"]
    members = next(flag for flag in flags if flag.startswith("--initial-cluster="))
    expected = ",".join(f"raftkv-{i}=raftkv-{i}.{spec['serviceName']}:8300" for i in range(spec["replicas"]))
    if members != "--initial-cluster=" + expected:
        yield f"kubernetes.yaml: the members are to be {expected}"


def units_wait_for_the_network():
    """DHCP may set the host name, and a unit with ProtectHostname keeps the one with which it started."""
    for name in "raftkvd.service", "raftkv-proxy.service":
        for key in "Wants", "After":
            if not re.search(rf"^{key}=.*\bnetwork-online\.target", read("deploy/" + name), re.M):
                yield f"{name} lacks {key}=network-online.target"


RULES = (context_has_sources_only, images_are_of_this_version, health_check_has_time, compose_comes_back,
         compose_publishes_only_on_loopback,
         compose_builds_image_once, image_has_ca_certificates, health_check_finds_the_node,
         pod_ends_in_time, probes_fit, names_are_those_of_the_pods, units_wait_for_the_network)


def main():
    wrong = [text for rule in RULES for text in rule()]
    for text in wrong[:20]:
        print("check-deploy: " + text, file=sys.stderr)
    sys.exit(bool(wrong))


main()
