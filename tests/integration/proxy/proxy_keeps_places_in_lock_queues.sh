#!/bin/bash
# An acquire with ?queue waits through a proxy like a blocking query, and keeps its place when a member fails.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

TMPDIR=$WORK python3 -B "$HERE/queues.py" "$RAFTKVD" "$RK_BUILD/raftkv" || fail "queues.py"
finish
