#!/bin/bash
# Held settings and the secrets that a rollback keeps, against a node with ACLs.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
cluster_new 1 --acl on --max-state-size 512KiB
cluster_start
export RAFTKV_ADDR=${CLIENT[1]}
RAFTKV_TOKEN=$(raftkv acl bootstrap --insecure-peers) || fail "acl bootstrap"
export RAFTKV_TOKEN
env -C "$WORK" python3 -B "$HERE/held_settings.py" || fail "held_settings.py"
finish
