#!/bin/bash
# A new node is added with a wrong address, removed, and added correctly. It adopts the new ID and becomes a voter
# without a restart. Before that, `member add` explains a node that has founded a cluster of its own.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 4
INITIAL=n1=${PEER[1]},n2=${PEER[2]},n3=${PEER[3]}
nodes_start 1 2 3
cluster_wait
INITIAL=n4=${PEER[4]}
node_start 4
wait_for 10 "node 4 to serve alone" node_is_ready 4
"$RK_BUILD/raftkv" --addr "$(url 1)" member add n4 "${PEER[4]}" >"$WORK/out" 2>&1 &
CHILDREN+=($!)
wait_for 10 "member add to name the cause" grep -q "n4 is running, but belongs to another cluster" "$WORK/out"
member_remove 4 1
! wait $! || fail "member add succeeded: $(cat "$WORK/out")"
unset 'CHILDREN[-1]'
node_kill 4
rm -r "$WORK/d4"

JOIN[4]=${PEER[1]}
node_start 4
wait_for 10 "node 4 waits to be added" readyz_says 4 "not a member yet"

right=${PEER[4]}
PEER[4]=127.0.0.1:1
member_add 4 1
wait_for 10 "node 4 is told its first id" readyz_says 4 "waiting for the leader to write this member down"
member_remove 4 1
PEER[4]=$right
member_add 4 1
wait_for 20 "four voters" voters_are 1 4
wait_for 10 "node 4 ready" node_is_ready 4
finish
