#!/bin/bash
# The first canary proves that a version can start, and the status shows missing starts and late exits.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
TMPDIR=$WORK python3 -B "$HERE/starts.py" "$RAFTKVD" "$@" || fail "starts.py"
finish
