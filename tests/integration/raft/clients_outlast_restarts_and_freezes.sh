#!/bin/bash
# Busy clients see no failure in a rolling restart, and a frozen leader neither holds up nor doubles their writes.

# A graceful stop resets some new connections unless the node may attach a socket filter.
export RK_CAPABILITIES=net_admin
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

TMPDIR=$WORK python3 -B "$HERE/busy_clients.py" "$RAFTKVD" || fail "busy_clients.py"
finish
