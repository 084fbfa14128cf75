#!/bin/bash
# Blocking queries at each of three nodes. They survive a leader change, are dropped when the client disconnects,
# and are all answered when a node stops.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"
BLOCKING=$HERE/../blocking.py

# Sets ANSWER_STATUS, ANSWER_INDEX and ANSWER_MS from the file of a read that is over.
answer_read() {
    read -r ANSWER_STATUS ANSWER_INDEX ANSWER_MS <"$1" || fail "no answer in $1"
}

# Starts a blocking read at node $1 with index $2, its answer to the file $3.
wait_start() {
    wait_for 10 "earlier blocking reads to end" watchers_are "$1" 0
    python3 "$BLOCKING" wait watched "$2" 10m "$(url "$1")" >"$3" &
    CHILDREN+=($!)
    WAITER=$!
    wait_for 10 "the blocking read" watchers_are "$1" 1
}

cluster_new 3
cluster_start
catalog_wait
mapfile -t all < <(for i in 1 2 3; do url $i; done)
python3 "$BLOCKING" cases "${all[@]}" || fail "the cases do not hold"

# The leader dies while somebody waits at a follower.
follower_find
put 1 watched first
http GET "$(url "$FOLLOWER")/v1/kv/watched"
index=$(header X-Consul-Index)
wait_start "$FOLLOWER" "$index" "$WORK/waited"
node_kill "$LEADER"
leader_wait
put "$LEADER" watched second
wait "$WAITER"
answer_read "$WORK/waited"
[ "$ANSWER_STATUS" = 200 ] || fail "after the election: status $ANSWER_STATUS"
[ "$ANSWER_INDEX" -gt "$index" ] || fail "after the election: index $ANSWER_INDEX, was $index"
note "woken after $ANSWER_MS ms, an election among them"

# A query whose client disconnects is dropped long before its timeout.
# shellcheck disable=SC2317 # wait_for calls it
holds_nobody() {
    [ -z "$(ss -Htn state established state close-wait "( sport = :${CLIENT[$1]##*:} )")" ]
}

wait_start "$FOLLOWER" "$ANSWER_INDEX" "$WORK/gone"
kill -KILL "$WAITER"
wait "$WAITER" 2>/dev/null
wait_for 10 "the node to forget who went" holds_nobody "$FOLLOWER"

# A stopping node answers its blocking queries with the current data.
index=$ANSWER_INDEX
wait_start "$FOLLOWER" "$index" "$WORK/stopped"
node_stop "$FOLLOWER"
wait "$WAITER"
answer_read "$WORK/stopped"
[ "$ANSWER_STATUS $ANSWER_INDEX" = "200 $index" ] || fail "at SIGTERM: $ANSWER_STATUS $ANSWER_INDEX"
note "answered $ANSWER_MS ms after it began, by a node that stopped"
finish
