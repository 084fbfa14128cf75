#!/bin/bash
# What a restore keeps, what its undo brings back, and when it refuses to begin.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
env -C "$WORK" python3 -B "$HERE/kept.py" || fail "kept.py"
finish
