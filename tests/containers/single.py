"""raftkvd with the variables of the image, as `docker run` starts it, but without an engine."""
import contextlib
import json
import re
import socket
from pathlib import Path
from typing import Iterator

from harness.cases import Failure, cases_in, check, run_cases, same
from harness.waiting import wait_for
from sandbox import SOURCE, enter, run, spawn

SETTINGS = (SOURCE / "deploy/Dockerfile").read_text().split("\nENV ")[1].replace("/var/lib/raftkv", "volume")
VARIABLES = re.findall(r"RAFTKV_\w+=\S+", SETTINGS.split("\nHEALTHCHECK ")[0])


@contextlib.contextmanager
def container(name: str, address: str, *flags: str) -> Iterator[None]:
    run("sh", "-ec", f"ip address flush eth0; ip address add {address}/16 dev eth0; "
        "ip route add default dev eth0")
    node = spawn(name, "unshare", "--uts", "sh", "-ec", 'hostname "$0"; exec env "$@"', name, *VARIABLES,
                 "raftkvd", *flags)
    try:
        wait_for("the node", lambda: run("curl", "-sf", f"{address}:8500/readyz"), ignore=Failure)
        yield
    finally:
        node.terminate()
        node.wait()


def test_recreated_container_keeps_its_data_and_advertises_its_new_address() -> None:
    with container("first", "172.17.0.2", "--insecure"):
        run("raftkv", "kv", "put", "color", "blue")
    with container("second", "172.17.0.3", "--insecure"):
        same(run("raftkv", "kv", "get", "color").strip(), "blue")
        wait_for("the new addresses", lambda: '"172.17.0.3:8300","client_address":"172.17.0.3:8500"'
                 in run("curl", "-sf", "localhost:8500/v1/cluster/members"))
    error = run("env", *VARIABLES, "raftkvd", "--node-id=other", "--insecure", status=1)
    check("belongs to node first" in error, error)


def test_image_is_closed_by_default() -> None:
    error = run("env", *VARIABLES, "raftkvd", "--check-config", status=1)
    check("RAFTKV_INSECURE=yes" in error, error)
    run("env", *VARIABLES, "RAFTKV_INSECURE=yes", "raftkvd", "--check-config")


def test_dev_mode_keeps_nothing() -> None:
    for name in "third", "fourth":
        with container(name, "172.17.0.4", "--dev"):
            run("raftkv", "kv", "get", "color", status=1)
            run("raftkv", "kv", "put", "color", "red")


def register(source: int, name: str) -> None:
    service = {"Name": name, "Address": name, "Port": 80, "Check": {"TCP": f"{name}:80", "Interval": "1s"}}
    run("ip", "address", "replace", f"172.17.0.{source}/16", "dev", "eth0")
    run("curl", "-sf", "--interface", f"172.17.0.{source}", "-XPUT", "-d", json.dumps(service),
        "172.17.0.2:8500/v1/agent/service/register")


def expect_outputs(name: str, *parts: str) -> None:
    def are_shown() -> bool:
        checks = json.loads(run("curl", "-sf", f"localhost:8500/v1/health/checks/{name}"))
        return len(checks) == len(parts) and all(part in it["Output"] for part, it in zip(parts, checks))
    wait_for(f"{name} to show {parts}", are_shown)


def test_twin_of_a_recreated_service_fails_but_hosts_behind_a_balancer_do_not() -> None:
    """Unlike a check that is not run, a failed one deregisters its instance. engine.py waits for that."""
    Path("hosts").write_text("127.0.0.1 localhost\n172.17.0.6 web\n172.17.0.9 balanced\n")
    run("mount", "--bind", "hosts", "/etc/hosts")
    with container("fifth", "172.17.0.2", "--dev"), socket.create_server(("", 80), backlog=1000):
        for source in 5, 6:
            register(source, "balanced")
            register(source, "web")
        expect_outputs("web", "has registered again", "Success")
        expect_outputs("balanced", "is not run", "is not run")


enter("curl", "hostname")
run("sh", "-ec", "ip link add eth0 up type veth peer name outside; ip link set outside up")
run_cases(cases_in(globals()))
