#!/usr/bin/env python3
"""Two Nomad agents run a job with services, health checks and a template, while RaftKV nodes fail.

With ACLs, the job's services and template log in with workload identities. Needs root. Nomad runs as the user
nobody, who must be able to execute NOMAD and to reach TMPDIR."""
import os
import pathlib
import shutil
import signal

from harness.processes import HOST
from harness.waiting import pause, poll, wait_for_value
from programs import call, program, write_json
from scenario import Relay, ScenarioCluster, expect, launch, main, run

JOB = pathlib.Path(__file__).with_name("nomad-job.hcl").read_text()
AGENT_RULES = '''agent_prefix "" { policy = "read" }
node_prefix "" { policy = "write" }
service_prefix "" { policy = "write" }
'''
NOMAD_PORT = 4616


def nomad(method, path, body=None):
    return call(NOMAD_PORT, method, f"/v1/{path}", body)[1]


def start_agent(i, token):
    directory = os.path.abspath(f"nomad{i}")
    os.makedirs(directory)
    shutil.chown(directory, "nobody")
    identity = {"aud": ["consul.io"], "ttl": "1h"}
    identities = {"token": token, "service_identity": identity, "task_identity": identity} if token else {}
    settings = {
        "name": f"h{i}", "data_dir": directory, "disable_update_check": True, "log_level": "debug",
        "ports": {"http": 4606 + 10 * i, "rpc": 4607 + 10 * i, "serf": 4608 + 10 * i},
        "advertise": {protocol: f"192.0.2.{i}" for protocol in ("http", "rpc", "serf")},
        "server": {"enabled": i == 1, "bootstrap_expect": 1, "heartbeat_grace": "2m"},
        "consul": {"address": f"{HOST}:870{i}", **identities},
        "client": {"enabled": True, "network_interface": "lo", "cpu_total_compute": 2000,
                   "alloc_mounts_dir": f"{directory}/mounts",
                   "options": {"fingerprint.denylist": "env_aws,env_gce,env_azure,env_digitalocean",
                               "driver.allowlist": "raw_exec"}}}
    pathlib.Path("driver.hcl").write_text('plugin "raw_exec" {\n config {\n enabled = true\n }\n}\n')
    # As root, Nomad would change the machine's control groups.
    return launch(f"nomad{i}", [program("nomad"), "agent", "-config", write_json(f"nomad{i}.json", settings),
                                "-config", "driver.hcl"], user="nobody", group="nogroup")


def submit(tag):
    """Returns the constraints that prevented a placement."""
    job = nomad("POST", "jobs/parse", {"JobHCL": JOB.replace("TAG", tag), "Canonicalize": True})
    evaluation = "evaluation/" + nomad("POST", "jobs", {"Job": job})["EvalID"]
    wait_for_value("the evaluation", lambda: nomad("GET", evaluation)["Status"], "complete")
    failures = nomad("GET", evaluation).get("FailedTGAllocs") or {}
    return [group["ConstraintFiltered"] for group in failures.values()]


def allocations():
    return sorted(each["ID"] for each in nomad("GET", "job/web/allocations")
                  if each["ClientStatus"] in ("running", "pending"))


def pages(cluster):
    return [call(port, "GET", "/page")[1] for port in cluster.srv_ports("web")]


def workload_tokens(cluster):
    return len(cluster.get("acl/tokens?authmethod=nomad-workloads"))


def agents_join(cluster):
    def versions():
        return [nomad("GET", f"node/{each['ID']}")["Attributes"]["consul.version"]
                for each in nomad("GET", "nodes")]

    expect("the second agent finds its server in the catalog",
           lambda: [each["Status"] for each in nomad("GET", "nodes")], ["ready"] * 2, 180)
    expect("Nomad's own services pass their checks",
           lambda: [len(cluster.srv_ports(name)) for name in ("nomad", "nomad-client")], [3, 2], 60)
    expect("both agents detect Consul", versions, ["1.8.1"] * 2, 60)
    expect("the fingerprint is complete",
           "unable to fingerprint consul" in pathlib.Path("nomad1.log").read_text(), False)
    if cluster.has_acls:
        setup = run(program("nomad"), "setup", "consul", "-y",
                    f"-jwks-url=http://{HOST}:{NOMAD_PORT}/.well-known/jwks.json",
                    CONSUL_HTTP_ADDR=f"{HOST}:8701", CONSUL_HTTP_TOKEN=cluster.admin,
                    NOMAD_ADDR=f"http://{HOST}:{NOMAD_PORT}")
        expect("nomad setup consul enables workload identities", setup.returncode, 0, note=setup.stderr)


def job_runs(cluster, relays):
    expect("a job with a service is placed", submit("v1"), [])
    expect("two instances pass their HTTP, TCP and script checks, and serve the template",
           lambda: pages(cluster), ["red 5432"] * 2, 180)
    expect("the deployment succeeds", lambda: nomad("GET", "job/web/deployment")["Status"], "successful", 60)
    if cluster.has_acls:
        expect("each service and task has logged in", lambda: workload_tokens(cluster), 6, 30)
    marks = [len(relay.requests) for relay in relays]
    pause(65)  # Nomad compares its registrations with the catalog every 30 s.
    requests = [each for relay, mark in zip(relays, marks) for each in relay.requests[mark:]]
    expect("Nomad finds nothing to register again", [each for each in requests if "register" in each[1]], [])
    expect("no request is rejected", {each for each in requests if each[2] != 200}, set())


def job_survives_failures(cluster):
    before = allocations()
    cluster.kill_leader(3)
    cluster.put("kv/app/colour", "blue")
    cluster.put("agent/service/register", {"Name": "db", "Port": 5433})
    expect("the template follows after the leader is killed",
           lambda: pages(cluster), ["blue 5432 5433"] * 2, 90)
    cluster.node(3).start()
    wait_for_value("n3 to catch up", lambda: call(8503, "GET", "/readyz")[0], 200)
    cluster.kill_leader(1)
    cluster.put("kv/app/colour", "green")
    cluster.node(1).start()
    expect("the template follows and the tasks stay after Nomad's node is killed and restarted",
           lambda: [pages(cluster), allocations()], [["green 5432 5433"] * 2, before], 90)
    submit("v2")
    expect("a new tag is rolled out", lambda: len(cluster.srv_ports("v2.web")), 2, 120)


def scenario(has_acls):
    cluster = ScenarioCluster(has_acls)
    token = cluster.token("nomad", AGENT_RULES)
    relays = [Relay(8700 + i, lambda: 8501, f"192.0.2.{i}") for i in (1, 2)]
    call(8701, "PUT", "/v1/agent/service/register", {"Name": "db", "Port": 5432}, {"X-Consul-Token": token})
    cluster.put("kv/app/colour", "red")
    agents = [start_agent(i, token) for i in (1, 2)]
    agents_join(cluster)
    try:
        job_runs(cluster, relays)
        job_survives_failures(cluster)
    finally:  # tasks outlive their agent
        nomad("DELETE", "job/web")
        poll(allocations, [], 60)
    expect("stopping the job deregisters only its services",
           lambda: [len(cluster.get(f"catalog/service/{name}")) for name in ("web", "bare", "db")],
           [0, 0, 2], 60)
    if has_acls:
        expect("the workloads have logged out", lambda: workload_tokens(cluster), 0, 60)
    agents[1].send_signal(signal.SIGINT)
    expect("a stopped agent deregisters only its own service",
           lambda: len(cluster.get("catalog/service/nomad-client")), 1, 60)
    expect("no request got a warning", relays[0].warnings() | relays[1].warnings(), set())


if __name__ == "__main__":
    main({"plain": lambda: scenario(False), "acl": lambda: scenario(True)})
