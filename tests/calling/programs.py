"""Builds the programs of docs/guides/calling-services.md. Each function returns the program's command."""
import shutil
import subprocess
from pathlib import Path

from harness.manual import code_block

HERE = Path(__file__).resolve().parent
SPRING_PACKAGES = """beans.factory.annotation boot boot.autoconfigure cloud.client.loadbalancer
    cloud.consul.serviceregistry context.event web.bind.annotation web.client""".split()


def save(path, head=""):
    path.write_text(head + code_block("guides/calling-services.md", path.name))
    return str(path)


def run(folder, *words):
    subprocess.run(words, cwd=folder, check=True)


def python(folder):
    return ["python3", save(folder / "service.py")]


def node(folder):
    run(folder, HERE / "../../scripts/npm-install.sh", HERE / "../clients", folder)
    return ["node", save(folder / "service.mjs")]


def go(folder):
    save(folder / "main.go")
    (folder / "go.mod").write_text("module service\nrequire github.com/hashicorp/consul/api v1.35.0\n")
    run(folder, "go", "build", "-mod=mod", "-buildvcs=false")
    return [str(folder / "service")]


def spring(folder):
    imports = "".join(f"import org.springframework.{name}.*;\n" for name in SPRING_PACKAGES)
    save(folder / "application.yml")
    save(folder / "Service.java", "package guide;\n" + imports)
    shutil.copyfile(HERE / "pom.xml", folder / "pom.xml")
    run(folder, "mvn", "-q", "-B", "validate", "dependency:copy-dependencies", "-DoutputDirectory=lib")
    run(folder, "javac", "-cp", "lib/*", "-d", ".", "Service.java")
    return ["java", "-XX:TieredStopAtLevel=1", "-cp", f"{folder}:{folder}/lib/*", "guide.Service"]


BUILDERS = {builder.__name__: builder for builder in (python, node, go, spring)}
