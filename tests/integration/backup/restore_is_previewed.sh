#!/bin/bash
# A restore shows what it would destroy and asks at a terminal, and an export warns about a prefix that matches too much.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
env -C "$WORK" python3 -B "$HERE/previews.py" || fail "previews.py"
finish
