#!/bin/bash
# A rollout names the cause of its wait, steps back from harm, and blames no stranger on its candidate.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
TMPDIR=$WORK python3 -B "$HERE/waits.py" "$RAFTKVD" "$@" || fail "waits.py"
finish
