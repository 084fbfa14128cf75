#!/bin/bash
# Every file that can be a layer can be read by pointer, patched by name, hotfixed and validated.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
cluster_new 1
cluster_start
export RAFTKV_ADDR=${CLIENT[1]}
env -C "$WORK" python3 -B "$HERE/settings_files.py" || fail "settings_files.py"
finish
