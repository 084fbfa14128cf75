#!/bin/bash
# After two of three nodes are lost, `raftkv recover` turns the third into a new cluster that keeps its whole log.
# It and returning former members reject each other. They can join once their data is wiped.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

RAFTKV=$RK_BUILD/raftkv

# refuses WORDS FLAG...: recover must fail with WORDS in its message.
refuses() {
    local words=$1 said
    shift
    said=$("$RAFTKV" recover "$@" 2>&1) && fail "recover did it: $*"
    case $said in
    *"$words"*) ;;
    *) fail "recover said '$said', not '$words'" ;;
    esac
}

# Accept either former member, because a follower may never contact node 1.
# shellcheck disable=SC2317 # wait_for calls it
one_was_refused() {
    log_says 2 'event=refused_by_peer' || log_says 3 'event=refused_by_peer'
}

cluster_new 3 --snapshot-entries 60 --trailing-entries 10
cluster_start
put_range 1 key/ 1 100
wait_for 10 "replicas level" nodes_are_level
cluster=$(node_field 1 .cluster_id)
refuses 'in use by another process' --data-dir "$WORK/d1" --cluster-id "$cluster"
nodes_kill 1 2 3
refuses 'which does not match --cluster-id' --data-dir "$WORK/d1" \
    --cluster-id 00000000000000000000000000000001
refuses 'raft.db is missing' --data-dir "$WORK/nothing" --cluster-id "$cluster"
[ ! -e "$WORK/nothing" ] || fail "a directory was made"
echo 'differs 64' >"$WORK/d1/differs"
refuses 'to differ from the others' --data-dir "$WORK/d1" --cluster-id "$cluster"
rm "$WORK/d1/differs"

"$RAFTKV" recover --data-dir "$WORK/d1" --cluster-id "$cluster" >"$WORK/out" 2>"$WORK/err" ||
    fail "recover: $(cat "$WORK/err")"
grep -q 'WARNING: never start the other 2 former members' "$WORK/err" || fail "no warning: $(cat "$WORK/err")"
refuses 'which does not match --cluster-id' --data-dir "$WORK/d1" --cluster-id "$cluster" # once is enough

three=$INITIAL
INITIAL=n1=${PEER[1]}
node_start 1
cluster_wait
[ "$(node_field 1 .cluster_id)" != "$cluster" ] || fail "the cluster id is the former one"
for i in 1 50 100; do
    expect_get 1 "key/$i" "$i"
done
put 1 after recovery
node_kill 1
node_start 1
cluster_wait
expect_get 1 after recovery

# The lost nodes return. They are a majority of the old cluster and are unaware of the recovery.
INITIAL=$three
node_start 2
node_start 3
wait_for 20 "node 2 ready" node_is_ready 2
wait_for 20 "a former member refused by node 1" one_was_refused
[ "$(node_field 2 .cluster_id)" = "$cluster" ] || fail "node 2 is of another cluster"
http GET "$(url 2)/v1/kv/after"
expect_status 404
put 1 after again
expect_get 1 after again
[ "$(node_field 1 .role)" = leader ] || fail "node 1 does not lead"

# With empty data directories, they can join.
nodes_kill 2 3
for i in 2 3; do
    rm -rf "$WORK/d$i"
    JOIN[$i]=${PEER[1]}
    node_start $i
    member_add $i 1
    wait_for 20 "node $i votes" voters_are 1 $i
done
cluster_wait
expect_get 3 after again
expect_get 2 key/77 77
wait_for 10 "replicas level" nodes_are_level
checksums_are_equal || fail "replicas differ"

finish
