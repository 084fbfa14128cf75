#!/bin/bash
# Runs the tests of corrupt logs and snapshots again, with encryption at rest.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

export RAFTKV_ENCRYPTION_KEY_FILE=$TESTS_DIR/data/directories/encrypted.keys
# The scripts are not in CHILDREN: if they were killed, they would leave their nodes running.
declare -A running=()
for script in storage/shortened_log_is_refilled snapshots/damaged_snapshot_is_not_served; do
    "$TESTS_DIR/integration/$script.sh" &
    running[$script]=$!
done
for script in "${!running[@]}"; do
    wait "${running[$script]}" || fail "$script"
done
finish
