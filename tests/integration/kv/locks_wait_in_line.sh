#!/bin/bash
# Acquires with ?queue get a lock in the order in which they asked, and one that gave up never gets it.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

TMPDIR=$WORK python3 -B "$HERE/lock_queue.py" "$RAFTKVD" || fail "lock_queue.py"
finish
