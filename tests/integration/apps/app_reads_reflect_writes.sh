#!/bin/bash
# A read of an app reflects every acknowledged write, on each node and with each kind of read. Merging continues after
# a restore and a failover, and a forgotten value leaves the files. The cases are in merges.py.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

TMPDIR=$WORK python3 -B "$HERE/merges.py" "$RAFTKVD" "$RK_BUILD/raftkv" || fail "merges.py"
finish
