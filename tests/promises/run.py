#!/usr/bin/env python3
"""run.py BUILD [NAME...] -- runs the previous release's tests, unchanged, against today's programs.

A NAME is one of TESTS, and by default all of them run. exceptions.txt lists the failures that the changelog
announces. The logs are in BUILD/tests/promises.
"""
import collections
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

HERE = pathlib.Path(__file__).resolve().parent
TOP = HERE.parents[1]
PRODUCTS = ("clients", "deploy", "openapi.yaml")  # under test, like the programs
LIBRARIES = "libraries"
TESTS = ["contract_cases_hold", "manual_examples_work", LIBRARIES]


def rows(path: pathlib.Path) -> list[str]:
    return [line for line in path.read_text().splitlines() if line and line[0] != "#"]


def exceptions_read(version: str) -> dict[str, list[str]]:
    """Returns the allowed failures of each test. Exits unless each quotes an entry newer than the release."""
    changes = " ".join((TOP / "CHANGELOG.md").read_text().split(f"\n## {version} ")[0].split())
    changes = changes.partition("## ")[2]
    failures = collections.defaultdict(list)
    for row in rows(HERE / "exceptions.txt"):
        fields = [field.strip() for field in row.split(" | ")]
        if len(fields) != 3 or not all(fields) or fields[0] not in TESTS:
            sys.exit(f"exceptions.txt: expected TEST | FAILURE | CHANGELOG ENTRY: {row}")
        name, failure, entry = fields
        if entry not in changes:
            sys.exit(f"exceptions.txt: CHANGELOG.md has no such entry since release {version}: {entry}")
        failures[name].append(failure)
    return failures


def export(commit: str, tree: pathlib.Path) -> bool:
    """Writes the release's files, with today's products. Returns False if the history lacks the release."""
    repository = os.environ.setdefault("RK_GIT_DIR", str(TOP / ".git"))
    git = ["git", f"--git-dir={repository}"]
    # git exits with 1 for a missing commit. Any other failure must not turn into a skipped test.
    if not os.path.exists(repository) or subprocess.run(
            [*git, "rev-parse", "-q", "--verify", commit + "^{commit}"], capture_output=True).returncode == 1:
        return False
    subprocess.run(["tar", "-xC", tree, "--anchored", *(f"--exclude={name}" for name in PRODUCTS)],
                   input=subprocess.check_output([*git, "archive", commit]), check=True)
    subprocess.run(["cp", "-r", *PRODUCTS, tree], cwd=TOP, check=True)
    if shutil.which("go"):  # raises the program's version of Go to the library's, as `go get` does
        subprocess.run(["go", "mod", "tidy"], cwd=pathlib.Path(tree, "tests/libraries/go"), check=True)
    return True


def run_tests(tree: pathlib.Path, names: list[str]) -> dict[str, str]:
    """Returns the verdict of each test, and leaves its log in the current directory."""
    verdicts = {}
    if names != [LIBRARIES]:
        makefile = (tree / "tests/integration/module.am").read_text().replace("\\\n", " ")
        scripts = re.findall(r"^INTEGRATION_RUNS =(.*)", makefile, re.MULTILINE)[0].split()
        only = " ".join(name for name in names if name != LIBRARIES)
        output = subprocess.run([tree / "tests/integration/run", *scripts], env={**os.environ, "ONLY": only},
                                stdout=subprocess.PIPE, errors="replace").stdout
        if not output.endswith(" skipped\n"):
            sys.exit(f"the release's tests did not finish: {output[-2000:]}")
        verdicts = {name: verdict for verdict, name in re.findall(r"(?m)^(PASS|FAIL|SKIP): (\w+)", output)}
    if LIBRARIES in names:
        variables = {"RK_DEADLINE_FACTOR": "4", **os.environ, "PYTHONDONTWRITEBYTECODE": "1",
                     "PYTHONPATH": f"{tree}/tests/support:{tree}/clients/python"}
        with open(f"{LIBRARIES}.log", "w") as log:
            status = subprocess.run([tree / "tests/libraries/run.py", os.environ["RK_BUILD"]], env=variables,
                                    stdout=log, stderr=log).returncode
        verdicts[LIBRARIES] = "FAIL" if status else "PASS"
    return verdicts


def log_of(name: str) -> str:
    return pathlib.Path(f"{name}.log").read_text(errors="replace")


def is_excepted(name: str, texts: list[str]) -> bool:
    """Tells whether `texts` covers every failed case of a test, or else the assertion that stopped it."""
    log = log_of(name)
    failures = (re.findall(r"(?m)^ *(?:FAIL\b|not ok\b|\S+\.md:\d+: ).*", log)
                or re.findall(r"(?m)^FAILED.*", log)[:1])
    return bool(failures) and all(any(text in failure for text in texts) for failure in failures)


def judge(exceptions: dict[str, list[str]], tree: pathlib.Path, names: list[str]) -> None:
    verdicts = run_tests(tree, names)
    # A race in a released test cannot be repaired, so a test must fail twice.
    repeated = [name for name, verdict in verdicts.items()
                if verdict == "FAIL" and not is_excepted(name, exceptions[name])]
    for name in repeated:
        os.rename(f"{name}.log", f"{name}.first.log")
        print(f"REPEATED: {name}", flush=True)
    if repeated:
        verdicts |= run_tests(tree, repeated)
    counts: collections.Counter[str] = collections.Counter()
    for name, verdict in sorted(verdicts.items()):
        if verdict == "FAIL" and is_excepted(name, exceptions[name]):
            counts["SKIP"] += 1
            print(f"SKIP: {name}: fails as tests/promises/exceptions.txt describes")
        else:
            counts[verdict] += 1
            reasons = re.findall(r"(?m)^SKIPPED: (.*)", log_of(name))[:1] if verdict == "SKIP" else []
            print(verdict, name, *reasons, sep=": ")
            if verdict == "FAIL":
                print(re.sub(r"(?m)^", "  | ", log_of(name).rstrip()))
    print(f"{counts['PASS']} passed, {counts['FAIL']} failed, {counts['SKIP']} skipped")
    sys.exit(1 if counts["FAIL"] else 0)


def main() -> None:
    build, *names = sys.argv[1:]
    if unknown := set(names) - set(TESTS):
        sys.exit(f"unknown tests: {' '.join(sorted(unknown))}; choose from {' '.join(TESTS)}")
    version, commit, _ = rows(TOP / "tests/releases.txt")[0].split()
    exceptions = exceptions_read(version)
    os.environ["RK_BUILD"] = os.path.abspath(build)
    logs = pathlib.Path(build, "tests/promises")
    logs.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as tree:
        os.chmod(tree, 0o755)  # some tests run as another user
        if export(commit, pathlib.Path(tree)):
            os.chdir(logs)
            judge(exceptions, pathlib.Path(tree), names or TESTS)
        else:
            print(f"SKIP: the git history lacks release {version}\n0 passed, 0 failed, 1 skipped")


if __name__ == "__main__":
    main()
