#!/bin/bash
# Deletes, renames, purges and puts either do what they appear to do, or change nothing.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
env -C "$WORK" python3 -B "$HERE/deleting.py" || fail "deleting.py"
finish
