"""Both libraries install as their READMEs say, without a network."""
import os
import shutil
import subprocess
import sys
from pathlib import Path

from harness.cases import check
from world import CLIENTS, HERE, World, need, run

GO_REPOSITORY = "raftkv.example/raftkv"


def make_repository() -> Path:
    need("git")
    shutil.copytree(CLIENTS, "source/clients", copy_function=shutil.copyfile)
    run("chmod", "-R", "u+w", "source")
    os.environ.update(GIT_CONFIG_GLOBAL=os.path.abspath("gitconfig"))
    for words in ["init"], ["add", "."], ["commit", "-m", "clients"]:
        run("git", "-c", "user.name=Test", "-c", "user.email=test@example.com", *words, cwd="source")
    return Path("source").resolve()


def test_python_installs_from_a_checkout_and_from_git(world: World) -> None:
    source = make_repository()
    for target, origin in ("a", f"{source}/clients/python"), \
                          ("b", f"git+file://{source}#subdirectory=clients/python"):
        run(sys.executable, "-m", "pip", "install", "--no-index", "--no-build-isolation", "--no-cache-dir",
            "--target", target, origin)
        run(sys.executable, "-ES", "-c", "import raftkv.gunicorn; raftkv.start", cwd=target)
        check(Path(target, "raftkv/py.typed").exists(), "the package has no types")
    old = subprocess.run([sys.executable, "-ES", "-c", "import sys; sys.hexversion = 0; import raftkv"],
                         cwd="a", capture_output=True, text=True)
    check("ImportError: RaftKV needs Python 3.15" in old.stderr, f"an old Python gets: {old.stderr}")


def test_go_installs_from_git(world: World) -> None:
    """The conformance suite's driver is built from the checkout."""
    need("go")
    source = make_repository()
    Path("shop").mkdir()
    shutil.copy(HERE / "go/main.go", "shop")
    environment = os.environ | {"GOPRIVATE": "raftkv.example", "GOMODCACHE": os.path.abspath("modules"),
                                "GOFLAGS": "-modcacherw -buildvcs=false", "GIT_ALLOW_PROTOCOL": "file:https"}
    run("git", "config", "--global", f"url.file://{source}.insteadOf", f"https://{GO_REPOSITORY}")
    for words in ["mod", "init", "shop"], ["get", f"{GO_REPOSITORY}.git/clients/go@HEAD"], ["build"]:
        run("go", *words, cwd="shop", env=environment)


def test_go_unit_tests_have_no_races(world: World) -> None:
    need("go")
    run("go", "test", "-race", "-count=1", cwd=CLIENTS / "go")
