#!/bin/bash
# Programs start without a quorum, and a canary returns to the stable version without failing its rollout.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
TMPDIR=$WORK python3 -B "$HERE/outages.py" "$RAFTKVD" "$@" || fail "outages.py"
finish
