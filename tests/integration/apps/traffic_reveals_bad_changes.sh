#!/bin/bash
# `raftkv app run --metrics` with real and with faulty Prometheus endpoints. Each case has a node of its own.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
PYTHONPATH+=:$HERE
TMPDIR=$WORK python3 -B "$TESTS_DIR/traffic/quick_trials.py" "$RAFTKVD" "$@" || fail "quick_trials.py"
finish
