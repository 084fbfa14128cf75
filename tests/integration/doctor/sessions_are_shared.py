#!/usr/bin/env python3
"""The client that holds most sessions is refused, the others go on, and raftkv doctor names it. One client
creates sessions through every node, and never destroys them."""
import json
import subprocess

from harness.cases import cases_in, check, run_cases, same
from harness.waiting import wait_for
from idempotency_keys_are_shared import FLAGS, GREEDY, MODEST, put
from patient import Patient

BODY = '{"TTL": "24h", "Checks": []}'


def create(node, address, **headers):
    return put(node, "session/create", BODY, headers={"X-Forwarded-For": address, **headers})


def is_refused_after_more(nodes):
    subprocess.run(["curl", "-sZ", "--parallel-immediate", "--noproxy", "*", "-XPUT", "-d", BODY,
                    "-H", f"X-Forwarded-For: {GREEDY}",
                    *(f"http://{node.client}/v1/session/create#[1-4000]" for node in nodes)],
                   capture_output=True)
    return create(nodes[0], GREEDY).status == 429


def test_only_the_largest_holder_is_refused_and_named():
    once = {"Idempotency-Key": "first"}
    with Patient(3, FLAGS) as cluster:
        first = create(cluster.nodes[0], GREEDY, **once).body
        wait_for("a refusal", lambda: is_refused_after_more(cluster.nodes), 200)
        cluster.wait_for_leader().kill()
        for node in cluster.running():
            same([create(node, address).status for address in (MODEST, GREEDY, MODEST)], [200, 429, 200])
            same(create(node, GREEDY, **once).body, first, "the repeat")
            same(put(node, f"session/renew/{json.loads(first)['ID']}", "").status, 200)
        cluster.must("lock job --try -- true")
        cluster.finds("sessions", "warning", evidence=f"{GREEDY} holds 58")
        check(f"{GREEDY} holds" not in cluster.run("doctor --bundle -").stdout, "the bundle has the evidence")


if __name__ == "__main__":
    run_cases(cases_in(globals()))
