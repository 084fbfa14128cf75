#!/bin/bash
# kill -9 of a follower under load: the other two go on, and it catches up when it is back.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

rounds=${ROUNDS:-2}
cluster_new 3
cluster_start
for ((round = 1; round <= rounds; round++)); do
    follower_find
    killed=$FOLLOWER
    writers_start "round-$round" 8 0
    writers_advance "round-$round" 300
    node_kill "$killed"
    writers_advance "round-$round" 200
    node_start "$killed"
    wait_for 20 "node $killed ready" node_is_ready "$killed"
    writers_stop "round-$round"
    load_verify_all "round-$round"
done
note "$rounds rounds; the last: $LOAD"
finish
