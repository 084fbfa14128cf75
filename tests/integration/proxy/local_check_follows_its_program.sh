#!/bin/bash
# A proxy with --local-checks reports its program's health to a cluster, and keeps a dead machine's instance out of lookups.
# proxy_runs_local_checks.sh has the cases that need network namespaces.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

TMPDIR=$WORK python3 -B "$HERE/local_check_on_loopback.py" "$RAFTKVD" "$RK_BUILD/raftkv" || fail "local_check_on_loopback.py"
finish
