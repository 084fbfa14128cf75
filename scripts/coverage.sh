#!/bin/sh
# coverage.sh [--missing] -- builds src/raft for gcov in build-coverage/, runs the core's tests (unit, scenarios,
# simulator, model checker) and prints their coverage. Fails below a minimum, which may only be raised.
set -eu
cd "$(dirname "$0")/.."
. scripts/lib.sh
branches_min=995 # of a thousand

[ -x configure ] || autoreconf -fi
mkdir -p build-coverage
cd build-coverage
srcdir=..
export srcdir
[ -f Makefile ] || "$srcdir/configure" -q --enable-coverage CFLAGS=-g
find . -name '*.gcda' -exec rm -f {} +
quietly build.log make -s -j"$(cores)" tests/unit/raft_tests tests/scenarios/run tests/sim/raftkv-sim \
    tests/sim/raftkv-small-worlds
quietly run.log tests/unit/raft_tests
quietly run.log tests/scenarios/run
quietly run.log tests/sim/raftkv-sim
quietly run.log tests/sim/raftkv-small-worlds --terms 1 --entries 1 --crashes 1 --slow-disk
python3 "$srcdir/scripts/coverage.py" . $branches_min "$@"
