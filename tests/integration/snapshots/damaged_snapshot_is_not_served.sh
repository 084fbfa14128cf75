#!/bin/bash
# If the newest snapshot is corrupt, a node starts from the previous one, provided that the log reaches back to
# it. Otherwise a single node refuses to start, while a cluster member starts but neither votes nor serves until
# the leader has repaired it. A corrupt log entry is repaired the same way. Corrupt data is never served.
# shellcheck disable=SC2317 # wait_for calls them
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

taken_are() {
    [ "$(grep -c event=taken "$WORK/n1.log")" -ge "$1" ]
}

# fill TRAILING: runs a single node until it has a few snapshots, then stops it.
fill() {
    local i
    cluster_new 1 --snapshot-entries 20 --trailing-entries "$1"
    rm -rf "$WORK/d1"
    : >"$WORK/n1.log"
    cluster_start
    for i in 1 2 3; do
        put_range 1 key $((20 * i - 19)) $((20 * i))
        wait_for 10 "snapshot $i" taken_are $i
    done
    put_range 1 key 61 70
    node_stop 1
}

snapshots_of() {
    find "$WORK/d$1/snapshots" -name '*.rks' | sort
}

# damage I FILE...: corrupts each file. In an encrypted one, a single byte may already have the new value.
damage() {
    local file
    for file in "${@:2}"; do
        printf 'XXXXXX' | dd of="$file" bs=1 seek=200 conv=notrunc 2>"$WORK/dd" ||
            fail "dd: $(cat "$WORK/dd")"
    done
}

newest_of() {
    snapshots_of "$1" | tail -n 1
}

# The log begins in the middle and reaches back to the snapshot before the newest: neither the log
# alone nor the newest snapshot could have given the state.
fill 30
[ "$(sql 1 'SELECT min(idx) FROM log')" -gt 1 ] || fail "the log was not cut"
[ "$(snapshots_of 1 | wc -l)" -ge 2 ] || fail "there is no snapshot before the newest"
damage 1 "$(newest_of 1)"
: >"$WORK/n1.log"
node_start 1
wait_for 15 "the node ready" node_is_ready 1
log_comes_to_say 1 event=damaged
log_comes_to_say 1 event=loaded
loaded=$(grep -o 'event=loaded index=[0-9]*' "$WORK/n1.log" | grep -o '[0-9]*$')
damaged=$(grep -o 'event=damaged index=[0-9]*' "$WORK/n1.log" | grep -o '[0-9]*$')
[ "$loaded" -lt "$damaged" ] || fail "loaded $loaded, damaged $damaged"
for i in 1 35 70; do
    expect_get 1 "key$i" "$i"
done
node_stop 1

fill 2
damage 1 "$(newest_of 1)"
node_start 1
node_wait 1
[ "$ENDED" = 1 ] || fail "the node ended with $ENDED"
grep -q 'raftkvd: snapshots: .*the log begins after entry' "$WORK/n1.log" ||
    fail "no line that says so: $(tail -n 1 "$WORK/n1.log")"

# In a cluster the leader has what is lost.
rm -rf "$WORK"/d*
: >"$WORK/n1.log"
cluster_new 3 --snapshot-entries 20 --trailing-entries 2
cluster_start
put_range 1 key 1 70
wait_for 10 "all nodes are level" nodes_are_level
follower_find
hurt=$FOLLOWER
for i in 1 2 3; do
    [ "$i" = "$hurt" ] || [ "$i" = "$LEADER" ] || third=$i
done
leader=$LEADER
node_stop "$hurt"
nodes_kill "$leader" "$third"
mapfile -t all < <(snapshots_of "$hurt")
damage "$hurt" "${all[@]}"

says_recovering() {
    http GET "$(url "$hurt")/readyz"
    [ "$STATUS" = 503 ] && [[ $BODY == recovering* ]]
}
# The corrupt node and one intact node must not elect a leader, even after a second restart.
node_start "$third"
for i in 1 2; do
    node_start "$hurt"
    wait_for 10 "node $hurt says that it is recovering" says_recovering
    [ "$(node_field "$hurt" .role)" = recovering ] || fail "its role is $(node_field "$hurt" .role)"
    http GET "$(url "$hurt")/v1/kv/key1?raw&stale" # waits for a leader, longer than elections take
    expect_status 500
    [ "$(node_field "$third" .role)" != leader ] || fail "node $third leads by a damaged node's vote"
    node_kill "$hurt"
done
log_comes_to_say "$hurt" 'event=damage_found'
node_start "$hurt"
node_start "$leader"
cluster_wait
log_comes_to_say "$hurt" 'event=installed'
log_comes_to_say "$hurt" 'event=log_refilled'
wait_for 10 "equal replicas" checksums_are_equal
for i in 1 35 70; do
    expect_get "$hurt" "key$i" "$i" stale
done

# A row in the middle of the log, and then the last. A node does not read the rows that its snapshot covers.
node_stop "$hurt"
EXTRA[$hurt]='--snapshot-entries 100000'
node_start "$hurt"
cluster_wait
put 1 after-the-snapshot yes
for row in 'SELECT min(idx) FROM (SELECT idx FROM log ORDER BY idx DESC LIMIT 3)' 'SELECT max(idx) FROM log'; do
    put 1 "more" "$row"
    put 1 "yet-more" "$row"
    wait_for 10 "all nodes are level" nodes_are_level
    node_stop "$hurt"
    : >"$WORK/n$hurt.log"
    sql "$hurt" "UPDATE log SET frame = zeroblob(80) WHERE idx = ($row)"
    node_start "$hurt"
    cluster_wait
    wait_for 10 "all nodes are level" nodes_are_level
    log_comes_to_say "$hurt" 'event=damage_found'
    # No refill is needed if the newest snapshot covers the whole log.
    log_comes_to_say "$hurt" 'event=log_refilled\|event=log_gives_way_to_snapshot'
    checksums_are_equal || fail "the nodes differ"
done
finish
