#!/usr/bin/env python3
"""Two Vault servers keep their data, lock and service registration in RaftKV, while RaftKV nodes fail.

The migration scenarios move a Vault's storage from a real Consul to RaftKV. Needs root."""
import itertools
import json
import os
import threading

from harness.processes import HOST
from harness.waiting import pause, poll, wait_for_value
from programs import call, kill, program, write_json
from scenario import Relay, ScenarioCluster, expect, launch, main, run
from servers import Consul

RULES = json.dumps({"key_prefix": {"vault/": {"policy": "write"}}, "service": {"vault": {"policy": "write"}},
                    "agent_prefix": {"": {"policy": "read"}}, "session_prefix": {"": {"policy": "write"}}})
A, B = 8200, 8210  # the ports of the two servers


class Vaults:
    def __init__(self, consul_token):
        self.consul_token, self.processes, self.secrets = consul_token, {}, {}

    def api(self, method, path, body=None, port=A):
        headers = {"X-Vault-Token": self.secrets.get("root_token", "")}
        return call(port, method, f"/v1/{path}", body, headers, 90)

    def start(self, port, consul_port):
        consul = {"address": f"{HOST}:{consul_port}", "token": self.consul_token}
        settings = {"storage": {"consul": {**consul, "path": "vault/"}},
                    "service_registration": {"consul": consul}, "disable_mlock": True,
                    "listener": {"tcp": {"address": f"{HOST}:{port}", "tls_disable": True}},
                    "api_addr": f"http://{HOST}:{port}"}
        command = [program("vault"), "server", "-config", write_json(f"vault{port}.json", settings)]
        self.processes[port] = launch(f"vault{port}", command)
        wait_for_value("Vault to start", lambda: self.api("GET", "sys/seal-status", port=port)[0], 200)

    def stop(self, port):
        self.processes[port].terminate()
        self.processes[port].wait(90)

    def unseal(self, port):
        self.api("PUT", "sys/unseal", {"key": self.secrets["keys"][0]}, port)

    def initialize(self):
        self.secrets = self.api("PUT", "sys/init", {"secret_shares": 1, "secret_threshold": 1})[1]
        self.unseal(A)
        wait_for_value("Vault to become active", lambda: self.health()[0], 200)
        self.api("POST", "sys/mounts/s", {"type": "kv"})

    def health(self):
        """200 means active and 429 means standby."""
        return [self.api("GET", "sys/health", port=port)[0] for port in (A, B)]


def roles(cluster):
    return [cluster.srv_ports("active.vault"), cluster.srv_ports("standby.vault")]


def lock_holder(cluster):
    return cluster.get("kv/vault/core/lock")[0]["Session"]


def secrets_are_stored(vaults):
    expect("the standby forwards a write",
           lambda: vaults.api("PUT", "s/dir/a%20b", {"x": "1"}, B)[0], 204, 30)
    vaults.api("PUT", "s/big", {"x": "y" * 300000})
    expect("a secret of 300 kB is stored", len(vaults.api("GET", "s/big")[1]["data"]["x"]), 300000)
    response = vaults.api("PUT", "s/huge", {"x": "y" * 600000})
    expect("Vault recognizes a value that is too large", "value being too large" in str(response),
           note=response)
    expect("secrets are listed", [vaults.api("LIST", path)[1]["data"]["keys"] for path in ("s", "s/dir")],
           [["big", "dir/"], ["a b"]])


def secrets_engine_issues_tokens(cluster, vaults, relay):
    vaults.api("POST", "sys/mounts/consul", {"type": "consul"})
    vaults.api("POST", "consul/config/access",
               {"address": f"{HOST}:{relay.server_address[1]}", "token": cluster.admin})
    cluster.token("app", 'key_prefix "app/" { policy = "write" }')
    cluster.put("acl/role", {"Name": "app-role", "Policies": [{"Name": "app"}]})
    key, service = ("kv/app/x", "1"), ("agent/service/register", {"Name": "web"})
    node = ("catalog/register", {"Node": "h", "Address": "127.0.0.9"})
    for name, settings, write in [("policy", {"consul_policies": ["app"]}, key),
                                  ("local", {"consul_policies": ["app"], "local": True}, key),
                                  ("role", {"consul_roles": ["app-role"]}, key),
                                  ("service-identity", {"service_identities": ["web:dc1"]}, service),
                                  ("node-identity", {"node_identities": ["h:dc1"]}, node)]:
        vaults.api("POST", f"consul/roles/{name}", settings)
        status, lease = vaults.api("GET", f"consul/creds/{name}")
        seen = [status]
        if status == 200:
            secret = lease["data"]["token"]
            seen += [cluster.api("PUT", *each, token=secret)[0] for each in (write, ("kv/other", "1"))]
            seen += [vaults.api("PUT", f"sys/leases/{verb}", {"lease_id": lease["lease_id"], "sync": True})[0]
                     for verb in ("renew", "revoke")]
            seen += [poll(lambda: cluster.api("PUT", *write, token=secret)[0], 403, 10)]
        expect(f"a token with a {name} setting is issued, works, is limited, is renewed and is revoked",
               seen, [200, 200, 403, 200, 204, 403], note=lease.get("errors"))


def write_while_the_leader_is_killed(cluster, vaults):
    """Returns the names of the acknowledged secrets."""
    acknowledged = set()
    cluster.make_leader(3)
    for i in itertools.takewhile(lambda i: len(acknowledged) < 200, range(1000)):
        if i == 50:
            threading.Thread(target=cluster.node(3).kill).start()
        if vaults.api("PUT", f"s/w/{i}", {"x": i})[0] == 204:
            acknowledged.add(str(i))
    expect("writes continue after the leader is killed", len(acknowledged), 200)
    return acknowledged


def vault_fails_over(cluster, vaults):
    def state():
        return [vaults.health(), roles(cluster)]

    holder = lock_holder(cluster)
    acknowledged = write_while_the_leader_is_killed(cluster, vaults)
    expect("the active Vault keeps its lock", [vaults.health(), lock_holder(cluster)], [[200, 429], holder])
    cluster.node(3).start()
    vaults.api("PUT", "sys/step-down")
    expect("the standby takes over after a step-down", state, [[429, 200], [[B], [A]]], 90)
    kill(vaults.processes[B])
    expect("the standby takes over from a killed Vault", state, [[200, 0], [[A], []]], 120)
    vaults.start(B, 8502)
    vaults.unseal(B)
    expect("the killed Vault returns as the standby", state, [[200, 429], [[A], [B]]], 90)
    cluster.kill_leader(1)
    expect("the standby takes over when the active Vault's node is killed",
           lambda: [vaults.health()[1], roles(cluster)[0]], [200, [B]], 120)
    cluster.node(1).start()
    expect("the first Vault stands by when its node returns", state, [[429, 200], [[B], [A]]], 120)
    expect("no acknowledged write is lost",
           acknowledged - set(vaults.api("LIST", "s/w", port=B)[1]["data"]["keys"]), set())
    vaults.stop(B)
    expect("a stopped Vault hands over and deregisters",
           lambda: [roles(cluster), len(cluster.get("catalog/service/vault"))], [[[A], []], 1], 90)


def vault_outlives_a_node(cluster, vaults, relay):
    vaults.stop(A)
    vaults.start(A, relay.server_address[1])
    vaults.unseal(A)
    wait_for_value("Vault to become active", lambda: vaults.health()[0], 200)
    holder, statuses = lock_holder(cluster), set()
    cluster.kill_leader(1)
    for _ in range(50):  # longer than twice the TTL of Vault's session
        pause(1)
        statuses.add(vaults.health()[0])
    expect("a Vault behind a load balancer stays active when a node is killed",
           [statuses, lock_holder(cluster)], [{200}, holder])


def storage(has_acls):
    cluster = ScenarioCluster(has_acls)
    vaults, relay = Vaults(cluster.token("vault", RULES)), Relay(8700, cluster.port, "192.0.2.1")
    vaults.start(A, 8501)
    vaults.start(B, 8502)
    expect("both servers register, and are critical while sealed",
           lambda: [check["Status"] for check in cluster.get("health/checks/vault")], ["critical"] * 2, 60)
    vaults.initialize()
    vaults.unseal(B)
    expect("one server is active and one stands by", vaults.health, [200, 429], 90)
    expect("DNS distinguishes them", lambda: roles(cluster), [[A], [B]], 60)
    secrets_are_stored(vaults)
    if has_acls:
        secrets_engine_issues_tokens(cluster, vaults, relay)
    vault_fails_over(cluster, vaults)
    vault_outlives_a_node(cluster, vaults, relay)
    expect("no request got a warning", relay.warnings(), set())


def migration(from_snapshot):
    secrets = {f"s/team{i % 7}/secret{i}": {"password": os.urandom(16).hex()} for i in range(100)}
    cluster = ScenarioCluster(True)
    with Consul(os.getcwd(), "deny", {}) as consul:
        consul.json("PUT", "/v1/acl/policy", {"Name": "vault", "Rules": RULES})
        vaults = Vaults(consul.json("PUT", "/v1/acl/token", {"Policies": [{"Name": "vault"}]})["SecretID"])
        vaults.start(A, consul.http_port)
        vaults.initialize()
        for path, secret in secrets.items():
            vaults.api("PUT", path, secret)
        source = f"http://{HOST}:{consul.http_port}"
        if from_snapshot:  # while Vault holds its lock
            run(program("consul"), "snapshot", "save", "consul.snap",
                CONSUL_HTTP_ADDR=source, CONSUL_HTTP_TOKEN=consul.token)
        vaults.stop(A)
        with open("source-token", "w") as file:
            file.write(consul.token)
        arguments = ["consul.snap"] if from_snapshot else [source, "--from-token-file", "source-token"]
        result = cluster.raftkv("migrate", "consul", "--from", *arguments)
        expect("the migration succeeds", result.returncode, 0, note=result.stdout + result.stderr)
    vaults.start(A, cluster.port())
    vaults.unseal(A)
    expect("Vault unseals and becomes active with its old Consul token", lambda: vaults.health()[0], 200, 90)
    expect("Vault reads all its secrets", {path: vaults.api("GET", path)[1].get("data") for path in secrets},
           secrets)
    expect("Vault writes a secret", vaults.api("PUT", "s/new", {"x": "1"})[0], 204)
    expect("the token is still limited", cluster.api("PUT", "kv/other", "1", vaults.consul_token)[0], 403)


if __name__ == "__main__":
    main({"plain": lambda: storage(False), "acl": lambda: storage(True),
          "migrate-url": lambda: migration(False), "migrate-snapshot": lambda: migration(True)})
