#!/bin/bash
# Freezes, hotfixes and rollbacks past a rotation, through the command line and across a change of the leader.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
cluster_new 3 --acl on
cluster_start
export RAFTKV_ADDR=${CLIENT[1]}
RAFTKV_TOKEN=$(raftkv acl bootstrap --insecure-peers) || fail "acl bootstrap"
export RAFTKV_TOKEN
env -C "$WORK" python3 -B "$HERE/on_call_actions.py" || fail "on_call_actions.py"
finish
