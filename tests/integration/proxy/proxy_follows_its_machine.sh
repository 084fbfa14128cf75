#!/bin/bash
# What runs on a machine stays offered when the machine is replaced, cloned, rebooted or moved, and nothing else does.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

TMPDIR=$WORK python3 -B "$HERE/identity.py" "$RAFTKVD" "$RK_BUILD/raftkv" || fail "identity.py"
finish
