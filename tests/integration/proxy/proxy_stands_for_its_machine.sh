#!/bin/bash
# A named proxy keeps its machine's name, sessions and registrations through faults and restores.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

TMPDIR=$WORK python3 -B "$HERE/machine.py" "$RAFTKVD" "$RK_BUILD/raftkv" || fail "machine.py"
finish
