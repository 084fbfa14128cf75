#!/bin/bash
# Patches of a key are queued, and large values are parsed off the HTTP threads.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

TMPDIR=$WORK python3 -B "$HERE/patch_queue.py" "$RAFTKVD" || fail "patch_queue.py"
finish
