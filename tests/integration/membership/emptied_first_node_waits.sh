#!/bin/bash
# The first node of a grown cluster restarts with an empty directory and settings that name no other member. It founds no
# cluster, whether the others have a leader, campaign in vain, or are only learners. The nodes use TLS.
ELECTION_MS=400
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

# The write waits for a leader for longer than the node would take to found a cluster.
restart_empty() {
    rm -r "$WORK/d1"
    : >"$WORK/n1.log"
    node_start 1
    log_comes_to_say 1 event=cluster_exists
    http PUT "$(url 1)/v1/kv/key" -d empty
    expect_status 500
    [ "$(node_field 1 .term)" = 0 ] || fail "node 1 took part in an election"
}

# Returns once node 2 has had no leader for six election timeouts.
lose_quorum() {
    node_kill 1
    http PUT "$(url 2)/v1/kv/other" -d lost
    expect_status 500
    cp -a "$WORK/d1" "$WORK/kept"
}

regain_quorum() {
    readyz_says 1 "has learned that its cluster exists" || fail "node 1 says: $(fetch 1 /readyz)"
    node_kill 1
    rm -r "$WORK/d1"
    mv "$WORK/kept" "$WORK/d1"
    node_start 1
    cluster_wait
}

# An election leaves the outcome unknown, and the node may have joined all the same.
# shellcheck disable=SC2317 # wait_for calls it
is_replaced() {
    "$RK_BUILD/raftkv" member replace n1 n1 "${PEER[1]}" || get_is 1 key kept
}

cluster_new 3
cluster_use_tls
INITIAL=n1=${PEER[1]}
JOIN[2]=${PEER[1]} JOIN[3]=${PEER[1]}
export RAFTKV_ADDR
RAFTKV_ADDR=$(urls)
node_start 1
cluster_wait
put 1 key kept

node_start 2
wait_for 10 "node 2 to wait" readyz_says 2 "waiting to be added"
"$RK_BUILD/raftkv" member add n2 "${PEER[2]}" --learner || fail "add a learner"
cluster_wait
lose_quorum
restart_empty
regain_quorum

wait_for 20 "the promotion" "$RK_BUILD/raftkv" member promote n2
wait_for 20 "two voters" voters_are 2 2
lose_quorum
restart_empty
regain_quorum

node_start 3
"$RK_BUILD/raftkv" member add n3 "${PEER[3]}" || fail "add a voter"
wait_for 10 "every node to have the change" nodes_are_level
node_kill 1
wait_for 15 "the others to serve" get_is 2 key kept
restart_empty
wait_for 10 "node 1 to name the remedy" readyz_says 1 "replace the member"

# The replacement has another ID than the one that the node derives from its settings.
for _ in 1 2; do
    wait_for 60 "the replacement" is_replaced
    wait_for 15 "node 1 to serve" get_is 1 key kept
    ! grep level=error "$WORK"/n?.log || fail "an ordinary join logged an error"
    node_kill 1
    wait_for 15 "the others to serve" get_is 2 key kept
    restart_empty
done
finish
