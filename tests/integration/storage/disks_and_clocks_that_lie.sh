#!/bin/bash
# One node suffers a hung disk, a read-only disk, an outdated database or clock jumps. The cluster must not lose
# an acknowledged write or stay leaderless for long.
# shellcheck disable=SC2317 # wait_for calls them
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

! is_benchmark || ELECTION_MS=800

cluster_new 3 --election-timeout "${ELECTION_MS}ms" --heartbeat-interval 100ms
shims_use 1 2 3
disk=
if [ "$(id -u)" -eq 0 ] && command -v mkfs.ext4 >/dev/null; then
    truncate -s 64M "$WORK/image"
    mkfs.ext4 -q -F "$WORK/image"
    mkdir "$WORK/disk"
    if mount -o loop "$WORK/image" "$WORK/disk"; then
        disk=$WORK/disk
        MOUNTS+=("$disk")
        EXTRA[3]="--data-dir $disk/data"
    fi
fi
cluster_start
catalog_wait
put 1 before 1

another_leads() {
    leader_find && [ "$LEADER" != "$1" ]
}
level() {
    cluster_wait
    wait_for 20 "all nodes are level" nodes_are_level
    checksums_are_equal || fail "the nodes differ"
}

# -- a leader whose disk hangs steps down within three election timeouts --
leader_wait
old=$LEADER
shim_set "$old" 0 0 600
began=$(now_ms)
http PUT "$(url "$old")/v1/kv/hangs" -d 1 -m 1 # its fate is open
wait_for 10 "another leader" another_leads "$old"
gave_up=$(grep 'event=role role=follower .*leader=""' "$WORK/n$old.log" | tail -n 1 | grep -o '^time=[^ ]*')
took=$(($(date -d "${gave_up#time=}" +%s%3N) - began))
note "the leader gave up after $took ms"
bench_limit "$took" $((3 * ELECTION_MS)) "milliseconds until the leader gave up"
[ "$took" -ge "$ELECTION_MS" ] || fail "the leader gave up after $took ms: not because of its disk"
put "$LEADER" during 2
shim_set "$old" 0 0 0
level
expect_get "$old" during 2

# -- clocks --
http PUT "$(url 1)/v1/session/create" -d '{"TTL": "1h"}'
session=$(jq -r .ID <<<"$BODY")
session_lives() {
    http GET "$(url 1)/v1/session/info/$session"
    [ "$(jq length <<<"$BODY")" = 1 ]
}
leader_wait
term=$(node_field "$LEADER" .term)
for i in 1 2 3; do # the clocks of the wall: nothing is measured by them
    shim_set "$i" $((i % 2 == 0 ? 86400 : -86400)) 0 0
done
put 1 wall 3
session_lives || fail "a session with an hour to live ended by the wall's clock"
[ "$(node_field 1 .term)" = "$term" ] || fail "the clock of the wall cost an election"
follower_find
shim_set "$FOLLOWER" 0 600 0 # a machine that slept: it asks before it disturbs
put 1 slept 4
level
leader_wait
slept=$LEADER
shim_set "$slept" 0 600 0
put 1 leader-slept 5
level
shim_set "$slept" 0 599.5 0 # the shim must stop a monotonic clock instead of setting it back
wait_for 10 "the node whose clock stood still responds" get_is "$slept" leader-slept 5
for key in before:1 during:2 wall:3 slept:4 leader-slept:5; do
    expect_get 1 "${key%:*}" "${key#*:}"
done

# -- an old copy of the database, with the current high-water mark --
follower_find
[ "$FOLLOWER" != 3 ] || for FOLLOWER in 1 2; do [ "$FOLLOWER" = "$LEADER" ] || break; done
node_stop "$FOLLOWER"
cp "$WORK/d$FOLLOWER/raft.db" "$WORK/old.db"
node_start "$FOLLOWER"
cluster_wait
put_range 1 later 1 20
wait_for 10 "all nodes are level" nodes_are_level
node_stop "$FOLLOWER"
cp "$WORK/old.db" "$WORK/d$FOLLOWER/raft.db"
rm -f "$WORK/d$FOLLOWER/raft.db-wal"
node_start "$FOLLOWER"
level
log_comes_to_say "$FOLLOWER" event=log_shorter_than_high_water
log_comes_to_say "$FOLLOWER" event=log_refilled

# -- a file system that turns read-only --
[ -n "$disk" ] || { note "no file system of its own: needs root and ext4"; finish; }
mount -o remount,abort "$disk" || fail "remount"
put 1 read-only 6
node_wait 3
[ "$ENDED" = 3 ] || fail "the node on a read-only disk ended with $ENDED"
log_comes_to_say 3 event=storage_failed
wait_for 15 "the others lead" leader_find
put 1 read-only 7
node_start 3
node_wait 3
[ "$ENDED" = 1 ] || fail "the start on a read-only disk ended with $ENDED"
tail -n 1 "$WORK/n3.log" | input_has '^raftkvd: ' || fail "no line that says why"
note "$(tail -n 1 "$WORK/n3.log" | sed "s|$WORK|DIR|g")"
umount "$disk" || fail "umount"
mount -o loop "$WORK/image" "$disk" || fail "mount"
node_start 3
level
expect_get 3 read-only 7
finish
