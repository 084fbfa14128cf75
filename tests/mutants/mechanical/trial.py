"""Builds one mutant and determines whether a test catches it."""
import filecmp
import sys
from pathlib import Path

from operators import Mutant
from runner import Test, run_test
from workspace import Workspace

SANITIZE = ["-fsanitize=address,undefined", "-fno-sanitize-recover=all"]
TIMEOUT_FACTOR = 5
TIMEOUT_S_MIN = 10
CONTROL_TIMEOUT_S = 600


class Trial:
    """The mutated and the original object of one file, both compiled with `flags`."""

    def __init__(self, workspace: Workspace, mutant: Mutant, flags: list[str]) -> None:
        self._workspace = workspace
        self._flags = flags
        self._linked: set[Path] = set()
        source = (workspace.root / mutant.file).read_text()
        self._mutated = workspace.output / "mutated.o"
        self._original = workspace.output / "original.o"
        if not workspace.compile(mutant.file, source, self._original, flags):
            sys.exit(f"cannot compile {mutant.file} without a mutation")
        self.is_viable = (workspace.compile(mutant.file, mutant.apply(source), self._mutated, flags) and
                          not filecmp.cmp(self._original, self._mutated, shallow=False))
        filecmp.clear_cache()

    def _run(self, test: Test, variant: Path, timeout_s: float) -> tuple[str, float]:
        executable = variant.with_suffix("") / test.program
        if executable not in self._linked:
            self._workspace.link(test.program, [variant], executable, self._flags)
            self._linked.add(executable)
        outcome = run_test(self._workspace, test, executable, timeout_s, self._flags == SANITIZE)
        return outcome.failure, outcome.seconds

    def _run_mutated(self, test: Test, expected_s: float) -> str:
        return self._run(test, self._mutated, max(TIMEOUT_S_MIN, TIMEOUT_FACTOR * expected_s))[0]

    def first_failure(self, tests: list[Test]) -> str:
        """Returns the first test that catches the mutant, or an empty string."""
        for test in tests:
            if not self._run_mutated(test, test.seconds):
                continue
            # A slow machine or an unreliable test must not count. The original has to pass now, and the
            # mutant has to fail again, with a timeout derived from the original's duration.
            control_failure, control_s = self._run(test, self._original, CONTROL_TIMEOUT_S)
            if control_failure:
                print(f"ignoring an unreliable test: {control_failure}", file=sys.stderr)
            elif failure := self._run_mutated(test, control_s):
                return failure
        return ""
