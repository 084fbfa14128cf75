#!/bin/bash
# top, status --watch and the lines of progress, at a pseudo-terminal.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

driver=$HERE/terminal.py
cluster_new 3
cluster_start
catalog_wait
put 1 a b
export RAFTKV_ADDR=${CLIENT[1]}
"$RK_BUILD/raftkv" kv export >"$WORK/keys.json" || fail "kv export"
(cd "$WORK" && python3 "$driver" "$RK_BUILD/raftkv" "${PID[1]}") || fail "at a terminal"
node_wait 1
finish
