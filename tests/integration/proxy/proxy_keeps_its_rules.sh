#!/bin/bash
# What a proxy sends, repeats, stores and refuses, as mock nodes see it.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

TMPDIR=$WORK python3 -B "$HERE/rules.py" "$RK_BUILD/raftkv" || fail "rules.py"
finish
