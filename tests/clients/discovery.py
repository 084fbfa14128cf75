#!/usr/bin/env python3
"""discovery.py BUILD_DIR [WORD...] -- stock programs register and find services at three real nodes.

Runs each function `test_*` of with_*.py, or those with one of the words in their name. A test has services of
its own. The last line counts them; exit 1 if one failed. Needs tests/bench in PYTHONPATH."""
import os
import subprocess
import sys

import with_libraries
import with_proxies
import with_resolvers
from harness.cases import run_cases
from programs import Registry, environment_prepare

MODULES = (with_libraries, with_resolvers, with_proxies)  # the last test kills a node


def tests_choose(words):
    return [test for module in MODULES for name, test in vars(module).items()
            if name.startswith("test_") and (not words or any(word in name for word in words))]


def npm_install(build):
    into, here = f"{build}/tests/clients/npm", with_libraries.HERE
    subprocess.run([f"{here}/../../scripts/npm-install.sh", here, into], check=True)
    os.environ["NODE_PATH"] = f"{into}/node_modules"


def main():
    tests = tests_choose(sys.argv[2:])
    if len(sys.argv) < 2 or not tests:
        sys.exit(__doc__)
    build = os.path.abspath(sys.argv[1])
    npm_install(build)  # while the user's proxy is still set
    environment_prepare()
    os.environ["RAFTKV_ELECTION_TIMEOUT"] = "2s"  # a busy machine must not cause an election
    with Registry(build) as cluster:
        run_cases(tests, cluster)


if __name__ == "__main__":
    main()
