#!/bin/bash
# Commands never use a name that another machine holds, and no wait outlasts its connection.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

TMPDIR=$WORK python3 -B "$HERE/commands.py" "$RAFTKVD" "$RK_BUILD/raftkv" || fail "commands.py"
finish
