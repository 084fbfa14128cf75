"""The cases of `make check-traffic`."""
import shutil
import subprocess
from pathlib import Path

from harness.cases import check
from running import run_all
from running_shop import Shop
from trial import GOOD, HERE, Program, gunicorn, under_traffic

COPIES = 8
GOOD_CHANGES = 20
# The servers reread their files, because restarting all of them for each change would take too long.
RELOAD = ["--validate=true", "--reload-command=true"]


def run_trial(shop: Shop, name: str, program: Program) -> None:
    with under_traffic(shop, lambda port: RELOAD + program(port), COPIES) as trial:
        trial.expect_passed(f"{name}-cold")
        trial.expect_stopped("errors", error_rate=0.3)
        trial.expect_stopped("latency", delay_ms=5 * GOOD["delay_ms"])
        for number in range(1, GOOD_CHANGES + 1):
            trial.expect_passed(f"{name}-{number}")


def test_python(shop: Shop) -> None:
    check(shutil.which("gunicorn"), "gunicorn is not installed: run scripts/bootstrap.sh")
    run_trial(shop, "python", gunicorn)


def test_spring(shop: Shop) -> None:
    check(shutil.which("mvn") and shutil.which("javac"), "install Maven and a JDK, version 25 or later")
    subprocess.run(["mvn", "-q", "-B", "-f", HERE / "pom.xml", "validate", "dependency:build-classpath",
                    f"-Dmdep.outputFile={Path.cwd()}/classpath"], check=True)
    classpath = "classes:" + Path("classpath").read_text()
    subprocess.run(["javac", "-cp", classpath, "-d", "classes", str(HERE / "Shop.java")], check=True)
    run_trial(shop, "spring", lambda port: [
        "--check=http:/actuator/health", "--metrics=http:/actuator/prometheus",
        "--", "java", "-XX:TieredStopAtLevel=1",
        "-XX:+UseSerialGC", "-Xmx96m", "-cp", classpath, "shop.Shop", str(port), f"{port}.json"])


if __name__ == "__main__":
    run_all(globals())
