#!/bin/bash
# SQLite silently truncates a corrupt WAL. A node whose log is shorter than its high-water mark reports that, and
# neither votes nor campaigns until a leader has refilled the log.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

cluster_new 3
cluster_start
put_range 1 key- 1 40
follower_find
cut=$FOLLOWER
for i in 1 2 3; do
    [ "$i" = "$cut" ] || [ "$i" = "$LEADER" ] || third=$i
done
leader=$LEADER
wait_for 10 "all nodes are level" nodes_are_level
node_stop "$cut" # in order: its mark is written
nodes_kill "$leader" "$third"
sql "$cut" 'DELETE FROM log WHERE idx > 10'

# This node and one intact node must not elect a leader: only one of them has all acknowledged writes.
node_start "$cut"
node_start "$third"
# shellcheck disable=SC2317 # wait_for calls it
says_recovering() {
    http GET "$(url "$cut")/readyz"
    [ "$STATUS" = 503 ] && [[ $BODY == recovering* ]]
}
wait_for 10 "node $cut says that it is recovering" says_recovering
log_comes_to_say "$cut" 'event=log_shorter_than_high_water'
[ "$(node_field "$cut" .role)" = recovering ] || fail "its role is $(node_field "$cut" .role)"
wait_for 10 "node $third responds" curl -s -o /dev/null "$(url "$third")/healthz"
http PUT "$(url "$third")/v1/kv/no" -d no # waits for a leader, longer than elections take
expect_status 500
[ "$(node_field "$third" .role)" != leader ] || fail "node $third leads with a shortened log's vote"

node_start "$leader"
cluster_wait
log_comes_to_say "$cut" 'event=log_refilled'
[ "$(fetch "$cut" '/v1/kv/key-[1-40]?raw' -w '\n')" = "$(seq 40)" ] || fail "node $cut has lost values"
checksums_are_equal || fail "the nodes differ"

# The whole log is lost, including the membership. Peers supply the membership, and the leader the log.
for lost in 'UPDATE log SET frame = zeroblob(80) WHERE idx = (SELECT min(idx) FROM log)' 'DELETE FROM log'; do
    wait_for 10 "all nodes are level" nodes_are_level
    node_stop "$cut"
    : >"$WORK/n$cut.log"
    sql "$cut" "$lost"
    node_start "$cut"
    cluster_wait
    log_comes_to_say "$cut" 'event=log_refilled'
    expect_get "$cut" key-40 40 stale
done
wait_for 10 "all nodes are level" nodes_are_level
checksums_are_equal || fail "the nodes differ"
finish
