#!/usr/bin/env python3
"""record.py PAGE BLOCK COMMAND...

Runs a benchmark and replaces the block BLOCK of PAGE (relative to the source tree) with its standard output.
With an empty PAGE, only runs the benchmark.

The output is taken from the benchmark's own process. Results that are copied from a terminal or a log of make
can pick up compiler messages and the output of other benchmarks."""
import os
import re
import subprocess
import sys

from page import machine, put_block, version

SOURCE = os.path.normpath(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../.."))
# The exit status of a valid run that missed a target. It is recorded, or the page would show only lucky runs.
TARGET_MISSED = 3


def release_of(source: str) -> str:
    with open(os.path.join(source, "configure.ac"), encoding="utf-8") as file:
        return str(re.findall(r"AC_INIT\(\[\w+\], *\[(.*?)\]", file.read())[0])


def label_of(source: str, page: str) -> str:
    """Names the machine only if the page's introduction does not."""
    with open(os.path.join(source, page), encoding="utf-8") as file:
        introduction = file.read().split("<!--")[0]
    place = "" if machine() in introduction else f" on {machine()}"
    return f"Measured with RaftKV {release_of(source)}{version(source)}{place}."


def record(source: str, page: str, block: str, command: list[str]) -> None:
    label = label_of(source, page)  # first, so that modified sources are rejected before a long run
    run = subprocess.run(command, stdout=subprocess.PIPE, encoding="utf-8", check=False)
    print(run.stdout, end="")
    if run.returncode not in (0, TARGET_MISSED):
        sys.exit(f"the benchmark failed, so {page} was not changed")
    put_block(os.path.join(source, page), block, [label, "", *run.stdout.strip().split("\n")])
    if run.returncode == TARGET_MISSED:
        sys.exit("the results were recorded, but a target was missed")


def main() -> None:
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    page, block, *command = sys.argv[1:]
    if not page:
        os.execvp(command[0], command)
    record(SOURCE, page, block, command)


if __name__ == "__main__":
    main()
