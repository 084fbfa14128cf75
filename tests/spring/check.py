#!/usr/bin/env python3
"""Compares what Spring Boot binds from random files with what it binds from their app, in every format.

The values, the order of maps and the active profiles must be equal. A warning excuses no difference.
Imported files have settings of their own, because an import does not keep its place among the layers.
"""
import argparse
import json
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable
from importlib import import_module
from pathlib import Path
from typing import Any
from urllib.parse import quote

from stacks import IMPORTED, Stack, generate

HERE = Path(__file__).resolve().parent
Bind = Callable[[dict[str, str], dict[str, str]], dict[str, Any]]


def start_judge(work: Path) -> subprocess.Popen[str]:
    if not (shutil.which("mvn") and shutil.which("java")):
        sys.exit("check-spring needs Maven and a JDK, version 25 or later")
    subprocess.run(["mvn", "-q", "-B", "-f", HERE / "pom.xml", "validate", "dependency:build-classpath",
                    f"-Dmdep.outputFile={work}/classpath"], check=True)
    for name, text in IMPORTED.items():
        (work / name).parent.mkdir(parents=True, exist_ok=True)
        (work / name).write_text(text)
    return subprocess.Popen(["java", "-XX:TieredStopAtLevel=1", "-cp", (work / "classpath").read_text(),
                             str(HERE / "Judge.java")],
                            cwd=work, stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8")


def binder(judge: subprocess.Popen[str], work: Path) -> Bind:
    def bind(files: dict[str, str], variables: dict[str, str]) -> dict[str, Any]:
        assert judge.stdin and judge.stdout
        for name, text in files.items():
            (work / name).write_text(text, encoding="utf-8")
        location = {"SPRING_CONFIG_LOCATION": ",".join(f"file:{name}" for name in files)} if files else {}
        print(json.dumps({"variables": variables | location}), file=judge.stdin, flush=True)
        return dict(sorted(json.loads(judge.stdout.readline()).items()))
    return bind


def call(node: Any, method: str, path: str, body: object = None) -> str:
    response = node.request(method, path, body)
    assert response.status == 200, (path, response)
    return str(response.body.decode())


def compare(node: Any, bind: Bind, name: str, stack: Stack) -> str | None:
    """Returns the document, or None if both programs refuse the stack."""
    profile = {"SPRING_PROFILES_ACTIVE": stack.profile} if stack.profile else {}
    expected = bind(stack.files, stack.variables | profile)
    for key, text in stack.keys.items():
        call(node, "PUT", f"/v1/kv/{quote(key)}", text.encode())
    definition = {"Merge": "spring", "Profile": stack.profile, "Layers": [{"Name": n} for n in stack.layers]}
    fault = json.loads(call(node, "PUT", f"/v1/apps/definition/{name}", definition))["FaultDetail"]
    assert bool(fault) == ("error" in expected), f"only one refuses: {fault or expected}"
    if fault:
        return None
    texts = {form: call(node, "GET", f"/v1/app/{name}?format={form}")
             for form in ("json", "yaml", "properties", "env")}
    sourced = subprocess.check_output(["sh"], encoding="utf-8",
                                      input=texts["env"] + 'printf %s "$SPRING_APPLICATION_JSON"')
    for form, got in {"json": bind({}, {"SPRING_APPLICATION_JSON": texts["json"]}),
                      "yaml": bind({"app.yaml": texts["yaml"]}, {}),
                      "properties": bind({"app.properties": texts["properties"]}, {}),
                      "env": bind({}, {"SPRING_APPLICATION_JSON": sourced})}.items():
        for part in ("error", "active", "default", "shop"):
            pair = [json.dumps(result.get(part)) for result in (expected, got)]
            assert pair[0] == pair[1], f"{form}, {part}:\n  files: {pair[0]}\n  app:   {pair[1]}"
    return texts["json"]


def check_documented_differences(node: Any, bind: Bind, work: Path) -> None:
    """Verifies what the guide and the warnings say about the precedence and the location of imports."""
    def imported(files: dict[str, str], variables: dict[str, str]) -> list[str]:
        result = bind(files, variables)
        return [result["shop"]["imported"][name] for name in ("aa", "ab")] if "shop" in result else []

    text = ("spring.config.import: imports/a.properties\nshop.imported.aa: default\n"
            "---\nshop.imported.ab: later\n")
    call(node, "PUT", "/v1/kv/differences.yml", text.encode())
    call(node, "PUT", "/v1/apps/definition/differences",
         {"Merge": "spring", "Layers": [{"Name": "differences.yml"}]})
    variable, file = (call(node, "GET", f"/v1/app/differences?format={form}") for form in ("json", "yaml"))
    (work / "elsewhere").mkdir()
    assert imported({"differences.yml": text}, {}) == ["a", "later"]
    assert imported({}, {"SPRING_APPLICATION_JSON": variable}) == ["default", "later"]
    assert imported({"app.yaml": file}, {}) == ["a", "a"]
    assert imported({"elsewhere/app.yaml": file}, {}) == []


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path)
    parser.add_argument("--seed", type=int, required=True, help="the seed of the first stack")
    parser.add_argument("--count", type=int, required=True)
    parser.add_argument("--record", action="store_true", help="write cases.jsonl if all stacks agree")
    options = parser.parse_args()
    cases = []
    cluster = import_module("harness.cluster").Cluster(options.build.resolve() / "raftkvd", 1)  # untyped
    with cluster, tempfile.TemporaryDirectory() as work, start_judge(Path(work)) as judge:
        check_documented_differences(cluster.nodes[0], binder(judge, Path(work)), Path(work))
        for seed in range(options.seed, options.seed + options.count):
            stack = generate(seed)
            try:
                document = compare(cluster.nodes[0], binder(judge, Path(work)), f"app{seed}", stack)
                cases.append({"Seed": seed, "Profile": stack.profile, "Layers": stack.layers,
                              "Keys": stack.keys, "Document": document})
            except AssertionError as difference:
                print(f"SEED={seed} COUNT=1: {difference}")
                if options.count == 1:
                    print(stack.profile, *(f"== {key}\n{text}" for key, text in stack.keys.items()), sep="\n")
    refused = sum(case["Document"] is None for case in cases)
    print(f"{len(cases)} of {options.count} stacks agree; both programs refuse {refused} of them")
    if len(cases) < options.count:
        sys.exit(1)
    if options.record:
        (HERE / "cases.jsonl").write_text("".join(json.dumps(case) + "\n" for case in cases))


if __name__ == "__main__":
    main()
