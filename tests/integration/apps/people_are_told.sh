#!/bin/bash
# Blocking queries on the list of apps, and `raftkv app watch`, against a node with ACLs.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

PATH=$(realpath "$RK_BUILD"):$PATH
cluster_new 1 --acl on
cluster_start
export RAFTKV_ADDR=${CLIENT[1]}
RAFTKV_TOKEN=$(raftkv acl bootstrap --insecure-peers) || fail "acl bootstrap"
export RAFTKV_TOKEN
env -C "$WORK" python3 -B "$HERE/notifications.py" "$(realpath "$TESTS_DIR/../docs/guides/notifications.md")" ||
    fail "notifications.py"
finish
