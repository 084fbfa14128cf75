#!/bin/bash
# The default refusals of kv sync, copy, export, import and revert, and random sequences of syncs, hotfixes and reverts.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
cluster_new 1 --acl on --max-txn-ops 64
cluster_start
export RAFTKV_ADDR=${CLIENT[1]}
RAFTKV_TOKEN=$(raftkv acl bootstrap --insecure-peers) || fail "acl bootstrap"
export RAFTKV_TOKEN
env -C "$WORK" python3 -B "$HERE/safeguards.py" || fail "safeguards.py"
env -C "$WORK" python3 -B "$HERE/sync_model.py" || fail "sync_model.py"
finish
