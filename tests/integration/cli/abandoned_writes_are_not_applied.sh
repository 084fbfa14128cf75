#!/bin/bash
# A write that raftkv has given up is not applied when it reaches a node later.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
cluster_new 1
cluster_start
RAFTKV_ADDR=${CLIENT[1]} python3 -B "$HERE/abandoned_writes.py" || fail "abandoned_writes.py"
finish
