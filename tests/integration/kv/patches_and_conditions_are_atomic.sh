#!/bin/bash
# Concurrent patches all take effect, a conditional write has one winner, and caches can revalidate a key.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$PATH:/usr/sbin
TMPDIR=$WORK python3 -B "$HERE/derived_writes.py" "$RAFTKVD" || fail "derived_writes.py"
finish
