#!/bin/bash
# Kills all three nodes at once under load, ROUNDS times. After the restart, acknowledged writes exist, rejected
# ones do not, and all replicas are equal. For a long run: make check-integration
# ONLY=all_killed_at_once_under_load ROUNDS=100
ELECTION_MS=1000
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

rounds=${ROUNDS:-4}
cluster_new 3
cluster_start
checked=0
for ((round = 1; round <= rounds; round++)); do
    writers_start "round-$round" 16 0
    writers_advance "round-$round" $((RANDOM % 1000))
    nodes_kill 1 2 3
    nodes_start 1 2 3
    writers_stop "round-$round"
    load_verify_all "round-$round"
    checked=$((checked + LOAD_COUNT[acknowledged]))
    rm -f "$WORK/round-$round.acks"
done
note "$rounds rounds, $checked acknowledged writes, none lost; the last: $LOAD"
finish
