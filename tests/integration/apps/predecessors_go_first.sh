#!/bin/bash
# Changes of shared layers wait for an app's predecessors, in a cluster with ACLs.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
cluster_new 3 --acl on
cluster_start
export RAFTKV_ADDR=${CLIENT[1]}
RAFTKV_TOKEN=$(raftkv acl bootstrap --insecure-peers) || fail "acl bootstrap"
export RAFTKV_TOKEN
env -C "$WORK" python3 -B "$HERE/predecessors.py" || fail "predecessors.py"
finish
