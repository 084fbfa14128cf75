"""Runs the unmutated unit tests once, and records the duration and the line coverage of each suite."""
import hashlib
import json
import subprocess
import sys
from pathlib import Path

from operators import Mutant
from runner import Test, run_test
from workspace import Workspace, output_of

TIMEOUT_S = 600
COVERAGE = ["--coverage", "-O0", "-U_FORTIFY_SOURCE"]

# For each file that a suite executes: the lines that have code, and whether the suite executes them.
Coverage = dict[str, dict[str, bool]]


def suites_of(executable: Path) -> list[str]:
    usage = subprocess.run([str(executable), "--help"], text=True, stderr=subprocess.PIPE).stderr
    return usage.split("suites:")[1].split()


class Baseline:
    def __init__(self, workspace: Workspace, files: list[str]) -> None:
        self._workspace = workspace
        self._directory = workspace.output / "coverage"
        self._directory.mkdir(exist_ok=True)
        self._files = files
        self._objects: list[Path] = []
        self._coverage: dict[Test, Coverage] = {}
        for program in workspace.unit_programs:
            # The results are reused until the program or the list of files changes.
            digest = hashlib.sha256((workspace.build / program).read_bytes() + " ".join(files).encode())
            cache = self._directory / f"{digest.hexdigest()}.json"
            if not cache.exists():
                cache.write_text(json.dumps(self._measure(program)))
            for suite, seconds, coverage in json.loads(cache.read_text()):
                self._coverage[Test(program, suite, seconds)] = coverage

    def _instrumented_objects(self) -> list[Path]:
        for file in self._files[len(self._objects):]:
            target = self._directory / Path(file.replace("/", "-")).with_suffix(".o")
            if not self._workspace.compile(file, (self._workspace.root / file).read_text(), target, COVERAGE):
                sys.exit(f"cannot compile {file} with coverage")
            self._objects.append(target)
        return self._objects

    def _measure(self, program: str) -> list[tuple[str, float, Coverage]]:
        print(f"measuring the coverage of {program}", file=sys.stderr)
        executable = self._directory / "program"
        self._workspace.link(program, self._instrumented_objects(), executable, COVERAGE)
        results = []
        for suite in suites_of(executable):
            for counters in self._directory.glob("*.gcda"):
                counters.unlink()
            outcome = run_test(self._workspace, Test(program, suite, 0), executable, TIMEOUT_S, False)
            if outcome.failure:
                sys.exit(f"a test fails without a mutation: {outcome.failure}")
            results.append((suite, outcome.seconds, self._read_coverage()))
        return results

    def _read_coverage(self) -> Coverage:
        counters = [str(path) for path in self._directory.glob("*.gcda")]
        if not counters:
            return {}
        reports = output_of(["gcov", "--json-format", "--stdout", *counters], self._directory)
        coverage: Coverage = {}
        for report in reports.splitlines():
            for file in json.loads(report)["files"]:
                lines = {str(line["line_number"]): line["count"] > 0 for line in file["lines"]}
                if any(lines.values()):
                    coverage[file["file"].removeprefix(f"{self._workspace.output}/")] = lines
        return coverage

    def tests_for(self, mutant: Mutant) -> list[Test]:
        """Returns the suites that execute the mutated statement, fastest first."""
        tests = []
        for test, coverage in self._coverage.items():
            if mutant.file in coverage:
                lines = coverage[mutant.file]
                executed = [lines[str(line)] for line in mutant.statement_lines if str(line) in lines]
                # Constants and tables have no counters: any suite that executes the file may depend on them.
                if any(executed) or not executed:
                    tests.append(test)
        return sorted(tests, key=lambda test: test.seconds)
