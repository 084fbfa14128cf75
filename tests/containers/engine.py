"""The manual's Docker commands and compose.yaml, on a real engine in private namespaces.

There is no network, so the Dockerfile's last stage gets the programs that are already built, and a base image
of this machine's files. image.sh tests the first stage."""
import contextlib
import json
import os
import re
import resource
import shutil
from pathlib import Path
from typing import Any, Iterator

from harness.cases import Failure, cases_in, check, run_cases, same
from harness.waiting import wait_for
from sandbox import BUILD, SOURCE, enter, run, spawn

PAGE = (SOURCE / "docs/operations/installing.md").read_text()
IMAGE = re.findall(r"docker build .*-t (\S+)", PAGE)[0]
TEMPORARY, LASTING = (flags.split() for flags in re.findall(r"^    docker run (.*)", PAGE, re.M))
REGISTRATION = json.dumps({"Name": "web", "ID": "web-1", "Address": "web", "Port": 8080, "Check": {
    "HTTP": "http://web:8080/healthz", "Interval": "1s", "DeregisterCriticalServiceAfter": "1m"}})


@contextlib.contextmanager
def engine() -> Iterator[None]:
    work = Path.cwd()
    cgroup = f"raftkv-{work.name}"
    os.environ["DOCKER_HOST"] = f"unix://{work}/docker.sock"
    run("sh", "-ec", """for it in etc opt; do
            mkdir $it $it.work; mount -t overlay -o lowerdir=/$it,upperdir=$it,workdir=$it.work overlay /$it
        done
        mount -t tmpfs tmpfs /run; mount -t sysfs sysfs /sys; mount -t cgroup2 cgroup2 /sys/fs/cgroup
        echo {} >daemon.json""")
    daemon = spawn("dockerd", "tini", "-s", "--", "dockerd", "--config-file=daemon.json", "--dns=127.0.0.1",
                   f"--data-root={work}/docker", "--host", os.environ["DOCKER_HOST"],
                   "--exec-opt=native.cgroupdriver=cgroupfs", f"--cgroup-parent=/{cgroup}")
    try:
        wait_for("the engine", lambda: daemon.poll() or run("docker", "version"), 120, 0.5, Failure)
        check(daemon.poll() is None, Path("dockerd.log").read_text())
        yield
    finally:
        daemon.terminate()
        daemon.wait()
        for folder, _, _ in os.walk(f"/sys/fs/cgroup/{cgroup}", topdown=False):
            os.rmdir(folder)


def image_build() -> None:
    tools = [str(shutil.which(name)) for name in ("sh", "rm", "chmod", "useradd", "curl")]
    programs = [BUILD / "raftkvd", BUILD / "raftkv"]
    run("install", "-Dt", "base/bin", *tools)
    run("install", "-Dst", "context/image/usr/bin", *programs)
    run("cp", "--parents", *set(re.findall(r"(/\S+) \(0x", run("ldd", *tools, *programs))), "base")
    run("sh", "-ec", """cd base; mkdir -p etc var/lib; mkdir -m 1777 tmp; touch etc/passwd etc/group
        cp /bin/true bin/apt-get; tar -c . | docker import - debian:13-slim""")
    stage = (SOURCE / "deploy/Dockerfile").read_text().split("\nFROM ")[-1]
    Path("context/Dockerfile").write_text("FROM " + stage.replace("--from=build ", ""))
    run("docker", "build", "-t", IMAGE, "context")


def curl(*words: str) -> str:
    return run("curl", "-sfm", "10", *words)


@contextlib.contextmanager
def container(*flags: str) -> Iterator[None]:
    name = run("docker", "run", "-d", *flags).strip()
    try:
        wait_for("the health check", lambda: '"healthy"' in run("docker", "inspect", name), 60, 0.5)
        check("0.0.0.0" not in curl("localhost:8500/v1/cluster/members"), "the node advertises a wildcard")
        yield
    finally:
        run("docker", "stop", name)


def keeps_data(*flags: str) -> bool:
    created = []
    for _ in range(2):
        with container(*flags):
            created.append(json.loads(curl("-XPUT", "-dblue", "localhost:8500/v1/kv/color?cas=0")))
    same(created[0], True)
    return not created[1]


def test_dev_mode_keeps_nothing() -> None:
    same(keeps_data(*TEMPORARY), False)


def test_new_container_continues_with_the_volume() -> None:
    same(keeps_data(*LASTING), True)


def test_mounted_folder_works_with_the_printed_remedy() -> None:
    run("install", "-d", "-o", "1000", "folder")
    flags = "-v", f"{Path.cwd()}/folder:/var/lib/raftkv", "-p", "8500:8500", IMAGE, "--insecure"
    error = run("sh", "-c", '! docker run "$@" 2>&1', "sh", *flags)
    check("--user" in error, error)
    same(keeps_data("--user=1000", *flags), True)


def compose(*words: str, web: int = 100) -> str:
    """Adds a service to compose.yaml. `web` is the end of its address."""
    limits = {"ulimits": {"nofile": min(65536, resource.getrlimit(resource.RLIMIT_NOFILE)[1])}}
    Path("web.json").write_text(json.dumps({
        "networks": {"default": {"ipam": {"config": [{"subnet": "172.30.0.0/24"}]}}},
        "services": {"n1": limits, "n2": limits, "n3": limits, "web": {
            "image": IMAGE, "command": "--dev --client-listen 0.0.0.0:8080", "healthcheck": {"disable": True},
            "networks": {"default": {"ipv4_address": f"172.30.0.{web}"}}}}}))
    return run("docker-compose", "-f", SOURCE / "deploy/compose.yaml", "-f", "web.json", *words)


def hosts(query: str = "") -> list[Any]:
    return [it["Node"]["Node"] for it in json.loads(curl(f"localhost:8502/v1/health/service/web{query}"))]


def test_compose_follows_recreated_services_and_nodes() -> None:
    register = "-XPUT", "-d", REGISTRATION
    compose("up", "--no-build", "--wait")
    response = curl("-i", *register, "localhost:8501/v1/agent/service/register")
    check("check-targets" in response, response)
    curl("-XPUT", "localhost:8501/v1/agent/service/deregister/web-1")
    for web in 100, 101:
        compose("up", "-d", "web", web=web)
        if web == 101:  # otherwise the registration may simply displace an instance that was seen to fail
            wait_for("a check", lambda: "forbidden" in curl("localhost:8502/v1/health/checks/web"), 60, 0.5)
        compose("exec", "-T", "web", "curl", "-sf", *register, "n1:8500/v1/agent/service/register", web=web)
        wait_for("a passing instance", lambda: hosts("?passing") == [f"172.30.0.{web}"], 60, 0.5)
    wait_for("the old instance to go", lambda: hosts() == ["172.30.0.101"], 180, 1)
    compose("up", "--no-build", "--wait", "--force-recreate", "n3", "n2", "n1")
    same(hosts(), ["172.30.0.101"])


enter("dockerd", "docker", "docker-compose", "tini", "iptables", "curl")
with engine():
    image_build()
    run_cases(cases_in(globals()))
