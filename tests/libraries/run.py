#!/usr/bin/env python3
"""run.py BUILD [WORD...] -- runs the tests of clients/ whose file or name contains a WORD, or all of them."""
import concurrent.futures
import functools
import os
import sys
import tempfile

import conformance
import conformance_calls
import failover
import frameworks
import installing
import python_api
import python_embedding
import python_local
import python_processes
import python_stops
import python_transparency
import under_gunicorn
from harness.cases import cases_in, run_cases
from world import HERE, run, run_alone

MODULES = (installing, conformance, conformance_calls, under_gunicorn, python_processes, python_api,
           python_embedding, python_local, python_stops, python_transparency, failover, frameworks)
JOBS = 6  # the cases mostly wait


def main() -> None:
    build, *words = sys.argv[1:]
    cases = [case for module in MODULES for case in cases_in(vars(module))
             if any(word in f"{module.__name__}.{case.__name__}" for word in words or [""])]
    if not words:  # the other recipes need the packages that `make check-frameworks` installs
        cases = [case for case in cases if case.__module__ != "frameworks" or "uwsgi" in case.__name__]
    for name in [name for name in os.environ if name.startswith("RAFTKV_")]:
        del os.environ[name]  # they would direct the tests to the user's cluster
    os.environ["RAFTKV_PORT_WAIT"] = "0"  # most subjects never open their port
    with tempfile.TemporaryDirectory() as programs, concurrent.futures.ProcessPoolExecutor(JOBS) as pool:
        os.environ.update(PATH=f"{programs}:{os.path.abspath(build)}:{os.environ['PATH']}", no_proxy="*",
                          GOFLAGS="-buildvcs=false", GOPROXY="off", GOTOOLCHAIN="local")
        run("go", "build", "-race", "-o", f"{programs}/go-driver", cwd=HERE / "go")
        run_cases([functools.wraps(case)(functools.partial(pool.submit(run_alone, case).result))
                   for case in cases])


if __name__ == "__main__":
    main()
