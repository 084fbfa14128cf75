#!/bin/bash
# A node that is behind serves those who still wait, and one with little memory refuses connections instead of aborting.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

TMPDIR=$WORK python3 -B "$HERE/overload.py" "$RAFTKVD" "$SLOW" || fail "overload.py"
finish
