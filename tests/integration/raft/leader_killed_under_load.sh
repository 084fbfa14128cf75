#!/bin/bash
# kill -9 of the leader under load, ROUNDS times: another leads soon, no acknowledged write is lost,
# what was refused did not happen, and the old one comes back and catches up.
ELECTION_MS=1000
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

rounds=${ROUNDS:-3}
cluster_new 3
cluster_start
gaps=()
for ((round = 1; round <= rounds; round++)); do
    leader_wait
    killed=$LEADER
    writers_start "round-$round" 8 0
    writers_advance "round-$round" $((RANDOM % 1000))
    node_kill "$killed"
    wait_for 10 "another leader" leader_find
    node_start "$killed"
    wait_for 20 "node $killed ready" node_is_ready "$killed"
    writers_stop "round-$round"
    gaps+=("${LOAD_COUNT[gap_ms]}")
    load_verify_all "round-$round"
done
note "$rounds rounds; the last: $LOAD; longest time without an acknowledgement, each round: ${gaps[*]} ms"
finish
