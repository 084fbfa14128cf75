#!/bin/bash
# A write through a proxy survives the loss of a member, and never returns to undo a later one.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

TMPDIR=$WORK python3 -B "$HERE/writes.py" "$RAFTKVD" "$RK_BUILD/raftkv" || fail "writes.py"
finish
