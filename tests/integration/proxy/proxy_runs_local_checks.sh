#!/bin/bash
# With --local-checks, a proxy runs the checks of its machine, and the machine's instances leave lookups with the proxy.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

TMPDIR=$WORK python3 -B "$HERE/local_checks.py" "$RAFTKVD" "$RK_BUILD/raftkv" || fail "local_checks.py"
finish
