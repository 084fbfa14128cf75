#!/bin/bash
# A rebuild from a backup is killed before one of its steps while clients keep retrying, and is then repeated.
# SEED (default 1) chooses a sample of the steps. RK_ALL_STEPS=1 tests all of them.
# shellcheck source-path=SCRIPTDIR source=machines.sh
. "$(dirname "$0")/machines.sh"

# A sanitizer must be loaded before the shim.
SHIM=
[ "$SLOW" != 1 ] || SHIM=$(dirname "$(command -v raftkv)")/tests/integration/setup/interrupt.so
SHIM=$SHIM NET=$NET TMPDIR=$WORK python3 -B "$HERE/rebuilds.py" || fail "rebuilds.py"
: >"$WORK/nodes.log"
finish
