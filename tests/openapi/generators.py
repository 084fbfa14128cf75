#!/usr/bin/env python3
"""generators.py BUILD_DIRECTORY [WORD] -- generates clients, and runs the programs in generators/.

Each program takes a node's URL, and does the same everyday work. It writes app/db.json and a neighbor, reads
the key, replaces it with CAS, patches it, waits with its index, lists the folder, copies the key in a
transaction, and deletes it. It then takes a lock, registers a service, passes its TTL, and looks it up."""
import json
import shutil
import subprocess
import sys
from pathlib import Path

from check import DOCUMENT, HERE, run
from harness.cases import cases_in, check, run_cases, same
from harness.cluster import Cluster

MAVEN = ["mvn", "--quiet", "--batch-mode"]
# docs/guides/generating-a-client.md names these versions.
OPENAPI_GENERATOR = "org.openapitools:openapi-generator-cli:7.27.0"
OAPI_CODEGEN = "github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@v2.9.0"
OAPI_RUNTIME = "github.com/oapi-codegen/runtime@v1.11.1"
NPM_INSTALL = ["npm", "install", "--prefix", ".", "--ignore-scripts", "--no-audit", "@types/node@26.6.13"]
TSC = ["node_modules/.bin/tsc", "--strict", "--target", "es2022", "--module", "node16", "--types", "node"]


def project(build: Path, source: str) -> Path:
    directory = build / "tests/openapi/generated" / source.replace("/", "-").replace(".", "-")
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    shutil.copy(HERE / "generators" / source, directory)
    return directory


def openapi_generator(directory: Path, language: str) -> None:
    jar = directory.parent / f"openapi-generator-cli-{OPENAPI_GENERATOR.split(':')[2]}.jar"
    if not jar.exists():
        run(jar.parent, *MAVEN, "dependency:copy", f"-Dartifact={OPENAPI_GENERATOR}", "-DoutputDirectory=.")
    run(directory, "java", "-XX:TieredStopAtLevel=1", "-jar", jar, "generate", "-g", language, "-i", DOCUMENT,
        "-o", "client")


def go_build(directory: Path) -> None:
    for command in (["mod", "tidy"], ["vet", "."], ["build", "-o", "story", "."]):
        run(directory, "go", *command)


def recover(build: Path, cluster: Cluster) -> None:
    node = cluster.nodes[0]
    node.stop()
    report = json.loads(subprocess.check_output([build / "raftkv", "inspect", "--data-dir", node.data_dir]))
    run(build, build / "raftkv", "recover", "--data-dir", node.data_dir,
        "--cluster-id", report["configuration"]["cluster_id"])
    node.flags = ["--join", node.peer]
    cluster.start()


def use_client(build: Path, directory: Path, *command: str) -> None:
    for is_recovered in (False, True):
        with Cluster(build / "raftkvd", 1) as cluster:
            if is_recovered:
                recover(build, cluster)
            node = cluster.nodes[0]
            run(directory, *command, f"http://{node.client}")
            same(node.json("/v1/kv/app/?recurse&object"),
                 {"copy": '{"pool":30}', "db.json.old": "old", "lock": "mine"})
            lock = node.json("/v1/kv/app/lock")[0]
            check("Session" in lock, "app/lock is not locked")
            same(lock["ModifyIndex"] > 2 ** 32, is_recovered, "whether the index exceeds 32 bits")
            same([(each["Type"], each["Status"]) for each in node.json("/v1/health/checks/web")],
                 [("ttl", "passing")])


def test_openapi_generator_python(build: Path) -> None:
    directory = project(build, "story.py")
    openapi_generator(directory, "python")
    run(directory, sys.executable, "-m", "venv", "venv")
    run(directory, "venv/bin/pip", "install", "--quiet", "--no-compile", "./client")
    use_client(build, directory, "venv/bin/python", "story.py")


def test_openapi_generator_go(build: Path) -> None:
    directory = project(build, "openapi-generator/main.go")
    openapi_generator(directory, "go")
    run(directory, "go", "mod", "init", "example")
    run(directory, "go", "mod", "edit", "-replace", "github.com/GIT_USER_ID/GIT_REPO_ID=./client")
    go_build(directory)
    use_client(build, directory, "./story")


def test_openapi_generator_java(build: Path) -> None:
    directory = project(build, "Main.java")
    openapi_generator(directory, "java")
    run(directory / "client", *MAVEN, "dependency:copy-dependencies")
    classes = "classes:client/target/dependency/*"
    run(directory, "javac", "-J-XX:TieredStopAtLevel=1", "-encoding", "UTF-8", "-parameters", "-d", "classes",
        "-cp", classes, "Main.java", *directory.glob("client/src/main/**/*.java"))
    use_client(build, directory, "java", "-ea", "-cp", classes, "Main")


def test_openapi_generator_typescript(build: Path) -> None:
    directory = project(build, "fetch.ts")
    openapi_generator(directory, "typescript-fetch")
    run(directory, *NPM_INSTALL, "typescript@7.1.2")
    run(directory, *TSC, "fetch.ts")
    use_client(build, directory, "node", "fetch.js")


def test_oapi_codegen(build: Path) -> None:
    directory = project(build, "oapi-codegen/main.go")
    (directory / "api").mkdir()
    run(directory, "go", "mod", "init", "example")
    run(directory, "go", "run", OAPI_CODEGEN, "-package", "api", "-o", "api/api.go", DOCUMENT)
    run(directory, "go", "get", OAPI_RUNTIME)
    go_build(directory)
    use_client(build, directory, "./story")


def test_openapi_typescript(build: Path) -> None:
    directory = project(build, "main.mts")
    # This generator accepts no later TypeScript.
    run(directory, *NPM_INSTALL, "typescript@5.9.3", "openapi-typescript@7.13.0", "openapi-fetch@0.17.0")
    run(directory, "node_modules/.bin/openapi-typescript", DOCUMENT, "-o", "api.ts")
    run(directory, *TSC, "main.mts")
    use_client(build, directory, "node", "main.mjs")


if __name__ == "__main__":
    word = "".join(sys.argv[2:])
    run_cases([case for case in cases_in(globals()) if word in case.__name__], Path(sys.argv[1]).resolve())
