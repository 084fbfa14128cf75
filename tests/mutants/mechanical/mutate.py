#!/usr/bin/env python3
"""Draws random mutants and reports which of them the tests catch. Run it as root in the build directory.

Results are appended to SAMPLE, and an interrupted run continues where it stopped. To exclude a survivor from
the score, change its result to "equivalent" and give the reason in the last column. The next run draws a
replacement.
"""
import argparse
import contextlib
import random
import sys
import tempfile
from collections import Counter
from pathlib import Path
from typing import NamedTuple

from baseline import Baseline
from operators import Mutant
from runner import Test
from scope import AREAS, SCRIPT_PROGRAMS, Area, expand, population
from trial import SANITIZE, Trial
from workspace import Workspace

SCRIPT_SECONDS = 30


class Row(NamedTuple):
    area: str
    file: str
    line: str
    column: str
    mutation: str
    result: str  # caught, survived, equivalent, or dropped (does not compile, or compiles to the same code)
    detail: str  # the failed test, or the reason for equivalence


def key_of(mutant: Mutant | Row) -> tuple[str, str, str, str]:
    return mutant.file, str(mutant.line), str(mutant.column), mutant.mutation


def read_sample(path: Path) -> list[Row]:
    return [Row(*line.split("\t")) for line in path.read_text().splitlines()[1:]] if path.exists() else []


def write_sample(path: Path, rows: list[Row]) -> None:
    path.write_text("".join("\t".join(row) + "\n" for row in [Row._fields, *rows]))


def print_score(rows: list[Row]) -> None:
    for name in [area.name for area in AREAS] + ["total"]:
        counts = Counter(row.result for row in rows if name in (row.area, "total"))
        print(f"{name}: {counts['caught']} of {counts['caught'] + counts['survived']} caught; "
              f"{counts['equivalent']} equivalent, {counts['dropped']} dropped")


class Experiment:
    def __init__(self, workspace: Workspace, runs_scripts: bool) -> None:
        self.mutants = population(workspace.root)
        self._workspace = workspace
        self._runs_scripts = runs_scripts
        self._baseline = Baseline(workspace, sorted({mutant.file for mutant in self.mutants}))

    def _scripts(self, area: Area) -> list[Test]:
        root = self._workspace.root
        return [Test(SCRIPT_PROGRAMS[0], str(path.relative_to(root)), SCRIPT_SECONDS)
                for path in expand(root / "tests", area.scripts) if self._runs_scripts]

    def _result(self, mutant: Mutant) -> tuple[str, str]:
        suites = self._baseline.tests_for(mutant)
        trial = Trial(self._workspace, mutant, [])
        if not trial.is_viable:
            return "dropped", "-"
        if failure := trial.first_failure(suites):
            return "caught", failure
        if suites and (failure := Trial(self._workspace, mutant, SANITIZE).first_failure(suites)):
            return "caught", f"{failure} (sanitizers)"
        scripts = self._scripts(self.mutants[mutant])
        if scripts and (failure := Trial(self._workspace, mutant, []).first_failure(scripts)):
            return "caught", failure
        return "survived", "-" if suites else "no unit test executes the statement"

    def run(self, mutant: Mutant) -> Row:
        row = Row(self.mutants[mutant].name, *key_of(mutant), *self._result(mutant))
        print(f"{row.file}:{row.line}:{row.column}: {row.mutation}: {row.result}: {row.detail}", flush=True)
        return row


def draw(experiment: Experiment, sample: Path, seed: int, count: int, areas: list[str] | None) -> None:
    mutants = [mutant for mutant, area in experiment.mutants.items() if not areas or area.name in areas]
    print(f"drawing from {len(mutants)} mutants", file=sys.stderr)
    random.Random(seed).shuffle(mutants)
    for mutant in mutants:
        rows = read_sample(sample)
        if sum(row.result in ("caught", "survived") for row in rows) >= count:
            break
        if key_of(mutant) not in map(key_of, rows):
            row = experiment.run(mutant)
            write_sample(sample, read_sample(sample) + [row])


def rerun(experiment: Experiment, sample: Path) -> None:
    mutants = {key_of(mutant): mutant for mutant in experiment.mutants}
    for survivor in read_sample(sample):
        if survivor.result != "survived":
            continue
        if key_of(survivor) not in mutants:
            print(f"{survivor.file}:{survivor.line}: skipped because the source has changed", file=sys.stderr)
            continue
        result = experiment.run(mutants[key_of(survivor)])
        write_sample(sample, [result if row == survivor else row for row in read_sample(sample)])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("sample", type=Path, metavar="SAMPLE", help="the results, as tab-separated values")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=100, help="non-equivalent mutants (default 100)")
    parser.add_argument("--area", action="append", choices=[area.name for area in AREAS])
    parser.add_argument("--rerun", action="store_true", help="only test the survivors in SAMPLE again")
    parser.add_argument("--unit-only", action="store_true", help="skip the tests with real nodes")
    parser.add_argument("--scratch", type=Path, help="keep the scratch copy here for the next run")
    arguments = parser.parse_args()
    if not Path("config.status").exists():
        parser.error("the current directory is not a configured build directory")

    with contextlib.ExitStack() as stack:
        scratch = arguments.scratch or Path(stack.enter_context(tempfile.TemporaryDirectory()))
        workspace = Workspace(Path(__file__).resolve().parents[3], Path.cwd(), scratch.resolve())
        experiment = Experiment(workspace, not arguments.unit_only)
        if arguments.rerun:
            rerun(experiment, arguments.sample)
        else:
            draw(experiment, arguments.sample, arguments.seed, arguments.count, arguments.area)
    print_score(read_sample(arguments.sample))


if __name__ == "__main__":
    main()
