#!/bin/bash
# The dry runs of kv put, patch, delete and import write nothing, and predict what the real commands then do.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
cluster_new 1 --acl on --max-txn-ops 64 --max-value-size 4096
cluster_start
export RAFTKV_ADDR=${CLIENT[1]}
RAFTKV_TOKEN=$(raftkv acl bootstrap --insecure-peers) || fail "acl bootstrap"
export RAFTKV_TOKEN
env -C "$WORK" python3 -B "$HERE/dry_runs.py" || fail "dry_runs.py"
finish
