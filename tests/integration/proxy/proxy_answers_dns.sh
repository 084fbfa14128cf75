#!/bin/bash
# A proxy answers DNS as a member does, and saves its lookups for a restart during an outage. SEED selects the sequence.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

TMPDIR=$WORK python3 -B "$HERE/names.py" "$RAFTKVD" "$RK_BUILD/raftkv" || fail "names.py"
finish
