#!/bin/bash
# Each member's log tells when and why a service was down or a lock was lost, and tells it once.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

TMPDIR=$WORK python3 -B "$HERE/outages.py" "$RAFTKVD" || fail "outages.py"
finish
