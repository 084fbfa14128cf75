#!/bin/bash
# Nodes with empty directories do not replace a cluster that has data: by default not at all, and with
# bootstrap-wait = majority not after they have heard of it. A node with data that must stop warns that its directory may be the only copy.
ELECTION_MS=400
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

# A majority founds a cluster 2 s after it has started. That is also when nodes log a missing node as unreachable.
# After that line, this gives them the time for which a write waits for a leader.
keep_waiting() {
    local i
    for i in "${@:2}"; do
        wait_for 10 "node $i to give its reason" readyz_says "$i" "$1"
    done
    log_comes_to_say "$2" event=unreachable
    http PUT "$(url "$2")/v1/kv/key" -d empty
    expect_status 500
    for i in "${@:2}"; do
        readyz_says "$i" "$1" || fail "node $i says: $(fetch "$i" /readyz)"
        [ "$(node_field "$i" .term)" = 0 ] || fail "node $i took part in an election"
    done
}

stops_with_warning() {
    node_wait "$1" 20
    [ "$ENDED" = 1 ] || fail "node $1 exited with $ENDED"
    log_says "$1" "may hold the only copy" || fail "node $1 does not warn"
    log_says "$1" "$2" || fail "node $1 does not say: $2"
    : >"$WORK/n$1.log"
}

cluster_new 3 --bootstrap-wait majority
cluster_start
put 1 key kept
wait_for 10 "every node to have the key" nodes_are_level
nodes_kill 1 2
rm -r "$WORK/d1" "$WORK/d2"
nodes_start 1 2
for i in 1 2; do
    wait_for 10 "node $i to be refused" readyz_says "$i" "another data directory"
done
nodes_kill 1 2 3
: >"$WORK/n1.log"
nodes_start 1 2
keep_waiting "has learned that its cluster exists" 1 2

# A node that remembers tells the others, and it does not found a cluster alone either.
nodes_kill 1 2
rm -r "$WORK/d2"
: >"$WORK/n2.log"
nodes_start 1 2
keep_waiting "has learned that its cluster exists" 2
nodes_kill 1 2
three=$INITIAL
INITIAL=n1=${PEER[1]}
node_start 1
wait_for 10 "node 1 to wait" readyz_says 1 "has learned that its cluster exists"
http PUT "$(url 1)/v1/kv/key" -d empty
expect_status 500
node_kill 1
INITIAL=$three

# Nodes that never heard of the survivor wait for it only by default.
rm -r "$WORK/d1" "$WORK/d2"
: >"$WORK/n1.log"
FLAGS=()
nodes_start 1 2
keep_waiting "every one must answer" 1 2
nodes_kill 1 2
FLAGS=(--bootstrap-wait majority)
nodes_start 1 2
leader_wait
node_start 3
stops_with_warning 3 "founded a new cluster"
nodes_kill 1 2

# All machines have new addresses.
INITIAL=n1=127.0.0.11:1,n2=127.0.0.12:1,n3=127.0.0.13:1
node_start 3
stops_with_warning 3 "machines have new addresses"

# By default, a cluster forms once all are there, and afterwards runs with a majority.
rm -r "$WORK"/d[123]
INITIAL=$three
FLAGS=()
cluster_start
put 1 key new
nodes_kill 1 2 3
nodes_start 2 3
wait_for 15 "two of three to serve" get_is 2 key new
nodes_kill 2 3

# A cluster of one member is installed again with three.
rm -r "$WORK"/d[123]
INITIAL=n1=${PEER[1]}
node_start 1
wait_for 10 "a single node" node_is_ready 1
put 1 key single
node_stop 1
INITIAL=$three
: >"$WORK/n2.log"
nodes_start 1 2 3
stops_with_warning 1 "which has only this node"
keep_waiting "every one must answer" 2 3
finish
