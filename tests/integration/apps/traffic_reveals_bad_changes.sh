#!/bin/bash
# `raftkv app run --metrics` with real and with faulty Prometheus endpoints. Each case has a node of its own.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PYTHONPATH+=:$HERE
python_run "$TESTS_DIR/traffic/quick_trials.py"
finish
