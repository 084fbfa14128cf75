#!/bin/bash
# Clients of a proxy keep working while real nodes are killed, frozen and restarted. SEED selects the sequence.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

TMPDIR=$WORK python3 -B "$HERE/outages.py" "$RAFTKVD" "$RK_BUILD/raftkv" || fail "outages.py"
finish
