#!/bin/bash
# `raftkv app run` and the guide's Python client, with real programs. Each case has a node of its own.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
TMPDIR=$WORK python3 -B "$HERE/running.py" "$RAFTKVD" "$@" || fail "running.py"
finish
