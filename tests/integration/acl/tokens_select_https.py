#!/usr/bin/env python3
"""With a token, an address without a scheme means HTTPS, unless it is on loopback. The nodes speak plain
HTTP, so only plain requests succeed."""
import json
import os
import subprocess
import sys
from pathlib import Path

from harness.cases import cases_in, check, run_cases, same
from harness.cluster import Cluster, Node
from harness.proxy import Proxy
from harness.waiting import wait_for

sys.path.append(str(Path(__file__).resolve().parents[3] / "clients/python"))
from raftkv import _cluster  # noqa: E402

TOKEN = "5ec2e75e-0000-4000-8000-000000000000"
REASON = "with a token, an address without a scheme means HTTPS"


def remote(node: Node) -> str:
    """An address that reaches the node on loopback, but that the clients do not recognize as such."""
    return node.client.replace("127.0.0.1", "127.1")


class Members(Cluster):
    def make_node(self, number: int) -> Node:
        node = super().make_node(number)
        node.flags += ["--client-advertise", remote(node)]
        return node


def run(command: str, **variables: str) -> tuple[int, str]:
    done = subprocess.run(["raftkv", *command.split()], capture_output=True, text=True, timeout=120,
                          env=os.environ | {"RAFTKV_CLIENT_ENV": "/dev/null"} | variables)
    return done.returncode, done.stdout + done.stderr


def refuses(command: str, **variables: str) -> None:
    status, output = run(command, **variables)
    check(status != 0 and REASON in output and "http://" in output, f"{command}: {status}: {output}")


def test_every_credential_selects_https() -> None:
    Path("client.env").write_text(f"RAFTKV_ADDR={remote(NODE)}\nRAFTKV_TOKEN_FILE={os.getcwd()}/token\n")
    Path("web.json").write_text(json.dumps({"service": {"name": "web", "token": TOKEN}}))
    refuses(f"kv list --addr {remote(NODE)} --token {TOKEN}")
    refuses(f"kv list --addr 127.0.0.1:1,{remote(NODE)} --token-file token")
    refuses("kv list", RAFTKV_ADDR=remote(NODE), RAFTKV_TOKEN=TOKEN)
    refuses("kv list", RAFTKV_CLIENT_ENV="client.env")
    refuses("kv list", RAFTKV_ADDR=remote(NODE), RAFTKV_LOGIN_METHOD="jobs", RAFTKV_LOGIN_FILE="token")
    refuses(f"login jobs token --addr {remote(NODE)}")
    refuses(f"service register --file web.json --addr {remote(NODE)}")


def test_loopback_and_http_and_no_token_stay_plain() -> None:
    for address in NODE.client, f"localhost:{NODE.port}", f"http://{remote(NODE)}":
        same(run(f"kv list --addr {address} --token-file token"), (0, ""))
    same(run(f"kv list --addr {remote(NODE)}")[0], 0)


def test_listed_members_get_https_unless_the_address_has_http() -> None:
    check(REASON in run(f"status --addr {NODE.client} --token-file token --json")[1], "no reason")
    status, output = run(f"status --addr http://{NODE.client} --token-file token --json")
    check(status == 0 and REASON not in output, output)


def test_source_of_a_migration_gets_https() -> None:
    refuses(f"migrate consul --from {remote(NODE)} --from-token-file token --dry-run --addr {NODE.client} "
            "--token-file token")


def test_proxy_protects_its_default_token() -> None:
    for seed in remote(NODE), NODE.client:  # with the second, it is the listed members that get HTTPS
        with Proxy("raftkv", ".", [seed], ["--default-token-file", "token"]) as proxy:
            wait_for("the reason in the log", lambda: REASON in proxy.log())
    with Proxy("raftkv", ".", [f"http://{remote(NODE)}"], ["--default-token-file", "token"]) as proxy:
        wait_for("the proxy", proxy.is_ready)


def test_python_library_follows_the_rule() -> None:
    def leader(address: str, **credentials: str) -> str:
        connection = _cluster.Connection(_cluster.Cluster(addr=address, **credentials))
        try:
            return str(connection.request("GET", "/v1/status/leader", None, 30, {}).status)
        except _cluster.Error as error:
            return str(error)
        finally:
            connection.close()

    for given in {"token": TOKEN}, {"token_file": "token"}, {"login_method": "jobs", "login_file": "token"}:
        check(REASON in leader(remote(NODE), **given), given)
    for address in NODE.client, f"localhost:{NODE.port}", f"http://{remote(NODE)}":
        same(leader(address, token=TOKEN), "200")
    same(leader(remote(NODE)), "200")


Path("token").write_text(TOKEN)
with Members("raftkvd", 2, ["--acl=on", "--acl-default-policy=allow", "--busy-poll=off"]) as cluster:
    NODE = cluster.nodes[0]
    same(NODE.request("PUT", "/v1/acl/bootstrap?insecure-peers", {"BootstrapSecret": TOKEN}).status, 200)
    wait_for("all addresses", lambda: len(NODE.json("/v1/status/node")["client_addresses"]) == 2)
    run_cases(cases_in(globals()))
