#!/bin/bash
# The sizes and quotas of folders, and the room that keys leave for services.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
env -C "$WORK" python3 -B "$HERE/quotas.py" || fail "quotas.py"
finish
