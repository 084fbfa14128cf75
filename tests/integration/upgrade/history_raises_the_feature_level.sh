#!/bin/bash
# A cluster at feature level 7 reaches level 8 only when an operator configures key history. Backups move between the
# two levels with their history, and do not change the level. A backup of level 9 needs that level on all members.
# OLD_RAFTKVD may name a real program of feature level 7 for the member that is not upgraded yet.
# shellcheck source-path=SCRIPTDIR source=../lib.sh
. "$(dirname "$0")/../lib.sh"

expect_level() {
    local i
    wait_for 10 "all nodes at the same index" nodes_are_level
    for i in 1 2 3; do
        [ "$(node_field "$i" .feature_level)" = "$1" ] || fail "node $i is not at feature level $1"
    done
}

# restore FILE VALUES: afterwards, every node has these versions of the key.
restore() {
    local i
    as '' 200 PUT 2 snapshot --data-binary "@$WORK/$1"
    for i in 1 2 3; do
        as '' 200 GET "$i" 'kv/mode?history'
        [ "$(jq -r 'map(.Value | @base64d) | join(" ")' <<<"$BODY")" = "$2" ] || fail "node $i has the history $BODY"
    done
}

# The leader may need a heartbeat to learn the level of a member that has just restarted.
# shellcheck disable=SC2317 # wait_for calls it
enabling_raises_the_level() {
    http PUT "$(url "$FOLLOWER")/v1/history/config" -d '{"Enabled": true}' -H "Idempotency-Key: enable-$RANDOM"
    [ "$STATUS" = 200 ] && [ "$(node_field "$LEADER" .feature_level)" = "$1" ]
}

cluster_new 3
for i in 1 2 3; do
    EXTRA[$i]='--feature-level-max 8'
done
cluster_start
put 1 mode a
put 1 mode b
expect_level 8
fetch 1 /v1/snapshot -f -o "$WORK/backup-8" || fail "no backup"

nodes_kill 1 2 3
rm -r "$WORK"/d[123]
EXTRA[3]='--feature-level-max 7'
node_start 1
node_start 2
RAFTKVD=${OLD_RAFTKVD:-$RAFTKVD} node_start 3
cluster_wait
restore backup-8 'b a'
as '' 200 PUT 1 history/config -d '{"MaxVersions": 50}'
expect_level 7

node_stop 3
EXTRA[3]='--feature-level-max 8'
node_start 3
cluster_wait
put 3 mode c
fetch 1 /v1/snapshot -f -o "$WORK/backup-7" || fail "no backup"
restore backup-8 'b a'
expect_level 7

follower_find
wait_for 20 "feature level 8" enabling_raises_the_level 8
restore backup-7 'c b a'
expect_level 8

nodes_kill 1 2 3
EXTRA=([3]='--feature-level-max 9')
cluster_start
expect_level 8
follower_find
wait_for 20 "feature level 9" enabling_raises_the_level 9
put 1 mode d
fetch 1 /v1/snapshot -f -o "$WORK/backup-9" || fail "no backup"
restore backup-8 'b a'
restore backup-9 'd c b a'

nodes_kill 1 2 3
rm -r "$WORK"/d[123]
EXTRA[3]='--feature-level-max 8'
cluster_start
put 1 mode kept
as '' 500 PUT 2 snapshot --data-binary "@$WORK/backup-9"
[[ $BODY == *'is too old'* ]] || fail "the restore was rejected with: $BODY"
expect_level 8
finish
