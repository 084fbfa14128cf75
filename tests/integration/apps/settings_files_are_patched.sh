#!/bin/bash
# Every file that can be a layer can be read by pointer, patched by name, hotfixed and validated.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
cluster_new 1
RAFTKV_FEATURE_LEVEL_MAX=11 cluster_start
export RAFTKV_ADDR=${CLIENT[1]}

# A member of 0.5.0 could not decode these formats.
http PUT "$(url 1)/v1/schema/old/?format=jsonc" -d '{}'
[[ $BODY == *"level 12"* ]] || fail "a schema's format at level 11: $BODY"
http PUT "$(url 1)/v1/apps/definition/old" -d '{"Layers": [{"Name": "old", "Format": "env", "Optional": true}]}'
[[ $BODY == *"level 12"* ]] || fail "a layer's format at level 11: $BODY"
node_stop 1

cluster_start
env -C "$WORK" python3 -B "$HERE/settings_files.py" || fail "settings_files.py"
finish
