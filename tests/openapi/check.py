#!/usr/bin/env python3
"""check.py BUILD_DIRECTORY [WORD] -- tests openapi.yaml. With WORD, runs only the tests that it names."""
import collections
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from unittest import mock

from document import Document, integers
from harness.cases import cases_in, check, run_cases
from harness.cluster import Cluster
from tour import Tour

HERE = Path(__file__).resolve().parent
DOCUMENT = HERE.parents[1] / "openapi.yaml"
OFFLINE = {"REDOCLY_TELEMETRY": "off", "REDOCLY_SUPPRESS_UPDATE_NOTICE": "true", "DO_NOT_TRACK": "1"}
# A repair succeeds only for a member that has diverged. The other membership changes have the same response.
UNREACHED = {"clusterMembersRepair"}
# The integers that always fit into 31 bits: those with a limit, and counts of objects that are in memory.
SMALL_INTEGERS = set("""
    Port ServicePort ExposedPort DNSPort GRPCPort GRPCTLSPort Passing Warning SuccessBeforePassing
    FailuresBeforeWarning FailuresBeforeCritical OutputMaxSize status Status Line Column Document document
    limit Step OpIndex MaxKeySize MaxValueSize MaxTxnOps X-Raftkv-App-Env-Layers Retry-After share_per_mille
    busy_per_mille feature_level ProtocolMin ProtocolMax ProtocolCur DelegateMin DelegateMax DelegateCur
    failure_tolerance FailureTolerance OptimisticFailureTolerance Failovers trusted_cas_count catch_up_rounds
    Instances Healthy Critical Restarting Rejecting Outdated Running Chosen Ready Failures Count Serving
    Failing Behind Switching Nodes Services ServiceInstances Checked Examined Omitted Changed Skipped
    BillableServiceInstances
    KeptAppVersionsCount""".split())


def run(directory, *command, **variables):
    result = subprocess.run(command, cwd=directory, env=os.environ | OFFLINE | variables, text=True,
                            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    check(result.returncode == 0, f"{command[0]} exited with status {result.returncode}:\n{result.stdout}")


def install_tools(build):
    directory = build / "tests/openapi/npm"
    run(build, HERE / "../../scripts/npm-install.sh", HERE, directory)
    return directory


def test_document_passes_lint(build):
    tools = install_tools(build)
    run(tools, "node_modules/.bin/redocly", "lint", "--config", HERE / "redocly.yaml", DOCUMENT)


def test_document_suits_generators(_):
    """Looks for the known causes of failures in generators.py, which is too slow for every commit."""
    document = Document(DOCUMENT)
    names = collections.Counter(
        item.get("x-go-name") or "".join(word[:1].upper() + word[1:] for word in re.split("[-_]", name))
        for section in ("schemas", "parameters", "responses", "requestBodies")
        for name, item in document.root["components"].get(section, {}).items())
    problems = [f"{name} names two Go types: add x-go-name" for name, count in names.items() if count > 1]
    for name, schema in document.response_schemas():
        if schema.keys() & {"anyOf", "oneOf"}:
            problems.append(f"{name}: Go cannot decode alternatives unless they are a named schema")
        schema = document.resolve(schema)
        if any("additionalProperties" in part and "properties" not in part
               for part in map(document.resolve, schema.get("anyOf", []) + schema.get("oneOf", []))):
            problems.append(f"{name}: Java does not compile with a map as an alternative")
    check(not problems, "\n".join(problems))


def test_integers_fit_their_types(_):
    """Generators use 32 bits for every format except int64. Only the flags of a key may exceed int64."""
    problems = []
    for name, schema in integers(Document(DOCUMENT).root):
        is_wide = schema.get("format") == "int64"
        largest = schema.get("maximum", 0 if is_wide or name in SMALL_INTEGERS else 2 ** 63 - 1)
        if largest >= 2 ** (63 if is_wide else 31):
            problems.append(f"{name} can exceed its type: use `format: int64`, or add it to SMALL_INTEGERS")
    check(not problems, "\n".join(problems))


def test_swagger_ui_requests_succeed(build):
    document = Document(DOCUMENT)
    with Cluster(build / "raftkvd", 1) as cluster:
        for method in ("put", "patch", "get", "delete"):
            target, headers, body = document.prefilled_request(method, "/v1/kv/{key}")
            response = cluster.nodes[0].request(method.upper(), target, body, headers=headers)
            check(response.status == 200 and response.body != b"false", f"{method} {target}: {response}")


def test_generated_client_works(build):
    tools = install_tools(build)
    shutil.copyfile(HERE / "client.ts", tools / "client.ts")
    run(tools, "node_modules/.bin/openapi-ts", "--input", DOCUMENT, "--output", "generated", "--no-log-file")
    run(tools, "node_modules/.bin/tsc", "--strict", "--skipLibCheck", "--target", "es2022",
        "--module", "node16", "--types", "node", "--outDir", "compiled", "client.ts")
    with Cluster(build / "raftkvd", 1, ["--acl", "on"]) as cluster:
        run(tools, "node", "compiled/client.js", f"http://{cluster.nodes[0].client}")


def recorded_responses(build, document):
    with tempfile.TemporaryDirectory() as directory, \
            mock.patch.dict(os.environ, RK_RESPONSES=f"{directory}/responses"):
        with Cluster(build / "raftkvd", 3, ["--acl", "on", "--election-timeout", "2s"]) as cluster:
            Tour(cluster).run(document.root["paths"])
        # The other kinds of contract cases spend most of their time waiting for timeouts.
        run(directory, HERE.parent / "integration/run", RK_BUILD=str(build), CASES="node,restore",
            ONLY="contract_cases_hold responses_match_consul")
        return [json.loads(line) for line in set(Path(directory, "responses").read_text().splitlines())]


def test_responses_match_the_document(build):
    document, problems, count = Document(DOCUMENT), set(), 0
    unseen = document.json_operations() - UNREACHED
    for method, path, status, content_type, body in recorded_responses(build, document):
        if operation := document.operation(method, path):
            count += 1
            problems |= {f"{operation['operationId']}, status {status}: {problem}"
                         for problem in document.problems(operation, status, content_type, body)}
            if (status, content_type) == (200, "application/json"):
                unseen.discard(operation["operationId"])
    problems |= {f"{name}: no request succeeded; add one to tour.py" for name in unseen}
    print(f"validated {count} distinct responses")
    check(not problems, "\n".join(sorted(problems)))


if __name__ == "__main__":
    word = "".join(sys.argv[2:])
    run_cases([case for case in cases_in(globals()) if word in case.__name__], Path(sys.argv[1]).resolve())
