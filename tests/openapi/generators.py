#!/usr/bin/python3
"""generators.py BUILD_DIRECTORY [WORD] -- generates clients from openapi.yaml with default options.

Each client must compile, and put, get, delete and register. The generators are downloaded."""
import shutil
import sys
from pathlib import Path

from check import DOCUMENT, HERE, run
from harness.cases import cases_in, run_cases, same
from harness.cluster import Cluster

MAVEN = ["mvn", "--quiet", "--batch-mode"]
OPENAPI_GENERATOR = "org.openapitools:openapi-generator-cli:7.14.0"
OAPI_CODEGEN = "github.com/oapi-codegen/oapi-codegen/v2/cmd/oapi-codegen@v2.5.0"
OAPI_RUNTIME = "github.com/oapi-codegen/runtime@v1.1.2"
NPM_PACKAGES = ["openapi-typescript@7.10.1", "openapi-fetch@0.15.0", "typescript@5.9.3",
                "@types/node@20.19.43"]


def project(build, source):
    directory = build / "tests/openapi/generated" / Path(source).suffix[1:]
    shutil.rmtree(directory, ignore_errors=True)
    directory.mkdir(parents=True)
    shutil.copy(HERE / "generators" / source, directory)
    return directory


def use_client(build, directory, *command):
    """The client writes app/a, copies it to app/b by reading it, deletes app/a, and registers web."""
    with Cluster(build / "raftkvd", 1) as cluster:
        node = cluster.nodes[0]
        run(directory, *command, f"http://{node.client}")
        same(node.json("/v1/kv/app/?recurse&object"), {"b": "blue"})
        same([each["ServicePort"] for each in node.json("/v1/catalog/service/web")], [8080])
        same([each["Type"] for each in node.json("/v1/health/checks/web")], ["ttl"])


def test_java(build):
    directory = project(build, "Main.java")
    run(directory, *MAVEN, "dependency:copy", f"-Dartifact={OPENAPI_GENERATOR}", "-DoutputDirectory=.",
        "-Dmdep.stripVersion")
    run(directory, "java", "-jar", "openapi-generator-cli.jar", "generate", "-g", "java", "-i", DOCUMENT)
    run(directory, *MAVEN, "compile", "dependency:copy-dependencies")
    use_client(build, directory, "java", "-cp", "target/classes:target/dependency/*", "Main.java")


def test_go(build):
    directory = project(build, "main.go")
    (directory / "api").mkdir()
    run(directory, "go", "mod", "init", "example")
    run(directory, "go", "run", OAPI_CODEGEN, "-package", "api", "-o", "api/api.go", DOCUMENT)
    run(directory, "go", "get", OAPI_RUNTIME)
    run(directory, "go", "mod", "tidy")
    use_client(build, directory, "go", "run", ".")


def test_typescript(build):
    directory = project(build, "main.mts")
    run(directory, "npm", "install", "--prefix", ".", "--ignore-scripts", "--no-audit", *NPM_PACKAGES)
    run(directory, "node_modules/.bin/openapi-typescript", DOCUMENT, "-o", "api.ts")
    run(directory, "node_modules/.bin/tsc", "--strict", "--module", "node16", "main.mts")
    use_client(build, directory, "node", "main.mjs")


if __name__ == "__main__":
    word = "".join(sys.argv[2:])
    run_cases([case for case in cases_in(globals()) if word in case.__name__], Path(sys.argv[1]).resolve())
