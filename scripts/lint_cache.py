#!/usr/bin/env python3
"""Runs a slow linter on the files that it has not yet passed with the same inputs.

usage: lint_cache.py CACHE clang-tidy BUILD [OPTION...] <FILES
       lint_cache.py CACHE shellcheck [OPTION...] <FILES

Run it from the top of the source tree. BUILD is the directory that has config.h, and each OPTION is passed
to the linter. A pass is recorded as an empty file in CACHE, named after a digest of everything that the
linter read. Failures are never recorded.
"""
import contextlib
import functools
import hashlib
import json
import os
import re
import shlex
import shutil
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

UNUSED_SECONDS_MAX = 30 * 24 * 3600


class Linter:
    def __init__(self, name: str) -> None:
        self.program = Path(shutil.which(name) or sys.exit(f"lint_cache.py: needs {name}")).resolve()
        # A rebuilt package can report the same version, so the program itself is an input too.
        output = subprocess.check_output([self.program, "--version"], text=True)
        self.identity = [re.findall(r".*version.*", output), digest(self.program), digest(Path(__file__))]

    def command(self, file: Path) -> list[str]:
        raise NotImplementedError

    def inputs(self, file: Path) -> list[Path]:
        """Lists the files that can affect the result."""
        raise NotImplementedError

    def key(self, file: Path) -> str | None:
        """Returns None if the inputs are unknown. Their paths differ between CI runs, and are left out."""
        try:
            contents = [digest(path) for path in self.inputs(file)]
        except (OSError, KeyError):
            return None
        return hashlib.sha256(repr([self.identity, str(file), contents]).encode()).hexdigest()


class ClangTidy(Linter):
    def __init__(self, build: str, options: list[str], files: list[Path]) -> None:
        super().__init__("clang-tidy-22")
        flags = Path("compile_flags.txt").read_text().splitlines()
        flags += shlex.split(subprocess.check_output(["pkg-config", "--cflags", "check"], text=True))
        self.identity += [flags, options]
        self.options = options
        self.flags = [f"-I{build}", *flags]
        self.included = self.scan(files)

    def scan(self, files: list[Path]) -> dict[Path, list[Path]]:
        """Lists what each file includes, and omits the files for which that fails."""
        # The compiler of the same installation finds the same headers, including those of the system.
        clang = str(self.program.with_name("clang"))
        words = [clang, "-D__clang_analyzer__", *self.flags, "-c"]
        commands = [{"directory": os.getcwd(), "file": name, "arguments": [*words, name, "-o", f"{name}.o"]}
                    for name in map(str, files)]
        scanner = [str(self.program.with_name("clang-scan-deps")), "--compilation-database=/dev/stdin"]
        scan = subprocess.run(scanner, input=json.dumps(commands), text=True, capture_output=True)
        if scan.returncode != 0:
            print(f"lint_cache.py: some passes cannot be recorded:\n{scan.stderr}", file=sys.stderr)
        rules = (rule.partition(": ") for rule in scan.stdout.replace("\\\n", " ").splitlines())
        return {Path(target.removesuffix(".o")): [*map(Path, names.split())] for target, _, names in rules}

    def command(self, file: Path) -> list[str]:
        return [str(self.program), "--quiet", *self.options, str(file), "--", *self.flags]

    def inputs(self, file: Path) -> list[Path]:
        return [*self.included[file], *files_above(file, ".clang-tidy")]


class ShellCheck(Linter):
    def __init__(self, options: list[str]) -> None:
        super().__init__("shellcheck")
        self.identity += [os.environ.get("SHELLCHECK_OPTS", ""), options]
        self.options = options

    def command(self, file: Path) -> list[str]:
        return [str(self.program), "--norc", *self.options, "--source-path=SCRIPTDIR", str(file)]

    def inputs(self, file: Path) -> list[Path]:
        # ShellCheck cannot list the files that it follows. Take every word that names a file on each line
        # that could source one.
        found = [file.resolve()]
        for script in found:
            for line in re.findall(r"(?:\bsource|(?<![\w.])\.)[ =].*", script.read_text(errors="replace")):
                for word in re.findall(r"[\w.-][\w./-]*", re.sub(r"\$\w+", " ", line)):
                    for directory in (Path(), file.parent, script.parent):
                        path = directory / word
                        if path.is_file() and path.resolve() not in found:
                            found.append(path.resolve())
        return found


def digest(path: Path) -> str:
    return digest_of_version(path, path.stat().st_ctime_ns)


@functools.cache
def digest_of_version(path: Path, _changed_ns: int) -> str:
    return hashlib.sha256(path.read_bytes()).hexdigest()


def files_above(file: Path, name: str) -> list[Path]:
    return [directory / name for directory in file.resolve().parents if (directory / name).is_file()]


def lint(linter: Linter, cache: Path, file: Path) -> str:
    """Returns "unchanged", "passed" or "failed"."""
    key = linter.key(file)
    outcome = "unchanged"
    if key is None or not os.path.exists(cache / key):
        result = subprocess.run(linter.command(file), stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        if result.returncode != 0:
            sys.stdout.buffer.write(result.stdout or f"{file}: exit status {result.returncode}\n".encode())
            return "failed"
        outcome = "passed"
        if key is None or key != linter.key(file):  # an input was edited while the linter ran
            return outcome
    with contextlib.suppress(OSError):  # a cache that cannot be written only costs time
        cache.mkdir(parents=True, exist_ok=True)
        (cache / key).touch()
    return outcome


def prune(cache: Path) -> None:
    with contextlib.suppress(OSError):
        for entry in cache.glob("[0-9a-f]" * 64):
            if entry.stat().st_mtime < time.time() - UNUSED_SECONDS_MAX:
                entry.unlink()


def main() -> int:
    linter: Linter
    files = [Path(name) for name in sys.stdin.read().splitlines()] if len(sys.argv) > 2 else []
    if len(sys.argv) >= 4 and sys.argv[2] == "clang-tidy":
        linter = ClangTidy(sys.argv[3], sys.argv[4:], files)
    elif sys.argv[2:3] == ["shellcheck"]:
        linter = ShellCheck(sys.argv[3:])
    else:
        sys.exit(__doc__)
    cache = Path(sys.argv[1])
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        outcomes = list(pool.map(lambda file: lint(linter, cache, file), files))
    prune(cache)
    print(f"{sys.argv[2]}: {len(outcomes)} files, of which {outcomes.count('unchanged')} had passed before")
    return int("failed" in outcomes)


if __name__ == "__main__":
    sys.exit(main())
