#!/bin/bash
# Five nodes tolerate the loss of any two, including the leader. With three down they reject requests, and they
# recover when one returns.
ELECTION_MS=1000
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 5
cluster_start
first=$LEADER
follower_find
second=$FOLLOWER
writers_start five 8 20
nodes_kill "$first" "$second"
wait_for 10 "another leader" leader_find
put "$LEADER" with-three yes
third=$LEADER
node_kill "$third"
# all_reject METHOD KEY [CURL ARGUMENT...]
all_reject() {
    local i
    for i in "${!PID[@]}"; do
        http_start "$i" "$1" "$(url "$i")/v1/kv/$2" "${@:3}"
    done
    for i in "${!PID[@]}"; do
        http_wait "$i"
        expect_status 500
    done
}
all_reject PUT with-two -d no
all_reject GET with-three
node_start "$third"
cluster_wait
for i in "${!PID[@]}"; do
    expect_get "$i" with-three yes
done
node_start "$first"
node_start "$second"
writers_stop five
load_verify_all five
note "$LOAD"
finish
