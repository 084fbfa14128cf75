"""Assertions, and a runner for test functions."""
import collections
import concurrent.futures
import functools
import os
import sys
import time
import traceback
import unittest
from collections.abc import Callable


class Failure(AssertionError):
    """A failed assertion whose message explains it without a traceback."""


def check(condition, message):
    if not condition:
        raise Failure(message)


def same(got, expected, what="value"):
    if got != expected:
        raise Failure(f"{what}: got {got!r:.2000}, expected {expected!r:.2000}")


def setting(name, default):
    """Reads an environment variable. The Makefile passes unset variables as empty ones."""
    return os.environ.get(name) or default


def cases_in(namespace):
    """CASE in the environment selects cases by a part of their names."""
    part = setting("CASE", "")
    cases = [case for name, case in namespace.items() if name.startswith("test_") and part in name]
    return cases or sys.exit(f"no case has {part!r} in its name")


def run_cases(cases, *arguments):
    """Calls each case with the arguments, prints the results, and exits."""
    counts = collections.Counter()
    for case in cases:
        began = time.monotonic()
        try:
            case(*arguments)
            verdict, detail = "PASS", f" ({time.monotonic() - began:.1f} s)"
        except unittest.SkipTest as reason:
            verdict, detail = "SKIP", f": {reason}"
        except (Exception, SystemExit):
            verdict, detail = "FAIL", f"\n{traceback.format_exc()}"
        counts[verdict] += 1
        print(f"{verdict}: {case.__name__}{detail}", flush=True)
    print(f"{counts['PASS']} passed, {counts['FAIL']} failed, {counts['SKIP']} skipped")
    sys.exit(1 if counts["FAIL"] or not counts else 0)


def run_cases_together(cases: list[Callable[[], None]]) -> None:
    """Like run_cases(), for independent cases that mostly wait."""
    with concurrent.futures.ThreadPoolExecutor(len(cases)) as pool:
        run_cases([functools.wraps(case)(functools.partial(pool.submit(case).result)) for case in cases])
